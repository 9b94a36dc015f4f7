//! The choice of a source's level: from its tags, or else from a survey before its first frame is encoded.

use super::{Source, Survey};
use crate::loudness::Leveller;
use crate::loudness::level::{Level, TARGET_LUFS};

/// A survey that is this close to a tag, in LU, confirms it.
const AGREEMENT_LU: f64 = 1.0;

impl Source {
    /// Normalises the loudness from here on. `again` opens the same sound once more, if that is possible, so that it can be measured.
    pub fn even_out(&mut self, again: impl FnOnce() -> Option<Source>) {
        self.even_out_by(false, || again()?.surveyed());
    }

    /// Like [`Source::even_out`], but with one gain for the whole album, so that its songs keep their relative levels. Without an album
    /// gain in the tags, `again` must open the whole album.
    pub fn even_out_as_album(&mut self, again: impl FnOnce() -> Option<Source>) {
        self.even_out_by(true, || again()?.surveyed());
    }

    /// Normalises the loudness by track or by album. `survey` measures that track or album, perhaps on the computer that has the files. It is
    /// called only if the tags are not enough.
    pub fn even_out_by(&mut self, as_album: bool, survey: impl FnOnce() -> Option<Survey>) {
        if as_album {
            self.level_album(survey)
        } else {
            self.level_track(survey)
        }
    }

    /// Makes a levelled song begin at the gain at which the preceding track of its album ends, and glide to its own.
    pub fn begin_at_gain(&mut self, gain_db: f64) {
        if let Some(leveller) = &mut self.leveller {
            leveller.begin_at(gain_db);
        }
    }

    /// The present gain in dB, if the source is levelled as a song.
    pub fn gain_db(&self) -> Option<f64> {
        self.leveller.as_ref()?.gain_db()
    }

    /// The album gain in its tags, in dB.
    pub fn album_gain_db(&self) -> Option<f64> {
        Some(TARGET_LUFS - self.tags.gains.album().lufs?)
    }

    fn level_track(&mut self, survey: impl FnOnce() -> Option<Survey>) {
        let tagged = self.tags.gains.track();
        let downmix_db = self.downmix_db();
        let is_complete = tagged.lufs.is_some() && tagged.peak.is_some() && downmix_db == 0.0;
        let measured = if is_complete {
            Level::default()
        } else {
            measure(survey)
        };
        // Most taggers measure mono as one channel, but some measure it as it is played, on two.
        let is_as_played = |lufs: f64| {
            measured
                .lufs
                .is_some_and(|played| (played - lufs).abs() < AGREEMENT_LU)
        };
        let level = Level {
            lufs: tagged.lufs.map(|lufs| {
                if is_as_played(lufs) {
                    lufs
                } else {
                    lufs + downmix_db
                }
            }),
            // The peak of a surround channel says little about the mix.
            peak: tagged.peak.filter(|_| downmix_db >= 0.0),
        };
        self.leveller = Some(Box::new(Leveller::song(level.or(measured), false)));
    }

    fn level_album(&mut self, survey: impl FnOnce() -> Option<Survey>) {
        let (album, track) = (self.tags.gains.album(), self.tags.gains.track());
        let tagged = Level {
            lufs: album.lufs.map(|lufs| lufs + self.downmix_db()),
            peak: album.lufs.and(album.peak),
        };
        // The track's own values differ from its neighbours', so they are the last resort.
        let level = match tagged.peak {
            Some(_) => tagged,
            None => tagged.or(measure(survey)).or(track),
        };
        self.leveller = Some(Box::new(Leveller::song(level, true)));
    }

    /// Takes over the gain of the source `before` this one, as far as that avoids a step.
    pub(super) fn follow_level(&mut self, before: &mut Source) {
        if let (Some(leveller), Some(before)) = (&mut self.leveller, before.leveller.take()) {
            leveller.follow(*before);
        }
    }

    /// Makes [`Source::read`] deliver samples beyond full scale, for a caller that applies a gain itself.
    pub(crate) fn keep_peaks(&mut self) {
        self.keeps_peaks = true;
    }

    /// How much louder the main channels are in stereo than in the file, in dB: 3 for mono, 0 for stereo, and less for surround sound.
    fn downmix_db(&self) -> f64 {
        let Some(downmix) = &self.downmix else {
            return 0.0;
        };
        // Sample n is an impulse on channel n alone.
        let channels = 0..downmix.channels();
        let impulse = |channel| channels.clone().map(|n| f32::from(n == channel)).collect();
        let impulses: Vec<Vec<f32>> = channels.clone().map(impulse).collect();
        let mut stereo = [Vec::new(), Vec::new()];
        downmix.mix(&impulses, &mut stereo);
        let powers = channels.map(|n| stereo[0][n].powi(2) + stereo[1][n].powi(2));
        10.0 * f64::from(powers.fold(0.0, f32::max)).log10()
    }

    /// Normalises samples that are about to be delivered, or else clips them at full scale. Returns the number of pairs.
    pub(super) fn level(&mut self, samples: &mut [f32]) -> usize {
        if let Some(leveller) = &mut self.leveller {
            leveller.apply(samples);
        } else if !self.keeps_peaks {
            for sample in samples.iter_mut() {
                *sample = sample.clamp(-1.0, 1.0);
            }
        }
        samples.len() / 2
    }
}

/// Runs the survey. The level is unknown if the survey fails or its figures are impossible.
fn measure(survey: impl FnOnce() -> Option<Survey>) -> Level {
    let (lufs, peak) = survey().unwrap_or_default();
    Level {
        lufs: lufs.filter(|lufs| lufs.is_finite()),
        peak: peak.filter(|peak| peak.is_finite() && *peak >= 0.0),
    }
}
