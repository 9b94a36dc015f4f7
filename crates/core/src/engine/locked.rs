//! Handling of locked stations (those with a passphrase) on a computer without a passphrase.
//!
//! Such a computer can listen to a locked station. But the station may be a neighbour's, so it must not displace the music of the
//! computer's own site.

use std::collections::BTreeSet;
use std::time::Duration;

use super::Engine;
use lanradio_wire::StationId;
use lanradio_wire::control::{Heartbeat, State};
use lanradio_wire::time::Instant;

/// The most locked stations that are remembered.
const MAX_STATIONS: usize = 16;
/// How long an open station counts as on air after a heartbeat: ten heartbeat intervals.
const OPEN_TIMEOUT: Duration = Duration::from_secs(1);

/// The locked stations on the group, and whether there is an open one.
#[derive(Debug, Default)]
pub(super) struct Locked {
    stations: BTreeSet<StationId>,
    open_until: Instant,
}

impl Engine {
    /// Handles a heartbeat with a seal that this computer cannot verify. Only the player gets it, because the node cannot take part.
    pub(super) fn hear_locked_heartbeat(&mut self, beat: &Heartbeat, arrived: Instant) {
        // Anybody can add a seal to an open station's heartbeat, so the followed station is never marked as locked.
        if self.node.followed_term().is_none() || beat.station != self.node.config().station {
            if self.locked.stations.len() >= MAX_STATIONS {
                self.locked.stations.clear();
            }
            self.locked.stations.insert(beat.station);
        }
        if !self.is_shut_out(beat.station) {
            self.play_heartbeat(beat, arrived);
        } else if self.is_tuned_in(beat.station) {
            self.selector.tune_out();
            self.follow();
        }
    }

    /// Notes a heartbeat without a seal.
    pub(super) fn note_open_heartbeat(&mut self, beat: &Heartbeat) {
        self.locked.stations.remove(&beat.station);
        if !matches!(beat.state, State::Over(_)) {
            self.locked.open_until = self.now + OPEN_TIMEOUT;
        }
    }

    /// Whether to ignore a station because it is locked, and an open one is on air or about to be.
    pub(super) fn is_shut_out(&self, station: StationId) -> bool {
        self.locked.stations.contains(&station)
            && (self.now < self.locked.open_until
                || self.node.is_founding()
                || self.node.followed_term().is_some())
    }
}
