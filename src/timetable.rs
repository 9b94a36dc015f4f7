//! The timetable's files and sounds. `lanradio_timetable` has its rules, and `node::driver::timetable` runs them.

pub(crate) mod bell_file;
pub(crate) mod clock_words;
pub(crate) mod sounds;

use jiff::tz::TimeZone;

/// The time zone with this IANA name.
pub(crate) fn find_zone(name: &str) -> Option<TimeZone> {
    TimeZone::get(name).ok()
}
