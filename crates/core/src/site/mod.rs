//! The site: the state that all nodes of a building share, whichever station they are on.
//!
//! It has two parts. The [`Document`] is persistent: it holds rooms, stations and settings, and every node can edit it without a leader.
//! Presence is soft state: each running node reports its activity in beacons. [`View`] joins the two. `docs/spec/site-protocol.md` has the
//! rules.
//!
//! * `document`, `schema`, `edits`, `guests`, `networks`, `sign_outs`, `visitors`: the replicated data, its meaning, and the changes that people make
//! * `authoring`, `stamps`: which of two edits wins; `membership`, `joining`: the site's id; `merges`, `conflicts`: what a merge
//!   has overruled
//! * `origins`: the site's addresses; `arrival`: a new computer that replaces a dead one
//! * [`room_settings`]: the table of each speaker's settings
//! * `saved`, `long_text`, [`logins`]: playlists and radios; `renamed_songs`: playlists that follow their files
//! * `history`: the changes that can be undone; `guard`: edits that must not overwrite one unseen; `renames`: how rules follow a room or a playlist
//! * `neighbours`, `beacons`, `exchange`: who is running, and how copies converge; `faults`: what is wrong at each node
//! * `roll_call`: when a short command has heard of all rooms, or knows that a station is off air
//! * `speaker`: this node's own settings; `editing`, `pending`: when an edit is confirmed; `persistence`, `journal`, [`framing`]: the copy on disk

mod arrival;
mod authoring;
mod beacons;
mod change_id;
mod conflicts;
mod document;
mod editing;
mod edits;
mod exchange;
mod faults;
pub mod framing;
mod gossip;
mod guard;
mod guests;
mod history;
mod interface;
mod joining;
mod journal;
pub mod logins;
mod long_text;
mod membership;
mod merges;
mod neighbours;
mod networks;
mod origins;
mod overrides;
mod pending;
mod persistence;

mod refusal;
mod renamed_songs;
mod renames;
mod roll_call;
pub mod room_settings;
mod saved;
mod schema;
mod sign_outs;
mod speaker;
mod stamps;
mod view;
mod visitors;

use std::cell::OnceCell;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use crate::station::budget::Budget;
use crate::station::random::Random;
use beacons::Beacons;
pub use change_id::ChangeId;
use conflicts::Conflicts;
pub use document::{Changes, Document, FULL_AT, MAX_FIELDS, RENAMES, TIMETABLE_TABLES, hash};
pub use edits::{Edit, Move, backup, backup_with_stations};
use exchange::Exchange;
pub use faults::{FaultLog, Reported, Symptom};
pub use gossip::STRANGERS_EVERY;
pub use guard::Guard;
pub use guests::{GuestMode, Guests};
pub use history::Change;
pub use interface::{Activity, Config, Destination, Output, Residence};
use joining::{Home, Meeting};
use journal::Journal;
pub use journal::{Contents, MAX_JOURNAL_BYTES, Write};
use lanradio_wire::NodeId;
use lanradio_wire::keys::Keyring;
use lanradio_wire::site::{Body, Field, Key, Playback, Presence, SpeakerId};
use lanradio_wire::time::{ClockMap, Instant};
pub use merges::Replacement;
pub use neighbours::Neighbour;
use neighbours::Neighbours;
pub use networks::{MAX_GUEST_NETWORKS, Network};
pub use origins::{ADDRESSES, Origin};
pub use overrides::Hearers;
pub use pending::Confirmation;
use pending::Pending;
pub use refusal::Refusal;
pub use renames::{MIN_ID_DIGITS, Renames};
pub use saved::{
    MAX_ADDRESS_BYTES, MAX_PLAYLIST_SONGS, Playlist, Radio, Saved, SavedEdit, is_playlist_id,
};
pub(crate) use schema::QUEUES;
pub use schema::{
    Flags, Loan, MAX_CROSSFADE_MS, MAX_SLEEP_TIMER, MAX_WISH_LIMIT, OFF, Settings, Sleep, Tuning,
};
pub use schema::{
    Occasion, Overrides, Playing, TemporaryMove, WayBack, temporary_moves, temporary_stations,
};
pub use sign_outs::signed_out;
use speaker::OwnSpeaker;
pub use speaker::SpeakerConfig;
pub use view::{Kind, Room, Running, SpeakerView, Station, View, has_id};

/// The time that a new node needs to hear the other nodes and merge their documents.
const SETTLES_AFTER: Duration = Duration::from_secs(1);
/// The most unicast replies to queries per second. Beyond that, one beacon to the group answers them all.
const MAX_ANSWERS_PER_SECOND: usize = 64;
/// A resident corrects its row at most this often, in case another node keeps changing it back.
const RECORD_EVERY: Duration = Duration::from_millis(250);

/// One node's part of the site, as a state machine.
#[derive(Debug)]
pub struct Site {
    process: NodeId,
    flags: Flags,
    started: Instant,
    document: Document,
    /// A cache of the document's playlists and radios, dropped whenever they change.
    saved: OnceCell<Arc<Saved>>,
    /// `None` unless the node stores this site.
    journal: Option<Journal>,
    has_disk: bool,
    /// The checksum of the history when a disk was last known to have all of it.
    stored_history: u64,
    /// `None` unless the node has stored another site than the one that it is in.
    home: Option<Home>,
    /// `None` if the site has no passphrase.
    keys: Option<Keyring>,
    speaker: Option<OwnSpeaker>,
    /// The settings of the last `Output::Settings`.
    settings: Option<Settings>,
    activity: Activity,
    presence: Presence,
    neighbours: Neighbours,
    meeting: Meeting,
    /// When this resident became new in its site; `None` once it has looked for a speaker to replace.
    arrived_at: Option<Instant>,
    beacons: Beacons,
    exchange: Exchange,
    pending: Pending,
    conflicts: Conflicts,
    answers: Budget,
    /// When a resident next checks its own rows; `None` while they are known to be right.
    record_at: Option<Instant>,
    has_looked_for_pair: bool,
    /// Counts the changes of anything in the [`View`].
    revision: u64,
    random: Random,
    outputs: VecDeque<Output>,
    /// The site's time, if that is trusted.
    time: Option<ClockMap>,
    /// The latest time that was passed in.
    now: Instant,
}

impl Site {
    /// A node that starts with an empty document.
    pub fn new(config: Config, now: Instant) -> Site {
        let Config {
            process,
            residence,
            flags,
            ..
        } = config;
        let is_resident = residence == Residence::Resident;
        let mut site = Site {
            process,
            started: now,
            document: Document::default(),
            saved: OnceCell::new(),
            journal: matches!(residence, Residence::Resident | Residence::WithFile)
                .then(Journal::default),
            has_disk: residence != Residence::Diskless,
            stored_history: 0,
            home: None,
            keys: None,
            speaker: config
                .speaker
                .map(|speaker| OwnSpeaker::new(speaker, process, is_resident)),
            settings: None,
            activity: Activity::default(),
            presence: Presence {
                name: flags.name.clone().unwrap_or(flags.host.clone()),
                http_port: 0,
                is_resident,
                station: flags.station.clone(),
                playback: Playback::Waiting,
                speaker: None,
                library: 0,
                is_host: false,
                clock: Default::default(),
                sounds: 0,
                version: config.version.into(),
                identity: None,
                faults: Vec::new(),
                settings: Vec::new(),
                last_setting: room_settings::last_number(),
                has_saved: false,
                rooms_digest: None,
                left: None,
                has_announcement: None,
                is_streaming: None,
                expects_leader: None,
                active_stations: None,
                neighbours: None,
            },
            flags,
            neighbours: Neighbours::default(),
            meeting: Meeting::default(),
            arrived_at: None,
            beacons: Beacons::new(now),
            exchange: Exchange::new(),
            pending: Pending::default(),
            conflicts: Conflicts::default(),
            answers: Budget::of(MAX_ANSWERS_PER_SECOND),
            record_at: None,
            has_looked_for_pair: false,
            revision: 0,
            random: Random::new(config.seed),
            outputs: VecDeque::new(),
            time: None,
            now,
        };
        site.handle_change();
        site
    }

    /// Sets the site's keys, and seals the radios' logins with the first of them.
    pub fn set_keys(&mut self, keys: Keyring) {
        if self.keys.as_ref() != Some(&keys) {
            let sealed = history::resealed(&self.document, self.keys.as_ref(), Some(&keys));
            self.keys = Some(keys);
            self.saved.take();
            self.publish(&sealed);
            // Older records may have logins under the retired key.
            self.renew_file(self.now);
        }
    }

    /// The site's keys, if it has a passphrase.
    pub fn keys(&self) -> Option<&Keyring> {
        self.keys.as_ref()
    }

    /// Changes fields directly, and broadcasts them.
    ///
    /// # Errors
    /// If the document is full.
    pub fn write(&mut self, changes: Changes) -> Result<(), Refusal> {
        let fields = self.stamp(changes)?;
        self.publish(&fields);
        Ok(())
    }

    /// Whether somebody has removed or replaced this resident speaker.
    pub fn is_removed(&self, speaker: SpeakerId) -> bool {
        schema::Row::of_resident(&self.document, speaker).is_removed()
    }

    /// Changes the speaker's id.
    pub fn set_speaker_id(&mut self, id: SpeakerId) {
        if let Some(speaker) = self.speaker.as_mut().filter(|speaker| speaker.id() != id) {
            speaker.set_id(id);
            self.handle_change();
        }
    }

    /// Marks the speaker's id as doubtful, because this disk may be a copy of another computer's.
    pub fn doubt_speaker_id(&mut self) {
        if let Some(speaker) = &mut self.speaker {
            speaker.doubt_id();
        }
        self.handle_change();
    }

    /// Updates what the node reports about its station.
    pub fn set_activity(&mut self, activity: Activity) {
        if activity != self.activity {
            self.activity = activity;
            self.beacons.handle_news();
            self.handle_change();
        }
    }

    /// Restarts discovery, because the node has moved to another network or has reconnected.
    pub fn handle_network(&mut self, now: Instant) {
        self.beacons = Beacons::new(now);
    }

    /// Runs the timers that have expired.
    pub fn handle_timeout(&mut self, now: Instant) {
        self.now = self.now.max(now);
        // Record nothing until the file has been read, because it may hold another id for the speaker.
        if self.record_at.take_if(|at| *at <= now).is_some() && !self.is_reading() {
            self.record();
        }
        self.review_identity();
        self.review_arrival();
        self.review_pair();
        self.advance_edits();
        self.store();
        self.gossip();
    }

    /// When to call [`Site::handle_timeout`] next. It is also due after every other input.
    pub fn poll_timeout(&self) -> Instant {
        let deadlines = [
            self.record_at,
            self.exchange.poll_timeout(),
            self.pending.poll_timeout(),
        ];
        deadlines
            .into_iter()
            .flatten()
            .fold(self.beacons.poll_timeout(), Instant::min)
    }

    /// The next thing to do, in order.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// Sends a message to one node or to all.
    pub fn send(&mut self, to: Destination, body: Body) {
        match to {
            Destination::Node(addr) => self.outputs.push_back(Output::ToNode(addr, body)),
            Destination::All => {
                let direct = self.neighbours.direct(self.now);
                self.outputs
                    .extend(direct.map(|(addr, _)| Output::ToNode(addr, body.clone())));
                self.outputs.push_back(Output::ToGroup {
                    body,
                    searches: false,
                });
            }
        }
    }

    /// This process.
    pub fn process(&self) -> NodeId {
        self.process
    }

    /// The presence that this node announces.
    pub fn presence(&self) -> &Presence {
        &self.presence
    }

    /// The other running nodes of this site.
    pub fn neighbours(&self) -> impl Iterator<Item = &Neighbour> {
        self.neighbours.of_site(self.presence.identity)
    }

    /// The other running nodes, including those of other sites. They all share the stations.
    pub fn all_neighbours(&self) -> impl Iterator<Item = &Neighbour> {
        self.neighbours.iter()
    }

    /// This node's copy of the document.
    pub fn document(&self) -> &Document {
        &self.document
    }

    /// The playlists and radios.
    pub fn saved(&self) -> Arc<Saved> {
        Arc::clone(
            self.saved
                .get_or_init(|| Arc::new(Saved::of(&self.document, self.keys()))),
        )
    }

    /// The settings for guests.
    pub fn guests(&self) -> Guests {
        Guests::of(&self.document)
    }

    /// The further networks whose clients are at most guests.
    pub fn guest_networks(&self) -> Vec<Network> {
        schema::guest_networks(&self.document)
    }

    /// By how much songs overlap.
    pub fn crossfade(&self) -> Duration {
        let value = self
            .document
            .get(schema::SETTINGS, schema::SITE, schema::CROSSFADE);
        Duration::from_millis(schema::as_crossfade_ms(value).unwrap_or(0).into())
    }

    /// Whether new stations put no media on multicast.
    pub fn is_unicast(&self) -> bool {
        schema::is_unicast(&self.document)
    }

    /// Whether the nodes that are running have had time to answer this one.
    pub fn is_settled(&self, now: Instant) -> bool {
        now >= self.started + SETTLES_AFTER && !self.is_reading()
    }

    /// A number that changes whenever [`Site::view`] may have.
    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// The rooms and stations.
    pub fn view(&self) -> View {
        let running = |process, addr, presence: &Presence| Running {
            process,
            addr,
            http_port: presence.http_port,
        };
        let mut others: Vec<_> = self.neighbours().collect();
        others.sort_by_key(|node| node.heard_at());
        let others = others.into_iter().map(|node| {
            (
                running(node.process, Some(node.addr), &node.presence),
                &node.presence,
            )
        });
        let here = (running(self.process, None, &self.presence), &self.presence);
        View::new(&self.document, &others.chain([here]).collect::<Vec<_>>())
    }

    /// Merges fields into the document, and returns whether any of them changed it.
    fn merge<'a>(&mut self, fields: impl Iterator<Item = (&'a Key, &'a Field)>) -> bool {
        let mut has_news = false;
        for (key, field) in fields {
            if self.document.merge(key, field) {
                has_news = true;
                if Saved::has_key(key) {
                    self.saved.take();
                }
                if let Some(journal) = &mut self.journal {
                    journal.handle_change(key);
                }
            }
        }
        if has_news {
            self.handle_change();
        }
        has_news
    }

    /// Recomputes the speaker's settings and the presence.
    fn handle_change(&mut self) {
        self.revision += 1;
        let is_settled = self.is_settled(self.now);
        let station = self.flags.station.as_ref().unwrap_or(&self.activity.picked);
        let mut presence = Presence {
            http_port: self.activity.http_port,
            playback: self.activity.playback,
            library: self.activity.library,
            is_host: self.activity.is_host,
            clock: self.activity.clock,
            sounds: self.activity.sounds,
            faults: self.activity.faults.clone(),
            has_announcement: self.activity.has_announcement.then_some(true),
            is_streaming: self.activity.is_streaming.then_some(true),
            expects_leader: self.activity.expects_leader.then_some(true),
            station: Some(station.clone()),
            has_saved: membership::has_saved(&self.document),
            ..self.presence.clone()
        };
        if let Some(speaker) = &mut self.speaker {
            let settings = speaker.follow(&self.document, &self.flags, is_settled);
            presence.name = settings.name.clone();
            presence.speaker = Some(settings.speaker);
            presence.settings = settings.room.for_beacon(&self.flags.room);
            match &settings.tuning {
                Tuning::Automatic => {}
                Tuning::Station(name) => presence.station = Some(name.clone()),
                Tuning::Off => presence.station = None,
            }
            if self.settings.as_ref() != Some(&settings) {
                self.settings = Some(settings.clone());
                self.outputs.push_back(Output::Settings(settings));
            }
        }
        if presence.station != self.presence.station {
            // The playback state still describes the previous station.
            presence.playback = Playback::default();
            self.activity.playback = Playback::default();
        }
        if presence != self.presence {
            self.presence = presence;
            self.beacons.handle_news();
        }
        if self.presence.is_resident && self.record_at.is_none() {
            self.record_at = Some(self.now + RECORD_EVERY);
        }
    }
}
