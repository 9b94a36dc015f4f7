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

/// How far back each step of a search reaches. The last step is the search's limit.
const LOOK_BACK_MINUTES: [i64; 6] = [1, 8, 64, 512, 2 * 24 * 60, 7 * 24 * 60];
/// The maximum number of occurrences examined in one step.
const MAX_OCCURRENCES: usize = 20_000;
/// The maximum number of different sounds at one instant.
const MAX_SIMULTANEOUS: usize = 64;
/// The clocks of the node that stamped a rule and of this one may differ by this much.
const CLOCK_ERROR: Duration = Duration::from_secs(2);

/// A bell that a room may have to ring.
#[derive(Debug)]
pub(super) struct Found {
    pub(super) bell: Bell,
    /// The length of the sounds that come before it at the same instant.
    pub(super) offset_us: i64,
    /// True if the bell was due before its rule was created.
    pub(super) predates_rule: bool,
}

/// A room's bells with `after < at <= until`, in order.
pub(super) fn ahead(
    view: &View<'_>,
    after: Timestamp,
    until: Timestamp,
    time: Timestamp,
) -> Vec<Found> {
    let room = view.room;
    let occurrences = view
        .table
        .between(after, until, move |rule| room.hears(rule));
    let mut found: Vec<Found> = Vec::new();
    // The index of the first bell of the current instant.
    let mut first = 0;
    let mut next_offset_us = 0;
    for occurrence in occurrences.take(MAX_OCCURRENCES) {
        let Some(bell) = Bell::of(&occurrence) else {
            continue;
        };
        if found.last().is_some_and(|last| last.bell.at != bell.at) {
            first = found.len();
            next_offset_us = 0;
        }
        let simultaneous = &mut found[first..];
        let predates_rule = predates_rule(&occurrence, time);
        if let Some(same) = simultaneous
            .iter_mut()
            .find(|other| other.bell.has_sound_of(&bell))
        {
            same.predates_rule &= predates_rule;
        } else if simultaneous.len() < MAX_SIMULTANEOUS {
            // A room that lacks a sound stays silent for its length, and so stays in step.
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
    after: Timestamp,
    until: Timestamp,
    limit: usize,
    keep: impl Fn(&Rule) -> bool,
) -> Vec<Bell> {
    let mut bells = VecDeque::new();
    let mut end = until;
    for minutes in LOOK_BACK_MINUTES {
        if bells.len() == limit || end <= after {
            break;
        }
        let start = after.max(shifted(until, -minutes * 60_000_000));
        let mut step = VecDeque::<Bell>::new();
        let occurrences = table.between(start, end, &keep).take(MAX_OCCURRENCES);
        let occurrences = occurrences
            .filter(|occurrence| occurrence.rule.since.is_none_or(|at| at <= occurrence.at));
        for bell in occurrences.filter_map(|occurrence| Bell::of(&occurrence)) {
            let mut simultaneous = step.iter().rev().take_while(|other| other.at == bell.at);
            if !simultaneous.any(|other| other.has_sound_of(&bell)) {
                step.push_back(bell);
            }
            if bells.len() + step.len() > limit {
                step.pop_front();
            }
        }
        step.append(&mut bells);
        bells = step;
        end = start;
    }
    bells.into()
}

/// True if a past occurrence is earlier than its rule's `since`. A `since` in the future comes from a wrong clock, and must not silence the
/// rule.
fn predates_rule(occurrence: &Occurrence<'_>, time: Timestamp) -> bool {
    let is_after = |since| occurrence.at < since && since <= shifted(time, micros(CLOCK_ERROR));
    occurrence.at <= time && occurrence.rule.since.is_some_and(is_after)
}
