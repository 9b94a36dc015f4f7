//! Capture of live sound from a sound card, a sound server source, an output device or a pipe.
//!
//! A thread reads the input and timestamps the samples as they arrive.

pub mod input;
pub mod loopback;
mod pipe;
mod sound_server;

use std::path::PathBuf;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};

use super::format_guard::Notice;
use super::sample_format::SampleFormat;
use crate::output::device::sound::DeviceChoice;
use lanradio_sys::clock::Clock;
use lanradio_sys::system::{CAN_RECORD_OUTPUTS, power};
use lanradio_sys::thread;
use lanradio_wire::time::Instant;
use sound_server::Sink;
pub use sound_server::{SINK, sources};

/// The capacity of the channel. When it is full, the source waits in its own buffer.
const CHANNEL_MESSAGES: usize = 16;
/// How much sound a device delivers at a time. That adds to the delay, but a shorter period overruns sooner on a busy computer.
pub const PERIOD: Duration = Duration::from_millis(10);
/// The delay before a failed device is opened again.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// The source of live sound.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// `default`, a sound card, a source of the sound server, [`SINK`], or an output that [`loopback`] can record.
    Device(String),
    /// Standard input (`-`) or a named pipe, and the rate in Hz of samples that come without a header.
    Pipe(PathBuf, u32),
}

impl Input {
    /// Whether the input can have one writer after another.
    pub fn is_named_pipe(&self) -> bool {
        matches!(self, Input::Pipe(path, _) if pipe::is_named(path))
    }
}

/// A message from the capturing thread.
#[derive(Debug)]
pub enum Captured {
    /// Samples follow, at this rate in Hz.
    Opened(u32),
    /// Interleaved stereo samples, and their time of arrival.
    Samples(Vec<f32>, Instant),
    /// Raw PCM from a pipe was muted because it is not in the stated format, or has been unmuted.
    Format(Notice),
    /// The writer has closed the pipe, or its file has ended. More may follow after another `Opened`.
    Closed,
    /// The input or its current writer has failed. A device is tried again, and a pipe waits for its next writer.
    Failed(String),
}

/// An input that is being read, until this is dropped.
pub struct Capture {
    /// The messages of the input. The channel is closed when the input ends.
    pub captured: Receiver<Captured>,
    _sink: Option<Sink>,
}

/// The thread's end of the channel. Each method returns false once the receiver is gone.
pub(crate) struct CaptureSender(Sender<Captured>);

impl CaptureSender {
    pub(crate) fn send(&self, captured: Captured) -> bool {
        self.0.send(captured).is_ok()
    }

    pub(crate) fn samples(&self, samples: Vec<f32>) -> bool {
        self.send(Captured::Samples(samples, Clock::new().now()))
    }
}

impl Capture {
    /// Starts capturing. If this program `plays` on the default device, a sound server's monitor of that output is refused.
    ///
    /// # Errors
    /// If the input cannot be opened. The message includes a remedy.
    pub fn start(input: &Input, plays: bool) -> Result<Capture, String> {
        Capture::start_as(input, SampleFormat::default(), PERIOD, plays)
    }

    /// Like [`Capture::start`], with the `format` of raw PCM in a pipe, and the `period` of a device.
    ///
    /// # Errors
    /// If the input cannot be opened. The message includes a remedy.
    pub fn start_as(
        input: &Input,
        format: SampleFormat,
        period: Duration,
        plays: bool,
    ) -> Result<Capture, String> {
        let (to, captured) = bounded(CHANNEL_MESSAGES);
        let to = CaptureSender(to);
        let mut sink = None;
        match input.clone() {
            Input::Pipe(path, rate) => pipe::start(&path, rate, format, to)?,
            Input::Device(name) => {
                let device = Device::find(name, plays, &mut sink)?;
                thread::spawn("input", move || {
                    power::raise_sending_priority();
                    while device
                        .record(period, &to)
                        .is_err_and(|why| to.send(Captured::Failed(why)))
                    {
                        thread::rest(RETRY_DELAY);
                    }
                })
                .map_err(|error| error.to_string())?;
            }
        }
        Ok(Capture {
            captured,
            _sink: sink,
        })
    }

    /// A capture whose messages come from a test.
    #[cfg(test)]
    pub(crate) fn fake() -> (Capture, Sender<Captured>) {
        let (to, captured) = bounded(CHANNEL_MESSAGES);
        (
            Capture {
                captured,
                _sink: None,
            },
            to,
        )
    }
}

/// What an [`Input::Device`] names.
enum Device {
    Card(DeviceChoice),
    /// A source of the sound server.
    Source(String),
    /// An output, which is recorded in loopback mode.
    Output(DeviceChoice),
}

impl Device {
    /// Checks that the input exists. If it needs the null `sink`, that is created.
    fn find(name: String, plays: bool, sink: &mut Option<Sink>) -> Result<Device, String> {
        let refused = |error| format!("--input: {error}");
        if CAN_RECORD_OUTPUTS && let Some(output) = loopback::output_of(&name) {
            loopback::check(&output).map_err(refused)?;
            return Ok(Device::Output(output));
        }
        let source = match name.strip_suffix(".monitor").unwrap_or(&name) {
            SINK => Some(sink.insert(Sink::open()?).monitor()),
            _ => sound_server::find(&name, plays)?,
        };
        if let Some(source) = source {
            return Ok(Device::Source(source));
        }
        let choice = DeviceChoice::of_name(&name);
        input::check(&choice).map_err(refused)?;
        Ok(Device::Card(choice))
    }

    /// Records until the receiver is dropped, or the device fails.
    fn record(&self, period: Duration, to: &CaptureSender) -> Result<(), String> {
        match self {
            Device::Card(choice) => {
                input::record(choice, period, to).map_err(|error| error.to_string())
            }
            Device::Source(source) => sound_server::record(source, period, to),
            Device::Output(choice) => {
                loopback::record(choice, to).map_err(|error| error.to_string())
            }
        }
    }
}
