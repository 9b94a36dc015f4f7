//! The log of the bells, which a node gathers from all rooms.

use super::super::Driver;
use crate::control::request::Request;

#[derive(Default)]
pub(super) struct Log;

impl Driver<'_> {
    pub(super) fn run_log(&mut self) {}

    /// Answers `Log`, now or later.
    pub(super) fn gather_log(&mut self, _limit: usize, _request: Request) {}

    /// Answers `OwnLog`.
    pub(super) fn serve_log(&mut self, _limit: usize, _request: Request) {}
}
