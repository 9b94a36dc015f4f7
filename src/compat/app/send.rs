//! The `send` command. `examples/send.rs` shows its use.

use std::path::PathBuf;
use std::time::Duration;

use super::console::{Adapter, Console};
use super::listen::fixed_volume;
use super::session::CommonConfig;
use crate::api::remotes::Remotes;
use crate::base::error::AppError;
use crate::features::station::demands::{Demand, Flag};
use crate::network::target::Target;
use crate::runtime::commands::send::{self, Settings, Task};
use crate::runtime::config::SiteOptions;
use crate::sources::encoder::Encoding;
use crate::sources::item::Item;
use crate::sources::song_list::Songs;
use lanradio_media::opus::EncoderConfig;

/// The configuration of `send`.
#[derive(Clone, Debug)]
pub struct SendConfig {
    /// The settings that all commands share.
    pub common: CommonConfig,
    /// Files in order; `-` is standard input.
    pub files: Vec<PathBuf>,
    /// Repeat the files for ever.
    pub looped: bool,
    /// The encoder's bitrate and complexity.
    pub encoder: EncoderConfig,
    /// The station's buffer.
    pub buffer: Duration,
    /// Also play the station on this computer.
    pub listens: bool,
}

/// Runs until the music has been heard to its end, or until Ctrl-C.
///
/// # Errors
/// If the node cannot start, another station occupies the group, or a file cannot be played.
pub fn run(config: &SendConfig, console: &mut dyn Console) -> Result<(), AppError> {
    let settings = Settings {
        task: Task::Send,
        network: config.common.network(),
        encoding: Encoding {
            config: config.encoder,
            levels: false,
            has_fallback: false,
        },
        buffer: config.buffer,
        songs: Songs {
            files: config.files.iter().cloned().map(Item::from).collect(),
            is_looped: config.looped,
            ..Songs::default()
        },
        live: None,
        replaces: false,
        is_unicast_only: false,
        demands: vec![Demand::new(Flag::Buffer(config.buffer), true)],
        listen: config.listens.then(|| fixed_volume(100)),
        amplifier: None,
        remotes: Remotes::default(),
        site: SiteOptions::default(),
    };
    send::run(settings, &Target::default(), &mut Adapter(console))
}
