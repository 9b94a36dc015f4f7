//! Blocking wait of the thread that owns the sockets.
//!
//! The wait ends when a socket is readable, a deadline passes, or another thread or a signal wakes it.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::clock::Clock;
use super::system::wait::{Event, Source, poll};
use lanradio_wire::time::Instant;

/// The maximum number of descriptors in one wait, not counting the waker's own.
pub const MAX_FDS: usize = 8;

/// Waits for descriptors, a deadline or a [`Waker`]. Each waiting thread has its own.
#[derive(Debug)]
pub struct Waiter {
    waker: Waker,
}

/// Ends the current wait of its [`Waiter`], or the next one if it is not waiting. Clones wake the same waiter.
#[derive(Clone, Debug)]
pub struct Waker {
    shared: Arc<WakerShared>,
}

#[derive(Debug)]
struct WakerShared {
    event: Event,
    /// Whether the event is already set, so that repeated wakes cost only one system call.
    pending: AtomicBool,
}

/// What ended a wait. If nothing is set, it was the deadline or a signal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Ready {
    /// Whether a [`Waker`] was called, possibly by a signal handler.
    pub woken: bool,
    bits: u16,
}

impl Ready {
    /// True if the descriptor at `index` of those given to the wait can be read without blocking, or has failed.
    pub fn is_readable(&self, index: usize) -> bool {
        index < MAX_FDS && self.bits >> index & 1 == 1
    }

    /// True if any descriptor is ready.
    pub fn any_readable(&self) -> bool {
        self.bits != 0
    }
}

impl Waiter {
    /// Creates a waiter. Fails if the process has no descriptors left.
    pub fn new() -> io::Result<Waiter> {
        let shared = WakerShared {
            event: Event::new()?,
            pending: AtomicBool::new(false),
        };
        Ok(Waiter {
            waker: Waker {
                shared: Arc::new(shared),
            },
        })
    }

    /// A handle with which other threads can wake this waiter.
    pub fn waker(&self) -> Waker {
        self.waker.clone()
    }

    /// Waits until one of the first [`MAX_FDS`] of `fds` is readable, `until` is reached, or a waker is called. With a deadline in the past
    /// it polls once, and without a deadline it waits indefinitely. A signal ends the wait with nothing ready.
    pub fn wait<'fd>(
        &'fd self,
        fds: impl IntoIterator<Item = Source<'fd>>,
        until: Option<Instant>,
        clock: &Clock,
    ) -> Ready {
        let mut sources = [self.source(); MAX_FDS + 1];
        let mut count = 1;
        for (slot, fd) in sources[1..].iter_mut().zip(fds) {
            *slot = fd;
            count += 1;
        }
        let timeout = until.map(|until| until.since(clock.now()));
        let ready = poll(&sources[..count], timeout);
        let woken = ready & 1 == 1;
        let bits = ready >> 1;
        if woken {
            self.clear();
        }
        Ready { woken, bits }
    }

    /// The source that is ready from a wake-up until [`Waiter::clear`].
    pub(crate) fn source(&self) -> Source<'_> {
        self.waker.event().source()
    }

    /// Consumes pending wake-ups. The flag is cleared last. Otherwise a wake between the two steps would set the flag but lose its event,
    /// and no later wake would set the event again. A wake that finds the flag still set is not lost, because the caller has yet to check
    /// for work.
    pub(crate) fn clear(&self) {
        self.waker.event().reset();
        self.waker.shared.pending.store(false, Ordering::SeqCst);
    }
}

impl Waker {
    /// Wakes the waiter. Never blocks and never fails.
    pub fn wake(&self) {
        if !self.shared.pending.swap(true, Ordering::SeqCst) {
            self.event().set();
        }
    }

    /// Whether this is a waker of `waiter`.
    pub(crate) fn wakes(&self, waiter: &Waiter) -> bool {
        Arc::ptr_eq(&self.shared, &waiter.waker.shared)
    }

    /// The event that wakes the waiter, for use by a signal handler.
    pub(crate) fn event(&self) -> &Event {
        &self.shared.event
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const NONE: [Source<'static>; 0] = [];

    #[test]
    fn deadline_ends_the_wait_and_not_early() {
        let waiter = Waiter::new().unwrap();
        let clock = Clock::new();
        let until = clock.now() + Duration::from_millis(5);
        assert_eq!(waiter.wait(NONE, Some(until), &clock), Ready::default());
        assert!(clock.now() >= until);
    }

    #[test]
    fn past_deadline_polls_once() {
        let waiter = Waiter::new().unwrap();
        let clock = Clock::new();
        let past = Some(clock.now() - Duration::from_secs(1));
        assert!(!waiter.wait(NONE, past, &clock).woken);
        waiter.waker().wake();
        assert!(waiter.wait(NONE, past, &clock).woken);
    }

    #[test]
    fn wakes_before_the_wait_are_kept_and_coalesced() {
        let waiter = Waiter::new().unwrap();
        let clock = Clock::new();
        let waker = waiter.waker();
        for _ in 0..100_000 {
            waker.wake();
        }
        assert!(waiter.wait(NONE, None, &clock).woken);
        assert!(!waiter.wait(NONE, Some(clock.now()), &clock).woken);
        waker.wake();
        assert!(waiter.wait(NONE, None, &clock).woken);
    }

    #[test]
    fn another_thread_wakes_a_wait_without_deadline() {
        let waiter = Waiter::new().unwrap();
        let clock = Clock::new();
        let waker = waiter.waker();
        let thread = crate::thread::spawn("waker", move || waker.wake()).unwrap();
        assert!(waiter.wait(NONE, None, &clock).woken);
        thread.join().unwrap();
    }

    #[test]
    fn wakes_that_race_with_the_end_of_a_wait_do_not_silence_the_waker() {
        let waiter = Waiter::new().unwrap();
        let clock = Clock::new();
        let waker = waiter.waker();
        let running = Arc::new(());
        let weak = Arc::downgrade(&running);
        let wake = move || {
            while weak.strong_count() > 0 {
                waker.wake();
                std::thread::yield_now();
            }
        };
        crate::thread::spawn("waker", wake).unwrap();
        for _ in 0..1_000 {
            let hung = clock.now() + Duration::from_secs(60);
            assert!(waiter.wait(NONE, Some(hung), &clock).woken);
        }
    }

    #[test]
    fn only_the_readable_descriptor_is_reported() {
        let waiter = Waiter::new().unwrap();
        let clock = Clock::new();
        let (quiet, loud) = (Event::new().unwrap(), Event::new().unwrap());
        loud.set();
        let ready = waiter.wait([quiet.source(), loud.source()], None, &clock);
        assert!(!ready.woken && ready.any_readable());
        assert_eq!(
            (
                ready.is_readable(0),
                ready.is_readable(1),
                ready.is_readable(2)
            ),
            (false, true, false)
        );
    }
}
