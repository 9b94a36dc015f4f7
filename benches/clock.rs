//! Benchmarks of synchronisation: the clock filter, the device clock and the servo.
//!
//!     cargo bench --features criterion --bench clock
#![allow(
    missing_docs,
    clippy::unwrap_used,
    reason = "criterion's macros make functions without documentation"
)]

use std::hint::black_box;
use std::time::Duration;

use criterion::{Criterion, criterion_group, criterion_main};
use lanradio::output::device::clock::{DeviceClock, Tick};
use lanradio::output::device::servo::Servo;
use lanradio::time::Instant;
use lanradio_core::station::clock::{Answer, ClockFilter, Sample, Sync};

/// The interval between probes.
const PROBE_INTERVAL_US: u64 = 200_000;
/// The remote clock's offset from ours, and how much faster it runs.
const AHEAD_US: u64 = 7_000_000;
const SKEW_PPM: u64 = 40;
/// Frames per device callback.
const PERIOD: u64 = 1_024;
const RATE_HZ: u32 = 48_000;

/// The remote clock's reading at `now`.
fn remote_us(now: Instant) -> u64 {
    now.as_micros() + AHEAD_US + now.as_micros() * SKEW_PPM / 1_000_000
}

/// Up to 63 µs of jitter, the same in every run.
fn noise_us(n: u64) -> u64 {
    n.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 58
}

/// The times at which probe `n` is sent, arrives, and has its answer received.
fn probe_times(n: u64) -> (Instant, Instant, Instant) {
    let sent = Instant::from_micros(n * PROBE_INTERVAL_US);
    let arrived = sent + Duration::from_micros(150 + noise_us(n));
    (
        sent,
        arrived,
        arrived + Duration::from_micros(150 + noise_us(n + 1)),
    )
}

fn filter(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("station clock");
    let mut filter = ClockFilter::default();
    let mut n = 0;
    group.bench_function("filter step", |bencher| {
        bencher.iter(|| {
            n += 1;
            let (sent, arrived, heard) = probe_times(n);
            filter.handle_sample(black_box(&Sample {
                sent,
                received_us: remote_us(arrived),
                replied_us: remote_us(arrived),
                heard,
                rate_sigma_ppm: 0.0,
            }));
            filter.estimate(heard)
        });
    });
    let mut sync = Sync::default();
    sync.handle_leader(Instant::default());
    let mut n = 0;
    group.bench_function("probe, answer and map", |bencher| {
        bencher.iter(|| {
            n += 1;
            let (sent, arrived, heard) = probe_times(n);
            sync.handle_timeout(n, 1, sent);
            let answer = Answer {
                received_us: remote_us(arrived),
                replied_us: remote_us(arrived),
                rate_sigma_ppm: 0.0,
                doubted: false,
            };
            assert!(sync.handle_answer(n, black_box(&answer), heard));
            sync.clock()
        });
    });
    group.finish();
}

fn device(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("device clock");
    let tick = |n: u64| {
        let nominal_us = (n * PERIOD) as f64 * 1e6 / f64::from(RATE_HZ);
        let called_us = nominal_us * (1.0 + 50e-6) + noise_us(n) as f64;
        Tick {
            frames: n * PERIOD,
            called_us,
            leaves_us: called_us + 40_000.0 + noise_us(n + 7) as f64,
        }
    };
    let ticks_per_second = u64::from(RATE_HZ) / PERIOD + 1;
    // Fill the clock's whole history first, because a tick costs most from then on.
    let mut clock = DeviceClock::new(RATE_HZ, None);
    let mut n = 0;
    while n < 120 * ticks_per_second {
        n += 1;
        clock.handle_tick(&tick(n));
    }
    group.bench_function("a second of callbacks", |bencher| {
        bencher.iter(|| {
            for _ in 0..ticks_per_second {
                n += 1;
                clock.handle_tick(black_box(&tick(n)));
            }
            clock.leaves_us(n * PERIOD)
        });
    });
    let mut servo = Servo::default();
    servo.handle_block(-1_000.0, 50.0);
    let mut n = 0;
    group.bench_function("servo, a block", |bencher| {
        bencher.iter(|| {
            n += 1;
            servo.handle_block(black_box(noise_us(n) as f64 - 32.0), 50.0)
        });
    });
    group.finish();
}

criterion_group!(benches, filter, device);
criterion_main!(benches);
