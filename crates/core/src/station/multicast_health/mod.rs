//! Monitor of a node's multicast reception and of its network interface.
//!
//! Multicast fails without an error: a switch forgets a member, or an access point drops or delays group traffic. The monitor compares what
//! arrives with what should, and reports when the node needs [unicast delivery](super::delivery). It does not look for the cause, which is
//! the job of `lanradio doctor`.
//!
//! * `reception`: detection of outages
//! * `membership`: rejoining the groups
//! * `link`: the state of the interface

mod interface;
mod link;
mod membership;
mod reception;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::net::IpAddr;
use std::ops::RangeInclusive;
use std::time::Duration;

use super::random::Random;
pub use interface::{Expected, HealthEvent, Heard, Link, Output};
use lanradio_wire::time::Instant;
use link::LinkMonitor;
pub use link::REPORT_AFTER;
use membership::Membership;
use reception::Reception;

/// Run loops wake at least once a second, so a longer pause means that the node has stalled or slept.
const AWAY: Duration = Duration::from_millis(1_500);
/// Other nodes count as present for this long after one was heard.
const PRESENT: Duration = Duration::from_secs(5);
/// How often a waiting node asks which station is on air, in milliseconds.
const SEEK_MS: RangeInclusive<u64> = 30_000..=60_000;

/// Monitors multicast reception, the group membership and the network interface.
#[derive(Debug)]
pub struct MulticastHealth {
    random: Random,
    latest: Instant,
    expected: Expected,
    reception: Reception,
    membership: Membership,
    link: LinkMonitor,
    /// The start of the outage that has been reported.
    reported: Option<Instant>,
    /// When any other node was last heard, by multicast or unicast.
    others_heard_at: Option<Instant>,
    seek_at: Instant,
    ticked_at: Instant,
    outputs: VecDeque<Output>,
}

impl MulticastHealth {
    /// Creates a monitor. `is_down` means that the interface is switched off, and that the user already knows.
    pub fn new(now: Instant, seed: u64, is_down: bool) -> MulticastHealth {
        let mut random = Random::new(seed);
        MulticastHealth {
            membership: Membership::new(random.bits(), now),
            random,
            latest: now,
            expected: Expected::default(),
            reception: Reception::default(),
            link: LinkMonitor::new(now, is_down),
            reported: None,
            others_heard_at: None,
            seek_at: now,
            ticked_at: now,
            outputs: VecDeque::new(),
        }
    }

    /// Renews the membership this often, for a test.
    pub fn set_renewal(&mut self, every: Duration) {
        self.membership.set_renewal(every, self.latest);
    }

    /// Records that a packet of the followed leader arrived at `at`.
    pub fn handle_heard(&mut self, heard: Heard, at: Instant) {
        self.reception.handle_heard(heard, at);
        self.handle_other_node(at);
    }

    /// Records that a message of any other node arrived at `at`.
    pub fn handle_other_node(&mut self, at: Instant) {
        self.others_heard_at = self.others_heard_at.max(Some(at));
    }

    /// Starts a trial subscription because this node is covering: the leader may be alive, and its multicast only late.
    pub fn handle_covering(&mut self, now: Instant) {
        self.reception.start_trial(now);
    }

    /// Records that the player had to conceal a frame.
    pub fn handle_gap(&mut self, now: Instant) {
        self.reception.handle_gap(now);
    }

    /// Sets the state of the interface.
    pub fn set_link(&mut self, link: Link, now: Instant) {
        self.latest = self.latest.max(now);
        if self.link.set(link, self.latest, &mut self.outputs) {
            self.reconnect();
        }
    }

    /// Reports that the groups were joined on a recreated interface, or that this node's address has changed. `address` holds the new
    /// address and the old one.
    pub fn handle_moved(
        &mut self,
        is_remade: bool,
        address: Option<(IpAddr, IpAddr)>,
        now: Instant,
    ) {
        self.latest = self.latest.max(now);
        let remade = (is_remade && !self.link.is_reported()).then_some(HealthEvent::Recreated);
        let address = address.map(|(now, before)| HealthEvent::Address { now, before });
        self.outputs
            .extend(remade.into_iter().chain(address).map(Output::Report));
        self.reception.restart();
        self.membership.handle_joined(self.latest);
    }

    /// Resets the monitor, because this node has moved to another network.
    pub fn handle_network(&mut self, now: Instant) {
        self.latest = self.latest.max(now);
        self.link = LinkMonitor::new(self.latest, false);
        self.reception = Reception::default();
        self.reported = None;
        self.membership.handle_joined(self.latest);
        self.seek_at = self.latest;
    }

    /// Does what is due, given what is `expected` from now on. Call it after all sockets have been read.
    pub fn handle_timeout(&mut self, expected: Expected, now: Instant) {
        self.latest = self.latest.max(now);
        let now = self.latest;
        let before = std::mem::replace(&mut self.expected, expected);
        if before.heartbeats != expected.heartbeats {
            self.reception.restart();
        }
        if expected.seeks && !before.seeks {
            self.seek_at = now + self.random.wait_ms(SEEK_MS);
        }
        // The switches may have forgotten a node that has stalled, unless packets kept arriving in its sockets.
        let was_away = now.since(std::mem::replace(&mut self.ticked_at, now)) > AWAY;
        if was_away && self.others_heard_at.is_none_or(|at| now.since(at) > AWAY) {
            self.reconnect();
        }
        self.link.handle_timeout(now, &mut self.outputs);
        if !self.link.is_up() {
            return;
        }
        self.reception.set_expected(expected, now);
        self.reception.handle_timeout(now);
        self.report_outage();
        let is_silent = self.is_silent();
        let last_frame_at = self.reception.last_frame_at();
        self.membership
            .handle_timeout(is_silent, last_frame_at, now, &mut self.outputs);
        if expected.seeks && now >= self.seek_at {
            self.seek_at = now + self.random.wait_ms(SEEK_MS);
            self.outputs.push_back(Output::Seek);
        }
    }

    /// The next output, in order.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// When to call [`MulticastHealth::handle_timeout`] next, if nothing arrives before.
    pub fn poll_timeout(&self) -> Option<Instant> {
        if !self.link.is_up() {
            return self.link.poll_timeout();
        }
        let deadlines = [
            self.reception.silent_at().filter(|at| *at > self.latest),
            self.expected.seeks.then_some(self.seek_at),
            Some(self.membership.poll_timeout()),
        ];
        deadlines.into_iter().flatten().min()
    }

    /// Whether any other node, of any station, has been heard recently.
    pub fn hears_others(&self, now: Instant) -> bool {
        self.others_heard_at.is_some_and(|at| now < at + PRESENT)
    }

    /// Whether this node should subscribe, because of an outage or to find out whether there is one.
    pub fn wants_unicast(&self) -> bool {
        self.reception.wants_unicast(self.latest)
    }

    /// Whether multicast is known to be missing, lossy or late.
    pub fn has_outage(&self) -> bool {
        self.reception.outage_since().is_some()
    }

    /// Whether frames or heartbeats are overdue on the group.
    pub fn is_silent(&self) -> bool {
        self.reception.is_silent(self.latest)
    }

    /// Whether the leader is alive although its stream does not arrive on the group.
    pub fn lacks_stream(&self) -> bool {
        self.reception.lacks_stream(self.latest)
    }

    /// Restarts monitoring after the link went down or up, or after a stall. Rejoins the groups if the link is up.
    fn reconnect(&mut self) {
        self.reception.restart();
        if self.link.is_up() {
            self.outputs.push_back(Output::Rejoin);
            self.membership.handle_joined(self.latest);
            self.seek_at = self.latest;
        }
    }

    fn report_outage(&mut self) {
        let since = self.reception.outage_since();
        let notice = match (std::mem::replace(&mut self.reported, since), since) {
            (None, Some(_)) => HealthEvent::Outage,
            (Some(since), None) => HealthEvent::Recovered {
                after: self.latest.since(since),
            },
            _ => return,
        };
        self.outputs.push_back(Output::Report(notice));
    }
}
