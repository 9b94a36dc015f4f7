//! The driver's part of the site's clock.

use super::super::Driver;
use crate::control::error::RequestError;
use crate::error::AppError;
use crate::node::session::Session;
use lanradio_timetable::clock::SiteTime;
use lanradio_wire::site::time::{ClockOffer, Message};
use lanradio_wire::time::Instant;

pub(in super::super) struct Clock;

impl Clock {
    pub(super) fn start(
        _session: &Session,
        _config: &super::NodeConfig,
    ) -> Result<Clock, AppError> {
        Ok(Clock)
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        None
    }

    /// What this node's beacons say about its clock.
    pub(in super::super) fn offer(&self) -> ClockOffer {
        ClockOffer::default()
    }
}

impl Driver<'_> {
    pub(super) fn run_site_clock(&mut self) {}

    /// The site's time, which may be untrusted; `None` while this node is still finding out.
    pub(super) fn site_time(&self) -> Option<SiteTime> {
        let shown_us = jiff::Timestamp::now().as_microsecond() as f64;
        Some(SiteTime {
            clock: lanradio_wire::time::ClockMap::new(self.now(), shown_us, 0.0),
            source: lanradio_wire::site::time::Source::Battery,
        })
    }

    /// Sentences about what is wrong with the site's time or its clocks, each with a remedy.
    pub(super) fn clock_warnings(&self) -> Vec<String> {
        Vec::new()
    }

    /// Sets the site's time, as staff has asked.
    pub(super) fn set_site_time(&mut self, _time: jiff::Timestamp) -> Result<(), RequestError> {
        Ok(())
    }

    pub(in super::super) fn handle_time(
        &mut self,
        _addr: std::net::SocketAddr,
        _process: lanradio_wire::NodeId,
        _message: Message,
        _arrived: Instant,
    ) {
    }
}
