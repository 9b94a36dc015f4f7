//! The node's side of `station::clock`: it routes probes and their answers according to its role.

use std::net::SocketAddr;
use std::time::Duration;

use super::follower::Follower;
use super::roles::Role;
use super::{HEARTBEAT, Node};
use crate::station::clock::{ProbeOutcome, StationClock};
use lanradio_wire::control::Message;
use lanradio_wire::probe::{Probe, Time};
use lanradio_wire::time::Instant;

impl Node {
    /// The station clock: a leader's own, or a follower's estimate. `None` before the leader's first answer.
    pub fn station_clock(&self) -> Option<StationClock> {
        match &self.role {
            Role::Following(_) => self.session.clock.current(),
            role => role.leader().map(|leader| leader.clock),
        }
    }

    /// How well a follower knows the station clock.
    #[cfg(test)]
    pub(super) fn clock_estimate(&self) -> Option<crate::station::clock::Estimate> {
        let follows = matches!(self.role, Role::Following(_));
        follows.then(|| self.session.clock.estimate(self.latest))?
    }

    /// Updates the timestamps of a probe or its answer. Call it just before `message` is sent.
    ///
    /// The rest of a turn passes between building a message and sending it. Half of that delay would otherwise become a clock error.
    pub(crate) fn handle_sending(&mut self, message: &mut Message, now: Instant) {
        match (message, &self.role) {
            (Message::Probe(probe), _) => self.session.clock.handle_sending(probe, now),
            (Message::Time(time), Role::Leading(leader)) if leader.term == time.term => {
                let waited_us = leader
                    .clock
                    .station_us(now)
                    .saturating_sub(time.received_us);
                time.waited_us = u32::try_from(waited_us).unwrap_or(u32::MAX);
            }
            _ => {}
        }
    }

    /// Probes the leader if that is due. Returns the next deadline.
    pub(super) fn tick_clock(&mut self) -> Option<Instant> {
        let (addr, leader) = match &self.role {
            Role::Leading(leader) => {
                self.session.clock.handle_leading(leader.clock, self.latest);
                return None;
            }
            Role::Following(following) if !self.follows_itself() => (
                following.addr,
                following.addr.map(|_| following.term.leader),
            ),
            _ => (None, None),
        };
        let peers = self.session.roster.len();
        let clock = &mut self.session.clock;
        if let Some(probe) = clock.handle_timeout(leader, peers, &mut self.random, self.latest) {
            self.send_control(addr, Message::Probe(probe));
        }
        // A steady probe can wait for the next heartbeat, which wakes this node anyway and finds the leader awake too.
        let slack = if self.session.clock.is_steady(self.latest) {
            HEARTBEAT
        } else {
            Duration::ZERO
        };
        Some(self.session.clock.poll_timeout()? + slack)
    }

    pub(super) fn handle_probe(&mut self, from: SocketAddr, probe: &Probe, arrived: Instant) {
        let Role::Leading(leader) = &self.role else {
            return;
        };
        let term = leader.term;
        let clock = leader.clock;
        let now = self.latest;
        let outcome = self.session.clock.handle_probe(
            (from, probe),
            (term, clock),
            &self.session.roster,
            arrived,
            now,
        );
        match outcome {
            Ok(ProbeOutcome::Answer(time)) => self.send_control(Some(from), Message::Time(time)),
            Ok(ProbeOutcome::Resign) => {
                let mut following = Follower::new(term, now);
                following.keep_clock(clock, self.next().minus(1));
                self.become_follower(following, "its clock has jumped");
            }
            Err(doubt) => self.refuse(doubt, Some(from)),
        }
    }

    pub(super) fn handle_time(&mut self, from: SocketAddr, time: &Time, arrived: Instant) {
        if let Role::Following(following) = &self.role
            && (following.addr, following.term) == (Some(from), time.term)
            && time.station == self.config.station
            && let Err(doubt) = self.session.clock.handle_time(time, arrived)
        {
            self.refuse(doubt, Some(from));
        }
    }
}
