//! The body of the audio callback never allocates.
#![allow(
    clippy::unwrap_used,
    reason = "tests: a failed unwrap is a failed test"
)]

use std::sync::atomic::Ordering;

use assert_no_alloc::{AllocDisabler, assert_no_alloc};
use lanradio::output::device::callback::{DeviceHealth, TickSender, fill};
use lanradio::output::device::fader::Fader;
use lanradio::output::device::ring::ring;
use lanradio::time::Instant;
use ringbuf::HeapRb;
use ringbuf::traits::Split;

/// Aborts the process on any allocation or deallocation inside `assert_no_alloc`.
#[global_allocator]
static ALLOCATOR: AllocDisabler = AllocDisabler;

#[test]
fn callback_allocates_nothing_whether_samples_are_there_or_not() {
    let health = DeviceHealth::default();
    let (mut fader, control) = Fader::new(48_000);
    let (mut producer, mut consumer) = ring(4_096);
    let mut floats = vec![0.0f32; 2 * 1_365];
    let mut integers = vec![0i16; 6 * 512];
    let mut ticks = TickSender::new(HeapRb::new(2).split().0);
    for frames in [0, 100, 1_365, 4_096] {
        producer.push_slice(&vec![0.25; 2 * frames]);
        control.set_volume(frames as f32 / 4_096.0);
        assert_no_alloc(|| {
            ticks.send(Instant::from_micros(1), 64_000_000, frames);
            fill(&mut consumer, &mut fader, &mut floats, 2, &health);
            fill(&mut consumer, &mut fader, &mut integers, 6, &health);
            fill(&mut consumer, &mut fader, &mut floats, 1, &health);
        });
    }
    assert_eq!(health.callbacks.load(Ordering::Relaxed), 12);
    assert!(health.missing.load(Ordering::Relaxed) > 0);
}
