//! The audio callback, which runs on the sound device's thread.
//!
//! It pops samples, copies them (scaled by the [`Fader`]), zeroes the rest of the buffer, and adds to an atomic counter. Its
//! own timing goes unfiltered into a ring buffer ([`TickSender`]), and is evaluated elsewhere.
//!
//! The callback never locks, allocates, logs or waits, because any delay here is audible. [`fill`] is a free function, so
//! that it can be tested and measured without a device. Errors arrive on the same thread, up to a million times a second after a sound
//! server dies; [`Trouble`] counts and throttles them.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use cpal::{FromSample, Sample};
use ringbuf::HeapProd;
use ringbuf::traits::Producer;

use super::clock::Tick;
use super::fader::Fader;
use super::ring::{MAX_READ_FRAMES, RingReader};
use lanradio_sys::system;
use lanradio_wire::time::Instant;

/// The number of values copied from the ring at a time. They are interleaved stereo.
const CHUNK: usize = 2 * MAX_READ_FRAMES;
/// After this many errors without a callback in between, each further error sleeps.
const THROTTLE_AFTER: u32 = 20;
/// After this many errors without a callback in between, the device counts as broken.
const BROKEN_AFTER: u32 = 100;
/// How long a throttled error sleeps, so that a dead device does not occupy a core.
const THROTTLE_DELAY: Duration = Duration::from_millis(2);
/// A device is starved after this many underruns in a row, each within `REFILL_CALLBACKS` of the previous one.
const STARVED_AFTER: u32 = 4;
const REFILL_CALLBACKS: u64 = 3;

/// The state that a device's thread shares with other threads.
#[derive(Debug, Default)]
pub struct DeviceHealth {
    /// The number of callbacks so far.
    pub callbacks: AtomicU64,
    /// The number of frames that the device requested while the ring was empty.
    pub missing: AtomicU64,
    /// The device produces only errors.
    pub broken: AtomicBool,
    /// The device's own buffer has run empty, because a callback came too late. The reader resets this.
    pub has_underrun: AtomicBool,
    /// The device has run empty again and again, as soon as its buffer was refilled.
    pub is_starved: AtomicBool,
    /// The device's latency has exceeded its budget.
    pub is_slow: AtomicBool,
}

/// Passes the timing of each callback to the device clock.
///
/// A tick is timed by the local clock, and takes only the latency from the device. The device's own clock cannot be compared with ours
/// reliably. ALSA refreshes its timestamp only when a card's position moves, so a reading is up to a step old, and just after the start
/// it is still zero. NTP slews the clock of a sound server. Any of these errors would look like a jump of the device, and cause a cut.
pub struct TickSender {
    ring: HeapProd<Tick>,
    /// The frames that earlier callbacks have written.
    frames: u64,
    overstated_ns: u64,
    /// Derives `overstated_ns` from the first callback's latency.
    overstatement: fn(u64) -> u64,
}

impl TickSender {
    /// Sends to `ring`. A tick for which it has no room is dropped.
    pub fn new(ring: HeapProd<Tick>) -> TickSender {
        TickSender {
            ring,
            frames: 0,
            overstated_ns: 0,
            overstatement: system::overstated_latency_ns,
        }
    }

    /// A sender for a mock device, whose latencies are exact on every system.
    #[cfg(test)]
    pub(super) fn exact(self) -> Self {
        TickSender {
            overstatement: |_| 0,
            ..self
        }
    }

    /// Reports a callback that runs `now` and writes `frames`, of which the first leaves the device after `latency_ns`.
    pub fn send(&mut self, now: Instant, latency_ns: u64, frames: usize) {
        if self.frames == 0 {
            self.overstated_ns = (self.overstatement)(latency_ns);
        }
        let called_us = now.as_micros() as f64;
        let _ = self.ring.try_push(Tick {
            frames: self.frames,
            called_us,
            leaves_us: called_us + latency_ns.saturating_sub(self.overstated_ns) as f64 / 1e3,
        });
        self.frames += frames as u64;
    }
}

/// Fills `out`, which has frames of `channels` values, from a ring of stereo pairs. Missing frames become silence, and are counted.
///
/// A mono device gets the mean of both sides, and channels beyond the second get silence. Values beyond ±1 are clamped.
pub fn fill<T: Sample + FromSample<f32>>(
    ring: &mut RingReader,
    fader: &mut Fader,
    out: &mut [T],
    channels: usize,
    health: &DeviceHealth,
) {
    let mut chunk = [0.0f32; CHUNK];
    let channels = channels.max(1);
    let mut rest = out;
    loop {
        let wanted = (rest.len() / channels * 2).min(CHUNK);
        let got = 2 * ring.pop_slice(&mut chunk[..wanted]);
        let pairs = &mut chunk[..got];
        fader.apply(pairs);
        for value in pairs.iter_mut() {
            *value = value.clamp(-1.0, 1.0);
        }
        let frames;
        (frames, rest) = rest.split_at_mut(got / 2 * channels);
        write_frames(frames, channels, pairs);
        if got < wanted || wanted == 0 {
            break;
        }
    }
    let missing = (rest.len() / channels) as u64;
    if missing > 0 {
        fader.handle_silence();
    }
    rest.fill(T::EQUILIBRIUM);
    health.missing.fetch_add(missing, Ordering::Relaxed);
    health.callbacks.fetch_add(1, Ordering::Relaxed);
}

fn write_frames<T: Sample + FromSample<f32>>(out: &mut [T], channels: usize, pairs: &[f32]) {
    // The usual case, as a loop that the compiler vectorises.
    if channels == 2 {
        for (to, from) in out.iter_mut().zip(pairs) {
            *to = T::from_sample(*from);
        }
        return;
    }
    for (frame, &[left, right]) in out.chunks_exact_mut(channels).zip(pairs.as_chunks().0) {
        match frame {
            [first, second, others @ ..] => {
                *first = T::from_sample(left);
                *second = T::from_sample(right);
                others.fill(T::EQUILIBRIUM);
            }
            mono => mono.fill(T::from_sample(0.5 * (left + right))),
        }
    }
}

/// Counts the errors of a device since it last took samples.
#[derive(Debug, Default)]
pub struct Trouble {
    callbacks: u64,
    errors: u32,
    underruns_in_a_row: u32,
}

impl Trouble {
    /// Counts an underrun of the device's own buffer.
    pub fn handle_underrun(&mut self, health: &DeviceHealth) {
        match health.callbacks.load(Ordering::Relaxed) - self.callbacks {
            1..=REFILL_CALLBACKS => {
                self.underruns_in_a_row = self.underruns_in_a_row.saturating_add(1)
            }
            _ => self.underruns_in_a_row = 1,
        }
        if self.underruns_in_a_row >= STARVED_AFTER {
            health.is_starved.store(true, Ordering::Relaxed);
        }
        health.has_underrun.store(true, Ordering::Relaxed);
        self.handle_error(health);
    }

    /// Counts an error. It sleeps if errors keep coming, which is harmless because their thread has nothing else to do.
    pub fn handle_error(&mut self, health: &DeviceHealth) {
        let callbacks = health.callbacks.load(Ordering::Relaxed);
        if std::mem::replace(&mut self.callbacks, callbacks) != callbacks {
            self.errors = 0;
        }
        self.errors = self.errors.saturating_add(1);
        if self.errors > BROKEN_AFTER {
            health.broken.store(true, Ordering::Relaxed);
        }
        if self.errors > THROTTLE_AFTER {
            throttle();
        }
    }
}

#[expect(
    clippy::disallowed_methods,
    reason = "not our thread: the sound library's, spinning on a dead device"
)]
fn throttle() {
    std::thread::sleep(THROTTLE_DELAY);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn filled<T: Sample + FromSample<f32> + Copy>(
        ring: &[f32],
        frames: usize,
        channels: usize,
    ) -> (Vec<T>, u64) {
        let (mut producer, mut consumer) = crate::output::device::ring::ring(2_048);
        producer.push_slice(ring);
        let health = DeviceHealth::default();
        let mut out = vec![T::from_sample(0.7f32); frames * channels];
        fill(
            &mut consumer,
            &mut Fader::new(48_000).0,
            &mut out,
            channels,
            &health,
        );
        assert_eq!(health.callbacks.load(Ordering::Relaxed), 1);
        (out, health.missing.load(Ordering::Relaxed))
    }

    #[test]
    fn device_is_starved_only_if_every_refill_runs_empty() {
        for (callbacks_between, is_starved) in [(0, false), (2, true), (10, false)] {
            let health = DeviceHealth::default();
            let mut trouble = Trouble::default();
            for _ in 0..10 {
                health
                    .callbacks
                    .fetch_add(callbacks_between, Ordering::Relaxed);
                trouble.handle_underrun(&health);
            }
            assert_eq!(health.is_starved.load(Ordering::Relaxed), is_starved);
        }
    }

    #[test]
    fn samples_are_copied_and_the_rest_is_silence_that_is_counted() {
        assert_eq!(
            filled::<f32>(&[0.1, -0.1, 0.2, -0.2], 3, 2),
            (vec![0.1, -0.1, 0.2, -0.2, 0.0, 0.0], 1)
        );
        assert_eq!(filled::<f32>(&[], 2, 2), (vec![0.0; 4], 2));
        assert_eq!(filled::<f32>(&[0.5; 8], 2, 2), (vec![0.5; 4], 0));
    }

    #[test]
    fn every_layout_and_format_gets_both_sides() {
        let ring = [0.5, -0.25];
        assert_eq!(filled::<f32>(&ring, 1, 1).0, [0.125]);
        assert_eq!(filled::<f32>(&ring, 1, 4).0, [0.5, -0.25, 0.0, 0.0]);
        assert_eq!(filled::<i16>(&ring, 1, 2).0, [16_384, -8_192]);
        assert_eq!(filled::<i32>(&ring, 1, 2).0, [1 << 30, -(1 << 29)]);
        assert_eq!(filled::<u8>(&ring, 1, 3).0, [192, 96, 128]);
        assert_eq!(filled::<i16>(&[7.0, -7.0], 1, 2).0, [32_767, -32_768]);
    }

    #[test]
    fn more_than_a_chunk_is_copied_in_order() {
        let ring: Vec<f32> = (0..2_730).map(|k| k as f32 / 4096.0).collect();
        let (out, missing) = filled::<f32>(&ring, 1_365, 2);
        assert_eq!((out, missing), (ring, 0));
    }

    #[test]
    fn only_continuous_errors_mark_the_device_as_broken() {
        let health = DeviceHealth::default();
        let mut trouble = Trouble::default();
        for _ in 0..50 {
            for _ in 0..20 {
                trouble.handle_error(&health);
            }
            health.callbacks.fetch_add(1, Ordering::Relaxed);
        }
        assert!(!health.broken.load(Ordering::Relaxed));
        for _ in 0..=100 {
            trouble.handle_error(&health);
        }
        assert!(health.broken.load(Ordering::Relaxed));
    }
}
