//! A leader's knowledge of other stations, and the interface through which [`crate::resume`] adds the site's part to a contest.

use std::time::Duration;

use super::roles::Role;
use super::session::OtherStation;
use super::{Node, NodeContext};
use crate::station::contest::{Background, Namesake};
use lanradio_wire::side::Side;
use lanradio_wire::{StationId, Term};

/// Another station counts as heard for this long. Without multicast, its leader announces it every five seconds.
const OTHER_STATION_TIMEOUT: Duration = Duration::from_secs(7);

impl Node {
    /// Sets what the site knows of this node's station.
    pub(crate) fn set_background(&mut self, background: Background) {
        self.ctx.session.background = background;
    }

    /// Handles the claim of a leader that hears no side in this one's heartbeats.
    pub(crate) fn handle_claim(&mut self, claim: Namesake) {
        if let Role::Leading(leader) = &mut self.role {
            leader.handle_claim(&self.ctx, claim);
        }
    }

    /// This leader's side, while it has to reach another station's leader over the site's protocol.
    pub(crate) fn side_to_claim(&self) -> Option<Side> {
        match &self.role {
            Role::Leading(leader) => leader.side_to_claim(&self.ctx),
            _ => None,
        }
    }

    /// The number of speakers that play this station, including this node's. Others count once they have taken part for `known_for`.
    pub(crate) fn rooms(&self, known_for: Duration) -> u16 {
        self.ctx.rooms(self.term(), known_for)
    }

    /// Records that a leader of `station` was heard on this node's group, or was found by the search.
    pub(crate) fn handle_contact(&mut self, station: StationId) {
        if self.term().is_some() && station != self.ctx.config.station {
            self.ctx.record_other_station();
        }
    }
}

impl NodeContext {
    /// See [`Node::rooms`]. `led` is the term that this node leads, if any.
    pub(super) fn rooms(&self, led: Option<Term>, known_for: Duration) -> u16 {
        let others = self.session.roster.rooms(led, known_for, self.now);
        u16::try_from(others + usize::from(self.volume.is_some())).unwrap_or(u16::MAX)
    }

    pub(super) fn record_other_station(&mut self) {
        self.session.other_station = Some(OtherStation {
            since: self.heard_other().map_or(self.now, |other| other.since),
            heard_at: self.now,
        });
    }

    pub(super) fn heard_other(&self) -> Option<OtherStation> {
        self.session
            .other_station
            .filter(|other| self.now < other.heard_at + OTHER_STATION_TIMEOUT)
    }
}
