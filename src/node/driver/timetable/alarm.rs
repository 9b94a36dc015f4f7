//! The driver's part of the alarm.

use super::super::Driver;
use lanradio_wire::time::Instant;

#[derive(Default)]
pub(super) struct Alarm;

impl Alarm {
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        None
    }
}

impl Driver<'_> {
    pub(super) fn run_alarm(&mut self) {}
}
