//! The commands for the room settings. Each row of `ROOM_SETTINGS` has a route, whose body is a room and that row's field.

use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Value as Json, json};

use super::devices;
use super::rooms::ROOMS;
use crate::api::command::{Received, Route};
#[cfg(test)]
use crate::api::description::{Description, input_schema};
use crate::api::endpoint::{Endpoint, Form};
use crate::api::error::invalid;
use crate::api::http::response::HttpResult;
use crate::api::request::Done;
use crate::features::site::request::EditSite;
use crate::features::site::settings;
use lanradio_core::site::Edit;
use lanradio_core::site::room_settings::{DEVICE, ROOM_SETTINGS, RoomSetting};
use lanradio_wire::site::Value;

const PREFIX: &str = "/api/v1/site";

/// The command that changes one setting of a room.
#[derive(Debug)]
pub(crate) struct SetRoomSetting {
    pub(crate) room: String,
    pub(crate) setting: &'static RoomSetting,
    pub(crate) value: Value,
}

/// The part of the body that all settings have.
#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Target {
    /// A room's name or id. In a stereo pair, an id means one speaker.
    room: String,
}

/// The route of each setting.
pub(super) fn table() -> Vec<Route> {
    let route = |setting: &'static RoomSetting| {
        let fields = vec!["room", setting.field];
        Route::new(path(setting), ROOMS, fields, move |received| async move {
            SetRoomSetting::read(setting, &received)?
                .handle(received)
                .await
        })
        .guarded()
    };
    ROOM_SETTINGS.iter().copied().map(route).collect()
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    let values = input_schema::<settings::SettingFields>();
    for setting in ROOM_SETTINGS {
        let mut body = input_schema::<Target>();
        body["properties"][setting.field] = values["properties"][setting.field].clone();
        if settings::from_json(setting, &Json::Null).is_none() {
            body["required"] = json!(["room", setting.field]);
        }
        api.post(&path(setting), setting.action_help)
            .command_body(body)
            .request::<EditSite>()
            .json::<Done>();
    }
}

impl SetRoomSetting {
    /// Where a client sends it.
    pub(crate) fn endpoint(&self) -> Endpoint<SetRoomSetting, Done> {
        Endpoint::new(Form::Command, PREFIX, ROOMS.timeout).at(path(self.setting))
    }

    fn read(setting: &'static RoomSetting, received: &Received) -> HttpResult<SetRoomSetting> {
        let Target { room } = received.parse()?;
        let body: Json = received.parse()?;
        let value = settings::from_json(setting, &body[setting.field]).ok_or_else(|| {
            let name = setting.name();
            invalid(format!(
                "{name} needs {}: {}",
                setting.field,
                setting.range()
            ))
        })?;
        Ok(SetRoomSetting {
            room,
            setting,
            value,
        })
    }

    async fn handle(self, received: Received) -> HttpResult {
        let Received {
            client,
            number,
            guard,
            ..
        } = received;
        if let Value::Text(id) = &self.value
            && *self.setting == DEVICE
        {
            devices::check_choice(&client, &self.room, id).await?;
        }
        let edit = Edit::Set(self.room, self.setting, self.value);
        client
            .call_for_json(EditSite {
                number,
                edit,
                guard,
            })
            .await
    }
}

impl Serialize for SetRoomSetting {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let value = settings::to_json(self.setting, &self.value);
        to.collect_map([("room", json!(self.room)), (self.setting.field, value)])
    }
}

fn path(setting: &RoomSetting) -> String {
    format!("{PREFIX}/{}", setting.name())
}
