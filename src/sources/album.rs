//! A song's place on its album, from a file's tags or from the library.

use std::path::Path;

use super::item::Item;
use lanradio_catalog::{Song, disc_number};
use lanradio_core::station::queue::AlbumPlace;
use lanradio_media::source::Source;

/// The place of an item that a command has listed, if it is on an album or a cue sheet. `source` is its whole file.
pub(super) fn place_of_listed(item: &Item, source: &Source) -> Option<AlbumPlace> {
    if item.part.is_some() || item.is_in_album {
        return Some(AlbumPlace::ON_SHEET);
    }
    let album = source.all_tags().album.as_ref();
    album.map(|_| place_of_file(&item.path, source))
}

/// The place of the song in `file`. Without a tag, its disc comes from the name of a folder such as `CD2`.
pub(super) fn place_of_file(file: &Path, source: &Source) -> AlbumPlace {
    let tags = source.all_tags();
    let number = |number: Option<u32>| u16::try_from(number?).ok();
    let in_name = || disc_number(file.parent()?.file_name()?.to_str()?);
    let mut place = AlbumPlace::new(
        tags.album_artist.as_deref().unwrap_or_default(),
        tags.names.artist.as_deref().unwrap_or_default(),
        number(tags.disc).or_else(in_name),
        number(tags.track),
    );
    place.album_gain_cdb = source.album_gain_db().map(centi_db);
    place
}

/// The place of a song of the library.
pub(crate) fn place_of_song(song: Song<'_>) -> AlbumPlace {
    AlbumPlace::new(
        song.album_artist(),
        song.artist(),
        song.disc(),
        song.track(),
    )
}

/// A gain in the queue's unit, hundredths of a dB.
pub(super) fn centi_db(gain_db: f64) -> i16 {
    (100.0 * gain_db).round() as i16
}
