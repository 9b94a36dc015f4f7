//! Status reports, sent once a second to the leader, to scripts and to the user.

use std::time::Duration;

use super::{Role, Sources};
use crate::features::station::member::Member;
use crate::output::device::feed::InStep;
use crate::output::speaker::SpeakerState;
use crate::reporting::monitor::listener_health::silenced;
use crate::reporting::monitor::stats::StatsState;
use crate::reporting::monitor::status::Unavailable;
use crate::reporting::notice::{Notice, Stats};
use lanradio_core::playout::Statistics;
use lanradio_core::playout::need::{Peak, USUAL_LATENCY, advised_ms};
use lanradio_core::playout::player::Player;
use lanradio_core::playout::recent::Recent;
use lanradio_wire::StationId;
use lanradio_wire::report::Report;
use lanradio_wire::time::Instant;

/// With a shorter buffer, a takeover may be audible.
const SAFE_BUFFER: Duration = Duration::from_millis(100);

/// Reports a node's health and the changes of its station. It remembers what it has reported, so that it reports each change once.
#[derive(Default)]
pub(super) struct Reporter {
    /// The station that was last sent a report.
    tuned_to: Option<StationId>,
    /// The counters of the last ten seconds.
    recent: Recent,
    /// The counters may have grown because of sleep since the last report.
    is_waking: bool,
    /// The loudspeaker's underruns at the last report.
    underruns: Option<u64>,
    /// The buffers with which the sound device had a shortened period, and ran empty.
    failed_buffers: Peak,
    song_copied: bool,
    all_copied: bool,
    short_buffer: bool,
    paused: bool,
    unavailable: Unavailable,
    /// The user has been warned of those songs. A resumed queue begins with unavailable songs, and without a warning.
    has_warned_of_unavailable: bool,
}

/// The node that a [`Reporter`] reports on.
pub(super) struct Context<'a> {
    pub(super) member: &'a mut Member,
    pub(super) role: &'a Role,
    pub(super) sources: &'a Sources,
    pub(super) speaker: Option<SpeakerState>,
    pub(super) now: Instant,
}

impl Reporter {
    /// Creates a reporter, and warns if `max_buffer` is too short for an inaudible takeover.
    pub(super) fn new(max_buffer: Option<Duration>, member: &mut Member) -> Reporter {
        let short_buffer = max_buffer.is_some_and(|buffer| buffer < SAFE_BUFFER);
        if short_buffer {
            member.warn(
                "with a buffer below 100ms, you may hear a short gap when the sender drops out and another computer takes over",
            );
        }
        Reporter {
            short_buffer,
            ..Reporter::default()
        }
    }

    /// Sends the periodic reports. Call it once a second.
    pub(super) fn handle_tick(&mut self, cx: &mut Context<'_>) {
        self.report_to_leader(cx);
        self.check_adapted_buffer(cx);
        self.report_pause(cx);
        self.report_unavailable(cx);
        report_stats(cx);
        self.report_all_copied(cx);
    }

    /// Keeps the frames that a sleeping computer has missed out of its recent losses.
    pub(super) fn handle_wake(&mut self, member: &Member) {
        self.is_waking = member.engine.selector().player().is_some();
    }

    /// Records that other nodes hold one of this node's songs. Returns true for the first such song.
    pub(super) fn handle_song_copied(&mut self) -> bool {
        !std::mem::replace(&mut self.song_copied, true)
    }

    /// Whether the last report found songs that cannot play.
    pub(super) fn has_unavailable_songs(&self) -> bool {
        self.unavailable.songs > 0
    }

    /// A listener that has tuned in reports at once, so that the leader need not wait a second to count it.
    pub(super) fn report_when_tuned_in(&mut self, cx: &mut Context<'_>) {
        let player = cx.member.engine.selector().player();
        let station = player.map(|player| player.station());
        if std::mem::replace(&mut self.tuned_to, station) != station && station.is_some() {
            self.report_to_leader(cx);
        }
    }

    fn report_to_leader(&mut self, cx: &mut Context<'_>) {
        let statistics = cx.statistics();
        if self.is_waking {
            self.recent.restart(&statistics, cx.now);
            let player = cx.member.engine.selector().player();
            self.is_waking = player.is_some_and(Player::is_waking);
        }
        let mut lately = self.recent.update(&statistics, cx.now);
        if cx.speaker.is_some_and(|speaker| speaker.is_silent) {
            lately = silenced(lately);
        }
        let player = cx.member.engine.selector().player();
        let jitter_us = player.map_or(0, |player| player.jitter_us());
        let buffer = if cx.role.sends() {
            Some(cx.member.buffer())
        } else {
            player.map(|player| player.buffer())
        };
        let report = Report {
            listens: cx.speaker.is_some(),
            jitter_us: u32::try_from(jitter_us).unwrap_or(u32::MAX),
            buffer_ms: buffer.map_or(0, |buffer| buffer.as_millis() as u32),
            replica_percent: cx.member.replica_percent(),
            timing: player
                .and(in_step(cx.member, cx.speaker))
                .map(InStep::timing),
            cuts: u32::try_from(statistics.cuts).unwrap_or(u32::MAX),
            needed_buffer_ms: self.needed_buffer_ms(cx),
            ..statistics.report(lately)
        };
        cx.member.engine.set_report(report);
    }

    /// The buffer that this room advises. An underrun does not show how much more time the device needs, so it doubles the buffer.
    fn needed_buffer_ms(&mut self, cx: &Context<'_>) -> Option<u32> {
        let underruns = cx.speaker?.underruns;
        let before = self.underruns.replace(underruns);
        let player = cx.member.engine.selector().player()?;
        let budget = player.device_budget();
        if before.is_some_and(|before| before < underruns)
            && budget.is_some_and(|budget| budget < USUAL_LATENCY)
        {
            self.failed_buffers.record(player.buffer(), cx.now);
        }
        let failed = self.failed_buffers.get(cx.now).unwrap_or_default();
        let needed = player.needed_buffer(cx.now)?.max(2 * failed);
        Some(u32::try_from(advised_ms(needed)).unwrap_or(u32::MAX))
    }

    fn report_unavailable(&mut self, cx: &mut Context<'_>) {
        let node = cx.member.engine.node();
        if node.followed_term().is_some() && !node.plan().has_whole_queue() {
            return;
        }
        let now = Unavailable::of(node);
        let before = std::mem::replace(&mut self.unavailable, now);
        let is_on_air = node.followed_term().is_some();
        let has_warned = self.has_warned_of_unavailable;
        self.has_warned_of_unavailable =
            now.songs > 0 && (has_warned || is_on_air && before.songs == 0);
        if before != now && is_on_air {
            // The source has warned of its own files.
            let is_own = now.songs == now.file_missing && cx.sources.music.has_missing_files();
            let is_known = match now.songs {
                0 => has_warned,
                _ => before.songs > 0 || is_own,
            };
            cx.member.notify(Notice::Unavailable { now, is_known });
        }
    }

    fn check_adapted_buffer(&mut self, cx: &mut Context<'_>) {
        let selector = cx.member.engine.selector();
        let buffer = selector
            .player()
            .filter(|_| selector.adapts())
            .map(|player| player.buffer());
        if let Some(buffer) = buffer.filter(|buffer| *buffer < SAFE_BUFFER)
            && !std::mem::replace(&mut self.short_buffer, true)
        {
            cx.member.warn(format!(
                "the buffer is down to {} ms: below 100ms, you may hear a short gap during a takeover (--min-buffer \
                 100ms prevents that)",
                buffer.as_millis()
            ));
        }
    }

    fn report_pause(&mut self, cx: &mut Context<'_>) {
        let node = cx.member.engine.node();
        let is_on_air = node.followed_term().is_some();
        let paused = is_on_air && node.plan().queue().is_paused();
        if std::mem::replace(&mut self.paused, paused) != paused && is_on_air {
            cx.member.notify(Notice::Paused(paused));
        }
    }

    fn report_all_copied(&mut self, cx: &mut Context<'_>) {
        let songs = cx.sources.music.playable();
        if songs > 1 && self.song_copied && !self.all_copied && cx.sources.is_copied(cx.member) {
            self.all_copied = true;
            cx.member.note(format!("all {songs} songs are copied"));
        }
    }
}

impl Context<'_> {
    /// The counters since the start, including the loudspeaker's.
    fn statistics(&self) -> Statistics {
        let mut statistics = self.member.statistics();
        statistics.underruns += self.speaker.map_or(0, |speaker| speaker.underruns);
        statistics.cuts += self.speaker.map_or(0, |speaker| speaker.cuts);
        statistics
    }
}

/// Reports the counters as a `stats` event.
pub(super) fn report_stats(cx: &mut Context<'_>) {
    let selector = cx.member.engine.selector();
    let node = cx.member.engine.node();
    let player = selector.player();
    let foreign = selector.foreign();
    let jitter_us = player.map_or(0, |player| player.jitter_us());
    let heard = match player {
        _ if cx.role.sends() => Some((cx.member.buffer(), jitter_us, node.followed_term())),
        Some(player) => Some((player.buffer(), jitter_us, player.term())),
        None => foreign
            .is_on_air()
            .then(|| (foreign.buffer(), foreign.jitter_us(), None)),
    };
    let in_step = in_step(cx.member, cx.speaker);
    let state = heard.map_or_else(StatsState::default, |(buffer, jitter_us, term)| {
        StatsState {
            buffer_ms: buffer.as_millis() as u64,
            jitter_ms: jitter_us as f64 / 1000.0,
            drift_ppm: in_step.map(|in_step| in_step.drift_ppm),
            sync_us: in_step.map(|in_step| in_step.error_us),
            term,
        }
    });
    cx.member.notify(Notice::Stats(Box::new(Stats {
        statistics: cx.statistics(),
        state,
        sending: cx
            .role
            .sends()
            .then(|| (node.frames_sent(), node.skipped())),
    })));
}

/// How late this room plays: the error of its output, and what its buffer adds to that.
pub(super) fn in_step(member: &Member, speaker: Option<SpeakerState>) -> Option<InStep> {
    let mut in_step = speaker?.in_step?;
    let player = member.engine.selector().player();
    in_step.error_us += player
        .filter(|player| !player.is_off_air())
        .map_or(0, Player::offset_us) as f64;
    Some(in_step)
}
