//! The reasons to keep media off multicast: this node's flag, the site's setting, and the word of a station's leader.

use std::time::Duration;

use lanradio_wire::StationId;
use lanradio_wire::time::Instant;

/// How long a station counts as new. A `send` that has just started may go on air before the site's settings reach it.
const NEW_FOR: Duration = Duration::from_secs(2);

/// Whether a node, or its station, sends media only by unicast.
#[derive(Debug, Default)]
pub(crate) struct UnicastOnly {
    /// This node never multicasts media.
    is_forced: bool,
    /// The stations that this node founds never multicast media.
    is_default: bool,
    /// The last station that this node has founded, and when.
    founded: Option<(StationId, Instant)>,
    /// The station that never multicasts media, whoever leads it.
    forced_in: Option<StationId>,
}

impl UnicastOnly {
    pub(crate) fn force(&mut self) {
        self.is_forced = true;
    }

    pub(crate) fn set_default(&mut self, is_on: bool, now: Instant) {
        self.is_default = is_on;
        if is_on
            && let Some((station, at)) = self.founded.take()
            && now.since(at) < NEW_FOR
        {
            self.forced_in = Some(station);
        }
    }

    pub(crate) fn handle_founded(&mut self, station: StationId, now: Instant) {
        self.founded = Some((station, now));
        self.set_default(self.is_default, now);
    }

    /// The leader of `station` has announced that it never multicasts media.
    pub(crate) fn handle_announced(&mut self, station: StationId) {
        self.forced_in = Some(station);
        self.founded = None;
    }

    pub(crate) fn is_forced(&self) -> bool {
        self.is_forced
    }

    pub(crate) fn holds_in(&self, station: StationId) -> bool {
        self.forced_in == Some(station)
    }
}
