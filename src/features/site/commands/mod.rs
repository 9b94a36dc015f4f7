//! The commands `rooms`, `tune` and `site`.

mod confirmation;
pub(crate) mod local;
pub(crate) mod survey;
pub(crate) mod table;

use serde_json::json;

use super::commands::table::table;
use super::report::Report;
use super::request::Undone;
use super::routes::SITE;
use super::routes::history::{JoinOtherSite, UndoSiteChange};
use super::routes::room_settings::SetRoomSetting;
use super::routes::rooms::Tune;
use super::settings::to_text;
use crate::api::command::Command;
use crate::api::endpoint::{Timeout, UNNAMED};
use crate::api::request::Done;
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::network::client::ClientError;
use crate::network::client::CommandClient;
use confirmation::Confirm;
use lanradio_core::site::{ChangeId, OFF};
use lanradio_sys::terminal::sanitize;
use lanradio_wire::directory::is_same_name;

/// Where `tune` moves a room, and for how long.
pub(crate) struct Destination<'a> {
    /// A station's name, `-` or `off`.
    pub(crate) word: &'a str,
    pub(crate) is_temporary: bool,
}

/// Returns the output of `rooms`, and the result of checking that at least `expected` rooms are online.
///
/// # Errors
/// If a node was found but does not answer.
pub(crate) fn rooms(
    client: &mut CommandClient<'_>,
    as_json: bool,
    expected: usize,
) -> Result<(String, Result<(), AppError>), AppError> {
    let known = fetch(client)?;
    let has_answer = known.is_some();
    let report = known.unwrap_or_default();
    if !has_answer && !client.transport.site.strangers.is_empty() {
        return Err(client.no_node().into());
    }
    warn_of_strangers(client);
    if !has_answer {
        client.transport.warn_of_other_protocols(client.console);
        let interface = client.transport.interface().to_owned();
        client.note(&format!(
            "no lanradio answers on {interface} (see --interface)"
        ));
    }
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

/// Moves a room to another station, or turns it off.
///
/// # Errors
/// As for [`edit`].
pub(crate) fn tune<'a>(
    client: &mut CommandClient<'_>,
    room: &str,
    to: impl Into<Destination<'a>>,
) -> Result<(), AppError> {
    let Destination { word, is_temporary } = to.into();
    let station = match word {
        _ if is_same_name(word, OFF) => None,
        // `lanradio stations` shows an en dash.
        UNNAMED | "–" => Some(""),
        _ => Some(word.trim()),
    };
    let body = Tune {
        room: room.into(),
        station: station.map(Into::into),
        off: station.is_none().then_some(true),
        temporary: is_temporary,
        // A station that somebody has named by hand is meant to stay.
        temporary_station: is_temporary.then_some(false),
    };
    edit(client, &body)?;
    let Some(report) = fetch(client).ok().flatten() else {
        return Ok(());
    };
    let mut moved = report.rooms.iter().filter(|known| known.is_called(room));
    if is_temporary && !moved.any(|known| known.temporary) {
        client.console.note(&sanitize(&format!(
            "{room} stays there, because it has left no opening hours to return to"
        )));
    }
    if let Some(name) = station {
        note_unless_on_air(&report, room, name, client.console);
    }
    Ok(())
}

fn note_unless_on_air(report: &Report, room: &str, name: &str, console: &mut dyn Console) {
    let on_air = report.stations.iter().filter(|station| station.on_air);
    let on_air: Vec<_> = on_air
        .map(|station| station.name.as_deref().unwrap_or_default())
        .collect();
    if !on_air.iter().any(|known| is_same_name(known, name)) {
        let names: Vec<_> = on_air
            .iter()
            .map(|name| {
                if name.is_empty() {
                    "- (the main station)"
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
}

/// Sends a command that edits the site, and says what it did.
///
/// # Errors
/// If no node is running, or the edit is refused.
pub(crate) fn edit(
    client: &mut CommandClient<'_>,
    command: &(impl Command<Response = Done> + Confirm),
) -> Result<(), AppError> {
    let done = client.command(command)?;
    client.note(&command.confirmation());
    warn_unless_applied(done, client.console);
    Ok(())
}

/// Changes a setting of a room, and says so.
///
/// # Errors
/// As for [`edit`].
pub(crate) fn set(
    client: &mut CommandClient<'_>,
    command: &SetRoomSetting,
) -> Result<(), AppError> {
    let done = client.call(command.endpoint(), command)?;
    let name = command.setting.name();
    let value = to_text(command.setting, &command.value);
    client.note(&format!("set the {name} of {} to {value}", command.room));
    warn_unless_applied(done, client.console);
    Ok(())
}

/// Takes back a change, and says which.
///
/// # Errors
/// As for [`edit`].
pub(crate) fn undo(
    client: &mut CommandClient<'_>,
    change: Option<ChangeId>,
) -> Result<(), AppError> {
    let Undone { done, undone } = client.command(&UndoSiteChange { change })?;
    client.note(&format!("took back the change that {undone}"));
    if let Some(id) = done.change() {
        client.note(&format!("to make it again, run lanradio site undo {id}"));
    }
    Ok(())
}

/// Makes this computer give up its site for the other one on its network.
///
/// # Errors
/// If no node is running on this computer, or there is no other site.
pub(crate) fn join(client: &mut CommandClient<'_>) -> Result<(), AppError> {
    if !client.keep_to_own_computer() {
        return Err(AppError::Refused("lanradio is not running on this computer; run this command on the one that is to give up its site".into()));
    }
    let backup = client.command(&JoinOtherSite {})?.backup;
    client.note(&format!("this computer has joined the other site; any rules and settings that it had are in backups/{backup} in its state directory"));
    Ok(())
}

/// The site as a running node sees it; `None` if there is none.
///
/// # Errors
/// If a node was found but does not answer.
pub(crate) fn fetch(client: &mut CommandClient<'_>) -> Result<Option<Report>, AppError> {
    match client.ask_site(SITE, &()) {
        Err(ClientError::NoNode(_)) => Ok(None),
        response => Ok(Some(response?.parse()?)),
    }
}

/// The site, if a node reports it promptly.
pub(crate) fn try_fetch(client: &mut CommandClient<'_>) -> Option<Report> {
    client.call(SITE.within(Timeout::Optional), &()).ok()
}

/// Says so if a command has replaced something saved, which is called `what`.
pub(crate) fn note_replacement(has_replaced: bool, what: &str, client: &mut CommandClient<'_>) {
    if has_replaced {
        client.note(&format!(
            "this has replaced {what}; lanradio site undo takes that back"
        ));
    }
}

/// Warns if a room has not confirmed an edit.
pub(crate) fn warn_unless_applied(done: Done, console: &mut dyn Console) {
    if !done.is_applied() {
        console.warn(
            "a room has not confirmed the change; a resident room applies it when it is back",
        );
    }
}

fn warn_of_strangers(client: &mut CommandClient<'_>) {
    client.await_strangers();
    for stranger in client.transport.site.strangers.keys() {
        client.console.warn(&stranger.sentence());
    }
}
