//! Status reports, sent once a second to other nodes, scripts and the terminal.

use std::time::Duration;

use super::{Participant, Phase, Role};
use crate::console::{Kind, Status, title_of};
use crate::monitor::health_details::clock;
use crate::monitor::listener_health::{audience, silenced, trouble};
use crate::monitor::stats::StatsState;
use crate::monitor::status::Unavailable;
use crate::notice::{Notice, Stats};
use crate::output::device::feed::InStep;
use crate::station::member::Member;
use lanradio_core::playout::Statistics;
use lanradio_core::playout::player::Player;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::FRAME;
use lanradio_wire::report::Report;

/// How often a node that is waiting to leave reminds the user why.
const REMIND_EVERY: Duration = Duration::from_secs(10);
/// With a shorter buffer, a takeover may be audible.
const SAFE_BUFFER: Duration = Duration::from_millis(100);

/// What has been reported so far.
#[derive(Debug, Default)]
pub(super) struct Reported {
    pub(super) song_copied: bool,
    all_copied: bool,
    short_buffer: bool,
    paused: bool,
    pub(super) unavailable: Unavailable,
    /// The user has been warned of those songs. A resumed queue begins with unavailable songs, and without a warning.
    has_warned_of_unavailable: bool,
    pub(super) waiting_hints: u8,
    /// How long a sender has played to nobody. The count stops at the hint about that.
    pub(super) unheard_s: u8,
    /// The title of the song that a listener hears.
    pub(super) title: String,
    /// The title shown for the RTP stream of another program.
    pub(super) foreign_title: String,
    /// The final counters are due once the player is flushed.
    pub(super) final_stats_due: bool,
}

impl Reported {
    /// Creates the state, and warns if `max_buffer` is too short for an inaudible takeover.
    pub(super) fn new(max_buffer: Option<Duration>, member: &mut Member) -> Reported {
        let short_buffer = max_buffer.is_some_and(|buffer| buffer < SAFE_BUFFER);
        if short_buffer {
            member.warn(
                "with a buffer below 100ms, you may hear a short gap when the sender drops out and another computer takes over",
            );
        }
        Reported {
            short_buffer,
            ..Reported::default()
        }
    }
}

impl Participant {
    /// Passes the status line to `show`, if there is one.
    pub(crate) fn show_status(&self, show: impl FnOnce(&Status<'_>)) {
        match self.role {
            Role::Bridge(_) => {}
            // The line would be in the way of the shell's prompt after a second Ctrl-C.
            _ if self.member.engine.node().is_leaving() => {}
            _ if self.is_off() => {}
            _ if self.role.sends() => self.show_sending(show),
            _ if self.member.engine.selector().foreign().is_on_air() => self.show_foreign(show),
            _ => self.show_listening(show),
        }
    }

    pub(super) fn report_every_second(&mut self) {
        self.report_to_leader();
        self.check_adapted_buffer();
        self.report_waiting();
        self.report_unheard();
        self.report_pause();
        self.report_unavailable();
        self.report_stats();
        self.report_all_copied();
        self.remind_of_leaving();
    }

    /// A listener that has tuned in reports at once, so that the leader need not wait a second to count it.
    pub(super) fn report_when_tuned_in(&mut self) {
        let player = self.member.engine.selector().player();
        let station = player.map(|player| player.station());
        if std::mem::replace(&mut self.tuned_to, station) != station && station.is_some() {
            self.report_to_leader();
        }
    }

    fn report_to_leader(&mut self) {
        let statistics = self.statistics();
        if self.is_waking {
            self.recent.restart(&statistics, self.now);
            let player = self.member.engine.selector().player();
            self.is_waking = player.is_some_and(Player::is_waking);
        }
        let mut lately = self.recent.update(&statistics, self.now);
        if self.speaker.is_some_and(|speaker| speaker.is_silent) {
            lately = silenced(lately);
        }
        let player = self.member.engine.selector().player();
        let jitter_us = player.map_or(0, |player| player.jitter_us());
        let buffer = if self.role.sends() {
            Some(self.buffer())
        } else {
            player.map(|player| player.buffer())
        };
        let report = Report {
            listens: self.speaker.is_some(),
            jitter_us: u32::try_from(jitter_us).unwrap_or(u32::MAX),
            buffer_ms: buffer.map_or(0, |buffer| buffer.as_millis() as u32),
            replica_percent: self.member.replica_percent(),
            timing: player.and(self.in_step()).map(InStep::timing),
            ..statistics.report(lately)
        };
        let engine = &mut self.member.engine;
        engine.set_report(report);
        engine.set_cuts(u32::try_from(statistics.cuts).unwrap_or(u32::MAX));
    }

    fn report_unavailable(&mut self) {
        let node = self.member.engine.node();
        if node.followed_term().is_some() && !node.plan().has_whole_queue() {
            return;
        }
        let now = Unavailable::of(node);
        let before = std::mem::replace(&mut self.reported.unavailable, now);
        let is_on_air = node.followed_term().is_some();
        let has_warned = self.reported.has_warned_of_unavailable;
        self.reported.has_warned_of_unavailable =
            now.songs > 0 && (has_warned || is_on_air && before.songs == 0);
        if before != now && is_on_air {
            // The source has warned of its own files.
            let is_own = now.songs == now.file_missing && self.sources.music.has_missing_files();
            let is_known = match now.songs {
                0 => has_warned,
                _ => before.songs > 0 || is_own,
            };
            self.member.notify(Notice::Unavailable { now, is_known });
        }
    }

    fn check_adapted_buffer(&mut self) {
        let selector = self.member.engine.selector();
        let buffer = selector
            .player()
            .filter(|_| selector.adapts())
            .map(|player| player.buffer());
        if let Some(buffer) = buffer.filter(|buffer| *buffer < SAFE_BUFFER)
            && !std::mem::replace(&mut self.reported.short_buffer, true)
        {
            self.member.warn(format!(
                "the buffer is down to {} ms: below 100ms, you may hear a short gap during a takeover (--min-buffer \
                 100ms prevents that)",
                buffer.as_millis()
            ));
        }
    }

    pub(super) fn report_stats(&mut self) {
        let selector = self.member.engine.selector();
        let node = self.member.engine.node();
        let player = selector.player();
        let foreign = selector.foreign();
        let jitter_us = player.map_or(0, |player| player.jitter_us());
        let heard = match player {
            _ if self.role.sends() => Some((self.buffer(), jitter_us, node.followed_term())),
            Some(player) => Some((player.buffer(), jitter_us, player.term())),
            None => foreign
                .is_on_air()
                .then(|| (foreign.buffer(), foreign.jitter_us(), None)),
        };
        let in_step = self.in_step();
        let state = heard.map_or_else(StatsState::default, |(buffer, jitter_us, term)| {
            StatsState {
                buffer_ms: buffer.as_millis() as u64,
                jitter_ms: jitter_us as f64 / 1000.0,
                drift_ppm: in_step.map(|in_step| in_step.drift_ppm),
                sync_us: in_step.map(|in_step| in_step.error_us),
                term,
            }
        });
        self.member.notify(Notice::Stats(Box::new(Stats {
            statistics: self.statistics(),
            state,
            sending: self
                .role
                .sends()
                .then(|| (node.frames_sent(), node.skipped())),
        })));
    }

    /// The counters since the start, including the loudspeaker's.
    fn statistics(&self) -> Statistics {
        let mut statistics = self.member.statistics();
        statistics.underruns += self.speaker.map_or(0, |speaker| speaker.underruns);
        statistics.cuts += self.speaker.map_or(0, |speaker| speaker.cuts);
        statistics
    }

    /// How late this room plays: the error of its output, and what its buffer adds to that.
    fn in_step(&self) -> Option<InStep> {
        let mut in_step = self.speaker?.in_step?;
        let player = self.member.engine.selector().player();
        in_step.error_us += player
            .filter(|player| !player.is_off_air())
            .map_or(0, Player::offset_us) as f64;
        Some(in_step)
    }

    fn report_pause(&mut self) {
        let node = self.member.engine.node();
        let is_on_air = node.followed_term().is_some();
        let paused = is_on_air && node.plan().queue().is_paused();
        if std::mem::replace(&mut self.reported.paused, paused) != paused && is_on_air {
            self.member.notify(Notice::Paused(paused));
        }
    }

    fn report_all_copied(&mut self) {
        let songs = self.sources.music.playable();
        let reported = &self.reported;
        if songs > 1
            && reported.song_copied
            && !reported.all_copied
            && self.still_to_copy().is_none()
        {
            self.reported.all_copied = true;
            self.member.note(format!("all {songs} songs are copied"));
        }
    }

    fn remind_of_leaving(&mut self) {
        if let Phase::Leaving { reminded_at, .. } = &mut self.phase
            && self.now.since(*reminded_at) >= REMIND_EVERY
            && self.member.engine.node().is_leaving()
        {
            *reminded_at = self.now;
            let reason = self.still_to_copy();
            let reason = reason
                .as_deref()
                .unwrap_or("the other computers are not ready yet");
            self.member
                .note(format!("{reason}; press Ctrl-C again to leave now"));
        }
    }

    /// Describes the music that would be lost if this node left now, if any.
    pub(super) fn still_to_copy(&self) -> Option<String> {
        if self.sources.music.is_open() {
            return Some("not all songs have been copied yet".into());
        }
        let music = self.member.engine.node().unsafe_music(&self.member.library);
        (!music.is_zero()).then(|| format!("{} of music has not been copied yet", clock(music)))
    }

    fn show_sending(&self, show: impl FnOnce(&Status<'_>)) {
        let node = self.member.engine.node();
        let Some(playing) = node.playing() else {
            return;
        };
        show(&Status {
            title: &self.mark_pause(&sanitize(&title_of(&playing.title, &playing.artist))),
            position: playing.position,
            length: playing.duration,
            leader: &sanitize(node.leader_name()),
            next: node.next_title().unwrap_or_default(),
            trouble: trouble(&node.report(), self.member.network.is_wireless),
            audience: audience(node),
            kind: Kind::Send {
                sent: node.frames_sent(),
                ahead: FRAME * node.ready_ahead(&self.member.library) as u32,
                encoded: !self.sources.music.is_open(),
                sync_us: self.in_step().map(|in_step| in_step.error_us),
            },
        });
    }

    fn show_listening(&self, show: impl FnOnce(&Status<'_>)) {
        let engine = &self.member.engine;
        let player = engine
            .selector()
            .player()
            .filter(|player| !player.is_off_air());
        let Some((player, position)) = player.and_then(|player| Some((player, player.position()?)))
        else {
            return;
        };
        let plan = engine.node().plan();
        let heard = plan.on_air_at(position);
        let length = match heard.and_then(|(on_air, _)| plan.queue().get(on_air.song()?)) {
            Some(listed) => listed.expected_frames(),
            None => player.track().and_then(|track| track.frames),
        };
        let position = heard.map(|(_, frames)| FRAME * frames as u32);
        show(&Status {
            title: &self.mark_pause(&self.reported.title),
            position: position.or(player.track_position()).unwrap_or_default(),
            length: length.map(|frames| FRAME * frames as u32),
            leader: &sanitize(player.leader_name()),
            next: engine.node().next_title().unwrap_or_default(),
            trouble: trouble(&engine.node().report(), self.member.network.is_wireless),
            audience: audience(engine.node()),
            kind: Kind::Listen {
                held: FRAME * player.buffered_frames() as u32,
                buffer: player.buffer(),
                adapts: engine.selector().adapts(),
                sync_us: self.in_step().map(|in_step| in_step.error_us),
                statistics: &engine.statistics(),
            },
        });
    }

    fn show_foreign(&self, show: impl FnOnce(&Status<'_>)) {
        let engine = &self.member.engine;
        let foreign = engine.selector().foreign();
        show(&Status {
            title: &self.reported.foreign_title,
            position: FRAME.saturating_mul(foreign.frames() as u32),
            length: None,
            leader: "",
            next: "",
            trouble: trouble(&engine.node().report(), self.member.network.is_wireless),
            audience: None,
            kind: Kind::Listen {
                held: foreign.held(),
                buffer: foreign.buffer(),
                adapts: engine.selector().adapts(),
                sync_us: None,
                statistics: &engine.statistics(),
            },
        });
    }

    /// The title for the status line, marked if paused. [`Status`] is released API, so it cannot gain a field for the pause.
    fn mark_pause(&self, title: &str) -> String {
        if self.reported.paused && !self.member.engine.node().plan().timeline.is_live() {
            format!("paused: {title}")
        } else {
            title.into()
        }
    }
}
