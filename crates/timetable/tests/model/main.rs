//! Tests of the timetable's data: its syntax, its occurrences and its edits.

#![allow(clippy::unwrap_used, reason = "these are tests")]

mod edits;
mod occurrences;
mod site;
mod syntax;
