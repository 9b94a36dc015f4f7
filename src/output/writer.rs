//! A listener's output: a sound device, a WAV file or a pipe.
//!
//! A sound device is driven through a [`Speaker`], and has its own clock. A file or a pipe is written by a separate thread, so that a slow
//! disk or a paused reader never delays the network. The queue to that thread holds 30 s. When it is full, the newest blocks are dropped
//! and counted as underruns.
//!
//! A file gets a short grace period first, to absorb the burst after an outage. The period is short because a hung disk must not stall a
//! listener that is sending in its leader's place. A pipe gets no grace period, because its reader runs in real time. For the same reason,
//! a pipe gets no filler silence while sound is queued for it: after an outage all missed blocks arrive at once, already overdue, and would
//! delay the reader permanently.

mod alarm;
mod clips;

use std::path::PathBuf;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, TryRecvError, bounded};

use super::device::feed::{Due, InStep};
use super::device::speaker::Speaker;
use super::gain::Gain;
use crate::error::AppError;
use crate::notice::Notice;
use crate::output::device::sound::DeviceChoice;
use crate::output::pcm_stdout::PcmStdout;
use crate::output::wav::{self, WavFile};
use lanradio_core::playout::player::{LEAST_WAIT, Player};
use lanradio_media::opus::{FRAME_VALUES, sample_to_i16};
use lanradio_sys::wait::Waker;
use lanradio_sys::{Written, thread};
use lanradio_wire::room::Volume;

/// Blocks between the listener and its writer: 30 s, 5.8 MB when full.
const QUEUE_BLOCKS: usize = 1_500;
/// A pipe with more than this waiting (200 ms) gets no made-up silence.
const PIPE_BACKLOG: usize = 10;
/// A disk that works takes a block in this time, however much it has to do.
const DISK_TIMEOUT: Duration = Duration::from_millis(200);
/// Blocks that their lateness is averaged over: a second.
const TOLD_BLOCKS: f64 = 50.0;
/// How long a pipe's reader may take for what is left when the listener stops.
const LAST_WORDS: Duration = Duration::from_millis(500);

/// Where the sound goes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OutputConfig {
    /// To a sound device.
    Device(DeviceChoice),
    /// Nowhere: decoded and thrown away.
    Null,
    /// Into a WAV file.
    File(PathBuf),
    /// s16le 48 kHz stereo on standard output.
    Stdout,
}

/// What is said of a recording that a disk was too slow for.
const HOLE: &str = "part of the recording is missing: the disk accepted no data for 30 seconds (is it busy or disconnected?)";

type Block = Box<[i16; FRAME_VALUES]>;

/// What the writer has to say.
enum Report {
    /// It could not write; said once.
    Failed(String),
    /// It can write again.
    Again,
    /// The reader of standard output has gone.
    Closed,
    /// Everything is written.
    Done,
}

enum Sink {
    Null,
    Device(Box<Speaker>),
    /// Takes its time: a WAV file, or standard output redirected to a file.
    File(Sender<Block>),
    /// Read in real time.
    Pipe(Sender<Block>),
}

/// An open output.
pub struct Output {
    sink: Sink,
    reports: Receiver<Report>,
    clips: clips::Clips,
    gain: Gain,
    closed: bool,
    failed: bool,
    /// How late blocks are written, where that is when they are heard.
    in_step: Option<InStep>,
    /// That the device is missing was said last of it.
    missing_told: bool,
    /// That it is heard after the others was said.
    behind_told: bool,
    /// Blocks that a pipe's reader or a disk was too slow for.
    refused: u64,
    /// The disk did not take the last block in time, and is not waited for until it takes one.
    hangs: bool,
    /// That a recording has a hole was said.
    hole_told: bool,
}

impl OutputConfig {
    /// By what a sound device is known again; none where no room hears it.
    pub fn name(&self) -> Option<&str> {
        match self {
            OutputConfig::Device(DeviceChoice::Default) => Some("default"),
            OutputConfig::Device(DeviceChoice::Named(name)) => Some(name),
            OutputConfig::Null | OutputConfig::File(_) | OutputConfig::Stdout => None,
        }
    }

    /// Whether there is any use in joining a station for this output; touches nothing.
    ///
    /// # Errors
    /// If the file's folder is missing, or something else than a file has its name.
    pub fn check(&self) -> Result<(), AppError> {
        match self {
            OutputConfig::File(path) => Ok(wav::check(path)?),
            OutputConfig::Device(_) | OutputConfig::Null | OutputConfig::Stdout => Ok(()),
        }
    }
}

impl Output {
    /// Opens the output; `volume` in percent, 100 leaves samples untouched.
    ///
    /// # Errors
    /// If the file cannot be made (a missing folder, a directory) or standard output is closed.
    pub fn open(config: &OutputConfig, volume: u16, waker: Waker) -> Result<Output, AppError> {
        let (reporter, reports) = bounded(4);
        let (sender, blocks) = bounded::<Block>(QUEUE_BLOCKS);
        let sink = match config {
            OutputConfig::Null => Sink::Null,
            OutputConfig::Device(choice) => {
                Sink::Device(Box::new(Speaker::new(choice.clone(), waker)?))
            }
            OutputConfig::File(path) => {
                let mut file = WavFile::create(path, crate::debug::wav_limit())?;
                let write = move |block: &Block| {
                    let had_failed = file.has_failed();
                    match file.write_block(block) {
                        Ok(()) => (had_failed && !file.has_failed()).then_some(Report::Again),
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
                    // After a failure the rest is taken and dropped: playing goes on, and one error is enough.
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
        Ok(Output {
            sink,
            reports,
            clips: clips::Clips::new(),
            gain: Gain::new(volume),
            closed: false,
            failed: false,
            in_step: None,
            missing_told: false,
            behind_told: false,
            refused: 0,
            hangs: false,
            hole_told: false,
        })
    }

    /// There will soon be something to play.
    pub fn prepare(&mut self) {
        if let Sink::Device(speaker) = &mut self.sink {
            speaker.want();
        }
    }

    /// The buffer leaves a sound device so much time; none: any.
    pub(crate) fn set_budget(&mut self, budget: Option<Duration>) {
        if let Sink::Device(speaker) = &mut self.sink {
            speaker.set_budget(budget);
        }
    }

    /// Plays this part of the stereo signal from now on.
    pub(crate) fn set_channel(&mut self, channel: lanradio_wire::site::Channel) {
        self.gain.channel = channel;
    }

    /// It is to be heard at this volume from now on.
    pub fn set_volume(&mut self, volume: Volume) {
        self.gain.set(volume);
    }

    /// No music follows for a while.
    pub fn pause(&mut self) {
        if !self.clips.handle_music_end() {
            return;
        }
        self.in_step = None;
        if let Sink::Device(speaker) = &mut self.sink {
            speaker.pause();
        }
    }

    /// What follows comes later than the device has sound for: it ends without a click.
    pub fn interrupt(&mut self) {
        if self.clips.handle_music_end()
            && let Sink::Device(speaker) = &mut self.sink
        {
            speaker.interrupt();
        }
    }

    /// Silences what a sound device has been given for `at` and later, unless a clip is mixed into it.
    pub(crate) fn hush(&self, at: lanradio_wire::time::Instant) {
        if !self.clips.is_sounding()
            && let Sink::Device(speaker) = &self.sink
        {
            speaker.hush(at);
        }
    }

    /// The next change of the sound device. `remedy` says how the command can do without it.
    pub(crate) fn poll_notice(&mut self, remedy: &'static str) -> Option<Notice> {
        let Sink::Device(speaker) = &mut self.sink else {
            return None;
        };
        let news = speaker.poll_news()?;
        let is_missing = news.state != "opened" || news.reason.is_some();
        let was_missing = std::mem::replace(&mut self.missing_told, is_missing);
        Some(Notice::Device {
            news,
            was_missing,
            remedy,
        })
    }

    /// What has gone wrong since the last call: a device that is late, or a disk that is full.
    pub(crate) fn poll_warnings(&mut self, player: Option<&Player>) -> Vec<String> {
        let warnings = [self.check_latency(player), self.poll_failure()];
        warnings.into_iter().flatten().collect()
    }

    /// Warns once of a device whose latency exceeds the buffer, so that it is heard after the others.
    fn check_latency(&mut self, player: Option<&Player>) -> Option<String> {
        let behind = player.map_or(Duration::ZERO, Player::behind);
        if behind.is_zero() || std::mem::replace(&mut self.behind_told, true) {
            return None;
        }
        let output_latency = self.output_latency();
        let text = format!(
            "this sound device has a latency of {} ms, more than the buffer allows, so it plays {} ms after the others (to prevent that, use send --buffer {}ms)",
            output_latency.as_millis(),
            behind.as_millis(),
            (output_latency + LEAST_WAIT)
                .as_millis()
                .next_multiple_of(50)
        );
        Some(text)
    }

    /// How often a device wanted samples that were not there, and blocks that a pipe's reader or a disk was too slow for.
    pub fn underruns(&self) -> u64 {
        match &self.sink {
            Sink::Device(speaker) => speaker.underruns,
            _ => self.refused,
        }
    }

    /// How often a device's sound was cut to get back in step.
    pub(crate) fn cuts(&self) -> u64 {
        match &self.sink {
            Sink::Device(speaker) => speaker.cuts,
            _ => 0,
        }
    }

    /// Whether no sound comes out, whatever is received.
    pub(crate) fn is_silent(&self) -> bool {
        self.failed || matches!(&self.sink, Sink::Device(speaker) if speaker.is_missing)
    }

    /// Whether a sound device cannot play yet, although nothing is known to be wrong with it.
    pub(crate) fn is_opening(&self) -> bool {
        matches!(&self.sink, Sink::Device(speaker) if speaker.is_opening())
    }

    /// Whether blocks may come before their time: what reads a pipe, or a file as it grows, plays each of them when it comes.
    pub fn takes_early(&self) -> bool {
        matches!(self.sink, Sink::Device(_) | Sink::Null)
    }

    /// How long before it is to be heard a block has to be written.
    pub fn output_latency(&self) -> Duration {
        match &self.sink {
            Sink::Device(speaker) => speaker.output_latency(),
            _ => Duration::ZERO,
        }
    }

    /// How well what is heard is in step; none while nothing plays. Files and pipes are written when it is time to, and that is all.
    pub fn in_step(&self) -> Option<InStep> {
        match &self.sink {
            Sink::Device(speaker) => speaker.in_step(),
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

    /// Plays one block of music; it is scratch space afterwards.
    pub(crate) fn write(&mut self, samples: &mut [f32; FRAME_VALUES], due: Due) {
        if self.mix_clips(samples, due) {
            self.emit(samples, due);
        }
    }

    /// Applies the room's settings to a block, and passes it to the sink.
    fn emit(&mut self, samples: &mut [f32; FRAME_VALUES], due: Due) {
        // What is written before its time is heard in time.
        let error_us = due.now.micros_after(due.at).max(0) as f64;
        let before_us = self.in_step.map_or(error_us, |in_step| in_step.error_us);
        self.in_step = Some(InStep {
            error_us: before_us + (error_us - before_us) / TOLD_BLOCKS,
            drift_ppm: due.station_ppm,
        });
        self.gain.apply(samples);
        (self.clips).put_alarm(samples, self.gain.channel, due.at);
        let (queue, patience) = match &mut self.sink {
            Sink::Null => return,
            Sink::Device(speaker) => return speaker.write(samples, due),
            Sink::File(queue) if !self.hangs => (queue, DISK_TIMEOUT),
            Sink::File(queue) | Sink::Pipe(queue) => (queue, Duration::ZERO),
        };
        let mut block = Box::new([0i16; FRAME_VALUES]);
        for (to, from) in block.iter_mut().zip(samples) {
            *to = sample_to_i16(*from);
        }
        self.hangs = queue.send_timeout(block, patience).is_err();
        self.refused += u64::from(self.hangs);
    }

    /// A failure that was not yet told.
    pub fn poll_failure(&mut self) -> Option<String> {
        if self.finds_hole() {
            return Some(HOLE.into());
        }
        loop {
            match self.reports.try_recv() {
                Ok(Report::Failed(text)) => {
                    self.failed = true;
                    return Some(text);
                }
                // What is missing was said, and the recording stays incomplete.
                Ok(Report::Again) => (self.failed, self.hole_told) = (false, true),
                Ok(Report::Closed) => self.closed = true,
                Ok(Report::Done) => {}
                Err(TryRecvError::Empty | TryRecvError::Disconnected) => return None,
            }
        }
    }

    /// Whether a recording has its first hole since this was asked last.
    fn finds_hole(&mut self) -> bool {
        let has_hole = matches!(self.sink, Sink::File(_)) && self.refused > 0;
        has_hole && !std::mem::replace(&mut self.hole_told, true)
    }

    /// Whether the reader of standard output has gone.
    pub fn is_closed(&self) -> bool {
        self.closed
    }

    /// Writes what is left. Answers whether anything failed, now or before, and what was not told yet.
    pub fn finish(mut self) -> (bool, Option<String>) {
        let mut untold = self.finds_hole().then(|| HOLE.to_owned());
        let waits = match std::mem::replace(&mut self.sink, Sink::Null) {
            Sink::Null => None,
            Sink::Device(speaker) => {
                speaker.finish();
                None
            }
            Sink::File(_) => Some(Duration::MAX),
            Sink::Pipe(_) => Some(LAST_WORDS),
        };
        while let Some(patience) = waits {
            match self.reports.recv_timeout(patience) {
                Ok(Report::Failed(text)) => untold = Some(text),
                Ok(Report::Closed | Report::Again) => {}
                Ok(Report::Done) | Err(_) => break,
            }
        }
        (self.failed || self.hole_told || untold.is_some(), untold)
    }
}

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

    /// A disk that was full may have room again: who writes decides what a failure means.
    #[test]
    fn a_writer_that_failed_gets_what_follows() {
        let (sender, blocks) = bounded::<Block>(3);
        (0..3).for_each(|_| sender.send(Box::new([0; FRAME_VALUES])).unwrap());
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

    /// An output whose writer takes only what the test takes.
    pub(super) fn output(sink: Kind) -> (Output, Receiver<Block>) {
        let (sender, blocks) = bounded(QUEUE_BLOCKS);
        let output = Output {
            sink: sink(sender),
            reports: bounded(1).1,
            clips: clips::Clips::new(),
            gain: Gain::new(100),
            closed: false,
            failed: false,
            in_step: None,
            missing_told: false,
            behind_told: false,
            refused: 0,
            hangs: false,
            hole_told: false,
        };
        (output, blocks)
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
            (0..=PIPE_BACKLOG).for_each(|_| output.write(&mut [0.0; FRAME_VALUES], due));
            (0..500).for_each(|_| output.write_silence(due));
            output.write(&mut [0.5; FRAME_VALUES], due);
            assert_eq!((blocks.len(), output.underruns()), (kept, 0));
            assert_ne!(blocks.iter().nth(kept - 1).unwrap()[0], 0);
        }
    }

    #[test]
    fn a_disk_that_hangs_holds_up_nobody_and_the_hole_is_told_once() {
        let (mut output, blocks) = output(Sink::File);
        let due = Due::now(Instant::default());
        let mut write = |count| {
            (0..count).for_each(|_| output.write(&mut [0.0; FRAME_VALUES], due));
            (output.underruns(), output.poll_failure())
        };
        assert_eq!(write(QUEUE_BLOCKS), (0, None));
        assert_eq!(write(100), (100, Some(HOLE.into())));
        blocks.recv().unwrap();
        assert_eq!(write(2), (101, None), "there was room for one");
        assert_eq!(output.finish(), (true, None), "it is incomplete");
    }
}
