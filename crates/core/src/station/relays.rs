//! Choice of the node that relays the station to an Icecast server.
//!
//! The node that was started as the relay has priority. If it falls silent, the standbys take over in heir order.
//!
//! No election is needed: the server accepts only one source per mount, and if two relaying nodes hear each other, one gives way.

use std::collections::BTreeMap;
use std::time::Duration;

use lanradio_wire::NodeId;
use lanradio_wire::relay::Relaying;
use lanradio_wire::time::Instant;

/// The maximum number of relays that a node tracks for one station.
const MAX_RELAYS: usize = 4;
/// The interval between a relaying node's Relaying messages.
const RELAYING_INTERVAL: Duration = Duration::from_millis(250);
/// The first standby takes over a relay after this much silence.
const SILENT_AFTER: Duration = Duration::from_secs(1);
/// Each further standby waits this much longer than the previous one.
const RANK_STEP: Duration = Duration::from_millis(300);
/// The extra wait of a standby that could not connect, so that all others get to try first.
const FAILURE_BACKOFF: Duration = Duration::from_secs(5);

/// The relays that a node knows of.
#[derive(Debug, Default)]
pub struct Relays(BTreeMap<u64, Relay>);

#[derive(Debug)]
struct Relay {
    /// The latest Relaying message for this mount.
    message: Relaying,
    is_own: bool,
    /// For another node's relay, when its message was last heard. For this node's own, when the next message is due.
    at: Instant,
}

fn precedence(message: &Relaying) -> (bool, NodeId) {
    (message.node == message.origin, message.node)
}

impl Relays {
    /// Starts a relay that this node was configured to run. Its first message is due at once.
    pub fn begin(&mut self, message: Relaying, now: Instant) {
        self.0.insert(
            message.mount,
            Relay {
                message,
                is_own: true,
                at: now,
            },
        );
    }

    /// Handles another node's Relaying message, which says that it relays or that it has stopped on purpose.
    pub fn handle_relaying(&mut self, message: Relaying, now: Instant) {
        match self.0.get(&message.mount) {
            Some(own)
                if own.is_own
                    && (own.message.node == own.message.origin
                        || precedence(&own.message) > precedence(&message)) => {}
            _ if message.ends => {
                self.0.remove(&message.mount);
            }
            None if self.0.len() >= MAX_RELAYS => {}
            _ => {
                let relay = Relay {
                    message,
                    is_own: false,
                    at: now,
                };
                self.0.insert(relay.message.mount, relay);
            }
        }
    }

    /// Replaces the encrypted server address of `mount`, because the key may have changed.
    pub fn retarget(&mut self, mount: u64, target: Vec<u8>) {
        self.0
            .entry(mount)
            .and_modify(|relay| relay.message.target = target);
    }

    /// Gives up a relay because this standby cannot connect to the server.
    pub fn handle_failed(&mut self, mount: u64, now: Instant) {
        if let Some(relay) = self.0.get_mut(&mount) {
            relay.is_own = false;
            relay.at = now + FAILURE_BACKOFF;
        }
    }

    /// Takes over silent relays, and returns the Relaying messages that are due. A node that has no `rank` among the standbys keeps only
    /// the relays that it was started for.
    pub fn handle_timeout(
        &mut self,
        me: NodeId,
        rank: Option<usize>,
        now: Instant,
    ) -> Vec<Relaying> {
        self.0
            .retain(|_, relay| rank.is_some() || relay.message.origin == me);
        let timeout = SILENT_AFTER + RANK_STEP * rank.unwrap_or(0) as u32;
        let mut messages = Vec::new();
        for relay in self.0.values_mut() {
            let due_at = if relay.is_own {
                relay.at
            } else {
                relay.at + timeout
            };
            if now >= due_at {
                relay.message.node = me;
                relay.is_own = true;
                relay.at = now + RELAYING_INTERVAL;
                messages.push(relay.message.clone());
            }
        }
        messages
    }

    /// The relays that this node currently runs.
    pub fn own(&self) -> impl Iterator<Item = &Relaying> {
        self.0
            .values()
            .filter(|relay| relay.is_own)
            .map(|relay| &relay.message)
    }

    /// When this node's next Relaying message is due. A standby needs no timer, because heartbeats wake it often enough.
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.0
            .values()
            .filter(|relay| relay.is_own)
            .map(|relay| relay.at)
            .min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ME: NodeId = NodeId(5);

    fn by(node: u64) -> Relaying {
        Relaying {
            node: NodeId(node),
            mount: 7,
            origin: NodeId(1),
            target: vec![1],
            ends: false,
        }
    }

    fn at(ms: u64) -> Instant {
        Instant::from_micros(ms * 1_000)
    }

    #[test]
    fn a_standby_takes_over_by_its_rank_and_gives_way_to_the_origin() {
        let mut relays = Relays::default();
        relays.handle_relaying(by(1), at(0));
        assert_eq!(relays.handle_timeout(ME, Some(2), at(1_599)), []);
        assert_eq!(relays.handle_timeout(ME, Some(2), at(1_600)), [by(5)]);
        relays.handle_relaying(by(4), at(1_700));
        assert_eq!(relays.own().count(), 1);
        relays.handle_relaying(by(1), at(1_700));
        assert_eq!(relays.own().count(), 0);
    }

    #[test]
    fn relay_is_not_taken_over_after_a_stop_or_without_a_station() {
        for (ends, rank) in [(true, Some(0)), (false, None)] {
            let mut relays = Relays::default();
            relays.handle_relaying(by(1), at(0));
            relays.handle_relaying(Relaying { ends, ..by(1) }, at(0));
            assert_eq!(relays.handle_timeout(ME, rank, at(9_000)), []);
        }
    }
}
