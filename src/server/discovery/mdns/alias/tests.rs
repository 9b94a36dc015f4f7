//! Nodes that share a name on a simulated link, in virtual time.

use std::collections::BTreeMap;
use std::ops::Range;

use super::*;

const NAME: &str = "lanradio-1a2b3c4d.local";
const A: u8 = 1;
const AAAA: u8 = 28;
const SEEDS: Range<u64> = 0..10;
/// The host number of the client.
const PHONE: u8 = 200;
const PLAIN_PORT: u16 = 40_000;

fn address(host: u8) -> IpAddr {
    [10, 0, 0, host].into()
}

fn records(host: u8) -> Records {
    Records::of_alias(NAME, address(host), RESIDENT_TTL_S)
}

fn query(name: &str, kind: u8) -> Vec<u8> {
    let mut bytes = vec![0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0];
    for label in name.split('.') {
        bytes.push(label.len() as u8);
        bytes.extend(label.bytes());
    }
    bytes.extend([0, 0, kind, 0, 1]);
    bytes
}

/// A query with the bit that asks for a unicast response.
fn unicast_query() -> Vec<u8> {
    let mut bytes = query(NAME, A);
    let class = bytes.len() - 2;
    bytes[class] |= 0x80;
    bytes
}

/// A query that lists the address of `host` as a known answer.
fn query_knowing(host: u8, ttl_s: u8) -> Vec<u8> {
    let mut bytes = query(NAME, A);
    bytes[7] = 1;
    bytes.extend([0xc0, 12, 0, A, 0, 1, 0, 0, 0, ttl_s, 0, 4, 10, 0, 0, host]);
    bytes
}

/// A packet that a node has sent.
#[derive(Debug, PartialEq, Eq)]
struct Sent {
    at_ms: u64,
    host: u8,
    /// The client's port; `None` for a multicast.
    to: Option<u16>,
    packet: Vec<u8>,
}

/// Delivers each multicast to every node, including its sender.
struct Link {
    random: Random,
    now_ms: u64,
    nodes: BTreeMap<u8, Alias>,
    delay_ms: u64,
    /// The host whose cable is pulled.
    cut_off: Option<u8>,
    /// The multicasts on their way, each with its time of arrival and its sender.
    in_flight: Vec<(u64, SocketAddr, Vec<u8>)>,
    sent: Vec<Sent>,
}

impl Link {
    fn new(seed: u64) -> Link {
        Link {
            random: Random::new(seed),
            now_ms: 0,
            nodes: BTreeMap::new(),
            delay_ms: 1,
            cut_off: None,
            in_flight: Vec::new(),
            sent: Vec::new(),
        }
    }

    /// A quiet link with the residents 1 to `count`, of which the first is the holder.
    fn settled(seed: u64, count: u8) -> Link {
        let mut link = Link::new(seed);
        link.start(1, true);
        link.settle();
        for host in 2..=count {
            link.start(host, true);
        }
        assert_eq!(link.settle(), [1]);
        link
    }

    fn now(&self) -> Instant {
        Instant::from_micros(self.now_ms * 1_000)
    }

    fn start(&mut self, host: u8, is_resident: bool) {
        let now = self.now();
        let random = &mut self.random;
        let node = Alias::new(NAME.into(), address(host), is_resident, random, now);
        self.nodes.insert(host, node);
    }

    fn multicast(&mut self, host: u8, port: u16, packet: Vec<u8>) {
        let from = (address(host), port).into();
        self.in_flight
            .push((self.now_ms + self.delay_ms, from, packet));
    }

    fn run(&mut self, ms: u64) {
        for _ in 0..ms {
            self.now_ms += 1;
            let (now, now_ms) = (self.now(), self.now_ms);
            let arrived = self.in_flight.extract_if(.., |(at, ..)| *at <= now_ms);
            let arrived: Vec<_> = arrived
                .map(|(_, from, packet)| (from, Message::parse(&packet).unwrap()))
                .collect();
            let mut outputs = Vec::new();
            for (&host, node) in &mut self.nodes {
                let is_plugged_in = self.cut_off != Some(host);
                for (from, message) in arrived.iter().filter(|_| is_plugged_in) {
                    node.handle_message(message, *from, now);
                }
                node.handle_timeout(now);
                while let Some(output) = node.poll_output() {
                    outputs.extend(is_plugged_in.then_some((host, output)));
                }
            }
            for (host, output) in outputs {
                self.send(host, output);
            }
        }
    }

    fn send(&mut self, host: u8, output: Output) {
        let (to, packet) = match output {
            Output::Multicast(packet) => {
                self.multicast(host, PORT, packet.clone());
                (None, packet)
            }
            Output::Unicast(to, packet) => {
                assert_eq!(to.ip(), address(PHONE));
                (Some(to.port()), packet)
            }
        };
        self.sent.push(Sent {
            at_ms: self.now_ms,
            host,
            to,
            packet,
        });
    }

    /// Runs until the link is quiet, forgets what was sent, and returns the holders.
    fn settle(&mut self) -> Vec<u8> {
        self.run(6_000);
        let mut nodes = self.nodes.values();
        assert!(nodes.all(|node| node.poll_timeout().is_none()));
        self.sent.clear();
        let holders = self.nodes.iter().filter(|(_, node)| node.is_holder);
        holders.map(|(host, _)| *host).collect()
    }

    /// Sends one query. Returns the host that the first answer at `answer_port` names, and the milliseconds that it took.
    fn resolve(&mut self, port: u16, query: Vec<u8>, answer_port: Option<u16>) -> (u8, u64) {
        self.sent.clear();
        let asked_ms = self.now_ms;
        self.multicast(PHONE, port, query);
        while self.sent.iter().all(|sent| sent.to != answer_port) {
            assert!(self.now_ms < asked_ms + 10_000, "no answer");
            self.run(1);
        }
        let mut sent = self.sent.iter();
        let answer = sent.find(|sent| sent.to == answer_port).unwrap();
        let Some(Message::Response(response)) = Message::parse(&answer.packet) else {
            panic!("{answer:?}");
        };
        let (named, ttl_s) = response.address_of(&records(PHONE)).unwrap();
        assert!(named == address(answer.host) && ttl_s > 0);
        (answer.host, answer.at_ms - asked_ms)
    }

    fn resolve_plainly(&mut self) -> (u8, u64) {
        self.resolve(PLAIN_PORT, query(NAME, A), Some(PLAIN_PORT))
    }

    /// The hosts that have sent packets, once for each packet.
    fn senders(&self) -> Vec<u8> {
        self.sent.iter().map(|sent| sent.host).collect()
    }
}

/// The three ways to ask: the client's port, its query, and the port at which it expects the answer.
fn ways_to_ask() -> [(u16, Vec<u8>, Option<u16>); 3] {
    [
        (PORT, query(NAME, A), None),
        (PORT, unicast_query(), Some(PORT)),
        (PLAIN_PORT, query(NAME, A), Some(PLAIN_PORT)),
    ]
}

#[test]
fn the_first_node_probes_announces_twice_and_is_then_silent() {
    let mut link = Link::new(0);
    link.start(1, true);
    link.run(60_000);
    let first = link.sent[1].at_ms;
    assert!(RESIDENT_WAIT_MS.contains(&first));
    let sent = link.sent.into_iter().map(|sent| (sent.at_ms, sent.packet));
    let expected = [
        (1, records(1).probe()),
        (first, records(1).announcement()),
        (first + 1_000, records(1).announcement()),
    ];
    assert_eq!(Vec::from_iter(sent), expected);
}

#[test]
fn only_the_holder_answers_and_it_does_so_at_once() {
    for (port, query, answer_port) in ways_to_ask() {
        let mut link = Link::settled(0, 5);
        assert_eq!(link.resolve(port, query, answer_port), (1, 1));
        link.run(5_000);
        assert!(link.senders().iter().all(|host| *host == 1));
    }
}

#[test]
fn the_query_that_finds_the_holder_dead_is_answered_by_a_survivor() {
    for seed in SEEDS {
        for (port, query, answer_port) in ways_to_ask() {
            let mut link = Link::settled(seed, 5);
            link.nodes.remove(&1);
            let (_, took_ms) = link.resolve(port, query, answer_port);
            assert!(took_ms <= 601, "{took_ms}");
            assert_eq!(link.settle().len(), 1);
        }
    }
}

#[test]
fn each_holder_may_die_just_after_its_answer_down_to_the_last_node() {
    let mut link = Link::settled(0, 3);
    link.start(4, false);
    link.settle();
    let mut holder = link.resolve_plainly().0;
    for _ in 0..3 {
        link.run(1);
        link.nodes.remove(&holder);
        let (survivor, took_ms) = link.resolve_plainly();
        assert!(took_ms <= 1_900, "{took_ms}");
        holder = survivor;
    }
    assert_eq!(holder, 4, "the residents go first");
}

#[test]
fn a_hundred_nodes_on_slow_wifi_agree_on_one_holder() {
    let mut link = Link::new(0);
    link.delay_ms = 300;
    for host in 1..=100 {
        link.start(host, true);
    }
    let first = link.settle();
    assert_eq!(first.len(), 1);
    link.nodes.remove(&first[0]);
    assert!(link.resolve_plainly().1 <= 900);
    let second = link.settle();
    assert_eq!([link.resolve_plainly().0], second[..]);
    link.run(5_000);
    assert_eq!(link.senders(), [second[0]; 2]);
}

#[test]
fn a_newcomer_leaves_the_name_where_it_is() {
    for seed in SEEDS {
        let mut link = Link::settled(seed, 1);
        // The newcomer has not heard this answer, which must not delay the next one.
        link.resolve_plainly();
        link.run(5);
        link.start(2, true);
        link.run(5_000);
        let mut sent = link.sent.iter().filter(|sent| sent.host == 2);
        assert!(sent.all(|sent| sent.packet == records(2).probe()));
        assert_eq!(link.settle(), [1]);
    }
}

#[test]
fn a_resident_takes_the_name_from_a_visitor_even_while_queries_keep_coming() {
    let mut link = Link::new(0);
    link.start(2, false);
    assert_eq!(link.settle(), [2]);
    link.start(1, true);
    for _ in 0..20 {
        link.multicast(PHONE, PORT, query(NAME, A));
        link.run(100);
    }
    assert_eq!(link.resolve_plainly(), (1, 1));
    assert_eq!(link.settle(), [1]);
}

#[test]
fn one_holder_remains_when_a_pulled_cable_is_plugged_in_again() {
    let mut link = Link::settled(0, 2);
    link.cut_off = Some(1);
    assert_eq!(link.resolve_plainly().0, 2);
    assert_eq!(link.settle(), [1, 2]);
    link.cut_off = None;
    link.multicast(PHONE, PORT, query(NAME, A));
    link.run(5_000);
    // The later announcements flush the other address from caches.
    assert_eq!(link.senders(), [1, 2, 2, 2]);
    assert_eq!(link.settle(), [2]);
}

#[test]
fn a_goodbye_hands_the_name_over_without_a_query() {
    let mut link = Link::settled(0, 2);
    assert_eq!(link.nodes[&2].goodbye(), None);
    let goodbye = link.nodes.remove(&1).unwrap().goodbye().unwrap();
    link.multicast(1, PORT, goodbye);
    link.run(601);
    assert_eq!(link.senders(), [2]);
    assert_eq!(link.sent[0].packet, records(2).announcement());
}

#[test]
fn a_stray_goodbye_or_a_response_from_another_port_does_not_move_the_name() {
    let mut link = Link::settled(0, 3);
    for (port, packet) in [
        (PORT, records(1).withdrawal()),
        (PORT, records(9).withdrawal()),
        (PLAIN_PORT, records(9).announcement()),
    ] {
        link.multicast(9, port, packet);
        assert_eq!(link.settle(), [1]);
    }
}

#[test]
fn nobody_answers_a_client_that_knows_the_holder_or_asks_for_another_site() {
    let mut link = Link::settled(0, 3);
    link.multicast(PHONE, PORT, query_knowing(1, 4));
    link.multicast(PHONE, PORT, query("lanradio-00000000.local", A));
    link.run(5_000);
    assert_eq!(link.senders(), [0; 0]);
    for stale in [query_knowing(1, 2), query_knowing(2, 4)] {
        assert_eq!(link.resolve(PORT, stale, None).0, 1);
    }
}

#[test]
fn the_other_ip_version_is_denied_also_by_a_survivor() {
    let mut link = Link::settled(0, 2);
    for host in [1, 2] {
        link.resolve(PORT, query(NAME, AAAA), None);
        let denied = Vec::from_iter(records(host).names().cloned());
        assert_eq!(link.sent[0].packet, records(host).response(&denied));
        link.run(1);
        link.nodes.remove(&host);
    }
}

#[test]
fn a_flood_is_answered_at_a_limited_rate_and_does_not_move_the_name() {
    let mut link = Link::settled(0, 3);
    for _ in 0..3_000 {
        link.multicast(PHONE, PLAIN_PORT, query(NAME, A));
        link.run(1);
    }
    let count = |to| link.sent.iter().filter(|sent| sent.to == to).count();
    assert_eq!(count(None), 3);
    // A full bucket, and three seconds' worth.
    assert!((199..=200).contains(&count(Some(PLAIN_PORT))));
    assert!(link.senders().iter().all(|host| *host == 1));
}
