//! The result of a process that has ended, with assertions that can be chained.

use std::process::ExitStatus;
use std::time::Duration;

use serde_json::Value;

use super::events::parse_events;

/// The exit status and output of a process.
#[derive(Debug)]
pub struct Finished {
    pub(super) name: String,
    pub(super) status: ExitStatus,
    pub(super) event_lines: Option<Vec<u8>>,
    /// The time from its start until its end was noticed.
    pub took: Duration,
    /// All of its standard output.
    pub stdout: Vec<u8>,
    /// All of its standard error.
    pub stderr: String,
}

impl Finished {
    /// The exit code, or `None` if a signal ended the process.
    pub fn code(&self) -> Option<i32> {
        self.status.code()
    }

    /// All events, from its event file or else from its standard output.
    pub fn events(&self) -> Vec<Value> {
        parse_events(self.event_lines.as_ref().unwrap_or(&self.stdout))
    }

    /// Asserts the exit code, and that no thread of the program panicked.
    #[track_caller]
    pub fn exits(self, code: i32) -> Finished {
        assert!(
            self.code() == Some(code) && !self.stderr.contains("panicked"),
            "`{}` should exit with {code} and not panic; it ended with {}\nstderr:\n{}\nstdout:\n{}",
            self.name,
            self.status,
            self.stderr,
            String::from_utf8_lossy(&self.stdout[..self.stdout.len().min(20_000)])
        );
        self
    }

    /// Asserts that stderr contains each of `texts`, ignoring case.
    #[track_caller]
    pub fn says(self, texts: &[&str]) -> Finished {
        for text in texts {
            let (name, stderr) = (&self.name, &self.stderr);
            assert!(self.has(text), "`{name}` did not print {text:?}:\n{stderr}");
        }
        self
    }

    /// Asserts that stderr contains none of `texts`, ignoring case.
    #[track_caller]
    pub fn says_not(self, texts: &[&str]) -> Finished {
        for text in texts {
            let (name, stderr) = (&self.name, &self.stderr);
            assert!(!self.has(text), "`{name}` printed {text:?}:\n{stderr}");
        }
        self
    }

    fn has(&self, text: &str) -> bool {
        self.stderr.to_lowercase().contains(&text.to_lowercase())
    }
}
