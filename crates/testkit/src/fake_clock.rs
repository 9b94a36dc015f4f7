//! A wall clock for one process that is wrong, and that the test can step.
//!
//! It preloads libfaketime directly. The `faketime` program would stay as the parent, and killing it would leave the process running.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use crate::environment::{require, run};

/// The file that holds a clock's error.
#[derive(Debug)]
pub struct FakeClock(PathBuf);

impl FakeClock {
    /// An error that puts a clock into the 1970s.
    pub const DECADES_BEHIND_S: i64 = -55 * 365 * 86_400;

    /// A clock that is `ahead_s` seconds ahead. The offset is kept in a file at `path`.
    pub fn new(path: PathBuf, ahead_s: i64) -> FakeClock {
        let clock = FakeClock(path);
        clock.set(ahead_s);
        clock
    }

    /// Steps the clock, also in running processes.
    pub fn set(&self, ahead_s: i64) {
        let new = self.0.with_extension("new");
        fs::write(&new, format!("{ahead_s:+}\n")).unwrap();
        fs::rename(new, &self.0).unwrap();
    }

    /// Makes `command` see this clock.
    #[track_caller]
    pub fn apply(&self, command: &mut Command) {
        require("faketime");
        let library = run(Command::new("faketime").args(["-m", "now", "printenv", "LD_PRELOAD"]));
        command
            .env(
                "LD_PRELOAD",
                String::from_utf8_lossy(&library.stdout).trim(),
            )
            .env("FAKETIME_TIMESTAMP_FILE", &self.0)
            .env("FAKETIME_NO_CACHE", "1")
            .env("DONT_FAKE_MONOTONIC", "1");
    }
}
