//! Threads that receive no termination signals.

use std::io;

use nix::sys::signal::{SigSet, SigmaskHow, Signal};

/// Starts a thread that gets no SIGINT, SIGTERM or SIGHUP: two that come at once would otherwise be handled side by side, and neither would see
/// that it is the second one.
pub(crate) fn masked<T>(start: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
    // A thread inherits the mask of the one that starts it.
    let ending = SigSet::from_iter([Signal::SIGINT, Signal::SIGTERM, Signal::SIGHUP]);
    let mask = ending.thread_swap_mask(SigmaskHow::SIG_BLOCK)?;
    let started = start();
    mask.thread_set_mask()?;
    started
}
