//! Addresses that have recently asked the group who is on air.
//!
//! `lanradio stop` sends this query from a computer that runs no node, and is then allowed to end the music. Neither a web page nor a host
//! outside this network can send it.

use std::collections::VecDeque;
use std::net::IpAddr;
use std::time::Duration;

use lanradio_wire::time::Instant;

/// How long after its query an address may end the music.
const QUERY_LIFETIME: Duration = Duration::from_secs(10);
/// The most addresses that are remembered: more than there are people stopping the music at once.
const MAX_ASKERS: usize = 16;

/// The addresses and times of recent queries, newest first.
#[derive(Debug, Default)]
pub(super) struct Askers(VecDeque<(IpAddr, Instant)>);

impl Askers {
    pub(super) fn note(&mut self, from: IpAddr, now: Instant) {
        self.0.retain(|(known, _)| *known != from);
        self.0.truncate(MAX_ASKERS - 1);
        self.0.push_front((from, now));
    }

    /// Whether this address has sent a query within `QUERY_LIFETIME`.
    pub(super) fn has(&self, from: IpAddr, now: Instant) -> bool {
        let mut askers = self.0.iter();
        askers.any(|(known, at)| *known == from && now.since(*at) < QUERY_LIFETIME)
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;

    #[test]
    fn recent_askers_are_remembered_for_ten_seconds_up_to_a_limit() {
        let addr = |host| IpAddr::from(Ipv4Addr::new(10, 0, 0, host));
        let at = |ms: u64| Instant::from_micros(ms * 1_000);
        let mut askers = Askers::default();
        for host in 1..=20 {
            askers.note(addr(host), at(u64::from(host)));
        }
        assert!(askers.has(addr(20), at(10_019)) && !askers.has(addr(20), at(10_020)));
        assert!(!askers.has(addr(4), at(21)) && askers.has(addr(5), at(21)));
        askers.note(addr(5), at(9_000));
        assert!(askers.has(addr(5), at(18_000)) && askers.0.len() == MAX_ASKERS);
    }
}
