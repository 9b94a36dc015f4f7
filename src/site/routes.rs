//! The routes of the site.

pub(crate) mod devices;

use axum::Router;
use axum::body::Body;
use axum::extract::Path;
use axum::http::HeaderMap;
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};

#[cfg(test)]
use crate::api::description::Description;
use crate::api::endpoint::{Endpoint, Form, Timeout, UNNAMED};
use crate::api::error::RequestError;
use crate::api::http::body::{MAX_COMMAND_BYTES, command_number};
use crate::api::http::body::{arguments, json_body};
use crate::api::http::client::Client;
use crate::api::http::response::{HttpResult, JSON, content, json};
use crate::api::request::Done;
use crate::api::role::GetRole;
use crate::api::volume::VolumeFields;
use crate::monitor::problem::Problem;
use crate::site::backup;
use crate::site::report::Report;
use crate::site::request::{EditSite, ExportSite, GetSite, MoveTemporarily, TestSound};
use crate::site::settings;
use devices::DEVICES;
use lanradio_core::site::room_settings::{DEVICE, ROOM_SETTINGS, RoomSetting};
use lanradio_core::site::{Edit, GuestMode, Move};
use lanradio_wire::room::VolumeChange;
use lanradio_wire::site::Value;

/// The largest backup, with full playlists and a full timetable.
const MAX_BACKUP_BYTES: usize = 4 << 20;

/// The rooms and stations.
pub(crate) const SITE: Endpoint<(), Report> =
    Endpoint::new(Form::Get, "/api/v1/site", Timeout::Ordinary);
/// What is wrong in the site.
const PROBLEMS: Endpoint<(), Problems> =
    Endpoint::new(Form::Get, "/api/v1/problems", Timeout::Ordinary);
/// A backup, as the text of its file.
pub(crate) const EXPORT: Endpoint<(), String> =
    Endpoint::new(Form::Get, "/api/v1/site/export", Timeout::Ordinary);
/// Restores a backup.
pub(crate) const IMPORT: Endpoint<serde_json::Value, Done> =
    Endpoint::new(Form::Json, "/api/v1/site/import", Timeout::Ordinary);
/// Edits the site.
pub(crate) const EDIT: Endpoint<SiteBody, Done> =
    Endpoint::new(Form::Command, "/api/v1/site/{command}", Timeout::Ordinary);

/// The response of [`PROBLEMS`].
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Problems {
    /// The problems, the worst first.
    problems: Vec<Problem>,
}

/// The body of [`EDIT`], with the arguments of all commands.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct SiteBody {
    /// A random number of up to 16 hexadecimal digits. A command that is repeated with the same id is carried out once.
    #[cfg_attr(test, schemars(with = "Option<crate::api::schema::CommandId>"))]
    pub(crate) id: Option<String>,
    /// A room's name or id. In a stereo pair, an id means one speaker for `rename`, `remove`, `test-sound` and a speaker's settings.
    pub(crate) room: Option<String>,
    /// The station's name; `-` or the empty name for the main station.
    pub(crate) station: Option<String>,
    /// `true` tunes the room to no station. `false` without `station` returns it to its last one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) off: Option<bool>,
    /// The room returns at the next start or end of the opening hours that it leaves.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) temporary: bool,
    /// The station was started for this move, and ends once nothing needs it. The default is the value of `temporary`.
    pub(crate) temporary_station: Option<bool>,
    /// All rooms of the site.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) all: bool,
    /// The new name. Without it, the site has no name, or the speaker is named after its computer again.
    pub(crate) name: Option<String>,
    /// The volume or its limit, from 0 to 200.
    #[cfg_attr(test, schemars(range(max = lanradio_wire::room::MAX_VOLUME)))]
    pub(crate) percent: Option<u16>,
    /// A positive or negative step of the volume.
    pub(crate) by: Option<i16>,
    /// Whether to mute or to unmute.
    pub(crate) muted: Option<bool>,
    /// Whether to turn the setting on.
    pub(crate) on: Option<bool>,
    /// Whether guests may also upload songs. By default they may.
    pub(crate) uploads: Option<bool>,
    /// How many wishes of one guest can wait in a queue, from 1 to 100.
    pub(crate) limit: Option<u16>,
    /// The fields of the room settings, such as `delay_ms`. Any other field is refused.
    #[serde(flatten)]
    #[cfg_attr(test, schemars(with = "settings::SettingFields"))]
    pub(crate) settings: serde_json::Map<String, serde_json::Value>,
}

impl SiteBody {
    /// Refuses unknown fields, and room settings of the wrong type.
    fn check_settings(&self) -> Result<(), String> {
        for (field, json) in &self.settings {
            let Some(setting) = ROOM_SETTINGS.iter().find(|setting| setting.field == field) else {
                return Err(format!("unknown field `{field}`"));
            };
            if !json.is_null() && settings::from_json(setting, json).is_none() {
                return Err(format!(
                    "invalid value for {field}; use {}",
                    setting.range()
                ));
            }
        }
        Ok(())
    }

    fn room(&self, command: &str) -> Result<String, String> {
        let room = self.room.clone();
        room.ok_or_else(|| format!("{command} needs a room: a name or an id from GET /api/v1/site"))
    }

    fn volume(&self) -> VolumeFields {
        VolumeFields {
            percent: self.percent,
            by: self.by,
            muted: self.muted,
        }
    }
}

impl From<VolumeChange> for SiteBody {
    fn from(change: VolumeChange) -> SiteBody {
        let VolumeFields { percent, by, muted } = change.into();
        SiteBody {
            percent,
            by,
            muted,
            ..SiteBody::default()
        }
    }
}

/// The routes that show and edit the site.
pub(crate) fn routes() -> Router {
    Router::new()
        .route("/api/v1/me", get(me))
        .route(&SITE.path, get(show))
        .route(&PROBLEMS.path, get(problems))
        .route(&DEVICES.path, get(devices::list))
        .route(&EXPORT.path, get(export))
        .route(&IMPORT.path, post(import))
        .route(&EDIT.path, post(command))
}

/// Adds the routes to the OpenAPI description.
#[cfg(test)]
pub(crate) fn describe(api: &mut Description) {
    api.get("/api/v1/me", "What this client may do")
        .json::<crate::api::role::Me>();
    api.endpoint(&SITE, "The rooms and stations");
    api.endpoint(&PROBLEMS, "What is wrong in the site");
    api.endpoint(&DEVICES, "The sound devices of a speaker's computer");
    api.get(&EXPORT.path, "A backup of the site")
        .json::<backup::Backup>();
    api.post(&IMPORT.path, "Restore a backup")
        .body::<backup::Backup>()
        .json::<Done>();
    api.command(
        &EDIT,
        "tune",
        "Tune a room to a station, or turn it off or on",
    )
    .details("Give either `station` or `off`.")
    .required(&["room"])
    .optional(&["station", "off", "temporary", "temporary_station"]);
    api.command(&EDIT, "volume", "Change the volume of rooms")
        .details("Give one of `room`, `station` and `all`, and one of `percent`, `by` and `muted`.")
        .optional(&["room", "station", "all", "percent", "by", "muted"]);
    api.command(&EDIT, "rename", "Rename a room")
        .required(&["room"])
        .optional(&["name"]);
    api.command(&EDIT, "remove", "Remove a room that is offline")
        .required(&["room"]);
    api.command(&EDIT, "remove-station", "Remove an unused station")
        .required(&["station"]);
    api.command(&EDIT, "name", "Name the site")
        .optional(&["name"]);
    api.command(&EDIT, "max-volume", "Set or remove the volume limit")
        .optional(&["percent"]);
    api.command(
        &EDIT,
        "guests",
        "Treat clients that are not staff as guests",
    )
    .required(&["on"])
    .optional(&["uploads"]);
    api.command(
        &EDIT,
        "wish-limit",
        "Limit the waiting wishes of each guest",
    )
    .required(&["limit"]);
    api.command(&EDIT, "unicast", "Make new stations send only by unicast")
        .required(&["on"]);
    for setting in ROOM_SETTINGS {
        let command = api.command(&EDIT, setting.name(), setting.action_help);
        if **setting == DEVICE {
            command.required(&["room"]).optional(&[setting.field]);
        } else {
            command.required(&["room", setting.field]);
        }
    }
    api.command(&EDIT, "test-sound", "Play a chime in a room")
        .required(&["room"]);
}

/// `GET /api/v1/me`.
async fn me(client: Client) -> HttpResult {
    client.call_for_json(GetRole).await
}

/// `GET /api/v1/site`.
async fn show(client: Client) -> HttpResult {
    client.call_for_json(GetSite).await
}

/// `GET /api/v1/problems`.
async fn problems(client: Client) -> HttpResult {
    let problems = client.call(GetSite).await?.problems;
    Ok(json(&Problems { problems }))
}

/// `GET /api/v1/site/export`.
async fn export(client: Client) -> HttpResult {
    let why = "a backup has the radios' addresses, which only staff may see; run lanradio site export on a computer of the site";
    client.require_staff(why).await?;
    Ok(content(JSON, client.call(ExportSite).await?))
}

/// `POST /api/v1/site/import`.
async fn import(client: Client, headers: HeaderMap, body: Body) -> HttpResult {
    let bytes = json_body(&client, &headers, body, MAX_BACKUP_BYTES).await?;
    let values = backup::parse(&bytes).map_err(|error| RequestError::Invalid(error.to_string()))?;
    let number = command_number(None)?;
    client
        .call_for_json(EditSite {
            number,
            edit: Edit::Import(values),
        })
        .await
}

/// `POST /api/v1/site/{command}`.
async fn command(
    client: Client,
    Path(name): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> HttpResult {
    let given: SiteBody = arguments(&client, &headers, body, MAX_COMMAND_BYTES).await?;
    let number = command_number(given.id.as_deref())?;
    if name == "test-sound" {
        let room = given.check_settings().and(given.room(&name));
        client
            .call(TestSound(room.map_err(RequestError::Invalid)?))
            .await?;
        return Ok(json(&Done::PLAIN));
    }
    let is_temporary = given.temporary;
    let edit = edit(&name, given).map_err(RequestError::Invalid)?;
    if let Edit::Set(room, setting, Value::Text(id)) = &edit
        && **setting == DEVICE
    {
        devices::check_choice(&client, room, id).await?;
    }
    match edit {
        Edit::Move(wanted) if is_temporary => {
            client
                .call_for_json(MoveTemporarily { number, wanted })
                .await
        }
        edit => client.call_for_json(EditSite { number, edit }).await,
    }
}

/// Translates a station's name in a request, in which `-` means the unnamed one.
pub(crate) fn station_name(word: String) -> String {
    if word == UNNAMED { String::new() } else { word }
}

fn edit(command: &str, mut given: SiteBody) -> Result<Edit, String> {
    given.check_settings()?;
    given.station = given.station.map(station_name);
    let needs = |what: &str| format!("{command} needs {what}");
    let room = || given.room(command);
    Ok(match command {
        "tune" if given.station.is_none() && given.off == Some(false) && !given.temporary => {
            Edit::TurnOn(room()?)
        }
        "tune" if given.station.is_some() == (given.off == Some(true)) => {
            return Err(needs("either station (\"\" for the main station) or off"));
        }
        "tune" if given.temporary || given.temporary_station == Some(true) => Edit::Move(Move {
            is_station_temporary: given.temporary_station != Some(false),
            ..Move::lasting(room()?, given.station)
        }),
        "tune" => Edit::Tune(room()?, given.station),
        "volume" => {
            let change = given.volume().change()?;
            match (given.room, given.station, given.all) {
                (Some(room), None, false) => Edit::Volume(room, change),
                (None, station @ Some(_), false) | (None, station @ None, true) => {
                    Edit::Volumes(station, change)
                }
                _ => return Err(needs("one of room, station and all")),
            }
        }
        "rename" => Edit::Rename(room()?, given.name),
        "remove" => Edit::Remove(room()?),
        "remove-station" => Edit::RemoveStation(given.station.ok_or_else(|| needs("a station"))?),
        "name" => Edit::SiteName(given.name),
        "max-volume" => Edit::MaxVolume(given.percent),
        "guests" => Edit::Guests(match (given.on, given.uploads) {
            (None, _) => return Err(needs("on: true or false")),
            (Some(false), _) => GuestMode::Off,
            (Some(true), Some(false)) => GuestMode::Wishes,
            (Some(true), _) => GuestMode::WishesAndUploads,
        }),
        "unicast" => Edit::Unicast(given.on.ok_or_else(|| needs("on: true or false"))?),
        "wish-limit" => Edit::WishLimit(given.limit.ok_or_else(|| needs("a limit"))?),
        _ => {
            let setting = RoomSetting::named(command).ok_or_else(unknown_command)?;
            let json = given.settings.get(setting.field);
            let value = settings::from_json(setting, json.unwrap_or(&serde_json::Value::Null));
            let value = value.ok_or_else(|| needs(&settings::expected(setting)))?;
            Edit::Set(room()?, setting, value)
        }
    })
}

fn unknown_command() -> String {
    let names: Vec<_> = ROOM_SETTINGS.iter().map(|setting| setting.name()).collect();
    format!(
        "unknown command; the commands are tune, volume, rename, {}, test-sound, remove, remove-station, name, max-volume, guests, wish-limit, unicast, import",
        names.join(", ")
    )
}

#[cfg(test)]
mod tests {
    use lanradio_core::site::room_settings::{CHANNEL, DELAY};
    use lanradio_wire::room::VolumeChange::{By, To};

    use super::*;

    #[test]
    fn commands_need_their_arguments() {
        let bar = || "bar".to_owned();
        let to_jazz = |is_station_temporary| {
            Ok(Edit::Move(Move {
                is_station_temporary,
                ..Move::lasting(bar(), Some("jazz".into()))
            }))
        };
        let table = [
            (
                "tune",
                r#"{"room":"bar","station":""}"#,
                Ok(Edit::Tune(bar(), Some(String::new()))),
            ),
            (
                "tune",
                r#"{"room":"bar","off":true}"#,
                Ok(Edit::Tune(bar(), None)),
            ),
            (
                "tune",
                r#"{"room":"bar","station":"-"}"#,
                Ok(Edit::Tune(bar(), Some(String::new()))),
            ),
            (
                "tune",
                r#"{"room":"bar","station":"jazz","temporary":true}"#,
                to_jazz(true),
            ),
            (
                "tune",
                r#"{"room":"bar","station":"jazz","temporary_station":true}"#,
                to_jazz(true),
            ),
            (
                "tune",
                r#"{"room":"bar","station":"jazz","temporary":true,"temporary_station":false}"#,
                to_jazz(false),
            ),
            (
                "device",
                r#"{"room":"bar"}"#,
                Ok(Edit::Set(bar(), &DEVICE, Value::Text("default".into()))),
            ),
            (
                "device",
                r#"{"room":"bar","device":5}"#,
                Err("the id of a sound device"),
            ),
            (
                "tune",
                r#"{"room":"bar","off":false}"#,
                Ok(Edit::TurnOn(bar())),
            ),
            (
                "tune",
                r#"{"room":"bar","station":"jazz","off":false}"#,
                Ok(Edit::Tune(bar(), Some("jazz".into()))),
            ),
            (
                "tune",
                r#"{"room":"bar","station":"jazz","off":true}"#,
                Err("either station"),
            ),
            ("tune", r#"{"room":"bar"}"#, Err("either station")),
            ("tune", r#"{"station":"jazz"}"#, Err("needs a room")),
            (
                "volume",
                r#"{"room":"bar","by":-5}"#,
                Ok(Edit::Volume(bar(), By(-5))),
            ),
            (
                "volume",
                r#"{"all":true,"percent":5}"#,
                Ok(Edit::Volumes(None, To(5))),
            ),
            ("volume", r#"{"percent":5}"#, Err("one of room")),
            (
                "delay",
                r#"{"room":"bar","delay_ms":-20.5}"#,
                Ok(Edit::Set(bar(), &DELAY, Value::Number(-20_500))),
            ),
            (
                "channel",
                r#"{"room":"bar","channel":"left"}"#,
                Ok(Edit::Set(bar(), &CHANNEL, Value::Text("left".into()))),
            ),
            (
                "guests",
                r#"{"on":true}"#,
                Ok(Edit::Guests(GuestMode::WishesAndUploads)),
            ),
            (
                "guests",
                r#"{"on":true,"uploads":false}"#,
                Ok(Edit::Guests(GuestMode::Wishes)),
            ),
            ("unicast", "{}", Err("needs on")),
            ("guests", "{}", Err("needs on")),
            ("wish-limit", r#"{"limit":5}"#, Ok(Edit::WishLimit(5))),
            (
                "channel",
                r#"{"room":"bar","channel":"up"}"#,
                Err("stereo, mono, left or right"),
            ),
            ("delay", r#"{"room":"bar"}"#, Err("needs delay_ms")),
            (
                "remove",
                r#"{"room":"bar","colour":1}"#,
                Err("unknown field `colour`"),
            ),
            ("paint", "{}", Err("commands are tune")),
        ];
        for (command, body, expected) in table {
            let edit = edit(command, serde_json::from_str(body).unwrap());
            match expected {
                Ok(expected) => assert_eq!(edit, Ok(expected)),
                Err(why) => assert!(edit.unwrap_err().contains(why), "{command} {body}"),
            }
        }
    }
}
