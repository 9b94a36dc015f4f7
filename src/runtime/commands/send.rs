//! The `send`, `add` and `announce` commands: nodes that bring audio to a station.

use std::path::PathBuf;
use std::rc::Rc;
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
use crate::output::room::Room;
use crate::output::writer::OutputConfig;
use crate::runtime::config::{NodeConfig, SiteOptions, SpeakerOptions};
use crate::runtime::driver::Driver;
use crate::sources::encoder::Encoding;
use crate::sources::item::Item;
use crate::sources::live::DEFAULT_IDLE;
pub use crate::sources::live::capture::Input;
use crate::sources::live::sample_format::SampleFormat;
use crate::sources::song_list::Songs;
pub use crate::sources::voice::Speech;
use crate::sources::voice::Voice;
use crate::sources::workers::Threads;
use crate::station::announcement::Announcement;
use crate::station::live_source::LiveSource;
pub use crate::station::participant::Place;
use crate::station::participant::{Role, Sources};
use lanradio_core::playout::player;
use lanradio_media::opus::EncoderConfig;
use lanradio_sys::{host, random, system};
use lanradio_wire::TrackId;
use lanradio_wire::room::MAX_VOLUME;

/// The remedy for a missing device. A sender can use only the default device.
const NO_DEVICE: &str = "to send without playing here, omit --listen; to use another device, also run `lanradio listen --output NAME`";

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

/// The settings beyond [`SendConfig`], which cannot gain fields because other programs construct it.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Replace the music of senders that have left.
    pub replaces: bool,
    /// Normalise the loudness of all songs.
    pub levels: bool,
    /// A live input, which takes precedence over the queue.
    pub live: Option<Input>,
    /// Files that play when there is nothing else.
    pub fallback: Vec<PathBuf>,
    /// The local volume settings, if the sender also listens.
    pub room: Room,
    /// The web page and MPD.
    pub remotes: Remotes,
}

impl Options {
    fn encoding(&self, config: EncoderConfig) -> Encoding {
        Encoding {
            config,
            levels: self.levels,
            has_fallback: false,
        }
    }
}

/// The settings of `send` beyond [`Options`], which is released and cannot gain fields either.
#[derive(Clone, Debug)]
pub(crate) struct Extras {
    /// The songs that follow [`SendConfig::files`]. Unlike those paths, they carry the metadata from playlists.
    pub(crate) items: Vec<Item>,
    /// The folders and playlists whose songs follow the items, once their share no longer hangs.
    pub(crate) awaited: Vec<PathBuf>,
    /// The songs that follow [`Options::fallback`], with their metadata.
    pub(crate) fallback: Vec<Item>,
    /// The folders from which the items came, as canonical paths.
    pub(crate) folders: Vec<PathBuf>,
    /// The folders from which the fallback came, as canonical paths.
    pub(crate) fallback_folders: Vec<PathBuf>,
    /// The items are in random order.
    pub(crate) is_shuffled: bool,
    /// The sample format of raw PCM in a live pipe.
    pub(crate) live_format: SampleFormat,
    /// How long a live pipe may be silent before the music returns. Zero means for ever.
    pub(crate) live_idle: Duration,
    /// The station puts no media on multicast.
    pub(crate) is_unicast_only: bool,
    /// It is ignored unless the sender also listens.
    pub(crate) amplifier: Option<AmplifierConfig>,
    /// The site options. If they have no volume limit, that of [`Options::room`] applies.
    pub(crate) site: SiteOptions,
}

impl Default for Extras {
    fn default() -> Extras {
        Extras {
            items: Vec::new(),
            awaited: Vec::new(),
            fallback: Vec::new(),
            folders: Vec::new(),
            fallback_folders: Vec::new(),
            is_shuffled: false,
            live_format: SampleFormat::default(),
            live_idle: DEFAULT_IDLE,
            is_unicast_only: false,
            amplifier: None,
            site: SiteOptions::default(),
        }
    }
}

/// Runs until the music has been heard to its end, or until Ctrl-C.
///
/// # Errors
/// If the node cannot start, another station occupies the group, or a file cannot be played.
pub fn run(config: &SendConfig, console: &mut dyn Console) -> Result<(), AppError> {
    run_with(config, &Target::default(), &Options::default(), console)
}

/// Like `run`, with a choice of station and further options.
///
/// # Errors
/// If the node cannot start, another station occupies the group, or a file cannot be played.
pub fn run_with(
    config: &SendConfig,
    target: &Target,
    options: &Options,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    run_with_extras(config, target, options, Extras::default(), console)
}

/// Like `run_with`, with the settings that only the command line has.
pub(crate) fn run_with_extras(
    config: &SendConfig,
    target: &Target,
    options: &Options,
    extras: Extras,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let has_music = !(config.files.is_empty()
        && extras.items.is_empty()
        && extras.awaited.is_empty()
        && extras.fallback.is_empty()
        && extras.fallback_folders.is_empty()
        && options.live.is_none());
    let role = if extras.site.offers_folders() && !has_music {
        Role::Library
    } else {
        Role::Send
    };
    start(config, target, options, role, None, extras, console)
}

/// Adds the files to the queue, and returns when other nodes have copied them. If nothing is on air, it starts a station.
///
/// # Errors
/// As for `run`, and if no room is listening.
pub fn add(
    config: &SendConfig,
    target: &Target,
    options: &Options,
    place: Place,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    add_with_extras(config, target, options, place, Extras::default(), console)
}

/// Like `add`, with the settings that only the command line has.
pub(crate) fn add_with_extras(
    config: &SendConfig,
    target: &Target,
    options: &Options,
    place: Place,
    extras: Extras,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    start(
        config,
        target,
        options,
        Role::Add(place),
        None,
        extras,
        console,
    )
}

/// Plays an announcement over the music, after a chime if `chimes` is set. Returns once it has played.
///
/// # Errors
/// As for `add`, and if the station does not accept the announcement or somebody cancels it.
pub fn announce(
    config: &SendConfig,
    target: &Target,
    options: &Options,
    (speech, chimes): (&Speech, bool),
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let voice = Voice::open(speech, chimes, options.encoding(config.encoder))?;
    let announcement = Announcement::new(TrackId(random::track_id()?), voice, None);
    start(
        config,
        target,
        options,
        Role::Announce,
        Some(announcement),
        Extras::default(),
        console,
    )
}

fn start(
    config: &SendConfig,
    target: &Target,
    options: &Options,
    role: Role,
    announcement: Option<Announcement>,
    extras: Extras,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let items =
        |files: &[PathBuf], more| files.iter().cloned().map(Item::from).chain(more).collect();
    let songs = Songs {
        files: items(&config.files, extras.items),
        awaited: extras.awaited,
        fallback: items(&options.fallback, extras.fallback),
        folders: extras.folders,
        fallback_folders: extras.fallback_folders,
        is_new: matches!(role, Role::Add(_)),
        is_looped: config.looped,
        is_shuffled: extras.is_shuffled,
        name: None,
    };
    let encoding = Encoding {
        has_fallback: !songs.fallback.is_empty() || !songs.fallback_folders.is_empty(),
        ..options.encoding(config.encoder)
    };
    let mut sources = Sources::new(encoding, Rc::new(Threads));
    if role.sends() {
        sources.music.list(songs)?;
    }
    sources.announcement = announcement;
    let room = options.room;
    let device = OutputConfig::Device(DeviceChoice::Default);
    let mut memory = config.listens.then(|| room.memory(&device)).flatten();
    let Some(session) =
        Session::await_network(&config.common, target, peers::configured(), None, console)?
    else {
        return Ok(());
    };
    if let Some(input) = &options.live {
        sources.live = Some(LiveSource::start(
            input,
            extras.live_format,
            extras.live_idle,
            config.listens,
            console,
        )?);
    }
    let volume = room.first_volume(100, memory.as_mut(), &session.name, console);
    let open = || {
        Loudspeaker::open(
            &device,
            (volume, memory),
            NO_DEVICE,
            session.system.waiter.waker(),
        )
    };
    let speaker = config.listens.then(open).transpose()?;
    let node = NodeConfig {
        // An announcer has no use for the music, but with a quorum only a standby can found a station.
        standby: !matches!(role, Role::Announce) || config.common.quorum.is_some(),
        priority: 0,
        cache_bytes: host::cache_mib() << 20,
        remotes: options.remotes.clone(),
        buffer: config.buffer,
        player: speaker.as_ref().map(|speaker| player::Config {
            default_buffer: config.buffer,
            output_latency: speaker.output.output_latency(),
            batches: speaker.output.takes_early(),
            ..player::Config::default()
        }),
        site: SiteOptions {
            max_volume: extras
                .site
                .max_volume
                .or((room.most < MAX_VOLUME).then_some(room.most)),
            ..extras.site
        },
        speaker: speaker.as_ref().map(|_| SpeakerOptions {
            output: device.name().unwrap_or_default().into(),
            volume,
            is_volume_fixed: room.ignores_stored,
        }),
    };
    if extras.amplifier.is_some() && !config.listens {
        console.note("--amplifier has no effect without --listen");
    }
    let mut driver = Driver::start(session, node, role, sources, speaker, console)?;
    driver.services.participant.check_buffer(config.buffer);
    if extras.is_unicast_only {
        driver.services.participant.member.engine.set_unicast_only();
    }
    if let Some(amplifier) = extras.amplifier.filter(|_| config.listens) {
        driver.services.use_amplifier(amplifier);
    }
    let engine = &mut driver.services.participant.member.engine;
    if config.listens {
        engine.set_volume(volume, room.most);
    }
    if options.replaces {
        engine.replace_lists();
    }
    system::awake(|| driver.run())
}
