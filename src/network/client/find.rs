//! The search for a node that a short command can ask.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use super::off_air::OffAirCheck;
use crate::base::console::Console;
use crate::network::transport::Transport;
use lanradio_core::site::STRANGERS_EVERY;
use lanradio_sys::sockets::describe_send_error;
use lanradio_wire::at_port;
use lanradio_wire::control::{Heartbeat, Hello, Message, State};
use lanradio_wire::directory::Notice;
use lanradio_wire::election::TakeoverReadiness;
use lanradio_wire::site::{Beacon, Body};

/// The interval at which the query is repeated, in case it was lost.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// Queries sent by multicast. Where multicast works, the regular heartbeats make more unnecessary. Unicast is repeated until the timeout.
const MULTICAST_TRIES: u32 = 2;

/// The most times that the query is sent. It is repeated because datagrams get lost.
pub(crate) const MAX_QUERIES: u32 = 6;
/// The interval between queries.
const QUERY_INTERVAL: Duration = Duration::from_millis(100);
// A node with another passphrase gets two chances to show itself, whenever it has sent its last beacon.
const _: () = assert!(
    (MAX_QUERIES as u128 - 1) * QUERY_INTERVAL.as_millis() >= 2 * STRANGERS_EVERY.as_millis()
);
/// How long to wait for other nodes after the first answer, unless all have answered.
pub(super) const STRAGGLER_TIMEOUT: Duration = Duration::from_millis(20);
/// A node that has been running this long knows all the others, and its document is up to date.
pub(crate) const SETTLED_MS: u64 = 2_000;
/// The most nodes that a request is tried on.
const MAX_TRIED: usize = 4;

/// Queries the leader. Returns its heartbeat and its address, or `None` if no leader answers within `timeout`, or the site knows
/// sooner that there is none.
pub(crate) fn find_leader(
    transport: &mut Transport,
    timeout: Duration,
    console: &mut dyn Console,
) -> Option<(Heartbeat, SocketAddr)> {
    let hello = Hello {
        node: transport.node,
        name: transport.name.clone(),
        founding: false,
        station: None,
        standing: TakeoverReadiness::default(),
        held_to: None,
    };
    let start = transport.now();
    let end = start + timeout;
    let mut retry_at = start;
    let mut tries = 0;
    // Discard datagrams that have queued since the last query, because they may come from a leader that is gone.
    transport
        .system
        .sockets
        .wait(&transport.system.waiter, Some(start));
    transport.drain(|_| {});
    let station = transport.target.station.name().unwrap_or_default();
    let peers = transport.search.hosts.peers.iter().copied().collect();
    let mut off_air = OffAirCheck::new(station, peers, start);
    let mut answer = None;
    while answer.is_none() && transport.now() < end && !transport.system.signals.stop_asked() {
        if transport.now() >= retry_at {
            retry_at = transport.now() + RETRY_INTERVAL;
            tries += 1;
            if tries > MULTICAST_TRIES {
                transport.greet_leaders(&hello);
            } else if let Err(error) = transport.send_control(&Message::Hello(hello.clone())) {
                console.warn(&format!(
                    "cannot query the station on {}: {}",
                    transport.interface(),
                    describe_send_error(&error)
                ));
            }
        }
        if off_air.poll_query(transport.now()) {
            transport.query_site();
            transport.send_notice(&Notice::Query); // the user may mean another station
        }
        let until = retry_at.min(off_air.poll_timeout().unwrap_or(end)).min(end);
        transport
            .system
            .sockets
            .wait(&transport.system.waiter, Some(until));
        // Whatever has arrived by this time is read before the verdict.
        let now = transport.now();
        transport.drain(|datagram| {
            if let Ok(datagram) = datagram
                && let Ok(Message::Heartbeat(beat)) = Message::parse(datagram.bytes)
                && !matches!(beat.state, State::Over(_))
            {
                answer.get_or_insert((*beat, datagram.from));
            }
        });
        while let Some(message) = transport.site.poll() {
            if let Body::Beacon(beacon) = message.body {
                off_air.handle_beacon(message.from.ip(), &beacon, message.arrived);
            }
        }
        if off_air.is_off_air(now) {
            break;
        }
    }
    answer
}

/// The HTTP addresses of some running nodes of the site, the best first.
pub(crate) fn find_nodes(transport: &mut Transport) -> Vec<SocketAddr> {
    let own = transport.system.sockets.local_addr().ip();
    // A host cannot answer everything, and the node that started it is about to reply too.
    let is_enough = |_, beacon: &Beacon| beacon.presence.http_port != 0 && !beacon.presence.is_host;
    let mut nodes = Vec::from_iter(find_beacons(transport, MAX_QUERIES, is_enough));
    // A node on this computer trusts its clients. A speaker is less likely to exit than `add`.
    nodes.sort_by_key(|(at, beacon)| {
        Reverse((
            !beacon.presence.is_host,
            beacon.age_ms >= SETTLED_MS,
            at.ip() == own,
            beacon.presence.speaker.is_some(),
            beacon.age_ms,
        ))
    });
    nodes
        .into_iter()
        .map(|(addr, _)| addr)
        .filter(|addr| addr.port() != 0)
        .take(MAX_TRIED)
        .collect()
}

/// The HTTP addresses of the nodes on this computer.
pub(super) fn find_own_nodes(transport: &mut Transport) -> Vec<SocketAddr> {
    let own = transport.system.sockets.local_addr().ip();
    let is_own = |ip, beacon: &Beacon| {
        ip == own && beacon.presence.http_port != 0 && !beacon.presence.is_host
    };
    let nodes = find_beacons(transport, MAX_QUERIES, is_own).into_iter();
    nodes
        .filter_map(|(at, beacon)| is_own(at.ip(), &beacon).then_some(at))
        .collect()
}

/// Queries the site up to `queries` times, and returns the beacons by their nodes' HTTP addresses. After a beacon that `is_enough`,
/// which also gets its sender's IP address, the search waits only briefly for the other nodes.
pub(crate) fn find_beacons(
    transport: &mut Transport,
    queries: u32,
    is_enough: impl Fn(IpAddr, &Beacon) -> bool,
) -> BTreeMap<SocketAddr, Beacon> {
    let mut found = BTreeMap::new();
    let mut has_enough = false;
    for _ in 0..queries {
        // A node on this computer can answer before the call that sends the query has returned.
        let asked_at = transport.now();
        transport.query_site();
        let mut until = transport.now() + QUERY_INTERVAL;
        while transport.now() < until && !transport.system.signals.stop_asked() {
            transport
                .system
                .sockets
                .wait(&transport.system.waiter, Some(until));
            transport.drain(|_| {});
            while let Some(message) = transport.site.poll() {
                // Beacons that arrived before the query may come from nodes that have exited since.
                if let Body::Beacon(beacon) = message.body
                    && message.arrived >= asked_at
                {
                    if is_enough(message.from.ip(), &beacon) {
                        has_enough = true;
                        until = until.min(message.arrived + STRAGGLER_TIMEOUT);
                    }
                    found.insert(at_port(message.from, beacon.presence.http_port), beacon);
                }
            }
            if has_enough && have_all_answered(&found) {
                break;
            }
        }
        if has_enough || transport.system.signals.stop_asked() {
            break;
        }
    }
    found
}

/// Whether there are as many answers as any of them counts nodes. False if only newcomers have answered, which cannot tell.
fn have_all_answered(answers: &BTreeMap<SocketAddr, Beacon>) -> bool {
    let counts = answers.values().map(|beacon| beacon.presence.neighbours);
    let most = counts.flatten().max();
    most.is_some_and(|others| answers.len() > usize::from(others))
}

#[cfg(test)]
mod tests {
    use lanradio_core::site::Activity;
    use lanradio_wire::NodeId;

    use super::super::off_air::tests::{HALL, answer, at, node};
    use super::*;

    #[test]
    fn search_is_complete_when_every_node_that_a_settled_one_knows_has_answered() {
        let is_complete = |answers: &[&Beacon]| {
            let answers = (1..).zip(answers);
            let answers = answers.map(|(port, beacon)| ((HALL, port).into(), (*beacon).clone()));
            have_all_answered(&answers.collect())
        };
        let mut hall = node(1, 0, Activity::default());
        let alone = answer(&mut hall);
        let newcomer = answer(&mut node(2, 9_990, Activity::default()));
        let body = Body::Beacon(newcomer.clone());
        hall.handle_message((HALL, 2).into(), NodeId(2), body, at(10_000))
            .unwrap();
        while hall.poll_output().is_some() {}
        let with_neighbour = answer(&mut hall);

        assert!(is_complete(&[&alone]));
        assert!(!is_complete(&[&newcomer]));
        assert!(!is_complete(&[&with_neighbour]));
        assert!(is_complete(&[&with_neighbour, &newcomer]));
    }
}
