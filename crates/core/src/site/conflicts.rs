//! Detection of this node's edits that have lost to one whose author did not know them.
//!
//! The stamps cannot tell such a conflict from an ordinary later edit, which a node that was away also learns of only in a merge. So the
//! node remembers when it made its edits, and when each other node last had the same document.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use super::document::Document;
use crate::station::roster::MAX_NODES;
use lanradio_wire::site::{Field, Key, Stamp};
use lanradio_wire::time::Instant;

/// The most edited fields that are remembered.
const MAX_EDITS: usize = 256;
/// How long an overruled edit is reported, unless somebody changes that setting again.
const REPORTED_FOR: Duration = Duration::from_secs(3_600);

/// This node's latest edits, and the latest of them that was overruled.
#[derive(Debug, Default)]
pub(super) struct Conflicts {
    /// The oldest is first.
    edits: VecDeque<Version>,
    /// When the node at each address last had the same document as this one.
    agreed_at: BTreeMap<SocketAddr, Instant>,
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

    /// Records that the node at `addr` has all of this node's edits.
    pub(super) fn handle_agreement(&mut self, addr: SocketAddr, now: Instant) {
        if self.agreed_at.len() < MAX_NODES || self.agreed_at.contains_key(&addr) {
            self.agreed_at.insert(addr, now);
        }
    }

    /// Handles a merge in which the node at `from` replaces the field `old` with `new`.
    pub(super) fn handle_replaced(
        &mut self,
        key: &Key,
        [old, new]: [&Field; 2],
        from: SocketAddr,
        now: Instant,
    ) {
        let agreed_at = self.agreed_at.get(&from);
        let is_conflict = self.edits.iter().any(|edit| {
            edit.key == *key && edit.stamp == old.stamp && agreed_at.is_none_or(|at| *at < edit.at)
        });
        if is_conflict {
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
