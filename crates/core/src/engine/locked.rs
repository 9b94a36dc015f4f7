//! Stations with a passphrase, as a computer without one hears them.
//!
//! Such a computer can listen to them. But they may be a neighbour's, so they must not keep it from its own site's music.

use std::collections::BTreeSet;
use std::time::Duration;

use super::Engine;
use lanradio_wire::StationId;
use lanradio_wire::control::{Heartbeat, State};
use lanradio_wire::time::Instant;

/// The most locked stations that are remembered.
const MAX_STATIONS: usize = 16;
/// An open station counts as on air for ten heartbeats.
const OPEN_LASTS: Duration = Duration::from_secs(1);

/// The locked stations on the group, and whether there is an open one.
#[derive(Debug, Default)]
pub(super) struct Locked {
    stations: BTreeSet<StationId>,
    open_until: Instant,
}

impl Engine {
    /// A heartbeat with a seal that this computer cannot check. The node hears nothing of it, because it cannot take part.
    pub(super) fn hear_locked_heartbeat(&mut self, beat: &Heartbeat, arrived: Instant) {
        // Anybody can put a seal on the heartbeat of an open station.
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
            self.locked.open_until = self.now + OPEN_LASTS;
        }
    }

    /// Whether a station is locked, and an open one is on air or about to be.
    pub(super) fn is_shut_out(&self, station: StationId) -> bool {
        self.locked.stations.contains(&station)
            && (self.now < self.locked.open_until
                || self.node.is_founding()
                || self.node.followed_term().is_some())
    }
}
