//! The union of a site's folder indexes, with its lookups and lists.

pub(crate) mod playlist;
pub(crate) mod search;
#[cfg(test)]
mod tests;
pub(crate) mod views;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use crate::albums::Albums;
use crate::credits::Credits;
use crate::duplicates;
use crate::files::Files;
use crate::folder_index::FolderIndex;
use crate::former::{FormerSong, FormerSongs};
use crate::ids::{AlbumId, FolderIndexId, SongId};
use crate::playlists::Playlists;
use crate::text::{fold, search_key};
use crate::tree::Tree;
use crate::union::{Ranks, Union};
use crate::years::{YearIndex, Years};
use playlist::Playlist;
use views::{Album, Artist, Folder, Genre, Song};

/// All songs of a site. It is immutable: a change to any folder index makes a new catalog.
pub struct Catalog {
    union: Union,
    tree: Tree,
    albums: Albums,
    artists: Credits,
    genres: Credits,
    years: YearIndex,
    playlists: Playlists,
    /// The union's entries without the duplicates.
    songs: Vec<u32>,
    files: Files,
    former: Arc<FormerSongs>,
}

/// An iterator over songs, albums or the like. It knows its length and skips in constant time, which makes paging cheap.
#[derive(Clone)]
pub struct List<'a, T> {
    catalog: &'a Catalog,
    /// The remaining positions in `order`. Without an `order`, these are the item indexes themselves.
    range: Range<u32>,
    order: Option<&'a [u32]>,
    view: fn(&'a Catalog, u32) -> T,
}

impl Catalog {
    /// Merges folder indexes, each with its availability. Their order does not matter.
    ///
    /// `copies` are the [locations](SongId::location) of songs that are available even if their folder index is not.
    pub fn new(folder_indexes: Vec<(Arc<FolderIndex>, bool)>, copies: &BTreeSet<u64>) -> Catalog {
        let mut union = Union::new(folder_indexes, copies);
        let merged = duplicates::merge(&mut union);
        let tree = Tree::new(&mut union);
        let ranks = Ranks::new(&union);
        let albums = Albums::new(&union, &ranks);
        let credits = |fields| Credits::new(&union, &ranks, &albums, fields);
        let artists = credits(&[|row| row.artist, |row| row.album_artist]);
        let genres = credits(&[|row| row.genre]);
        let years = YearIndex::new(&union, &albums);
        let playlists = Playlists::new(&union, &tree);
        Catalog {
            songs: union.songs().collect(),
            files: Files::new(&union, &merged),
            former: Arc::default(),
            union,
            tree,
            albums,
            artists,
            genres,
            years,
            playlists,
        }
    }

    /// Lets the `former` ids of songs that have moved find them.
    #[must_use]
    pub fn remembering(mut self, former: Arc<FormerSongs>) -> Catalog {
        self.files.remember(&self.union, &former);
        Catalog { former, ..self }
    }

    /// The songs whose ids have left the library, whether or not they are back under another.
    pub fn former(&self) -> &Arc<FormerSongs> {
        &self.former
    }

    /// What identifies the song with this id on other computers, even if it has left the library.
    pub fn describe(&self, id: SongId) -> Option<FormerSong> {
        let Some(found) = self.files.find(&self.union, id.location(), Some(id)) else {
            return self.former.get(id).cloned();
        };
        let entry = self.union.entry(found.entry);
        Some(FormerSong::of(
            self.union.folder_index(entry.origin),
            entry.row,
        ))
    }

    /// The present ids of those `songs` that the library has, by their old ids.
    pub fn recognise(&self, songs: &FormerSongs) -> BTreeMap<SongId, SongId> {
        let found = songs.find_in(&self.union).into_iter();
        found
            .map(|(old, entry)| {
                let song = Song::new(self, entry);
                (
                    old,
                    song.files().find(|file| *file == old).unwrap_or(song.id()),
                )
            })
            .collect()
    }

    /// The number of songs. One with several files counts once.
    pub fn len(&self) -> usize {
        self.songs.len()
    }

    /// True if there are no songs.
    pub fn is_empty(&self) -> bool {
        self.songs.is_empty()
    }

    /// The song that has a file with this id, or had one before it was moved.
    pub fn song(&self, id: SongId) -> Option<Song<'_>> {
        let found = self.files.find(&self.union, id.location(), Some(id))?;
        Some(Song::found(self, &found))
    }

    /// Like [`Catalog::song`], for the [location](SongId::location) of an id.
    pub fn by_location(&self, location: u64) -> Option<Song<'_>> {
        let found = self.files.find(&self.union, location, None)?;
        Some(Song::found(self, &found))
    }

    /// The song with exactly this [path](Song::path).
    pub fn by_path(&self, path: &str) -> Option<Song<'_>> {
        let song = self.tree.find_song(&self.union, path)?;
        Some(Song::new(self, song))
    }

    /// All songs by path, with a folder's own songs before those of its subfolders.
    pub fn songs(&self) -> List<'_, Song<'_>> {
        self.list(&self.songs, Song::new)
    }

    /// All albums, by artist and title. Compilations without an album artist come last.
    pub fn albums(&self) -> List<'_, Album<'_>> {
        self.range(0..self.albums.list.len() as u32, Album::new)
    }

    /// The album with this id.
    pub fn album(&self, id: AlbumId) -> Option<Album<'_>> {
        self.albums.find(id).map(|album| Album::new(self, album))
    }

    /// The albums that have this [name](Album::is_named), by artist.
    pub fn albums_named(&self, name: &str) -> impl Iterator<Item = Album<'_>> {
        let name = search_key(name);
        self.albums().filter(move |album| album.has_key(&name))
    }

    /// All artists and album artists, by name.
    pub fn artists(&self) -> List<'_, Artist<'_>> {
        self.list(&self.artists.listed, Artist::new)
    }

    /// The artist of this name, regardless of case and accents.
    pub fn artist(&self, name: &str) -> Option<Artist<'_>> {
        let artist = self.artists.find(&self.union, name)?;
        Some(Artist::new(self, artist))
    }

    /// All genres, by name.
    pub fn genres(&self) -> List<'_, Genre<'_>> {
        self.list(&self.genres.listed, Genre::new)
    }

    /// The genre of this name, regardless of case and accents.
    pub fn genre(&self, name: &str) -> Option<Genre<'_>> {
        let genre = self.genres.find(&self.union, name)?;
        Some(Genre::new(self, genre))
    }

    /// The years that have songs in ascending order, each with the number of its songs.
    pub fn years(&self) -> impl ExactSizeIterator<Item = (u16, usize)> {
        let years = self.years.years.iter().enumerate();
        years.map(|(index, year)| (*year, self.years.songs.get(index as u32).len()))
    }

    /// The songs from these years: year by year, and album by album.
    pub fn songs_from(&self, years: Years) -> List<'_, Song<'_>> {
        self.list(self.years.songs_from(years), Song::new)
    }

    /// All playlist files, by name.
    pub fn playlists(&self) -> List<'_, Playlist<'_>> {
        self.range(0..self.playlists.list.len() as u32, Playlist::new)
    }

    /// The playlist file with this name or path, regardless of case and accents.
    pub fn playlist(&self, name: &str) -> Option<Playlist<'_>> {
        let playlist = self.playlists.find(name)?;
        Some(Playlist::new(self, playlist))
    }

    /// The folder with this path, where `""` is the root. Slashes at either end are ignored.
    pub fn folder(&self, path: &str) -> Option<Folder<'_>> {
        let folder = self.tree.find_folder(&self.union, path.trim_matches('/'))?;
        Some(Folder::new(self, folder))
    }

    /// The folders with this name, or with this path if it has a slash, regardless of case and accents. The one with exactly this path comes
    /// first, and then the shallowest.
    pub fn folders_named(&self, name: &str) -> Vec<Folder<'_>> {
        let path = name.trim_matches('/');
        let wanted = fold(path);
        let mut named = Vec::new();
        let mut waiting = VecDeque::from_iter(self.folder(""));
        while let Some(folder) = waiting.pop_front() {
            let own = if name.contains('/') {
                folder.path()
            } else {
                folder.name()
            };
            if fold(own) == wanted {
                named.push(folder);
            }
            waiting.extend(folder.folders());
        }
        named.sort_by_key(|folder| folder.path() != path);
        named
    }

    /// The folder indexes that have the file with this id, the available ones first.
    pub fn folder_indexes_of(&self, song: SongId) -> impl Iterator<Item = FolderIndexId> {
        let folder_indexes = self
            .union
            .folder_indexes
            .iter()
            .map(|(folder_index, _)| folder_index);
        folder_indexes.filter_map(move |folder_index| {
            folder_index.contains(song).then_some(folder_index.id())
        })
    }

    /// Whether the song that an `earlier` catalog had at this location has been deleted from a folder that is still there. An empty folder
    /// may be the mount point of an unplugged disk.
    pub fn has_deleted(&self, location: u64, earlier: &Catalog) -> bool {
        let is_there = |id| {
            let mut folder_indexes = self.union.folder_indexes.iter();
            folder_indexes
                .any(|(index, is_available)| index.id() == id && *is_available && !index.is_empty())
        };
        let was_in_folder = |song: Song<'_>| {
            !song.is_uploaded() && earlier.folder_indexes_of(song.id()).any(is_there)
        };
        self.by_location(location).is_none()
            && earlier.by_location(location).is_some_and(was_in_folder)
    }

    /// Whether an entry repeats the song of a better one that `is_included`.
    fn is_repeat(&self, entry: u32, is_included: impl Fn(u32) -> bool) -> bool {
        self.union.entry(entry).is_duplicate && {
            let files = self.files.duplicates.of(SongId(self.union.row(entry).id));
            let mut better = files.take_while(|file| file.entry != entry);
            better.any(|file| is_included(file.entry))
        }
    }

    fn range<'a, T>(&'a self, range: Range<u32>, view: fn(&'a Catalog, u32) -> T) -> List<'a, T> {
        List {
            catalog: self,
            range,
            order: None,
            view,
        }
    }

    fn list<'a, T>(&'a self, order: &'a [u32], view: fn(&'a Catalog, u32) -> T) -> List<'a, T> {
        List {
            order: Some(order),
            ..self.range(0..order.len() as u32, view)
        }
    }
}

impl Default for Catalog {
    fn default() -> Catalog {
        Catalog::new(Vec::new(), &BTreeSet::new())
    }
}

impl fmt::Debug for Catalog {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Catalog({} songs)", self.len())
    }
}

impl<T> List<'_, T> {
    fn at(&self, position: u32) -> T {
        let index = self
            .order
            .map_or(position, |order| order[position as usize]);
        (self.view)(self.catalog, index)
    }
}

impl<T> Iterator for List<'_, T> {
    type Item = T;

    fn next(&mut self) -> Option<T> {
        self.range.next().map(|position| self.at(position))
    }

    fn nth(&mut self, skipped: usize) -> Option<T> {
        self.range.nth(skipped).map(|position| self.at(position))
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.range.size_hint()
    }

    fn count(self) -> usize {
        self.range.len()
    }
}

impl<T> DoubleEndedIterator for List<'_, T> {
    fn next_back(&mut self) -> Option<T> {
        self.range.next_back().map(|position| self.at(position))
    }
}

impl<T> ExactSizeIterator for List<'_, T> {}
