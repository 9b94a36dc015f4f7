//! The timetable and the alarm: their service, requests, routes and commands. `lanradio_timetable` has the rules.

pub(crate) mod abbreviations;
pub(crate) mod arguments;
pub(crate) mod bell_file;
pub(crate) mod clock_words;
pub(crate) mod commands;
pub(crate) mod imports;
pub(crate) mod problems;
pub mod report;
pub mod request;
pub(crate) mod routes;
pub(crate) mod service;
pub mod situation;
pub(crate) mod sounds;
pub(crate) mod warnings;

use jiff::tz::{TimeZone, TimeZoneDatabase};

/// The time zone with this IANA name. The system's rules come first, because they are updated more often than the program's.
pub(crate) fn find_zone(name: &str) -> Option<TimeZone> {
    find_zone_in(jiff::tz::db(), name)
}

/// Falls back to the bundled database, because browsers report old names such as `Asia/Calcutta`, which Debian 13 has only in an optional
/// package.
fn find_zone_in(system: &TimeZoneDatabase, name: &str) -> Option<TimeZone> {
    let from_bundle = |_| TimeZoneDatabase::bundled().get(name);
    system.get(name).or_else(from_bundle).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_zone_missing_from_the_system_is_found_in_the_bundle() {
        let find = |name| find_zone_in(&TimeZoneDatabase::none(), name);
        let offset = find("Asia/Calcutta")
            .unwrap()
            .to_offset(jiff::Timestamp::UNIX_EPOCH);
        assert_eq!(offset.seconds(), 5 * 3_600 + 30 * 60);
        assert!(find("Asia/Atlantis").is_none());
    }
}
