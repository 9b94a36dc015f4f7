//! Recurrence rules for whole days (RFC 5545, section 3.3.10).
//!
//! A rule is a filter, which is applied to every day of every period. That is slower than computing the dates, but much simpler, and a
//! budget bounds the work.

use jiff::ToSpan;
use jiff::civil::{Date, Weekday};

use super::events::date_time;

/// The maximum number of days examined for one file: enough for 1,000 endless yearly events.
const MAX_EXAMINED_DAYS: usize = 2_000_000;
/// The maximum number of values in one part of a rule.
const MAX_VALUES: usize = 62;
const WEEKDAYS: [&str; 7] = ["MO", "TU", "WE", "TH", "FR", "SA", "SU"];

/// A supported `RRULE`, with the first day of its event.
#[derive(Debug)]
pub(super) struct Recurrence {
    first: Date,
    frequency: Frequency,
    interval: u16,
    count: Option<usize>,
    until: Date,
    months: Vec<i16>,
    /// Negative numbers count from the end, as they do in `weekdays` and `positions`.
    month_days: Vec<i16>,
    /// Weekdays, each with its ordinal within the month or year, or 0 for every one.
    weekdays: Vec<(i16, Weekday)>,
    positions: Vec<i16>,
    week_start: Weekday,
}

/// The first days of an event's repetitions.
#[derive(Debug, Default)]
pub(super) struct Repeated {
    pub(super) dates: Vec<Date>,
    /// Whether the rule continues beyond the horizon.
    pub(super) continues: bool,
}

/// The number of days examined so far.
#[derive(Debug, Default)]
pub(super) struct Budget(usize);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Frequency {
    Daily,
    Weekly,
    Monthly,
    Yearly,
}

impl Recurrence {
    /// Reads a rule in upper case. Returns `None` if it is invalid or not supported.
    pub(super) fn parse(text: &str, first: Date) -> Option<Recurrence> {
        let parts = text.split(';').filter(|part| !part.is_empty());
        let parts: Vec<(&str, &str)> = parts
            .map(|part| part.split_once('='))
            .collect::<Option<_>>()?;
        let frequency = match parts.iter().find(|(name, _)| *name == "FREQ")?.1 {
            "DAILY" => Frequency::Daily,
            "WEEKLY" => Frequency::Weekly,
            "MONTHLY" => Frequency::Monthly,
            "YEARLY" => Frequency::Yearly,
            _ => return None,
        };
        let mut rule = Recurrence {
            first,
            frequency,
            interval: 1,
            count: None,
            until: Date::MAX,
            months: Vec::new(),
            month_days: Vec::new(),
            weekdays: Vec::new(),
            positions: Vec::new(),
            week_start: Weekday::Monday,
        };
        let number = |text: &str| text.parse().ok();
        for (name, value) in parts {
            match name {
                "FREQ" => {}
                "INTERVAL" => {
                    rule.interval = value.parse().ok().filter(|interval| *interval > 0)?
                }
                "COUNT" => rule.count = Some(value.parse().ok()?),
                "UNTIL" => rule.until = date_time(value)?.date(),
                "BYMONTH" => rule.months = list(value, number)?,
                "BYMONTHDAY" => rule.month_days = list(value, number)?,
                "BYSETPOS" => rule.positions = list(value, number)?,
                "BYDAY" => rule.weekdays = list(value, numbered_weekday)?,
                "WKST" => rule.week_start = numbered_weekday(value)?.1,
                _ => return None,
            }
        }
        rule.fill_in_from_first_day();
        Some(rule)
    }

    /// The dates from `earliest` up to `horizon`, or `None` if the budget runs out.
    pub(super) fn dates(
        &self,
        earliest: Date,
        horizon: Date,
        budget: &mut Budget,
    ) -> Option<Repeated> {
        let mut repeated = Repeated::default();
        let mut count = 1;
        let mut periods = (0..).map_while(|index| self.period(index));
        repeated.continues = loop {
            let Some((start, end)) = periods.next().filter(|(start, _)| *start <= self.until)
            else {
                break false;
            };
            if self.count.is_some_and(|max| count >= max) {
                break false;
            }
            if start > horizon {
                break true;
            }
            // Past periods matter only if they have to be counted.
            let days = start.series(1.day()).take_while(|day| *day < end);
            let days: Vec<Date> = days
                .take_while(|_| end > earliest || self.count.is_some())
                .collect();
            budget.0 += days.len().max(1);
            if budget.0 > MAX_EXAMINED_DAYS {
                return None;
            }
            for day in self
                .select(days)
                .into_iter()
                .filter(|day| *day > self.first && *day <= self.until)
            {
                if self.count.is_some_and(|max| count >= max) {
                    break;
                }
                if day > horizon {
                    repeated.continues = true;
                    return Some(repeated);
                }
                count += 1;
                repeated.dates.extend((day >= earliest).then_some(day));
            }
        };
        Some(repeated)
    }

    /// Takes whatever the rule leaves unspecified from the event's first day.
    fn fill_in_from_first_day(&mut self) {
        if !self.month_days.is_empty() || !self.weekdays.is_empty() {
            return;
        }
        match self.frequency {
            Frequency::Daily => {}
            Frequency::Weekly => self.weekdays.push((0, self.first.weekday())),
            Frequency::Monthly | Frequency::Yearly => self.month_days.push(self.first.day().into()),
        }
        if self.frequency == Frequency::Yearly && self.months.is_empty() {
            self.months.push(self.first.month().into());
        }
    }

    /// The first day of a period in which the event repeats, and the day after its last.
    fn period(&self, index: i64) -> Option<(Date, Date)> {
        let into_week = self.first.weekday().since(self.week_start);
        let (origin, length) = match self.frequency {
            Frequency::Daily => (self.first, 1.day()),
            Frequency::Weekly => (self.first.checked_sub(into_week.days()).ok()?, 1.week()),
            Frequency::Monthly => (self.first.first_of_month(), 1.month()),
            Frequency::Yearly => (self.first.first_of_year(), 1.year()),
        };
        let offset = length.checked_mul(index * i64::from(self.interval)).ok()?;
        let start = origin.checked_add(offset).ok()?;
        Some((start, start.checked_add(length).ok()?))
    }

    /// The days of one period on which the event starts.
    fn select(&self, mut days: Vec<Date>) -> Vec<Date> {
        days.retain(|day| self.matches(*day));
        let total = days.len() as i16;
        let is_chosen =
            |number| allows(&self.positions, |wanted| is_nth(*wanted, number, total, 1));
        days.into_iter()
            .zip(1..)
            .filter_map(|(day, number)| is_chosen(number).then_some(day))
            .collect()
    }

    fn matches(&self, day: Date) -> bool {
        let in_month = (i16::from(day.day()), i16::from(day.days_in_month()));
        let (number, total) = if self.frequency == Frequency::Yearly && self.months.is_empty() {
            (day.day_of_year(), day.days_in_year())
        } else {
            in_month
        };
        allows(&self.months, |month| *month == i16::from(day.month()))
            && allows(&self.month_days, |wanted| {
                is_nth(*wanted, in_month.0, in_month.1, 1)
            })
            && allows(&self.weekdays, |(wanted, weekday)| {
                *weekday == day.weekday() && (*wanted == 0 || is_nth(*wanted, number, total, 7))
            })
    }
}

/// True if any value passes `test`, or if there are none: an empty part of a rule allows everything.
fn allows<T>(values: &[T], test: impl Fn(&T) -> bool) -> bool {
    values.is_empty() || values.iter().any(test)
}

/// Whether item `number` of `total` lies in the `wanted` group of `size` items, counted from the start or, if negative, from the end.
fn is_nth(wanted: i16, number: i16, total: i16, size: i16) -> bool {
    wanted == (number - 1) / size + 1 || wanted == -((total - number) / size + 1)
}

fn list<T>(text: &str, item: impl Fn(&str) -> Option<T>) -> Option<Vec<T>> {
    let items: Vec<T> = text.split(',').map(item).collect::<Option<_>>()?;
    (items.len() <= MAX_VALUES).then_some(items)
}

/// Reads `MO`, `2MO` or `-1MO`.
fn numbered_weekday(text: &str) -> Option<(i16, Weekday)> {
    let (number, name) = text.split_at_checked(text.len().checked_sub(2)?)?;
    let offset = WEEKDAYS.iter().position(|known| *known == name)?;
    let number = if number.is_empty() {
        0
    } else {
        number.parse().ok()?
    };
    Some((number, Weekday::from_monday_zero_offset(offset as i8).ok()?))
}
