//! Loudness normalisation to one EBU R 128 target.
//!
//! The gain is applied before encoding, so it reaches every player. A file has one gain, from its tags or a measurement. A stream cannot
//! be read ahead, so its gain follows a running measurement. A limiter applies either gain, and catches the peaks that nobody expected.

pub(crate) mod gain_tags;
pub(crate) mod level;
pub(crate) mod limiter;
pub(crate) mod meter;
mod microphone;
mod song;
pub(crate) mod speech;
mod stream;
mod weighting;

use level::{CEILING, Level};
use limiter::Limiter;
use microphone::MicrophoneGain;
use song::SongGain;
use stream::StreamGain;

/// Brings one source to the target loudness, block by block and without delay.
pub struct Leveller {
    control: Control,
    limiter: Limiter,
}

/// Where the gain comes from.
enum Control {
    Song(SongGain),
    /// A gain that all songs of an album share.
    Album(SongGain),
    Stream(Box<StreamGain>),
    Microphone(Box<MicrophoneGain>),
}

impl Leveller {
    /// Levels a song with one gain. `is_album` says that the level is shared by all songs of its album. A song whose loudness is unknown
    /// is treated as a stream.
    pub(crate) fn song(level: Level, is_album: bool) -> Leveller {
        if level.lufs.is_none() {
            return Leveller::stream();
        }
        let control = if is_album {
            Control::Album
        } else {
            Control::Song
        };
        Leveller {
            control: control(SongGain::new(level)),
            limiter: Limiter::new(CEILING, level.gain()),
        }
    }

    /// Levels music that is measured as it plays.
    pub(crate) fn stream() -> Leveller {
        Leveller {
            control: Control::Stream(Box::new(StreamGain::new())),
            limiter: Limiter::new(CEILING, 1.0),
        }
    }

    /// Levels live speech, and keeps its samples within `ceiling`.
    pub(crate) fn microphone(ceiling: f32) -> Leveller {
        Leveller {
            control: Control::Microphone(Box::new(MicrophoneGain::new())),
            limiter: Limiter::new(ceiling, 1.0),
        }
    }

    /// Continues from the leveller of the preceding source, so that the gain has no step. A stream that has reconnected keeps its
    /// measurement, and an album, which is recognised by its loudness, keeps its gain.
    pub(crate) fn follow(&mut self, before: Leveller) {
        self.limiter = before.limiter;
        match (&mut self.control, before.control) {
            (Control::Stream(stream), Control::Stream(earlier)) => *stream = earlier,
            (Control::Album(album), Control::Album(earlier)) if album.lufs() == earlier.lufs() => {
                *album = earlier
            }
            _ => {}
        }
    }

    /// The present gain of a song in dB. A stream has none that the next song could continue.
    pub(crate) fn gain_db(&self) -> Option<f64> {
        let (Control::Song(song) | Control::Album(song)) = &self.control else {
            return None;
        };
        Some(20.0 * f64::from(song.gain()).log10())
    }

    /// Makes a song begin at this gain, and glide to its own.
    pub(crate) fn begin_at(&mut self, gain_db: f64) {
        if let Control::Song(song) | Control::Album(song) = &mut self.control {
            song.begin_at(gain_db);
            self.limiter = Limiter::new(CEILING, song.gain());
        }
    }

    /// Levels the next block of interleaved stereo at 48 kHz.
    pub fn apply(&mut self, samples: &mut [f32]) {
        let gain = match &mut self.control {
            Control::Song(song) | Control::Album(song) => song.update(samples),
            Control::Stream(stream) => stream.update(samples),
            Control::Microphone(microphone) => microphone.update(samples),
        };
        self.limiter.apply(samples, gain);
    }
}

#[cfg(test)]
pub(crate) mod tests;
