//! The undo history: the latest edits by which users have removed songs.
//!
//! It is part of the replicated queue, so an undo has the same result through every node and under every leader.

use std::collections::VecDeque;

use minicbor::{Decode, Encode};

use super::{Entry, EntryId, MAX_ENTRIES, SharedEntry, Turn};
use lanradio_wire::command::Refusal;
use lanradio_wire::{NodeId, TrackId};

/// How many edits can be undone in a row.
pub(super) const MAX_EDITS: usize = 8;

/// The edits that can be undone, oldest first. Together they have at most [`MAX_ENTRIES`] songs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    edits: VecDeque<(Edit, Vec<Removed>)>,
}

/// One edit, without its songs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Edit {
    /// The number of the command that made it, or of the first of several removals.
    #[n(0)]
    pub command: u64,
    /// What it did.
    #[n(1)]
    pub kind: EditKind,
    /// The interlude that it has ended.
    #[n(2)]
    pub interlude: Option<u64>,
    /// A user has shuffled or moved songs since.
    #[n(3)]
    #[cbor(default)]
    pub is_rearranged: bool,
}

/// What an edit did.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum EditKind {
    /// It removed single songs, in quick succession.
    #[n(0)]
    Delete,
    /// It cleared the queue.
    #[n(1)]
    Clear,
    /// It replaced the queue with the songs of this request, and ended this playback.
    #[n(2)]
    Replace(#[n(0)] Option<u64>, #[n(1)] Playback),
}

/// How a queue was playing when it was replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Playback {
    /// The song that was playing, or else the next one, and the frame from which to continue it.
    #[n(0)]
    pub cue: Option<(EntryId, u64)>,
    /// That song was repeating.
    #[n(1)]
    pub repeats_one: bool,
    /// A user had paused the music.
    #[n(2)]
    pub is_paused: bool,
}

/// A song that an edit has removed, and its former place.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Removed {
    /// The entry as it was.
    #[n(0)]
    pub entry: SharedEntry,
    /// The number of the command that removed it.
    #[n(1)]
    pub command: u64,
    /// The turn to restore it with, so that a song that repeated will repeat again.
    #[n(2)]
    pub turn: Turn,
    /// The entry that came before it.
    #[n(3)]
    pub previous: Option<EntryId>,
    /// The first entry after it that stayed.
    #[n(4)]
    pub next: Option<EntryId>,
    /// It had already been played.
    #[n(5)]
    pub was_played: bool,
}

impl History {
    /// The edits, oldest first.
    pub fn edits(&self) -> impl DoubleEndedIterator<Item = &Edit> {
        self.edits.iter().map(|(edit, _)| edit)
    }

    /// The newest edit.
    pub fn latest(&self) -> Option<&Edit> {
        self.edits().next_back()
    }

    /// The edit that a bare undo takes back.
    ///
    /// # Errors
    /// If there is none, or it is a replacement whose songs have been rearranged. The user then means the order, and not the music.
    pub fn undoable(&self) -> Result<&Edit, Refusal> {
        let edit = self.latest().ok_or(Refusal::NothingToUndo)?;
        match edit.kind {
            EditKind::Replace(..) if edit.is_rearranged => Err(Refusal::Rearranged),
            _ => Ok(edit),
        }
    }

    /// The edit that the command with this number has made or joined, with its songs.
    pub fn find(&self, command: u64) -> Option<(&Edit, &[Removed])> {
        let (edit, songs) = &self.edits[self.position(command)?];
        Some((edit, songs))
    }

    /// Whether the queue has been cleared or replaced since that command.
    pub fn is_superseded(&self, command: u64) -> bool {
        self.position(command).is_some_and(|at| {
            let mut later = self.edits().skip(at + 1);
            later.any(|edit| edit.kind != EditKind::Delete)
        })
    }

    /// The songs that may return, oldest first.
    pub fn songs(&self) -> impl Iterator<Item = &SharedEntry> {
        let songs = self.edits.iter().flat_map(|(_, songs)| songs);
        songs.map(|song| &song.entry)
    }

    /// Their number.
    pub fn count(&self) -> usize {
        self.edits.iter().map(|(_, songs)| songs.len()).sum()
    }

    /// Their whole encodings.
    pub fn encodings(&self) -> impl Iterator<Item = TrackId> {
        let whole = self.songs().filter(|song| song.is_whole());
        whole.map(|song| song.encoding)
    }

    /// Drops the edit that this command has made, and all earlier ones.
    pub fn expire(&mut self, command: u64) {
        if let Some(at) = self.position(command) {
            self.edits.drain(..=at);
        }
    }

    /// This history for a new station that `founder` leads. The other owners may not take part in it, so the founder takes their songs.
    pub fn inherited_by(&self, founder: NodeId) -> History {
        let mut history = self.clone();
        let songs = history.edits.iter_mut().flat_map(|(_, songs)| songs);
        for song in songs.filter(|song| song.entry.owner != founder) {
            let entry = Entry {
                owner: founder,
                list: None,
                ..Entry::clone(&song.entry)
            };
            song.entry = entry.into();
        }
        history
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &(Edit, Vec<Removed>)> {
        self.edits.iter()
    }

    /// Begins an edit.
    pub(super) fn push(&mut self, edit: Edit) {
        self.edits.push_back((edit, Vec::new()));
        if self.edits.len() > MAX_EDITS {
            self.edits.pop_front();
        }
    }

    /// Records that a shuffle or a move has followed all of its edits.
    pub(super) fn mark_rearranged(&mut self) {
        for (edit, _) in &mut self.edits {
            edit.is_rearranged = true;
        }
    }

    /// Adds songs to the latest edit.
    pub(super) fn extend(&mut self, removed: impl IntoIterator<Item = Removed>) {
        if let Some((_, songs)) = self.edits.back_mut() {
            songs.extend(removed);
        }
        while self.count() > MAX_ENTRIES {
            self.edits.pop_front();
        }
    }

    /// Takes out the songs that this command has removed or, if the edit `is_whole`, all songs of its edit.
    pub(super) fn take(&mut self, command: u64, is_whole: bool) -> Option<(Edit, Vec<Removed>)> {
        let at = self.position(command)?;
        let (edit, songs) = &mut self.edits[at];
        let is_taken = |song: &mut Removed| is_whole || song.command == command;
        let taken = (*edit, songs.extract_if(.., is_taken).collect());
        match songs.first() {
            Some(first) => edit.command = first.command,
            None => _ = self.edits.remove(at),
        }
        Some(taken)
    }

    fn position(&self, command: u64) -> Option<usize> {
        self.edits.iter().rposition(|(edit, songs)| {
            let has_joined = || songs.iter().any(|song| song.command == command);
            edit.command == command || edit.kind == EditKind::Delete && has_joined()
        })
    }
}
