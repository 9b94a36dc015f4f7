//! `--buffer auto` on a sound device: the music continues while the buffer shrinks and after it has grown.
//!
//! The tests of the player and of the device feed show in virtual time that neither change clicks.

use std::time::Duration;

use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::Studio;
use testkit::recording::song::{self, Playback};

use crate::sound::{SEND_SONG, await_song, start};
use testkit::sound_server::Server;

#[test]
fn the_buffer_shrinks_during_a_song_and_between_songs_and_grows_after_a_stall() {
    let studio = Studio::new();
    let server = Server::start();
    song::write(&studio, 60);
    let listen = "listen --no-standby --buffer auto --events -";
    let listener = start(&studio, &server, 1_000, listen);
    listener.wait_stderr("lo");
    let buffer_ms = |stats: &Value| stats["buffer_ms"].as_u64().unwrap();
    let next_buffer_ms = || {
        let count = listener.events_named("stats").len() + 1;
        buffer_ms(&listener.wait_events("stats", count)[count - 1])
    };

    // After ten seconds, the buffer shrinks from the station's 1 s by 150 µs a second.
    let recorder = server.record("lr");
    let sender = start(&studio, &server, 90_000, SEND_SONG);
    await_song(&recorder, 12.0);
    let shrunk = listener.wait_event_that("stats", |stats| {
        stats["received"].as_u64() > Some(500) && buffer_ms(stats) < 1_000
    });
    assert!(buffer_ms(&shrunk) > 990, "{shrunk}");
    let playback = Playback::of(&recorder.stop());
    playback.assert_plays(playback.span_s().1);
    studio.run("stop").exits(0);
    sender.finish().exits(0);
    listener.wait_event("off_air");

    let sender = start(&studio, &server, 1, SEND_SONG);
    listener.wait_events("tuned_in", 2);
    let short_ms = next_buffer_ms();
    assert!(short_ms < 900, "{short_ms} ms for the second song");

    // One stall can raise the buffer to half a second, and no further.
    sender.signal(Signal::SIGSTOP);
    std::thread::sleep(Duration::from_millis(600));
    sender.signal(Signal::SIGCONT);
    next_buffer_ms();
    let grown_ms = next_buffer_ms();
    assert!(grown_ms >= 450, "{short_ms} ms, then {grown_ms} ms");
    let recorder = server.record("lr");
    await_song(&recorder, 4.0);
    let playback = Playback::of(&recorder.stop());
    let (first_s, last_s) = playback.span_s();
    playback.assert_plays(last_s - first_s);
}
