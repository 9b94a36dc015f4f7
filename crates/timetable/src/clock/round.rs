//! One reading of the trusted system clocks, and their median.

use std::net::SocketAddr;
use std::time::Duration;

use super::follower::sample;
use super::peers::Voter;
use super::time::AGREE_US;
use lanradio_wire::NodeId;
use lanradio_wire::site::time::{Reply, Source};
use lanradio_wire::time::{ClockMap, Instant};

const RETRY_AFTER: Duration = Duration::from_millis(200);
const MAX_TRIES: u32 = 4;

/// The probes to the voters, and their answers so far.
#[derive(Debug)]
pub(super) struct Round {
    began: Instant,
    awaited: Vec<Voter>,
    votes: Vec<Vote>,
    tries: u32,
    due_at: Instant,
}

/// One system clock.
#[derive(Clone, Copy, Debug)]
pub(super) struct Vote {
    pub(super) voter: Voter,
    pub(super) clock: ClockMap,
    /// The reading is at most this far off.
    pub(super) error_us: u64,
}

/// The result of a round.
#[derive(Clone, Copy, Debug)]
pub(super) struct Median {
    pub(super) vote: Vote,
    /// True if there are at most two clocks, and no other agrees with this one.
    pub(super) is_alone: bool,
}

impl Round {
    /// A round among these voters. `system` is this node's clock, which needs no probe.
    pub(super) fn new(voters: &[Voter], system: ClockMap, now: Instant) -> Round {
        let (own, awaited): (Vec<_>, _) = voters.iter().partition(|voter| voter.addr.is_none());
        let vote = |voter| Vote {
            voter,
            clock: system,
            error_us: 0,
        };
        Round {
            began: now,
            awaited,
            votes: own.into_iter().map(vote).collect(),
            tries: 0,
            due_at: now,
        }
    }

    pub(super) fn handle_reply(&mut self, process: NodeId, reply: &Reply, arrived: Instant) {
        let sample = sample(reply, arrived);
        let round_trip_us = sample.round_trip_us().filter(|_| sample.sent >= self.began);
        let index = self
            .awaited
            .iter()
            .position(|voter| voter.process == process);
        let Some((round_trip_us, index)) = round_trip_us.zip(index) else {
            return;
        };
        let voter = self.awaited.swap_remove(index);
        let one_way_us = round_trip_us / 2.0;
        if reply.offer.own == voter.source {
            self.votes.push(Vote {
                voter,
                clock: ClockMap::new(arrived, reply.system_us as f64 + one_way_us, 0.0),
                error_us: one_way_us as u64,
            });
        }
    }

    /// The voters to probe now.
    pub(super) fn poll_probes(&mut self, now: Instant) -> impl Iterator<Item = SocketAddr> {
        let is_due = now >= self.due_at && self.tries < MAX_TRIES;
        if is_due {
            self.tries += 1;
            self.due_at = now + RETRY_AFTER;
        }
        self.awaited
            .iter()
            .filter_map(move |voter| voter.addr.filter(|_| is_due))
    }

    pub(super) fn poll_timeout(&self) -> Instant {
        self.due_at
    }

    pub(super) fn is_complete(&self) -> bool {
        self.awaited.is_empty()
    }

    pub(super) fn is_over(&self, now: Instant) -> bool {
        self.is_complete() || self.tries >= MAX_TRIES && now >= self.due_at
    }

    /// The voters, if none of them has answered.
    pub(super) fn unreachable(&self) -> Vec<NodeId> {
        let awaited = self.awaited.iter().filter(|_| self.votes.is_empty());
        awaited.map(|voter| voter.process).collect()
    }

    pub(super) fn into_votes(self) -> Vec<Vote> {
        self.votes
    }
}

/// The median of the best class of clocks. Of two in the middle, it picks the one nearer to `current_us`, so that a newcomer cannot move
/// the time alone. Without a current time, it picks the lower process ID.
pub(super) fn median(
    mut votes: Vec<Vote>,
    current_us: Option<u64>,
    now: Instant,
) -> Option<Median> {
    let best: Source = votes.iter().map(|vote| vote.voter.source).max()?;
    votes.retain(|vote| vote.voter.source == best);
    let shown_us = |vote: &Vote| vote.clock.shown_us(now).max(0) as u64;
    votes.sort_by_key(shown_us);
    let middle = &votes[(votes.len() - 1) / 2..=votes.len() / 2];
    let distance = |vote: &Vote| current_us.map(|us| us.abs_diff(shown_us(vote)));
    let vote = *middle
        .iter()
        .min_by_key(|vote| (distance(vote), vote.voter.process))?;
    let agrees = |other: &&Vote| shown_us(other).abs_diff(shown_us(&vote)) <= AGREE_US;
    let is_alone = votes.len() <= 2 && votes.iter().filter(agrees).count() == 1;
    // Prefer this node's own clock, which is read without error, if it is within the median's error.
    let is_own_and_same = |own: &&Vote| {
        own.voter.addr.is_none() && shown_us(own).abs_diff(shown_us(&vote)) <= vote.error_us
    };
    Some(Median {
        vote: votes.iter().find(is_own_and_same).copied().unwrap_or(vote),
        is_alone,
    })
}
