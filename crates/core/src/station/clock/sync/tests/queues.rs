//! Tests of the clock and its error bound while queues delay the probes.
//!
//! A probe cannot tell on which link it has waited. The way back has the leader's uplink and the room's downlink, and the way there has
//! the other two.

use super::*;

/// A room with a larger uncertainty reports a problem, in µs.
const ALARM_US: f64 = 10_000.0;
/// The length of a download, in seconds.
const DOWNLOAD_S: f64 = 600.0;
/// The time in which the link sends one full packet, in µs: 1,500 bytes at 2 Mbit/s.
const PACKET_US: f64 = 6_000.0;
/// The skew changes by 3 ppm during a download, as the computer warms up.
const WARMING_PPM: f64 = 3.0 / DOWNLOAD_S;
const QUEUE_SEEDS: u64 = 6;

/// What delays the packets of one direction, apart from the network's jitter. Times are in ms.
#[derive(Clone, Copy, Debug)]
pub(super) enum Queue {
    Empty,
    /// A sender's window keeps the queue at this length, give or take a packet.
    Standing(f64),
    /// TCP fills the queue from the first length to the second, and then backs off, once in the third time.
    Sawtooth(f64, f64, f64),
    /// A longer path adds this delay.
    Detour(f64),
    /// The radio is away for the first time, once in the second: it scans, sleeps or stalls.
    Away(f64, f64),
}

impl Queue {
    pub(super) fn wait_us(self, now: Instant, dice: &mut Dice) -> f64 {
        let now_ms = now.as_micros() as f64 / 1e3;
        match self {
            Queue::Empty => 0.0,
            Queue::Standing(ms) => ms * 1e3 + PACKET_US * dice.unit(),
            Queue::Sawtooth(least, most, period) => {
                (least + (most - least) * (now_ms / period).fract()) * 1e3 + PACKET_US * dice.unit()
            }
            Queue::Detour(ms) => ms * 1e3,
            Queue::Away(ms, period) => (ms - now_ms % period).max(0.0) * 1e3,
        }
    }
}

use Queue::{Away, Detour, Empty, Sawtooth, Standing};

const ONE_WAY: [[Queue; 2]; 7] = [
    [Empty, Standing(170.0)],
    [Standing(170.0), Empty],
    [Empty, Standing(12.0)],
    [Standing(1_000.0), Empty],
    [Empty, Sawtooth(80.0, 170.0, 8_000.0)],
    [Empty, Sawtooth(0.0, 170.0, 8_000.0)],
    [Sawtooth(0.0, 40.0, 30_000.0), Empty],
];
const BOTH_WAYS: [[Queue; 2]; 4] = [
    [Standing(170.0), Standing(170.0)],
    [Standing(20.0), Standing(170.0)],
    [Standing(60.0), Sawtooth(0.0, 170.0, 8_000.0)],
    [
        Sawtooth(0.0, 100.0, 5_300.0),
        Sawtooth(40.0, 170.0, 8_000.0),
    ],
];

/// The largest error and uncertainty of a stretch of time, in µs.
#[derive(Clone, Copy, Debug, Default)]
struct Worst {
    error_us: f64,
    uncertainty_us: f64,
}

/// Runs with `queues` for `seconds`, and checks throughout that no large error goes unreported.
fn run(world: &mut World, queues: [Queue; 2], seconds: f64) -> Worst {
    world.queues = queues;
    let mut worst = Worst::default();
    world.run_until(after(world.now, seconds), |world| {
        let Some(uncertainty) = world.sync.uncertainty(world.now) else {
            return;
        };
        let uncertainty_us = uncertainty.as_micros() as f64;
        let error_us = world.error_us().abs();
        assert!(
            error_us <= uncertainty_us.max(ALARM_US / 2.0),
            "{} {queues:?}: {error_us} us off, but claims {uncertainty_us}",
            world.net.name
        );
        worst.error_us = worst.error_us.max(error_us);
        worst.uncertainty_us = worst.uncertainty_us.max(uncertainty_us);
    });
    worst
}

/// Runs `scenario` with each of `loads` on each network, and checks the worst error against that network's limit.
fn check(
    loads: &[[Queue; 2]],
    limits_us: [f64; 3],
    scenario: impl Fn(&mut World, [Queue; 2]) -> Worst,
) -> Worst {
    let mut of_all = Worst::default();
    for (net, limit_us) in NETS.into_iter().zip(limits_us) {
        let mut of_net = Worst::default();
        for (queues, seed) in loads
            .iter()
            .flat_map(|load| (0..QUEUE_SEEDS).map(move |seed| (load, seed)))
        {
            let mut world = World::new(net, seed, SKEWS_PPM[seed as usize % SKEWS_PPM.len()]);
            world.warming_ppm = WARMING_PPM;
            let worst = scenario(&mut world, *queues);
            assert!(
                worst.error_us < limit_us,
                "{} {queues:?}, seed {seed}: {worst:?}",
                net.name
            );
            of_net.error_us = of_net.error_us.max(worst.error_us);
            of_net.uncertainty_us = of_net.uncertainty_us.max(worst.uncertainty_us);
        }
        println!("{}: {of_net:.0?}", net.name);
        of_all.error_us = of_all.error_us.max(of_net.error_us);
        of_all.uncertainty_us = of_all.uncertainty_us.max(of_net.uncertainty_us);
    }
    of_all
}

/// A download that starts `calm_s` after the room has tuned in.
fn download_after(calm_s: f64) -> impl Fn(&mut World, [Queue; 2]) -> Worst {
    move |world, queues| {
        run(world, [Empty; 2], calm_s);
        let during = run(world, queues, DOWNLOAD_S);
        assert!(
            world.sync.is_sure(world.now),
            "{queues:?}: it can take over"
        );
        during
    }
}

/// Changes to a leader whose own estimate is a little off.
fn change_leader(world: &mut World) {
    world.answers.clear();
    world.sync.handle_nobody(world.now);
    world.offset_us += 300.0 * world.dice.normal();
    world.skew_ppm += 0.5 * world.dice.normal();
    world.rate_sigma_ppm = 0.5;
    world.sync.handle_leader(world.now);
}

#[test]
fn download_does_not_move_the_clock() {
    let mut world = World::new(NETS[1], 1, 50.0);
    settle(&mut world, 10.0);
    let worst = run(&mut world, ONE_WAY[0], DOWNLOAD_S);
    assert!(
        worst.error_us < 2_000.0 && worst.uncertainty_us < ALARM_US,
        "{worst:?}"
    );
}

#[test]
#[ignore = "slow"]
fn queue_in_one_direction_costs_little_accuracy_and_raises_no_alarm() {
    let worst = check(&ONE_WAY, [2_000.0; 3], download_after(120.0));
    assert!(worst.uncertainty_us < ALARM_US, "{worst:?}");
}

#[test]
#[ignore = "slow"]
fn download_may_start_soon_after_tuning_in() {
    check(&ONE_WAY, [2_000.0, 2_000.0, 3_000.0], download_after(10.0));
}

#[test]
#[ignore = "slow"]
fn own_copy_may_fill_the_link_from_the_first_second() {
    check(&ONE_WAY, [ALARM_US; 3], |world, queues| {
        run(world, [Empty; 2], 0.5);
        run(world, queues, 60.0)
    });
}

#[test]
#[ignore = "slow"]
fn clock_coasts_through_queues_in_both_directions() {
    check(
        &BOTH_WAYS,
        [2_000.0, 2_000.0, 3_000.0],
        download_after(120.0),
    );
}

#[test]
#[ignore = "slow"]
fn room_that_must_coast_before_it_knows_its_drift_says_so() {
    // `run` checks that the room says so. On Wi-Fi, it stays within half of the queue.
    check(
        &BOTH_WAYS,
        [2_000.0, 85_000.0, 85_000.0],
        download_after(10.0),
    );
}

#[test]
#[ignore = "slow"]
fn room_that_tunes_in_during_a_download_says_so_and_recovers_after_it() {
    let loads = [ONE_WAY.as_slice(), &BOTH_WAYS].concat();
    let worst = check(&loads, [1_000.0, 1_000.0, 2_000.0], |world, queues| {
        run(world, queues, 120.0);
        let uncertainty = world.sync.uncertainty(world.now).expect("an answer came");
        assert!(
            uncertainty.as_micros() as f64 > world.error_us().abs(),
            "{queues:?}"
        );
        assert!(
            world.sync.is_sure(world.now),
            "{queues:?}: it can take over"
        );
        // An error just below a step takes 100 s to slew away.
        run(world, [Empty; 2], 110.0);
        run(world, [Empty; 2], 60.0)
    });
    assert!(worst.uncertainty_us < ALARM_US, "{worst:?}");
}

#[test]
#[ignore = "slow"]
fn usual_accuracy_returns_after_a_download() {
    let loads = [ONE_WAY.as_slice(), &BOTH_WAYS].concat();
    check(&loads, [100.0, 500.0, 1_500.0], |world, queues| {
        download_after(120.0)(world, queues);
        run(world, [Empty; 2], 30.0);
        run(world, [Empty; 2], 60.0)
    });
}

#[test]
#[ignore = "slow"]
fn takeover_during_a_download_does_not_move_the_clock() {
    let loads = [ONE_WAY.as_slice(), &BOTH_WAYS].concat();
    check(&loads, [3_000.0, 3_000.0, 4_000.0], |world, queues| {
        run(world, [Empty; 2], 120.0);
        run(world, queues, 100.0);
        change_leader(world);
        run(world, queues, DOWNLOAD_S - 100.0)
    });
}

#[test]
#[ignore = "slow"]
fn founder_that_steps_down_during_a_download_keeps_its_clock() {
    check(&ONE_WAY, [3_000.0; 3], |world, queues| {
        world.skew_ppm = 0.0;
        let station_us = world.now.as_micros() + world.offset_us as u64;
        world
            .sync
            .handle_own(StationClock::new(world.now, station_us), world.now);
        change_leader(world);
        run(world, queues, DOWNLOAD_S)
    });
}

#[test]
#[ignore = "slow"]
fn download_may_last_for_hours() {
    let worst = check(&ONE_WAY[..1], [2_000.0; 3], |world, queues| {
        run(world, [Empty; 2], 120.0);
        run(world, queues, 7_200.0)
    });
    assert!(worst.uncertainty_us < ALARM_US, "{worst:?}");
}

#[test]
#[ignore = "slow"]
fn room_of_a_large_station_rides_out_a_download_with_few_probes() {
    check(&ONE_WAY, [3_000.0, 3_000.0, 4_000.0], |world, queues| {
        world.nodes = 50;
        download_after(120.0)(world, queues)
    });
}

#[test]
#[ignore = "slow"]
fn longer_path_is_adopted_within_half_an_hour() {
    let detours = [[Detour(3.0); 2], [Detour(20.0); 2], [Detour(80.0); 2]];
    check(&detours, [100.0, 500.0, 1_500.0], |world, queues| {
        run(world, [Empty; 2], 120.0);
        world.warming_ppm = 0.0;
        // Coasting alone would end 3.6 ms off.
        world.skew_ppm += 2.0;
        run(world, queues, 1_800.0);
        run(world, queues, 60.0)
    });
}

#[test]
#[ignore = "slow"]
fn slightly_longer_path_to_a_new_leader_costs_no_accuracy() {
    let detours = [[Detour(2.5); 2], [Detour(6.0); 2]];
    check(&detours, [1_000.0; 3], |world, queues| {
        run(world, [Empty; 2], 120.0);
        change_leader(world);
        run(world, queues, 20.0);
        run(world, queues, DOWNLOAD_S)
    });
}

#[test]
#[ignore = "slow"]
fn ordinary_wifi_raises_no_alarm() {
    let habits = [
        [Empty; 2],
        // Spikes, scans, and power saving that holds each answer until the next beacon.
        [Away(250.0, 50_000.0); 2],
        [Away(2_500.0, 120_000.0); 2],
        [Empty, Away(102.4, 102.4)],
        [Empty, Away(200.0, 307.2)],
    ];
    let worst = check(&habits, [3_000.0; 3], |world, queues| {
        run(world, queues, 60.0);
        run(world, queues, DOWNLOAD_S)
    });
    assert!(worst.uncertainty_us < ALARM_US, "{worst:?}");
}

#[test]
fn queue_does_not_exaggerate_a_jump_of_the_leader() {
    // The leader resigns if its followers report more than 30 ms.
    for (jump_us, is_reported) in [(8_000.0, false), (50_000.0, true)] {
        let mut world = World::new(NETS[0], 1, 20.0);
        settle(&mut world, 60.0);
        run(&mut world, [Standing(170.0), Empty], 60.0);
        world.offset_us += jump_us;
        let mut reported_us = 0;
        world.run_until(after(world.now, 1.0), |world| {
            reported_us = reported_us.max(world.sync.apart_us().unwrap_or(0).abs());
        });
        assert_eq!(reported_us > 30_000, is_reported, "{reported_us} us");
        if !is_reported {
            settle(&mut world, 120.0);
            assert!(world.error_us().abs() < 2_000.0, "{}", world.error_us());
        }
    }
}
