//! The drift servo, which sets the playback rate so that each sample leaves the device on time.
//!
//! A sound device's clock differs from the computer's by up to a few hundred parts per million. [`DeviceClock`](super::clock::DeviceClock)
//! estimates when a sample written now will leave, and the station clock says when it should. A PI controller turns the difference into a
//! rate for the resampler. The integral term is the skew that the device clock has learned. The proportional term has the time constant
//! `HORIZON_S`.
//!
//! Both inputs are smooth, and the rate changes too slowly to be heard. Changing the rate by 9 ppm every 10 ms distorts a sine at -64 dB.
//! The servo changes it by at most 2 ppm per 20 ms block, which is a ninth as fast.
//!
//! An error above 30 ms is too large for the rate to correct. The servo then makes one cut, by inserting silence or dropping sound, with
//! fades of 5 ms. After a jump of the device clock the limit is 1.5 ms, because getting back in step quickly is worth a cut. Sound that
//! follows silence is placed exactly.

use std::time::Duration;

use lanradio_core::playout::adaptive::JUMP;

/// The time constant of the proportional term.
const HORIZON_S: f64 = 3.0;
/// The limit of the proportional term.
const MAX_SLEW_PPM: f64 = 300.0;
/// The largest change of the rate from one block to the next.
const MAX_STEP_PPM: f64 = 2.0;
/// The reported error is averaged over this many blocks, which is a second.
const AVERAGED_BLOCKS: f64 = 50.0;
/// The largest error that is corrected without a cut, after a jump of the device clock.
const MOVED_TOLERANCE_US: f64 = 1_500.0;
/// The largest error that is corrected without a cut, after a deliberate change of the blocks' due times.
const REALIGNED_TOLERANCE_US: f64 = 200.0;
/// A block that is to be placed exactly, and is at most this late, loses only its beginning. Enough of it is left to fade in.
const MAX_TRIM_US: f64 = 14_000.0;
/// The part of a dropped block that is still played: its 5 ms fade and the resampler's delay.
pub const TAIL: Duration = Duration::from_millis(7);

/// What to do with a block.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Placement {
    /// Play the block, after any padding and fades.
    Play {
        /// The silence to insert before the block.
        pad: Duration,
        /// The beginning of the block that is left out, because it is too late.
        trim: Duration,
        /// Whether the previous block was played. It must then fade out first, and the fade shortens `pad` or adds to `trim`.
        fade_out: bool,
        /// Whether to fade in, because the block follows silence or a cut.
        fade_in: bool,
        /// How much faster than nominal the input is consumed, in parts per million.
        ppm: f64,
    },
    /// Drop the block, because playback is late.
    Skip {
        /// Whether the previous block was played, and so needs a fade-out.
        fade_out: bool,
    },
}

/// Keeps one device in step with the station.
#[derive(Debug, Default)]
pub struct Servo {
    /// The rate of the last block, in ppm.
    ppm: f64,
    /// The smoothed error in µs; `None` while nothing plays.
    mean_error_us: Option<f64>,
    state: State,
    tolerance: Tolerance,
    cuts: u64,
}

/// How large an error the next block may have without a cut. The variants are ordered from the most lenient to the strictest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Tolerance {
    #[default]
    Usual,
    Moved,
    Realigned,
}

impl Tolerance {
    fn error_us(self) -> f64 {
        match self {
            Tolerance::Usual => micros(JUMP),
            Tolerance::Moved => MOVED_TOLERANCE_US,
            Tolerance::Realigned => REALIGNED_TOLERANCE_US,
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum State {
    /// The device is playing silence, so the next block is placed exactly.
    #[default]
    Silent,
    /// A cut is in progress, after which the next block is placed exactly.
    Cutting,
    Playing,
}

impl Servo {
    /// Decides how to play a block of one frame.
    ///
    /// `error_us` is how late its first sample would leave the device; it is negative if the block is early. `slow_ppm` is how much slower
    /// than nominal the device runs.
    pub fn handle_block(&mut self, error_us: f64, slow_ppm: f64) -> Placement {
        if self.state == State::Playing {
            let tolerance = std::mem::take(&mut self.tolerance);
            if error_us.abs() <= tolerance.error_us() {
                return self.track(error_us, slow_ppm);
            }
            self.cuts += u64::from(tolerance != Tolerance::Realigned);
            // The fade-out makes the block later still. If too little of it is left, the next one is placed exactly.
            if error_us + micros(TAIL) > MAX_TRIM_US {
                self.state = State::Cutting;
                return Placement::Skip { fade_out: true };
            }
        }
        if error_us > MAX_TRIM_US {
            return Placement::Skip { fade_out: false };
        }
        let fade_out = std::mem::replace(&mut self.state, State::Playing) == State::Playing;
        self.ppm = slow_ppm;
        self.mean_error_us = Some(0.0);
        self.tolerance = Tolerance::Usual;
        Placement::Play {
            pad: Duration::from_nanos((-error_us * 1e3) as u64),
            trim: Duration::from_nanos((error_us * 1e3) as u64),
            fade_out,
            fade_in: true,
            ppm: self.ppm,
        }
    }

    /// Notes that the device has played silence, because its queue ran empty or it stalled.
    pub fn handle_missing(&mut self) {
        self.state = State::Silent;
    }

    /// Notes that the device clock has jumped, so the queued sound is misplaced.
    pub fn handle_move(&mut self) {
        self.tolerance = self.tolerance.max(Tolerance::Moved);
    }

    /// Notes that the blocks' due times have shifted on purpose, as after a change of the room's delay.
    pub fn handle_realign(&mut self) {
        self.tolerance = Tolerance::Realigned;
    }

    /// Notes that nothing will be written for a while, so an empty queue is not an error.
    pub fn handle_pause(&mut self) {
        self.state = State::Silent;
        self.mean_error_us = None;
    }

    /// Whether blocks are being written continuously, in which case an empty queue is an underrun.
    pub fn is_playing(&self) -> bool {
        self.state == State::Playing
    }

    /// How often the sound has been cut to get back in step. A cut after [`Servo::handle_realign`] is intended, and does not count.
    pub fn cuts(&self) -> u64 {
        self.cuts
    }

    /// How much faster than nominal the input is currently consumed, in parts per million.
    pub fn ppm(&self) -> f64 {
        self.ppm
    }

    /// How late samples leave the device, in µs, averaged over a second; `None` while nothing plays.
    pub fn error_us(&self) -> Option<f64> {
        self.mean_error_us
    }

    /// Runs one step of the controller, for an error that is within the tolerance.
    fn track(&mut self, error_us: f64, slow_ppm: f64) -> Placement {
        let mean_error_us = self.mean_error_us.unwrap_or(error_us);
        self.mean_error_us = Some(mean_error_us + (error_us - mean_error_us) / AVERAGED_BLOCKS);
        // Correcting one µs per second is a rate change of one part per million.
        let slew = (error_us / HORIZON_S).clamp(-MAX_SLEW_PPM, MAX_SLEW_PPM);
        let change = (slow_ppm + slew - self.ppm).clamp(-MAX_STEP_PPM, MAX_STEP_PPM);
        self.ppm += change;
        Placement::Play {
            pad: Duration::ZERO,
            trim: Duration::ZERO,
            fade_out: false,
            fade_in: false,
            ppm: self.ppm,
        }
    }
}

fn micros(duration: Duration) -> f64 {
    duration.as_micros() as f64
}

#[cfg(test)]
mod tests;
