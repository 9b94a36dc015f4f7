//! The effect of an undo.
//!
//! A song returns under its [restored](EntryId::restored) id, because its old one keeps its tombstone: otherwise a node that has only seen
//! the removal would remove the song again in a merge.

use std::collections::BTreeSet;

use super::history::{EditKind, MAX_EDITS, Playback, Removed};
use super::list::Key;
use super::{
    Entry, EntryId, Label, MAX_ENTRIES, Packets, Pause, Place, Queue, SharedEntry, Turn, Undo,
    Undone,
};
use lanradio_wire::command::Repeat;

impl Undo {
    /// Whether an edit has these songs, and none of them could play again. The music is then left alone.
    pub fn is_futile(&self, songs: &[Removed]) -> bool {
        !songs.is_empty() && !songs.iter().any(|song| self.can_restore(&song.entry))
    }

    fn can_restore(&self, song: &Entry) -> bool {
        self.owners.contains(&song.owner)
            || self.held.contains(&song.id)
            || song.is_pick()
            || self.in_library && song.source.is_some()
    }
}

impl Queue {
    /// The songs that an undo has put back, beginning with the one to name to the user.
    pub fn restored_by(&self, undone: &Undone) -> Vec<&SharedEntry> {
        let songs = self.entries().filter(|song| song.added == undone.operation);
        let mut songs = Vec::from_iter(songs);
        let first = songs.iter().position(|song| Some(song.id) == undone.cued);
        songs.rotate_left(first.unwrap_or(0));
        songs
    }

    pub(super) fn undo(&mut self, undo: &Undo, number: u64) {
        let Some((edit, mut songs)) = self.history.take(undo.edit, undo.is_whole) else {
            return;
        };
        let mut undone = Undone {
            command: undo.command,
            edit: undo.edit,
            operation: number,
            cued: None,
            skipped: 0,
        };
        if undo.is_futile(&songs) {
            undone.skipped = songs.len();
            return self.record_undo(undone);
        }
        if let EditKind::Replace(request, playback) = edit.kind {
            self.dismiss();
            self.sweep(undo.command, number, |_, entry| {
                request.is_some() && entry.intent.request == request
            });
            self.revert(songs, playback, undo, &mut undone);
        } else {
            if edit.kind == EditKind::Delete {
                // Each removal refers to the neighbours that the earlier ones have left.
                songs.reverse();
            }
            let were_neighbours = |song: &Removed, next: &Removed| {
                edit.kind == EditKind::Clear && next.previous == Some(song.entry.id)
            };
            for run in songs.chunk_by_mut(were_neighbours) {
                let place = self.former_place(&run[0]);
                self.restore_songs(run, place, undo, &mut undone);
            }
        }
        self.state.interlude = edit.interlude.or(self.state.interlude);
        self.record_undo(undone);
    }

    /// Puts a replaced queue back after the cursor. Wishes, and songs that were added since, stay.
    fn revert(
        &mut self,
        mut songs: Vec<Removed>,
        playback: Playback,
        undo: &Undo,
        undone: &mut Undone,
    ) {
        let wishes = self.waiting_wishes(self.state.cursor.entry());
        let location = |entry: &Entry| Some(entry.source?.location());
        let wished = wishes.iter().filter_map(|wish| location(self.get(*wish)?));
        let wished = BTreeSet::from_iter(wished);
        let is_wished_again = |song: &Removed| {
            song.entry.intent.wisher.is_some()
                && song.turn == Turn::Once
                && playback.cue.is_none_or(|(id, _)| id != song.entry.id)
                && location(&song.entry).is_some_and(|location| wished.contains(&location))
        };
        songs.retain(|song| !is_wished_again(song));
        let repeat = self.restore_songs(&mut songs, Place::Next, undo, undone);
        if let Some((id, frame)) = playback.cue
            && let Some(song) = self.get(id.restored()).cloned()
        {
            self.move_wishes(&wishes, Some(song.id));
            // A radio has no length, and continues live.
            self.cue(song.id, song.expected_frames().map_or(0, |_| frame));
            undone.cued = Some(song.id);
        }
        if let Some(repeat) = repeat {
            self.set_repeat(repeat, undone.operation);
            self.state.repeats_one = playback.repeats_one;
            self.state.pause = playback.is_paused.then_some(Pause::User);
        }
    }

    /// Adds songs again, one after the other, and returns the repeat mode that they ask for; `None` if none has returned. A song is skipped
    /// if nothing could supply it, or the queue is full.
    fn restore_songs(
        &mut self,
        songs: &mut [Removed],
        place: Place,
        undo: &Undo,
        undone: &mut Undone,
    ) -> Option<Repeat> {
        let mut entries = Vec::new();
        let mut repeat = Repeat::Off;
        for song in songs {
            if self.knows(song.entry.id.restored()) {
                continue;
            }
            if !undo.can_restore(&song.entry) || self.len() + entries.len() >= MAX_ENTRIES {
                undone.skipped += 1;
                continue;
            }
            if song.turn == Turn::Looped {
                repeat = Repeat::All;
            }
            entries.push(self.renew(song, undo, undone.operation));
        }
        let mut entries = entries.into_iter();
        let mut first = entries.next()?;
        self.insert(&mut first, place, undone.operation);
        if repeat == Repeat::All {
            self.begin_loop(undone.operation);
        }
        let key = self.main.key(first.id).unwrap_or(Key::MAX);
        self.main.insert_after(key, entries);
        Some(repeat)
    }

    /// Turns a removed song into the entry as which it returns. Doing so in place saves copying a long list.
    fn renew(&self, song: &mut Removed, undo: &Undo, number: u64) -> SharedEntry {
        let old = song.entry.make_mut();
        let stays = undo.owners.contains(&old.owner);
        let mut entry = Entry {
            // Without its list, a song is a pick, which any node with the library can adopt.
            list: old.list.filter(|_| stays && !self.is_cleared(old)),
            source: old.source,
            intent: old.intent,
            label: std::mem::take(&mut old.label),
            added: number,
            ..Entry::new(old.id.restored(), old.owner, song.turn, &Label::default())
        };
        if let Some(mut packets) = old.packets.take().filter(|_| undo.held.contains(&old.id)) {
            packets.encoder = Packets::NO_ENCODER;
            entry.encoding = old.encoding;
            entry.packets = Some(packets);
        }
        *old = entry;
        song.entry.clone()
    }

    /// The place next to a former neighbour, which may itself have been removed and restored since.
    fn former_place(&self, song: &Removed) -> Place {
        let find = |id: Option<EntryId>| {
            let ids = std::iter::successors(id, |id| Some(id.restored()));
            ids.take(MAX_EDITS + 1).find(|id| self.get(*id).is_some())
        };
        if song.was_played {
            return Place::Played;
        }
        let after = find(song.previous).map(Place::After);
        let before = || find(song.next).map(Place::Before);
        after.or_else(before).unwrap_or(Place::Next)
    }

    fn record_undo(&mut self, undone: Undone) {
        if self.state.undone.len() >= MAX_EDITS {
            self.state.undone.pop_front();
        }
        self.state.undone.push_back(undone);
    }
}
