//! The lookup of songs by the ids of their files, including duplicates and files that have moved.

use crate::duplicates::{Duplicates, File, Merged};
use crate::former::FormerSongs;
use crate::ids::SongId;
use crate::union::Union;

/// Every id that stands for a song. Each list is sorted by [`SongId::location_first`], so that it finds both ids and locations.
#[derive(Debug)]
pub(crate) struct Files {
    /// The union's entries.
    listed: Vec<u32>,
    pub(crate) duplicates: Duplicates,
    /// The old ids of files that have moved, each with its entry.
    moved: Vec<(SongId, u32)>,
}

/// The result of a lookup.
pub(crate) struct Found<'a> {
    pub(crate) entry: u32,
    /// The file that was asked for, if another one is listed in its place.
    pub(crate) file: Option<&'a File>,
}

impl Files {
    pub(crate) fn new(union: &Union, merged: &[Merged]) -> Files {
        let key = |entry: &u32| SongId(union.row(*entry).id).location_first();
        let mut listed: Vec<u32> = union.indexes().collect();
        listed.sort_by_cached_key(key);
        let entry_of =
            |id: SongId| listed[listed.partition_point(|entry| key(entry) < id.location_first())];
        Files {
            duplicates: Duplicates::new(union, merged, entry_of),
            listed,
            moved: Vec::new(),
        }
    }

    /// Makes the old ids of moved files find them.
    pub(crate) fn remember(&mut self, union: &Union, former: &FormerSongs) {
        self.moved = former.find_in(union);
    }

    /// Finds the song at a location. With an `id`, it must have exactly that one.
    pub(crate) fn find(
        &self,
        union: &Union,
        location: u64,
        id: Option<SongId>,
    ) -> Option<Found<'_>> {
        let wanted = Wanted { location, id };
        let listed = wanted.among(&self.listed, |entry| SongId(union.row(*entry).id));
        if let Some(&entry) = listed {
            return Some(Found { entry, file: None });
        }
        if let Some(file) = wanted.among(self.duplicates.files(), |file| file.id) {
            return Some(Found {
                entry: file.entry,
                file: Some(file),
            });
        }
        let &(_, entry) = wanted.among(&self.moved, |(id, _)| *id)?;
        Some(Found { entry, file: None })
    }
}

#[derive(Clone, Copy)]
struct Wanted {
    location: u64,
    id: Option<SongId>,
}

impl Wanted {
    fn among<T>(self, sorted: &[T], id_of: impl Fn(&T) -> SongId) -> Option<&T> {
        let first = (self.location, self.id.unwrap_or_default());
        let item =
            sorted.get(sorted.partition_point(|item| id_of(item).location_first() < first))?;
        let id = id_of(item);
        (id.location() == self.location && self.id.is_none_or(|wanted| wanted == id))
            .then_some(item)
    }
}
