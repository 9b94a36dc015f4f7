//! Warnings about the small files in the user's state directory that cannot be saved.
//!
//! Background threads write these files, and are replaced when the network or the sound device changes. The failures are therefore kept
//! for the whole process, which warns once about each kind of file.

use std::fmt::Display;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

pub(crate) static PEERS: Unsaved = Unsaved::new("the addresses of the other computers");
pub(crate) static VOLUME: Unsaved = Unsaved::new("this room's volume");
pub(crate) static CLOCK_RATE: Unsaved = Unsaved::new("the sound device's clock rate");

/// The first failure to save one kind of file.
pub(crate) struct Unsaved {
    what: &'static str,
    why: OnceLock<String>,
    is_reported: AtomicBool,
}

/// The warnings that have not been reported yet.
pub(crate) fn poll_warnings() -> impl Iterator<Item = String> {
    [&PEERS, &VOLUME, &CLOCK_RATE]
        .into_iter()
        .filter_map(Unsaved::poll_warning)
}

impl Unsaved {
    const fn new(what: &'static str) -> Unsaved {
        Unsaved {
            what,
            why: OnceLock::new(),
            is_reported: AtomicBool::new(false),
        }
    }

    pub(crate) fn handle_failure(&self, why: impl Display) {
        self.why.get_or_init(|| why.to_string());
    }

    fn poll_warning(&self) -> Option<String> {
        let why = self.why.get()?;
        if self.is_reported.swap(true, Ordering::Relaxed) {
            return None;
        }
        Some(format!(
            "cannot save {} for the next start: {why}; check the folder's permissions and free space",
            self.what
        ))
    }
}
