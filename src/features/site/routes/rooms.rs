//! The commands for the site's rooms.

use serde::{Deserialize, Serialize};

use super::{apply, station_name};
use crate::api::command::{Command, Context, Group, Ignored, commands};
use crate::api::error::invalid;
use crate::api::http::arguments::fields_of;
use crate::api::http::response::HttpResult;
use crate::api::request::Done;
use crate::api::volume::VolumeFields;
use crate::features::site::request::{EditSite, MoveTemporarily, TestSound};
use lanradio_core::site::{Edit, Move};
use lanradio_timetable::Length;

/// The values of the site's commands. Unlike a name, a channel or a device, none of them could select a target.
pub(super) const VALUES: Ignored = Ignored::Any(&[
    "percent",
    "by",
    "muted",
    "on",
    "uploads",
    "limit",
    "temporary_station",
    "delay_ms",
    "bass_db",
    "treble_db",
]);

/// A station does not narrow a command that names its room, and a switch that is off asks for nothing.
pub(super) const ROOMS: Group = Group {
    ignored: &[
        VALUES,
        Ignored::Any(&["station"]),
        Ignored::If("all", false),
        Ignored::If("off", false),
        Ignored::If("temporary", false),
    ],
    ..Group::ORDINARY
};

commands! {
    ROOMS;
    "/api/v1/site/tune" => Tune,
    "/api/v1/site/volume" => SetRoomVolume,
    "/api/v1/site/sleep" => SetSleepTimer,
    "/api/v1/site/rename" => RenameRoom,
    "/api/v1/site/remove" => RemoveRoom,
    "/api/v1/site/test-sound" => PlayChime,
}

/// Tune a room to a station, or turn it off or on.
///
/// Give either `station` or `off`.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Tune {
    /// A room's name or id.
    pub(crate) room: String,
    /// The station's name; `-` or the empty name for the main station.
    pub(crate) station: Option<String>,
    /// `true` tunes the room to no station. `false` without `station` returns it to its last one.
    pub(crate) off: Option<bool>,
    /// The room returns at the next start or end of the opening hours that it leaves.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) temporary: bool,
    /// The station was started for this move, and ends once nothing needs it. The default is the value of `temporary`.
    pub(crate) temporary_station: Option<bool>,
}

impl Command for Tune {
    type Request = EditSite;
    type Response = Done;
    const IGNORED: &[Ignored] = &[Ignored::Any(&["name"]), Ignored::If("on", true)];
    const REFUSED: &[&str] = &["on"];

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Done> {
        let station = self.station.map(station_name);
        if station.is_none() && self.off == Some(false) && !self.temporary {
            return apply(&cx, Edit::TurnOn(self.room)).await;
        }
        if station.is_some() == (self.off == Some(true)) {
            return Err(invalid(
                "tune needs either station (\"\" for the main station) or off",
            ));
        }
        if !self.temporary && self.temporary_station != Some(true) {
            return apply(&cx, Edit::Tune(self.room, station)).await;
        }
        let wanted = Move {
            is_station_temporary: self.temporary_station != Some(false),
            ..Move::lasting(self.room, station)
        };
        if self.temporary {
            let number = cx.number;
            cx.client.call(MoveTemporarily { number, wanted }).await
        } else {
            apply(&cx, Edit::Move(wanted)).await
        }
    }
}

/// Change the volume of rooms.
///
/// Give one of `room`, `station` and `all`, and one of `percent`, `by` and `muted`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SetRoomVolume {
    /// A room's name or id.
    pub(crate) room: Option<String>,
    /// The rooms of this station; `-` or the empty name for the main station.
    pub(crate) station: Option<String>,
    /// All rooms of the site.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) all: bool,
    #[serde(flatten)]
    pub(crate) volume: VolumeFields,
}

impl Command for SetRoomVolume {
    type Request = EditSite;
    type Response = Done;

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Done> {
        let change = self.volume.change()?;
        let edit = match (self.room, self.station, self.all) {
            (Some(room), None, false) => Edit::Volume(room, change),
            (None, Some(station), false) => Edit::Volumes(Some(station_name(station)), change),
            (None, None, true) => Edit::Volumes(None, change),
            _ => return Err(invalid("volume needs one of room, station and all")),
        };
        apply(&cx, edit).await
    }

    fn fields() -> Vec<&'static str> {
        [&["room", "station", "all"], fields_of::<VolumeFields>()].concat()
    }
}

/// Set or cancel a room's sleep timer.
///
/// When the timer ends, the room's music fades out. Bells and the alarm still sound there.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SetSleepTimer {
    /// A room's name or id.
    pub(crate) room: String,
    /// How long the room plays on: up to 12 hours, as in `45s`, `30m` or `1h30m`. `off` cancels the timer, and wakes the room.
    #[cfg_attr(test, schemars(example = &"30m"))]
    pub(crate) after: String,
}

impl Command for SetSleepTimer {
    type Request = EditSite;
    type Response = Done;

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Done> {
        let timer = match self.after.as_str() {
            "off" => None,
            text => Some(
                text.parse::<Length>()
                    .map_err(|why| invalid(why.to_string()))?
                    .0,
            ),
        };
        apply(&cx, Edit::Sleep(self.room, timer)).await
    }
}

/// Rename a room.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct RenameRoom {
    /// A room's name or id. In a stereo pair, an id means one speaker.
    pub(crate) room: String,
    /// The new name. Without it, the speaker is named after its computer again.
    pub(crate) name: Option<String>,
}

impl Command for RenameRoom {
    type Request = EditSite;
    type Response = Done;

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Done> {
        apply(&cx, Edit::Rename(self.room, self.name)).await
    }
}

/// Remove a room that is offline.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct RemoveRoom {
    /// A room's name or id. In a stereo pair, an id means one speaker.
    pub(crate) room: String,
}

impl Command for RemoveRoom {
    type Request = EditSite;
    type Response = Done;
    const REFUSED: &[&str] = &["station"];
    const IGNORED: &[Ignored] = &[Ignored::Any(&["name"])];

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Done> {
        apply(&cx, Edit::Remove(self.room)).await
    }
}

/// Play a chime in a room.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct PlayChime {
    /// A room's name or id. In a stereo pair, an id means one speaker.
    pub(crate) room: String,
}

impl Command for PlayChime {
    type Request = TestSound;
    type Response = Done;
    const REFUSED: &[&str] = &["percent"];

    async fn handle(self, cx: Context<TestSound>) -> HttpResult<Done> {
        cx.send(TestSound(self.room)).await.map(|()| Done::PLAIN)
    }
}
