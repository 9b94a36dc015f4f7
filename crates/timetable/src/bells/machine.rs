//! The state machine of one room, which follows the timetable through time and hands each bell to the ringer.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;

use super::early::{self, RungEarly};
use super::entries::Change;
use super::entry::{Entry, Outcome, Reason};
use super::file::Contents;
use super::log::take_due;
use super::ringer::{MAX_OFFSET, PREPARE, Ringer};
use super::search;
use super::view::{MAX_LATE, Output, Room, View, is_bell, micros, shifted};
use crate::clock::SiteTime;
use crate::rule::Rule;
use crate::table::Timetable;
use lanradio_wire::site::SpeakerId;
use lanradio_wire::time::Instant;

/// The most bells that are logged for one outage.
pub const MAX_BACKLOG: usize = 100;
/// How far ahead each search for the next bell looks.
const SEARCH_HORIZON: Duration = Duration::from_hours(6);
/// A clock that goes back by more than this has been set.
const SET_BACK_THRESHOLD: Duration = Duration::from_secs(1);

/// The bells of one room.
///
/// Call [`Bells::handle_timeout`] at [`Bells::poll_timeout`], after any change of the [`View`] and after each disk job, and then
/// [`Bells::poll_output`] until it returns `None`. While no bell is near, a call takes constant time and does not allocate.
#[derive(Debug)]
pub struct Bells {
    ringer: Ringer,
    table: Arc<Timetable>,
    has_bells: bool,
    /// `None` until there are both bells and a trusted time.
    position: Option<Position>,
    /// All bells up to this time have been dealt with; `None` if the time was not trusted at the last call.
    time: Option<Timestamp>,
    downtime: Downtime,
    deadline: Option<Instant>,
    /// The room had a trusted time before it had any bells.
    had_time_first: bool,
}

/// How far the room has followed the timetable.
#[derive(Debug)]
struct Position {
    room: (String, SpeakerId, Option<String>),
    /// When the room's name or station last changed, if it has.
    moved: Option<Instant>,
    table: Arc<Timetable>,
    /// The site's time at the last call.
    time: Timestamp,
    /// The ringer has been given all bells up to this time.
    taken: Timestamp,
    /// No further bell is due before this time.
    next: Timestamp,
}

/// Progress in logging the bells that were due while the room was down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Downtime {
    /// Waiting for the test write with this version. A disk that fails now has probably failed before, so its record proves nothing.
    Probing(Option<u64>),
    /// The downtime has been logged, starting at this time if one is known.
    Logged(Option<Timestamp>),
}

impl Bells {
    /// Creates the state of a process that started at `now`.
    pub fn new(is_resident: bool, now: Instant) -> Bells {
        Bells {
            ringer: Ringer::new(is_resident, now),
            table: Arc::default(),
            has_bells: false,
            position: None,
            time: None,
            downtime: Downtime::Probing(None),
            deadline: None,
            had_time_first: false,
        }
    }

    /// Performs the work that is due at `now`.
    pub fn handle_timeout(&mut self, view: &View<'_>, now: Instant) {
        let time = view.time.filter(SiteTime::is_trusted);
        if !Arc::ptr_eq(view.table, &self.table) {
            self.table = Arc::clone(view.table);
            self.has_bells = self.table.rules.iter().any(is_bell);
        }
        self.deadline = None;
        if self.has_bells {
            self.ringer.record.open();
        }
        if let Some(time) = time.filter(|_| self.has_bells || self.position.is_some()) {
            self.follow(view, time, now);
            self.log_downtime(view, time, now);
        } else if time.is_some() {
            self.had_time_first = true;
        }
        self.ringer.handle_timeout(view, time, now);
        let before_waiting = self.ringer.first().map(|at| shifted(at, -1));
        self.time = time.map(|time| time.at(now).min(before_waiting.unwrap_or(Timestamp::MAX)));
    }

    /// Handles the result of a `Disk::Read`.
    pub fn handle_read(&mut self, contents: &Contents) {
        self.ringer.record.handle_read(contents);
    }

    /// Handles the result of a `Disk::Append` or `Disk::Replace`.
    pub fn handle_written(&mut self, is_stored: bool, now: Instant) {
        self.ringer.record.handle_written(is_stored, now);
    }

    /// Withdraws the claims on bells that have not begun, so that the next process can ring them, and asks for the last write.
    pub fn handle_exit(&mut self) {
        self.ringer.retain(Timestamp::MIN, &[]);
        self.ringer.record.hurry();
    }

    /// The next action for the node to perform.
    pub fn poll_output(&mut self, now: Instant) -> Option<Output> {
        let disk = self.ringer.record.poll_disk(self.time, now);
        disk.map(Output::Disk)
            .or_else(|| self.ringer.outputs.pop_front())
    }

    /// When [`Bells::handle_timeout`] is due; `None` without bells.
    pub fn poll_timeout(&self) -> Option<Instant> {
        let write = self.time.and(self.ringer.record.poll_timeout());
        let deadlines = [self.deadline, self.ringer.poll_timeout(), write];
        deadlines.into_iter().flatten().min()
    }

    /// Requests the record file even if the timetable has no bells. Returns whether [`Bells::log`] is complete.
    pub fn open_log(&mut self) -> bool {
        let record = &mut self.ringer.record;
        record.open();
        !record.has_disk() || record.past().is_some()
    }

    /// True until the room has logged the bells that were due while it was down. That needs a trusted time and a write to the disk.
    pub fn is_catching_up(&self) -> bool {
        matches!(self.downtime, Downtime::Probing(_))
    }

    /// The latest bells that have a result, newest first. Silenced bells do not count against `limit`.
    pub fn log(&self, limit: usize) -> Vec<Entry> {
        let is_pending =
            |entry: &Entry| entry.outcome == Outcome::Claimed && self.ringer.has(&entry.bell);
        let entries = self.ringer.record.entries().iter().rev();
        let mut entries: Vec<_> = entries.filter(|entry| !is_pending(entry)).collect();
        entries.sort_by_key(|entry| std::cmp::Reverse(entry.bell.at));
        take_due(entries, limit).cloned().collect()
    }

    /// The next bell that will not ring at its time, because it has rung while the site's time was ahead.
    pub fn rung_early(&self, time: SiteTime, now: Instant) -> Option<RungEarly> {
        let entries = self.ringer.record.entries();
        early::next(entries, &self.table, time, self.ringer.started, now)
    }

    /// Passes the upcoming bells to the ringer, and logs those that were skipped.
    fn follow(&mut self, view: &View<'_>, site: SiteTime, now: Instant) {
        let time = site.at(now);
        let ahead_us = micros(PREPARE + view.lead) - view.delay_us.min(0);
        let oldest = shifted(time, -micros(MAX_LATE));
        let horizon = shifted(time, ahead_us);
        let known = self.position.take();
        let is_first = known.is_none();
        let mut position = known.unwrap_or_else(|| Position {
            room: owned(view.room),
            moved: None,
            table: Arc::clone(view.table),
            time,
            taken: site.at(self.ringer.started),
            next: Timestamp::MIN,
        });
        let reason = match self.time {
            None => Reason::NoTime,
            Some(_) if is_first && self.had_time_first => Reason::NoRule,
            Some(_) => Reason::Late,
        };
        let is_set_back = time < shifted(position.time, -micros(SET_BACK_THRESHOLD));
        let has_moved = view.room != position.room();
        if has_moved {
            position.room = owned(view.room);
            position.moved = self.time.map(|_| now);
        }
        if is_set_back {
            self.ringer.record.change(Change::Rewind(time));
        }
        if is_set_back || is_first {
            self.ringer.forget_trials(site, position.time, now);
        }
        if position.taken < oldest && position.next <= oldest {
            let after = position.taken.max(shifted(position.next, -1));
            self.log_missed(view, after, oldest, reason, |_| true);
        }
        let before = std::mem::replace(&mut position.table, Arc::clone(view.table));
        let is_edited = !Arc::ptr_eq(&before, view.table);
        if is_edited {
            self.log_new_rules(view, &before, &position, site, oldest);
            if self.time.is_some() && has_day_changed(&before, view.table, time) {
                // After a stall, a bell that was due anyway may not have been taken yet.
                let handled = time.min(shifted(position.next, -1));
                for found in search::ahead(view, oldest, handled.max(oldest), time) {
                    self.ringer.skip(found.bell);
                }
            }
        }
        position.time = time;
        if is_first || is_set_back || has_moved || is_edited {
            let first = self.ringer.first().map(|at| shifted(at, -1));
            let after = first.map_or(oldest, |first| first.min(oldest));
            // After a jump ahead, the waiting bells are too late whatever the timetable says.
            let after = after.max(shifted(oldest, -micros(MAX_OFFSET)));
            let found = search::ahead(view, after, horizon.max(after), time);
            self.ringer.retain(after, &found);
            self.enqueue(view, &mut position, found, horizon, site, reason);
            if self.has_bells {
                self.ringer.record.touch();
            }
        } else if position.next <= horizon {
            let found = search::ahead(view, position.taken.max(oldest), horizon, time);
            self.enqueue(view, &mut position, found, horizon, site, reason);
        }
        self.deadline = self
            .has_bells
            .then(|| site.local(shifted(position.next, -ahead_us)));
        self.position = Some(position);
    }

    /// Gives the ringer the bells that were found up to `horizon`, and looks for the next one.
    fn enqueue(
        &mut self,
        view: &View<'_>,
        position: &mut Position,
        found: Vec<search::Found>,
        horizon: Timestamp,
        site: SiteTime,
        reason: Reason,
    ) {
        let oldest = shifted(position.time, -micros(MAX_LATE));
        let oldest = oldest.max(position.moved.map_or(oldest, |moved| site.at(moved)));
        let started = site.at(self.ringer.started);
        for candidate in found {
            if candidate.bell.at > oldest && !candidate.predates_rule {
                let obstacle = if candidate.bell.at < started {
                    Reason::NotRunning
                } else {
                    reason
                };
                self.ringer.add(candidate, obstacle);
            }
        }
        let room = view.room;
        let until = shifted(horizon, micros(SEARCH_HORIZON));
        let mut later = view
            .table
            .between(horizon, until, move |rule| room.hears(rule));
        position.taken = horizon;
        position.next = later.next().map_or(until, |next| next.at);
    }

    /// Logs the bells of the rules that have reached this room after their time.
    fn log_new_rules(
        &mut self,
        view: &View<'_>,
        before: &Timetable,
        position: &Position,
        site: SiteTime,
        oldest: Timestamp,
    ) {
        let known: BTreeSet<_> = before
            .rules
            .iter()
            .map(|rule| (rule.id, rule.since))
            .collect();
        let is_new = |rule: &Rule| {
            rule.since.is_some_and(|since| since < oldest)
                && !known.contains(&(rule.id, rule.since))
        };
        if !view.table.rules.iter().any(is_new) {
            return;
        }
        let since = site.at(position.moved.unwrap_or(self.ringer.started));
        if let (Downtime::Logged(Some(from)), None) = (self.downtime, position.moved) {
            self.log_missed(view, from, since.min(oldest), Reason::NotRunning, is_new);
        }
        self.log_missed(view, since, oldest, Reason::NoRule, is_new);
    }

    /// Logs the bells between the last write of the previous process and the start of this one.
    fn log_downtime(&mut self, view: &View<'_>, site: SiteTime, now: Instant) {
        let (Downtime::Probing(probe), Some(position)) = (self.downtime, &self.position) else {
            return;
        };
        let time = position.time;
        let record = &mut self.ringer.record;
        let probe = probe.unwrap_or_else(|| record.touch());
        self.downtime = Downtime::Probing(Some(probe));
        let Some(is_writable) = record.is_stored(probe) else {
            return;
        };
        let from = record.past().and_then(|past| past.until);
        if from.is_some_and(|from| from > time) {
            record.change(Change::Rewind(time));
        }
        let from = from.filter(|_| is_writable);
        self.downtime = Downtime::Logged(from);
        self.ringer.forget_trials(site, from.unwrap_or(time), now);
        if let Some(from) = from {
            let until = site.at(self.ringer.started);
            self.log_missed(view, from, until, Reason::NotRunning, |_| true);
        }
    }

    fn log_missed(
        &mut self,
        view: &View<'_>,
        after: Timestamp,
        until: Timestamp,
        reason: Reason,
        keep: impl Fn(&Rule) -> bool,
    ) {
        let forgotten = self.ringer.record.entries().forgotten_before();
        let after = after.max(forgotten.filter(|at| *at <= until).unwrap_or(after));
        let keep = |rule: &Rule| keep(rule) && view.room.hears(rule);
        for bell in search::latest(view.table, after, until, MAX_BACKLOG, keep) {
            if !self.ringer.has(&bell) {
                self.ringer.miss(bell, reason);
            }
        }
    }
}

impl Position {
    fn room(&self) -> Room<'_> {
        let (name, id, station) = &self.room;
        Room {
            name,
            id: *id,
            station: station.as_deref(),
        }
    }
}

/// Whether the two timetables differ in the day type or the silence of the date at `time`.
fn has_day_changed(before: &Timetable, after: &Timetable, time: Timestamp) -> bool {
    after.zone.as_ref().is_some_and(|zone| {
        let date = zone.to_datetime(time).date();
        let day = |table: &Timetable| (table.calendar.day(date).0, table.calendar.is_silent(date));
        day(before) != day(after)
    })
}

fn owned(room: Room<'_>) -> (String, SpeakerId, Option<String>) {
    (room.name.into(), room.id, room.station.map(Into::into))
}
