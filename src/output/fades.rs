//! The gradual changes of a room's sound: the timetable's ramps, and falling asleep.
//!
//! They lie on top of the room's volume, which is stored at its new value at once. What silences or raises the music has a gain of its own,
//! so that it leaves bells and announcements to this room alone.

use std::time::Duration;

use lanradio_timetable::states::{FADE, Ramp};
use lanradio_wire::time::Instant;

/// How often the levels are renewed during a ramp. The output takes as long for each step, so the steps join up.
const STEP: Duration = Duration::from_millis(50);

/// What the fades ask of the output at one moment.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Levels {
    /// The volume in place of the room's own, in per cent.
    pub(crate) percent: Option<u16>,
    /// The gain of the music, before clips are mixed into it.
    pub(crate) music: f32,
}

impl Levels {
    /// The levels without any fade.
    pub(crate) const PLAIN: Levels = Levels {
        percent: None,
        music: 1.0,
    };
}

/// The fades of one room.
#[derive(Debug, Default)]
pub(crate) struct Fades {
    /// The room's own volume.
    percent: u16,
    /// The way to that volume.
    volume: Option<Slope>,
    /// The timetable's fade of the music.
    music: Option<Slope>,
    /// The fade of the music that played before a fade-in began. The louder of the two counts.
    earlier_music: Option<Slope>,
    /// The fade of the music while the room is asleep.
    sleep: Option<Slope>,
}

/// A level that moves from one value to another, and stays there.
#[derive(Clone, Copy, Debug)]
struct Slope {
    from: f32,
    to: f32,
    length: Duration,
    end: Instant,
}

impl Fades {
    /// Follows the room's volume. Unless a rule has announced the change, a person has made it, and must hear the result at once.
    pub(crate) fn handle_volume(&mut self, percent: u16) {
        if std::mem::replace(&mut self.percent, percent) != percent {
            self.volume = None;
            self.music.take_if(|slope| slope.to > 0.0);
        }
    }

    /// Announces a rule's volume. Without a ramp, it applies at once.
    pub(crate) fn handle_rule(&mut self, percent: u16, ramp: Option<Ramp>, now: Instant) {
        let from = self
            .volume
            .map_or(self.percent.into(), |slope| slope.at(now));
        self.volume = ramp.map(|ramp| Slope::new(from, percent.into(), ramp, now));
        self.percent = percent;
    }

    /// Silences the music until the next [`Fades::fade_in`].
    pub(crate) fn fade_out(&mut self, now: Instant) {
        self.music = Some(Slope::down(self.music_gain(now), FADE, now));
    }

    /// Raises the music from silence. If the room `is_audible`, what it plays now fades out meanwhile.
    pub(crate) fn fade_in(&mut self, ramp: Ramp, is_audible: bool, now: Instant) {
        self.earlier_music = is_audible.then(|| Slope::down(self.music_gain(now), FADE, now));
        self.music = Some(Slope::new(0.0, 1.0, ramp, now));
    }

    /// Silences the music within `fade`, unless the room is asleep already. `None` wakes the room at once.
    pub(crate) fn set_asleep(&mut self, fade: Option<Duration>, now: Instant) {
        self.sleep = fade.map(|length| self.sleep.unwrap_or(Slope::down(1.0, length, now)));
    }

    /// Whether the room is asleep, and has faded out.
    pub(crate) fn is_asleep(&self, now: Instant) -> bool {
        self.sleep.is_some_and(|slope| now >= slope.end)
    }

    /// The levels at `now`. While the room `has_clip`, a rising volume is at its end already, and only the music stays behind.
    pub(crate) fn levels(&self, has_clip: bool, now: Instant) -> Levels {
        let music = self.music_gain(now) * gain(self.sleep, now);
        match self.volume.filter(|slope| now < slope.end) {
            Some(slope) if has_clip && slope.from < slope.to => Levels {
                percent: None,
                music: music * slope.at(now) / slope.to,
            },
            slope => Levels {
                percent: slope.map(|slope| slope.at(now).round() as u16),
                music,
            },
        }
    }

    /// When the levels change next, after they were taken at `now`.
    pub(crate) fn next_change(&self, now: Instant) -> Option<Instant> {
        let mut slopes = [self.volume, self.music, self.earlier_music, self.sleep]
            .into_iter()
            .flatten();
        slopes.any(|slope| now < slope.end).then_some(now + STEP)
    }

    fn music_gain(&self, now: Instant) -> f32 {
        let earlier = self.earlier_music.map_or(0.0, |slope| slope.at(now));
        gain(self.music, now).max(earlier)
    }
}

impl Slope {
    fn new(from: f32, to: f32, ramp: Ramp, now: Instant) -> Slope {
        let length = ramp.length;
        let end = now + ramp.delay + length.saturating_sub(ramp.elapsed);
        Slope {
            from,
            to,
            length,
            end,
        }
    }

    fn down(from: f32, length: Duration, now: Instant) -> Slope {
        Slope::new(
            from,
            0.0,
            Ramp {
                length,
                ..Ramp::SHORT
            },
            now,
        )
    }

    /// The square root of the level moves evenly. That is close to how loudness is heard and, unlike decibels, reaches silence.
    fn at(self, now: Instant) -> f32 {
        if now >= self.end {
            return self.to;
        }
        let left = self.end.since(now).div_duration_f32(self.length).min(1.0);
        (self.from.sqrt() * left + self.to.sqrt() * (1.0 - left)).powi(2)
    }
}

fn gain(slope: Option<Slope>, now: Instant) -> f32 {
    slope.map_or(1.0, |slope| slope.at(now))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: u64) -> Instant {
        Instant::default() + Duration::from_secs(seconds)
    }

    fn changing(from: u16, to: u16) -> Fades {
        let mut fades = Fades::default();
        fades.handle_volume(from);
        fades.handle_rule(to, Some(Ramp::SHORT), at(0));
        fades.handle_volume(to);
        fades
    }

    #[test]
    fn volume_of_a_rule_arrives_gradually_and_that_of_a_person_at_once() {
        let mut fades = changing(100, 16);
        let percents = [0, 2, 4].map(|seconds| fades.levels(false, at(seconds)).percent);
        assert_eq!(percents, [Some(100), Some(49), None]);
        assert!(fades.next_change(at(3)).is_some() && fades.next_change(at(4)).is_none());
        fades.fade_in(Ramp::SHORT, false, at(0));
        fades.handle_volume(70);
        assert_eq!(fades.levels(false, at(1)), Levels::PLAIN);
    }

    #[test]
    fn ramp_never_makes_a_bell_quieter() {
        let rising = changing(0, 64).levels(true, at(2));
        assert_eq!((rising.percent, rising.music), (None, 0.25));
        assert_eq!(changing(64, 0).levels(true, at(2)).percent, Some(16));
    }

    #[test]
    fn room_that_starts_late_joins_a_ramp_at_its_level() {
        let mut fades = Fades::default();
        let [length, elapsed] = [120, 60].map(Duration::from_secs);
        fades.fade_in(
            Ramp {
                length,
                elapsed,
                ..Ramp::SHORT
            },
            false,
            at(0),
        );
        assert_eq!(fades.levels(false, at(0)).music, 0.25);
        assert_eq!(fades.levels(false, at(60)), Levels::PLAIN);
    }
}
