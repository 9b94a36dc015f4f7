//! A received upload and the status updates for its sender.
//!
//! Each update is sent as soon as it is known.

use serde::Serialize;
use tokio::sync::{OwnedSemaphorePermit, mpsc};

use super::spool::Spool;
use crate::control::news::as_text;
use lanradio_wire::TrackId;

/// Words that wait to be read: more than there are for one song.
const MAX_TOLD: usize = 8;

/// A song on its way into the queue. It has its place among uploads until this is dropped.
#[derive(Debug)]
pub struct Upload {
    /// All of it. It is gone when this is dropped.
    pub file: Spool,
    /// What it was called where it came from; no path.
    pub name: String,
    /// Where it is to play.
    pub place: Place,
    told: Teller,
    _place_among_uploads: OwnedSemaphorePermit,
}

/// Where in the queue a song is to play.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Place {
    /// After all others.
    #[default]
    End,
    /// After the one that plays.
    Next,
    /// Before this one.
    Before(TrackId),
    /// Nowhere: it is an announcement, over the music.
    Over {
        /// A chime comes first.
        chimes: bool,
    },
}

/// What becomes of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Told {
    /// It is in the queue.
    Song {
        /// By which commands name it.
        #[serde(serialize_with = "as_text")]
        id: TrackId,
        /// From its tags, or its name.
        title: String,
        /// Who plays; may be empty.
        artist: String,
        /// How long it is, if it says so.
        duration_ms: Option<u64>,
    },
    /// It plays on if this computer drops out: so many others have all of it.
    Safe {
        /// How many.
        safe_on: usize,
    },
    /// It does not play.
    Failed {
        /// Why, and what to do.
        error: String,
    },
}

/// Tells whoever sent a song what becomes of it.
#[derive(Clone, Debug)]
pub struct Teller(mpsc::Sender<Told>);

impl Teller {
    /// Tells him. (If he has gone, nobody hears it.)
    pub fn tell(&self, told: Told) {
        drop(self.0.try_send(told));
    }
}

impl Upload {
    /// A song that was received, and what will be told of it.
    pub fn new(
        file: Spool,
        (name, place): (String, Place),
        place_among_uploads: OwnedSemaphorePermit,
    ) -> (Upload, mpsc::Receiver<Told>) {
        let (told, reader) = mpsc::channel(MAX_TOLD);
        let upload = Upload {
            file,
            name,
            place,
            told: Teller(told),
            _place_among_uploads: place_among_uploads,
        };
        (upload, reader)
    }

    /// Tells whoever sent it.
    pub fn tell(&self, told: Told) {
        self.told.tell(told);
    }

    /// By whom he is told.
    pub fn teller(&self) -> Teller {
        self.told.clone()
    }
}
