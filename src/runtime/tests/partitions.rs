//! Plain rooms that sleep or are cut off while somebody stops the music.

use std::time::Duration;

use super::storage::Card;
use super::world::WallClock;
use super::*;
use lanradio_wire::Channel;
use lanradio_wire::site::time::Source;

/// Two sides are one within this time of hearing each other.
const UNITES_WITHIN_S: f64 = 15.0;
/// All partitions of three computers, as each one's network. Network 0 has the majority.
const PARTITIONS: [[usize; 3]; 5] = [[0, 0, 0], [1, 0, 0], [0, 1, 0], [0, 0, 1], [1, 2, 3]];

/// Computers with a room each. The first one also runs the sender.
struct House {
    world: World,
    rooms: Vec<Id>,
}

impl House {
    fn new(rooms: usize, flags: impl Fn() -> Flags) -> House {
        let mut world = World::with(&["a"]);
        let rooms =
            Vec::from_iter((0..rooms).map(|n| world.listen(&format!("room {n}"), &flags())));
        let mut house = House { world, rooms };
        house.send(flags());
        house
    }

    fn send(&mut self, flags: Flags) {
        let computer = Some(self.world[self.rooms[0]].addr.ip());
        self.world.send(
            "room 0",
            &["a"],
            &Flags {
                computer,
                looped: true,
                card: None,
                ..flags
            },
        );
        self.world.run(5.0);
    }

    /// Plugs each computer into a network. With `sleeps`, those that are not on network 0 fall asleep.
    fn split(&mut self, networks: &[usize], sleeps: bool) {
        for (room, network) in self.rooms.iter().zip(networks) {
            for id in self.world.running() {
                if self.world[id].addr.ip() == self.world[*room].addr.ip() {
                    self.world[id].network = *network;
                    self.world[id].is_asleep = sleeps && *network != 0;
                }
            }
        }
    }

    fn heal(&mut self) {
        self.split(&vec![0; self.rooms.len()], false);
    }

    /// Stops the music on a network. Returns false if nobody leads there.
    fn stop(&mut self, network: usize) -> bool {
        let mut nodes = self.world.running();
        nodes.retain(|id| self.world[*id].network == network);
        let is_stopped = nodes.iter().any(|id| self.world.ask(*id, Stop).is_ok());
        self.world.run(1.0);
        is_stopped
    }

    /// Which rooms sound in the next seconds, however briefly.
    fn listen(&mut self, seconds: f64) -> Vec<bool> {
        for room in &self.rooms {
            self.world[*room].output().audible = 0;
        }
        self.world.run(seconds);
        self.rooms
            .iter()
            .map(|room| self.world[*room].output().audible > 0)
            .collect()
    }
}

/// S11: the rooms of a majority that has stopped the music never sound again, and the others fall silent once they meet one of them.
///
/// The music is stopped in one of the three partitions, and started from its beginning in the others.
fn stop_holds_through_any_three_partitions(quorum: Option<u16>) {
    for number in 0..5 * 5 * 5 {
        let sequence = [1, 5, 25].map(|digit| PARTITIONS[number / digit % 5]);
        let sleeps = number % 2 == 1;
        let mut house = House::new(3, || Flags { quorum, ..flags() });
        let mut stopped = [false; 3];
        for (step, networks) in sequence.into_iter().chain([PARTITIONS[0]]).enumerate() {
            let slept = [0, 1, 2].map(|room| house.world[house.rooms[room]].is_asleep);
            house.split(&networks, sleeps);
            let heard = [4.0, 0.3, 1.0, 0.3].map(|seconds| house.listen(seconds));
            let [_, during_hold, _, after_hold] = &heard;
            let majority = Vec::from_iter((0..3).filter(|room| networks[*room] == 0));
            // Two of the four nodes are on the first computer.
            let can_play = !majority.is_empty() && (quorum.is_none() || networks[0] == 0);
            let is_over = stopped.contains(&true);
            let case = format!("{sequence:?}, step {step}, sleep: {sleeps}: {heard:?}");
            for room in (0..3).filter(|room| stopped[*room]) {
                assert!(heard.iter().all(|sounds| !sounds[room]), "{case}");
            }
            let plays = can_play && !is_over;
            for &room in &majority {
                // A room that wakes may hold its music back for five seconds.
                let is_held = slept[room] && !during_hold[room];
                assert!(during_hold[room] == plays || is_held, "{case}");
                assert_eq!(after_hold[room], plays, "{case}");
            }
            if is_over || !can_play {
                continue;
            }
            if step >= number % 3 {
                assert!(house.stop(0), "{case}");
                stopped = networks.map(|network| network == 0);
            } else {
                house
                    .world
                    .change(house.rooms[majority[0]], Change::Previous);
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn stop_of_the_majority_holds_through_any_three_partitions() {
    stop_holds_through_any_three_partitions(None);
}

#[test]
#[ignore = "slow"]
fn stop_of_a_quorum_holds_through_any_three_partitions() {
    stop_holds_through_any_three_partitions(Some(3));
}

#[test]
#[ignore = "slow"]
fn laptop_that_slept_through_stops_is_heard_in_no_room() {
    let kinds: [fn() -> Flags; 2] = [flags, || resident(&Card::default())];
    for (kind, (rooms, stops)) in kinds
        .into_iter()
        .flat_map(|kind| [(2, 1), (3, 1), (3, 3)].map(|case| (kind, case)))
    {
        let mut house = House::new(rooms, kind);
        house.split(&[0, 1, 0], true);
        assert!(house.stop(0));
        for _ in 1..stops {
            house.send(flags());
            assert!(house.stop(0));
        }
        house.world.run(60.0);
        // Its Wi-Fi takes a moment to come back.
        house.split(&[0, 1, 0], false);
        assert_eq!(house.listen(3.0), vec![false; rooms]);
        house.heal();
        assert_eq!(house.listen(UNITES_WITHIN_S), vec![false; rooms]);
        house.send(flags());
        assert_eq!(house.listen(0.3), vec![true; rooms]);
    }
}

#[test]
#[ignore = "slow"]
fn residents_keep_a_stop_through_a_power_cut() {
    let mut house = House::new(2, flags);
    let card = Card::default();
    let shop = house.world.listen("shop", &resident(&card));
    house.world.run(10.0);
    house.split(&[0, 1], true);
    assert!(house.stop(0));
    house.world.run(5.0);
    house.world.kill(house.rooms[0]);
    house.world.kill(shop);
    house.rooms[0] = house.world.listen("shop", &resident(&card));
    house.world.run(10.0);
    house.heal();
    assert_eq!(house.listen(UNITES_WITHIN_S), [false; 2]);
}

#[test]
#[ignore = "slow"]
fn side_with_more_rooms_wins_with_or_without_multicast() {
    let no_multicast: &[Channel] = &[Channel::Media, Channel::Rtcp, Channel::Control];
    for (blocked, stopped) in [(&[][..], 0), (&[], 1), (no_multicast, 0), (no_multicast, 1)] {
        let mut house = House::new(3, flags);
        for id in house.world.running() {
            house.world[id].blocked = blocked;
        }
        house.world.run(10.0);
        house.split(&[0, 0, 1], false);
        house.world.run(2.0);
        assert!(house.stop(stopped));
        house.world.run(20.0);
        house.heal();
        let plays_on = stopped == 1;
        assert_eq!(
            house.listen(UNITES_WITHIN_S)[..2],
            [plays_on; 2],
            "{blocked:?}"
        );
        assert_eq!(house.listen(0.3), [plays_on; 3], "{blocked:?}");
    }
}

#[test]
#[ignore = "slow"]
fn later_command_beats_a_stop_of_as_many_rooms_if_the_time_is_trusted() {
    for (source, plays_on) in [(Source::Ntp, true), (Source::Untrusted, false)] {
        let clock = WallClock {
            source,
            ahead_us: 0,
        };
        let mut house = House::new(2, || Flags { clock, ..flags() });
        house.split(&[0, 1], false);
        house.world.run(5.0);
        assert!(house.stop(0));
        house.world.change(house.rooms[1], Change::Previous);
        house.heal();
        house.world.run(UNITES_WITHIN_S);
        assert_eq!(house.listen(0.3), [plays_on; 2]);
    }
}

#[test]
#[ignore = "slow"]
fn live_sound_outlasts_a_stop_on_the_other_side() {
    let mut house = House::new(3, flags);
    house.split(&[0, 0, 1], false);
    house.world.run(2.0);
    let now = house.world.now;
    house.world[house.rooms[2]]
        .member()
        .engine
        .set_live(Some("Live"), now);
    assert!(house.stop(0));
    house.heal();
    house.world.run(UNITES_WITHIN_S);
    assert_eq!(house.listen(0.3), [true; 3]);
}

#[test]
#[ignore = "slow"]
fn room_that_wakes_plays_once_it_hears_the_others_or_has_waited_for_them() {
    for is_alone in [false, true] {
        let mut house = House::new(2, flags);
        house.split(&[0, 1], true);
        house.world.run(20.0);
        house.split(&[0, usize::from(is_alone)], false);
        if is_alone {
            assert_eq!(house.listen(4.5), [true, false]);
        }
        assert_eq!(house.listen(1.0), [true, true]);
    }
}

#[test]
#[ignore = "slow"]
fn room_notices_its_sleep_although_its_first_turn_is_postponed() {
    let mut house = House::new(2, flags);
    house.split(&[0, 1], true);
    house.world.run(20.0);
    // A real room has sent an overdue beacon by then, which loops back to it.
    let services = house.world[house.rooms[1]].services();
    services.transport.system.is_behind = true;
    house.split(&[0, 1], false);
    assert_eq!(house.listen(4.5), [true, false]);
    assert_eq!(house.listen(1.0), [true, true]);
}

#[test]
#[ignore = "slow"]
fn room_remembers_a_stop_after_it_was_turned_off() {
    let mut house = House::new(2, flags);
    house.split(&[0, 1], true);
    assert!(house.stop(0));
    for edit in [
        site::Edit::Tune("room 0".into(), None),
        site::Edit::TurnOn("room 0".into()),
    ] {
        house.world.edit_site(house.rooms[0], edit).unwrap();
        house.world.run(5.0);
    }
    house.heal();
    assert_eq!(house.listen(UNITES_WITHIN_S), [false; 2]);
}

#[test]
#[ignore = "slow"]
fn stop_of_a_minority_loses_though_it_has_a_low_quorum() {
    let mut house = House::new(3, || Flags {
        quorum: Some(2),
        ..flags()
    });
    house.split(&[1, 0, 0], false);
    house.world.run(5.0);
    assert!(house.stop(1));
    house.heal();
    house.world.run(UNITES_WITHIN_S);
    assert_eq!(house.listen(0.3), [true; 3]);
}

#[test]
#[ignore = "slow"]
fn sender_on_the_same_laptop_does_not_end_the_hold() {
    let mut house = House::new(3, flags);
    house.split(&[1, 0, 0], true);
    house.world.run(5.0);
    assert!(house.stop(0));
    house.split(&[1, 0, 0], false);
    assert_eq!(house.listen(3.0), [false; 3]);
    house.heal();
    assert_eq!(house.listen(UNITES_WITHIN_S), [false; 3]);
}

#[test]
#[ignore = "slow"]
fn side_with_more_rooms_wins_behind_an_access_point() {
    for round in 0..24 {
        let building_pauses = round % 2 == 0;
        // Rooms without a copy confirm no heartbeats, so only the leaders' sides count them.
        let standby = round / 2 % 2 == 0;
        let mut world = World::new();
        world.network.dtim = Some(Duration::from_micros(102_400) * (1 + round / 4 % 3));
        world.disk.put("a", 4);
        let sender = world.send("laptop", &["a"], &looped());
        let rooms =
            ["hall", "kitchen"].map(|name| world.listen(name, &Flags { standby, ..flags() }));
        let attic = world.listen("attic", &flags());
        world.run(8.0);
        world.set_cut_off(attic, true);
        world.run(3.0);
        world.change(if building_pauses { sender } else { attic }, Change::Pause);
        world.run(12.0 + f64::from(round) * 0.037);
        for room in rooms {
            world[room].output().audible = 0;
        }
        world.set_cut_off(attic, false);
        world.run(4.0);
        for id in [sender, attic] {
            assert_eq!(world.queue(id)["paused"], building_pauses, "round {round}");
        }
        for room in rooms {
            let audible = world[room].output().audible;
            let expected = if building_pauses { 0..1 } else { 198..203 };
            assert!(
                expected.contains(&audible),
                "round {round}: {audible} frames: {:#?}",
                world[room].lines
            );
        }
    }
}
