//! How long is it from a microphone to the loudspeakers? The microphone is the monitor of a sink that plays a known signal.

use nix::sys::signal::Signal;

use super::desk::{Desk, behind_ms, noise};
use super::playing::assert_faultless;
use super::server::{Server, wait_until};
use super::{has_sound_server, start};
use crate::cli::support::{Process, Studio};
use crate::lan::measure::percentile;
use crate::report::{Figure, Goal};
use crate::sources::signal::{Room, levels};
use crate::times;

fn play(server: &Server, studio: &Studio, sink: &str) -> Process {
    let mut paplay = server.client("paplay");
    paplay.args(["-d", sink]).arg(studio.path("voice.wav"));
    Process::spawn(paplay)
}

fn faults(input: &str, buffer_ms: usize) -> Vec<String> {
    let (studio, desk) = (Studio::new(), Desk::start());
    noise(&studio, "voice.wav", 120);
    noise(&studio, "music.wav", 20);
    let rooms = [1, 2].map(|sink| desk.node(&studio, sink, "listen --events -"));
    let _speaker = play(&desk.0, &studio, "aux0");
    let sender = desk.node(
        &studio,
        0,
        &format!("send --input {input} --fallback music.wav --buffer {buffer_ms}ms"),
    );
    for room in &rooms {
        room.wait_event_that("track", |track| track["title"] == "Live");
        room.wait_event_that("replica", |copy| copy["complete"] == true);
    }
    desk.record(times(2, 20));
    let [microphone, one, other] = desk.record(times(5, 30));
    let delays = [&one, &other]
        .map(|room| behind_ms(&microphone, room, buffer_ms))
        .concat();
    let before = behind_ms(&one, &other, 0);
    sender.signal(Signal::SIGKILL);
    let [_, one, other] = desk.record(times(3, 10));
    let after = behind_ms(&one, &other, 0);
    let [delay, before, after] = [&delays, &before, &after].map(|values| percentile(values, 50.0));
    let goal = buffer_ms as f64 + 60.0;
    Figure {
        what: format!("from a microphone to two loudspeakers, `--buffer {buffer_ms}ms`"), unit: "ms", values: delays, goal: Some(Goal::AtMost(goal)),
        note: format!("PulseAudio's null sink; the two are {before:.2} ms apart, and {after:.2} ms after the sender was killed"),
        made_by: "LANRADIO_PROOF=1 cargo test --test program microphone".into(),
    }.write().unwrap();
    let is_good = delay <= goal && before.max(after) <= times(10, 1) as f64;
    Vec::from_iter((!is_good).then(|| {
        format!(
            "{delay} ms; {before} and {after} ms apart: {}",
            rooms[0].stderr()
        )
    }))
}

#[test]
fn the_delay_is_the_buffer_and_60_ms_and_rooms_are_in_step_through_a_kill() {
    if has_sound_server() {
        assert_faultless(|| faults("default", 500));
    }
}

#[test]
#[ignore = "needs the machine to itself: make proof"]
fn so_it_is_with_a_buffer_of_80_ms() {
    if has_sound_server() {
        assert_faultless(|| faults("aux0.monitor", 80));
    }
}

#[test]
fn what_this_computer_plays_is_sent_but_not_the_station_itself() {
    if !has_sound_server() {
        return;
    }
    let (studio, server) = (Studio::new(), Server::start_with(&["hdmi", "lr"]));
    server.control("set-default-sink lr");
    studio.tone("voice.wav", 60_000, 400.0);
    start(&studio, &server, 1, "send --input lr.monitor --listen")
        .finish()
        .exits(1)
        .says(&["own output"]);
    let room = Room::new(&studio);
    let sender = start(&studio, &server, 1, "send --input lanradio");
    sender.wait_stderr("sound settings");
    let player = play(&server, &studio, "lanradio");
    room.await_tone(400.0, true);
    server.control("set-default-sink lanradio");
    let _here = start(&studio, &server, 2, "listen");
    wait_until("both play", || server.streams() == 2);
    room.hear(1.0);
    drop(player);
    room.hear(3.0);
    assert!(
        levels(&room.heard(), 400.0)
            .iter()
            .rev()
            .take(50)
            .all(|level| *level < 100.0),
        "an echo"
    );
    let streams = server.control("list short sink-inputs");
    assert_eq!(
        streams.split('\t').nth(1),
        Some("1"),
        "the second sink was the default"
    );
    sender.signal(Signal::SIGINT);
    sender.finish().exits(0);
    assert!(!server.control("list short sinks").contains("lanradio"));
}

#[test]
fn a_voice_is_over_the_music_which_comes_up_again_when_the_laptop_falls() {
    if !has_sound_server() {
        return;
    }
    let (studio, server) = (Studio::new(), Server::start());
    studio.tone("music.wav", 40_000, 400.0);
    studio.tone("voice.wav", 40_000, 1_500.0);
    let (room, _music, _speaker) = (
        Room::new(&studio),
        studio.start("send music.wav"),
        play(&server, &studio, "lr"),
    );
    let last = |hz| percentile(levels(&room.heard(), hz).rchunks(25).next().unwrap(), 50.0);
    room.hear(0.2);
    let laptop = start(&studio, &server, 1, "announce --input");
    room.await_tone(1_500.0, true);
    room.hear(2.0);
    assert!(last(1_500.0) > 14_000.0 && (2_500.0..3_200.0).contains(&last(400.0)));
    laptop.signal(Signal::SIGKILL);
    room.await_tone(1_500.0, false);
    room.hear(3.5);
    assert!(last(400.0) > 15_000.0);
}
