//! Playing from the library: this gives the participant the site's playlists, radios and rules for guests.

use std::sync::Arc;

use super::music_source::Terms;
use super::music_source::wishes::recorded_stop;
use super::participant::Participant;
use crate::api::error::RequestError;
use crate::features::library::request::{Choice, PickCall};
use crate::sources::radio::Reach;
use lanradio_core::site::{Saved, Site, logins};
use lanradio_wire::NodeId;
use lanradio_wire::time::Instant;

/// The terms on which this node takes picks.
pub(crate) struct Picks {
    has_library: bool,
    reach: Reach,
    /// The id of the node that was given the saved radios, and their state at that time.
    radios: Option<(NodeId, Arc<Saved>)>,
}

impl Picks {
    pub(crate) fn new(has_library: bool, reach: Reach) -> Picks {
        Picks {
            has_library,
            reach,
            radios: None,
        }
    }

    /// Keeps the participant's radios up to date.
    pub(crate) fn update_radios(&mut self, participant: &mut Participant, site: &Site) {
        let node = participant.member.engine.node().config().node;
        let saved = site.saved();
        let is_known = self
            .radios
            .as_ref()
            .is_some_and(|(known_node, known)| *known_node == node && Arc::ptr_eq(known, &saved));
        if !is_known {
            participant.set_radios(&saved, self.reach);
            self.radios = Some((node, saved));
        }
    }

    /// Takes a request to enqueue, undo or withdraw at this node's station.
    pub(crate) fn handle_call(
        &self,
        mut call: PickCall,
        participant: &mut Participant,
        site: &Site,
        now: Instant,
    ) {
        if !self.has_library {
            return call.refuse(RequestError::NoLibrary);
        }
        if let PickCall::Enqueue(call) = &mut call
            && let Choice::Address(address) = &mut call.request.choice
        {
            *address = playable(address, site);
        }
        let terms = Terms {
            saved: site.saved(),
            wish_limit: site.guests().wish_limit,
            stop: recorded_stop(site),
            reach: self.reach,
        };
        participant.handle_pick_request(call, terms, now);
    }
}

/// Opens a sealed address, and gives the listed address of a radio its login back.
fn playable(address: &str, site: &Site) -> String {
    let address = logins::open(address, site.keys());
    let saved = site.saved();
    let radio = saved
        .radios
        .iter()
        .find(|radio| radio.listed_address() == address);
    radio.map_or(address, |radio| radio.address.clone())
}
