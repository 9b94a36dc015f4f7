//! The leader's part in the edits that can be undone: removing a song, clearing the queue and replacing it.
//!
//! Each is one operation, and so is its undo. The leader adds what the queue does not know, such as the song that users hear, and keeps the
//! timeline in step.

use std::collections::BTreeSet;
use std::time::Duration;

use super::Planning;
use super::quick_cut::frames_to_start;
use crate::station::queue::{
    EditKind, Entry, EntryId, Op, Replacement, RequestId, SharedEntry, Undo,
};
use lanradio_wire::NodeId;
use lanradio_wire::asset::Asset;
use lanradio_wire::command::{Outcome, Refusal, UndoTarget};

/// Songs that are removed within this time of each other return together.
const SAME_EDIT: Duration = Duration::from_millis(500);

impl Planning<'_> {
    /// Cuts from the outgoing song to the one that replaces it, if that is ready or there is nothing more to hear.
    pub fn finish_replacement(&mut self) {
        let queue = self.plan.queue();
        let Some(outgoing) = queue.state().outgoing else {
            return;
        };
        let horizon = self.horizon();
        if self.coming_song() != Some(outgoing) {
            self.reorder(Op::Dismiss);
        } else if self.plan.chosen().is_some() {
            return; // a user has chosen another song since
        } else if self.planner.fades_outgoing && self.is_sounding() && self.is_crossfading(horizon)
        {
            return; // one crossfade at a time
        } else if !self.is_sounding() || queue.incoming().is_some_and(|song| self.is_ready(song)) {
            self.cut_to_next();
        } else {
            return self.watch_incoming();
        }
        self.finish_command(horizon);
    }

    pub(super) fn delete(&mut self, song: EntryId, command: u64) {
        let now = self.peers.now;
        let last = self.planner.deleted_at.replace(now);
        let joins = last.is_some_and(|at| now.since(at) < SAME_EDIT);
        if self.is_chosen(song) {
            self.skip_when_ready(song);
        }
        self.skip(song);
        self.reorder(Op::Delete {
            song,
            command,
            joins,
        });
    }

    /// Replaces the queue, unless the request with the number `command` has done so already.
    pub(super) fn replace(
        &mut self,
        entries: Vec<SharedEntry>,
        command: u64,
        keeps_wishes: bool,
        fades: bool,
    ) {
        let request = RequestId::Command(command);
        if self.plan.queue().receipt(request).is_some() {
            return;
        }
        self.plan.jump = None;
        self.planner.fades_outgoing = fades;
        let horizon = self.horizon();
        let was_sounding = self.is_sounding();
        let heard = self.heard().ok().or(self.plan.queue().cued());
        let frame = |song| {
            heard
                .filter(|(id, _)| *id == song)
                .map_or(0, |(_, frame)| frame)
        };
        let current = self.coming_song().map(|song| (song, frame(song)));
        let is_new = entries
            .first()
            .is_some_and(|first| !self.plan.queue().knows(first.id));
        self.unschedule();
        if let Some(first) = entries.first() {
            self.retire_old_songs(first.id, current.map(|(song, _)| song));
        }
        self.apply(Op::Replace(Box::new(Replacement {
            entries,
            command,
            keeps_wishes,
            current,
        })));
        if !was_sounding && (is_new || self.plan.queue().state().outgoing.is_some()) {
            self.cut_to_next();
        }
        self.finish_command(horizon);
        self.apply(Op::Receipt(request, Ok(())));
    }

    /// Takes back an edit, unless somebody else has just done so.
    pub(super) fn undo(&mut self, target: UndoTarget, in_library: bool, command: u64) -> Outcome {
        let queue = self.plan.queue();
        let edit = match target {
            UndoTarget::Named(edit) | UndoTarget::Latest(Some(edit)) if self.is_undone(edit) => {
                return Ok(());
            }
            UndoTarget::Named(edit) if queue.history().is_superseded(edit) => {
                return Err(Refusal::ChangedSince);
            }
            UndoTarget::Named(edit) => edit,
            UndoTarget::Latest(_) => queue.history().undoable()?.command,
        };
        let (found, songs) = queue.history().find(edit).ok_or(Refusal::NothingToUndo)?;
        let entries = || songs.iter().map(|song| &song.entry);
        let held = entries().filter(|song| self.can_keep_packets(song));
        let undo = Undo {
            edit,
            is_whole: matches!(target, UndoTarget::Latest(_)),
            command,
            held: held.map(|song| song.id).collect(),
            owners: self.staying(entries()),
            in_library,
        };
        let interrupts = match found.kind {
            EditKind::Replace(request, _) if !undo.is_futile(songs) => {
                let current = self.coming_song().and_then(|song| queue.get(song));
                !songs.is_empty() || current.is_some_and(|song| song.intent.request == request)
            }
            _ => false,
        };
        let horizon = self.horizon();
        let was_paused = queue.is_paused();
        self.planner.deleted_at = None;
        self.unschedule();
        if interrupts {
            self.stop_song();
            self.plan.jump = None;
        }
        self.apply(Op::Undo(Box::new(undo)));
        if self.plan.queue().is_paused() && !was_paused && !self.plan.timeline.is_live() {
            self.end_run(horizon);
        }
        Ok(())
    }

    /// Forgets the songs that were played before a replacement, so that Previous cannot reach the old queue. A merge may have brought the
    /// `first` new song already.
    fn retire_old_songs(&mut self, first: EntryId, current: Option<EntryId>) {
        let queue = self.plan.queue();
        let since = queue.get(first).map_or(u64::MAX, |song| song.added);
        let old = queue.entries().filter(|song| song.added < since);
        let played = old
            .map(|song| song.id)
            .filter(|id| Some(*id) != current && !queue.is_upcoming(*id));
        for song in Vec::from_iter(played) {
            self.apply(Op::Retire(song));
        }
    }

    fn is_undone(&self, edit: u64) -> bool {
        let queue = self.plan.queue();
        let mut undone = queue.state().undone.iter();
        undone.any(|undone| undone.edit == edit) && queue.history().find(edit).is_none()
    }

    /// Whether a song can return with its packets. Those of a radio would be out of date.
    fn can_keep_packets(&self, song: &Entry) -> bool {
        let is_recording = song
            .packets
            .as_ref()
            .is_some_and(|packets| packets.is_radio);
        !is_recording && song.is_held_by(self.frames)
    }

    /// The owners of these songs that can encode them again. A sender that has no song left is about to leave, and counts as present for a
    /// while after it has.
    fn staying<'a>(&self, songs: impl Iterator<Item = &'a SharedEntry>) -> BTreeSet<NodeId> {
        let busy = self.plan.owners(self.air.next);
        let stays = |owner: &NodeId| {
            *owner == self.peers.me || busy.contains(owner) && !self.peers.has_dropped_out(*owner)
        };
        let mut owners = BTreeSet::new();
        owners.extend(songs.map(|song| song.owner));
        owners.retain(stays);
        owners
    }

    /// Whether a song is playing, as opposed to a pause, live sound or the wait for a chosen song.
    fn is_sounding(&self) -> bool {
        let queue = self.plan.queue();
        !self.air.is_idle
            && !queue.is_paused()
            && queue.cued().is_none()
            && !self.plan.timeline.is_live()
    }

    /// Whether to stop waiting for a song: a second of it is here, or no more of it will arrive.
    fn is_ready(&self, song: &Entry) -> bool {
        let enough = song.frames().unwrap_or(u64::MAX).min(frames_to_start(song));
        let is_held = song.packets.is_some() && self.frames.held_from(song.encoding, 0) >= enough;
        is_held || !self.may_arrive(song, Asset::Audio(song.encoding))
    }

    /// Stops the current song and dismisses it. The next one is cued, so that users see it even if it has to be waited for.
    fn cut_to_next(&mut self) {
        self.unschedule();
        let fades = std::mem::take(&mut self.planner.fades_outgoing) && self.has_sound();
        if !(fades && self.fade_into_replacement()) {
            self.stop_song();
        }
        self.plan.jump = None;
        self.apply(Op::Dismiss);
        if let Some((next, _)) = self.next_song() {
            self.cue_next(&next);
        }
    }
}
