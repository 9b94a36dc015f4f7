//! The invariant of the list of problems: a room that should be sounding and has been silent for 30 s is named on every node that can reach
//! it, and a healthy site has no problem.

use std::time::Duration;

use super::building::{Building, Side};
use super::checks::{Rule, Violation, violated};
use super::model::Music;
use crate::reporting::monitor::problem::{Code, Problem};
use crate::runtime::tests::Id;

/// A room may be silent for this long before a problem has to name it.
const NAMED_WITHIN: Duration = Duration::from_secs(30);
/// A fault leaves the list within this many seconds of its repair.
const CLEARS_WITHIN_S: usize = 45;

impl Building {
    /// Takes from the model whether the rooms of this side should sound from now on.
    pub(super) fn expect_music_of(&mut self, side: &Side) {
        if side.model.music == Music::Playing {
            self.music_due.insert(side.network);
        } else {
            self.music_due.remove(&side.network);
        }
    }

    /// Checks the invariant against what the rooms have played since the last call. The first violation is kept.
    pub(super) fn watch_silence(&mut self) {
        let now = self.world.now;
        let world = &self.world;
        self.listeners.retain(|id, _| world[*id].is_running());
        let sounds = |id: Id| world[id].heard.iter().any(Option::is_some);
        let ids = Vec::from_iter(self.listeners.keys().copied());
        let mut overdue = Vec::new();
        for (&id, listener) in &mut self.listeners {
            let mut peers = ids
                .iter()
                .filter(|peer| world[**peer].network == world[id].network);
            let should_sound =
                self.music_due.contains(&world[id].network) || peers.any(|peer| sounds(*peer));
            if sounds(id) || world[id].sounds_alarm() || !should_sound {
                listener.is_fine_at = now;
            } else if now.since(listener.is_fine_at) >= NAMED_WITHIN {
                overdue.push((id, listener.name.clone()));
            }
        }
        for (room, name) in overdue {
            self.silent_rooms_checked += 1;
            if self.violation.is_none() {
                self.violation = self.check_named(room, &name).err();
            }
        }
        if self.is_intact && self.violation.is_none() {
            self.violation = self.check_no_faults().err();
        }
    }

    /// Waits until no room lists a fault.
    pub(super) fn check_healthy(&mut self) -> Result<(), Violation> {
        for _ in 0..CLEARS_WITHIN_S {
            if self.check_no_faults().is_ok() {
                break;
            }
            self.wait(1.0);
        }
        self.check_no_faults()?;
        self.violation.take().map_or(Ok(()), Err)
    }

    /// An overruled edit, a newcomer's backup and a laptop that has vanished stay listed, and are no fault of the site.
    fn check_no_faults(&mut self) -> Result<(), Violation> {
        let is_fault = |problem: &Problem| {
            ![Code::EditOverruled, Code::SiteGivenUp].contains(&problem.code)
                && problem.room.as_deref() != Some("laptop")
        };
        let listeners = Vec::from_iter(self.listeners.keys().copied());
        let lists = listeners.into_iter().flat_map(|id| self.world.problems(id));
        let faults = Vec::from_iter(lists.filter(is_fault));
        if faults.is_empty() {
            return Ok(());
        }
        violated(Rule::Problems, format!("a healthy site lists {faults:?}"))
    }

    fn check_named(&mut self, room: Id, name: &str) -> Result<(), Violation> {
        for node in self.world.running() {
            let is_settled = self.listeners.get(&node).is_some_and(|listener| {
                self.world.now.since(listener.started_at) >= Duration::from_secs(2)
            });
            if is_settled && self.world[node].network == self.world[room].network {
                let problems = self.world.problems(node);
                if !problems.iter().any(|problem| names_room(problem, name)) {
                    return violated(
                        Rule::Problems,
                        format!("{name} is silent, but {node:?} lists {problems:?}"),
                    );
                }
            }
        }
        Ok(())
    }
}

/// A station's problem names its rooms only in its sentence.
fn names_room(problem: &Problem, name: &str) -> bool {
    problem.room.as_deref() == Some(name)
        || problem.station.is_some() && problem.text.contains(name)
}
