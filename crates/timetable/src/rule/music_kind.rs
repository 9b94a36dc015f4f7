//! The kinds of thing that a rule's music can name.

use std::fmt;
use std::str::FromStr;

use crate::refusal::{Refusal, quoted};
use lanradio_core::site::Saved;

/// What the name of a rule's music stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MusicKind {
    /// A saved playlist, or a playlist file.
    Playlist,
    /// A saved radio.
    Radio,
    /// A folder of the library.
    Folder,
    /// An album.
    Album,
    /// An artist.
    Artist,
    /// A genre.
    Genre,
    /// A year, a decade or a span of years.
    Year,
    /// A single song.
    Song,
}

impl MusicKind {
    const ALL: [MusicKind; 8] = [
        MusicKind::Playlist,
        MusicKind::Radio,
        MusicKind::Folder,
        MusicKind::Album,
        MusicKind::Artist,
        MusicKind::Genre,
        MusicKind::Year,
        MusicKind::Song,
    ];

    /// The word by which people and the document call it.
    pub fn as_str(self) -> &'static str {
        match self {
            MusicKind::Playlist => "playlist",
            MusicKind::Radio => "radio",
            MusicKind::Folder => "folder",
            MusicKind::Album => "album",
            MusicKind::Artist => "artist",
            MusicKind::Genre => "genre",
            MusicKind::Year => "year",
            MusicKind::Song => "song",
        }
    }

    /// Whether the music with this kind and name is a radio. Without a kind, a saved playlist of that name comes first.
    pub fn is_radio(kind: Option<MusicKind>, name: &str, saved: &Saved) -> bool {
        match kind {
            Some(kind) => kind == MusicKind::Radio,
            None => saved.playlist(name).is_none() && saved.radio(name).is_some(),
        }
    }
}

impl FromStr for MusicKind {
    type Err = Refusal;

    /// Accepts only lower case, so that a title such as "Radio: The Hits" is not taken for a kind and a name.
    fn from_str(text: &str) -> Result<MusicKind, Refusal> {
        let mut kinds = MusicKind::ALL.into_iter();
        kinds.find(|kind| kind.as_str() == text).ok_or_else(|| {
            Refusal::invalid(format!(
                "{} is not a kind of music; use one of {}",
                quoted(text),
                MusicKind::ALL.map(MusicKind::as_str).join(", ")
            ))
        })
    }
}

impl fmt::Display for MusicKind {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(self.as_str())
    }
}
