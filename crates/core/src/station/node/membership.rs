//! Membership: the other nodes, and the order in which they take over.
//!
//! A follower sends a hello at once and then periodically. The leader ranks its heirs from the hellos, and lists them in its heartbeats.

use std::net::SocketAddr;
use std::time::Duration;

use super::{Event, Node, NodeContext};
use crate::station::rejections::Rejection;
use crate::station::roster::Heard;
use lanradio_wire::control::{Heartbeat, Hello, MAX_NAME_BYTES, Message};
use lanradio_wire::{FRAME, StationId, clip};

impl Node {
    /// Sets the port of the node API, and announces it at once.
    pub(crate) fn set_http_port(&mut self, port: u16) {
        self.ctx.config.http_port = port;
        self.ctx.session.assessed_at = None;
        self.ctx.timers.is_due = true;
        self.ctx.timers.hello_at = self.ctx.now;
    }

    /// Sets the notice that this node needs of a cut; `None` if it cannot tell.
    pub(crate) fn set_notice(&mut self, notice: Option<Duration>) {
        let frames = notice.map(|notice| notice.as_micros().div_ceil(FRAME.as_micros()));
        self.ctx.notice_frames = frames.and_then(|frames| frames.try_into().ok());
    }

    /// Renames this node, and announces the name at once.
    pub(crate) fn set_name(&mut self, name: &str) {
        self.ctx.config.name = clip(name, MAX_NAME_BYTES).into();
        self.ctx.timers.hello_at = self.ctx.now;
        self.ctx.timers.is_due = true;
    }
}

impl NodeContext {
    pub(super) fn hello(&self, founding: bool, station: Option<StationId>) -> Hello {
        Hello {
            node: self.config.node,
            name: self.config.name.clone(),
            founding,
            station,
            standing: self.session.readiness,
            held_to: self.session.held_to,
        }
    }

    /// Asks one node or the group for a heartbeat, with a hello that names no station.
    pub(super) fn ask_for_heartbeat(&mut self, to: Option<SocketAddr>) {
        self.send_control(to, Message::Hello(self.hello(false, None)));
    }

    /// Whether a hello asks for a heartbeat, and a leader may send one now.
    pub(super) fn owes_heartbeat(&mut self, to: SocketAddr, hello: &Hello) -> bool {
        if hello.station.is_some() || self.is_listening() {
            return false;
        }
        let peer = self.session.roster.get(hello.node);
        let is_known = peer.is_some_and(|peer| peer.addr.ip() == to.ip());
        let budget = if is_known {
            &mut self.rate_limits.answers_to_known
        } else {
            &mut self.rate_limits.answers
        };
        // A node that gets no answer hears the next heartbeat on the group, or asks again.
        budget.spend(self.now)
    }

    /// Whether a hello comes from a node of this station.
    pub(super) fn is_from_member(&self, hello: &Hello) -> bool {
        hello.station == Some(self.config.station)
    }

    /// Records the sender of a hello, if it is a node of this station. Returns true if it is a new one.
    pub(super) fn record_member(&mut self, from: SocketAddr, hello: &Hello) -> bool {
        if !self.is_from_member(hello) {
            return false;
        }
        let heard = self.session.roster.handle_hello(hello, from, self.now);
        if matches!(heard, Heard::Full) {
            self.refuse(Rejection::Crowd, Some(from));
        }
        matches!(heard, Heard::New)
    }

    /// Whether a live standby is present.
    pub(super) fn has_standby(&self) -> bool {
        self.session
            .roster
            .peers()
            .any(|(id, peer)| peer.readiness.standby && self.session.roster.is_alive(id, self.now))
    }

    /// Reports that this node joins the station of this heartbeat, instead of having its own.
    pub(super) fn report_joining(&mut self, from: SocketAddr, beat: &Heartbeat) {
        let track = beat.tracks.iter().flatten().next();
        let joined = Event::Joined {
            name: beat.name.clone(),
            title: track.map(|track| track.title.clone()).unwrap_or_default(),
            artist: track.map(|track| track.artist.clone()).unwrap_or_default(),
            station: beat.station,
            addr: from,
        };
        self.emit(joined);
    }
}
