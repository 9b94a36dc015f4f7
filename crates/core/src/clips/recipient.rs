//! What an announcer knows of one addressed speaker: its clock, the packets that it holds, and when to send the next round.
//!
//! A round is the packets that the speaker lacks in its window, followed by an offer. Packets are sent only after an answer to the
//! previous ones, so a dead or slow speaker gets nothing but offers.

use std::time::Duration;

use super::inbox::TURN;
use super::output::{Peer, Receipt};
use crate::station::clock::{ClockFilter, Sample};
use lanradio_wire::TrackId;
use lanradio_wire::site::clip::{
    MAX_SKEW_PPB, Message, Outcome, Plan, Progress, Sound, State, Status, WINDOW,
};
use lanradio_wire::time::Instant;

/// An offer is repeated after this time without an answer.
const RETRY: Duration = Duration::from_millis(50);
/// The time from an answer to the next offer, while there is nothing to send.
const POLL: Duration = Duration::from_millis(100);
/// A clip starts after this many measurements of the speaker's clock, which are taken [`PROBE`] apart.
const MIN_SAMPLES: u32 = 8;
const PROBE: Duration = Duration::from_millis(10);
/// The most that a start is postponed for a slow link. A live clip always gets this much, since each of its packets can be held up.
const MAX_ALLOWANCE: Duration = Duration::from_millis(650);
/// A speaker that has not answered for this long is not waited for.
const ABSENT_AFTER: Duration = Duration::from_secs(2);
/// The size limit for the packets in one datagram, including their length fields. A larger packet travels alone.
const DATAGRAM_BYTES: usize = 1_100;

#[derive(Debug)]
pub(super) struct Recipient {
    pub(super) peer: Peer,
    pub(super) next_round: Instant,
    /// The latest round that was sent, the latest that had packets, and the latest that was answered.
    round: u32,
    data_round: u32,
    answered_round: u32,
    /// When the first of the unanswered offers was sent.
    asked_at: Option<Instant>,
    /// The longest wait for an answer so far, whether datagrams were slow or lost.
    longest_wait: Duration,
    /// The speaker's latest state, and the send time of the offer that it answers.
    state: Option<(State, Instant)>,
    clock: ClockFilter,
    samples: u32,
}

impl Recipient {
    pub(super) fn new(peer: Peer, now: Instant) -> Recipient {
        Recipient {
            peer,
            next_round: now,
            round: 0,
            data_round: 0,
            answered_round: 0,
            asked_at: None,
            longest_wait: Duration::ZERO,
            state: None,
            clock: ClockFilter::default(),
            samples: 0,
        }
    }

    /// Takes the answer to an offer. `has_start` says whether the clip has a start that the speaker should know.
    pub(super) fn handle_status(&mut self, status: &Status, has_start: bool, arrived: Instant) {
        let offered = Instant::from_micros(status.offered_us);
        let is_new = self.answered_round < status.round && status.round <= self.round;
        if !is_new || offered > arrived || self.outcome().is_some() {
            return;
        }
        self.answered_round = status.round;
        let wait = self.silence(arrived).max(arrived.since(offered));
        self.longest_wait = self.longest_wait.max(wait);
        self.asked_at = None;
        self.state = Some((status.state, offered));
        self.clock.handle_sample(&Sample {
            sent: offered,
            received_us: status.arrived_us,
            replied_us: status.sent_us,
            heard: arrived,
            rate_sigma_ppm: 0.0,
        });
        self.samples = self.samples.saturating_add(1);
        if status.round == self.round {
            let is_urgent = has_start && self.lacks_start() || self.samples < MIN_SAMPLES;
            self.next_round = arrived + if is_urgent { PROBE } else { POLL };
        }
    }

    /// Begins a round that ends in an offer, and returns its number. A `start` that is still ahead is repeated quickly until the speaker
    /// confirms it.
    pub(super) fn begin_round(&mut self, start: Option<Instant>, now: Instant) -> u32 {
        self.round += 1;
        let is_urgent = start.is_some_and(|start| now < start) && self.lacks_start();
        self.next_round = now + if is_urgent { PROBE } else { RETRY };
        self.asked_at.get_or_insert(now);
        self.round
    }

    /// The first frame that may be sent to the speaker now, out of `available`.
    pub(super) fn wanted(&self, available: u32) -> Option<u32> {
        let held = self.progress()?.held;
        (held < available && self.answered_round >= self.data_round).then_some(held)
    }

    /// The datagrams for the next round.
    pub(super) fn take_missing(&mut self, clip: TrackId, all: &[Vec<u8>]) -> Vec<Message> {
        let Some(Progress { held, ahead, .. }) = self.progress() else {
            return Vec::new();
        };
        self.data_round = self.round + 1;
        let window = all.iter().skip(held as usize).zip(0..WINDOW);
        let mut messages = Vec::new();
        let mut bytes = 0;
        for (packet, n) in window.filter(|(_, n)| ahead >> n & 1 == 0) {
            let size = packet.len() + 3;
            bytes += size;
            match messages.last_mut() {
                Some(Message::Packets { first, packets, .. })
                    if *first + packets.len() as u32 == held + n && bytes <= DATAGRAM_BYTES =>
                {
                    packets.push(packet.clone());
                }
                _ => {
                    bytes = size;
                    messages.push(Message::Packets {
                        clip,
                        first: held + n,
                        packets: vec![packet.clone()],
                    });
                }
            }
        }
        messages
    }

    /// The earliest start that the speaker accepts and can learn of in time, on this node's clock; `None` unless the clip has its turn
    /// there.
    pub(super) fn earliest_start(&self, is_live: bool, now: Instant) -> Option<Instant> {
        let age = now.since(self.state?.1);
        let earliest_us = self.progress()?.earliest_us?;
        let offset_us = self.clock.estimate(now)?.offset_us;
        let earliest = Instant::from_micros((earliest_us as f64 - offset_us) as u64);
        let allowance = if is_live {
            MAX_ALLOWANCE
        } else {
            self.longest_wait.min(MAX_ALLOWANCE)
        };
        (age < TURN && self.samples >= MIN_SAMPLES).then_some(earliest + age + allowance)
    }

    /// Translates a start on this node's clock to the speaker's.
    pub(super) fn plan(&self, start: Instant, now: Instant) -> Plan {
        self.clock
            .estimate(now)
            .map_or(Plan::Wait, |estimate| Plan::Play {
                at_us: now.offset_by(estimate.offset_us.round() as i64).as_micros(),
                position_us: now.micros_after(start),
                skew_ppb: ((-estimate.skew_ppm * 1e3) as i32).clamp(-MAX_SKEW_PPB, MAX_SKEW_PPB),
            })
    }

    /// The speaker's progress with the clip; `None` before its first answer and once it has closed the clip.
    pub(super) fn progress(&self) -> Option<Progress> {
        match self.state? {
            (State::Open(progress), _) => Some(progress),
            (State::Closed(_), _) => None,
        }
    }

    pub(super) fn outcome(&self) -> Option<Outcome> {
        match self.state? {
            (State::Closed(outcome), _) => Some(outcome),
            (State::Open(_), _) => None,
        }
    }

    /// Whether the speaker is still answering and has not finished.
    pub(super) fn is_present(&self, now: Instant) -> bool {
        self.outcome().is_none() && self.silence(now) < ABSENT_AFTER
    }

    /// How long an answer has been outstanding.
    pub(super) fn silence(&self, now: Instant) -> Duration {
        self.asked_at.map_or(Duration::ZERO, |at| now.since(at))
    }

    /// The receipt to expect, if it is already known that the speaker will not play the clip.
    pub(super) fn failure(&self, now: Instant) -> Option<Receipt> {
        if !self.is_present(now) {
            return Some(self.receipt());
        }
        (self.progress()?.sound == Sound::Missing).then_some(Receipt {
            process: self.peer.process,
            outcome: Some(Outcome::NoSound),
        })
    }

    pub(super) fn receipt(&self) -> Receipt {
        Receipt {
            process: self.peer.process,
            outcome: self.outcome(),
        }
    }

    fn lacks_start(&self) -> bool {
        self.progress().is_some_and(|known| !known.is_scheduled)
    }
}
