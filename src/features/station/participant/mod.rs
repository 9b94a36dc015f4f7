//! The state machine of a running command: its member, its sources of sound, and when it ends.
//!
//! It owns no socket, thread or clock, so tests run it in virtual time. One turn of the runtime is:
//!
//! 1. [`Participant::handle_datagram`] for all that has arrived, and the other `handle_*` methods for all other input;
//! 2. [`Participant::handle_timeout`];
//! 3. [`Participant::poll_output`] until it returns `None`;
//! 4. unless [`Participant::is_done`], sleep until [`Participant::poll_timeout`] or new input.
//!
//! If there was no input but datagrams, the runtime tries [`Participant::handle_short_turn`] before it does the rest of 1 and 2.

mod adding;
mod bridging;
mod copy_wait;
mod events;
mod idle_pause;
mod interruptions;
mod keys;
mod leaving;
mod picks;
mod quorum;
mod reporter;
mod sources;
mod starts;
mod status_line;
pub(crate) mod symptoms;
mod takeovers;
mod waiting;

use std::time::Duration;

use super::member::{Member, MemberOutput};
use crate::base::console::Status;
use crate::base::error::AppError;
use crate::features::station::bitrate::StationBitrate;
use crate::output::speaker::SpeakerState;
use lanradio_core::engine::Datagram;
use lanradio_core::station::node::HEARTBEAT;
use lanradio_core::station::queue::EntryId;
use lanradio_wire::FRAME;
use lanradio_wire::control::EndReason;
use lanradio_wire::time::Instant;

use adding::Audience;
pub(crate) use adding::Place;
pub(crate) use bridging::BridgeSide;
use reporter::Reporter;
pub(crate) use sources::Sources;
use status_line::StatusLine;

const SECOND: Duration = Duration::from_secs(1);

/// The command that a participant runs.
pub(crate) enum Role {
    /// `listen` and `relay`.
    Listen {
        /// Exit when the station ends.
        once: bool,
        /// Give up if nothing is heard in this time.
        timeout: Option<Duration>,
    },
    /// `send`.
    Send,
    /// `add`, which leaves once other nodes hold its songs.
    Add(Place),
    /// `announce`, which leaves once its announcement has played.
    Announce,
    /// A node without a speaker that plays only from the library: a host, or `send --library` without files.
    Library,
    /// One side of `bridge`.
    Bridge(Box<BridgeSide>),
}

impl Role {
    /// Whether the command brings audio of its own.
    pub(crate) fn sends(&self) -> bool {
        matches!(self, Role::Send | Role::Add(_) | Role::Announce)
    }
}

/// The stage of a command's life.
enum Phase {
    Running,
    /// The command was asked to stop during its announcement, which first plays to its end.
    FinishingAnnouncement,
    /// The station of `listen --once` has ended. A leader still has to tell the others, or to cover for its successor.
    StationEnded,
    /// The node is leaving, and may be waiting for others to copy its music.
    Leaving {
        was_follower: bool,
    },
    Done(Result<(), AppError>),
}

/// A [`Member`] plus what depends on the command: its sources of sound, its reports, and when it ends.
pub(crate) struct Participant {
    pub(crate) member: Member,
    /// The loudspeaker as the runtime last saw it; `None` without one.
    pub(crate) speaker: Option<SpeakerState>,
    /// Other nodes of its site are running, as the runtime last saw it.
    pub(crate) has_site_peers: bool,
    role: Role,
    sources: Sources,
    phase: Phase,
    audience: Audience,
    idle_pause: idle_pause::IdlePause,
    starts: starts::Starts,
    /// When the program started, which may be long before it had a network.
    started: Instant,
    /// By this time, any station that is on air has been heard.
    knows_stations_at: Instant,
    next_tick: Instant,
    /// When this node first saw the station paused and silent.
    paused_at: Option<Instant>,
    /// When the computer last woke from sleep, or the process started.
    woke_at: Instant,
    /// When the last of this node's own music was sent.
    own_end: Option<Instant>,
    /// A pick that keeps this node from leaving, because it needs one of its files.
    needed_by: Option<EntryId>,
    /// A station has been heard at least once.
    has_heard: bool,
    /// Why the station that was heard last went off air.
    end_reason: Option<EndReason>,
    progress: symptoms::Progress,
    reporter: Reporter,
    status_line: StatusLine,
    /// `None` unless the node waits for others to copy its songs.
    copy_wait: Option<copy_wait::CopyWait>,
    /// The user has been told why this node has stopped waiting for copies.
    has_given_up: bool,
    takeovers: takeovers::Takeovers,
    hints: waiting::Hints,
    /// The final counters are due once the player is flushed.
    final_stats_due: bool,
    bitrate: StationBitrate,
    /// The latest time that was passed in.
    now: Instant,
}

impl Participant {
    /// `max_buffer` is the longest buffer that the user allows, if the user has chosen one.
    pub(crate) fn new(
        mut member: Member,
        role: Role,
        sources: Sources,
        max_buffer: Option<Duration>,
        started: Instant,
        now: Instant,
    ) -> Participant {
        member.mixer.get_mut().config = sources.music.encoding.config;
        if matches!(role, Role::Library) || member.keeps_running && matches!(role, Role::Send) {
            member.engine.keep_running();
        }
        Participant {
            audience: Audience::of(&role, now),
            idle_pause: Default::default(),
            starts: starts::Starts::new(matches!(role, Role::Send)),
            reporter: Reporter::new(max_buffer, &mut member),
            member,
            speaker: None,
            has_site_peers: false,
            role,
            sources,
            phase: Phase::Running,
            started,
            knows_stations_at: now + HEARTBEAT,
            next_tick: started + SECOND,
            paused_at: None,
            woke_at: now,
            own_end: None,
            needed_by: None,
            has_heard: false,
            end_reason: None,
            status_line: StatusLine::default(),
            copy_wait: None,
            has_given_up: false,
            takeovers: Default::default(),
            hints: Default::default(),
            final_stats_due: false,
            progress: Default::default(),
            bitrate: StationBitrate::default(),
            now,
        }
    }

    /// Handles a datagram that has passed the passphrase check.
    pub(crate) fn handle_datagram(&mut self, datagram: &Datagram<'_>, now: Instant) {
        self.detect_sleep(now);
        let member = &mut self.member;
        match &mut self.role {
            Role::Bridge(side) => side.handle_datagram(datagram, member, now),
            _ => member
                .engine
                .handle_datagram(datagram, &mut member.frames, now),
        }
    }

    /// Takes what the encoders and inputs have produced, and gives them more work.
    pub(crate) fn handle_sources(&mut self, now: Instant) {
        self.now = now;
        self.place_songs();
        if let Err(error) = self.sources.feed(&mut self.member, now) {
            self.end(Err(error));
        }
    }

    /// Handles the deadlines that have passed.
    pub(crate) fn handle_timeout(&mut self, now: Instant) {
        self.now = now;
        self.detect_sleep(now);
        self.yield_to_locked_station();
        if self.is_done() {
            return;
        }
        if let Role::Bridge(side) = &mut self.role {
            side.handle_timeout(&mut self.member, now);
        } else {
            self.with_reporter(Reporter::report_when_tuned_in);
        }
        self.member.handle_timeout(now);
        // The sources come first in a turn, so a song that has just been chosen would otherwise wait for the next one.
        if self.sources.music.is_feed_urgent(&self.member) {
            self.handle_sources(now);
        }
    }

    /// The fast path for a steady stream. Returns false if a full turn has to follow.
    pub(crate) fn handle_short_turn(&mut self, now: Instant) -> bool {
        self.now = now;
        // The sources' threads do not wake the runtime, so busy sources are polled with every frame.
        let are_sources_idle = self
            .sources
            .poll_timeout(now)
            .is_none_or(|at| at > now + FRAME);
        matches!(
            (&self.role, &self.phase),
            (
                Role::Listen { .. } | Role::Send | Role::Library,
                Phase::Running
            )
        ) && now < self.next_tick
            && are_sources_idle
            && self.song_cache_timeout().is_none()
            && self.member.handle_short_turn(now)
    }

    /// Handles a request to stop, such as Ctrl-C. It ends this command, not the music. Call it in every turn from then on.
    pub(crate) fn handle_stop(&mut self, now: Instant) {
        self.now = now;
        if let Role::Bridge(_) = self.role {
            return self.end(Ok(()));
        }
        let announcement = self.sources.announcement.as_mut();
        if let Some(announcement) = announcement.filter(|announcement| announcement.is_open()) {
            announcement.end();
            if let Phase::Running = self.phase {
                self.phase = Phase::FinishingAnnouncement;
                self.member.note("waiting for the announcement to finish");
            }
            return;
        }
        if let Some(live) = &mut self.sources.live {
            live.end(&mut self.member, now);
        }
        self.sources.music.handle_leave(&mut self.member);
        self.leave_on_request();
    }

    /// Leaves the station in order to move to another one. The runtime then calls [`Participant::restart`].
    pub(crate) fn handle_move(&mut self, now: Instant) {
        if matches!(self.phase, Phase::Running | Phase::StationEnded) {
            self.sources.music.handle_leave(&mut self.member);
            self.member.engine.handle_leave(now);
            self.phase = Phase::Leaving {
                was_follower: false,
            };
        }
    }

    /// Starts a listener afresh, with nothing of its previous station.
    pub(crate) fn restart(&mut self, member: Member, now: Instant) {
        let once = matches!(self.role, Role::Listen { once: true, .. });
        let timeout = self
            .timeout()
            .map(|timeout| timeout.saturating_sub(now.since(self.started)));
        let sources = self.sources.afresh();
        *self = Participant::new(
            member,
            Role::Listen { once, timeout },
            sources,
            None,
            now,
            now,
        );
    }

    /// Whether the command has ended with an error.
    pub(crate) fn has_failed(&self) -> bool {
        matches!(self.phase, Phase::Done(Err(_)))
    }

    /// The next action for the runtime.
    pub(crate) fn poll_output(&mut self) -> Option<MemberOutput> {
        // Housekeeping comes after the frames, which have deadlines.
        self.next_output().or_else(|| {
            self.advance();
            self.next_output()
        })
    }

    /// When the next turn is due, unless input arrives first.
    pub(crate) fn poll_timeout(&self, now: Instant) -> Instant {
        let bridge = match &self.role {
            Role::Bridge(side) => side.poll_timeout(),
            _ => None,
        };
        let deadlines = [
            self.member.engine.poll_timeout(),
            self.sources.poll_timeout(now),
            self.song_cache_timeout(),
            self.timeout().map(|timeout| self.started + timeout),
            bridge,
        ];
        deadlines
            .into_iter()
            .flatten()
            .fold(self.next_tick, Instant::min)
    }

    /// Passes the status line to `show`, if there is one.
    pub(crate) fn show_status(&self, show: impl FnOnce(&Status<'_>)) {
        let member = &self.member;
        let sync_us = reporter::in_step(member, self.speaker).map(|in_step| in_step.error_us);
        if let Some(wait) = &self.copy_wait {
            return show(&Status::waiting(wait.line()));
        }
        match self.role {
            Role::Bridge(_) => {}
            _ if self.is_off() => {}
            _ if self.role.sends() => {
                StatusLine::show_sending(member, &self.sources, sync_us, show)
            }
            _ => self.status_line.show_listening(member, sync_us, show),
        }
    }

    /// Whether a media packet must wake the runtime, instead of waiting in its socket for the next turn.
    pub(crate) fn is_media_urgent(&self) -> bool {
        matches!(self.role, Role::Bridge(_)) || self.member.engine.is_media_urgent()
    }

    /// Whether a station has been heard since the start.
    pub(crate) fn has_heard(&self) -> bool {
        self.has_heard
    }

    /// Whether the station that was heard has ended without anybody stopping it.
    pub(crate) fn has_music_run_out(&self) -> bool {
        self.end_reason
            .is_some_and(|reason| reason != EndReason::Stopped)
    }

    /// Whether the node may move to another multicast group.
    pub(crate) fn may_retune(&self) -> bool {
        matches!(self.role, Role::Listen { .. }) && self.member.engine.node().term().is_none()
    }

    /// Whether the command has ended. The runtime then calls [`Participant::handle_exit`].
    pub(crate) fn is_done(&self) -> bool {
        matches!(self.phase, Phase::Done(_))
    }

    /// Ends the command, unless it has ended already.
    pub(crate) fn end(&mut self, outcome: Result<(), AppError>) {
        if !self.is_done() {
            self.phase = Phase::Done(outcome);
        }
    }

    /// Says goodbye, flushes the player and reports the final counters. The runtime polls the outputs once more.
    pub(crate) fn handle_exit(&mut self, now: Instant) {
        self.now = now;
        let is_busy = matches!(self.phase, Phase::Done(Err(AppError::Busy(_))));
        if is_busy || matches!(self.role, Role::Bridge(_)) {
            return;
        }
        if self.role.sends() {
            self.report_left_behind();
            self.tick();
        } else {
            self.final_stats_due = true;
        }
        if let Phase::Done(Ok(())) = self.phase {
            self.member.engine.say_goodbye();
        }
        self.member.engine.selector_mut().handle_finish();
    }

    /// The command's result.
    ///
    /// # Errors
    /// If no station was heard in time, another station occupies the group, a source has failed, or no room has heard `add` or `announce`.
    pub(crate) fn into_outcome(self) -> Result<(), AppError> {
        let audience = self.check_audience();
        if let Phase::Done(outcome) = self.phase {
            outcome?;
        }
        self.sources.outcome().and(audience)
    }

    /// Runs once all outputs are taken: does the periodic work, and decides whether the command ends.
    fn advance(&mut self) {
        if self.is_done() {
            if std::mem::take(&mut self.final_stats_due) {
                self.with_reporter(|_, cx| reporter::report_stats(cx));
            }
            return;
        }
        if let Err(error) = self.member.apply_demands(self.now) {
            return self.end(Err(error));
        }
        self.watch_audience();
        if !matches!(self.role, Role::Bridge(_)) {
            self.takeovers
                .watch(&mut self.member, self.speaker, self.now);
        }
        if self.now >= self.next_tick {
            self.detect_sleep(self.now);
            self.next_tick = self.now + SECOND;
            self.tick();
            self.leave_after_own_music();
            self.leave_when_added();
            self.check_replace();
        }
        let node = self.member.engine.node();
        if matches!(self.phase, Phase::StationEnded) && node.term().is_none() && !node.is_relieved()
        {
            self.leave();
        }
        if self.role.sends() && !self.outlasts_its_music() && self.sources.is_empty() {
            self.end(Ok(()));
        }
        let expired = |timeout: &Duration| self.now >= self.started + *timeout;
        if let Some(timeout) = self.timeout().filter(expired) {
            let network = &self.member.network;
            self.end(Err(AppError::NoStation {
                timeout,
                group: network.group,
                interface: network.interface.clone(),
            }));
        }
    }

    fn tick(&mut self) {
        self.member.tick();
        match &mut self.role {
            Role::Bridge(side) => side.tick(&mut self.member, self.now),
            _ => {
                self.with_reporter(Reporter::handle_tick);
                self.watch_copying();
            }
        }
        self.keep_device_open();
        self.member.emit(MemberOutput::Tick);
    }

    fn with_reporter(&mut self, report: impl FnOnce(&mut Reporter, &mut reporter::Context<'_>)) {
        let mut cx = reporter::Context {
            member: &mut self.member,
            role: &self.role,
            sources: &self.sources,
            speaker: self.speaker,
            now: self.now,
        };
        report(&mut self.reporter, &mut cx);
    }

    fn song_cache_timeout(&self) -> Option<Instant> {
        self.member.song_cache.as_ref()?.poll_timeout()
    }

    /// The listener's `--timeout`, as long as it applies.
    fn timeout(&self) -> Option<Duration> {
        match self.role {
            Role::Listen { timeout, .. } if !self.has_heard && !self.is_off() => timeout,
            _ => None,
        }
    }

    /// Whether this is a room that was turned off, and so waits for no station.
    fn is_off(&self) -> bool {
        matches!(self.role, Role::Listen { .. }) && !self.member.engine.plays()
    }
}
