//! `lanradio send`: takes part with something to send.

use std::path::PathBuf;
use std::time::Duration;

use super::console::Console;
use super::error::AppError;
use super::loudspeaker::Loudspeaker;
use super::member::{Member, MemberConfig};
use super::music_source::MusicSource;
use super::output::OutputConfig;
pub use super::participant::Place;
use super::participant::{self, Adding, Purpose};
use super::remotes::Remotes;
use super::room::Room;
use super::session::{CommonConfig, Session};
use super::song_list::Songs;
use super::target::Target;
use crate::io::sockets::Join;
use crate::io::sound::DeviceChoice;
use crate::io::{host, system};
use crate::media::opus::EncoderConfig;
use crate::playout::player;

/// What to do about a device that is not there: a sender knows only the default one.
const NO_DEVICE: &str = "to only send, start without --listen; for another device, run lanradio listen --output NAME beside it";

/// What `send` was asked to do.
#[derive(Clone, Debug)]
pub struct SendConfig {
    /// What all commands share.
    pub common: CommonConfig,
    /// Files in order; `-` is standard input.
    pub files: Vec<PathBuf>,
    /// Play the list for ever.
    pub looped: bool,
    /// Bitrate and effort.
    pub encoder: EncoderConfig,
    /// The station's buffer.
    pub buffer: Duration,
    /// What is on air is played here, too.
    pub listens: bool,
}

/// Runs until the programme has been heard to its end, or Ctrl-C.
///
/// # Errors
/// If it cannot begin, if another station is on air, or if a file could not be played.
pub fn run(config: &SendConfig, console: &mut dyn Console) -> Result<(), AppError> {
    run_with(
        config,
        &Target::default(),
        false,
        Room::default(),
        &Remotes::default(),
        console,
    )
}

/// The same, controlled by `remotes`; if it `replaces`, in the place of everything on air that goes on without its sender.
///
/// # Errors
/// As above.
pub fn run_with(
    config: &SendConfig,
    target: &Target,
    replaces: bool,
    room: Room,
    remotes: &Remotes,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    start(config, target, (replaces, None), room, remotes, console)
}

/// Adds the files to what is on air, and is done when others have copied them. If nothing is on air, they play at those who listen.
///
/// # Errors
/// As above.
pub fn add(
    config: &SendConfig,
    target: &Target,
    place: Place,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    hand_over(
        config,
        target,
        Adding::new(place, Box::new(|_| {})),
        console,
    )
}

pub(super) fn hand_over(
    config: &SendConfig,
    target: &Target,
    adding: Adding,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    start(
        config,
        target,
        (false, Some(adding)),
        Room::default(),
        &Remotes::default(),
        console,
    )
}

fn start(
    config: &SendConfig,
    target: &Target,
    (replaces, adding): (bool, Option<Adding>),
    room: Room,
    remotes: &Remotes,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    // Before there is a node, which would be missed while a slow disk tells of many files.
    let songs = Songs {
        files: config.files.clone(),
        is_new: adding.is_some(),
        name: adding.as_ref().and_then(|adding| adding.name.clone()),
    };
    let source = MusicSource::start(songs, config.encoder, config.looped)?;
    let device = OutputConfig::Device(DeviceChoice::Default);
    let mut memory = config.listens.then(|| room.memory(&device)).flatten();
    let begun = Session::await_network(&config.common, target, Join::ALL, None, console)?;
    let Some(mut session) = begun else {
        return Ok(());
    };
    session.judge_buffer(Some(config.buffer), console);
    let volume = room.first_volume(100, memory.as_mut(), &session, console);
    let open = || Loudspeaker::open(&device, (volume, memory), NO_DEVICE, &session);
    let speaker = config.listens.then(open).transpose()?;
    let member = MemberConfig {
        sends: true,
        standby: true,
        priority: 0,
        cache_bytes: host::cache_mib() << 20,
        http: config.common.http,
        remotes: remotes.clone(),
        quorum: config.common.quorum,
        buffer: config.buffer,
        looped: config.looped,
        found: super::debug::found()?,
        player: speaker.as_ref().map(|speaker| player::Config {
            default_buffer: config.buffer,
            output_latency: speaker.output.output_latency(),
            batches: speaker.output.takes_early(),
            ..player::Config::default()
        }),
    };
    let mut member = Member::start(&member, &mut session, console)?;
    member.tell_page(remotes.page, session.sockets.local_addr(), console);
    if speaker.is_some() {
        member.engine.node.set_volume(volume, room.most);
    }
    if replaces {
        member.engine.node.replace_lists();
    }
    let purpose = Purpose {
        source: Some(source),
        speaker,
        adding,
        buffer: config.buffer,
        once: false,
        timeout: None,
        short_told: true,
    };
    system::awake(|| participant::run(session, member, purpose, console))
}
