//! The engine's entry points for this computer's settings and state. Each one forwards to the station's node.

use crate::engine::Engine;
#[cfg(debug_assertions)]
use crate::station::node::Flaw;
use crate::station::planner::TimetableRequests;
use lanradio_wire::control::Message;
use lanradio_wire::report::Report;
use lanradio_wire::room::Volume;
use lanradio_wire::site::SpeakerId;
use lanradio_wire::time::Instant;

impl Engine {
    /// Renames this node, and announces the name at once.
    pub fn set_name(&mut self, name: &str) {
        self.node.set_name(name);
    }

    /// Sets this node's volume, and announces it if it is new.
    pub fn set_volume(&mut self, volume: Volume) {
        self.node.set_volume(volume);
    }

    /// Sets the id by which the site knows this node's loudspeaker.
    pub fn set_speaker(&mut self, speaker: SpeakerId) {
        self.node.set_speaker(speaker);
    }

    /// Sets the port of the node API, and announces it at once.
    pub fn set_http_port(&mut self, port: u16) {
        self.node.set_http_port(port);
    }

    /// Sets this node's health report, for its leader and for status queries. Call it about once a second.
    pub fn set_report(&mut self, report: Report) {
        self.node.set_report(report);
        self.update_notice();
    }

    /// Sets whether the room has an amplifier that has to be switched on.
    pub fn set_amplifier_off(&mut self, is_off: bool) {
        if std::mem::replace(&mut self.is_amplifier_off, is_off) != is_off {
            self.update_notice();
        }
    }

    /// Sets whether this node may still produce sound that is not in the queue.
    pub fn set_staying(&mut self, stays: bool) {
        self.node.set_staying(stays);
    }

    /// Sets the timetable's requests, whose songs this node shuffles and trims while it leads.
    pub fn set_timetable_requests(&mut self, requests: TimetableRequests) {
        self.node.set_timetable_requests(requests);
    }

    /// Sets by how much songs overlap while this node leads.
    pub fn set_crossfade(&mut self, overlap: std::time::Duration) {
        self.node.set_crossfade(overlap);
    }

    /// Sets whether a user is viewing the queue here.
    pub fn set_watched(&mut self, watched: bool) {
        self.node.set_watched(watched);
    }

    /// Reports that this node, so far audible only on its own machine, has joined a network.
    pub fn handle_network(&mut self, now: Instant) {
        self.node.handle_network(now);
    }

    /// Updates the timestamps of a probe or its answer.
    pub fn handle_sending(&mut self, message: &mut Message, now: Instant) {
        self.node.handle_sending(message, now);
    }

    /// Starts to leave the station.
    pub fn handle_leave(&mut self, now: Instant) {
        self.node.handle_leave(now);
    }

    /// Makes this node break a rule.
    #[cfg(debug_assertions)]
    pub fn break_on_purpose(&mut self, flaw: Flaw) {
        self.node.break_on_purpose(flaw);
    }
}
