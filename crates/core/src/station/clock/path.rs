//! Detection of queues on the path to the leader.
//!
//! A download keeps a queue on a link for minutes, and a sample is wrong by half of what it waited there. As in NTP's huff-n'-puff filter,
//! the shortest round trip is therefore remembered for a long time, and any excess over it counts as queueing. A download fills only one
//! direction. The other one still has its usual delay, half of the shortest round trip, so it shows the offset by itself.
//!
//! Unlike NTP's filter, this one does not assume that one direction is always clear. If neither agrees with the estimate, it yields no
//! measurement, and the clock coasts. A path that has become longer for good looks the same, so the shortest round trip expires.

use std::time::Duration;

use super::filter::{Estimate, Measurement, Sample};
use lanradio_wire::time::Instant;

/// A round trip that exceeds the shortest by more than this, in µs, has met a queue. A shorter queue costs at most 2 ms of accuracy.
const QUEUE_US: f64 = 4_000.0;
/// The shortest round trip is remembered for one to two of these periods.
const PATH_MEMORY: Duration = Duration::from_secs(900);
/// After this many queued answers in a row, the least delay of each direction is examined. That is enough to filter out the jitter of busy Wi-Fi.
const QUEUED_ANSWERS: usize = 16;
/// A direction is clear if this many of them agree with the estimate. A queue that rises and falls may pass that point once.
const CLEAR_ANSWERS: usize = 3;
/// A direction with more delay than this, in µs, is not clear, however poor the estimate is.
const MAX_CLEAR_US: f64 = 8_000.0;
/// The standard deviation of a measurement from one direction that agrees with the estimate, in µs.
const ONE_WAY_SIGMA_US: f64 = 300.0;
/// The bias that the jitter of busy Wi-Fi adds to such a measurement, in µs.
const ONE_WAY_BIAS_US: f64 = 600.0;
/// The round trip that a leader assumes until it has measured one, in µs. It lies between those of Ethernet and Wi-Fi.
const USUAL_ROUND_TRIP_US: f64 = 1_000.0;

/// The delays between this node and its leader. They outlast a change of leader, because a queue on this node's own link does too.
#[derive(Clone, Debug)]
pub(super) struct Path {
    /// The shortest round trip of the previous period and of the current one, in µs.
    shortest_us: [f64; 2],
    period_since: Option<Instant>,
    /// The latest run of queued answers: the µs that each has waited on the way to the leader and back, if the estimate is right.
    queued: Vec<[f64; 2]>,
}

impl Default for Path {
    fn default() -> Path {
        Path {
            shortest_us: [f64::INFINITY; 2],
            period_since: None,
            queued: Vec::new(),
        }
    }
}

impl Path {
    /// The round trip without queues, in µs; infinite before the first answer.
    pub(super) fn shortest_us(&self) -> f64 {
        self.shortest_us[0].min(self.shortest_us[1])
    }

    /// The time that a round trip has spent in queues, in µs; `None` if that is no more than jitter.
    pub(super) fn queueing_us(&self, round_trip_us: f64) -> Option<f64> {
        Some(round_trip_us - self.shortest_us()).filter(|us| *us > QUEUE_US)
    }

    /// True if so many answers in a row have been queued that it is no spike.
    pub(super) fn has_standing_queue(&self) -> bool {
        self.queued.len() >= QUEUED_ANSWERS / 2
    }

    /// Notes that this node leads. A founder has measured no round trip, and must still recognise a queue after it steps down.
    pub(super) fn handle_leading(&mut self) {
        if self.shortest_us().is_infinite() {
            self.shortest_us[1] = USUAL_ROUND_TRIP_US;
        }
    }

    /// Records a round trip. Returns by how many µs the shortest one has changed, if that is more than jitter.
    pub(super) fn handle_round_trip(&mut self, round_trip_us: f64, now: Instant) -> Option<f64> {
        let before_us = self.shortest_us();
        if now.since(*self.period_since.get_or_insert(now)) >= PATH_MEMORY {
            self.period_since = Some(now);
            self.shortest_us = [self.shortest_us[1], f64::INFINITY];
        }
        self.shortest_us[1] = self.shortest_us[1].min(round_trip_us);
        if self.queueing_us(round_trip_us).is_none() {
            self.queued.clear();
        }
        Some((self.shortest_us() - before_us).abs()).filter(|us| us.is_finite() && *us > QUEUE_US)
    }

    /// Records a sample that has spent `queueing_us` in queues. Returns a measurement once exactly one direction has proved to be clear.
    /// `bound_us` is how far the estimate may be off.
    pub(super) fn handle_queued(
        &mut self,
        sample: &Sample,
        queueing_us: f64,
        known: &Estimate,
        bound_us: f64,
    ) -> Option<Measurement> {
        let off_us = sample.offset_us() - known.offset_us;
        self.queued
            .push([queueing_us / 2.0 + off_us, queueing_us / 2.0 - off_us]);
        if self.queued.len() < QUEUED_ANSWERS {
            return None;
        }
        let queued = std::mem::take(&mut self.queued);
        let error_us = self.examine(&queued, clear_us(known))?;
        // While one direction gives a better time than whole samples would, the shortest round trip is kept, even for hours.
        if queued
            .iter()
            .all(|[there, back]| bound_us < (there + back) / 2.0)
        {
            self.shortest_us[1] = self.shortest_us();
        }
        Some(Measurement {
            at: sample.middle(),
            offset_us: known.offset_us + error_us,
            sigma_us: ONE_WAY_SIGMA_US + error_us.abs(),
            bias_us: ONE_WAY_BIAS_US,
        })
    }

    /// How far the other clock is ahead of the estimate, in µs, if one direction's queueing is often below `clear_us`, and the other's is
    /// always well above. If both are a little above, it lengthens the shortest round trip instead.
    fn examine(&mut self, queued: &[[f64; 2]], clear_us: f64) -> Option<f64> {
        let delays = |direction: usize| queued.iter().map(move |both| both[direction]);
        let least = |direction| delays(direction).fold(f64::INFINITY, f64::min);
        let (near, far, sign) = if least(0) < least(1) {
            (0, 1, 1.0)
        } else {
            (1, 0, -1.0)
        };
        let is_often_below = |direction, limit_us| {
            delays(direction).filter(|us| *us < limit_us).count() >= CLEAR_ANSWERS
        };
        if least(far) <= 2.0 * least(near) {
            // A little more delay both ways is another path, as after a roam or a takeover. Adopting it risks less than coasting.
            let is_steady =
                |direction| is_often_below(direction, least(direction) + QUEUE_US / 2.0);
            if least(far) < MAX_CLEAR_US && is_steady(near) && is_steady(far) {
                self.shortest_us = [self.shortest_us() + least(near) + least(far); 2];
            }
            return None;
        }
        (is_often_below(near, clear_us) && least(far) > clear_us).then(|| sign * least(near))
    }
}

/// The most by which a clear direction can differ from a correct estimate, in µs.
pub(super) fn clear_us(known: &Estimate) -> f64 {
    (QUEUE_US / 2.0 + known.max_error_us()).min(MAX_CLEAR_US)
}
