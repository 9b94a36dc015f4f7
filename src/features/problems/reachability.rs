//! Detection of nodes that are heard, but accept no connections, as behind a firewall.
//!
//! Every request to another node counts, whether it was for music, a library, a sound, artwork or a command.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use crate::network::http_client::Attempts;
use lanradio_core::site::{Site, Symptom};
use lanradio_wire::at_port;
use lanradio_wire::site::Cause;
use lanradio_wire::time::Instant;

/// A node is unreachable once every attempt has failed for this long. A roam or a takeover interrupts connections for a few seconds.
const UNREACHABLE_AFTER: Duration = Duration::from_secs(30);
/// Failures are forgotten if nothing has tried to connect for this long. It exceeds the longest pause between two attempts, a sound's.
const FORGOTTEN_AFTER: Duration = Duration::from_secs(70);

/// The times of the first and the latest failure, for each node API that has accepted no connection since.
#[derive(Default)]
pub(super) struct Reachability(BTreeMap<SocketAddr, (Instant, Instant)>);

impl Reachability {
    /// Takes the attempts since the previous call, and returns a symptom for each node that is unreachable.
    pub(super) fn check(&mut self, attempts: Attempts, site: &Site, now: Instant) -> Vec<Symptom> {
        for (addr, has_connected) in attempts {
            if has_connected {
                self.0.remove(&addr);
            } else {
                self.0.entry(addr).or_insert((now, now)).1 = now;
            }
        }
        let mut symptoms = Vec::new();
        self.0.retain(|addr, (first_at, last_at)| {
            let mut nodes = site.all_neighbours();
            let node = nodes.find(|node| at_port(node.addr, node.presence.http_port) == *addr);
            let Some(node) = node.filter(|_| now.since(*last_at) < FORGOTTEN_AFTER) else {
                return false;
            };
            if last_at.since(*first_at) >= UNREACHABLE_AFTER {
                symptoms.push(Symptom::about(Cause::CannotConnect, &node.presence.name));
            }
            true
        });
        symptoms
    }
}
