//! The line with which a command confirms an edit of the site.

use crate::site::routes::SiteBody;
use crate::site::settings::{from_json, to_text};
use lanradio_core::site::room_settings::RoomSetting;

/// Says what a command of `POST /api/v1/site/{command}` did. It is `None` for `volume`, whose callers know which rooms they meant.
pub(super) fn of(command: &str, body: &SiteBody) -> Option<String> {
    let room = body.room.as_deref().unwrap_or_default();
    Some(match command {
        "tune" => match body.station.as_deref() {
            None => format!("turned {room} off"),
            Some("") => format!("moved {room} to the main station"),
            Some(station) => format!("moved {room} to the station {station}"),
        },
        "rename" => match &body.name {
            Some(name) => format!("renamed {room} to {name}"),
            None => format!("named {room} after its computer again"),
        },
        "remove" => format!("removed the room {room}"),
        "remove-station" => format!("removed the station {}", body.station.as_ref()?),
        "name" => match &body.name {
            Some(name) => format!("named the site {name}"),
            None => "removed the site's name".into(),
        },
        "max-volume" => match body.percent {
            Some(percent) => format!("limited the volume to {percent} %"),
            None => "removed the volume limit".into(),
        },
        "guests" => guests(body).into(),
        "unicast" if body.on? => "turned separate streams on for new stations".into(),
        "unicast" => "turned separate streams off for new stations".into(),
        "wish-limit" => format!(
            "set the limit of waiting wishes to {} for each guest",
            body.limit?
        ),
        _ => {
            let setting = RoomSetting::named(command)?;
            let value = from_json(setting, body.settings.get(setting.field)?)?;
            format!(
                "set the {command} of {room} to {}",
                to_text(setting, &value)
            )
        }
    })
}

fn guests(body: &SiteBody) -> &'static str {
    match (body.on, body.uploads) {
        (Some(true), Some(false)) => "turned guests on: they can search and wish for songs",
        (Some(true), _) => "turned guests on: they can search, wish for songs and upload them",
        _ => "turned guests off",
    }
}
