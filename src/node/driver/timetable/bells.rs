//! The driver's part of the bells.

use super::super::Driver;
use crate::control::request::Request;
use crate::error::AppError;
use crate::node::session::Session;
use crate::storage::Storage;
use lanradio_timetable::Rule;
use lanradio_wire::time::Instant;

pub(super) struct Bells;

impl Bells {
    pub(super) fn start(_session: &Session, _storage: Option<&Storage>) -> Result<Bells, AppError> {
        Ok(Bells)
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        None
    }
}

impl Driver<'_> {
    pub(super) fn run_bells(&mut self) {}

    /// Rings a rule's sound now in the rooms that it addresses, and answers the request.
    pub(super) fn try_bell(&mut self, _rule: &Rule, _request: Request) {}
}
