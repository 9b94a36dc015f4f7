//! Room settings in JSON and in tables. `lanradio_core::site::room_settings` lists them.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value as Json};

use lanradio_core::site::room_settings::{
    DEFAULT_DEVICE, ROOM_SETTINGS, RoomSetting, RoomValues, SettingKind,
};
use lanradio_wire::site::Value;

/// The fields that a speaker's room settings add to its report. A missing or unknown value reads as the default.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SettingFields(pub RoomValues);

/// A value as the API gives it. Times are in milliseconds, and the default device is null.
pub(crate) fn to_json(setting: &RoomSetting, value: &Value) -> Json {
    match (setting.kind, value) {
        (SettingKind::Offset { .. }, Value::Number(us)) => (*us as f64 / 1e3).into(),
        (SettingKind::Device, Value::Text(id)) if id == DEFAULT_DEVICE => Json::Null,
        (_, Value::Number(number)) => (*number).into(),
        (_, Value::Text(text)) => text.as_str().into(),
        (_, Value::Flag(flag)) => (*flag).into(),
    }
}

/// The reverse of [`to_json`]; `None` if `json` has the wrong type. The range of a number is checked by the edit.
pub(crate) fn from_json(setting: &RoomSetting, json: &Json) -> Option<Value> {
    match setting.kind {
        SettingKind::Offset { .. } => Some(Value::Number((json.as_f64()? * 1e3).round() as i64)),
        SettingKind::Decibels { .. } => {
            let db = json.as_f64().filter(|db| db.fract() == 0.0)?;
            Some(Value::Number(db as i64))
        }
        SettingKind::Choice { words, .. } => {
            let word = json.as_str().filter(|word| words.contains(word))?;
            Some(Value::Text(word.into()))
        }
        SettingKind::Device if json.is_null() => Some(Value::Text(DEFAULT_DEVICE.into())),
        SettingKind::Device => Some(Value::Text(json.as_str()?.into())),
    }
}

/// A value as `lanradio rooms` shows it.
pub(crate) fn to_text(setting: &RoomSetting, value: &Value) -> String {
    match (setting.kind, value) {
        (SettingKind::Offset { .. }, Value::Number(us)) => format!("{} ms", *us as f64 / 1e3),
        (SettingKind::Decibels { .. }, Value::Number(0)) => "0 dB".into(),
        (SettingKind::Decibels { .. }, Value::Number(db)) => format!("{db:+} dB"),
        (_, Value::Text(text)) => text.clone(),
        _ => to_json(setting, value).to_string(),
    }
}

/// All settings in words: `delay 20 ms, channel mono`, and so on.
pub(crate) fn summary(values: &RoomValues) -> String {
    let parts = ROOM_SETTINGS.iter().map(|setting| {
        let text = to_text(setting, &values.or_default(setting));
        format!("{} {text}", setting.name())
    });
    Vec::from_iter(parts).join(", ")
}

impl Serialize for SettingFields {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_map(
            ROOM_SETTINGS
                .iter()
                .map(|setting| (setting.field, to_json(setting, &self.0.or_default(setting)))),
        )
    }
}

impl<'de> Deserialize<'de> for SettingFields {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<SettingFields, D::Error> {
        let fields = Map::deserialize(from)?;
        Ok(SettingFields(RoomValues::from_fn(|setting| {
            from_json(setting, fields.get(setting.field)?)
        })))
    }
}

#[cfg(test)]
impl schemars::JsonSchema for SettingFields {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "SettingFields".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        let mut fields = Map::new();
        for setting in ROOM_SETTINGS {
            let mut schema = match setting.kind {
                SettingKind::Offset { max_us } => {
                    let max_ms = max_us / 1_000;
                    serde_json::json!({ "type": "number", "minimum": -max_ms, "maximum": max_ms })
                }
                SettingKind::Decibels { max_db } => {
                    serde_json::json!({ "type": "integer", "minimum": -max_db, "maximum": max_db })
                }
                SettingKind::Choice { words, .. } => {
                    serde_json::json!({ "type": "string", "enum": words })
                }
                SettingKind::Device => serde_json::json!({ "type": ["string", "null"] }),
            };
            schema["description"] = setting.action_help.into();
            fields.insert(setting.field.into(), schema);
        }
        let names = Vec::from_iter(fields.keys());
        schemars::json_schema!({ "type": "object", "required": names, "properties": fields })
    }
}
