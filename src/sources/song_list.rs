//! Background scan of the files to send, for their titles and lengths.
//!
//! A separate thread opens the files one by one, because a disk may be slow or spun down. The queue thus shows every song early, although
//! most are encoded much later.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crossbeam_channel::{Receiver, SendError, Sender, bounded};

use super::album::place_of_listed;
use super::encoder::{is_stdin, label_of, name, open_whole, stem};
use super::item::Item;
use super::shuffle::shuffled;
use crate::base::address::address_of;
use crate::base::error::AppError;
use crate::sources::files::music_files;
use crate::sources::files::origin::Origins;
use lanradio_core::station::queue::{EntryId, Label, SourceId};
use lanradio_media::SAMPLE_RATE;
use lanradio_media::source::Source;
use lanradio_media::track_encoder::frames_of;
use lanradio_sys::shares::{self, WatchedFile};
use lanradio_sys::{random, thread};

/// The capacity of the channel of scanned songs. The thread blocks when it is full.
const CHANNEL_SONGS: usize = 64;
/// The pause between two searches for music whose share hangs.
const SEARCH_INTERVAL: Duration = Duration::from_secs(1);

/// The result of scanning one item.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "nearly every result is a song")]
pub enum Found {
    /// A song.
    Song(Song),
    /// Standard input, which cannot be read in advance.
    Pipe(EntryId),
    /// Nothing that can be played, with a message for the user.
    Nothing(String),
    /// Nothing yet, because the share of [`Songs::awaited`] still hangs.
    Waiting,
}

/// A file or an address that can be queued.
#[derive(Debug)]
pub struct Song {
    /// A random id for its entry in the queue.
    pub id: EntryId,
    /// What to encode.
    pub item: Item,
    /// Lets a restarted sender recognise it.
    pub source: Option<SourceId>,
    /// Its tags and its length, which may be an estimate.
    pub label: Label,
    /// True if it plays only when there is nothing else.
    pub is_fallback: bool,
    /// Set if its share hangs, or its disk has gone away during the scan.
    pub missing: Option<Missing>,
}

/// What is known about a song whose file cannot be opened for now.
#[derive(Debug)]
pub struct Missing {
    /// The message for the user.
    pub why: String,
    /// Has the location under which the library will list the file; `None` if the song need not be recognised.
    pub location: Option<SourceId>,
}

/// The music of one command or upload.
#[derive(Clone, Debug, Default)]
pub struct Songs {
    /// In play order.
    pub files: Vec<Item>,
    /// Folders and playlists whose share hangs. Their songs follow the files once it answers.
    pub awaited: Vec<PathBuf>,
    /// What plays when there is nothing else.
    pub fallback: Vec<Item>,
    /// The folders from which [`Songs::files`] came.
    pub folders: Vec<PathBuf>,
    /// The folders from which [`Songs::fallback`] came.
    pub fallback_folders: Vec<PathBuf>,
    /// True if the songs are played even when the same files are already in the queue.
    pub is_new: bool,
    /// True if the first song interrupts the current one.
    pub plays_now: bool,
    /// True if the songs play on repeat.
    pub is_looped: bool,
    /// True if their order is random, so that no album plays in order.
    pub is_shuffled: bool,
    /// The name of an upload, which replaces that of its temporary file.
    pub name: Option<String>,
}

/// Starts to scan the files, in order.
///
/// # Errors
/// If the thread cannot be started.
pub fn start(songs: Songs) -> Result<Receiver<Found>, AppError> {
    let (to, found) = bounded(CHANNEL_SONGS);
    thread::spawn("songs", move || {
        // A send fails only when the receiver has been dropped, and then nothing is left to do.
        let _ = scan(songs, &to);
    })?;
    Ok(found)
}

fn scan(songs: Songs, to: &Sender<Found>) -> Result<(), SendError<()>> {
    let mut scanner = Scanner {
        origins: (!songs.is_new).then(Origins::new),
        name: songs.name.map(PathBuf::from),
        is_looped: songs.is_looped,
        is_shuffled: songs.is_shuffled,
        last_opened: None,
    };
    // The songs after a pipe are not listed until it has sound, and the fallback must not wait for that.
    let mut files = songs.files;
    let pipe = files.iter().position(|item| is_stdin(&item.path));
    let from = pipe.unwrap_or(files.len());
    let fallback = from..from + songs.fallback.len();
    files.splice(from..from, songs.fallback);
    scanner.scan_all(files, fallback, to)?;
    if songs.awaited.is_empty() {
        return Ok(());
    }
    let mut files = await_music(&songs.awaited, to)?;
    if songs.is_shuffled {
        files = shuffled(files, songs.is_looped, random::seed().unwrap_or_default());
    }
    scanner.scan_all(files, 0..0, to)
}

/// Finds the music that `words` name, as soon as its share is back. While that is being mounted anew, it looks empty.
fn await_music(words: &[PathBuf], to: &Sender<Found>) -> Result<Vec<Item>, SendError<()>> {
    let is_there = |item: &Item| address_of(&item.path).is_some() || shares::exists(&item.path);
    loop {
        match music_files::find(words) {
            Ok(music) if music.files.iter().any(is_there) => return Ok(music.files),
            _ => send(to, Found::Waiting)?,
        }
        thread::rest(SEARCH_INTERVAL);
    }
}

fn send(to: &Sender<Found>, found: Found) -> Result<(), SendError<()>> {
    to.send(found).map_err(|_| SendError(()))
}

struct Scanner {
    /// `None` if the songs need not be recognised after a restart.
    origins: Option<Origins>,
    /// The name of an upload; see [`Songs::name`].
    name: Option<PathBuf>,
    is_looped: bool,
    is_shuffled: bool,
    last_opened: Option<PathBuf>,
}

impl Scanner {
    /// Scans a list, in which the positions `fallback` belong to the fallback.
    fn scan_all(
        &mut self,
        files: Vec<Item>,
        fallback: Range<usize>,
        to: &Sender<Found>,
    ) -> Result<(), SendError<()>> {
        // A song of an album waits for the next file, which shows whether the album continues.
        let mut waiting: Option<Song> = None;
        for (at, item) in files.into_iter().enumerate() {
            let mut found = self.scan(item, fallback.contains(&at));
            if let Some(mut previous) = waiting.take() {
                if let Found::Song(song) = &mut found
                    && previous.label.precedes(&song.label)
                {
                    previous.item.is_in_album = true;
                    song.item.is_in_album = true;
                }
                send(to, Found::Song(previous))?;
            }
            match found {
                Found::Song(song)
                    if !song.label.album.is_empty()
                        && song.item.part.is_none()
                        && !self.is_shuffled =>
                {
                    waiting = Some(song)
                }
                found => send(to, found)?,
            }
        }
        waiting.map_or(Ok(()), |song| send(to, Found::Song(song)))
    }

    fn scan(&mut self, mut item: Item, is_fallback: bool) -> Found {
        // The library finds a song by its fingerprint, unless it is an upload.
        item.is_unlisted = self.origins.is_none() && !item.is_upload;
        let shown: &Path = self.name.as_deref().unwrap_or(&item.path);
        let id = match random::track_id().map(EntryId) {
            Ok(id) if is_stdin(&item.path) => return Found::Pipe(id),
            Ok(id) => id,
            Err(error) => return Found::Nothing(format!("{}: {error}", name(shown))),
        };
        let listed_as = |otherwise: String| {
            let artist = item.artist.as_deref().unwrap_or_default();
            Label::new(item.title.as_deref().unwrap_or(&otherwise), artist)
        };
        let mut source = None;
        let mut missing = None;
        let label = if address_of(&item.path).is_some() {
            // A radio that plays once counts as played when its sender is gone, so recognising it would keep it from returning.
            let origins = self
                .origins
                .as_mut()
                .filter(|_| self.is_looped || is_fallback);
            source = origins.map(|origins| origins.of_address(&item.path));
            listed_as(name(&item.path))
        } else {
            let file = WatchedFile::new(&item.path);
            // If a file that was there a moment ago has gone too, the fault is the disk's and not this file's.
            let is_away = |last_opened: &Option<PathBuf>| {
                file.is_lost()
                    || last_opened
                        .as_ref()
                        .is_some_and(|last| !shares::exists(last))
            };
            match open_whole(&file, &item).map_err(|why| format!("{}: {why}", name(shown))) {
                Ok(opened) => {
                    self.last_opened = Some(item.path.clone());
                    source = self.origins.as_mut().and_then(|origins| origins.of(&item));
                    Label {
                        album_place: place_of_listed(&item, &opened),
                        expected_frames: frames_of(samples_of(&item, &opened).unwrap_or(0)),
                        ..label_of(&item, shown, &opened)
                    }
                }
                Err(why) if !item.is_upload && is_away(&self.last_opened) => {
                    let location = self
                        .origins
                        .as_ref()
                        .map(|origins| origins.of_missing(&item));
                    missing = Some(Missing { why, location });
                    listed_as(stem(&item.path))
                }
                Err(why) => return Found::Nothing(why),
            }
        };
        Found::Song(Song {
            id,
            item,
            source,
            label,
            is_fallback,
            missing,
        })
    }
}

/// The length of an item at 48 kHz, if it is known. `file` is the whole file.
fn samples_of(item: &Item, file: &Source) -> Option<u64> {
    let Some(part) = &item.part else {
        return file.known_samples();
    };
    let samples = |time: Duration| (time.as_secs_f64() * f64::from(SAMPLE_RATE)) as u64;
    let ends = part
        .end
        .map(samples)
        .into_iter()
        .chain(file.known_samples());
    Some(ends.min()?.saturating_sub(samples(part.start)))
}
