//! Queue state other than the order, as set by commands.
//!
//! Part of the plan, so that whoever leads next goes on as they wished. Nodes of the first release skip it: should one of them lead, it
//! plays the list from where it is.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use super::mix::Overlay;
use lanradio_wire::TrackId;
use lanradio_wire::command::Outcome;

/// Commands that are remembered: more than people give in the few seconds in which one is sent again.
const REMEMBERED: usize = 64;

/// See the module.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wishes {
    /// Nothing plays until somebody resumes.
    pub paused: bool,
    /// This song is played again and again.
    pub repeated: Option<TrackId>,
    /// What is planned next, from which of its frames on. It has had its turn in the list.
    pub next: Option<(TrackId, u64)>,
    /// Where the fallback goes on: the song, and its frame. None: with its first song.
    pub fallback: Option<(TrackId, u64)>,
    /// Announcements, and the fades of what is interrupted.
    pub overlay: Overlay,
    /// By their numbers, the commands that were done, and what came of them; the newest last.
    done: VecDeque<(u64, Outcome)>,
}

impl Wishes {
    /// A command was done.
    pub(super) fn note(&mut self, number: u64, outcome: Outcome) {
        if self.done.len() >= REMEMBERED {
            self.done.pop_front();
        }
        self.done.push_back((number, outcome));
    }

    /// What came of a command, if it was done.
    pub fn outcome(&self, number: u64) -> Option<Outcome> {
        let mut done = self.done.iter();
        done.find_map(|(known, outcome)| (*known == number).then_some(*outcome))
    }

    /// Whether the queue was changed since these.
    pub(super) fn is_newer_than(&self, before: &Wishes) -> bool {
        self.done != before.done
    }

    /// Cuts what was received to what can be.
    pub(super) fn bounded(mut self) -> Wishes {
        let excess = self.done.len().saturating_sub(REMEMBERED);
        self.done.drain(..excess);
        self.overlay.bound();
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_commands_are_remembered() {
        let mut wishes = Wishes::default();
        (0..100).for_each(|number| wishes.note(number, Ok(())));
        assert_eq!(wishes.outcome(35), None);
        assert_eq!(
            (wishes.outcome(36), wishes.outcome(99)),
            (Some(Ok(())), Some(Ok(())))
        );
        assert_eq!(wishes.clone().bounded(), wishes);
        wishes.done.push_back((7, Ok(())));
        assert_eq!(wishes.bounded().done.len(), REMEMBERED);
    }
}
