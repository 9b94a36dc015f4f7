//! The threads that process uploads.
//!
//! Songs are processed one at a time, because decoding takes a whole core.

use crossbeam_channel::{Sender, unbounded};

use crate::node::session::CommonConfig;
use crate::node::target::Target;
use crate::sources::upload::uploads::{self, Upload};
use lanradio_sys::thread::{self, ThreadError};

/// Adds an upload to a station. That takes a whole node, so the command passes the function in, and the node need not import itself.
pub(crate) type AddUpload = fn(&Upload, station: (CommonConfig, Target), holds: bool, levels: bool);

/// Hands songs over, one after the other. (Their number is limited where they come in.)
#[derive(Debug)]
pub(crate) struct Uploads {
    songs: Sender<(Box<Upload>, (CommonConfig, Target))>,
    levels: bool,
    add: AddUpload,
}

impl Uploads {
    /// Starts the thread; this computer `holds` the station's music or does not, and `levels` what is sent to it.
    ///
    /// # Errors
    /// If the system gives none.
    pub(crate) fn start(add: AddUpload, holds: bool, levels: bool) -> Result<Uploads, ThreadError> {
        let (to, songs) = unbounded::<(Box<Upload>, _)>();
        thread::spawn("uploads", move || {
            songs
                .into_iter()
                .for_each(|(song, station)| add(&song, station, holds, levels));
        })?;
        Ok(Uploads {
            songs: to,
            levels,
            add,
        })
    }

    /// Takes a song for that station. What becomes of it, it tells itself.
    pub(crate) fn take(&self, song: Box<Upload>, station: (CommonConfig, Target)) {
        // Without a thread the song is dropped, and whoever waits is told that. An announcement waits behind no song.
        let (add, levels) = (self.add, self.levels);
        match song.place {
            uploads::Place::Over { .. } => drop(thread::spawn("announcement", move || {
                add(&song, station, false, levels)
            })),
            _ => drop(self.songs.send((song, station))),
        }
    }
}
