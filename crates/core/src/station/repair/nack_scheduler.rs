//! Scheduling of repair requests: which missing frame to request, when, and from whom.
//!
//! A missing frame is first requested [`REORDER_WAIT`] after the gap was noticed, but not while its delay is within the usual range. A
//! frame that cannot still be in transit is requested at once. The request is repeated after the retransmission timeout (RTO), or after a
//! sixteenth of the time until the frame is played if that is longer. A frame thus gets a dozen attempts in 200 ms, which overcomes loss in
//! both directions. Frames that are due at about the same time share one request. While no request is answered, the rate backs off.
//!
//! If no packets arrive at all, the network is assumed to be down. Holders are then not blamed, and most of their answers would be lost
//! too. Only one frame is requested now and then, in case this node has merely lost multicast. As soon as any packet arrives, all missing
//! frames are requested. An outage is thus repaired with one request, as early as possible, and with little more traffic than was lost.
//!
//! A [backlog](super::backlog) is requested in order, at its own pace. Holders answer in order, so such a frame is lost once a later one has
//! arrived. Until then it may be in a queue, and is repeated only after a long timeout.
//!
//! Holders are asked in the given order. One that fails to answer twice in a row is skipped for a second.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::backlog::Pace;
use super::round_trip::{MAX_RTO, MIN_RTO, RoundTrip};
use crate::playout::store::Missing;
use lanradio_wire::FrameIndex;
use lanradio_wire::time::Instant;

/// How long to wait for a reordered packet before requesting its frame.
pub const REORDER_WAIT: Duration = Duration::from_millis(8);
/// The maximum number of frames that are tracked: twice the longest buffer (5 s) and its pre-roll.
const MAX_WANTED: usize = 520;
/// A request is repeated no sooner than the time left until the frame is played, divided by this.
const RETRY_DIVISOR: u32 = 16;
/// Until the round-trip time has been measured, the RTO is at most the time left until the frame is played, divided by this.
const INITIAL_RTO_DIVISOR: u32 = 4;
/// How much longer than the RTO the repair of a backlog frame may take, because it waits behind the others on a slow link.
const BACKLOG_QUEUE_TIME: Duration = Duration::from_millis(100);
/// Requests that are due within this time are batched.
const BATCH_WINDOW: Duration = Duration::from_millis(4);
/// The network counts as down after this long without any packet, which means that more than two frames in a row were lost.
const SILENCE: Duration = Duration::from_millis(50);
/// The minimum interval between requests. If a request only repeats earlier ones, the interval doubles as excess requests accumulate.
const MIN_INTERVAL: Duration = Duration::from_millis(5);
/// The minimum interval between requests while the network is down, when most answers would be lost.
const MIN_INTERVAL_IN_SILENCE: Duration = Duration::from_millis(40);
/// The number of excess requests that doubles the interval.
const REQUESTS_PER_DOUBLING: u32 = 8;
/// The maximum number of doublings.
const MAX_DOUBLINGS: u32 = 6;
/// The number of requests that each repaired frame justifies. Any beyond that are excess requests.
const REQUESTS_PER_REPAIR: u32 = 3;
/// A holder is skipped after this many unanswered requests in a row.
const MAX_TIMEOUTS: u8 = 2;
/// How long an unresponsive holder is skipped.
const SKIP_HOLDER_FOR: Duration = Duration::from_secs(1);
/// How long to keep asking a holder that answers only other nodes. It may just be out of budget, and turning to other holders would exceed
/// the limit on total repair traffic. After this time it is assumed not to hear this node.
const BUSY_TIMEOUT: Duration = Duration::from_secs(5);
/// A frame is forgotten this long after its play time, and later repairs of it are ignored.
const FORGOTTEN_AFTER: Duration = Duration::from_secs(1);
/// The maximum number of holders that are tracked.
const MAX_HOLDERS: usize = 32;

/// A frame that is or was missing.
#[derive(Clone, Copy, Debug)]
struct Wanted {
    play_at: Instant,
    /// When to request it next; `None` if it is no longer missing.
    ask_at: Option<Instant>,
    /// When it was first and last requested.
    asked_at: Option<(Instant, Instant)>,
    asks: u32,
    is_backlog: bool,
}

/// The responsiveness of a node that has been asked for repairs.
#[derive(Clone, Copy, Debug)]
struct Holder {
    asked_at: Instant,
    /// The deadline for its answer, if a request is outstanding.
    answers_by: Option<Instant>,
    /// The number of requests that have timed out since its last answer, not counting the outstanding one.
    unanswered: u8,
    /// When it last answered any node.
    answered_at: Option<Instant>,
    /// When it last answered this node, or else when it was first asked.
    answered_me_at: Instant,
}

impl Holder {
    /// The number of consecutive requests that have timed out.
    fn timeouts(&self, now: Instant) -> u8 {
        let is_late = self.answers_by.is_some_and(|at| at <= now);
        self.unanswered.saturating_add(is_late.into())
    }

    /// Whether it answers requests, or has been skipped for long enough to be tried again.
    fn is_worth_asking(&self, max_timeouts: u8, now: Instant) -> bool {
        self.timeouts(now) < max_timeouts || now.since(self.asked_at) >= SKIP_HOLDER_FOR
    }

    /// Whether it is answering other nodes, and has not yet ignored this one for too long.
    fn is_busy(&self, now: Instant) -> bool {
        let answers_others = self
            .answered_at
            .is_some_and(|at| now.since(at) < SKIP_HOLDER_FOR);
        answers_others && now.since(self.answered_me_at) < BUSY_TIMEOUT
    }

    fn reset_timeouts(&mut self) {
        self.answers_by = None;
        self.unanswered = 0;
    }
}

/// Schedules the repair requests of one listener.
#[derive(Debug, Default)]
pub struct NackScheduler {
    wanted: BTreeMap<FrameIndex, Wanted>,
    holders: BTreeMap<SocketAddr, Holder>,
    round_trip: RoundTrip,
    pace: Pace,
    asked_at: Option<Instant>,
    /// When the last packet of any kind arrived.
    heard_at: Option<Instant>,
    /// The number of requests that repairs have not justified. It grows if the holders are out of budget or gone, and drives the back-off.
    excess_requests: u32,
}

impl NackScheduler {
    /// Records the arrival of any packet. If that ends an outage, all missing frames are requested again, and the holders' timeouts are
    /// reset.
    pub fn handle_heard(&mut self, now: Instant) {
        let was_silent = self.is_silent(now);
        self.heard_at = self.heard_at.max(Some(now));
        if !was_silent {
            return;
        }
        self.excess_requests = 0;
        for holder in self.holders.values_mut() {
            holder.reset_timeouts();
        }
        let rto = self.round_trip.retransmission_timeout();
        for wanted in self.wanted.values_mut() {
            let waits = wanted.asked_at.is_some_and(|(_, at)| now.since(at) < rto);
            if let Some(ask_at) = wanted.ask_at.as_mut().filter(|_| !waits) {
                *ask_at = now.min(*ask_at);
            }
        }
    }

    /// Replaces the set of missing frames. `missing` must be sorted by index.
    pub fn handle_missing(&mut self, missing: &[Missing], now: Instant) {
        self.forget(now);
        let is_missing = |index: &FrameIndex| {
            let found = missing.binary_search_by_key(index, |missing| missing.index);
            found.is_ok()
        };
        for (index, wanted) in &mut self.wanted {
            if !is_missing(index) {
                wanted.ask_at = None;
                if wanted.is_backlog {
                    wanted.asks = 0; // another cut may drop it again
                }
            }
        }
        if self.backlog().next().is_none() && missing.iter().all(|missing| !missing.is_backlog) {
            self.pace = Pace::default();
        }
        let rto = self.round_trip.retransmission_timeout();
        for missing in missing {
            let is_full = self.wanted.len() >= MAX_WANTED;
            let at_once = missing.at_once || missing.is_backlog;
            match self.wanted.get_mut(&missing.index) {
                Some(wanted) => {
                    wanted.play_at = missing.play_at;
                    if missing.is_backlog && !wanted.is_backlog {
                        wanted.is_backlog = true;
                        wanted.asks = 0;
                    }
                    if wanted.ask_at.is_none() {
                        // A repair arrived but was unusable, perhaps because its holder had not yet heard of a new leader.
                        wanted.ask_at =
                            Some(now + rto.max(missing.play_at.since(now) / RETRY_DIVISOR));
                    }
                    if at_once && wanted.asks == 0 {
                        wanted.ask_at = Some(now);
                    }
                }
                None if is_full => break,
                None => {
                    let ask_at = if at_once {
                        now
                    } else {
                        missing.late_at.max(now + REORDER_WAIT)
                    };
                    let wanted = Wanted {
                        play_at: missing.play_at,
                        ask_at: Some(ask_at),
                        asked_at: None,
                        asks: 0,
                        is_backlog: missing.is_backlog,
                    };
                    self.wanted.insert(missing.index, wanted);
                }
            }
        }
    }

    /// The frames to request now. While the network is down this is a single frame, whose answer shows that it is back.
    pub fn due(&self, now: Instant) -> Vec<FrameIndex> {
        if self.poll_timeout().is_none_or(|at| at > now) {
            return Vec::new();
        }
        if self.is_silent(now) {
            return self.most_urgent(now).into_iter().collect();
        }
        let is_due = |wanted: &Wanted| wanted.ask_at.is_some_and(|at| at <= now + BATCH_WINDOW);
        let due = self.wanted.iter().filter(|(_, wanted)| is_due(wanted));
        let (backlog, lost): (Vec<_>, Vec<_>) = due.partition(|(_, wanted)| wanted.is_backlog);
        let allowance = self.pace.allowance(self.outstanding(), now);
        let due = backlog.into_iter().take(allowance).chain(lost);
        let mut due: Vec<_> = due.map(|(index, _)| *index).collect();
        due.sort_unstable();
        due
    }

    /// The missing frames of the backlog, whether they are due to be requested or not.
    pub fn backlog(&self) -> impl Iterator<Item = FrameIndex> {
        let is_missing = |wanted: &Wanted| wanted.is_backlog && wanted.ask_at.is_some();
        let missing = self.wanted.iter().filter(move |(_, it)| is_missing(it));
        missing.map(|(index, _)| *index)
    }

    /// The number of backlog frames whose repairs may be on their way.
    fn outstanding(&self) -> usize {
        let is_asked = |index: &FrameIndex| self.wanted[index].asks > 0;
        self.backlog().filter(is_asked).count()
    }

    /// The first missing frame whose repair can arrive in time, or else the last missing frame.
    fn most_urgent(&self, now: Instant) -> Option<FrameIndex> {
        let answered_at = now + self.round_trip.retransmission_timeout();
        let is_asked = |wanted: &Wanted| wanted.ask_at.is_some();
        let mut missing = self.wanted.iter().filter(|(_, wanted)| is_asked(wanted));
        let last = missing.clone().next_back();
        let in_time = missing.find(|(_, wanted)| wanted.play_at > answered_at);
        in_time.or(last).map(|(index, _)| *index)
    }

    /// Whether the network seems to be down.
    fn is_silent(&self, now: Instant) -> bool {
        self.heard_at.is_some_and(|at| now.since(at) >= SILENCE)
    }

    /// Records that this node has found the frame in its own copy, so that it need not be requested.
    pub fn handle_found(&mut self, index: FrameIndex) {
        if let Some(wanted) = self.wanted.get_mut(&index) {
            wanted.ask_at = None;
        }
    }

    /// Chooses which of `holders`, ordered best first, to ask. The one that is known to be `alive` is asked even if it is busy with others.
    pub fn choose(
        &self,
        holders: &[SocketAddr],
        alive: Option<SocketAddr>,
        now: Instant,
    ) -> Option<SocketAddr> {
        // A backlog is due within a few slots, and after a crash a single heir may have the plan for it.
        let is_urgent = alive.is_none() && self.backlog().next().is_some();
        let max_timeouts = if is_urgent { 1 } else { MAX_TIMEOUTS };
        let is_candidate = |holder: &&SocketAddr| {
            let known = self.holders.get(*holder);
            let is_alive = alive == Some(**holder);
            known.is_none_or(|known| {
                known.is_worth_asking(max_timeouts, now) || is_alive && known.is_busy(now)
            })
        };
        let asked_at = |holder: &&SocketAddr| self.holders.get(*holder).map(|known| known.asked_at);
        let best = holders.iter().find(is_candidate);
        best.or_else(|| holders.iter().min_by_key(asked_at))
            .copied()
    }

    /// Records that these frames have been requested from `holder`. If there was no holder to ask, only the next attempt is scheduled.
    pub fn handle_asked(
        &mut self,
        frames: &[FrameIndex],
        holder: Option<SocketAddr>,
        now: Instant,
    ) {
        self.asked_at = Some(now);
        let is_silent = self.is_silent(now);
        let rto = self.round_trip.retransmission_timeout();
        for index in frames {
            let Some(wanted) = self.wanted.get_mut(index) else {
                continue;
            };
            let left = wanted.play_at.since(now);
            let rto = if wanted.is_backlog && holder.is_some() {
                self.pace.handle_asked(now);
                rto + BACKLOG_QUEUE_TIME
            } else if self.round_trip.is_known() {
                rto
            } else {
                rto.min(left / INITIAL_RTO_DIVISOR).max(MIN_RTO)
            };
            wanted.ask_at = Some(now + (left / RETRY_DIVISOR).max(rto));
            if holder.is_some() {
                let first = wanted.asked_at.map_or(now, |(first, _)| first);
                wanted.asked_at = Some((first, now));
                wanted.asks += 1;
            }
        }
        let Some(holder) = holder else {
            return;
        };
        self.excess_requests =
            (self.excess_requests + 1).min(REQUESTS_PER_DOUBLING * MAX_DOUBLINGS);
        if self.holders.len() >= MAX_HOLDERS && !self.holders.contains_key(&holder) {
            let oldest = self.holders.iter().min_by_key(|(_, known)| known.asked_at);
            if let Some(oldest) = oldest.map(|(holder, _)| *holder) {
                self.holders.remove(&oldest);
            }
        }
        let known = self.holders.entry(holder).or_insert(Holder {
            asked_at: now,
            answers_by: None,
            unanswered: 0,
            answered_at: None,
            answered_me_at: now,
        });
        let has_waited = now.since(known.asked_at) >= SKIP_HOLDER_FOR;
        let gets_another_chance = has_waited || !known.is_worth_asking(MAX_TIMEOUTS, now);
        known.unanswered = known.timeouts(now);
        if gets_another_chance {
            known.reset_timeouts();
        }
        // A request that is sent while the previous one is outstanding shares its deadline, so both count as one timeout.
        let answers_by = known.answers_by.filter(|at| *at > now);
        known.answers_by = answers_by.or(Some(now + rto));
        known.asked_at = now;
        if !is_silent {
            self.round_trip.back_off();
        }
    }

    /// Handles a repair of frame `index` that `holder` sent to this node or to the `group`. Returns the time since the frame was first
    /// requested, or `None` if it was not requested.
    pub fn handle_repair(
        &mut self,
        index: FrameIndex,
        holder: SocketAddr,
        group: bool,
        now: Instant,
    ) -> Option<Duration> {
        if let Some(known) = self.holders.get_mut(&holder) {
            known.answered_at = Some(now);
        }
        let wanted = self.wanted.get_mut(&index)?;
        let (first_asked_at, last_asked_at) = wanted.asked_at?;
        let is_first = wanted.ask_at.take().is_some();
        self.round_trip.handle_answer();
        if is_first && wanted.asks == 1 || !is_first && wanted.asks > 1 && !group {
            // The sample is unambiguous if there was only one request, or if this is a second answer, which belongs to the last request.
            self.round_trip.handle_sample(now.since(last_asked_at));
        }
        if is_first && wanted.is_backlog {
            self.pace.handle_answer(now);
            self.repeat_overtaken(index, first_asked_at, now);
        }
        if is_first {
            self.excess_requests = self.excess_requests.saturating_sub(REQUESTS_PER_REPAIR);
            self.await_later_answers(index, holder, (first_asked_at, last_asked_at), now);
        }
        if let Some(known) = self.holders.get_mut(&holder) {
            known.reset_timeouts();
            known.answered_me_at = now;
        }
        Some(now.since(first_asked_at))
    }

    /// Counts the backlog frames as lost that were requested ahead of `answered`, and have not arrived.
    fn repeat_overtaken(&mut self, answered: FrameIndex, asked_at: Instant, now: Instant) {
        for (_, wanted) in self.wanted.range_mut(..answered) {
            let is_overtaken = wanted.asked_at.is_some_and(|(_, last)| last <= asked_at);
            if wanted.is_backlog && wanted.ask_at.is_some() && is_overtaken {
                wanted.ask_at = Some(now);
                wanted.asks = 0;
            }
        }
    }

    /// Postpones the repetitions for the frames that follow `answered` in its request, much as TCP restarts its timer (RFC 6298 section
    /// 5.3). A holder answers in order, so on a slow link those frames are still in the queue, and a repetition would only lengthen it.
    fn await_later_answers(
        &mut self,
        answered: FrameIndex,
        holder: SocketAddr,
        (first_asked_at, asked_at): (Instant, Instant),
        now: Instant,
    ) {
        let previous = self.holders.get(&holder).map(|known| known.answered_me_at);
        let spacing = now.since(previous.map_or(asked_at, |at| at.max(asked_at)));
        let overdue_at = now + (spacing * 3 / 2).min(MAX_RTO);
        for (_, wanted) in self.wanted.range_mut(answered..) {
            // A repetition may have split the first request, whose answers are arriving nonetheless.
            let shared_request = |(first, last)| first == first_asked_at || last == asked_at;
            if wanted.asked_at.is_some_and(shared_request) {
                wanted.ask_at = wanted.ask_at.map(|at| at.max(overdue_at));
            }
        }
    }

    /// When the next request is due.
    pub fn poll_timeout(&self) -> Option<Instant> {
        // The earliest deadlines of the frames that have not been requested yet, and of those that have.
        let mut ask_at: [Option<Instant>; 2] = [None; 2];
        let paced_at = self.pace.ready_at(self.outstanding());
        for wanted in self.wanted.values() {
            let paced = |at: Instant| {
                if wanted.is_backlog {
                    at.max(paced_at)
                } else {
                    at
                }
            };
            let earliest = &mut ask_at[usize::from(wanted.asks > 0)];
            *earliest = earliest
                .iter()
                .copied()
                .chain(wanted.ask_at.map(paced))
                .min();
        }
        let [new, again] = ask_at;
        let backoff = 1 << (self.excess_requests / REQUESTS_PER_DOUBLING);
        let not_before = |at: Instant, pause: Duration| {
            let earliest = self.asked_at.map(|asked_at| asked_at + pause);
            earliest.map_or(at, |earliest| at.max(earliest))
        };
        let new = new.map(|at| not_before(at, MIN_INTERVAL));
        let again = again.map(|at| not_before(at, MIN_INTERVAL * backoff));
        let at = new.into_iter().chain(again).min()?;
        Some(if self.is_silent(at) {
            not_before(at, MIN_INTERVAL_IN_SILENCE * backoff)
        } else {
            at
        })
    }

    fn forget(&mut self, now: Instant) {
        self.wanted
            .retain(|_, wanted| wanted.play_at + FORGOTTEN_AFTER > now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);
    const MICRO: Duration = Duration::from_micros(1);
    const SECOND: Duration = Duration::from_secs(1);

    fn at_ms(ms: u64) -> Instant {
        Instant::from_micros(1_000_000_000 + ms * 1_000)
    }

    fn holder(number: u8) -> SocketAddr {
        SocketAddr::from(([10, 0, 0, number], 40_000))
    }

    /// Frame `index`, which is due at `20 * index` ms and is played 500 ms later.
    fn missing(index: u64) -> Missing {
        Missing {
            index: FrameIndex(index),
            late_at: at_ms(index * 20),
            play_at: at_ms(index * 20 + 500),
            at_once: false,
            is_backlog: false,
        }
    }

    fn frames(indices: &[u64]) -> Vec<FrameIndex> {
        indices.iter().copied().map(FrameIndex).collect()
    }

    /// A scheduler with missing frames, on a network that is never silent.
    #[derive(Default)]
    struct Bench {
        scheduler: NackScheduler,
        missing: Vec<Missing>,
        /// The NACKs sent: time, frames and holder.
        asked: Vec<(Instant, Vec<FrameIndex>, SocketAddr)>,
        /// The repairs in flight: arrival time, frame and holder.
        answers: Vec<(Instant, FrameIndex, SocketAddr)>,
        repairs_received: u64,
    }

    impl Bench {
        /// Runs from `from` to `until`, sending NACKs to `holders`. `answers` gives the delay of a holder's repair, or `None` if it sends
        /// none.
        fn run(
            &mut self,
            (from, until): (Instant, Instant),
            holders: &[SocketAddr],
            answers: &dyn Fn(Instant, SocketAddr) -> Option<Duration>,
        ) {
            let mut now = from;
            while now < until {
                self.scheduler.handle_heard(now);
                let (here, later): (Vec<_>, Vec<_>) =
                    self.answers.iter().partition(|(at, ..)| *at <= now);
                self.answers = later;
                for (_, index, holder) in here {
                    self.repairs_received += 1;
                    self.scheduler.handle_repair(index, holder, false, now);
                    self.missing.retain(|missing| missing.index != index);
                }
                self.missing.retain(|missing| missing.play_at > now);
                self.scheduler.handle_missing(&self.missing, now);
                let due = self.scheduler.due(now);
                let holder = self.scheduler.choose(holders, None, now);
                if let (Some(holder), false) = (holder, due.is_empty()) {
                    self.scheduler.handle_asked(&due, Some(holder), now);
                    if let Some(takes) = answers(now, holder) {
                        let answers = due.iter().map(|index| (now + takes, *index, holder));
                        self.answers.extend(answers);
                    }
                    self.asked.push((now, due, holder));
                }
                now += MS;
            }
        }
    }

    /// A room that lacks the 16 frames after a cut at 1 s. The first of them is played 40 ms later.
    fn after_cut() -> Bench {
        let dropped = (27..43).map(|index| Missing {
            is_backlog: true,
            ..missing(index)
        });
        Bench {
            missing: dropped.collect(),
            ..Bench::default()
        }
    }

    #[test]
    fn backlog_takes_a_few_round_trips_on_a_fast_link() {
        let mut bench = after_cut();
        bench.run((at_ms(1_000), at_ms(1_015)), &[holder(1)], &|_, _| Some(MS));
        assert_eq!(bench.asked[0].1, frames(&[27, 28, 29, 30]));
        assert_eq!((bench.missing.len(), bench.repairs_received), (0, 16));
    }

    #[test]
    fn backlog_is_requested_once_and_one_frame_a_slot_while_its_answers_are_queued() {
        let mut bench = after_cut();
        let queued = |_, _| Some(110 * MS);
        bench.run((at_ms(1_000), at_ms(1_039)), &[holder(1)], &queued);
        let asked = Vec::from_iter(bench.asked.iter().map(|(at, due, _)| (*at, due.clone())));
        let first = (at_ms(1_000), frames(&[27, 28, 29, 30]));
        assert_eq!(asked, [first, (at_ms(1_020), frames(&[31]))]);
        bench.run((at_ms(1_039), at_ms(1_400)), &[holder(1)], &queued);
        let asked = bench.asked.iter().flat_map(|(_, due, _)| due);
        assert!(asked.map(|index| index.0).eq(27..43));
    }

    #[test]
    fn lost_request_for_a_backlog_is_repeated_in_time() {
        for lost in [at_ms(1_000), at_ms(1_005), at_ms(1_010)] {
            let mut bench = after_cut();
            let answers = |at, _| (at != lost).then_some(MS);
            bench.run((at_ms(1_000), at_ms(1_400)), &[holder(1)], &answers);
            assert!(bench.asked.iter().any(|(at, ..)| *at == lost));
            assert_eq!(bench.repairs_received, 16);
        }
    }

    fn nobody(_: Instant, _: SocketAddr) -> Option<Duration> {
        None
    }

    #[test]
    fn a_frame_is_asked_for_after_the_reorder_wait_and_not_a_microsecond_before() {
        let table = [
            // A frame that is missed on time, one that is missed before it is late, and one that is long overdue.
            (missing(0), at_ms(20), REORDER_WAIT),
            (missing(2), at_ms(20), 20 * MS),
            (
                Missing {
                    at_once: true,
                    ..missing(0)
                },
                at_ms(100),
                Duration::ZERO,
            ),
        ];
        for (missing, now, wait) in table {
            let mut scheduler = NackScheduler::default();
            scheduler.handle_missing(&[missing], now);
            assert_eq!(scheduler.poll_timeout(), Some(now + wait));
            assert!(wait.is_zero() || scheduler.due(now + wait - MICRO).is_empty());
            assert_eq!(scheduler.due(now + wait), [missing.index]);
        }
    }

    #[test]
    fn reordered_frame_is_not_requested_and_lost_frame_is_requested_at_once() {
        let mut scheduler = NackScheduler::default();
        scheduler.handle_missing(&[missing(0), missing(1)], at_ms(20));
        scheduler.handle_missing(&[missing(1)], at_ms(24));
        assert_eq!(scheduler.due(at_ms(28)), frames(&[1]));
        let lost = Missing {
            at_once: true,
            ..missing(2)
        };
        scheduler.handle_missing(&[missing(1), missing(2)], at_ms(40));
        scheduler.handle_asked(&frames(&[1]), Some(holder(1)), at_ms(40));
        scheduler.handle_missing(&[missing(1), lost], at_ms(46));
        assert_eq!(scheduler.due(at_ms(46)), frames(&[2]));
        // Once a frame has been requested, `at_once` no longer speeds up the next NACK.
        scheduler.handle_asked(&frames(&[2]), Some(holder(1)), at_ms(46));
        scheduler.handle_missing(&[missing(1), lost], at_ms(47));
        assert!(scheduler.due(at_ms(52)).is_empty());
    }

    #[test]
    fn nack_interval_shrinks_towards_the_play_time_but_not_below_the_round_trip() {
        let mut bench = Bench {
            missing: vec![missing(0)],
            ..Bench::default()
        };
        // One repair shows that the round trip is 5 ms. All later ones are lost.
        bench.scheduler.round_trip.handle_sample(5 * MS);
        bench.run((at_ms(20), at_ms(500)), &[holder(1)], &nobody);
        let asked: Vec<u64> = bench
            .asked
            .iter()
            .map(|(at, ..)| at.since(at_ms(0)).as_millis() as u64)
            .collect();
        let pauses: Vec<u64> = asked.windows(2).map(|pair| pair[1] - pair[0]).collect();
        assert_eq!((asked[0], pauses[0]), (28, 30), "a sixteenth of 472 ms");
        assert!((10..=25).contains(&asked.len()), "{asked:?}");
        assert!(pauses.iter().all(|pause| *pause >= 10), "{pauses:?}");
        assert!(*asked.last().unwrap() > 300, "{asked:?}");
    }

    #[test]
    fn frame_is_requested_many_times_within_a_small_buffer() {
        let mut bench = Bench {
            missing: vec![Missing {
                play_at: at_ms(200),
                ..missing(0)
            }],
            ..Bench::default()
        };
        bench.scheduler.round_trip.handle_sample(5 * MS);
        bench.run((at_ms(20), at_ms(200)), &[holder(1)], &nobody);
        assert!(bench.asked.len() >= 7, "{:?}", bench.asked);
    }

    #[test]
    fn a_holder_that_does_not_answer_is_passed_over_and_asked_again_after_a_second() {
        let mut bench = Bench::default();
        let both = [holder(1), holder(2)];
        for n in 0..100 {
            let from = at_ms(n * 100);
            let lost = Missing {
                play_at: from + 90 * MS,
                ..missing(n * 5)
            };
            bench.missing.push(lost);
            bench.run((from, from + 100 * MS), &both, &|now, who| {
                // The first holder is unreachable from 2 s to 5 s.
                let is_away = (at_ms(2_000)..at_ms(5_000)).contains(&now);
                (who == holder(2) || !is_away).then_some(4 * MS)
            });
        }
        let asked = |who: SocketAddr, from, until| {
            let asked = bench.asked.iter();
            let asked = asked.filter(|(at, _, asked)| *asked == who && (from..until).contains(at));
            asked.count()
        };
        assert_eq!(bench.repairs_received, 100, "no frame is lost by that");
        let before = (at_ms(0), at_ms(2_000));
        assert_eq!(asked(holder(1), before.0, before.1), 20);
        assert_eq!(asked(holder(2), before.0, before.1), 0);
        // Two unanswered NACKs, and then another each second.
        let away = (at_ms(2_000), at_ms(5_000));
        assert!((2..=8).contains(&asked(holder(1), away.0, away.1)));
        let after = (at_ms(6_100), at_ms(10_000));
        assert_eq!(asked(holder(2), after.0, after.1), 0);
    }

    #[test]
    fn holders_are_asked_in_turn_if_none_answers() {
        let mut bench = Bench {
            missing: (0..3).map(missing).collect(),
            ..Bench::default()
        };
        let three = [holder(1), holder(2), holder(3)];
        bench.run((at_ms(20), at_ms(500)), &three, &nobody);
        for who in three {
            let asked = bench.asked.iter().filter(|(_, _, asked)| *asked == who);
            assert!(asked.count() >= 2, "{who}: {:?}", bench.asked);
        }
    }

    #[test]
    fn a_leader_that_answers_others_is_not_passed_over_for_five_seconds() {
        let both = [holder(1), holder(2)];
        let mut scheduler = NackScheduler::default();
        let mut asked = Vec::new();
        for n in 0..800 {
            let now = at_ms(n * 20);
            scheduler.handle_heard(now);
            // The leader multicasts a repair that other nodes requested.
            scheduler.handle_repair(FrameIndex(n), holder(1), true, now);
            let lost = Missing {
                play_at: now + 200 * MS,
                at_once: true,
                ..missing(n)
            };
            scheduler.handle_missing(&[lost], now);
            let who = scheduler.choose(&both, Some(holder(1)), now);
            scheduler.handle_asked(&frames(&[n]), who, now);
            asked.push(who);
        }
        let first = |who| asked.iter().position(|asked| *asked == Some(who));
        assert_eq!(first(holder(1)), Some(0));
        let passed_over = first(holder(2)).unwrap();
        // The leader is passed over after 5 s, as soon as the last NACK has clearly gone unanswered.
        assert!((250..262).contains(&passed_over), "{passed_over}");
    }

    #[test]
    fn round_trip_is_learned_even_if_longer_than_the_estimate() {
        for takes_ms in [2, 20, 60, 120] {
            let mut bench = Bench::default();
            let mut repeated = Vec::new();
            for n in 0..60 {
                bench.asked.clear();
                let from = at_ms(n * 400);
                bench.missing = vec![Missing {
                    play_at: from + 390 * MS,
                    at_once: true,
                    ..missing(n * 20)
                }];
                let takes = Duration::from_millis(takes_ms);
                let until = from + 400 * MS;
                bench.run((from, until), &[holder(1)], &|_, _| Some(takes));
                repeated.push(bench.asked.len() - 1);
            }
            // A frame whose repair is in flight is not requested again.
            let late: usize = repeated[30..].iter().sum();
            assert_eq!(late, 0, "{takes_ms} ms: {repeated:?}");
        }
    }

    #[test]
    fn repair_returns_its_latency_only_if_it_was_requested() {
        let mut scheduler = NackScheduler::default();
        scheduler.handle_missing(&[missing(0), missing(1)], at_ms(20));
        assert_eq!(
            scheduler.handle_repair(FrameIndex(0), holder(1), false, at_ms(25)),
            None
        );
        assert_eq!(
            scheduler.handle_repair(FrameIndex(9), holder(1), false, at_ms(25)),
            None
        );
        scheduler.handle_asked(&frames(&[0, 1]), Some(holder(1)), at_ms(28));
        scheduler.handle_asked(&frames(&[1]), Some(holder(2)), at_ms(60));
        let mut came = |index, at| scheduler.handle_repair(FrameIndex(index), holder(1), false, at);
        assert_eq!(came(0, at_ms(33)), Some(5 * MS));
        // A duplicate repair, and the repair of a frame that was requested twice.
        assert_eq!(came(0, at_ms(34)), Some(6 * MS));
        assert_eq!(came(1, at_ms(64)), Some(36 * MS));
        // A late repair still counts as requested, until the request is forgotten a second after the play time.
        let after = |ms| at_ms(500) + SECOND + Duration::from_millis(ms);
        assert!(came(0, after(0) - MICRO).is_some());
        scheduler.handle_missing(&[], after(0));
        assert_eq!(
            scheduler.handle_repair(FrameIndex(0), holder(1), false, after(0)),
            None
        );
    }

    #[test]
    fn frame_still_missing_after_its_repair_is_requested_again() {
        let mut scheduler = NackScheduler::default();
        scheduler.handle_missing(&[missing(0)], at_ms(20));
        scheduler.handle_asked(&frames(&[0]), Some(holder(1)), at_ms(28));
        scheduler.handle_repair(FrameIndex(0), holder(1), false, at_ms(33));
        assert_eq!(scheduler.poll_timeout(), None);
        scheduler.handle_missing(&[missing(0)], at_ms(33));
        let again = scheduler.poll_timeout().unwrap();
        assert!((at_ms(43)..at_ms(80)).contains(&again), "{again}");
    }

    #[test]
    fn silence_limits_nacks_to_one_frame_that_can_still_arrive_in_time() {
        let silent = |from: u64| {
            let mut scheduler = NackScheduler::default();
            scheduler.handle_heard(at_ms(0));
            let all: Vec<_> = (from..from + 30).map(missing).collect();
            scheduler.handle_missing(&all, at_ms(480));
            scheduler
        };
        // The initial estimate is that a repair takes up to 30 ms, so frame 0 would arrive too late.
        assert_eq!(silent(0).due(at_ms(488)), frames(&[1]));
        let mut scheduler = silent(10);
        let due = scheduler.due(at_ms(488));
        assert_eq!(due, frames(&[10]));
        scheduler.handle_asked(&due, Some(holder(1)), at_ms(488));
        assert_eq!(scheduler.due(at_ms(528) - MICRO), []);
        assert_eq!(scheduler.due(at_ms(528)), due);
        scheduler.handle_asked(&due, Some(holder(1)), at_ms(528));
        // A packet ends the silence. All frames are due except the one just requested, whose repair may be in flight.
        scheduler.handle_heard(at_ms(540));
        let all = scheduler.due(at_ms(540));
        assert_eq!(all.len(), 29, "{all:?}");
        assert!(!all.contains(&due[0]));
        // NACKs that went unanswered during the silence do not count against the holder.
        let best = scheduler.choose(&[holder(1), holder(2)], None, at_ms(540));
        assert_eq!(best, Some(holder(1)));
    }

    #[test]
    fn nacks_become_rare_if_no_holder_answers() {
        for is_heard in [false, true] {
            let mut scheduler = NackScheduler::default();
            scheduler.handle_heard(at_ms(0));
            let mut asked: Vec<Instant> = Vec::new();
            for ms in 0..10_000 {
                let now = at_ms(ms);
                if is_heard && ms % 20 == 0 {
                    scheduler.handle_heard(now);
                }
                let all: Vec<_> = (ms / 20..ms / 20 + 25).map(missing).collect();
                scheduler.handle_missing(&all, now);
                let due = scheduler.due(now);
                if !due.is_empty() {
                    scheduler.handle_asked(&due, Some(holder(1)), now);
                    asked.push(now);
                }
            }
            let count = |from, until| {
                let within = |at: &&Instant| (at_ms(from)..at_ms(until)).contains(*at);
                asked.iter().filter(within).count()
            };
            // Each new frame is still requested once.
            let most = if is_heard { 55 } else { 2 };
            assert!(count(0, 1_000) <= 100, "{}", count(0, 1_000));
            assert!(count(9_000, 10_000) <= most, "{}", count(9_000, 10_000));
        }
    }

    #[test]
    fn missing_frames_and_holders_are_bounded() {
        let mut scheduler = NackScheduler::default();
        let all: Vec<_> = (0..100_000).map(missing).collect();
        scheduler.handle_missing(&all, at_ms(0));
        assert!(scheduler.wanted.len() <= MAX_WANTED);
        for n in 0..1_000u32 {
            let who = SocketAddr::from(([10, 1, (n / 256) as u8, n as u8], 1));
            scheduler.handle_asked(&frames(&[0]), Some(who), at_ms(u64::from(n)));
        }
        assert!(scheduler.holders.len() <= MAX_HOLDERS);
    }
}
