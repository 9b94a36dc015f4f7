//! Special days: the day type of each date, and the dates without bells.

use jiff::civil::Date;

use crate::when::Weekdays;

/// The name of a kind of day, in lower case: `normal`, `short`, `exam`, `holiday` or one of the user's own. It has `FromStr` and `Display`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DayType(String);

/// The days that a day type is assigned to. It is parsed from and displayed as `wed`, `2027-03-01` or `2027-03-01..2027-03-05`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Days {
    /// These days of every week.
    Weekdays(Weekdays),
    /// From the first date up to and including the second.
    Dates(Date, Date),
}

/// The assignment of a day type.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SpecialDay {
    /// The days that it covers.
    pub days: Days,
    /// Their type.
    pub day_type: DayType,
    /// What people call it, such as "Easter holidays"; may be empty.
    pub label: String,
}

/// The special days of a site.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Calendar {
    /// The assignments, in order.
    pub special: Vec<SpecialDay>,
    /// The dates on which no bell rings.
    pub silent: Vec<Date>,
}

impl Calendar {
    /// The type of a date, and the assignment that decides it. A shorter range beats a longer one, and any date beats a weekday.
    pub fn day(&self, _date: Date) -> (DayType, Option<&SpecialDay>) {
        todo!()
    }
}
