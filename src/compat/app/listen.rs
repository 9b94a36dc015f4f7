//! The `listen` command. `examples/listen.rs` shows its use.

use std::time::Duration;

use super::console::{Adapter, Console};
use super::session::CommonConfig;
use crate::api::remotes::Remotes;
use crate::base::error::AppError;
use crate::network::target::Target;
use crate::output::room::VolumeSettings;
use crate::output::writer::OutputConfig;
use crate::runtime::commands::listen::{self, Settings};
use crate::runtime::config::SiteOptions;
use lanradio_core::playout::player::BufferChoice;
use lanradio_core::site::room_settings::DELAY;
use lanradio_wire::room::MAX_VOLUME;
use lanradio_wire::site::Value;

/// The configuration of `listen`.
#[derive(Clone, Debug)]
pub struct ListenConfig {
    /// The settings that all commands share.
    pub common: CommonConfig,
    /// Where the sound goes.
    pub output: OutputConfig,
    /// The volume, in per cent.
    pub volume: u16,
    /// Exit when the music ends.
    pub once: bool,
    /// Give up if nothing is heard in this time.
    pub timeout: Option<Duration>,
    /// The station's buffer, or this listener's own.
    pub buffer: BufferChoice,
    /// How much later than the other rooms to play, in microseconds.
    pub delay_us: i64,
    /// Take over if the leader drops out.
    pub standby: bool,
    /// The takeover priority among equally ready standbys; higher goes first.
    pub priority: i16,
    /// The memory for the copy of the music, in bytes.
    pub cache_bytes: u64,
}

/// Listens until Ctrl-C or a failure, or with `once` until the music ends.
///
/// # Errors
/// If the node cannot start, no station is heard in time, or the output fails.
pub fn run(config: &ListenConfig, console: &mut dyn Console) -> Result<(), AppError> {
    let mut site = SiteOptions::default();
    if config.delay_us != 0 {
        site.room = site.room.with(&DELAY, Value::Number(config.delay_us));
    }
    let settings = Settings {
        network: config.common.network(),
        output: config.output.clone(),
        volume: fixed_volume(config.volume),
        once: config.once,
        timeout: config.timeout,
        buffer: config.buffer,
        delay_us: config.delay_us,
        standby: config.standby,
        priority: config.priority,
        cache_bytes: config.cache_bytes,
        bitrate_kbps: None,
        amplifier: None,
        remotes: Remotes::default(),
        site,
    };
    listen::run(settings, &Target::default(), &mut Adapter(console))
}

/// A room that always starts at `percent`, and stores no volume.
pub(super) fn fixed_volume(percent: u16) -> VolumeSettings {
    VolumeSettings {
        percent,
        max_percent: MAX_VOLUME,
        remembers: false,
        ignores_stored: true,
    }
}
