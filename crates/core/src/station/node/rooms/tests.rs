//! Tests of the balance between rooms, on nodes that exchange only volume messages.

use std::time::Duration;

use super::*;
use crate::station::node::{Config, NodeOutput};
use VolumeChange::{By, Mute, MutedAt, To};
use lanradio_wire::control::Hello;
use lanradio_wire::room::MAX_VOLUME;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, StationId};

const STATION: StationId = StationId(7);
const NOW: Instant = Instant::from_micros(1_000_000);

/// Nodes that know each other. The first ones are rooms.
struct House {
    nodes: Vec<Node>,
    commands: u64,
}

fn addr(at: usize) -> SocketAddr {
    SocketAddr::from(([192, 0, 2, at as u8 + 1], 5_000))
}

impl House {
    fn new(percents: &[u16]) -> House {
        let mut house = House {
            nodes: Vec::new(),
            commands: 0,
        };
        for percent in percents {
            house.join(Some(*percent));
        }
        house
    }

    /// Adds a node, and lets every room send its periodic report.
    fn join(&mut self, percent: Option<u16>) -> usize {
        let at = self.nodes.len();
        let config = Config {
            node: NodeId((at as u64 + 1) << 48),
            name: format!("room {at}"),
            station: STATION,
            sends: false,
            standby: false,
            priority: 0,
            quorum: 1,
            http_port: 0,
            seed: 1,
            buffer: Duration::from_millis(500),
            first_frame: FrameIndex(0),
        };
        let mut node = Node::new(config, NOW);
        node.follow(Some(STATION));
        if let Some(percent) = percent {
            let is_muted = false;
            node.set_volume(Volume { percent, is_muted }, MAX_VOLUME);
        }
        self.nodes.push(node);
        for from in 0..=at {
            let hello = Message::Hello(Hello {
                node: self.nodes[from].ctx.config.node,
                name: String::new(),
                founding: false,
                station: Some(STATION),
                standing: Default::default(),
                held_to: None,
            });
            for node in &mut self.nodes {
                node.handle_control(addr(from), &hello, NOW, NOW);
            }
        }
        for node in &mut self.nodes {
            node.ctx.announce_volume();
        }
        self.deliver();
        at
    }

    fn deliver(&mut self) {
        let poll = |(from, node): (usize, &mut Node)| Some((from, node.poll_output()?));
        while let Some((from, output)) = self.nodes.iter_mut().enumerate().find_map(poll) {
            let NodeOutput::Control { to, message } = output else {
                continue;
            };
            let message = Message::parse(&message.to_bytes()).unwrap();
            for (at, node) in self.nodes.iter_mut().enumerate() {
                if to.is_none_or(|to| to == addr(at)) {
                    node.handle_control(addr(from), &message, NOW, NOW);
                }
            }
        }
    }

    fn send(&mut self, from: usize, command: RoomCommand) {
        let node = &mut self.nodes[from];
        assert!(node.handle_volume(command, NOW));
        node.tick_commands();
        self.deliver();
    }

    fn turn_one(&mut self, from: usize, room: usize, change: VolumeChange) {
        self.commands += 1;
        let command = RoomCommand {
            room: self.nodes[room].ctx.config.node,
            number: self.commands,
            change,
            weight: None,
        };
        self.send(from, command);
    }

    fn plan(&mut self, from: usize, change: VolumeChange) -> Vec<RoomCommand> {
        self.commands += 1;
        self.nodes[from].plan_all_rooms(self.commands, change)
    }

    /// Changes all rooms at one node, and returns their volumes.
    fn turn_all(&mut self, from: usize, change: VolumeChange) -> Vec<u16> {
        for command in self.plan(from, change) {
            self.send(from, command);
        }
        self.volumes().map(|volume| volume.percent).collect()
    }

    fn volumes(&self) -> impl Iterator<Item = Volume> {
        self.nodes.iter().filter_map(Node::volume)
    }
}

#[test]
fn balance_survives_zero_and_full_volume() {
    let mut house = House::new(&[90, 10, 0]);
    assert_eq!(house.turn_all(0, To(0)), [0, 0, 0]);
    assert_eq!(house.turn_all(0, To(100)), [100, 11, 0]);
    assert_eq!(house.turn_all(0, To(90)), [90, 10, 0]);
}

#[test]
fn balance_survives_steps_down_to_zero_at_changing_nodes() {
    let mut house = House::new(&[80, 20, 7]);
    for level in (0..80).rev().chain(1..80) {
        house.turn_all(usize::from(level) % 3, To(level));
    }
    assert_eq!(house.turn_all(0, To(80)), [80, 20, 7]);
    for step in 0..9 {
        house.turn_all(step % 3, By(-10));
    }
    assert_eq!(house.turn_all(1, By(40)), [40, 10, 4]);
    assert_eq!(house.turn_all(2, By(40)), [80, 20, 7]);
}

#[test]
fn node_that_joins_during_the_silence_restores_the_balance() {
    let mut house = House::new(&[80, 20]);
    house.turn_all(0, To(0));
    let sender = house.join(None);
    assert_eq!(house.turn_all(sender, To(80)), [80, 20]);
}

#[test]
fn changing_one_room_sets_a_new_balance() {
    let mut house = House::new(&[80, 20, 40]);
    house.turn_all(0, To(40));
    house.turn_one(1, 1, To(30));
    house.turn_one(1, 2, To(0));
    house.turn_all(2, To(0));
    assert_eq!(house.turn_all(0, To(80)), [80, 60, 0]);
}

#[test]
fn maximum_of_a_room_does_not_shift_the_balance() {
    let mut house = House::new(&[80, 70]);
    house.nodes[0].ctx.room.set_max_percent(80);
    assert_eq!(house.turn_all(0, To(100)), [80, 88]);
    assert_eq!(house.turn_all(1, By(10)), [80, 96]);
    assert_eq!(house.turn_all(1, To(80)), [80, 70]);
}

#[test]
fn rooms_turned_to_zero_one_by_one_come_back_in_balance() {
    let mut house = House::new(&[80, 20]);
    house.turn_one(0, 0, To(0));
    house.turn_one(0, 1, To(0));
    assert_eq!(house.turn_all(1, To(40)), [40, 10]);
}

#[test]
fn room_that_started_at_zero_comes_up_as_the_quietest() {
    assert_eq!(House::new(&[0, 0]).turn_all(0, To(30)), [30, 30]);
    let mut house = House::new(&[80, 20]);
    house.turn_all(0, To(0));
    house.join(Some(0));
    assert_eq!(house.turn_all(0, To(80)), [80, 20, 20]);
}

#[test]
fn room_that_misses_a_command_does_not_shift_the_balance() {
    let mut house = House::new(&[80, 20]);
    let reaches_only = house.plan(0, To(0))[0];
    house.send(0, reaches_only);
    assert_eq!(house.turn_all(0, To(40)), [40, 10]);
}

#[test]
fn muted_rooms_stay_muted() {
    let mut house = House::new(&[80, 20]);
    let muted = |house: &House| Vec::from_iter(house.volumes().map(|volume| volume.is_muted));
    house.turn_one(0, 1, Mute(true));
    assert_eq!(house.turn_all(0, To(40)), [40, 10]);
    assert_eq!(muted(&house), [false, true]);
    assert_eq!(house.turn_all(0, MutedAt(0)), [0, 0]);
    assert_eq!(muted(&house), [true, true]);
    house.turn_all(1, Mute(false));
    assert_eq!(house.turn_all(1, To(80)), [80, 20]);
    assert_eq!(muted(&house), [false, false]);
}

#[test]
fn room_that_joins_during_the_silence_does_not_keep_the_others_silent() {
    let mut house = House::new(&[90, 10]);
    house.turn_all(0, To(0));
    house.join(Some(50));
    assert_eq!(house.turn_all(0, To(90)), [90, 10, 50]);
}

#[test]
fn room_that_was_at_zero_on_its_own_stays_there_when_another_joins() {
    let mut house = House::new(&[90, 10]);
    house.turn_one(0, 1, To(0));
    house.join(Some(50));
    assert_eq!(house.turn_all(0, To(45)), [45, 0, 25]);
}
