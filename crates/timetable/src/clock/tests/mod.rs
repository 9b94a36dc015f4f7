//! Tests of the site's clock, in virtual time.

mod world;

use std::time::Duration;

use proptest::prelude::*;

use super::{Demand, NotSet, Peer, Problem, SiteClock};
use lanradio_wire::NodeId;
use lanradio_wire::site::time::Source::{self, Battery, Ntp, Staff, Untrusted};
use lanradio_wire::site::time::{ClockOffer, Message, PLAUSIBLE_US, Reply};
use lanradio_wire::time::Instant;
use world::{IN_1970, SECOND, World, addr};

const MINUTE: i64 = 60 * SECOND;
const HOUR: i64 = 60 * MINUTE;
const DAY: i64 = 24 * HOUR;
/// A box without a battery.
const BOX: (Source, i64) = (Untrusted, IN_1970);

/// A site that has been running for a while.
fn running(clocks: &[(Source, i64)]) -> World {
    let mut world = World::of(clocks);
    world.run(10 * MINUTE);
    world
}

#[test]
fn box_that_boots_in_1970_has_the_time_within_two_seconds() {
    let mut world = running(&[BOX, (Battery, 0)]);
    world.boot(0, Untrusted, IN_1970);
    world.run(2 * SECOND);
    world.assert_all(Battery, 0);
}

#[test]
fn clock_before_2026_is_not_trusted_whatever_it_claims() {
    let world = running(&[(Ntp, IN_1970), (Battery, -400 * DAY)]);
    assert_eq!(world.problems(1), [Problem::NoTrustedClock]);
}

#[test]
fn untrusted_clocks_agree_on_a_time_for_the_alarm() {
    let mut world = World::idle(&[BOX, (Untrusted, -DAY), (Untrusted, HOUR)]);
    world.run(MINUTE);
    world.demand(Demand::Alarm);
    world.run(3 * SECOND);
    world.watch(MINUTE, |world| assert!(world.spread_us() < 300));
    assert_eq!(world.time(2).unwrap().1, Untrusted);
}

#[test]
fn rooms_agree_closely_at_every_bell() {
    let mut clocks = vec![BOX; 17];
    clocks.extend([(Battery, -SECOND), (Battery, 0), (Battery, 3 * SECOND)]);
    for (jitter_us, loss_percent, limit_us) in [(200, 0, 150), (1_500, 10, 900)] {
        let mut world = World::of(&clocks);
        world.jitter_us = jitter_us;
        world.loss_percent = loss_percent;
        for _ in 0..20 {
            world.bell_in(45 * MINUTE);
            world.run(45 * MINUTE);
            world.assert_all(Battery, 0);
            assert!(world.spread_us() < limit_us, "{:?}", world.errors_us());
        }
    }
}

#[test]
fn death_of_any_node_before_a_bell_keeps_the_rooms_together() {
    let clocks = [
        (Battery, 0),
        (Battery, SECOND),
        (Battery, -SECOND),
        BOX,
        BOX,
    ];
    for (victim, before_s) in (1..=3).flat_map(|id| (1..30).map(move |s| (id, s))) {
        let mut world = running(&clocks);
        world.bell_in(MINUTE);
        world.run(MINUTE - before_s * SECOND);
        world.kill(victim);
        let before = world.errors_us();
        world.run(before_s * SECOND);
        assert!(world.spread_us() < 300, "{victim} at {before_s} s");
        let moved_us = world.errors_us()[0] - before[0];
        assert!(before_s > 5 || moved_us.abs() < 500, "{moved_us} µs");
    }
}

#[test]
fn follower_returns_to_a_keeper_that_it_had_given_up() {
    let mut world = running(&[BOX, BOX, (Battery, 0)]);
    world.demand(Demand::Alarm);
    world.loss_percent = 100;
    world.run(3 * SECOND);
    world.loss_percent = 0;
    world.set_system_clock(3, Battery, SECOND);
    world.jitter_us = 3_000;
    world.run(SECOND);
    world.jitter_us = 200;
    world.run(30 * SECOND);
    world.assert_all(Battery, SECOND);
    assert!(world.spread_us() < 150, "{:?}", world.errors_us());
}

#[test]
fn one_wrong_clock_among_three_is_outvoted_and_named() {
    for wrong in 1..=3 {
        let clocks = [1, 2, 3].map(|id| (Battery, if id == wrong { HOUR } else { 0 }));
        let mut world = World::of(&clocks);
        world.watch(5 * SECOND, |world| {
            assert!(world.time(wrong).is_none_or(|(us, _)| us.abs() < SECOND));
        });
        world.assert_all(Battery, 0);
        let (process, ahead_s) = (NodeId(wrong.into()), 3_600);
        assert_eq!(
            world.problems(2),
            [Problem::WrongClock { process, ahead_s }]
        );
    }
}

#[test]
fn newcomer_never_reports_its_own_wrong_clock() {
    for site in [(Battery, 0), (Ntp, 0)] {
        let mut world = running(&[site, BOX]);
        world.boot(0, Battery, HOUR);
        world.watch(10 * SECOND, |world| {
            assert!(world.time(0).is_none_or(|(us, _)| us.abs() < SECOND));
        });
        world.run(HOUR);
        world.assert_all(site.0, 0);
    }
}

#[test]
fn node_that_booted_alone_does_not_spread_its_wrong_time() {
    let mut world = running(&[(Battery, 0), (Battery, 0), BOX]);
    world.boot_in(1, 0, Battery, HOUR);
    world.run(MINUTE);
    world.move_to(0, 0);
    world.watch(10 * SECOND, |world| {
        assert!((1..=3).all(|id| world.time(id).unwrap().0.abs() < 50_000));
    });
    world.assert_all(Battery, 0);
}

#[test]
fn time_server_behind_a_firewall_leaves_the_vote_to_battery_clocks() {
    let mut world = running(&[BOX]);
    world.firewalled = Some(2);
    world.boot(2, Ntp, 0);
    world.run(MINUTE);
    world.boot(3, Battery, 0);
    world.run(10 * SECOND);
    world.watch(10 * MINUTE, |world| {
        for (error_us, source) in [1, 3].map(|id| world.time(id).unwrap()) {
            assert!(source == Battery && error_us.abs() < 50_000);
        }
    });
}

#[test]
fn wrong_clock_waits_while_the_right_ones_restart() {
    let mut world = running(&[(Battery, 0), (Battery, 0), (Battery, HOUR), BOX]);
    world.kill(1);
    world.kill(2);
    world.run(5 * MINUTE);
    world.assert_all(Battery, 0);
    world.run(15 * MINUTE);
    world.assert_all(Battery, HOUR);
}

#[test]
fn step_of_the_only_source_is_followed_at_once() {
    for source in [1, 2] {
        let mut world = running(&[1, 2, 3].map(|id| if id == source { (Battery, 0) } else { BOX }));
        for error_us in [HOUR, -DAY, 0] {
            world.set_system_clock(source, Battery, error_us);
            world.run(SECOND);
            world.assert_all(Battery, error_us);
        }
    }
}

#[test]
fn step_of_one_source_among_two_is_ignored() {
    for stepped in [1, 2] {
        let mut world = running(&[(Ntp, 0), (Ntp, 0), BOX]);
        world.set_system_clock(stepped, Ntp, HOUR);
        world.run(HOUR);
        world.assert_all(Ntp, 0);
    }
}

#[test]
fn small_step_waits_until_the_bell_has_rung() {
    let mut world = running(&[(Battery, 0), BOX]);
    world.bell_in(3 * SECOND);
    world.set_system_clock(1, Battery, 10 * SECOND);
    world.watch(3 * SECOND, |world| world.assert_all(Battery, 0));
    world.run(2 * SECOND);
    world.assert_all(Battery, 10 * SECOND);
}

#[test]
fn time_survives_the_loss_of_its_source_and_the_replacement_of_every_node() {
    let mut world = running(&[(Ntp, 0), BOX, (Battery, HOUR)]);
    world.run(HOUR);
    for id in 1..=15 {
        world.kill(id);
        world.boot(id + 3, Untrusted, IN_1970);
        world.run(DAY);
    }
    let (error_us, source) = world.time(18).unwrap();
    assert!(source == Ntp && error_us.abs() < 2 * SECOND, "{error_us}");
    assert_eq!(world.problems(18), [Problem::Stale { days: 15 }]);
}

#[test]
fn time_set_by_staff_spreads_and_survives_the_node_where_it_was_set() {
    let mut world = World::idle(&[BOX, (Battery, HOUR), BOX]);
    world.run(MINUTE);
    world.set_time(3, 0).unwrap();
    world.run(SECOND / 5);
    world.kill(3);
    world.boot(0, Untrusted, IN_1970);
    world.run(5 * MINUTE);
    world.assert_all(Staff, 0);
}

#[test]
fn latest_setting_wins_even_if_it_is_an_earlier_time() {
    let mut world = running(&[BOX; 3]);
    for (id, error_us) in [(2, 300 * DAY), (3, -HOUR), (1, 0)] {
        world.set_time(id, error_us).unwrap();
        world.run(SECOND);
        world.assert_all(Staff, error_us);
    }
}

#[test]
fn later_setting_wins_when_partitions_join() {
    let mut world = running(&[BOX; 2]);
    world.move_to(1, 2);
    world.set_time(1, MINUTE).unwrap();
    world.set_time(1, -MINUTE).unwrap();
    world.run(HOUR);
    world.set_time(2, 0).unwrap();
    world.move_to(0, 2);
    world.run(SECOND);
    world.assert_all(Staff, 0);
}

#[test]
fn time_server_beats_staff_only_while_it_is_there() {
    let mut world = running(&[BOX; 3]);
    assert_eq!(world.set_time(1, IN_1970), Err(NotSet::Implausible));
    world.set_time(1, MINUTE).unwrap();
    world.run(SECOND);
    world.set_system_clock(3, Ntp, 0);
    world.run(2 * SECOND);
    world.assert_all(Ntp, 0);
    assert_eq!(world.set_time(2, 0), Err(NotSet::HasServer(NodeId(3))));
    world.kill(3);
    world.run(MINUTE);
    world.assert_all(Ntp, 0);
    world.set_time(2, HOUR).unwrap();
    world.run(SECOND);
    world.assert_all(Staff, HOUR);
}

#[test]
fn battery_clocks_that_agreed_vote_again_an_hour_after_a_laptop_has_left() {
    let mut world = running(&[(Battery, 2 * SECOND), (Battery, 2 * SECOND), BOX]);
    world.boot(9, Ntp, 0);
    world.run(10 * MINUTE);
    world.kill(9);
    world.run(50 * MINUTE);
    assert_eq!(world.time(3).unwrap().1, Ntp);
    world.run(20 * MINUTE);
    world.assert_all(Battery, 2 * SECOND);
    for id in 1..=2 {
        world.kill(id);
        world.boot(id + 10, Battery, 2 * SECOND);
        world.run(15 * DAY);
        world.assert_all(Battery, 2 * SECOND);
        assert_eq!(world.problems(3), []);
    }
}

#[test]
fn only_the_battery_clocks_that_agreed_with_staff_vote_again() {
    let mut world = running(&[(Battery, HOUR), (Battery, HOUR), (Battery, SECOND), BOX]);
    world.set_time(4, 0).unwrap();
    world.run(50 * MINUTE);
    assert_eq!(world.time(4).unwrap().1, Staff);
    world.run(DAY);
    world.assert_all(Battery, SECOND);
    world.kill(3);
    world.run(HOUR);
    assert!(world.errors_us().iter().all(|us| us.abs() < 2 * SECOND));
}

#[test]
fn wrong_battery_clock_never_undoes_the_time_that_staff_has_set() {
    let mut world = running(&[(Battery, HOUR), BOX]);
    world.set_time(2, 0).unwrap();
    world.run(DAY);
    let (error_us, source) = world.time(2).unwrap();
    assert!(
        source == Staff && error_us.abs() < 10 * SECOND,
        "{error_us}"
    );
}

#[test]
fn two_clocks_that_disagree_are_both_named() {
    let mut world = running(&[(Battery, 0), BOX]);
    world.boot(3, Battery, HOUR);
    world.run(MINUTE);
    let both = Problem::Disagreement {
        process: NodeId(3),
        followed: NodeId(1),
        ahead_s: 3_600,
    };
    assert_eq!(world.problems(2), [both]);
}

#[test]
fn empty_timetable_knows_the_time_without_probes_or_timers() {
    let mut world = World::idle(&[BOX, (Battery, HOUR), (Battery, 0), (Battery, 0)]);
    world.run(MINUTE);
    world.assert_all(Battery, 0);
    let beacons = world.beacons;
    world.run(DAY);
    assert!(!world.has_timers() && (world.datagrams, world.beacons) == (0, beacons));
    world.bell_in(2 * SECOND);
    world.run(2 * SECOND);
    world.assert_all(Battery, 0);
    assert!(world.spread_us() < 500, "{:?}", world.errors_us());
    world.demand(Demand::Idle);
    assert!(!world.has_timers());
}

#[test]
#[ignore = "slow"]
fn traffic_of_a_hundred_nodes_is_bounded() {
    let mut world = World::of(&[(Battery, 0); 100]);
    world.run(10 * MINUTE);
    assert!(world.datagrams < 8_000, "{}", world.datagrams);
    world.datagrams = 0;
    world.beacons = 0;
    world.bell_in(HOUR);
    world.run(HOUR + MINUTE);
    assert!(world.datagrams < 20_000, "{}", world.datagrams);
    assert!(world.beacons < 15, "{}", world.beacons);
}

#[test]
fn site_converges_after_random_faults() {
    for seed in 0..60 {
        let mut world = World::of(&[BOX; 2]);
        for _ in 0..seed {
            world.draw(2);
        }
        world.loss_percent = 10;
        for step in 3..40 {
            let ids = world.ids();
            let error_us = (world.draw(7) as i64 - 3).pow(5) * SECOND;
            let id = ids[world.draw(ids.len() as u64) as usize];
            let source = [Untrusted, Untrusted, Battery, Ntp][world.draw(4) as usize];
            let partition = world.draw(2) as u8;
            match world.draw(6) {
                0 if ids.len() > 2 => world.kill(id),
                0 | 1 => world.boot_in(partition, step * 37 % 101 + 3, source, error_us),
                2 => world.move_to(partition, id),
                3 => world.set_system_clock(id, source, error_us),
                4 => _ = world.set_time(id, error_us),
                _ => world.bell_in(10 * SECOND),
            }
            let wait_us = 1 << world.draw(28);
            world.run(wait_us);
        }
        for id in world.ids() {
            world.move_to(0, id);
        }
        world.run(20 * MINUTE);
        world.demand(Demand::Alarm);
        world.run(10 * SECOND);
        assert!(world.spread_us() < 500, "{seed}: {:?}", world.errors_us());
    }
}

fn number() -> impl Strategy<Value = u64> {
    let plausible = PLAUSIBLE_US;
    let edges = [
        0,
        plausible.start,
        plausible.end - 1,
        (1 << 53) - 1,
        u64::MAX,
    ];
    prop_oneof![4 => plausible, 1 => prop::sample::select(edges.to_vec())]
}

fn offer() -> impl Strategy<Value = ClockOffer> {
    let source = || prop::sample::select(vec![Untrusted, Battery, Staff, Ntp]);
    let fields = (source(), any::<bool>(), number(), source(), number());
    fields.prop_map(|(source, has_time, generation, own, us)| ClockOffer {
        source,
        has_time,
        generation,
        steps: 0,
        own,
        started_ms: us / 1_000,
    })
}

proptest! {
    #[test]
    fn forged_values_never_panic(
        steps in prop::collection::vec((offer(), [number(), number(), number(), number()], -1_000_001..1_000_001), 1..30),
    ) {
        let mut now = Instant::from_micros(1_000_000);
        let mut clock = SiteClock::new(NodeId(2), true, now);
        clock.set_demand(Demand::Rules { next_bell: Some(jiff::Timestamp::MAX) }, now);
        for (offer, [a, b, c, d], skew_ppb) in steps {
            let (process, age) = (NodeId(1), Duration::from_millis(a));
            clock.handle_system_clock(offer.own, d, now);
            clock.handle_peers([Peer { process, addr: addr(1), is_resident: true, offer, age }], now);
            clock.handle_timeout(now);
            let reply = Reply {
                sent_us: now.as_micros(), received_us: a, replied_us: a, system_us: b, offer, site_us: c, skew_ppb,
                confirmed_us: d, is_in_doubt: false,
            };
            now += Duration::from_millis(600);
            for message in [Message::Reply(reply), Message::Probe { sent_us: a, padding: [0; 32] }] {
                _ = clock.handle_message(addr(1), process, message, now, now);
            }
            clock.handle_timeout(now);
            _ = (clock.problems(now), clock.poll_timeout(), clock.time().map(|time| time.at(now)));
        }
    }
}
