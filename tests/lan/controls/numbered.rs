//! Songs whose frames can be recognised one by one after decoding, and the runs of such frames in an output.
//!
//! Each frame is a pair of tones. The left one gives the frame within its second, and the right one the song and the second.

use std::f64::consts::TAU;
use std::ops::Range;

use crate::sources::signal::FRAME;

pub(super) const SONGS: usize = 3;
pub(super) const SONG_S: usize = 30;
pub(super) const FRAMES_PER_S: usize = 50;
const LOWEST_HZ: f64 = 600.0;
/// A multiple of 50 Hz, so that each frame holds whole periods.
const STEP_HZ: f64 = 100.0;
/// These samples of a block belong to one frame, whether or not the decoder has removed the codec's delay of 312 samples.
const WINDOW: Range<usize> = 440..900;
/// A tone's peaks exceed this level, except at the very end of a fade.
const LOUD: u16 = 500;

/// A frame of a song.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Place {
    pub(super) song: usize,
    pub(super) frame: usize,
}

/// Consecutive frames of one song, with nothing between them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Run {
    pub(super) song: usize,
    pub(super) frames: Range<usize>,
    /// The blocks between the previous run and this one, which are silent or fading.
    pub(super) gap: usize,
}

/// The interleaved samples of a song.
pub(super) fn song(number: usize) -> Vec<i16> {
    let sample = |index: usize| {
        let (frame, at) = (index / FRAME, index % FRAME / 2);
        let digit = [frame % FRAMES_PER_S, number * SONG_S + frame / FRAMES_PER_S][index % 2];
        let hz = LOWEST_HZ + STEP_HZ * digit as f64;
        (12_000.0 * (TAU * hz * at as f64 / 48_000.0).sin()) as i16
    };
    (0..SONG_S * FRAMES_PER_S * FRAME).map(sample).collect()
}

/// The frame in a block of 20 ms; `None` for silence or any other sound.
pub(super) fn recognise(block: &[i16]) -> Option<Place> {
    let (frame, second) = (digit(block, 0)?, digit(block, 1)?);
    Some(Place {
        song: second / SONG_S,
        frame: second % SONG_S * FRAMES_PER_S + frame,
    })
}

/// Splits an output wherever a block is not the frame after the block before it.
pub(super) fn runs(blocks: &[Option<Place>]) -> Vec<Run> {
    let mut runs: Vec<Run> = Vec::new();
    let mut gap = 0;
    for block in blocks {
        let Some(Place { song, frame }) = *block else {
            gap += 1;
            continue;
        };
        match runs.last_mut() {
            Some(run) if gap == 0 && (run.song, run.frames.end) == (song, frame) => {
                run.frames.end += 1
            }
            _ => runs.push(Run {
                song,
                frames: frame..frame + 1,
                gap,
            }),
        }
        gap = 0;
    }
    runs
}

impl Run {
    pub(super) fn start(&self) -> Place {
        Place {
            song: self.song,
            frame: self.frames.start,
        }
    }
}

/// The number that the tone in one channel stands for, from the distance between its rising zero crossings.
fn digit(block: &[i16], side: usize) -> Option<usize> {
    let samples: Vec<i16> = WINDOW.map(|at| block[2 * at + side]).collect();
    let is_loud = |part: &[i16]| part.iter().any(|sample| sample.unsigned_abs() > LOUD);
    if !samples.chunks(WINDOW.len() / 4).all(is_loud) {
        return None;
    }
    let rise = |(at, two): (usize, &[i16])| {
        let (before, after) = (f64::from(two[0]), f64::from(two[1]));
        (before < 0.0 && after >= 0.0).then(|| at as f64 + before / (before - after))
    };
    let rises: Vec<f64> = samples.windows(2).enumerate().filter_map(rise).collect();
    let hz = 48_000.0 * (rises.len().checked_sub(1)?) as f64 / (rises.last()? - rises[0]);
    let digit = (hz - LOWEST_HZ) / STEP_HZ;
    (digit > -0.5 && (digit - digit.round()).abs() < 0.2).then(|| digit.round() as usize)
}

#[test]
fn lost_doubled_and_silent_frames_each_split_a_run() {
    let sound = song(2);
    let frames: Vec<_> = sound.chunks(FRAME).map(recognise).collect();
    let run = |frames, gap| Run {
        song: 2,
        frames,
        gap,
    };
    assert_eq!(runs(&frames), [run(0..SONG_S * FRAMES_PER_S, 0)]);
    let silence = [recognise(&[0; FRAME])];
    let faulty = [
        &frames[..9],
        &frames[10..20],
        &frames[19..30],
        &silence,
        &frames[30..40],
    ]
    .concat();
    assert_eq!(
        runs(&faulty),
        [run(0..9, 0), run(10..20, 0), run(19..30, 0), run(30..40, 1)]
    );
}
