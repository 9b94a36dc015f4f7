//! The boundary between the sources' state machines and the threads that read files.
//!
//! Work is started through [`Workers`], and its results arrive in channels that the state machines poll. A test fills the same
//! channels without threads.

use std::path::PathBuf;

use crossbeam_channel::Receiver;

use super::encoder::{Encoder, Encoding};
use super::song_list::{self, Found, Songs};
use crate::error::AppError;
use lanradio_wire::TrackId;

/// Starts work that may block. Each method fails only if the system has no thread for it.
pub(crate) trait Workers {
    /// Reads the tags of files, in order.
    fn scan(&self, songs: Songs) -> Result<Receiver<Found>, AppError>;
    /// Encodes a file, an address or standard input.
    fn encode(
        &self,
        track: TrackId,
        file: PathBuf,
        encoding: Encoding,
    ) -> Result<Encoder, AppError>;
}

/// Runs each piece of work on a thread of its own.
pub(crate) struct Threads;

impl Workers for Threads {
    fn scan(&self, songs: Songs) -> Result<Receiver<Found>, AppError> {
        song_list::start(songs)
    }

    fn encode(
        &self,
        track: TrackId,
        file: PathBuf,
        encoding: Encoding,
    ) -> Result<Encoder, AppError> {
        Encoder::start(track, file, encoding)
    }
}
