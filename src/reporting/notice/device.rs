//! What a running node reports about its sound device.

use serde::Serialize;

use super::Line;

/// A change of the device that is reported to users and scripts, as the `device` event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeviceNews {
    pub(crate) state: DeviceState,
    /// The device's name.
    pub name: String,
    /// What went wrong, if anything. For an opened device, it is the reason why it stands in for the default one.
    pub reason: Option<String>,
}

/// The `state` of a `device` event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum DeviceState {
    Opened,
    /// The device was open, and has gone away.
    Lost,
    /// The device cannot be opened yet.
    Waiting,
}

impl DeviceNews {
    pub(super) fn line(&self, was_missing: bool, remedy: &str) -> Line {
        let name = &self.name;
        match self.state {
            DeviceState::Waiting => Line::Warning(format!(
                "no sound: {}; playback starts as soon as this is fixed ({remedy})",
                self.reason.as_deref().unwrap_or(name)
            )),
            DeviceState::Lost => Line::Warning(format!(
                "no sound: the sound device {name} is gone; playback resumes as soon as the device is back"
            )),
            DeviceState::Opened => match &self.reason {
                Some(reason) => Line::Warning(format!(
                    "{reason}; playing on {name} instead (to choose a device, see `lanradio devices` and --output)"
                )),
                None if was_missing => Line::Note(format!("there is sound again, on {name}")),
                None => Line::Detail(format!("playing on {name}")),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::DeviceState::{Lost, Opened, Waiting};
    use serde_json::json;

    #[test]
    fn states_have_their_released_names() {
        assert_eq!(
            json!([Opened, Lost, Waiting]),
            json!(["opened", "lost", "waiting"])
        );
    }
}
