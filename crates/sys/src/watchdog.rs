//! The service manager's watchdog (sd_notify(3)), which restarts a node whose main loop has hung.
//!
//! systemd expects signs of life from the start of the process. But a node may wait for a network, a share or the reader of a pipe for any
//! time before its loop begins, and a restart would not help. So a thread feeds the watchdog until the loop takes over. systemd's timer
//! stands still while the computer sleeps.

use std::env;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::{system, thread};
use lanradio_wire::time::Instant;

/// The variables that systemd sets for the main process alone.
pub(crate) const VARIABLES: [&str; 3] = [SOCKET, TIMEOUT_US, PROCESS];
const SOCKET: &str = "NOTIFY_SOCKET";
const TIMEOUT_US: &str = "WATCHDOG_USEC";
const PROCESS: &str = "WATCHDOG_PID";
/// The signs of life in each timeout. With the usual two, a hang of half the timeout could cause a restart.
const FEEDS_PER_TIMEOUT: u32 = 20;

static HAS_LOOP_BEGUN: AtomicBool = AtomicBool::new(false);

/// The main loop's link to the watchdog. It does nothing if the service has none.
#[derive(Debug)]
pub struct Watchdog {
    interval: Option<Duration>,
    feed_at: Instant,
}

/// Feeds the watchdog, if there is one, until [`Watchdog::take_over`].
pub fn feed_during_start() {
    let Some(interval) = interval() else {
        return;
    };
    // Without threads, the node cannot start either, and reports that.
    let _ = thread::spawn("watchdog", move || {
        while !HAS_LOOP_BEGUN.load(Ordering::Relaxed) {
            feed();
            thread::rest(interval);
        }
    });
}

impl Watchdog {
    /// Makes the caller responsible for the signs of life.
    pub fn take_over() -> Watchdog {
        HAS_LOOP_BEGUN.store(true, Ordering::Relaxed);
        Watchdog {
            interval: interval(),
            feed_at: Instant::default(),
        }
    }

    /// Sends a sign of life if one is due. Call it in each turn of the loop.
    pub fn handle_turn(&mut self, now: Instant) {
        if let Some(interval) = self.interval
            && now >= self.feed_at
        {
            self.feed_at = now + interval;
            feed();
        }
    }
}

/// The time between two signs of life; `None` if no watchdog watches this process.
fn interval() -> Option<Duration> {
    let is_for_another = env::var(PROCESS).is_ok_and(|id| id.parse() != Ok(std::process::id()));
    let timeout_us: u64 = env::var(TIMEOUT_US).ok()?.parse().ok()?;
    (timeout_us > 0 && !is_for_another)
        .then(|| Duration::from_micros(timeout_us) / FEEDS_PER_TIMEOUT)
}

/// A sign of life that cannot be sent is dropped, because the next one follows long before the timeout.
fn feed() {
    if let Some(socket) = env::var_os(SOCKET) {
        let _ = system::notify(&socket, "WATCHDOG=1");
    }
}
