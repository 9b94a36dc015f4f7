//! The test signal for the virtual machines, and the analysis of what a card played.
//!
//! The signal is the sum of two tones. The level of the high one shows every hole, and the phase of the low one shows the offset between
//! two cards.

use std::f64::consts::TAU;
use std::ops::Range;

const HIGH_HZ: f64 = 1_000.0;
const HIGH_LEVEL: f64 = 9_000.0;
/// Its period of 27 ms is longer than any offset to be measured, and does not divide a frame of 20 ms.
const LOW_HZ: f64 = 37.0;
const LOW_LEVEL: f64 = 2_000.0;
/// The high tone is measured in windows of this length.
const WINDOW_MS: usize = 2;

/// The signal in stereo, at 48 kHz.
pub(super) fn test_signal(seconds: usize) -> Vec<i16> {
    let frame = |n: usize| {
        let turn = TAU * n as f64 / 48_000.0;
        [(HIGH_LEVEL * (HIGH_HZ * turn).sin() + LOW_LEVEL * (LOW_HZ * turn).sin()) as i16; 2]
    };
    (0..48_000 * seconds).flat_map(frame).collect()
}

/// A card's left channel. The recordings of one machine share their time axis.
pub(super) struct Recording {
    pub(super) rate_hz: usize,
    pub(super) samples: Vec<i16>,
}

impl Recording {
    /// The spans, in ms, in which the high tone has at least four fifths of its usual level. Clean sound is a single span.
    pub(super) fn spans_ms(&self) -> Vec<Range<usize>> {
        let starts =
            (0..self.samples.len() * 1_000 / self.rate_hz / WINDOW_MS).map(|n| n * WINDOW_MS);
        let levels: Vec<_> = starts
            .map(|ms| (ms, self.tone(HIGH_HZ, ms..ms + WINDOW_MS).0))
            .collect();
        let mut audible: Vec<_> = levels
            .iter()
            .map(|(_, level)| *level)
            .filter(|level| *level > 100.0)
            .collect();
        audible.sort_by(f64::total_cmp);
        let usual = audible
            .get(audible.len() / 2)
            .copied()
            .unwrap_or(f64::INFINITY);
        let mut spans: Vec<Range<usize>> = Vec::new();
        for (ms, _) in levels
            .into_iter()
            .filter(|(_, level)| *level >= 0.8 * usual)
        {
            match spans.last_mut() {
                Some(span) if span.end == ms => span.end += WINDOW_MS,
                _ => spans.push(ms..ms + WINDOW_MS),
            }
        }
        spans
    }

    /// The times, in ms, at which any sound begins after at least half a second of silence.
    pub(super) fn onsets_ms(&self) -> Vec<usize> {
        let audible = self.samples.iter().enumerate();
        let audible = audible.filter(|(_, sample)| sample.unsigned_abs() > 100);
        let mut onsets = Vec::new();
        let mut latest_ms = None;
        for ms in audible.map(|(n, _)| n * 1_000 / self.rate_hz) {
            if latest_ms.replace(ms).is_none_or(|latest| ms - latest > 500) {
                onsets.push(ms);
            }
        }
        onsets
    }

    /// Asserts that the signal played without a hole for at least `seconds`, and at its pitch. Returns that span.
    #[track_caller]
    pub(super) fn assert_clean(&self, card: &str, seconds: usize) -> Range<usize> {
        let spans = self.spans_ms();
        let [span] = &spans[..] else {
            panic!("{card} played in these spans, in ms: {spans:?}");
        };
        assert!(
            span.len() >= 1_000 * seconds,
            "{card} played only in {span:?} ms"
        );
        // Over 50 ms, an error of 1 % in the pitch would cost a third of the level.
        let middle = span.start.midpoint(span.end);
        let [long, short] = [50, WINDOW_MS].map(|ms| self.tone(HIGH_HZ, middle..middle + ms).0);
        assert!(long > 0.9 * short, "{card} has the wrong pitch");
        span.clone()
    }

    /// How much later than `other` this card plays in the second from `from_ms`, in µs.
    pub(super) fn offset_us(&self, other: &Recording, from_ms: usize) -> f64 {
        let [own, others] = [self, other].map(|card| card.tone(LOW_HZ, from_ms..from_ms + 1_000).1);
        let turns = (others - own) / TAU;
        (turns - turns.round()) / LOW_HZ * 1e6
    }

    /// The amplitude and the phase of the tone at `hz`.
    fn tone(&self, hz: f64, span_ms: Range<usize>) -> (f64, f64) {
        let span = span_ms.start * self.rate_hz / 1_000..span_ms.end * self.rate_hz / 1_000;
        let (mut real, mut imaginary) = (0.0, 0.0);
        for n in span.clone() {
            let (sin, cos) = (TAU * hz * n as f64 / self.rate_hz as f64).sin_cos();
            real += f64::from(self.samples[n]) * cos;
            imaginary -= f64::from(self.samples[n]) * sin;
        }
        (
            2.0 * real.hypot(imaginary) / span.len() as f64,
            imaginary.atan2(real),
        )
    }
}

#[test]
fn short_hole_and_small_offset_are_measured() {
    let after_silence = |frames: usize| {
        let signal = test_signal(3).into_iter().step_by(2);
        Recording {
            rate_hz: 48_000,
            samples: std::iter::repeat_n(0, frames).chain(signal).collect(),
        }
    };
    let (first, mut second) = (after_silence(4_800), after_silence(4_824));
    assert_eq!(first.assert_clean("first", 3), 100..3_100);
    assert!((second.offset_us(&first, 1_000) - 500.0).abs() < 10.0);
    second.samples[50_000..50_048].fill(0);
    assert_eq!(second.spans_ms().len(), 2);
    assert_eq!(second.onsets_ms(), [100]);
    second.samples[48_000..96_000].fill(0);
    assert_eq!(second.onsets_ms(), [100, 2_000]);
}
