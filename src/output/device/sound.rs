//! Listing and opening of sound devices: a wrapper that works around cpal's pitfalls.
//!
//! A device is opened at its native rate and fed through a ring buffer, which its thread reads ([`sound_callback`]). Host, device and
//! stream are recreated for every attempt, because handles to a restarted sound server are useless. Opening and dropping can block for as
//! long as a server hangs, so neither may happen on a thread with deadlines.
//!
//! [`sound_callback`]: super::callback

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use cpal::traits::{DeviceTrait, HostTrait, StreamTrait};
use cpal::{
    BufferSize, ErrorKind, FromSample, SampleFormat, SizedSample, StreamConfig, SupportedBufferSize,
};
use ringbuf::traits::{Producer, Split};
use ringbuf::{HeapCons, HeapProd, HeapRb};

use super::callback::{DeviceHealth, Stamps, Trouble, fill};
use super::names::{self, NameError, OutputDevice};
use lanradio_sys::clock::Clock;
use lanradio_sys::system;

/// Frames that a device is asked to take at a time, of which ALSA makes two thirds: 43 ms at 48 kHz. Half of it is enough on a
/// machine that never stalls, and costs a fifth more CPU time.
const BUFFER_FRAMES: u32 = 3_072;
/// The ring holds this much; blocks are written some 0.2 s before they leave the device, and wait a part of that in its own buffer.
const RING_MS: u32 = 500;
/// The same for a device that chooses its buffer itself: some take a second at a time.
const LONG_RING_MS: u32 = 8_000;

/// Callbacks that may wait to be looked at: two seconds and more.
const MAX_STAMPS: usize = 256;
/// So often both clocks are read to compare them.
const CLOCK_PAIRS: usize = 4;

/// What the system's default device is called, whichever it is.
pub const DEFAULT: &str = "default";

/// Which device is meant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DeviceChoice {
    /// What the system plays on.
    Default,
    /// A name, or its beginning.
    Named(String),
}

/// Whether a device records or plays.
#[derive(Clone, Copy)]
pub(crate) enum Way {
    In,
    Out,
}

impl Way {
    fn default(self, host: &cpal::Host) -> Option<cpal::Device> {
        match self {
            Way::In => host.default_input_device(),
            Way::Out => host.default_output_device(),
        }
    }
}

/// Why there is no sound.
#[derive(Debug, thiserror::Error)]
pub enum SoundError {
    /// No device is meant, or more than one.
    #[error(transparent)]
    Name(#[from] NameError),
    /// The device or the sound server says no.
    #[error("the {device} {reason}")]
    Device {
        /// Which one: `sound device USB`.
        device: String,
        /// What is wrong with it.
        reason: Reason,
    },
    /// The sound settings cannot be read.
    #[error("{0}")]
    Settings(String),
}

/// What is wrong with a sound device. The text continues a sentence whose subject is the device.
#[derive(Debug, thiserror::Error)]
pub enum Reason {
    /// It is unplugged, or was never there.
    #[error("is not available")]
    Missing,
    /// Another program has exclusive use of it.
    #[error("is in use by another program")]
    Busy,
    /// Anything else.
    #[error("{0}")]
    Other(String),
}

impl SoundError {
    /// Whether another program has the device.
    pub fn is_busy(&self) -> bool {
        matches!(
            self,
            SoundError::Device {
                reason: Reason::Busy,
                ..
            }
        )
    }
}

/// A device that plays what is put into its [`Feed`]. Dropping it ends the sound; that can take as long as a server hangs.
pub struct OpenDevice {
    /// Its name.
    pub name: String,
    /// In Hz.
    pub rate: u32,
    /// What its thread says.
    pub health: Arc<DeviceHealth>,
    stream: cpal::Stream,
}

impl OpenDevice {
    /// Puts what the device says of the time on the local clock: both are read one after the other, and the closest of some pairs counts.
    /// A clock that stood still with the machine (suspend) is right again after the next time.
    pub fn compare_clocks(&self, clock: &Clock) {
        let pair = || {
            let before = clock.now().as_micros();
            let theirs_us = self.stream.now().as_nanos() / 1_000;
            let after = clock.now().as_micros();
            let ours_us = before.midpoint(after);
            (after - before, ours_us as i64 - theirs_us as i64)
        };
        if let Some((_, offset_us)) = (0..CLOCK_PAIRS).map(|_| pair()).min() {
            self.health
                .clock_offset_us
                .store(offset_us, Ordering::Relaxed);
        }
    }
}

/// The way to a device, for the thread that makes the sound.
pub struct Feed {
    /// Stereo pairs at `rate`.
    pub ring: HeapProd<f32>,
    /// What the device says each time it takes some.
    pub stamps: HeapCons<Stamps>,
    /// In Hz.
    pub rate: u32,
    /// How much the device takes at a time.
    pub period: Duration,
    /// What its thread says.
    pub health: Arc<DeviceHealth>,
}

/// All output devices that a person would call so, the default one first.
///
/// # Errors
/// If the system does not tell.
pub fn list() -> Result<Vec<OutputDevice>, SoundError> {
    let listed = quietly(|| list_devices(&host()?, Way::Out))?;
    let devices = listed.into_iter().map(|(device, _)| device);
    Ok(devices.filter(names::is_device).collect())
}

/// The device that `wanted` names: in full, or by the beginning of its id or description.
///
/// # Errors
/// If several do, or none, or if the system does not tell.
pub fn resolve(wanted: &str) -> Result<OutputDevice, SoundError> {
    let (device, _) = quietly(|| find(&host()?, wanted, Way::Out))?;
    Ok(device)
}

/// The system's way to its devices, which `cpal::default_host` takes for granted: a typo in its settings is enough for there to be none.
pub(crate) fn host() -> Result<cpal::Host, SoundError> {
    let mut none = cpal::Error::new(ErrorKind::HostUnavailable);
    for id in cpal::ALL_HOSTS {
        match cpal::host_from_id(*id) {
            Ok(host) => return Ok(host),
            Err(error) => none = error,
        }
    }
    Err(device_error(SYSTEM, &none))
}

fn find(
    host: &cpal::Host,
    wanted: &str,
    way: Way,
) -> Result<(OutputDevice, cpal::Device), SoundError> {
    let (names, handles): (Vec<_>, Vec<_>) = list_devices(host, way)?.into_iter().unzip();
    let meant = names::find(&names, wanted)?;
    let mut pairs = names.iter().zip(handles);
    let (_, handle) = pairs
        .find(|(name, _)| *name == meant)
        .ok_or_else(|| refused(&meant.id, Reason::Missing))?;
    Ok((meant.clone(), handle))
}

pub(crate) fn list_devices(
    host: &cpal::Host,
    way: Way,
) -> Result<Vec<(OutputDevice, cpal::Device)>, SoundError> {
    let failed = |error: cpal::Error| device_error(SYSTEM, &error);
    // The default one first; the system need not list it.
    let default = way.default(host);
    let listed = match way {
        Way::In => host.input_devices(),
        Way::Out => host.output_devices(),
    };
    let listed = listed.map_err(failed)?;
    let mut devices: Vec<(OutputDevice, cpal::Device)> = Vec::new();
    for handle in default.into_iter().chain(listed) {
        let is_default = devices.is_empty();
        if let Ok(id) = handle.id()
            && devices.iter().all(|(other, _)| other.id != id.id())
        {
            let device = OutputDevice {
                id: id.id().to_owned(),
                description: handle.to_string(),
                is_default,
            };
            devices.push((device, handle));
        }
    }
    Ok(devices)
}

/// Whether the device is there and might be opened now. Nothing is played.
///
/// # Errors
/// If it is not available, is busy, or cannot be used.
pub fn check(choice: &DeviceChoice) -> Result<(), SoundError> {
    rate(choice).map(drop)
}

/// Whether the system's mixer keeps the device silent; `false` where that cannot be told.
pub fn is_muted(choice: &DeviceChoice) -> bool {
    let muted = quietly(|| {
        Ok(system::is_sound_muted(
            &chosen(&host()?, choice, Way::Out)?.1,
        ))
    });
    matches!(muted, Ok(Some(true)))
}

/// The rate in Hz at which the device would be opened.
///
/// # Errors
/// As [`check`].
pub fn rate(choice: &DeviceChoice) -> Result<u32, SoundError> {
    quietly(|| {
        let (device, name) = chosen(&host()?, choice, Way::Out)?;
        let told = device.default_output_config();
        Ok(told
            .map_err(|error| device_error(&name, &error))?
            .sample_rate())
    })
}

/// Opens a device and starts it, at its own rate if no other is asked for; it plays silence until something is put into its ring.
/// With a `budget`, it gets a buffer that is short enough for sound to pass in that time.
///
/// # Errors
/// If it is not available, is busy, or cannot be used.
pub fn open(
    choice: &DeviceChoice,
    asked_hz: Option<u32>,
    budget: Option<Duration>,
) -> Result<(OpenDevice, Feed), SoundError> {
    quietly(|| {
        let host = host()?;
        let (device, name) = chosen(&host, choice, Way::Out)?;
        start_device(&device, name, asked_hz, budget)
    })
}

pub(crate) fn chosen(
    host: &cpal::Host,
    choice: &DeviceChoice,
    way: Way,
) -> Result<(cpal::Device, String), SoundError> {
    match choice {
        DeviceChoice::Default => {
            let none = || refused(DEFAULT, Reason::Missing);
            let device = way.default(host).ok_or_else(none)?;
            Ok((device, DEFAULT.to_owned()))
        }
        DeviceChoice::Named(wanted) => {
            let (name, device) = find(host, wanted, way)?;
            Ok((device, name.id))
        }
    }
}

fn start_device(
    device: &cpal::Device,
    name: String,
    asked_hz: Option<u32>,
    budget: Option<Duration>,
) -> Result<(OpenDevice, Feed), SoundError> {
    let failed = |error: cpal::Error| device_error(&name, &error);
    let supported = device.default_output_config().map_err(failed)?;
    let wanted = budget.map_or(BUFFER_FRAMES, |budget| {
        (budget.as_secs_f32() / 4.0 * supported.sample_rate() as f32) as u32
    });
    let frames = match supported.buffer_size() {
        SupportedBufferSize::Range { min, max } if system::SOUND_BUFFER_IS_LIMITED => {
            wanted.clamp(*min, (*max).max(*min))
        }
        _ => wanted,
    };
    let mut config = supported.config();
    config.buffer_size = BufferSize::Fixed(frames);
    config.sample_rate = asked_hz.unwrap_or(config.sample_rate);
    let format = supported.sample_format();
    let (stream, (ring, stamps), health) = match start_as(format, device, config) {
        // Whatever it likes, which can be a long one.
        Err(error) if error.kind() == ErrorKind::UnsupportedConfig => {
            config.buffer_size = BufferSize::Default;
            start_as(format, device, config)
        }
        started => started,
    }
    .map_err(failed)?;
    let period = stream.buffer_size().unwrap_or(frames);
    let rate = config.sample_rate;
    let feed = Feed {
        ring,
        stamps,
        rate,
        period: Duration::from_micros(u64::from(period) * 1_000_000 / u64::from(rate.max(1))),
        health: health.clone(),
    };
    let open = OpenDevice {
        name,
        rate,
        health,
        stream,
    };
    Ok((open, feed))
}

fn start_as(
    format: SampleFormat,
    device: &cpal::Device,
    config: StreamConfig,
) -> Result<Started, cpal::Error> {
    match format {
        SampleFormat::F32 => start::<f32>(device, config),
        SampleFormat::F64 => start::<f64>(device, config),
        SampleFormat::I32 => start::<i32>(device, config),
        SampleFormat::I24 => start::<cpal::I24>(device, config),
        SampleFormat::I16 => start::<i16>(device, config),
        SampleFormat::I8 => start::<i8>(device, config),
        SampleFormat::U32 => start::<u32>(device, config),
        SampleFormat::U24 => start::<cpal::U24>(device, config),
        SampleFormat::U16 => start::<u16>(device, config),
        SampleFormat::U8 => start::<u8>(device, config),
        other => Err(cpal::Error::with_message(
            ErrorKind::UnsupportedOperation,
            format!("its sample format {other} is not supported"),
        )),
    }
}

type Started = (
    cpal::Stream,
    (HeapProd<f32>, HeapCons<Stamps>),
    Arc<DeviceHealth>,
);

fn start<T>(device: &cpal::Device, config: StreamConfig) -> Result<Started, cpal::Error>
where
    T: SizedSample + FromSample<f32>,
{
    let in_ring = |ms: u32| ms as usize * config.sample_rate as usize / 1_000;
    let frames = match config.buffer_size {
        // Some devices cannot take as little as they are asked to.
        BufferSize::Fixed(asked) => in_ring(RING_MS).max(4 * asked as usize),
        BufferSize::Default => in_ring(LONG_RING_MS),
    };
    let (producer, mut consumer): (HeapProd<f32>, HeapCons<f32>) = HeapRb::new(2 * frames).split();
    let (mut tell, stamps) = HeapRb::new(MAX_STAMPS).split();
    let health = Arc::new(DeviceHealth::default());
    let (for_data, for_errors) = (health.clone(), health.clone());
    let channels = usize::from(config.channels);
    let mut trouble = Trouble::default();
    let (mut frames, mut overstated_ns) = (0, 0);
    let stream = device.build_output_stream(
        config,
        move |out: &mut [T], info| {
            let at = info.timestamp();
            let [called_ns, leaves_ns] = [at.callback, at.playback].map(|at| at.as_nanos() as u64);
            if frames == 0 {
                overstated_ns = system::overstated_latency_ns(leaves_ns.saturating_sub(called_ns));
            }
            // What there is no room for is missed: whoever feeds the device looks at them often.
            let _ = tell.try_push(Stamps {
                frames,
                called_ns,
                leaves_ns: leaves_ns.saturating_sub(overstated_ns),
            });
            frames += (out.len() / channels.max(1)) as u64;
            fill(&mut consumer, out, channels, &for_data);
        },
        move |error| match error.kind() {
            // Said only once, as when Windows has got another default device.
            ErrorKind::StreamInvalidated => for_errors.broken.store(true, Ordering::Relaxed),
            _ => trouble.handle_error(&for_errors),
        },
        None,
    )?;
    stream.play()?;
    Ok((stream, (producer, stamps), health))
}

/// The name of what all devices belong to, in errors.
const SYSTEM: &str = "";

pub(crate) fn refused(device: &str, reason: Reason) -> SoundError {
    let device = match device {
        SYSTEM => "sound system".into(),
        DEFAULT => "default sound device".into(),
        name => format!("sound device {name}"),
    };
    SoundError::Device { device, reason }
}

pub(crate) fn device_error(device: &str, error: &cpal::Error) -> SoundError {
    let reason = match error.kind() {
        ErrorKind::DeviceNotAvailable => Reason::Missing,
        ErrorKind::DeviceBusy => Reason::Busy,
        ErrorKind::PermissionDenied => {
            Reason::Other("is not accessible to this user (add the user to the group audio)".into())
        }
        // The library writes sentences; this becomes a part of one.
        _ => Reason::Other(format!(
            "does not work: {}",
            error.to_string().trim_end_matches('.')
        )),
    };
    refused(device, reason)
}

/// Runs `body` without what libasound writes to standard error by itself: a missing device is tried four times a second. What that says of a
/// failure is worth more than its number: which file, which line, which name is wrong.
pub(crate) fn quietly<T>(body: impl FnOnce() -> Result<T, SoundError>) -> Result<T, SoundError> {
    let (result, lines) = system::with_sound_messages(body);
    result.map_err(|error| explained(error, &lines))
}

/// The error with what libasound wrote about it, a line `function: message` for each step that failed, the innermost first.
fn explained(error: SoundError, lines: &str) -> SoundError {
    let messages = || lines.lines().filter_map(|line| line.split_once(": "));
    let mut messages = messages().map(|(_, message)| message);
    let SoundError::Device { device, reason } = error else {
        return error;
    };
    let Some(first) = messages.next() else {
        return SoundError::Device { device, reason };
    };
    let file = messages
        .clone()
        .find_map(|message| message.split_once(" may be old or corrupted"));
    if let Some((file, _)) = file {
        // _toplevel_:LINE:COLUMN:MESSAGE
        let line = first.split(':').nth(1).unwrap_or("?");
        return SoundError::Settings(format!(
            "there is an error in {file}, at or before line {line}"
        ));
    }
    let last = messages.next_back().unwrap_or(first);
    let reason = match last.strip_prefix("Unknown PCM ") {
        Some(DEFAULT) => reason,
        Some(name) => Reason::Other(format!("{reason}: ALSA has no device named {name}")),
        None if matches!(reason, Reason::Missing) => reason,
        None => Reason::Other(format!("does not work: {first}")),
    };
    SoundError::Device { device, reason }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mistake_in_the_settings_is_named_with_its_file_and_line() {
        let syntax = "_snd_config_load_with_include: _toplevel_:4:0:Unexpected char
config_file_open: /home/ann/.asoundrc may be old or corrupted: consider to remove or fix it
snd_config_update_r: hooks failed, removing configuration
";
        let table = [
            (
                SYSTEM,
                Reason::Other("does not work: 22".into()),
                syntax,
                "there is an error in /home/ann/.asoundrc, at or before line 4",
            ),
            (
                DEFAULT,
                Reason::Missing,
                "snd_pcm_open_noupdate: Unknown PCM hall\n",
                "the default sound device is not available: ALSA has no device named hall",
            ),
            (
                DEFAULT,
                Reason::Missing,
                "parse_card: cannot find card '0'\nx: Unknown PCM default\n",
                "the default sound device is not available",
            ),
            (
                "USB",
                Reason::Other("does not work: 6".into()),
                "snd_dlobj_cache_get0: Cannot open shared library x.so\n",
                "the sound device USB does not work: Cannot open shared library x.so",
            ),
            (
                "USB",
                Reason::Busy,
                "",
                "the sound device USB is in use by another program",
            ),
        ];
        for (device, reason, lines, said) in table {
            assert_eq!(explained(refused(device, reason), lines).to_string(), said);
        }
    }
}
