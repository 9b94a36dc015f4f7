//! The `listen` command: a node that plays the station.

use std::time::Duration;

use super::driver::{DEFAULT_BUFFER, Driver, NodeConfig, SiteOptions, SpeakerOptions};
use super::participant::{Role, Sources};
use super::session::{CommonConfig, Session};
use super::target::Target;
use crate::console::Console;
use crate::control::remotes::Remotes;
use crate::discovery::peers;
use crate::error::AppError;
use crate::output::loudspeaker::Loudspeaker;
pub use crate::output::room::Room;
use crate::output::writer::OutputConfig;
use crate::sources::encoder::Encoding;
use lanradio_core::playout::player::{BufferChoice, Config};
use lanradio_wire::room::MAX_VOLUME;

/// What to do about a device that is not there.
const NO_DEVICE: &str = "choose another device with --output; `lanradio devices` lists them";

/// What `listen` was asked to do.
#[derive(Clone, Debug)]
pub struct ListenConfig {
    /// What all commands share.
    pub common: CommonConfig,
    /// Where the sound goes.
    pub output: OutputConfig,
    /// In percent.
    pub volume: u16,
    /// Exit when the programme ends.
    pub once: bool,
    /// Give up if nothing is heard in this time.
    pub timeout: Option<Duration>,
    /// The station's buffer, or this listener's own.
    pub buffer: BufferChoice,
    /// It is heard so many microseconds later than the others.
    pub delay_us: i64,
    /// It takes over if it has to.
    pub standby: bool,
    /// Its place among heirs that are as good; higher goes first.
    pub priority: i16,
    /// Memory for the copy of the programme, in bytes.
    pub cache_bytes: u64,
}

/// Runs until Ctrl-C, the end of a programme with `once`, or a failure.
///
/// # Errors
/// If it cannot begin, if no station was heard in time, or if the output failed on the way.
pub fn run(config: &ListenConfig, console: &mut dyn Console) -> Result<(), AppError> {
    in_room(
        config,
        &Target::default(),
        Room::default(),
        &Remotes::default(),
        console,
    )
}

/// The same, controlled by `remotes`, in a room whose volume has limits and is kept for the next time.
///
/// # Errors
/// As above.
pub fn in_room(
    config: &ListenConfig,
    target: &Target,
    room: Room,
    remotes: &Remotes,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let site = SiteOptions {
        max_volume: (room.most < MAX_VOLUME).then_some(room.most),
        delay_us: (config.delay_us != 0).then_some(config.delay_us),
        ..SiteOptions::default()
    };
    in_site(config, target, (room, site), remotes, console)
}

/// The same with the settings that only the command line has.
pub(crate) fn in_site(
    config: &ListenConfig,
    target: &Target,
    (room, site): (Room, SiteOptions),
    remotes: &Remotes,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    config.output.check()?;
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
        session.waiter.waker(),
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
            is_volume_fixed: room.begins_anew,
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
        console,
    )?;
    driver.speaker = Some(speaker);
    driver
        .participant
        .member
        .engine
        .node
        .set_volume(volume, room.most);
    if let Some(buffer) = longest {
        driver.participant.check_buffer(buffer);
    }
    driver.run()
}

/// Tells an output from the others of this computer. Speaker ids are derived from it, so it must not change.
fn label(output: &OutputConfig) -> String {
    match output {
        OutputConfig::Device(_) => output.name().unwrap_or_default().into(),
        OutputConfig::Null => "null:".into(),
        OutputConfig::File(path) => format!("file:{}", path.display()),
        OutputConfig::Stdout => "stdout:".into(),
    }
}
