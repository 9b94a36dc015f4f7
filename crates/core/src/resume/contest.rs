//! The choice between two leaders of one station name, when the parts of a split network meet.
//!
//! Each leader claims the station for its side, and both compare the same two claims. If the two still have one station id, the result
//! decides their contest for the lead. Otherwise the loser ends its station, and joins the other.
//!
//! Release 0.1.2 makes no claims. Against a leader of that release, each resumed station offers its version instead, and the older one
//! yields. A station that was never resumed offers nothing, and wins against one that was resumed recently.

use std::cmp::Ordering;
use std::time::Duration;

use crate::station::Node;
use lanradio_wire::site::resume::Side;
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, StationId};

/// A leader that has made no claim or offer within this time will make none.
const ANSWER_TIMEOUT: Duration = Duration::from_millis(1_500);
/// The minimum and maximum interval between claims, which doubles each time. Two leaders with one station id decide within 60 ms.
const CLAIM_EVERY: [Duration; 2] = [Duration::from_millis(10), Duration::from_secs(1)];
/// How long a claim stays valid.
const CLAIM_LASTS: Duration = Duration::from_secs(3);

/// The claim of another leader.
#[derive(Clone, Copy, Debug)]
pub(super) struct Claim {
    pub(super) station: StationId,
    pub(super) leader: NodeId,
    pub(super) side: Side,
    pub(super) heard_at: Instant,
}

/// A leader's state while it hears another one.
#[derive(Debug)]
pub(super) struct Contest {
    /// This leader's side at the start of the contest. It stays fixed, so that both leaders compare the same two sides.
    pub(super) side: Side,
    since: Instant,
    claims_at: Instant,
}

impl Claim {
    pub(super) fn is_current(&self, now: Instant) -> bool {
        now < self.heard_at + CLAIM_LASTS
    }
}

impl Contest {
    pub(super) fn new(side: Side, now: Instant) -> Contest {
        Contest {
            side,
            since: now,
            claims_at: now,
        }
    }

    /// Whether to send this leader's claim now.
    pub(super) fn poll_claim(&mut self, now: Instant) -> bool {
        let is_due = now >= self.claims_at;
        if is_due {
            self.claims_at = now + now.since(self.since).clamp(CLAIM_EVERY[0], CLAIM_EVERY[1]);
        }
        is_due
    }

    pub(super) fn poll_timeout(&self) -> Instant {
        self.claims_at
    }

    /// Whether the other leader would have made a claim by now.
    pub(super) fn is_overdue(&self, now: Instant) -> bool {
        now >= self.since + ANSWER_TIMEOUT
    }

    /// Tells the node whether it has won against this claim.
    pub(super) fn settle(&self, node: &mut Node, claim: &Claim) {
        let order = compare(&self.side, &claim.side);
        if claim.station != node.config().station {
            let tie_break =
                (self.side.version, node.config().node).cmp(&(claim.side.version, claim.leader));
            node.yield_to(order.then(tie_break).is_lt().then_some(claim.station));
        } else if order.is_ne() {
            node.settle_contest(claim.leader, order.is_gt());
        }
    }
}

/// Orders two sides by their number of rooms, and then by the time of their last command.
pub(super) fn compare(one: &Side, other: &Side) -> Ordering {
    // Two nodes see the same command at slightly different times.
    let commands = one
        .command
        .zip(other.command)
        .filter(|(one, other)| one.number != other.number);
    let by_command = commands.map_or(Ordering::Equal, |(one, other)| one.at_ms.cmp(&other.at_ms));
    one.rooms.cmp(&other.rooms).then(by_command)
}
