//! The timetable's service: it keeps a snapshot of the rules, and runs the parts that follow them.
//!
//! No part has a leader. Each node acts on its own copy of the rules and sounds, by the site's clock.

mod alarm;
mod bells;
mod clock;
mod context;
mod gathering;
mod health;
mod interludes;
mod log;
mod music;
mod muting;
mod requests;
mod room_trials;
mod rooms;
mod sounds;
mod states;
mod trials;

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use super::find_zone;
use super::situation::{Confirmed, Edited};
use crate::base::storage::Storage;
use crate::features::library::service::SiteLibrary;
use crate::features::site::edits::Edits;
use crate::network::http_client::Fetched;
use crate::reporting::monitor::metrics::BellCounts;
pub(crate) use context::{Config, Context, Output};
pub(crate) use gathering::Gathering;
use lanradio_core::site::Site;
use lanradio_core::station::random::Random;
use lanradio_timetable::Timetable;
use lanradio_wire::NodeId;
use lanradio_wire::site::time::{ClockOffer, Message};
use lanradio_wire::time::Instant;
pub(crate) use sounds::{EncoderThreads, SoundEncoder};

/// The tickets of this service's edits begin here, and the site's own stay below.
const FIRST_TICKET: u64 = 1 << 63;
/// A node that has run for this long has the other nodes' parts of the library.
const KNOWS_LIBRARY_AFTER: Duration = Duration::from_secs(10);

/// The timetable of this node, and the parts that follow it.
pub(crate) struct TimetableService {
    config: Config,
    /// Replaced whenever the site's document has another timetable.
    table: Arc<Timetable>,
    digest: u64,
    clock: clock::Clock,
    sounds: sounds::Sounds,
    uploads: sounds::Uploads,
    alarm: alarm::Alarm,
    bells: bells::Bells,
    trials: trials::Trials,
    room_trials: room_trials::RoomTrials,
    log: log::Log,
    states: states::States,
    interludes: interludes::Interludes,
    muting: muting::Muting,
    music: music::Music,
    early: requests::EarlyRequests,
    edits: Edits<Arc<Edited>, Confirmed>,
    random: Random,
    outputs: VecDeque<Output>,
}

impl TimetableService {
    /// Starts with an empty timetable. A resident begins to read its files.
    pub(crate) fn new(
        config: Config,
        storage: Option<&Storage>,
        library: SiteLibrary,
        encoder: Box<dyn SoundEncoder>,
        now: Instant,
    ) -> TimetableService {
        let mut random = Random::new(config.seed);
        TimetableService {
            table: Arc::default(),
            digest: 0,
            clock: clock::Clock::new(config.clock, now),
            sounds: sounds::Sounds::new(storage, encoder, random.bits()),
            uploads: sounds::Uploads::default(),
            alarm: alarm::Alarm::new(config.max_volume, now),
            bells: bells::Bells::new(storage, config.started),
            trials: trials::Trials::default(),
            room_trials: room_trials::RoomTrials::default(),
            log: log::Log::default(),
            states: states::States::new(&config),
            interludes: interludes::Interludes::default(),
            muting: muting::Muting::at_start(config.restores_volume),
            music: music::Music::new(library),
            early: requests::EarlyRequests::default(),
            edits: Edits::new(FIRST_TICKET),
            random,
            outputs: VecDeque::new(),
            config,
        }
    }

    /// Handles a message of the site's clock. Send the site's messages right after it, because they carry timestamps.
    ///
    /// # Errors
    /// The reason for rejecting the message.
    pub(crate) fn handle_time_message(
        &mut self,
        from: (SocketAddr, NodeId),
        message: Message,
        arrived: Instant,
        cx: &mut Context<'_>,
    ) -> Result<(), &'static str> {
        if self.config.is_host {
            return Ok(());
        }
        self.clock.handle_message(from, message, arrived, cx)
    }

    /// Takes a sound that another node has sent.
    pub(crate) fn handle_fetched(&mut self, fetched: &Fetched, now: Instant) {
        self.sounds.handle_fetched(fetched, now);
    }

    /// Advances the site's clock. Send the site's messages right after it, because they carry timestamps.
    pub(crate) fn handle_clock_timeout(&mut self, cx: &mut Context<'_>) {
        self.states.record_manual_control(cx);
        self.interludes.handle_timeout(cx);
        self.states.follow_requests(cx, &mut self.outputs);
        self.read_table(cx.site);
        // A host leaves the rest to the node that started it.
        if !self.config.is_host {
            self.clock
                .handle_timeout(&self.table, cx, &mut self.outputs);
        }
    }

    /// Runs the other parts. Call it after [`TimetableService::handle_clock_timeout`].
    pub(crate) fn handle_timeout(&mut self, cx: &mut Context<'_>) {
        if self.config.is_host {
            return;
        }
        self.sounds
            .handle_timeout(&self.table, cx.site, cx.now(), &mut self.outputs);
        self.advance_uploads(cx);
        self.store_music_kinds(cx);
        let time = self.clock.time();
        let now = cx.now();
        let trusted = self.trusted_time(now);
        let table = &self.table;
        let outputs = &mut self.outputs;
        self.room_trials
            .handle_timeout(table, trusted, cx.site, now, outputs);
        self.alarm.handle_timeout(time, &self.sounds, cx, outputs);
        self.trials
            .handle_timeout(&self.sounds, cx.site, cx.now(), outputs);
        self.bells
            .handle_timeout(table, time, &self.sounds, cx, outputs);
        self.states
            .handle_timeout(table, time, &self.music, cx, outputs);
        self.log
            .handle_timeout(table, time, &mut self.bells, cx, outputs);
        self.serve_early_requests(cx);
    }

    /// Stores the last results of the bells, and waits a moment for that.
    pub(crate) fn handle_exit(&mut self, now: Instant) {
        self.bells.handle_exit(now);
    }

    pub(crate) fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// The next deadline of any part.
    pub(crate) fn poll_timeout(&self) -> Option<Instant> {
        let deadlines = [
            self.clock.poll_timeout(),
            self.sounds.poll_timeout(),
            self.uploads.poll_timeout(),
            self.alarm.poll_timeout(),
            self.bells.poll_timeout(),
            self.trials.poll_timeout(),
            self.room_trials.poll_timeout(),
            self.states.poll_timeout(),
            self.interludes.poll_timeout(),
        ];
        deadlines.into_iter().flatten().min()
    }

    /// The clock offer for this node's beacons.
    pub(crate) fn clock_offer(&self) -> ClockOffer {
        self.clock.offer()
    }

    /// The digest of the sounds that this node holds, for its beacons.
    pub(crate) fn sounds_digest(&self) -> u64 {
        self.sounds.digest()
    }

    /// The outcomes of this room's bells, for the metrics.
    pub(crate) fn bell_counts(&self) -> BellCounts {
        self.bells.counts()
    }

    /// A number that changes whenever the timetable's summary in the site's report does.
    pub(crate) fn revision(&self) -> u64 {
        self.digest.wrapping_add(self.clock.source() as u64)
    }

    /// Renews the snapshot if the document's timetable has changed.
    fn read_table(&mut self, site: &Site) {
        let document = site.document();
        let digest = Timetable::digest(document);
        if std::mem::replace(&mut self.digest, digest) != digest {
            let mut table = Timetable::of(document, find_zone);
            // If this node is already sounding an alarm, it continues even though other nodes have put the alarm on hold.
            if table.alarm.is_none() && table.held_alarm.as_ref() == self.alarm.current() {
                table.alarm = table.held_alarm.take();
            }
            self.table = Arc::new(table);
        }
    }

    /// Gives the rules that have no kind of music the one that their name has turned out to have. An amendment loses to anybody's edit.
    fn store_music_kinds(&mut self, cx: &mut Context<'_>) {
        if cx.now().since(self.config.started) < KNOWS_LIBRARY_AFTER {
            return;
        }
        for rule in self.music.poll_completed_rules(&self.table) {
            let edit = lanradio_timetable::Edit::ChangeRule(rule);
            if let Ok(effect) = edit.effect(&self.table, cx.site.document(), None, 0) {
                cx.site.amend(effect.changes);
            }
        }
    }

    /// Lists the uploaded sounds that are ready in the timetable, and answers those that are safe.
    fn advance_uploads(&mut self, cx: &mut Context<'_>) {
        let now = cx.now();
        while let Some(upload) = self
            .uploads
            .poll_encoded(&self.table, &self.sounds, cx.site, now)
        {
            let listed = self
                .sounds
                .entry_for(&upload, &self.table)
                .and_then(|sound| {
                    if self.table.sound(&sound.name) != Some(&sound) {
                        let edit = lanradio_timetable::Edit::PutSound(sound.clone());
                        self.edit(edit, upload.guard, cx)?;
                    }
                    Ok(sound)
                });
            if listed.is_ok() {
                self.sounds.handle_recording(
                    &upload.recording,
                    &self.table,
                    cx.site,
                    now,
                    &mut self.outputs,
                );
            }
            self.uploads.handle_listed(upload, listed, cx.site, now);
        }
        self.uploads.answer_safe(&self.sounds, cx.site, now);
    }
}
