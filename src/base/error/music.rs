//! Errors about the music that was named.

use std::path::{Path, PathBuf};

use crate::base::address::{pipe_of, shown};
use lanradio_media::text::NotText;
use lanradio_sys::shares;
use lanradio_sys::system::console::quoted;
use lanradio_sys::terminal::sanitize;

/// A CD has up to 99 tracks, but sheets for audio books and DJ sets use three digits.
pub(crate) const MAX_CUE_TRACKS: usize = 999;

/// Why something that was named cannot be played.
#[derive(Debug, thiserror::Error)]
pub enum MusicError {
    /// An address that is neither HTTP nor HTTPS.
    #[error("only http and https addresses can be played directly; play {}", through_ffmpeg(.0))]
    Address(String),
    /// A missing file whose name looks like an address.
    #[error("{}", with_scheme(.0))]
    NoScheme(String),
    /// Only pictures, texts, and folders and playlists without music were named.
    #[error("there is no music in {}: name a music file, or a folder that contains music files", name(.0))]
    NoMusic(PathBuf),
    /// A folder is nested more deeply than this many levels.
    #[error("cannot search {}: it is nested more than {} folders deep; name that folder itself", name(.0), .1)]
    TooDeep(PathBuf, usize),
    /// A folder, a playlist or a cue sheet cannot be read.
    #[error("cannot read {}: {source}", name(path))]
    Unreadable {
        /// Its path.
        path: PathBuf,
        /// The operating system's error.
        source: std::io::Error,
    },
    /// A playlist or cue sheet is a pipe or a device, and so may never end.
    #[error("cannot read {}: it is a pipe or a device; save the list in an ordinary file", name(.0))]
    NotAFile(PathBuf),
    /// A playlist or cue sheet has more than this many bytes.
    #[error("cannot read {}: it is larger than {} MiB; use a shorter list", name(.0), .1 >> 20)]
    TooLarge(PathBuf, usize),
    /// A playlist is malformed or too long.
    #[error("cannot read {}: {source}", name(path))]
    Playlist {
        /// Its path.
        path: PathBuf,
        /// The parser's error.
        source: PlaylistError,
    },
    /// A cue sheet is malformed.
    #[error(
        "cannot use the cue sheet {}: {source}; correct it, or send the audio file itself",
        name(path)
    )]
    CueSheet {
        /// Its path.
        path: PathBuf,
        /// The parser's error.
        source: CueError,
    },
    /// A cue sheet names a file that does not exist.
    #[error(
        "the cue sheet {} needs {}; put that file beside it, or correct its FILE line",
        name(sheet),
        sanitize(file)
    )]
    NoImage {
        /// The path of the sheet.
        sheet: PathBuf,
        /// The file as written.
        file: String,
    },
    /// A saved HLS playlist, whose entries are segments or relative to a server.
    #[error("{} is part of an HLS stream; send the address that it came from, or if its segments are on this computer, run: {}", name(.0), pipe_of(&name(.0)))]
    Hls(PathBuf),
    /// A playlist contains itself, or is nested too deeply.
    #[error("the playlist {} includes itself, or is nested too deeply; remove the entry that names it", name(.0))]
    Circle(PathBuf),
    /// No entry of a playlist exists on this computer.
    #[error("none of the files in {} was found; put the playlist in the folder that holds its music", name(.0))]
    NoneFound(PathBuf),
    /// Several files match an entry equally well.
    #[error(
        "{} could be {}; write the right path into the list",
        sanitize(entry),
        either(candidates)
    )]
    Ambiguous {
        /// The path as written.
        entry: String,
        /// The first few matches.
        candidates: Vec<PathBuf>,
    },
    /// A Windows path was typed on another system.
    #[error("{} is a Windows path; in WSL the same file is {}", name(.0), name(.1))]
    Windows(PathBuf, PathBuf),
    /// All arguments together hold more than this many files, or too many bytes of paths.
    #[error("more than {0} files, or too many with long paths: name a smaller folder or playlist")]
    TooMany(usize),
    /// All arguments together hold more than this many folders.
    #[error(
        "more than {0} folders, counting each link to one: name a smaller folder, or remove the links"
    )]
    TooManyFolders(usize),
    /// All playlists and cue sheets together are too many or too long.
    #[error(
        "too many playlists and entries, counting each time that one includes another: name fewer or shorter playlists"
    )]
    TooManyLists,
}

impl MusicError {
    /// Whether the cause is a share that hangs, so that the music may yet appear.
    pub fn is_hang(&self) -> bool {
        matches!(self, MusicError::Unreadable { source, .. } if shares::is_hang(source))
    }
}

/// Why a playlist cannot be used.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlaylistError {
    /// It exceeds the caller's limit.
    #[error("the playlist has more than {0} entries; use a shorter one")]
    TooLong(usize),
    /// The root element of its format is missing, or its markup cannot be read.
    #[error(
        "this is not an XSPF, ASX or WPL playlist, or it is damaged; export it again, or as M3U"
    )]
    Malformed,
    /// It is not a text.
    #[error(transparent)]
    NotText(#[from] NotText),
}

/// Why a cue sheet cannot be used.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum CueError {
    /// The track with this number lacks a start, or starts before its predecessor.
    #[error("track {0} needs a FILE and an INDEX 01 that is later than the previous track's")]
    BadTrack(usize),
    /// It has no tracks, or only data tracks.
    #[error("it has no audio tracks")]
    Empty,
    /// It has too many tracks.
    #[error("it has more than {MAX_CUE_TRACKS} tracks")]
    TooLong,
    /// It is not a text.
    #[error(transparent)]
    NotText(#[from] NotText),
}

fn name(path: &Path) -> String {
    sanitize(&path.to_string_lossy())
}

fn either(candidates: &[PathBuf]) -> String {
    let names: Vec<_> = candidates.iter().map(|path| name(path)).collect();
    names.join(" or ")
}

/// True if an address may hold a password or a token, and so must not be shown whole.
fn may_be_secret(address: &str) -> bool {
    address.contains(['@', '?'])
}

fn through_ffmpeg(address: &str) -> String {
    if may_be_secret(address) {
        format!("{} through ffmpeg: {}", shown(address), pipe_of("ADDRESS"))
    } else {
        format!("this one through ffmpeg: {}", pipe_of(&sanitize(address)))
    }
}

fn with_scheme(word: &str) -> String {
    let address = format!("http://{word}");
    let advice = "if this is an address, put http:// or https:// before it";
    if may_be_secret(word) {
        format!("there is no file {}; {advice}", shown(&address))
    } else {
        let word = sanitize(word);
        let address = quoted(&sanitize(&address));
        format!("there is no file {word}; {advice}: {address}")
    }
}
