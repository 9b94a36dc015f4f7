//! How a leader reports listeners with packet loss.
//!
//! Loopback loses nothing, so the test plays the part of those listeners.

use std::net::UdpSocket;
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

use lanradio::wire::control::{Hello, Message};
use lanradio::wire::report::{Bursts, Lately, NodeReport, Report, Totals};
use lanradio::wire::{NodeId, StationId};
use serde_json::Value;
use testkit::{Process, Studio, TIMEOUT, named};

use crate::scene::{api, node, status, status_when, studio_with};

/// A fake listener that sends only Hello messages and reports.
struct FakeListener<'a> {
    studio: &'a Studio,
    socket: UdpSocket,
    id: NodeId,
    station: StationId,
    name: &'static str,
}

impl FakeListener<'_> {
    fn new<'a>(
        studio: &'a Studio,
        station: &Value,
        id: u64,
        name: &'static str,
    ) -> FakeListener<'a> {
        use socket2::{Domain, Socket, Type};
        let socket = Socket::new(Domain::IPV4, Type::DGRAM, None).unwrap();
        socket
            .set_multicast_if_v4(&std::net::Ipv4Addr::LOCALHOST)
            .unwrap();
        let station = u32::from_str_radix(station.as_str().unwrap(), 16).unwrap();
        FakeListener {
            studio,
            socket: socket.into(),
            id: NodeId(id),
            station: StationId(station),
            name,
        }
    }

    fn send(&self, message: &Message) {
        let control = (self.studio.ip, self.studio.port + 2);
        self.socket.send_to(&message.to_bytes(), control).unwrap();
    }

    /// Sends Hello now and at the usual interval until the returned guard is dropped. The leader forgets a node after 3 s of silence.
    fn start_hellos(&self) -> Sender<()> {
        let hello = Message::Hello(Hello {
            node: self.id,
            name: self.name.into(),
            founding: false,
            station: Some(self.station),
            standing: Default::default(),
            held_to: None,
        });
        self.send(&hello);
        let (guard, gone) = channel();
        let socket = self.socket.try_clone().unwrap();
        let bytes = hello.to_bytes();
        let control = (self.studio.ip, self.studio.port + 2);
        thread::spawn(move || {
            while gone.recv_timeout(Duration::from_millis(500)) == Err(RecvTimeoutError::Timeout) {
                socket.send_to(&bytes, control).unwrap();
            }
        });
        guard
    }

    fn report(&self, missed: u32, concealed: u32) {
        let lately = Lately {
            frames: 500,
            missed,
            concealed,
            ..Lately::default()
        };
        self.send(&Message::Report(Box::new(NodeReport {
            station: self.station,
            node: self.id,
            report: Report {
                listens: true,
                totals: Totals {
                    repaired_by_unicast: u64::from(missed - concealed),
                    ..Totals::default()
                },
                lately,
                longest_burst: 2,
                bursts: Bursts([u64::from(missed), 1, 0, 0, 0, 0, 0]),
                ..Report::default()
            },
        })));
    }
}

#[test]
#[ignore = "slow"]
fn leader_shows_degraded_listeners_in_status_and_on_its_live_line() {
    let studio = studio_with(&[("one", 440)]);
    let line = format!(
        "send one.wav --name kitchen --events - --http {}",
        api(&studio)
    );
    let sender = Process::spawn_on_terminal(studio.command(line.split(' ')), 110);
    sender.wait_event("track");
    let station = status(&studio)["station"].clone();
    let attic = FakeListener::new(&studio, &station, 7 << 32, "attic");
    let cellar = FakeListener::new(&studio, &station, 8 << 32, "cellar");
    // The leader ignores a report from an unknown node.
    attic.report(500, 500);
    let alone = |status: &Value| status["nodes"].as_array().unwrap().len() == 1;
    status_when(&studio, alone);
    let _guards = [(&attic, 60, 1), (&cellar, 24, 0)].map(|(listener, missed, concealed)| {
        let guard = listener.start_hellos();
        // Hello and the report reach the same socket, so they arrive in order.
        listener.report(missed, concealed);
        guard
    });
    let with_reports = status_when(&studio, |status| {
        let nodes = status["nodes"].as_array().unwrap();
        nodes.len() == 3 && nodes.iter().all(|node| !node["report_age_s"].is_null())
    });
    for (name, words, suffers, loss) in [
        ("attic", "loses 12 %, 0.2 % heard as gaps", true, 12.0),
        ("cellar", "loses 4.8 %, all repaired", false, 4.8),
    ] {
        let node = node(&with_reports, name);
        assert_eq!(
            (&node["fares"], &node["suffers"], &node["loss_percent"]),
            (&words.into(), &suffers.into(), &loss.into()),
            "{node}"
        );
        assert_eq!(node["loss_bursts"]["2"], 1, "{node}");
    }
    let table = studio.run("status").exits(0);
    let table = String::from_utf8(table.stdout).unwrap();
    let lines: Vec<_> = table.lines().collect();
    let at = lines.iter().position(|line| line.contains("role")).unwrap();
    let summary = "sent by kitchen · 2 listening, 1 with problems (!)";
    assert_eq!(lines[at - 2], summary);
    assert!(lines[at + 1].starts_with("! attic "), "{table}");
    assert!(
        lines[at + 1].ends_with("loses 12 %, 0.2 % heard as gaps"),
        "{table}"
    );
    let cellar_line = lines.iter().find(|line| line.contains("cellar")).unwrap();
    assert!(
        cellar_line.ends_with("loses 4.8 %, all repaired"),
        "{table}"
    );
    // Details appear below the degraded listener. With `-v` they also appear below the healthy one.
    let of_attic = [
        "    frames         59 repaired",
        "    repaired       59 by unicast",
        "    lost in a row  60 × 1, 1 × 2, longest 2 (40 ms)",
    ];
    let of_cellar = [
        "    frames         24 repaired",
        "    repaired       24 by unicast",
        "    lost in a row  24 × 1, 1 × 2, longest 2 (40 ms)",
    ];
    assert_eq!(lines[at + 2..at + 5], of_attic);
    assert!(!table.contains(of_cellar[0]), "{table}");
    let long = studio.run("status -v").exits(0);
    let long = String::from_utf8(long.stdout).unwrap();
    for both in [of_attic, of_cellar] {
        assert!(long.contains(&both.join("\n")), "{long}");
    }
    sender.wait_stderr(" · gaps in attic · 2 listening");
    // The attic recovers.
    attic.report(0, 0);
    let good = |status: &Value| node(status, "attic")["suffers"] == false;
    status_when(&studio, good);
    let begun = Instant::now();
    let last = loop {
        let stderr = sender.stderr();
        let last = stderr.rsplit('\r').find(|line| line.contains("♪ "));
        let last = last.unwrap().to_owned();
        if !last.contains("gaps") || begun.elapsed() > TIMEOUT {
            break last;
        }
        thread::sleep(Duration::from_millis(50));
    };
    assert!(last.contains(" · 2 listening"), "{last:?}");
    assert!(!last.contains("gaps"), "{last:?}");
    let events = sender.events();
    let last = named(&events, "stats").pop().unwrap();
    assert_eq!(last["rejected_by"]["report_stranger"], 1, "{last}");
}

#[test]
fn status_shows_a_listeners_cuts() {
    let studio = studio_with(&[("one", 440)]);
    let line = format!("send one.wav --events - --http {}", api(&studio));
    let sender = studio.start(&line);
    sender.wait_event("track");
    let attic = FakeListener::new(&studio, &status(&studio)["station"], 7 << 32, "attic");
    let _guard = attic.start_hellos();
    attic.send(&Message::Report(Box::new(NodeReport {
        station: attic.station,
        node: attic.id,
        report: Report {
            listens: true,
            cuts: 3,
            ..Report::default()
        },
    })));
    status_when(&studio, |status| {
        let nodes = status["nodes"].as_array().unwrap();
        nodes
            .iter()
            .any(|node| node["name"] == "attic" && node["cuts"] == 3)
    });
    let table = String::from_utf8(studio.run("status -v").exits(0).stdout).unwrap();
    assert!(table.contains("sound device   3 cuts"), "{table}");
}

#[test]
#[ignore = "slow"]
fn new_listener_is_shown_as_listening_from_its_first_report() {
    let studio = studio_with(&[("one", 440)]);
    let line = format!("send one.wav --events - --http {}", api(&studio));
    let sender = studio.start(&line);
    sender.wait_event("track");
    let names = ["attic", "cellar", "kitchen", "stable"];
    let listeners = names
        .map(|name| studio.listener(&format!("listen --output null --no-standby --name {name}")));
    status_when(&studio, |status| {
        let nodes = status["nodes"].as_array().unwrap();
        let new = nodes
            .iter()
            .filter(|node| names.iter().any(|name| node["name"] == *name));
        let reported: Vec<_> = new.filter(|node| !node["report_age_s"].is_null()).collect();
        for node in &reported {
            let what = (&node["listens"], &node["buffer_ms"]);
            assert_eq!(what, (&true.into(), &500.into()), "{node}");
        }
        reported.len() == names.len()
    });
    drop(listeners);
}
