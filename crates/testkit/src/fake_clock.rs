//! A wall clock for one process that is wrong, and that the test can step.
//!
//! It preloads libfaketime directly, and never runs the `faketime` program. That program would stay as the parent, and killing it would
//! leave the process running. It also fails if it gets the id of a killed process, whose semaphore libfaketime has left in `/dev/shm`.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use crate::environment::require;

/// The build of libfaketime for programs with threads. The dynamic loader expands `$LIB` to the system's folder of libraries.
const LIBRARY: &str = "/usr/$LIB/faketime/libfaketimeMT.so.1";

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
        command.envs(self.variables());
    }

    /// The environment variables with which a process sees this clock.
    #[track_caller]
    pub fn variables(&self) -> [(&str, &str); 4] {
        // The library is not on the PATH, but it is installed with the program.
        require("faketime");
        [
            ("LD_PRELOAD", LIBRARY),
            ("FAKETIME_TIMESTAMP_FILE", self.0.to_str().unwrap()),
            ("FAKETIME_NO_CACHE", "1"),
            ("DONT_FAKE_MONOTONIC", "1"),
        ]
    }
}
