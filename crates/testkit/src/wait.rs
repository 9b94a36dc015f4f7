//! Waiting for a condition or for a time.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// How long a test waits for one step. A busy machine needs far less, so reaching it means that something hangs.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// Polls `done` until it returns true. Panics with `what` after [`TIMEOUT`].
#[track_caller]
pub fn wait_until(what: &str, done: impl FnMut() -> bool) {
    wait_until_within(TIMEOUT, what, done);
}

/// Like [`wait_until`], for a step that is meant to take long.
#[track_caller]
pub fn wait_until_within(timeout: Duration, what: &str, mut done: impl FnMut() -> bool) {
    let deadline = Instant::now() + timeout;
    while !done() {
        assert!(
            Instant::now() < deadline,
            "timed out after {timeout:?} waiting for: {what}"
        );
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// The time in nanoseconds on the real-time clock, which also stamps captured packets.
pub fn now_ns() -> i64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    i64::try_from(now.as_nanos()).unwrap()
}

/// Sleeps until [`now_ns`] reaches `at_ns`.
pub fn sleep_until(at_ns: i64) {
    let left_ns = u64::try_from(at_ns - now_ns()).unwrap_or(0);
    std::thread::sleep(Duration::from_nanos(left_ns));
}
