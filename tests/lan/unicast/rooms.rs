//! A room without good multicast is a full member of its station.

use serde_json::{Value, json};
use testkit::capture::{self, Capture};
use testkit::{Host, Lan, reference, wait_until};

use super::station::{SENDER, Station};
use crate::network::common::{PLAIN, STANDBY, listener_name};
use crate::takeover::scene::GENEROUS_BUFFER;
use crate::takeover::song::Song;

#[test]
fn room_without_multicast_plays_through_a_kill_with_a_passphrase() {
    let lan = Lan::new(3);
    let song = Song::of(12);
    lan.lock();
    lan.hosts[1].block_multicast();
    let station = Station::start(lan, &song, &GENEROUS_BUFFER, STANDBY);
    station.wait_copies_and_frames(50);
    let status = station.lan.run(2, "status --json").exits(0);
    let status: Value = serde_json::from_slice(&status.stdout).unwrap();
    let mut nodes = status["nodes"].as_array().unwrap().iter();
    let room = nodes.find(|node| node["name"] == listener_name(1)).unwrap();
    assert!(
        room["delivery"] == "unicast" || room["role"] == "leader",
        "{status}"
    );

    station.nodes[SENDER].kill();
    station.assert_plays_to_the_end(&song);
    assert_eq!(station.leaders().len(), 1);
    assert!(station.count("took_over") > 0);
}

#[test]
fn station_without_any_multicast_elects_one_leader_and_stays_one_station() {
    let lan = Lan::new(4);
    let song = Song::of(40);
    lan.hosts.iter().for_each(Host::block_multicast);
    let station = Station::start(lan, &song, &GENEROUS_BUFFER, STANDBY);
    station.wait_copies_and_frames(50);
    station.nodes[SENDER].kill();
    wait_until("one new leader", || {
        station.count("took_over") > 0 && station.leaders().len() == 1
    });

    for host in station.rooms() {
        wait_until("a page with one leader and two unicast rooms", || {
            let rooms = station.listed_rooms(host);
            let describe = |host| {
                let room = rooms
                    .iter()
                    .find(|room| room["name"] == listener_name(host));
                room.map(|room| json!([room["role"], room["delivery"]]))
            };
            let rooms: Vec<_> = station.rooms().filter_map(describe).collect();
            let count = |kind: Value| rooms.iter().filter(|room| **room == kind).count();
            count(json!(["leader", null])) == 1 && count(json!(["standby", "unicast"])) == 2
        });
    }
    station.lan.run(1, "pause").exits(0);
    for host in station.rooms() {
        station.nodes[host].wait_event_that("paused", |event| event["paused"] == true);
    }
    station.lan.run(2, "stop").exits(0);
    station.end();
    assert_eq!(station.count("solo"), 0);
    for host in station.rooms() {
        assert_eq!(station.nodes[host].last_stat("concealed"), 0, "host {host}");
    }
}

#[test]
fn live_sound_is_exact_in_rooms_that_lose_40_percent_of_multicast() {
    let lan = Lan::new(6);
    let capture = Capture::start(&lan);
    let station = Station::live(lan, &Song::of(12), &GENEROUS_BUFFER, PLAIN);
    // Five such rooms lose four times what the repairs for multicast rooms may cost.
    for host in station.rooms() {
        station.lan.hosts[host].start_multicast_loss(400);
    }
    station.end();
    let sent = reference::decode(&capture::first_copies(capture::media(&capture.stop())));
    assert_eq!(station.gaps(&sent), [0; 5]);
    for host in station.rooms() {
        assert!(station.lan.hosts[host].lost() > 50, "host {host}");
    }
}

#[test]
fn send_unicast_puts_no_audio_on_multicast_even_after_a_takeover() {
    assert_no_audio_on_multicast(Lan::new(3), &["--unicast"]);
}

#[test]
fn site_unicast_puts_no_audio_on_multicast_even_after_a_takeover() {
    let lan = Lan::new(3);
    let other = lan.start(1, "other", &["listen", "--output=null", "--station=other"]);
    other.wait_event("stats");
    lan.run(1, "site separate-streams on").exits(0);
    assert_no_audio_on_multicast(lan, &[]);
}

fn assert_no_audio_on_multicast(lan: Lan, flags: &[&str]) {
    let song = Song::of(12);
    let capture = Capture::start(&lan);
    let flags = [&GENEROUS_BUFFER[..], flags].concat();
    let station = Station::start(lan, &song, &flags, STANDBY);
    station.wait_copies_and_frames(50);
    station.nodes[SENDER].kill();
    station.assert_plays_to_the_end(&song);
    assert!(station.count("took_over") > 0);

    // Audio could also travel in repairs, so the packets are searched for the frames themselves.
    let mut packets = capture.stop();
    packets.retain(|packet| packet.to.ip().is_multicast());
    assert!(!packets.is_empty(), "the capture saw no control messages");
    for packet in packets {
        let has = |opus: &Vec<u8>| opus.len() > 16 && packet.payload.ends_with(opus);
        assert!(
            packet.to.port() != capture::MEDIA_PORT && !song.payloads.iter().any(has),
            "{packet:?}"
        );
    }
    for host in station.rooms() {
        let warnings = station.nodes[host].events_named("warning");
        let is_about_multicast = |event: &Value| event["text"].to_string().contains("multicast");
        assert!(!warnings.iter().any(is_about_multicast), "{warnings:?}");
    }
}
