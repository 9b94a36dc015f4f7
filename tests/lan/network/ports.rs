//! The documented ports are sufficient.
//!
//! That holds behind a stateless firewall, with several nodes on one host, and with only link-local IPv6 addresses.

use std::net::SocketAddr;

use serde_json::Value;

use testkit::capture::Capture;
use testkit::{Host, Lan, binary, ip_inside, on, run, wait_until};

use super::common::{BUFFER, song};

/// Drops all incoming packets except UDP and TCP ports 5004 to 5035, and IPv6 neighbour discovery.
fn restrict_ports(host: &Host) {
    host.nft(
        "table inet wall {
            chain input {
                type filter hook input priority 0; policy drop
                meta l4proto { tcp, udp } th dport 5004-5035 accept
                meta l4proto icmpv6 accept
            }
        }",
    );
}

/// The output of `lanradio COMMAND GROUP` on a host.
fn ask(host: &Host, command: &[&str], group: &[&str]) -> String {
    let mut asked = on(host, binary());
    let output = run(asked.args(command).args(group));
    String::from_utf8(output.stdout).unwrap()
}

/// The source, packet count and byte count of each sender report so far (RFC 3550 section 6.4.1).
fn sender_reports(capture: &Capture) -> Vec<(SocketAddr, u32, u32)> {
    let packets = capture.so_far().into_iter();
    let reports = packets.filter(|packet| packet.to.port() == 5005 && packet.payload[1] == 200);
    let count = |bytes: &[u8]| u32::from_be_bytes(bytes.try_into().unwrap());
    reports
        .map(|report| {
            let (packets, octets) = (&report.payload[20..24], &report.payload[24..28]);
            (report.from, count(packets), count(octets))
        })
        .collect()
}

/// Exercises everything that nodes do for each other, including a takeover. There is a sender, two nodes on one host that loses 5 % of
/// the media packets, and a listener on a third host, from which commands are run.
fn everything_works(lan: &Lan, group: &[&str]) {
    let song = song(lan, 20.0);
    let [studio, shop, office] = &lan.hosts[..] else {
        panic!("three hosts")
    };
    shop.start_loss(50);
    let capture = Capture::at(office);
    let listen = ["listen", "--output", "null"];
    let start = |host, name: &str, more: &[&str]| {
        let arguments = [&listen[..], &["--name", name], more, group].concat();
        lan.start(host, name, &arguments)
    };
    let heir = start(1, "heir", &[]);
    let plain = start(1, "plain", &["--no-standby"]);
    let guest = start(2, "guest", &["--no-standby"]);
    let send = [
        &["send", BUFFER, "--loop", "--name", "studio", &song],
        group,
    ]
    .concat();
    let sender = lan.start(0, "sender", &send);
    wait_until("a whole copy", || heir.copied() == 1);
    // Only a node without a copy needs repairs from others.
    wait_until("repairs", || {
        let stats = plain.events_named("stats");
        stats
            .last()
            .is_some_and(|last| last["repaired_by"]["unicast"].as_u64() > Some(0))
    });
    // A ranked heir knows the station clock, and has reported to the leader. If the machine stalls the sender, the two swap roles.
    let status = || serde_json::from_str::<Value>(&ask(office, &["status", "--json"], group));
    let mut successor = None;
    wait_until("an heir and three reports", || {
        let status = status().unwrap();
        let nodes = status["nodes"].as_array().unwrap();
        let reported = nodes.iter().filter(|node| node["report_age_s"].is_f64());
        let reported: Vec<_> = reported.collect();
        let has = |name| reported.iter().any(|node| node["name"] == name);
        let first = reported.iter().find(|node| node["rank"] == 0);
        successor = first.map(|node| node["name"].as_str().unwrap().to_owned());
        has("plain") && has("guest") && successor.is_some()
    });
    let successor = successor.unwrap();
    let (leader, survivor) = match successor.as_str() {
        "heir" => (&sender, &heir),
        _ => (&heir, &sender),
    };
    leader.kill();
    survivor.wait_event("took_over");
    let before = sender_reports(&capture).len();
    wait_until("a sender report of the new leader", || {
        sender_reports(&capture).len() > before
    });
    let reports = sender_reports(&capture);
    println!("sender reports: {reports:?}");
    let counts = reports
        .iter()
        .map(|(_, packets, octets)| (*packets, *octets));
    assert!(counts.is_sorted(), "the counts go on: {reports:?}");
    let after = ask(office, &["status"], group);
    assert!(after.contains(&successor), "{after}");
    for listener in [&heir, &plain, &guest] {
        let [repaired, concealed] =
            ["repaired", "concealed"].map(|count| listener.last_stat(count));
        println!("{repaired} repaired, {concealed} concealed");
        assert!(concealed <= 10, "{concealed} frames concealed");
    }
    assert!(ask(studio, &["sdp"], group).contains("m=audio 5004"));
    ask(office, &["stop"], group);
    let over = plain.wait_event("off_air");
    assert_eq!(over["reason"], "stopped");
}

#[test]
fn the_ports_of_the_station_are_enough_for_everything() {
    let lan = Lan::new(3);
    lan.hosts.iter().for_each(restrict_ports);
    everything_works(&lan, &[]);
}

#[test]
fn link_local_addresses_are_enough_for_everything() {
    let lan = Lan::new(3);
    for host in &lan.hosts {
        ip_inside(
            &host.namespace,
            &["addr", "flush", "dev", "lan0", "scope", "global"],
        );
    }
    lan.hosts.iter().for_each(restrict_ports);
    everything_works(&lan, &["--group", "[ff15::cc52:1]:5004"]);
}

/// With more nodes than ports, the last ones use other ports and warn that a firewall may block them.
#[test]
fn node_uses_another_port_and_warns_when_all_are_taken() {
    let lan = Lan::new(1);
    let host = &lan.hosts[0];
    let ip = host.ip;
    let taken = host.enter(move || {
        let take = |port| {
            let udp = std::net::UdpSocket::bind((ip, port)).unwrap();
            (udp, std::net::TcpListener::bind((ip, port)).unwrap())
        };
        (5_007..=5_035).map(take).collect::<Vec<_>>()
    });
    let listener = lan.start(0, "listener", &["listen", "--output", "null"]);
    for protocol in ["UDP", "TCP"] {
        let words = format!("none of the {protocol} ports 5004 to 5035 is free");
        listener.wait_stderr(&words);
    }
    drop(taken);
}
