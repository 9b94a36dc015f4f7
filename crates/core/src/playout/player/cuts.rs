//! The player's part in a command: it takes back the frames that the leader has hushed or replaced, and decides them again.
//!
//! The replacements are missing like any other frames, so they come from the node's own copy or as repairs. They are overdue from the
//! start, and the player therefore waits for each until the sound device needs it.

use super::heartbeat::MAX_LEAD;
use super::*;
use crate::playout::probation::Head;
use crate::playout::store::{CAPACITY, Via};
use lanradio_wire::command::Hush;
use lanradio_wire::cut::Cut;
use lanradio_wire::media::Flags;

/// The part of a room's notice that is left for late wake-ups and for one repeated request.
const NOTICE_MARGIN: Duration = Duration::from_millis(30);
/// The share of repairs that the notice leaves time for.
const REPAIRS_IN_TIME: f64 = 0.9;

/// The latest cut, and what deciding again needs.
#[derive(Debug, Default)]
pub(super) struct Cuts {
    /// The term in which the cut was announced. Another leader may not know it.
    term: Option<ShortTerm>,
    latest: Cut,
    /// A packet has named the next cut, so any missing frame may belong to its backlog.
    is_outrun: bool,
    /// The frames before this one were counted before the player went back.
    counted_until: FrameIndex,
    /// How long after its play time a frame still reaches the sound device.
    slack: Duration,
}

impl Cuts {
    /// Notes the cut that a packet of the stream names.
    pub(super) fn handle_packet(&mut self, head: &Head) {
        self.is_outrun = self.term == Some(head.term) && self.latest.is_followed_by(head.cut);
    }

    /// Whether a cut has replaced this packet. A solo node hears no leader, so its frames are the best that there are.
    pub(super) fn replaces(&self, head: &Head) -> bool {
        self.term == Some(head.term)
            && !head.flags.has(Flags::SOLO)
            && self.latest.replaces(head.cut, head.index)
    }

    /// Whether a packet may be late because of a cut.
    pub(super) fn may_be_overdue(&self, head: &Head) -> bool {
        self.term == Some(head.term) && self.latest.may_be_overdue(head.cut, head.index)
    }

    /// Whether a frame was overdue when the cut was made.
    pub(super) fn is_backlog(&self, index: FrameIndex) -> bool {
        self.latest.backlog().contains(&index)
    }

    /// How long after its play time a missing frame is waited for.
    pub(super) fn grace(&self, index: FrameIndex) -> Duration {
        if self.is_outrun || self.is_backlog(index) {
            self.slack
        } else {
            Duration::ZERO
        }
    }

    /// The longest [grace](Cuts::grace).
    pub(super) fn slack(&self) -> Duration {
        self.slack
    }

    /// Whether a frame has been decided before.
    pub(super) fn is_counted(&self, index: FrameIndex) -> bool {
        index < self.counted_until
    }

    /// Forgets the frame indices, because they will be used again.
    pub(super) fn forget(&mut self) {
        *self = Cuts {
            slack: self.slack,
            ..Cuts::default()
        };
    }
}

impl Player {
    /// Mutes some frames, and drops those that a cut has replaced, because a user has asked to hear something else.
    pub fn handle_hush(&mut self, hush: &Hush, now: Instant) {
        self.tick(now);
        let hushed = hush.from..hush.until;
        if std::mem::replace(&mut self.hushed, hushed.clone()) != hushed {
            // The sound fades out in the first hushed frame, and the output can do that by itself.
            self.go_back(hushed.start.plus(1)..hushed.end.plus(1), |_, _| true);
        }
        if hush.cut.number > self.cuts.latest.number {
            self.take_cut(hush.term.short(), hush.cut);
        }
    }

    /// Handles the cut that a heartbeat of this `term` names, along with its `next` frame.
    pub(super) fn handle_announced_cut(&mut self, term: ShortTerm, cut: Cut, next: FrameIndex) {
        if self.cuts.term != Some(term) || cut.is_newer(next, self.cuts.latest) {
            self.take_cut(term, cut);
        }
    }

    /// Sets how long after its play time a frame still reaches the sound device.
    pub fn handle_output_slack(&mut self, slack: Duration) {
        self.cuts.slack = slack;
    }

    /// The notice that this room needs of a cut: the time from the leader's decision until the station plays the first changed frame.
    ///
    /// The news has to arrive, the frame has to be requested, and the sound device has to get it. A room that plays ahead of the station
    /// has that much less time.
    pub fn notice(&self) -> Option<Duration> {
        let delay = self.clock.longest_delay(self.now)?;
        let repair = self.statistics.repair_latency.quantile(REPAIRS_IN_TIME);
        let needed = delay + repair.unwrap_or(2 * delay) + NOTICE_MARGIN;
        Some((self.station_buffer? + needed).saturating_sub(self.wait() + self.cuts.slack))
    }

    fn take_cut(&mut self, term: ShortTerm, cut: Cut) {
        self.cuts.term = Some(term);
        let before = std::mem::replace(&mut self.cuts.latest, cut);
        if cut.number <= before.number {
            return;
        }
        self.cuts.is_outrun = false;
        // The overdue frames of a new run are on their way, and must not be requested as if the stream had failed.
        self.streamed_at = self.streamed_at.max(self.now);
        // An heir may have covered beyond the backlog, from the plan before the cut.
        for index in (cut.at.0..cut.until.0 + MAX_LEAD).map(FrameIndex) {
            let info = self.frames.info(index);
            if info.is_some_and(|info| cut.replaces(info.cut, index)) {
                self.save_if_queued(index);
                self.frames.remove(index);
            }
        }
        let decided = cut.at..cut.until.min(self.next().unwrap_or_default());
        self.go_back(decided, |frames, index| !frames.contains(index));
    }

    /// Returns to the first of these frames that `has_changed`, and that the output can still take back.
    fn go_back(
        &mut self,
        frames: Range<FrameIndex>,
        has_changed: impl Fn(&ReceivedFrames, FrameIndex) -> bool,
    ) {
        let (Phase::Playing { next }, true) = (self.phase, self.config.batches) else {
            return;
        };
        let is_in_time = |index| {
            self.play_time(index)
                .is_some_and(|at| at + self.cuts.slack > self.now)
        };
        let from = frames.start.max(next.minus(CAPACITY as u64));
        let mut frames = (from.0..frames.end.min(next.plus(1)).0).map(FrameIndex);
        let Some(first) =
            frames.find(|index| has_changed(&self.frames, *index) && is_in_time(*index))
        else {
            return;
        };
        self.queue.push(Decision::TakeBack { first });
        self.prime_decoder(first.minus(PREROLL), first);
        self.cuts.counted_until = self.cuts.counted_until.max(next);
        self.hole = 0;
        self.phase = Phase::Playing { next: first };
    }

    /// Plays or conceals a frame that was counted when it was first decided.
    pub(super) fn decide_again(&mut self, index: FrameIndex) {
        self.announce_track(index);
        if self.frames.contains(index) {
            self.queue.push(Decision::Play { index });
            self.hole = 0;
        } else {
            self.queue.push_concealed(index, self.hole);
            self.hole += 1;
            if self.missing.iter().all(|(missed, _)| *missed != index) {
                self.statistics.recount_as_lost(Via::Stream);
            }
        }
        self.phase = Phase::Playing {
            next: index.plus(1),
        };
    }
}
