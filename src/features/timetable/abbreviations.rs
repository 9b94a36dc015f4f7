//! Abbreviations of time zones, and the zones that people mean by them.
//!
//! The time zone database has a few of them as zones that never change to summer time, such as `EST`. A school in New York that chooses
//! one has every bell an hour late from March to November.

use crate::reporting::monitor::problem::{Code, Condition};
use lanradio_core::wording::Wording;

/// The likely zone, and the abbreviations that stand for it.
const ZONES: [(&str, &[&str]); 14] = [
    ("America/New_York", &["EST", "EDT", "ET"]),
    ("America/Chicago", &["CST", "CDT", "CT"]),
    ("America/Denver", &["MST", "MDT", "MT"]),
    ("America/Los_Angeles", &["PST", "PDT", "PT"]),
    ("America/Anchorage", &["AKST", "AKDT"]),
    ("America/Halifax", &["AST", "ADT"]),
    ("Europe/London", &["GMT", "Etc/GMT", "Greenwich", "BST"]),
    ("Europe/Lisbon", &["WEST"]),
    ("Europe/Berlin", &["CEST", "MEZ", "MESZ"]),
    ("Europe/Athens", &["EEST"]),
    ("Asia/Kolkata", &["IST"]),
    ("Asia/Tokyo", &["JST"]),
    ("Australia/Sydney", &["AEST", "AEDT"]),
    ("Pacific/Auckland", &["NZST", "NZDT"]),
];

/// The zone that `name` probably stands for, if it is a common abbreviation.
pub(crate) fn likely_zone(name: &str) -> Option<&'static str> {
    let is_name = |abbreviation: &&str| abbreviation.eq_ignore_ascii_case(name.trim());
    let found = ZONES.iter().find(|(_, names)| names.iter().any(is_name));
    found.map(|(zone, _)| *zone)
}

/// The condition of a site whose zone has this name, if that is an abbreviation.
pub(crate) fn condition(name: &str) -> Option<Condition> {
    let likely = likely_zone(name)?;
    Some(Condition::new(
        Code::ClockWrong,
        format!(
            "the time zone {name} has no summer time, so if your clocks change, the timetable is an hour late in summer"
        ),
        Wording::with_command(
            "name the zone by a city",
            format!(", probably with lanradio schedule zone {likely}"),
        ),
    ))
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;
    use jiff::tz::TimeZoneDatabase;

    use super::*;

    #[test]
    fn likely_zones_exist_and_abbreviations_that_are_zones_have_no_summer_time() {
        let database = TimeZoneDatabase::bundled();
        let now: Timestamp = "2027-01-01T00:00Z".parse().unwrap();
        for (likely, names) in ZONES {
            assert!(database.get(likely).is_ok() && condition(likely).is_none());
            for zone in names.iter().filter_map(|name| database.get(name).ok()) {
                assert!(zone.following(now).next().is_none(), "{zone:?}");
            }
        }
        assert!(
            condition("est")
                .unwrap()
                .warning()
                .contains("America/New_York")
        );
        assert_eq!([condition("UTC"), condition("CET")], [None, None]);
    }
}
