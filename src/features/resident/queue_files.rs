//! The jobs that read and write the stations' queues: one file for each station name, in `queues`.

use crate::base::storage::disk::{self, Disk};
use crate::base::storage::{Format, StorageError};
use lanradio_core::resume::journal::{self, Saved};
use lanradio_core::resume::{Done, Job, station_key};

const FOLDER: &str = "queues";
const FORMAT: Format = Format {
    kind: "queue",
    version: 1,
};
/// The largest file that is read. It exceeds a full queue with the longest titles, together with its records.
const MAX_BYTES: u64 = 512 << 20;
/// The most stations whose queues are kept. Beyond that, the oldest file is deleted.
const MAX_STATIONS: usize = 16;

/// The result of a job, and the damage that it has worked around.
pub(crate) type Outcome = (Done, Option<StorageError>);

/// Runs a job for the station called `station`. It blocks.
pub(crate) fn run(disk: &dyn Disk, station: &str, job: Job) -> Result<Outcome, StorageError> {
    let key = station_key(station);
    let name = format!("{FOLDER}/{key}");
    let damage = |saved: &Saved| saved.is_damaged.then(|| disk.damaged(&name));
    let load = || disk::load(disk, &name, FORMAT, MAX_BYTES, Saved::parse);
    match job {
        Job::Load => {
            if let Some(saved) = load()? {
                let damage = damage(&saved);
                return Ok((Done::Loaded(saved.into()), damage));
            }
        }
        Job::Replace {
            snapshot,
            position,
            merge,
        } => {
            let old = merge.and_then(|merge| Some((load().ok()??, merge)));
            let broadcast = position.broadcast;
            forget_oldest(disk, &key)?;
            disk.replace(&name, FORMAT, &journal::file_of(&snapshot, position))?;
            if let Some((old, merge)) = old {
                let edits = old.edits_missing_from(*snapshot, broadcast, merge);
                return Ok((Done::Merged(edits), damage(&old)));
            }
        }
        Job::Append(record) => disk.append(&name, &record.to_bytes())?,
        Job::Remove => disk.remove(&name, FORMAT)?,
        Job::Discard(saved) => drop(saved),
    }
    Ok((Done::Nothing, None))
}

fn forget_oldest(disk: &dyn Disk, kept: &str) -> Result<(), StorageError> {
    let files = disk::tidy(disk, FOLDER, FORMAT)?;
    let others = files.iter().rev().filter(|file| file.name != kept);
    for file in others.skip(MAX_STATIONS - 1) {
        // This fails for a file of a newer format, which must stay.
        let _ = disk.remove(&format!("{FOLDER}/{}", file.name), FORMAT);
    }
    Ok(())
}
