//! Tests that the leader learns which listeners are degraded.

use std::time::Duration;

use lanradio_wire::report::Report;

use crate::scale::seeds;
use crate::simulator::faults::Fault;
use crate::simulator::host::Host;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;

/// The leader's latest report from a host, and the report's age.
fn known(world: &World, number: usize) -> Option<(Report, Duration)> {
    let [leader] = world.leaders()[..] else {
        panic!("leaders: {:?}", world.leaders());
    };
    let leader: &Host = &world.hosts[leader];
    let node = world.hosts[number].engine.node().config().node;
    let (report, at) = leader.engine.node().roster().get(node)?.report?;
    Some((report, leader.clock.local(world.now_us).since(at)))
}

/// Runs for `seconds`. In each second, host `to` receives nothing from host `from` for 100 ms.
fn with_holes(world: &mut World, seconds: u64, from: usize, to: usize) {
    for _ in 0..seconds {
        let until = world.now_us + SECOND / 10;
        world.deaf_until.insert((from, to), until);
        world.run_for(SECOND);
    }
}

#[test]
fn leader_and_its_successor_learn_within_7_s_which_listener_is_degraded() {
    for seed in seeds(3, 10) {
        let mut world = World::new(seed);
        world.add_sender(&Feed::of(&[3_000]));
        world.add_listener(true);
        world.add_listener(true);
        let deaf = world.add_listener(false);
        world.run_for(12 * SECOND);
        for number in 1..4 {
            let (report, age) = known(&world, number).expect("it has reported");
            assert!(age <= Duration::from_millis(6_100), "{age:?}");
            // Frames that were on air before the listeners joined were fetched, and do not count as lost.
            assert_eq!(report.lately.loss_percent(), Some(0.0), "{number}");
            assert!(report.listens && report.totals.received > 200);
            assert_eq!(report.longest_burst, 0, "{number}");
        }
        with_holes(&mut world, 7, 0, deaf);
        let loss = |world: &World, number| {
            let (report, _) = known(world, number).expect("it has reported");
            report.lately.loss_percent().expect("it plays")
        };
        // Each gap adds 1 % to the loss of the last ten seconds. A report is up to a second old when it is sent, and counts a gap only once
        // that has been played, 0.6 s after it began.
        let (_, age) = known(&world, deaf).expect("it has reported");
        let least = 0.9 * (5.4 - age.as_secs_f64()).max(1.0);
        let said = loss(&world, deaf);
        assert!(said >= least, "{seed}: {said} %, of {least}");
        assert_eq!((loss(&world, 1), loss(&world, 2)), (0.0, 0.0));
        let suffers = known(&world, deaf).unwrap().0;
        assert!((4..=6).contains(&suffers.longest_burst), "{suffers:?}");
        // The report counts the gaps of four to six frames that came before it, and no others.
        let [_, _, few, more, ..] = suffers.bursts.0;
        assert!((1..=7).contains(&(few + more)), "{suffers:?}");
        assert_eq!(suffers.bursts.0.iter().sum::<u64>(), few + more);
        // A node with a copy repaired every gap as soon as the sender was heard again, with at least four frames per gap.
        let repaired = suffers.totals.repaired() as f64 >= 4.0 * least;
        assert_eq!(
            (suffers.totals.concealed, repaired),
            (0, true),
            "{suffers:?}"
        );
        let times = suffers.repair.expect("it was asked for");
        assert!(times.p50_us < 20_000 && times.p99_us < 150_000, "{times:?}");
        // A new leader learns the same within 3 s.
        world.strike(&Fault::Crash(0));
        world.run_for(SECOND);
        let [leader] = world.leaders()[..] else {
            panic!("{}", world.told());
        };
        with_holes(&mut world, 2, leader, deaf);
        let other = 3 - leader;
        for number in [other, deaf] {
            let (report, age) = known(&world, number).expect("it has reported");
            assert!(age <= Duration::from_millis(2_500), "{age:?}");
            assert!(report.totals.received > 400, "{report:?}");
        }
        assert!(loss(&world, deaf) > 2.0);
        assert_eq!(loss(&world, other), 0.0);
    }
}

#[test]
fn every_report_of_a_listener_says_that_it_listens_and_has_a_buffer() {
    for seed in seeds(3, 10) {
        let mut world = World::new(seed);
        // One listener waits for the station, and another joins it later.
        world.add_listener(true);
        world.run_for(5 * SECOND + seed * 90_000);
        let sender = world.add_sender(&Feed::of(&[3_000]));
        world.run_for(2 * SECOND);
        let joiner = world.add_listener(false);
        for _ in 0..100 {
            world.run_for(SECOND / 20);
            for number in [0, joiner] {
                if let Some((report, _)) = known(&world, number) {
                    let what = (report.listens, report.buffer_ms);
                    assert_eq!(what, (true, 500), "host {number} of seed {seed}");
                }
            }
        }
        assert_eq!(world.leaders(), [sender]);
        let told = [0, joiner].map(|number| known(&world, number).is_some());
        assert_eq!(told, [true; 2]);
    }
}
