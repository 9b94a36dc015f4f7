//! The receiving side of a bridge.
//!
//! It forwards the packets of the leader that this node follows, unless they have already crossed a bridge.

use super::{Datagram, Engine};
use crate::station::node::StreamPacket;
use crate::station::outlet::Bridged;
use lanradio_wire::Channel;
use lanradio_wire::control::Message;
use lanradio_wire::frames::Replica;
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::time::Instant;

impl Engine {
    /// Like [`Engine::handle_datagram`], for one side of a bridge. `message` is the parsed datagram, if it is a control message. Returns
    /// what to forward to the other side.
    pub fn handle_at_bridge(
        &mut self,
        datagram: &Datagram<'_>,
        message: Option<Message>,
        replica: &mut dyn Replica,
        now: Instant,
    ) -> Option<Bridged> {
        self.is_bridge = true;
        self.update_notice();
        let packet = match (&message, datagram.channel) {
            (Some(Message::Heartbeat(beat)), _) if beat.succession.is_bridged => return None,
            (Some(Message::Repair(repair) | Message::Frame(repair)), _) => {
                MediaPacket::parse(&repair.packet).ok()
            }
            (_, Channel::Media) => MediaPacket::parse(datagram.bytes).ok(),
            _ => None,
        };
        if packet.is_some_and(|packet| packet.element.flags.has(Flags::BRIDGED)) {
            return None;
        }
        let is_stream = !matches!(message, Some(Message::Repair(_)));
        let packet = packet
            .filter(|packet| !is_stream || !self.unicast.is_second_copy(packet, datagram.channel));
        let before = self.node.followed_term();
        self.handle_datagram(datagram, replica, now);
        // The node follows no term after the station's last heartbeat, so fall back to the term that it followed before.
        let station = self.node.config().station;
        let term = self.node.followed_term().or(before);
        let leader = term.and_then(|term| self.node.roster().get(term.leader));
        let is_from_leader = leader.is_some_and(|leader| leader.addr == datagram.from);
        let packet = packet
            .filter(|packet| packet.station == station)
            .map(|packet| StreamPacket::of(&packet));
        match message {
            Some(Message::Repair(_)) => packet.map(Bridged::Repair),
            Some(Message::Heartbeat(beat))
                if beat.station == station && term.is_none_or(|term| term == beat.term) =>
            {
                Some(Bridged::Heartbeat(beat, self.node.station_clock()))
            }
            Some(Message::Hush(hush)) if is_from_leader => Some(Bridged::Hush(hush)),
            None if datagram.channel == Channel::Rtcp && is_from_leader => {
                Some(Bridged::Rtcp(datagram.bytes.to_vec()))
            }
            _ => packet.map(Bridged::Media),
        }
    }
}
