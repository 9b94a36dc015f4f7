//! A room's record of its bells, on a resident's disk.

use std::time::Duration;

use crate::storage::{Folder, Format, Lane, Storage, StorageError};
use lanradio_timetable::bells::{Bells, Contents, Disk, MAX_FILE_BYTES};
use lanradio_wire::time::Instant;

const FILE: &str = "bells";
const FORMAT: Format = Format {
    kind: "bells",
    version: 1,
};

/// Carries out the disk work of [`Bells`].
pub(crate) struct BellFile {
    storage: Storage,
    /// Started with the first job. No other work shares it, so a claim never waits for a song.
    lane: Option<Lane<Done>>,
}

/// The result of a job. The error is inside the variant, because the caller needs to know which job failed.
enum Done {
    Read(Contents, Option<StorageError>),
    Written(Option<StorageError>),
}

impl BellFile {
    pub(crate) fn new(storage: &Storage) -> BellFile {
        BellFile {
            storage: storage.clone(),
            lane: None,
        }
    }

    /// Starts a job.
    pub(crate) fn start(&mut self, job: Disk, bells: &mut Bells, now: Instant) {
        if self.lane.is_none() {
            self.lane = self.storage.lane("bells").ok();
        }
        let is_read = job == Disk::Read;
        let work = move |folder: &Folder| Ok(run(&job, folder));
        let is_submitted = self
            .lane
            .as_mut()
            .is_some_and(|lane| lane.submit(now, work));
        if is_submitted {
            return;
        }
        if is_read {
            bells.handle_read(&Contents::default());
        } else {
            bells.handle_written(false, now);
        }
    }

    /// Waits up to `timeout` for the running job, and passes its result to `bells`.
    pub(crate) fn poll(&mut self, bells: &mut Bells, now: Instant, timeout: Duration) {
        let error = match self.lane.as_mut().and_then(|lane| lane.wait(now, timeout)) {
            Some(Ok(Done::Read(contents, error))) => {
                bells.handle_read(&contents);
                error
            }
            Some(Ok(Done::Written(error))) => {
                bells.handle_written(error.is_none(), now);
                error
            }
            Some(Err(_)) | None => None,
        };
        if let Some(error) = error {
            self.storage.report(&error, now);
        }
    }
}

fn run(job: &Disk, folder: &Folder) -> Done {
    match job {
        Disk::Append(bytes) => Done::Written(folder.append(FILE, bytes).err()),
        Disk::Replace(bytes) => Done::Written(folder.replace(FILE, FORMAT, bytes).err()),
        Disk::Read => match folder.read(FILE, FORMAT, MAX_FILE_BYTES) {
            Ok(Some(bytes)) => {
                let contents = Contents::parse(&bytes);
                let path = folder.path(FILE).ok().filter(|_| contents.is_damaged);
                Done::Read(contents, path.map(StorageError::Damaged))
            }
            absent => Done::Read(Contents::default(), absent.err()),
        },
    }
}
