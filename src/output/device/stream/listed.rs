//! A stream to one of the devices that cpal lists.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use cpal::traits::{DeviceTrait, StreamTrait};
use cpal::{
    BufferSize, ErrorKind, FromSample, SampleFormat, SizedSample, StreamConfig, SupportedBufferSize,
};

use super::rings::{Feed, duration};
use super::{OpenDevice, Options, server};
use crate::output::device::callback::{DeviceHealth, Trouble};
use crate::output::device::clock::DeviceKind;
use crate::output::device::sound::{check_library, recording_mark};
use lanradio_sys::sound::{Backend, backend};
use lanradio_sys::system;

/// The parameters of a stream.
#[derive(Clone, Copy)]
struct Setup<'a> {
    device: &'a cpal::Device,
    name: &'a str,
    format: SampleFormat,
    config: StreamConfig,
    kind: DeviceKind,
}

/// Opens the device with this `name`, and starts it.
pub(super) fn start(
    device: &cpal::Device,
    name: &str,
    options: Options,
) -> Result<(OpenDevice, Feed), cpal::Error> {
    let supported = device.default_output_config()?;
    let mut config = supported.config();
    let backend = backend(name, config.sample_rate);
    // ALSA's converting devices claim every rate, but its resampler is poor, and it refuses periods that are not a whole number of frames.
    if let Backend::Card { rate_hz } = backend {
        config.sample_rate = rate_hz;
    }
    config.sample_rate = options.rate_hz.unwrap_or(config.sample_rate);
    let kind = DeviceKind::from(backend);
    if kind == DeviceKind::PulsePlugin
        && let Some(started) =
            server::start_on_pulseaudio(name, None, name, config.sample_rate, options)
    {
        return Ok(started);
    }
    let mut frames = options.period.frames(kind, config.sample_rate);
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
        kind,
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
    check_library()?;
    match setup.format {
        SampleFormat::F32 => start_as::<f32>(setup),
        SampleFormat::F64 => start_as::<f64>(setup),
        SampleFormat::I32 => start_as::<i32>(setup),
        SampleFormat::I24 => start_as::<cpal::I24>(setup),
        SampleFormat::I16 => start_as::<i16>(setup),
        SampleFormat::I8 => start_as::<i8>(setup),
        SampleFormat::U32 => start_as::<u32>(setup),
        SampleFormat::U24 => start_as::<cpal::U24>(setup),
        SampleFormat::U16 => start_as::<u16>(setup),
        SampleFormat::U8 => start_as::<u8>(setup),
        other => Err(cpal::Error::with_message(
            ErrorKind::UnsupportedOperation,
            format!("its sample format {other} is not supported"),
        )),
    }
}

fn start_as<T: SizedSample + FromSample<f32>>(
    setup: Setup<'_>,
) -> Result<(OpenDevice, Feed), cpal::Error> {
    let channels = usize::from(setup.config.channels);
    let period_frames = match setup.config.buffer_size {
        BufferSize::Fixed(frames) => Some(frames),
        BufferSize::Default => None,
    };
    let (mut feed, mut drain) = Feed::new(setup.kind, setup.config.sample_rate, period_frames);
    let stream = setup.device.build_output_stream(
        setup.config,
        move |out: &mut [T], info| {
            let stamp = info.timestamp();
            let latency_ns = stamp
                .playback
                .as_nanos()
                .saturating_sub(stamp.callback.as_nanos());
            drain.fill(out, channels, latency_ns as u64);
        },
        error_callback(feed.health.clone()),
        None,
    )?;
    stream.play()?;
    if let Ok(frames) = stream.buffer_size() {
        feed.period = duration(frames, feed.rate);
    }
    let device = OpenDevice {
        recording_mark: recording_mark(setup.device),
        ..OpenDevice::new(setup.name, &feed, stream)
    };
    Ok((device, feed))
}

fn error_callback(health: Arc<DeviceHealth>) -> impl FnMut(cpal::Error) + Send + 'static {
    let mut trouble = Trouble::default();
    move |error| match error.kind() {
        // This error is reported only once, for example when Windows switches to another default device.
        ErrorKind::StreamInvalidated => health.broken.store(true, Ordering::Relaxed),
        ErrorKind::Xrun => trouble.handle_underrun(&health),
        _ => trouble.handle_error(&health),
    }
}
