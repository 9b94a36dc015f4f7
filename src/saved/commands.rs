//! The `playlist` and `radio` commands: their requests and their output.

use std::time::Duration;

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};

use crate::address::shown;
use crate::client::leader::parse;
use crate::client::site::{ask, no_node};
use crate::console::{Console, title_of};
use crate::error::AppError;
use crate::monitor::health_details::of_length;
use crate::monitor::table::columns;
use crate::network::session::Session;
use crate::site::commands::table::UNNAMED;
use crate::site::commands::warn_unless_stored;
use lanradio_core::site::MAX_PLAYLIST_SONGS;
use lanradio_sys::random;
use lanradio_sys::terminal::sanitize;

/// The longest page of songs that a node returns.
const PAGE: usize = 1_000;

/// Returns the output of `playlist`.
///
/// # Errors
/// If no node answers.
pub(crate) fn playlists(session: &mut Session, as_json: bool) -> Result<String, AppError> {
    let answer = request(session, "playlists", None)?;
    let rows =
        items(&answer["playlists"]).map(|one| [text(&one["name"]), one["songs"].to_string()]);
    let empty = "no playlists; save the queue with lanradio playlist save NAME";
    Ok(list(
        as_json.then_some(&answer),
        ["playlist", "songs"],
        rows,
        empty,
    ))
}

/// Returns the output of `radio`. Only the JSON form includes the logins and tokens in the addresses.
///
/// # Errors
/// If no node answers.
pub(crate) fn radios(session: &mut Session, as_json: bool) -> Result<String, AppError> {
    let answer = request(session, "radios", None)?;
    let rows =
        items(&answer["radios"]).map(|one| [text(&one["name"]), shown(&text(&one["address"]))]);
    let empty = "no radios; save one with lanradio radio add NAME ADDRESS";
    Ok(list(
        as_json.then_some(&answer),
        ["radio", "address"],
        rows,
        empty,
    ))
}

/// Returns the output of `playlist show`.
///
/// # Errors
/// If no node answers, or there is no such playlist.
pub(crate) fn show(session: &mut Session, name: &str, as_json: bool) -> Result<String, AppError> {
    let name = utf8_percent_encode(name, NON_ALPHANUMERIC);
    let mut page = |offset| {
        request(
            session,
            &format!("playlists?name={name}&offset={offset}&limit={PAGE}"),
            None,
        )
    };
    let first = page(0)?;
    let total = first["total"]
        .as_u64()
        .unwrap_or_default()
        .min(MAX_PLAYLIST_SONGS as u64);
    let mut songs = Vec::from_iter(items(&first["songs"]).cloned());
    for offset in (0..total).step_by(PAGE).skip(1) {
        songs.extend(items(&page(offset)?["songs"]).cloned());
    }
    let answer = json!({ "name": first["name"], "total": songs.len(), "songs": songs });
    let rows = songs.iter().zip(1..).map(|(song, number): (_, usize)| {
        let length = song["duration_ms"].as_u64().map(Duration::from_millis);
        let title = title_of(&text(&song["title"]), &text(&song["artist"]));
        let title = match (song["title"].is_string(), song["available"] == true) {
            (false, _) => "(not in the library)".into(),
            (true, false) => format!("{title} (unavailable)"),
            (true, true) => title,
        };
        [
            number.to_string(),
            length.map(of_length).unwrap_or_default(),
            title,
        ]
    });
    Ok(list(
        as_json.then_some(&answer),
        ["", "length", "song"],
        rows,
        "this playlist is empty",
    ))
}

/// Sends commands such as `playlists/save`, in order. The queue that they may refer to is that of the session's station.
///
/// # Errors
/// If no node answers, or a command is refused.
pub(crate) fn edit(
    session: &mut Session,
    command: &str,
    each: Vec<Value>,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let mut answer = Value::Null;
    for mut arguments in each {
        arguments["id"] = json!(format!("{:016x}", random::node_id()?));
        if arguments["queue"] == true {
            arguments["station"] = json!(session.target.station.name().unwrap_or(UNNAMED));
        }
        answer = request(session, command, Some(arguments))?;
    }
    match answer["added"].as_u64() {
        Some(1) => console.note(&format!(
            "saved {}",
            title_of(&text(&answer["title"]), &text(&answer["artist"]))
        )),
        Some(songs) => console.note(&format!("saved {songs} songs")),
        None => {}
    }
    if let Some(skipped @ 1..) = answer["skipped"].as_u64() {
        console.warn(&format!(
            "left out {skipped} of the queue's songs, because they are not in the library"
        ));
    }
    warn_unless_stored(answer["stored"] == true, console);
    Ok(())
}

fn request(session: &mut Session, path: &str, body: Option<Value>) -> Result<Value, AppError> {
    let answer = ask(session, &format!("/api/v1/{path}"), body)?;
    parse(&answer.ok_or_else(|| no_node(session))?)
}

/// Formats `json` if it is given, and otherwise a table, or the text `empty` if there are no rows.
fn list<const N: usize>(
    json: Option<&Value>,
    heading: [&str; N],
    rows: impl Iterator<Item = [String; N]>,
    empty: &str,
) -> String {
    let rows = Vec::from_iter([heading.map(String::from)].into_iter().chain(rows));
    match json {
        Some(json) => format!("{json}\n"),
        None if rows.len() == 1 => format!("{empty}\n"),
        None => columns(&rows),
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> String {
    sanitize(value.as_str().unwrap_or_default())
}
