//! Detection of this node's edits that have lost to one whose author did not know them.
//!
//! The stamps cannot tell such a conflict from an ordinary later edit, which a node that was away also learns of only in a merge. So the
//! node remembers when it made its edits, and when each other node last had the same document.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use super::document::Document;
use crate::station::roster::MAX_NODES;
use lanradio_wire::NodeId;
use lanradio_wire::site::{Field, Key, Stamp};
use lanradio_wire::time::Instant;

/// The most edited fields that are remembered.
const MAX_EDITS: usize = 256;
/// How long an overruled edit is reported, unless somebody changes that setting again.
const REPORTED_FOR: Duration = Duration::from_secs(3_600);
/// A node that has not had this node's document for this many beacon intervals has been separated from it. A node that has agreed more
/// recently may know an edit without having shown that yet.
const SEPARATED_AFTER_INTERVALS: u32 = 2;

/// This node's latest edits, and the latest of them that was overruled.
#[derive(Debug, Default)]
pub(super) struct Conflicts {
    /// The oldest is first.
    edits: VecDeque<Version>,
    /// When each process last had the same document as this one.
    agreed_at: BTreeMap<NodeId, Instant>,
    /// The version that has overruled an edit.
    winner: Option<Version>,
}

/// A version of a field, and when this node got it.
#[derive(Debug)]
struct Version {
    key: Key,
    stamp: Stamp,
    at: Instant,
}

impl Conflicts {
    /// Records the fields of an edit that a person has made at this node.
    pub(super) fn handle_edit(&mut self, fields: &[(Key, Field)], now: Instant) {
        for (key, field) in fields.iter().take(MAX_EDITS) {
            if self.edits.len() >= MAX_EDITS {
                self.edits.pop_front();
            }
            self.edits.push_back(Version::of(key, field, now));
        }
    }

    /// Records that `process` has all of this node's edits. If the table is full, the oldest agreement makes way.
    pub(super) fn handle_agreement(&mut self, process: NodeId, now: Instant) {
        self.agreed_at.insert(process, now);
        if self.agreed_at.len() > MAX_NODES
            && let Some((&oldest, _)) = self.agreed_at.iter().min_by_key(|(_, at)| **at)
        {
            self.agreed_at.remove(&oldest);
        }
    }

    /// Handles a merge in which `sender` replaces the field `old` with `new`. The nodes send a beacon every `interval`.
    pub(super) fn handle_replaced(
        &mut self,
        key: &Key,
        [old, new]: [&Field; 2],
        sender: NodeId,
        interval: Duration,
        now: Instant,
    ) {
        // An author that this node has never met may have had the edit from others, so the sender stands in for it.
        let author = self.agreed_at.get(&new.stamp.author);
        let agreed_at = author.or_else(|| self.agreed_at.get(&sender));
        let was_separated =
            agreed_at.is_none_or(|at| now.since(*at) >= SEPARATED_AFTER_INTERVALS * interval);
        let has_missed_edit = self.edits.iter().any(|edit| {
            edit.key == *key && edit.stamp == old.stamp && agreed_at.is_none_or(|at| *at < edit.at)
        });
        if was_separated && has_missed_edit {
            self.winner = Some(Version::of(key, new, now));
        }
    }

    /// The field whose edit was overruled lately, if nobody has changed it since.
    pub(super) fn overruled(&self, document: &Document, now: Instant) -> Option<&Key> {
        let Version { key, stamp, at } = self.winner.as_ref()?;
        let is_unchanged = document.field(key)?.stamp == *stamp;
        (is_unchanged && now.since(*at) < REPORTED_FOR).then_some(key)
    }
}

impl Version {
    fn of(key: &Key, field: &Field, at: Instant) -> Version {
        Version {
            key: key.clone(),
            stamp: field.stamp,
            at,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const INTERVAL: Duration = Duration::from_secs(3);
    const SENDER: NodeId = NodeId(1);
    const AUTHOR: NodeId = NodeId(2);

    fn at(second: u64) -> Instant {
        Instant::default() + Duration::from_secs(second)
    }

    /// Whether an edit of second 100 counts as overruled by a version that arrives in second `merged`, after these agreements.
    fn is_overruled(agreements: &[(NodeId, u64)], merged: u64) -> bool {
        let key = Key::new("settings", "site", "name");
        let [old, new] = [(1, NodeId(0)), (2, AUTHOR)].map(|(counter, author)| Field {
            stamp: Stamp { counter, author },
            value: None,
        });
        let mut conflicts = Conflicts::default();
        conflicts.handle_edit(&[(key.clone(), old.clone())], at(100));
        for (process, second) in agreements {
            conflicts.handle_agreement(*process, at(*second));
        }
        assert!(conflicts.agreed_at.len() <= MAX_NODES);
        conflicts.handle_replaced(&key, [&old, &new], SENDER, INTERVAL, at(merged));
        conflicts.winner.is_some()
    }

    #[test]
    fn author_decides_and_the_sender_stands_in_for_a_stranger() {
        assert!(is_overruled(&[(AUTHOR, 99), (SENDER, 119)], 120));
        assert!(!is_overruled(&[(AUTHOR, 101), (SENDER, 99)], 120));
        assert!(is_overruled(&[(SENDER, 99)], 120));
        assert!(!is_overruled(&[(SENDER, 101)], 120));
        assert!(is_overruled(&[], 120));
    }

    #[test]
    fn edit_that_follows_before_its_authors_next_beacon_is_no_conflict() {
        assert!(!is_overruled(&[(AUTHOR, 99)], 102));
    }

    #[test]
    fn full_table_still_records_new_processes() {
        let gone = (10..).take(MAX_NODES).map(|number| (NodeId(number), 1));
        let agreements = Vec::from_iter(gone.chain([(AUTHOR, 101)]));
        assert!(!is_overruled(&agreements, 120));
    }
}
