//! The sleep timer of this node's room: its countdown, and the music that wakes the room.
//!
//! A sleeping room stays on its station, and can take over there. Only its music is silenced.

use std::time::Duration;

use super::edits::NO_TICKET;
use lanradio_core::site::{Edit, Site, Sleep};
use lanradio_wire::site::Playback;
use lanradio_wire::time::Instant;

/// How long the room takes to fade out once its timer has ended. After a shorter timer, it takes as long as that.
const FADE_OUT: Duration = Duration::from_secs(30);
/// Music that returns within this time after it was lost is a recovery, as after a power cut, and nobody has started it.
const RECOVERS_WITHIN: Duration = Duration::from_mins(5);

/// A pause that ends within this time was made for the rooms that are awake, if there are any.
const SHORT_PAUSE: Duration = Duration::from_mins(60);

/// What the room's station is doing.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Music {
    Playing,
    /// It is paused.
    Paused,
    /// It was stopped, or has played to its end.
    Ended,
    /// It has none, and the room does not know why.
    Missing,
    /// The room is moving to another station.
    Changing,
}

/// The state of the timer.
#[derive(Default)]
pub(crate) struct SleepTimer {
    countdown: Option<Countdown>,
    /// The length of the fade once the room is asleep. It is zero unless this process has counted the timer down.
    fade: Duration,
    /// From when a start of the music wakes the room; `None` while the music plays.
    wakes_from: Option<Instant>,
    has_heard_music: bool,
}

struct Countdown {
    /// Identifies the edit that has set the timer.
    edit: u64,
    end: Instant,
}

impl SleepTimer {
    /// Counts down, and wakes the room if music has started. Returns the length of the fade if the room is asleep.
    pub(crate) fn advance(
        &mut self,
        site: &mut Site,
        music: Music,
        now: Instant,
    ) -> Option<Duration> {
        let has_started = self.follow_music(music, site, now);
        match site.sleep() {
            (Sleep::After(recorded), edit) => self.count_down(recorded, edit, site, now),
            (Sleep::Asleep, _) if has_started => site.amend_sleep(Sleep::Awake),
            (Sleep::Asleep, _) => self.countdown = None,
            (Sleep::Awake, _) => self.fade = Duration::ZERO,
        }
        (site.sleep().0 == Sleep::Asleep).then_some(self.fade)
    }

    fn count_down(&mut self, recorded: Duration, edit: u64, site: &mut Site, now: Instant) {
        self.countdown.take_if(|known| known.edit != edit);
        let countdown = self.countdown.get_or_insert_with(|| {
            self.fade = recorded.min(FADE_OUT);
            let end = now + recorded;
            Countdown { edit, end }
        });
        let left = countdown.end.since(now);
        let whole_minutes = Duration::from_secs((left.as_secs() / 60 + 1) * 60);
        if now >= countdown.end {
            site.amend_sleep(Sleep::Asleep);
        } else if whole_minutes < recorded {
            site.amend_sleep(Sleep::After(whole_minutes));
        }
    }

    /// Returns whether somebody or a rule has just started music on a silent station.
    fn follow_music(&mut self, music: Music, site: &Site, now: Instant) -> bool {
        // A room that has had nothing to play since its timer was set has lost no music.
        let is_idle = self.countdown.is_some() && !self.has_heard_music;
        self.has_heard_music |= music == Music::Playing;
        match music {
            Music::Playing => return self.wakes_from.take().is_some_and(|from| now >= from),
            Music::Changing => self.wakes_from = None,
            Music::Missing if !is_idle => {
                self.wakes_from = self.wakes_from.or(Some(now + RECOVERS_WITHIN))
            }
            Music::Paused if self.wakes_from.is_none() => {
                let is_for_others = has_other_awake_room(site);
                self.wakes_from = Some(if is_for_others {
                    now + SHORT_PAUSE
                } else {
                    now
                });
            }
            Music::Paused => {}
            Music::Missing | Music::Ended => self.wakes_from = Some(now),
        }
        false
    }
}

/// Whether another room on this node's station is not asleep.
fn has_other_awake_room(site: &Site) -> bool {
    let view = site.view();
    let station = site.presence().station.as_deref().unwrap_or_default();
    let awake = view
        .rooms_on(station)
        .filter(|room| room.main().sleep != Sleep::Asleep);
    awake.count() > usize::from(site.sleep().0 != Sleep::Asleep)
}

/// Wakes this node's room if it is asleep.
pub(crate) fn wake(site: &mut Site) {
    if site.sleep().0 == Sleep::Asleep {
        site.amend_sleep(Sleep::Awake);
    }
}

/// Wakes the rooms of this node's station for music that was chosen there, if all of them are asleep. Otherwise it is meant for the others.
pub(crate) fn wake_for_new_music(site: &mut Site, now: Instant) {
    // On a silent station, the rooms notice the start themselves.
    if site.presence().playback != Playback::Playing {
        return;
    }
    let view = site.view();
    let station = site.presence().station.as_deref().unwrap_or_default();
    let rooms = Vec::from_iter(view.rooms_on(station));
    if rooms.iter().all(|room| room.main().sleep == Sleep::Asleep) {
        for room in rooms {
            // This fails only if the site is too busy, and the music plays all the same.
            let _ = site.handle_edit(NO_TICKET, Edit::Sleep(room.id().to_string(), None), now);
        }
    }
}
