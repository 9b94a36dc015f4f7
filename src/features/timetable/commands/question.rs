//! A question on the terminal, before a command deletes or silences something.

use std::io::{self, Read, Write};
use std::time::Duration;

use jiff::civil::Date;

use lanradio_sys::signals::Signals;
use lanradio_sys::standard_error::{in_ascii, knows_utf8};
use lanradio_sys::system::files::{file_of, wait_until_readable};
use lanradio_timetable::parse_date;

/// A terminal's longest line. Reading it whole leaves nothing of the answer for the shell.
const MAX_LINE_BYTES: usize = 4_096;
/// How often the question checks for a signal that has not interrupted its wait.
const CHECK_EVERY: Duration = Duration::from_millis(200);

/// Asks `question`, which must be sanitised. Any answer but yes means no, and so do Ctrl-C and the end of the input.
pub(super) fn confirm(question: &str, signals: &Signals) -> bool {
    let answer = ask(&format!("{question} [y/N] "), signals);
    matches!(answer.as_deref(), Some("y" | "yes"))
}

/// Asks `question`, which must be sanitised, until the answer is yes or no. Returns `None` after Ctrl-C or the end of the input.
pub(super) fn decide(question: &str, signals: &Signals) -> Option<bool> {
    loop {
        match &*ask(&format!("{question} [y/n] "), signals)? {
            "y" | "yes" => return Some(true),
            "n" | "no" => return Some(false),
            _ => {}
        }
    }
}

/// Asks `question`, which must be sanitised, until the answer is a date. Returns `None` after Ctrl-C or the end of the input.
pub(super) fn date(question: &str, signals: &Signals) -> Option<Date> {
    loop {
        if let Ok(date) = parse_date(&ask(&format!("{question} [YYYY-MM-DD] "), signals)?) {
            return Some(date);
        }
    }
}

/// Writes `text`, and returns the answer in lower case.
fn ask(text: &str, signals: &Signals) -> Option<String> {
    // The console would end the line, and might write it only after the answer has been read.
    write(&if knows_utf8() {
        text.into()
    } else {
        in_ascii(text)
    });
    let answer = read_line(signals).unwrap_or_default();
    if !answer.ends_with('\n') {
        write("\n");
    }
    (!answer.is_empty()).then(|| answer.trim().to_lowercase())
}

fn read_line(signals: &Signals) -> Option<String> {
    let mut input = file_of(io::stdin()).ok()?;
    while !signals.stop_asked() {
        if wait_until_readable(&input, CHECK_EVERY) {
            let mut line = [0; MAX_LINE_BYTES];
            let length = input.read(&mut line).ok()?;
            return Some(String::from_utf8_lossy(&line[..length]).into());
        }
    }
    None
}

fn write(text: &str) {
    // A failure to write to standard error cannot be reported anywhere.
    let _ = io::stderr().write_all(text.as_bytes());
}
