//! Choice of the node that relays the station to an Icecast server.
//!
//! The node that was started as the relay does it. If that node falls silent, the standbys take over in heir order.
//!
//! It takes no election: a server has one source for a mount, and of two that hear each other one gives way.

use std::collections::BTreeMap;
use std::time::Duration;

use lanradio_wire::NodeId;
use lanradio_wire::relay::Relaying;
use lanradio_wire::time::Instant;

/// Relays of one station.
const MAX_RELAYS: usize = 4;
/// How often a node says that it relays.
const EVERY: Duration = Duration::from_millis(250);
/// A relay is taken over after this silence, and by each further standby so much later.
const SILENT_AFTER: Duration = Duration::from_secs(1);
const RANK_STEP: Duration = Duration::from_millis(300);
/// One that could not connect lets all others go first.
const RESTS: Duration = Duration::from_secs(5);

/// The relays that a node knows of.
#[derive(Debug, Default)]
pub struct Relays(BTreeMap<u64, Relay>);

#[derive(Debug)]
struct Relay {
    said: Relaying,
    is_own: bool,
    /// When that was heard; of this node's own, when it is to be said again.
    at: Instant,
}

fn precedence(said: &Relaying) -> (bool, NodeId) {
    (said.node == said.origin, said.node)
}

impl Relays {
    /// This node was started to relay, and says so.
    pub fn begin(&mut self, said: Relaying, now: Instant) {
        self.0.insert(
            said.mount,
            Relay {
                said,
                is_own: true,
                at: now,
            },
        );
    }

    /// Another node of the station relays, or has stopped on purpose.
    pub fn handle_relaying(&mut self, said: Relaying, now: Instant) {
        match self.0.get(&said.mount) {
            Some(own)
                if own.is_own
                    && (own.said.node == own.said.origin
                        || precedence(&own.said) > precedence(&said)) => {}
            _ if said.ends => _ = self.0.remove(&said.mount),
            None if self.0.len() >= MAX_RELAYS => {}
            _ => {
                _ = self.0.insert(
                    said.mount,
                    Relay {
                        said,
                        is_own: false,
                        at: now,
                    },
                )
            }
        }
    }

    /// From now on this node names the server of `mount` as `target` makes it of the origin: the key may have changed.
    pub fn retarget(&mut self, mount: u64, target: impl FnOnce(NodeId) -> Vec<u8>) {
        self.0
            .entry(mount)
            .and_modify(|relay| relay.said.target = target(relay.said.origin));
    }

    /// This standby does not get through to the server.
    pub fn handle_failed(&mut self, mount: u64, now: Instant) {
        self.0
            .entry(mount)
            .and_modify(|relay| (relay.is_own, relay.at) = (false, now + RESTS));
    }

    /// What is to be said to the group now. Without a `rank` among the standbys of a station, this node keeps only what it was started for.
    pub fn handle_timeout(
        &mut self,
        me: NodeId,
        rank: Option<usize>,
        now: Instant,
    ) -> Vec<Relaying> {
        self.0
            .retain(|_, relay| rank.is_some() || relay.said.origin == me);
        let patience = SILENT_AFTER + RANK_STEP * rank.unwrap_or(0) as u32;
        let due = self.0.values_mut().filter(|relay| {
            now >= if relay.is_own {
                relay.at
            } else {
                relay.at + patience
            }
        });
        due.map(|relay| {
            (relay.said.node, relay.is_own, relay.at) = (me, true, now + EVERY);
            relay.said.clone()
        })
        .collect()
    }

    /// Those that this node has to send.
    pub fn own(&self) -> impl Iterator<Item = &Relaying> {
        self.0
            .values()
            .filter(|relay| relay.is_own)
            .map(|relay| &relay.said)
    }

    /// When it has to speak next. A standby is woken often enough by heartbeats.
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
    fn nobody_goes_on_with_what_was_stopped_or_has_no_station() {
        for (ends, rank) in [(true, Some(0)), (false, None)] {
            let mut relays = Relays::default();
            relays.handle_relaying(by(1), at(0));
            relays.handle_relaying(Relaying { ends, ..by(1) }, at(0));
            assert_eq!(relays.handle_timeout(ME, rank, at(9_000)), []);
        }
    }
}
