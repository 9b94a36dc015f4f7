//! A cached search for the bell around which the site's time must be precise and steady.

use std::ops::Range;
use std::sync::{Arc, Weak};

use jiff::{SignedDuration, Timestamp};

use super::time::PRECISE_AFTER;
use crate::table::Timetable;

/// How far ahead to search for the next bell. If there is none, the search is repeated after half of this.
const HORIZON: SignedDuration = SignedDuration::from_hours(1);

/// The next bell of any room, and the period for which that answer is valid.
#[derive(Debug, Default)]
pub struct NextBell {
    table: Weak<Timetable>,
    valid: Range<Timestamp>,
    at: Option<Timestamp>,
}

impl NextBell {
    /// The next bell. One that has only just been due still counts, because rooms with a delay have yet to ring it.
    pub fn find(&mut self, now: Timestamp, table: &Arc<Timetable>) -> Option<Timestamp> {
        let after = now.saturating_sub(PRECISE_AFTER).unwrap_or(now);
        if self.table.as_ptr() != Arc::as_ptr(table) || !self.valid.contains(&after) {
            let later = |by| after.saturating_add(by).unwrap_or(after);
            let mut bells = table.between(after, later(HORIZON), |rule| rule.sound().is_some());
            self.at = bells.next().map(|bell| bell.at);
            // A follower's time may go back a little with each reply.
            self.valid =
                later(-SignedDuration::from_secs(1))..self.at.unwrap_or(later(HORIZON / 2));
            self.table = Arc::downgrade(table);
        }
        self.at
    }
}

#[cfg(test)]
mod tests {
    use jiff::tz::TimeZone;

    use super::*;
    use crate::{Action, Rule};

    #[test]
    fn bell_counts_until_a_second_after_its_time() {
        let when = "08:00-09:00 every 20m".parse().unwrap();
        let table = Arc::new(Timetable {
            zone: Some(TimeZone::UTC),
            rules: vec![Rule::new(when, Action::Announce("bell".into()))],
            ..Timetable::default()
        });
        let at = |time| format!("2027-03-01T{time}Z").parse().unwrap();
        let mut next = NextBell::default();
        for (now, bell) in [
            ("07:59", "08:00"),
            ("08:00:00.9", "08:00"),
            ("08:00:01", "08:20"),
        ] {
            assert_eq!(next.find(at(now), &table), Some(at(bell)), "{now}");
        }
    }
}
