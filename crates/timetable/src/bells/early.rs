//! Bells that rang before their time, because the site's time was ahead.
//!
//! Staff often set the time ahead to hear a bell. Such a *trial* is forgotten once the time has been set back, so that the real bell
//! rings. After a small correction, or under any other clock, people have taken the early bell for the real one, and it is not repeated.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use jiff::Timestamp;

use super::entries::{Entries, Kept};
use super::entry::Bell;
use super::view::{is_bell, micros, shifted};
use crate::clock::SiteTime;
use crate::table::Timetable;
use lanradio_wire::time::Instant;

/// A bell that rang under a hand-set time, was a trial if that time then goes back by more than this, at once or in steps.
const TRIAL_AHEAD: Duration = Duration::from_secs(300);
/// A bell that rang at most this long before its time is not worth reporting.
const TOLERANCE: Duration = Duration::from_secs(5);

/// A bell that is still to come by the site's time, and will not ring again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RungEarly {
    /// When it is due.
    pub due: Timestamp,
    /// When it rang, by the site's time as it is now. `None` if that was before the room's process started.
    pub rang: Option<Timestamp>,
    /// How many later bells have rung early too.
    pub later: usize,
}

/// The bells that turn out to have been trials, now that the time has gone back from `before`. The room's process has been running since
/// `started`.
pub(super) fn trials(
    entries: &Entries,
    time: SiteTime,
    before: Timestamp,
    started: Instant,
    now: Instant,
) -> Vec<Bell> {
    let is_far_back = before > shifted(time.at(now), micros(TRIAL_AHEAD));
    let ahead = entries.rung_after(time.at(now));
    let trials =
        ahead.filter(|kept| kept.is_hand_set && is_far_back || is_trial(kept, time, started));
    trials.map(|kept| kept.entry.bell.clone()).collect()
}

/// The next bell of the timetable that has already rung, and was no trial.
pub(super) fn next(
    entries: &Entries,
    table: &Timetable,
    time: SiteTime,
    started: Instant,
    now: Instant,
) -> Option<RungEarly> {
    let mut ahead = Vec::from_iter(entries.rung_after(time.at(now)));
    ahead.retain(|kept| {
        is_early_by(kept, time.at(kept.played.unwrap_or(now)), TOLERANCE)
            && !is_trial(kept, time, started)
    });
    ahead.sort_by_key(|kept| kept.entry.bell.at);
    let at = ahead
        .iter()
        .position(|kept| is_due(&kept.entry.bell, table))?;
    let first = ahead[at];
    Some(RungEarly {
        due: first.entry.bell.at,
        rang: first.played.map(|played| time.at(played)),
        later: ahead.len() - at - 1,
    })
}

/// A bell of an earlier process rang at the latest when this one `started`.
fn is_trial(kept: &Kept, time: SiteTime, started: Instant) -> bool {
    kept.is_hand_set && is_early_by(kept, time.at(kept.played.unwrap_or(started)), TRIAL_AHEAD)
}

fn is_early_by(kept: &Kept, rang: Timestamp, margin: Duration) -> bool {
    kept.entry.bell.at > shifted(rang, micros(margin))
}

/// Whether the timetable still has this bell.
fn is_due(bell: &Bell, table: &Timetable) -> bool {
    let simultaneous = table.between(shifted(bell.at, -1), bell.at, is_bell);
    let mut bells = simultaneous.filter_map(|occurrence| Bell::of(&occurrence));
    bells.any(|other| other.is_same(bell))
}

/// The form in which a beacon carries it: an interval of ISO 8601 in whole seconds, whose start may be open, and the number of later
/// bells.
impl fmt::Display for RungEarly {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.rang {
            Some(rang) => write!(out, "{rang:.0}/{:.0} {}", self.due, self.later),
            None => write!(out, "../{:.0} {}", self.due, self.later),
        }
    }
}

impl FromStr for RungEarly {
    type Err = jiff::Error;

    fn from_str(text: &str) -> Result<RungEarly, jiff::Error> {
        let (interval, later) = text.split_once(' ').unwrap_or((text, ""));
        let (rang, due) = interval.split_once('/').unwrap_or_default();
        Ok(RungEarly {
            due: due.parse()?,
            rang: rang.parse().ok(),
            later: later.parse().unwrap_or(0),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::entry::Outcome::Rang;
    use super::super::rig::{Rig, at};
    use super::*;
    use lanradio_wire::site::time::Source;

    /// A room whose clock was set from 07:00 to just before its bell at 08:00, and has run until `time`.
    fn tried_out(source: Source, time: &str) -> Rig {
        let mut rig = Rig::new(&["08:00"]);
        rig.source = source;
        rig.run_to("07:00:10");
        rig.set_clock(at("07:59:50"));
        rig.run_to(time);
        assert_eq!(rig.heard().len(), 1);
        rig
    }

    #[test]
    fn bell_under_a_hand_set_time_rings_again_once_that_is_set_back() {
        // At the first of these times, the room has not logged the bell yet.
        for time in ["07:59:59.9", "08:00:01", "08:20:00"] {
            let mut rig = tried_out(Source::Staff, time);
            rig.set_clock(shifted(at(time), -micros(Duration::from_secs(3_590))));
            rig.run_to("07:30:00");
            assert_eq!((rig.log(), rig.rung_early()), (vec![], None));
            rig.run_to("09:00:00");
            assert_eq!(rig.heard(), ["08:00:00.000 bell"; 2]);
            assert_eq!(rig.log(), [Rang]);
        }
    }

    #[test]
    fn size_of_the_correction_counts_and_not_the_time_that_is_left() {
        let mut rig = tried_out(Source::Staff, "08:04:00");
        rig.set_clock(at("07:58:00"));
        rig.run_to("09:00:00");
        assert_eq!(rig.heard().len(), 2);
    }

    #[test]
    fn second_trial_rings_if_the_time_has_gone_back_far_enough() {
        let mut rig = tried_out(Source::Staff, "08:00:05");
        rig.set_clock(at("08:10:00"));
        rig.run_to("08:10:01");
        rig.set_clock(at("07:59:50"));
        rig.run_to("09:00:00");
        assert_eq!(rig.heard().len(), 2);
    }

    #[test]
    fn trial_is_forgotten_although_the_room_restarts() {
        for restarts_first in [true, false] {
            let mut rig = tried_out(Source::Staff, "08:00:05");
            if restarts_first {
                rig.crash_until(at("08:00:20"));
            }
            rig.source = Source::Battery;
            rig.set_clock(at("07:01:00"));
            rig.run_to("07:10:00");
            rig.crash_until(at("07:59:00"));
            rig.run_to("09:00:00");
            assert_eq!(rig.heard().len(), 2);
        }
    }

    #[test]
    fn bell_that_will_not_ring_again_is_reported_until_its_time() {
        for (source, set_to, rang) in [
            (Source::Staff, "07:56:00", "07:55:50"),
            (Source::Ntp, "07:00:20", "07:00:10"),
        ] {
            let mut rig = tried_out(source, "08:00:10");
            assert_eq!(rig.rung_early(), None);
            rig.set_clock(at(set_to));
            let early = RungEarly {
                due: at("08:00:00"),
                rang: Some(at(rang)),
                later: 0,
            };
            assert_eq!(rig.rung_early(), Some(early));
            assert_eq!(early.to_string().parse().ok(), Some(early));

            rig.run_to("07:57:00");
            rig.crash_until(at("07:58:00"));
            rig.run_to("07:59:00");
            let early = RungEarly {
                rang: None,
                ..early
            };
            assert_eq!(rig.rung_early(), Some(early));
            assert_eq!(early.to_string().parse().ok(), Some(early));
            rig.run_to("08:00:01");
            assert_eq!((rig.heard().len(), rig.rung_early()), (1, None));
        }
    }

    #[test]
    fn early_bell_whose_rule_is_gone_is_not_reported() {
        let mut rig = tried_out(Source::Ntp, "08:00:10");
        rig.set_clock(at("07:00:20"));
        rig.edit(|table| table.rules[0].when = "08:01".parse().unwrap());
        rig.run_to("07:01:00");
        assert_eq!(rig.rung_early(), None);
    }
}
