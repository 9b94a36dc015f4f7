//! A received upload, and the lines of its response.

use std::sync::Arc;

use serde::Serialize;
use tokio::sync::{OwnedSemaphorePermit, mpsc, oneshot};

use super::spool::Spool;
use crate::api::fields::as_text;
use lanradio_core::station::queue;
use lanradio_core::wording::Wording;
use lanradio_wire::TrackId;

/// The capacity of the reply channel, which exceeds the number of lines in any response.
const MAX_LINES: usize = 8;

/// A song or an announcement on its way to the node. It counts against the server's limit of uploads until it is dropped.
#[derive(Debug)]
pub struct Upload {
    /// Its content, which is deleted when this is dropped.
    pub file: Spool,
    /// The name of its file on the uploader's computer, without a path.
    pub name: String,
    /// Where it plays.
    pub place: Place,
    /// The channel for the response to the uploader.
    pub reply: Reply,
    /// What becomes of a song, besides being queued.
    pub(crate) kind: Kind,
    pub(crate) permit: OwnedSemaphorePermit,
}

/// What becomes of an uploaded song, besides being queued.
#[derive(Debug)]
pub(crate) enum Kind {
    /// It is in the library for as long as the node keeps its temporary file.
    Temporary,
    /// The same, and the queue has it as a wish of the guest with this tag.
    FromGuest(u32),
    /// Once it has proved to be audio, the node hands it to this channel to be stored.
    Lasting(oneshot::Sender<Accepted>),
}

/// A song that is to be stored. It still counts against the server's limit of uploads.
#[derive(Debug)]
pub(crate) struct Accepted {
    pub(crate) file: Arc<Spool>,
    pub(crate) name: String,
    pub(crate) permit: OwnedSemaphorePermit,
}

/// Where an upload plays.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// In the queue.
    Queue(queue::Place),
    /// Over the music, as an announcement.
    Over {
        /// True if a chime plays first.
        chimes: bool,
    },
}

/// One line of the response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(
    test,
    derive(schemars::JsonSchema),
    schemars(rename = "UploadProgress")
)]
#[serde(untagged)]
pub enum Progress {
    /// The station has accepted it.
    Queued {
        /// The id that commands use.
        #[serde(serialize_with = "as_text")]
        #[cfg_attr(test, schemars(with = "crate::api::schema::LongId"))]
        id: TrackId,
        /// The title from its tags, or else its name.
        title: String,
        /// The artist, which may be empty.
        artist: String,
        /// Its length, if that is known.
        duration_ms: Option<u64>,
    },
    /// The chosen rooms have received an announcement.
    Addressed {
        /// The id for cancelling it.
        #[serde(serialize_with = "as_text")]
        #[cfg_attr(test, schemars(with = "crate::api::schema::LongId"))]
        id: TrackId,
        /// The title, which is the same as for an announcement in the stream.
        title: String,
        /// The artist, which is empty as for an announcement in the stream.
        artist: String,
        /// Its length.
        duration_ms: u64,
        /// The rooms that will play it.
        rooms: Vec<String>,
        /// A warning for each addressed speaker that will not play it.
        #[serde(flatten, with = "crate::api::warnings")]
        #[cfg_attr(test, schemars(with = "crate::api::warnings::Warnings"))]
        warnings: Vec<Wording>,
    },
    /// The last line for a song.
    Safe {
        /// How many other nodes hold all of it, and can play it if this one drops out.
        safe_on: usize,
        /// Present if the file is damaged.
        #[serde(skip_serializing_if = "Option::is_none")]
        damage: Option<Damage>,
    },
    /// The last line for a song that staff have uploaded to a resident.
    Stored {
        /// How many other nodes hold all of it, and can play it if this one drops out.
        safe_on: usize,
        /// Whether it is on the resident's disk, and so stays in the library.
        lasting: bool,
        /// Why it is not, and the remedy.
        warning: Option<String>,
        /// Present if the file is damaged.
        #[serde(skip_serializing_if = "Option::is_none")]
        damage: Option<Damage>,
    },
    /// It will not play.
    Failed {
        /// The reason and the remedy.
        error: String,
    },
}

/// The damage that was found while a song was decoded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "UploadDamage"))]
pub struct Damage {
    /// What is wrong, and the remedy.
    pub text: String,
    /// The length of the sound that plays, if all of it has been decoded.
    pub duration_ms: Option<u64>,
}

/// Sends lines to an uploader, who may have gone. The response ends when this is dropped.
#[derive(Debug)]
pub struct Reply(mpsc::Sender<Progress>);

impl Reply {
    /// Creates a reply, and the receiver of its lines.
    pub(crate) fn channel() -> (Reply, mpsc::Receiver<Progress>) {
        let (sender, lines) = mpsc::channel(MAX_LINES);
        (Reply(sender), lines)
    }

    pub(crate) fn send(&self, line: Progress) {
        drop(self.0.try_send(line));
    }

    pub(crate) fn fail(&self, error: impl Into<String>) {
        self.send(Progress::Failed {
            error: error.into(),
        });
    }
}

impl Upload {
    /// Wraps a received file. Also returns the receiver for the lines of its response.
    pub fn new(
        file: Spool,
        (name, place): (String, Place),
        permit: OwnedSemaphorePermit,
    ) -> (Upload, mpsc::Receiver<Progress>) {
        let (reply, lines) = Reply::channel();
        (
            Upload {
                file,
                name,
                place,
                reply,
                kind: Kind::Temporary,
                permit,
            },
            lines,
        )
    }
}
