//! Tests that lost packets are repaired in time, for a table of loss patterns and buffer lengths.
//!
//! `cargo test -p lanradio-core --test sim repaired_in_time -- --ignored --nocapture` prints the table.
//! `LANRADIO_SOAK=1` plays a million frames for each row.
//!
//! * `channel`: what the network drops
//! * `pair`: a sender and a listener on such a network
//! * `table`: the table's format and bounds

mod channel;
mod pair;
mod table;

use std::sync::atomic::{AtomicUsize, Ordering};

use crate::scale::sample_size;
use channel::Loss;
use pair::{Setup, Tally, run};
use table::Row;

const LOSSES: [Loss; 6] = [
    Loss::Random(5),
    Loss::Random(10),
    Loss::Random(20),
    Loss::Bursts(60),
    Loss::Bursts(100),
    Loss::Bursts(200),
];
const BUFFERS_MS: [u64; 4] = [100, 200, 500, 1_000];
/// The longest packet delay on a wired network, and on one with a bad access point.
const DELAY_US: u64 = 400;
const LONG_DELAY_US: u64 = 30_000;

/// The residual loss in per cent of the reference NACK scheme, for each of [`LOSSES`] at 200, 500 and 1000 ms.
const TO_BEAT: [[f64; 3]; 6] = [
    [0.0, 0.0, 0.0],
    [0.0, 0.0, 0.0],
    [0.007, 0.0, 0.0],
    [0.23, 0.001, 0.0],
    [0.78, 0.05, 0.0],
    [2.0, 0.48, 0.07],
];

/// The highest number of repairs allowed per lost frame.
const MOST_REPAIRS: f64 = 1.5;

/// The highest share of the lost frames that may be concealed although a repair could have got through.
const MOST_UNREPAIRED: f64 = 0.2;

/// A section of the table, whose cells share a delay and the directions of loss.
struct Part {
    what: &'static str,
    losses: &'static [Loss],
    buffers_ms: &'static [u64],
    both_ways: bool,
    delay_us: u64,
}

const PARTS: [Part; 3] = [
    Part {
        what: "Lost is what is sent to the listener.",
        losses: &LOSSES,
        buffers_ms: &BUFFERS_MS,
        both_ways: false,
        delay_us: DELAY_US,
    },
    Part {
        what: "What the listener sends is lost, too: each packet by itself, or in the same bursts.",
        losses: &LOSSES,
        buffers_ms: &BUFFERS_MS,
        both_ways: true,
        delay_us: DELAY_US,
    },
    Part {
        what: "The same, and a packet takes up to 30 ms.",
        losses: &[Loss::Random(5), Loss::Random(20), Loss::Bursts(100)],
        buffers_ms: &[200, 500, 1_000],
        both_ways: true,
        delay_us: LONG_DELAY_US,
    },
];

/// Two setups for each cell of `part`: one without a replica and one with.
fn setups(part: &Part) -> Vec<Setup> {
    let frames = |loss, replica: bool| match loss {
        _ if replica => sample_size(2_000, 500_000),
        _ if part.both_ways => sample_size(3_000, 500_000),
        Loss::Random(_) => sample_size(10_000, 1_000_000),
        Loss::Bursts(_) => sample_size(10_000, 2_000_000),
    };
    let mut setups = Vec::new();
    for (seed, &loss) in (1..).zip(part.losses) {
        for &buffer_ms in part.buffers_ms {
            for replica in [false, true] {
                setups.push(Setup {
                    loss,
                    both_ways: part.both_ways,
                    buffer_ms,
                    delay_us: part.delay_us,
                    replica,
                    frames: frames(loss, replica),
                    seed,
                });
            }
        }
    }
    setups
}

/// Runs the setups on all cores, and returns their results in order.
fn run_all(setups: &[Setup]) -> Vec<Tally> {
    let next = AtomicUsize::new(0);
    let threads = std::thread::available_parallelism().map_or(2, std::num::NonZero::get);
    let work = || {
        let mut done = Vec::new();
        while let Some((at, setup)) = {
            let at = next.fetch_add(1, Ordering::Relaxed);
            setups.get(at).map(|setup| (at, *setup))
        } {
            done.push((at, run(setup)));
        }
        done
    };
    let mut results: Vec<(usize, Tally)> = Vec::new();
    std::thread::scope(|scope| {
        let threads: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        for thread in threads {
            results.extend(thread.join().expect("a cell"));
        }
    });
    results.sort_by_key(|(at, _)| *at);
    results.into_iter().map(|(_, tally)| tally).collect()
}

/// The highest residual loss allowed for `setup` in per cent, if there is a reference figure.
fn to_beat(setup: &Setup) -> Option<f64> {
    let row = LOSSES.iter().position(|loss| *loss == setup.loss)?;
    let at = BUFFERS_MS.iter().position(|ms| *ms == setup.buffer_ms)?;
    let is_known = setup.delay_us == DELAY_US && !setup.both_ways;
    let bounds = is_known.then_some(TO_BEAT[row])?;
    bounds.get(at.checked_sub(1)?).copied()
}

#[test]
#[ignore = "slow"]
fn what_is_lost_is_repaired_in_time_and_a_replica_misses_nothing() {
    let mut text = table::head();
    let mut faults = Vec::new();
    for part in &PARTS {
        let setups = setups(part);
        let tallies = run_all(&setups);
        text += &table::title(part.what);
        for (setup, pair) in setups.chunks(2).map(|pair| pair[0]).zip(tallies.chunks(2)) {
            let row = Row {
                setup,
                to_beat: to_beat(&setup),
                without: &pair[0],
                with: &pair[1],
            };
            text += &row.line();
            faults.extend(row.faults());
        }
    }
    println!("{text}");
    assert!(faults.is_empty(), "{faults:#?}");
}
