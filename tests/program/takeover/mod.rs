//! The show goes on: whoever drops, in whatever way, does anybody hear it?
//!
//! On networks of namespaces, as in `tests/program/lan` (whose tools are used here). Five hosts play: a sender, two listeners that
//! stand by, two with `--no-standby`. A sixth runs nothing of ours and captures what is on the cable, so that nobody can
//! pass by playing a copy of his own. The capture is held against the song, encoded here without the library under test,
//! and each listener's file against the capture, decoded here.
//!
//! A stalling machine makes standbys send frames that the leader was about to send, rightly. So threads of the test itself
//! log when the machine stood still (`stalls`), and only what coincides with that is excused.
//!
//! Needs what the LAN tests need. `LANRADIO_PROOF=1` runs the full counts and writes the figures of `docs/measurements.md` (to the file
//! that FIGURES_OUT names, see `report`), `LANRADIO_KEEP=1` keeps the files. One scenario:
//! `cargo test --test program -- --nocapture NAME`.

pub(crate) mod clock;
pub(crate) mod scene;
pub(crate) mod song;
pub(crate) mod stalls;
pub(crate) mod wire;
mod wire_tests;

mod agreeing;
mod alone;
mod commands;
mod copies;
mod kills;
mod leaving;
mod newcomers;
mod players;
mod quiet;
mod restarts;
mod returning;
mod safe;
mod strangers;
mod successors;

use crate::in_full;
use crate::report::{Figure, Goal};

/// Writes a figure of a full run; with fewer counts it would be none.
fn figure(
    what: &str,
    (unit, values): (&'static str, Vec<f64>),
    goal: Goal,
    note: &str,
    test: &str,
) {
    let figure = Figure {
        what: what.into(),
        unit,
        values,
        goal: Some(goal),
        note: note.into(),
        made_by: format!("LANRADIO_PROOF=1 cargo test --test program -- --nocapture {test}"),
    };
    if in_full() {
        figure.write().unwrap();
    }
}
