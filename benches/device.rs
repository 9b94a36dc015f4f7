//! Benchmarks of device output: the audio callback, and resampling a frame to the device's rate.
#![allow(
    missing_docs,
    clippy::unwrap_used,
    reason = "criterion's macros make functions without documentation"
)]

use criterion::{Criterion, criterion_group, criterion_main};
use lanradio::media::device_rate::DeviceRate;
use lanradio::media::opus::FRAME_VALUES;
use lanradio::output::device::callback::{DeviceHealth, fill};
use lanradio::output::device::fader::Fader;
use lanradio::output::device::ring::ring;

/// Samples in one stereo callback.
const VALUES: usize = 2 * 512;

fn callback(criterion: &mut Criterion) {
    let health = DeviceHealth::default();
    let (mut fader, _) = Fader::new(48_000);
    let (mut producer, mut consumer) = ring(2_048);
    let sound = [0.25f32; VALUES];
    let mut floats = [0.0f32; VALUES];
    let mut integers = [0i16; VALUES];
    criterion.bench_function("callback of 512 frames, f32", |bencher| {
        bencher.iter(|| {
            producer.push_slice(&sound);
            fill(&mut consumer, &mut fader, &mut floats, 2, &health);
        });
    });
    criterion.bench_function("callback of 512 frames, i16", |bencher| {
        bencher.iter(|| {
            producer.push_slice(&sound);
            fill(&mut consumer, &mut fader, &mut integers, 2, &health);
        });
    });
}

fn resampling(criterion: &mut Criterion) {
    let mut block = [0.0f32; FRAME_VALUES];
    for (k, value) in block.iter_mut().enumerate() {
        *value = (k as f32 * 0.01).sin();
    }
    for rate in [48_000, 44_100] {
        let mut converter = DeviceRate::new(rate).unwrap();
        criterion.bench_function(&format!("a frame to {rate} Hz"), |bencher| {
            bencher.iter(|| converter.process(&block, 100.0).len());
        });
    }
}

criterion_group!(benches, callback, resampling);
criterion_main!(benches);
