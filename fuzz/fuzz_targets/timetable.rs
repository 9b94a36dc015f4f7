//! Fuzz target for user input to the timetable: a rule's days and times, a spreadsheet, and a calendar.
//!
//! Any bytes are refused with a message, or give values that can be written and read again. One target serves all three, to keep the
//! build short.
#![no_main]

#[allow(dead_code, reason = "the seeds are for tests/fuzz_corpus")]
mod timetable_input;

use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| {
    timetable_input::run(input);
});
