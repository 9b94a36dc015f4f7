//! `send --listen`: a sender that plays its own station.

use serde_json::Value;
use testkit::recording::song::{self, Playback};
use testkit::{Studio, named};

use crate::sound::{SEND_SONG, await_song, device_states, start};
use testkit::sound_server::Server;

#[test]
fn the_sender_plays_on_its_own_device_and_reports_its_sync_in_the_status() {
    let studio = Studio::new();
    let server = Server::start();
    song::write(&studio, 60);
    let recorder = server.record("lr");
    let line = format!("{SEND_SONG} --listen --events -");
    let sender = start(&studio, &server, 500, &line);
    await_song(&recorder, 6.0);
    let status = studio.run("status --json").exits(0);
    let events = sender.wait_events("stats", sender.events_named("stats").len() + 1);

    let playback = Playback::of(&recorder.stop());
    let (first_s, last_s) = playback.span_s();
    playback.assert_plays(last_s);
    assert!(first_s < 1.5, "{playback}");
    let status: Value = serde_json::from_slice(&status.stdout).unwrap();
    let mut nodes = status["nodes"].as_array().unwrap().iter();
    let node = nodes.find(|node| node["role"] == "leader").unwrap();
    assert!(
        events.iter().any(|stats| has_same_sync(stats, node)),
        "no `stats` event agrees with the status: {node}"
    );
    assert_eq!(device_states(&sender.events()), ["opened"]);
    let tuned_in = sender.events_named("tuned_in");
    assert!(
        tuned_in.len() == 1 && tuned_in[0]["frame"] == 0,
        "{tuned_in:?}"
    );
}

/// Whether a `stats` event and a node of the status agree. The drift is rounded once in the first and twice in the second.
fn has_same_sync(stats: &Value, node: &Value) -> bool {
    let difference = |field: &str| Some((stats[field].as_f64()? - node[field].as_f64()?).abs());
    difference("sync_us") == Some(0.0) && difference("drift_ppm").is_some_and(|ppm| ppm < 0.015)
}

#[test]
fn a_sender_without_a_sound_device_names_a_remedy_and_sends() {
    let studio = Studio::new();
    let server = Server::prepare();
    studio.tone("tone.wav", 3_000, 440.0);
    let line = "send tone.wav --buffer 1s --listen --events -";
    let sender = start(&studio, &server, 1, line).finish().exits(0);
    assert_eq!(named(&sender.events(), "stats").pop().unwrap()["sent"], 151);
    // `send` has no --output.
    sender
        .says(&["no sound: ", "omit --listen", "lanradio listen --output"])
        .says_not(&["another device with --output"]);
}
