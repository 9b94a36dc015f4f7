//! A listener's output: a sound device, a WAV file or a pipe.
//!
//! A sound device is driven through a [`SoundDevice`], and has its own clock. A file or a pipe is written by a separate thread, so that a slow
//! disk or a paused reader never delays the network. The queue to that thread holds 30 s. When it is full, the newest blocks are dropped
//! and counted as underruns.
//!
//! For a file, the listener first waits briefly for room in the queue, to absorb the burst after an outage. This grace period is short
//! because a hung disk must not stall a listener that is sending in its leader's place.
//!
//! A pipe gets no grace period, because its reader runs in real time. For the same reason, a pipe gets no filler silence while sound is
//! queued for it. After an outage all missed blocks arrive at once, already overdue, and would delay the reader permanently.

mod alarm;
mod clips;
mod config;

use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, TryRecvError, bounded};

use super::device::desktop::Silence;
use super::device::fader::Scaling;
use super::device::feed::{Due, InStep};
use super::device::playback::SoundDevice;
use super::gain::{self, Gain};
use crate::base::error::AppError;
use crate::output::device::sound::DeviceChoice;
use crate::output::pcm_stdout::PcmStdout;
use crate::output::wav::WavFile;
use crate::reporting::notice::{DeviceState, Notice};
pub use config::OutputConfig;
use lanradio_media::opus::{FRAME_VALUES, sample_to_i16};
use lanradio_media::tone::Tone;
use lanradio_sys::wait::Waker;
use lanradio_sys::{Written, thread};
use lanradio_wire::room::Volume;
use lanradio_wire::time::Instant;

/// The capacity of the queue from the listener to its writer: 30 s, or 5.8 MB when full.
const QUEUE_BLOCKS: usize = 1_500;
/// A pipe with more blocks than this waiting (200 ms) gets no filler silence.
const PIPE_BACKLOG: usize = 10;
/// The grace period for a file. A working disk accepts a block within this time, however busy it is.
const DISK_TIMEOUT: Duration = Duration::from_millis(200);
/// The reported lateness is averaged over this many blocks, which is a second.
const AVERAGED_BLOCKS: f64 = 50.0;
/// How long a pipe's reader may take to drain the queue when the listener stops.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(500);

/// The warning for a recording that lost blocks to a slow disk.
const HOLE_WARNING: &str = "part of the recording is missing: the disk accepted no data for 30 seconds (is it busy or disconnected?)";

type Block = Box<[i16; FRAME_VALUES]>;

/// A report from the writer thread.
enum Report {
    /// Writing has failed. This is reported once.
    Failed(String),
    /// Writing works again.
    Recovered,
    /// An earlier recording has been renamed, as this message says.
    Renamed(String),
    /// The reader of standard output has gone.
    Closed,
    /// Everything is written.
    Done,
}

enum Sink {
    Null,
    Device(Box<SoundDevice>),
    /// A WAV file, or standard output redirected to a file. It may be slow at times.
    File(Sender<Block>),
    /// A pipe, which is read in real time.
    Pipe(Sender<Block>),
}

impl Sink {
    /// Passes the volume to a sound device, and returns the volume that is left to apply to the blocks.
    ///
    /// A device applies its volume as the sound leaves. Its blocks are still made for a volume above 100 %, which the limiter has to see.
    fn set_volume(&mut self, volume: Volume) -> Volume {
        let Sink::Device(device) = self else {
            return volume;
        };
        device.set_volume(gain::factor(volume));
        Volume {
            percent: volume.percent.max(100),
            is_muted: false,
        }
    }
}

/// An open output.
pub struct Output {
    sink: Sink,
    reports: Receiver<Report>,
    clips: clips::Clips,
    gain: Gain,
    tone: Tone,
    closed: bool,
    failed: bool,
    /// How late blocks are written, for sinks where that is also when they are heard.
    in_step: Option<InStep>,
    /// Whether the last notice reported the device as missing.
    reported_missing: bool,
    /// The number of blocks dropped because a pipe's reader or a disk was too slow.
    dropped_blocks: u64,
    /// Whether the last block timed out. A disk then gets no grace period until it accepts a block.
    is_stalled: bool,
    /// Whether the user has been warned of a hole in the recording.
    reported_hole: bool,
}

impl Output {
    /// Opens the output. `volume` is in per cent, and 100 leaves samples unchanged.
    ///
    /// # Errors
    /// If the file cannot be created, as when its folder is missing or it is a directory, or if standard output is closed.
    pub fn open(config: &OutputConfig, volume: u16, waker: Waker) -> Result<Output, AppError> {
        let (reporter, reports) = bounded(4);
        let (sender, blocks) = bounded::<Block>(QUEUE_BLOCKS);
        let mut sink = match config {
            OutputConfig::Null => Sink::Null,
            OutputConfig::Device(choice) => {
                Sink::Device(Box::new(SoundDevice::new(choice.clone(), waker)?))
            }
            OutputConfig::File(path) => {
                let limit_bytes =
                    crate::base::debug::wav_limit().unwrap_or(super::wav::MAX_FILE_BYTES);
                let mut file = WavFile::create(path, limit_bytes)?;
                let write = move |block: &Block| {
                    let had_failed = file.has_failed();
                    match file.write_block(block) {
                        Ok(()) if had_failed && !file.has_failed() => Some(Report::Recovered),
                        Ok(()) => file.take_renaming().map(Report::Renamed),
                        Err(error) => Some(Report::Failed(error.to_string())),
                    }
                };
                thread::spawn("wav", move || write_all(&blocks, &reporter, &waker, write))?;
                Sink::File(sender)
            }
            OutputConfig::Stdout => {
                let mut pipe = PcmStdout::open()?;
                let is_file = pipe.is_file();
                let mut working = true;
                let write = move |block: &Block| {
                    // After a failure, later blocks are discarded. Playback continues, and the error is reported only once.
                    let written = working.then(|| pipe.write_block(block))?;
                    working = matches!(written, Ok(Written::Done | Written::Lost));
                    match written {
                        Ok(Written::Done | Written::Lost) => None,
                        Ok(Written::Closed) => Some(Report::Closed),
                        Err(error) => Some(Report::Failed(error.to_string())),
                    }
                };
                thread::spawn("stdout", move || {
                    write_all(&blocks, &reporter, &waker, write)
                })?;
                if is_file {
                    Sink::File(sender)
                } else {
                    Sink::Pipe(sender)
                }
            }
        };
        let volume = sink.set_volume(Volume {
            percent: volume,
            is_muted: false,
        });
        Ok(Output {
            sink,
            reports,
            clips: clips::Clips::new(),
            gain: Gain::new(volume.percent),
            tone: Tone::default(),
            closed: false,
            failed: false,
            in_step: None,
            reported_missing: false,
            dropped_blocks: 0,
            is_stalled: false,
            reported_hole: false,
        })
    }

    /// Notes that there will soon be something to play, so that a sound device opens in time.
    pub fn prepare(&mut self) {
        if let Sink::Device(device) = &mut self.sink {
            device.want();
        }
    }

    /// Sets the output latency that the playout buffer allows a sound device; `None` means no limit.
    pub(crate) fn set_budget(&mut self, budget: Option<Duration>) {
        if let Sink::Device(device) = &mut self.sink {
            device.set_budget(budget);
        }
    }

    /// Moves to another sound device, if the output is one.
    pub(crate) fn choose_device(&mut self, choice: DeviceChoice) {
        if let Sink::Device(device) = &mut self.sink {
            device.choose(choice);
        }
    }

    /// Selects the part of the stereo signal that is played.
    pub(crate) fn set_channel(&mut self, channel: lanradio_wire::site::Channel) {
        self.gain.channel = channel;
    }

    /// Changes the bass and the treble of everything but the alarm.
    pub(crate) fn set_tone(&mut self, bass_db: f32, treble_db: f32) {
        self.tone.set(bass_db, treble_db);
    }

    /// Notes that no music follows for a while.
    pub fn pause(&mut self) {
        if !self.clips.handle_music_end() {
            return;
        }
        self.in_step = None;
        if let Sink::Device(device) = &mut self.sink {
            if self.tone.is_active() {
                // The filters lag behind a fade-out, so the last block may not end in silence.
                device.interrupt();
            }
            device.pause();
        }
    }

    /// Fades out to avoid a click. Call it if the device will run out of sound before the next block comes.
    pub fn interrupt(&mut self) {
        if self.clips.handle_music_end()
            && let Sink::Device(device) = &mut self.sink
        {
            device.interrupt();
        }
    }

    /// Takes back the music that is queued in a sound device for `at` and later. The block for `at` fades out, and the caller may write
    /// any blocks after it again. Each is placed exactly, or dropped if it is too late.
    ///
    /// Returns false if it has taken nothing back, because no block is queued for `at`, or because a clip or the alarm is mixed into the
    /// queued sound. In the second case, blocks for the instants that are queued are ignored.
    pub(crate) fn take_back(&mut self, at: Instant) -> bool {
        let Sink::Device(device) = &mut self.sink else {
            return false;
        };
        let is_taken = self.clips.take_back(at);
        if is_taken {
            device.take_back(at);
        }
        is_taken
    }

    /// The next notice about the sound device's state. `remedy` tells the user how to run the command without a device.
    pub(crate) fn poll_notice(&mut self, remedy: &'static str) -> Option<Notice> {
        let Sink::Device(device) = &mut self.sink else {
            return None;
        };
        let news = device.poll_news()?;
        let is_missing = news.state != DeviceState::Opened || news.reason.is_some();
        let was_missing = std::mem::replace(&mut self.reported_missing, is_missing);
        Some(Notice::Device {
            news,
            was_missing,
            remedy,
        })
    }

    /// When [`Output::poll_notice`] or [`Output::fill`] is next due.
    pub(crate) fn poll_timeout(&self) -> Option<Instant> {
        let opening = self.device().and_then(SoundDevice::poll_timeout);
        opening.into_iter().chain(self.fill_timeout()).min()
    }

    /// Why the desktop's sound server is silent, if it is.
    pub(crate) fn silence(&self) -> Option<Silence> {
        self.device()?.silence
    }

    /// Whether the sound device is left alone because it is being recorded.
    pub(crate) fn is_recorded(&self) -> bool {
        self.device().is_some_and(SoundDevice::is_recorded)
    }

    /// Whether the output is a sound device.
    pub(crate) fn is_device(&self) -> bool {
        self.device().is_some()
    }

    fn device(&self) -> Option<&SoundDevice> {
        match &self.sink {
            Sink::Device(device) => Some(device),
            _ => None,
        }
    }

    /// How often a device ran out of samples or, for a pipe or a file, how many blocks were dropped because it was too slow.
    pub fn underruns(&self) -> u64 {
        match &self.sink {
            Sink::Device(device) => device.underruns,
            _ => self.dropped_blocks,
        }
    }

    /// How often a device's sound was cut to get back in step.
    pub(crate) fn cuts(&self) -> u64 {
        match &self.sink {
            Sink::Device(device) => device.cuts,
            _ => 0,
        }
    }

    /// Whether the output has failed or is missing, so that nothing is heard.
    pub(crate) fn is_silent(&self) -> bool {
        self.failed || self.device().is_some_and(SoundDevice::is_silent)
    }

    /// Whether a sound device keeps failing, although it may be open at the moment.
    pub(crate) fn is_unsteady(&self) -> bool {
        self.device().is_some_and(SoundDevice::is_unsteady)
    }

    /// Whether a sound device cannot play yet, although nothing is known to be wrong with it.
    pub(crate) fn is_opening(&self) -> bool {
        self.device().is_some_and(SoundDevice::is_opening)
    }

    /// Whether blocks may be written ahead of their time. A pipe or a growing file does not allow that, because its reader plays each block
    /// on arrival.
    pub fn takes_early(&self) -> bool {
        matches!(self.sink, Sink::Device(_) | Sink::Null)
    }

    /// How long before its playout time a block has to be written.
    pub fn output_latency(&self) -> Duration {
        self.device()
            .map_or(Duration::ZERO, SoundDevice::output_latency)
    }

    /// The latest that a block can be written before its playout time, and still be heard.
    pub(crate) fn least_latency(&self) -> Duration {
        self.device()
            .map_or(Duration::ZERO, SoundDevice::least_latency)
    }

    /// How long before its playout time a block is wanted now. A device that is still opening would drop it, so the block then stays with
    /// its source until the device is ready or it is too late.
    pub(crate) fn write_ahead(&self) -> Duration {
        if self.is_opening() {
            Duration::ZERO
        } else {
            self.output_latency()
        }
    }

    /// The synchronisation error and drift; `None` while nothing plays. For files and pipes, the error is only how late blocks are written.
    pub fn in_step(&self) -> Option<InStep> {
        match &self.sink {
            Sink::Device(device) => device.in_step(),
            _ => self.in_step,
        }
    }

    /// Plays one block of silence in place of a frame that is missing.
    pub(crate) fn write_silence(&mut self, due: Due) {
        match &self.sink {
            Sink::Pipe(queue) if queue.len() > PIPE_BACKLOG && self.clips.is_empty() => {}
            _ => self.write(&mut [0.0; FRAME_VALUES], due),
        }
    }

    /// Plays one block of music. `samples` is used as scratch space.
    pub(crate) fn write(&mut self, samples: &mut [f32; FRAME_VALUES], due: Due) {
        if self.mix_clips(samples, due) {
            self.emit(samples, due);
        }
    }

    /// Applies the room's settings to a block, and passes it to the sink.
    fn emit(&mut self, samples: &mut [f32; FRAME_VALUES], due: Due) {
        // A block that is written early counts as on time.
        let error_us = due.now.micros_after(due.at).max(0) as f64;
        let before_us = self.in_step.map_or(error_us, |in_step| in_step.error_us);
        self.in_step = Some(InStep {
            error_us: before_us + (error_us - before_us) / AVERAGED_BLOCKS,
            drift_ppm: due.station_ppm,
        });
        self.gain.apply(samples);
        self.tone.apply(samples, self.gain.current());
        let scaling = if self.clips.is_amid_alarm() {
            Scaling::Fixed
        } else {
            Scaling::Room {
                made_for: self.gain.current(),
                boost: self.tone.boost(),
            }
        };
        self.clips.put_alarm(samples, self.gain.channel, due.at);
        let (queue, timeout) = match &mut self.sink {
            Sink::Null => return,
            Sink::Device(device) => return device.write(samples, scaling, due),
            Sink::File(queue) if !self.is_stalled => (queue, DISK_TIMEOUT),
            Sink::File(queue) | Sink::Pipe(queue) => (queue, Duration::ZERO),
        };
        let mut block = Box::new([0i16; FRAME_VALUES]);
        for (to, from) in block.iter_mut().zip(samples) {
            *to = sample_to_i16(*from);
        }
        self.is_stalled = queue.send_timeout(block, timeout).is_err();
        self.dropped_blocks += u64::from(self.is_stalled);
    }

    /// The next failure, or renaming of an earlier recording, that has not been reported yet.
    pub fn poll_failure(&mut self) -> Option<String> {
        if self.take_new_hole() {
            return Some(HOLE_WARNING.into());
        }
        loop {
            match self.reports.try_recv() {
                Ok(Report::Failed(text)) => {
                    self.failed = true;
                    return Some(text);
                }
                // The failure has been reported already, and the recording stays incomplete.
                Ok(Report::Recovered) => {
                    self.failed = false;
                    self.reported_hole = true;
                }
                Ok(Report::Renamed(text)) => return Some(text),
                Ok(Report::Closed) => self.closed = true,
                Ok(Report::Done) => {}
                Err(TryRecvError::Empty | TryRecvError::Disconnected) => return None,
            }
        }
    }

    /// Returns true once, after a recording has first lost a block.
    fn take_new_hole(&mut self) -> bool {
        let has_hole = matches!(self.sink, Sink::File(_)) && self.dropped_blocks > 0;
        has_hole && !std::mem::replace(&mut self.reported_hole, true)
    }

    /// Whether the reader of standard output has gone.
    pub fn is_closed(&self) -> bool {
        self.closed
    }

    /// Writes the remaining blocks. Returns whether anything has failed, now or earlier, and any message that has not been reported yet.
    pub fn finish(mut self) -> (bool, Option<String>) {
        let mut unreported = self.take_new_hole().then(|| HOLE_WARNING.to_owned());
        let drain_timeout = match std::mem::replace(&mut self.sink, Sink::Null) {
            Sink::Null => None,
            Sink::Device(device) => {
                device.finish();
                None
            }
            Sink::File(_) => Some(Duration::MAX),
            Sink::Pipe(_) => Some(DRAIN_TIMEOUT),
        };
        let mut renaming = None;
        while let Some(timeout) = drain_timeout {
            match self.reports.recv_timeout(timeout) {
                Ok(Report::Failed(text)) => unreported = Some(text),
                Ok(Report::Renamed(text)) => renaming = Some(text),
                Ok(Report::Closed | Report::Recovered) => {}
                Ok(Report::Done) | Err(_) => break,
            }
        }
        let has_failed = self.failed || self.reported_hole || unreported.is_some();
        (has_failed, unreported.or(renaming))
    }
}

/// The body of the writer thread. It runs until the listener drops its end of the queue.
fn write_all(
    blocks: &Receiver<Block>,
    reporter: &Sender<Report>,
    waker: &Waker,
    mut write: impl FnMut(&Block) -> Option<Report>,
) {
    for block in blocks {
        if let Some(report) = write(&block) {
            let _ = reporter.send(report);
            waker.wake();
        }
    }
    let _ = reporter.send(Report::Done);
}

#[cfg(test)]
mod tests {
    use super::*;
    use lanradio_wire::time::Instant;

    type Kind = fn(Sender<Block>) -> Sink;

    /// A full disk may have room again later, so `write_all` continues and leaves the handling of a failure to its callback.
    #[test]
    fn writer_still_gets_blocks_after_a_failure() {
        let (sender, blocks) = bounded::<Block>(3);
        for _ in 0..3 {
            sender.send(Box::new([0; FRAME_VALUES])).unwrap();
        }
        drop(sender);
        let (reporter, reports) = bounded(4);
        let waker = lanradio_sys::wait::Waiter::new().unwrap().waker();
        let mut asked = 0;
        write_all(&blocks, &reporter, &waker, |_| {
            asked += 1;
            (asked == 1).then(|| Report::Failed("full".into()))
        });
        assert_eq!((asked, reports.len()), (3, 2));
    }

    /// An output without a writer thread. The test drains the queue itself.
    pub(super) fn output(sink: Kind) -> (Output, Receiver<Block>) {
        let (sender, blocks) = bounded(QUEUE_BLOCKS);
        let output = Output {
            sink: sink(sender),
            reports: bounded(1).1,
            clips: clips::Clips::new(),
            gain: Gain::new(100),
            tone: Tone::default(),
            closed: false,
            failed: false,
            in_step: None,
            reported_missing: false,
            dropped_blocks: 0,
            is_stalled: false,
            reported_hole: false,
        };
        (output, blocks)
    }

    #[test]
    fn sound_begins_at_the_volume_that_was_set_during_the_silence() {
        let (mut output, blocks) = output(Sink::Pipe);
        output.set_volume(Volume {
            percent: 25,
            is_muted: false,
        });
        output.write(&mut [0.5; FRAME_VALUES], Due::now(Instant::default()));
        let block = blocks.try_recv().unwrap();
        assert_eq!(block.iter().max(), Some(&4_096));
    }

    #[test]
    fn a_pipe_that_is_behind_gets_no_made_up_silence_and_a_file_gets_everything() {
        let table: [(Kind, usize); 2] = [
            (Sink::Pipe, PIPE_BACKLOG + 1 + 1),
            (Sink::File, PIPE_BACKLOG + 1 + 500 + 1),
        ];
        for (sink, kept) in table {
            let (mut output, blocks) = output(sink);
            let due = Due::now(Instant::default());
            for _ in 0..=PIPE_BACKLOG {
                output.write(&mut [0.0; FRAME_VALUES], due);
            }
            for _ in 0..500 {
                output.write_silence(due);
            }
            output.write(&mut [0.5; FRAME_VALUES], due);
            assert_eq!((blocks.len(), output.underruns()), (kept, 0));
            assert_ne!(blocks.iter().nth(kept - 1).unwrap()[0], 0);
        }
    }

    #[test]
    fn hung_disk_does_not_block_and_the_gap_is_reported_once() {
        let (mut output, blocks) = output(Sink::File);
        let due = Due::now(Instant::default());
        let mut write = |count| {
            for _ in 0..count {
                output.write(&mut [0.0; FRAME_VALUES], due);
            }
            (output.underruns(), output.poll_failure())
        };
        assert_eq!(write(QUEUE_BLOCKS), (0, None));
        assert_eq!(write(100), (100, Some(HOLE_WARNING.into())));
        blocks.recv().unwrap();
        assert_eq!(write(2), (101, None), "there was room for one");
        assert_eq!(output.finish(), (true, None), "it is incomplete");
    }
}
