//! The state machine that decides when the amplifier is switched.
//!
//! It has at most one call in progress, and no queue: when a call ends, only the latest wanted state counts.

use std::time::Duration;

use lanradio_core::doubling_delay::DoublingDelay;
use lanradio_wire::time::Instant;

/// The timetable's sounds matter from this long before their time.
pub(crate) const LOOK_AHEAD: Duration = WAKE_AHEAD.saturating_add(MIN_OFF);
/// The amplifier is switched on this long before a scheduled sound. That leaves 18 s to wake up, even if the first call hangs.
const WAKE_AHEAD: Duration = Duration::from_secs(30);
/// The amplifier stays on if a scheduled sound would switch it on again within this time.
const MIN_OFF: Duration = Duration::from_secs(30);
/// A crash may have left the amplifier on, so a silent room switches it off after the start. It first waits this long to find its station.
const START_GRACE: Duration = Duration::from_secs(10);
/// While the room sounds, `on` is repeated this often, because a smart plug may have lost power, or another program may have switched it off.
const REPEAT_EVERY: Duration = Duration::from_secs(300);
/// The first delay before a failed call is repeated, and the longest.
const FIRST_RETRY: Duration = Duration::from_secs(2);
const MAX_RETRY: Duration = Duration::from_secs(30);

/// A state of the amplifier.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Power {
    On,
    Off,
}

/// The wanted state of the amplifier, and the progress towards it.
#[derive(Debug)]
pub(super) struct Control {
    idle: Duration,
    /// `None` until the first sound, or the end of [`START_GRACE`].
    wanted: Option<Power>,
    /// When to switch off, unless there is more sound.
    off_at: Instant,
    /// `None` while the amplifier's state is unknown.
    last_call: Option<(Power, Progress)>,
    retry: DoublingDelay,
    failed: Option<Power>,
}

/// How far a call has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Progress {
    Running,
    Succeeded { at: Instant },
    Failed { retry_at: Instant },
}

impl Power {
    /// The program's argument, which is also the word for people.
    pub(super) fn as_str(self) -> &'static str {
        match self {
            Power::On => "on",
            Power::Off => "off",
        }
    }
}

impl Control {
    /// Starts with an amplifier whose state is unknown.
    pub(super) fn new(idle: Duration, now: Instant) -> Control {
        Control {
            idle,
            wanted: None,
            off_at: now + START_GRACE,
            last_call: None,
            retry: DoublingDelay::new(FIRST_RETRY, MAX_RETRY),
            failed: None,
        }
    }

    pub(super) fn handle_sound(&mut self, now: Instant) {
        self.wanted = Some(Power::On);
        self.off_at = self.off_at.max(now + self.idle);
        self.repeat_if_older(REPEAT_EVERY, now);
    }

    pub(super) fn handle_scheduled(&mut self, at: Instant, now: Instant) {
        if at <= now + WAKE_AHEAD {
            self.handle_sound(now);
            self.repeat_if_older(LOOK_AHEAD, at);
        }
        if at <= now + LOOK_AHEAD {
            self.off_at = self.off_at.max(at);
        }
    }

    /// Takes the result of the call in progress.
    pub(super) fn handle_result(&mut self, has_succeeded: bool, now: Instant) {
        let Some((power, progress)) = &mut self.last_call else {
            return;
        };
        // Switching off proves nothing about the next bell, so a failure to switch on stays until that has worked.
        if *power == Power::On || self.failed != Some(Power::On) {
            self.failed = (!has_succeeded).then_some(*power);
        }
        *progress = if has_succeeded {
            Progress::Succeeded { at: now }
        } else {
            let retry_at = now + self.retry.advance();
            Progress::Failed { retry_at }
        };
    }

    /// The call to start now.
    pub(super) fn poll_output(&mut self, now: Instant) -> Option<Power> {
        if now >= self.off_at {
            self.wanted = Some(Power::Off);
        }
        let wanted = self.wanted?;
        match self.last_call {
            Some((_, Progress::Running)) => return None,
            Some((power, Progress::Succeeded { .. })) if power == wanted => return None,
            Some((power, Progress::Failed { retry_at })) if power == wanted => {
                if now < retry_at {
                    return None;
                }
            }
            _ => self.retry.reset(),
        }
        self.last_call = Some((wanted, Progress::Running));
        Some(wanted)
    }

    /// The call in progress.
    pub(super) fn running(&self) -> Option<Power> {
        let (power, progress) = self.last_call?;
        (progress == Progress::Running).then_some(power)
    }

    pub(super) fn is_on(&self) -> bool {
        matches!(
            self.last_call,
            Some((Power::On, Progress::Succeeded { .. }))
        )
    }

    pub(super) fn is_off(&self) -> bool {
        matches!(
            self.last_call,
            Some((Power::Off, Progress::Succeeded { .. }))
        )
    }

    /// The state into which the amplifier could not be switched.
    pub(super) fn failed(&self) -> Option<Power> {
        self.failed
    }

    /// Makes `on` due again if its last success lies more than `age` before `time`.
    fn repeat_if_older(&mut self, age: Duration, time: Instant) {
        if matches!(self.last_call, Some((Power::On, Progress::Succeeded { at })) if at + age < time)
        {
            self.last_call = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Power::{Off, On};
    use super::*;

    const IDLE: Duration = Duration::from_secs(100);

    fn at(second: u64) -> Instant {
        Instant::default() + Duration::from_secs(second)
    }

    /// The calls in 500 s, for a room that sounds in the seconds that `sounds` accepts, and has these bells.
    fn calls(sounds: impl Fn(u64) -> bool, bells: &[u64], works: bool) -> Vec<(u64, Power)> {
        let mut control = Control::new(IDLE, at(0));
        let mut calls = Vec::new();
        for second in 0..500 {
            let now = at(second);
            if sounds(second) || bells.contains(&second) {
                control.handle_sound(now);
            }
            if let Some(bell) = bells.iter().find(|bell| **bell > second) {
                control.handle_scheduled(at(*bell), now);
            }
            if let Some(power) = control.poll_output(now) {
                calls.push((second, power));
                control.handle_result(works, now);
            }
        }
        calls
    }

    #[test]
    fn unknown_state_is_switched_off_only_if_the_room_stays_silent() {
        assert_eq!(calls(|_| false, &[], true), [(10, Off)]);
        assert_eq!(calls(|second| second >= 9, &[], true), [(9, On), (310, On)]);
    }

    #[test]
    fn gap_shorter_than_the_idle_time_does_not_switch() {
        let sounds = |second| [0, 100, 201].contains(&second);
        let expected = [(0, On), (200, Off), (201, On), (301, Off)];
        assert_eq!(calls(sounds, &[], true), expected);
    }

    #[test]
    fn bell_switches_on_ahead_of_its_time() {
        let expected = [(10, Off), (170, On), (300, Off)];
        assert_eq!(calls(|_| false, &[200], true), expected);
    }

    #[test]
    fn amplifier_stays_on_for_a_bell_that_is_near() {
        let sounds = |second| second == 0;
        assert_eq!(
            calls(sounds, &[160], true),
            [(0, On), (130, On), (260, Off)]
        );
        let expected = [(0, On), (100, Off), (131, On), (261, Off)];
        assert_eq!(calls(sounds, &[161], true), expected);
    }

    #[test]
    fn switching_on_is_repeated_during_long_music_and_before_a_bell() {
        assert_eq!(calls(|_| true, &[], true), [(0, On), (301, On)]);
        let expected = [(0, On), (70, On), (371, On)];
        assert_eq!(calls(|_| true, &[100], true), expected);
    }

    #[test]
    fn failed_call_is_repeated_with_back_off_and_a_new_state_does_not_wait() {
        let calls = calls(|second| second == 75, &[], false);
        let off = [10, 12, 16, 24, 40, 70].map(|second| (second, Off));
        assert_eq!(calls[..6], off);
        assert_eq!(calls[6..9], [(75, On), (77, On), (81, On)]);
    }

    #[test]
    fn calls_do_not_overlap_and_only_the_latest_state_follows() {
        let mut control = Control::new(IDLE, at(0));
        assert_eq!(control.poll_output(at(10)), Some(Off));
        control.handle_sound(at(11));
        assert_eq!(control.poll_output(at(11)), None);
        control.handle_result(true, at(12));
        assert_eq!(control.poll_output(at(12)), Some(On));
        assert_eq!(control.poll_output(at(200)), None);
        control.handle_sound(at(201));
        control.handle_result(true, at(202));
        assert_eq!(control.poll_output(at(202)), None);
    }

    #[test]
    fn failure_to_switch_on_stays_until_switching_on_works() {
        let mut control = Control::new(IDLE, at(0));
        let steps = [
            (10, Off, false, Some(Off)),
            (20, On, false, Some(On)),
            (200, Off, true, Some(On)),
            (300, On, true, None),
        ];
        for (second, power, works, failed) in steps {
            if power == On {
                control.handle_sound(at(second));
            }
            assert_eq!(control.poll_output(at(second)), Some(power));
            control.handle_result(works, at(second));
            assert_eq!(control.failed(), failed, "at {second} s");
        }
    }
}
