//! The `listen` command: a node that plays the station.

use std::time::Duration;

use super::member::{Member, MemberConfig};
use super::participant::{self, Purpose};
use super::session::{CommonConfig, Session};
use super::target::Target;
use crate::console::Console;
use crate::control::remotes::Remotes;
use crate::error::AppError;
use crate::output::loudspeaker::Loudspeaker;
pub use crate::output::room::Room;
use crate::output::writer::OutputConfig;
use crate::sources::upload::temporary_node;
use lanradio_core::playout::player::{BufferChoice, Config};
use lanradio_sys::sockets::Join;
use lanradio_wire::{FrameIndex, StationId};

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
    config.output.check()?;
    let mut memory = room.memory(&config.output);
    let begun = Session::await_network(&config.common, target, Join::ALL, config.timeout, console)?;
    let Some(mut session) = begun else {
        return Ok(());
    };
    let volume = room.first_volume(config.volume, memory.as_mut(), &session, console);
    let speaker = Loudspeaker::open(&config.output, (volume, memory), NO_DEVICE, &session)?;
    let (own, shortest) = match config.buffer {
        BufferChoice::Station => (None, None),
        BufferChoice::Fixed(buffer) => (Some(buffer), Some(buffer)),
        // One that may be long is told of when it has become short.
        BufferChoice::Auto { max, .. } => (None, Some(max)),
    };
    let short_told = session.judge_buffer(shortest, console);
    let member = MemberConfig {
        sends: false,
        add_upload: temporary_node::add,
        standby: config.standby,
        priority: config.priority,
        cache_bytes: config.cache_bytes,
        http: config.common.http,
        remotes: remotes.clone(),
        quorum: config.common.quorum,
        buffer: own.unwrap_or_default(),
        looped: false,
        found: (StationId(0), FrameIndex(0)),
        player: Some(Config {
            buffer: config.buffer,
            delay_us: config.delay_us,
            output_latency: speaker.output.output_latency(),
            batches: speaker.output.takes_early(),
            ..Config::default()
        }),
    };
    let mut member = Member::start(&member, &mut session, console)?;
    member.tell_page(remotes.page, session.sockets.local_addr(), console);
    member.engine.node.set_volume(volume, room.most);
    let purpose = Purpose {
        source: None,
        adding: None,
        live: None,
        announcement: None,
        speaker: Some(speaker),
        buffer: own.unwrap_or_default(),
        once: config.once,
        timeout: config.timeout,
        short_told,
    };
    participant::run(session, member, purpose, console)
}
