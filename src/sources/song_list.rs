//! Background scan of the files to send, for their titles and lengths.
//!
//! A separate thread opens the files one by one, because a disk may be slow or spun down. The queue thus shows every song early, although
//! most are encoded much later.

use std::path::{Path, PathBuf};

use crossbeam_channel::{Receiver, Sender, bounded};

use super::encoder::{is_stdin, name, open, title_of};
use crate::error::AppError;
use crate::sources::files::origin::Origins;
use crate::sources::radio;
use lanradio_core::station::hints::Origin;
use lanradio_sys::{random, thread};
use lanradio_wire::TrackId;

/// Songs that wait to be listed. The thread waits, too, when there are more.
const CHANNEL_SONGS: usize = 64;

/// What is in a file.
#[derive(Debug)]
pub enum Found {
    /// A song.
    Song {
        /// Drawn at random.
        id: TrackId,
        /// Where it is.
        file: PathBuf,
        /// By what it is known again.
        origin: Option<Origin>,
        /// Its title, else the file's name.
        title: String,
        /// Its artist, may be empty.
        artist: String,
        /// What it is a part of, may be empty.
        album: String,
        /// Its length in samples at 48 kHz, if the file says; it may be an estimate.
        samples: Option<u64>,
        /// It plays only when there is nothing else.
        is_fallback: bool,
    },
    /// Whatever comes through standard input: nobody can look into it beforehand.
    Pipe(TrackId),
    /// Nothing that can be played: what to tell the user.
    Nothing(String),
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
    for (at, file) in files.into_iter().enumerate() {
        let is_fallback = fallback.contains(&at);
        let called = called.unwrap_or(&file).to_owned();
        let found = match random::track_id().map(TrackId) {
            Err(error) => Found::Nothing(format!("{}: {error}", name(&file))),
            Ok(id) if is_stdin(&file) => Found::Pipe(id),
            Ok(id) if radio::address_of(&file).is_some() => Found::Song {
                id,
                title: name(&file),
                file,
                origin: None,
                artist: String::new(),
                album: String::new(),
                samples: None,
                is_fallback,
            },
            Ok(id) => match open(&file) {
                Err(why) => Found::Nothing(format!("{}: {why}", name(&called))),
                Ok(source) => {
                    let (title, artist) = title_of(&called, &source);
                    let origin = origins.of(&file).filter(|_| !songs.is_new);
                    Found::Song {
                        id,
                        file,
                        origin,
                        title,
                        artist,
                        album: source.all_tags().album.clone().unwrap_or_default(),
                        samples: source.known_samples(),
                        is_fallback,
                    }
                }
            },
        };
        to.send(found).ok()?;
    }
    Some(())
}
