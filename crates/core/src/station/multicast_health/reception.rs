//! Detection of outages in a follower's multicast reception.
//!
//! Silence alone proves nothing, because the leader may have died. It starts a short *trial* subscription, which costs little and loses no
//! frame. *Misses* are the evidence: frames that the group skipped, and whatever arrives by unicast while the group is silent. Bursts thus
//! count like loss. Too many misses start an *outage*, which ends only after a long spell with few of them.

use std::time::Duration;

use super::{Expected, Heard};
use lanradio_wire::FrameIndex;
use lanradio_wire::time::Instant;

/// A gap in the frames that starts a trial. It is longer than a heartbeat interval, so it needs no wake-up while all is well.
const FRAMES_SILENT: Duration = Duration::from_millis(120);
/// A gap in the heartbeats that starts a trial: three in a row are missing.
const HEARTBEATS_SILENT: Duration = Duration::from_millis(350);
/// How long a trial lasts after its last cause.
const TRIAL: Duration = Duration::from_secs(1);
/// Misses fill a leaky bucket, which drains one in this time. That equals a loss of 5 % of the frames.
const MISS_LASTS: Duration = Duration::from_millis(400);
/// More misses than this in the bucket are an outage.
const BAD_MISSES: u32 = 12;
/// Multicast counts as good with at most this many misses in the bucket. A loss of 2 % rarely exceeds it.
const GOOD_MISSES: u32 = 3;
/// The most misses that one packet proves. After a long gap, unicast may have been down too.
const MAX_MISSES: u32 = 5;
/// A unicast frame counts as a miss if no frame has arrived on the group for this long.
const FRAME_LATE: Duration = Duration::from_millis(50);
/// The corresponding limit for a heartbeat, which counts as [`MAX_MISSES`] misses.
const HEARTBEAT_LATE: Duration = Duration::from_millis(240);
/// How long multicast must be good before an outage ends. It doubles with each relapse.
const HOLD: Duration = Duration::from_secs(10);
/// The longest hold. An outage within this time of the last one is a relapse.
const MAX_HOLD: Duration = Duration::from_secs(300);
/// A leader whose last heartbeat is older than this may be gone.
const ALIVE_FOR: Duration = Duration::from_secs(1);

/// The state of a follower's multicast reception.
#[derive(Debug, Default)]
pub(super) struct Reception {
    frames: Stream,
    heartbeats: Stream,
    must_poll: bool,
    newest: Option<FrameIndex>,
    /// When the last heartbeat arrived, by multicast or unicast.
    leader_heard_at: Option<Instant>,
    /// The bucket of misses, as the time at which it is empty.
    empty_at: Instant,
    trial_until: Instant,
    outage: Option<Outage>,
    /// When the last outage ended, and its hold.
    recovered: Option<(Instant, Duration)>,
}

/// One kind of packet on the group.
#[derive(Debug, Default)]
struct Stream {
    expected_since: Option<Instant>,
    heard_at: Instant,
}

#[derive(Debug)]
struct Outage {
    since: Instant,
    good_since: Instant,
    hold: Duration,
}

impl Reception {
    pub(super) fn set_expected(&mut self, expected: Expected, now: Instant) {
        self.must_poll = expected.must_poll;
        self.frames.expect(expected.frames, now);
        self.heartbeats.expect(expected.heartbeats.is_some(), now);
    }

    /// Restarts the silence timers. The silence so far is no evidence, because the station has changed or this node has stalled.
    pub(super) fn restart(&mut self) {
        self.frames.expected_since = None;
        self.heartbeats.expected_since = None;
        self.newest = None;
    }

    pub(super) fn handle_heard(&mut self, heard: Heard, at: Instant) {
        let misses = match heard {
            Heard::Frame(index) => {
                self.frames.heard_at = self.frames.heard_at.max(at);
                let skipped = self.newest.map_or(0, |newest| index.since(newest.plus(1)));
                // An index far below the newest comes from a leader that is behind, so counting restarts there.
                self.newest = self
                    .newest
                    .filter(|newest| newest.since(index) < 50)
                    .max(Some(index));
                skipped.min(MAX_MISSES.into()) as u32
            }
            Heard::UnicastFrame => self.frames.is_silent(FRAME_LATE, at).into(),
            Heard::Heartbeat | Heard::UnicastHeartbeat => {
                self.leader_heard_at = self.leader_heard_at.max(Some(at));
                if heard == Heard::Heartbeat {
                    self.heartbeats.heard_at = self.heartbeats.heard_at.max(at);
                }
                let is_late = |stream: &Stream| stream.is_silent(HEARTBEAT_LATE, at);
                let is_miss = self.must_poll && is_late(&self.frames) || is_late(&self.heartbeats);
                if is_miss { MAX_MISSES } else { 0 }
            }
        };
        if misses == 0 {
            return;
        }
        if !matches!(heard, Heard::Frame(_)) {
            self.start_trial(at);
        }
        let empty_at = self.empty_at.max(at) + MISS_LASTS * misses;
        self.empty_at = empty_at.min(at + MISS_LASTS * (BAD_MISSES + 1));
        if self.exceeds(BAD_MISSES, at) {
            self.begin_outage(at);
        } else if self.exceeds(GOOD_MISSES, at)
            && let Some(outage) = &mut self.outage
        {
            outage.good_since = outage.good_since.max(at);
        }
    }

    /// Handles a frame that could not be played. If multicast has been losing frames, an outage begins, because the shared repair budget is
    /// evidently not enough.
    pub(super) fn handle_gap(&mut self, now: Instant) {
        if self.exceeds(GOOD_MISSES, now) && !self.is_silent(now) {
            self.begin_outage(now);
        }
    }

    pub(super) fn start_trial(&mut self, now: Instant) {
        self.trial_until = self.trial_until.max(now + TRIAL);
    }

    /// Starts a trial or ends the outage, if that is due.
    pub(super) fn handle_timeout(&mut self, now: Instant) {
        let is_silent = self.is_silent(now);
        if is_silent {
            self.start_trial(now);
        }
        let Some(outage) = &mut self.outage else {
            return;
        };
        if is_silent || self.heartbeats.expected_since.is_none() {
            outage.good_since = now;
        } else if now >= outage.good_since + outage.hold {
            self.recovered = Some((now, outage.hold));
            self.outage = None;
        }
    }

    /// When the group counts as silent, unless something arrives before.
    pub(super) fn silent_at(&self) -> Option<Instant> {
        // A node that has just joined needs many repairs, so it should not wait long for a budget of its own.
        let has_begun = self.frames.expected_since <= Some(self.frames.heard_at);
        let frames = self
            .frames
            .silent_at(if has_begun { FRAMES_SILENT } else { FRAME_LATE });
        frames
            .into_iter()
            .chain(self.heartbeats.silent_at(HEARTBEATS_SILENT))
            .min()
    }

    pub(super) fn is_silent(&self, now: Instant) -> bool {
        self.silent_at().is_some_and(|at| now >= at)
    }

    pub(super) fn wants_unicast(&self, now: Instant) -> bool {
        self.outage.is_some() || now < self.trial_until
    }

    pub(super) fn outage_since(&self) -> Option<Instant> {
        self.outage.as_ref().map(|outage| outage.since)
    }

    /// Whether the leader is alive although its stream does not arrive on the group.
    pub(super) fn lacks_stream(&self, now: Instant) -> bool {
        let stream = match self.frames.expected_since {
            Some(_) => &self.frames,
            None => &self.heartbeats,
        };
        let is_alive = |at: Instant| at >= stream.heard_at + HEARTBEAT_LATE && now < at + ALIVE_FOR;
        self.outage.is_some() && self.leader_heard_at.is_some_and(is_alive)
    }

    /// When the last frame arrived on the group, while more are expected.
    pub(super) fn last_frame_at(&self) -> Option<Instant> {
        self.frames.expected_since.map(|_| self.frames.heard_at)
    }

    fn exceeds(&self, misses: u32, now: Instant) -> bool {
        self.empty_at > now + MISS_LASTS * misses
    }

    fn begin_outage(&mut self, now: Instant) {
        let relapse = self.recovered.filter(|(at, _)| now < *at + MAX_HOLD);
        let outage = self.outage.get_or_insert(Outage {
            since: now,
            good_since: now,
            hold: relapse.map_or(HOLD, |(_, hold)| (hold * 2).min(MAX_HOLD)),
        });
        outage.good_since = outage.good_since.max(now);
    }
}

impl Stream {
    fn expect(&mut self, is_expected: bool, now: Instant) {
        self.expected_since = is_expected.then(|| self.expected_since.unwrap_or(now));
    }

    fn silent_at(&self, limit: Duration) -> Option<Instant> {
        Some(self.expected_since?.max(self.heard_at) + limit)
    }

    fn is_silent(&self, limit: Duration, now: Instant) -> bool {
        self.silent_at(limit).is_some_and(|at| now >= at)
    }
}
