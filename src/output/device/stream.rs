//! Opening of a sound device's output stream.
//!
//! A device is opened at a rate of its own, and is fed through a ring buffer that its thread reads ([`callback`](super::callback)).
//! Opening and dropping can block for as long as a sound server hangs, so neither may happen on a thread with deadlines.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use cpal::traits::{DeviceTrait, StreamTrait};
use cpal::{
    BufferSize, ErrorKind, FromSample, SampleFormat, SizedSample, StreamConfig, SupportedBufferSize,
};
use ringbuf::traits::Split;
use ringbuf::{HeapCons, HeapProd, HeapRb};

use super::callback::{DeviceHealth, TickSender, Trouble, fill};
use super::clock::{DeviceKind, Tick};
use super::selection::{Devices, Selected, Substitution, select};
use super::sound::{self, DeviceChoice, Reason, SoundError, Way, device_error, quietly};
use crate::device_names::OutputDevice;
use lanradio_sys::clock::Clock;
use lanradio_sys::system;
use lanradio_sys::thread::{self, Priority};

/// The period to request: 64 ms at 48 kHz, which ALSA's PulseAudio plugin reduces to two thirds. Half as much is enough on a machine that
/// never stalls, but costs a fifth more CPU time.
const BUFFER_FRAMES: u32 = 3_072;
/// The length of the ring. Blocks are written about 0.2 s before they leave the device, and spend part of that in its own buffer.
const RING_MS: u32 = 500;
/// The length of the ring for a device that chooses its own buffer size. Some take a second of sound at a time.
const LONG_RING_MS: u32 = 8_000;
/// The capacity of the ring of ticks, which holds at least two seconds of callbacks.
const MAX_TICKS: usize = 256;

/// How a device is to be opened.
#[derive(Clone, Copy, Debug, Default)]
pub struct Options {
    /// A rate to use instead of the device's own.
    pub rate_hz: Option<u32>,
    /// The buffer is made short enough for sound to pass through in this time.
    pub budget: Option<Duration>,
}

/// A device that plays what is put into its [`Feed`]. Dropping it ends the sound.
pub struct OpenDevice {
    /// Its name.
    pub name: String,
    /// Its sample rate in Hz.
    pub rate: u32,
    /// The counters of its thread.
    pub health: Arc<DeviceHealth>,
    _stream: cpal::Stream,
}

/// The ends of a device's ring buffers that belong to the listener's thread.
pub struct Feed {
    /// Stereo pairs at `rate`.
    pub ring: HeapProd<f32>,
    /// The timing of each callback.
    pub ticks: HeapCons<Tick>,
    /// Where that timing comes from.
    pub kind: DeviceKind,
    /// The sample rate in Hz.
    pub rate: u32,
    /// The duration of the sound that the device takes in one callback.
    pub period: Duration,
    /// The counters of its thread.
    pub health: Arc<DeviceHealth>,
}

/// Checks that a device is present and could probably be opened now. Nothing is played.
///
/// # Errors
/// If it is not available, is busy, or cannot be used.
pub fn check(choice: &DeviceChoice, substitution: Substitution<'_>) -> Result<(), SoundError> {
    let attempt = |device: &cpal::Device, _: &str| device.default_output_config().map(drop);
    select(&mut SystemDevices::new(attempt)?, choice, substitution).map(drop)
}

/// Opens a device and starts it. It plays silence until something is put into its ring.
///
/// # Errors
/// If it is not available, is busy, or cannot be used.
pub fn open(
    choice: &DeviceChoice,
    substitution: Substitution<'_>,
    options: Options,
) -> Result<Selected<(OpenDevice, Feed)>, SoundError> {
    let attempt = |device: &cpal::Device, name: &str| start_device(device, name, options);
    select(&mut SystemDevices::new(attempt)?, choice, substitution)
}

/// The system's output devices, and the function that tries one of them.
struct SystemDevices<F> {
    host: cpal::Host,
    listed: Vec<(OutputDevice, cpal::Device)>,
    attempt: F,
}

impl<F> SystemDevices<F> {
    fn new(attempt: F) -> Result<SystemDevices<F>, SoundError> {
        Ok(SystemDevices {
            host: quietly(sound::host)?,
            listed: Vec::new(),
            attempt,
        })
    }
}

impl<T, F: Fn(&cpal::Device, &str) -> Result<T, cpal::Error>> Devices for SystemDevices<F> {
    type Output = T;

    fn list(&mut self) -> Result<Vec<OutputDevice>, SoundError> {
        self.listed = quietly(|| sound::list_devices(&self.host, Way::Out))?;
        Ok(self.listed.iter().map(|(entry, _)| entry.clone()).collect())
    }

    fn try_default(&mut self) -> Result<T, SoundError> {
        quietly(|| {
            let (device, name) = sound::chosen(&self.host, &DeviceChoice::Default, Way::Out)?;
            (self.attempt)(&device, &name).map_err(|error| device_error(&name, &error))
        })
    }

    fn try_entry(&mut self, entry: &OutputDevice) -> Result<T, SoundError> {
        let (_, device) = self
            .listed
            .iter()
            .find(|(listed, _)| listed == entry)
            .ok_or_else(|| sound::refused(&entry.id, Reason::Missing))?;
        quietly(|| {
            (self.attempt)(device, &entry.id).map_err(|error| device_error(&entry.id, &error))
        })
    }
}

/// The parameters of a stream.
#[derive(Clone, Copy)]
struct Setup<'a> {
    device: &'a cpal::Device,
    name: &'a str,
    format: SampleFormat,
    config: StreamConfig,
    kind: DeviceKind,
}

fn start_device(
    device: &cpal::Device,
    name: &str,
    options: Options,
) -> Result<(OpenDevice, Feed), cpal::Error> {
    let supported = device.default_output_config()?;
    let mut config = supported.config();
    // ALSA's converting devices claim every rate, but its resampler is poor, and it refuses periods that are not a whole number of frames.
    let card_hz = lanradio_sys::sound::card_rate(name, config.sample_rate);
    config.sample_rate = options.rate_hz.or(card_hz).unwrap_or(config.sample_rate);
    let mut frames = options.budget.map_or(BUFFER_FRAMES, |budget| {
        (budget.as_secs_f32() / 4.0 * config.sample_rate as f32) as u32
    });
    if let SupportedBufferSize::Range { min, max } = *supported.buffer_size()
        && system::SOUND_BUFFER_IS_LIMITED
    {
        frames = frames.clamp(min, max.max(min));
    }
    config.buffer_size = BufferSize::Fixed(frames);
    let mut setup = Setup {
        device,
        name,
        format: supported.sample_format(),
        config,
        kind: card_hz.map_or(DeviceKind::Server, |_| DeviceKind::Card),
    };
    match start_in_its_format(setup) {
        // The device then chooses its buffer, which can be a long one.
        Err(error) if error.kind() == ErrorKind::UnsupportedConfig => {
            setup.config.buffer_size = BufferSize::Default;
            start_in_its_format(setup)
        }
        started => started,
    }
}

fn start_in_its_format(setup: Setup<'_>) -> Result<(OpenDevice, Feed), cpal::Error> {
    match setup.format {
        SampleFormat::F32 => start::<f32>(setup),
        SampleFormat::F64 => start::<f64>(setup),
        SampleFormat::I32 => start::<i32>(setup),
        SampleFormat::I24 => start::<cpal::I24>(setup),
        SampleFormat::I16 => start::<i16>(setup),
        SampleFormat::I8 => start::<i8>(setup),
        SampleFormat::U32 => start::<u32>(setup),
        SampleFormat::U24 => start::<cpal::U24>(setup),
        SampleFormat::U16 => start::<u16>(setup),
        SampleFormat::U8 => start::<u8>(setup),
        other => Err(cpal::Error::with_message(
            ErrorKind::UnsupportedOperation,
            format!("its sample format {other} is not supported"),
        )),
    }
}

fn start<T: SizedSample + FromSample<f32>>(
    setup: Setup<'_>,
) -> Result<(OpenDevice, Feed), cpal::Error> {
    let rate = setup.config.sample_rate;
    let channels = usize::from(setup.config.channels);
    let frames_in = |ms: u32| ms as usize * rate as usize / 1_000;
    let (asked_frames, ring_frames) = match setup.config.buffer_size {
        // Some devices use a longer period than was requested.
        BufferSize::Fixed(asked) => (asked, frames_in(RING_MS).max(4 * asked as usize)),
        BufferSize::Default => (BUFFER_FRAMES, frames_in(LONG_RING_MS)),
    };
    let (ring, mut samples) = HeapRb::<f32>::new(2 * ring_frames).split();
    let (tick_ring, ticks) = HeapRb::new(MAX_TICKS).split();
    let mut tick_sender = TickSender::new(tick_ring);
    let health = Arc::new(DeviceHealth::default());
    // A card blocks its thread between periods. A plugin may spin, which at real-time priority would starve the rest of the computer.
    let mut priority = Some(match setup.kind {
        DeviceKind::Card => Priority::RealTime,
        DeviceKind::Server => Priority::High,
    });
    let clock = Clock::new();
    let callback_health = health.clone();
    let stream = setup.device.build_output_stream(
        setup.config,
        move |out: &mut [T], info| {
            // cpal starts this thread, so the first callback is the earliest chance to raise its priority. The device does not play until
            // its buffer is full.
            if let Some(priority) = priority.take() {
                thread::raise_priority(priority);
            }
            let stamp = info.timestamp();
            let latency_ns = stamp
                .playback
                .as_nanos()
                .saturating_sub(stamp.callback.as_nanos());
            tick_sender.send(clock.now(), latency_ns as u64, out.len() / channels.max(1));
            fill(&mut samples, out, channels, &callback_health);
        },
        error_callback(health.clone()),
        None,
    )?;
    stream.play()?;
    let period_frames = stream.buffer_size().unwrap_or(asked_frames);
    let feed = Feed {
        ring,
        ticks,
        kind: setup.kind,
        rate,
        period: Duration::from_micros(
            u64::from(period_frames) * 1_000_000 / u64::from(rate.max(1)),
        ),
        health: health.clone(),
    };
    let device = OpenDevice {
        name: setup.name.to_owned(),
        rate,
        health,
        _stream: stream,
    };
    Ok((device, feed))
}

fn error_callback(health: Arc<DeviceHealth>) -> impl FnMut(cpal::Error) + Send + 'static {
    let mut trouble = Trouble::default();
    move |error| match error.kind() {
        // This error is reported only once, for example when Windows switches to another default device.
        ErrorKind::StreamInvalidated => health.broken.store(true, Ordering::Relaxed),
        ErrorKind::Xrun => {
            health.has_underrun.store(true, Ordering::Relaxed);
            trouble.handle_error(&health);
        }
        _ => trouble.handle_error(&health),
    }
}
