//! Loudness estimate for a file, made before its first frame is encoded.
//!
//! Only excerpts are measured, because decoding the whole file twice would cost a fifth more.

use super::{Source, Step};
use crate::SAMPLE_RATE;
use crate::guard::guarded;
use crate::loudness::{Level, Leveller, Meter};

/// Seconds that are measured at a spot: a gating block of ITU-R BS.1770.
const SPOT_S: f64 = 0.4;
/// Seconds that are decoded for nothing before it: a packet may depend on those before.
const RUN_UP_S: f64 = 0.07;
/// Seconds from one spot to the next, unless that makes too few of them.
const APART_S: f64 = 6.0;
const LEAST_SPOTS: f64 = 24.0;
/// Seconds that are looked at: all of them have to be read, and the music waits.
const MOST_S: f64 = 600.0;
/// Spots are spread by the golden ratio, so that no beat is always hit or always missed.
const SPREAD: f64 = 0.618_033_988_75;

impl Source {
    /// From now on it is as loud as all others. `again` opens the same sound once more, if that can be done, to measure it.
    pub fn even_out(&mut self, again: impl FnOnce() -> Option<Source>) {
        let mut level = self.tags.level;
        if level.lufs.is_none() || level.peak.is_none() {
            level = level.or(again()
                .and_then(|source| guarded(|| source.survey()).ok())
                .unwrap_or_default());
        }
        self.leveller = Some(Box::new(Leveller::new(level)));
    }

    /// Levels what is about to be delivered; says how many pairs that are.
    pub(super) fn level(&mut self, samples: &mut [f32]) -> usize {
        if let Some(leveller) = &mut self.leveller {
            leveller.apply(samples);
        }
        samples.len() / 2
    }

    fn survey(mut self) -> Level {
        let seconds = self.known_samples().map_or(MOST_S / 10.0, |samples| {
            samples as f64 / f64::from(SAMPLE_RATE)
        });
        let apart = APART_S.min(seconds / LEAST_SPOTS);
        let (mut meter, mut samples) = (Meter::new(self.playing.rate()), Vec::new());
        self.resampler = None;
        let (mut at, mut spot) = (0.0, 0.0);
        while at < MOST_S {
            let from = (spot + spot * SPREAD % 1.0 * (1.0 - SPOT_S / APART_S)) * apart;
            at += self.pass_over(from - RUN_UP_S - at);
            let from = from.max(at);
            while at < from + SPOT_S {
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
            spot += 1.0;
        }
        meter.level()
    }

    /// Reads packets of at most so many seconds without decoding them; says how many that were.
    fn pass_over(&mut self, seconds: f64) -> f64 {
        let mut passed = 0.0;
        loop {
            match self
                .ahead
                .pop_front()
                .unwrap_or_else(|| guarded(|| self.format.next_packet()))
            {
                Ok(Ok(Some(packet))) if packet.track_id != self.chosen.track_id => {}
                Ok(Ok(Some(packet))) if passed + self.seconds_of(packet.dur) < seconds => {
                    passed += self.seconds_of(packet.dur)
                }
                next => {
                    self.ahead.push_front(next);
                    return passed;
                }
            }
        }
    }
}
