//! The state of the music of one station or room, and whether it has yet to be applied.
//!
//! A state is due if it is later than the one that was applied last. Setting the clock back a little therefore does not apply anything
//! again. Neither does removing a rule, unless that ends its span.

use std::ops::Range;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};

use super::holding::{State, holding, is_far_ahead, next_boundary};
use super::interface::Ramp;
use super::records::Mark;
use crate::{Rule, Timetable};

/// A state younger than this cannot already have been applied and then overridden by hand.
const FRESH_FOR: SignedDuration = SignedDuration::from_secs(5);
/// The offset that puts a mark after a state with the same time.
const JUST_AFTER: SignedDuration = SignedDuration::from_micros(1);

/// The rules at one moment.
#[derive(Clone, Copy)]
pub(super) struct Snapshot<'a> {
    pub(super) table: &'a Timetable,
    /// True if the rules, or the ones that apply here, differ from the previous snapshot.
    pub(super) is_edited: bool,
    pub(super) time: Timestamp,
}

/// The state that holds, and the mark of the one that was applied last.
#[derive(Debug, Default)]
pub(super) struct Tracker {
    state: Option<State>,
    /// The times for which the state is valid. `None` until the rules have been evaluated.
    known_for: Option<Range<Timestamp>>,
    cause: Cause,
    /// The state has been applied, or need not be.
    is_done: bool,
    mark: Option<Mark>,
}

/// Why the state has changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Cause {
    /// Time has passed, so only the state's time decides whether it is due.
    #[default]
    Time,
    /// Its rule was enabled, or names another kind of music, so it is due even if it was applied before.
    Enabling,
    /// An edit or a move of the room has opened or closed a span. It is due even if it is older than the mark.
    Shift,
    /// The rule of the span that was applied last is gone. The state is due even if it is older than the mark.
    Withdrawal,
    /// No rule yields the span that the mark names, and this node has not seen it end. The state is due unless a later one is marked.
    Orphan,
    /// The span that was applied last still holds, but from a different boundary. The mark passes to this state.
    Continuation,
    /// The previous rule is gone and has left nothing to end, or it still holds from a different boundary. Nothing is applied.
    Harmless,
}

impl Snapshot<'_> {
    /// The ramp of a state's rule, unless it is over. A room that starts late, as after a power cut, joins at the level of the others.
    pub(super) fn ramp_of(self, state: &State) -> Option<Ramp> {
        let length = self.table.rule(state.rule)?.ramp?.0;
        let elapsed = Duration::try_from(self.time.duration_since(state.at)).unwrap_or_default();
        (state.action.is_some() && elapsed < length).then_some(Ramp {
            length,
            elapsed,
            ..Ramp::SHORT
        })
    }
}

impl Tracker {
    pub(super) fn state(&self) -> Option<&State> {
        self.state.as_ref()
    }

    pub(super) fn mark(&self) -> Option<Mark> {
        self.mark
    }

    /// Whether the state has yet to end a span whose rule is gone.
    pub(super) fn is_withdrawing(&self) -> bool {
        matches!(self.cause, Cause::Withdrawal | Cause::Orphan) && !self.is_done
    }

    /// Whether the state has been applied, or need not be.
    pub(super) fn is_applied(&self) -> bool {
        let both = self.mark.zip(self.state.as_ref());
        self.is_done || both.is_some_and(|(mark, state)| mark.id == state.id)
    }

    /// Within this range, [`Tracker::follow`] does nothing unless the rules are edited.
    pub(super) fn known_for(&self) -> Option<&Range<Timestamp>> {
        self.known_for.as_ref()
    }

    /// Works out the state of the rules that `keep` accepts. Returns whether it has changed.
    pub(super) fn follow(&mut self, rules: Snapshot<'_>, keep: impl Fn(&Rule) -> bool) -> bool {
        let Snapshot { table, time, .. } = rules;
        let is_known = self
            .known_for
            .as_ref()
            .is_some_and(|known| known.contains(&time));
        if is_known && !rules.is_edited {
            return false;
        }
        // The first rules that a process sees do not count as an edit.
        let is_edited = rules.is_edited && self.known_for.is_some();
        self.known_for = Some(time..next_boundary(table, time, &keep));
        let old = self.state.take();
        let mut new = holding(table, time, &keep);
        let is_marked = |old: &State| self.mark.is_some_and(|mark| mark.id == old.id);
        let open_span = old
            .as_ref()
            .filter(|old| is_edited && old.is_span && (is_in_force(old, table) || is_marked(old)));
        // Without this, a span would never end if its rule is gone, or its day has become a holiday.
        if let Some(span) = open_span
            && new.as_ref().is_none_or(|new| !new.holds_after(span))
        {
            new = Some(span.cut_short(time));
        }
        let id = |state: &Option<State>| state.as_ref().map(|state| state.id);
        let both = old.as_ref().zip(new.as_ref());
        let has_changed =
            id(&old) != id(&new) || both.is_some_and(|(old, new)| old.has_other_kind(new));
        if has_changed {
            let was_applied = self.is_done || self.mark.map(|mark| mark.id) == id(&old);
            self.is_done = false;
            self.cause = match (open_span, &new) {
                _ if !is_edited => Cause::Time,
                (Some(span), Some(new)) if is_marked(span) && is_alike(span, new) => {
                    Cause::Continuation
                }
                (Some(span), Some(new))
                    if !is_in_force(span, table) && !is_replacement(span, new, table) =>
                {
                    Cause::Withdrawal
                }
                _ => Cause::of_edit(old.as_ref(), new.as_ref(), was_applied, rules),
            };
        }
        self.state = new;
        has_changed
    }

    /// Ends the span that the mark names, if the state that [`Tracker::follow`] has just found would leave it open.
    pub(super) fn end_orphaned_span(&mut self, time: Timestamp) {
        let mark = self.mark.filter(|mark| !is_far_ahead(mark.at, time));
        let Some((mark, rule)) = mark.and_then(|mark| Some((mark, mark.span?))) else {
            return;
        };
        let sees_to_it = |state: &State| {
            let is_same_span = state.id == mark.id || state.rule == rule && state.is_span;
            is_same_span
                || state.at >= mark.at
                || matches!(self.cause, Cause::Shift | Cause::Withdrawal)
        };
        if self.state.as_ref().is_some_and(sees_to_it) {
            return;
        }
        let outer = self.state.take().filter(|state| state.is_span);
        self.state = Some(match outer {
            Some(outer) => State {
                at: mark.at,
                ..outer
            },
            None => State::end_of(rule, mark.id, mark.at, mark.at),
        });
        self.cause = Cause::Orphan;
        self.is_done = false;
    }

    /// Adopts the document's mark, unless this node knows a later one.
    pub(super) fn handle_mark(&mut self, mark: Option<Mark>, time: Timestamp) {
        let time_of = |mark: Option<Mark>| Some(mark?.at).filter(|at| !is_far_ahead(*at, time));
        if mark.is_some() && time_of(mark) >= time_of(self.mark) {
            self.mark = mark;
        }
    }

    /// True if the clock has been set back a little, to before the mark. Nothing may be applied until it has caught up.
    pub(super) fn is_early(&self, time: Timestamp) -> bool {
        self.mark
            .is_some_and(|mark| mark.at > time && !is_far_ahead(mark.at, time))
    }

    /// Whether the state has yet to be applied. Once this is false, it stays so until the state changes.
    pub(super) fn is_due(&mut self, time: Timestamp) -> bool {
        let Some(state) = self.state.as_ref().filter(|_| !self.is_done) else {
            return false;
        };
        let Some(mark) = self
            .mark
            .as_mut()
            .filter(|mark| !is_far_ahead(mark.at, time))
        else {
            return true;
        };
        let is_due = match self.cause {
            Cause::Enabling if mark.id == state.id => state.at > mark.at,
            _ if mark.id == state.id => false,
            Cause::Shift | Cause::Withdrawal => true,
            Cause::Continuation => {
                let latest = mark.at.max(state.at);
                mark.at = latest.checked_add(JUST_AFTER).unwrap_or(latest);
                mark.id = state.id;
                false
            }
            Cause::Harmless => {
                // Move the mark past this state, because a node that starts later cannot know of the edit.
                let after = state.at.checked_add(JUST_AFTER).unwrap_or(state.at);
                mark.at = mark.at.max(after);
                false
            }
            Cause::Time | Cause::Enabling | Cause::Orphan => state.at >= mark.at,
        };
        self.is_done = !is_due;
        is_due
    }

    /// Records that this node has applied `state`, and returns the new mark.
    pub(super) fn handle_applied(
        &mut self,
        state: &State,
        detail: Option<u64>,
        time: Timestamp,
    ) -> Mark {
        let earlier = self.mark.filter(|mark| !is_far_ahead(mark.at, time));
        *self.mark.insert(Mark {
            at: earlier.map_or(state.at, |mark| mark.at.max(state.at)),
            id: state.id,
            detail,
            span: state.is_span.then_some(state.rule),
        })
    }
}

impl Cause {
    /// The kind of edit that has replaced the state `old` with `new`.
    fn of_edit(
        old: Option<&State>,
        new: Option<&State>,
        was_applied: bool,
        Snapshot { table, time, .. }: Snapshot<'_>,
    ) -> Cause {
        let is_replaced = |old: &State| new.is_some_and(|new| is_replacement(old, new, table));
        match (old, new) {
            (Some(old), Some(new)) if was_applied && is_alike(old, new) => Cause::Harmless,
            (_, Some(new)) if is_fresh(new, time) => Cause::Enabling,
            (Some(old), _) if !is_in_force(old, table) && !is_replaced(old) => Cause::Harmless,
            (_, Some(new)) if is_shift(old, new) => Cause::Shift,
            _ => Cause::Time,
        }
    }
}

/// Whether a state has only just begun.
pub(super) fn is_fresh(state: &State, time: Timestamp) -> bool {
    time.duration_since(state.at) < FRESH_FOR
}

fn is_in_force(state: &State, table: &Timetable) -> bool {
    table.rule(state.rule).is_some_and(|rule| rule.is_enabled)
}

/// Whether the rule of `new` has been added or changed since `old` began. A node that was cut off learns of that together with a removal.
fn is_replacement(old: &State, new: &State, table: &Timetable) -> bool {
    new.rule != old.rule && table.rule(new.rule).and_then(|rule| rule.since) > Some(old.at)
}

fn is_shift(old: Option<&State>, new: &State) -> bool {
    old.map_or(new.is_span, |old| {
        (old.is_span || new.is_span) && !is_alike(old, new)
    })
}

fn is_alike(old: &State, new: &State) -> bool {
    (old.rule, &old.action) == (new.rule, &new.action) && !old.has_other_kind(new)
}
