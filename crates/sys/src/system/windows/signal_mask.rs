//! Threads that receive no termination signals, which on Windows is all of them.

use std::io;

/// Calls `start`. No mask is needed, because signals do not interrupt threads on Windows.
pub(crate) fn masked<T>(start: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
    start()
}
