//! Capture of what an output device plays, through WASAPI's loopback mode.
//!
//! The device is marked while it is recorded, and the rooms on this computer leave a marked device alone. Otherwise they would feed the
//! station back into itself.
//!
//! While no program plays, WASAPI delivers nothing, just as for an unplugged device. Silence is sent in its place, and the stream is
//! reopened now and then, which fails only if the device is really gone.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use cpal::traits::DeviceTrait;
use cpal::{BufferSize, ErrorKind, StreamConfig};

use super::input::{Recording, start_as};
use super::{CaptureSender, Captured, SINK};
use crate::base::device_names::OutputDevice;
use crate::output::device::sound::{
    DeviceChoice, Reason, SoundError, Way, chosen, device_error, host, recording_mark, refused,
};
use lanradio_media::downmix::Downmix;
use lanradio_sys::clock::Clock;
use lanradio_sys::system::process::Mark;
use lanradio_sys::thread;
use lanradio_wire::time::Instant;

/// The time for the rooms on this computer to fall silent. They look for the mark four times a second.
const ROOMS_LEAVE_WITHIN: Duration = Duration::from_millis(500);
/// How often a stream that delivers nothing is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(4);
/// The device counts as silent after this long without samples, which is ten of WASAPI's periods.
const SILENT_AFTER: Duration = Duration::from_millis(100);
/// A stream is reopened after this long without samples.
const REOPEN_AFTER: Duration = Duration::from_secs(3);
/// The size of WASAPI's buffer. It bridges stalls, and adds no delay.
const BUFFER_MS: u32 = 100;

/// The inputs that record these outputs. The first one follows the default output.
pub fn inputs(outputs: &[OutputDevice]) -> Vec<OutputDevice> {
    let default = outputs
        .first()
        .map(|_| OutputDevice::new(SINK, "what this computer plays", &[]));
    let named = outputs.iter().map(|output| {
        let description = format!("what is played on {}", output.description);
        OutputDevice::new(&format!("{SINK}:{}", output.id), &description, &[])
    });
    default.into_iter().chain(named).collect()
}

/// The output that `input` names, as `lanradio` or `lanradio:NAME`. Any other name is left to the real inputs, because a headset's
/// microphone and its loudspeaker match the same words.
pub(super) fn output_of(input: &str) -> Option<DeviceChoice> {
    match input.strip_prefix(SINK)? {
        "" | ":" | ".monitor" => Some(DeviceChoice::Default),
        rest => rest.strip_prefix(':').map(DeviceChoice::of_name),
    }
}

/// Checks that the output exists, without opening it.
pub(super) fn check(choice: &DeviceChoice) -> Result<(), SoundError> {
    chosen(&host()?, choice, Way::Out).map(drop)
}

/// Records until the receiver is dropped, or the device is gone or has changed.
pub(super) fn record(choice: &DeviceChoice, to: &CaptureSender) -> Result<(), SoundError> {
    let mut stream = Stream::open(choice)?;
    let name = stream.name.clone();
    let failed = |text: String| refused(&name, Reason::Other(text));
    let _mark = Mark::new(&stream.mark).map_err(|error| {
        failed(format!(
            "cannot be recorded: {error} (another user may be recording it)"
        ))
    })?;
    thread::rest(ROOMS_LEAVE_WITHIN);
    stream.recording.take(Duration::ZERO);
    if !to.send(Captured::Opened(stream.rate)) {
        return Ok(());
    }
    let clock = Clock::new();
    let mut gaps = Gaps::new(stream.rate, clock.now());
    loop {
        let mut samples = stream.recording.take(POLL_INTERVAL);
        let now = clock.now();
        if samples.is_empty() {
            samples.resize(2 * gaps.poll_silent_pairs(now), 0.0);
        } else {
            gaps.handle_samples(now);
        }
        if !samples.is_empty() && !to.samples(samples) {
            return Ok(());
        }
        if gaps.poll_reopen(now) || stream.is_broken.load(Ordering::Relaxed) {
            let next = Stream::open(choice)?;
            if next.mark != stream.mark || next.rate != stream.rate {
                return Err(failed("has changed".into()));
            }
            stream = next;
        }
    }
}

/// A running loopback stream.
struct Stream {
    /// The device's name in messages.
    name: String,
    /// The name of the mark, which also identifies the device.
    mark: String,
    rate: u32,
    recording: Recording,
    /// The device has failed, or is no longer the default one.
    is_broken: Arc<AtomicBool>,
}

impl Stream {
    fn open(choice: &DeviceChoice) -> Result<Stream, SoundError> {
        let (device, name) = chosen(&host()?, choice, Way::Out)?;
        let mark = recording_mark(&device).ok_or_else(|| refused(&name, Reason::Missing))?;
        let failed = |error| device_error(&name, &error);
        // cpal chooses loopback mode for an input stream on an output, which accepts only the output's own format.
        let supported = device.default_output_config().map_err(failed)?;
        let rate = supported.sample_rate();
        let config = StreamConfig {
            buffer_size: BufferSize::Fixed(rate * BUFFER_MS / 1_000),
            ..supported.config()
        };
        let is_broken = Arc::new(AtomicBool::new(false));
        let broken = is_broken.clone();
        let on_error = move |error: cpal::Error| {
            // The end of each silence is reported as an overrun.
            broken.fetch_or(error.kind() != ErrorKind::Xrun, Ordering::Relaxed);
        };
        let mix = Downmix::of_first(config.channels);
        let recording =
            start_as(supported.sample_format(), &device, config, mix, on_error).map_err(failed)?;
        Ok(Stream {
            name,
            mark,
            rate,
            recording,
            is_broken,
        })
    }
}

/// Decides what happens while a stream delivers nothing.
struct Gaps {
    rate: u32,
    /// When silence is first sent, unless samples arrive before.
    silent_at: Instant,
    /// The pairs of silence that have been sent since then.
    silent_pairs: u64,
    reopen_at: Instant,
}

impl Gaps {
    fn new(rate: u32, now: Instant) -> Gaps {
        Gaps {
            rate,
            silent_at: now + SILENT_AFTER,
            silent_pairs: 0,
            reopen_at: now + REOPEN_AFTER,
        }
    }

    fn handle_samples(&mut self, now: Instant) {
        *self = Gaps::new(self.rate, now);
    }

    /// The pairs of silence that are due. After a stall, such as the computer's sleep, only the end of the missed time is made up.
    fn poll_silent_pairs(&mut self, now: Instant) -> usize {
        let pairs_in =
            |time: Duration| (time.as_micros() * u128::from(self.rate) / 1_000_000) as u64;
        let total = pairs_in(now.since(self.silent_at));
        let due = total.saturating_sub(self.silent_pairs);
        self.silent_pairs = total;
        due.min(pairs_in(REOPEN_AFTER)) as usize
    }

    /// Whether it is time to check that the device is still there.
    fn poll_reopen(&mut self, now: Instant) -> bool {
        let is_due = now >= self.reopen_at;
        if is_due {
            self.reopen_at = now + REOPEN_AFTER;
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at_ms(ms: u64) -> Instant {
        Instant::from_micros(ms * 1_000)
    }

    #[test]
    fn only_names_that_begin_with_lanradio_mean_an_output() {
        for (input, output) in [
            ("lanradio", Some(DeviceChoice::Default)),
            ("lanradio:default", Some(DeviceChoice::Default)),
            ("lanradio:USB", Some(DeviceChoice::Named("USB".into()))),
            ("lanradio mixer", None),
            ("USB", None),
            ("default", None),
        ] {
            assert_eq!(output_of(input), output, "{input}");
        }
    }

    #[test]
    fn listed_inputs_select_their_outputs() {
        let listed = inputs(&[OutputDevice::new("{0.0}.{ab}", "Speakers (USB)", &[])]);
        let chosen = Vec::from_iter(listed.iter().filter_map(|input| output_of(&input.id)));
        let named = DeviceChoice::Named("{0.0}.{ab}".into());
        assert_eq!(chosen, [DeviceChoice::Default, named]);
        assert_eq!(listed[1].description, "what is played on Speakers (USB)");
        assert!(inputs(&[]).is_empty());
    }

    #[test]
    fn silent_device_yields_silence_in_real_time_and_is_checked_now_and_then() {
        let mut gaps = Gaps::new(44_100, at_ms(0));
        let mut pairs = 0;
        let mut checks = 0;
        for now in (0..=60_100).step_by(4).map(at_ms) {
            pairs += gaps.poll_silent_pairs(now);
            checks += u32::from(gaps.poll_reopen(now));
        }
        assert_eq!((pairs, checks), (60 * 44_100, 20));
    }

    #[test]
    fn late_samples_get_no_silence_and_no_check() {
        let mut gaps = Gaps::new(48_000, at_ms(0));
        for now in (90..10_000).step_by(90).map(at_ms) {
            assert_eq!(gaps.poll_silent_pairs(now), 0);
            assert!(!gaps.poll_reopen(now));
            gaps.handle_samples(now);
        }
    }

    #[test]
    fn night_of_sleep_is_not_made_up() {
        let mut gaps = Gaps::new(48_000, at_ms(0));
        assert_eq!(gaps.poll_silent_pairs(at_ms(36_000_000)), 3 * 48_000);
        assert_eq!(gaps.poll_silent_pairs(at_ms(36_000_010)), 480);
    }
}
