//! Bass and treble: two shelving filters, and the headroom that a boost needs.
//!
//! The filters are recursive and the limiter sees only the block at hand, so nothing is delayed and rooms with different settings stay in
//! step.
//!
//! A boost cannot clip, for two reasons. First, the whole sound is lowered: by all of the boost at full volume, and by less at a lower
//! volume, which has headroom of its own. That is enough for any steady tone. Second, a limiter catches the rest: the overshoot of
//! transients, which a cut causes too, and volumes above 100 %, even with a flat tone. Lowering the sound for the worst transient instead would cost several more
//! decibels all the time.

#[cfg(test)]
mod tests;

use std::f32::consts::{PI, SQRT_2};

use super::SAMPLE_RATE;
use super::loudness::limiter::Limiter;
use lanradio_wire::fade::linear_ramp;

/// The frequency that gets half of the bass setting, in decibels. Small ceiling loudspeakers play little below 100 Hz.
const BASS_HZ: f32 = 200.0;
/// The frequency that gets half of the treble setting. It leaves the body of a voice alone.
const TREBLE_HZ: f32 = 4_000.0;
/// The length of a change in samples per channel: 100 ms.
const GLIDE: u32 = SAMPLE_RATE / 10;
/// The highest sample that 16 bits can hold.
const CEILING: f32 = 32_767.0 / 32_768.0;
/// A filter's state counts as zero below this value (−300 dB). It would otherwise decay into denormal numbers, which are slow.
const SILENT: f32 = 1e-15;

/// A room's tone control, for interleaved stereo at 48 kHz. It is flat at first.
#[derive(Default)]
pub struct Tone {
    /// `None` while the samples bypass it.
    active: Option<Filters>,
    /// `None` while nothing can clip.
    limiter: Option<Limiter>,
}

struct Filters {
    bass: Shelf,
    treble: Shelf,
    /// The gain that makes room for a boost, at the end of the last block.
    trim: f32,
}

/// A second-order Butterworth shelf, as a state-variable filter with trapezoidal integrators.
///
/// It has the response of the usual biquad. Unlike that, its state keeps its meaning when the coefficients change, so it can glide.
struct Shelf {
    band: Band,
    /// The prewarped middle frequency.
    middle: f32,
    /// The fourth root of the gain, in which the coefficients need neither roots nor powers.
    root: f32,
    target_root: f32,
    /// The samples until `root` reaches its target.
    remaining: u32,
    /// The two integrators of each channel.
    states: [[f32; 2]; 2],
}

#[derive(Clone, Copy)]
enum Band {
    Low,
    High,
}

/// The coefficients of a [`Shelf`] at one gain.
struct Coefficients {
    /// The weights with which the integrators advance.
    advance: [f32; 3],
    /// The shares of the input, the band-pass and the low-pass in the output.
    mix: [f32; 3],
}

impl Tone {
    /// Starts a glide to these gains. Repeating the current ones changes nothing.
    pub fn set(&mut self, bass_db: f32, treble_db: f32) {
        if self.is_active() || bass_db != 0.0 || treble_db != 0.0 {
            let filters = self.active.get_or_insert_with(Filters::new);
            filters.bass.set(bass_db);
            filters.treble.set(treble_db);
        }
    }

    /// Whether it filters the sound. Otherwise the samples stay as they are, bit for bit, unless they would clip above 100 %.
    pub fn is_active(&self) -> bool {
        self.active.is_some()
    }

    /// The larger of the two gains as a factor, or 1 if neither is a boost.
    pub fn boost(&self) -> f32 {
        self.active.as_ref().map_or(1.0, Filters::boost)
    }

    /// Continues as if all sound so far had been multiplied by `gain`.
    pub fn scale(&mut self, gain: f32) {
        if let Some(Filters { bass, treble, .. }) = &mut self.active {
            let states = bass.states.iter_mut().chain(&mut treble.states);
            for state in states.flatten() {
                *state *= gain;
            }
        }
    }

    /// Shapes a block of about 20 ms, which has already been multiplied by `volume`.
    pub fn apply(&mut self, samples: &mut [f32], volume: f32) {
        self.active.take_if(|filters| filters.is_flat());
        if let Some(filters) = &mut self.active {
            filters.apply(samples, volume);
        }
        if self.is_active() || volume > 1.0 {
            let limiter = self
                .limiter
                .get_or_insert_with(|| Limiter::for_playback(CEILING));
            limiter.apply(samples, 1.0);
        } else if let Some(mut limiter) = self.limiter.take() {
            // This block may have begun at a higher volume. A loud sound may keep the limiter busy, so it is faded out.
            limiter.apply(samples, 1.0);
            linear_ramp(samples, [1.0, 1.0 / limiter.gain()]);
        }
    }
}

/// The gain that makes room for a `boost` at this `volume`. Lowering the sound only once the headroom is used up would make all higher
/// volumes equally loud.
pub fn trim(boost: f32, volume: f32) -> f32 {
    1.0 / (1.0 + (boost - 1.0) * volume.min(1.0))
}

impl Filters {
    fn new() -> Filters {
        Filters {
            bass: Shelf::new(Band::Low, BASS_HZ),
            treble: Shelf::new(Band::High, TREBLE_HZ),
            trim: 1.0,
        }
    }

    fn is_flat(&self) -> bool {
        self.bass.is_flat() && self.treble.is_flat()
    }

    fn boost(&self) -> f32 {
        self.bass.gain().max(self.treble.gain()).max(1.0)
    }

    fn apply(&mut self, samples: &mut [f32], volume: f32) {
        self.bass.apply(samples);
        self.treble.apply(samples);
        let trim = trim(self.boost(), volume);
        linear_ramp(samples, [self.trim, trim]);
        self.trim = trim;
    }
}

impl Shelf {
    fn new(band: Band, hz: f32) -> Shelf {
        Shelf {
            band,
            middle: (PI * hz / SAMPLE_RATE as f32).tan(),
            root: 1.0,
            target_root: 1.0,
            remaining: 0,
            states: [[0.0; 2]; 2],
        }
    }

    fn set(&mut self, db: f32) {
        let root = 10_f32.powf(db / 80.0);
        if root != self.target_root {
            self.target_root = root;
            self.remaining = GLIDE;
        }
    }

    fn gain(&self) -> f32 {
        self.root.powi(4)
    }

    fn is_flat(&self) -> bool {
        self.remaining == 0 && self.root == 1.0
    }

    fn apply(&mut self, samples: &mut [f32]) {
        let mut coefficients = self.coefficients();
        for pair in samples.as_chunks_mut::<2>().0 {
            if self.remaining > 0 {
                let left = (self.remaining - 1) as f32 / self.remaining as f32;
                self.root = self.target_root + (self.root - self.target_root) * left;
                self.remaining -= 1;
                coefficients = self.coefficients();
            }
            for (sample, state) in pair.iter_mut().zip(&mut self.states) {
                *sample = coefficients.filter(*sample, state);
            }
        }
    }

    fn coefficients(&self) -> Coefficients {
        // The gain at the middle frequency.
        let half = self.root * self.root;
        let gain = half * half;
        let (cutoff, mix) = match self.band {
            Band::Low => (
                self.middle / self.root,
                [1.0, SQRT_2 * (half - 1.0), gain - 1.0],
            ),
            Band::High => (
                self.middle * self.root,
                [gain, SQRT_2 * (half - gain), 1.0 - gain],
            ),
        };
        let first = 1.0 / (1.0 + cutoff * (cutoff + SQRT_2));
        Coefficients {
            advance: [first, first * cutoff, first * cutoff * cutoff],
            mix,
        }
    }
}

impl Coefficients {
    /// Filters one sample of the channel that has this `state`.
    fn filter(&self, input: f32, state: &mut [f32; 2]) -> f32 {
        let Coefficients { advance, mix } = self;
        let error = input - state[1];
        let band = advance[0] * state[0] + advance[1] * error;
        let low = state[1] + advance[1] * state[0] + advance[2] * error;
        let next = [2.0 * band - state[0], 2.0 * low - state[1]];
        *state = next.map(|value| if value.abs() > SILENT { value } else { 0.0 });
        mix[0] * input + mix[1] * band + mix[2] * low
    }
}
