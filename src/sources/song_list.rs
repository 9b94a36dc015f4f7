//! Background scan of the files to send, for their titles and lengths.
//!
//! A separate thread opens the files one by one, because a disk may be slow or spun down. The queue thus shows every song early, although
//! most are encoded much later.

use std::path::{Path, PathBuf};

use crossbeam_channel::{Receiver, Sender, bounded};

use super::encoder::{is_stdin, name, open, stem, title_of};
use crate::error::AppError;
use crate::sources::files::origin::Origins;
use crate::sources::radio;
use lanradio_core::station::queue::{EntryId, Label, SourceId};
use lanradio_media::track_encoder::frames_of;
use lanradio_sys::{random, thread};

/// Songs that wait to be listed. The thread waits, too, when there are more.
const CHANNEL_SONGS: usize = 64;

/// What is in a file.
#[derive(Debug)]
pub enum Found {
    /// A song.
    Song(Song),
    /// Whatever comes through standard input: nobody can look into it beforehand.
    Pipe(EntryId),
    /// Nothing that can be played: what to tell the user.
    Nothing(String),
}

/// A file or an address that can be queued.
#[derive(Debug)]
pub struct Song {
    /// Drawn at random.
    pub id: EntryId,
    /// Where it is.
    pub file: PathBuf,
    /// Lets a restarted sender recognise it.
    pub source: Option<SourceId>,
    /// Its tags and its length, which may be an estimate.
    pub label: Label,
    /// It plays only when there is nothing else.
    pub is_fallback: bool,
    /// Why it cannot be opened, if its disk has gone away during the scan.
    pub missing: Option<String>,
}

/// What somebody wants to send.
#[derive(Clone, Debug)]
pub struct Songs {
    /// In order; `-` is standard input.
    pub files: Vec<PathBuf>,
    /// What plays when there is nothing else.
    pub fallback: Vec<PathBuf>,
    /// They are played also if the same files are in the queue already.
    pub is_new: bool,
    /// What they are called if their tags do not say it; none: by their files.
    pub name: Option<String>,
}

/// Looks through the files, in order.
///
/// # Errors
/// If the system gives no thread.
pub fn start(songs: Songs) -> Result<Receiver<Found>, AppError> {
    let (to, found) = bounded(CHANNEL_SONGS);
    thread::spawn("songs", move || {
        // The receiver is gone when the sender has stopped: nothing is left to do.
        let _stopped: Option<()> = look(songs, &to);
    })?;
    Ok(found)
}

/// None if nobody wants to know any more.
fn look(songs: Songs, to: &Sender<Found>) -> Option<()> {
    let mut origins = Origins::new();
    let called = songs.name.as_deref().map(Path::new);
    // What follows a pipe is not listed until something comes through that.
    let pipe = songs.files.iter().position(|file| is_stdin(file));
    let mut files = songs.files;
    let from = pipe.unwrap_or(files.len());
    let fallback = from..from + songs.fallback.len();
    files.splice(from..from, songs.fallback);
    let mut last_opened: Option<PathBuf> = None;
    for (at, file) in files.into_iter().enumerate() {
        let called = called.unwrap_or(&file);
        let song = |id, label| Song {
            id,
            file: file.clone(),
            source: None,
            label,
            is_fallback: fallback.contains(&at),
            missing: None,
        };
        let found = match random::track_id().map(EntryId) {
            Err(error) => Found::Nothing(format!("{}: {error}", name(&file))),
            Ok(id) if is_stdin(&file) => Found::Pipe(id),
            Ok(id) if radio::address_of(&file).is_some() => {
                Found::Song(song(id, Label::new(&name(&file), "")))
            }
            Ok(id) => match open(&file).map_err(|why| format!("{}: {why}", name(called))) {
                Ok(source) => {
                    let (title, artist) = title_of(called, &source);
                    let label = Label {
                        album: source
                            .all_tags()
                            .album
                            .as_deref()
                            .unwrap_or_default()
                            .into(),
                        expected_frames: source.known_samples().map_or(0, frames_of),
                        ..Label::new(&title, &artist)
                    };
                    last_opened = Some(file.clone());
                    Found::Song(Song {
                        source: origins.of(&file).filter(|_| !songs.is_new),
                        ..song(id, label)
                    })
                }
                // A file that was there a moment ago has gone too, so the fault is the disk's and not this file's.
                Err(why) if last_opened.as_ref().is_some_and(|last| !last.exists()) => {
                    Found::Song(Song {
                        missing: Some(why),
                        ..song(id, Label::new(&stem(&file), ""))
                    })
                }
                Err(why) => Found::Nothing(why),
            },
        };
        to.send(found).ok()?;
    }
    Some(())
}
