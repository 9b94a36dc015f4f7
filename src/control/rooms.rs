//! The `volume` command, which shows and changes the volume of rooms.

use std::time::Duration;

use serde_json::{Value, json};

use super::error::RequestError;
use super::leader::Unanswered;
use super::queue::{ask, get};
use crate::console::Console;
use crate::error::AppError;
use crate::monitor::status::{NodeStatus, StationStatus};
use crate::node::session::{CommonConfig, Session};
use crate::node::target::Target;
use lanradio_sys::sockets::Join;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::room::{MAX_VOLUME, Volume, VolumeChange, together};

/// Who has just begun to listen has said by then how loud it is there.
const TOLD_WITHIN: Duration = Duration::from_millis(1_200);
const ASK_AGAIN: Duration = Duration::from_millis(100);
const VOLUME: &str = "/api/v1/volume";

/// Lists the rooms, or one of them; before that, changes their volume. Without a name all rooms are meant: they keep their proportions.
///
/// # Errors
/// If no station is heard, its leader or the room does not answer, or no room is called so.
pub fn volume(
    config: &CommonConfig,
    target: &Target,
    room: Option<&str>,
    change: Option<VolumeChange>,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    let mut session = Session::begin(config, target, Join::CONTROL, console)?;
    let began = session.clock.now();
    let rooms = loop {
        let Some(status) = get(&mut session, "/status?limit=0", console)? else {
            return Ok(String::new());
        };
        let now = session.clock.now();
        match rooms(&status, room) {
            Err(_) if now.since(began) < TOLD_WITHIN => session.wait(now + ASK_AGAIN, false),
            found => break found?,
        }
    };
    let Some(change) = change else {
        return Ok(listing(&rooms));
    };
    if room.is_none() {
        let mut about = to_json(change);
        about["all"] = json!(true);
        match ask(&mut session, VOLUME, Some(about), console) {
            // A released leader changes only one room per request.
            Err(Unanswered::NotUnderstood(_)) => {}
            asked => return Ok(asked.map(|_| String::new())?),
        }
    }
    let mut outcome = Ok(String::new());
    for (id, mut about) in changes(&rooms, change) {
        about["room"] = json!(id);
        // One that does not answer keeps no other from being turned.
        let asked = ask(&mut session, VOLUME, Some(about), console);
        outcome = outcome.and(asked.map(|_| String::new()));
    }
    Ok(outcome?)
}

fn name(room: &NodeStatus) -> String {
    sanitize(&room.name)
}

/// The nodes that are heard somewhere; of these, the one that is called so.
fn rooms(status: &StationStatus, called: Option<&str>) -> Result<Vec<NodeStatus>, AppError> {
    let nodes = status.nodes.iter();
    let all: Vec<NodeStatus> = (nodes.filter(|node| node.volume_percent.is_some()))
        .cloned()
        .collect();
    if all.is_empty() {
        return Err(AppError::Refused(RequestError::NoRooms.to_string()));
    }
    let Some(called) = called else {
        return Ok(all);
    };
    let is_it = |room: &&NodeStatus| {
        name(room).to_lowercase() == called.to_lowercase() || room.id == called
    };
    let found: Vec<NodeStatus> = all.iter().filter(is_it).cloned().collect();
    match found.is_empty() {
        true => {
            let names: Vec<String> = all.iter().map(name).collect();
            let text = format!(
                "there is no room named {called}; the rooms are: {}",
                names.join(", ")
            );
            Err(AppError::Refused(text))
        }
        false => Ok(found),
    }
}

/// What each room is asked for.
fn changes(rooms: &[NodeStatus], change: VolumeChange) -> Vec<(String, Value)> {
    let volume = |room: &NodeStatus| {
        let percent = room.volume_percent.unwrap_or_default();
        Volume {
            percent: percent.min(MAX_VOLUME),
            is_muted: room.muted == Some(true),
        }
    };
    let volumes: Vec<Volume> = rooms.iter().map(volume).collect();
    let changes = together(&volumes, change).into_iter();
    let ids = rooms.iter().map(|room| room.id.clone());
    ids.zip(changes.map(to_json)).collect()
}

fn to_json(change: VolumeChange) -> Value {
    match change {
        VolumeChange::To(percent) => json!({ "percent": percent }),
        VolumeChange::MutedAt(percent) => json!({ "percent": percent, "muted": true }),
        VolumeChange::By(by) => json!({ "by": by }),
        VolumeChange::Mute(is_muted) => json!({ "muted": is_muted }),
    }
}

fn listing(rooms: &[NodeStatus]) -> String {
    let line = |room: &NodeStatus| {
        let muted = if room.muted == Some(true) {
            ", muted"
        } else {
            ""
        };
        format!(
            "{}: {} %{muted}\n",
            name(room),
            room.volume_percent.unwrap_or_default()
        )
    };
    rooms.iter().map(line).collect()
}

#[cfg(test)]
mod tests {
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
    fn all_rooms_together_keep_their_proportions() {
        let all = rooms(&status(), None).unwrap();
        assert_eq!(listing(&all), "Kitchen: 80 %\nbar: 40 %, muted\n");
        let percent = |change| {
            let changes = changes(&all, change).into_iter();
            changes.map(|(_, about)| about).collect::<Vec<_>>()
        };
        let to_half = [
            json!({ "percent": 40 }),
            json!({ "percent": 20, "muted": true }),
        ];
        assert_eq!(percent(VolumeChange::To(40)), to_half);
        assert_eq!(
            percent(VolumeChange::By(-5)),
            [json!({ "by": -5 }), json!({ "by": -5 })]
        );
        let kitchen = rooms(&status(), Some("kitchen")).unwrap();
        assert_eq!(
            changes(&kitchen, VolumeChange::To(10))[0].1,
            json!({ "percent": 10 })
        );
        let error = rooms(&status(), Some("sender")).unwrap_err().to_string();
        assert!(error.contains("Kitchen, bar"), "{error}");
    }
}
