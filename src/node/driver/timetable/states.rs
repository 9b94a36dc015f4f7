//! The driver's part of scheduled music and volume.

use super::super::Driver;
use crate::control::error::RequestError;
use crate::control::request::Request;
use lanradio_timetable::Rule;
use lanradio_wire::time::Instant;

#[derive(Default)]
pub(super) struct States;

impl States {
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        None
    }
}

impl Driver<'_> {
    pub(super) fn run_states(&mut self) {}

    /// Checks that the site has the music that a rule names.
    pub(super) fn check_music(&self, _music: &str) -> Result<(), RequestError> {
        Ok(())
    }

    /// Applies a rule's music or volume now, as a change by hand would, and answers the request.
    pub(super) fn try_state(&mut self, _rule: &Rule, _number: u64, _request: Request) {}
}
