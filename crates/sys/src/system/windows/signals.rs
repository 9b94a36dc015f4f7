//! Handler for Ctrl-C, Ctrl-Break and the closing of the console.
//!
//! Windows reports each event on a new thread.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use windows_sys::Win32::System::Console::{CTRL_BREAK_EVENT, CTRL_C_EVENT, SetConsoleCtrlHandler};

use super::{succeeded, uptime};
use crate::system::{FORCED_EXIT_CODE, SIGNAL_DEBOUNCE};
use crate::wait::Waker;

/// A node in this process that wants to be notified of stop requests.
struct Subscriber {
    asked: Arc<AtomicBool>,
    waker: Waker,
    /// The uptime at its first Ctrl-C.
    typed_at: Option<Duration>,
}

/// A subscription to stop requests, which ends when this is dropped.
#[derive(Debug)]
pub(crate) struct Handlers(Arc<AtomicBool>);

impl Handlers {
    /// Whether Ctrl-C has been pressed.
    pub(crate) fn was_typed(&self) -> bool {
        subscribers().iter().any(|subscriber| {
            Arc::ptr_eq(&subscriber.asked, &self.0) && subscriber.typed_at.is_some()
        })
    }
}

impl Drop for Handlers {
    fn drop(&mut self) {
        subscribers().retain(|subscriber| !Arc::ptr_eq(&subscriber.asked, &self.0));
    }
}

/// Arranges for a stop request to set `asked` and call `waker`.
pub(crate) fn register(asked: &Arc<AtomicBool>, waker: &Waker) -> io::Result<Handlers> {
    // The handler is never removed, because removing it would block on a running handler that keeps a closing console open.
    static IS_SET: AtomicBool = AtomicBool::new(false);
    if !IS_SET.swap(true, Ordering::SeqCst) {
        // SAFETY: `handle` may run on any thread at any time.
        succeeded(unsafe { SetConsoleCtrlHandler(Some(handle), 1) })?;
    }
    subscribers().push(Subscriber {
        asked: Arc::clone(asked),
        waker: waker.clone(),
        typed_at: None,
    });
    Ok(Handlers(Arc::clone(asked)))
}

/// Requests a stop, as if Ctrl-C had been pressed.
pub fn interrupt() {
    handle(CTRL_C_EVENT);
}

/// The console control handler. It returns zero if there are no subscribers, and Windows then ends the process.
extern "system" fn handle(event: u32) -> i32 {
    let is_typed = matches!(event, CTRL_C_EVENT | CTRL_BREAK_EVENT);
    let is_handled = request_stop(is_typed);
    if is_handled && !is_typed {
        // The process ends when this handler returns, or after five seconds. Block, so that the handover can use that time.
        loop {
            std::thread::park();
        }
    }
    is_handled.into()
}

/// Asks all subscribers to stop. Returns false if there are none.
fn request_stop(is_typed: bool) -> bool {
    let mut all = subscribers();
    let now = uptime();
    for subscriber in all.iter_mut() {
        if is_typed && now >= *subscriber.typed_at.get_or_insert(now) + SIGNAL_DEBOUNCE {
            std::process::exit(FORCED_EXIT_CODE);
        }
        subscriber.asked.store(true, Ordering::SeqCst);
        subscriber.waker.wake();
    }
    !all.is_empty()
}

fn subscribers() -> MutexGuard<'static, Vec<Subscriber>> {
    static ALL: Mutex<Vec<Subscriber>> = Mutex::new(Vec::new());
    ALL.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use windows_sys::Win32::System::Console::CTRL_CLOSE_EVENT;

    use super::*;
    use crate::clock::Clock;
    use crate::wait::Waiter;
    use crate::{signals, thread};

    #[test]
    fn closing_the_console_requests_a_stop_and_leaves_time_for_the_handover() {
        let waiter = Waiter::new().unwrap();
        let clock = Clock::new();
        let signals = signals::install(&waiter.waker()).unwrap();
        let handler = thread::spawn("closing", || handle(CTRL_CLOSE_EVENT)).unwrap();
        assert!(waiter.wait([], None, &clock).woken && signals.stop_asked());
        waiter.wait([], Some(clock.now() + Duration::from_millis(100)), &clock);
        assert!(!handler.is_finished());
    }
}
