//! The albums of a catalog, and their ids.
//!
//! An id is a hash of an artist and a title, as release 0.1.2 groups the songs. An album that it lists in several parts has the id of the
//! first, and is also found by those of the others. Ids that scripts and rules have kept therefore stay valid.

mod grouping;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use crate::groups::Groups;
use crate::ids::{AlbumId, hash};
use crate::text::fold;
use crate::union::{Name, Ranks, Union};
use grouping::Rules;

/// The artist of a compilation that names none.
pub(crate) const VARIOUS_ARTISTS: &str = "Various Artists";
/// Marks a song without an album in `of_song`. An `Option` would double the size of that list.
const NO_ALBUM: u32 = u32::MAX;

#[derive(Debug)]
pub(crate) struct Albums {
    /// The albums, sorted by artist and title.
    pub(crate) list: Vec<AlbumEntry>,
    /// The songs of each album, sorted by disc and track.
    pub(crate) songs: Groups,
    /// Every id with its index into `list`, sorted.
    by_id: Vec<(AlbumId, u32)>,
    /// The album of each song, or [`NO_ALBUM`].
    of_song: Vec<u32>,
    /// The disc of each song whose album has more discs than its tags and names say.
    pub(crate) discs: BTreeMap<u32, u16>,
}

#[derive(Debug)]
pub(crate) struct AlbumEntry {
    pub(crate) id: AlbumId,
    pub(crate) title: Name,
    /// `None` stands for [`VARIOUS_ARTISTS`].
    pub(crate) artist: Option<Name>,
}

impl Albums {
    pub(crate) fn new(union: &Union, ranks: &Ranks) -> Albums {
        let ids = legacy_ids(union, ranks);
        let albums = grouping::albums(union, ranks, Rules::Current);
        let mut list = Vec::with_capacity(albums.len());
        let mut members = Vec::with_capacity(union.entries.len());
        let mut of_song = vec![NO_ALBUM; union.entries.len()];
        let mut by_id = BTreeMap::new();
        let mut discs = BTreeMap::new();
        for (index, album) in (0..).zip(albums) {
            let mut own_id = None;
            for track in &album.tracks {
                members.push((index, track.song));
                of_song[track.song as usize] = index;
                if let Entry::Vacant(free) = by_id.entry(ids[track.song as usize]) {
                    own_id.get_or_insert(*free.key());
                    free.insert(index);
                }
            }
            if album.is_renumbered {
                discs.extend(album.tracks.iter().map(|track| (track.song, track.disc)));
            }
            let first = album.tracks[0].song;
            // No id is left for the second part of what that release takes for one album.
            let id = own_id.unwrap_or_else(|| AlbumId(hash(&union.row(first).id.to_be_bytes())));
            by_id.insert(id, index);
            list.push(AlbumEntry {
                id,
                title: union.name(first, |row| row.album),
                artist: album.artist,
            });
        }
        Albums {
            songs: Groups::new(list.len(), &members),
            list,
            by_id: by_id.into_iter().collect(),
            of_song,
            discs,
        }
    }

    pub(crate) fn find(&self, id: AlbumId) -> Option<u32> {
        let found = self.by_id.binary_search_by_key(&id, |(id, _)| *id);
        found.ok().map(|at| self.by_id[at].1)
    }

    pub(crate) fn of_song(&self, song: u32) -> Option<u32> {
        Some(self.of_song[song as usize]).filter(|album| *album != NO_ALBUM)
    }

    /// All songs of the catalog: album by album, followed by the songs without an album.
    pub(crate) fn all_songs(&self, union: &Union) -> impl Iterator<Item = u32> {
        let loose = union.songs().filter(|song| self.of_song(*song).is_none());
        let in_albums = self.songs.span(0..self.list.len());
        in_albums.iter().copied().chain(loose)
    }
}

/// For each song that has an album tag, the id of its album in release 0.1.2.
fn legacy_ids(union: &Union, ranks: &Ranks) -> Vec<AlbumId> {
    let mut ids = vec![AlbumId::default(); union.entries.len()];
    let albums = grouping::albums(union, ranks, Rules::Legacy);
    for same_name in albums.chunk_by(|a, b| a.name(ranks) == b.name(ranks)) {
        for (ordinal, album) in same_name.iter().enumerate() {
            // A tab cannot occur in a name.
            let artist = album.artist.map_or("\t", |name| union.text(name));
            let title = union.text(union.name(album.tracks[0].song, |row| row.album));
            let identity = format!("{}\n{}\n{ordinal}", fold(artist), fold(title));
            let id = AlbumId(hash(identity.as_bytes()));
            for track in &album.tracks {
                ids[track.song as usize] = id;
            }
        }
    }
    ids
}
