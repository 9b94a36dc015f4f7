//! Half an hour of skips, seeks and pauses, in which every frame that a room plays is accounted for.

use std::thread::sleep;
use std::time::{Duration, Instant};

use testkit::{Lan, seed};

use super::numbered::{FRAMES_PER_S, Place, Run, SONGS};
use super::station::{Output, SENDER, Skip, send};

const DEFAULT_MINUTES: u64 = 30;
/// A sound plays for this many frames before the next command.
const HOLD_FRAMES: std::ops::Range<usize> = 35..100;
/// The time in which a pause silences every room, even on a busy machine.
const PAUSE_TAKES: Duration = Duration::from_millis(600);
/// A resume begins with the frame that faded out.
const FADE_FRAMES: usize = 1;

#[test]
#[ignore = "takes half an hour; run by make soak"]
fn rooms_play_exactly_what_random_commands_ask_for() {
    let minutes =
        std::env::var("SOAK_CONTROL_MINUTES").map_or(DEFAULT_MINUTES, |text| text.parse().unwrap());
    let lan = Lan::new(4);
    lan.hosts[3].drop_group("0-65535");
    let rooms = [
        Output::room(&lan, 1, "standby", &[]),
        Output::room(&lan, 2, "room", &["--no-standby"]),
        Output::room(&lan, 3, "unicast", &["--no-standby"]),
    ];
    let sender = send(&lan);
    sender.wait_events("safe", SONGS);
    for room in &rooms {
        room.wait_run(0, 0, FRAMES_PER_S);
    }
    let mut rng = seed::rng();
    let mut marks = rooms.each_ref().map(Output::mark);
    let mut playing = Place { song: 0, frame: 0 };
    let (began, mut skips, mut pauses) = (Instant::now(), 0, 0);
    while began.elapsed() < Duration::from_secs(60 * minutes) {
        let frames = HOLD_FRAMES.start + rng.below(HOLD_FRAMES.len());
        let skip = random_skip(playing, &mut rng);
        skip.hear(&lan, &rooms, frames);
        skips += 1;
        let is_right = |runs: &[Run]| matches!(runs, [_, new] if new.start() == skip.to);
        judge(
            &rooms,
            &mut marks,
            &format!("`{}`, skip {skips}", skip.line),
            is_right,
        );
        playing = skip.to;

        if rng.below(4) == 0 {
            pause_and_resume(&lan, &rooms, Duration::from_secs_f64(rng.between(0.1, 2.0)));
            pauses += 1;
            judge(&rooms, &mut marks, &format!("pause {pauses}"), continues);
        }
    }
    println!("{skips} skips and {pauses} pauses");
    for room in &rooms {
        let percent = 100.0 * room.process.cpu_time().div_duration_f64(room.process.age());
        println!("{}: {percent:.1} % of a core", room.name);
    }
}

/// A command that leads far from what is playing, so that its effect is unmistakable, and far from a song's end.
fn random_skip(playing: Place, rng: &mut seed::Rng) -> Skip {
    let Place { song, frame } = playing;
    let other = (song + 1 + rng.below(SONGS - 1)) % SONGS;
    match rng.below(4) {
        0 if song + 1 < SONGS => Skip::new("next", song + 1, 0),
        1 if song > 0 => Skip::new("prev", song - 1, 0),
        2 => {
            let second = rng.below(3) + if frame < 10 * FRAMES_PER_S { 15 } else { 0 };
            Skip::new(&format!("seek 0:{second:02}"), song, second)
        }
        _ => Skip::new(&format!("play {}", other + 1), other, 0),
    }
}

/// Pauses, checks that the rooms stay silent for `span`, and lets them play for a second again.
fn pause_and_resume(lan: &Lan, rooms: &[Output; 3], span: Duration) {
    lan.run(SENDER, "pause").exits(0);
    sleep(PAUSE_TAKES);
    let marks = rooms.each_ref().map(Output::mark);
    sleep(span);
    assert_eq!(
        rooms.each_ref().map(Output::mark),
        marks,
        "a room plays in a pause"
    );
    lan.run(SENDER, "play").exits(0);
    for (room, mark) in rooms.iter().zip(marks) {
        room.wait_run(mark, 0, FRAMES_PER_S);
    }
}

/// Whether the music continues after a pause with no frame lost, and none doubled but the fade.
fn continues(runs: &[Run]) -> bool {
    match runs {
        [_] => true,
        [before, after] => {
            let starts = before.frames.end - FADE_FRAMES..=before.frames.end;
            after.song == before.song && starts.contains(&after.frames.start)
        }
        _ => false,
    }
}

/// Checks what each room has played since its mark, and advances the mark. The frame at a mark is judged twice, so none is left out.
fn judge(rooms: &[Output], marks: &mut [usize], after: &str, is_right: impl Fn(&[Run]) -> bool) {
    for (room, mark) in rooms.iter().zip(marks) {
        let next = room.mark();
        let runs = room.runs_from(*mark);
        assert!(is_right(&runs), "{} after {after}: {runs:?}", room.name);
        *mark = next;
    }
}
