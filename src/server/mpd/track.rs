//! A song as MPD clients see it: its URI and its tags.

use std::borrow::Cow;

use super::protocol::{Field, Tagged};
use crate::api::fields::ms_of;
use crate::features::station::songs::{self, track_id};
use lanradio_catalog::Song;
use lanradio_wire::TrackId;

/// A song of the library, or one that only the queue has.
#[derive(Clone, Copy, Debug)]
pub(super) enum Track<'a> {
    Library(Song<'a>),
    /// A song that only the queue has, with its address if clients may see one.
    Queued(&'a songs::Song, Option<&'a str>),
}

impl Track<'_> {
    pub(super) fn duration_ms(&self) -> Option<u64> {
        match self {
            Track::Library(song) => Some(ms_of(song.frames())).filter(|ms| *ms > 0),
            Track::Queued(song, _) => song.duration_ms,
        }
    }
}

impl Tagged for Track<'_> {
    fn field(&self, field: Field) -> Cow<'_, str> {
        let number = |number: Option<u16>| {
            number
                .map(|number| number.to_string())
                .unwrap_or_default()
                .into()
        };
        Cow::Borrowed(match self {
            Track::Library(song) => match field {
                Field::File => return song.path().into(),
                Field::Track => return number(song.track()),
                Field::Disc => return number(song.disc()),
                Field::Artist => song.artist(),
                Field::Album => song.album(),
                Field::AlbumArtist => song.album_artist(),
                Field::Title => song.title(),
                Field::Genre => song.genre(),
                Field::Date => song.date(),
                Field::Name => "",
            },
            // A stream has no length. Its album is the radio's name, which stays when the title changes.
            Track::Queued(song, address) => match (field, song.duration_ms) {
                (Field::File, _) => {
                    return address.map_or_else(|| format!("{}.opus", song.id).into(), Cow::from);
                }
                (Field::Title, _) => &song.title,
                (Field::Artist, _) => &song.artist,
                (Field::Album, Some(_)) => song.album.as_deref().unwrap_or_default(),
                (Field::Name, None) => match &song.album {
                    Some(name) => name,
                    // While a stream names no song, its title is its name.
                    None if song.artist.is_empty() => &song.title,
                    None => "",
                },
                _ => "",
            },
        })
    }

    fn several(&self, field: Field) -> Vec<&str> {
        match (self, field) {
            (Track::Library(song), Field::Artist) => if_several(song.artists()),
            (Track::Library(song), Field::AlbumArtist) => if_several(song.album_artists()),
            (Track::Library(song), Field::Genre) => if_several(song.genres()),
            _ => Vec::new(),
        }
    }

    fn modified_s(&self) -> Option<i64> {
        match self {
            Track::Library(song) => Some(song.modified_s()),
            Track::Queued(..) => None,
        }
    }
}

/// The entry of the queue that a URI of the form `ID.opus` names.
pub(super) fn entry_of(uri: &str) -> Option<TrackId> {
    track_id(uri.strip_suffix(".opus")?)
}

/// Collects the values unless there is at most one, as for nearly all songs.
fn if_several<'a>(mut values: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    match (values.next(), values.next()) {
        (Some(first), Some(second)) => [first, second].into_iter().chain(values).collect(),
        _ => Vec::new(),
    }
}
