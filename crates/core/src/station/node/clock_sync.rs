//! The node's side of `station::clock`: it routes probes and their answers according to its role.

use std::time::Duration;

use super::roles::Role;
use super::{HEARTBEAT, Node};
use crate::station::clock::StationClock;
use lanradio_wire::control::Message;
use lanradio_wire::time::{Instant, is_plausible};

impl Node {
    /// The station clock: a leader's own, or a follower's estimate. `None` before the leader's first answer.
    pub fn station_clock(&self) -> Option<StationClock> {
        match &self.role {
            Role::Following(_) => self.ctx.session.clock.current(),
            role => role.leader().map(|leader| leader.clock),
        }
    }

    /// The most that this follower's station clock can be off its leader's, however the delay divides between the two directions. `None`
    /// for a leader, without a leader, and before its first answer.
    ///
    /// It leaves out half the shortest round trip, since a long but steady path is no sign of an error. It can be large in the first seconds.
    pub fn clock_uncertainty(&self) -> Option<Duration> {
        let Role::Following(follower) = &self.role else {
            return None;
        };
        let now = self.ctx.now;
        let clock = &self.ctx.session.clock;
        let uncertainty = clock.uncertainty(now)?;
        // The player goes by the packets' arrival if they are implausibly late, as behind a very long queue.
        let shown_us = clock.current()?.station_us(now) as i64;
        let ignored_us = follower
            .clock()
            .map(|arrivals| shown_us - arrivals.station_us(now) as i64)
            .filter(|late_us| !is_plausible(*late_us));
        Some(uncertainty + Duration::from_micros(ignored_us.map_or(0, i64::unsigned_abs)))
    }

    /// How well a follower knows the station clock.
    #[cfg(test)]
    pub(super) fn clock_estimate(&self) -> Option<crate::station::clock::Estimate> {
        let follows = matches!(self.role, Role::Following(_));
        follows.then(|| self.ctx.session.clock.estimate(self.ctx.now))?
    }

    /// Updates the timestamps of a probe or its answer. Call it just before `message` is sent.
    ///
    /// The rest of a turn passes between building a message and sending it. Half of that delay would otherwise become a clock error.
    pub(crate) fn handle_sending(&mut self, message: &mut Message, now: Instant) {
        match (message, &self.role) {
            (Message::Probe(probe), _) => self.ctx.session.clock.handle_sending(probe, now),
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
                self.ctx
                    .session
                    .clock
                    .handle_leading(leader.clock, self.ctx.now);
                return None;
            }
            Role::Following(follower) if !follower.follows_itself(&self.ctx) => {
                (follower.addr, follower.addr.map(|_| follower.term.leader))
            }
            _ => (None, None),
        };
        let peers = self.ctx.session.roster.len();
        let clock = &mut self.ctx.session.clock;
        if let Some(probe) = clock.handle_timeout(leader, peers, &mut self.ctx.random, self.ctx.now)
        {
            self.ctx.send_control(addr, Message::Probe(probe));
        }
        // A steady probe can wait for the next heartbeat, which wakes this node anyway and finds the leader awake too.
        let slack = if self.ctx.session.clock.is_steady(self.ctx.now) {
            HEARTBEAT
        } else {
            Duration::ZERO
        };
        Some(self.ctx.session.clock.poll_timeout()? + slack)
    }
}
