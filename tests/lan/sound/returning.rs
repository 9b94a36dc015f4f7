//! A sound device that disappears and returns: the music resumes at the right position, and the listener does not spin meanwhile.

use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use testkit::recording::song::{self, Playback};
use testkit::{Process, Studio, wait_until};

use crate::sound::{SEND_SONG, await_song, device_states, start};
use testkit::sound_server::{RATE, Server};

fn listen(studio: &Studio, server: &Server) -> Process {
    let listener = start(studio, server, 4_000, "listen --events -");
    listener.wait_stderr("lo");
    listener
}

fn send(studio: &Studio, server: &Server) -> Process {
    song::write(studio, 60);
    start(studio, server, 1, SEND_SONG)
}

/// Waits for the song, and extrapolates from its current position when it began, in seconds after `epoch`.
fn song_began_s(server: &Server, epoch: Instant) -> f64 {
    let recorder = server.record("lr");
    await_song(&recorder, 1.0);
    // The recording lags by a varying amount and is never ahead, so the earliest estimate of its start is the best one.
    let until = recorder.frames() + 2 * RATE;
    let mut recording_began_s = f64::INFINITY;
    wait_until("two more seconds are recorded", || {
        let frames = recorder.frames();
        let estimate_s = epoch.elapsed().as_secs_f64() - frames as f64 / RATE as f64;
        recording_began_s = recording_began_s.min(estimate_s);
        frames >= until
    });
    recording_began_s + Playback::of(&recorder.stop()).began_s()
}

/// The device was away for over a second, so a song that waited for it would be far outside this bound.
#[track_caller]
fn assert_same_position(began_s: f64, undisturbed_s: f64) {
    let moved_s = began_s - undisturbed_s;
    assert!(moved_s.abs() < 0.25, "the song moved by {moved_s:.2} s");
}

fn await_state(listener: &Process, state: &str, count: usize) {
    wait_until(&format!("the device is {state}"), || {
        let states = device_states(&listener.events());
        states.iter().filter(|one| *one == state).count() >= count
    });
}

/// Ends the listener. Returns the states that its device went through.
fn end(listener: Process) -> Vec<String> {
    listener.signal(Signal::SIGINT);
    let listener = listener.finish().exits(0).says_not(&["ALSA lib"]);
    assert!(listener.stderr.lines().count() < 40, "{}", listener.stderr);
    device_states(&listener.events())
}

#[test]
fn sound_returns_after_the_server_was_killed() {
    let studio = Studio::new();
    let mut server = Server::start();
    let listener = listen(&studio, &server);
    let _sender = send(&studio, &server);
    let epoch = Instant::now();
    let undisturbed_s = song_began_s(&server, epoch);
    for round in 1..=2 {
        server.kill();
        await_state(&listener, "lost", round);
        await_state(&listener, "waiting", 1);
        // A dead server causes a million errors a second. A listener that spins on them takes a whole core; a few per cent are usual.
        let percent = listener.cpu_percent(Duration::from_millis(1_500));
        assert!(percent < 30.0, "{percent:.0} % of a core without a device");
        server.run();
        assert_same_position(song_began_s(&server, epoch), undisturbed_s);
    }
    assert_eq!(
        end(listener)[..5],
        ["opened", "lost", "waiting", "opened", "lost"]
    );
}

#[test]
fn sound_returns_after_the_server_hung_for_3_s() {
    let studio = Studio::new();
    let server = Server::start();
    let listener = listen(&studio, &server);
    let _sender = send(&studio, &server);
    let epoch = Instant::now();
    let undisturbed_s = song_began_s(&server, epoch);
    server.signal(Signal::SIGSTOP);
    std::thread::sleep(Duration::from_secs(3));
    await_state(&listener, "lost", 1);
    server.signal(Signal::SIGCONT);
    assert_same_position(song_began_s(&server, epoch), undisturbed_s);
    assert_eq!(end(listener)[..3], ["opened", "lost", "opened"]);
}

#[test]
fn a_device_that_is_absent_at_the_start_plays_when_it_appears() {
    let studio = Studio::new();
    let mut server = Server::prepare();
    let listener = listen(&studio, &server);
    // Reported at once, although nothing is on air.
    listener.wait_event("device");
    let _sender = send(&studio, &server);
    listener.wait_event("tuned_in");
    // Several attempts to open the device fail meanwhile.
    std::thread::sleep(Duration::from_secs(2));
    server.run();
    await_song(&server.record("lr"), 2.0);
    let stderr = listener.stderr();
    assert_eq!(stderr.matches("no sound: ").count(), 1, "{stderr}");
    assert_eq!(end(listener), ["waiting", "opened"]);
}
