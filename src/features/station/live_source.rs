//! The live input of `send`, between its capturing thread and the station.
//!
//! [`Sessions`] decides which samples are played. This module forwards them, asks the node for air time, and reports problems.

use std::time::Duration;

use crossbeam_channel::TryRecvError;

use crate::base::console::Console;
use crate::base::error::AppError;
use crate::features::station::member::Member;
use crate::sources::live::capture::{Capture, Captured, Input, PERIOD, SINK};
use crate::sources::live::config::LiveConfig;
use crate::sources::live::format_guard::{self, Guess};
use crate::sources::live::sample_format::SampleFormat;
use crate::sources::live::sessions::{Air, Sessions};
use lanradio_core::playout::player::{LEAST_LATENCY, LEAST_WAIT};
use lanradio_core::station::node::Node;
use lanradio_sys::system::CAN_RECORD_OUTPUTS;
use lanradio_wire::time::Instant;

/// The title that is shown while live sound plays.
const TITLE: &str = "Live";
/// A user who asks for a shorter buffer than this cares more about the delay than about the first second of sound.
const SHORT_BUFFER: Duration = Duration::from_millis(200);

/// A live input that goes on air whenever it has sound.
pub(crate) struct LiveSource {
    config: LiveConfig,
    /// `None` once the input has ended, so that a microphone does not stay open.
    capture: Option<Capture>,
    /// `None` once nothing more will be sent.
    sessions: Option<Sessions>,
    /// True once the input has delivered samples.
    has_opened: bool,
    /// The failure that was last reported, until the input works again.
    failure: Option<String>,
}

impl LiveSource {
    /// Starts reading, for a station with this `buffer`. If this program `plays` the station, an input that would record it is refused.
    ///
    /// # Errors
    /// If the input cannot be opened.
    pub(crate) fn start(
        config: LiveConfig,
        buffer: Duration,
        plays: bool,
        console: &mut dyn Console,
    ) -> Result<LiveSource, AppError> {
        // A shorter period overruns sooner, so only a user who has chosen a very short buffer gets one.
        let period = if buffer < LEAST_WAIT + LEAST_LATENCY {
            PERIOD / 2
        } else {
            PERIOD
        };
        let capture = Capture::start_as(&config.input, config.format, period, plays)
            .map_err(AppError::Refused)?;
        if config.input == Input::Device(SINK.into()) && !CAN_RECORD_OUTPUTS {
            console.note("choose the output \"lanradio\" in the sound settings; everything played to that output is sent");
        }
        if config.is_device() && config.idle_time().is_some() {
            console.note("the input goes on air whenever it is louder than --live-threshold");
        }
        Ok(LiveSource::new(capture, config))
    }

    /// Like [`LiveSource::start`], for a `capture` of the input that is already running.
    pub(crate) fn new(capture: Capture, config: LiveConfig) -> LiveSource {
        LiveSource {
            capture: Some(capture),
            sessions: Some(config.sessions()),
            config,
            has_opened: false,
            failure: None,
        }
    }

    /// Whether live sound may still come.
    pub(crate) fn is_open(&self) -> bool {
        self.sessions.is_some()
    }

    /// Closes the input permanently.
    pub(crate) fn end(&mut self, member: &mut Member, now: Instant) {
        self.capture = None;
        self.sessions = None;
        member.engine.set_live(None, now);
    }

    /// Handles a user's skip. It ends the current session. A device that never goes idle has no further one, and is closed.
    pub(crate) fn skip(&mut self, member: &mut Member, now: Instant) {
        let has_more = !self.config.is_device() || self.config.idle_time().is_some();
        match &mut self.sessions {
            Some(sessions) if has_more => {
                sessions.handle_skip(&mut member.mixer.get_mut().live, now);
            }
            _ => self.end(member, now),
        }
    }

    /// Passes new samples to the mixer, and tells the node whether there is live sound.
    ///
    /// # Errors
    /// If the input has ended or failed before its first sample.
    pub(crate) fn feed(&mut self, member: &mut Member, now: Instant) -> Result<(), AppError> {
        let Some(mut sessions) = self.sessions.take() else {
            return Ok(());
        };
        if member.engine.node().config().buffer < SHORT_BUFFER {
            sessions.prefer_low_delay();
        }
        while let Some(capture) = &self.capture
            && sessions.has_room(&member.mixer.get_mut().live, now)
        {
            match capture.captured.try_recv() {
                Ok(captured) => self.handle_captured(captured, &mut sessions, member, now)?,
                Err(TryRecvError::Empty) => break,
                Err(TryRecvError::Disconnected) if self.has_opened => self.capture = None,
                Err(TryRecvError::Disconnected) => {
                    return Err(AppError::Refused(
                        "nothing came through the pipe; check the messages of the program that writes to it"
                            .into(),
                    ));
                }
            }
        }
        let engine = &mut member.engine;
        let playing = &mut member.mixer.get_mut().live;
        let became_idle = sessions.handle_timeout(playing, air_of(engine.node()), now);
        let wants_air = sessions.wants_air(playing);
        let is_live = wants_air && (engine.node().has_live() || sessions.is_ready(playing, now));
        engine.set_live(is_live.then_some(TITLE), now);
        if became_idle {
            member.note("the live input is silent; it goes back on air as soon as it has sound");
        }
        self.sessions = (self.capture.is_some() || wants_air).then_some(sessions);
        Ok(())
    }

    fn handle_captured(
        &mut self,
        captured: Captured,
        sessions: &mut Sessions,
        member: &mut Member,
        now: Instant,
    ) -> Result<(), AppError> {
        let playing = &mut member.mixer.get_mut().live;
        match captured {
            Captured::Opened(rate) => {
                sessions.handle_opened(rate);
                self.has_opened = true;
                if self.failure.take().is_some() {
                    member.note("the input is back");
                }
            }
            Captured::Samples(mut samples, arrived) => {
                self.config.channel.apply(&mut samples);
                sessions
                    .handle_samples((&samples, arrived), playing, now)
                    .map_err(AppError::Refused)?;
            }
            Captured::Format(format_guard::Notice::Muted(guess)) => {
                member.warn(muted_warning(self.config.format, guess));
            }
            Captured::Format(format_guard::Notice::Unmuted) => member.note(format!(
                "the live input is {} again, and is no longer muted",
                self.config.format
            )),
            Captured::Closed => sessions.handle_closed(playing),
            Captured::Failed(why) if !self.has_opened && !self.config.input.is_named_pipe() => {
                return Err(AppError::Refused(why));
            }
            Captured::Failed(why) => {
                sessions.handle_closed(playing);
                // A device is retried every second, and its error changes as it disappears, so only its first failure is reported.
                let is_device = self.config.is_device();
                let before = self.failure.replace(why.clone());
                if before.is_none_or(|before| !is_device && before != why) {
                    member.warn(format!(
                        "{why}; there is no live sound until the input is back"
                    ));
                }
            }
        }
        Ok(())
    }
}

fn air_of(node: &Node) -> Air {
    let timeline = &node.plan().timeline;
    let position = node.play_position();
    let continues = timeline.is_live() && timeline.spans_from(position).nth(1).is_none();
    match node.term() {
        None if timeline.is_live() => Air::Rival,
        Some(_) if timeline.is_live_at(position) && !continues => Air::Ending,
        _ => Air::Free,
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
