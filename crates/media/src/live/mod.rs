//! Conversion of live samples from the sound card's clock to the station's.
//!
//! Samples pass through a short queue and a resampler that [`pace`] controls.

pub mod pace;

use std::collections::VecDeque;
use std::iter::repeat;

use rubato::audioadapter_buffers::direct::InterleavedSlice;
use rubato::{
    Adjustable as _, Async, FixedAsync, Resampler as _, SincInterpolationParameters,
    SincInterpolationType, WindowFunction,
};

use super::SAMPLE_RATE;
use super::device_rate::DEVICE_RATES;
use super::opus::{FRAME_SAMPLES, FRAME_VALUES};
use lanradio_wire::fade::{fade_in_5ms, linear_ramp};
use lanradio_wire::time::Instant;
use pace::{Pace, Pacing, Step};

/// Buffers and resamples live audio for the encoder.
pub struct LiveBuffer {
    /// The timing of the source.
    pub pace: Pace,
    /// Stereo pairs at the source's rate.
    samples: VecDeque<f32>,
    resampler: Async<f32>,
    /// The last pair of the previous frame, from which an interruption fades out.
    last: [f32; 2],
}

impl LiveBuffer {
    /// Creates a buffer for a source of `rate` Hz.
    ///
    /// # Errors
    /// If the rate is outside [`DEVICE_RATES`].
    pub fn new(rate: u32, pacing: Pacing) -> Result<LiveBuffer, String> {
        if !DEVICE_RATES.contains(&rate) {
            return Err(format!("a sample rate of {rate} Hz is not supported"));
        }
        let filter = SincInterpolationParameters::new(128, WindowFunction::BlackmanHarris2)
            .oversampling_factor(256)
            .interpolation(SincInterpolationType::Linear);
        let ratio = f64::from(SAMPLE_RATE) / f64::from(rate);
        let resampler = Async::new_sinc(ratio, 1.01, &filter, FRAME_SAMPLES, 2, FixedAsync::Output)
            .map_err(|error| error.to_string())?;
        Ok(LiveBuffer {
            pace: Pace::new(rate, pacing),
            samples: VecDeque::new(),
            resampler,
            last: [0.0; 2],
        })
    }

    /// Appends stereo pairs.
    pub fn push(&mut self, samples: &[f32], arrived: Instant) {
        self.samples.extend(samples);
        let stale = self.pace.handle_arrival(samples.len() / 2, arrived);
        self.samples.drain(..2 * stale);
    }

    /// Drops the buffered samples and ends the source. The next frame fades out.
    pub fn clear(&mut self) {
        self.pace.handle_clear();
        self.samples.clear();
    }

    /// True if the source is running, but the samples for the next frame have not all arrived.
    pub fn is_late(&self) -> bool {
        self.pace.is_late(self.resampler.input_frames_next())
    }

    /// Writes the frame that is `due` to `out`. It is silent if the source stalls.
    pub fn take(&mut self, due: Instant, out: &mut [f32; FRAME_VALUES]) {
        let needed = self.resampler.input_frames_next();
        let fade_out = |last: [f32; 2]| {
            let mut tail = last.repeat(needed / 4);
            linear_ramp(&mut tail, [1.0, 0.0]);
            tail
        };
        let mut input: Vec<f32> = match self.pace.take(needed, due) {
            Step::Continue => self.samples.drain(..2 * needed).collect(),
            Step::Begin { skip, pad } => {
                self.samples.drain(..2 * skip);
                fade_in_5ms(self.samples.make_contiguous());
                for _ in 0..2 * pad {
                    self.samples.push_front(0.0);
                }
                let tail = fade_out(self.last).into_iter().chain(repeat(0.0));
                let samples = self.samples.drain(..2 * needed);
                samples.zip(tail).map(|(new, old)| new + old).collect()
            }
            Step::Remainder => {
                let mut rest: Vec<f32> = self.samples.drain(..).collect();
                rest.extend(fade_out(rest.last_chunk().copied().unwrap_or_default()));
                rest
            }
            Step::Silence => fade_out(self.last),
        };
        input.resize(2 * needed, 0.0);
        self.last = input.last_chunk().copied().unwrap_or_default();
        // Nothing here can fail: the buffers have two channels and the required lengths, and the ratio is within its limits.
        if let (Ok(input), Ok(mut output)) = (
            InterleavedSlice::new(&input[..], 2, needed),
            InterleavedSlice::new_mut(&mut out[..], 2, FRAME_SAMPLES),
        ) {
            let processed = self
                .resampler
                .process_into_buffer(&input, &mut output, None);
            let adjusted = self
                .resampler
                .set_resample_ratio_relative(1.0 / self.pace.speed(), false);
            debug_assert!(
                processed.is_ok() && adjusted.is_ok(),
                "{processed:?} {adjusted:?}"
            );
        }
    }
}
