//! The table of events, compared with the source.

use std::collections::BTreeSet;
use std::fs;

use crate::root;

#[test]
fn every_event_has_its_row() {
    let source = fs::read_to_string(root().join("src/reporting/notice/mod.rs")).unwrap();
    let source: String = source.split_whitespace().collect();
    // An event is a pair of its name and its fields.
    let pairs = source
        .split("(\"")
        .skip(1)
        .filter_map(|rest| rest.split_once('"'));
    let pairs = pairs.filter(|(_, rest)| rest.starts_with(",json!") || rest.starts_with(",fields"));
    let names: BTreeSet<&str> = pairs.map(|(name, _)| name).collect();
    assert!(names.contains("track") && names.len() > 10, "{names:?}");
    let page = fs::read_to_string(root().join("docs/reference/events.md")).unwrap();
    let missing: Vec<_> = names
        .iter()
        .filter(|name| !page.contains(&format!("| `{name}` |")))
        .collect();
    assert!(missing.is_empty(), "{missing:?}");
}
