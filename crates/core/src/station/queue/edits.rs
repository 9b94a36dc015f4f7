//! The effect of the operations by which users remove songs: deleting one, clearing the queue and replacing it.

use std::collections::BTreeSet;

use super::history::{Edit, EditKind, Playback, Removed};
use super::{
    Cause, Cursor, Entry, EntryId, MAX_OWNERS, MAX_PROPOSED, Pause, Place, Queue, Replacement,
    SharedEntry, Sweep, Turn,
};
use lanradio_wire::command::Repeat;

/// How many sweeps the state keeps. The winning side of a partition must still have the last one from before the split.
const MAX_SWEEPS: usize = 16;

impl Queue {
    /// The first available song after the [outgoing](super::State::outgoing) one. The leader cuts to it as soon as it is ready. There is
    /// none if all songs of the replacement have failed, because a song that is added later must not cut the music.
    pub fn incoming(&self) -> Option<&SharedEntry> {
        let key = self.main.key(self.state.outgoing?)?;
        let after = || self.select(&self.main, [(key + 1, u64::MAX), (0, 0)], |_| true);
        let replaces =
            |song: &SharedEntry| song.intent.request.is_some_and(|id| self.has_sweep(id));
        after()
            .next()
            .filter(|_| after().take(MAX_PROPOSED).any(replaces))
    }

    pub(super) fn has_sweep(&self, id: u64) -> bool {
        self.state.sweeps.iter().any(|sweep| sweep.id == id)
    }

    pub(super) fn delete(&mut self, id: EntryId, command: u64, joins: bool) {
        let Some((entry, key)) = self.main.get(id).zip(self.main.key(id)) else {
            return;
        };
        // The leader moves the cursor past the current song before it removes that.
        let was_current = self.passed().next().is_some_and(|last| last.id == id);
        let song = Removed {
            previous: self.main.range(..key).next_back().map(|entry| entry.id),
            next: self.after(id).map(|entry| entry.id),
            was_played: !was_current && !self.is_upcoming(id),
            ..self.removed_by(command, entry)
        };
        let latest = self.history.latest().map(|edit| edit.kind);
        if !joins || latest != Some(EditKind::Delete) {
            self.record_edit(command, EditKind::Delete);
        }
        self.history.extend([song]);
        self.remove(id, Cause::Removed);
    }

    pub(super) fn clear(&mut self, kept: Option<EntryId>, command: u64, number: u64) {
        let is_cleared = |queue: &Queue, entry: &Entry| {
            Some(entry.id) != kept && entry.turn != Turn::Fallback && queue.is_upcoming(entry.id)
        };
        let songs = self.removed_where(command, is_cleared);
        if !songs.is_empty() {
            self.record_edit(command, EditKind::Clear);
            self.history.extend(songs);
        }
        self.end_lists();
        self.sweep(command, number, is_cleared);
        self.state.outgoing = None;
        self.state.is_cleared = true;
        // The loop stays, because MPD apps clear and then add.
        self.state.left_in_loop = kept.filter(|_| self.is_looped());
    }

    pub(super) fn replace(&mut self, replacement: &mut Replacement, number: u64) {
        let Some(first) = replacement.entries.first().cloned() else {
            return;
        };
        let request = first.intent.request;
        let is_new = !self.knows(first.id);
        // A merge may have brought the songs already. They then replace only the older ones.
        let since = if is_new {
            number
        } else {
            let mut songs = self.entries();
            let own = songs.find(|entry| entry.intent.request == request);
            own.map_or(0, |entry| entry.added)
        };
        let current = replacement
            .current
            .filter(|(id, _)| self.main.get(*id).is_some_and(|entry| entry.added < since));
        let outgoing = current.map(|(id, _)| id);
        let mut wishes = self.waiting_wishes(outgoing);
        wishes.retain(|_| replacement.keeps_wishes);
        if self.state.outgoing != outgoing {
            self.dismiss();
        }

        let kept = BTreeSet::from_iter(wishes.iter().copied());
        let is_old = |queue: &Queue, entry: &Entry| {
            entry.added < since
                && entry.turn != Turn::Fallback
                && !kept.contains(&entry.id)
                && (Some(entry.id) == outgoing || queue.is_upcoming(entry.id))
        };
        // A song that is outgoing already belongs to the previous replacement's edit.
        let songs = self.removed_where(replacement.command, |queue, entry| {
            is_old(queue, entry) && Some(entry.id) != queue.state.outgoing
        });
        let has_old_songs = outgoing.is_some() || !songs.is_empty();
        if is_new || has_old_songs {
            let playback = self.playback(current, &songs);
            self.record_edit(replacement.command, EditKind::Replace(request, playback));
            self.history.extend(songs);
        }
        if is_new {
            self.end_lists();
            self.state.interlude = None;
        }
        self.state.repeats_one = false;
        if has_old_songs {
            let id = request.unwrap_or(replacement.command);
            self.sweep(id, number, |queue, entry| {
                is_old(queue, entry) && Some(entry.id) != outgoing
            });
        }

        self.state.outgoing = outgoing;
        if let Some(outgoing) = outgoing {
            self.state.cursor = Cursor::After(outgoing);
        }
        if is_new {
            self.set_repeat(Repeat::Off, number);
            // The wishes wait at the end, so that they cannot come before the first song.
            self.move_wishes(&wishes, None);
            self.add(&mut replacement.entries, Place::Next, number);
            self.move_wishes(&wishes, Some(first.id));
        }
        let is_looped = first.turn == Turn::Looped;
        self.set_repeat(if is_looped { Repeat::All } else { Repeat::Off }, number);
        self.state.pause = None;
    }

    /// Removes the outgoing song.
    pub(super) fn dismiss(&mut self) {
        if let Some(song) = self.state.outgoing {
            self.remove(song, Cause::Swept);
        }
    }

    /// Removes the matching entries, and records that as the sweep `id`.
    pub(super) fn sweep(
        &mut self,
        id: u64,
        operation: u64,
        is_swept: impl Fn(&Queue, &Entry) -> bool,
    ) {
        if self.state.sweeps.len() >= MAX_SWEEPS {
            self.state.sweeps.pop_front();
        }
        self.state.sweeps.push_back(Sweep { id, operation });
        self.state.interlude = None;
        self.remove_where(is_swept);
    }

    /// The wishes and guests' uploads that have yet to play, in play order.
    pub(super) fn waiting_wishes(&self, current: Option<EntryId>) -> Vec<EntryId> {
        let is_waiting = |entry: &&SharedEntry| {
            entry.intent.is_wished_for() && !self.repeats(entry) && Some(entry.id) != current
        };
        let wishes = self.upcoming().filter(is_waiting);
        wishes.map(|wish| wish.id).collect()
    }

    /// Puts wishes directly after a song, or at the end. Staff hear their choice at once, and guests do not have to wait for all of it.
    pub(super) fn move_wishes(&mut self, wishes: &[EntryId], mut after: Option<EntryId>) {
        for id in wishes {
            if let Some(wish) = self.main.remove(*id) {
                let key = after.and_then(|after| self.main.key(after));
                self.main.insert_after(key.unwrap_or(u64::MAX), [wish]);
                after = Some(*id);
            }
        }
    }

    /// Ends the lists that are still being added.
    fn end_lists(&mut self) {
        if self.state.cleared.len() >= MAX_OWNERS {
            self.state.cleared.clear();
        }
        self.state.cleared.extend(&self.state.adding);
    }

    fn record_edit(&mut self, command: u64, kind: EditKind) {
        self.history.push(Edit {
            command,
            kind,
            interlude: self.state.interlude.filter(|_| kind != EditKind::Delete),
            is_rearranged: false,
        });
    }

    /// What an undo returns to, if `songs` are replaced while `current` is playing.
    fn playback(&self, current: Option<(EntryId, u64)>, songs: &[Removed]) -> Playback {
        let current = current.filter(|(id, _)| Some(*id) != self.state.outgoing);
        let next = || {
            let songs = songs.iter().map(|song| song.entry.id);
            songs.min_by_key(|id| self.rank(*id)).map(|id| (id, 0))
        };
        Playback {
            cue: current.or_else(next),
            repeats_one: self.state.repeats_one,
            is_paused: self.state.pause == Some(Pause::User),
        }
    }

    /// The records of the matching entries of the main list, in list order.
    fn removed_where(
        &self,
        command: u64,
        is_removed: impl Fn(&Queue, &Entry) -> bool,
    ) -> Vec<Removed> {
        let mut songs: Vec<Removed> = Vec::new();
        let mut previous = None;
        let mut run_start = 0;
        for entry in self.entries() {
            if is_removed(self, entry) {
                songs.push(Removed {
                    previous,
                    ..self.removed_by(command, entry)
                });
            } else {
                for song in &mut songs[run_start..] {
                    song.next = Some(entry.id);
                }
                run_start = songs.len();
            }
            previous = Some(entry.id);
        }
        songs
    }

    fn removed_by(&self, command: u64, entry: &SharedEntry) -> Removed {
        Removed {
            entry: entry.clone(),
            command,
            turn: if self.repeats(entry) {
                Turn::Looped
            } else {
                Turn::Once
            },
            previous: None,
            next: None,
            was_played: false,
        }
    }
}
