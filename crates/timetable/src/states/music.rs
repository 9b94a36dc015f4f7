//! The scheduled music of one station, which any node can apply.
//!
//! The nodes take turns, in an order that they all derive from the site's presence. The node that succeeds writes a mark, and the others
//! then do nothing. Nodes that act at the same time, as on the two sides of a partition, give their commands the same number.

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use jiff::Timestamp;

use super::holding::{LOOK_AHEAD, State};
use super::interface::{Failure, Hours, Output, Surroundings};
use super::records::{Fate, Mark, ShuffledLoop};
use super::source::Source;
use super::tracker::{Snapshot, Tracker, is_fresh};
use crate::rule::MusicKind;
use crate::{Action, Rule, RuleId};
use lanradio_core::resume::Stop;
use lanradio_core::site::{Document, hash};
use lanradio_wire::NodeId;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Playback, Presence};
use lanradio_wire::time::Instant;

/// The time that each node has before the next one acts.
const TURN: Duration = Duration::from_secs(2);
/// Time for a node that has just started to receive the whole document, including the mark of a boundary that passed long ago.
const CATCH_UP_TIME: Duration = Duration::from_secs(3);
/// A station that has been off the air for this long is not about to be resumed or taken over.
const RESTART_AFTER: Duration = Duration::from_secs(5);
/// The first and the longest pause between two attempts of the first node.
const RETRY_PAUSES: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(15)];
/// After this many attempts (30 s), the music starts even if the library is still being scanned. Part of it is better than silence.
const MAX_SCAN_ATTEMPTS: u32 = 5;
/// The attempt whose failure is reported. Earlier ones may fail only because the site is starting.
const WARN_AT_ATTEMPT: u32 = 3;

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
    /// When somebody last started music here, as far as this node has seen.
    pub(super) started_at: Option<Timestamp>,
    due_at: Option<Instant>,
}

/// This node's work on the current state.
#[derive(Debug, Default)]
struct Progress {
    /// True if the boundary passed while this node was in the station, and it has not yet seen the effect there. After a partition, several
    /// stations of one name may be on air, so the mark proves nothing.
    is_unconfirmed: bool,
    /// The pending action, the mark when it became necessary, and when the first node in turn should perform it.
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
    /// An interlude has played to its end.
    Return,
    /// This node's own station must be paused.
    OwnEnd,
    /// This node's own station lacks the songs of the command with this number.
    OwnStart(u64),
}

#[derive(Debug)]
struct Command {
    state: State,
    number: u64,
    /// True if success is reported as `Output::Applied`. A mere check after a restart is not.
    is_reported: bool,
}

impl Station {
    pub(super) fn new(name: &str) -> Station {
        Station {
            name: name.into(),
            tracker: Tracker::default(),
            progress: Progress::default(),
            running: None,
            has_resumed: false,
            started_at: None,
            due_at: None,
        }
    }

    /// Whether this is the station called `name`.
    pub(super) fn is(&self, name: Option<&str>) -> bool {
        name.is_some_and(|name| is_same_name(name, &self.name))
    }

    /// The boundary at which the music last started, changed or ended.
    pub(super) fn last_boundary(&self) -> Option<Timestamp> {
        self.tracker.state().map(|state| state.boundary)
    }

    /// The state whose music holds; `None` outside the opening hours.
    pub(super) fn open_state(&self) -> Option<&State> {
        self.tracker.state().filter(|state| state.action.is_some())
    }

    /// Whether the music of the state that holds has been started.
    pub(super) fn has_music(&self) -> bool {
        self.open_state().is_some() && self.tracker.is_applied()
    }

    pub(super) fn hours(&self, document: &Document) -> Hours {
        let open = self.open_state();
        let mark = self
            .tracker
            .mark()
            .filter(|mark| open.is_some_and(|state| state.id == mark.id));
        let bounded = self
            .known_for()
            .filter(|known| known.end.duration_since(known.start) < LOOK_AHEAD);
        Hours {
            open: open.map(|state| (state.rule, state.boundary)),
            has_rules_music: mark
                .is_some_and(|mark| Source::read(document, &self.name, mark) == Source::Rule),
            until: bounded.map(|known| known.end),
        }
    }

    pub(super) fn known_for(&self) -> Option<&Range<Timestamp>> {
        self.tracker.known_for()
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.due_at
    }

    /// Whether the station is within a span, or has yet to apply the end of one.
    pub(super) fn has_span_to_end(&self) -> bool {
        self.tracker.state().is_some_and(|state| state.is_span) || self.tracker.is_withdrawing()
    }

    /// Whether the music should wait until the library has been scanned.
    pub(super) fn waits_for_scan(&self) -> bool {
        self.progress.attempts <= MAX_SCAN_ATTEMPTS
    }

    /// The rule whose music is due here, and has yet to start; see [`States::pending_music`](super::States::pending_music).
    pub(super) fn pending_music(&self, unplayable: Option<&str>) -> Option<RuleId> {
        let state = self.tracker.state()?;
        let is_pending = self.progress.need.is_some() || self.is(unplayable);
        (state.action.is_some() && is_pending).then_some(state.rule)
    }

    pub(super) fn advance(
        &mut self,
        rules: Snapshot<'_>,
        surroundings: &Surroundings<'_>,
        now: Instant,
        outputs: &mut VecDeque<Output>,
    ) {
        let time = rules.time;
        let was_running = self.tracker.known_for().is_some();
        let keep = |rule: &Rule| plays_on(rule, &self.name);
        // The mark comes first, so that a node that learns of an edit late does not end a span a second time.
        let key = Mark::music_key(&self.name);
        let recorded = Mark::read(surroundings.document, &key);
        self.tracker.handle_mark(recorded, time);
        let has_changed = self.tracker.follow(rules, keep);
        if has_changed || !was_running {
            self.tracker.end_orphaned_span(time);
        }
        if has_changed {
            let is_fresh = self
                .tracker
                .state()
                .is_some_and(|state| is_fresh(state, time));
            self.progress = Progress {
                is_unconfirmed: was_running && is_fresh && self.is_member(surroundings),
                ..Progress::default()
            };
        }
        // Every node sees to this record, because a mark that release 0.1.2 has stored lacks it.
        if let Some(mark) = recorded.filter(|mark| self.is_shuffled(*mark))
            && let Some((key, value)) =
                ShuffledLoop::missing_field(mark, surroundings.document, &self.name)
        {
            outputs.push_back(Output::Write(key, value));
        }
        self.due_at = None;
        if self.running.is_some() || self.tracker.is_early(time) {
            return;
        }
        let need = self.need(surroundings, time);
        // The merge after a partition may have kept the older mark.
        if let Some(mark) = self.tracker.mark().filter(|mark| Some(*mark) != recorded)
            && !std::mem::replace(&mut self.progress.has_repaired, true)
        {
            outputs.push_back(Output::Write(key, mark.value()));
        }
        match need {
            Some(_) if self.is_end_overtaken() => self.pass_over_end(time, outputs),
            Some(need) => self.await_turn(need, surroundings, time, now, outputs),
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
            is_reported,
        }) = self.running.take()
        else {
            return;
        };
        let is_current = self
            .tracker
            .state()
            .is_some_and(|current| current.id == state.id);
        if !is_current {
            return;
        }
        let rule = state.rule;
        let is_end = state.action.is_none();
        let progress = &mut self.progress;
        progress.tried_at = Some(now);
        let why = match result {
            Ok(()) => {
                progress.is_unconfirmed = false;
                self.has_resumed = false;
                outputs.extend(is_reported.then_some(Output::Applied { rule, is_end }));
                return self.mark_applied(&state, number, time, outputs);
            }
            Err(Failure::Scanning) => return,
            Err(Failure::Unavailable(why)) => why,
            Err(Failure::Refused(why)) => {
                progress.refusals += 1;
                why
            }
        };
        if progress.attempts >= WARN_AT_ATTEMPT
            && !std::mem::replace(&mut progress.has_warned, true)
        {
            outputs.push_back(Output::Failed { rule, is_end, why });
        }
    }

    fn need(&mut self, surroundings: &Surroundings<'_>, time: Timestamp) -> Option<Need> {
        let is_due = self.tracker.is_due(time);
        let is_member = self.is_member(surroundings);
        let mark = self.tracker.mark();
        let source = mark.map(|mark| Source::read(surroundings.document, &self.name, mark));
        // Chosen music outlasts the rule. If it is only one song, the rule's queue ends when that returns.
        if self.tracker.is_withdrawing() && source == Some(Source::Chosen) {
            self.started_at = None;
            return None;
        }
        let state = self.tracker.state();
        let fate = mark.and_then(|mark| Fate::read(surroundings.document, &self.name, mark));
        let is_marked = mark
            .zip(state)
            .is_some_and(|(mark, state)| mark.id == state.id);
        let is_end = state.is_some_and(|state| state.action.is_none());
        // Music that somebody has started after the end continues after a power cut.
        self.has_resumed &= is_end && (is_due || is_marked && fate != Some(Fate::Playing));
        self.progress.is_unconfirmed &= is_member && (is_due || is_marked);
        let Some(Action::Play { music, .. }) = &state?.action else {
            return if is_member && (self.progress.is_unconfirmed || self.has_resumed) {
                Some(Need::OwnEnd)
            } else {
                is_due.then_some(Need::Boundary)
            };
        };
        if is_due {
            return surroundings.has_library.then_some(Need::Boundary);
        }
        let lacking = mark
            .and_then(|mark| mark.detail)
            .filter(|number| (surroundings.lacks)(*number));
        self.progress.is_unconfirmed &= lacking.is_some();
        let is_radio = MusicKind::is_radio(state?.music_kind, music, surroundings.saved);
        let is_wanted = match fate {
            None | Some(Fate::Playing) => true,
            Some(Fate::Paused | Fate::Stopped) => false,
            Some(Fate::RanOut) => is_radio,
        };
        let is_resuming =
            surroundings.is_resuming && self.is(surroundings.own.1.station.as_deref());
        match lacking.filter(|_| self.progress.is_unconfirmed) {
            _ if !surroundings.has_library => None,
            _ if source == Some(Source::InterludeOver)
                && !matches!(fate, Some(Fate::Paused | Fate::Stopped)) =>
            {
                Some(Need::Return)
            }
            Some(number) => Some(Need::OwnStart(number)),
            None => (is_wanted && !is_resuming && !self.is_on_air(surroundings))
                .then_some(Need::Restart),
        }
    }

    /// Whether the state is an end, and somebody has started music since.
    fn is_end_overtaken(&self) -> bool {
        let end = self.tracker.state().filter(|state| state.action.is_none());
        end.is_some_and(|end| self.started_at > Some(end.boundary))
    }

    /// Marks the end as applied without pausing, and without waiting for this node's turn, so that no other node pauses either.
    fn pass_over_end(&mut self, time: Timestamp, outputs: &mut VecDeque<Output>) {
        self.progress = Progress::default();
        self.has_resumed = false;
        if let Some(state) = self.tracker.state().cloned()
            && self.tracker.is_due(time)
        {
            self.mark_applied(&state, state.id, time, outputs);
        }
    }

    /// Acts if it is this node's turn, and otherwise notes when that will be.
    fn await_turn(
        &mut self,
        need: Need,
        surroundings: &Surroundings<'_>,
        time: Timestamp,
        now: Instant,
        outputs: &mut VecDeque<Output>,
    ) {
        let mark = self.tracker.mark();
        let Some(state) = self.tracker.state().cloned() else {
            return;
        };
        let (delay, rank) = match need {
            Need::Boundary if is_fresh(&state, time) => (Duration::ZERO, self.rank(surroundings)),
            Need::Boundary => (CATCH_UP_TIME, self.rank(surroundings)),
            Need::Restart => (RESTART_AFTER, self.rank(surroundings)),
            Need::Return => (Duration::ZERO, self.rank(surroundings)),
            Need::OwnEnd => (Duration::ZERO, 0),
            Need::OwnStart(_) => (TURN, 0),
        };
        let progress = &mut self.progress;
        progress
            .need
            .take_if(|(known, then, _)| (*known, *then) != (need, mark));
        let (.., first_at) = *progress.need.get_or_insert((need, mark, now + delay));
        let pause = RETRY_PAUSES[0] * (1 << progress.attempts.saturating_sub(1).min(8));
        let retry_at = progress
            .tried_at
            .map(|at| at + pause.min(RETRY_PAUSES[1]) * (rank + 1));
        let due_at = retry_at
            .into_iter()
            .fold(first_at + TURN * rank, Instant::max);
        if now < due_at {
            self.due_at = Some(due_at);
            return;
        }
        let previous = mark.and_then(|mark| mark.detail);
        let is_marked = mark.is_some_and(|mark| mark.id == state.id);
        let repeated = match need {
            Need::OwnStart(number) => Some(number),
            Need::OwnEnd if is_marked => previous,
            _ => None,
        };
        // A new command's number depends on the previous one. Edits can cut one span short twice, and both ends have the same id.
        let number = match repeated {
            Some(number) if progress.refusals == 0 => number,
            _ => hash(&(state.id, previous, progress.refusals)),
        };
        progress.attempts += 1;
        let is_reported =
            need != Need::OwnEnd || progress.is_unconfirmed || self.tracker.is_due(time);
        let station = self.name.clone();
        outputs.push_back(match state.action.clone() {
            Some(Action::Play { music, shuffle }) => Output::Play {
                station,
                music,
                kind: state.music_kind,
                shuffle,
                number,
            },
            _ if !self.is_on_air(surroundings) => {
                return self.mark_applied(&state, number, time, outputs);
            }
            _ => Output::Pause {
                station,
                number,
                fades: !self.has_resumed,
            },
        });
        self.running = Some(Command {
            state,
            number,
            is_reported,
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
            // A station that is off the air cannot be paused, and a guest's wish must not start it.
            if state.action.is_none() {
                let (key, value) = Stop::Closing.field(&self.name);
                outputs.push_back(Output::Write(key, value));
            }
        }
    }

    /// Whether this is the mark of the current state, and that plays shuffled music.
    fn is_shuffled(&self, mark: Mark) -> bool {
        self.tracker.state().is_some_and(|state| {
            state.id == mark.id && matches!(state.action, Some(Action::Play { shuffle: true, .. }))
        })
    }

    fn is_member(&self, surroundings: &Surroundings<'_>) -> bool {
        surroundings.is_on_air && self.is(surroundings.own.1.station.as_deref())
    }

    fn is_on_air(&self, surroundings: &Surroundings<'_>) -> bool {
        let plays = |node: &Presence| {
            node.playback != Playback::Waiting && self.is(node.station.as_deref())
        };
        self.is_member(surroundings) || surroundings.others.iter().any(|(_, node)| plays(node))
    }

    /// This node's position in the order of turns. Nodes on the station come first, and residents come before others.
    fn rank(&self, surroundings: &Surroundings<'_>) -> u32 {
        let sort_key = |(process, node): (NodeId, &Presence)| {
            (
                !self.is(node.station.as_deref()),
                !node.is_resident,
                process,
            )
        };
        let others = surroundings.others.iter().filter(|(_, node)| !node.is_host);
        let earlier = others.filter(|other| sort_key(**other) < sort_key(surroundings.own));
        earlier.count() as u32
    }
}

/// Whether a rule plays music on this station.
pub(super) fn plays_on(rule: &Rule, station: &str) -> bool {
    rule.music_station()
        .is_some_and(|name| is_same_name(&name, station))
}
