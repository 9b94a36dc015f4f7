//! The passing of one value at a time to another thread.
//!
//! A channel would do, but it yields the processor several times before it sleeps. On a busy computer each yield costs a time slice, and
//! opening one file takes a dozen hand-overs.

use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crossbeam_channel::RecvTimeoutError;

/// The end that passes values on.
pub(super) struct Giver<T>(Arc<Shared<T>>);

/// The end that waits for them.
pub(super) struct Taker<T>(Arc<Shared<T>>);

struct Shared<T> {
    slot: Mutex<Slot<T>>,
    changed: Condvar,
}

struct Slot<T> {
    value: Option<T>,
    /// The giver has been dropped.
    is_closed: bool,
}

pub(super) fn handoff<T>() -> (Giver<T>, Taker<T>) {
    let slot = Slot {
        value: None,
        is_closed: false,
    };
    let shared = Arc::new(Shared {
        slot: Mutex::new(slot),
        changed: Condvar::new(),
    });
    (Giver(Arc::clone(&shared)), Taker(shared))
}

impl<T> Giver<T> {
    /// Passes a value on. The previous one must have been taken.
    pub(super) fn give(&self, value: T) {
        self.0.slot().value = Some(value);
        self.0.changed.notify_one();
    }
}

impl<T> Drop for Giver<T> {
    fn drop(&mut self) {
        self.0.slot().is_closed = true;
        self.0.changed.notify_one();
    }
}

impl<T> Taker<T> {
    /// Waits for a value; `None` once the giver has been dropped.
    pub(super) fn take(&self) -> Option<T> {
        let slot = self.0.changed.wait_while(self.0.slot(), Slot::is_pending);
        slot.unwrap_or_else(PoisonError::into_inner).value.take()
    }

    /// Like [`Taker::take`], with a timeout.
    pub(super) fn take_within(&self, timeout: Duration) -> Result<T, RecvTimeoutError> {
        let waited = self
            .0
            .changed
            .wait_timeout_while(self.0.slot(), timeout, Slot::is_pending);
        let (mut slot, _) = waited.unwrap_or_else(PoisonError::into_inner);
        slot.value.take().ok_or(if slot.is_closed {
            RecvTimeoutError::Disconnected
        } else {
            RecvTimeoutError::Timeout
        })
    }
}

impl<T> Shared<T> {
    fn slot(&self) -> MutexGuard<'_, Slot<T>> {
        self.slot.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<T> Slot<T> {
    fn is_pending(&mut self) -> bool {
        self.value.is_none() && !self.is_closed
    }
}
