//! The songs and albums of each artist, or of each genre.
//!
//! A song belongs to every value of its tags, so a duet is under both artists. The whole tag can be looked up too, because that is what a
//! song shows, but it is not listed.

use crate::albums::Albums;
use crate::groups::Groups;
use crate::text::sort_key;
use crate::union::{Field, Name, Ranks, Union};

#[derive(Debug)]
pub(crate) struct Credits {
    /// In alphabetical order, each as its first song spells it.
    pub(crate) names: Vec<Name>,
    /// The indexes of the names that are listed.
    pub(crate) listed: Vec<u32>,
    /// The songs of each name: album by album, followed by the songs without an album.
    pub(crate) songs: Groups,
    pub(crate) albums: Groups,
}

/// What is known about one rank while the songs are gone through.
#[derive(Clone, Copy, Default)]
struct Tally {
    name: Option<Name>,
    is_listed: bool,
    latest_song: Option<u32>,
    latest_album: Option<u32>,
}

impl Credits {
    /// Groups the songs by the names in these fields.
    pub(crate) fn new(union: &Union, ranks: &Ranks, albums: &Albums, fields: &[Field]) -> Credits {
        let mut tallies = vec![Tally::default(); ranks.count];
        let mut of_songs = Vec::with_capacity(union.entries.len());
        let mut of_albums = Vec::new();
        for song in albums.all_songs(union) {
            for (name, is_listed) in fields.iter().flat_map(|field| names(union, song, *field)) {
                let rank = ranks.of(name);
                if rank == 0 {
                    continue;
                }
                let tally = &mut tallies[rank as usize];
                tally.name.get_or_insert(name);
                tally.is_listed |= is_listed;
                if tally.latest_song.replace(song) != Some(song) {
                    of_songs.push((rank, song));
                }
                if let Some(album) = albums.of_song(song)
                    && tally.latest_album.replace(album) != Some(album)
                {
                    of_albums.push((rank, album));
                }
            }
        }
        let mut names = Vec::new();
        let mut listed = Vec::new();
        let mut index_of_rank = Vec::with_capacity(tallies.len());
        for tally in tallies {
            let index = names.len() as u32;
            index_of_rank.push(index);
            names.extend(tally.name);
            listed.extend(tally.is_listed.then_some(index));
        }
        for (group, _) in of_songs.iter_mut().chain(&mut of_albums) {
            *group = index_of_rank[*group as usize];
        }
        names.shrink_to_fit();
        listed.shrink_to_fit();
        Credits {
            songs: Groups::new(names.len(), &of_songs),
            albums: Groups::new(names.len(), &of_albums),
            names,
            listed,
        }
    }

    pub(crate) fn find(&self, union: &Union, name: &str) -> Option<u32> {
        let key = |name: &Name| sort_key(union.text(*name));
        let found = self.names.binary_search_by_key(&sort_key(name), key);
        found.ok().map(|index| index as u32)
    }
}

/// A song's tag and its values, each with whether it is listed.
fn names(union: &Union, song: u32, field: Field) -> impl Iterator<Item = (Name, bool)> {
    let tag = union.name(song, field);
    let values = union.values(tag);
    std::iter::once((tag, values.len() == 0)).chain(values.map(|value| (value, true)))
}
