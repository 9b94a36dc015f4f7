//! Real pipes, with writers that behave like librespot, shairport-sync and speech engines.
//!
//! The rules of sessions are tested in virtual time, in `node::tests::live`.

use std::fs::{File, OpenOptions};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::sys::stat::Mode;
use testkit::sound::{tone, wav};
use testkit::{Studio, wait_until};

use super::signal::{FRAME, Room, card, levels};

const MUSIC_HZ: f64 = 400.0;

fn make_fifo(path: &Path) {
    nix::unistd::mkfifo(path, Mode::S_IRWXU).unwrap();
}

/// Opens a named pipe as shairport-sync does: it retries without blocking until there is a reader, and then writes with blocking.
fn open_fifo(path: &Path) -> File {
    let mut options = OpenOptions::new();
    let mut file = None;
    options.write(true).custom_flags(OFlag::O_NONBLOCK.bits());
    wait_until("a reader of the pipe", || {
        file = options.open(path).ok();
        file.is_some()
    });
    let file = file.unwrap();
    fcntl(&file, FcntlArg::F_SETFL(OFlag::empty())).unwrap();
    file
}

fn raw(samples: &[i16]) -> Vec<u8> {
    samples.iter().flat_map(|x| x.to_le_bytes()).collect()
}

/// Silence with the dither that both programs add.
fn dither(ms: usize) -> Vec<i16> {
    (0..96 * ms).map(|n| [0, 1, -1, 1, 0][n % 5]).collect()
}

/// Asserts that the room has played each tone for its number of seconds. Gaps are allowed, and so are the frames that they cut.
#[track_caller]
fn assert_whole(room: &Room, tones: &[(f64, f64)]) {
    let heard = room.heard();
    for (hz, seconds) in tones {
        let full_frames = levels(&heard, *hz).iter().sum::<f64>() / 16_000.0;
        let heard_s = full_frames * FRAME as f64 / 96_000.0;
        assert!(
            (heard_s - seconds).abs() < 0.12,
            "{heard_s:.2} s of {hz} Hz"
        );
    }
}

#[test]
fn librespot_on_standard_input_gives_way_when_paused_and_survives_a_skip() {
    let studio = Studio::new();
    studio.tone("music.wav", 30_000, MUSIC_HZ);
    let room = Room::without_standby(&studio);
    let (sender, mut pipe) = studio
        .start_piped("send music.wav --loop --live - --live-rate 48000 --live-idle 1s --buffer 1s");
    room.await_tone(MUSIC_HZ, true);
    // librespot has no clock, and keeps standard output open during a pause.
    pipe.write_all(&raw(&tone(1_500, 1_500.0))).unwrap();
    room.await_tone(1_500.0, true);
    room.await_tone(MUSIC_HZ, true);

    std::thread::scope(|scope| {
        scope.spawn(|| pipe.write_all(&raw(&tone(8_000, 2_000.0))).unwrap());
        room.await_tone(2_000.0, true);
        studio.run("next").exits(0);
        room.await_tone(MUSIC_HZ, true);
    });
    sender.wait_stderr("skipped");
    // Silence ends the skipped session, however fast it is written.
    let next = [dither(1_500), tone(1_000, 2_500.0)].concat();
    pipe.write_all(&raw(&next)).unwrap();
    room.await_tone(MUSIC_HZ, false);
    room.await_tone(MUSIC_HZ, true);
    assert_whole(&room, &[(1_500.0, 1.5), (2_500.0, 1.0)]);
}

#[test]
fn shairport_sync_is_heard_from_its_first_sound_and_after_it_recreates_its_pipe() {
    let studio = Studio::new();
    studio.tone("music.wav", 30_000, MUSIC_HZ);
    let path = studio.path("pipe");
    make_fifo(&path);
    let room = Room::without_standby(&studio);
    let _sender = studio
        .start("send music.wav --loop --live pipe --live-rate 48000 --live-idle 1s --buffer 1s");
    room.await_tone(MUSIC_HZ, true);
    // shairport-sync begins with a burst of silence, continues in real time, and never closes the pipe.
    let mut kept_open = Vec::new();
    for hz in [1_500.0, 2_500.0] {
        let mut pipe = open_fifo(&path);
        pipe.write_all(&raw(&dither(1_000))).unwrap();
        let pieces = std::sync::atomic::AtomicUsize::new(0);
        let has_stopped = move || pieces.fetch_add(1, std::sync::atomic::Ordering::Relaxed) >= 150;
        card(
            pipe.try_clone().unwrap(),
            &tone(1_000, hz),
            0.0,
            has_stopped,
        );
        kept_open.push(pipe);
        room.await_tone(hz, true);
        room.await_tone(MUSIC_HZ, true);
        std::fs::remove_file(&path).unwrap();
        make_fifo(&path);
    }
    assert_whole(&room, &[(1_500.0, 1.5), (2_500.0, 1.5)]);
}

#[test]
fn fast_writers_that_follow_each_other_are_all_heard_whole() {
    let studio = Studio::new();
    let path = studio.path("pipe");
    make_fifo(&path);
    let room = Room::without_standby(&studio);
    let sender = studio.start("send --live pipe --live-rate 48000 --buffer 1s");
    // The first writer ends after a left sample, long before its pipe is empty. If that went unnoticed, the channels would be swapped.
    let mut first = open_fifo(&path);
    fcntl(&first, FcntlArg::F_SETPIPE_SZ(1 << 20)).unwrap();
    let samples = [tone(5_000, 1_000.0), vec![0]].concat();
    first.write_all(&raw(&samples)).unwrap();
    drop(first);
    room.await_tone(1_000.0, true);
    let writers = [
        raw(&tone(1_000, 1_500.0)),
        // At half the rate, this is 1,250 Hz for a second.
        wav(24_000, &tone(500, 2_500.0), &[]),
        wav(48_000, &tone(1_000, 3_500.0), &[]),
        raw(&tone(1_000, 4_500.0)),
    ];
    for bytes in writers {
        open_fifo(&path).write_all(&bytes).unwrap();
    }
    let tones = [
        (1_000.0, 5.0),
        (1_500.0, 1.0),
        (1_250.0, 1.0),
        (3_500.0, 1.0),
        (4_500.0, 1.0),
    ];
    wait_until("the last writer's end", || {
        let levels = levels(&room.heard(), 4_500.0);
        levels.iter().any(|level| *level > 8_000.0)
            && levels.iter().rev().take(15).all(|level| *level < 100.0)
    });
    assert_whole(&room, &tones);
    assert!(!sender.stderr().contains("muted"), "{}", sender.stderr());
}
