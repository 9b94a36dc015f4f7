//! How far the system clock can be trusted.
//!
//! The answer changes while a node runs: after a power cut, a box starts before its time server answers. Asking a time daemon may block, so
//! only files are read on the caller's thread.

use std::time::Duration;

use crossbeam_channel::{Receiver, TryRecvError, bounded};

use super::Clock;
use crate::{system, thread};
use lanradio_wire::site::time::Source;
use lanradio_wire::time::Instant;

/// How often the files are checked.
const CHECK_EVERY: Duration = Duration::from_secs(5);
/// A time daemon is asked at intervals that double up to these limits, until it is synchronised and afterwards.
const ASK_EVERY: (Duration, Duration) = (Duration::from_secs(300), Duration::from_secs(3_600));
/// A hardware clock whose driver is a module appears this long after the start at the latest.
const DRIVERS_LOAD_WITHIN: Duration = Duration::from_secs(60);
/// After that, a hardware clock becomes valid only if somebody sets it. Reading one is slow on an I2C bus, so that is checked rarely.
const CHECK_BATTERY_EVERY: Duration = Duration::from_secs(60);

/// Watches the system clock's source. It needs no timer: call [`Trust::poll`] whenever the answer matters.
#[derive(Debug)]
pub struct Trust {
    started: Instant,
    check_at: Instant,
    check_battery_at: Instant,
    /// The clock has a battery, or was synchronised since this process started.
    runs_on: bool,
    is_marked: bool,
    daemon: Daemon,
}

/// What a time daemon without a marker file has said.
#[derive(Debug)]
struct Daemon {
    is_synchronised: bool,
    ask_at: Instant,
    interval: Duration,
    answer: Option<Receiver<bool>>,
}

impl Trust {
    /// Begins to watch.
    pub fn new(now: Instant) -> Trust {
        Trust {
            started: now,
            check_at: now,
            check_battery_at: now,
            runs_on: false,
            is_marked: false,
            daemon: Daemon {
                is_synchronised: false,
                ask_at: now,
                interval: CHECK_EVERY,
                answer: None,
            },
        }
    }

    /// The source of the system clock. This may block for seconds.
    pub fn find(clock: Clock) -> Source {
        let is_synchronised = system::time::is_marked_synchronised(clock.wall_seconds())
            || system::time::ask_daemon();
        let has_battery = system::time::has_battery(clock.wall_seconds());
        source(clock, is_synchronised, has_battery)
    }

    /// The source of the system clock, as last found.
    pub fn poll(&mut self, clock: Clock, now: Instant) -> Source {
        if now >= self.check_at {
            self.check_at = now + CHECK_EVERY;
            self.is_marked = system::time::is_marked_synchronised(clock.wall_seconds());
            if !self.runs_on && now >= self.check_battery_at {
                self.runs_on = system::time::has_battery(clock.wall_seconds());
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
        self.runs_on |= is_synchronised;
        source(clock, is_synchronised, self.runs_on)
    }
}

impl Daemon {
    fn ask_if_due(&mut self, now: Instant) {
        if now < self.ask_at || self.answer.is_some() {
            return;
        }
        let limit = match self.is_synchronised {
            false => ASK_EVERY.0,
            true => ASK_EVERY.1,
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
            Some(answer) => (self.is_synchronised, self.answer) = (answer == Ok(true), None),
        }
    }
}

fn source(clock: Clock, is_synchronised: bool, runs_on: bool) -> Source {
    match (is_synchronised, runs_on) {
        _ if !clock.is_set() => Source::Untrusted,
        (true, _) => Source::Ntp,
        (false, true) => Source::Battery,
        (false, false) => Source::Untrusted,
    }
}
