//! Long songs, long lists and long waits.

use std::fs;
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::sound::{blocks, wav};
use testkit::{Studio, TIMEOUT, named};

#[test]
fn the_length_of_a_song_is_known_long_before_it_is_encoded() {
    const HOUR: usize = 3_600;
    let studio = Studio::new();
    write_hour(&studio, "long.wav");
    write_hour(&studio, "next.wav");
    let sender = studio.start("send long.wav next.wav --events -");
    sender.wait_event("track");
    let status = json(&studio, "status --json");
    let queue = json(&studio, "queue --json");
    let songs = [
        &status["playing"],
        &status["queue"][0],
        &queue["songs"][0],
        &queue["songs"][1],
    ];
    for song in songs {
        let length = song["duration_ms"].as_u64();
        let seconds = length.map(|ms| (ms + 500) / 1_000);
        assert_eq!(seconds, Some(HOUR as u64), "{song}");
    }
}

#[test]
fn a_song_behind_one_that_is_still_encoded_is_copied_and_known_to_be_safe() {
    let studio = Studio::new();
    studio.tone("x.wav", 10_000, 440.0);
    write_hour(&studio, "hour.wav");
    let listener = studio.listener("listen --output null --events -");
    let sender = studio.start("send hour.wav --events -");
    listener.wait_event("track");
    studio.run("add x.wav").exits(0);
    let added = json(&studio, "queue --json")["songs"][1]["id"].take();
    listener.wait_event_that("replica", |copy| {
        copy["track"] == added && copy["complete"] == true
    });
    assert!(
        named(&sender.events(), "safe").is_empty(),
        "the hour is not encoded yet"
    );
}

#[test]
fn lone_listener_plays_its_partial_copy_and_then_reports_the_source_lost() {
    let studio = Studio::new();
    studio.tone("a.wav", 60_000, 440.0);
    let listener = studio.listener("listen --output file:out.wav --once --events - --cache 1MiB");
    let sender = studio.start("send a.wav --events - --bitrate 510 --complexity 0 --buffer 2s");
    listener.wait_stderr("the cache is full");
    sender.signal(Signal::SIGKILL);
    drop(sender);
    let events = listener.finish().exits(0).events();
    assert_eq!(named(&events, "off_air")[0]["reason"], "source_lost");
    assert_eq!(named(&events, "stats").last().unwrap()["concealed"], 0);
    let is_loss = |warning: &Value| warning["text"].as_str().unwrap().contains("is lost");
    assert_eq!(
        named(&events, "warning")
            .into_iter()
            .filter(is_loss)
            .count(),
        1,
        "{events:?}"
    );
    let heard = blocks(&studio.recording("out.wav"));
    assert!((100..2_500).contains(&heard), "{heard} frames");
}

/// A node holds copies of at most 4,096 tracks.
#[test]
fn a_loop_that_is_longer_than_the_limit_of_copies_has_all_its_songs() {
    let studio = Studio::new();
    fs::create_dir(studio.path("many")).unwrap();
    for number in 0..4_200 {
        studio.tone(&format!("many/{number}.wav"), 20, 440.0);
    }
    let sender = studio.start("send --loop many --complexity 0 --events - --page 127.0.0.1:0");
    sender.wait_event("track");
    let url = format!("{}/api/v1/queue?offset=4199", sender.page());
    let agent: ureq::Agent = ureq::Agent::config_builder().proxy(None).build().into();
    let began = Instant::now();
    let queue = loop {
        let body = agent.get(&url).call().unwrap().body_mut().read_to_vec();
        let queue: Value = serde_json::from_slice(&body.unwrap()).unwrap();
        if queue["total"] == 4_200 {
            break queue;
        }
        assert!(began.elapsed() < TIMEOUT, "{} songs", queue["total"]);
        std::thread::sleep(Duration::from_millis(250));
    };
    assert_eq!(queue["songs"][0]["title"], "4199");
    assert_eq!(queue["repeat"], "all");
}

#[test]
fn long_wait_prints_hints_and_normal_playback_prints_no_statistics() {
    let studio = Studio::new();
    studio.tone("a.wav", 11_500, 440.0);
    let listener = studio.listener("listen --output null --once");
    let sender = studio.start("send a.wav");
    let alone = Studio::new();
    let waiting = alone.start("listen --output null");

    waiting.wait_stderr("waiting for music");
    let waited = waiting.age();
    assert!(
        waited >= Duration::from_millis(900),
        "that it waits is said after 1 s, not {waited:?}"
    );
    assert!(!waiting.stderr().contains("firewall"), "that comes later");
    waiting.wait_stderr("firewall");
    assert!(
        waiting.age() > Duration::from_secs(9),
        "the hint comes after 10 s, not {:?}",
        waiting.age()
    );
    waiting.signal(Signal::SIGINT);
    waiting
        .finish()
        .exits(0)
        .says(&["on air on lo", &alone.group()])
        .says(&["firewall", "docker", "host", "wi-fi", "--interface"])
        .says_not(&["\r"]);

    // Normal playback prints no statistics.
    for process in [sender, listener] {
        process
            .finish()
            .exits(0)
            .says_not(&["concealed", "encoded"]);
    }
}

fn json(studio: &Studio, line: &str) -> Value {
    let finished = studio.run(line).exits(0);
    serde_json::from_slice(&finished.stdout).unwrap()
}

/// Writes an hour of hiss at 8 kHz.
fn write_hour(studio: &Studio, name: &str) {
    let hiss: Vec<i16> = (0..16_000).map(|at| at % 7 * 100).collect();
    fs::write(studio.path(name), wav(8_000, &hiss.repeat(3_600), &[])).unwrap();
}
