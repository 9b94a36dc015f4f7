//! The driver's part in playing from the library: it gives the participant the site's playlists, radios and wish limit.

use std::sync::Arc;

use super::Driver;
use crate::api::error::RequestError;
use crate::library::offer::LibraryOptions;
use crate::library::request::PickCall;
use crate::sources::radio::Reach;
use crate::station::music_source::Terms;
use lanradio_core::site::Saved;
use lanradio_wire::NodeId;

/// The state that was last passed to the participant.
#[derive(Default)]
pub(super) struct Picks {
    /// The id of the node that was given the saved radios, and their state at that time.
    radios: Option<(NodeId, Arc<Saved>)>,
}

impl Driver<'_> {
    /// Keeps the participant's radios up to date while it may have to adopt one.
    pub(super) fn run_picks(&mut self) {
        if !self.participant.has_orphans() {
            return;
        }
        let node = self.session.node;
        let saved = self.site.saved();
        let reach = self.reach();
        let is_known = self
            .picks
            .radios
            .as_ref()
            .is_some_and(|(known_node, known)| *known_node == node && Arc::ptr_eq(known, &saved));
        if !is_known {
            self.participant.set_radios(&saved, reach);
            self.picks.radios = Some((node, saved));
        }
    }

    /// Takes a request to enqueue or to undo at this node's station.
    pub(super) fn handle_pick_request(&mut self, call: PickCall) {
        if self.tuner.is_off() {
            return call.refuse(RequestError::RoomIsOff);
        }
        if matches!(self.config.site.library, LibraryOptions::None) {
            return call.refuse(RequestError::NoLibrary);
        }
        let saved = self.site.saved();
        let now = self.now();
        let terms = Terms {
            saved: &saved,
            wish_limit: self.site.guests().wish_limit,
            reach: self.reach(),
        };
        self.participant.handle_pick_request(call, &terms, now);
    }

    fn reach(&self) -> Reach {
        let has_passphrase = self.session.target.passphrase.is_some();
        Reach::from_network(self.config.site.allows_private_addresses, has_passphrase)
    }
}
