//! Stations on networks whose multicast is missing, lossy, bursty or one-way.

use std::ops::Range;

use lanradio_core::engine::EngineOutput;
use lanradio_core::station::delivery::{Delivery, MAX_SUBSCRIBERS};
use lanradio_core::station::multicast_health::HealthEvent;
use lanradio_wire::Channel;
use lanradio_wire::command::Change;
use lanradio_wire::control::Message;
use lanradio_wire::keys::Key;
use lanradio_wire::subscription::{Cookie, Subscribe};

use crate::scale::sample_size;
use crate::simulator::counters::Counter;
use crate::simulator::faults::Fault;
use crate::simulator::host::Host;
use crate::simulator::multicast::Multicast::{self, Bursty, Good, Lossy, Missing, ReceiveOnly};
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;
const DTIM_1: Multicast = Bursty(102_400);
const DTIM_3: Multicast = Bursty(307_200);

/// A station that has played for three seconds. The sender has the first kind of multicast, and there is a room for each other kind.
fn station(mut world: World, multicast: &[Multicast], standby: bool) -> World {
    world
        .multicast
        .extend(multicast.iter().copied().enumerate());
    world.add_sender(&Feed::of(&[4_000]));
    for _ in 1..multicast.len() {
        world.add_listener(standby);
    }
    let phase = world.random(SECOND);
    world.run_for(3 * SECOND + phase);
    world
}

fn rooms(world: &World) -> Vec<usize> {
    (1..world.hosts.len())
        .filter(|host| world.hosts[*host].up)
        .collect()
}

/// Runs for some seconds, in which each room must play every frame and no invariant may break.
fn assert_gapless(world: &mut World, seconds: u64) {
    let state =
        |world: &mut World, room: usize| (world.hosts[room].heard.len(), world.concealed(room));
    let before: Vec<_> = rooms(world)
        .into_iter()
        .map(|room| (room, state(world, room)))
        .collect();
    world.run_to_the_end(seconds * SECOND);
    for (room, (heard, concealed)) in before {
        let now = state(world, room);
        assert!(
            now.0 + 8 >= heard + 50 * seconds as usize && now.1 == concealed,
            "room {room}: {now:?} after {:?}\n{}",
            (heard, concealed),
            world.told()
        );
    }
    assert!(world.violations.is_empty(), "{}", world.told());
}

fn assert_one_leader(world: &World) {
    let [leader] = world.leaders()[..] else {
        panic!("{}", world.told());
    };
    let term = |host: usize| world.hosts[host].engine.node().followed_term();
    assert!(
        rooms(world)
            .into_iter()
            .all(|room| term(room) == term(leader)),
        "{}",
        world.told()
    );
}

fn count(world: &World, what: Counter) -> u64 {
    world.counts.get(&what).copied().unwrap_or(0)
}

fn seeds() -> Range<u64> {
    0..sample_size(2, 30)
}

#[test]
#[ignore = "slow"]
fn no_room_has_a_gap_when_the_leader_dies_stalls_or_hands_over() {
    let networks = [
        [Good, Missing, Good, Good, Good, Good],
        [Good, Missing, Missing, Missing, Missing, Missing],
        [Missing; 6],
        [Missing, Good, Good, Good, Good, Good],
        [
            Good,
            ReceiveOnly,
            ReceiveOnly,
            ReceiveOnly,
            ReceiveOnly,
            ReceiveOnly,
        ],
        [Good, DTIM_3, DTIM_3, Lossy(400), Missing, ReceiveOnly],
    ];
    for (seed, network) in seeds().flat_map(|seed| networks.map(|network| (seed, network))) {
        for fault in [Fault::Crash(0), Fault::Pause(0, 600_000), Fault::Leave(0)] {
            let mut world = station(World::new(seed), &network, true);
            world.strike(&fault);
            assert_gapless(&mut world, 3);
            assert_one_leader(&world);
            assert_eq!(count(&world, Counter::Solos), 0, "{}", world.told());
        }
    }
}

#[test]
fn rooms_without_multicast_survive_one_leader_after_another_with_a_passphrase() {
    for seed in seeds() {
        let mut world = World::new(seed);
        world.key = Some(Key::new([1; 32]));
        let mut world = station(world, &[Missing; 7], true);
        world.add_listener(false);
        world.multicast.insert(7, Missing);
        world.run_for(SECOND);
        for _ in 0..5 {
            world.strike(&Fault::Crash(world.leaders()[0]));
            assert_gapless(&mut world, 2);
            assert_one_leader(&world);
        }
    }
}

#[test]
fn rooms_without_multicast_see_each_other_and_pause_together() {
    let mut world = station(World::new(1), &[Missing; 23], true);
    world.strike(&Fault::Crash(0));
    world.run_for(6 * SECOND);
    let leader = world.leaders()[0];
    for room in rooms(&world) {
        let node = world.hosts[room].engine.node();
        assert_eq!(node.roster().len(), 21, "room {room}");
        let by_unicast = node
            .roster()
            .peers()
            .filter(|(id, _)| node.delivery_of(*id) == Some(Delivery::Unicast));
        assert_eq!(by_unicast.count(), if room == leader { 21 } else { 20 });
    }
    world.command(22, Change::Pause);
    world.run_for(SECOND);
    assert!(
        rooms(&world).into_iter().all(|room| world.hosts[room]
            .engine
            .node()
            .plan()
            .queue()
            .is_paused())
    );
}

#[test]
fn room_whose_multicast_reaches_nobody_is_seen_by_all() {
    let world = station(
        World::new(1),
        &[Good, Good, Good, ReceiveOnly, Missing],
        false,
    );
    for host in &world.hosts {
        assert_eq!(host.engine.node().roster().len(), 4);
    }
}

#[test]
fn rooms_without_a_copy_have_no_gap_whatever_multicast_loses() {
    for (seed, loss) in seeds().flat_map(|seed| [100, 400, 1_000].map(|loss| (seed, Lossy(loss)))) {
        let mut world = station(
            World::new(seed),
            &[Good, loss, loss, loss, loss, loss],
            false,
        );
        assert_gapless(&mut world, 10);
    }
}

#[test]
fn switch_to_unicast_and_back_is_inaudible() {
    for (seed, standby) in seeds().flat_map(|seed| [(seed, true), (seed, false)]) {
        let mut world = station(World::new(seed), &[Good; 4], standby);
        assert_eq!(count(&world, Counter::UnicastFrames), 0);
        for room in 1..4 {
            world.strike(&Fault::Multicast(room, Missing));
        }
        assert_gapless(&mut world, 5);
        assert_eq!(world.hosts[0].engine.subscriber_count(), 3);
        for room in 1..4 {
            world.strike(&Fault::Multicast(room, Good));
        }
        assert_gapless(&mut world, 12);
        assert_eq!(world.hosts[0].engine.subscriber_count(), 0);
        for room in &world.hosts[1..] {
            assert!(matches!(
                room.watch.told[..],
                [HealthEvent::Outage, HealthEvent::Recovered { .. }]
            ));
            assert!(
                standby || room.engine.statistics().duplicate <= 2,
                "{:?}",
                room.engine.statistics()
            );
        }
        assert_eq!(count(&world, Counter::Claims), 0);
    }
}

#[test]
#[ignore = "slow"]
fn standbys_do_not_cover_for_a_leader_that_they_hear_in_bursts() {
    for (seed, bursts) in seeds().flat_map(|seed| [(seed, DTIM_1), (seed, DTIM_3)]) {
        let mut world = station(World::new(seed), &[Good, bursts, bursts, bursts], true);
        let before = count(&world, Counter::MulticastFrames);
        assert_gapless(&mut world, 20);
        let sent = count(&world, Counter::MulticastFrames) - before;
        assert!((999..=1_001).contains(&sent), "{sent} with {bursts:?}");
    }
}

#[test]
#[ignore = "slow"]
fn crowd_without_a_copy_has_hardly_a_gap_at_ten_per_cent_loss() {
    let mut world = station(World::new(1), &[Good; 51], false);
    world.strike(&Fault::Loss(100));
    world.run_for(3 * SECOND);
    let gaps = |world: &mut World| (1..51).map(|room| world.concealed(room)).sum::<usize>();
    let before = gaps(&mut world);
    world.run_for(10 * SECOND);
    let gaps = gaps(&mut world) - before;
    assert!(gaps <= 25, "{gaps} of 25,000 frames");
}

#[test]
fn listener_plays_within_a_second_of_its_start_without_any_multicast() {
    for seed in seeds() {
        let mut world = station(World::new(seed), &[Missing], true);
        world.multicast.insert(1, Missing);
        world.add_listener(true);
        world.run_for(SECOND / 4);
        assert!(!world.hosts[1].heard.is_empty());
        assert_gapless(&mut world, 3);
    }
}

#[test]
fn partition_without_multicast_merges_and_keeps_playing() {
    for seed in seeds() {
        let mut world = station(World::new(seed), &[Missing; 6], true);
        world.strike(&Fault::Partition(vec![0, 0, 0, 1, 1, 1]));
        assert_gapless(&mut world, 12);
        assert_eq!(world.leaders().len(), 2);
        world.strike(&Fault::Heal);
        assert_gapless(&mut world, 2);
        assert_one_leader(&world);
    }
}

#[test]
fn unicast_only_station_multicasts_no_frame_even_after_a_takeover_in_a_pause() {
    let mut world = World::new(1);
    world.add_sender(&Feed::of(&[4_000]));
    world.hosts[0].engine.set_unicast_only();
    world.add_listener(false);
    world.run_for(SECOND);
    world.command(0, Change::Pause);
    world.run_for(SECOND);
    for _ in 0..3 {
        world.add_listener(true);
    }
    world.run_for(3 * SECOND);
    world.strike(&Fault::Crash(0));
    world.command(1, Change::Resume);
    world.run_for(2 * SECOND);
    world.strike(&Fault::Crash(world.leaders()[0]));
    assert_gapless(&mut world, 3);
    assert_eq!(
        (
            count(&world, Counter::MulticastFrames),
            count(&world, Counter::MulticastOutages)
        ),
        (0, 0)
    );
}

#[test]
fn forged_subscription_aims_no_stream_and_a_real_one_expires() {
    let mut world = station(World::new(1), &[Good, Good, Missing], false);
    world.strike(&Fault::Crash(2));
    let station = world.hosts[0].engine.node().config().station;
    for n in 0..60 {
        let request = Subscribe {
            station,
            cookie: Cookie([n; 8]),
            nonce: Cookie::default(),
            cancels: false,
        };
        (1..=2).for_each(|victim| {
            world.forge(
                victim,
                0,
                Channel::Unicast,
                &Message::Subscribe(request).to_bytes(),
            )
        });
        world.run_for(SECOND / 10);
    }
    assert_eq!(world.hosts[0].engine.subscriber_count(), 0);
}

#[test]
#[ignore = "slow"]
fn room_beyond_the_subscriber_limit_is_refused_and_polls_until_a_place_is_free() {
    let mut world = station(World::new(1), &[Missing; MAX_SUBSCRIBERS + 1], false);
    world.multicast.insert(MAX_SUBSCRIBERS + 1, Lossy(1_000));
    let late = world.add_listener(false);
    world.run_for(2 * SECOND);
    assert!(world.hosts[late].watch.told.contains(&HealthEvent::Refused));
    assert_gapless(&mut world, 1);
    world.strike(&Fault::Crash(1));
    world.run_for(7 * SECOND);
    assert!(!world.hosts[late].engine.must_poll());
}

#[test]
fn rooms_poll_a_leader_that_refuses_subscriptions() {
    for standby in [true, false] {
        let mut world = World::new(1);
        world.refuses_subscriptions = true;
        let mut world = station(world, &[Good, Good], true);
        world.multicast.insert(2, Lossy(1_000));
        world.add_listener(standby);
        world.run_for(3 * SECOND);
        let covers = count(&world, Counter::Covers);
        assert_gapless(&mut world, 10);
        assert_eq!(count(&world, Counter::Covers), covers);
        assert!(world.hosts[2].engine.must_poll());
    }
}

#[test]
fn room_without_multicast_finds_the_station_of_a_restarted_sender() {
    let mut world = station(World::new(1), &[Missing; 2], false);
    world.strike(&Fault::Crash(0));
    world.run_for(7 * SECOND);
    world.strike(&Fault::Restart(0));
    world.run_for(SECOND);
    assert_one_leader(&world);
    assert_gapless(&mut world, 2);
}

#[test]
fn station_without_multicast_resumes_when_it_has_its_quorum_again() {
    for seed in seeds() {
        let mut world = World::new(seed);
        world.quorum = 3;
        let mut world = station(world, &[Missing; 3], true);
        world.strike(&Fault::Crash(2));
        world.run_for(7 * SECOND);
        assert!(world.leaders().is_empty());
        world.strike(&Fault::Restart(2));
        world.run_for(5 * SECOND);
        assert_one_leader(&world);
    }
}

#[test]
#[ignore = "slow"]
fn fifty_standbys_without_multicast_keep_one_leader_through_a_stall_and_a_crash() {
    let mut world = station(World::new(1), &[Missing; 51], true);
    for fault in [Fault::Pause(0, 600_000), Fault::Crash(0)] {
        world.strike(&fault);
        assert_gapless(&mut world, 2);
        assert_one_leader(&world);
    }
}

#[test]
fn goodbye_reaches_a_leader_without_multicast() {
    let mut world = station(World::new(1), &[Missing; 2], false);
    world.strike(&Fault::Leave(1));
    world.hosts[1].engine.say_goodbye();
    let outputs: Vec<_> = std::iter::from_fn(|| world.hosts[1].engine.poll_output()).collect();
    let is_goodbye = |output: &EngineOutput| matches!(output, EngineOutput::Unicast { to, message: Message::Goodbye(_) } if *to == [Host::addr(0)]);
    assert!(outputs.iter().any(is_goodbye), "{outputs:?}");
}
