//! The choice of an output.

use std::path::PathBuf;

use crate::base::error::AppError;
use crate::output::device::sound::DeviceChoice;
use crate::output::wav;

/// The destination of the sound.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OutputConfig {
    /// A sound device.
    Device(DeviceChoice),
    /// No output: the sound is decoded and discarded.
    Null,
    /// A WAV file.
    File(PathBuf),
    /// s16le 48 kHz stereo on standard output.
    Stdout,
}

impl OutputConfig {
    /// The name that identifies a sound device across runs; `None` for other outputs.
    pub fn name(&self) -> Option<&str> {
        match self {
            OutputConfig::Device(DeviceChoice::Default) => Some("default"),
            OutputConfig::Device(DeviceChoice::Named(name) | DeviceChoice::Offered(name)) => {
                Some(name)
            }
            OutputConfig::Null | OutputConfig::File(_) | OutputConfig::Stdout => None,
        }
    }

    /// Checks that the output can probably be opened, before a station is joined for it. It changes nothing.
    ///
    /// # Errors
    /// If the file's folder is missing, or its path names something other than a recording.
    pub fn check(&self) -> Result<(), AppError> {
        match self {
            OutputConfig::File(path) => Ok(wav::check(path)?),
            OutputConfig::Device(_) | OutputConfig::Null | OutputConfig::Stdout => Ok(()),
        }
    }
}
