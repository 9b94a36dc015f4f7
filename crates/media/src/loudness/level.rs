//! The loudness and peak of a track, and the gain that follows from them.

/// The target loudness in LUFS, which is the reference of ReplayGain 2.0. Broadcasting's −23 is too quiet for small loudspeakers.
pub(crate) const TARGET_LUFS: f64 = -18.0;
/// The highest sample before encoding: −3.5 dBFS. Opus overshoots, and listeners must hear less than −2 dBFS.
pub(crate) const CEILING: f32 = 0.668;
/// The highest gain for music, in dB. Anything quieter is meant to be quiet.
pub(super) const MAX_GAIN_DB: f64 = 20.0;

/// What is known about the level of a track or an album.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Level {
    /// The integrated loudness. Silence has none.
    pub(crate) lufs: Option<f64>,
    /// The highest sample, where 1 is full scale.
    pub(crate) peak: Option<f32>,
}

impl Level {
    /// Fills in the missing values from `other`.
    pub(crate) fn or(self, other: Level) -> Level {
        Level {
            lufs: self.lufs.or(other.lufs),
            peak: self.peak.or(other.peak),
        }
    }

    /// Raises the known peak to at least `peak`.
    pub(super) fn include_peak(&mut self, peak: f32) {
        self.peak = Some(self.peak.unwrap_or(0.0).max(peak));
    }

    /// The factor that reaches the target loudness, or as much of it as the peak allows.
    pub(super) fn gain(self) -> f32 {
        let db = self.lufs.map_or(0.0, |lufs| TARGET_LUFS - lufs);
        factor(db.min(MAX_GAIN_DB)).min(CEILING / self.peak.unwrap_or(0.0))
    }
}

/// Converts a gain in dB to a factor for samples.
pub(super) fn factor(db: f64) -> f32 {
    10f32.powf(db as f32 / 20.0)
}

/// The highest magnitude among the samples.
pub(crate) fn peak_of(samples: &[f32]) -> f32 {
    largest(samples, samples, |value, _| value.abs())
}

/// The highest `measure` among the pairs of values at the same position, or zero.
pub(super) fn largest(first: &[f32], second: &[f32], measure: impl Fn(f32, f32) -> f32) -> f32 {
    // Separate maxima and a plain comparison compile to vector instructions, which `f32::max` over one value does not.
    const LANES: usize = 16;
    let mut maxima = [0.0; LANES];
    let mut add = |first: &[f32], second: &[f32]| {
        for ((max, a), b) in maxima.iter_mut().zip(first).zip(second) {
            let value = measure(*a, *b);
            *max = if value > *max { value } else { *max };
        }
    };
    let whole = first.len().min(second.len()) / LANES * LANES;
    for (first, second) in first
        .as_chunks::<LANES>()
        .0
        .iter()
        .zip(second.as_chunks::<LANES>().0)
    {
        add(first, second);
    }
    add(&first[whole..], &second[whole..]);
    maxima.into_iter().fold(0.0, f32::max)
}
