//! What the network drops, does anybody hear it? And how soon is a listener there?
//!
//! On networks of namespaces, as in `tests/program/lan` and `tests/program/takeover` (whose tools are used here). The listeners that are judged
//! have `--no-standby`: they hold no copy of the programme and can pass by asking only. A host that runs nothing of ours
//! captures the music, each host's cable is tapped for what was said beside it, and a second member of the group behind each
//! listener's firewall knows which frames the kernel dropped there.
//!
//! Time is measured from outside: `growth` looks at the listeners' files every millisecond, `stalls` logs when the machine stood
//! still. `traffic_tests`, `heard` and `growth` test the instruments themselves.
//!
//! Needs what the LAN tests need. `LANRADIO_PROOF=1` runs the full counts and writes the figures of `docs/measurements.md` (to the file
//! that FIGURES_OUT names, see `report`), `LANRADIO_KEEP=1` keeps the files, `LANRADIO_TELL=1`
//! prints who said what to whom where it matters. One scenario:
//! `cargo test --test program -- --nocapture NAME`.

mod growth;
mod heard;
mod holes;
mod station;
mod traffic;
mod traffic_tests;

mod audience;
mod bursts;
mod enemy;
mod kills;
mod losses;
mod others;
mod outages;
mod tuning;

use crate::in_full;
use crate::report::{Figure, Goal};

/// Whether the talk at the place in question is to be printed.
fn tells() -> bool {
    std::env::var_os("LANRADIO_TELL").is_some()
}

/// Writes a figure of a full run; with fewer counts it would be none.
fn figure(
    what: &str,
    (unit, values): (&'static str, Vec<f64>),
    goal: Option<Goal>,
    note: &str,
    test: &str,
) {
    let (with, by) = match crate::lan::net::is_always_locked() {
        true => ("passphrase: ", "LANRADIO_LOCKED=1 "),
        false => ("", ""),
    };
    let figure = Figure {
        what: format!("{with}{what}"),
        unit,
        values,
        goal,
        note: note.into(),
        made_by: format!("{by}LANRADIO_PROOF=1 cargo test --test program -- --nocapture {test}"),
    };
    if in_full() {
        figure.write().unwrap();
    }
}
