//! A node's part in the undo history: the age of each edit, and the history of a station that has ended.
//!
//! The queue knows no time, so every node notes when it first sees an edit, and whichever leads lets it expire. An undo while nothing is on
//! air founds a station, whose queue inherits the history.

use std::time::Duration;

use super::{Node, NodeContext};
use crate::station::plan::Origin;
use crate::station::queue::{EntryId, History, IdSet, Stamp};
use lanradio_wire::TrackId;
use lanradio_wire::time::Instant;

/// How long an edit can be undone.
const UNDOABLE_FOR: Duration = Duration::from_secs(3_600);

/// What a node knows of the history besides the queue.
#[derive(Debug, Default)]
pub(super) struct Edits {
    /// The history of the last station whose whole queue this node had.
    past: History,
    /// The edits, oldest first, each by its command and with the time at which it was first seen.
    seen: Vec<(u64, Instant)>,
    /// The state of the queue when the edits were last compared.
    stamp: Stamp,
    /// The songs of the history, and their whole encodings from the oldest on.
    songs: IdSet,
    encodings: Vec<TrackId>,
}

impl Node {
    /// The edits that can be undone, in this station or else in the last one.
    pub fn history(&self) -> &History {
        self.ctx.history()
    }

    /// Whether this song has been removed, and may yet return.
    pub fn may_return(&self, song: EntryId) -> bool {
        self.ctx.edits.songs.contains(&song)
    }

    /// The whole encodings of the songs that may return, oldest first.
    pub fn removed_encodings(&self) -> impl Iterator<Item = TrackId> {
        self.ctx.edits.encodings.iter().copied()
    }
}

impl NodeContext {
    /// Notes the edits that are new, and lets those of an ended station expire.
    pub(super) fn review_edits(&mut self) {
        let plan = &self.session.plan;
        let stamp = plan.queue().stamp();
        let expired = self.expired_edit().filter(|_| !plan.has_whole_queue());
        if let Some(command) = expired {
            self.edits.past.expire(command);
        } else if std::mem::replace(&mut self.edits.stamp, stamp) == stamp {
            return;
        }
        if plan.has_whole_queue() {
            self.edits.past = History::default();
        } else if *plan.origin() == Origin::Partial && expired.is_none() {
            return; // the history arrives last
        }
        let history = self.history();
        let known = &self.edits.seen;
        let first_seen = |command| known.iter().find(|(other, _)| *other == command).copied();
        let seen = history
            .edits()
            .map(|edit| first_seen(edit.command).unwrap_or((edit.command, self.now)));
        let seen = Vec::from_iter(seen);
        if seen == *known && history.count() == self.edits.songs.len() {
            return;
        }
        let mut songs = IdSet::with_capacity_and_hasher(history.count(), Default::default());
        songs.extend(history.songs().map(|song| song.id));
        self.edits.encodings = history.encodings().collect();
        self.edits.songs = songs;
        self.edits.seen = seen;
    }

    /// The command of the latest edit that is too old to be undone.
    pub(super) fn expired_edit(&self) -> Option<u64> {
        let mut seen = self.edits.seen.iter();
        let expired = seen.rfind(|(_, at)| self.now.since(*at) >= UNDOABLE_FOR);
        expired.map(|(command, _)| *command)
    }

    /// Keeps the history of the station that this node is leaving.
    pub(super) fn keep_history(&mut self) {
        self.edits.past = self.history().clone();
    }

    /// Passes the history on to the station that this node founds.
    pub(super) fn pass_on_history(&mut self) {
        let history = self.edits.past.inherited_by(self.config.node);
        self.session.plan.inherit(history);
    }

    fn history(&self) -> &History {
        let plan = &self.session.plan;
        if plan.has_whole_queue() {
            plan.queue().history()
        } else {
            &self.edits.past
        }
    }
}
