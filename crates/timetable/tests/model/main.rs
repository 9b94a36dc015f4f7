//! Tests of the timetable's data: its syntax, its occurrences, its edits, and their merges.

#![allow(clippy::unwrap_used, reason = "these are tests")]

mod alarm;
mod calendars;
mod edits;
mod merges;
mod occurrences;
mod pairs;
mod replacing;
mod side_effects;
mod site;
mod syntax;
