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

/// The flag that signals a stop request. Clones share it, and the handlers are removed when the last clone is dropped.
#[derive(Clone, Debug)]
pub struct Signals {
    asked: Arc<AtomicBool>,
    handlers: Arc<Handlers>,
}

/// The signal handlers could not be installed.
#[derive(Debug, thiserror::Error)]
#[error("cannot install the signal handlers: {0}")]
pub struct SignalError(#[from] io::Error);

impl Signals {
    /// Whether a termination signal has arrived.
    pub fn stop_asked(&self) -> bool {
        self.asked.load(Ordering::SeqCst)
    }

    /// Whether the user has pressed Ctrl-C. A system shutdown or a closed terminal does not count.
    pub fn was_typed(&self) -> bool {
        self.handlers.was_typed()
    }
}

/// Installs the handlers. The first signal also wakes `waker`'s waiter.
pub fn install(waker: &Waker) -> Result<Signals, SignalError> {
    let asked = Arc::new(AtomicBool::new(false));
    let handlers = Arc::new(register(&asked, waker)?);
    Ok(Signals { asked, handlers })
}
