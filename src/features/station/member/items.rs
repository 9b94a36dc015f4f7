//! The files behind this node's songs.
//!
//! A node keeps an [`Item`] for each file, address and upload that it was given. It keeps none for a song of the library, which it looks up
//! by the entry's source when the song's turn is near.

use std::ops::Bound;

use super::Member;
use crate::sources::item::Item;
use lanradio_catalog::{Catalog, Song};
use lanradio_core::station::Node;
use lanradio_core::station::queue::{Entry, EntryId, SharedEntry};

/// How many file names are checked against the queue each second, so that the cost does not grow with the queue.
const FILES_CHECKED: usize = 256;

impl Member {
    /// The item that this node was given for a song, even if an undo has just restored the song under a new id.
    pub(crate) fn given_item(&self, song: EntryId) -> Option<&Item> {
        self.files
            .get(&song)
            .or_else(|| self.files.get(&song.before_restore()))
    }

    /// What to encode for a song, if that is available now.
    pub(crate) fn item(&self, song: EntryId) -> Option<Item> {
        let node = self.engine.node();
        let catalog = self.site_library.catalog();
        let listed = || {
            self.site_library
                .item(library_song(&catalog, node.song(song)?)?.id())
        };
        let mut item = self.given_item(song).cloned().or_else(listed)?;
        if let Some(song) = node.song(song) {
            join_album(&mut item, song, node);
        }
        Some(item)
    }

    /// Whether this node encodes a song from a file or an address, which unlike a pipe can be read again.
    pub(crate) fn has_file(&self, song: EntryId) -> bool {
        let node = self.engine.node();
        let has_source =
            |entry: &Entry| entry.owner == node.config().node && entry.source.is_some();
        self.given_item(song).is_some() || node.song(song).is_some_and(|entry| has_source(entry))
    }

    /// Whether this node could encode one of its songs again now.
    pub(super) fn can_encode(&self, song: EntryId) -> bool {
        let catalog = self.site_library.catalog();
        let entry = self.engine.node().plan().queue().get(song);
        self.given_item(song).is_some() || entry.is_some_and(|entry| is_available(&catalog, entry))
    }

    /// Drops the items of songs that have left the queue for good.
    pub(super) fn forget_files(&mut self) {
        let after = self
            .last_checked_file
            .map_or(Bound::Unbounded, Bound::Excluded);
        let songs = self
            .files
            .range((after, Bound::Unbounded))
            .take(FILES_CHECKED);
        let songs: Vec<EntryId> = songs.map(|(song, _)| *song).collect();
        self.last_checked_file = songs.get(FILES_CHECKED - 1).copied();
        let node = self.engine.node();
        for song in songs.into_iter().filter(|song| !node.supplies(*song)) {
            if node.supplies(song.restored()) {
                let item = self.files.remove(&song);
                self.files.extend(item.map(|item| (song.restored(), item)));
            } else if !node.may_return(song) {
                self.files.remove(&song);
            }
        }
    }
}

/// The library's song for an entry of the queue.
pub(crate) fn library_song<'a>(catalog: &'a Catalog, entry: &Entry) -> Option<Song<'a>> {
    catalog.by_location(entry.source?.location())
}

/// Whether the library can supply the file of an entry.
pub(crate) fn is_available(catalog: &Catalog, entry: &Entry) -> bool {
    library_song(catalog, entry).is_some_and(|song| song.is_available())
}

/// Tells the `item` of a song how to meet its neighbours.
fn join_album(item: &mut Item, song: &SharedEntry, node: &Node) {
    let queue = node.plan().queue();
    let [before, after] = node.neighbours(song);
    let mut pairs = before
        .zip(Some(song))
        .into_iter()
        .chain(Some(song).zip(after));
    item.may_be_in_album = pairs
        .any(|(one, next)| one.label.may_precede(&next.label) && !queue.are_shuffled(one, next));
    let before = before.filter(|before| queue.continues_album(before, song));
    item.opening_gain_cdb = before.and_then(|before| Some(before.gains()?.last_cdb));
    // The parts of one file share its gain wherever they are.
    if item.part.is_none() {
        // The scan of a command's files knows the next one before the queue does.
        let is_followed =
            after.map_or(item.is_in_album, |after| queue.continues_album(song, after));
        item.is_in_album = before.is_some() || is_followed;
    }
}
