//! The corpora of the site and its timetable.

use std::collections::BTreeSet;

use crate::corpus::read;
use crate::{site_node, timetable_input};

#[test]
fn site_corpus_reaches_every_message_and_every_kind_of_file() {
    let reached = read("site")
        .into_iter()
        .flat_map(|input| site_node::run(&input));
    let all = [
        "beacon",
        "clip",
        "control_malformed",
        "control_range",
        "damaged file",
        "edit",
        "fields",
        "goodbye",
        "query",
        "refused edit",
        "resume",
        "site_flood",
        "stored fields",
        "summary",
        "time",
    ];
    assert_eq!(BTreeSet::from_iter(reached), BTreeSet::from(all));
}

#[test]
fn timetable_corpus_has_accepted_and_refused_input_for_each_parser() {
    let outcomes = BTreeSet::from_iter(
        read("timetable")
            .iter()
            .map(|input| timetable_input::run(input)),
    );
    assert_eq!(outcomes.len(), 8, "{outcomes:?}");
}
