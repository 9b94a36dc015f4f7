//! Conversion of live samples from the sound card's clock to the station's.
//!
//! Samples pass through a short queue and a resampler that [`pace`] controls.

pub mod pace;

use std::collections::VecDeque;

use rubato::audioadapter_buffers::direct::InterleavedSlice;
use rubato::{
    Adjustable as _, Async, FixedAsync, Resampler as _, SincInterpolationParameters,
    SincInterpolationType, WindowFunction,
};

use super::SAMPLE_RATE;
use super::device_rate::DEVICE_RATES;
use super::opus::{FRAME_SAMPLES, FRAME_VALUES};
use lanradio_wire::FRAME;
use lanradio_wire::fade::{fade_in_5ms, linear_ramp};
use lanradio_wire::time::Instant;
use pace::{Pace, Step};

/// Live sound on its way to the encoder.
pub struct LiveBuffer {
    /// What is known of the source.
    pub pace: Pace,
    /// Stereo pairs at the source's rate.
    samples: VecDeque<f32>,
    resampler: Async<f32>,
    /// Where the last frame ended: what is cut off falls from there.
    last: [f32; 2],
    /// When the last frame was due.
    taken: Option<Instant>,
}

impl LiveBuffer {
    /// For a source of `rate` Hz. One that `may_wait` is a pipe, whose writer may leave the pace to its reader.
    ///
    /// # Errors
    /// Says that the rate is none of [`DEVICE_RATES`].
    pub fn new(rate: u32, may_wait: bool) -> Result<LiveBuffer, String> {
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
            pace: Pace::new(rate, may_wait),
            samples: VecDeque::new(),
            resampler,
            last: [0.0; 2],
            taken: None,
        })
    }

    /// Stereo pairs have come.
    pub fn push(&mut self, samples: &[f32], arrived: Instant) {
        self.samples.extend(samples);
        let stale = self.pace.handle_arrival(samples.len() / 2, arrived);
        self.samples.drain(..2 * stale);
    }

    /// No more will come: all that is here is played.
    pub fn finish(&mut self, now: Instant) {
        self.pace.handle_end();
        self.push(&vec![0.0; 4 * self.resampler.input_frames_max()], now);
    }

    /// Whether it flows, and the next frame is not all here.
    pub fn is_late(&self) -> bool {
        self.pace.is_late(self.resampler.input_frames_next())
    }

    /// Nobody hears it, and it is used up in real time all the same: its writer is neither to hang nor to race.
    pub fn discard(&mut self, now: Instant) {
        let due = self
            .taken
            .filter(|taken| now.since(*taken) < 50 * FRAME)
            .unwrap_or(now);
        self.taken = Some(due);
        // Some frames behind, so that what still goes on air is left to that.
        for k in (1..).take_while(|k| due + FRAME * (k + 5) <= now) {
            self.take(due + FRAME * k, &mut [0.0; FRAME_VALUES]);
        }
    }

    /// Adds the frame that is `due` to `out`, which is silent; nothing, if the source stalls.
    pub fn take(&mut self, due: Instant, out: &mut [f32; FRAME_VALUES]) {
        let needed = self.resampler.input_frames_next();
        self.taken = Some(due);
        let step = self.pace.take(needed, due);
        if let Step::Begin { skip, pad } = step {
            self.samples.drain(..2 * skip);
            fade_in_5ms(self.samples.make_contiguous());
            (0..2 * pad).for_each(|_| self.samples.push_front(0.0));
        }
        let mut input = vec![0.0; 2 * needed];
        if step != Step::Silence {
            input = self.samples.drain(..2 * needed).collect();
        }
        if step != Step::GoOn {
            let mut tail = self.last.repeat(needed / 4);
            linear_ramp(&mut tail, [1.0, 0.0]);
            input
                .iter_mut()
                .zip(tail)
                .for_each(|(value, tail)| *value += tail);
        }
        self.last = input.last_chunk().copied().unwrap_or_default();
        // The buffers have two channels and the lengths asked for, and the rate is within its limits: nothing here can fail.
        if let (Ok(input), Ok(mut output)) = (
            InterleavedSlice::new(&input[..], 2, needed),
            InterleavedSlice::new_mut(&mut out[..], 2, FRAME_SAMPLES),
        ) {
            let made = self
                .resampler
                .process_into_buffer(&input, &mut output, None);
            let set = self
                .resampler
                .set_resample_ratio_relative(1.0 / self.pace.speed(), false);
            debug_assert!(made.is_ok() && set.is_ok(), "{made:?} {set:?}");
        }
    }
}
