//! Tests of clock synchronisation on realistic networks, with seeded delays in virtual time.

mod queues;

use std::fmt::Write;

use super::*;
use crate::station::random::Random;
use queues::Queue;

/// The pinned clock errors, measured from 30 s after the start.
const TABLE: &str = include_str!("../../sync_table.txt");
const SEEDS: u64 = 40;
const SKEWS_PPM: [f64; 3] = [-200.0, 0.0, 200.0];
/// The length of a run, and the time from which errors count, in seconds.
const RUN_S: f64 = 300.0;
const SETTLED_S: f64 = 30.0;
/// The random walk of a warming crystal's rate, in ppm over one second.
const WANDER_PPM: f64 = 0.01;

/// A network's one-way delays in µs: a minimum, a mean queueing delay, and an occasional spike with its probability and mean.
#[derive(Clone, Copy)]
struct Net {
    name: &'static str,
    least: f64,
    queue: f64,
    spike_probability: f64,
    spike_mean: f64,
    lost: f64,
    goal_rms_us: f64,
}

const NETS: [Net; 3] = [
    Net {
        name: "wired",
        least: 60.0,
        queue: 15.0,
        spike_probability: 0.02,
        spike_mean: 400.0,
        lost: 0.0,
        goal_rms_us: 10.0,
    },
    Net {
        name: "calm Wi-Fi",
        least: 900.0,
        queue: 300.0,
        spike_probability: 0.1,
        spike_mean: 3_000.0,
        lost: 0.01,
        goal_rms_us: 50.0,
    },
    Net {
        name: "busy Wi-Fi",
        least: 1_200.0,
        queue: 2_500.0,
        spike_probability: 0.2,
        spike_mean: 15_000.0,
        lost: 0.05,
        goal_rms_us: 200.0,
    },
];

struct Dice(Random);

impl Dice {
    fn unit(&mut self) -> f64 {
        ((self.0.bits() >> 11) as f64 + 0.5) / (1u64 << 53) as f64
    }

    fn exponential(&mut self, mean: f64) -> f64 {
        -mean * self.unit().ln()
    }

    fn normal(&mut self) -> f64 {
        let radius = (-2.0 * self.unit().ln()).sqrt();
        radius * (std::f64::consts::TAU * self.unit()).cos()
    }

    fn delay_us(&mut self, net: &Net) -> f64 {
        let much = if self.unit() < net.spike_probability {
            self.exponential(net.spike_mean)
        } else {
            0.0
        };
        net.least + self.exponential(net.queue) + much
    }
}

/// A node and its leader; true time is the node's own clock.
struct World {
    net: Net,
    /// The queues on the way to the leader and back.
    queues: [Queue; 2],
    dice: Dice,
    sync: Sync,
    now: Instant,
    /// The station clock minus the node's, in µs, and how much faster it runs, in ppm.
    offset_us: f64,
    skew_ppm: f64,
    number: u64,
    /// Answers in flight, with their arrival times and probe numbers.
    answers: Vec<(Instant, u64, Answer)>,
    leader_answers: bool,
    /// The size of the station, which sets the probe interval.
    nodes: usize,
    /// A steady change of the skew, in ppm per second.
    warming_ppm: f64,
    /// The uncertainty that the leader reports for its own rate.
    rate_sigma_ppm: f64,
}

impl World {
    fn new(net: Net, seed: u64, skew_ppm: f64) -> World {
        let now = Instant::from_micros(77_000_000_000);
        let mut sync = Sync::default();
        sync.handle_leader(now);
        World {
            net,
            queues: [Queue::Empty; 2],
            dice: Dice(Random::new(seed)),
            sync,
            now,
            offset_us: 12_345_678.9,
            skew_ppm,
            number: 0,
            answers: Vec::new(),
            leader_answers: true,
            nodes: 5,
            warming_ppm: 0.0,
            rate_sigma_ppm: 0.0,
        }
    }

    /// The error of the node's station clock, in µs.
    fn error_us(&self) -> f64 {
        let clock = self.sync.clock().expect("an answer came");
        let shown = clock.station_us(self.now) as f64;
        shown - self.now.as_micros() as f64 - self.offset_us
    }

    fn run_until(&mut self, until: Instant, mut each: impl FnMut(&World)) {
        while self.now < until {
            let next = self.sync.poll_timeout().into_iter();
            let next = next.chain(self.answers.iter().map(|(at, _, _)| *at));
            let next = next.min().unwrap_or(until).max(self.now).min(until);
            let passed_s = next.since(self.now).as_secs_f64();
            self.skew_ppm += WANDER_PPM * passed_s.sqrt() * self.dice.normal();
            self.skew_ppm += self.warming_ppm * passed_s;
            self.offset_us += self.skew_ppm * passed_s;
            self.now = next;
            let due = self.answers.iter().position(|(at, _, _)| *at <= self.now);
            if let Some(due) = due {
                let (at, number, answer) = self.answers.swap_remove(due);
                assert!(self.sync.handle_answer(number, &answer, at));
            }
            self.number += 1;
            if self.sync.handle_timeout(self.number, self.nodes, self.now) {
                self.ask();
                each(self);
            }
        }
    }

    fn delay_us(&mut self, direction: usize) -> f64 {
        self.dice.delay_us(&self.net) + self.queues[direction].wait_us(self.now, &mut self.dice)
    }

    fn ask(&mut self) {
        if !self.leader_answers || self.dice.unit() < self.net.lost {
            return;
        }
        // The delay between taking a timestamp and sending, in each direction.
        let stamped: [f64; 2] = std::array::from_fn(|_| self.dice.exponential(8.0));
        let there_us = stamped[0] + self.delay_us(0);
        let waits_us = 50.0;
        let back_us = stamped[1] + self.delay_us(1);
        let now_us = self.now.as_micros() as f64;
        let shown = |local_us: f64| (local_us + self.offset_us).round() as u64;
        let received = shown(now_us + there_us);
        let replied = shown(now_us + there_us + waits_us);
        let heard = (now_us + there_us + waits_us + back_us).round() as u64;
        let answer = Answer {
            received_us: received,
            replied_us: replied,
            rate_sigma_ppm: self.rate_sigma_ppm,
            doubted: false,
        };
        let heard = Instant::from_micros(heard);
        self.answers.push((heard, self.number, answer));
    }
}

fn after(begun: Instant, seconds: f64) -> Instant {
    begun + Duration::from_secs_f64(seconds)
}

fn percentile(sorted: &[f64], percent: usize) -> f64 {
    sorted[(sorted.len() - 1) * percent / 100]
}

#[test]
#[ignore = "slow"]
fn clock_error_matches_the_pinned_table() {
    let mut table = String::from(
        "What a node's station clock is off by, 30 s to 300 s after it was asked for first, in microseconds:\n\
         root mean square and worst of all, of 120 runs (clocks 200 ppm slower, the same, 200 ppm faster).\n\n",
    );
    for net in NETS {
        let mut all = Vec::new();
        for seed in 0..SEEDS {
            for skew_ppm in SKEWS_PPM {
                let mut world = World::new(net, seed, skew_ppm);
                let begun = world.now;
                world.run_until(after(begun, SETTLED_S), |_| {});
                world.run_until(after(begun, RUN_S), |world| all.push(world.error_us()));
            }
        }
        let rms = (all.iter().map(|error| error * error).sum::<f64>() / all.len() as f64).sqrt();
        let mut sizes: Vec<f64> = all.iter().map(|error| error.abs()).collect();
        sizes.sort_by(f64::total_cmp);
        let worst = percentile(&sizes, 100);
        let name = net.name;
        writeln!(table, "{name:<12} rms {rms:>6.1}   worst {worst:>6.1}").expect("a string");
        assert!(rms <= net.goal_rms_us, "{name}: {rms} µs rms");
    }
    if std::env::var_os("LANRADIO_BLESS").is_some() {
        let path = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/src/station/clock/sync_table.txt"
        );
        std::fs::write(path, &table).expect("a file");
        return;
    }
    assert_eq!(table, TABLE, "LANRADIO_BLESS=1 pins it anew");
}

/// The station clock's largest step between two probes, apart from drift, and its final error, both in µs.
struct Watched {
    most_us: f64,
    error_us: f64,
}

fn settle(world: &mut World, seconds: f64) {
    world.run_until(after(world.now, seconds), |_| {});
}

fn watch(world: &mut World, seconds: f64) -> Watched {
    let offset_us = |world: &World| {
        let clock = world.sync.clock().expect("an answer came");
        clock.station_us(world.now) as f64 - world.now.as_micros() as f64
    };
    let mut most_us = 0.0;
    let mut before = (world.now, offset_us(world));
    world.run_until(after(world.now, seconds), |world| {
        let now = (world.now, offset_us(world));
        let drifted = world.skew_ppm * now.0.since(before.0).as_secs_f64();
        most_us = f64::max(most_us, (now.1 - before.1 - drifted).abs());
        before = now;
    });
    Watched {
        most_us,
        error_us: world.error_us(),
    }
}

#[test]
fn ten_leader_changes_neither_step_the_clock_nor_accumulate_error() {
    for seed in 0..SEEDS {
        let mut world = World::new(NETS[0], seed, 150.0);
        settle(&mut world, SETTLED_S);
        let founded_us = world.offset_us;
        let mut drifted_us = 0.0;
        for _ in 0..10 {
            let offset_us = world.offset_us;
            let skew_ppm = world.skew_ppm;
            // Without a leader, the clock runs freely at its last rate.
            world.leader_answers = false;
            world.answers.clear();
            world.sync.handle_nobody(world.now);
            let alone = watch(&mut world, 0.4);
            assert!(alone.error_us.abs() < 50.0, "{seed}: {}", alone.error_us);
            world.leader_answers = true;
            // The new leader's estimate of the station clock has an error like this node's.
            world.offset_us += 5.0 * world.dice.normal();
            world.skew_ppm += 0.5 * world.dice.normal();
            world.rate_sigma_ppm = 0.5;
            world.sync.handle_leader(world.now);
            let watched = watch(&mut world, 10.0);
            assert!(watched.most_us < 60.0, "{seed}: {} us", watched.most_us);
            assert!(
                watched.error_us.abs() < 50.0,
                "{seed}: {}",
                watched.error_us
            );
            drifted_us += world.offset_us - offset_us - skew_ppm * 10.4;
        }
        // The errors are unbiased, so they do not accumulate.
        assert!(
            drifted_us.abs() < 200.0,
            "{seed}: {founded_us} {drifted_us}"
        );
    }
}

#[test]
fn a_clock_that_jumped_is_followed_within_some_seconds() {
    for jump_us in [-3_600e6, -1e6, -50_000.0, 50_000.0, 1e6, 3_600e6] {
        for net in NETS {
            let mut world = World::new(net, 1, 20.0);
            settle(&mut world, 60.0);
            world.offset_us += jump_us;
            world.answers.clear();
            let goal_us = 10.0 * net.goal_rms_us;
            let watched = watch(&mut world, 20.0);
            let error_us = watched.error_us;
            assert!(
                error_us.abs() < goal_us,
                "{} {jump_us}: {error_us}",
                net.name
            );
        }
    }
}

#[test]
fn a_rate_that_changes_is_learned() {
    // NTP slews clocks by up to 500 ppm, and may start or stop at any time.
    for change_ppm in [20.0f64, -100.0, 500.0] {
        // The allowed error in µs: per ppm of change plus a fixed part for the first 90 s, and a fixed bound afterwards.
        for (net, us_for_each, most_us, later_us) in [
            (NETS[0], 2.0, 200.0, 30.0),
            (NETS[1], 8.0, 600.0, 250.0),
            (NETS[2], 24.0, 1_000.0, 1_500.0),
        ] {
            let bounds_us = (most_us + us_for_each * change_ppm.abs(), later_us);
            for seed in 0..8 {
                let mut world = World::new(net, seed, 20.0);
                settle(&mut world, 120.0);
                world.skew_ppm += change_ppm;
                let changed = world.now;
                let mut most_us: f64 = 0.0;
                world.run_until(after(changed, 90.0), |world| {
                    most_us = most_us.max(world.error_us().abs());
                });
                let mut later_us: f64 = 0.0;
                world.run_until(after(changed, 150.0), |world| {
                    later_us = later_us.max(world.error_us().abs());
                });
                let off_ppm =
                    world.sync.estimate(world.now).expect("known").skew_ppm - world.skew_ppm;
                let details = format!(
                    "{} {change_ppm} ppm, {seed}: {most_us:.0} us, later {later_us:.0} us, {off_ppm:.1} ppm",
                    net.name
                );
                assert!(most_us < bounds_us.0 && later_us < bounds_us.1, "{details}");
            }
        }
    }
}

#[test]
fn small_error_is_corrected_without_a_step() {
    for jump_us in [-20_000.0, -3_000.0, 3_000.0, 20_000.0] {
        let mut world = World::new(NETS[0], 1, 20.0);
        settle(&mut world, 60.0);
        world.offset_us += jump_us;
        let watched = watch(&mut world, 90.0);
        // The clock slews by 300 ppm over the 0.2 s between two probes.
        assert!(watched.most_us < 75.0, "{jump_us}: {}", watched.most_us);
        assert!(
            watched.error_us.abs() < 30.0,
            "{jump_us}: {}",
            watched.error_us
        );
    }
}

#[test]
fn clock_keeps_its_rate_without_answers() {
    let mut world = World::new(NETS[0], 3, -170.0);
    settle(&mut world, 120.0);
    world.leader_answers = false;
    world.answers.clear();
    let watched = watch(&mut world, 60.0);
    // The bound allows for a minute at 0.1 ppm, plus the crystal's wander.
    assert!(watched.error_us.abs() < 60.0, "{}", watched.error_us);
}

#[test]
fn unsolicited_answers_are_refused_and_pending_probes_are_bounded() {
    let at = |ms: u64| Instant::from_micros(1_000_000_000 + ms * 1_000);
    let mut sync = Sync::default();
    assert_eq!(sync.poll_timeout(), None);
    assert!(!sync.handle_timeout(1, 3, at(0)), "nobody leads");
    sync.handle_leader(at(0));
    assert!(sync.handle_timeout(7, 3, at(0)));
    let answer = |received_us, replied_us| Answer {
        received_us,
        replied_us,
        rate_sigma_ppm: 0.0,
        doubted: false,
    };
    assert!(
        !sync.handle_answer(8, &answer(5, 6), at(1)),
        "another number"
    );
    assert!(sync.handle_answer(7, &answer(500, 510), at(1)));
    assert!(!sync.handle_answer(7, &answer(500, 510), at(1)), "once");
    let clock = sync.clock().expect("an answer came");
    assert_eq!(clock.station_us(at(1)), 505 + 500);
    // Impossible timestamps: a reply before the probe arrived, a wait longer than the round trip, and an extreme negative wait.
    for (number, answer) in [
        (20, answer(9, 3)),
        (21, answer(0, 5_000_000)),
        (22, answer(u64::MAX, 0)),
    ] {
        let now = sync.poll_timeout().expect("a leader");
        assert!(sync.handle_timeout(number, 3, now));
        assert!(sync.handle_answer(number, &answer, now + Duration::from_millis(1)));
    }
    assert_eq!(
        sync.clock().map(|clock| clock.station_us(at(1))),
        Some(1_005)
    );
    for number in 100..10_000 {
        let now = sync.poll_timeout().expect("a leader");
        assert!(sync.handle_timeout(number, 3, now));
        assert!(sync.asked.len() <= MAX_PENDING);
    }
}

#[test]
fn a_crowd_asks_no_more_often_than_25_times_a_second() {
    for (nodes, every_ms) in [(1, 200), (5, 200), (50, 2_000), (1_000, 40_000)] {
        let mut sync = Sync::default();
        let begun = Instant::from_micros(5_000_000);
        sync.handle_leader(begun);
        let mut now = begun;
        while now < begun + ACQUIRING {
            now = sync.poll_timeout().expect("a leader");
            sync.handle_timeout(1, nodes, now);
        }
        let next = sync.poll_timeout().expect("a leader");
        assert_eq!(next.since(now), Duration::from_millis(every_ms), "{nodes}");
    }
}
