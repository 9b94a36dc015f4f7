//! Live sources in virtual time.
//!
//! Each sample encodes its own position, so the age of every frame can be measured.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on panics")]

use lanradio_media::live::LiveBuffer;
use lanradio_media::live::pace::{Pace, Pacing, Step};
use lanradio_media::opus::FRAME_VALUES;
use lanradio_wire::time::Instant;

/// The position that the samples encode wraps at this value.
const WRAP: u64 = 48_000;

/// SplitMix64, with a fixed seed: every run is the same.
struct Random(u64);

impl Random {
    fn bits(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let bits = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        bits ^ (bits >> 31)
    }
}

/// A source at 48 kHz with a clock of its own.
struct Card {
    pacing: Pacing,
    ppm: f64,
    piece: u64,
    jitter_us: u64,
    /// The start and end of a stall in µs, and whether the missed samples arrive at its end.
    stall: (u64, u64, bool),
}

const CARD: Card = Card {
    pacing: Pacing::LowDelayPipe,
    ppm: 0.0,
    piece: 480,
    jitter_us: 30_000,
    stall: (0, 0, false),
};

/// The age of each frame in ms, or `None` for a silent one. Frames wait for late samples, as they do in a node.
fn ages(card: &Card, seconds: u64) -> Vec<Option<f64>> {
    let mut buffer = LiveBuffer::new(48_000, card.pacing).unwrap();
    let mut random = Random(1);
    let rate = 0.048 * (1.0 + card.ppm / 1e6);
    let mut made = 0;
    let mut at = (card.piece as f64 / rate) as u64;
    let (from, until, catches_up) = card.stall;
    // Left and right are a point on a circle.
    let circle: Vec<[f32; 2]> = (0..WRAP)
        .map(|n| {
            (n as f32 / WRAP as f32 * std::f32::consts::TAU)
                .sin_cos()
                .into()
        })
        .collect();
    (25..seconds * 50)
        .map(|frame| {
            let due = frame * 20_000;
            while at <= due || buffer.is_late() && at <= due + 50_000 {
                let point = |n: u64| circle[(n % WRAP) as usize];
                if !(from..until).contains(&at) {
                    buffer.push(
                        &(made..made + card.piece)
                            .flat_map(point)
                            .collect::<Vec<_>>(),
                        Instant::from_micros(at),
                    );
                }
                made += card.piece;
                let late = random.bits()
                    % if random.bits().is_multiple_of(20) {
                        card.jitter_us
                    } else {
                        1_000
                    };
                at = at.max(((made + card.piece) as f64 / rate) as u64 + late);
                if catches_up && (from..until).contains(&at) {
                    at = until;
                }
            }
            let mut block = [0.0; FRAME_VALUES];
            buffer.take(Instant::from_micros(due), &mut block);
            let is_whole = block
                .chunks(2)
                .all(|pair| (pair[0] * pair[0] + pair[1] * pair[1] - 1.0).abs() < 0.01);
            let sample = f64::from(block[0].atan2(block[1]) / std::f32::consts::TAU) * WRAP as f64;
            is_whole.then(|| (due as f64 * rate - sample).rem_euclid(WRAP as f64) / 48.0)
        })
        .skip(2)
        .collect()
}

/// The minimum and maximum age. Panics if there is a gap.
fn range(ages: &[Option<f64>]) -> (f64, f64) {
    assert_eq!(ages.iter().position(Option::is_none), None, "a gap");
    ages.iter()
        .flatten()
        .fold((f64::MAX, 0.0), |(least, most), age| {
            (least.min(*age), most.max(*age))
        })
}

fn drifts(ppm: f64, seconds: u64) {
    let (least, most) = range(&ages(&Card { ppm, ..CARD }, seconds));
    assert!(31.0 < least && most < 36.0, "{least} to {most} ms");
}

mod soak {
    /// A day, or `SOAK_PERCENT` of it.
    fn day_s() -> u64 {
        let percent = std::env::var("SOAK_PERCENT").map_or(100, |percent| percent.parse().unwrap());
        86_400 * percent / 100
    }

    #[test]
    #[ignore = "run by make soak"]
    fn a_day_of_a_slow_card_leaves_no_gap() {
        super::drifts(-300.0, day_s());
    }

    #[test]
    #[ignore = "run by make soak"]
    fn a_day_of_a_fast_card_leaves_no_gap() {
        super::drifts(300.0, day_s());
    }
}

#[test]
#[ignore = "slow"]
fn a_slow_card_that_drifts_by_300_ppm_leaves_no_gap_and_its_delay_does_not_grow() {
    drifts(-300.0, 300);
}

#[test]
#[ignore = "slow"]
fn a_fast_card_that_drifts_by_300_ppm_leaves_no_gap_and_its_delay_does_not_grow() {
    drifts(300.0, 300);
}

#[test]
#[ignore = "slow"]
fn a_stall_is_silence_and_the_delay_is_the_same_after_it() {
    let cases = [Pacing::Device, Pacing::LowDelayPipe].map(|one| [(one, false), (one, true)]);
    for (pacing, catches_up) in cases.into_iter().flatten() {
        let ages = ages(
            &Card {
                pacing,
                stall: (5_000_000, 8_000_000, catches_up),
                ..CARD
            },
            12,
        );
        assert!(ages[235..365].iter().all(Option::is_none));
        let (least, most) = range(&ages[385..]);
        assert!(31.0 < least && most < 36.0, "{least} {most}");
    }
}

#[test]
#[ignore = "slow"]
fn a_pipe_keeps_the_delay_of_its_beginning_despite_drift() {
    for ppm in [-300.0, 300.0] {
        let pacing = Pacing::Pipe;
        // The first frame is due half a second after the first sample.
        let (least, most) = range(&ages(
            &Card {
                pacing,
                ppm,
                ..CARD
            },
            60,
        ));
        assert!(498.0 < least && most < 504.0, "{least} to {most} ms");
    }
}

#[test]
fn a_burst_is_played_whole_even_for_a_low_delay() {
    let mut pace = Pace::new(48_000, Pacing::LowDelayPipe);
    pace.handle_arrival(24_100, Instant::from_micros(0));
    let steps = (35..62).map(|frame| pace.take(960, Instant::from_micros(frame * 20_000)));
    let mut expected = vec![Step::Begin { skip: 0, pad: 0 }];
    expected.resize(25, Step::Continue);
    expected.extend([Step::Remainder, Step::Silence]);
    assert_eq!(steps.collect::<Vec<_>>(), expected);
}

#[test]
fn a_steady_pipe_that_has_waited_for_long_resumes_at_the_present() {
    let mut pace = Pace::new(48_000, Pacing::Pipe);
    for frame in 0..=1_000 {
        pace.handle_arrival(960, Instant::from_micros(frame * 20_000));
        assert!(pace.has_room() && pace.held().as_secs_f64() <= 6.0);
    }
    pace.take(960, Instant::from_micros(20_000_000));
    assert!(pace.held().as_millis() < 50);
}

#[test]
#[ignore = "slow"]
fn large_pieces_get_a_delay_to_match() {
    let (least, most) = range(&ages(
        &Card {
            piece: 8_192,
            ..CARD
        },
        30,
    ));
    assert!(170.0 < least && most < 230.0, "{least} {most}");
}

#[test]
fn unpaced_writer_loses_nothing_and_little_is_buffered() {
    let mut pace = Pace::new(44_100, Pacing::Pipe);
    for frame in 0..1_000 {
        let now = Instant::from_micros(frame * 20_000);
        while pace.has_room() {
            assert_eq!(pace.handle_arrival(1_000, now), 0);
        }
        assert!(matches!(
            pace.take(882, now),
            Step::Continue | Step::Begin { skip: 0, pad: 0 }
        ));
    }
    assert!(pace.held().as_millis() < 250 && pace.speed() == 1.0);
}

#[test]
fn a_writer_that_begins_to_race_later_is_made_to_wait() {
    let mut pace = Pace::new(48_000, Pacing::Pipe);
    for frame in 0..500 {
        let now = Instant::from_micros(frame * 20_000);
        pace.handle_arrival(960, now);
        pace.take(960, now);
    }
    assert!(pace.has_room());
    assert_eq!(
        pace.handle_arrival(96_000, Instant::from_micros(10_000_000)),
        0
    );
    assert!(!pace.has_room());
}
