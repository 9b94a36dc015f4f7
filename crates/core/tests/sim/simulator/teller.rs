//! A host's reports to its node.
//!
//! As in the program, the host passes on its player's counters once a second, starting a second after launch, and reports when
//! it tunes in.

use std::time::Duration;

use lanradio_core::engine::Engine;
use lanradio_core::playout::recent::Recent;
use lanradio_wire::StationId;
use lanradio_wire::report::Report;
use lanradio_wire::time::Instant;

/// Produces a host's receiver reports.
#[derive(Default)]
pub(crate) struct Teller {
    recent: Recent,
    /// The time of the last periodic report, or the start time if there has been none.
    told_at: Option<Instant>,
    tuned_to: Option<StationId>,
}

impl Teller {
    /// Returns a report if one is due.
    pub(crate) fn tell(&mut self, engine: &Engine, now: Instant) -> Option<Report> {
        let player = engine.selector().player();
        let station = player.map(|player| player.station());
        let before = std::mem::replace(&mut self.tuned_to, station);
        let told_at = *self.told_at.get_or_insert(now);
        let is_time = now.since(told_at) >= Duration::from_secs(1);
        if is_time {
            self.told_at = Some(now);
        }
        if !is_time && (station.is_none() || station == before) {
            return None;
        }
        if !engine.plays() {
            return Some(Report::default());
        }
        let statistics = engine.statistics();
        let lately = self.recent.update(&statistics, now);
        Some(Report {
            jitter_us: player.map_or(0, |player| player.jitter_us() as u32),
            buffer_ms: player.map_or(0, |player| player.buffer().as_millis() as u32),
            ..statistics.report(lately)
        })
    }
}
