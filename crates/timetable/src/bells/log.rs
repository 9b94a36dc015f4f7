//! The site's log, which is merged from the records of the rooms.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use jiff::Timestamp;

use super::entries::MAX_ENTRIES;
use super::entry::{Bell, Entry, Outcome};
use super::search;
use super::view::Room;
use crate::rule::Rule;
use crate::table::Timetable;

/// One speaker's input to the site's log.
#[derive(Clone, Copy, Debug)]
pub struct RoomLog<'a> {
    /// The speaker.
    pub room: Room<'a>,
    /// Its latest entries.
    pub entries: &'a [Entry],
    /// False if it is offline, does not answer, or has yet to log the bells that it missed while it was down.
    pub is_complete: bool,
}

/// One bell of the site's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// The bell.
    pub bell: Bell,
    /// The speakers that the bell concerns, as indices into the merged logs, each with its outcome if that is known.
    pub rooms: Vec<(usize, Option<Outcome>)>,
}

/// The latest `limit` bells, newest first. With the site's `time`, they include those that were due only in rooms whose logs are incomplete.
pub fn merge(
    table: &Timetable,
    logs: &[RoomLog<'_>],
    time: Option<Timestamp>,
    limit: usize,
) -> Vec<Line> {
    let mut lines = BTreeMap::new();
    for (index, log) in logs.iter().enumerate() {
        for entry in take_due(log.entries, limit) {
            if let Some(line) = line_of(&mut lines, &entry.bell, limit) {
                line.add(index, Some(entry.outcome));
            }
        }
    }
    let missing = logs.iter().enumerate().filter(|(_, log)| !log.is_complete);
    let hidden = lines
        .values()
        .flatten()
        .filter(|line| !line.was_due())
        .count();
    // Most rooms hear the same rules, and then share one search.
    let mut searches = BTreeMap::new();
    for ((index, log), time) in missing.filter_map(|log| Some((log, time?))) {
        let hears = |rule: &Rule| log.room.hears(rule);
        let key: Vec<_> = table.rules.iter().map(hears).collect();
        let search = || search::latest(table, Timestamp::MIN, time, limit + hidden, hears);
        for bell in searches.entry(key).or_insert_with(search) {
            if let Some(line) = line_of(&mut lines, bell, limit) {
                line.add(index, None);
            }
        }
    }
    let mut lines: Vec<_> = lines
        .into_values()
        .flatten()
        .filter(Line::was_due)
        .take(limit)
        .collect();
    for line in &mut lines {
        line.rooms.sort_by_key(|room| room.0);
    }
    lines
}

/// The first entries, up to `limit` bells that were due. Silenced bells do not count, because the site's log usually hides them.
pub(super) fn take_due<'a>(
    entries: impl IntoIterator<Item = &'a Entry>,
    limit: usize,
) -> impl Iterator<Item = &'a Entry> {
    let mut due = 0;
    entries
        .into_iter()
        .take(MAX_ENTRIES)
        .take_while(move |entry| {
            let has_room = due < limit;
            due += usize::from(entry.outcome != Outcome::NotDue);
            has_room
        })
}

/// Finds or adds the line of a bell. One instant has at most `limit` lines.
fn line_of<'a>(
    lines: &'a mut BTreeMap<Reverse<Timestamp>, Vec<Line>>,
    bell: &Bell,
    limit: usize,
) -> Option<&'a mut Line> {
    let simultaneous = lines.entry(Reverse(bell.at)).or_default();
    let known = simultaneous.iter().position(|line| line.bell.is_same(bell));
    let index = known.unwrap_or(simultaneous.len());
    if known.is_none() && index < limit {
        simultaneous.push(Line {
            bell: bell.clone(),
            rooms: Vec::new(),
        });
    }
    simultaneous.get_mut(index)
}

impl Line {
    /// False if all rooms that have answered agree that the bell was not due.
    fn was_due(&self) -> bool {
        let mut known = self
            .rooms
            .iter()
            .filter_map(|(_, outcome)| *outcome)
            .peekable();
        known.peek().is_none() || known.any(|outcome| outcome != Outcome::NotDue)
    }

    fn add(&mut self, index: usize, outcome: Option<Outcome>) {
        if self.rooms.iter().all(|(other, _)| *other != index) {
            self.rooms.push((index, outcome));
        }
    }
}
