//! The answering side of repair, and the budget that limits its traffic.
//!
//! A request is held briefly, so that one multicast answer can serve all listeners that miss the same frame. The budget is a token bucket:
//! each frame on air earns credit for a fraction of a repair, and unused credit accumulates up to a limit. That reserve lets a new listener
//! get its first half second at once. When credit runs low, the frames that most listeners miss go first, and no requester gets more than
//! its share. Requests for frames that are too old, not yet on air or not held here cost nothing. Refused requests are dropped, because the
//! listener will repeat them.
//!
//! Each machine has one share, whatever ports it uses, and all requesters that are not nodes of this station have one share between them. A
//! requester with a hundred identities therefore gets no more than one listener.
//!
//! Repairs that other holders multicast are charged to this budget too, so that all holders together stay within the limit for one.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::ops::Range;
use std::time::Duration;

use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME_MICROS, FrameIndex};

/// How long a request is held to collect others for the same frame.
const GATHER: Duration = Duration::from_millis(3);
/// The cost of one repair, in units of credit.
const COST: u64 = 100;
/// The credit that each frame on air normally earns. It keeps repairs, including saved credit, below half of the stream.
const CREDIT_PER_FRAME: u64 = 45;
/// The credit that each frame earns per requester while there are few. A listener that loses a fifth of its packets, repairs included,
/// needs repairs for a quarter of the stream. Two such listeners already need half.
const CREDIT_PER_REQUESTER: u64 = 30;
/// The largest number of requesters that counts as few. With more, several usually miss the same frames.
const FEW_REQUESTERS: u64 = 3;
/// A standby's credit is divided by this, since it is asked only by listeners that the leader does not answer. All holders together thus
/// keep to about half of the stream.
const STANDBY_DIVISOR: u64 = 16;
/// The initial credit: 100 repairs.
const INITIAL_CREDIT: u64 = 100 * COST;
/// The smallest capacity of the bucket: 150 repairs.
const MIN_CAPACITY: u64 = 150 * COST;
/// The number of listeners that can tune in at the same time. Each needs repairs for a whole buffer and its pre-roll.
const SIMULTANEOUS_JOINS: u64 = 2;
/// The maximum number of frames that earn credit in one step. A larger step means that there was an outage.
const MAX_CREDITED_FRAMES: u64 = 50;
/// A repair is multicast if at least this many machines request it.
const MULTICAST_THRESHOLD: usize = 2;
/// The higher threshold for a frame that has already been multicast. Unicast may reach the listeners that multicast did not.
const REPEAT_MULTICAST_THRESHOLD: usize = 4;
/// The maximum number of times that one frame is multicast. A listener that still requests it does not receive multicast.
const MAX_MULTICASTS: u8 = 2;
/// How long a multicast repair is remembered.
const MULTICAST_MEMORY: Duration = Duration::from_secs(1);
/// The maximum number of frames with pending requests, which is more than the longest buffer.
const MAX_REQUESTED: usize = 512;
/// The maximum number of requesters that are stored for one frame. Beyond that, it is enough to know that there are many.
const MAX_REQUESTERS: usize = 8;
/// How many of those may belong to one account. Otherwise one machine, or the strangers, could take all places first.
const MAX_REQUESTERS_PER_ACCOUNT: usize = 2;
/// The maximum number of accounts that are tracked.
const MAX_ACCOUNTS: usize = 256;
/// A repair that serves more machines than this may use all credit. Others must leave a reserve: half of the capacity if they serve one
/// machine, a quarter if they serve two, and so on.
const MAX_SERVED_WITH_RESERVE: usize = 5;
/// Credit is low when less than the capacity divided by this is left above the reserve.
const LOW_CREDIT_DIVISOR: u64 = 4;
/// The period over which shares are measured. An account that has made no request for this long is inactive, and is not counted.
const SECOND: Duration = Duration::from_secs(1);
/// The minimum share in repairs per second, however many requesters there are.
const MIN_SHARE: u64 = 2;

/// A repair that is to be sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The frame to send.
    pub index: FrameIndex,
    /// The destination; `None` means the multicast group.
    pub to: Option<SocketAddr>,
}

/// The owner of a share: a machine with nodes of this station, or `None` for all strangers together.
type Account = Option<IpAddr>;

/// The sender of a repair request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Requester {
    /// The address to answer to.
    pub addr: SocketAddr,
    /// Whether this is a node of this station.
    pub is_known: bool,
}

impl Requester {
    fn account(self) -> Account {
        self.is_known.then_some(self.addr.ip())
    }
}

/// The pending requests for one frame.
#[derive(Clone, Debug)]
struct Request {
    requesters: Vec<Requester>,
    answer_at: Instant,
}

impl Request {
    /// Whether this requester is new, and fits within the limits.
    fn has_room_for(&self, requester: Requester) -> bool {
        let same_account = |other: &&Requester| other.account() == requester.account();
        !self.requesters.contains(&requester)
            && self.requesters.len() < MAX_REQUESTERS
            && self.requesters.iter().filter(same_account).count() < MAX_REQUESTERS_PER_ACCOUNT
    }

    /// The number of machines that one multicast answer would serve. All strangers count as one.
    fn serves(&self) -> usize {
        let accounts = || self.requesters.iter().map(|requester| requester.account());
        let is_first =
            |(n, account): &(usize, Account)| !accounts().take(*n).any(|a| a == *account);
        accounts().enumerate().filter(is_first).count()
    }
}

/// The number of active accounts: machines with nodes of this station, and at most one account for strangers.
#[derive(Clone, Copy, Debug, Default)]
struct ActiveAccounts {
    known: u64,
    strangers: u64,
}

impl ActiveAccounts {
    /// The credit per second that each account gets while credit is low.
    fn per_second(self) -> u64 {
        let frames = SECOND.as_micros() as u64 / FRAME_MICROS;
        let all = credit_per_frame(self.known) * frames;
        (MIN_SHARE * COST).max(all / (self.known + self.strangers).max(1))
    }
}

/// The remaining credit of one account.
#[derive(Clone, Copy, Debug)]
struct Share {
    asked_at: Instant,
    filled_at: Instant,
    left: u64,
}

/// Decides which repair requests a holder answers, and whether by unicast or multicast.
#[derive(Debug)]
pub struct Retransmitter {
    requests: BTreeMap<FrameIndex, Request>,
    shares: BTreeMap<Account, Share>,
    /// The frames that were recently multicast, each with when that last happened and how often.
    to_group: BTreeMap<FrameIndex, (Instant, u8)>,
    credit: u64,
    /// The maximum of `credit`.
    capacity: u64,
    top: Option<FrameIndex>,
    /// The number of repairs that were refused for lack of credit or of room.
    refused: u64,
}

impl Default for Retransmitter {
    fn default() -> Retransmitter {
        Retransmitter {
            requests: BTreeMap::new(),
            shares: BTreeMap::new(),
            to_group: BTreeMap::new(),
            credit: INITIAL_CREDIT,
            capacity: MIN_CAPACITY,
            top: None,
            refused: 0,
        }
    }
}

impl Retransmitter {
    /// Adds credit for the frames up to `top`, the newest on air. `needed` is the number of frames that a new listener needs. A holder that
    /// `stands_by` is not the first to be asked, and earns less.
    pub fn handle_on_air(&mut self, top: FrameIndex, needed: u64, stands_by: bool, now: Instant) {
        let new = self.top.map_or(0, |before| top.since(before));
        self.top = self.top.max(Some(top));
        self.capacity = MIN_CAPACITY.max(needed * SIMULTANEOUS_JOINS * COST);
        if new > 0 {
            let earned =
                credit_per_frame(self.active_accounts(now).known) * new.min(MAX_CREDITED_FRAMES);
            let earned = if stands_by {
                earned / STANDBY_DIVISOR
            } else {
                earned
            };
            self.credit = self.capacity.min(self.credit + earned);
        }
    }

    /// Queues a request for these frames. Frames outside `held` are ignored, and cost nothing.
    pub fn handle_nack(
        &mut self,
        from: Requester,
        frames: impl Iterator<Item = FrameIndex>,
        held: &Range<FrameIndex>,
        now: Instant,
    ) {
        for index in frames.filter(|index| held.contains(index)) {
            let is_full = self.requests.len() >= MAX_REQUESTED;
            match self.requests.get_mut(&index) {
                Some(request) if request.has_room_for(from) => request.requesters.push(from),
                Some(_) => {}
                None if is_full => self.refused += 1,
                None => {
                    let request = Request {
                        requesters: vec![from],
                        answer_at: now + GATHER,
                    };
                    self.requests.insert(index, request);
                }
            }
        }
        self.record_request(from.account(), now);
    }

    /// Records that another holder has multicast this frame, which answers pending requests for it and is charged here too.
    pub fn handle_group_repair(&mut self, index: FrameIndex, now: Instant) {
        self.requests.remove(&index);
        self.credit = self.credit.saturating_sub(COST);
        self.record_multicast(index, now);
    }

    /// The repairs to send now. Requests for frames that fail `is_held` are dropped.
    pub fn answers(&mut self, is_held: impl Fn(FrameIndex) -> bool, now: Instant) -> Vec<Answer> {
        self.to_group
            .retain(|_, (at, _)| now.since(*at) < MULTICAST_MEMORY);
        let requests = std::mem::take(&mut self.requests);
        let (due, later): (BTreeMap<_, _>, _) = requests
            .into_iter()
            .partition(|(_, request)| request.answer_at <= now);
        self.requests = later;
        let due = due.into_iter().filter(|(index, _)| is_held(*index));
        let mut due: Vec<(usize, FrameIndex, Request)> = due
            .map(|(index, request)| (request.serves(), index, request))
            .collect();
        // The frames that most machines miss go first, and then the oldest.
        due.sort_by_key(|(serves, index, _)| (std::cmp::Reverse(*serves), *index));
        let active = self.active_accounts(now);
        let mut answers = Vec::new();
        for (serves, index, request) in due {
            let threshold = match self.to_group.get(&index) {
                None => MULTICAST_THRESHOLD,
                Some((_, times)) if *times < MAX_MULTICASTS => REPEAT_MULTICAST_THRESHOLD,
                Some(_) => usize::MAX,
            };
            if serves >= threshold {
                if self.spend(serves, &request.requesters, active, now) {
                    self.record_multicast(index, now);
                    answers.push(Answer { index, to: None });
                }
                continue;
            }
            for requester in request.requesters {
                if self.spend(1, &[requester], active, now) {
                    let to = Some(requester.addr);
                    answers.push(Answer { index, to });
                }
            }
        }
        answers
    }

    /// When the next answer is due.
    pub fn poll_timeout(&self) -> Option<Instant> {
        let requests = self.requests.values();
        requests.map(|request| request.answer_at).min()
    }

    /// The number of repairs that were refused for lack of credit or of room since the last call.
    pub fn take_refused(&mut self) -> u64 {
        std::mem::take(&mut self.refused)
    }

    /// Charges for one repair that `serves` this many machines. Returns false, and counts a refusal, if the budget does not allow it.
    fn spend(
        &mut self,
        serves: usize,
        requesters: &[Requester],
        active: ActiveAccounts,
        now: Instant,
    ) -> bool {
        let reserved = self.reserved(serves, active);
        let is_low = active.known + active.strangers > 1
            && self.credit < reserved + self.capacity / LOW_CREDIT_DIVISOR;
        let per_second = active.per_second();
        let share_capacity = self.share_capacity();
        let mut payer = None;
        for requester in requesters {
            let Some(share) = self.shares.get_mut(&requester.account()) else {
                continue;
            };
            share.fill(per_second, share_capacity, now);
            if share.left >= COST {
                payer = Some(requester.account());
                break;
            }
        }
        if self.credit < COST + reserved || is_low && payer.is_none() {
            self.refused += 1;
            return false;
        }
        self.credit -= COST;
        let payer = payer.or_else(|| Some(requesters.first()?.account()));
        if let Some(share) = payer.and_then(|payer| self.shares.get_mut(&payer)) {
            share.left = share.left.saturating_sub(COST);
        }
        true
    }

    /// The credit that must remain after a repair that `serves` this many machines. With many requesters there is not enough for all, and
    /// credit spent on one machine would soon be lacking for a repair that serves several.
    fn reserved(&self, serves: usize, active: ActiveAccounts) -> u64 {
        if active.known <= FEW_REQUESTERS || serves > MAX_SERVED_WITH_RESERVE {
            return 0;
        }
        self.capacity >> serves
    }

    /// Counts the accounts that have made a request within the last second.
    fn active_accounts(&self, now: Instant) -> ActiveAccounts {
        let mut active = ActiveAccounts::default();
        for (account, share) in &self.shares {
            if now.since(share.asked_at) < SECOND {
                match account {
                    Some(_) => active.known += 1,
                    None => active.strangers += 1,
                }
            }
        }
        active
    }

    /// Marks an account as active, and opens a share for it if it is new.
    fn record_request(&mut self, account: Account, now: Instant) {
        if self.shares.len() >= MAX_ACCOUNTS && !self.shares.contains_key(&account) {
            self.shares
                .retain(|_, share| now.since(share.asked_at) < SECOND);
            if self.shares.len() >= MAX_ACCOUNTS {
                return; // without a share, it gets only the credit that the others leave
            }
        }
        let left = self.share_capacity();
        let share = self.shares.entry(account).or_insert(Share {
            asked_at: now,
            filled_at: now,
            left,
        });
        share.asked_at = now;
    }

    /// The capacity of one share, which is what one new listener needs.
    const fn share_capacity(&self) -> u64 {
        self.capacity / SIMULTANEOUS_JOINS
    }

    fn record_multicast(&mut self, index: FrameIndex, now: Instant) {
        if self.to_group.len() >= MAX_REQUESTED {
            self.to_group.pop_first();
        }
        let (at, times) = self.to_group.entry(index).or_insert((now, 0));
        *at = now;
        *times = times.saturating_add(1);
    }
}

impl Share {
    /// Adds `per_second` of credit for the time since the last refill, up to `capacity`.
    fn fill(&mut self, per_second: u64, capacity: u64, now: Instant) {
        let passed = now.since(self.filled_at).min(SECOND * 60).as_micros() as u64;
        let filled = passed * per_second / SECOND.as_micros() as u64;
        // Keep `filled_at` until a whole unit has accrued, so that frequent calls do not round everything away.
        if filled > 0 {
            self.left = capacity.min(self.left + filled);
            self.filled_at = now;
        }
    }
}

/// The credit that each frame on air earns while `active` machines are requesting repairs.
const fn credit_per_frame(active: u64) -> u64 {
    if active <= FEW_REQUESTERS && active * CREDIT_PER_REQUESTER > CREDIT_PER_FRAME {
        active * CREDIT_PER_REQUESTER
    } else {
        CREDIT_PER_FRAME
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);
    const MICRO: Duration = Duration::from_micros(1);
    /// The frames that have been on air and are still held.
    const HELD: Range<FrameIndex> = FrameIndex(1_000)..FrameIndex(1_500);

    fn at_ms(ms: u64) -> Instant {
        Instant::from_micros(1_000_000_000 + ms * 1_000)
    }

    fn asker(number: u32) -> Requester {
        let [a, b, c, d] = (0x0a00_0000 + number).to_be_bytes();
        Requester {
            addr: SocketAddr::from(([a, b, c, d], 40_000)),
            is_known: true,
        }
    }

    /// A requester that is not a node of this station.
    fn stranger(number: u16) -> Requester {
        Requester {
            addr: SocketAddr::from(([10, 9, (number % 3) as u8, 9], 1_024 + number)),
            is_known: false,
        }
    }

    fn unicast(index: u64, number: u32) -> Answer {
        let to = Some(asker(number).addr);
        Answer {
            index: FrameIndex(index),
            to,
        }
    }

    fn group(index: u64) -> Answer {
        Answer {
            index: FrameIndex(index),
            to: None,
        }
    }

    impl Retransmitter {
        fn asks(&mut self, number: u32, frames: impl IntoIterator<Item = u64>, now: Instant) {
            let frames = frames.into_iter().map(FrameIndex);
            self.handle_nack(asker(number), frames, &HELD, now);
        }

        fn answers_all(&mut self, now: Instant) -> Vec<Answer> {
            self.answers(|_| true, now)
        }

        /// Earns the credit for `frames` more frames on air.
        fn earns(&mut self, frames: u64, now: Instant) {
            let top = self.top.unwrap_or(FrameIndex(0));
            for n in 1..=frames {
                self.handle_on_air(top.plus(n), 0, false, now);
            }
        }
    }

    /// A retransmitter with no credit left.
    fn spent(now: Instant) -> Retransmitter {
        let mut retransmitter = Retransmitter::default();
        retransmitter.handle_on_air(FrameIndex(0), 0, false, now);
        retransmitter.credit = 0;
        retransmitter
    }

    #[test]
    fn nack_is_answered_exactly_when_the_gathering_time_ends() {
        let mut retransmitter = Retransmitter::default();
        retransmitter.asks(1, [1_100, 1_102], at_ms(0));
        assert_eq!(retransmitter.poll_timeout(), Some(at_ms(0) + GATHER));
        assert_eq!(retransmitter.answers_all(at_ms(0) + GATHER - MICRO), []);
        let answers = retransmitter.answers_all(at_ms(0) + GATHER);
        assert_eq!(answers, [unicast(1_100, 1), unicast(1_102, 1)]);
        assert_eq!(retransmitter.poll_timeout(), None);
        assert_eq!(retransmitter.answers_all(at_ms(9)), []);
    }

    #[test]
    fn frames_outside_the_window_cost_no_credit() {
        let mut retransmitter = Retransmitter::default();
        let before = retransmitter.credit;
        retransmitter.asks(1, [0, 999, 1_500, 1_501, u64::MAX], at_ms(0));
        assert_eq!(
            (
                retransmitter.poll_timeout(),
                retransmitter.answers_all(at_ms(3))
            ),
            (None, Vec::new())
        );
        assert_eq!(
            (retransmitter.credit, retransmitter.take_refused()),
            (before, 0)
        );
        retransmitter.asks(1, [1_000, 1_499], at_ms(5));
        assert_eq!(retransmitter.answers_all(at_ms(8)).len(), 2);
        assert_eq!(retransmitter.credit, before - 2 * COST);
    }

    #[test]
    fn shared_requests_are_answered_once_and_most_requested_first() {
        let mut retransmitter = Retransmitter::default();
        retransmitter.asks(1, [1_100, 1_101, 1_102], at_ms(0));
        retransmitter.asks(2, [1_101, 1_102], at_ms(1));
        retransmitter.asks(3, [1_102], at_ms(2));
        retransmitter.asks(3, [1_102], at_ms(2));
        let before = retransmitter.credit;
        let answers = retransmitter.answers_all(at_ms(3));
        assert_eq!(answers, [group(1_102), group(1_101), unicast(1_100, 1)]);
        assert_eq!(retransmitter.credit, before - 3 * COST);
    }

    #[test]
    fn repeated_requests_after_a_multicast_get_unicast_unless_there_are_many() {
        let answered = |again: u32, at: Instant| {
            let mut retransmitter = Retransmitter::default();
            for number in 1..=5 {
                retransmitter.asks(number, [1_100], at_ms(0));
            }
            assert_eq!(retransmitter.answers_all(at_ms(3)), [group(1_100)]);
            for number in 1..=again {
                retransmitter.asks(number, [1_100], at);
            }
            retransmitter.answers_all(at + GATHER)
        };
        let soon = at_ms(20);
        assert_eq!(answered(1, soon), [unicast(1_100, 1)]);
        let three = [1, 2, 3].map(|number| unicast(1_100, number));
        assert_eq!(answered(3, soon), three);
        assert_eq!(answered(4, soon), [group(1_100)]);
        // After a second, the multicast repair is forgotten.
        assert_eq!(answered(2, at_ms(3) + MULTICAST_MEMORY), [group(1_100)]);
    }

    #[test]
    fn requests_after_two_multicasts_always_get_unicast() {
        let mut retransmitter = Retransmitter::default();
        for ms in [0, 20] {
            for number in 1..=6 {
                retransmitter.asks(number, [1_100], at_ms(ms));
            }
            assert_eq!(retransmitter.answers_all(at_ms(ms + 3)), [group(1_100)]);
        }
        for number in 1..=6 {
            retransmitter.asks(number, [1_100], at_ms(40));
        }
        let each = [1, 2, 3, 4, 5, 6].map(|number| unicast(1_100, number));
        assert_eq!(retransmitter.answers_all(at_ms(43)), each);
    }

    #[test]
    fn frame_that_is_not_held_costs_no_credit_and_does_not_count_as_sent() {
        let mut retransmitter = Retransmitter::default();
        let before = retransmitter.credit;
        for number in 1..=3 {
            retransmitter.asks(number, [1_100, 1_101], at_ms(0));
        }
        let here = |index| index != FrameIndex(1_100);
        assert_eq!(retransmitter.answers(here, at_ms(3)), [group(1_101)]);
        assert_eq!(retransmitter.credit, before - COST);
        // The frame has arrived in the meantime.
        for number in 1..=3 {
            retransmitter.asks(number, [1_100], at_ms(20));
        }
        assert_eq!(retransmitter.answers_all(at_ms(23)), [group(1_100)]);
    }

    /// Returns the percentage of the listeners' requests that are served while strangers flood the retransmitter.
    ///
    /// Each listener loses one frame in `loses`. The strangers use `ports` ports, and request the oldest frames, or the newest if `newest`
    /// is set.
    fn got_beside_strangers(listeners: u32, loses: u64, ports: u64, newest: bool) -> usize {
        let mut retransmitter = Retransmitter::default();
        let (mut asked, mut got) = (0, 0);
        for n in 0..1_500u64 {
            let now = at_ms(n * 20);
            retransmitter.earns(1, now);
            let top = 1_100 + n % 300;
            let first = if newest { top } else { 1_000 };
            for port in 0..10 {
                let from = stranger(((n * 10 + port) % ports) as u16);
                let frames = (first..first + 65).map(FrameIndex);
                retransmitter.handle_nack(from, frames, &HELD, now);
            }
            for number in (0..listeners).filter(|k| (n + u64::from(k * 7)).is_multiple_of(loses)) {
                // No two listeners lose the same frame.
                retransmitter.asks(number, [top + u64::from(number)], now);
                asked += 1;
            }
            let belongs = |to: SocketAddr| (0..listeners).any(|k| asker(k).addr == to);
            let answers = retransmitter.answers_all(now + GATHER);
            let served = answers
                .iter()
                .filter(|answer| answer.to.is_none_or(belongs));
            got += served.count();
        }
        got * 100 / asked
    }

    #[test]
    #[ignore = "slow"]
    fn strangers_cannot_starve_listeners_from_any_number_of_ports() {
        // The number of listeners, the n for which each loses one frame in n, and the lowest percentage served.
        for (listeners, loses, least) in [(1, 5, 100), (3, 10, 100), (8, 20, 90), (20, 50, 90)] {
            for (ports, newest) in [(1, false), (12, false), (1_000, false), (12, true)] {
                let percent = got_beside_strangers(listeners, loses, ports, newest);
                let case = format!("{listeners} listeners, {ports} ports, newest: {newest}");
                assert!(percent >= least, "{case}: {percent} %");
            }
        }
    }

    #[test]
    fn multicast_repair_by_another_holder_is_not_repeated_and_costs_credit() {
        let mut retransmitter = Retransmitter::default();
        let before = retransmitter.credit;
        for number in 1..=2 {
            retransmitter.asks(number, [1_100, 1_101], at_ms(0));
        }
        retransmitter.handle_group_repair(FrameIndex(1_100), at_ms(2));
        assert_eq!(retransmitter.answers_all(at_ms(3)), [group(1_101)]);
        assert_eq!(retransmitter.credit, before - 2 * COST);
        // The other holder's repair reached all requesters but one.
        retransmitter.asks(2, [1_100], at_ms(20));
        assert_eq!(retransmitter.answers_all(at_ms(23)), [unicast(1_100, 2)]);
        // The credit does not fall below zero.
        for n in 0..1_000 {
            retransmitter.handle_group_repair(FrameIndex(n), at_ms(30));
        }
        assert_eq!(retransmitter.credit, 0);
    }

    #[test]
    fn frames_on_air_earn_repairs_up_to_a_limit() {
        let earned = |frames: u64, needed: u64, stands_by: bool| {
            let mut retransmitter = spent(at_ms(0));
            for n in 1..=frames {
                retransmitter.handle_on_air(FrameIndex(n), needed, stands_by, at_ms(n * 20));
            }
            retransmitter.credit as f64 / COST as f64
        };
        let table = [
            (100, 33, false, 45.0),
            (300, 33, false, 135.0),
            // The credit is capped at 150 repairs, or at what two listeners need to tune in if that is more.
            (1_000, 33, false, 150.0),
            (1_000, 258, false, 450.0),
            (2_000, 258, false, 516.0),
            (1_600, 33, true, 32.0),
        ];
        for (frames, needed, stands_by, repairs) in table {
            assert_eq!(
                earned(frames, needed, stands_by),
                repairs,
                "{frames} frames"
            );
        }
        // A jump in the index earns only limited credit, and an old frame earns none.
        let mut retransmitter = spent(at_ms(0));
        retransmitter.handle_on_air(FrameIndex(10_000), 33, false, at_ms(20));
        assert_eq!(retransmitter.credit, MAX_CREDITED_FRAMES * CREDIT_PER_FRAME);
        retransmitter.handle_on_air(FrameIndex(9_000), 33, false, at_ms(20));
        assert_eq!(retransmitter.credit, MAX_CREDITED_FRAMES * CREDIT_PER_FRAME);
    }

    #[test]
    fn credit_grows_per_requester_for_a_few_and_at_a_fixed_rate_for_many() {
        let table = [
            (0, 45),
            (1, 45),
            (2, 60),
            (3, 90),
            (4, 45),
            (50, 45),
            (256, 45),
        ];
        for (askers, of_a_hundred) in table {
            let mut retransmitter = spent(at_ms(0));
            for number in 0..askers {
                retransmitter.asks(number, [1_100], at_ms(1));
            }
            retransmitter.earns(100, at_ms(2));
            assert_eq!(retransmitter.credit, of_a_hundred * COST, "{askers}");
        }
    }

    #[test]
    fn requests_without_credit_are_refused_and_counted() {
        let mut retransmitter = spent(at_ms(0));
        retransmitter.asks(1, [1_100, 1_101], at_ms(0));
        assert_eq!(retransmitter.answers_all(at_ms(3)), []);
        assert_eq!(
            (retransmitter.take_refused(), retransmitter.poll_timeout()),
            (2, None)
        );
        retransmitter.earns(3, at_ms(60));
        retransmitter.asks(1, [1_100, 1_101], at_ms(60));
        assert_eq!(retransmitter.answers_all(at_ms(63)), [unicast(1_100, 1)]);
    }

    #[test]
    fn modest_requester_is_fully_served_when_credit_is_short() {
        let mut retransmitter = Retransmitter::default();
        let (mut little, mut much) = (0, 0);
        // For a minute, one listener misses every tenth frame while the other requests ten frames for each one on air.
        for n in 0..3_000 {
            let now = at_ms(n * 20);
            retransmitter.earns(1, now);
            retransmitter.asks(1, (0..10).map(|k| 1_000 + (n + k * 40) % 400), now);
            if n % 10 == 0 {
                retransmitter.asks(2, [1_400 + n % 100], now);
            }
            for answer in retransmitter.answers_all(now + GATHER) {
                match answer.to {
                    Some(to) if to == asker(2).addr => little += 1,
                    _ => much += 1,
                }
            }
        }
        assert_eq!(little, 300);
        // Two requesters earn three fifths of the stream, in addition to the initial credit.
        assert!((1_400..=1_600).contains(&much), "{much}");
    }

    #[test]
    fn last_credit_is_reserved_for_repairs_that_serve_most_requesters() {
        // The number of requesters that a repair serves, and the credit (in repairs) that must remain after it.
        let table = [(1, 75), (2, 37), (3, 18), (4, 9), (5, 4), (6, 0), (8, 0)];
        for (serves, left) in table {
            for (credit, is_sent) in [(left + 2, true), (left, false)] {
                let mut retransmitter = spent(at_ms(0));
                for number in 1..=8 {
                    retransmitter.asks(number, [1_000], at_ms(0));
                }
                retransmitter.requests.clear();
                retransmitter.credit = credit * COST;
                for number in 1..=serves {
                    retransmitter.asks(number, [1_100], at_ms(0));
                }
                let sent = !retransmitter.answers_all(at_ms(3)).is_empty();
                assert_eq!(sent, is_sent, "{credit} repairs are left for {serves}");
            }
        }
    }

    #[test]
    fn new_listener_gets_half_a_second_at_once() {
        for others in [0, 20] {
            let mut retransmitter = Retransmitter::default();
            retransmitter.handle_on_air(FrameIndex(1_499), 33, false, at_ms(0));
            retransmitter.earns(200, at_ms(0));
            for number in 0..others {
                retransmitter.asks(10 + number, [1_000], at_ms(0));
            }
            retransmitter.answers_all(at_ms(3));
            retransmitter.asks(1, 1_467..1_500, at_ms(5));
            assert_eq!(
                retransmitter.answers_all(at_ms(8)).len(),
                33,
                "{others} others"
            );
        }
    }

    #[test]
    #[ignore = "slow"]
    fn flood_of_nacks_takes_bounded_memory() {
        let mut retransmitter = Retransmitter::default();
        let mut answers = 0;
        for n in 0..100_000u32 {
            let now = at_ms(u64::from(n) / 100);
            retransmitter.asks(n, [1_000 + u64::from(n) % 500], now);
            if n % 100 == 0 {
                answers += retransmitter.answers_all(now).len();
            }
            assert!(retransmitter.shares.len() <= MAX_ACCOUNTS);
        }
        assert!(answers as u64 <= INITIAL_CREDIT / COST, "{answers}");
        assert!(retransmitter.to_group.len() <= MAX_REQUESTED);
        let held = FrameIndex(0)..FrameIndex(1_000_000);
        let frames = (0..100_000).map(FrameIndex);
        retransmitter.handle_nack(asker(1), frames, &held, at_ms(2_000));
        (2..5_000).for_each(|number| {
            retransmitter.handle_nack(
                asker(number),
                [FrameIndex(0)].into_iter(),
                &held,
                at_ms(2_001),
            );
        });
        assert_eq!(retransmitter.requests.len(), MAX_REQUESTED);
        let named = retransmitter
            .requests
            .values()
            .map(|request| request.requesters.len());
        assert_eq!(named.max(), Some(MAX_REQUESTERS));
        for n in 0..10_000 {
            retransmitter.handle_group_repair(FrameIndex(n), at_ms(2_002));
        }
        assert!(retransmitter.to_group.len() <= MAX_REQUESTED);
        // A second later, requests are served again.
        retransmitter.earns(1_000, at_ms(4_000));
        retransmitter.asks(7, [1_200], at_ms(4_000));
        assert_eq!(
            retransmitter.answers_all(at_ms(4_000) + 5 * MS),
            [unicast(1_200, 7)]
        );
    }
}
