//! Memory of a standby that holds an hour of music.

use std::time::Duration;

use testkit::Studio;
use testkit::figure::{Figure, Goal, Topic};

use crate::music;

/// A slow core encodes an hour in two minutes.
const TIMEOUT: Duration = Duration::from_secs(420);
/// A measurement plus 20 %.
const MAX_ANONYMOUS_MIB: f64 = 2.9;
const MIB: f64 = (1 << 20) as f64;

pub(crate) fn scene() -> Vec<Figure> {
    let studio = Studio::new();
    music::write(
        &studio.path("hour.ogg"),
        Duration::from_secs(3_600),
        "-c copy",
    );
    // Unlike `send`, `add` encodes the whole file at once. A listener then sends it.
    let _leader = studio.listener("listen --output null");
    let mut adding = studio.start("add hour.ogg");
    adding.set_timeout(TIMEOUT);
    adding.finish().exits(0);

    let mut standby = studio.start("listen --output null --events -");
    standby.set_timeout(TIMEOUT);
    let copy = standby.wait_event_that("replica", |event| event["complete"] == true);
    let copy_mib = copy["bytes"].as_f64().unwrap() / MIB;
    let figure = |what: &str, kib: u64, goal| Figure {
        topic: Topic::Cost,
        what: format!("{what} of a standby, apart from its copy of the music"),
        unit: "MiB",
        values: vec![kib as f64 / 1024.0 - copy_mib],
        compared_with: Vec::new(),
        goal,
        method: format!(
            "`listen --output null` once it has copied an hour of music, less the copy itself ({copy_mib:.1} MiB)."
        ),
    };
    vec![
        figure("Memory", standby.peak_memory_kib(), None),
        figure(
            "Anonymous memory",
            standby.anonymous_memory_kib(),
            Some(Goal::AtMost(MAX_ANONYMOUS_MIB)),
        ),
    ]
}
