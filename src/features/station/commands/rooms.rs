//! The `volume` command, which shows and changes the volume of rooms.

use std::time::Duration;

use crate::api::error::RequestError;
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::features::site;
use crate::features::site::report::{Report, Room};
use crate::features::site::routes::rooms::SetRoomVolume;
use crate::features::station::routes::commands::SetVolume;
use crate::network::client::ClientError;
use crate::network::client::CommandClient;
use crate::network::target::Target;
use crate::network::transport::{NetworkConfig, Transport};
use crate::reporting::monitor::status::{NodeStatus, StationStatus};
use crate::reporting::monitor::status::{STATUS, StatusQuery};
use lanradio_core::site::has_id;
use lanradio_sys::sockets::Join;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::room::{MAX_VOLUME, VolumeChange};

/// Time for a new room to report its volume.
const VOLUME_REPORT_TIMEOUT: Duration = Duration::from_millis(1_200);
/// The interval between status requests during that time.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Changes the volume of a room, or lists it if there is no `change`. Without a name, this applies to all rooms of the station, which keep
/// their proportions. The station's leader edits the site, or any node does if the rooms are not on air.
///
/// # Errors
/// If no room is found, or the leader or the room does not answer.
pub fn volume(
    config: &NetworkConfig,
    target: &Target,
    room: Option<&str>,
    change: Option<VolumeChange>,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    let mut transport = Transport::begin(config, target, Join::CONTROL, console)?;
    let client = &mut CommandClient::new(&mut transport, console);
    let text = list_or_change(client, room, change)?;
    // After Ctrl-C, the change may not have been sent.
    if let Some(change) = change.filter(|_| !client.transport.system.signals.stop_asked()) {
        match exceeded_limit(client, room, change) {
            Some(warning) => client.console.warn(&warning),
            None => client.note(&confirmation(room, change)),
        }
    }
    Ok(text)
}

/// A warning if the volume limit has cut a change short.
fn exceeded_limit(
    client: &mut CommandClient<'_>,
    room: Option<&str>,
    change: VolumeChange,
) -> Option<String> {
    if !matches!(change, VolumeChange::To(1..) | VolumeChange::By(1..)) {
        return None;
    }
    let report = site::commands::try_fetch(client)?;
    let rooms = addressed(&report, room, client.station());
    let wanted = match change {
        VolumeChange::To(percent) => percent,
        // A step has met the limit if not one more per cent is allowed.
        _ => {
            let loudest = rooms.iter().filter_map(|room| room.volume_percent).max()?;
            loudest.saturating_add(1).min(MAX_VOLUME)
        }
    };
    limit_warning(&rooms, wanted)
}

fn confirmation(room: Option<&str>, change: VolumeChange) -> String {
    let rooms = room.unwrap_or("the rooms");
    match change {
        VolumeChange::To(percent) if room.is_none() => {
            format!("set the loudest room to {percent} %, and the others in proportion")
        }
        VolumeChange::To(percent) => format!("set the volume of {rooms} to {percent} %"),
        VolumeChange::By(step @ 0..) => format!("turned {rooms} up by {step}"),
        VolumeChange::By(step) => format!("turned {rooms} down by {}", step.unsigned_abs()),
        VolumeChange::Mute(true) | VolumeChange::MutedAt(_) => format!("muted {rooms}"),
        VolumeChange::Mute(false) => format!("unmuted {rooms}"),
    }
}

fn list_or_change(
    client: &mut CommandClient<'_>,
    room: Option<&str>,
    change: Option<VolumeChange>,
) -> Result<String, AppError> {
    let began = client.transport.now();
    let rooms = loop {
        let status = match client.ask_station(STATUS, &StatusQuery { limit: Some(0) }) {
            Ok(Some(response)) => response.parse()?,
            Ok(None) => return Ok(String::new()),
            Err(ClientError::Other(error @ AppError::NoStation { .. })) => {
                return in_site(client, room, change).unwrap_or(Err(error));
            }
            Err(error) => return Err(error.into()),
        };
        let now = client.transport.now();
        match rooms(&status, room) {
            Ok(rooms) => break rooms,
            Err(error) => match room.and_then(|_| in_site(client, room, change)) {
                Some(outcome) => return outcome,
                None if now.since(began) < VOLUME_REPORT_TIMEOUT => {
                    client.transport.wait(now + POLL_INTERVAL, false)
                }
                None => return Err(error),
            },
        }
    };
    let Some(change) = change else {
        return Ok(listing(&rooms));
    };
    let body = SetVolume {
        room: room.map(Into::into),
        all: room.is_none(),
        volume: change.into(),
    };
    if let Some(response) = client.command_station(&body)? {
        site::commands::warn_unless_applied(response.parse()?, client.console);
    }
    Ok(String::new())
}

/// Lists or changes the volume without a leader; `None` if the site has no such room.
fn in_site(
    client: &mut CommandClient<'_>,
    room: Option<&str>,
    change: Option<VolumeChange>,
) -> Option<Result<String, AppError>> {
    let report = site::commands::fetch(client).ok()??;
    let station = client.station().map(str::to_owned);
    let is_for_all = is_for_all(&report, station.as_deref());
    let lines: Vec<_> = addressed(&report, room, station.as_deref())
        .iter()
        .map(|room| line(&room.name, room.volume_percent, room.muted))
        .collect();
    // A change to an unknown room is still sent while nothing is on air, because the site's refusal names the rooms that exist.
    if lines.is_empty()
        && (room.is_none() || report.rooms.is_empty() || change.is_none() || !is_for_all)
    {
        return None;
    }
    let Some(change) = change else {
        return Some(Ok(lines.concat()));
    };
    let mut body = SetRoomVolume {
        volume: change.into(),
        ..SetRoomVolume::default()
    };
    match room {
        Some(room) => body.room = Some(room.into()),
        None if is_for_all => body.all = true,
        None => body.station = Some(station.unwrap_or_default()),
    }
    Some(client.command(&body).map(|done| {
        site::commands::warn_unless_applied(done, client.console);
        String::new()
    }))
}

/// Whether a command applies to every room: it names no station, and nothing is on air.
fn is_for_all(report: &Report, station: Option<&str>) -> bool {
    station.is_none() && report.stations.iter().all(|station| !station.on_air)
}

/// The room with this name or id, or else the rooms of `station`.
fn addressed<'a>(report: &'a Report, room: Option<&str>, station: Option<&str>) -> Vec<&'a Room> {
    let is_for_all = is_for_all(report, station);
    let rooms = report.rooms.iter().filter(|known| match room {
        Some(room) => {
            is_same_name(&known.name, room)
                || known.speakers.iter().any(|one| has_id(&one.id, room))
        }
        None => known.online && (is_for_all || known.is_on(station)),
    });
    rooms.collect()
}

/// A warning if no speaker of `rooms` may play at `percent`. One limited room among others is not worth a warning with every change.
fn limit_warning(rooms: &[&Room], percent: u16) -> Option<String> {
    let speakers = rooms.iter().flat_map(|room| &room.speakers);
    let limit = speakers
        .filter(|speaker| speaker.online)
        .map(|speaker| speaker.max_volume_percent)
        .max()?;
    (limit < percent).then(|| {
        format!(
            "the volume is limited to {limit} %; raise the limit with `lanradio site max-volume`, or with --max-volume if the room has its own"
        )
    })
}

fn name(room: &NodeStatus) -> String {
    sanitize(&room.name)
}

/// The nodes that have a volume. With `wanted`, only those with that name or id.
fn rooms(status: &StationStatus, wanted: Option<&str>) -> Result<Vec<NodeStatus>, AppError> {
    let nodes = status.nodes.iter();
    let all: Vec<NodeStatus> = nodes
        .filter(|node| node.volume_percent.is_some())
        .cloned()
        .collect();
    if all.is_empty() {
        return Err(AppError::Refused(
            RequestError::NoRooms.wording().to_string(),
        ));
    }
    let Some(wanted) = wanted else {
        return Ok(all);
    };
    let is_wanted = |room: &&NodeStatus| {
        name(room).to_lowercase() == wanted.to_lowercase() || room.id == wanted
    };
    let found: Vec<NodeStatus> = all.iter().filter(is_wanted).cloned().collect();
    if found.is_empty() {
        let names: Vec<String> = all.iter().map(name).collect();
        let text = format!(
            "there is no room named {wanted}; the rooms are: {}",
            names.join(", ")
        );
        return Err(AppError::Refused(text));
    }
    Ok(found)
}

fn listing(rooms: &[NodeStatus]) -> String {
    let lines = rooms
        .iter()
        .map(|room| line(&room.name, room.volume_percent, room.muted == Some(true)));
    lines.collect()
}

fn line(name: &str, percent: Option<u16>, is_muted: bool) -> String {
    let muted = if is_muted { ", muted" } else { "" };
    format!(
        "{}: {} %{muted}\n",
        sanitize(name),
        percent.unwrap_or_default()
    )
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn status() -> StationStatus {
        serde_json::from_value(json!({ "nodes": [
            { "id": "1", "name": "Kitchen", "volume_percent": 80, "muted": false },
            { "id": "2", "name": "bar", "volume_percent": 40, "muted": true },
            { "id": "3", "name": "sender", "volume_percent": null, "muted": null },
        ] }))
        .unwrap()
    }

    #[test]
    fn only_nodes_with_a_volume_are_rooms() {
        let all = rooms(&status(), None).unwrap();
        assert_eq!(listing(&all), "Kitchen: 80 %\nbar: 40 %, muted\n");
        let kitchen = rooms(&status(), Some("kitchen")).unwrap();
        assert_eq!(listing(&kitchen), "Kitchen: 80 %\n");
        let error = rooms(&status(), Some("sender")).unwrap_err().to_string();
        assert!(error.contains("Kitchen, bar"), "{error}");
    }
}
