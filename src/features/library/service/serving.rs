//! Read access to this node's files and cached copies, for itself and for other nodes. It blocks, with the timeout of [`shares`].
//!
//! A file is named only by its song's id, and is checked against its offered folder each time it is opened.

use std::io::{self, ErrorKind};
use std::time::Duration;

use crossbeam_channel::bounded;

use super::{Output, SiteLibrary};
use crate::features::library::scan::{self, Root};
use crate::sources::encoder::open_item;
use crate::sources::item::Item;
use lanradio_catalog::SongId;
use lanradio_core::resume::stored_song::StoredSong;
use lanradio_media::ogg_export::OggOpus;
use lanradio_media::picture::Picture;
use lanradio_media::source::Survey;
use lanradio_sys::shares::{self, WatchedFile};

/// How long the node's thread may take to hand out a copy.
const COPY_WITHIN: Duration = Duration::from_secs(2);

/// This process's file of a song, if it can be read now. A share that hangs may still know its files' names, so only a read shows that.
pub(crate) fn readable(library: &SiteLibrary, song: SongId) -> io::Result<Item> {
    let item = local(library, song)?;
    WatchedFile::new(&item.path).check()?;
    Ok(item)
}

/// Measures a song's loudness, as one of `among` tracks of an album.
pub(crate) fn survey(
    library: &SiteLibrary,
    song: SongId,
    among: u32,
) -> io::Result<Option<Survey>> {
    let source = open_item(&local(library, song)?).map_err(io::Error::other)?;
    Ok(source.surveyed_among(among))
}

/// The artwork in or beside a song's file, unless it has more than `max_bytes`.
pub(super) fn artwork(
    library: &SiteLibrary,
    song: SongId,
    max_bytes: usize,
) -> io::Result<Picture> {
    let snapshot = library.snapshot();
    let upload = snapshot.upload_of(song);
    let in_root = |(root, item): (&Root, Item)| root.artwork_up_to(&item, max_bytes);
    let picture = match upload {
        Some(file) => scan::artwork_of(&Item::of_upload(file.path())),
        None => snapshot.items_of(song).find_map(in_root),
    };
    let picture = picture.and_then(|picture| picture.up_to(max_bytes));
    picture.ok_or_else(|| io::Error::other("the song has no artwork of this size"))
}

/// A number that changes with the artwork of a song that this process offers.
pub(crate) fn artwork_version(library: &SiteLibrary, song: SongId) -> io::Result<u64> {
    let snapshot = library.snapshot();
    // An upload never changes.
    if snapshot.upload_of(song).is_some() {
        return Ok(song.0);
    }
    let in_root = |(root, item): (&Root, Item)| root.artwork_version(&item).ok();
    let version = snapshot.items_of(song).find_map(in_root);
    version.ok_or_else(|| io::Error::other("its computer or disk is away"))
}

/// This node's cached copy of a song, as an Ogg Opus file.
pub(crate) fn copy(library: &SiteLibrary, song: SongId) -> io::Result<Vec<u8>> {
    let read = || {
        // Check the snapshot first. Missing songs are retried often, and must not keep the node's thread busy.
        library
            .snapshot()
            .copies
            .binary_search(&song.location())
            .ok()?;
        let (answer, answered) = bounded(1);
        library
            .shared
            .as_ref()?
            .emit(Output::Copy(song.location(), answer));
        let stored = answered.recv_timeout(COPY_WITHIN).ok()?()?;
        let catalog = library.catalog();
        let song = catalog.song(song)?;
        Some(ogg_of(&stored, song.title(), song.artist()))
    };
    read().ok_or_else(|| io::Error::other("this computer has no copy of the song"))
}

/// The file of a song that this process offers, by its real path.
pub(super) fn local(library: &SiteLibrary, song: SongId) -> io::Result<Item> {
    let snapshot = library.snapshot();
    if let Some(file) = snapshot.upload_of(song) {
        return Ok(Item::of_upload(file.path()));
    }
    let mut found = Err(io::Error::new(
        ErrorKind::NotFound,
        "its computer or disk is away",
    ));
    for (root, item) in snapshot.items_of(song) {
        found = found.or_else(|_| {
            let path = root.confine(&item)?;
            Ok(Item { path, ..item })
        });
    }
    found
}

/// For each of this process's files of a song, whether it is known to hang. It never blocks.
pub(super) fn hanging(library: &SiteLibrary, song: SongId) -> Vec<bool> {
    let snapshot = library.snapshot();
    let items = snapshot.items_of(song);
    items.map(|(_, item)| shares::hangs(&item.path)).collect()
}

/// What this node remembers of the songs in the saved playlists.
pub(crate) fn former(library: &SiteLibrary) -> Vec<u8> {
    let snapshot = library.snapshot();
    let former = snapshot.catalog.former();
    former.only(|id| snapshot.wanted.contains(&id)).to_bytes()
}

/// Encodes a song as a standalone Ogg Opus file. Its joints replace the beginning and complete the end.
fn ogg_of(song: &StoredSong, title: &str, artist: &str) -> Vec<u8> {
    let [beginning, ending, _] = &song.joints;
    let packets = || {
        let rest = song.audio.iter().skip(beginning.iter().count());
        beginning.iter().chain(rest).chain(ending.iter())
    };
    let mut file = OggOpus::new(title, artist, packets().count() as u64);
    for packet in packets() {
        file.push(packet);
    }
    file.take()
}
