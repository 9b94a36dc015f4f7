//! Queue and volume commands: `POST /api/v1/NAME`, with the arguments as a JSON body.

use axum::Router;
use axum::body::Body;
use axum::extract::Path;
use axum::http::HeaderMap;
use axum::routing::post;
use serde::{Deserialize, Serialize};

use crate::api::endpoint::{Endpoint, Form, Timeout};
use crate::api::error::RequestError;
use crate::api::http::body::arguments;
use crate::api::http::body::{MAX_COMMAND_BYTES, command_number};
use crate::api::http::client::Client;
use crate::api::http::response::HttpResult;
use crate::api::http::response::json;
use crate::api::request::Done;
use crate::api::volume::VolumeFields;
use crate::station::request::{ChangeQueue, ChangeVolume};
use crate::station::songs::track_id;
use crate::station::volumes;
use lanradio_wire::TrackId;
use lanradio_wire::command::{Change, Repeat};
use lanradio_wire::ids::FRAME_MICROS;
use lanradio_wire::room::VolumeChange;

/// The furthest seek: a year, as on the command line and in MPD. Nodes drop commands that go far beyond it.
const MAX_SEEK_MS: u64 = 366 * 24 * 3_600_000;
/// The names of the commands.
pub(super) const COMMANDS: &str = "next, previous, play, seek, pause, resume, toggle, remove, move, clear, shuffle, repeat, volume";

/// Changes the queue or a volume.
pub(crate) const COMMAND: Endpoint<CommandBody, Done> =
    Endpoint::new(Form::Command, "/api/v1/{command}", Timeout::Ordinary);

pub(super) fn routes() -> Router {
    Router::new().route(&COMMAND.path, post(command))
}

/// The JSON body of a command.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct CommandBody {
    /// Identifies the command across retries: up to 16 hexadecimal digits.
    pub(crate) id: Option<String>,
    pub(crate) song: Option<String>,
    pub(crate) before: Option<String>,
    pub(crate) to_ms: Option<u64>,
    pub(crate) by_ms: Option<i64>,
    pub(crate) mode: Option<String>,
    pub(crate) room: Option<String>,
    /// The volume of all rooms together, instead of one `room`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) all: bool,
    pub(crate) percent: Option<u16>,
    pub(crate) by: Option<i16>,
    pub(crate) muted: Option<bool>,
}

impl CommandBody {
    fn volume(&self) -> VolumeFields {
        VolumeFields {
            percent: self.percent,
            by: self.by,
            muted: self.muted,
        }
    }
}

impl From<VolumeChange> for CommandBody {
    fn from(change: VolumeChange) -> CommandBody {
        let VolumeFields { percent, by, muted } = change.into();
        CommandBody {
            percent,
            by,
            muted,
            ..CommandBody::default()
        }
    }
}

/// `POST /api/v1/{command}`.
async fn command(
    client: Client,
    Path(name): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let given: CommandBody = arguments(&client, &headers, body, MAX_COMMAND_BYTES).await?;
    let number = command_number(given.id.as_deref())?;
    if name != "volume" {
        let change = change(&name, &given).map_err(RequestError::Invalid)?;
        return client.call_for_json(ChangeQueue { number, change }).await;
    }
    let change = given.volume().change().map_err(RequestError::Invalid)?;
    match (given.all, given.room) {
        (false, room) => {
            client
                .call_for_json(ChangeVolume {
                    number,
                    room,
                    change,
                })
                .await
        }
        (true, None) => {
            let timeout = client.shared.limits.command;
            Ok(json(
                &volumes::change_all(&client.node(), number, change, client.from, timeout).await?,
            ))
        }
        (true, Some(_)) => Err(RequestError::Invalid(
            "volume takes either room or all, not both".into(),
        )),
    }
}

fn change(name: &str, body: &CommandBody) -> Result<Change, String> {
    let track = |field: &Option<String>, name: &str| match field.as_deref().map(track_id) {
        Some(None) => Err(format!("{name} must be a song id from GET /api/v1/queue")),
        track => Ok(track.flatten()),
    };
    let song = track(&body.song, "song")?;
    let before = track(&body.before, "before")?;
    let named = || -> Result<TrackId, String> {
        song.ok_or_else(|| format!("{name} needs a song: set song to an id from GET /api/v1/queue"))
    };
    let frames_of = |ms: u64| match ms {
        0..=MAX_SEEK_MS => Ok(ms * 1_000 / FRAME_MICROS),
        _ => Err("no song is longer than a year; give to_ms or by_ms in milliseconds"),
    };
    Ok(match name {
        "next" => Change::Next(song),
        "previous" => Change::Previous,
        "play" => match song {
            Some(song) => Change::Play(song),
            None => Change::Resume,
        },
        "seek" => match (body.to_ms, body.by_ms) {
            (Some(ms), None) => Change::Seek(frames_of(ms)?),
            (None, Some(ms)) => {
                let frames = frames_of(ms.unsigned_abs())? as i64;
                Change::SeekBy(if ms < 0 { -frames } else { frames })
            }
            _ => return Err("seek needs to_ms or by_ms: a time in milliseconds".into()),
        },
        "pause" => Change::Pause,
        "resume" => Change::Resume,
        "toggle" => Change::Toggle,
        "remove" => Change::Remove(named()?),
        "move" => Change::Move {
            song: named()?,
            before,
        },
        "clear" => Change::Clear,
        "shuffle" => Change::Shuffle,
        "repeat" => Change::Repeat(match body.mode.as_deref() {
            Some("off") => Repeat::Off,
            Some("all") => Repeat::All,
            Some("one") => Repeat::One,
            _ => return Err("repeat needs a mode: off, all or one".into()),
        }),
        _ => return Err(format!("unknown command; the commands are {COMMANDS}")),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_says_what_it_is_about() {
        let id = "000102030405060708090a0b0c0d0e0f";
        let song = TrackId(std::array::from_fn(|at| at as u8));
        let about = |song: &str| format!(r#"{{"song":"{song}"}}"#);
        let table = [
            ("next", "{}".to_owned(), Ok(Change::Next(None))),
            ("next", about(id), Ok(Change::Next(Some(song)))),
            ("play", about(id), Ok(Change::Play(song))),
            ("seek", r#"{"to_ms":61000}"#.into(), Ok(Change::Seek(3_050))),
            (
                "seek",
                r#"{"by_ms":-5010}"#.into(),
                Ok(Change::SeekBy(-250)),
            ),
            ("seek", "{}".into(), Err("to_ms")),
            (
                "seek",
                format!(r#"{{"to_ms":{}}}"#, u64::MAX),
                Err("a year"),
            ),
            (
                "seek",
                format!(r#"{{"by_ms":{}}}"#, i64::MIN),
                Err("a year"),
            ),
            ("remove", "{}".into(), Err("needs a song")),
            ("remove", about("abc"), Err("GET /api/v1/queue")),
            ("move", about(id), Ok(Change::Move { song, before: None })),
            (
                "repeat",
                r#"{"mode":"one"}"#.into(),
                Ok(Change::Repeat(Repeat::One)),
            ),
            ("repeat", r#"{"mode":"two"}"#.into(), Err("off, all or one")),
            ("jump", "{}".into(), Err("commands are next")),
        ];
        for (name, body, expected) in table {
            let read = change(name, &serde_json::from_str(&body).unwrap());
            match expected {
                Ok(expected) => assert_eq!(read, Ok(expected), "{name} {body}"),
                Err(why) => assert!(read.unwrap_err().contains(why), "{name} {body}"),
            }
        }
    }
}
