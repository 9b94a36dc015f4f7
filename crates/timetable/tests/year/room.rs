//! One computer: its hardware, and the process that runs on it.

use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use jiff::tz::{self, TimeZone};
use jiff::{SignedDuration, Timestamp};

use crate::oracle::{Knowledge, SECOND, SOUNDS};
use lanradio_core::site::Document;
use lanradio_timetable::Timetable;
use lanradio_timetable::bells::{self, Bell, Bells, Disk, View};
use lanradio_timetable::clock::{Demand, SiteClock};
use lanradio_wire::NodeId;
use lanradio_wire::site::SpeakerId;
use lanradio_wire::site::time::{ClockOffer, Source};
use lanradio_wire::time::{ClockMap, Instant};

pub(crate) const ROOMS: usize = 20;
pub(crate) const ZONE: &str = "Europe/Berlin";

/// A deliberate bug, which the judge has to notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flaw {
    DiskDropsAppends,
    /// A room rings only while it reaches the first one.
    NeedsController,
    NoDaylightSaving,
    IgnoresSpecialDays,
    KeepsTimeToItself,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Health {
    WorksSince(i64),
    Fails,
    Hangs,
}

pub(crate) struct Room {
    pub(crate) name: String,
    pub(crate) is_resident: bool,
    pub(crate) is_off: bool,
    pub(crate) delay_us: i64,
    /// The best source that its system clock can have.
    pub(crate) hardware: Source,
    /// The system clock's current source. `error_us` is how far it is ahead of the true time.
    pub(crate) source: Source,
    pub(crate) error_us: i64,
    pub(crate) partition: u64,
    pub(crate) disk: Health,
    pub(crate) file: Option<Vec<u8>>,
    pub(crate) stored: Rc<Document>,
    pub(crate) process: Option<Box<Process>>,
}

pub(crate) struct Process {
    pub(crate) id: NodeId,
    pub(crate) started_us: i64,
    /// Maps the true time to its local clock.
    quartz: ClockMap,
    pub(crate) clock: SiteClock,
    pub(crate) offer: ClockOffer,
    /// The other processes, each with its room, its clock offer and its start time.
    pub(crate) peers: BTreeMap<NodeId, (usize, ClockOffer, i64)>,
    pub(crate) is_settled: bool,
    pub(crate) bells: Bells,
    pub(crate) job: Option<Disk>,
    /// The sounds that were handed to the mixer and have not begun yet.
    pub(crate) clips: BTreeMap<u64, Bell>,
    pub(crate) document: Rc<Document>,
    pub(crate) table: Arc<Timetable>,
    /// The cached demand, and the range of site time in which it is valid.
    demand: Option<(Demand, Range<Timestamp>)>,
    /// The history of the plans that the process has known, each with the true time at which it learnt them.
    pub(crate) known: Vec<(i64, Knowledge)>,
    /// The true time since which the process's time has been trusted and right to within a second.
    pub(crate) right_since_us: Option<i64>,
    /// The last true time at which the process trusted a wrong time.
    pub(crate) misled_us: i64,
}

impl Room {
    /// Three rooms have a time server and two a battery. The others boot in 1970. Three are not resident, and one is off.
    pub(crate) fn new(number: usize) -> Room {
        let (hardware, error_us) = match number {
            0 | 7 | 19 => (Source::Ntp, number as i64 * 300),
            3 | 11 => (Source::Battery, (number as i64 - 7) * 70_000),
            _ => (Source::Untrusted, 0),
        };
        Room {
            name: format!("Room {number}"),
            is_resident: number < ROOMS - 3,
            is_off: number == 5,
            delay_us: [0, 0, 0, 200_000, -150_000][number % 5],
            hardware,
            source: hardware,
            error_us,
            partition: 0,
            disk: Health::WorksSince(0),
            file: None,
            stored: Rc::default(),
            process: None,
        }
    }

    /// Runs the state machines of its process, in the driver's order.
    pub(crate) fn turn(&mut self, now_us: i64) {
        let process = self.process.as_mut().unwrap();
        let now = process.local(now_us);
        process
            .clock
            .handle_system_clock(self.source, (now_us + self.error_us) as u64, now);
        let demand = process.demand(now);
        process.clock.set_demand(demand, now);
        process.clock.handle_timeout(now);
        let view = View {
            table: &process.table,
            time: process.clock.time(),
            room: bells::Room {
                name: &self.name,
                id: SpeakerId(1),
                station: (!self.is_off).then_some(""),
            },
            delay_us: self.delay_us,
            lead: Duration::from_millis(150),
            is_muted: false,
            has_device: true,
            frames: &|name| Some(SOUNDS.iter().find(|(own, _)| *own == name)?.1),
        };
        process.bells.handle_timeout(&view, now);
        match process.error_us(now_us).map(|us| us.abs() < SECOND) {
            Some(true) => drop(process.right_since_us.get_or_insert(now_us)),
            Some(false) => {
                process.right_since_us = None;
                process.misled_us = now_us;
            }
            None => process.right_since_us = None,
        }
    }

    /// Whether a record that the room has just written has reached its disk.
    pub(crate) fn keeps_records(&self, now_us: i64) -> bool {
        self.is_resident && matches!(self.disk, Health::WorksSince(us) if us < now_us - 3 * SECOND)
    }
}

impl Process {
    pub(crate) fn new(id: NodeId, is_resident: bool, skew_ppm: f64, now_us: i64) -> Process {
        let started = Instant::from_micros(20 * SECOND as u64);
        Process {
            id,
            started_us: now_us,
            quartz: ClockMap::new(
                Instant::from_micros(now_us as u64),
                started.as_micros() as f64,
                skew_ppm,
            ),
            clock: SiteClock::new(id, is_resident, started),
            offer: ClockOffer::default(),
            peers: BTreeMap::new(),
            is_settled: false,
            bells: Bells::new(is_resident, started),
            job: None,
            clips: BTreeMap::new(),
            document: Rc::default(),
            table: Arc::default(),
            demand: None,
            known: vec![(0, Knowledge::default())],
            right_since_us: None,
            misled_us: 0,
        }
    }

    pub(crate) fn local(&self, true_us: i64) -> Instant {
        Instant::from_micros(self.quartz.shown_us(Instant::from_micros(true_us as u64)) as u64)
    }

    pub(crate) fn true_us(&self, local: Instant) -> i64 {
        self.quartz.local(local.as_micros()).as_micros() as i64
    }

    /// The site's time, if that is trusted.
    pub(crate) fn time(&self, true_us: i64) -> Option<Timestamp> {
        Some(
            self.clock
                .time()
                .filter(|time| time.is_trusted())?
                .at(self.local(true_us)),
        )
    }

    /// How far the site's time is ahead of the true time, if it is trusted.
    pub(crate) fn error_us(&self, true_us: i64) -> Option<i64> {
        Some(self.time(true_us)?.as_microsecond() - true_us)
    }

    /// Rebuilds the timetable after the document has changed.
    pub(crate) fn read_timetable(&mut self, flaw: Option<Flaw>, now_us: i64) {
        let mut table = Timetable::of(&self.document, |name| TimeZone::get(name).ok());
        self.known.push((now_us, Knowledge::of(&table)));
        match flaw {
            Some(Flaw::NoDaylightSaving) => table.zone = Some(TimeZone::fixed(tz::offset(2))),
            Some(Flaw::IgnoresSpecialDays) => table.calendar.special.clear(),
            _ => {}
        }
        self.table = Arc::new(table);
        self.demand = None;
    }

    /// Every version of the plans that the process knew during `time`.
    pub(crate) fn known_during(&self, time: Range<i64>) -> impl Iterator<Item = &Knowledge> {
        let [first, last] =
            [time.start, time.end].map(|at| self.known.partition_point(|(from, _)| *from <= at));
        self.known[first - 1..last].iter().map(|(_, known)| known)
    }

    fn demand(&mut self, now: Instant) -> Demand {
        let time = self
            .clock
            .time()
            .map_or(Timestamp::UNIX_EPOCH, |time| time.at(now));
        let after = time - SignedDuration::from_secs(1);
        self.demand.take_if(|(_, valid)| !valid.contains(&after));
        let (demand, _) = self.demand.get_or_insert_with(|| {
            let until = after + SignedDuration::from_hours(48);
            let next_bell = self
                .table
                .between(after, until, |_| true)
                .next()
                .map(|next| next.at);
            if self.table.rules.is_empty() {
                (Demand::Idle, after..until)
            } else {
                (
                    Demand::Rules { next_bell },
                    after..next_bell.unwrap_or(until),
                )
            }
        });
        *demand
    }
}
