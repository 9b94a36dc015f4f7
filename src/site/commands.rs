//! The commands `rooms`, `tune` and `site`.

pub(crate) mod local;
pub(crate) mod table;

use std::fs::{self, File};
use std::io::Read;
use std::path::Path;
use std::time::Duration;

use serde::Deserialize;
use serde_json::{Value, json};

use super::backup;
use super::commands::table::{UNNAMED, table};
use super::report::{Report, Room, Speaker};
use crate::client::leader::{Unanswered, ask_leader, parse};
use crate::client::site::{ask, ask_among, find_nodes, no_node};
use crate::console::Console;
use crate::error::AppError;
use crate::monitor::status::StationStatus;
use crate::network::session::Session;
use lanradio_core::site::OFF;
use lanradio_sys::random;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::directory::is_same_name;

const SITE: &str = "/api/v1/site";
/// The timeout for a request whose answer the command can do without.
const OPTIONAL_TIMEOUT: Duration = Duration::from_millis(500);
/// The largest backup that is read. Nodes accept it if it has at most 1 MiB without its white space.
const MAX_BACKUP_BYTES: u64 = 8 << 20;

/// A node's answer to an edit.
#[derive(Deserialize)]
struct Done {
    applied: bool,
    stored: bool,
}

/// Returns the output of `rooms`, and the result of checking that at least `expected` rooms are online.
///
/// # Errors
/// If a node was found but does not answer.
pub(crate) fn rooms(
    session: &mut Session,
    as_json: bool,
    expected: usize,
    console: &mut dyn Console,
) -> Result<(String, Result<(), AppError>), AppError> {
    let known = fetch(session)?;
    let has_answer = known.is_some();
    let mut report = known.unwrap_or_default();
    if !has_answer || report.has_only_released_nodes(session.target.station.name()) {
        report.rooms.extend(released_rooms(session, console)?);
    }
    if !has_answer && report.rooms.is_empty() && !session.site.strangers.is_empty() {
        return Err(no_node(session));
    }
    warn_of_strangers(session, console);
    let text = if as_json {
        format!("{}\n", json!(report))
    } else {
        table(&report)
    };
    let online = report.rooms.iter().filter(|room| room.online).count();
    let mut parts = vec![format!("rooms online: {online} of {expected} expected")];
    let offline = report.rooms.iter().filter(|room| !room.online);
    parts.extend(offline.map(|room| format!("{} is offline", sanitize(&room.name))));
    Ok((
        text,
        (online >= expected)
            .then_some(())
            .ok_or(AppError::TooFew(parts.join("; "))),
    ))
}

/// Moves a room to the station that `word` names, or turns it off.
///
/// # Errors
/// As for [`edit`].
pub(crate) fn tune(
    session: &mut Session,
    room: &str,
    word: &str,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    if is_same_name(word, OFF) {
        return edit(
            session,
            "tune",
            json!({ "room": room, "off": true }),
            console,
        );
    }
    // `lanradio stations` shows an en dash.
    let name = if [UNNAMED, "–"].contains(&word) {
        ""
    } else {
        word.trim()
    };
    edit(
        session,
        "tune",
        json!({ "room": room, "station": name }),
        console,
    )?;
    let stations = fetch(session).ok().flatten().unwrap_or_default().stations;
    let on_air = stations.iter().filter(|station| station.on_air);
    let on_air: Vec<_> = on_air
        .map(|station| station.name.as_deref().unwrap_or_default())
        .collect();
    if !on_air.iter().any(|known| is_same_name(known, name)) {
        let names: Vec<_> = on_air
            .iter()
            .map(|name| {
                if name.is_empty() {
                    "- (the unnamed one)"
                } else {
                    name
                }
            })
            .collect();
        let others = match names[..] {
            [] => String::new(),
            _ => format!("; on air: {}", names.join(", ")),
        };
        console.note(&sanitize(&format!(
            "that station is not on air, so {room} is silent until it starts or resumes{others}"
        )));
    }
    Ok(())
}

/// Sends one command of `POST /api/v1/site/{command}`.
///
/// # Errors
/// If no node is running, or the edit is refused.
pub(crate) fn edit(
    session: &mut Session,
    command: &str,
    mut arguments: Value,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    arguments["id"] = json!(format!("{:016x}", random::node_id()?));
    post(session, command, arguments, console).map(drop)
}

/// The site as a running node sees it; `None` if there is none.
///
/// # Errors
/// If a node was found but does not answer.
pub(crate) fn fetch(session: &mut Session) -> Result<Option<Report>, AppError> {
    ask(session, SITE, None)?
        .map(|body| parse(&body))
        .transpose()
}

/// The site, if a node reports it promptly.
pub(crate) fn try_fetch(session: &mut Session) -> Option<Report> {
    let mut nodes = find_nodes(session);
    let body = ask_among(session, &mut nodes, SITE, None, OPTIONAL_TIMEOUT).ok()??;
    parse(&body).ok()
}

/// Writes a backup to `file`, or returns it. If no node is running, it comes from this computer's disk.
///
/// # Errors
/// If there is no site to back up, or the file cannot be written.
pub(crate) fn export(
    session: &mut Session,
    file: Option<&Path>,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    let text = match ask(session, &format!("{SITE}/export"), None)? {
        Some(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
        None => {
            let document = local::read(console).ok_or_else(|| no_node(session))?;
            console
                .note("no lanradio is running, so this is the copy that this computer has stored");
            backup::write(&document)
        }
    };
    let Some(file) = file.filter(|file| file.as_os_str() != "-") else {
        return Ok(text);
    };
    let cannot = |error| {
        AppError::Files(format!(
            "cannot write {}: {error}; choose another file",
            file.display()
        ))
    };
    fs::write(file, text)
        .map(|()| String::new())
        .map_err(cannot)
}

/// Restores a backup from `file`, or from standard input.
///
/// # Errors
/// If it is not a valid backup, or no node is running. Nothing has changed then.
pub(crate) fn import(
    session: &mut Session,
    file: Option<&Path>,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let file = file.filter(|file| file.as_os_str() != "-");
    let name = file.map_or("standard input".into(), |file| file.display().to_string());
    let failed = |error: &dyn std::fmt::Display| {
        AppError::Files(sanitize(&format!("cannot import {name}: {error}")))
    };
    let mut bytes = Vec::new();
    let read = match file {
        Some(file) => {
            File::open(file).and_then(|file| file.take(MAX_BACKUP_BYTES).read_to_end(&mut bytes))
        }
        None => std::io::stdin()
            .take(MAX_BACKUP_BYTES)
            .read_to_end(&mut bytes),
    };
    read.map_err(|error| failed(&error))?;
    // PowerShell's `>` writes UTF-16, and Notepad may add a byte order mark.
    let (text, ..) = encoding_rs::UTF_8.decode(&bytes);
    backup::parse(text.as_bytes()).map_err(|error| failed(&error))?;
    let backup = serde_json::from_str(&text).map_err(|error| failed(&error))?;
    warn_unless_stored(post(session, "import", backup, console)?.stored, console);
    Ok(())
}

/// Warns if no computer has stored an edit on its disk.
pub(crate) fn warn_unless_stored(is_stored: bool, console: &mut dyn Console) {
    if !is_stored {
        console.warn("no resident computer has stored the site, so it lasts only while lanradio is running somewhere (see --resident)");
    }
}

fn post(
    session: &mut Session,
    command: &str,
    body: Value,
    console: &mut dyn Console,
) -> Result<Done, AppError> {
    let answer = ask(session, &format!("{SITE}/{command}"), Some(body))?;
    let done: Done = parse(&answer.ok_or_else(|| no_node(session))?)?;
    if !done.applied {
        console.warn(
            "a room has not confirmed the change; a resident room applies it when it is back",
        );
    }
    Ok(done)
}

/// The rooms of a station in which all nodes run an earlier release.
fn released_rooms(session: &mut Session, console: &mut dyn Console) -> Result<Vec<Room>, AppError> {
    let status: StationStatus = match ask_leader(session, "/status?limit=0", None, console) {
        Ok(Some(body)) => parse(&body)?,
        Ok(None) | Err(Unanswered::For(AppError::NoStation { .. })) => return Ok(Vec::new()),
        Err(error) => return Err(error.into()),
    };
    let listeners = status
        .nodes
        .into_iter()
        .filter(|node| node.volume_percent.is_some() || node.health.listens == Some(true));
    let rooms = listeners.map(|node| {
        let volume_percent = node.volume_percent;
        let muted = node.muted == Some(true);
        let speaker = Speaker {
            id: node.id.clone(),
            online: true,
            outdated: true,
            volume_percent,
            muted,
            ..Speaker::default()
        };
        Room {
            id: node.id,
            name: sanitize(&node.name),
            online: true,
            station: session.target.station.name().map(Into::into),
            volume_percent,
            muted,
            speakers: vec![speaker],
            ..Room::default()
        }
    });
    Ok(rooms.collect())
}

fn warn_of_strangers(session: &Session, console: &mut dyn Console) {
    for stranger in session.site.strangers.keys() {
        console.warn(&stranger.sentence());
    }
}
