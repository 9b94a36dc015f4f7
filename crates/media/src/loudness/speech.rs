//! Loudness of the speech in a recording.
//!
//! The integrated loudness of EBU R 128 does not suit announcements. It needs 400 ms of sound, so it misses or dilutes a single word, and
//! in a quiet memo its gate keeps a click and drops the voice. Here the speech is the loudest sound that lasts. Pauses and much louder,
//! shorter noises are left out of the measurement.

use std::ops::Range;

use super::level::{TARGET_LUFS, factor};
use super::meter::{BlockMeter, mean_loudness};

/// The length of a measured block.
const BLOCK_MS: u32 = 10;
/// What counts as speech, in order of preference, as (window in blocks, floor in LUFS): sound above the floor must fill most of the window.
/// The entries match a phrase, a word, a syllable, a very faint syllable, and any sound. The floors exclude room noise.
const KINDS: [(usize, f64); 5] = [
    (101, -42.0),
    (25, -50.0),
    (7, -50.0),
    (7, -70.0),
    (1, -70.0),
];
/// Passages this far below the speech, in LU, are pauses.
const PAUSE_LU: f64 = 18.0;
/// Single blocks outside this range around the speech, in LU, are gaps or noises.
const SPEECH_LU: Range<f64> = -40.0..12.0;
/// If the louder blocks of a window are this far above its median, the median is only the edge of a shorter sound.
const STEADY_LU: f64 = 8.0;
/// The highest gain in dB. It is higher than for music, because an announcement is never meant to be missed.
const MAX_GAIN_DB: f64 = 40.0;

/// The factor that brings the speech in this interleaved stereo at 48 kHz to the target loudness, regardless of its peaks.
pub(crate) fn gain(samples: &[f32]) -> f32 {
    let blocks = BlockMeter::new(BLOCK_MS, BLOCK_MS).add(samples);
    let mut kinds = KINDS.into_iter();
    let lufs = kinds.find_map(|(window, floor)| speech_loudness(&blocks, window, floor));
    factor(lufs.map_or(0.0, |lufs| (TARGET_LUFS - lufs).min(MAX_GAIN_DB)))
}

/// The loudness of the speech, if some sound above `floor` is steady for most of a `window`.
fn speech_loudness(blocks: &[f64], window: usize, floor: f64) -> Option<f64> {
    let around = surroundings(blocks, window);
    let steady = around
        .iter()
        .filter(|around| around.high < around.median + STEADY_LU);
    let level = steady.map(|around| around.median).reduce(f64::max);
    let level = level.filter(|level| *level > floor)?;
    let speech = blocks.iter().zip(around).filter(|(lufs, around)| {
        around.median > level - PAUSE_LU && SPEECH_LU.contains(&(**lufs - level))
    });
    mean_loudness(speech.map(|(lufs, _)| *lufs))
}

/// The loudness of the blocks around one block.
struct Surroundings {
    median: f64,
    /// The 80th percentile.
    high: f64,
}

/// Summarises the `window` blocks around each block, assuming silence before and after the recording.
fn surroundings(blocks: &[f64], window: usize) -> Vec<Surroundings> {
    let silence = vec![f64::NEG_INFINITY; window / 2];
    let padded = [&silence, blocks, &silence].concat();
    let summarise = |around: &[f64]| {
        let mut sorted = around.to_vec();
        sorted.sort_unstable_by(f64::total_cmp);
        Surroundings {
            median: sorted[window / 2],
            high: sorted[window * 4 / 5],
        }
    };
    padded.windows(window).map(summarise).collect()
}
