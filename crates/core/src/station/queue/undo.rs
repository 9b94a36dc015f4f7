//! The effect of an undo.
//!
//! A song returns under its [restored](EntryId::restored) id, because its old one keeps its tombstone: otherwise a node that has only seen
//! the removal would remove the song again in a merge.

use std::collections::BTreeSet;

use super::history::{EditKind, MAX_EDITS, Playback, Removed};
use super::{Entry, EntryId, Packets, Pause, Place, Queue, SharedEntry, Turn, Undo, Undone};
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
            for song in &songs {
                self.restore_song(song, self.former_place(song), undo, &mut undone);
            }
        }
        self.state.interlude = edit.interlude.or(self.state.interlude);
        self.record_undo(undone);
    }

    /// Puts a replaced queue back after the cursor. Wishes, and songs that were added since, stay.
    fn revert(
        &mut self,
        songs: Vec<Removed>,
        playback: Playback,
        undo: &Undo,
        undone: &mut Undone,
    ) {
        let wishes = self.waiting_wishes(self.state.cursor.entry());
        let location = |entry: &Entry| Some(entry.source?.location());
        let wished = wishes.iter().filter_map(|wish| location(self.get(*wish)?));
        let wished = BTreeSet::from_iter(wished);
        let is_wished_again = |song: &&Removed| {
            song.entry.intent.wisher.is_some()
                && song.turn == Turn::Once
                && playback.cue.is_none_or(|(id, _)| id != song.entry.id)
                && location(&song.entry).is_some_and(|location| wished.contains(&location))
        };
        let mut place = Place::Next;
        let mut repeat = Repeat::Off;
        for song in songs.iter().filter(|song| !is_wished_again(song)) {
            if let Some(id) = self.restore_song(song, place, undo, undone) {
                place = Place::After(id);
                if song.turn == Turn::Looped {
                    repeat = Repeat::All;
                }
            }
        }
        if let Some((id, frame)) = playback.cue
            && let Some(song) = self.get(id.restored()).cloned()
        {
            self.move_wishes(&wishes, Some(song.id));
            // A radio has no length, and continues live.
            self.cue(song.id, song.expected_frames().map_or(0, |_| frame));
            undone.cued = Some(song.id);
        }
        if place != Place::Next {
            self.set_repeat(repeat, undone.operation);
            self.state.repeats_one = playback.repeats_one;
            self.state.pause = playback.is_paused.then_some(Pause::User);
        }
    }

    /// Adds a song again, and returns its new id. It is skipped if nothing could supply it, or the queue is full.
    fn restore_song(
        &mut self,
        song: &Removed,
        place: Place,
        undo: &Undo,
        undone: &mut Undone,
    ) -> Option<EntryId> {
        let old = &song.entry;
        let id = old.id.restored();
        if self.knows(id) {
            return None;
        }
        if !undo.can_restore(old) || self.is_full() {
            undone.skipped += 1;
            return None;
        }
        let stays = undo.owners.contains(&old.owner);
        let mut entry = Entry {
            // Without its list, a song is a pick, which any node with the library can adopt.
            list: old.list.filter(|_| stays && !self.is_cleared(old)),
            source: old.source,
            intent: old.intent,
            ..Entry::new(id, old.owner, song.turn, &old.label)
        };
        if let Some(packets) = old.packets.as_ref().filter(|_| undo.held.contains(&old.id)) {
            entry.encoding = old.encoding;
            entry.packets = Some(Box::new(Packets {
                encoder: Packets::NO_ENCODER,
                ..Packets::clone(packets)
            }));
        }

        self.insert(&mut entry.into(), place, undone.operation);
        Some(id)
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
