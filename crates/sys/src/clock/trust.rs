//! Tracking of the system clock's source, which determines how far it can be trusted.
//!
//! The source changes while a node runs: after a power cut, a computer starts before its time server answers. Asking a time daemon may
//! block, so only files are read on the caller's thread.

use std::time::Duration;

use crossbeam_channel::{Receiver, TryRecvError, bounded};

use super::Clock;
use crate::{system, thread};
use lanradio_wire::site::time::Source;
use lanradio_wire::time::Instant;

/// How often the files are checked.
const CHECK_EVERY: Duration = Duration::from_secs(5);
/// The interval between queries of a time daemon doubles up to this limit while the clock is unsynchronised.
const MAX_INTERVAL_UNSYNCHRONISED: Duration = Duration::from_secs(300);
/// The limit of that interval once the clock is synchronised.
const MAX_INTERVAL_SYNCHRONISED: Duration = Duration::from_secs(3_600);
/// A hardware clock whose driver is a kernel module appears within this time after the start.
const DRIVERS_LOAD_WITHIN: Duration = Duration::from_secs(60);
/// Once the drivers have loaded, a hardware clock becomes valid only if it is set. Reading one is slow on an I2C bus, so it is then checked
/// rarely.
const CHECK_BATTERY_EVERY: Duration = Duration::from_secs(60);

/// Watches the system clock's source. It needs no timer: call [`Trust::poll`] whenever the answer matters.
#[derive(Debug)]
pub struct Trust {
    started: Instant,
    check_at: Instant,
    check_battery_at: Instant,
    /// The clock has a battery, or was synchronised since this process started.
    keeps_time: bool,
    /// The time daemon's marker file shows that the clock is synchronised.
    is_marked: bool,
    daemon: Daemon,
}

/// Queries of a time daemon that keeps no marker file, and its latest answer.
#[derive(Debug)]
struct Daemon {
    is_synchronised: bool,
    ask_at: Instant,
    interval: Duration,
    answer: Option<Receiver<bool>>,
}

impl Trust {
    /// Starts watching. The first poll checks the source.
    pub fn new(now: Instant) -> Trust {
        Trust {
            started: now,
            check_at: now,
            check_battery_at: now,
            keeps_time: false,
            is_marked: false,
            daemon: Daemon {
                is_synchronised: false,
                ask_at: now,
                interval: CHECK_EVERY,
                answer: None,
            },
        }
    }

    /// Determines the source of the system clock. This may block for seconds.
    pub fn find(clock: Clock) -> Source {
        let is_synchronised = system::time::is_marked_synchronised(clock.wall_seconds())
            || system::time::ask_daemon();
        let has_battery = system::time::has_battery(clock.wall_seconds());
        source(clock, is_synchronised, has_battery)
    }

    /// Runs the checks that are due, and returns the last known source of the system clock.
    pub fn poll(&mut self, clock: Clock, now: Instant) -> Source {
        if now >= self.check_at {
            self.check_at = now + CHECK_EVERY;
            self.is_marked = system::time::is_marked_synchronised(clock.wall_seconds());
            if !self.keeps_time && now >= self.check_battery_at {
                self.keeps_time = system::time::has_battery(clock.wall_seconds());
                if now.since(self.started) > DRIVERS_LOAD_WITHIN {
                    self.check_battery_at = now + CHECK_BATTERY_EVERY;
                }
            }
            if !self.is_marked {
                self.daemon.ask_if_due(now);
            }
        }
        self.daemon.take_answer();
        let is_synchronised = self.is_marked || self.daemon.is_synchronised;
        self.keeps_time |= is_synchronised;
        source(clock, is_synchronised, self.keeps_time)
    }
}

impl Daemon {
    fn ask_if_due(&mut self, now: Instant) {
        if now < self.ask_at || self.answer.is_some() {
            return;
        }
        let limit = if self.is_synchronised {
            MAX_INTERVAL_SYNCHRONISED
        } else {
            MAX_INTERVAL_UNSYNCHRONISED
        };
        self.ask_at = now + self.interval.min(limit);
        self.interval = (2 * self.interval).min(limit);
        let (sender, answer) = bounded(1);
        let asked = thread::spawn("time daemon", move || {
            _ = sender.send(system::time::ask_daemon());
        });
        self.answer = asked.is_ok().then_some(answer);
    }

    fn take_answer(&mut self) {
        match self.answer.as_ref().map(Receiver::try_recv) {
            None | Some(Err(TryRecvError::Empty)) => {}
            Some(answer) => {
                self.is_synchronised = answer == Ok(true);
                self.answer = None;
            }
        }
    }
}

fn source(clock: Clock, is_synchronised: bool, keeps_time: bool) -> Source {
    match (is_synchronised, keeps_time) {
        _ if !clock.is_set() => Source::Untrusted,
        (true, _) => Source::Ntp,
        (false, true) => Source::Battery,
        (false, false) => Source::Untrusted,
    }
}
