//! Adaptive buffer length: estimates what the network needs, and moves there inaudibly.
//!
//! Each frame yields a sample of how long after its due time it arrived, in the stream or as a repair. Loss and repair time therefore count
//! like jitter. The target length is the greatest recent lateness plus one frame (`MARGIN`).
//!
//! *Growth is immediate.* After a late frame, the buffer grows so that the same lateness is in time from then on. It also grows when a
//! frame is nearly late. A step delays all later frames, so its size is limited by what is audible: the device's queue and the servo absorb
//! `MAX_INAUDIBLE_STEP` without a cut, and the servo recovers `SLEW` per frame. While no frame is late, the buffer takes no larger step,
//! and the rest follows at the servo's pace. The player waits for a missing frame a little beyond its play time ([`MAX_OVERDUE`]) while the
//! device's queue plays, so a network that slows down causes steps before it causes loss. Only if an inaudible step is not enough does the
//! buffer take a single large one: one faded gap is better than a hole for every later frame.
//!
//! *Holes count too.* No node repairs a frame after its play time, so a frame that was requested too late never yields a sample. While
//! repairs are arriving, each unrepaired hole lengthens the buffer by one frame, as far as that is inaudible.
//!
//! *Shrinking is slow.* Once a shorter buffer would have sufficed for ten seconds of sound, the buffer shrinks by at most `SLEW` per frame.
//! That is 9 ms a minute, and raises the pitch by 0.015 %. During silence between programmes it jumps straight to its target, which is then
//! taken over a longer history.
//!
//! *Outliers need confirmation.* A frame that is far too late counts only if another one was too. Frames that arrive together, as after a
//! network stall, confirm each other up to half a second. Frames that arrive at different times confirm each other without limit. So a
//! single frame changes nothing, however late it is, and a single stall adds at most half a second.

use std::collections::VecDeque;
use std::time::Duration;

use lanradio_wire::time::Instant;

/// Headroom above the greatest lateness, in µs: one frame.
const MARGIN: i64 = 20_000;
/// The output corrects a timing error beyond this with a cut, and a smaller one by resampling.
pub const JUMP: Duration = Duration::from_millis(30);
/// How far the buffer length slews per played frame, in µs: 150 ppm. The servo can correct twice that.
const SLEW: i64 = 3;
/// The largest step that causes no cut, in µs. It is below the servo's threshold of 30 ms.
const MAX_INAUDIBLE_STEP: i64 = 20_000;
/// How long the player waits for a missing frame after its play time. This time, an uncorrected step, half a device period (usually 28 ms)
/// and the wake-up slack (4 ms) must add up to less than the device's queue holds (80 ms).
pub const MAX_OVERDUE: Duration = Duration::from_millis(30);
/// The number of frames in one second.
const FRAMES_PER_SECOND: u32 = 50;
/// The buffer shrinks once a shorter one would have sufficed for this many seconds of sound.
const SHRINK_AFTER: usize = 10;
/// The seconds of history that set the target when the buffer jumps during silence.
const HISTORY_SECONDS: usize = 60;
/// The most lateness that outliers of one burst can confirm, in µs: the default buffer length.
const MAX_BURST_LATENESS: i64 = 500_000;
/// Outliers that arrive at least this far apart belong to different bursts.
const BURST_GAP: Duration = Duration::from_millis(200);
/// How long an outlier can confirm another one up to `MAX_BURST_LATENESS`.
const BURST_MEMORY: Duration = Duration::from_secs(10);
/// How long an outlier can confirm one of a later burst, without limit.
const OUTLIER_MEMORY: Duration = Duration::from_secs(60);
/// The most outliers that are remembered.
const MAX_OUTLIERS: usize = 64;

/// How the buffer of a listener is chosen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BufferChoice {
    /// Use the station's buffer length.
    #[default]
    Station,
    /// Use a fixed length of the listener's choice.
    Fixed(Duration),
    /// Adapt to the network, starting from the station's length.
    Auto {
        /// Never shorter than this.
        min: Duration,
        /// Never longer than this; at least `min`.
        max: Duration,
    },
}

impl BufferChoice {
    /// An adaptive buffer that starts at `start`, if the choice is `Auto`.
    pub fn adaptive(self, start: Duration) -> Option<AdaptiveBuffer> {
        match self {
            BufferChoice::Auto { min, max } => Some(AdaptiveBuffer::new(min, max, start)),
            BufferChoice::Station | BufferChoice::Fixed(_) => None,
        }
    }
}

/// A buffer length that follows the measured lateness of frames.
#[derive(Clone, Debug)]
pub struct AdaptiveBuffer {
    // All lengths and latenesses are in µs.
    min: i64,
    max: i64,
    current: i64,
    /// How much can still be added without a cut.
    step_budget: i64,
    /// No frame has been measured yet.
    is_initial: bool,
    /// The greatest confirmed lateness in each of the last seconds.
    seconds: VecDeque<i64>,
    /// The greatest confirmed lateness in the current second.
    second: i64,
    /// The frames played in the current second.
    frames: u32,
    /// The arrival time and lateness of frames that were far too late.
    outliers: Vec<(Instant, i64)>,
}

impl AdaptiveBuffer {
    /// A buffer between `min` and `max` whose initial length is `start`, clamped to that range.
    pub fn new(min: Duration, max: Duration, start: Duration) -> AdaptiveBuffer {
        let max = micros(max.max(min));
        let min = micros(min);
        AdaptiveBuffer {
            min,
            max,
            current: micros(start).clamp(min, max),
            step_budget: MAX_INAUDIBLE_STEP,
            is_initial: true,
            seconds: VecDeque::with_capacity(HISTORY_SECONDS + 1),
            second: 0,
            frames: 0,
            outliers: Vec::new(),
        }
    }

    /// Whether enough history has been collected for the buffer to shrink.
    pub fn has_learned(&self) -> bool {
        self.seconds.len() >= SHRINK_AFTER
    }

    /// The current length.
    pub fn current(&self) -> Duration {
        Duration::from_micros(self.current as u64)
    }

    /// Adopts the station's buffer length, unless a frame has already been measured.
    pub fn handle_start(&mut self, start: Duration) {
        if self.is_initial {
            self.current = micros(start).clamp(self.min, self.max);
        }
    }

    /// Records that the first copy of a frame arrived `late_us` after its due time.
    pub fn handle_frame(&mut self, late_us: i64, arrived: Instant) {
        self.is_initial = false;
        // Lateness beyond the maximum only shows that even the longest buffer is too short.
        let late = late_us.clamp(0, self.max);
        let confirmed = if late <= self.current + micros(MAX_OVERDUE) {
            late
        } else {
            self.confirm_outlier(late, arrived)
        };
        self.second = self.second.max(confirmed);
        self.grow(confirmed);
    }

    /// Records that a repairable frame missed its play time.
    pub fn handle_hole(&mut self) {
        self.second = self.second.max(self.current);
        self.grow(self.current);
    }

    /// Advances by one frame that was played with data, and moves the length towards its target.
    pub fn handle_played(&mut self) {
        self.step_budget = (self.step_budget + SLEW).min(MAX_INAUDIBLE_STEP);
        self.frames += 1;
        if self.frames == FRAMES_PER_SECOND {
            if self.seconds.len() == HISTORY_SECONDS {
                self.seconds.pop_front();
            }
            self.seconds.push_back(std::mem::take(&mut self.second));
            self.frames = 0;
        }
        let target = self.target(SHRINK_AFTER);
        if target > self.current {
            let step = self.step_budget.min(target - self.current);
            self.step_budget -= step;
            self.current += step;
        } else if self.has_learned() {
            self.current = target.max(self.current - SLEW);
        }
    }

    /// Jumps to the target length. Call it while the output is silent.
    pub fn handle_rest(&mut self) {
        self.step_budget = MAX_INAUDIBLE_STEP;
        if self.has_learned() {
            self.current = self.target(HISTORY_SECONDS);
        }
    }

    /// Compensates for a step of `us` µs in the due times (positive: later), so that play times stay where they are.
    pub fn handle_shift(&mut self, us: i64) {
        self.current = self.current.saturating_sub(us).clamp(self.min, self.max);
        for second in self.seconds.iter_mut().chain([&mut self.second]) {
            *second = second.saturating_sub(us);
        }
        self.outliers.clear();
    }

    /// The target length for the lateness seen in the last `seconds`.
    fn target(&self, seconds: usize) -> i64 {
        let latest = self.seconds.iter().rev().take(seconds).max();
        self.needed(latest.map_or(self.second, |latest| self.second.max(*latest)))
    }

    /// The length that a frame with this lateness requires.
    fn needed(&self, late: i64) -> i64 {
        late.saturating_add(MARGIN).clamp(self.min, self.max)
    }

    fn grow(&mut self, late: i64) {
        let lacking = self.needed(late) - self.current;
        if lacking <= 0 {
            return;
        }
        let step = lacking.min(self.step_budget);
        if late - self.current <= step {
            self.step_budget -= step;
            self.current += step;
        } else {
            // One audible cut realigns the output, so the servo has nothing left to correct.
            self.step_budget = MAX_INAUDIBLE_STEP;
            self.current += lacking;
        }
    }

    /// Records an outlier, and returns the part of its lateness that earlier outliers confirm.
    fn confirm_outlier(&mut self, late: i64, arrived: Instant) -> i64 {
        let age = |at: &Instant| arrived.since(*at);
        self.outliers.retain(|(at, _)| age(at) <= OUTLIER_MEMORY);
        let latest = |from: Duration, to: Duration| {
            let of_age = |(at, _): &&(Instant, i64)| (from..=to).contains(&age(at));
            let lates = self.outliers.iter().filter(of_age).map(|(_, late)| *late);
            lates.max().unwrap_or_default()
        };
        let together = latest(Duration::ZERO, BURST_MEMORY).min(MAX_BURST_LATENESS);
        let apart = latest(BURST_GAP, OUTLIER_MEMORY);
        self.outliers.push((arrived, late));
        if self.outliers.len() > MAX_OUTLIERS {
            // Drop the smallest outlier, which confirms the least.
            let least = (0..self.outliers.len()).min_by_key(|at| self.outliers[*at].1);
            if let Some(at) = least {
                self.outliers.swap_remove(at);
            }
        }
        late.min(together.max(apart))
    }
}

fn micros(duration: Duration) -> i64 {
    duration.as_micros() as i64
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const MS: i64 = 1_000;
    const START_MS: u64 = 100;

    /// A buffer of 60 ms to 2 s, and the simulated network that feeds it.
    struct Network {
        buffer: AdaptiveBuffer,
        now: Instant,
    }

    impl Network {
        fn new(start_ms: u64) -> Network {
            let ms = Duration::from_millis;
            Network {
                buffer: AdaptiveBuffer::new(ms(60), ms(2_000), ms(start_ms)),
                now: Instant::from_micros(1_000_000_000),
            }
        }

        /// Delivers and plays one frame that is `late_ms` late. Returns the new buffer length in µs.
        fn frame(&mut self, late_ms: i64) -> i64 {
            self.now += Duration::from_millis(20);
            self.buffer.handle_frame(late_ms * MS, self.now);
            self.buffer.handle_played();
            self.buffer.current
        }

        fn frames(&mut self, count: u32, late_ms: i64) -> i64 {
            (0..count).fold(self.buffer.current, |_, _| self.frame(late_ms))
        }
    }

    #[test]
    fn late_frame_grows_the_buffer_to_its_delay_plus_one_frame() {
        for late_ms in [101, 115, 121, 130] {
            let mut network = Network::new(START_MS);
            let after = network.frame(late_ms);
            assert!(after >= late_ms * MS, "{late_ms} ms: {after}");
            assert_eq!(network.frames(10_000, late_ms), (late_ms + 20) * MS);
        }
    }

    #[test]
    fn nearly_late_frame_grows_the_buffer_in_advance() {
        let table = [(79, 100), (80, 100), (81, 101), (90, 110), (100, 120)];
        for (late_ms, expected_ms) in table {
            let after = Network::new(START_MS).frame(late_ms);
            assert_eq!(after, expected_ms * MS, "{late_ms} ms");
        }
    }

    #[test]
    fn growth_is_inaudible_while_no_frame_is_late() {
        let mut network = Network::new(START_MS);
        let mut before = START_MS as i64 * MS;
        let mut step_budget = MAX_INAUDIBLE_STEP;
        for n in 0..50_000 {
            // Each frame arrives at the very end of the buffer, but never too late.
            let after = network.frame(before / MS - n % 7);
            step_budget = (step_budget + SLEW).min(MAX_INAUDIBLE_STEP) - (after - before);
            assert!(step_budget >= -SLEW, "frame {n}: {before} to {after}");
            before = after;
        }
        assert!(before > 200 * MS, "{before}");
    }

    #[test]
    fn lasting_rise_in_delay_is_followed_from_the_second_late_frame() {
        let mut network = Network::new(START_MS);
        network.frames(400, 5);
        assert_eq!(network.frame(250), START_MS as i64 * MS);
        assert_eq!(network.frame(250), 270 * MS);
    }

    #[test]
    fn single_outlier_is_ignored_and_a_second_one_confirms_it() {
        // The gap between the two outliers in frames, and the resulting buffer in ms.
        let table = [
            (0, 520),
            (5, 520),
            (11, 1_520),
            (2_000, 1_520),
            (2_990, 1_520),
            (3_100, 100),
        ];
        for (gap, expected_ms) in table {
            let mut network = Network::new(START_MS);
            assert_eq!(network.frame(1_500), START_MS as i64 * MS, "{gap}");
            // Frames that are 80 ms late need exactly the initial buffer of 100 ms.
            assert_eq!(network.frames(gap, 80), START_MS as i64 * MS, "{gap}");
            let after = network.frame(1_500);
            assert_eq!(after, expected_ms * MS, "{gap} frames between them");
        }
    }

    #[test]
    fn extreme_delay_is_capped_at_the_maximum_buffer() {
        let mut network = Network::new(START_MS);
        for _ in 0..20 {
            network.frame(i64::MAX / MS);
            network.frames(100, 10);
        }
        assert_eq!(network.buffer.current, 2_000 * MS);
    }

    #[test]
    fn one_long_stall_adds_half_a_second_and_a_second_stall_reaches_the_maximum() {
        let mut network = Network::new(START_MS);
        let stall = |network: &mut Network| {
            network.now += Duration::from_secs(3);
            for n in 0..150 {
                let late_us = 3_000_000 - n * 20_000;
                network.buffer.handle_frame(late_us, network.now);
            }
            network.buffer.current
        };
        assert!((520 * MS..=570 * MS).contains(&stall(&mut network)));
        network.frames(1_000, 5);
        assert_eq!(stall(&mut network), 2_000 * MS);
    }

    #[test]
    fn burst_of_unrepaired_holes_grows_the_buffer_by_one_frame() {
        let mut network = Network::new(START_MS);
        for _ in 0..150 {
            network.buffer.handle_hole();
        }
        assert_eq!(network.buffer.current, 120 * MS);
        // The buffer keeps growing at an inaudible rate for ten seconds, and then shrinks.
        let grown = network.frames(500, 5);
        assert!((121 * MS..=122 * MS).contains(&grown), "{grown}");
        assert!(network.frames(500, 5) < grown);
        for _ in 0..1_000_000 {
            network.buffer.handle_hole();
            network.frame(5);
        }
        assert_eq!(network.buffer.current, 2_000 * MS);
    }

    #[test]
    fn buffer_holds_for_ten_seconds_and_then_shrinks_by_at_most_150_ppm() {
        let mut network = Network::new(500);
        network.frame(480);
        assert_eq!(
            network.frames(FRAMES_PER_SECOND * SHRINK_AFTER as u32 - 2, 5),
            500 * MS
        );
        let mut before = network.frames(FRAMES_PER_SECOND + 1, 5);
        assert!(
            (500 * MS - 2 * SLEW..=500 * MS).contains(&before),
            "{before}"
        );
        for n in 0..160_000 {
            let after = network.frame(if n % 40 == 0 { 30 } else { 5 });
            assert!(
                (0..=SLEW).contains(&(before - after)),
                "{before} to {after}"
            );
            before = after;
        }
        assert_eq!(before, 60 * MS, "the least that is allowed");
    }

    #[test]
    fn length_needed_once_in_ten_seconds_is_kept() {
        let mut network = Network::new(500);
        for _ in 0..400 {
            network.frame(200);
            network.frames(490, 5);
        }
        assert_eq!(network.buffer.current, 220 * MS);
    }

    #[test]
    fn idle_buffer_jumps_to_the_length_that_the_last_minute_needed() {
        let mut network = Network::new(500);
        network.frames(400, 5);
        network.buffer.handle_rest();
        assert_eq!(
            network.buffer.current,
            500 * MS,
            "eight seconds prove nothing"
        );
        network.frame(150);
        network.frames(2_000, 5);
        network.buffer.handle_rest();
        assert_eq!(network.buffer.current, 170 * MS);
        network.frames(3_100, 5);
        network.buffer.handle_rest();
        assert_eq!(network.buffer.current, 60 * MS);
    }

    #[test]
    fn station_buffer_is_clamped_and_applies_only_before_the_first_frame() {
        let ms = Duration::from_millis;
        for (start, expected) in [(40, 60), (250, 250), (5_000, 2_000)] {
            let mut network = Network::new(START_MS);
            network.buffer.handle_start(ms(start));
            assert_eq!(network.buffer.current(), ms(expected));
            network.frame(1);
            network.buffer.handle_start(ms(777));
            assert_eq!(network.buffer.current(), ms(expected));
        }
    }

    #[test]
    fn clock_shift_does_not_move_playback() {
        let mut network = Network::new(START_MS);
        network.frames(600, 250);
        network.buffer.handle_shift(150 * MS);
        assert_eq!(network.buffer.current, 120 * MS);
        // Earlier delays are now measured against the new clock.
        assert_eq!(network.frames(400, 100), 120 * MS);
        network.buffer.handle_shift(-50 * MS);
        assert_eq!(network.buffer.current, 170 * MS);
        network.buffer.handle_shift(i64::MIN);
        assert_eq!(network.buffer.current, 2_000 * MS);
        network.buffer.handle_shift(i64::MAX);
        assert_eq!(network.buffer.current, 60 * MS);
    }

    proptest! {
        #[test]
        fn length_and_memory_stay_bounded_for_any_input(
            limits in (40u64..5_000, 40u64..5_000),
            steps in prop::collection::vec((0u8..24, any::<i64>(), 0u64..3_000_000_000), 1..400),
        ) {
            let min = limits.0.min(limits.1);
            let max = limits.0.max(limits.1);
            let range = Duration::from_millis(min)..=Duration::from_millis(max);
            let mut buffer = AdaptiveBuffer::new(*range.start(), *range.end(), Duration::ZERO);
            for (kind, us, at) in steps {
                match kind {
                    0 => buffer.handle_rest(),
                    1 => buffer.handle_shift(us),
                    2 => buffer.handle_start(Duration::from_micros(at)),
                    3..=5 => (0..70).for_each(|_| buffer.handle_played()),
                    20.. => buffer.handle_hole(),
                    6..=9 => buffer.handle_frame(us, Instant::from_micros(at)),
                    _ => buffer.handle_frame(us % 3_000_000, Instant::from_micros(at)),
                }
                prop_assert!(range.contains(&buffer.current()), "{:?}", buffer.current());
                prop_assert!(buffer.outliers.len() <= MAX_OUTLIERS && buffer.seconds.len() <= HISTORY_SECONDS);
                prop_assert!((0..=MAX_INAUDIBLE_STEP).contains(&buffer.step_budget));
            }
        }
    }
}
