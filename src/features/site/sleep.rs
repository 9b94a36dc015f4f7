//! The countdown of this node's sleep timer, and the music that wakes the rooms of its station.
//!
//! A sleeping room stays on its station, and can take over there. Only its music is silenced. It never concludes from what it hears that
//! music has been started: the node that carries out the start wakes it, so neither an outage nor a refused request can.

use std::time::Duration;

use lanradio_core::site::{Occasion, Site, Sleep};
use lanradio_core::station::planner::Start;
use lanradio_wire::time::Instant;

/// How long the room takes to fade out once its timer has ended. After a shorter timer, it takes as long as that.
const FADE_OUT: Duration = Duration::from_secs(30);
/// A pause that ends within this time was made for the rooms that are awake, if there are any.
const SHORT_PAUSE: Duration = Duration::from_mins(60);

/// The state of the timer.
#[derive(Default)]
pub(crate) struct SleepTimer {
    countdown: Option<Countdown>,
    /// The length of the fade once the room is asleep. It is zero unless this process has counted the timer down.
    fade: Duration,
}

struct Countdown {
    /// Identifies the edit that has set the timer.
    edit: u64,
    end: Instant,
}

/// This node's part in waking the rooms of its station.
#[derive(Default)]
pub(crate) struct Waker {
    /// Since when a user has paused the station.
    paused_since: Option<Instant>,
    /// A start that may concern rooms of which this node has yet to hear.
    pending: Option<Start>,
}

impl SleepTimer {
    /// Counts down. Returns the length of the fade if the room is asleep.
    pub(crate) fn advance(&mut self, site: &mut Site, now: Instant) -> Option<Duration> {
        let is_fading = |known: &Countdown| now < known.end + self.fade;
        match site.sleep() {
            (Sleep::After(recorded), edit) => self.count_down(recorded, edit, site, now),
            (Sleep::Fading, _) if self.countdown.as_ref().is_some_and(is_fading) => {}
            (Sleep::Fading, _) => site.amend_sleep(Sleep::Asleep),
            (Sleep::Asleep, _) => self.countdown = None,
            (Sleep::Awake, _) => self.fade = Duration::ZERO,
        }
        site.sleep().0.is_asleep().then_some(self.fade)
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
            countdown.end = now;
            site.amend_sleep(Sleep::Fading);
        } else if whole_minutes < recorded {
            site.amend_sleep(Sleep::After(whole_minutes));
        }
    }
}

impl Waker {
    /// Wakes the rooms for which `start` is meant. Music that is chosen while another room plays the station is meant for that one.
    pub(crate) fn advance(
        &mut self,
        start: Option<Start>,
        is_paused_by_user: bool,
        site: &mut Site,
        now: Instant,
    ) {
        let was_long_paused = self
            .paused_since
            .is_some_and(|since| now >= since + SHORT_PAUSE);
        self.paused_since = is_paused_by_user.then(|| self.paused_since.unwrap_or(now));
        let start = start.map(|start| if was_long_paused { Start::First } else { start });
        self.pending = self.pending.max(start);
        let Some(start) = self.pending else { return };
        let is_settled = site.is_settled(now);
        if let Some(station) = site.presence().station.clone()
            && (start == Start::First || is_settled && !site.has_awake_room(&station))
        {
            site.end_overrides(Occasion::Started(&station));
        }
        self.pending.take_if(|_| is_settled);
    }
}

/// Wakes this node's room if it is asleep.
pub(crate) fn wake(site: &mut Site) {
    if site.sleep().0.is_asleep() {
        site.amend_sleep(Sleep::Awake);
    }
}
