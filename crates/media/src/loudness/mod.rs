//! Loudness normalisation to one EBU R 128 target.
//!
//! The gain is applied before encoding, so it reaches every player. A file has one gain, from its tags or a measurement. A stream cannot
//! be read ahead, so its gain follows a running measurement. A limiter applies either gain, and catches the peaks that nobody expected.

pub(crate) mod gain_tags;
pub(crate) mod level;
pub(crate) mod limiter;
pub(crate) mod meter;
pub(crate) mod speech;
mod stream;

use level::{CEILING, Level, peak_of};
use limiter::Limiter;
use stream::StreamGain;

/// Brings one source to the target loudness, block by block and without delay.
pub struct Leveller {
    control: Control,
    limiter: Limiter,
}

/// Where the gain comes from.
enum Control {
    /// A level that is known in advance.
    Fixed {
        level: Level,
        is_album: bool,
    },
    Stream(Box<StreamGain>),
}

impl Leveller {
    /// Levels a song with one gain. `is_album` says that the level is shared by all songs of its album. A song whose loudness is unknown
    /// is treated as a stream.
    pub(crate) fn song(level: Level, is_album: bool) -> Leveller {
        if level.lufs.is_none() {
            return Leveller::stream(CEILING);
        }
        Leveller {
            control: Control::Fixed { level, is_album },
            limiter: Limiter::new(CEILING, level.gain()),
        }
    }

    /// Levels sound that is measured as it plays, and keeps its samples within `ceiling`.
    pub(crate) fn stream(ceiling: f32) -> Leveller {
        Leveller {
            control: Control::Stream(Box::new(StreamGain::new())),
            limiter: Limiter::new(ceiling, 1.0),
        }
    }

    /// Continues from the leveller of the preceding source, so that the gain has no step. A stream that has reconnected keeps its
    /// measurement, and an album keeps the highest peak of its earlier songs.
    pub(crate) fn follow(&mut self, before: Leveller) {
        self.limiter = before.limiter;
        match (&mut self.control, before.control) {
            (Control::Stream(stream), Control::Stream(earlier)) => *stream = earlier,
            (
                Control::Fixed {
                    level,
                    is_album: true,
                },
                Control::Fixed {
                    level: earlier,
                    is_album: true,
                },
            ) if level.lufs == earlier.lufs => level.include_peak(earlier.peak.unwrap_or(0.0)),
            _ => {}
        }
    }

    /// Levels the next block of interleaved stereo at 48 kHz.
    pub fn apply(&mut self, samples: &mut [f32]) {
        let gain = match &mut self.control {
            // An unexpected peak lowers the gain for the rest of the song. Limiting each of its peaks would flatten the music.
            Control::Fixed { level, .. } => {
                level.include_peak(peak_of(samples));
                level.gain()
            }
            Control::Stream(stream) => stream.update(samples),
        };
        self.limiter.apply(samples, gain);
    }
}

#[cfg(test)]
pub(crate) mod tests;
