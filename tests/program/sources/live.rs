//! Live sound from a pipe, and the order below it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use nix::sys::signal::Signal;

use super::signal::{
    FRAME, Room, assert_unbroken, card, ffmpeg, is_silent, levels, rising, stretches,
};
use crate::cli::sound::{tone, wav};
use crate::cli::support::{Studio, named};
use crate::takeover::stalls::again_after_a_stall;

#[test]
fn a_stall_is_silence_and_after_a_kill_the_queue_goes_on_where_it_was_within_100_ms() {
    again_after_a_stall(|| {
        let studio = Studio::new();
        rising(&studio.path("music.wav"), 30);
        let room = Room::new(&studio);
        let music = studio.start("send music.wav --events -");
        music.wait_event("safe");
        room.hear(1.0);
        let (live, pipe) = studio.start_piped("send --live - --live-rate 48000 --events -");
        let stalls = Arc::new(AtomicBool::new(false));
        let stalled = Arc::clone(&stalls);
        card(pipe, &tone(1_000, 400.0), 0.0, move || {
            stalled.load(Ordering::Relaxed)
        });
        room.await_tone(400.0, true);
        studio.run("pause").exits(1).says(&["live"]);

        stalls.store(true, Ordering::Relaxed);
        room.hear(2.5);
        assert!(is_silent(room.heard().rchunks(50 * FRAME).next().unwrap()));
        stalls.store(false, Ordering::Relaxed);
        room.await_tone(400.0, true);
        assert!(named(&live.events(), "stepped_down").is_empty());

        live.signal(Signal::SIGKILL);
        room.hear(3.0);
        let heard = room.heard();
        let end = levels(&heard, 400.0)
            .iter()
            .rposition(|level| *level > 8_000.0)
            .unwrap();
        let peaks: Vec<_> = heard
            .chunks(FRAME)
            .skip(end + 2)
            .take(15)
            .map(|frame| *frame.iter().max().unwrap())
            .collect();
        assert!(
            (500..5_000).contains(&peaks[2]) && peaks[14] > 7_000,
            "it fades in: {peaks:?}"
        );
        let stretches = stretches(&heard);
        assert!(
            matches!(stretches[..], [(_, left), (resumed, _)] if (resumed - left).abs() < 0.3),
            "{stretches:.2?}"
        );
    });
}

#[test]
fn of_a_program_that_writes_as_fast_as_it_is_read_all_is_heard() {
    again_after_a_stall(|| {
        for format in ["-ar 44100 -f s16le", "-ar 32000 -ac 1 -f wav"] {
            let studio = Studio::new();
            rising(&studio.path("music.wav"), 3);
            let bytes = ffmpeg(&studio, &format!("-i music.wav {format} -"));
            let room = studio.listener("listen --once --output file:heard.wav");
            let (live, mut pipe) = studio.start_piped("send --live -");
            std::io::Write::write_all(&mut pipe, &bytes).unwrap();
            drop(pipe);
            live.finish().exits(0);
            room.finish().exits(0);
            assert_unbroken(&studio.recording("heard.wav"), 2.75);
        }
    });
}

#[test]
fn the_fallback_gives_way_to_a_song_and_goes_on_where_it_was() {
    again_after_a_stall(|| {
        let studio = Studio::new();
        std::fs::create_dir(studio.path("spare")).unwrap();
        rising(&studio.path("spare/music.wav"), 30);
        studio.tone("song.wav", 2_000, 400.0);
        let room = Room::new(&studio);
        let _sender = studio.start("send --fallback spare");
        room.hear(1.0);
        let add = studio.start("add song.wav");
        room.await_tone(400.0, true);
        room.hear(3.5);
        add.finish().exits(0);
        let stretches = stretches(&room.heard());
        assert!(
            matches!(stretches[..], [(_, left), (resumed, _)] if (resumed - left).abs() < 0.3),
            "{stretches:.2?}"
        );
    });
}

#[test]
fn the_fallback_plays_until_something_comes_through_a_pipe() {
    let studio = Studio::new();
    studio.tone("spare.wav", 10_000, 400.0);
    let room = Room::new(&studio);
    let (_sender, mut pipe) = studio.start_piped("send - --fallback spare.wav");
    room.await_tone(400.0, true);
    std::io::Write::write_all(&mut pipe, &wav(48_000, &tone(5_000, 1_500.0), &[])).unwrap();
    drop(pipe);
    room.await_tone(1_500.0, true);
    room.await_tone(400.0, true);
}

#[test]
fn what_cannot_be_live_is_refused_with_a_remedy() {
    let studio = Studio::new();
    studio.tone("song.wav", 100, 400.0);
    studio
        .run("send --live song.wav")
        .exits(1)
        .says(&["mkfifo"]);
    studio.run("send --live -").exits(1).says(&["nothing came"]);
    studio
        .run("send --input nonesuch")
        .exits(1)
        .says(&["nonesuch", "lanradio devices"]);
    studio.run("send --live - --input default").exits(2);
}

#[test]
fn a_writer_that_is_skipped_does_not_hang_and_the_next_one_is_heard() {
    let studio = Studio::new();
    studio.tone("music.wav", 30_000, 400.0);
    studio.tone("first.wav", 6_000, 1_500.0);
    crate::lan::net::run(std::process::Command::new("mkfifo").arg(studio.path("pipe")));
    let room = Room::new(&studio);
    let sender = studio.start("send music.wav --loop --live pipe --live-rate 48000");
    std::thread::scope(|scope| {
        scope.spawn(|| ffmpeg(&studio, "-y -i first.wav -f s16le ./pipe"));
        room.await_tone(1_500.0, true);
        studio.run("next").exits(0);
        room.await_tone(400.0, true);
    });
    sender.wait_stderr("skipped");
    room.hear(2.0);
    card(
        std::fs::File::create(studio.path("pipe")).unwrap(),
        &tone(1_000, 2_500.0),
        0.0,
        || false,
    );
    room.await_tone(2_500.0, true);
}
