//! The commands that play from the library.

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::client::site::ask_and_parse as ask;
use crate::console::{Console, title_of};
use crate::error::AppError;
use crate::network::session::Session;
use crate::station::participant::Place;
use lanradio_sys::random;
use lanradio_sys::terminal::sanitize;

#[derive(Deserialize)]
struct Added {
    added: usize,
    skipped: usize,
    title: String,
    artist: String,
}

/// Sends `body` to the `enqueue` route of the session's station, and reports what was added.
///
/// # Errors
/// If no node is running, or the request is refused.
pub(crate) fn run(
    session: &mut Session,
    body: Value,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let added = post(session, "enqueue", body)?;
    report("added", &added, console);
    Ok(())
}

/// `lanradio add --find`. Without a `place`, the music plays now.
///
/// # Errors
/// If no node is running, or the request is refused.
pub(crate) fn find(
    session: &mut Session,
    words: &str,
    place: Option<Place>,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let (field, value) = match place {
        None => ("when", json!("now")),
        Some(Place::Next) => ("when", json!("next")),
        Some(Place::End) => ("when", json!("end")),
        Some(Place::Before(song)) => ("before", json!(song.to_string())),
        Some(Place::At(number)) => ("before", song_at(session, number)),
    };
    run(session, json!({ "find": words, field: value }), console)
}

/// `lanradio undo`.
///
/// # Errors
/// If no node is running, or the request is refused.
pub(crate) fn undo(session: &mut Session, console: &mut dyn Console) -> Result<(), AppError> {
    let added = post(session, "undo", json!({}))?;
    report("put back", &added, console);
    Ok(())
}

fn post(session: &mut Session, command: &str, mut body: Value) -> Result<Added, AppError> {
    body["id"] = json!(format!("{:x}", random::node_id()?));
    ask(session, &route(session, command), Some(body))
}

/// The id of the song with this number in `lanradio queue`; null if the queue is shorter, or nothing is on air.
fn song_at(session: &mut Session, number: usize) -> Value {
    let query = format!("queue?offset={}&limit=1", number.saturating_sub(1));
    let queue: Value = ask(session, &route(session, &query), None).unwrap_or_default();
    queue["songs"][0]["id"].clone()
}

fn route(session: &Session, rest: &str) -> String {
    let station = session.target.station.name().unwrap_or("-");
    format!(
        "/api/v1/stations/{}/{rest}",
        utf8_percent_encode(station, NON_ALPHANUMERIC)
    )
}

fn report(verb: &str, added: &Added, console: &mut dyn Console) {
    let first = sanitize(&title_of(&added.title, &added.artist));
    console.note(&match added.added {
        1 => format!("{verb} {first}"),
        count => format!("{verb} {count} songs, starting with {first}"),
    });
    if added.skipped > 0 {
        console.warn(&format!("left out {} that cannot play at the moment; lanradio library shows which folders are away", added.skipped));
    }
}
