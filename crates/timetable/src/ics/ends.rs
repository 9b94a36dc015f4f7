//! The meaning of a file's end dates.
//!
//! In the standard, an all-day event ends before its `DTEND`. Many programs write the last day there instead, so their single days end
//! where they start. Such a *same-day event* proves nothing by itself: France's official calendar follows the standard, and has one that
//! only marks the start of the summer holidays. So the weekdays of the other ends decide, once for the whole file.

use std::str::FromStr;

use jiff::civil::{Date, Weekday};

use super::events::{Event, MAX_DAYS};
use super::extent::Extent;
use crate::origins::to_label;
use crate::refusal::{Refusal, quoted};

/// Whether the end dates of a file belong to their events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ends {
    /// An end date is the last day.
    Included,
    /// An end date is the day after the last, as the standard says.
    Excluded,
}

/// What the user says about the ends of a file's events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Answers {
    /// The meaning of the end dates, whatever the file suggests.
    pub ends: Option<Ends>,
    /// The last day of the file's last event, which has only a start.
    pub last_day: Option<Date>,
}

/// An event whose last day the user has to settle. Until then, it is read by the standard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Doubt {
    /// Its title, as a valid label.
    pub title: String,
    /// Its end date in the file.
    pub date: Date,
}

/// The events that are not over, and that the file and the [`Answers`] leave in doubt.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Doubts {
    /// The end date may or may not be included.
    pub unclear_ends: Vec<Doubt>,
    /// The date may be only a start.
    pub missing_ends: Vec<Doubt>,
}

impl FromStr for Ends {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<Ends, Refusal> {
        match text {
            "included" => Ok(Ends::Included),
            "excluded" => Ok(Ends::Excluded),
            _ => Err(Refusal::invalid(format!(
                "end dates are either included or excluded, not {}",
                quoted(text)
            ))),
        }
    }
}

/// An all-day event with an end date.
struct Dated<'a> {
    title: &'a str,
    first: Date,
    end: Date,
    repeats: bool,
    extent: &'a mut Extent,
}

/// Gives each event with an end date its last day.
///
/// # Errors
/// If `answers` has a last day that fits no event.
pub(super) fn settle(
    events: &mut [Event],
    answers: Answers,
    today: Date,
) -> Result<Doubts, Refusal> {
    let dated = events.iter_mut().filter_map(Dated::of);
    let (mut ranges, mut same_day): (Vec<_>, Vec<_>) = dated.partition(|one| one.end > one.first);
    let ends = match answers.ends {
        None if same_day.is_empty() => Some(Ends::Excluded),
        None => by_weekdays(&ranges),
        given => given,
    };
    let latest = ranges.iter().chain(&same_day).map(|one| one.first).max();
    same_day.retain(|one| Some(one.first) == latest && !one.repeats);

    let mut doubts = Doubts::default();
    match ends {
        None => doubts.unclear_ends = in_doubt(&ranges, today),
        Some(Ends::Included) => ranges.iter_mut().try_for_each(|one| one.end_on(one.end))?,
        Some(Ends::Excluded) if answers.last_day.is_none() => {
            doubts.missing_ends = in_doubt(&same_day, today);
        }
        Some(Ends::Excluded) => {}
    }
    if let Some(last) = answers.last_day {
        if same_day.is_empty() {
            return Err(Refusal::invalid(
                "the calendar's last event has an end already; leave out the last day",
            ));
        }
        same_day.iter_mut().try_for_each(|one| one.end_on(last))?;
    }
    Ok(doubts)
}

/// The meaning on which the ranges agree. Holidays last until a Friday or a Sunday.
fn by_weekdays(ranges: &[Dated<'_>]) -> Option<Ends> {
    let mut votes = ranges.iter().filter_map(|one| match one.end.weekday() {
        Weekday::Friday | Weekday::Sunday => Some(Ends::Included),
        Weekday::Saturday | Weekday::Monday => Some(Ends::Excluded),
        _ => None,
    });
    let first = votes.next()?;
    votes.all(|vote| vote == first).then_some(first)
}

fn in_doubt(events: &[Dated<'_>], today: Date) -> Vec<Doubt> {
    let current = events.iter().filter(|one| one.repeats || one.end >= today);
    let doubt = |one: &Dated<'_>| Doubt {
        title: to_label(one.title),
        date: one.end,
    };
    current.map(doubt).collect()
}

impl<'a> Dated<'a> {
    fn of(event: &'a mut Event) -> Option<Dated<'a>> {
        let timing = event.timing.as_mut().ok()?;
        let extent = timing.extent.as_mut()?;
        Some(Dated {
            title: &event.summary,
            first: extent.first(),
            end: timing.end_date?,
            repeats: timing.rule.is_some() || !timing.added.is_empty(),
            extent,
        })
    }

    fn end_on(&mut self, last: Date) -> Result<(), Refusal> {
        let further_days = (last.duration_since(self.first).as_hours() / 24) as i32;
        if !(0..=MAX_DAYS).contains(&further_days) {
            return Err(Refusal::invalid(format!(
                "{} begins on {}; give a last day within a year from then",
                quoted(self.title),
                self.first
            )));
        }
        *self.extent = Extent::Days(self.first, further_days);
        Ok(())
    }
}
