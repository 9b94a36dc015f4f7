//! Statistical test of whether a window of raw PCM is in the stated format.
//!
//! Being loud or noisy is never enough to call a window wrong, because music can be both. There must be positive evidence:
//!
//! * many samples are impossible in the stated format (only floats and `s24-32le` have impossible values); or
//! * the bytes have the exponent pattern of floats; or
//! * the samples are unpredictable as stated, but predictable in another format.
//!
//! Some mistakes leave no such evidence, and none of them turns sound into noise: a wrong rate, mono input, or `s16le` read as `s32le`.
//! Random bytes pass as white noise. The converse also holds: full-scale white noise on the left beside other sound on the right is, bit
//! for bit, that sound in `s32le`, and is judged wrong.
//!
//! All levels are fractions of full scale.

use std::array::from_fn;
use std::f32::consts::PI;

use super::SampleFormat::{self, F32, F64, S16, S24, S24In32, S32};

/// A window whose peak is below this (-60 dB) says nothing about its format.
const SILENT: f32 = 0.001;
/// A channel whose prediction error is below this (-34 dB) is not loud noise.
const NOISY: f32 = 0.02;
/// Random bytes have a prediction error of 0.58, or 0.41 if each value occurs twice, as with mono sound.
const RANDOM: f32 = 0.3;
/// The quantisation step of 16 bits. Smaller prediction errors are not a better fit.
const FLOOR: f32 = 1.0 / 32_768.0;
/// This many impossible samples in a window are not a glitch.
const MAX_INVALID: usize = 8;

/// What wrong input seems to be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Guess {
    /// Another supported format.
    Format(SampleFormat),
    /// Samples of the stated size that are big-endian, or that do not start at a sample boundary.
    ByteOrder,
    /// Nothing that is supported.
    Unknown,
}

/// The result for one window.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// Plausible sound in the stated format.
    Right,
    Silent,
    /// Noise-like, but no other format fits better.
    Unclear,
    /// Possibly floats; a longer window would tell.
    NeedsMore,
    Wrong(Guess),
}

/// Judges whole stereo pairs. The verdict is [`Verdict::NeedsMore`] only if the window `may_grow`.
pub(super) fn judge(window: &[u8], stated: SampleFormat, may_grow: bool) -> Verdict {
    let mut possible_floats = None;
    // Real floats can pass for floats of the other size, so those are considered only if the stated reading is out of range.
    let is_float_sound = matches!(stated, F32 | F64) && is_within_full_scale(window, stated);
    for format in [F32, F64]
        .into_iter()
        .filter(|format| *format != stated && !is_float_sound)
    {
        for offset in offsets(stated, format) {
            match float_evidence(&window[offset..], format) {
                Evidence::Strong => return Verdict::Wrong(Guess::Format(format)),
                Evidence::Weak => possible_floats = possible_floats.or(Some(format)),
                Evidence::None => {}
            }
        }
    }
    if possible_floats.is_some() && may_grow {
        return Verdict::NeedsMore;
    }
    if stated
        .decode(window)
        .filter(|sample| sample.is_nan())
        .count()
        >= MAX_INVALID
    {
        let fit = best_fit(window, stated, |_, error| error < RANDOM / 2.0);
        return Verdict::Wrong(fit.map_or(Guess::Unknown, Guess::Format));
    }
    if stated.decode(window).all(|sample| sample.abs() < SILENT) {
        return Verdict::Silent;
    }
    let Some(mut channels) = Channel::pair(window, stated) else {
        return Verdict::Unclear;
    };
    if stated == S16 && is_padded_to_32_bits(window, &channels) {
        return Verdict::Wrong(Guess::Format(S32));
    }
    if stated == S16 && carries_into_right(window, &channels) {
        return Verdict::Wrong(Guess::Format(narrowest(window, S32)));
    }
    channels.sort_by(|a, b| a.error.total_cmp(&b.error));
    let [calmer, noisier] = &channels;
    // Valid samples of a format with impossible values are evidence enough.
    if noisier.error < NOISY || matches!(stated, S24In32 | F32 | F64) {
        return Verdict::Right;
    }
    let is_loud_noise = noisier.error > RANDOM / 2.0;
    let floats = possible_floats.filter(|_| is_loud_noise && noisier.is_varied());
    match floats
        .map(Guess::Format)
        .or_else(|| explain_noise(window, stated, calmer, noisier))
    {
        Some(guess) => Verdict::Wrong(guess),
        None if is_loud_noise || possible_floats.is_some() => Verdict::Unclear,
        None => Verdict::Right,
    }
}

/// True if `s16le` is really 16-bit sound padded to `s32le`, as from a CD at full volume.
///
/// The padding then reads as a left channel of exact zeros, and both real channels alternate on the right. Sound that really is on the
/// right only does not become much smoother when every other sample is left out.
fn is_padded_to_32_bits(window: &[u8], [left, right]: &[Channel; 2]) -> bool {
    left.min == 0.0
        && left.max == 0.0
        && right.is_varied()
        && fit_error(window, S32).is_some_and(|error| error.max(FLOOR) < right.error / 3.0)
}

/// True if the left channel of `s16le` is the low half of very quiet 32-bit samples, as at the start of a fade-in.
///
/// The low half is then amplified sound rather than noise. It becomes smoother when the right channel is added as its carry.
fn carries_into_right(window: &[u8], [left, right]: &[Channel; 2]) -> bool {
    let is_only_left = right.range() > 0.0 && right.range() < left.range() / 100.0;
    is_only_left
        && left.error > SILENT
        && left.is_varied()
        && fit_error(window, S32).is_some_and(|error| 65_536.0 * error < 0.75 * left.error)
}

/// Looks for a reading of the window in which the noise of the stated format disappears.
fn explain_noise(
    window: &[u8],
    stated: SampleFormat,
    calmer: &Channel,
    noisier: &Channel,
) -> Option<Guess> {
    let is_random = noisier.is_random();
    let is_varied = noisier.is_varied();
    let fit = best_fit(window, stated, |format, error| {
        // Another reading can move a noisy channel into its low bits, which removes the noise without explaining it. Unless the noise
        // looks like low bits, the reading has to fit better than the calmer channel, too.
        let margin = if format.sample_bytes() == stated.pair_bytes() {
            2.0
        } else {
            1.0
        };
        let beats_both = calmer.range() > FLOOR && error < calmer.error / margin;
        is_random && error < noisier.error / 3.0
            || is_varied && beats_both && error < noisier.error / 6.0
    });
    let is_shifted = || {
        let mut errors =
            (1..stated.sample_bytes()).filter_map(|offset| fit_error(&window[offset..], stated));
        is_random && errors.any(|error| error < noisier.error / 3.0)
    };
    fit.map(Guess::Format)
        .or_else(|| is_shifted().then_some(Guess::ByteOrder))
}

/// The other integer format with the smallest prediction error, among those that `qualify`.
fn best_fit(
    window: &[u8],
    stated: SampleFormat,
    qualify: impl Fn(SampleFormat, f32) -> bool,
) -> Option<SampleFormat> {
    let others = [S16, S24, S24In32, S32]
        .into_iter()
        .filter(|format| *format != stated);
    let readings =
        others.flat_map(|format| offsets(stated, format).map(move |offset| (format, offset)));
    let fits = readings.filter_map(|(format, offset)| {
        let error = fit_error(&window[offset..], format).filter(|error| qualify(format, *error))?;
        // Any s16le input also fits as s32le, so s16le is favoured.
        let head_start = if format == S16 { 2.0 } else { 1.0 };
        Some((
            narrowest(&window[offset..], format),
            error.max(FLOOR) / head_start,
        ))
    });
    fits.min_by(|a, b| a.1.total_cmp(&b.1))
        .map(|(format, _)| format)
}

/// Returns `s24-32le` for `s32le` input that never uses its top byte, and otherwise `format`.
fn narrowest(bytes: &[u8], format: SampleFormat) -> SampleFormat {
    let is_narrow = format == S32 && !S24In32.decode(bytes).any(f32::is_nan);
    if is_narrow { S24In32 } else { format }
}

/// Where a sample of `format` can start in a window that starts at a pair boundary of `stated`.
fn offsets(stated: SampleFormat, format: SampleFormat) -> impl Iterator<Item = usize> {
    let size = format.sample_bytes();
    (0..size)
        .filter(move |offset| (0..size).any(|pairs| pairs * stated.pair_bytes() % size == *offset))
}

/// The prediction error of the noisier channel, if the bytes are plausible sound in this format.
fn fit_error(bytes: &[u8], format: SampleFormat) -> Option<f32> {
    let [left, right] = Channel::pair(bytes, format)?;
    let is_plausible =
        !left.is_padding() && !right.is_padding() && left.range() + right.range() > 0.0;
    is_plausible.then_some(left.error.max(right.error))
}

/// False if every audible sample is beyond full scale, as when `f64le` is read as `f32le`, or if many samples are invalid.
fn is_within_full_scale(window: &[u8], format: SampleFormat) -> bool {
    let count = |test: fn(&f32) -> bool| format.decode(window).filter(test).count();
    let is_all_beyond =
        count(|x| x.abs() > 1.0) > 0 && count(|x| (SILENT..=1.0).contains(&x.abs())) == 0;
    count(|x| x.is_nan()) < MAX_INVALID && !is_all_beyond
}

enum Evidence {
    None,
    Weak,
    Strong,
}

/// Whether the bytes are sound in a float format.
///
/// Read as integers, such floats lie in two narrow bands: just below +0.5 and just below -0.5. Integer sound can stay in one band for a
/// while (bass), or alternate between two levels (a pulse wave). It does not fill both bands evenly and over several exponents.
fn float_evidence(bytes: &[u8], format: SampleFormat) -> Evidence {
    /// Decoders fade out through very small values.
    const AUDIO: std::ops::Range<f32> = 1e-19..2.0;
    let samples = bytes.chunks_exact(format.sample_bytes());
    let count = samples.len();
    // The sign bit is ignored, because -0.0 is silence, too.
    let is_silence = |sample: &[u8]| matches!(sample, [rest @ .., 0 | 0x80] if rest.iter().all(|byte| *byte == 0));
    let mut inside = 0;
    let mut outside = 0;
    let mut exponents = 0_u128;
    let mut peaks = [0.0_f32; 2];
    for (sample, value) in samples.zip(format.decode(bytes)) {
        if AUDIO.contains(&value.abs()) {
            inside += 1;
            exponents |= 1 << (value.abs().to_bits() >> 23);
            let peak = &mut peaks[usize::from(value < 0.0)];
            *peak = peak.max(value.abs());
        } else if !is_silence(sample) {
            outside += 1;
            if 20 * outside > count {
                return Evidence::None;
            }
        }
    }
    let is_balanced = peaks[0].max(peaks[1]) < 16.0 * peaks[0].min(peaks[1]);
    if inside < 32 || inside < 20 * outside {
        Evidence::None
    } else if is_balanced && exponents.count_ones() >= 3 {
        Evidence::Strong
    } else {
        Evidence::Weak
    }
}

/// One channel of a window.
struct Channel {
    samples: Vec<f32>,
    min: f32,
    max: f32,
    /// RMS error of the best second-order linear predictor: near zero for a tone of any pitch, small for music.
    error: f32,
}

impl Channel {
    /// Left and right; `None` if a sample is invalid.
    fn pair(bytes: &[u8], format: SampleFormat) -> Option<[Channel; 2]> {
        let samples: Vec<f32> = format.decode(bytes).collect();
        let channel = |side| Channel::new(samples.iter().copied().skip(side).step_by(2).collect());
        (!samples.iter().any(|sample| sample.is_nan())).then(|| [0, 1].map(channel))
    }

    fn new(samples: Vec<f32>) -> Channel {
        Channel {
            min: samples.iter().copied().fold(f32::MAX, f32::min),
            max: samples.iter().copied().fold(f32::MIN, f32::max),
            error: prediction_error::<3>(&samples),
            samples,
        }
    }

    fn range(&self) -> f32 {
        self.max - self.min
    }

    /// True for noise that never changes sign and leaves the top byte constant. It is quiet only because this reading puts padding there.
    fn is_padding(&self) -> bool {
        (self.min >= 0.0 || self.max < 0.0)
            && self.range() < 1.0 / 128.0
            && self.error > self.range() / 10.0
    }

    /// True if the samples take many levels, unlike a square wave or clicks.
    fn is_varied(&self) -> bool {
        let level = |sample: &f32| ((sample - self.min) / self.range() * 31.0) as u32;
        let levels = self
            .samples
            .iter()
            .fold(0_u32, |levels, sample| levels | 1 << level(sample));
        levels.count_ones() >= 10
    }

    /// True if the samples look like the low bits of larger numbers: unpredictable, and spread evenly over the whole range.
    fn is_random(&self) -> bool {
        let samples = || self.samples.iter().copied();
        // A sawtooth is also spread evenly, but it does not bend.
        let bends = self.samples.windows(3).map(|x| x[0] - 2.0 * x[1] + x[2]);
        // Sound that was halved has a single low bit.
        let is_one_bit = || samples().all(|sample| sample == 0.0 || sample == -1.0);
        self.error > RANDOM
            && concentration(samples()) < 0.3
            && (concentration(samples().map(|sample| 2.0 * sample)) < 0.3 || is_one_bit())
            && concentration(bends) < 0.5
            // A mix of a few loud tones is also spread evenly, but a longer predictor can predict it.
            && prediction_error::<9>(&self.samples) > RANDOM / 2.0
    }
}

/// Mean resultant length of the values on a circle where -1 meets +1, as integers wrap: 0 if evenly spread, 1 if all equal.
fn concentration(values: impl ExactSizeIterator<Item = f32>) -> f32 {
    let count = values.len() as f32;
    let (sin, cos) = values
        .map(|value| (PI * value).sin_cos())
        .fold((0.0, 0.0), |sum, point| (sum.0 + point.0, sum.1 + point.1));
    f32::hypot(sin, cos) / count
}

/// RMS error of the least-squares fit of each sample to the `N - 1` before it and a constant (the covariance method).
fn prediction_error<const N: usize>(samples: &[f32]) -> f32 {
    let count = samples.windows(N).len().max(1) as f64;
    let mut sums = [0.0; N];
    let mut products = [[0.0; N]; N];
    for x in samples.windows(N) {
        for i in 0..N {
            sums[i] += f64::from(x[i]);
            for j in i..N {
                products[i][j] += f64::from(x[i]) * f64::from(x[j]);
            }
        }
    }
    // Only the upper triangle is used.
    let mut covariance: [[f64; N]; N] =
        from_fn(|i| from_fn(|j| (products[i][j] - sums[i] * sums[j] / count) / count));
    // Gaussian elimination leaves the variance that the earlier samples do not explain.
    for known in 0..N - 1 {
        let pivot = covariance[known];
        if pivot[known] > 1e-18 {
            for i in known + 1..N {
                for j in i..N {
                    covariance[i][j] -= pivot[i] * pivot[j] / pivot[known];
                }
            }
        }
    }
    covariance[N - 1][N - 1].max(0.0).sqrt() as f32
}
