//! The alarm, and its timing in one room.
//!
//! The site's document lists each raise of the alarm, with the site time at which its sound began. From that, each room computes the
//! current position in the sound. No particular node has to stay alive, and the time only has to be shared, not correct.
//!
//! A [`Watch`] decides which raise a node sounds.

mod watch;

use std::time::Duration;

use crate::table::Alarm;
pub use crate::table::raises::mark_restored;
use lanradio_wire::ids::FRAME_MICROS;
use lanradio_wire::room::MAX_VOLUME;
use lanradio_wire::time::{ClockMap, Instant};
pub use watch::{Output, Watch};

/// The sound begins this long after the command, so that every room has heard of it and opened its sound device.
pub const LEAD: Duration = Duration::from_secs(1);
/// The silence between two repeats, in frames.
const PAUSE_FRAMES: u64 = 25;

/// The timing of the alarm that one node sounds.
#[derive(Debug, Default)]
pub struct RoomAlarm {
    /// The alarm being sounded, and the last known site clock. Until that is known, a substitute clock treats the alarm as just raised.
    sounded: Option<(Alarm, ClockMap)>,
}

/// What a room plays.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Repeats {
    /// Gives the playback position, which keeps counting across repeats. It is negative before the first one.
    pub clock: ClockMap,
    /// The frames from the beginning of one repeat to that of the next.
    pub period_frames: u64,
}

impl RoomAlarm {
    /// Updates the alarm that the node should sound, and the site's clock. Returns whether [`RoomAlarm::current`] has changed.
    pub fn follow(
        &mut self,
        wanted: Option<&Alarm>,
        site_clock: Option<ClockMap>,
        now: Instant,
    ) -> bool {
        if self.current() == wanted {
            if let Some((_, clock)) = &mut self.sounded {
                *clock = site_clock.unwrap_or(*clock);
            }
            return false;
        }
        self.sounded = wanted.map(|alarm| {
            let own_clock = ClockMap::new(now + LEAD, start_us(alarm) as f64, 0.0);
            (alarm.clone(), site_clock.unwrap_or(own_clock))
        });
        true
    }

    /// The alarm, while this node sounds it.
    pub fn current(&self) -> Option<&Alarm> {
        self.sounded.as_ref().map(|(alarm, _)| alarm)
    }

    /// The timing of a sound of `frames`, in a room that plays `delay_us` later than the others.
    pub fn repeats(&self, frames: u64, delay_us: i64, now: Instant) -> Option<Repeats> {
        let (alarm, clock) = self.sounded.as_ref()?;
        let period_frames = frames + PAUSE_FRAMES;
        let mut position_us = clock.shown_us(now).saturating_sub(start_us(alarm));
        // The site's time has gone back, as after a power cut. Whole periods keep the rooms in step.
        if position_us < -2 * LEAD.as_micros() as i64 {
            let period_us = (period_frames * FRAME_MICROS) as i64;
            let first_us = start_us(alarm) % period_us - period_us;
            position_us = clock.shown_us(now).saturating_sub(first_us);
        }
        let clock = ClockMap::new(now, position_us as f64, clock.skew_ppm());
        Some(Repeats {
            clock: clock.earlier_by(delay_us.saturating_neg()),
            period_frames,
        })
    }
}

/// The alarm's volume in a room, in per cent. `own_limit` is the room's `--max-volume`; the site's limit does not apply.
pub fn volume_in_room(alarm: &Alarm, own_limit: Option<u16>) -> u16 {
    alarm.volume.min(own_limit.unwrap_or(MAX_VOLUME))
}

/// The alarm's start, capped at the year 2255 so that it is exact as a float. Another node may have written any value.
fn start_us(alarm: &Alarm) -> i64 {
    alarm.start_us.min(1 << 53) as i64
}

#[cfg(test)]
mod tests {
    use super::*;

    const START_US: u64 = 1_800_000_000_000_000;
    /// The sound's length. Together with the pause, it repeats every two seconds.
    const FRAMES: u64 = 75;

    fn ms(ms: u64) -> Instant {
        Instant::from_micros(100_000_000 + 1_000 * ms)
    }

    fn siren(start_us: u64) -> Alarm {
        Alarm {
            sound: "siren".into(),
            volume: 80,
            start_us,
        }
    }

    /// A site's clock that shows `shown_us` at `at`.
    fn clock(at: Instant, shown_us: u64) -> Option<ClockMap> {
        Some(ClockMap::new(at, shown_us as f64, 0.0))
    }

    fn position_us(room: &RoomAlarm, now: Instant) -> i64 {
        room.repeats(FRAMES, 0, now).unwrap().clock.shown_us(now)
    }

    #[test]
    fn alarm_starts_at_its_beginning_and_a_late_room_joins_in_step() {
        let (alarm, site) = (siren(START_US), clock(ms(1_000), START_US));
        let (mut first, mut late) = (RoomAlarm::default(), RoomAlarm::default());
        assert!(first.follow(Some(&alarm), site, ms(0)));
        assert_eq!(position_us(&first, ms(0)), -1_000_000);
        assert!(!first.follow(Some(&alarm), site, ms(61_300)));
        // The late room's own clock has another zero.
        assert!(late.follow(Some(&alarm), clock(ms(5), START_US + 60_300_000), ms(5)));
        assert_eq!(position_us(&first, ms(61_300)), position_us(&late, ms(5)));
        let delayed = late.repeats(FRAMES, 40_000, ms(5)).unwrap();
        assert_eq!(delayed.clock.shown_us(ms(45)), 60_300_000);
        assert!(first.follow(None, site, ms(62_000)) && first.current().is_none());
        assert!(!first.follow(None, site, ms(62_000)));
    }

    #[test]
    fn alarm_is_in_step_for_any_site_time_and_start() {
        for (start_us, shown_us) in [(START_US, 5), (0, START_US), (u64::MAX, 0), (7, 1 << 62)] {
            let positions = [0, 1_234].map(|joined| {
                let (mut room, site) = (RoomAlarm::default(), clock(ms(0), shown_us));
                room.follow(Some(&siren(start_us)), site, ms(joined));
                position_us(&room, ms(2_000))
            });
            assert!(positions[0] >= 0 && positions[0] == positions[1]);
        }
    }

    #[test]
    fn alarm_without_a_site_time_uses_the_last_clock_or_the_local_one() {
        let (mut room, alarm) = (RoomAlarm::default(), siren(START_US));
        assert!(room.follow(Some(&alarm), None, ms(0)));
        room.follow(Some(&alarm), None, ms(1_500));
        assert_eq!(position_us(&room, ms(1_500)), 500_000);
        room.follow(Some(&alarm), clock(ms(0), START_US), ms(2_000));
        room.follow(Some(&alarm), None, ms(3_000));
        assert_eq!(position_us(&room, ms(3_000)), 3_000_000);
    }

    #[test]
    fn only_the_rooms_own_limit_applies() {
        let volumes = [None, Some(30), Some(150)].map(|limit| volume_in_room(&siren(0), limit));
        assert_eq!(volumes, [80, 30, 80]);
    }
}
