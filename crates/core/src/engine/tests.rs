//! Tests of how the node, the player and the multicast monitor of one computer work together.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::*;
use crate::playout::store::Via;
use crate::station::node::Fetch;
use crate::station::queue::{EntryId, Finished, Label, Place, Turn};
use crate::station::supplier::{EncoderEvent, NewSong};
use lanradio_wire::asset::Asset;
use lanradio_wire::control::{Heartbeat, Message};
use lanradio_wire::frames::Replica;
use lanradio_wire::ids::Numbering;
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::repair::Nack;
use lanradio_wire::{Channel, FrameIndex, NodeId, PlanDigest, StationId, Term, TrackId};

const SONG: TrackId = TrackId([1; 16]);
const FRAMES: u64 = 1_000;

/// Frames by track and number.
#[derive(Default)]
struct Shelf(BTreeMap<(TrackId, u64), Vec<u8>>);

impl Frames for Shelf {
    fn packet(&self, track: TrackId, k: u64) -> Option<&[u8]> {
        self.0.get(&(track, k)).map(Vec::as_slice)
    }

    fn held_from(&self, track: TrackId, k: u64) -> u64 {
        let held = (k..).take_while(|k| self.0.contains_key(&(track, *k)));
        held.count() as u64
    }

    fn end(&self, track: TrackId) -> u64 {
        let all = self.0.range((track, 0)..=(track, u64::MAX));
        all.last().map_or(0, |((_, k), _)| k + 1)
    }
}

impl Replica for Shelf {
    fn store(&mut self, asset: Asset, k: u64, packet: &[u8]) {
        self.0.insert((asset.id(), k), packet.to_vec());
    }
}

struct Computer {
    engine: Engine,
    shelf: Shelf,
    played: Vec<FrameIndex>,
    concealed: usize,
    health_events: Vec<HealthEvent>,
    frames_sent: usize,
    /// Whether multicast fails to reach this computer.
    lacks_multicast: bool,
    is_dead: bool,
}

/// Computers on a network without latency. The first one sends a song.
struct Room {
    now: Instant,
    computers: Vec<Computer>,
    /// Frames that the network drops.
    lost: Vec<FrameIndex>,
    /// Whether the network carries subscriptions, which would bring lost frames before any repair.
    has_subscriptions: bool,
    /// Whether any repair has been sent.
    repaired: bool,
    /// The last heartbeat, and when it was sent.
    beat: Option<(Heartbeat, Instant)>,
}

fn addr(number: usize) -> SocketAddr {
    SocketAddr::from(([192, 0, 2, number as u8 + 1], 5_010))
}

impl Room {
    /// A sender with a song, and a listener that is a standby if `keeps_copy` is set.
    fn new(keeps_copy: bool) -> Room {
        let mut room = Room::idle(keeps_copy);
        room.add_song();
        room
    }

    /// Like `new`, but the sender has no song yet.
    fn idle(keeps_copy: bool) -> Room {
        let now = Instant::from_micros(77_000_123);
        let computer = |number: usize| {
            let sends = number == 0;
            let id = number as u64 + 1;
            let node = node::Config {
                node: NodeId(id << 32),
                name: format!("computer {id}"),
                station: StationId(id as u32),
                sends,
                standby: sends || keeps_copy,
                priority: 0,
                quorum: 1,
                http_port: 8_080,
                seed: id,
                buffer: Duration::from_millis(500),
                first_frame: FrameIndex(0),
            };
            let config = Config {
                node,
                player: Some(player::Config::default()),
                seed: !id,
                is_down: false,
            };
            Computer {
                engine: Engine::new(config, now),
                shelf: Shelf::default(),
                played: Vec::new(),
                concealed: 0,
                health_events: Vec::new(),
                frames_sent: 0,
                lacks_multicast: false,
                is_dead: false,
            }
        };
        let computers = vec![computer(0), computer(1)];
        Room {
            now,
            computers,
            lost: Vec::new(),
            has_subscriptions: false,
            repaired: false,
            beat: None,
        }
    }

    /// Gives the sender a fully encoded song.
    fn add_song(&mut self) {
        let sender = &mut self.computers[0];
        for k in 0..FRAMES {
            sender.shelf.store(Asset::Audio(SONG), k, &[0xfc, k as u8]);
        }
        let node = &mut sender.engine.node;
        let id = EntryId(SONG.0);
        node.add_song(&NewSong {
            intent: Default::default(),
            id,
            source: None,
            is_listed: true,
            turn: Turn::Once,
            place: Place::End,
            label: Label::new("song", "band"),
        });
        assert_eq!(node.begin_encoding(id), Some(SONG));
        let finished = Finished {
            frames: FRAMES,
            hash: [0; 32],
        };
        node.handle_encoder(SONG, EncoderEvent::Finished(finished));
        node.set_listing(false);
    }

    fn run_for(&mut self, ms: u64) {
        for _ in 0..ms / 5 {
            self.now += Duration::from_millis(5);
            for number in 0..self.computers.len() {
                let computer = &mut self.computers[number];
                if !computer.is_dead {
                    computer.engine.handle_timeout(self.now, &computer.shelf);
                    self.drain_outputs(number);
                }
            }
        }
    }

    fn drain_outputs(&mut self, number: usize) {
        while let Some(output) = self.computers[number].engine.poll_output() {
            let computer = &mut self.computers[number];
            match output {
                EngineOutput::Node(output) => self.handle_node_output(number, output),
                EngineOutput::Unicast { to, message }
                    if self.has_subscriptions && to.contains(&addr(1 - number)) =>
                {
                    self.send(number, Channel::Unicast, &message.to_bytes())
                }
                EngineOutput::Player(Decision::Play { index }) => computer.played.push(index),
                EngineOutput::Player(Decision::Conceal { .. }) => computer.concealed += 1,
                EngineOutput::Multicast(multicast_health::Output::Report(event)) => {
                    computer.health_events.push(event)
                }
                _ => {}
            }
        }
    }

    fn handle_node_output(&mut self, number: usize, output: NodeOutput) {
        let other = 1 - number;
        match output {
            NodeOutput::Media(frame) => {
                self.computers[number].frames_sent += 1;
                let packet = frame.packet();
                let numbering = lanradio_wire::ids::Numbering::of(packet.station);
                let index = numbering.index(packet.element.index_high, packet.seq);
                if !self.lost.contains(&index) {
                    self.send(number, Channel::Media, &frame.to_bytes());
                }
            }
            NodeOutput::Control { to, message } => {
                let channel = to.map_or(Channel::Control, |_| Channel::Unicast);
                let bytes = message.to_bytes();
                self.repaired |= matches!(message, Message::Repair(_));
                if let Message::Heartbeat(beat) = message {
                    self.beat = Some((*beat, self.now));
                }
                self.send(number, channel, &bytes);
            }
            NodeOutput::Fetch(Fetch::Plan { request, .. }) => {
                let plan = self.computers[other]
                    .engine
                    .node
                    .plan_bytes(request, self.now);
                let node = &mut self.computers[number].engine.node;
                node.handle_plan(request.digest, &plan.unwrap(), self.now)
                    .unwrap();
            }
            NodeOutput::Fetch(Fetch::Frames { asset, first, .. }) => {
                let copied = self.computers[other].shelf.0.range((asset.id(), first)..);
                let copied: Vec<_> = copied.map(|(at, packet)| (*at, packet.clone())).collect();
                let computer = &mut self.computers[number];
                computer.shelf.0.extend(copied);
                computer.engine.node.handle_frames(true, None, self.now);
            }
            _ => {}
        }
    }

    fn send(&mut self, from: usize, channel: Channel, bytes: &[u8]) {
        let computer = &mut self.computers[1 - from];
        if computer.is_dead || computer.lacks_multicast && channel != Channel::Unicast {
            return;
        }
        let datagram = Datagram {
            channel,
            from: addr(from),
            arrived: self.now,
            bytes,
        };
        computer
            .engine
            .handle_datagram(&datagram, &mut computer.shelf, self.now);
    }

    /// A rival leader's term, whose counter exceeds the sender's by `above`.
    fn rival(&self, above: u32) -> Term {
        let term = self.computers[0].engine.node.followed_term().unwrap();
        Term {
            counter: term.counter + above,
            leader: NodeId(9 << 32),
        }
    }

    /// Delivers frame `index` to the listener with the given term, plan and flags, as a rival leader would send it.
    fn deliver_frame(&mut self, index: FrameIndex, term: Term, plan: PlanDigest, flags: Flags) {
        let node = &self.computers[0].engine.node;
        let numbering = Numbering::of(node.config().station);
        let slot = node.plan().timeline.slot(index).unwrap();
        let header = (term.short(), plan, flags);
        let packet = MediaPacket::place(&numbering, index, slot, false, header, &[0xfc, 77]);
        self.send(0, Channel::Media, &packet.to_bytes());
    }
}

#[test]
fn a_sender_hears_its_own_station_as_the_others_do() {
    let mut room = Room::new(true);
    room.run_for(5_000);
    let [sender, listener] = &room.computers[..] else {
        panic!("two computers");
    };
    let heard = listener.played.len();
    assert!(heard > 150, "{heard} frames");
    assert!(sender.played.ends_with(&listener.played[10..]));
    assert_eq!((sender.concealed, listener.concealed), (0, 0));
}

#[test]
fn lost_frames_are_repaired_from_the_replica_or_by_the_sender() {
    for (keeps_copy, via) in [(true, Via::Replica), (false, Via::Unicast)] {
        let mut room = Room::new(keeps_copy);
        room.lost = (100..110).map(FrameIndex).collect();
        room.run_for(5_000);
        let listener = &room.computers[1];
        assert_eq!(listener.concealed, 0, "{via:?}");
        let player = listener.engine.selector.player().unwrap();
        let info = player.frames().info(FrameIndex(105)).unwrap();
        assert_eq!(info.via, via);
    }
}

#[test]
fn node_without_multicast_subscribes_and_plays_on() {
    let mut room = Room::new(false);
    room.has_subscriptions = true;
    room.run_for(3_000);
    room.computers[1].lacks_multicast = true;
    room.run_for(8_000);
    let listener = &room.computers[1];
    assert_eq!(listener.health_events, [HealthEvent::Outage]);
    assert_eq!(room.computers[0].engine.subscriber_count(), 1);
    assert!(!listener.engine.must_poll());
    let last = listener.played.last().unwrap();
    assert!(last.0 > 450, "{last}");
    assert_eq!(listener.concealed, 0);
}

#[test]
fn heartbeats_without_progress_do_not_silence_a_lone_survivor() {
    for channel in [Channel::Control, Channel::Unicast] {
        let mut room = Room::new(true);
        room.run_for(3_000);
        room.computers[0].is_dead = true;
        let mut beat = room.beat.clone().unwrap().0;
        for _ in 0..50 {
            room.run_for(100);
            beat.number += 1;
            room.send(
                0,
                channel,
                &Message::Heartbeat(Box::new(beat.clone())).to_bytes(),
            );
        }
        let sent = room.computers[1].frames_sent;
        assert!(sent >= 245, "{channel:?}: {sent}");
    }
}

/// An idle station sends ten heartbeats a second. A stray one from another part of the network arrives between two of them.
#[test]
fn one_stray_heartbeat_does_not_silence_an_idle_station() {
    let mut room = Room::idle(false);
    room.run_for(2_000);
    while room.now.since(room.beat.as_ref().unwrap().1) != Duration::from_millis(60) {
        room.run_for(5);
    }
    let stray = Heartbeat {
        term: room.rival(1),
        number: 1,
        ..room.beat.clone().unwrap().0
    };
    let stray = Message::Heartbeat(Box::new(stray)).to_bytes();
    room.send(0, Channel::Control, &stray);
    room.add_song();
    room.run_for(3_000);
    let listener = &room.computers[1];
    assert_eq!(listener.played.first(), Some(&FrameIndex(0)));
    assert!(listener.played.len() > 100 && listener.concealed == 0);
}

#[test]
fn no_frame_is_missed_when_a_rival_takes_over_while_the_old_leader_is_heard() {
    let mut room = Room::new(false);
    room.run_for(3_000);
    let rival = room.rival(1);
    let plan = PlanDigest(77);
    let first = room.computers[0].engine.node.next();
    for n in 0..60 {
        room.run_for(20);
        // Both leaders send for five frames, which is too short for the listener to switch. Then the old one dies.
        room.computers[0].is_dead = n >= 5;
        room.deliver_frame(first.plus(n), rival, plan, Flags::default());
    }
    room.run_for(400);
    let listener = &room.computers[1];
    assert_eq!(
        listener.engine.node.followed_term().unwrap().short(),
        rival.short()
    );
    assert_eq!(listener.concealed, 0);
    assert!(
        listener.played.last() > Some(&first.plus(50)),
        "{:?}",
        listener.played.last()
    );
    let player = listener.engine.selector.player().unwrap();
    for n in [0, 4, 5, 6, 7, 8, 50] {
        assert_eq!(
            player.frames().info(first.plus(n)).unwrap().plan,
            plan,
            "{n}"
        );
    }
}

#[test]
fn frames_of_a_rejected_leader_are_not_played() {
    let mut room = Room::new(false);
    room.run_for(3_000);
    let next = room.computers[0].engine.node.next();
    let plan = PlanDigest(77);
    let plain = Flags::default();
    room.deliver_frame(next, room.rival(0), plan, Flags::SOLO);
    room.deliver_frame(next, room.rival(5_000), plan, plain);
    let old = Term {
        counter: 0,
        ..room.rival(0)
    };
    room.deliver_frame(next, old, plan, plain);
    room.run_for(1_000);
    let listener = &room.computers[1];
    let rejected = listener.engine.statistics().rejected;
    for reason in ["solo", "term_leap", "stale_term"] {
        assert_eq!(rejected.get(reason), Some(&1), "{reason}");
    }
    let player = listener.engine.selector.player().unwrap();
    assert_ne!(player.frames().info(next).unwrap().plan, plan);
    assert_eq!(listener.concealed, 0);
}

#[test]
fn multicast_nack_is_not_answered() {
    let mut room = Room::new(true);
    room.run_for(2_000);
    let station = room.computers[0].engine.node.config().station;
    let nack = Message::Nack(Nack {
        station,
        node: NodeId(2 << 32),
        first: FrameIndex(40),
        bitmap: 0,
    });
    room.send(1, Channel::Control, &nack.to_bytes());
    let node = &room.computers[0].engine.node;
    assert_eq!(node.rejected()["nack_to_group"], 1);
    room.drain_outputs(0);
    assert!(!room.repaired, "nothing is sent again");
}

#[test]
fn unknown_messages_and_other_protocols_are_counted() {
    let mut room = Room::new(true);
    for datagram in [&b"LRC\x03\x81\x18\x63"[..], b"LRC\x04", b"\x01\x00"] {
        room.send(0, Channel::Control, datagram);
    }
    let refused = room.computers[1].engine.statistics().rejected;
    assert_eq!(refused["control_unknown"], 1);
    assert_eq!(refused["control_version"], 2);
}
