//! The ring buffers between the listener's thread and a device's thread.

use std::sync::Arc;
use std::time::Duration;

use cpal::{FromSample, Sample};
use ringbuf::traits::Split;
use ringbuf::{HeapCons, HeapRb};

use crate::output::device::callback::{DeviceHealth, TickSender, fill};
use crate::output::device::clock::{DeviceKind, Tick};
use crate::output::device::fader::{Fader, FaderControl};
use crate::output::device::latency::LONG_PERIOD_FRAMES;
use crate::output::device::ring::{RingReader, RingWriter, ring};
use lanradio_sys::clock::Clock;
use lanradio_sys::thread::{self, Priority};

/// The length of the ring. Blocks are written about 0.2 s before they leave the device, and spend part of that in its own buffer.
const RING_MS: u32 = 500;
/// The length of the ring for a device that chooses its own buffer size. Some take a second of sound at a time.
const LONG_RING_MS: u32 = 8_000;
/// The capacity of the ring of ticks, which holds at least two seconds of callbacks.
const MAX_TICKS: usize = 256;

/// The ends of a device's ring buffers that belong to the listener's thread.
pub struct Feed {
    /// Stereo pairs at `rate`.
    pub ring: RingWriter,
    /// The timing of each callback.
    pub ticks: HeapCons<Tick>,
    /// The volume of the sound in the ring.
    pub fader: FaderControl,
    /// Where the timing comes from.
    pub kind: DeviceKind,
    /// The sample rate in Hz.
    pub rate: u32,
    /// The duration of the sound that the device takes in one callback.
    pub period: Duration,
    /// The counters of its thread.
    pub health: Arc<DeviceHealth>,
}

/// The ends that belong to the device's thread.
pub(in crate::output::device) struct Drain {
    samples: RingReader,
    ticks: TickSender,
    fader: Fader,
    health: Arc<DeviceHealth>,
    clock: Clock,
    /// The priority that the thread has yet to take.
    priority: Option<Priority>,
}

impl Feed {
    /// Creates both ends. `period_frames` is `None` if the device chooses its own buffer size.
    pub(in crate::output::device) fn new(
        kind: DeviceKind,
        rate: u32,
        period_frames: Option<u32>,
    ) -> (Feed, Drain) {
        let frames_in = |ms: u32| ms as usize * rate as usize / 1_000;
        let ring_frames = match period_frames {
            // Some devices use a longer period than was requested.
            Some(asked) => frames_in(RING_MS).max(4 * asked as usize),
            None => frames_in(LONG_RING_MS),
        };
        let (ring, samples) = ring(ring_frames);
        let (tick_ring, ticks) = HeapRb::new(MAX_TICKS).split();
        let (fader, control) = Fader::new(rate);
        let feed = Feed {
            ring,
            ticks,
            fader: control,
            kind,
            rate,
            period: duration(period_frames.unwrap_or(LONG_PERIOD_FRAMES), rate),
            health: Arc::default(),
        };
        let drain = Drain {
            samples,
            ticks: TickSender::new(tick_ring),
            fader,
            health: feed.health.clone(),
            clock: Clock::new(),
            // A card and PipeWire block the thread between periods. Other plugins may spin, and so starve the rest of the computer.
            priority: Some(match kind {
                DeviceKind::Card | DeviceKind::PipeWire => Priority::RealTime,
                DeviceKind::PulseAudio | DeviceKind::PulsePlugin | DeviceKind::Server => {
                    Priority::High
                }
            }),
        };
        (feed, drain)
    }
}

impl Drain {
    /// The audio callback. The first frame of `out` leaves the device after `latency_ns`.
    pub(super) fn fill<T: Sample + FromSample<f32>>(
        &mut self,
        out: &mut [T],
        channels: usize,
        latency_ns: u64,
    ) {
        // cpal starts its own thread, so the first callback is the earliest chance to raise the priority. The device does not play until
        // its buffer is full.
        if let Some(priority) = self.priority.take() {
            thread::raise_priority(priority);
        }
        self.ticks
            .send(self.clock.now(), latency_ns, out.len() / channels.max(1));
        fill(
            &mut self.samples,
            &mut self.fader,
            out,
            channels,
            &self.health,
        );
    }
}

/// The duration of `frames` at this rate.
pub(super) fn duration(frames: u32, rate_hz: u32) -> Duration {
    Duration::from_secs(frames.into()) / rate_hz.max(1)
}
