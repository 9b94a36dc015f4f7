//! Tests that nodes agree on the station clock when their own clocks differ by up to 200 ppm.

use lanradio_wire::FrameIndex;

use crate::scale::{seeds, size};
use crate::simulator::faults::Fault;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;
/// The time after which every host has a settled estimate of the station clock.
const SETTLED: u64 = 30 * SECOND;
/// The range of delays on a switched network, in µs.
const WIRED_US: (u64, u64) = (60, 120);

/// A sender and some listeners, some of which could take over.
fn station(seed: u64, frames: u64) -> World {
    let mut world = World::new(seed);
    world.network.delay_us = WIRED_US;
    world.add_sender(&Feed::of(&[frames]));
    for _ in 0..3 {
        world.add_listener(true);
    }
    for _ in 0..2 {
        world.add_listener(false);
    }
    world
}

/// A host's current estimate of the station clock, in µs.
fn shown(world: &World, host: usize) -> Option<f64> {
    let host = &world.hosts[host];
    let clock = host.engine.node().station_clock().filter(|_| host.up)?;
    Some(clock.station_us(host.clock.local(world.now_us)) as f64)
}

/// The largest difference between the hosts' estimates of the station clock, in µs.
fn spread_us(world: &World) -> f64 {
    let up = (0..world.hosts.len()).filter(|host| world.hosts[*host].up);
    let shown = up.map(|host| shown(world, host).expect("every host knows the station clock"));
    let (least, most) = shown.fold((f64::MAX, f64::MIN), |(least, most), us| {
        (least.min(us), most.max(us))
    });
    most - least
}

#[test]
fn all_hosts_agree_on_the_station_clock_after_half_a_minute() {
    for seed in seeds(3, 12) {
        let mut world = station(seed, 3_000);
        world.run_for(SETTLED);
        for _ in 0..20 {
            world.run_for(SECOND);
            let spread_us = spread_us(&world);
            assert!(spread_us <= 40.0, "seed {seed}: {spread_us} us apart");
        }
    }
}

#[test]
fn a_frame_is_played_at_the_same_instant_everywhere() {
    for seed in seeds(3, 12) {
        let mut world = station(seed, 3_000);
        world.run_for(SETTLED);
        let index = FrameIndex(world.now_us / 20_000);
        let at = world.hosts.iter().filter_map(|host| {
            let player = host.engine.selector().player()?;
            Some(host.clock.true_us(player.play_time(index)?))
        });
        let at: Vec<u64> = at.collect();
        assert_eq!(at.len(), 5);
        let apart_us = at.iter().max().unwrap() - at.iter().min().unwrap();
        assert!(apart_us <= 40, "seed {seed}: {at:?}");
    }
}

#[test]
#[ignore = "slow"]
fn ten_takeovers_in_a_row_cause_no_clock_step_and_no_bias() {
    // A successor keeps its own estimate of the clock's rate, so the rate takes a random walk, and the offset is the integral of that
    // walk. With steps of 1.25 ppm, 10 s apart, it has this standard deviation. That is also what 150 seeds show, but for one outlier.
    let sigma_us = 1.25 * 10.0 * f64::from((1..=10).map(|n| n * n).sum::<u32>()).sqrt();
    let mut all_off_us = Vec::new();
    for seed in 0..size(4, 12) {
        let mut world = station(seed, 12_000);
        world.run_for(SETTLED);
        // The founder's clock, had it lived.
        let founder = world.hosts[0].clock;
        let began_us =
            shown(&world, 0).expect("it leads") - founder.local(world.now_us).as_micros() as f64;
        for _ in 0..10 {
            let Some(leader) = world.leaders().first().copied() else {
                panic!("seed {seed}: nobody leads\n{}", world.told());
            };
            world.strike(&Fault::Crash(leader));
            let before: Vec<Option<f64>> = (0..world.hosts.len())
                .map(|host| shown(&world, host))
                .collect();
            let at_us = world.now_us;
            world.run_for(SECOND);
            let passed_us = (world.now_us - at_us) as f64;
            for (host, before) in before.into_iter().enumerate() {
                let (Some(before), Some(now)) = (before, shown(&world, host)) else {
                    continue;
                };
                // The station clock runs at the rate of the founder's clock.
                let step_us = now - before - passed_us * (1.0 + founder.ppm as f64 * 1e-6);
                assert!(
                    step_us.abs() <= 300.0,
                    "seed {seed}: host {host} steps by {step_us} us"
                );
            }
            world.strike(&Fault::Restart(leader));
            world.run_for(9 * SECOND);
            let spread_us = spread_us(&world);
            assert!(spread_us <= 150.0, "seed {seed}: {spread_us} us apart");
        }
        let leader = world.leaders()[0];
        let now_us = shown(&world, leader).expect("it leads");
        let off_us = now_us - began_us - founder.local(world.now_us).as_micros() as f64;
        assert!(
            off_us.abs() <= 4.0 * sigma_us,
            "seed {seed}: {off_us} us off the founder's clock"
        );
        all_off_us.push(off_us);
    }
    // The walk goes in either direction, so only a bias shows in the mean.
    let mean =
        |values: &mut dyn Iterator<Item = f64>| values.sum::<f64>() / all_off_us.len() as f64;
    let bias_us = mean(&mut all_off_us.iter().copied());
    let rms_us = mean(&mut all_off_us.iter().map(|us| us * us)).sqrt();
    assert!(
        bias_us.abs() <= 200.0 && rms_us <= 450.0,
        "{bias_us} and {rms_us} us off the founders' clocks: {all_off_us:?}"
    );
}

#[test]
#[ignore = "slow"]
fn leader_whose_clock_is_stepped_is_replaced_without_moving_the_station_clock() {
    for (seed, ms) in [(1, 45), (2, 200), (3, 2_000), (4, -45), (5, -200)] {
        let mut world = station(seed, 6_000);
        world.run_for(SETTLED);
        let before: Vec<_> = (1..world.hosts.len())
            .map(|host| shown(&world, host).expect("known"))
            .collect();
        let at_us = world.now_us;
        world.strike(&Fault::Step(0, ms * 1_000));
        world.run_for(5 * SECOND);
        assert_ne!(
            world.leaders(),
            [0],
            "{ms} ms: another one leads\n{}",
            world.told()
        );
        world.run_for(25 * SECOND);
        let passed_us = (world.now_us - at_us) as f64;
        for (before, host) in before.iter().zip(1..) {
            let now = shown(&world, host).expect("known");
            let off_us = now - before - passed_us;
            // The bound allows for a drift of 200 ppm over half a minute, and no more.
            assert!(
                off_us.abs() <= 7_000.0,
                "{ms} ms: host {host} is off by {off_us} us"
            );
        }
        let spread_us = spread_us(&world);
        assert!(spread_us <= 300.0, "{ms} ms: {spread_us} us apart");
    }
}

#[test]
fn listener_whose_clock_was_frozen_resynchronises_quickly() {
    for seed in seeds(2, 4) {
        let mut world = station(seed, 6_000);
        world.run_for(SETTLED);
        world.strike(&Fault::Freeze(5, 3 * SECOND));
        world.run_for(10 * SECOND);
        let spread_us = spread_us(&world);
        assert!(spread_us <= 500.0, "seed {seed}: {spread_us} us apart");
    }
}
