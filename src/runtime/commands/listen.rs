//! The `listen` command: a node that plays the station.

use std::time::Duration;

use crate::amplifier::AmplifierConfig;
use crate::api::remotes::Remotes;
use crate::console::Console;
use crate::error::AppError;
use crate::network::peers;
use crate::network::session::{CommonConfig, Session};
use crate::network::target::Target;
use crate::output::device::sound::DeviceChoice;
use crate::output::loudspeaker::Loudspeaker;
pub use crate::output::room::Room;
use crate::output::writer::OutputConfig;
use crate::runtime::config::{DEFAULT_BUFFER, NodeConfig, SiteOptions, SpeakerOptions};
use crate::runtime::driver::Driver;
use crate::sources::encoder::Encoding;
use crate::station::participant::{Role, Sources};
use lanradio_core::playout::player::{BufferChoice, Config};
use lanradio_core::site::room_settings::{DEFAULT_DEVICE, DELAY, DEVICE, RoomValues};
use lanradio_wire::room::MAX_VOLUME;
use lanradio_wire::site::Value;

/// The remedy for a missing device.
const NO_DEVICE: &str = "choose another device with --output; `lanradio devices` lists them";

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
    in_room(
        config,
        &Target::default(),
        Room::default(),
        &Remotes::default(),
        console,
    )
}

/// Like `run`, with a choice of station, remote controls, and a room whose volume is limited and remembered.
///
/// # Errors
/// If the node cannot start, no station is heard in time, or the output fails.
pub fn in_room(
    config: &ListenConfig,
    target: &Target,
    room: Room,
    remotes: &Remotes,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let mut flags = RoomValues::default();
    if config.delay_us != 0 {
        flags = flags.with(&DELAY, Value::Number(config.delay_us));
    }
    let site = SiteOptions {
        max_volume: (room.most < MAX_VOLUME).then_some(room.most),
        room: flags,
        ..SiteOptions::default()
    };
    in_site(config, target, room, site, None, remotes, console)
}

/// Like `in_room`, with the options that only the command line can set.
pub(crate) fn in_site(
    config: &ListenConfig,
    target: &Target,
    room: Room,
    mut site: SiteOptions,
    amplifier: Option<AmplifierConfig>,
    remotes: &Remotes,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    config.output.check()?;
    if config.output != OutputConfig::Device(DeviceChoice::Default) {
        site.room = with_fixed_output(site.room, &config.output);
    }
    let mut memory = room.memory(&config.output);
    let begun = Session::await_network(
        &config.common,
        target,
        peers::configured(),
        config.timeout,
        console,
    )?;
    let Some(session) = begun else {
        return Ok(());
    };
    let volume = room.first_volume(config.volume, memory.as_mut(), &session.name, console);
    let speaker = Loudspeaker::open(
        &config.output,
        (volume, memory),
        NO_DEVICE,
        session.system.waiter.waker(),
    )?;
    let (own, longest) = match config.buffer {
        BufferChoice::Station => (None, None),
        BufferChoice::Fixed(buffer) => (Some(buffer), Some(buffer)),
        BufferChoice::Auto { max, .. } => (None, Some(max)),
    };
    let node = NodeConfig {
        standby: config.standby,
        priority: config.priority,
        cache_bytes: config.cache_bytes,
        remotes: remotes.clone(),
        buffer: own.unwrap_or(DEFAULT_BUFFER),
        player: Some(Config {
            buffer: config.buffer,
            delay_us: config.delay_us,
            output_latency: speaker.output.output_latency(),
            batches: speaker.output.takes_early(),
            ..Config::default()
        }),
        site,
        speaker: Some(SpeakerOptions {
            output: label(&config.output),
            volume,
            is_volume_fixed: room.ignores_stored,
        }),
    };
    let role = Role::Listen {
        once: config.once,
        timeout: config.timeout,
    };
    let mut driver = Driver::start(
        session,
        node,
        role,
        Sources::for_uploads(Encoding {
            levels: remotes.levels,
            ..Encoding::default()
        }),
        Some(speaker),
        console,
    )?;
    driver
        .services
        .participant
        .member
        .engine
        .set_volume(volume, room.most);
    if let Some(buffer) = longest {
        driver.services.participant.check_buffer(buffer);
    }
    if let Some(config) = amplifier {
        driver.services.use_amplifier(config);
    }
    driver.run()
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
