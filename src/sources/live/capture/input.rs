//! Capture from a microphone or line-in.
//!
//! The device's thread only copies samples into a ring buffer, and wakes its reader.

use std::time::Duration;

use cpal::traits::{DeviceTrait, StreamTrait};
use cpal::{BufferSize, ErrorKind, FromSample, SampleFormat, SizedSample, StreamConfig};
use ringbuf::traits::{Consumer, Observer, Producer, Split};
use ringbuf::{HeapCons, HeapRb};

use crate::base::device_names::{self as names, OutputDevice};
use crate::output::device::sound::{
    DeviceChoice, Reason, SoundError, Way, check_library, chosen, device_error, host, list_devices,
    quietly, refused,
};
use crate::sources::live::capture::{CaptureSender, Captured};
use lanradio_media::downmix::Downmix;
use lanradio_sys::clock::Clock;
use lanradio_sys::system::power;
use lanradio_sys::thread;
use lanradio_sys::wait::Waiter;

/// A device counts as gone after this long without samples.
const GONE_AFTER: Duration = Duration::from_secs(3);
/// The rest after an error, because a dead device reports errors as fast as they are handled.
const ERROR_REST: Duration = Duration::from_millis(4);

/// Lists the inputs that a user would recognise as devices, the default one first.
///
/// # Errors
/// If the system cannot list its devices.
pub fn list() -> Result<Vec<OutputDevice>, SoundError> {
    let listed = quietly(|| list_devices(&host()?, Way::In))?;
    Ok(listed
        .into_iter()
        .map(|(device, _)| device)
        .filter(names::is_device)
        .collect())
}

/// Checks that the input exists and has a default configuration, without opening it.
pub(crate) fn check(choice: &DeviceChoice) -> Result<(), SoundError> {
    quietly(|| {
        let (device, name) = chosen(&host()?, choice, Way::In)?;
        device
            .default_input_config()
            .map(drop)
            .map_err(|error| device_error(&name, &error))
    })
}

/// Records a `period` at a time, until the receiver is dropped or the device is gone.
pub(crate) fn record(
    choice: &DeviceChoice,
    period: Duration,
    to: &CaptureSender,
) -> Result<(), SoundError> {
    let (mut recording, rate, name) = quietly(|| {
        let (device, name) = chosen(&host()?, choice, Way::In)?;
        let failed = |error| device_error(&name, &error);
        let supported = device.default_input_config().map_err(failed)?;
        let start = |buffer_size| {
            start_as(
                supported.sample_format(),
                &device,
                StreamConfig {
                    buffer_size,
                    ..supported.config()
                },
                // The further channels of an input are other sources, not surround sound.
                Downmix::of_first(supported.channels().min(2)),
                |_| thread::rest(ERROR_REST),
            )
        };
        let rate = supported.sample_rate();
        let started = start(BufferSize::Fixed((period * rate).as_secs() as u32))
            .or_else(|_| start(BufferSize::Default))
            .map_err(failed)?;
        Ok((started, rate, name))
    })?;
    let mut opened = Some(Captured::Opened(rate));
    loop {
        let samples = recording.take(GONE_AFTER);
        if samples.is_empty() {
            let reason = Reason::Other("has stopped delivering audio".into());
            return Err(refused(&name, reason));
        }
        if !(opened.take().is_none_or(|opened| to.send(opened)) && to.samples(samples)) {
            return Ok(());
        }
    }
}

/// A running input stream.
pub(super) struct Recording {
    ring: HeapCons<[f32; 2]>,
    waiter: Waiter,
    _stream: cpal::Stream,
}

impl Recording {
    /// Takes the recorded stereo samples, as soon as there are any. The result is empty if none come within `timeout`.
    pub(super) fn take(&mut self, timeout: Duration) -> Vec<f32> {
        let clock = Clock::new();
        let until = clock.now() + timeout;
        while self.ring.is_empty() && clock.now() < until {
            self.waiter.wait([], Some(until), &clock);
        }
        self.ring.pop_iter().flatten().collect()
    }
}

pub(super) type Started = Result<Recording, cpal::Error>;

/// Starts a stream that records `device` through `mix` into a ring.
pub(super) fn start_as(
    format: SampleFormat,
    device: &cpal::Device,
    config: StreamConfig,
    mix: Downmix,
    on_error: impl FnMut(cpal::Error) + Send + 'static,
) -> Started {
    check_library()?;
    match format {
        SampleFormat::F32 => start::<f32>(device, config, mix, on_error),
        SampleFormat::I32 => start::<i32>(device, config, mix, on_error),
        SampleFormat::I24 => start::<cpal::I24>(device, config, mix, on_error),
        SampleFormat::I16 => start::<i16>(device, config, mix, on_error),
        SampleFormat::U8 => start::<u8>(device, config, mix, on_error),
        other => Err(cpal::Error::with_message(
            ErrorKind::UnsupportedOperation,
            format!("its sample format {other} is not supported"),
        )),
    }
}

/// Starts the input stream.
fn start<T: SizedSample>(
    device: &cpal::Device,
    config: StreamConfig,
    mix: Downmix,
    on_error: impl FnMut(cpal::Error) + Send + 'static,
) -> Started
where
    f32: FromSample<T>,
{
    let (mut ring, consumer) = HeapRb::new(config.sample_rate as usize).split();
    let channels = usize::from(config.channels.max(1));
    let waiter = Waiter::new()
        .map_err(|error| cpal::Error::with_message(ErrorKind::BackendError, error.to_string()))?;
    let waker = waiter.waker();
    let mut is_first = true;
    let copy = move |samples: &[T], _: &_| {
        // cpal starts its own thread, so this is the earliest chance.
        if std::mem::take(&mut is_first) {
            power::raise_sending_priority();
        }
        ring.push_iter(
            samples
                .chunks_exact(channels)
                .map(|frame| mix.mix_frame(frame.iter().copied().map(f32::from_sample_))),
        );
        waker.wake();
    };
    let stream = device.build_input_stream(config, copy, on_error, None)?;
    stream.play()?;
    Ok(Recording {
        ring: consumer,
        waiter,
        _stream: stream,
    })
}
