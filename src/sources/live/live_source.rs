//! State machine that puts a live input on air.
//!
//! The input is on air from its first samples until it ends, is skipped, or loses its device. It stays on air during a stall.

use crossbeam_channel::TryRecvError;

use crate::console::Console;
use crate::error::AppError;
use crate::node::member::Member;
use crate::notice::Notice;
use crate::sources::live::capture::{Capture, Captured, Input, SINK};
use crate::sources::live::format_guard::{self, Guess};
use crate::sources::live::sample_format::SampleFormat;
use lanradio_core::station::node::CUSHION_FRAMES;
use lanradio_media::live::LiveBuffer;
use lanradio_wire::FRAME;
use lanradio_wire::time::Instant;

/// What people see in place of a song.
const TITLE: &str = "Live";

/// A live input of `send`.
pub(crate) struct LiveSource {
    input: Input,
    /// The stated format of raw PCM in a pipe.
    format: SampleFormat,
    /// None at the end: a microphone does not stay open.
    capture: Option<Capture>,
    state: State,
    /// Samples have come, at some time.
    has_sounded: bool,
    /// Why none come now.
    failure: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// For a writer, or for the device.
    Waiting,
    Flowing,
    /// The pipe was closed, and what is held plays.
    Draining,
    /// The writer of a named pipe is read, but not heard. Another one will be.
    Skipped,
    Over,
}

impl LiveSource {
    /// Begins to read; this program `plays` the station, too, or does not.
    ///
    /// # Errors
    /// If the input cannot be had.
    pub(crate) fn start(
        input: &Input,
        format: SampleFormat,
        plays: bool,
        console: &mut dyn Console,
    ) -> Result<LiveSource, AppError> {
        let capture = Capture::start_as(input, format, plays).map_err(AppError::Refused)?;
        if *input == Input::Device(SINK.into()) {
            console.note("choose the output \"lanradio\" in the sound settings; everything played to that output is sent");
        }
        Ok(LiveSource {
            input: input.clone(),
            format,
            capture: Some(capture),
            state: State::Waiting,
            has_sounded: false,
            failure: None,
        })
    }

    pub(crate) fn is_open(&self) -> bool {
        self.state != State::Over
    }

    /// Nothing more of it is sent.
    pub(crate) fn end(&mut self, member: &mut Member, now: Instant) {
        self.state = State::Over;
        (self.capture, self.failure) = (None, None);
        member.engine.node.set_live(None, now);
    }

    /// Somebody does not want to hear it.
    pub(crate) fn skip(&mut self, member: &mut Member, now: Instant) {
        match (self.input.is_named_pipe(), self.state) {
            (false, _) => self.end(member, now),
            (true, State::Flowing) => self.state = State::Skipped,
            (true, _) => self.state = State::Waiting,
        }
    }

    /// Hands what has come to the mixer, and tells the node whether there is live sound.
    ///
    /// # Errors
    /// If the input has ended or failed before its first sample.
    pub(crate) fn feed(&mut self, member: &mut Member, now: Instant) -> Result<(), AppError> {
        let mut notices = Vec::new();
        let outcome = self.take_samples(member, &mut notices, now);
        notices.into_iter().for_each(|notice| member.notify(notice));
        outcome
    }

    fn take_samples(
        &mut self,
        member: &mut Member,
        notices: &mut Vec<Notice>,
        now: Instant,
    ) -> Result<(), AppError> {
        let (node, buffer) = (&mut member.engine.node, &mut member.mixer.get_mut().live);
        // It goes on for a cover horizon after it was ended. Behind the live sound of another node, it has had its time.
        let is_played = |buffer: &LiveBuffer| {
            buffer.pace.held() <= FRAME * (CUSHION_FRAMES as u32 - 1) || node.term().is_none()
        };
        if self.state == State::Draining
            && node.plan().timeline.is_live_at(node.play_position())
            && buffer.as_ref().is_none_or(is_played)
        {
            self.state = State::Waiting;
        }
        if let Some(buffer) = buffer.as_mut().filter(|_| self.state == State::Skipped) {
            buffer.discard(now);
        }
        let Some(capture) = &self.capture else {
            return Ok(());
        };
        while self.state == State::Waiting
            || matches!(self.state, State::Flowing | State::Skipped)
                && buffer.as_ref().is_some_and(|buffer| buffer.pace.has_room())
        {
            match capture.captured.try_recv() {
                Ok(Captured::Opened(rate)) => {
                    *buffer = Some(
                        LiveBuffer::new(rate, matches!(self.input, Input::Pipe(..)))
                            .map_err(AppError::Refused)?,
                    );
                    (self.state, self.has_sounded) = (State::Flowing, true);
                    if self.failure.take().is_some() {
                        notices.push(Notice::Note("the input is back".into()));
                    }
                }
                Ok(Captured::Samples(samples, arrived)) => buffer
                    .iter_mut()
                    .for_each(|buffer| buffer.push(&samples, arrived)),
                Ok(Captured::Format(format_guard::Notice::Muted(guess))) => {
                    notices.push(Notice::Warning(muted_warning(self.format, guess)))
                }
                Ok(Captured::Format(format_guard::Notice::Unmuted)) => {
                    notices.push(Notice::Note(format!(
                        "the live input is {} again, and is no longer muted",
                        self.format
                    )))
                }
                Ok(Captured::Closed) if self.state == State::Skipped => self.state = State::Waiting,
                Ok(Captured::Closed) => {
                    if let Some(buffer) = buffer.as_mut().filter(|_| self.state == State::Flowing) {
                        buffer.finish(now);
                        self.state = State::Draining;
                    }
                }
                Ok(Captured::Failed(why)) if !self.has_sounded => {
                    return Err(AppError::Refused(why));
                }
                Ok(Captured::Failed(why)) => {
                    self.state = State::Waiting;
                    if self.failure.replace(why.clone()).is_none() {
                        notices.push(Notice::Warning(format!(
                            "{why}; there is no live sound until the input is back"
                        )));
                    }
                }
                Err(TryRecvError::Empty) => break,
                Err(TryRecvError::Disconnected) if self.has_sounded => self.state = State::Over,
                Err(TryRecvError::Disconnected) => {
                    return Err(AppError::Refused(
                        "nothing came through the pipe; check the messages of the program that writes to it"
                            .into(),
                    ));
                }
            }
        }
        let is_known = node.has_live()
            || buffer
                .as_ref()
                .is_some_and(|buffer| buffer.pace.is_known(now));
        let sounds = matches!(self.state, State::Flowing | State::Draining) && is_known;
        node.set_live(sounds.then_some(TITLE), now);
        Ok(())
    }
}

fn muted_warning(stated: SampleFormat, guess: Guess) -> String {
    let remedy = match guess {
        Guess::Format(format) => format!("It seems to be {format}: use --live-format {format}"),
        Guess::ByteOrder => "It seems to be big-endian or misaligned: restart the program that writes it, with little-endian output that matches --live-format".into(),
        Guess::Unknown => "Set --live-format to the format that the other program writes (see `lanradio help send`)".into(),
    };
    format!("the live input is muted because it is not {stated} and would play as noise. {remedy}")
}
