//! Are the ports that the manual names enough for everything, also behind a firewall that remembers nothing, for several nodes on a
//! machine, and where hosts have nothing but IPv6 addresses of their link?

use std::net::SocketAddr;

use serde_json::Value;

use crate::lan::capture::Capture;
use crate::lan::music;
use crate::lan::net::{Host, Lan, ip_inside, run};
use crate::lan::process::{LANRADIO, on, wait_until};
use crate::takeover::stalls::again_after_a_stall;

/// From now on nothing gets in but by UDP and TCP ports 5004 to 5035, and what IPv6 needs to find its neighbours.
fn wall_in(host: &Host) {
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

/// What `lanradio COMMAND GROUP` says on a host.
fn ask(host: &Host, command: &[&str], group: &[&str]) -> String {
    let mut asked = on(host, LANRADIO);
    let output = run(asked.args(command).args(group));
    String::from_utf8(output.stdout).unwrap()
}

/// Who sent the sender reports until now, and how many packets and bytes they say the station has sent (RFC 3550 section 6.4.1).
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

/// A sender, two nodes on one machine that lose a twentieth of the music, and a third listener whose machine asks: everything works that
/// nodes do for each other, and the station outlives its sender.
fn everything_works(lan: &Lan, group: &[&str]) {
    music::piece(48_000, 2, 20.0).save(&lan.dir.join("song.wav"), &[]);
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
    let mut heir = start(1, "heir", &[]);
    let mut plain = start(1, "plain", &["--no-standby"]);
    let guest = start(2, "guest", &["--no-standby"]);
    let song = lan.path("song.wav");
    let send = [&["send", "--loop", "--name", "studio", &song], group].concat();
    let sender = lan.start(0, "sender", &send);
    wait_until("a whole copy", || heir.copied() == 1);
    // Time, reports and standing: an heir knows the station clock, and the leader knows how it fares.
    let mut status = Value::Null;
    wait_until("an heir and three reports", || {
        status = serde_json::from_str(&ask(office, &["status", "--json"], group)).unwrap();
        let nodes = status["nodes"].as_array().unwrap();
        let of = |name: &str| nodes.iter().find(|node| node["name"] == name);
        let reported = |name| of(name).is_some_and(|node| node["report_age_s"].is_f64());
        let all = ["heir", "plain", "guest"].into_iter().all(reported);
        all && of("heir").unwrap()["rank"] == 0
    });
    println!("{status}");
    // (Who has a copy takes from that what it misses.)
    wait_until("repairs", || {
        let stats = plain.events_named("stats");
        stats
            .last()
            .is_some_and(|last| last["repaired_by"]["unicast"].as_u64() > Some(0))
    });
    sender.signal(nix::sys::signal::Signal::SIGKILL);
    heir.await_event("took_over", 1);
    wait_until("a sender report of the new leader", || {
        let reports = sender_reports(&capture);
        reports.last().map(|last| last.0) != reports.first().map(|first| first.0)
    });
    let reports = sender_reports(&capture);
    println!("sender reports: {reports:?}");
    let counts = reports
        .iter()
        .map(|(_, packets, octets)| (*packets, *octets));
    assert!(counts.is_sorted(), "the counts go on: {reports:?}");
    let after = ask(office, &["status"], group);
    assert!(after.contains("heir"), "{after}");
    for listener in [&heir, &plain, &guest] {
        let [repaired, concealed] =
            ["repaired", "concealed"].map(|count| listener.last_stat(count));
        println!("{repaired} repaired, {concealed} concealed");
        assert!(concealed <= 10, "{concealed} frames concealed");
    }
    assert!(ask(studio, &["sdp"], group).contains("m=audio 5004"));
    ask(office, &["stop"], group);
    let over = plain.await_event("off_air", 1);
    assert_eq!(over["reason"], "stopped");
}

#[test]
fn the_ports_of_the_station_are_enough_for_everything() {
    again_after_a_stall(|| {
        let Some(lan) = Lan::new(3) else { return };
        lan.hosts.iter().for_each(wall_in);
        everything_works(&lan, &[]);
    });
}

#[test]
fn addresses_of_the_link_are_enough_for_everything() {
    again_after_a_stall(without_other_addresses);
}

fn without_other_addresses() {
    let Some(lan) = Lan::new(3) else { return };
    for host in &lan.hosts {
        ip_inside(
            &host.namespace,
            &["addr", "flush", "dev", "lan0", "scope", "global"],
        );
    }
    lan.hosts.iter().for_each(wall_in);
    everything_works(&lan, &["--group", "[ff15::cc52:1]:5004"]);
}

/// More nodes than there are ports: those that come last work as well, where no firewall keeps them from it, and say so.
#[test]
fn where_all_ports_are_taken_another_one_is_used_and_said() {
    let Some(lan) = Lan::new(1) else { return };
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
        wait_until(&words, || listener.stderr().contains(&words));
    }
    drop(taken);
}
