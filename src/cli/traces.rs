//! The subscriber that shows `tracing` events on the console, for `-vv` and `RUST_LOG`.

use std::io::{self, Write};

use tracing::Level;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::prelude::*;

use super::console::StderrConsole;
use crate::base::console::Console;

/// Shows the traces that `RUST_LOG` selects, and all of lanradio's if `shows_all`.
pub(super) fn show(shows_all: bool, console: &mut StderrConsole) {
    let mut targets = selected(console);
    if shows_all {
        targets = Some(
            targets
                .unwrap_or_default()
                .with_target("lanradio", Level::TRACE),
        );
    }
    let Some(targets) = targets else { return };
    let print = console.printer();
    let format = tracing_subscriber::fmt::layer()
        .without_time()
        .with_writer(move || EventWriter(print.clone()));
    // This fails only in a program that embeds the command line and has a subscriber of its own.
    let _ = tracing_subscriber::registry()
        .with(format)
        .with(targets)
        .try_init();
}

/// The filter in `RUST_LOG`. The variable may be meant for another program, so an invalid one is not fatal.
fn selected(console: &mut dyn Console) -> Option<Targets> {
    let filter = std::env::var_os("RUST_LOG").filter(|filter| !filter.is_empty())?;
    let targets = filter.to_string_lossy().parse().ok();
    if targets.is_none() {
        console.warn("ignoring RUST_LOG, which is invalid; use a filter such as debug or lanradio_core=debug");
    }
    targets
}

/// Prints each write as one line. The formatter writes a whole event at a time.
struct EventWriter<F>(F);

impl<F: Fn(&str)> Write for EventWriter<F> {
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        self.0(String::from_utf8_lossy(event).trim());
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
