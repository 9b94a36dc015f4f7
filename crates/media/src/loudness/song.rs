//! The gain of a song or an album, which is known in advance.
//!
//! A survey misses peaks, and tags can be wrong. The limiter takes single peaks, and the gain stays. If the limiter stays busy, it would
//! flatten the music, so the gain is lowered for good. A track may begin at the gain of the one before it, and then glides to its own.

use std::collections::VecDeque;

use super::level::{CEILING, Level, factor, peak_of};
use crate::SAMPLE_RATE;

/// The values of a slot, in which the limiter is either busy or not: half a second.
const SLOT_VALUES: usize = SAMPLE_RATE as usize;
/// The limiter stays busy if it is busy in `BUSY_SLOTS` of the last `SLOTS`.
const SLOTS: usize = 10;
const BUSY_SLOTS: usize = 6;
/// Peaks up to this factor above the ceiling are limited inaudibly: 1 dB.
const TOLERANCE: f32 = 1.122;
/// The rate at which the gain is lowered, in dB a second.
const FALL_DB: f64 = 6.0;
/// The rate at which a track leaves the gain of the one before it, in dB a second.
const GLIDE_DB: f64 = 0.5;

/// The gain of a song.
pub(super) struct SongGain {
    level: Level,
    /// The peaks of the latest slots, newest first.
    peaks: VecDeque<f32>,
    /// The peak and the number of values of the current slot.
    slot: (f32, usize),
    gain: f32,
    /// What remains of the difference from the preceding track's gain.
    offset_db: f64,
}

impl SongGain {
    pub(super) fn new(level: Level) -> SongGain {
        SongGain {
            level,
            peaks: VecDeque::new(),
            slot: (0.0, 0),
            gain: level.gain(),
            offset_db: 0.0,
        }
    }

    /// The loudness that the gain was chosen for.
    pub(super) fn lufs(&self) -> Option<f64> {
        self.level.lufs
    }

    /// The present factor.
    pub(super) fn gain(&self) -> f32 {
        self.gain * factor(self.offset_db)
    }

    /// Begins at this gain.
    pub(super) fn begin_at(&mut self, gain_db: f64) {
        self.offset_db = gain_db - 20.0 * f64::from(self.gain).log10();
    }

    /// Watches the next samples, and returns the factor for them.
    pub(super) fn update(&mut self, samples: &[f32]) -> f32 {
        let (peak, values) = self.slot;
        self.slot = (peak.max(peak_of(samples)), values + samples.len());
        if self.slot.1 >= SLOT_VALUES {
            self.end_slot();
        }
        let wanted = self.level.gain();
        let seconds = samples.len() as f64 / f64::from(2 * SAMPLE_RATE);
        if self.gain > wanted {
            self.gain = wanted.max(self.gain * factor(-FALL_DB * seconds));
        }
        // The gain of a quiet track must not keep the limiter busy for a whole glide.
        let is_limited = self.offset_db > 0.0 && self.slot.0 * self.gain() > TOLERANCE * CEILING;
        let most_db = seconds * if is_limited { FALL_DB } else { GLIDE_DB };
        self.offset_db -= self.offset_db.clamp(-most_db, most_db);
        self.gain()
    }

    fn end_slot(&mut self) {
        self.peaks.truncate(SLOTS - 1);
        self.peaks.push_front(std::mem::take(&mut self.slot).0);
        let allowed = TOLERANCE * CEILING / self.level.gain();
        let mut limited: Vec<f32> = self
            .peaks
            .iter()
            .copied()
            .filter(|peak| *peak > allowed)
            .collect();
        if limited.len() >= BUSY_SLOTS {
            limited.sort_by(f32::total_cmp);
            self.level.include_peak(limited[limited.len() / 2]);
        }
    }
}
