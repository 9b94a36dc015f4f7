//! The `listen` command: a node that plays the station.
//!
//! This module only configures the node, and `runtime::driver` runs it. `lanradio_core::playout::player::decide` plays or conceals each
//! frame when it is due, and `output::local_playback` turns that decision into sound.

use std::time::Duration;

use crate::api::remotes::Remotes;
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::features::station::demands::{Demand, Flag};
use crate::features::station::participant::{Role, Sources};
use crate::network::target::Target;
use crate::network::transport::{NetworkConfig, Transport};
use crate::output::amplifier::AmplifierConfig;
use crate::output::device::sound::DeviceChoice;
use crate::output::local_playback::LocalPlayback;
use crate::output::room::VolumeSettings;
use crate::output::writer::OutputConfig;
use crate::runtime::config::{DEFAULT_BUFFER, NodeConfig, SiteOptions, SpeakerOptions};
use crate::runtime::driver::Driver;
use crate::sources::encoder::Encoding;
use lanradio_core::playout::player::{BufferChoice, Config};
use lanradio_core::site::room_settings::{DEFAULT_DEVICE, DEVICE, RoomValues};
use lanradio_wire::site::Value;

/// The remedy for a missing device.
const NO_DEVICE: &str = "choose another device with --output; `lanradio devices` lists them";

/// The settings of `listen`.
pub(crate) struct Settings {
    pub(crate) network: NetworkConfig,
    pub(crate) output: OutputConfig,
    pub(crate) volume: VolumeSettings,
    /// Exit when the music ends.
    pub(crate) once: bool,
    /// Give up if nothing is heard in this time.
    pub(crate) timeout: Option<Duration>,
    pub(crate) buffer: BufferChoice,
    /// How much later than the other rooms to play.
    pub(crate) delay_us: i64,
    /// Take over if the leader drops out.
    pub(crate) standby: bool,
    /// The takeover priority among equally ready standbys; higher goes first.
    pub(crate) priority: i16,
    /// The memory for the copy of the music.
    pub(crate) cache_bytes: u64,
    /// The bitrate of the music that this node encodes; `None` to follow the station.
    pub(crate) bitrate_kbps: Option<u32>,
    pub(crate) amplifier: Option<AmplifierConfig>,
    pub(crate) remotes: Remotes,
    pub(crate) site: SiteOptions,
}

/// Listens until Ctrl-C or a failure, or with `once` until the music ends.
///
/// # Errors
/// If the node cannot start, no station is heard in time, or the output fails.
pub(crate) fn run(
    settings: Settings,
    target: &Target,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let mut site = settings.site;
    settings.output.check()?;
    if settings.output != OutputConfig::Device(DeviceChoice::Default) {
        site.room = with_fixed_output(site.room, &settings.output);
    }
    let mut memory = settings.volume.memory(&settings.output);
    let begun = Transport::await_network(&settings.network, target, settings.timeout, console)?;
    let Some(transport) = begun else {
        return Ok(());
    };
    let volume = settings.volume.first_volume(memory.as_mut());
    let waker = transport.system.waiter.waker();
    let speaker = LocalPlayback::open(&settings.output, (volume, memory), NO_DEVICE, waker)?;
    let (own, max_buffer) = match settings.buffer {
        BufferChoice::Station => (None, None),
        BufferChoice::Fixed(buffer) => (Some(buffer), Some(buffer)),
        BufferChoice::Auto { max, .. } => (None, Some(max)),
    };
    let node = NodeConfig {
        standby: settings.standby,
        priority: settings.priority,
        cache_bytes: settings.cache_bytes,
        bitrate_kbps: settings.bitrate_kbps,
        remotes: settings.remotes,
        buffer: own.unwrap_or(DEFAULT_BUFFER),
        max_buffer,
        is_unicast_only: false,
        // Any sender may choose another quorum, and a room must not exit for that.
        demands: Vec::from_iter(
            settings
                .network
                .quorum
                .map(|quorum| Demand::new(Flag::Quorum(quorum), false)),
        ),
        replaces: false,
        player: Some(Config {
            buffer: settings.buffer,
            delay_us: settings.delay_us,
            output_latency: speaker.output.output_latency(),
            batches: speaker.output.takes_early(),
            ..Config::default()
        }),
        site,
        speaker: Some(SpeakerOptions {
            output: label(&settings.output),
            volume,
            is_volume_fixed: settings.volume.ignores_stored,
            amplifier: settings.amplifier,
        }),
    };
    let role = Role::Listen {
        once: settings.once,
        timeout: settings.timeout,
    };
    let sources = Sources::for_uploads(Encoding {
        levels: node.remotes.levels,
        ..Encoding::default()
    });
    Driver::start(transport, node, role, sources, Some(speaker), console)?.run()
}

/// Adds `--output` to the flags that the site cannot overrule. The site learns the name of a device, but not the path of a file.
pub(crate) fn with_fixed_output(flags: RoomValues, output: &OutputConfig) -> RoomValues {
    let name = output.name().map(|name| Value::Text(name.into()));
    let name = name.and_then(|name| DEVICE.accept(&name));
    flags.with(&DEVICE, name.unwrap_or(Value::Text(DEFAULT_DEVICE.into())))
}

/// Distinguishes an output from the others on this computer. Speaker ids are derived from the label, so it must not change.
fn label(output: &OutputConfig) -> String {
    match output {
        OutputConfig::Device(_) => output.name().unwrap_or_default().into(),
        OutputConfig::Null => "null:".into(),
        OutputConfig::File(path) => format!("file:{}", path.display()),
        OutputConfig::Stdout => "stdout:".into(),
    }
}
