//! Songs, albums, artists, genres and folders as cheap references into a catalog.

use super::{Catalog, List};
use crate::albums::{AlbumEntry, VARIOUS_ARTISTS};
use crate::discs::Position;
use crate::duplicates::File;
use crate::files::Found;
use crate::folder_index::Row;
use crate::ids::{AlbumId, SongId};
use crate::text::{join, search_key, split};
use crate::union::Field;
use crate::years::year_of_song;

macro_rules! view {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug)]
        pub struct $name<'a> {
            catalog: &'a Catalog,
            index: u32,
        }

        impl<'a> $name<'a> {
            pub(super) fn new(catalog: &'a Catalog, index: u32) -> $name<'a> {
                $name { catalog, index }
            }
        }
    };
}

/// A file, or a track of a cue sheet. Missing tags are returned as empty strings.
#[derive(Clone, Copy, Debug)]
pub struct Song<'a> {
    catalog: &'a Catalog,
    index: u32,
    /// The file that was asked for, if an equal one with the same path is listed in its place.
    file: Option<&'a File>,
}

view! {
    /// Songs with the same album title that belong together.
    Album
}
view! {
    /// An artist or album artist. Spellings that differ only in case and accents are one artist.
    Artist
}
view! {
    /// A genre. Spellings that differ only in case and accents are one genre.
    Genre
}
view! {
    /// A folder of the merged tree. Every folder except the root has songs in or below it.
    Folder
}

impl<'a> Song<'a> {
    pub(super) fn new(catalog: &'a Catalog, index: u32) -> Song<'a> {
        Song::found(
            catalog,
            &Found {
                entry: index,
                file: None,
            },
        )
    }

    pub(super) fn found(catalog: &'a Catalog, found: &Found<'a>) -> Song<'a> {
        Song {
            catalog,
            index: found.entry,
            file: found.file,
        }
    }

    /// The id of this file of the song, which is stable for as long as the file keeps its path.
    pub fn id(&self) -> SongId {
        self.file.map_or(SongId(self.row().id), |file| file.id)
    }

    /// The source id that a queue entry uses for it, which changes when the file is modified.
    pub fn source(&self) -> u64 {
        self.file.map_or(self.row().source(), |file| file.source)
    }

    /// The ids of all files that are this song, beginning with its own.
    pub fn files(&self) -> impl Iterator<Item = SongId> + use<'a> {
        let own = self.id();
        let all = self.catalog.files.duplicates.of(own).map(|file| file.id);
        std::iter::once(own).chain(all.filter(move |id| *id != own))
    }

    /// The file by which albums and artists list the song. It is the same for all files of one song.
    #[must_use]
    pub fn main(&self) -> Song<'a> {
        let main = self.catalog.files.duplicates.of(self.id()).next();
        Song::new(self.catalog, main.map_or(self.index, |file| file.entry))
    }

    /// Its place in the order by path.
    pub fn rank(&self) -> u32 {
        self.index
    }

    /// Its path, with `/` as the separator. It is unique within the catalog.
    pub fn path(&self) -> String {
        join(self.folder_path(), self.file_name())
    }

    /// The path of its folder, which is empty for the root.
    pub fn folder_path(&self) -> &'a str {
        self.catalog.union.folder(self.index)
    }

    /// The last part of its path.
    pub fn file_name(&self) -> &'a str {
        self.catalog.tree.name(&self.catalog.union, self.index)
    }

    /// Its title, or else the name of its file.
    pub fn title(&self) -> &'a str {
        let entry = self.catalog.union.entry(self.index);
        let table = &self.catalog.union.folder_index(entry.origin).table;
        table.titles.get(entry.row)
    }

    /// True if `name` is its title, or "title by artist", apart from what a search ignores.
    pub fn is_named(&self, name: &str) -> bool {
        let artists = self.artists().chain([self.artist()]).map(search_key);
        is_title(&search_key(name), &search_key(self.title()), artists)
    }

    /// Its artists, as they are shown.
    pub fn artist(&self) -> &'a str {
        self.text(|row| row.artist)
    }

    /// Each of its artists.
    pub fn artists(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        self.values(|row| row.artist)
    }

    /// The title of its album.
    pub fn album(&self) -> &'a str {
        self.text(|row| row.album)
    }

    /// Its album artist tag, which may be empty. [`Album::artist`] falls back to other tags.
    pub fn album_artist(&self) -> &'a str {
        self.text(|row| row.album_artist)
    }

    /// Each of the artists in that tag.
    pub fn album_artists(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        self.values(|row| row.album_artist)
    }

    /// Its genres, as they are shown.
    pub fn genre(&self) -> &'a str {
        self.text(|row| row.genre)
    }

    /// Each of its genres.
    pub fn genres(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        self.values(|row| row.genre)
    }

    /// The date or year, as the tag has it.
    pub fn date(&self) -> &'a str {
        self.text(|row| row.date)
    }

    /// The year in its date.
    pub fn year(&self) -> Option<u16> {
        year_of_song(&self.catalog.union, self.index)
    }

    /// Its album, if it has an album tag.
    pub fn album_id(&self) -> Option<AlbumId> {
        let album = self.catalog.albums.of_song(self.main().index)?;
        Some(Album::new(self.catalog, album).id())
    }

    /// The number of its disc, from its tags, the name of its folder or file, or where the track numbers start again.
    pub fn disc(&self) -> Option<u16> {
        let counted = self.catalog.albums.discs.get(&self.main().index).copied();
        counted.or_else(|| Some(self.position().disc).filter(|disc| *disc > 0))
    }

    /// Its number on that disc.
    pub fn track(&self) -> Option<u16> {
        Some(self.position().track).filter(|track| *track > 0)
    }

    /// Its length in frames of 20 ms, or 0 if that is unknown.
    pub fn frames(&self) -> u64 {
        self.row().frames.into()
    }

    /// When the file was modified, in seconds since 1970.
    pub fn modified_s(&self) -> i64 {
        self.row().modified_s
    }

    /// The size of its file, or 0 if that is unknown.
    pub fn bytes(&self) -> u64 {
        let entry = self.catalog.union.entry(self.index);
        let supplement = &self.catalog.union.folder_index(entry.origin).supplement;
        supplement.sizes.get(entry.row)
    }

    /// True if there is artwork in the file or beside it.
    pub fn has_artwork(&self) -> bool {
        self.row().has_artwork()
    }

    /// True if the folder index of one of its files is available, or a node has a copy.
    pub fn is_available(&self) -> bool {
        self.catalog.union.entry(self.index).is_available
    }

    /// True if some computer keeps it on disk as an upload.
    pub fn is_uploaded(&self) -> bool {
        let mut folder_indexes = self.catalog.union.folder_indexes.iter();
        folder_indexes.any(|(folder_index, _)| folder_index.is_uploaded(self.id()))
    }

    fn row(&self) -> &'a Row {
        self.catalog.union.row(self.index)
    }

    fn position(&self) -> Position {
        Position::of(&self.catalog.union, self.index)
    }

    fn text(&self, field: Field) -> &'a str {
        let union = &self.catalog.union;
        union.text(union.name(self.index, field))
    }

    fn values(&self, field: Field) -> impl Iterator<Item = &'a str> + use<'a> {
        let union = &self.catalog.union;
        let tag = union.name(self.index, field);
        let values = union.values(tag);
        let only = (values.len() == 0).then_some(tag);
        let texts = values.chain(only).map(|name| union.text(name));
        texts.filter(|text| !text.is_empty())
    }
}

impl<'a> Album<'a> {
    /// The album's id. It is the same on every node, and stable for as long as the album keeps its artist and title.
    pub fn id(&self) -> AlbumId {
        self.entry().id
    }

    /// Its title.
    pub fn title(&self) -> &'a str {
        self.catalog.union.text(self.entry().title)
    }

    /// Its album artist, or else the artist of its songs, or "Various Artists".
    pub fn artist(&self) -> &'a str {
        let name = self.entry().artist;
        name.map_or(VARIOUS_ARTISTS, |name| self.catalog.union.text(name))
    }

    /// True if `name` is its title, or "title by artist", apart from what a search ignores.
    pub fn is_named(&self, name: &str) -> bool {
        self.has_key(&search_key(name))
    }

    /// The first date among its songs. It is empty if they have none.
    pub fn date(&self) -> &'a str {
        let mut dates = self.songs().map(|song| song.date());
        dates.find(|date| !date.is_empty()).unwrap_or_default()
    }

    /// A song whose artwork stands for the album: the first that has any, and an available one if possible.
    pub fn artwork(&self) -> Option<SongId> {
        let mut songs = self.songs().filter(Song::has_artwork);
        let available = songs.clone().find(Song::is_available);
        available.or_else(|| songs.next()).map(|song| song.id())
    }

    /// True if any of its songs is available.
    pub fn is_available(&self) -> bool {
        self.songs().any(|song| song.is_available())
    }

    /// Its songs, by disc and track.
    pub fn songs(&self) -> List<'a, Song<'a>> {
        let songs = self.catalog.albums.songs.get(self.index);
        self.catalog.list(songs, Song::new)
    }

    pub(super) fn has_key(&self, key: &str) -> bool {
        let artist = std::iter::once_with(|| search_key(self.artist()));
        is_title(key, self.catalog.union.key(self.entry().title), artist)
    }

    fn entry(&self) -> &'a AlbumEntry {
        &self.catalog.albums.list[self.index as usize]
    }
}

impl<'a> Artist<'a> {
    /// The name, as its first song spells it.
    pub fn name(&self) -> &'a str {
        let name = self.catalog.artists.names[self.index as usize];
        self.catalog.union.text(name)
    }

    /// The albums that have a song of this artist.
    pub fn albums(&self) -> List<'a, Album<'a>> {
        let albums = self.catalog.artists.albums.get(self.index);
        self.catalog.list(albums, Album::new)
    }

    /// The songs with this artist or album artist: album by album, and then those without an album.
    pub fn songs(&self) -> List<'a, Song<'a>> {
        let songs = self.catalog.artists.songs.get(self.index);
        self.catalog.list(songs, Song::new)
    }
}

impl<'a> Genre<'a> {
    /// The name, as its first song spells it.
    pub fn name(&self) -> &'a str {
        let name = self.catalog.genres.names[self.index as usize];
        self.catalog.union.text(name)
    }

    /// The albums that have a song of this genre.
    pub fn albums(&self) -> List<'a, Album<'a>> {
        let albums = self.catalog.genres.albums.get(self.index);
        self.catalog.list(albums, Album::new)
    }

    /// Its songs: album by album, and then those without an album.
    pub fn songs(&self) -> List<'a, Song<'a>> {
        let songs = self.catalog.genres.songs.get(self.index);
        self.catalog.list(songs, Song::new)
    }
}

impl<'a> Folder<'a> {
    /// The last part of its path.
    pub fn name(&self) -> &'a str {
        split(self.path()).1
    }

    /// Its path, which is empty for the root.
    pub fn path(&self) -> &'a str {
        self.catalog.tree.path(&self.catalog.union, self.index)
    }

    /// Its subfolders, by name.
    pub fn folders(&self) -> List<'a, Folder<'a>> {
        let folders = self.catalog.tree.subfolders.get(self.index);
        self.catalog.list(folders, Folder::new)
    }

    /// The songs directly in it, by name, or by disc and track if they are one album.
    pub fn songs(&self) -> List<'a, Song<'a>> {
        let songs = self.catalog.tree.own_songs(self.index);
        self.catalog.range(songs, Song::new)
    }

    /// The songs in and below it, by path.
    pub fn all_songs(&self) -> List<'a, Song<'a>> {
        let songs = self.catalog.tree.all_songs(self.index);
        self.catalog.range(songs, Song::new)
    }

    /// Like [`Folder::all_songs`], but a song with several files there comes once.
    pub fn distinct_songs(&self) -> impl Iterator<Item = Song<'a>> + use<'a> {
        let catalog = self.catalog;
        let inside = catalog.tree.all_songs(self.index);
        let is_new =
            move |song: &Song<'_>| !catalog.is_repeat(song.index, |other| inside.contains(&other));
        self.all_songs().filter(is_new)
    }
}

/// True if `key` is the title, alone or followed by "by" and one of the artists. All of them are search keys.
fn is_title(key: &str, title: &str, mut artists: impl Iterator<Item = String>) -> bool {
    let rest = key.strip_prefix(title);
    let by = rest.and_then(|rest| rest.strip_prefix(" by "));
    rest == Some("") || by.is_some_and(|by| artists.any(|artist| artist == by))
}
