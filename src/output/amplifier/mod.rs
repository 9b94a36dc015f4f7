//! The switching of a room's amplifier, by a program that the computer's own settings name.
//!
//! `control` decides, and `program` runs the program on another thread. Only a [`Power`] passes from one to the other, so nothing that
//! arrives over the network can reach the program. The sound never waits for its result.

mod control;
mod program;

use std::path::PathBuf;
use std::time::Duration;

use crate::reporting::notice::Notice;
use control::Control;
pub(crate) use control::{LOOK_AHEAD, Power};
use lanradio_core::site::Symptom;
use lanradio_wire::site::Cause;
use lanradio_wire::time::Instant;
use program::Program;
pub(crate) use program::{Failure, Switch};

/// `--amplifier` and `--amplifier-idle`.
#[derive(Clone, Debug)]
pub(crate) struct AmplifierConfig {
    /// The program's absolute path.
    pub(crate) program: PathBuf,
    /// How long the room is silent before the amplifier is switched off.
    pub(crate) idle: Duration,
}

/// A room's amplifier.
pub(crate) struct Amplifier {
    control: Control,
    switch: Box<dyn Switch>,
    /// The warning about the last call, if that failed. Retries that fail in the same way are not logged.
    warning: Option<String>,
}

impl Amplifier {
    /// An amplifier that a program switches.
    pub(crate) fn new(config: AmplifierConfig, now: Instant) -> Amplifier {
        Amplifier::with_switch(Box::new(Program::new(config.program)), config.idle, now)
    }

    pub(crate) fn with_switch(switch: Box<dyn Switch>, idle: Duration, now: Instant) -> Amplifier {
        Amplifier {
            control: Control::new(idle, now),
            switch,
            warning: None,
        }
    }

    /// Notes that the room is sounding, or is about to.
    pub(crate) fn handle_sound(&mut self, now: Instant) {
        self.control.handle_sound(now);
    }

    /// Takes the time of the timetable's next sound. Call it once a second while that is within [`LOOK_AHEAD`].
    pub(crate) fn handle_scheduled(&mut self, at: Instant, now: Instant) {
        self.control.handle_scheduled(at, now);
    }

    /// Takes the switch's result, and starts the call that is due. Call it at least once a second. Returns a report of the result.
    pub(crate) fn handle_timeout(&mut self, now: Instant) -> Option<Notice> {
        let notice = self.take_result(now);
        if let Some(power) = self.control.poll_output(now) {
            self.switch.start(power);
        }
        notice
    }

    /// Switches off, unless the amplifier is known to be off. Returns a report of the result.
    pub(crate) fn finish(mut self) -> Option<Notice> {
        if self.control.is_off() {
            return None;
        }
        let result = self.switch.finish();
        self.report(Power::Off, result)
    }

    /// Whether the amplifier is known to be on.
    pub(crate) fn is_on(&self) -> bool {
        self.control.is_on()
    }

    /// The entry for the list of problems, while the amplifier cannot be switched.
    pub(crate) fn symptom(&self) -> Option<Symptom> {
        let power = self.control.failed()?;
        Some(Symptom::about(Cause::AmplifierFails, power.as_str()))
    }

    fn take_result(&mut self, now: Instant) -> Option<Notice> {
        let power = self.control.running()?;
        let result = self.switch.poll_result()?;
        self.control.handle_result(result.is_ok(), now);
        self.report(power, result)
    }

    fn report(&mut self, power: Power, result: Result<(), Failure>) -> Option<Notice> {
        let power = power.as_str();
        let Err(failure) = result else {
            self.warning = None;
            return Some(Notice::Detail(format!("switched the amplifier {power}")));
        };
        let text = format!("cannot switch the amplifier {power}: {failure}");
        let previous = self.warning.replace(text.clone());
        (previous != self.warning).then_some(Notice::Warning(text))
    }
}
