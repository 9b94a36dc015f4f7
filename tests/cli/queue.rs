//! Queue and volume commands, as every listener hears them.

use serde_json::Value;
use testkit::sound::{blocks, strength};
use testkit::{Studio, named};

use crate::scene::{studio_with, wait_played};

fn json(studio: &Studio, line: &str) -> Value {
    let finished = studio.run(line).exits(0);
    serde_json::from_slice(&finished.stdout).unwrap()
}

/// The titles in the queue, with an asterisk after the one that is playing.
fn titles(queue: &Value) -> Vec<String> {
    let songs = queue["songs"].as_array().unwrap().iter();
    let title = |song: &Value| {
        let mark = if song["state"] == "playing" { "*" } else { "" };
        song["title"].as_str().unwrap().to_owned() + mark
    };
    songs.map(title).collect()
}

#[test]
#[ignore = "slow"]
fn the_queue_is_changed_by_commands_and_all_hear_it() {
    let studio = studio_with(&[("a", 440), ("b", 660), ("c", 880), ("d", 990)]);
    let listener = studio.listener("listen --output file:out.wav --events -");
    // All four songs must be encoded while the first one plays, also on a busy machine.
    let sender = studio.start("send a.wav b.wav c.wav d.wav --complexity 0 --events -");
    sender.wait_event_that("safe", |event| event["title"] == "d");
    studio.run("next").exits(0);
    listener.wait_events("track", 2);
    studio.run("move 4 3").exits(0);
    studio.run("remove 1").exits(0);
    let queue = json(&studio, "queue --json");
    assert_eq!(titles(&queue), ["b*", "d", "c"]);
    studio.run("play 2").exits(0);
    let third = listener.wait_events("track", 3).remove(2);
    studio.run("seek 0:30").exits(0);
    let position = json(&studio, "status --json")["playing"]["position_ms"].as_u64();
    assert!(
        position.is_some_and(|ms| (29_000..50_000).contains(&ms)),
        "{position:?}"
    );
    studio.run("pause").exits(0);
    let status = json(&studio, "status --json");
    assert_eq!(
        (&status["paused"], &status["playing"]["title"]),
        (&true.into(), &"d".into())
    );
    let text = String::from_utf8(studio.run("queue").exits(0).stdout).unwrap();
    assert!(
        text.contains("paused (resume with lanradio play)"),
        "{text}"
    );
    studio.run("play").exits(0);
    studio.run("repeat all").exits(0);
    assert_eq!(json(&studio, "queue --json")["repeat"], "all");
    studio.run("prev").exits(0);
    let is_later = |track: &Value| track["first_frame"].as_u64() > third["first_frame"].as_u64();
    listener.wait_event_that("track", |track| track["title"] == "b" && is_later(track));
    wait_played(&listener, 101);
    studio.run("stop").exits(0);
    let events = {
        listener.wait_event("off_air");
        listener.signal(nix::sys::signal::Signal::SIGINT);
        listener.finish().exits(0).events()
    };
    let heard = named(&events, "track");
    let heard: Vec<&str> = heard
        .iter()
        .filter_map(|track| track["title"].as_str())
        .collect();
    assert_eq!(heard[..3], ["a", "b", "d"]);
    assert_eq!(heard.last(), Some(&"b"));
    let sound = studio.recording("out.wav");
    assert!(
        blocks(&sound) > 100 && strength(&sound, 880.0) < 1_000.0,
        "c was never heard"
    );
}

#[test]
#[ignore = "slow"]
fn invalid_queue_commands_fail_with_a_remedy() {
    let studio = studio_with(&[("a", 440)]);
    studio.run("next").exits(3);
    let sender = studio.start("send a.wav --events -");
    sender.wait_event("track");
    let refused = studio.run("play 7").exits(1);
    assert!(
        refused.stderr.contains("the queue has 1"),
        "{}",
        refused.stderr
    );
    for (line, remedy) in [
        ("seek middle", "1:30"),
        ("repeat twice", "possible values"),
        ("remove", "lanradio remove"),
    ] {
        let refused = studio.run(line).exits(2);
        assert!(
            refused.stderr.contains(remedy),
            "{line}: {}",
            refused.stderr
        );
    }
    let hint = studio.run("play a.wav").exits(2);
    assert!(
        hint.stderr.contains("lanradio send a.wav"),
        "{}",
        hint.stderr
    );
}

#[test]
#[ignore = "slow"]
fn added_music_keeps_playing_after_add_has_exited() {
    let studio = studio_with(&[("a", 440), ("b", 660), ("c", 880), ("d", 990)]);
    // Nothing is on air, so the listener starts the station.
    let listener = studio.listener("listen --output null --events -");
    studio
        .run("add a.wav b.wav")
        .exits(0)
        .says(&["no longer needs this computer"]);
    assert!(titles(&json(&studio, "queue --json")).contains(&"a*".to_owned()));
    studio.run("add --next c.wav").exits(0);
    studio.run("add --at 2 d.wav").exits(0);
    assert_eq!(
        titles(&json(&studio, "queue --json")),
        ["a*", "d", "c", "b"]
    );
    studio.run("next").exits(0);
    let heard = listener.wait_events("track", 2);
    assert_eq!(heard.last().unwrap()["title"], "d");
    studio.run("add missing.wav").exits(1);
}

#[test]
#[ignore = "slow"]
fn rooms_are_turned_down_from_elsewhere_and_stay_so() {
    let studio = studio_with(&[("a", 440)]);
    let state = studio.path("state");
    let env = [("XDG_STATE_HOME", state.to_str().unwrap())];
    let listen = "listen --output file:out.wav --events - --max-volume 90 --name";
    let kitchen = studio.start_with(&env, &format!("{listen} kitchen"));
    let sender = studio.start("send a.wav --events -");
    sender.wait_event("safe");
    kitchen.wait_event("tuned_in");
    studio.run("volume Kitchen 50").exits(0);
    let volume = kitchen.wait_event("volume");
    assert_eq!(
        (&volume["percent"], &volume["muted"]),
        (&50.into(), &false.into())
    );
    studio.run("volume kitchen +100").exits(0);
    let listed = studio.run("volume").exits(0);
    assert_eq!(String::from_utf8(listed.stdout).unwrap(), "kitchen: 90 %\n");
    let too_loud = studio.run("volume kitchen 95").exits(0);
    too_loud.says(&["limited to 90 %"]);
    studio.run("volume mute").exits(0);
    assert_eq!(kitchen.wait_events("volume", 3)[2]["muted"], true);
    let refused = studio.run("volume cellar 10").exits(1);
    assert!(
        refused.stderr.contains("the rooms are: kitchen"),
        "{}",
        refused.stderr
    );
    // The second report from here on comes a full second after the command.
    kitchen.wait_events("stats", named(&kitchen.events(), "stats").len() + 2);
    kitchen.signal(nix::sys::signal::Signal::SIGINT);
    kitchen.finish().exits(0);
    let sound = studio.recording("out.wav");
    let tail = &sound[sound.len() - 20..];
    assert!(tail.iter().all(|sample| *sample == 0), "muted: {tail:?}");
}
