//! Each host's multicast, which can be worse than its unicast, and the broadcasts by which the program then finds a leader.

use lanradio_core::station::node::Node;

use crate::simulator::world::{What, World};

/// How often a leader announces itself by broadcast, in its first second and later.
const BEACON_US: (u64, u64) = (250_000, 1_000_000);

/// What the network does to the multicast of one host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Multicast {
    Good,
    /// The host neither receives nor sends multicast.
    Missing,
    /// This many of every thousand packets to the host are lost.
    Lossy(u64),
    /// Packets to the host are held back, and arrive together at this interval in microseconds.
    Bursty(u64),
    /// The host receives multicast, but its own reaches no other host.
    ReceiveOnly,
}

impl World {
    /// The extra delay of a multicast packet, or `None` if it is lost.
    pub(crate) fn multicast_delay_us(&mut self, from: usize, to: usize) -> Option<u64> {
        let of = |host| {
            self.multicast
                .get(&host)
                .copied()
                .unwrap_or(Multicast::Good)
        };
        match (of(from), of(to)) {
            _ if self.muffled.contains(&(from, to)) => None,
            (Multicast::Missing | Multicast::ReceiveOnly, _) | (_, Multicast::Missing) => None,
            (_, Multicast::Lossy(permille)) => (self.random(1_000) >= permille).then_some(0),
            (_, Multicast::Bursty(every)) => {
                Some(self.now_us.next_multiple_of(every) - self.now_us)
            }
            (_, Multicast::Good | Multicast::ReceiveOnly) => Some(0),
        }
    }

    /// Whether some host has had bad multicast. Only then are the broadcasts simulated.
    pub(crate) fn needs_broadcast(&self) -> bool {
        !self.multicast.is_empty()
    }

    pub(crate) fn send_beacons(&mut self) {
        let now = self.now_us;
        for leader in 0..self.hosts.len() {
            let host = &mut self.hosts[leader];
            if !is_findable(host.engine.node()) {
                host.watch.beacons = None;
            } else if let (since, due) = *host.watch.beacons.get_or_insert((now, now))
                && now >= due
                && host.is_awake(now)
            {
                let every = if now < since + BEACON_US.1 {
                    BEACON_US.0
                } else {
                    BEACON_US.1
                };
                host.watch.beacons = Some((since, now + every));
                for to in 0..self.hosts.len() {
                    self.send_beacon(leader, to);
                }
            }
        }
    }

    /// A host asks by broadcast which station is on air.
    pub(crate) fn search(&mut self, asker: usize) {
        for leader in 0..self.hosts.len() {
            let host = &self.hosts[leader];
            if is_findable(host.engine.node())
                && host.is_awake(self.now_us)
                && self.hears(asker, leader)
            {
                self.send_beacon(leader, asker);
            }
        }
    }

    fn send_beacon(&mut self, leader: usize, to: usize) {
        if self.needs_broadcast()
            && to != leader
            && self.hears(leader, to)
            && self.random(1_000) >= self.network.loss_permille
        {
            let station = self.hosts[leader].engine.node().config().station;
            self.at(
                self.now_us + self.network.delay_us.1,
                What::Beacon {
                    leader,
                    station,
                    to,
                },
            );
        }
    }
}

fn is_findable(node: &Node) -> bool {
    node.term().is_some() || node.awaits_quorum()
}
