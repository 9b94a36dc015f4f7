//! One thing to play, with whatever a playlist or cue sheet says about it.

use std::fmt::Debug;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use super::radio::Reach;

use lanradio_catalog::SongId;
use lanradio_media::picture::Picture;
use lanradio_media::source::Survey;

/// A file, a part of a file, an address, or `-` for standard input.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Item {
    /// Its path or address.
    pub path: PathBuf,
    /// Its name in the list. It replaces the tags of an [`Item::part`] and the name of a radio, but not the title of a song.
    pub title: Option<Box<str>>,
    /// Its artist in the list, by the same rule.
    pub artist: Option<Box<str>>,
    /// The part of the file to play, if it is a track of a cue sheet.
    pub part: Option<Box<Part>>,
    /// The frame of the song at which its encoding begins, because a seek has skipped the earlier ones.
    pub first_frame: u64,
    /// Further addresses of the same radio, in the order in which to try them.
    pub mirrors: Box<[String]>,
    /// The id of the saved radio whose address it is.
    pub saved_radio: Option<Box<str>>,
    /// True if it is played next to other songs of its album, in the album's order.
    pub is_in_album: bool,
    /// True if a neighbour may be from its album. That is enough for an album gain in its tags, which the library does not list.
    pub may_be_in_album: bool,
    /// The gain at which the preceding track of its album ends, in hundredths of a dB.
    pub opening_gain_cdb: Option<i16>,
    /// True if it came from another computer, and is in a temporary file.
    pub is_upload: bool,
    /// True if its file is not offered to the library, as with `lanradio add`.
    pub is_unlisted: bool,
    /// The hosts that may be contacted for it, if it is an address.
    pub reach: Reach,
    /// Finds its file, if it is a song of the library. [`Item::path`] is then only a name for messages.
    pub lookup: Option<Lookup>,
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

/// Finds the file of a song that may be on any computer. Only clones are equal.
#[derive(Clone, Debug)]
pub struct Lookup(pub(crate) Arc<dyn Find>);

/// The library's interface for locating an [`Item`] and its metadata. Every method may block.
pub(crate) trait Find: Debug + Send + Sync {
    /// The song's id in the library.
    fn song(&self) -> SongId;
    /// Where the song can be read now.
    fn find(&self) -> io::Result<Located>;
    /// Its artwork, if that is small enough to travel with the song.
    fn artwork(&self) -> Option<Picture>;
    /// The title of its album.
    fn album(&self) -> Option<String>;
    /// Measures its album, by at most `max_tracks` of its tracks.
    fn survey_album(&self, _max_tracks: usize) -> Option<Survey> {
        None
    }
}

/// A song that has been found.
pub(crate) enum Located {
    /// On this computer.
    File(Item),
    /// On another computer, whose file of it has this id.
    Remote(Box<dyn Host>, SongId),
    /// In a cache, as Ogg Opus. It was levelled when it was encoded.
    Copy(Vec<u8>),
}

/// Another computer, which encodes its files for this one. Every method may block.
pub(crate) trait Host: Send {
    /// The id of its file of a song, if it can read one now.
    fn file_of(&mut self, song: SongId) -> Option<SongId>;
    /// Sends a request to one of its encoders, and repeats it during a short outage.
    fn request(&mut self, encoder: u64, body: &[u8]) -> io::Result<Vec<u8>>;
    /// Sends a request once, and ignores the result.
    fn notify(&mut self, encoder: u64, body: Vec<u8>);
    /// A second connection to the same computer.
    fn another(&self) -> Box<dyn Host>;
}

impl Item {
    /// The temporary file of an upload.
    pub(crate) fn of_upload(file: &Path) -> Item {
        Item {
            is_upload: true,
            ..file.to_owned().into()
        }
    }
}

impl Lookup {
    pub(crate) fn new(finder: impl Find + 'static) -> Lookup {
        Lookup(Arc::new(finder))
    }
}

impl PartialEq for Lookup {
    fn eq(&self, other: &Lookup) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for Lookup {}

impl From<PathBuf> for Item {
    fn from(path: PathBuf) -> Item {
        Item {
            path,
            ..Item::default()
        }
    }
}
