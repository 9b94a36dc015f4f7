//! The routes for a speaker's sound device, with the fields that `setup` uses.

use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use crate::api::endpoint::{Endpoint, Form, Timeout};

/// Lists the devices of a speaker's box.
pub(super) const DEVICES: Endpoint<OfSpeaker, DeviceList> =
    Endpoint::new(Form::Get, "/api/v1/site/devices", Timeout::Slow);
/// Chooses one of them.
pub(super) const CHOOSE_DEVICE: Endpoint<DeviceChoice, IgnoredAny> =
    Endpoint::new(Form::Json, "/api/v1/site/device", Timeout::Slow);
/// Plays a chime on the chosen one.
pub(super) const TEST_SOUND: Endpoint<OfSpeaker, IgnoredAny> =
    Endpoint::new(Form::Json, "/api/v1/site/test-sound", Timeout::Slow);

/// The input of [`DEVICES`] and [`TEST_SOUND`].
#[derive(Serialize)]
pub(super) struct OfSpeaker {
    /// The speaker's id.
    pub(super) room: String,
}

/// The body of [`CHOOSE_DEVICE`].
#[derive(Serialize)]
pub(super) struct DeviceChoice {
    /// The speaker's id.
    pub(super) room: String,
    /// The device's id; `None` for the default device.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) device: Option<String>,
}

/// The response of [`DEVICES`].
#[derive(Deserialize)]
pub(super) struct DeviceList {
    pub(super) devices: Vec<Device>,
    pub(super) chosen: Option<String>,
}

/// A sound device.
#[derive(Deserialize)]
pub(super) struct Device {
    pub(super) id: String,
    pub(super) name: String,
}
