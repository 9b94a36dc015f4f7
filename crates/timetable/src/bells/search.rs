//! Searches of the timetable for bells, with bounded work.

use std::collections::VecDeque;
use std::time::Duration;

use jiff::Timestamp;

use super::entry::Bell;
use super::view::{View, micros, shifted};
use crate::occurrences::Occurrence;
use crate::rule::Rule;
use crate::table::Timetable;
use lanradio_wire::ids::FRAME_MICROS;

/// The steps in which a search goes back. The last one is its limit.
const LOOK_BACK_MINUTES: [i64; 6] = [1, 8, 64, 512, 2 * 24 * 60, 7 * 24 * 60];
/// The occurrences that are looked at in one step.
const MAX_OCCURRENCES: usize = 20_000;
/// The different sounds at one instant that are looked at.
const MAX_TOGETHER: usize = 64;
/// The clocks of the node that stamped a rule and of this one may differ by this much.
const CLOCK_ERROR: Duration = Duration::from_secs(2);

/// A bell that a room may have to ring.
#[derive(Debug)]
pub(super) struct Found {
    pub(super) bell: Bell,
    /// The length of the sounds that come before it at the same instant.
    pub(super) offset_us: i64,
    /// Its rule is younger than it is.
    pub(super) predates_rule: bool,
}

/// A room's bells with `after < at <= until`, in order.
pub(super) fn ahead(
    view: &View<'_>,
    (after, until): (Timestamp, Timestamp),
    time: Timestamp,
) -> Vec<Found> {
    let room = view.room;
    let occurrences = view
        .table
        .between(after, until, move |rule| room.hears(rule));
    let (mut found, mut first, mut next_offset_us) = (Vec::<Found>::new(), 0, 0);
    for occurrence in occurrences.take(MAX_OCCURRENCES) {
        let Some(bell) = Bell::of(&occurrence) else {
            continue;
        };
        if found.last().is_some_and(|last| last.bell.at != bell.at) {
            (first, next_offset_us) = (found.len(), 0);
        }
        let (together, predates_rule) = (&mut found[first..], predates_rule(&occurrence, time));
        if let Some(same) = together.iter_mut().find(|one| one.bell.has_sound_of(&bell)) {
            same.predates_rule &= predates_rule;
        } else if together.len() < MAX_TOGETHER {
            // A room that lacks a sound leaves its time free, and so stays in step.
            let listed = view.table.sound(&bell.sound).map(|sound| sound.frames);
            let frames = (view.frames)(&bell.sound).or(listed).unwrap_or(0);
            found.push(Found {
                bell,
                offset_us: next_offset_us,
                predates_rule,
            });
            next_offset_us += i64::from(frames) * FRAME_MICROS as i64;
        }
    }
    found
}

/// The latest `limit` bells with `after < at <= until` of the rules that `keep` accepts, in order. It goes back at most a week.
pub(super) fn latest(
    table: &Timetable,
    (after, until): (Timestamp, Timestamp),
    limit: usize,
    keep: impl Fn(&Rule) -> bool,
) -> Vec<Bell> {
    let (mut bells, mut end) = (VecDeque::new(), until);
    for minutes in LOOK_BACK_MINUTES {
        if bells.len() == limit || end <= after {
            break;
        }
        let start = after.max(shifted(until, -minutes * 60_000_000));
        let mut step = VecDeque::<Bell>::new();
        let occurrences = table.between(start, end, &keep).take(MAX_OCCURRENCES);
        let occurrences = occurrences.filter(|one| one.rule.since.is_none_or(|at| at <= one.at));
        for bell in occurrences.filter_map(|one| Bell::of(&one)) {
            let mut together = step.iter().rev().take_while(|one| one.at == bell.at);
            if !together.any(|one| one.has_sound_of(&bell)) {
                step.push_back(bell);
            }
            if bells.len() + step.len() > limit {
                step.pop_front();
            }
        }
        step.append(&mut bells);
        (bells, end) = (step, start);
    }
    bells.into()
}

/// A stamp that lies in the future comes from a wrong clock, and must not silence its rule.
fn predates_rule(occurrence: &Occurrence<'_>, time: Timestamp) -> bool {
    let is_after = |since| occurrence.at < since && since <= shifted(time, micros(CLOCK_ERROR));
    occurrence.at <= time && occurrence.rule.since.is_some_and(is_after)
}
