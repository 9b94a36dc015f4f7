//! Threads that receive no termination signals, which on Windows is all of them.

use std::io;

/// Starts a thread. No signal interrupts one here.
pub(crate) fn masked<T>(start: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
    start()
}
