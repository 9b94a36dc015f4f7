//! Dispatch of incoming datagrams to the node, the player and the multicast monitor.

use std::net::SocketAddr;

use super::{Engine, EngineOutput};
use crate::playout::store::Via;
use crate::station::multicast_health::Heard;
use crate::station::node::{Repaired, Verdict};
use lanradio_wire::command::Hush;
use lanradio_wire::control::{Message, State};
use lanradio_wire::foreign::ForeignPacket;
use lanradio_wire::frames::Replica;
use lanradio_wire::ids::ShortTerm;
use lanradio_wire::media::{MediaError, MediaPacket};
use lanradio_wire::time::Instant;
use lanradio_wire::{Channel, StationId, Term, rtcp, seal};

/// A datagram from another computer.
#[derive(Clone, Copy, Debug)]
pub struct Datagram<'a> {
    /// The port on which it arrived.
    pub channel: Channel,
    /// The sender's address.
    pub from: SocketAddr,
    /// The time of arrival, which may be long before it is read.
    pub arrived: Instant,
    /// The whole UDP payload.
    pub bytes: &'a [u8],
}

impl Engine {
    /// Handles a datagram from another computer. `now` is the time at which it was read.
    pub fn handle_datagram(
        &mut self,
        datagram: &Datagram<'_>,
        replica: &mut dyn Replica,
        now: Instant,
    ) {
        self.now = self.now.max(now);
        let expected = self.next_frame;
        match datagram.channel {
            Channel::Media => self.hear_media(datagram, replica),
            Channel::Rtcp => self.hear_rtcp(datagram),
            Channel::Control | Channel::Unicast => match Message::parse(datagram.bytes) {
                Ok(message) => {
                    self.multicast.handle_other_node(datagram.arrived);
                    self.hear_message(datagram, &message, replica);
                }
                Err(error) => match seal::overhear(datagram.bytes) {
                    Some(Message::Heartbeat(beat)) => {
                        self.hear_locked_heartbeat(&beat, datagram.arrived)
                    }
                    Some(_) => {}
                    None => self.refuse(error.reason()),
                },
            },
            Channel::Directory => {}
        }
        self.needs_full_turn |= self.next_frame != expected.plus(1);
    }

    pub(super) fn hear_message(
        &mut self,
        datagram: &Datagram<'_>,
        message: &Message,
        replica: &mut dyn Replica,
    ) {
        let from = datagram.from;
        match message {
            // If these were accepted from the group, every node would answer.
            Message::Nack(_) | Message::Subscribe(_) if datagram.channel != Channel::Unicast => {
                self.node.count_rejected("nack_to_group");
            }
            Message::Nack(nack) => {
                if !self.hear_subscriber_nack(from, *nack) {
                    self.hear_control(datagram, message);
                }
            }
            Message::Repair(repair) => self.hear_repair(datagram, &repair.packet, replica),
            Message::Subscribe(request) => self.hear_subscribe(from, request),
            Message::Subscription(answer) => self.hear_subscription(from, answer),
            Message::Frame(frame) => self.hear_frame(datagram, &frame.packet, replica),
            Message::Forwarded(forwarded) => self.hear_forwarded(datagram, forwarded, replica),
            Message::Ping(ping) => self.outputs.push_back(EngineOutput::Ping(from, *ping)),
            Message::Relaying(relaying) => {
                let sender = self.node.roster().get(relaying.node);
                if sender.is_some_and(|peer| peer.addr == from) {
                    self.relays.handle_relaying(relaying.clone(), self.now);
                }
            }
            Message::Goodbye(goodbye) => self.hear_goodbye(*goodbye),
            Message::Missing(missing) => self.hear_missing(from, missing),
            _ => self.hear_control(datagram, message),
        }
        self.observe(datagram, message);
    }

    /// Handles a packet of the stream that arrived on the media port or by subscription.
    pub(super) fn hear_packet(
        &mut self,
        packet: &MediaPacket<'_>,
        channel: Channel,
        arrived: Instant,
        replica: &mut dyn Replica,
    ) {
        // The last frames of the leader that stopped the station may arrive after its last heartbeat.
        let is_straggler = !packet.element.flags.stands_in()
            && self
                .ended
                .is_some_and(|(_, term, _)| term.short() == packet.element.term);
        if !is_straggler && self.shuns(packet.station) {
            return self.refuse("other_station");
        }
        let index = self.node.index_of(packet);
        let heard = match channel {
            Channel::Media => Heard::Frame(index),
            _ => Heard::UnicastFrame,
        };
        if self.unicast.is_second_copy(packet, channel) {
            if self.is_followed(packet.station, packet.element.term) {
                self.multicast.handle_heard(heard, arrived);
            }
            return;
        }
        self.unicast.handle_first_copy(packet, channel);
        let verdict = self.node.handle_media(packet, arrived, self.now);
        if verdict == Verdict::Followed {
            self.multicast.handle_heard(heard, arrived);
            if !packet.element.flags.stands_in() {
                self.next_frame = index.plus(1);
            }
        }
        self.keep(packet, replica);
        match verdict {
            Verdict::Followed | Verdict::Unknown => self.play(packet, arrived),
            Verdict::Rival => self.hold(packet, arrived),
            Verdict::Refused(reason) if self.plays => self.refuse(reason),
            Verdict::Refused(_) => {}
        }
    }

    /// Whether to ignore a station that is on air, because it was stopped here.
    fn shuns(&mut self, station: StationId) -> bool {
        let is_ending = matches!(self.node.state(), Some(State::Over(_)));
        let takes_part = self.node.config().station == station
            && self.node.followed_term().is_some()
            && !is_ending;
        !takes_part && self.node.stopped_stations().handle_heard(station, self.now)
    }

    fn is_followed(&self, station: StationId, term: ShortTerm) -> bool {
        station == self.node.config().station
            && self.node.followed_term().map(Term::short) == Some(term)
    }

    fn hear_media(&mut self, datagram: &Datagram<'_>, replica: &mut dyn Replica) {
        match MediaPacket::parse(datagram.bytes) {
            Ok(packet) if self.is_shut_out(packet.station) => self.refuse("other_station"),
            Ok(packet) => self.hear_packet(&packet, Channel::Media, datagram.arrived, replica),
            // A sender plays only its own station, never another program's stream.
            Err(MediaError::Foreign(_)) if self.plays && !self.node.config().sends => {
                self.hear_foreign(datagram);
            }
            Err(error) => self.refuse(error.reason()),
        }
    }

    fn hear_foreign(&mut self, datagram: &Datagram<'_>) {
        let from = datagram.from.ip();
        let arrived = datagram.arrived;
        match ForeignPacket::parse(datagram.bytes) {
            Ok(packet) => {
                let taken = self
                    .selector
                    .handle_foreign(&packet, from, arrived, self.now);
                self.must_prepare |= taken.is_ok() && self.selector.foreign().is_on_air();
            }
            Err(error) => self.refuse(error.reason()),
        }
    }

    fn hear_rtcp(&mut self, datagram: &Datagram<'_>) {
        match rtcp::goodbyes(datagram.bytes) {
            Ok(sources) => {
                if let Some(sent) = rtcp::sent(datagram.bytes) {
                    self.node.handle_sent(datagram.from, sent);
                }
                let foreign = self.selector.foreign_mut();
                foreign.handle_goodbyes(&sources, datagram.from.ip());
            }
            Err(error) => self.refuse(error.reason()),
        }
    }

    fn hear_control(&mut self, datagram: &Datagram<'_>, message: &Message) {
        let from = datagram.from;
        let arrived = datagram.arrived;
        let is_unicast = datagram.channel == Channel::Unicast;
        let mut was_tuned_in = false;
        match message {
            Message::Hello(hello) if !is_unicast && hello.station.is_none() => {
                self.askers.note(from.ip(), self.now);
                self.must_prepare |= self.plays && hello.founding;
            }
            // This heartbeat was overtaken by the station's final one, and would revive the station.
            Message::Heartbeat(beat)
                if self.ended.is_some_and(|(station, term, last)| {
                    (beat.station, beat.term) == (station, term) && beat.number < last
                }) =>
            {
                return;
            }
            Message::Heartbeat(beat) => {
                if let State::Over(_) = beat.state {
                    self.node.stopped_stations().handle_end(beat.station);
                } else if self.shuns(beat.station) {
                    return self.refuse("other_station");
                }
                self.note_open_heartbeat(beat);
                // Before the player has tuned in, there is no leader to check the heartbeat against, so it goes straight to the player.
                was_tuned_in = self.is_tuned_in(beat.station);
                if !was_tuned_in {
                    self.play_heartbeat(beat, arrived);
                }
            }
            _ => {}
        }
        let leader = self.node.followed_term();
        let is_accepted = self.node.handle_control(from, message, arrived, self.now);
        if let Message::Heartbeat(beat) = message
            && was_tuned_in
        {
            let leaders = [leader, self.node.followed_term()];
            if leader.is_none() || is_accepted && leaders.contains(&Some(beat.term)) {
                self.play_heartbeat(beat, arrived);
            }
        }
        if let Message::Heartbeat(beat) = message
            && matches!(beat.state, State::Over(_))
            && is_accepted
            && leader == Some(beat.term)
        {
            self.ended = Some((beat.station, beat.term, beat.number));
        }
        if let Message::Heartbeat(beat) = message
            && is_accepted
        {
            self.release_music(beat, arrived);
        }
        // The Hush of a stop counts even after the final heartbeat, when the node follows no leader any more.
        let has_ended = |hush: &Hush| {
            self.ended
                .is_some_and(|(station, term, _)| (station, term) == (hush.station, hush.term))
        };
        if let Message::Hush(hush) = message
            && (is_accepted || has_ended(hush))
        {
            self.hush(hush);
        }
        // The node rejects the second copy of a heartbeat, but a copy on the group still proves that multicast works.
        if let Message::Heartbeat(beat) = message
            && self.is_followed(beat.station, beat.term.short())
        {
            if !is_unicast {
                self.multicast.handle_heard(Heard::Heartbeat, arrived);
            } else if is_accepted {
                self.multicast
                    .handle_heard(Heard::UnicastHeartbeat, arrived);
            }
        }
    }

    /// Handles a retransmitted frame. Unsolicited repairs are rejected.
    fn hear_repair(&mut self, datagram: &Datagram<'_>, bytes: &[u8], replica: &mut dyn Replica) {
        let packet = match MediaPacket::parse(bytes) {
            Ok(packet) => packet,
            Err(error) => return self.refuse(error.reason()),
        };
        let is_multicast = datagram.channel == Channel::Control;
        let repaired = self
            .node
            .handle_repair(datagram.from, &packet, is_multicast, self.now);
        if repaired == Repaired::Refused {
            return self.refuse("unasked");
        }
        if !self
            .node
            .is_of_leader(packet.element.term, packet.element.plan)
        {
            return self.refuse("stale_term");
        }
        self.keep(&packet, replica);
        let via = if is_multicast {
            Via::Multicast
        } else {
            Via::Unicast
        };
        self.play_repair(&packet, via, repaired.after(), datagram.arrived);
    }

    fn keep(&mut self, packet: &MediaPacket<'_>, replica: &mut dyn Replica) {
        self.node.keep_mixed(packet);
        if let Some((asset, k)) = self.node.place(packet) {
            replica.store(asset, k, packet.payload);
        }
    }
}
