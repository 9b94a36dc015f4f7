//! Handlers for the termination signals SIGINT, SIGTERM and SIGHUP.
//!
//! Logging out or closing a terminal sends several signals within a millisecond, which all mean one request. A signal therefore counts as
//! the second one only if it comes at least a second after the first. SIGHUP counts as neither: nobody types it, and the session manager
//! may send SIGTERM seconds later. The second signal exits from within the handler (`register_conditional_shutdown`), which a dedicated
//! thread arms. If SIGHUP was ignored at startup, it stays ignored, as `nohup` expects.

use std::io::{self, PipeReader, Read};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::{SigId, flag, low_level};

use crate::system::{FORCED_EXIT_CODE, SIGNAL_DEBOUNCE};
use crate::thread;
use crate::wait::Waker;

/// The installed signal handlers, which are removed when this is dropped.
#[derive(Debug, Default)]
pub(crate) struct Handlers {
    ids: Vec<SigId>,
    typed: Arc<AtomicBool>,
}

impl Handlers {
    /// Whether Ctrl-C has been pressed.
    pub(crate) fn was_typed(&self) -> bool {
        self.typed.load(Ordering::SeqCst)
    }
}

impl Drop for Handlers {
    fn drop(&mut self) {
        for id in &self.ids {
            let _ = low_level::unregister(*id);
        }
    }
}

/// Installs handlers that set `asked` and call `waker` on a termination signal.
pub(crate) fn register(asked: &Arc<AtomicBool>, waker: &Waker) -> io::Result<Handlers> {
    let is_armed = Arc::new(AtomicBool::new(false));
    let (first, first_writer) = io::pipe()?;
    let mut handlers = Handlers::default();
    let mut keep = |id| handlers.ids.push(id);
    keep(flag::register(SIGINT, Arc::clone(&handlers.typed))?);
    for signal in [SIGINT, SIGTERM, SIGHUP] {
        if signal != SIGHUP {
            let is_armed = Arc::clone(&is_armed);
            keep(flag::register_conditional_shutdown(
                signal,
                FORCED_EXIT_CODE,
                is_armed,
            )?);
            keep(low_level::pipe::register(
                signal,
                first_writer.try_clone()?,
            )?);
        } else if is_ignored(signal) {
            continue;
        }
        keep(flag::register(signal, Arc::clone(asked))?);
        keep(low_level::pipe::register(signal, waker.event().writer()?)?);
    }
    drop(first_writer);
    thread::spawn("signals", move || arm_after_first(first, &is_armed))
        .map_err(io::Error::other)?;
    Ok(handlers)
}

/// Raises SIGINT, as if Ctrl-C had been pressed.
pub fn interrupt() {
    let _ = low_level::raise(SIGINT); // This fails only for an invalid signal number.
}

/// Waits for the first SIGINT or SIGTERM and for the debounce time, and then arms the forced exit for the next one.
fn arm_after_first(mut first: PipeReader, is_armed: &AtomicBool) {
    // The pipe's other end stays open for as long as the handlers are installed.
    if first.read_exact(&mut [0]).is_ok() {
        thread::rest(SIGNAL_DEBOUNCE);
        is_armed.store(true, Ordering::SeqCst);
    }
}

/// Whether the process was started with `signal` ignored. Linux reports this as a mask; elsewhere it is assumed not to be.
fn is_ignored(signal: i32) -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    ignored_mask(&status) >> (signal - 1) & 1 == 1
}

fn ignored_mask(status: &str) -> u64 {
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok())
        .unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use std::process::{Command, Stdio};
    use std::time::Duration;

    use super::*;
    use crate::clock::Clock;
    use crate::signals::install;
    use crate::wait::Waiter;

    const CHILD: &str = "LANRADIO_TEST_SIGNAL_CHILD";

    /// Signal handlers are process-wide, so the test runs itself again in a child process. Returns the child's exit code.
    fn in_child(test: &str) -> Option<i32> {
        let mut child = Command::new(std::env::current_exe().unwrap());
        child
            .args([
                "--exact",
                &format!("system::unix::signals::tests::{test}"),
                "--include-ignored",
                "--nocapture",
            ])
            .env(CHILD, test);
        child
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .status()
            .unwrap()
            .code()
    }

    fn is_child() -> bool {
        std::env::var_os(CHILD).is_some()
    }

    #[test]
    fn first_signal_sets_the_flag_and_wakes() {
        if !is_child() {
            return assert_eq!(in_child("first_signal_sets_the_flag_and_wakes"), Some(0));
        }
        let waiter = Waiter::new().unwrap();
        let signals = install(&waiter.waker()).unwrap();
        assert!(!signals.stop_asked());
        low_level::raise(SIGTERM).unwrap();
        assert!(signals.stop_asked());
        assert!(waiter.wait([], None, &Clock::new()).woken);
    }

    /// Simulates a hung program, which only receives `signal` repeatedly for `time`. Returns the time that has passed.
    fn hang(signal: i32, time: Duration) -> Duration {
        let clock = Clock::new();
        let start = clock.now();
        while clock.now().since(start) < time {
            low_level::raise(signal).unwrap();
            thread::rest(Duration::from_millis(10));
        }
        clock.now().since(start)
    }

    #[test]
    #[ignore = "slow"]
    fn second_signal_counts_a_second_after_the_first_and_ends_what_hangs() {
        const TEST: &str = "second_signal_counts_a_second_after_the_first_and_ends_what_hangs";
        if !is_child() {
            return assert_eq!(in_child(TEST), Some(FORCED_EXIT_CODE));
        }
        let waiter = Waiter::new().unwrap();
        let _signals = install(&waiter.waker()).unwrap();
        low_level::raise(SIGTERM).unwrap();
        hang(SIGINT, SIGNAL_DEBOUNCE / 2);
        // The signals so far count as one request. The process must exit during this call, or the test fails on its exit code.
        hang(SIGINT, Duration::from_secs(60));
    }

    #[test]
    #[ignore = "slow"]
    fn hang_up_is_neither_a_first_nor_a_second_signal() {
        const TEST: &str = "hang_up_is_neither_a_first_nor_a_second_signal";
        if !is_child() {
            return assert_eq!(in_child(TEST), Some(0));
        }
        let waiter = Waiter::new().unwrap();
        let _signals = install(&waiter.waker()).unwrap();
        hang(SIGHUP, SIGNAL_DEBOUNCE * 2);
        low_level::raise(SIGINT).unwrap();
        assert!(hang(SIGHUP, SIGNAL_DEBOUNCE * 2) >= SIGNAL_DEBOUNCE * 2);
    }

    #[test]
    fn mask_of_ignored_signals_is_read() {
        assert_eq!(
            ignored_mask("Name:\tx\nSigIgn:\t0000000000001001\nSigCgt:\tffff\n"),
            0x1001
        );
        assert_eq!(ignored_mask(""), 0);
    }
}
