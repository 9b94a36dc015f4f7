//! Detection of an unreported jump in a device's position, as opposed to noisy timestamps.

use super::{DeviceClock, OVERSHOOTS, RECENT, earliest, median};

/// The device has jumped if its timestamps are off by more than `MOVED_US`, and its callback times by the same amount to within `SAME_US`.
/// That test starts after `ASKS_AFTER` windows, because the first callbacks may all have been late.
const ASKS_AFTER: u32 = 7;
pub(super) const MOVED_US: f64 = 5_000.0;
const SAME_US: f64 = 1_500.0;
/// It has also jumped if its timestamps are off by more than `STAYS_US` for `STAYS_S`, and the offset stays within the fraction `SAME` of
/// its first value. A disturbance would decay instead. `STAYS_S` is less than half the span that determines the position, so that the line
/// does not settle between the two positions.
const STAYS_S: f64 = 14.0;
const LOOK_EVERY_S: f64 = 2.0;
const STAYS_US: f64 = 250.0;
const SAME: f64 = 0.2;

/// A run of timestamps on one side of the line.
#[derive(Clone, Copy, Debug)]
pub(super) struct Elsewhere {
    /// Later or earlier: 1 or −1.
    side: f64,
    since_s: f64,
    /// When to check again whether the offset is the same.
    look_s: f64,
    /// The offset at the first check.
    first_us: Option<f64>,
}

impl DeviceClock {
    /// The size of the jump, if the device has jumped.
    pub(super) fn moved(&mut self, at_s: f64, off_us: f64, period_us: f64) -> Option<f64> {
        let asks_after = if self.was_early {
            OVERSHOOTS
        } else {
            ASKS_AFTER
        };
        if self.seen >= asks_after && self.recent.len() == RECENT && off_us.abs() > MOVED_US {
            let told_us = self.told_off_us();
            // Callback times do not show whole periods.
            let rest_us = told_us - (told_us / period_us.max(1.0)).round() * period_us;
            let called_us = earliest(self.recent.iter().map(|(_, called_us)| *called_us));
            let with_callbacks = [0.0, period_us]
                .map(|period_us| (called_us - period_us - rest_us).abs() < SAME_US)
                .contains(&true);
            if told_us.abs() > MOVED_US && with_callbacks {
                return Some(told_us);
            }
        }
        self.stays(at_s, off_us)
    }

    /// The median distance of the latest timestamps from the line.
    fn told_off_us(&self) -> f64 {
        median(self.recent.iter().map(|(off_us, _)| *off_us))
    }

    /// The offset of the timestamps, if it has been steady for long enough to be real.
    fn stays(&mut self, at_s: f64, off_us: f64) -> Option<f64> {
        if off_us.abs() < STAYS_US {
            self.elsewhere = None;
            return None;
        }
        let same_side = |before: &Elsewhere| before.side == off_us.signum();
        let Some(mut elsewhere) = self.elsewhere.filter(same_side) else {
            self.elsewhere = Some(Elsewhere {
                side: off_us.signum(),
                since_s: at_s,
                look_s: at_s + LOOK_EVERY_S,
                first_us: None,
            });
            return None;
        };
        if at_s < elsewhere.look_s {
            return None;
        }
        let told_us = self.told_off_us();
        let first_us = *elsewhere.first_us.get_or_insert(told_us);
        elsewhere.look_s = at_s + LOOK_EVERY_S;
        let is_same = (told_us - first_us).abs() <= SAME * told_us.abs();
        self.elsewhere = is_same.then_some(elsewhere);
        (is_same && at_s - elsewhere.since_s >= STAYS_S).then_some(told_us)
    }
}
