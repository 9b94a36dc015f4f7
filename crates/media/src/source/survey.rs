//! The level of a source, taken from its tags or measured before its first frame is encoded.
//!
//! Only excerpts are measured, because decoding the whole file twice would cost a fifth more.

use super::{Source, Step};
use crate::SAMPLE_RATE;
use crate::guard::guarded;
use crate::loudness::Leveller;
use crate::loudness::level::Level;
use crate::loudness::meter::Meter;

/// The length of a measured excerpt, in seconds: one gating block of ITU-R BS.1770.
const EXCERPT_S: f64 = 0.4;
/// Seconds that are decoded and discarded before an excerpt, because a packet may depend on earlier ones.
const RUN_UP_S: f64 = 0.07;
/// Seconds from one excerpt to the next. Short tracks use less, so that they have `MIN_EXCERPTS`.
const INTERVAL_S: f64 = 6.0;
const MIN_EXCERPTS: f64 = 24.0;
/// Only this many seconds are surveyed, because the music waits while they are read.
const MAX_SURVEY_S: f64 = 600.0;
/// Excerpts are offset by multiples of the golden ratio, so that no beat is always hit or always missed.
const SPREAD: f64 = 0.618_033_988_75;
/// A survey that is this close to a tag, in LU, confirms it.
const AGREEMENT_LU: f64 = 1.0;

/// The result of a survey: the loudness in LUFS, and the peak.
pub type Survey = (Option<f64>, Option<f32>);

impl Source {
    /// Normalises the loudness from here on. `again` opens the same sound once more, if that is possible, so that it can be measured.
    pub fn even_out(&mut self, again: impl FnOnce() -> Option<Source>) {
        self.even_out_by(false, || again()?.surveyed());
    }

    /// Like [`Source::even_out`], but with the album gain if the tags have one, so that the songs of an album keep their relative levels.
    pub fn even_out_as_album(&mut self, again: impl FnOnce() -> Option<Source>) {
        self.even_out_by(true, || again()?.surveyed());
    }

    /// Normalises the loudness by track or by album. `survey` may come from the computer that has the file, and is called only if the tags
    /// are not enough.
    pub fn even_out_by(&mut self, as_album: bool, survey: impl FnOnce() -> Option<Survey>) {
        if as_album {
            self.level_album(survey)
        } else {
            self.level_track(survey)
        }
    }

    /// Measures the source, for [`Source::even_out_by`].
    pub fn surveyed(self) -> Option<Survey> {
        let level = guarded(|| self.survey()).ok()?;
        Some((level.lufs, level.peak))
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
        let Some(lufs) = album.lufs else {
            return self.level_track(survey);
        };
        let level = Level {
            lufs: Some(lufs + self.downmix_db()),
            peak: album.peak.or(track.peak).or_else(|| measure(survey).peak),
        };
        self.leveller = Some(Box::new(Leveller::song(level, true)));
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

    /// Normalises samples that are about to be delivered, and returns the number of pairs.
    pub(super) fn level(&mut self, samples: &mut [f32]) -> usize {
        if let Some(leveller) = &mut self.leveller {
            leveller.apply(samples);
        }
        samples.len() / 2
    }

    fn survey(mut self) -> Level {
        let seconds = self.known_samples().map_or(MAX_SURVEY_S / 10.0, |samples| {
            samples as f64 / f64::from(SAMPLE_RATE)
        });
        let interval = INTERVAL_S.min(seconds / MIN_EXCERPTS);
        let mut meter = Meter::new(self.playing.rate());
        let mut samples = Vec::new();
        self.resampler = None;
        let mut at = 0.0;
        let mut excerpt = 0.0;
        while at < MAX_SURVEY_S {
            let from =
                (excerpt + excerpt * SPREAD % 1.0 * (1.0 - EXCERPT_S / INTERVAL_S)) * interval;
            at += self.skip_packets(from - RUN_UP_S - at);
            let from = from.max(at);
            while at < from + EXCERPT_S {
                if !matches!(self.step(), Ok(Step::Decoded)) || self.spec != self.playing {
                    return meter.level();
                }
                samples.clear();
                self.deliver(&mut samples);
                if at >= from {
                    meter.add(&samples);
                }
                at += self.seconds_of(Default::default());
            }
            excerpt += 1.0;
        }
        meter.level()
    }

    /// Skips packets for at most `seconds` without decoding them, and returns the seconds skipped.
    fn skip_packets(&mut self, seconds: f64) -> f64 {
        let mut skipped = 0.0;
        loop {
            match self
                .ahead
                .pop_front()
                .unwrap_or_else(|| guarded(|| self.format.next_packet()))
            {
                Ok(Ok(Some(packet))) if packet.track_id != self.chosen.track_id => {}
                Ok(Ok(Some(packet))) if skipped + self.seconds_of(packet.dur) < seconds => {
                    skipped += self.seconds_of(packet.dur)
                }
                next => {
                    self.ahead.push_front(next);
                    return skipped;
                }
            }
        }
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
