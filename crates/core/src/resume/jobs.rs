//! The disk jobs that a resumer asks its owner to run, and their results.

use super::journal::{Edits, Merge, Position, Record, Saved};
use crate::station::queue::Snapshot;
use lanradio_wire::StationId;

/// Work on the station's file.
#[derive(Debug)]
pub enum Job {
    /// Read the file.
    Load,
    /// Replace the file. With a `merge`, first find the edits that only the file has.
    Replace {
        /// The queue.
        snapshot: Box<Snapshot>,
        /// The position.
        position: Position,
        /// `None` unless the file may hold edits that were never on air here.
        merge: Option<Merge>,
    },
    /// Append a record to the file.
    Append(Box<Record>),
    /// Delete the file.
    Remove,
    /// Drop this value on the disk thread, because freeing a long queue is slow.
    Discard(Box<Saved>),
}

/// The result of a [`Job`].
#[derive(Debug)]
pub enum Done {
    /// The file's contents.
    Loaded(Box<Saved>),
    /// The edits that the replaced file had.
    Merged(Edits),
    /// The job has succeeded, and has nothing to report.
    Nothing,
    /// The job has failed.
    Failed,
}

/// What a resumer does with the result of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    Load,
    Record(StationId),
    Other,
}
