//! The fields of the `stats` event.

use serde_json::{Value, json};

use super::status::Counters;
use crate::base::events::term_json;
use lanradio_core::playout::statistics::Statistics;
use lanradio_wire::Term;
use lanradio_wire::report::Lately;

/// The fields of the `stats` event, which is written once a second: the totals since the start, the buffer's state, and the leader.
pub fn stats_json(statistics: &Statistics, state: StatsState) -> Value {
    let mut counters = Counters::of(&statistics.report(Lately::default()));
    counters.cuts = Some(statistics.cuts);
    let mut stats = json!(counters);
    let more = json!({
        "rejected_by": statistics.rejected,
        "buffer_ms": state.buffer_ms,
        "jitter_ms": state.jitter_ms,
        "drift_ppm": state.drift_ppm.map(|ppm| (ppm * 100.0).round() / 100.0),
        "sync_us": state.sync_us.map(f64::round),
        "leader": state.term.map(|term| term.leader.to_string()),
        "term": state.term.map(term_json),
    });
    if let (Value::Object(stats), Value::Object(more)) = (&mut stats, more) {
        stats.extend(more);
    }
    stats
}

/// The fields of the `stats` event other than the counters.
#[derive(Clone, Copy, Debug, Default)]
pub struct StatsState {
    /// Play-out delay in milliseconds.
    pub buffer_ms: u64,
    /// Inter-arrival jitter (RFC 3550 section 6.4.1) in milliseconds.
    pub jitter_ms: f64,
    /// The drift of the station's clock against the sound device's (or the system's, without a device), in parts per million. `None` while
    /// nothing plays.
    pub drift_ppm: Option<f64>,
    /// The playback timing error in microseconds; positive means late. `None` while nothing plays.
    pub sync_us: Option<f64>,
    /// The term of the leader that this node follows.
    pub term: Option<Term>,
}
