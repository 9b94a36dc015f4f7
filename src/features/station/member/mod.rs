//! Station membership, which all running commands share.
//!
//! A member holds the station's frames, copies those that it has not received, answers requests, and takes over when the leader is
//! gone. It does no I/O: whatever has to happen outside is queued as a [`MemberOutput`].

mod access;
mod copies;
mod items;
mod memory;
mod multicast_health;
mod on_air;
mod requests;
pub(crate) mod stall;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use crate::api::remotes::Control;
use crate::api::request::{Done, PreparedResponse, Reply};
use crate::base::error::AppError;
use crate::features::library::service::SiteLibrary;
use crate::features::resident::song_cache::SongCache;
use crate::features::station::artwork::ArtworkIndex;
use crate::features::station::demands::Demand;
use crate::network::http_client::Job;
use crate::network::transport::Stranger;
use crate::reporting::monitor::metrics::BellCounts;
use crate::reporting::notice::Notice;
use crate::sources::item::Item;
use crate::sources::upload::uploads::Upload;
use copies::Copies;
pub(crate) use items::{is_available, library_song};
use lanradio_core::engine::{self, Engine};
use lanradio_core::playout::{Decision, Statistics, external_rtp};
use lanradio_core::station::attendance::Change;
use lanradio_core::station::node::{Event, NodeOutput};
use lanradio_core::station::outlet::Bridged;
use lanradio_core::station::queue::EntryId;
use lanradio_core::station::random::Random;
use lanradio_media::frame_store::FrameStore;
use lanradio_media::mixer::{Mixer, StoreAndMixer};
use lanradio_sys::system::console::quoted;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::TrackId;
use lanradio_wire::control::Message;
use lanradio_wire::presence::Ping;
use lanradio_wire::time::Instant;

/// An action for the runtime to perform.
#[derive(Debug)]
pub(crate) enum MemberOutput {
    /// Send this RTP packet to the group.
    Media(Vec<u8>),
    /// Send this RTCP packet to the group.
    Rtcp(Vec<u8>),
    /// Send this message to one node, or to the group.
    Control {
        to: Option<SocketAddr>,
        message: Message,
    },
    /// Send this message to each of these nodes.
    Unicast {
        to: Vec<SocketAddr>,
        message: Message,
    },
    /// Answer the ping of a `lanradio doctor`.
    Pong(SocketAddr, Ping),
    /// Make this request to another node, and pass the result to [`Member::handle_fetched`].
    Fetch(Job),
    /// The same for frames, which other requests must not wait for.
    FetchFrames(Job),
    /// Publish the node's state to watching clients, then answer. A client thus sees the effect of its own command.
    Respond(PreparedResponse),
    /// Close the ports of the web page and MPD, which the next command may want before this one has exited.
    ReleasePorts,
    /// The participant takes this itself, and passes it to its sources.
    Upload(Box<Upload>),
    /// Join the multicast groups again.
    Rejoin,
    /// Renew the membership of the groups.
    Renew,
    /// Open the sound device, because something will be played soon.
    PrepareSpeaker,
    /// Pass this to the loudspeaker.
    Play(Decision),
    /// Pass this to the loudspeaker, for the RTP stream of another program.
    PlayForeign(external_rtp::Output),
    /// Pass this to the other side of the bridge.
    Bridged(Bridged),
    /// Act as if Ctrl-C had been pressed.
    Interrupt,
    /// Show or hide the statistics in the status line.
    ToggleStatistics,
    /// Report this on the console and in the event file.
    Notice(Notice),
    /// A second has passed: do the periodic work, and show the status line.
    Tick,
}

/// This node's addresses and network state, as the runtime last saw them.
#[derive(Clone, Debug)]
pub(crate) struct Network {
    /// The name of its station; `None` for the main one.
    pub(crate) station: Option<String>,
    pub(crate) group: SocketAddr,
    /// The node's UDP address.
    pub(crate) addr: SocketAddr,
    /// The address of its web page.
    pub(crate) page: SocketAddr,
    pub(crate) interface: String,
    pub(crate) is_wireless: bool,
    pub(crate) is_loopback: bool,
    /// The cable is out, or the interface is off or gone.
    pub(crate) is_cut_off: bool,
    pub(crate) has_passphrase: bool,
    /// A leader on this group whose passphrase differs.
    pub(crate) stranger: Option<Stranger>,
    /// Several stations are on air, and the user has chosen none.
    pub(crate) must_choose: bool,
    /// How many requests the servers have refused, by reason.
    pub(crate) refusals: BTreeMap<&'static str, u64>,
}

impl Network {
    /// What a hint appends to a command so that it addresses this node's station. It is empty for the main station.
    pub(crate) fn station_flag(&self) -> String {
        let flag = |name: &String| sanitize(&format!(" --station {}", quoted(name)));
        self.station.as_ref().map(flag).unwrap_or_default()
    }
}

/// The settings of a member.
pub(crate) struct MemberConfig {
    pub(crate) engine: engine::Config,
    /// Memory for encoded frames.
    pub(crate) cache_bytes: u64,
    pub(crate) site_library: SiteLibrary,
    /// The node does not exit when its own music is over.
    pub(crate) keeps_running: bool,
    /// The station puts no media on multicast.
    pub(crate) is_unicast_only: bool,
    /// The node's songs replace those of senders that have left.
    pub(crate) replaces: bool,
    /// The permissions of clients that are not members.
    pub(crate) control: Control,
    /// The flags that concern the whole station.
    pub(crate) demands: Vec<Demand>,
    /// Seeds command numbers and ids.
    pub(crate) seed: u64,
}

/// An [`Engine`] plus the audio that it only refers to. Unlike a `Participant`, it is the same for every command.
pub(crate) struct Member {
    pub(crate) engine: Engine,
    /// The encoded frames and artwork of the songs that this node holds in memory.
    pub(crate) frames: FrameStore,
    /// The music that people can choose from.
    pub(crate) site_library: SiteLibrary,
    /// The node offers `--library` folders, so it does not exit when its own music is over.
    pub(super) keeps_running: bool,
    /// The node has `--replace`, and has yet to check whether that had an effect.
    pub(super) checks_replace: bool,
    /// Renders live sound and announcements.
    pub(crate) mixer: RefCell<Mixer>,
    /// The files from which this node's own songs are encoded, except those that it looks up in `site_library`.
    pub(crate) files: BTreeMap<EntryId, Item>,
    /// The encodings that this node has produced. Each is dropped once the node no longer needs it.
    pub(super) encodings: BTreeSet<TrackId>,
    /// The songs that must be encoded from their files, because their last encoding began with a step in level.
    stepped: BTreeSet<EntryId>,
    pub(crate) network: Network,
    /// The songs on disk; `None` unless the node is resident.
    pub(crate) song_cache: Option<SongCache>,
    /// For the metrics; `None` without a speaker.
    pub(crate) bells: Option<BellCounts>,
    /// One of this node's encodings whose beginning was evicted while it played, and a frame from which it is still held.
    truncated: Option<(TrackId, u64)>,
    /// Where the next check of `files` against the queue continues.
    last_checked_file: Option<EntryId>,
    pub(crate) artwork: ArtworkIndex,
    copies: Copies,
    /// Requests that wait for the leader's answer, with their command numbers. The engine limits how many there are.
    commands: Vec<(u64, Reply<Done>)>,
    control: Control,
    /// The flags that concern the whole station.
    pub(super) demands: Vec<Demand>,
    random: Random,
    outputs: VecDeque<MemberOutput>,
}

impl Member {
    pub(crate) fn new(config: MemberConfig, network: Network, now: Instant) -> Member {
        let mut engine = Engine::new(config.engine, now);
        if config.is_unicast_only {
            engine.set_unicast_only();
        }
        if config.replaces {
            engine.replace_lists();
        }
        Member {
            engine,
            frames: FrameStore::new(config.cache_bytes),
            site_library: config.site_library,
            keeps_running: config.keeps_running,
            checks_replace: config.replaces,
            mixer: RefCell::default(),
            files: BTreeMap::new(),
            encodings: BTreeSet::new(),
            stepped: BTreeSet::new(),
            network,
            song_cache: None,
            bells: None,
            truncated: None,
            last_checked_file: None,
            artwork: ArtworkIndex::default(),
            copies: Copies::starting_at(config.seed >> 1),
            commands: Vec::new(),
            control: config.control,
            demands: config.demands,
            random: Random::new(config.seed),
            outputs: VecDeque::new(),
        }
    }

    pub(crate) fn handle_timeout(&mut self, now: Instant) {
        self.engine
            .handle_timeout(now, &StoreAndMixer(&self.frames, &self.mixer));
    }

    pub(crate) fn handle_short_turn(&mut self, now: Instant) -> bool {
        self.engine
            .handle_short_turn(now, &StoreAndMixer(&self.frames, &self.mixer))
    }

    /// Carries out an output of the engine's node. Returns the events whose meaning depends on the command.
    pub(crate) fn handle_node_output(&mut self, output: NodeOutput) -> Option<Event> {
        match output {
            NodeOutput::Media(frame) => self.emit(MemberOutput::Media(frame.to_bytes())),
            NodeOutput::Rtcp(bytes) => self.emit(MemberOutput::Rtcp(bytes)),
            NodeOutput::Control { to, message } => self.emit(MemberOutput::Control { to, message }),
            // The engine has passed it to the player.
            NodeOutput::Repair(_) => {}
            NodeOutput::Propose { to, bytes } => self.propose(to, bytes),
            NodeOutput::Fetch(fetch) => self.fetch(fetch),
            NodeOutput::Event(event) => return self.handle_event(event),
        }
        None
    }

    pub(crate) fn handle_attendance(&mut self, change: Change) {
        if !matches!(change, Change::Joined(node, _) if node == self.engine.node().config().node) {
            self.notify(Notice::Attendance(change));
        }
    }

    /// Tells the user that this node has put the station on air from its disk.
    pub(crate) fn report_resumed(&mut self) {
        let queue = self.engine.node().plan().queue();
        let songs = queue.len();
        let is_paused = queue.is_paused();
        self.notify(Notice::Restored { songs, is_paused });
    }

    /// Applies the flags that concern the whole station, in their order. Call it in every turn.
    ///
    /// # Errors
    /// If a required flag cannot apply.
    pub(super) fn apply_demands(&mut self, now: Instant) -> Result<(), AppError> {
        for demand in &mut self.demands {
            match demand.apply(&mut self.engine, &mut self.random, now) {
                Ok(()) => {}
                Err(why) if demand.is_required => return Err(AppError::Refused(why)),
                Err(why) => self
                    .outputs
                    .push_back(MemberOutput::Notice(Notice::Warning(why))),
            }
        }
        Ok(())
    }

    /// Does the periodic work. Call it once a second.
    pub(crate) fn tick(&mut self) {
        if !self.network.is_cut_off {
            self.engine.update_attendance();
        }
        self.free_memory();
        let catalog = self.site_library.catalog();
        self.artwork
            .refresh(self.engine.node(), &mut self.frames, &catalog);
        self.report_copies();
    }

    pub(crate) fn poll_output(&mut self) -> Option<MemberOutput> {
        self.outputs.pop_front()
    }

    /// The counters since the start, including what the node and its servers have rejected.
    pub(crate) fn statistics(&self) -> Statistics {
        let mut statistics = self.engine.statistics();
        statistics.add_reasons(self.engine.node().rejected());
        statistics.add_reasons(&self.network.refusals);
        statistics
    }

    /// The station's buffer, or the configured one until that is known.
    pub(super) fn buffer(&self) -> Duration {
        let node = self.engine.node();
        node.station_buffer().unwrap_or(node.config().buffer)
    }

    /// A fresh number, by which the leader recognises a repeated command.
    pub(crate) fn command_number(&mut self) -> u64 {
        self.random.bits()
    }

    /// A fresh id for a song or an announcement.
    pub(crate) fn random_id(&mut self) -> TrackId {
        TrackId(
            (u128::from(self.random.bits()) << 64 | u128::from(self.random.bits())).to_be_bytes(),
        )
    }

    pub(crate) fn emit(&mut self, output: MemberOutput) {
        self.outputs.push_back(output);
    }

    pub(crate) fn notify(&mut self, notice: Notice) {
        self.emit(MemberOutput::Notice(notice));
    }

    pub(crate) fn note(&mut self, text: impl Into<String>) {
        self.notify(Notice::Note(text.into()));
    }

    pub(crate) fn detail(&mut self, text: impl Into<String>) {
        self.notify(Notice::Detail(text.into()));
    }

    pub(crate) fn warn(&mut self, text: impl Into<String>) {
        self.notify(Notice::Warning(text.into()));
    }

    fn handle_event(&mut self, event: Event) -> Option<Event> {
        match event {
            Event::Commanded { number, outcome } => self.answer_command(number, outcome),
            Event::Renamed { from, to } => {
                if let Some(file) = self.files.remove(&from) {
                    self.files.insert(to, file);
                }
            }
            Event::Covering { frame } => self.notify(Notice::Covering { frame }),
            Event::CoverEnd { frame, sent } => self.notify(Notice::CoverEnd { frame, sent }),
            Event::TookOver {
                term,
                frame,
                silence,
            } => self.notify(Notice::TookOver {
                term,
                frame,
                silence,
            }),
            Event::Solo { frame } => self.notify(Notice::Solo { frame }),
            Event::SteppedDown { reason } => {
                self.notify(Notice::SteppedDown { reason });
                self.detail(reason);
            }
            Event::HandedOver { to, frame } => self.notify(Notice::HandedOver { to, frame }),
            other => return Some(other),
        }
        None
    }
}
