//! One thing to play, with whatever a playlist or cue sheet says about it.

use std::path::PathBuf;
use std::time::Duration;

/// A file, a part of a file, an address, or `-` for standard input.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Item {
    /// Where it is.
    pub path: PathBuf,
    /// Its name in the list. It replaces the tags of an [`Item::part`] and the name of a radio, but not the title of a song.
    pub title: Option<Box<str>>,
    /// Its artist in the list, by the same rule.
    pub artist: Option<Box<str>>,
    /// The part of the file to play, if it is a track of a cue sheet.
    pub part: Option<Box<Part>>,
    /// Further addresses of the same radio, in the order in which to try them.
    pub mirrors: Box<[String]>,
    /// It is played next to other songs of its album, in the album's order.
    pub is_in_album: bool,
    /// It came from another computer, and is in a temporary file.
    pub is_upload: bool,
}

/// A track within a file that holds a whole album.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Part {
    /// Where it begins.
    pub start: Duration,
    /// Where the next track begins. `None` is the end of the file.
    pub end: Option<Duration>,
    /// The title of the cue sheet.
    pub album: Option<Box<str>>,
}

impl From<PathBuf> for Item {
    fn from(path: PathBuf) -> Item {
        Item {
            path,
            ..Item::default()
        }
    }
}
