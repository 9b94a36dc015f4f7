//! A node that brings audio to a station: its configuration, and its start.

use std::path::PathBuf;
use std::time::Duration;

use super::driver::{Driver, NodeConfig};
use super::participant::{Adding, Role, Sources};
use super::session::{CommonConfig, Session};
use super::target::Target;
use crate::console::Console;
use crate::control::remotes::Remotes;
use crate::error::AppError;
use crate::output::device::sound::DeviceChoice;
use crate::output::loudspeaker::Loudspeaker;
use crate::output::room::Room;
use crate::output::writer::OutputConfig;
use crate::sources::announcement::Announcement;
use crate::sources::encoder::Encoding;
use crate::sources::live::capture::Input;
use crate::sources::live::live_source::LiveSource;
use crate::sources::live::sample_format::SampleFormat;
use crate::sources::music_source::MusicSource;
use crate::sources::song_list::Songs;
use crate::sources::upload::worker::AddUpload;
use crate::sources::workers::Threads;
use lanradio_core::playout::player;
use lanradio_media::opus::EncoderConfig;
use lanradio_sys::sockets::Join;
use lanradio_sys::{host, system};

/// What to do about a device that is not there: a sender knows only the default one.
const NO_DEVICE: &str = "to send without playing here, omit --listen; to use another device, also run `lanradio listen --output NAME`";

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

/// What `send` can be told beyond [`SendConfig`], which cannot grow: programs build it by its fields.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Its music takes the place of everything on air that goes on without its sender.
    pub replaces: bool,
    /// All songs are brought to the same loudness.
    pub levels: bool,
    /// Sound that comes before the queue.
    pub live: Option<Input>,
    /// Files that play when there is nothing else.
    pub fallback: Vec<PathBuf>,
    /// The volume here, if it listens.
    pub room: Room,
    /// What people control it by.
    pub remotes: Remotes,
}

impl Options {
    pub(crate) fn encoding(&self, config: EncoderConfig) -> Encoding {
        Encoding {
            config,
            levels: self.levels,
            has_fallback: !self.fallback.is_empty(),
        }
    }
}

/// The command that a sending node runs. `add` and `announce` leave when they are done.
pub(crate) enum Errand {
    Send { live_format: SampleFormat },
    Add(Adding),
    Announce(Announcement),
}

/// Runs the node until its errand is done. `add_upload` handles the uploads that it receives meanwhile.
pub(crate) fn start(
    config: &SendConfig,
    target: &Target,
    options: &Options,
    errand: Errand,
    add_upload: AddUpload,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let (room, remotes) = (options.room, &options.remotes);
    let (live_format, adding, announcement) = match errand {
        Errand::Send { live_format } => (live_format, None, None),
        Errand::Add(adding) => (SampleFormat::default(), Some(adding), None),
        Errand::Announce(announcement) => (SampleFormat::default(), None, Some(announcement)),
    };
    // Before there is a node, which would be missed while a slow disk tells of many files.
    let songs = Songs {
        files: config.files.clone(),
        fallback: options.fallback.clone(),
        is_new: adding.is_some(),
        name: adding.as_ref().and_then(|adding| adding.name.clone()),
    };
    let source = MusicSource::start(
        songs,
        options.encoding(config.encoder),
        config.looped,
        Box::new(Threads),
    )?;
    let device = OutputConfig::Device(DeviceChoice::Default);
    let mut memory = config.listens.then(|| room.memory(&device)).flatten();
    let begun = Session::await_network(&config.common, target, Join::ALL, None, console)?;
    let Some(session) = begun else {
        return Ok(());
    };
    let live = options
        .live
        .as_ref()
        .map(|input| LiveSource::start(input, live_format, config.listens, console))
        .transpose()?;
    let volume = room.first_volume(100, memory.as_mut(), &session.name, console);
    let open = || Loudspeaker::open(&device, (volume, memory), NO_DEVICE, session.waiter.waker());
    let speaker = config.listens.then(open).transpose()?;
    let node = NodeConfig {
        // Who only speaks has no use for the music; but with a quorum, only a standby can found a station.
        standby: announcement.is_none() || config.common.quorum.is_some(),
        priority: 0,
        cache_bytes: host::cache_mib() << 20,
        remotes: remotes.clone(),
        add_upload,
        buffer: config.buffer,
        looped: config.looped,
        player: speaker.as_ref().map(|speaker| player::Config {
            default_buffer: config.buffer,
            output_latency: speaker.output.output_latency(),
            batches: speaker.output.takes_early(),
            ..player::Config::default()
        }),
    };
    let role = match (adding, &announcement) {
        (Some(adding), _) => Role::Add(adding),
        (None, Some(_)) => Role::Announce,
        (None, None) => Role::Send,
    };
    let sources = Sources {
        music: Some(source),
        live,
        announcement,
    };
    let mut driver = Driver::start(session, node, role, sources, console)?;
    driver.participant.check_buffer(config.buffer);
    let member = &mut driver.participant.member;
    if speaker.is_some() {
        member.engine.node.set_volume(volume, room.most);
    }
    member.mixer.get_mut().config = config.encoder;
    if options.replaces {
        member.engine.node.replace_lists();
    }
    driver.speaker = speaker;
    system::awake(|| driver.run())
}
