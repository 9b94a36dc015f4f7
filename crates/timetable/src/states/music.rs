//! The scheduled music of one station, which any node can apply.
//!
//! The nodes take turns, in an order that they all work out from the site's presence. One that succeeds writes a mark, and the others then
//! do nothing. Nodes that act at the same time, as on the two sides of a partition, give their commands the same number.

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use jiff::Timestamp;

use super::holding::State;
use super::interface::{Failure, Output, Surroundings};
use super::records::{Fate, Mark};
use super::tracker::{Snapshot, Tracker, is_fresh};
use crate::{Action, Rule};
use lanradio_core::site::hash;
use lanradio_wire::NodeId;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Playback, Presence};
use lanradio_wire::time::Instant;

/// The time that each node has before the next one acts.
const TURN: Duration = Duration::from_secs(2);
/// By then a node that has just started has the whole document, with the mark of a boundary that has long passed.
const CATCHES_UP_WITHIN: Duration = Duration::from_secs(3);
/// A station that has been off the air for this long is not about to be resumed or taken over.
const RESTARTS_AFTER: Duration = Duration::from_secs(5);
/// The first and the longest pause between two attempts of the first node.
const RETRIES_AFTER: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(15)];
/// After this many attempts, a part of the music is better than silence while the library is scanned. They take 30 s.
const WAITS_FOR_SCAN: u32 = 5;
/// The attempt whose failure is reported. Earlier ones may fail only because the site is starting.
const WARNS_AT: u32 = 3;

/// The scheduled music of one station, and this node's part in applying it.
#[derive(Debug)]
pub(super) struct Station {
    name: String,
    tracker: Tracker,
    progress: Progress,
    /// The command that has not been answered.
    running: Option<Command>,
    /// This node has put the station on air from its disk, and has yet to check whether it should play.
    pub(super) has_resumed: bool,
    due_at: Option<Instant>,
}

/// This node's work on the current state.
#[derive(Debug, Default)]
struct Progress {
    /// The boundary has passed while this node was in the station, and it has yet to see the effect there. After a partition, several
    /// stations of one name may be on air, so the mark proves nothing.
    is_unconfirmed: bool,
    /// What has to be done, the mark at the time when that began, and when the first node is to do it.
    need: Option<(Need, Option<Mark>, Instant)>,
    attempts: u32,
    refusals: u32,
    /// When the latest attempt ended.
    tried_at: Option<Instant>,
    has_warned: bool,
    has_repaired: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Need {
    /// Nobody has applied the state.
    Boundary,
    /// The music has gone off the air by accident.
    Restart,
    /// This node's station is to be paused.
    OwnEnd,
    /// It lacks the songs of the command with this number.
    OwnStart(u64),
}

#[derive(Debug)]
struct Command {
    state: State,
    number: u64,
    /// It is no mere check after a restart.
    is_news: bool,
}

impl Station {
    pub(super) fn new(name: &str) -> Station {
        Station {
            name: name.into(),
            tracker: Tracker::default(),
            progress: Progress::default(),
            running: None,
            has_resumed: false,
            due_at: None,
        }
    }

    /// Whether this is the station called `name`.
    pub(super) fn is(&self, name: Option<&str>) -> bool {
        name.is_some_and(|name| is_same_name(name, &self.name))
    }

    pub(super) fn known_for(&self) -> Option<&Range<Timestamp>> {
        self.tracker.known_for()
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.due_at
    }

    /// Whether the music should wait until the library has been scanned.
    pub(super) fn waits_for_scan(&self) -> bool {
        self.progress.attempts <= WAITS_FOR_SCAN
    }

    pub(super) fn advance(
        &mut self,
        rules: Snapshot<'_>,
        around: &Surroundings<'_>,
        now: Instant,
        outputs: &mut VecDeque<Output>,
    ) {
        let (time, was_running) = (rules.time, self.tracker.known_for().is_some());
        let keep =
            |rule: &Rule| station_of(rule).is_some_and(|name| is_same_name(name, &self.name));
        if self.tracker.follow(rules, keep) {
            let is_fresh = (self.tracker.state()).is_some_and(|state| is_fresh(state, time));
            self.progress = Progress {
                is_unconfirmed: was_running && is_fresh && self.is_member(around),
                ..Progress::default()
            };
        }
        let key = Mark::music_key(&self.name);
        let recorded = Mark::read(around.document, &key);
        self.tracker.handle_mark(recorded, time);
        self.due_at = None;
        if self.running.is_some() || self.tracker.is_early(time) {
            return;
        }
        let need = self.need(around, time);
        // The merge after a partition may have kept the older mark.
        if let Some(mark) = self.tracker.mark().filter(|mark| Some(*mark) != recorded)
            && !std::mem::replace(&mut self.progress.has_repaired, true)
        {
            outputs.push_back(Output::Write(key, mark.value()));
        }
        match need {
            Some(need) => self.await_turn(need, around, time, now, outputs),
            None => self.progress.need = None,
        }
    }

    pub(super) fn handle_result(
        &mut self,
        result: Result<(), Failure>,
        time: Timestamp,
        now: Instant,
        outputs: &mut VecDeque<Output>,
    ) {
        let Some(Command {
            state,
            number,
            is_news,
        }) = self.running.take()
        else {
            return;
        };
        let is_current = (self.tracker.state()).is_some_and(|current| current.id == state.id);
        if !is_current {
            return;
        }
        let (rule, is_end, progress) = (state.rule, state.action.is_none(), &mut self.progress);
        progress.tried_at = Some(now);
        let why = match result {
            Ok(()) => {
                (progress.is_unconfirmed, self.has_resumed) = (false, false);
                outputs.extend(is_news.then_some(Output::Applied { rule, is_end }));
                return self.mark_applied(&state, number, time, outputs);
            }
            Err(Failure::Scanning) => return,
            Err(Failure::Unavailable(why)) => why,
            Err(Failure::Refused(why)) => {
                progress.refusals += 1;
                why
            }
        };
        if progress.attempts >= WARNS_AT && !std::mem::replace(&mut progress.has_warned, true) {
            outputs.push_back(Output::Failed { rule, is_end, why });
        }
    }

    fn need(&mut self, around: &Surroundings<'_>, time: Timestamp) -> Option<Need> {
        let (is_due, is_member) = (self.tracker.is_due(time), self.is_member(around));
        let (mark, state) = (self.tracker.mark(), self.tracker.state());
        let fate = mark.and_then(|mark| Fate::read(around.document, &self.name, mark));
        let is_marked = mark
            .zip(state)
            .is_some_and(|(mark, state)| mark.id == state.id);
        let is_end = state.is_some_and(|state| state.action.is_none());
        // Music that somebody has started after the end continues after a power cut.
        self.has_resumed &= is_end && (is_due || is_marked && fate != Some(Fate::Playing));
        self.progress.is_unconfirmed &= is_member && (is_due || is_marked);
        let Some(Action::Play { music, .. }) = &state?.action else {
            return match is_member && (self.progress.is_unconfirmed || self.has_resumed) {
                true => Some(Need::OwnEnd),
                false => is_due.then_some(Need::Boundary),
            };
        };
        if is_due {
            return around.has_library.then_some(Need::Boundary);
        }
        let lacking = (mark.and_then(|mark| mark.detail)).filter(|number| (around.lacks)(*number));
        self.progress.is_unconfirmed &= lacking.is_some();
        let is_radio =
            around.saved.playlist(music).is_none() && around.saved.radio(music).is_some();
        let is_wanted = match fate {
            None | Some(Fate::Playing) => true,
            Some(Fate::Paused | Fate::Stopped) => false,
            Some(Fate::RanOut) => is_radio,
        };
        let is_resuming = around.is_resuming && self.is(around.own.1.station.as_deref());
        match lacking.filter(|_| self.progress.is_unconfirmed) {
            _ if !around.has_library => None,
            Some(number) => Some(Need::OwnStart(number)),
            None => (is_wanted && !is_resuming && !self.is_on_air(around)).then_some(Need::Restart),
        }
    }

    /// Acts if it is this node's turn, and otherwise notes when that will be.
    fn await_turn(
        &mut self,
        need: Need,
        around: &Surroundings<'_>,
        time: Timestamp,
        now: Instant,
        outputs: &mut VecDeque<Output>,
    ) {
        let (mark, Some(state)) = (self.tracker.mark(), self.tracker.state().cloned()) else {
            return;
        };
        let (delay, rank) = match need {
            Need::Boundary if is_fresh(&state, time) => (Duration::ZERO, self.rank(around)),
            Need::Boundary => (CATCHES_UP_WITHIN, self.rank(around)),
            Need::Restart => (RESTARTS_AFTER, self.rank(around)),
            Need::OwnEnd => (Duration::ZERO, 0),
            Need::OwnStart(_) => (TURN, 0),
        };
        let progress = &mut self.progress;
        (progress.need).take_if(|(known, then, _)| (*known, *then) != (need, mark));
        let (.., first_at) = *progress.need.get_or_insert((need, mark, now + delay));
        let pause = RETRIES_AFTER[0] * (1 << progress.attempts.saturating_sub(1).min(8));
        let retry_at = (progress.tried_at).map(|at| at + pause.min(RETRIES_AFTER[1]) * (rank + 1));
        let due_at = retry_at
            .into_iter()
            .fold(first_at + TURN * rank, Instant::max);
        if now < due_at {
            return self.due_at = Some(due_at);
        }
        let previous = mark.and_then(|mark| mark.detail);
        let number = match need {
            Need::OwnStart(number) if progress.refusals == 0 => number,
            _ if state.action.is_none() => hash(&(state.id, progress.refusals)),
            _ => hash(&(state.id, previous, progress.refusals)),
        };
        progress.attempts += 1;
        let is_news = need != Need::OwnEnd || progress.is_unconfirmed || self.tracker.is_due(time);
        let station = self.name.clone();
        outputs.push_back(match state.action.clone() {
            Some(Action::Play { music, shuffle }) => Output::Play {
                station,
                music,
                shuffle,
                number,
            },
            _ if !self.is_on_air(around) => {
                return self.mark_applied(&state, number, time, outputs);
            }
            _ => Output::Pause { station, number },
        });
        self.running = Some(Command {
            state,
            number,
            is_news,
        });
    }

    fn mark_applied(
        &mut self,
        state: &State,
        number: u64,
        time: Timestamp,
        outputs: &mut VecDeque<Output>,
    ) {
        let earlier = self.tracker.mark();
        let mark = self.tracker.handle_applied(state, Some(number), time);
        if earlier != Some(mark) {
            outputs.push_back(Output::Write(Mark::music_key(&self.name), mark.value()));
        }
    }

    fn is_member(&self, around: &Surroundings<'_>) -> bool {
        around.is_on_air && self.is(around.own.1.station.as_deref())
    }

    fn is_on_air(&self, around: &Surroundings<'_>) -> bool {
        let plays = |node: &Presence| {
            node.playback != Playback::Waiting && self.is(node.station.as_deref())
        };
        self.is_member(around) || around.others.iter().any(|(_, node)| plays(node))
    }

    /// How many nodes come before this one: first those on the station, and residents before the others.
    fn rank(&self, around: &Surroundings<'_>) -> u32 {
        let place = |(process, node): (NodeId, &Presence)| {
            (
                !self.is(node.station.as_deref()),
                !node.is_resident,
                process,
            )
        };
        let others = around.others.iter().filter(|(_, node)| !node.is_host);
        let earlier = others.filter(|other| place(**other) < place(around.own));
        earlier.count() as u32
    }
}

/// The station on which a rule plays music, if it does.
pub(super) fn station_of(rule: &Rule) -> Option<&str> {
    matches!(rule.action, Action::Play { .. }).then(|| rule.station.as_deref().unwrap_or_default())
}
