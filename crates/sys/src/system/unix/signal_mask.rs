//! Threads that receive no termination signals.

use std::io;

use nix::sys::signal::{SigSet, SigmaskHow, Signal};

/// Calls `start` with SIGINT, SIGTERM and SIGHUP blocked, so that the thread it starts never receives them. Otherwise two simultaneous
/// signals could be handled in parallel, and neither handler would see that it is the second.
pub(crate) fn masked<T>(start: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
    // A thread inherits the mask of the one that starts it.
    let termination = SigSet::from_iter([Signal::SIGINT, Signal::SIGTERM, Signal::SIGHUP]);
    let mask = termination.thread_swap_mask(SigmaskHow::SIG_BLOCK)?;
    let started = start();
    mask.thread_set_mask()?;
    started
}
