//! The driver's part of the timetable: it keeps a snapshot of the rules, and runs the parts that follow them.
//!
//! No part has a leader. Each node acts on its own copy of the rules and sounds, by the site's clock.

mod alarm;
mod bells;
mod clock;
mod log;
mod requests;
mod sounds;
mod states;

use std::sync::Arc;

use super::{Driver, NodeConfig};
use crate::error::AppError;
use crate::network::session::Session;
use crate::storage::Storage;
use crate::timetable::find_zone;
use lanradio_timetable::Timetable;
use lanradio_wire::time::Instant;

/// The timetable of this node, and the state of the parts that follow it.
pub(super) struct Timekeeping {
    /// Replaced whenever the site's document has another timetable.
    table: Arc<Timetable>,
    digest: u64,
    pub(super) clock: clock::Clock,
    pub(super) sounds: sounds::Sounds,
    alarm: alarm::Alarm,
    bells: bells::Bells,
    log: log::Log,
    states: states::States,
    requests: requests::Requests,
}

impl Timekeeping {
    /// Starts with an empty timetable. A resident begins to read its files.
    pub(super) fn start(
        session: &Session,
        storage: Option<&Storage>,
        config: &NodeConfig,
    ) -> Result<Timekeeping, AppError> {
        Ok(Timekeeping {
            table: Arc::default(),
            digest: 0,
            clock: clock::Clock::start(session, config),
            sounds: sounds::Sounds::start(storage)?,
            alarm: alarm::Alarm::new(session.clock.now()),
            bells: bells::Bells::start(session, storage),
            log: log::Log::default(),
            states: states::States::default(),
            requests: requests::Requests::default(),
        })
    }

    /// The next deadline of any part.
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let deadlines = [
            self.clock.poll_timeout(),
            self.sounds.poll_timeout(),
            self.alarm.poll_timeout(),
            self.bells.poll_timeout(),
            self.states.poll_timeout(),
        ];
        deadlines.into_iter().flatten().min()
    }
}

impl Driver<'_> {
    /// Runs each part of the timetable. A host leaves that to the node that started it.
    pub(super) fn run_timetable(&mut self) {
        self.record_manual_control();
        if self.config.site.is_host() {
            return;
        }
        self.read_timetable();
        self.run_site_clock();
        self.run_sounds();
        self.run_alarm();
        self.run_bells();
        self.run_states();
        self.run_log();
        self.run_timetable_requests();
    }

    /// Renews the snapshot if the document's timetable has changed.
    fn read_timetable(&mut self) {
        let document = self.site.document();
        let digest = Timetable::digest(document);
        if std::mem::replace(&mut self.timetable.digest, digest) != digest {
            let mut table = Timetable::of(document, find_zone);
            // If this node is already sounding an alarm, it continues even though other nodes have put the alarm on hold.
            if table.alarm.is_none() && table.held_alarm.as_ref() == self.timetable.alarm.current()
            {
                table.alarm = table.held_alarm.take();
            }
            self.timetable.table = Arc::new(table);
        }
    }
}
