//! The rules that fit a sound device into the playout buffer: its period, and how early blocks are written.
//!
//! The *budget* is the output latency that the buffer allows. If a device needs more, it first gives up most of its slack, and then gets
//! a short period. Only after that does the room play late, as with the smallest budget that would have sufficed.

use std::time::Duration;

use super::clock::DeviceKind;
use lanradio_core::playout::need::USUAL_LATENCY;
use lanradio_core::playout::player::LEAST_LATENCY;
use lanradio_wire::ids::FRAME;

/// The usual period: 64 ms at 48 kHz, of which PulseAudio gets two thirds. Half as much is enough on a machine that never
/// stalls, but costs a fifth more CPU time.
pub(super) const LONG_PERIOD_FRAMES: u32 = 3_072;
/// PipeWire's default quantum. A longer period would raise the quantum, and any other program that plays would lower it again.
const SHORT_PERIOD_FRAMES: u32 = 1_024;
/// How much later than planned a block may be written and still reach the device in time. It covers late wake-ups, and the wait for a
/// missing frame.
const SLACK: Duration = Duration::from_millis(60);
/// To keep a room in step, the slack may shrink to the device's own latency divided by this: 23 ms at the default buffer.
const LATENCY_PER_MIN_SLACK: u32 = 19;
/// Hysteresis for the output latency, which is lowered only if it has more than a frame plus this to spare.
const LATENCY_STEP: Duration = Duration::from_millis(10);

/// What determines a device's period.
#[derive(Clone, Copy, Debug, Default)]
pub struct PeriodNeeds {
    /// `None` if there is no limit.
    pub(super) budget: Option<Duration>,
    /// The device has exceeded its budget.
    pub(super) is_slow: bool,
    /// The device has run empty in every cycle, as PipeWire does if it is forced to a quantum longer than the stream's buffer.
    pub(super) is_starved: bool,
    /// The device has starved with a budget below [`LEAST_LATENCY`], and takes that much instead.
    has_fallen_back: bool,
}

impl PeriodNeeds {
    /// Sets the budget. A new one gives the device another chance with a very short period.
    pub(super) fn set_budget(&mut self, budget: Option<Duration>) {
        self.has_fallen_back &= budget == self.budget;
        self.budget = budget;
    }

    /// Takes the health of a device that was opened for the present budget. Its faults are kept, so that the next song does not lose its
    /// first notes to finding them out again.
    pub(super) fn handle_health(&mut self, is_slow: bool, is_starved: bool) {
        if self
            .short_budget()
            .is_some_and(|budget| budget < LEAST_LATENCY)
        {
            self.has_fallen_back = is_starved;
        } else {
            self.is_slow |= is_slow;
            self.is_starved |= is_starved;
        }
    }

    /// The output latency that the device takes whatever its budget is.
    pub(super) fn least_latency(self) -> Duration {
        if self.has_fallen_back {
            LEAST_LATENCY
        } else {
            Duration::ZERO
        }
    }

    /// The period to request.
    pub(super) fn frames(self, kind: DeviceKind, rate_hz: u32) -> u32 {
        let is_pipewire = kind == DeviceKind::PipeWire;
        let frames = self.short_budget().map_or(LONG_PERIOD_FRAMES, |budget| {
            (budget.as_secs_f32() / 4.0 * rate_hz as f32) as u32
        });
        if is_pipewire && self.is_starved {
            LONG_PERIOD_FRAMES
        } else if is_pipewire || self.is_slow {
            frames.min(SHORT_PERIOD_FRAMES)
        } else {
            frames
        }
    }

    /// The number of periods in the device's buffer, where that can be chosen. Two short ones underrun on a busy computer.
    pub(super) fn periods(self, kind: DeviceKind) -> u8 {
        let has_room = self.short_budget().is_none() && !self.is_starved;
        if kind == DeviceKind::PipeWire && has_room {
            3
        } else {
            2
        }
    }

    fn short_budget(self) -> Option<Duration> {
        let budget = self.budget.filter(|budget| *budget < USUAL_LATENCY)?;
        Some(budget.max(self.least_latency()))
    }
}

/// How long before its playout time a block is written, if it has to be in the ring `least` before that. `current` is the last result.
pub(super) fn output_latency(
    least: Duration,
    budget: Option<Duration>,
    current: Option<Duration>,
) -> Duration {
    let needed = least + SLACK;
    let fits = |current: &Duration| (needed..=needed + FRAME + LATENCY_STEP).contains(current);
    // Round up to whole frames, so that a block falls due when a packet arrives and needs no wake-up of its own.
    let frames = needed.as_micros().div_ceil(FRAME.as_micros());
    let relaxed = current
        .filter(fits)
        .unwrap_or(FRAME * u32::try_from(frames).unwrap_or(u32::MAX));
    let Some(budget) = budget else {
        return relaxed;
    };
    let min_slack = least / LATENCY_PER_MIN_SLACK;
    if least + min_slack <= budget {
        return relaxed.min(budget);
    }
    // Hysteresis, because each change moves the sound of a room that is late.
    let still_fits = least + min_slack / 2..=least + min_slack + LATENCY_STEP;
    let tight = current
        .filter(|current| still_fits.contains(current))
        .unwrap_or(least + min_slack);
    relaxed.min(budget.max(tight))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(count: u64) -> Duration {
        Duration::from_millis(count)
    }

    #[test]
    fn period_is_short_on_pipewire_and_wherever_the_latency_needs_it() {
        for (kind, budget_ms, is_slow, is_starved, expected) in [
            (DeviceKind::Card, 460, false, false, 3_072),
            (DeviceKind::Card, 460, true, false, 1_024),
            (DeviceKind::PulseAudio, 260, true, true, 1_024),
            (DeviceKind::PulseAudio, 160, false, false, 1_920),
            (DeviceKind::PipeWire, 460, false, false, 1_024),
            (DeviceKind::PipeWire, 40, false, false, 480),
            (DeviceKind::PipeWire, 460, true, true, 3_072),
        ] {
            let needs = PeriodNeeds {
                budget: Some(ms(budget_ms)),
                is_slow,
                is_starved,
                has_fallen_back: false,
            };
            assert_eq!(needs.frames(kind, 48_000), expected, "{kind:?} {needs:?}");
        }
    }

    #[test]
    fn device_that_starves_with_a_very_short_period_falls_back_until_the_budget_changes() {
        let state = |needs: PeriodNeeds| {
            let frames = needs.frames(DeviceKind::PipeWire, 48_000);
            (frames, needs.least_latency())
        };
        let mut needs = PeriodNeeds::default();
        needs.set_budget(Some(ms(15)));
        needs.handle_health(true, false);
        assert_eq!(state(needs), (180, ms(0)));
        needs.handle_health(false, true);
        needs.set_budget(Some(ms(15)));
        needs.handle_health(false, false);
        assert_eq!(state(needs), (480, ms(40)));
        needs.set_budget(Some(ms(30)));
        assert_eq!(state(needs), (360, ms(0)));
    }

    #[test]
    fn slack_is_given_up_before_the_room_plays_late() {
        for (least_ms, expected_ms) in [(85, 160), (335, 400), (430, 460), (475, 500)] {
            assert_eq!(
                output_latency(ms(least_ms), Some(ms(460)), None),
                ms(expected_ms)
            );
        }
        assert_eq!(output_latency(ms(430), None, None), ms(500));
    }

    #[test]
    fn output_latency_never_rises_as_the_budget_falls() {
        for least_ms in [25, 45, 170, 300, 600] {
            let latency = |budget_ms| output_latency(ms(least_ms), Some(ms(budget_ms)), None);
            assert!((40..1_000).map(latency).is_sorted(), "{least_ms}");
        }
    }

    #[test]
    fn latency_that_wavers_at_the_limit_changes_the_room_at_most_once() {
        for middle_ms in 420..480 {
            let mut current = None;
            let mut is_late: Vec<bool> = (0..20)
                .map(|n| {
                    current = Some(output_latency(
                        ms(middle_ms + n % 2 * 8),
                        Some(ms(460)),
                        current,
                    ));
                    current > Some(ms(460))
                })
                .collect();
            is_late.dedup();
            assert!(is_late.len() <= 2, "{middle_ms}");
        }
    }
}
