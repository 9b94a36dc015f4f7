//! The settings of a live input, and their defaults for devices and for pipes.

use std::time::Duration;

use super::DEFAULT_IDLE;
use super::capture::Input;
use super::channel::InputChannel;
use super::sample_format::SampleFormat;
use super::sessions::Sessions;
use super::silence::Silence;
use lanradio_media::live::pace::Pacing;

/// The default of `--live-threshold` for a device: above the hiss and hum of a line input, and below quiet music.
const DEVICE_THRESHOLD_DBFS: f32 = -55.0;

/// A live input, with what the user has said about it.
#[derive(Clone, Debug)]
pub(crate) struct LiveConfig {
    pub(crate) input: Input,
    /// The sample format of raw PCM in a pipe.
    pub(crate) format: SampleFormat,
    pub(crate) channel: InputChannel,
    /// `--live-idle`, if it was given. Zero means never.
    pub(crate) idle: Option<Duration>,
    /// `--live-threshold`, if it was given.
    pub(crate) threshold_dbfs: Option<f32>,
}

impl LiveConfig {
    /// An input without any flags.
    #[cfg(test)]
    pub(crate) fn new(input: Input) -> LiveConfig {
        LiveConfig {
            input,
            format: SampleFormat::default(),
            channel: InputChannel::default(),
            idle: None,
            threshold_dbfs: None,
        }
    }

    /// True for a sound card or a source of the sound server.
    pub(crate) fn is_device(&self) -> bool {
        matches!(self.input, Input::Device(_))
    }

    /// How long the input may be silent before the music returns; `None` for ever. A speaker may pause for any time, so a device has no
    /// default.
    pub(crate) fn idle_time(&self) -> Option<Duration> {
        let default = (!self.is_device()).then_some(DEFAULT_IDLE);
        self.idle.or(default).filter(|idle| !idle.is_zero())
    }

    /// The division of this input into sessions.
    pub(crate) fn sessions(&self) -> Sessions {
        let (pacing, default_dbfs) = if self.is_device() {
            (Pacing::Device, Some(DEVICE_THRESHOLD_DBFS))
        } else {
            (Pacing::Pipe, None)
        };
        let threshold = self.threshold_dbfs.or(default_dbfs);
        let silence = threshold.map_or(Silence::Digital, |dbfs| Silence::Below { dbfs });
        Sessions::new(pacing, self.idle_time(), silence)
    }
}
