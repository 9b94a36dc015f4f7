//! A skip replaces frames that are on air already, and no listener may lose the beginning of the new sound to that.

use std::fs;
use std::time::Duration;

use nix::sys::signal::Signal;
use testkit::{Lan, wav};

use super::numbered::{self, FRAMES_PER_S, Run, SONGS};
use super::station::{Output, SENDER, Skip, send};

const NO_STANDBY: [&str; 1] = ["--no-standby"];
/// A plain RTP player cannot take back the 16 frames that a skip replaces. One more may pass while the command is carried out.
const MAX_MISSED_FRAMES: usize = 17;

#[test]
fn rooms_a_recording_and_the_http_stream_get_each_new_song_whole_and_once() {
    let lan = Lan::new(4);
    let recorder = lan.listen(3, "recording", &NO_STANDBY);
    let mut outputs = vec![
        Output::room(&lan, 1, "standby", &[]),
        Output::room(&lan, 2, "room", &NO_STANDBY),
    ];
    let sender = send(&lan);
    sender.wait_events("safe", SONGS);
    for (host, name) in [(SENDER, "the leader's stream"), (2, "the room's stream")] {
        let input = format!("-i http://{}:7777/stream.opus", lan.hosts[host].ip);
        outputs.push(Output::ffmpeg(&lan, SENDER, name, &input));
    }
    let marks = skip_around(&lan, &outputs);
    for (output, mark) in outputs.iter().zip(marks) {
        assert_whole(&output.runs_from(mark), output.name);
    }
    recorder.signal(Signal::SIGINT);
    recorder.wait_for_code(0);
    let blocks = wav::read_blocks(&lan.wav("recording"));
    let places: Vec<_> = blocks
        .iter()
        .map(|block| numbered::recognise(block))
        .collect();
    assert_whole(&numbered::runs(&places), "the recording");
}

#[test]
fn rooms_with_half_a_megabit_play_through_skips_without_a_gap() {
    let lan = Lan::new(3);
    let rooms = [
        Output::room(&lan, 1, "standby", &[]),
        Output::room(&lan, 2, "room", &NO_STANDBY),
    ];
    let sender = send(&lan);
    sender.wait_events("safe", SONGS);
    for host in &lan.hosts[1..] {
        host.limit_downlink(500, Duration::from_secs(1));
    }
    let marks = skip_around(&lan, &rooms);
    for (room, mark) in rooms.iter().zip(marks) {
        assert_whole(&room.runs_from(mark), room.name);
    }
}

/// The station has no standby, because ffmpeg would decode a frame twice if a standby covered for a stalled leader.
#[test]
fn ffmpeg_has_no_gap_and_misses_at_most_320_ms_of_each_new_song() {
    let lan = Lan::new(2);
    let sender = send(&lan);
    sender.wait_event("on_air");
    fs::write(
        lan.dir.join("station.sdp"),
        lan.run(1, "sdp").exits(0).stdout,
    )
    .unwrap();
    let input = "-protocol_whitelist file,udp,rtp -i station.sdp";
    let players = [Output::ffmpeg(&lan, 1, "ffmpeg", input)];
    let marks = skip_around(&lan, &players);
    let runs = players[0].runs_from(marks[0]);
    assert_eq!(runs.len(), 1 + skips().len(), "{runs:?}");
    for (run, Skip { to, .. }) in runs[1..].iter().zip(skips()) {
        let starts = to.frame..=to.frame + MAX_MISSED_FRAMES;
        assert!(
            run.song == to.song && starts.contains(&run.frames.start),
            "{runs:?}"
        );
        assert_eq!(run.gap, 0, "{runs:?}");
    }
}

fn skips() -> [Skip; 5] {
    [
        Skip::new("next", 1, 0),
        Skip::new("seek 0:15", 1, 15),
        Skip::new("next", 2, 0),
        Skip::new("prev", 1, 0),
        Skip::new("play 1", 0, 0),
    ]
}

/// Lets each skip play for over a second. Returns each output's mark from before the first.
fn skip_around(lan: &Lan, outputs: &[Output]) -> Vec<usize> {
    for output in outputs {
        output.wait_run(0, 0, FRAMES_PER_S);
    }
    let marks = outputs.iter().map(Output::mark).collect();
    for skip in skips() {
        skip.hear(lan, outputs, FRAMES_PER_S + 10);
    }
    marks
}

/// Asserts that the first song is followed by the target of each skip, from its first frame for at least a second, and by nothing else.
#[track_caller]
fn assert_whole(runs: &[Run], whose: &str) {
    let starts: Vec<_> = runs[1..].iter().map(Run::start).collect();
    assert_eq!(starts, skips().map(|skip| skip.to), "{whose}: {runs:?}");
    let lasts_a_second = |run: &Run| run.frames.len() >= FRAMES_PER_S;
    assert!(runs[1..].iter().all(lasts_a_second), "{whose}: {runs:?}");
}
