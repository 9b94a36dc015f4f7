//! One room in virtual time, with a disk that outlives its processes.

use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use super::entry::{Entry, Outcome};
use super::file::Contents;
use super::machine::Bells;
use super::record::Disk;
use super::view::{Output, Room, View};
use crate::clock::SiteTime;
use crate::rule::{Action, Rule, RuleId};
use crate::table::Timetable;
use lanradio_wire::site::SpeakerId;
use lanradio_wire::site::time::Source;
use lanradio_wire::time::{ClockMap, Instant};

pub(super) const SECOND: i64 = 1_000_000;
/// The length of every sound.
const FRAMES: u32 = 100;

pub(super) struct Rig {
    pub(super) bells: Bells,
    pub(super) now: Instant,
    pub(super) table: Arc<Timetable>,
    pub(super) source: Source,
    /// The site's time minus the local time.
    pub(super) offset_us: i64,
    pub(super) station: Option<&'static str>,
    pub(super) delay_us: i64,
    pub(super) is_muted: bool,
    pub(super) has_device: bool,
    pub(super) lacks: &'static str,
    pub(super) is_resident: bool,
    pub(super) file: Option<Vec<u8>>,
    pub(super) is_full: bool,
    pub(super) disk_time: Duration,
    pub(super) writes: usize,
    pub(super) turns: usize,
    pub(super) outputs: Vec<(Instant, Output)>,
    /// The starts of the sounds, by the local and the site's clock. A crash removes those that have not begun.
    sounds: Vec<(Instant, Timestamp, String)>,
    job: Option<(Instant, Disk)>,
}

/// A time on Monday, 1 March 2027, in UTC.
pub(super) fn at(time: &str) -> Timestamp {
    format!("2027-03-01T{time}Z").parse().unwrap()
}

/// A timetable of rules such as `08:00 > bell`.
pub(super) fn table(rules: &[&str]) -> Timetable {
    let rules = rules.iter().zip(1..).map(|(text, id)| {
        let (when, sound) = text.split_once(" > ").unwrap_or((text, "bell"));
        Rule {
            id: RuleId(id),
            ..Rule::new(when.parse().unwrap(), Action::Announce(sound.into()))
        }
    });
    Timetable {
        zone: Some(TimeZone::UTC),
        rules: rules.collect(),
        ..Timetable::default()
    }
}

impl Rig {
    /// A resident room that starts at 07:00.
    pub(super) fn new(rules: &[&str]) -> Rig {
        let now = Instant::from_micros(10 * 24 * 3_600 * SECOND as u64);
        Rig {
            bells: Bells::new(true, now),
            now,
            table: Arc::new(table(rules)),
            source: Source::Ntp,
            offset_us: at("07:00:00").as_microsecond() - now.as_micros() as i64,
            station: Some(""),
            delay_us: 0,
            is_muted: false,
            has_device: true,
            lacks: "",
            is_resident: true,
            file: None,
            is_full: false,
            disk_time: Duration::from_millis(20),
            writes: 0,
            turns: 0,
            outputs: Vec::new(),
            sounds: Vec::new(),
            job: None,
        }
    }

    pub(super) fn run_to(&mut self, time: &str) {
        self.run_until(at(time));
    }

    pub(super) fn run_until(&mut self, time: Timestamp) {
        let end = self.time().local(time);
        loop {
            self.turn();
            let job = self.job.as_ref().map(|(at, _)| *at);
            match self.bells.poll_timeout().into_iter().chain(job).min() {
                Some(next) if next <= end => {
                    assert!(next > self.now, "the machine spins");
                    self.now = next;
                }
                _ => {
                    self.now = end;
                    return;
                }
            }
        }
    }

    /// Advances the time without running the state machine.
    pub(super) fn stall_to(&mut self, time: &str) {
        self.now = self.time().local(at(time));
    }

    pub(super) fn set_clock(&mut self, time: Timestamp) {
        self.offset_us = time.as_microsecond() - self.now.as_micros() as i64;
    }

    /// Kills the process, and starts another one at `time`.
    pub(super) fn crash_until(&mut self, time: Timestamp) {
        self.sounds.retain(|(start, ..)| *start <= self.now);
        self.now = self.time().local(time);
        self.job = None;
        self.bells = Bells::new(self.is_resident, self.now);
    }

    pub(super) fn exit(&mut self) {
        self.bells.handle_exit();
        for _ in 0..2 {
            self.take_outputs();
            self.finish_job();
        }
    }

    pub(super) fn edit(&mut self, change: impl FnOnce(&mut Timetable)) {
        let mut table = Timetable::clone(&self.table);
        change(&mut table);
        self.table = Arc::new(table);
    }

    /// What was heard, as `08:00:00.000 bell`.
    pub(super) fn heard(&self) -> Vec<String> {
        let text = |(_, time, sound): &(_, Timestamp, _)| {
            format!("{} {sound}", time.strftime("%H:%M:%S%.3f"))
        };
        self.sounds.iter().map(text).collect()
    }

    /// The outcomes in the log, oldest first.
    pub(super) fn log(&self) -> Vec<Outcome> {
        let entries = self.bells.log(usize::MAX);
        entries
            .iter()
            .rev()
            .map(|entry: &Entry| entry.outcome)
            .collect()
    }

    pub(super) fn rung_early(&self) -> Option<super::RungEarly> {
        self.bells.rung_early(self.time(), self.now)
    }

    fn time(&self) -> SiteTime {
        SiteTime {
            clock: ClockMap::with_zero_at(-self.offset_us),
            source: self.source,
        }
    }

    fn turn(&mut self) {
        if self.job.as_ref().is_some_and(|(at, _)| *at <= self.now) {
            self.finish_job();
        }
        let view = View {
            table: &self.table,
            time: Some(self.time()),
            room: Room {
                name: "Hall",
                id: SpeakerId(1),
                station: self.station,
            },
            delay_us: self.delay_us,
            lead: Duration::from_millis(300),
            is_muted: self.is_muted,
            has_device: self.has_device,
            frames: &|name| (name != self.lacks).then_some(FRAMES),
        };
        self.bells.handle_timeout(&view, self.now);
        self.turns += 1;
        self.take_outputs();
    }

    fn take_outputs(&mut self) {
        while let Some(output) = self.bells.poll_output(self.now) {
            match &output {
                Output::Disk(job) => {
                    let running = self.job.replace((self.now + self.disk_time, job.clone()));
                    assert_eq!(running, None);
                }
                Output::Ring { bell, clock, .. } => {
                    let start = clock.local(0);
                    self.sounds
                        .push((start, self.time().at(start), bell.sound.clone()));
                }
                _ => {}
            }
            self.outputs.push((self.now, output));
        }
    }

    fn finish_job(&mut self) {
        match self.job.take().map(|(_, job)| job) {
            None => return,
            Some(Disk::Read) => {
                let contents = self.file.as_deref().map(Contents::parse);
                return self.bells.handle_read(&contents.unwrap_or_default());
            }
            Some(_) if self.is_full => {}
            Some(Disk::Append(bytes)) => self.file.as_mut().unwrap().extend(bytes),
            Some(Disk::Replace(bytes)) => self.file = Some(bytes),
        }
        self.writes += 1;
        self.bells.handle_written(!self.is_full, self.now);
    }
}
