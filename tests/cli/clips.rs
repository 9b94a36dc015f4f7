//! Announcements to chosen rooms, from the command line and the API.

use std::fs;
use std::net::SocketAddr;

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use testkit::sound::strength;
use testkit::{Process, Studio};

use crate::scene::request;

const MUSIC_HZ: f64 = 450.0;
const VOICE_HZ: f64 = 1_500.0;

fn room(studio: &Studio, name: &str, flags: &str) -> Process {
    let line = format!("listen --name {name} --output file:{name}.wav --events - {flags}");
    let room = studio.listener(&line);
    room.wait_event("stats");
    room
}

/// Stops a room, and returns the amplitudes of the music and of the voice in each block that it recorded.
fn heard(studio: &Studio, room: &Process, name: &str) -> Vec<[f64; 2]> {
    room.signal(Signal::SIGINT);
    room.wait_for_code(0);
    let samples = studio.recording(&format!("{name}.wav"));
    let levels = |block: &[i16]| [MUSIC_HZ, VOICE_HZ].map(|hz| strength(block, hz) / 32_768.0);
    samples.chunks(1_920).map(levels).collect()
}

fn voice_blocks(heard: &[[f64; 2]]) -> usize {
    heard.iter().filter(|[_, voice]| *voice > 0.1).count()
}

fn wait_clip(room: &Process, state: &str) {
    room.wait_event_that("clip", |event| event["state"] == state);
}

#[test]
#[ignore = "slow"]
fn announcement_plays_only_in_the_named_rooms_whatever_their_stations_do() {
    let studio = Studio::new();
    studio.tone("music.wav", 59_000, MUSIC_HZ);
    studio.tone("voice.wav", 1_000, VOICE_HZ);
    let hall = room(&studio, "hall", "--no-standby");
    let office = room(&studio, "office", "--no-standby");
    let yard = room(&studio, "yard", "--station quiet");
    let _music = studio.start("send music.wav --loop --buffer 2s");
    hall.wait_event("tuned_in");
    office.wait_event("tuned_in");

    let unknown = studio.start("announce voice.wav --room hall --room attic");
    let announced = studio.run("announce voice.wav --room Hall --room yard --events -");
    let events = testkit::named(&announced.exits(0).events(), "announced");
    assert_eq!(events[0]["played"], json!(["hall", "yard"]));
    unknown.finish().exits(1).says(&["no room named attic"]);

    let in_hall = heard(&studio, &hall, "hall");
    assert!((49..=52).contains(&voice_blocks(&in_hall)), "{in_hall:.2?}");
    let mut under_voice = in_hall.iter().filter(|[_, voice]| *voice > 0.1);
    assert!(under_voice.all(|[music, _]| *music < 0.15), "{in_hall:.2?}");
    assert!((49..=52).contains(&voice_blocks(&heard(&studio, &yard, "yard"))));
    assert!(yard.events_named("on_air").is_empty());

    let in_office = heard(&studio, &office, "office");
    let ducked = in_office
        .iter()
        .filter(|[music, _]| (0.05..0.15).contains(music));
    assert!(
        voice_blocks(&in_office) == 0 && ducked.count() < 20,
        "{in_office:.2?}"
    );
    assert!(office.events_named("clip").is_empty());
}

#[test]
#[ignore = "slow"]
fn announcement_with_nothing_on_air_outlives_its_announcer_and_can_be_cancelled() {
    let studio = Studio::new();
    studio.tone("short.wav", 500, VOICE_HZ);
    studio.tone("long.wav", 59_000, VOICE_HZ);
    let hall = room(&studio, "hall", "--page 127.0.0.1:0");
    let page = hall.page();
    let page: SocketAddr = page
        .trim_start_matches("http://")
        .trim_end_matches('/')
        .parse()
        .unwrap();
    let short = fs::read(studio.path("short.wav")).unwrap();
    let post = |query: &str| {
        let (code, body) = request(page, &format!("/api/v1/announce?{query}"), Some(&short));
        (code, serde_json::from_slice::<Value>(&body).unwrap())
    };
    assert_eq!(post("room=attic").0, 404);
    assert_eq!(post("room=hall&everywhere").0, 400);
    let (code, answer) = post("room=hall");
    assert_eq!((code, &answer["rooms"]), (200, &json!(["hall"])));
    assert_eq!(hall.wait_event("announced")["played"], json!(["hall"]));

    let announcer = studio.start("announce long.wav --everywhere");
    assert_eq!(hall.wait_nth_event("clip", 3)["state"], "playing");
    announcer.kill();
    studio
        .run("announce --cancel")
        .exits(0)
        .says(&["cancelled the announcement"]);
    wait_clip(&hall, "cancelled");
    assert!(hall.events_named("on_air").is_empty());
    assert!(voice_blocks(&heard(&studio, &hall, "hall")) > 25);
}
