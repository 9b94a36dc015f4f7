//! Listeners of an earlier release in a site. `LANRADIO_RELEASED` names the earlier binary.

use jiff::Timestamp;
use serde_json::Value;
use testkit::{Process, binary, now_ns, wait_until};

use super::building::Building;
use crate::network::common::BUFFER;
use crate::network::released::released_binary;

#[test]
#[ignore = "run by make release-check"]
fn released_listener_is_a_room_that_cannot_be_moved() {
    let building = Building::new(3);
    let _main = building.station(0, "main", BUFFER);
    let listen = ["listen", "--output", "null", "--name", "attic"];
    let attic = building
        .lan
        .start_program(&released_binary(), 1, "attic", &listen, |_| {});
    let _bar = building.room(2, "bar", "--resident");
    let rooms = building.wait_online(0, 2);
    assert_eq!([&rooms[0]["name"], &rooms[1]["name"]], ["attic", "bar"]);
    assert_eq!([&rooms[0]["movable"], &rooms[1]["movable"]], [false, true]);
    let refused = building.lan.run(0, "tune attic off");
    refused.exits(1).says(&["update"]);
    building.tune(0, "bar", "off");
    attic.wait_events("stats", attic.events_named("stats").len() + 2);
    // Release 0.1.0 counts the control messages of later ones. A datagram of the site would be counted under another reason.
    let stats = attic.events_named("stats").pop().unwrap();
    let mut reasons = stats["rejected_by"].as_object().unwrap().keys();
    assert!(reasons.all(|reason| reason == "control_unknown"), "{stats}");
}

/// A resident room of 0.1.2 or later on host 0, and a current one on host 1. Each offers a song that is named after it.
struct MixedSite {
    building: Building,
    programs: [String; 2],
    rooms: [Process; 2],
}

impl MixedSite {
    const NAMES: [&str; 2] = ["old", "new"];

    fn new() -> MixedSite {
        let building = Building::new(2);
        let programs = [released_binary(), binary().into()];
        let rooms = [0, 1].map(|host| {
            let name = MixedSite::NAMES[host];
            building.write_song(&format!("{name}/{name}song.wav"), 20, 440.0);
            let library = building.lan.path(name);
            let line = format!(
                "listen --resident --output null --clock trusted --name {name} --library {library}"
            );
            building.start_program(&programs[host], host, name, &line)
        });
        for host in 0..2 {
            building.wait_online(host, 2);
        }
        MixedSite {
            building,
            programs,
            rooms,
        }
    }

    /// Runs a command of the host's own release.
    #[track_caller]
    fn run(&self, host: usize, line: &str) -> String {
        self.building.output_of(&self.programs[host], host, line)
    }

    #[track_caller]
    fn wait_output(&self, host: usize, line: &str, text: &str) {
        self.building
            .wait_output(&self.programs[host], host, line, text);
    }
}

#[test]
#[ignore = "run by make release-check"]
fn mixed_site_shares_edits_and_shows_both_versions() {
    let site = MixedSite::new();
    let listed: Value = serde_json::from_str(&site.run(1, "rooms --json")).unwrap();
    let version = |room: usize| {
        listed["rooms"][room]["speakers"][0]["version"]
            .as_str()
            .unwrap()
    };
    assert_eq!(
        site.run(1, "--version").trim(),
        format!("lanradio {}", version(0))
    );
    assert_eq!(
        site.run(0, "--version").trim(),
        format!("lanradio {}", version(1))
    );
    assert_ne!(version(0), version(1));

    site.run(0, "volume new 41");
    site.run(1, "volume old 42");
    site.run(0, "radio add Early http://radio.invalid/early");
    site.run(1, "radio add Late http://radio.invalid/late");
    site.run(1, "site networks 10.88.0.0/24");
    site.run(0, "site wish-limit 5");
    // Each room is then asked alone, so the answer comes from its own copy.
    site.building.lan.hosts[0].part_from([&site.building.lan.hosts[1]]);
    for host in 0..2 {
        for (line, text) in [
            ("rooms", "41 %"),
            ("rooms", "42 %"),
            ("radio", "Early"),
            ("radio", "Late"),
        ] {
            site.wait_output(host, line, text);
        }
    }
    // The release keeps a setting that it does not know.
    for host in 0..2 {
        site.wait_output(host, "site export", "10.88.0.0/24");
    }
}

#[test]
#[ignore = "run by make release-check"]
fn mixed_site_rings_the_bells_and_sounds_of_both_releases() {
    let site = MixedSite::new();
    site.run(0, "schedule zone UTC");
    let now_s = now_ns() / 1_000_000_000;
    for (host, after_s) in [(0, 10), (1, 14)] {
        site.building
            .write_song(&format!("gong{host}.wav"), 1, 880.0);
        let due = Timestamp::from_second(now_s + after_s)
            .unwrap()
            .strftime("%H:%M:%S");
        site.run(
            host,
            &format!("schedule add {due} --announce gong{host}.wav"),
        );
    }
    for room in &site.rooms {
        let bells = room.wait_events("bell", 2);
        let rung = bells.iter().map(|bell| [&bell["outcome"], &bell["sound"]]);
        assert_eq!(
            rung.collect::<Vec<_>>(),
            [["rang", "gong0.wav"], ["rang", "gong1.wav"]]
        );
    }
}

#[test]
#[ignore = "run by make release-check"]
fn mixed_site_plays_from_the_libraries_of_both_releases() {
    let site = MixedSite::new();
    for (host, title) in [(0, "newsong"), (1, "oldsong")] {
        site.wait_output(host, "search song", title);
        site.run(host, &format!("add --now --find {title}"));
        for room in &site.rooms {
            room.wait_event_that("track", |track| track["title"] == title);
            // The first song can begin before the room's first statistics.
            room.wait_event("stats");
            let before = room.last_stat("received");
            wait_until("a second of it", || {
                room.last_stat("received") > before + 50
            });
        }
    }
}
