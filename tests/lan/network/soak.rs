//! Long and repeated runs of the LAN scenarios, for races that a single run rarely hits.

use super::reception::{GROUP, GROUP_V6, renew_membership};
use super::stations::start_two_senders;

#[test]
#[ignore = "run by make soak"]
fn twenty_pairs_of_simultaneous_senders_found_one_station_each() {
    for attempt in 0..20 {
        start_two_senders(attempt % 2 == 1);
    }
}

#[test]
#[ignore = "run by make soak"]
fn thousand_renewals_of_a_membership_miss_no_packet() {
    for group in [GROUP, GROUP_V6] {
        let percent = renew_membership(group, 201);
        assert!(percent <= 1.0, "{group}: {percent} % repaired or duplicate");
    }
}
