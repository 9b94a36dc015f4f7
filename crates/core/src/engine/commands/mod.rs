//! What the program may see of the engine's parts, and what it may ask of them.
//!
//! The program reads the node through [`Engine::node`], and changes it only by the commands in this module. Datagrams and deadlines
//! reach the node through the engine alone, which keeps the player and unicast delivery in step with it.

mod requests;
mod settings;
mod songs;

use super::Engine;
use crate::playout::station_selector::StationSelector;
use crate::resume::{Done, Resumer, SiteView};
use crate::station::Node;
use crate::station::attendance::Attendance;
use crate::station::multicast_health::MulticastHealth;
use crate::station::relays::Relays;
use lanradio_wire::site::resume;
use lanradio_wire::time::Instant;

impl Engine {
    /// This computer's part in the station.
    pub fn node(&self) -> &Node {
        &self.node
    }

    /// The choice of the station to play, with its player.
    pub fn selector(&self) -> &StationSelector {
        &self.selector
    }

    /// The selector, for the loudspeaker: it takes frames from the player, and reports its latency.
    pub fn selector_mut(&mut self) -> &mut StationSelector {
        &mut self.selector
    }

    /// Whether multicast works.
    pub fn multicast(&self) -> &MulticastHealth {
        &self.multicast
    }

    /// The health of multicast, for the program to report its link and its moves.
    pub fn multicast_mut(&mut self) -> &mut MulticastHealth {
        &mut self.multicast
    }

    /// Which listeners are present, and which are missing.
    pub fn attendance(&self) -> &Attendance {
        &self.attendance
    }

    /// The attendance, for the program to dismiss listeners.
    pub fn attendance_mut(&mut self) -> &mut Attendance {
        &mut self.attendance
    }

    /// Which node relays the station to which server.
    pub fn relays(&self) -> &Relays {
        &self.relays
    }

    /// The relays, for the program to report its connections.
    pub fn relays_mut(&mut self) -> &mut Relays {
        &mut self.relays
    }

    /// Lets `resumer` record the station, or put a stored one on air.
    pub fn advance_resumer(&mut self, resumer: &mut Resumer, site: SiteView, now: Instant) {
        resumer.advance(&mut self.node, site, now);
    }

    /// Keeps the stops that this room has seen with its `former` engine, before it moved to another station.
    pub fn inherit_stops(&mut self, former: &mut Engine) {
        *self.node.stopped_stations() = std::mem::take(former.node.stopped_stations());
    }

    /// A report for the site that a station which was stopped here is on air elsewhere.
    pub fn poll_stop_report(&mut self) -> Option<resume::Message> {
        let (id, side) = self.node.stopped_stations().poll_report()?;
        Some(resume::Message::Stopped { id, side })
    }

    /// Passes the result of its disk work to `resumer`.
    pub fn handle_resumer_disk(&mut self, resumer: &mut Resumer, done: Done, now: Instant) {
        resumer.handle_disk(done, &mut self.node, now);
    }

    /// Lets `resumer` record the last position, because the node is leaving the station.
    pub fn release_resumer(&mut self, resumer: &mut Resumer, site: SiteView) {
        resumer.handle_leave(&mut self.node, site);
    }
}
