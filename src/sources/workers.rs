//! The boundary between the sources' state machines and the threads that read files.
//!
//! Work is started through [`Workers`], and its results arrive in channels that the state machines poll. A test fills the same
//! channels without threads.

use std::path::{Path, PathBuf};

use crossbeam_channel::{Receiver, bounded};

use super::encoder::{Encoder, Encoding, can_open};
use super::item::Item;
use super::song_list::{self, Found, Songs};
use super::voice::{self, Voice};
use crate::base::error::AppError;
use lanradio_core::station::queue::EntryId;
use lanradio_sys::{shares, thread};
use lanradio_wire::TrackId;

/// Starts work that may block. A method fails only if its thread cannot be started.
pub(crate) trait Workers {
    /// Reads the tags of files, in order.
    fn scan(&self, songs: Songs) -> Result<Receiver<Found>, AppError>;
    /// Encodes a file, an address or standard input. The encoder's messages identify it as `track`.
    fn encode(&self, track: TrackId, item: Item, encoding: Encoding) -> Result<Encoder, AppError>;
    /// Encodes a recorded announcement. Error messages refer to it as `name`.
    fn encode_voice(
        &self,
        file: PathBuf,
        name: String,
        chimes: bool,
        encoding: Encoding,
    ) -> Result<Voice, AppError>;
    /// Reports the songs whose files can be opened.
    fn probe(&self, files: Vec<(EntryId, Item)>) -> Result<Receiver<EntryId>, AppError>;
    /// Whether a file is known to hang, so that opening it is pointless. It never blocks.
    fn hangs(&self, file: &Path) -> bool;
}

/// Runs each piece of work on a thread of its own.
pub(crate) struct Threads;

impl Workers for Threads {
    fn scan(&self, songs: Songs) -> Result<Receiver<Found>, AppError> {
        song_list::start(songs)
    }

    fn encode(&self, track: TrackId, item: Item, encoding: Encoding) -> Result<Encoder, AppError> {
        Ok(Encoder::start(track, item, encoding)?)
    }

    fn encode_voice(
        &self,
        file: PathBuf,
        name: String,
        chimes: bool,
        encoding: Encoding,
    ) -> Result<Voice, AppError> {
        let (to, packets) = bounded(1);
        thread::spawn("voice", move || {
            _ = to.send(voice::encode(&file, &name, chimes, encoding))
        })?;
        Ok(Voice::recording(packets))
    }

    fn probe(&self, files: Vec<(EntryId, Item)>) -> Result<Receiver<EntryId>, AppError> {
        let (to, available) = bounded(files.len());
        thread::spawn("probe", move || {
            let mut available = files.into_iter().filter(|(_, item)| can_open(item));
            // A send fails only when the receiver has been dropped.
            let _ = available.try_for_each(|(song, _)| to.send(song));
        })?;
        Ok(available)
    }

    fn hangs(&self, file: &Path) -> bool {
        shares::hangs(file)
    }
}
