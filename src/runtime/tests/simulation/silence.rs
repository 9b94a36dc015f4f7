//! The invariant of the list of problems: a room that should be sounding and has been silent for 30 s is named on every node that can reach
//! it, and a healthy site has no problem.

use std::time::Duration;

use super::building::Building;
use super::checks::{Rule, Violation, violated};
use crate::monitor::problem::{Code, Problem};
use crate::runtime::tests::Id;

/// A room may be silent for this long before a problem has to name it.
const NAMED_WITHIN: Duration = Duration::from_secs(30);
/// A fault leaves the list within this many seconds of its repair.
const CLEARS_WITHIN_S: usize = 45;

impl Building {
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
            // A room should play what the others on its network play.
            let should_sound = self.is_music_due || peers.any(|peer| sounds(*peer));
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
    }

    /// Waits until no room lists a problem. An overruled edit and a laptop that has vanished stay listed, and are no fault of the site.
    pub(super) fn check_healthy(&mut self) -> Result<(), Violation> {
        let is_fault = |problem: &Problem| {
            problem.code != Code::EditOverruled && problem.room.as_deref() != Some("laptop")
        };
        let mut faults = Vec::new();
        for _ in 0..CLEARS_WITHIN_S {
            let listeners = Vec::from_iter(self.listeners.keys().copied());
            let lists = listeners.into_iter().flat_map(|id| self.world.problems(id));
            faults = lists.filter(is_fault).collect();
            if faults.is_empty() {
                return self.violation.take().map_or(Ok(()), Err);
            }
            self.wait(1.0);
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
                if !problems.iter().any(|problem| problem.text.contains(name)) {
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
