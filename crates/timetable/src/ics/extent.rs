//! The start and the end of an event, and the whole days between them.

use jiff::civil::{Date, DateTime, Time, time};
use jiff::{SignedDuration, ToSpan};

use super::Place;

/// Some programs begin a whole day at this time.
const FIRST_MINUTE: Time = time(0, 1, 0, 0);
/// Some programs end a whole day at this time.
const LAST_MINUTE: Time = time(23, 59, 0, 0);
/// No day is this short, even when the clocks go forward.
const LESS_THAN_A_DAY: SignedDuration = SignedDuration::from_hours(22);
const DAY_S: i64 = 24 * 60 * 60;

/// When an event first takes place.
#[derive(Debug)]
pub(super) enum Extent {
    /// An all-day event: its first day, and the number of days after that one. It has these dates in every zone.
    Days(Date, i32),
    /// An event with a start and an end.
    Times(Moment, Moment),
}

/// A time as the file states it.
#[derive(Clone, Debug)]
pub(super) struct Moment {
    pub(super) time: DateTime,
    /// The name of its zone. A time without one, or with an unknown one, is taken as the site's.
    pub(super) zone: Option<String>,
}

/// The whole days of one repetition.
pub(super) struct Covered {
    pub(super) first: Date,
    pub(super) last: Date,
    /// Whether it also covers a part of the day before or after.
    pub(super) has_partial_days: bool,
}

impl Extent {
    /// The extent from `start` up to but not including `end`. With `is_date`, or from midnight to midnight, the event lasts all day.
    pub(super) fn new(start: Moment, end: Moment, is_date: bool) -> Extent {
        let length = end.time.duration_since(start.time);
        let is_whole = length > LESS_THAN_A_DAY && begins_day(start.time) && ends_day(end.time);
        if is_date || is_whole {
            // Many programs give a single day the same start and end.
            let further_days = (length.as_secs() - 1).max(0) / DAY_S;
            Extent::Days(start.time.date(), further_days as i32)
        } else {
            Extent::Times(start, end)
        }
    }

    /// The date on which it begins, as the file states it. Repetitions count from there.
    pub(super) fn first(&self) -> Date {
        match self {
            Extent::Days(first, _) => *first,
            Extent::Times(start, _) => start.time.date(),
        }
    }

    /// The number of days after the first one that it reaches into.
    pub(super) fn further_days(&self) -> i32 {
        match self {
            Extent::Days(_, further_days) => *further_days,
            Extent::Times(start, end) => {
                let length = end.time.date().duration_since(start.time.date());
                (length.as_secs() / DAY_S).max(0) as i32
            }
        }
    }

    /// False if it is too short to cover a whole day.
    pub(super) fn may_cover_a_day(&self) -> bool {
        match self {
            Extent::Days(..) => true,
            Extent::Times(start, end) => end.time.duration_since(start.time) > LESS_THAN_A_DAY,
        }
    }

    /// The whole days of the repetition that begins on `date`, if it has any.
    pub(super) fn covered(&self, date: Date, place: &Place) -> Option<Covered> {
        let last = date.saturating_add(self.further_days().days());
        let (start, end) = match self {
            Extent::Days(..) => {
                return Some(Covered {
                    first: date,
                    last,
                    has_partial_days: false,
                });
            }
            Extent::Times(..) if !self.may_cover_a_day() => return None,
            Extent::Times(start, end) => (start.at_site(date, place), end.at_site(last, place)),
        };
        let first = if begins_day(start) {
            start.date()
        } else {
            start.date().tomorrow().ok()?
        };
        let last = if end.time() >= LAST_MINUTE {
            end.date()
        } else {
            end.date().yesterday().ok()?
        };
        (first <= last).then_some(Covered {
            first,
            last,
            has_partial_days: !begins_day(start) || !ends_day(end),
        })
    }
}

impl Moment {
    /// What the site's clocks show at this time of day on `date`.
    fn at_site(&self, date: Date, place: &Place) -> DateTime {
        let stated = date.to_datetime(self.time.time());
        let zone = self.zone.as_deref().and_then(place.find_zone);
        let instant = zone.and_then(|zone| zone.to_timestamp(stated).ok());
        instant.map_or(stated, |instant| place.zone.to_datetime(instant))
    }
}

fn begins_day(start: DateTime) -> bool {
    start.time() <= FIRST_MINUTE
}

fn ends_day(end: DateTime) -> bool {
    end.time() == Time::MIN || end.time() >= LAST_MINUTE
}
