//! Random runs, checked against every invariant.
//!
//! `LANRADIO_SEED=n` runs one and prints what happened, `LANRADIO_SEEDS=n` sets how many run, and `LANRADIO_FIRST_SEED=n` where
//! they begin.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use crate::scale::{chosen_seed, number_in, sample_size};
use crate::simulator::checks::wraps;
use crate::simulator::counters::{Counter, Counts};
use crate::simulator::excuses;
use crate::simulator::faults::Fault;
use crate::simulator::host::config;
use crate::simulator::multicast::Multicast;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;
/// Runs of one test in `make soak`.
const SOAK_SEEDS: u64 = 2_000;

/// Events that must each occur at least once across the runs of a test.
const COVERAGE: [Counter; 12] = [
    Counter::MulticastOutages,
    Counter::Covers,
    Counter::Claims,
    Counter::Solos,
    Counter::Merges,
    Counter::Handovers,
    Counter::Heals,
    Counter::Wraps,
    Counter::Vetoes,
    Counter::Submissions,
    Counter::IdleTimes,
    Counter::Repairs,
];

/// One random run, with 3 to 5 hosts, a random network and programme, and a few faults.
pub(crate) fn run(seed: u64) -> World {
    let mut world = World::new(seed);
    prepare(&mut world);
    world.run_to_the_end(25 * SECOND);
    world
}

/// One random run in which each host has a random kind of multicast, which changes now and then.
fn run_with_bad_multicast(seed: u64) -> World {
    let mut world = World::new(seed);
    world.quorum = world.pick(&[1, 1, 1, 3]);
    prepare(&mut world);
    let kinds = [
        Multicast::Good,
        Multicast::Missing,
        Multicast::Missing,
        Multicast::Lossy(400),
        Multicast::Bursty(102_400),
        Multicast::Bursty(307_200),
        Multicast::ReceiveOnly,
    ];
    let hosts = world.hosts.len();
    for host in 0..hosts {
        let kind = world.pick(&kinds);
        world.multicast.insert(host, kind);
    }
    for _ in 0..world.random(4) {
        let fault = Fault::Multicast(world.random(hosts as u64) as usize, world.pick(&kinds));
        let after = world.random(12 * SECOND);
        world.fault_in(after, fault);
    }
    world.run_to_the_end(25 * SECOND);
    world
}

/// One random run in which more than half of the hosts have to agree.
fn run_with_quorum(seed: u64) -> World {
    let mut world = World::new(seed);
    prepare_with_quorum(&mut world);
    world.run_to_the_end(25 * SECOND);
    world
}

/// Like [`prepare`], but a leader needs more than half of the hosts. No clock is stepped or frozen, because leases rely on clocks.
pub(crate) fn prepare_with_quorum(world: &mut World) {
    world.quorum = 3;
    prepare(world);
}

/// Sets up a random run without starting it.
pub(crate) fn prepare(world: &mut World) {
    let seed = world.seed;
    let hosts = 3 + world.random(3) as usize;
    world.network.loss_permille = world.pick(&[0, 0, 0, 20, 50, 200]);
    world.network.bursts = world.pick(&[0, 0, 0, 5]);
    world.network.duplicate_permille = world.pick(&[0, 10]);
    world.network.delay_us.1 = world.pick(&[400, 2_000, 10_000]);
    world.buffer = Duration::from_millis(world.pick(&[100, 500, 500, 2_000]));
    let tracks = [
        &[700][..],
        &[300, 400],
        &[30, 30, 30, 600],
        &[400, 1, 2, 300],
    ][world.random(4) as usize];
    let mut feed = Feed::of(tracks);
    feed.second_us = world.pick(&[10_000, 10_000, 200_000, 1_000_000, 1_300_000]);
    feed.gap_us = world.pick(&[0, 0, 0, 0, 4 * SECOND]);
    feed.looped = world.random(6) == 0;
    let wraps_soon = world.random(3) == 0;
    if wraps_soon {
        let station = config(0, 0, seed).station;
        let which = world.random(2) as usize;
        feed.first_frame = wraps(station, 5_000)[which].0 - 50 - world.random(250);
    }
    world.add_sender(&feed);
    for number in 1..hosts {
        world.add_listener(number < 3 || number % 2 == 0);
    }
    for n in 0..world.random(4) {
        let mut at = world.now_us + SECOND + world.random(8 * SECOND);
        let mut fault = random_fault(world, hosts);
        if n == 0 && wraps_soon && world.random(2) == 0 {
            // The leader crashes or leaves just as the sequence number wraps.
            let to_wrap =
                wraps(config(0, 0, seed).station, feed.first_frame)[0].0 - feed.first_frame;
            at = world.now_us + 300_000 + to_wrap.min(300) * 20_000;
            fault = if world.random(4) == 0 {
                Fault::Leave(0)
            } else {
                Fault::Crash(0)
            };
        }
        if let Fault::Crash(host) = fault
            && world.random(2) == 0
        {
            let again = at + 100_000 + world.random(3 * SECOND);
            world.fault_at(again, Fault::Restart(host));
        }
        world.fault_at(at, fault);
        let healed = at + SECOND + world.random(3 * SECOND);
        world.fault_at(healed, Fault::Heal);
    }
}

fn random_fault(world: &mut World, hosts: usize) -> Fault {
    let host = world.random(hosts as u64) as usize;
    let other = (host + 1 + world.random(hosts as u64 - 1) as usize) % hosts;
    match world.random(17) {
        0..=3 => Fault::Crash(world.pick(&[host, 0])),
        4 | 5 => Fault::Pause(host, 50_000 + world.random(3 * SECOND)),
        6 if world.random(8) == 0 => Fault::Pause(host, 600 * SECOND),
        6 => Fault::Pause(0, 50_000 + world.random(SECOND)),
        7 | 8 => Fault::Partition((0..hosts).map(|_| world.random(2) as u8).collect()),
        9 => Fault::Partition((0..hosts).map(|n| n as u8 % 3).collect()),
        10 => Fault::Cut(host, other),
        11 => Fault::Muffle(host, other),
        12 if world.quorum > 1 => Fault::Pause(host, 50_000 + world.random(SECOND)),
        12 if world.random(2) == 0 => Fault::Step(host, world.random(30_000) as i64 - 15_000),
        12 => Fault::Freeze(host, 50_000 + world.random(2 * SECOND)),
        13 => {
            let feed = Feed {
                second_us: world.pick(&[10_000, 500_000]),
                ..Feed::of(&[150, 100])
            };
            Fault::Join(feed)
        }
        14 => Fault::Late(host, world.random(30_000)),
        15 if world.random(3) == 0 => Fault::Stingy(world.pick(&[host, 0, 0])),
        15 => Fault::Loss(world.random(100)),
        _ => Fault::Leave(world.pick(&[0, 0, host])),
    }
}

/// Runs the seeds `from..to` on all cores, stopping at the first failure if `until_failed`. Returns the summed counts and the failures.
fn run_all(
    from: u64,
    to: u64,
    until_failed: bool,
    run: fn(u64) -> World,
) -> (Counts, Vec<(u64, String)>) {
    let next = AtomicU64::new(from);
    let stop = AtomicBool::new(false);
    let threads = std::thread::available_parallelism().map_or(2, std::num::NonZero::get);
    let work = || {
        let (mut counts, mut failures) = (Counts::new(), Vec::new());
        while !stop.load(Ordering::Relaxed) {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed >= to {
                break;
            }
            let world = run(seed);
            if let Some(first) = world.violations.first() {
                failures.push((seed, format!("{}: {}", first.invariant, first.text)));
                stop.fetch_or(until_failed, Ordering::Relaxed);
            }
            for (what, count) in &world.counts {
                *counts.entry(*what).or_default() += count;
            }
        }
        (counts, failures)
    };
    let mut results = Vec::new();
    std::thread::scope(|scope| {
        let threads: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        results = threads
            .into_iter()
            .map(|thread| thread.join().expect("a run panicked"))
            .collect();
    });
    let (mut counts, mut failures) = (Counts::new(), Vec::new());
    for (counted, failed) in results {
        for (what, count) in counted {
            *counts.entry(what).or_default() += count;
        }
        failures.extend(failed);
    }
    failures.sort();
    (counts, failures)
}

#[test]
fn a_few_seeds_break_no_invariant() {
    for run in [run, run_with_quorum, run_with_bad_multicast] {
        let (_, failures) = run_all(0, 3, false, run);
        assert!(failures.is_empty(), "{failures:#?}");
    }
}

#[test]
#[ignore = "slow"]
fn no_invariant_breaks_in_any_random_run() {
    no_invariant_breaks(sample_size(200, SOAK_SEEDS), run, &COVERAGE);
}

#[test]
#[ignore = "slow"]
fn no_invariant_breaks_in_any_random_run_with_a_quorum() {
    let coverage = [
        Counter::Covers,
        Counter::Claims,
        Counter::Handovers,
        Counter::Heals,
        Counter::LeasesLost,
    ];
    no_invariant_breaks(sample_size(50, SOAK_SEEDS / 4), run_with_quorum, &coverage);
}

#[test]
#[ignore = "slow"]
fn no_invariant_breaks_in_any_random_run_with_bad_multicast() {
    let coverage = [
        Counter::MulticastOutages,
        Counter::UnicastFrames,
        Counter::Covers,
        Counter::Claims,
        Counter::Merges,
        Counter::Handovers,
    ];
    no_invariant_breaks(
        sample_size(100, SOAK_SEEDS),
        run_with_bad_multicast,
        &coverage,
    );
}

/// Seeds beyond the usual range that once found a bug.
#[test]
fn regression_seeds_break_no_invariant() {
    // A leader is asked to leave again after handing over, before it has heard its successor for long enough.
    let leaves_twice = [run(5_898), run_with_quorum(5_898)];
    // An owner that has stalled hears a watermark that passes its song, before it learns that the leader has given the song up.
    let lost_song = run(1_798_902_813_427);
    // A room that has stalled reads in one turn that its station has ended, and that an older term is still on air.
    let rejoins = run(1_799_070_075_226);
    // The leader dies before it has encoded the next song, so no heir has the next 5 s, although one has more than the other.
    let no_heir_is_eligible = run(1_799_070_078_612);
    // A survivor whose timeline is still empty moves its end, so the plan needs a new digest.
    let empty_timeline = run(1_799_070_080_413);
    // A partition heals after a room has left.
    let has_left = run(1_799_070_092_689);
    // A solo node returns to a new leader whose clock has lost time, and must not cover for it using the old arrival grid.
    let other_clock = run(1_799_076_455_049);
    // A leader stalls while its clock is frozen.
    let stalls_frozen = run(1_799_080_000_963);
    // A leader whose clock has lost time steps down, and must not report afterwards that its successors' clocks have jumped.
    let false_witness = run(1_799_086_109_430);
    // Both sides of a healed partition announce the end of the music, and the lower term must stop.
    let two_endings = run(1_799_099_653_389);
    // A frozen leader wakes beside a solo room. Probes would correct its clock too late, after the room has rewound.
    let wakes_behind = run(1_799_140_000_531);
    // A room rewinds for a paused leader while its own is frozen. That one wakes and wins, so the room tunes in at a later frame.
    let rewinds_in_vain = run(1_799_099_672_397);
    // After a partition, two machines have one clock and two another.
    let equal_camps = run(1_799_099_683_335);
    // A room that hears only a peer's repairs loses that peer too, and leads alone.
    let only_repairs = run(1_799_099_673_679);
    let others = [
        lost_song,
        rejoins,
        no_heir_is_eligible,
        empty_timeline,
        has_left,
        other_clock,
        stalls_frozen,
        false_witness,
        two_endings,
        wakes_behind,
        rewinds_in_vain,
        equal_camps,
        only_repairs,
    ];
    for world in leaves_twice.into_iter().chain(others) {
        let seed = world.seed;
        let violations = &world.violations;
        assert!(
            violations.is_empty(),
            "seed {seed}: {violations:?}\n{}",
            world.told()
        );
    }
}

pub(crate) fn no_invariant_breaks(seeds: u64, run: fn(u64) -> World, coverage: &[Counter]) {
    if let Some(seed) = chosen_seed() {
        let world = run(seed);
        println!("{}", world.told());
        assert!(
            world.violations.is_empty(),
            "seed {seed}: {:?}",
            world.violations
        );
        return;
    }
    let seeds = number_in("LANRADIO_SEEDS").unwrap_or(seeds);
    let first = number_in("LANRADIO_FIRST_SEED").unwrap_or(0);
    let (counts, failures) = run_all(first, first + seeds, false, run);
    println!("{counts:?}");
    assert!(
        failures.is_empty(),
        "{} of {seeds} seeds (LANRADIO_SEED=n prints what happened):\n{failures:#?}",
        failures.len()
    );
    let uses = |excuse| counts.get(&Counter::Excused(excuse)).copied();
    excuses::assert_rare(uses, seeds);
    for what in coverage {
        assert!(
            counts.get(what).is_some_and(|count| *count > 0),
            "no {what:?} in {seeds} runs: {counts:?}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn the_same_seed_gives_the_same_run_byte_for_byte() {
    for seed in [3, 14, 159] {
        let (once, again) = (run(seed), run(seed));
        assert_eq!(once.told(), again.told());
        assert_eq!(once.counts, again.counts);
        let heard = |world: &World| {
            world
                .hosts
                .iter()
                .map(|host| format!("{:?}", host.heard))
                .collect::<Vec<_>>()
        };
        assert_eq!(heard(&once), heard(&again));
    }
}

mod soak {
    use super::*;

    #[test]
    #[ignore = "never ends: runs until it is stopped or a seed fails"]
    fn until_stopped() {
        let mut from = chosen_seed().unwrap_or(SOAK_SEEDS);
        loop {
            let (counts, failures) = run_all(from, from + 2_000, true, run);
            from += 2_000;
            println!("seeds to {from}: {counts:?}");
            assert!(
                failures.is_empty(),
                "run LANRADIO_SEED=n for what happened: {failures:#?}"
            );
        }
    }
}
