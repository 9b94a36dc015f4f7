//! Queue and volume commands: `POST /api/v1/NAME`, with the arguments as a JSON body.

use axum::Router;
use axum::body::Body;
use axum::extract::Path;
use axum::http::HeaderMap;
use axum::routing::post;
use serde::{Deserialize, Serialize};

#[cfg(test)]
use crate::api::description::Description;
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

/// Describes the commands at `endpoint`, which is that of this station or that of any.
#[cfg(test)]
pub(super) fn describe(api: &mut Description, endpoint: &Endpoint<CommandBody, Done>) {
    api.command(endpoint, "next", "Skip the current song")
        .details("With `song`, it skips only if that is the current song.")
        .optional(&["song"]);
    api.command(endpoint, "previous", "Go back to the previous song");
    api.command(endpoint, "play", "Play a song of the queue, or resume")
        .optional(&["song"]);
    api.command(endpoint, "seek", "Seek in the current song")
        .details("Give either `to_ms` or `by_ms`.")
        .optional(&["to_ms", "by_ms"]);
    api.command(endpoint, "pause", "Pause the music");
    api.command(endpoint, "resume", "Resume the music");
    api.command(endpoint, "toggle", "Pause or resume the music");
    api.command(endpoint, "remove", "Remove a song from the queue")
        .required(&["song"]);
    api.command(endpoint, "move", "Move a song in the queue")
        .required(&["song"])
        .optional(&["before"]);
    api.command(endpoint, "clear", "Clear the queue");
    api.command(endpoint, "shuffle", "Shuffle the queue");
    api.command(endpoint, "repeat", "Set the repeat mode")
        .required(&["mode"]);
    api.command(
        endpoint,
        "volume",
        "Change the volume of one room, or of all",
    )
    .details("Give one of `percent`, `by` and `muted`, and at most one of `room` and `all`.")
    .optional(&["room", "all", "percent", "by", "muted"]);
}

/// The JSON body of a command.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default, deny_unknown_fields)]
pub(crate) struct CommandBody {
    /// A random number of up to 16 hexadecimal digits. A command that is repeated with the same id is carried out once.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::CommandId>"))]
    pub(crate) id: Option<String>,
    /// A song of the queue.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::LongId>"))]
    pub(crate) song: Option<String>,
    /// The song to put it in front of; by default, it goes to the end.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::LongId>"))]
    pub(crate) before: Option<String>,
    /// The new position, from the start of the song; at most a year.
    #[cfg_attr(test, schemars(range(max = MAX_SEEK_MS)))]
    pub(crate) to_ms: Option<u64>,
    /// A step forwards, or backwards if it is negative; at most a year.
    pub(crate) by_ms: Option<i64>,
    /// The repeat mode.
    #[cfg_attr(test, schemars(with = "Option<crate::station::news::RepeatName>"))]
    pub(crate) mode: Option<String>,
    /// The id or name of a room; by default, the computer that answers.
    pub(crate) room: Option<String>,
    /// Changes all rooms instead of one `room`, and keeps the balance between them. Muted rooms stay muted.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) all: bool,
    /// The volume, from 0 to 200. For one room, it also unmutes, unless `muted` is true.
    #[cfg_attr(test, schemars(range(max = lanradio_wire::room::MAX_VOLUME)))]
    pub(crate) percent: Option<u16>,
    /// A positive or negative step of the volume.
    pub(crate) by: Option<i16>,
    /// Whether to mute or to unmute.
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
    fn command_arguments_are_parsed_and_validated() {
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
