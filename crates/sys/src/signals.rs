//! Handling of Ctrl-C.
//!
//! The first Ctrl-C requests a stop (it sets a flag and wakes the waiting thread), so that a leader can hand over. The second ends the
//! process at once with exit code 130, even if the program hangs.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

pub use super::system::FORCED_EXIT_CODE;
pub use super::system::signals::interrupt;
use super::system::signals::{Handlers, register};
use super::wait::Waker;

/// Whether somebody asked us to end. Clones share the flag, and the handlers go with the last one.
#[derive(Clone, Debug)]
pub struct Signals {
    asked: Arc<AtomicBool>,
    handlers: Arc<Handlers>,
}

/// The handlers could not be set.
#[derive(Debug, thiserror::Error)]
#[error("cannot install the signal handlers: {0}")]
pub struct SignalError(#[from] io::Error);

impl Signals {
    /// True once a first signal came.
    pub fn stop_asked(&self) -> bool {
        self.asked.load(Ordering::SeqCst)
    }

    /// True once somebody has pressed Ctrl-C; not if the computer shuts down, or the terminal was closed.
    pub fn was_typed(&self) -> bool {
        self.handlers.was_typed()
    }
}

/// Sets the handlers; the first signal also wakes `waker`'s waiter.
pub fn install(waker: &Waker) -> Result<Signals, SignalError> {
    let asked = Arc::new(AtomicBool::new(false));
    let handlers = Arc::new(register(&asked, waker)?);
    Ok(Signals { asked, handlers })
}
