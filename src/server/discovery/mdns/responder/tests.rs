//! Responders on a simulated link, in virtual time.

use std::ops::Range;

use super::*;

const NAME: &str = "bar on kitchen";
const A: u8 = 1;
const SRV: u8 = 33;
const AAAA: u8 = 28;
const SEEDS: Range<u64> = 0..20;

fn service(kind: &'static str, port: u16, text: &str) -> Service {
    let text = text.split_whitespace().map(String::from).collect();
    Service { kind, port, text }
}

fn page(port: u16) -> Service {
    service("_http._tcp.local", port, "path=/")
}

fn station(role: &str) -> Service {
    service("_lanradio._tcp.local", 5_010, &format!("role={role}"))
}

fn offer(host: u8, conflicts: u8, services: Vec<Service>) -> Offer {
    Offer {
        instance: NAME.into(),
        conflicts,
        address: [10, 0, 0, host].into(),
        services,
    }
}

fn page_records(host: u8, conflicts: u8) -> Records {
    Records::of(&offer(host, conflicts, vec![page(7_777)]))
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

fn is_response(packet: &[u8]) -> bool {
    packet[2] & 0x80 != 0
}

/// Delivers each multicast a millisecond later to every node, including its sender.
#[derive(Default)]
struct Link {
    seed: u64,
    now_ms: u64,
    nodes: Vec<Responder>,
    is_cut: bool,
    in_flight: Vec<Vec<u8>>,
    /// The multicasts of `nodes`, with their times in milliseconds.
    sent: Vec<(u64, Vec<u8>)>,
}

impl Link {
    fn new(seed: u64) -> Link {
        Link {
            seed,
            ..Link::default()
        }
    }

    /// A link on which host 1 has established its page, with an empty log.
    fn settled(seed: u64) -> Link {
        let mut link = Link::new(seed);
        link.start(1, vec![page(7_777)]);
        link.run(4_000);
        link.sent.clear();
        link
    }

    fn now(&self) -> Instant {
        Instant::from_micros(self.now_ms * 1_000)
    }

    fn start(&mut self, host: u8, services: Vec<Service>) {
        let seed = self.seed * 100 + self.nodes.len() as u64;
        self.nodes
            .push(Responder::new([10, 0, 0, host].into(), seed));
        self.offer(self.nodes.len() - 1, services);
    }

    fn offer(&mut self, node: usize, services: Vec<Service>) {
        let now = self.now();
        self.nodes[node].handle_offer(NAME.into(), services, now);
    }

    fn run(&mut self, ms: u64) {
        for _ in 0..ms {
            self.now_ms += 1;
            let now = self.now();
            let mut arrived = std::mem::take(&mut self.in_flight);
            arrived.retain(|_| !self.is_cut);
            for node in &mut self.nodes {
                for packet in &arrived {
                    node.handle_datagram(packet, ([10, 0, 0, 99], PORT).into(), now);
                }
                if node.poll_timeout().is_some_and(|at| at <= now) {
                    node.handle_timeout(now);
                }
                while let Some(output) = node.poll_output() {
                    let Output::Multicast(packet) = output else {
                        panic!("{output:?}");
                    };
                    self.sent.push((self.now_ms, packet.clone()));
                    self.in_flight.push(packet);
                }
            }
        }
    }

    /// True if the first node answers a plain resolver.
    fn resolves(&mut self, name: &str, kind: u8) -> bool {
        let now = self.now();
        let resolver = ([10, 0, 0, 99], 40_000).into();
        self.nodes[0].handle_datagram(&query(name, kind), resolver, now);
        let last = self.nodes[0].outputs.back();
        let is_answered = matches!(last, Some(Output::Unicast(to, _)) if *to == resolver);
        is_answered && self.nodes[0].outputs.pop_back().is_some()
    }

    fn resolves_page(&mut self) -> bool {
        self.resolves(&format!("{NAME}._http._tcp.local"), SRV)
    }

    fn times(&self, is_wanted: impl Fn(&[u8]) -> bool) -> Vec<u64> {
        let wanted = self.sent.iter().filter(|(_, packet)| is_wanted(packet));
        wanted.map(|(at, _)| *at).collect()
    }

    /// Lets the link settle, and returns how often each node was renamed.
    fn renames(&mut self) -> Vec<u8> {
        self.run(8_000);
        for node in &self.nodes {
            assert!(node.tentative.is_empty() && node.poll_timeout().is_none());
            assert_eq!(node.host_conflicts, 0);
        }
        let offers = self.nodes.iter().map(|node| &node.offer);
        offers.map(|offer| offer.conflicts).collect()
    }
}

#[test]
fn three_probes_precede_two_announcements() {
    for seed in SEEDS {
        let mut link = Link::new(seed);
        link.start(1, vec![page(7_777)]);
        link.run(5_000);
        let first = link.sent[0].0;
        let records = page_records(1, 0);
        assert!(first <= 250);
        let probes = [0, 250, 500].map(|ms| (first + ms, records.probe()));
        let announcements = [750, 1_750].map(|ms| (first + ms, records.announcement()));
        assert_eq!(link.sent, [&probes[..], &announcements].concat());
    }
}

#[test]
fn a_name_is_neither_answered_nor_withdrawn_before_it_is_established() {
    let mut link = Link::new(0);
    link.start(1, vec![page(7_777)]);
    for _ in 0..7 {
        link.in_flight.push(query("lanradio-10-0-0-1.local", AAAA));
        link.run(100);
        assert!(!link.resolves_page() && link.nodes[0].goodbye().is_none());
    }
    assert_eq!(link.times(is_response), [0; 0]);
    link.run(400);
    assert!(link.resolves_page() && link.nodes[0].goodbye().is_some());
}

#[test]
fn a_missing_type_is_denied_at_once() {
    let mut link = Link::settled(0);
    let records = page_records(1, 0);
    link.in_flight.push(query("lanradio-10-0-0-1.local", AAAA));
    link.run(3_000);
    let host = Vec::from_iter(records.names().take(1).cloned());
    assert_eq!(link.sent, [(4_001, records.response(&host))]);
}

#[test]
fn a_newcomer_is_renamed_and_never_announces_the_taken_name() {
    for (seed, host) in SEEDS.zip([1, 2].into_iter().cycle()) {
        let mut link = Link::settled(seed);
        // An answer just before the probes must not delay the defence.
        link.in_flight.push(query("lanradio-10-0-0-1.local", A));
        link.start(host, vec![page(7_778)]);
        assert_eq!(link.renames(), [0, 1]);
        let taken = Records::of(&offer(host, 0, vec![page(7_778)])).announcement();
        assert_eq!(link.times(|packet| packet == taken), [0; 0]);
    }
}

#[test]
fn the_later_records_win_simultaneous_probes_for_all_services() {
    for seed in SEEDS {
        let mut link = Link::new(seed);
        // The second node wins the page, and the first would win the station.
        link.start(1, vec![page(7_777), station("standby")]);
        link.start(2, vec![page(7_777), station("leader")]);
        assert_eq!(link.renames(), [1, 0]);
    }
}

#[test]
fn the_loser_of_a_tie_break_waits_a_second_and_keeps_a_name_that_nobody_defends() {
    let mut link = Link::new(0);
    link.start(1, vec![page(7_777)]);
    link.run(300);
    link.sent.clear();
    link.in_flight.push(page_records(2, 0).probe());
    assert_eq!(link.renames(), [0]);
    let probes = link.times(|packet| !is_response(packet));
    assert!(probes.len() == 3 && probes[0] > 1_300, "{probes:?}");
}

#[test]
fn nodes_on_one_computer_share_the_host_name_and_get_distinct_instance_names() {
    for seed in SEEDS {
        let mut link = Link::new(seed);
        for port in 7_777..7_781 {
            link.start(1, vec![page(port), service("_mpd._tcp.local", port, "")]);
        }
        link.run(4_000);
        let mut renames = link.renames();
        renames.sort_unstable();
        assert_eq!(renames, [0, 1, 2, 3]);
    }
}

#[test]
fn one_node_is_renamed_when_two_networks_join() {
    for seed in SEEDS {
        let mut link = Link::new(seed);
        link.is_cut = true;
        link.start(1, vec![page(7_777)]);
        link.start(2, vec![page(7_777)]);
        assert_eq!(link.renames(), [0, 0]);
        link.is_cut = false;
        link.in_flight.push(query("_http._tcp.local", 12));
        assert_eq!(link.renames().iter().sum::<u8>(), 1);
        let goodbye = page_records(1, 0).goodbye(&Records::default()).unwrap();
        assert_eq!(link.times(|packet| packet == goodbye), [0; 0]);
    }
}

#[test]
fn a_stray_conflict_causes_probing_but_no_new_name() {
    let mut link = Link::settled(0);
    link.in_flight
        .push(Records::of(&offer(1, 0, vec![page(80)])).announcement());
    link.run(1);
    assert!(!link.resolves_page() && link.resolves("lanradio-10-0-0-1.local", A));
    link.run(1_500);
    assert!(link.resolves_page());
    assert_eq!(link.times(|packet| !is_response(packet)).len(), 3);
}

#[test]
fn a_response_before_the_first_probe_or_from_another_port_is_no_conflict() {
    let mut link = Link::new(0);
    link.start(1, vec![page(7_777)]);
    for port in [PORT, 40_000, 40_000] {
        let now = link.now();
        let from = ([10, 0, 0, 2], port).into();
        link.nodes[0].handle_datagram(&page_records(2, 0).announcement(), from, now);
        link.run(300);
    }
    assert_eq!(link.renames(), [0]);
}

#[test]
fn a_taken_host_name_is_replaced_and_the_services_follow() {
    let mut link = Link::settled(0);
    let mut rival = page_records(1, 0)
        .filter(UniqueName::is_host)
        .announcement();
    let address = rival.windows(4).position(|bytes| bytes == [10, 0, 0, 1]);
    rival[address.unwrap() + 3] = 2;
    for _ in 0..2 {
        link.in_flight.push(rival.clone());
        link.run(300);
    }
    link.run(4_000);
    let renamed = Records::with_host_conflicts(&offer(1, 0, vec![page(7_777)]), 1);
    assert_eq!(link.sent.last().unwrap().1, renamed.announcement());
    assert!(link.resolves("lanradio-10-0-0-1-2.local", A));
    assert!(!link.resolves("lanradio-10-0-0-1.local", A));
}

#[test]
fn the_page_is_answered_throughout_a_stations_start_takeover_and_end() {
    let mut link = Link::settled(0);
    for (role, probes) in [(Some("standby"), 3), (Some("leader"), 0), (None, 0)] {
        // The node's own answer is still on its way back when the records change.
        link.in_flight.push(query("lanradio-10-0-0-1.local", A));
        link.run(1);
        link.sent.clear();
        let services = Vec::from_iter([page(7_777)].into_iter().chain(role.map(station)));
        let before = link.nodes[0].established.clone();
        link.offer(0, services.clone());
        for _ in 0..80 {
            link.run(50);
            assert!(link.resolves_page(), "{role:?}");
        }
        assert_eq!(link.times(|packet| !is_response(packet)).len(), probes);
        let after = Records::of(&offer(1, 0, services));
        let news = before.goodbye(&after).unwrap_or(after.announcement());
        assert_eq!(link.sent.last().unwrap().1, news);
    }
}

#[test]
fn a_rename_withdraws_only_the_services_that_the_rival_lacks() {
    let mpd = service("_mpd._tcp.local", 6_600, "");
    let mut link = Link::settled(0);
    link.start(2, vec![mpd.clone()]);
    assert_eq!(link.renames(), [0, 0]);
    link.offer(1, vec![page(7_777), mpd.clone()]);
    assert_eq!(link.renames(), [0, 1]);
    let goodbye = Records::of(&offer(2, 0, vec![mpd])).goodbye(&Records::default());
    let goodbyes = link.times(|packet| Some(packet) == goodbye.as_deref());
    assert_eq!(goodbyes.len(), 1);
}

#[test]
fn an_entry_that_another_computer_withdraws_is_announced_again() {
    let mut link = Link::settled(0);
    link.in_flight
        .extend(page_records(2, 0).goodbye(&Records::default()));
    link.run(900);
    assert_eq!(link.sent, [(4_001, page_records(1, 0).announcement())]);
}

#[test]
fn after_fifteen_conflicts_each_attempt_waits_five_seconds() {
    let mut link = Link::new(0);
    link.start(1, vec![page(7_777)]);
    for conflicts in 0..20 {
        while link.sent.len() <= usize::from(conflicts) {
            link.run(1);
        }
        link.in_flight
            .push(page_records(2, conflicts).announcement());
    }
    for (number, pair) in link.times(|_| true).windows(2).enumerate() {
        let expected = if number < 14 { 0..300 } else { 5_000..5_300 };
        assert!(expected.contains(&(pair[1] - pair[0])), "{number}");
    }
    assert_eq!(link.renames(), [20]);
}

#[test]
fn floods_are_answered_at_a_limited_rate() {
    let floods = [
        (query("lanradio-10-0-0-1.local", AAAA), 1_000),
        (query("_http._tcp.local", 12), 1_000),
        (page_records(2, 0).probe(), 250),
    ];
    for (packet, gap_ms) in floods {
        let mut link = Link::settled(0);
        for _ in 0..300 {
            link.in_flight.push(packet.clone());
            link.run(10);
        }
        let times = link.times(|_| true);
        assert_eq!(times.len() as u64, 3_000 / gap_ms);
        assert!(times.windows(2).all(|pair| pair[1] - pair[0] >= gap_ms));
    }
}

#[test]
fn a_plain_resolver_may_ask_for_both_addresses_at_once_but_not_without_limit() {
    let mut link = Link::settled(0);
    let kinds = [AAAA, A].into_iter().cycle().take(200);
    let answered = kinds.take_while(|&kind| link.resolves("lanradio-10-0-0-1.local", kind));
    assert_eq!(answered.count(), 50);
}
