//! MPD tag names, and the song fields that they map to.

use super::{Ack, AckCode};

/// What is known of a song.
#[derive(Clone, Copy, Debug, Default)]
pub struct Tags<'a> {
    /// By which name clients add it.
    pub file: &'a str,
    /// Its title.
    pub title: &'a str,
    /// Who plays; may be empty.
    pub artist: &'a str,
    /// Where it is from; may be empty.
    pub album: &'a str,
}

/// A tag, by the name that clients know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tag {
    /// As it stands in answers.
    pub name: &'static str,
    source: Source,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Source {
    File,
    Title,
    Artist,
    Album,
    /// No song has it here.
    Nothing,
}

/// All that clients ask for. One that is sorted by, or that speaks of the whole album, is the plain one where it is missing, as at MPD.
const NAMES: [(&str, Source); 37] = [
    ("file", Source::File),
    ("Artist", Source::Artist),
    ("ArtistSort", Source::Artist),
    ("AlbumArtist", Source::Artist),
    ("AlbumArtistSort", Source::Artist),
    ("Album", Source::Album),
    ("AlbumSort", Source::Album),
    ("Title", Source::Title),
    ("TitleSort", Source::Title),
    ("Track", Source::Nothing),
    ("Name", Source::Nothing),
    ("Genre", Source::Nothing),
    ("Mood", Source::Nothing),
    ("Date", Source::Nothing),
    ("OriginalDate", Source::Nothing),
    ("Composer", Source::Nothing),
    ("ComposerSort", Source::Nothing),
    ("Performer", Source::Nothing),
    ("Conductor", Source::Nothing),
    ("Work", Source::Nothing),
    ("Movement", Source::Nothing),
    ("MovementNumber", Source::Nothing),
    ("ShowMovement", Source::Nothing),
    ("Ensemble", Source::Nothing),
    ("Location", Source::Nothing),
    ("Grouping", Source::Nothing),
    ("Comment", Source::Nothing),
    ("Disc", Source::Nothing),
    ("DiscSubtitle", Source::Nothing),
    ("Label", Source::Nothing),
    ("MUSICBRAINZ_ARTISTID", Source::Nothing),
    ("MUSICBRAINZ_ALBUMID", Source::Nothing),
    ("MUSICBRAINZ_ALBUMARTISTID", Source::Nothing),
    ("MUSICBRAINZ_TRACKID", Source::Nothing),
    ("MUSICBRAINZ_RELEASETRACKID", Source::Nothing),
    ("MUSICBRAINZ_RELEASEGROUPID", Source::Nothing),
    ("MUSICBRAINZ_WORKID", Source::Nothing),
];

impl Tag {
    /// The tag of this name, in capitals or not.
    pub(super) fn called(name: &str) -> Result<Tag, Ack> {
        let mut known = NAMES.into_iter();
        let found = known.find(|(known, _)| known.eq_ignore_ascii_case(name));
        let found = found.map(|(name, source)| Tag { name, source });
        found.ok_or_else(|| Ack::new(AckCode::Argument, format!("there is no tag {name}")))
    }

    /// What a song has under it; nothing, if it has none.
    pub fn of<'a>(&self, song: &Tags<'a>) -> &'a str {
        match self.source {
            Source::File => song.file,
            Source::Title => song.title,
            Source::Artist => song.artist,
            Source::Album => song.album,
            Source::Nothing => "",
        }
    }
}
