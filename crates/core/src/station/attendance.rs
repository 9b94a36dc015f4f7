//! The attendance record: listeners that have joined, have left, or are missing.
//!
//! Every node calls the roll, so that a new leader can report its predecessor as missing. Only the leader maintains the list of missing
//! listeners, and it sends the list to the others. A listener stays on the list until its loudspeaker or a namesake joins, it is
//! dismissed, or it has been gone for a day.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use lanradio_wire::presence::{Absence, MAX_ABSENCES, Missing};
use lanradio_wire::site::SpeakerId;
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, StationId};

/// A listener is missing after this many consecutive roll calls in which it is out of the roster or has no sound. Counting calls instead of
/// time means that a computer does not report everybody as missing when it wakes from sleep.
const MISSING_AFTER_CALLS: u32 = 3;
/// The list is sent once in this many roll calls, and in this many consecutive ones after a change.
const REPEATS: u32 = 5;
/// A follower drops its copy of the list after this many roll calls without an update.
const COPY_EXPIRY_CALLS: u32 = 30;
/// A listener that has been gone for this long was a visitor. The site keeps track of residents itself.
const FORGOTTEN_AFTER_S: u32 = 24 * 3_600;
/// The maximum length of the list. Further absences are reported, but not stored.
const MAX_MISSING: usize = 256;

/// A listener that answers a roll call.
#[derive(Clone, Copy, Debug)]
pub struct Listener<'a> {
    /// Its node id.
    pub node: NodeId,
    /// Its loudspeaker, once it has reported one.
    pub speaker: Option<SpeakerId>,
    /// Its name.
    pub name: &'a str,
    /// When it was last heard.
    pub heard_at: Instant,
    /// Whether it has no sound; `None` if it has not reported to this node.
    pub is_silent: Option<bool>,
}

/// A change in attendance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// A listener has joined.
    Joined(NodeId, String),
    /// A listener has left with a Goodbye message.
    Quit(NodeId, String),
    /// A listener has vanished without a Goodbye message.
    Lost(NodeId, String),
    /// A listener has been added to the missing list.
    Missing(Absence),
    /// A listener has returned, and has been removed from the missing list.
    Back(Absence),
}

/// The present and missing listeners of one station.
#[derive(Debug, Default)]
pub struct Attendance {
    present: BTreeMap<NodeId, Present>,
    /// Each absence with the time at which its `for_s` was correct. Its start cannot be stored, as it may predate this computer's clock.
    missing: BTreeMap<NodeId, (Absence, Instant)>,
    /// The number of roll calls since the list was changed here or received from the leader; `None` if neither has happened.
    calls_since_change: Option<u32>,
    /// The list comes from a station that has ended, so the next station's leader may not have it.
    is_inherited: bool,
    /// The absences that followers have passed on to this leader. Each is accepted only once, since a repeat would undo a dismissal.
    inherited: BTreeSet<NodeId>,
}

#[derive(Debug, Default)]
struct Present {
    speaker: Option<SpeakerId>,
    name: String,
    joined_at: Instant,
    heard_at: Instant,
    /// Consecutive roll calls in which it was not in the roster.
    unanswered: u32,
    /// Consecutive roll calls in which it had no sound.
    silent: u32,
    has_quit: bool,
}

impl Present {
    /// Whether it takes the place of the listener with this loudspeaker and name.
    fn stands_for(&self, speaker: Option<SpeakerId>, name: &str) -> bool {
        self.name == name || speaker.is_some() && self.speaker == speaker
    }
}

impl Attendance {
    /// Calls the roll. Use this once a second, except while this node hears no other. The missing list is updated only if the node `leads`.
    pub fn call<'a>(
        &mut self,
        listeners: impl Iterator<Item = Listener<'a>>,
        leads: bool,
        now: Instant,
    ) -> Vec<Change> {
        let mut changes = Vec::new();
        self.calls_since_change = self.calls_since_change.map(|calls| calls.saturating_add(1));
        if !leads && self.calls_since_change > Some(COPY_EXPIRY_CALLS) {
            self.missing.clear();
        }
        let is_forgotten = |one: &Absence| !one.is_silent && one.for_s >= FORGOTTEN_AFTER_S;
        for absence in Vec::from_iter(self.missing(now).filter(is_forgotten)) {
            self.remove_missing(absence.node);
        }
        for present in self.present.values_mut() {
            present.unanswered += 1;
        }
        for listener in listeners {
            self.answer(listener, now, &mut changes);
        }
        let (gone, present) = std::mem::take(&mut self.present)
            .into_iter()
            .partition(|(_, one)| one.unanswered >= MISSING_AFTER_CALLS);
        self.present = present;
        for (node, gone) in gone.into_iter().filter(|(_, gone)| !gone.has_quit) {
            changes.push(Change::Lost(node, gone.name.clone()));
            let is_restarted = self.present.values().any(|new| {
                new.stands_for(gone.speaker, &gone.name) && new.joined_at > gone.heard_at
            });
            if !is_restarted {
                let for_s = seconds(now.since(gone.heard_at));
                changes.push(Change::Missing(Absence {
                    node,
                    speaker: gone.speaker,
                    name: gone.name,
                    is_silent: false,
                    for_s,
                }));
            } else if let Some(entry) = self.missing.get(&node) {
                changes.push(Change::Back(aged(entry, now)));
            }
        }
        changes.retain(|change| match change {
            Change::Missing(absence) => leads && self.add_missing(absence, now),
            Change::Back(absence) => leads && self.remove_missing(absence.node),
            _ => true,
        });
        changes
    }

    /// Handles a node's Goodbye message. The node is not reported as missing, nor as joining again while it is still in the roster.
    pub fn handle_goodbye(&mut self, node: NodeId, is_in_roster: bool) -> Option<Change> {
        let Some(present) = self.present.get_mut(&node) else {
            // It left before its first roll call. Record that, or the next call would find it in the roster and report it as joining.
            if is_in_roster {
                let quit = Present {
                    has_quit: true,
                    ..Present::default()
                };
                self.present.insert(node, quit);
            }
            return None;
        };
        let is_news = !std::mem::replace(&mut present.has_quit, true);
        let quit = is_news.then(|| Change::Quit(node, present.name.clone()));
        self.remove_missing(node);
        quit
    }

    /// Handles the end of the station. The missing list is kept for the next one.
    pub fn handle_off_air(&mut self) {
        self.present.clear();
        self.inherited.clear();
        self.is_inherited = !self.missing.is_empty();
        self.calls_since_change = self.is_inherited.then_some(0);
    }

    /// Merges a follower's missing list from the previous station into this leader's list.
    pub fn handle_inherited(&mut self, part: &Missing, now: Instant) {
        for absence in &part.absences {
            if self
                .present
                .values()
                .all(|present| !present.stands_for(absence.speaker, &absence.name))
                && self.inherited.len() < MAX_MISSING
                && self.inherited.insert(absence.node)
            {
                self.add_missing(absence, now);
            }
        }
    }

    /// Stores one part of the leader's missing list.
    pub fn handle_missing(&mut self, part: &Missing, now: Instant) {
        self.missing.retain(|node, _| *node < part.from);
        self.is_inherited = false;
        self.calls_since_change = Some(0);
        for absence in &part.absences {
            self.add_missing(absence, now);
        }
    }

    /// Removes the listeners with this name from the missing list, or all of them if `name` is `None`. Returns their names.
    pub fn dismiss(&mut self, name: Option<&str>) -> Vec<String> {
        let is_named = |absence: &Absence| {
            name.is_none_or(|name| name.to_lowercase() == absence.name.to_lowercase())
        };
        let named: Vec<Absence> = self
            .missing
            .values()
            .map(|(absence, _)| absence.clone())
            .filter(is_named)
            .collect();
        named
            .into_iter()
            .filter(|absence| self.remove_missing(absence.node))
            .map(|absence| absence.name)
            .collect()
    }

    /// Keeps only the absences that `keep` accepts. It may also update their names.
    pub fn retain_missing(&mut self, mut keep: impl FnMut(&mut Absence) -> bool) {
        let before = self.missing.len();
        self.missing.retain(|_, (absence, _)| keep(absence));
        if self.missing.len() < before {
            self.calls_since_change = Some(0);
        }
    }

    /// The missing listeners, ordered by node id.
    pub fn missing(&self, now: Instant) -> impl Iterator<Item = Absence> {
        self.missing.values().map(move |entry| aged(entry, now))
    }

    /// The parts of the missing list to send after a roll call. Usually none is due.
    pub fn poll_messages(&self, station: StationId, leads: bool, now: Instant) -> Vec<Missing> {
        let is_due = |calls: u32| {
            calls < REPEATS || calls.is_multiple_of(REPEATS) && !self.missing.is_empty()
        };
        if !(self.calls_since_change.is_some_and(is_due) && (leads || self.is_inherited)) {
            return Vec::new();
        }
        let mut parts = vec![Missing {
            station,
            from: NodeId(0),
            absences: Vec::new(),
        }];
        for absence in self.missing(now) {
            match parts
                .last_mut()
                .filter(|part| part.absences.len() < MAX_ABSENCES)
            {
                Some(part) => part.absences.push(absence),
                None => parts.push(Missing {
                    station,
                    from: absence.node,
                    absences: vec![absence],
                }),
            }
        }
        parts
    }

    fn answer(&mut self, listener: Listener<'_>, now: Instant, changes: &mut Vec<Change>) {
        let Listener {
            node,
            speaker,
            name,
            heard_at,
            is_silent,
        } = listener;
        let known = self.present.get(&node);
        if known.is_none() {
            changes.push(Change::Joined(node, name.to_owned()));
        }
        // The id of the loudspeaker may arrive after the listener has joined.
        if known.is_none_or(|known| known.speaker != speaker) {
            // A listener that joins clears the absences that it stands for, except those of silent listeners that are still present. Such a
            // listener is either another computer with the same name, or this one, which has yet to show that it has sound.
            let is_here = |other| other == node || self.present.contains_key(&other);
            let cleared = self.missing.values().filter(|(absence, _)| {
                let is_same =
                    absence.name == name || speaker.is_some() && absence.speaker == speaker;
                is_same && !(absence.is_silent && is_here(absence.node))
            });
            changes.extend(cleared.map(|entry| Change::Back(aged(entry, now))));
        }
        let present = self.present.entry(node).or_insert_with(|| Present {
            joined_at: now,
            ..Present::default()
        });
        present.speaker = speaker;
        name.clone_into(&mut present.name);
        present.heard_at = heard_at;
        present.unanswered = 0;
        match is_silent.filter(|_| !present.has_quit) {
            Some(true) => {
                present.silent = present.silent.saturating_add(1);
                if present.silent == MISSING_AFTER_CALLS && !self.missing.contains_key(&node) {
                    changes.push(Change::Missing(Absence {
                        node,
                        speaker,
                        name: name.to_owned(),
                        is_silent: true,
                        for_s: MISSING_AFTER_CALLS,
                    }));
                }
            }
            Some(false) => {
                present.silent = 0;
                changes.extend(
                    self.missing
                        .get(&node)
                        .map(|entry| Change::Back(aged(entry, now))),
                );
            }
            None => {}
        }
    }

    /// Adds an absence to the list. Returns false if the list already has it.
    fn add_missing(&mut self, absence: &Absence, now: Instant) -> bool {
        let known = self.missing.get(&absence.node);
        let is_news = known.is_none_or(|(known, _)| known.is_silent != absence.is_silent);
        if is_news && (known.is_some() || self.missing.len() < MAX_MISSING) {
            self.missing.insert(absence.node, (absence.clone(), now));
            self.calls_since_change = Some(0);
        }
        is_news
    }

    /// Removes a node from the list. Returns false if it was not listed.
    fn remove_missing(&mut self, node: NodeId) -> bool {
        let was_there = self.missing.remove(&node).is_some();
        if was_there {
            self.calls_since_change = Some(0);
        }
        was_there
    }
}

/// A stored absence, with its duration brought up to `now`.
fn aged((absence, at): &(Absence, Instant), now: Instant) -> Absence {
    let for_s = absence.for_s.saturating_add(seconds(now.since(*at)));
    Absence {
        for_s,
        ..absence.clone()
    }
}

fn seconds(time: Duration) -> u32 {
    u32::try_from(time.as_secs()).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use lanradio_wire::control::Message;

    #[derive(Default)]
    struct Leader {
        attendance: Attendance,
        now: Instant,
    }

    impl Leader {
        /// Runs `count` roll calls and describes the changes. `there` lists who answers: node, name, and whether it is silent.
        fn calls(&mut self, count: u32, there: &[(u64, &str, bool)]) -> String {
            let mut changes = Vec::new();
            for _ in 0..count {
                self.now += Duration::from_secs(1);
                let there = there.iter().map(|&(node, name, is_silent)| Listener {
                    node: NodeId(node),
                    // The nodes 1, 101, 201 and so on are processes of one loudspeaker.
                    speaker: Some(SpeakerId(node % 100)),
                    name,
                    heard_at: self.now,
                    is_silent: Some(is_silent),
                });
                changes.extend(self.attendance.call(there, true, self.now));
            }
            let words = changes.into_iter().map(|change| match change {
                Change::Joined(_, name) => format!("{name} joined"),
                Change::Quit(_, name) | Change::Lost(_, name) => format!("{name} left"),
                Change::Missing(one) => format!("{} missing for {}", one.name, one.for_s),
                Change::Back(one) => format!("{} back after {}", one.name, one.for_s),
            });
            words.collect::<Vec<_>>().join(", ")
        }
    }

    #[test]
    fn a_listener_is_missing_under_its_last_name_and_may_return_under_another() {
        let mut leader = Leader::default();
        leader.calls(2, &[(1, "bar", false)]);
        leader.calls(2, &[(1, "pub", false)]);
        assert_eq!(leader.calls(4, &[]), "pub left, pub missing for 3");
        assert_eq!(
            leader.calls(1, &[(101, "inn", false)]),
            "inn joined, pub back after 5"
        );
    }

    #[test]
    fn a_listener_that_dies_is_missing_until_its_name_returns() {
        let mut leader = Leader::default();
        assert_eq!(leader.calls(5, &[(1, "bar", false)]), "bar joined");
        assert_eq!(leader.calls(MISSING_AFTER_CALLS - 1, &[]), "");
        assert_eq!(leader.calls(997, &[]), "bar left, bar missing for 3");
        assert_eq!(
            leader.calls(9, &[(2, "bar", false)]),
            "bar joined, bar back after 1000"
        );
    }

    #[test]
    fn vanished_listener_is_forgotten_after_a_day_but_a_silent_one_is_not() {
        let mut leader = Leader::default();
        let bar = (1, "bar", true);
        leader.calls(5, &[bar, (2, "laptop", false)]);
        leader.calls(5, &[bar]);
        leader.now += Duration::from_secs(u64::from(FORGOTTEN_AFTER_S) - 10);
        for expected in [&["bar", "laptop"][..], &["bar"]] {
            assert_eq!(leader.calls(4, &[bar]), "");
            let missing = leader.attendance.missing(leader.now);
            assert_eq!(Vec::from_iter(missing.map(|one| one.name)), expected);
        }
    }

    #[test]
    fn goodbye_and_quick_restart_raise_no_alarm_but_a_dead_namesake_does() {
        let mut leader = Leader::default();
        leader.calls(
            5,
            &[
                (1, "a", false),
                (2, "b", false),
                (3, "c", false),
                (4, "c", false),
            ],
        );
        assert!(leader.attendance.handle_goodbye(NodeId(1), true).is_some());
        assert!(leader.attendance.handle_goodbye(NodeId(1), true).is_none());
        let changes = leader.calls(9, &[(5, "b", false), (3, "c", false)]);
        assert_eq!(changes, "b joined, b left, c left, c missing for 3");
    }

    #[test]
    fn a_goodbye_before_the_first_roll_call_is_no_alarm() {
        let mut leader = Leader::default();
        leader.attendance.handle_goodbye(NodeId(1), true);
        assert_eq!(
            leader.calls(3, &[(1, "guest", false)]) + &leader.calls(9, &[]),
            ""
        );
    }

    #[test]
    fn silence_is_reported_once_and_stays_dismissed_until_sound_returns() {
        let mut leader = Leader::default();
        assert_eq!(
            leader.calls(9, &[(1, "bar", true)]),
            "bar joined, bar missing for 3"
        );
        assert!(leader.attendance.dismiss(Some("hall")).is_empty());
        assert_eq!(leader.attendance.dismiss(Some("Bar")), ["bar"]);
        assert_eq!(
            leader.calls(9, &[(1, "bar", true)]) + &leader.calls(1, &[(1, "bar", false)]),
            ""
        );
        assert_eq!(leader.calls(3, &[(1, "bar", true)]), "bar missing for 3");
        assert_eq!(leader.calls(1, &[(1, "bar", false)]), "bar back after 4");
    }

    #[test]
    fn listener_that_was_silent_before_going_off_air_is_back_after_a_restart() {
        let mut leader = Leader::default();
        leader.calls(9, &[(1, "bar", true)]);
        leader.attendance.handle_off_air();
        assert_eq!(
            leader.calls(9, &[(2, "bar", false)]),
            "bar joined, bar back after 10"
        );
    }

    #[test]
    fn full_list_still_updates_a_listed_node() {
        let mut attendance = Attendance::default();
        let now = Instant::default();
        let absence = |node, is_silent| Absence {
            speaker: Some(SpeakerId(u64::MAX)),
            node: NodeId(node),
            name: "bar".into(),
            is_silent,
            for_s: 0,
        };
        for node in 0..MAX_MISSING as u64 {
            attendance.add_missing(&absence(node, true), now);
        }
        attendance.add_missing(&absence(0, false), now);
        assert_eq!(
            attendance.missing(now).filter(|one| !one.is_silent).count(),
            1
        );
    }

    #[test]
    fn full_list_and_its_dismissal_reach_a_freshly_booted_follower() {
        let mut leader = Leader::default();
        let mut follower = Attendance::default();
        let name = "n".repeat(64);
        let all: Vec<_> = (0..300)
            .map(|n| (u64::MAX - n, name.as_str(), false))
            .collect();
        leader.calls(1, &all);
        leader.calls(MISSING_AFTER_CALLS + 100 * REPEATS, &[]);
        for count in [MAX_MISSING, 0] {
            for part in leader
                .attendance
                .poll_messages(StationId(1), true, leader.now)
            {
                follower.handle_missing(&part, Instant::default());
                assert!(Message::parse(&Message::Missing(part).to_bytes()).is_ok());
            }
            assert_eq!(follower.missing.len(), count);
            assert!(
                follower
                    .missing(Instant::default())
                    .eq(leader.attendance.missing(leader.now))
            );
            leader.attendance.dismiss(None);
        }
        leader.calls(REPEATS, &[]);
        assert!(
            leader
                .attendance
                .poll_messages(StationId(1), true, leader.now)
                .is_empty()
        );
    }
}
