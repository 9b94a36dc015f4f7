//! The commands that control a station's playback, its queue and its volume.

use serde::{Deserialize, Serialize};

use super::remote::at_station;
use crate::api::calls::AnyCall;
use crate::api::command::{Command, Context, Group, Ignored, commands};
use crate::api::error::invalid;
use crate::api::http::arguments::fields_of;
use crate::api::http::response::HttpResult;
use crate::api::request::{Call, Done};
use crate::api::volume::VolumeFields;
use crate::features::library::request::{self, Added};
use crate::features::site::at_station::{AtStation, Forwardable};
use crate::features::site::request::{ChangeVolume, VolumeTarget};
use crate::features::station::news::RepeatName;
use crate::features::station::request::{ChangeQueue, MAX_SEEK_MS};
use crate::features::station::songs::track_id;
use lanradio_wire::TrackId;
use lanradio_wire::command::{Change, Repeat};
use lanradio_wire::ids::FRAME_MICROS;

/// Another command's value does no harm, unless it could be meant for this one. A `room` or a `song` would narrow the command.
const PLAYBACK: Group = Group {
    ignored: &[Ignored::Any(&[
        "all", "percent", "by", "muted", "mode", "to_ms", "by_ms", "before",
    ])],
    ..Group::ORDINARY
};

commands! {
    PLAYBACK;
    "/api/v1/next" => Next,
    "/api/v1/previous" => Previous,
    "/api/v1/play" => Play,
    "/api/v1/seek" => Seek,
    "/api/v1/pause" => Pause,
    "/api/v1/resume" => Resume,
    "/api/v1/toggle" => Toggle,
    "/api/v1/remove" => Remove,
    "/api/v1/move" => Move,
    "/api/v1/clear" => Clear,
    "/api/v1/shuffle" => Shuffle,
    "/api/v1/repeat" => SetRepeat,
    "/api/v1/undo" => Undo,
    "/api/v1/volume" => SetVolume,
}

/// The id of a song in the queue.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[cfg_attr(
    test,
    derive(schemars::JsonSchema),
    schemars(with = "crate::api::schema::LongId")
)]
#[serde(try_from = "String", into = "String")]
pub(crate) struct QueuedSong(pub(crate) TrackId);

impl TryFrom<String> for QueuedSong {
    type Error = &'static str;

    fn try_from(text: String) -> Result<QueuedSong, &'static str> {
        track_id(&text)
            .map(QueuedSong)
            .ok_or("expected a song id from GET /api/v1/queue")
    }
}

impl From<QueuedSong> for String {
    fn from(song: QueuedSong) -> String {
        song.0.to_string()
    }
}

/// Skip the current song.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Next {
    /// Skips only if this is the current song.
    pub(crate) song: Option<QueuedSong>,
}

impl Command for Next {
    type Request = ChangeQueue;
    type Response = Done;
    const REFUSED: &[&str] = &["by", "to_ms", "by_ms"];

    async fn handle(self, cx: Context<ChangeQueue>) -> HttpResult<Done> {
        change(cx, Change::Next(self.song.map(|song| song.0))).await
    }
}

/// Go back to the previous song.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Previous {}

impl Command for Previous {
    type Request = ChangeQueue;
    type Response = Done;
    const REFUSED: &[&str] = &["by", "to_ms", "by_ms"];
    const IGNORED: &[Ignored] = &[Ignored::Any(&["song"])];

    async fn handle(self, cx: Context<ChangeQueue>) -> HttpResult<Done> {
        change(cx, Change::Previous).await
    }
}

/// Play a song of the queue, or resume.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Play {
    /// A song of the queue.
    pub(crate) song: Option<QueuedSong>,
}

impl Command for Play {
    type Request = ChangeQueue;
    type Response = Done;
    const REFUSED: &[&str] = &["to_ms", "by_ms", "before"];

    async fn handle(self, cx: Context<ChangeQueue>) -> HttpResult<Done> {
        let wanted = self.song.map(|song| Change::Play(song.0));
        change(cx, wanted.unwrap_or(Change::Resume)).await
    }
}

/// Seek in the current song.
///
/// Give either `to_ms` or `by_ms`.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Seek {
    /// The new position, from the start of the song; at most a year.
    #[cfg_attr(test, schemars(range(max = MAX_SEEK_MS)))]
    pub(crate) to_ms: Option<u64>,
    /// A step forwards, or backwards if it is negative; at most a year.
    pub(crate) by_ms: Option<i64>,
    /// With `to_ms`: seeks only if this is the current song.
    pub(crate) song: Option<QueuedSong>,
}

impl Command for Seek {
    type Request = ChangeQueue;
    type Response = Done;

    async fn handle(self, cx: Context<ChangeQueue>) -> HttpResult<Done> {
        let frames_of = |ms: u64| match ms {
            0..=MAX_SEEK_MS => Ok(ms * 1_000 / FRAME_MICROS),
            _ => Err(invalid(
                "no song is longer than a year; give to_ms or by_ms in milliseconds",
            )),
        };
        let seek = match (self.to_ms, self.by_ms, self.song) {
            (Some(ms), None, None) => Change::Seek(frames_of(ms)?),
            (Some(ms), None, Some(song)) => Change::SeekIn(song.0, frames_of(ms)?),
            (None, Some(ms), None) => {
                Change::SeekBy(frames_of(ms.unsigned_abs())? as i64 * ms.signum())
            }
            (None, Some(_), Some(_)) => {
                return Err(invalid("a seek that names its song needs to_ms"));
            }
            _ => return Err(invalid("seek needs to_ms or by_ms: a time in milliseconds")),
        };
        change(cx, seek).await
    }
}

/// Pause the music.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Pause {
    /// Whether the music fades out over 4 s first, as it does at closing time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) fade: bool,
}

impl Command for Pause {
    type Request = ChangeQueue;
    type Response = Done;
    const IGNORED: &[Ignored] = &[Ignored::Any(&["song"])];

    async fn handle(self, cx: Context<ChangeQueue>) -> HttpResult<Done> {
        let pause = if self.fade {
            Change::FadeOut
        } else {
            Change::Pause
        };
        change(cx, pause).await
    }
}

/// Resume the music.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Resume {}

impl Command for Resume {
    type Request = ChangeQueue;
    type Response = Done;
    const REFUSED: &[&str] = &["to_ms", "by_ms"];

    async fn handle(self, cx: Context<ChangeQueue>) -> HttpResult<Done> {
        change(cx, Change::Resume).await
    }
}

/// Pause or resume the music.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Toggle {}

impl Command for Toggle {
    type Request = ChangeQueue;
    type Response = Done;
    const REFUSED: &[&str] = &["muted", "mode"];
    const IGNORED: &[Ignored] = &[Ignored::Any(&["song"])];

    async fn handle(self, cx: Context<ChangeQueue>) -> HttpResult<Done> {
        change(cx, Change::Toggle).await
    }
}

/// Remove a song from the queue.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Remove {
    /// A song of the queue.
    pub(crate) song: QueuedSong,
}

impl Command for Remove {
    type Request = ChangeQueue;
    type Response = Done;

    async fn handle(self, cx: Context<ChangeQueue>) -> HttpResult<Done> {
        change(cx, Change::Remove(self.song.0)).await
    }
}

/// Move a song in the queue.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Move {
    /// A song of the queue.
    pub(crate) song: QueuedSong,
    /// The song to put it in front of; by default, it goes to the end.
    pub(crate) before: Option<QueuedSong>,
}

impl Command for Move {
    type Request = ChangeQueue;
    type Response = Done;
    const REFUSED: &[&str] = &["by", "to_ms", "by_ms"];

    async fn handle(self, cx: Context<ChangeQueue>) -> HttpResult<Done> {
        let song = self.song.0;
        let before = self.before.map(|song| song.0);
        change(cx, Change::Move { song, before }).await
    }
}

/// Clear the queue.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Clear {}

impl Command for Clear {
    type Request = ChangeQueue;
    type Response = Done;
    const REFUSED: &[&str] = &["mode", "before"];

    async fn handle(self, cx: Context<ChangeQueue>) -> HttpResult<Done> {
        change(cx, Change::Clear).await
    }
}

/// Shuffle the queue.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Shuffle {}

impl Command for Shuffle {
    type Request = ChangeQueue;
    type Response = Done;
    const REFUSED: &[&str] = &["mode", "before"];

    async fn handle(self, cx: Context<ChangeQueue>) -> HttpResult<Done> {
        change(cx, Change::Shuffle).await
    }
}

/// Set the repeat mode.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SetRepeat {
    /// The repeat mode.
    #[serde(with = "RepeatName")]
    pub(crate) mode: Repeat,
}

impl Command for SetRepeat {
    type Request = ChangeQueue;
    type Response = Done;

    async fn handle(self, cx: Context<ChangeQueue>) -> HttpResult<Done> {
        change(cx, Change::Repeat(self.mode)).await
    }
}

/// Put back the songs that were removed or replaced last.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Undo {
    /// The edit to take back instead of the latest: the `change` in the response to `remove`, `clear` or `enqueue`, or that command's `id`.
    #[serde(skip_serializing_if = "Option::is_none")]
    edit: Option<String>,
}

impl Command for Undo {
    type Request = request::Undo;
    type Response = Added;
    const REFUSED: &[&str] = &["by"];

    async fn handle(self, cx: Context<request::Undo>) -> HttpResult<Added> {
        let edit = self.edit.map(|id| u64::from_str_radix(&id, 16)).transpose();
        let edit = edit.map_err(|_| invalid("edit must be the id of an earlier command"))?;
        let number = cx.number;
        let request = at_station(&cx, request::Undo { number, edit });
        Ok(cx.client.call(request).await?.into())
    }
}

/// Change the volume of one room, or of all.
///
/// Give one of `percent`, `by` and `muted`, and at most one of `room` and `all`.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SetVolume {
    /// The id or name of a room; by default, the computer that answers.
    pub(crate) room: Option<String>,
    /// Changes all rooms instead of one `room`, and keeps the balance between them. Muted rooms stay muted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) all: bool,
    #[serde(flatten)]
    pub(crate) volume: VolumeFields,
}

impl Command for SetVolume {
    type Request = ChangeVolume;
    type Response = Done;
    const IGNORED: &[Ignored] = &[Ignored::Any(&["song"])];

    async fn handle(self, cx: Context<ChangeVolume>) -> HttpResult<Done> {
        let change = self.volume.change()?;
        let number = cx.number;
        let rooms = match (self.all, self.room) {
            (false, None) => VolumeTarget::Own,
            (false, Some(room)) => VolumeTarget::Room(room),
            (true, None) => VolumeTarget::Station,
            (true, Some(_)) => return Err(invalid("volume takes either room or all, not both")),
        };
        let request = ChangeVolume {
            number,
            rooms,
            change,
        };
        send(&cx, request).await
    }

    fn fields() -> Vec<&'static str> {
        [&["room", "all"], fields_of::<VolumeFields>()].concat()
    }
}

async fn change(cx: Context<ChangeQueue>, change: Change) -> HttpResult<Done> {
    let number = cx.number;
    let done = send(&cx, ChangeQueue { number, change }).await?;
    Ok(match change {
        Change::Remove(_) | Change::Clear => Done::undoable(number),
        _ => done,
    })
}

/// Sends a command that any node of its station can carry out.
async fn send<R: Forwardable>(cx: &Context<R>, request: R) -> HttpResult<R::Response>
where
    AnyCall: From<Call<R>>,
{
    match cx.station {
        Some(_) => {
            cx.client
                .call::<AtStation<R>>(at_station(cx, request))
                .await
        }
        None => cx.send(request).await,
    }
}
