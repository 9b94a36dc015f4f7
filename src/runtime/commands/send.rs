//! The `send`, `add` and `announce` commands: nodes that bring audio to a station.
//!
//! This module only configures the node, and `runtime::driver` runs it. `features::station::music_source` has the songs encoded, and
//! `lanradio_core::station::node::leader::transmit` sends each frame when it is due.

use std::rc::Rc;
use std::time::Duration;

use crate::api::remotes::Remotes;
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::features::station::announcement::Announcement;
use crate::features::station::demands::Demand;
use crate::features::station::live_source::LiveSource;
pub(crate) use crate::features::station::participant::Place;
use crate::features::station::participant::{Role, Sources};
use crate::network::target::Target;
use crate::network::transport::{NetworkConfig, Transport};
use crate::output::amplifier::AmplifierConfig;
use crate::output::device::sound::DeviceChoice;
use crate::output::local_playback::LocalPlayback;
use crate::output::room::VolumeSettings;
use crate::output::writer::OutputConfig;
use crate::runtime::config::{NodeConfig, SiteOptions, SpeakerOptions};
use crate::runtime::driver::Driver;
use crate::sources::encoder::Encoding;
use crate::sources::live::config::LiveConfig;
use crate::sources::song_list::Songs;
use crate::sources::voice::{Speech, Voice};
use crate::sources::workers::Threads;
use lanradio_core::playout::player;
use lanradio_sys::system::power::WakeLock;
use lanradio_sys::{host, random};
use lanradio_wire::TrackId;

/// The remedy for a missing device. A sender can use only the default device.
const NO_DEVICE: &str = "to send without playing here, omit --listen; to use another device, also run `lanradio listen --output NAME`";

/// The settings of `send`, `add` and `announce`.
pub(crate) struct Settings {
    pub(crate) task: Task,
    pub(crate) network: NetworkConfig,
    pub(crate) encoding: Encoding,
    /// The station's buffer, if this node founds it.
    pub(crate) buffer: Duration,
    pub(crate) songs: Songs,
    /// A live input, which takes precedence over the queue.
    pub(crate) live: Option<LiveConfig>,
    /// The songs replace those of senders that have left.
    pub(crate) replaces: bool,
    /// The station puts no media on multicast.
    pub(crate) is_unicast_only: bool,
    /// The flags that concern the whole station.
    pub(crate) demands: Vec<Demand>,
    /// The volume at which this computer plays the station; `None` if it only sends.
    pub(crate) listen: Option<VolumeSettings>,
    /// It has no effect without `listen`.
    pub(crate) amplifier: Option<AmplifierConfig>,
    pub(crate) remotes: Remotes,
    pub(crate) site: SiteOptions,
}

/// Which of the three commands runs.
pub(crate) enum Task {
    /// Send until the music has been heard to its end.
    Send,
    /// Add the songs to the queue, and stay until other nodes have copied them.
    Add(Place),
    /// Play an announcement over the music, after a chime if `chimes` is set.
    Announce { speech: Speech, chimes: bool },
}

/// Runs until the task is done, or until Ctrl-C. If nothing is on air, the node starts a station.
///
/// # Errors
/// If the node cannot start, another station occupies the group, or a file cannot be played. `add` and `announce` also fail if no room
/// hears them.
pub(crate) fn run(
    settings: Settings,
    target: &Target,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let role = settings.role();
    let mut sources = open_sources(&settings.task, &role, settings.songs, settings.encoding)?;
    let device = OutputConfig::Device(DeviceChoice::Default);
    let mut memory = settings.listen.and_then(|listen| listen.memory(&device));
    let Some(transport) = Transport::await_network(&settings.network, target, None, console)?
    else {
        return Ok(());
    };
    if let Some(live) = settings.live {
        let plays = settings.listen.is_some();
        sources.live = Some(LiveSource::start(live, settings.buffer, plays, console)?);
    }
    let mut node = NodeConfig {
        // An announcer has no use for the music, but with a quorum only a standby can found a station.
        standby: !matches!(role, Role::Announce) || settings.network.quorum.is_some(),
        priority: 0,
        cache_bytes: host::cache_mib() << 20,
        bitrate_kbps: None,
        remotes: settings.remotes,
        buffer: settings.buffer,
        max_buffer: Some(settings.buffer),
        is_unicast_only: settings.is_unicast_only,
        demands: settings.demands,
        replaces: settings.replaces,
        site: settings.site,
        player: None,
        speaker: None,
    };
    let mut speaker = None;
    if let Some(listen) = settings.listen {
        let volume = listen.first_volume(memory.as_mut());
        let waker = transport.system.waiter.waker();
        let opened = LocalPlayback::open(&device, (volume, memory), NO_DEVICE, waker)?;
        node.player = Some(player::Config {
            default_buffer: settings.buffer,
            output_latency: opened.output.output_latency(),
            batches: opened.output.takes_early(),
            ..player::Config::default()
        });
        node.speaker = Some(SpeakerOptions {
            output: device.name().unwrap_or_default().into(),
            volume,
            is_volume_fixed: listen.ignores_stored,
            amplifier: settings.amplifier,
        });
        speaker = Some(opened);
    }
    // These end by themselves. A `send` may run for days, so its driver decides from moment to moment.
    let _awake = matches!(role, Role::Add(_) | Role::Announce).then(WakeLock::acquire);
    Driver::start(transport, node, role, sources, speaker, console)?.run()
}

impl Settings {
    fn role(&self) -> Role {
        let songs = &self.songs;
        let has_music = !songs.files.is_empty()
            || !songs.awaited.is_empty()
            || has_fallback(songs)
            || self.live.is_some();
        match self.task {
            Task::Send if self.site.offers_folders() && !has_music => Role::Library,
            Task::Send => Role::Send,
            Task::Add(place) => Role::Add(place),
            Task::Announce { .. } => Role::Announce,
        }
    }
}

/// Opens the announcement and starts to scan the songs, neither of which needs a network.
fn open_sources(
    task: &Task,
    role: &Role,
    songs: Songs,
    encoding: Encoding,
) -> Result<Sources, AppError> {
    let for_songs = Encoding {
        has_fallback: has_fallback(&songs),
        ..encoding
    };
    let mut sources = Sources::new(for_songs, Rc::new(Threads));
    if let Task::Announce { speech, chimes } = task {
        let voice = Voice::open(speech, *chimes, encoding)?;
        sources.announcement = Some(Announcement::new(TrackId(random::track_id()?), voice, None));
    }
    if role.sends() {
        let is_new = matches!(task, Task::Add(_));
        sources.music.list(Songs { is_new, ..songs })?;
    }
    Ok(sources)
}

fn has_fallback(songs: &Songs) -> bool {
    !songs.fallback.is_empty() || !songs.fallback_folders.is_empty()
}
