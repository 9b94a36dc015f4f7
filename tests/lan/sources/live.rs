//! Live sound from a pipe, and the queue and fallback that it interrupts.
//!
//! Live sound has only 20 ms of slack, whatever the buffer, so a stall of the machine is a gap in it. The tests allow such gaps.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use nix::sys::signal::Signal;
use testkit::sound::{tone, wav};
use testkit::{Studio, wait_until};

use super::signal::{FRAME, Room, SECOND, card, ffmpeg, is_silent, levels, rising, stretches};

#[test]
fn a_stalled_source_is_silence_and_after_a_kill_the_song_fades_in_where_it_was() {
    let studio = Studio::new();
    rising(&studio.path("music.wav"), 30);
    let room = Room::new(&studio);
    let music = studio.start("send music.wav --buffer 1s --events -");
    music.wait_event("safe");
    room.hear(1.0);
    let (live, pipe) = studio.start_piped("send --live - --live-rate 48000 --live-idle 0");
    let stalls = Arc::new(AtomicBool::new(false));
    let stalled = Arc::clone(&stalls);
    card(pipe, &tone(1_000, 400.0), 0.0, move || {
        stalled.load(Ordering::Relaxed)
    });
    room.await_tone(400.0, true);

    stalls.store(true, Ordering::Relaxed);
    // A standby plays the song for a moment whenever the machine holds up the sender. A sender that gave way to the song itself would
    // never leave two seconds of silence.
    wait_until("two seconds of silence", || {
        room.hear(0.1);
        let heard = room.heard();
        heard.len() > 2 * SECOND && is_silent(&heard[heard.len() - 2 * SECOND..])
    });
    stalls.store(false, Ordering::Relaxed);
    room.await_tone(400.0, true);

    live.signal(Signal::SIGKILL);
    room.hear(3.5);
    let heard = room.heard();
    let is_live = |level: &f64| *level > 8_000.0;
    let end = levels(&heard, 400.0).iter().rposition(is_live).unwrap() + 2;
    let (before, after) = heard.split_at(end * FRAME);
    let peaks = after
        .chunks(FRAME)
        .map(|frame| *frame.iter().max().unwrap());
    let fading: Vec<i16> = peaks.take_while(|peak| *peak < 7_000).collect();
    assert!(
        fading.len() < 75 && fading.iter().filter(|peak| **peak > 500).count() >= 3,
        "the song fades in: {fading:?}"
    );
    let (before, after) = (stretches(before), stretches(after));
    assert!(
        matches!((&before[..], &after[..]), ([.., (_, left)], [(resumed, _), ..]) if (resumed - left).abs() < 0.8),
        "{before:.2?}, then {after:.2?}"
    );
    // If a stall makes both survivors take over, they resume the song a few frames apart, and the room joins the winner.
    assert!(
        after.is_sorted_by(|(_, left), (resumed, _)| (resumed - left).abs() < 0.5),
        "{after:.2?}"
    );
}

#[test]
fn writer_without_a_clock_loses_no_audio() {
    for format in ["-ar 44100 -f s16le", "-ar 32000 -ac 1 -f wav"] {
        let studio = Studio::new();
        rising(&studio.path("music.wav"), 3);
        let bytes = ffmpeg(&studio, &format!("-i music.wav {format} -"));
        let room = studio.listener("listen --once --no-standby --output file:heard.wav");
        let (live, mut pipe) = studio.start_piped("send --live - --buffer 1s");
        std::io::Write::write_all(&mut pipe, &bytes).unwrap();
        drop(pipe);
        live.finish().exits(0);
        room.finish().exits(0);
        assert_all_heard(&studio.recording("heard.wav"), 3.0);
    }
}

/// Asserts that all of the rising music was heard, in order and at its pitch. There may be gaps in between.
#[track_caller]
fn assert_all_heard(sound: &[i16], seconds: f64) {
    let loud = sound.chunks(FRAME / 4).filter(|part| !is_silent(part));
    let loud_s = loud.flatten().count() as f64 / SECOND as f64;
    let stretches = stretches(sound);
    let recognised_s: f64 = stretches.iter().map(|(from, to)| to - from).sum();
    assert!(
        (loud_s - seconds).abs() < 0.1
            && recognised_s > 0.6 * seconds
            && stretches.is_sorted_by(|(_, left), (resumed, _)| *resumed > left - 0.02),
        "{loud_s:.2} s of sound: {stretches:.2?}"
    );
}

#[test]
fn the_fallback_gives_way_to_a_song_and_resumes_where_it_was() {
    let studio = Studio::new();
    std::fs::create_dir(studio.path("spare")).unwrap();
    rising(&studio.path("spare/music.wav"), 30);
    studio.tone("song.wav", 2_000, 400.0);
    let room = Room::new(&studio);
    let _sender = studio.start("send --fallback spare --buffer 1s");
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
}

#[test]
fn the_fallback_plays_until_something_comes_through_a_pipe() {
    let studio = Studio::new();
    studio.tone("spare.wav", 10_000, 400.0);
    let room = Room::new(&studio);
    let (_sender, mut pipe) = studio.start_piped("send - --fallback spare.wav --buffer 1s");
    room.await_tone(400.0, true);
    std::io::Write::write_all(&mut pipe, &wav(48_000, &tone(5_000, 1_500.0), &[])).unwrap();
    drop(pipe);
    room.await_tone(1_500.0, true);
    room.await_tone(400.0, true);
}

#[test]
fn live_sound_cannot_be_paused() {
    let studio = Studio::new();
    studio.tone("music.wav", 30_000, 1_500.0);
    let room = Room::without_standby(&studio);
    let (_sender, pipe) =
        studio.start_piped("send music.wav --live - --live-rate 48000 --buffer 1s");
    card(pipe, &tone(1_000, 400.0), 0.0, || false);
    room.await_tone(400.0, true);
    studio.run("pause").exits(1).says(&["live"]);
}

#[test]
fn samples_of_32_bits_are_muted_with_a_remedy_and_play_with_live_format() {
    let heard_with = |flags: &str| {
        let studio = Studio::new();
        rising(&studio.path("music.wav"), 3);
        // Resampled in floating point, so that all 32 bits are in use.
        let bytes = ffmpeg(
            &studio,
            "-i music.wav -af aformat=flt,aresample=44100 -f s32le -",
        );
        let room = studio.listener("listen --once --no-standby --output file:heard.wav");
        // Muted input would otherwise count as idle, and not go on air at all.
        let line = format!("send --live - --live-idle 0 --buffer 1s {flags}");
        let (live, mut pipe) = studio.start_piped(&line);
        std::io::Write::write_all(&mut pipe, &bytes).unwrap();
        drop(pipe);
        let live = live.finish().exits(0);
        room.finish().exits(0);
        (live, studio.recording("heard.wav"))
    };

    let (live, heard) = heard_with("");
    live.says(&["muted", "--live-format s32le"]);
    let peak = heard.iter().map(|value| value.unsigned_abs()).max();
    assert!(
        heard.len() > 2 * SECOND && is_silent(&heard),
        "a peak of {peak:?} in {} values",
        heard.len()
    );

    let (live, heard) = heard_with("--live-format s32le");
    live.says_not(&["muted"]);
    assert_all_heard(&heard, 3.0);
}

#[test]
fn invalid_live_source_is_refused_with_a_remedy() {
    let studio = Studio::new();
    studio.tone("song.wav", 100, 400.0);
    studio
        .run("send --live song.wav")
        .exits(1)
        .says(&["mkfifo"]);
    studio
        .run("send --live -")
        .exits(1)
        .says(&["came through the pipe"]);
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
    testkit::run(std::process::Command::new("mkfifo").arg(studio.path("pipe")));
    // A standby would play the music during a stall of the sender, and `next` could skip that instead.
    let room = Room::without_standby(&studio);
    let sender = studio.start("send music.wav --loop --live pipe --live-rate 48000 --buffer 1s");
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
