//! Holidays from an iCalendar file (RFC 5545).

use jiff::civil::Date;

use crate::calendar::{DayType, SpecialDay};
use crate::refusal::Refusal;

/// The days in a calendar file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Holidays {
    /// The all-day events.
    pub days: Vec<SpecialDay>,
    /// Sentences about the events that were left out.
    pub warnings: Vec<String>,
}

/// Reads the all-day events that end on or after `today`, and gives them this type.
///
/// # Errors
/// If the file is invalid; the message has the line number.
pub fn read(_file: &[u8], _day_type: &DayType, _today: Option<Date>) -> Result<Holidays, Refusal> {
    todo!()
}
