//! The route that lists a speaker's sound devices, and the check of a choice among them.

use axum::extract::Query;
use serde::{Deserialize, Serialize};

use crate::api::endpoint::{Endpoint, Form, Timeout};
use crate::api::error::RequestError;
use crate::api::http::client::RouteClient;
use crate::api::http::response::HttpResult;
use crate::features::site::request::{Devices, GetDevices};
use lanradio_core::site::Refusal;
use lanradio_core::site::room_settings::{DEFAULT_DEVICE, DEVICE};
use lanradio_sys::terminal::sanitize;

/// The sound devices of a speaker's computer.
pub(crate) const DEVICES: Endpoint<DevicesQuery, Devices> =
    Endpoint::new(Form::Get, "/api/v1/site/devices", Timeout::Slow);

/// The query of [`DEVICES`].
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct DevicesQuery {
    /// A speaker's id, or the name of a room that has only one.
    pub(crate) room: String,
}

/// `GET /api/v1/site/devices`.
pub(super) async fn list(client: RouteClient, Query(query): Query<DevicesQuery>) -> HttpResult {
    client.call_for_json(GetDevices(query.room)).await
}

/// Asks the speaker's computer whether it would play on the device `id`. This only gives the client a reason: that computer checks every
/// choice again when it opens the device.
pub(super) async fn check_choice(client: &RouteClient, room: &str, id: &str) -> HttpResult<()> {
    match client.call(GetDevices(room.into())).await {
        Ok(devices) => check(&devices, room, id),
        // The default needs no list, so a speaker can be reset while it is offline.
        Err(_) if id == DEFAULT_DEVICE => Ok(()),
        Err(error) => Err(error),
    }
}

fn check(Devices { devices, fixed, .. }: &Devices, room: &str, id: &str) -> HttpResult<()> {
    if *fixed {
        let room = room.into();
        let flag = DEVICE.flag;
        return Err(Refusal::Fixed { room, flag }.into());
    }
    if id == DEFAULT_DEVICE || devices.iter().any(|device| device.id == id) {
        return Ok(());
    }
    let mut choices = vec![DEFAULT_DEVICE.to_owned()];
    choices.extend(
        devices
            .iter()
            .map(|device| format!("{} ({})", device.id, device.name)),
    );
    Err(RequestError::Invalid(sanitize(&format!(
        "the computer of {room} has no such sound device; choose one of these: {}",
        choices.join("; ")
    ))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::code::ErrorCode;
    use crate::output::device::listing::Device;

    #[test]
    fn only_a_listed_device_can_be_chosen_and_none_against_a_flag() {
        let mut devices = Devices {
            devices: vec![Device {
                id: "plughw:CARD=DAC,DEV=0".into(),
                name: "Acme DAC".into(),
            }],
            chosen: None,
            fixed: false,
            failure: None,
        };
        for id in ["plughw:CARD=DAC,DEV=0", "default"] {
            assert_eq!(check(&devices, "bar", id), Ok(()));
        }
        for id in [
            "DAC",
            "null",
            "-",
            "file:out.wav",
            "file:FILE=out,FORMAT=raw",
            "",
        ] {
            let error = check(&devices, "bar", id).unwrap_err();
            assert_eq!(error.code(), ErrorCode::InvalidRequest);
            assert!(
                error
                    .to_string()
                    .contains("plughw:CARD=DAC,DEV=0 (Acme DAC)")
            );
        }
        devices.fixed = true;
        let error = check(&devices, "bar", "default").unwrap_err();
        assert_eq!(error.code(), ErrorCode::FixedSetting);
    }
}
