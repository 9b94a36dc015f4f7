//! The jobs that read and write the stations' queues: one file for each station name, in `queues`.

use crate::base::storage::disk::{self, Disk};
use crate::base::storage::{Format, StorageError};
use lanradio_core::resume::journal::{self, Saved};
use lanradio_core::resume::{Done, Job, station_key};

const FOLDER: &str = "queues";
const FORMAT: Format = Format {
    kind: "queue",
    version: 2,
};
const FORMAT_1: Format = Format {
    version: 1,
    ..FORMAT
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
    // A recorder begins by replacing the file, so nothing is appended to one of version 1.
    let load = || match disk::load(disk, &name, FORMAT_1, MAX_BYTES, Saved::parse_version_1) {
        Err(StorageError::Newer(_)) => disk::load(disk, &name, FORMAT, MAX_BYTES, Saved::parse),
        result => result,
    };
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

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use lanradio_core::station::queue::{Cause, Pause};
    use serde_json::{Value, json};

    use super::*;
    use crate::base::storage::Folder;
    use crate::base::storage::folder::tests::Scratch;

    fn load(disk: &Folder) -> Box<Saved> {
        match run(disk, "", Job::Load).unwrap() {
            (Done::Loaded(saved), None) => saved,
            other => panic!("{other:?}"),
        }
    }

    /// A stored queue, under the names with which release 0.1.5 described what it read from the same file.
    fn describe(saved: &Saved) -> Value {
        let queue = &saved.queue;
        let songs = queue.entries().map(|song| {
            json!({
                "id": song.id.to_string(),
                "title": song.label.title,
                "turn": format!("{:?}", song.turn),
                "wisher": song.intent.wisher,
                "guest_upload": song.intent.is_guest_upload,
                "shuffled": queue.is_shuffled(song),
                "last_lap_mark": queue.is_left_in_loop(song.id),
                "spent": queue.is_spent(song.id),
                "encoding": song.encoding.to_string(),
            })
        });
        let gone = queue.tombstones().map(
            |gone| json!({ "id": gone.id.to_string(), "was_removed": gone.cause != Cause::Played }),
        );
        json!({
            "songs": Vec::from_iter(songs),
            "upcoming": Vec::from_iter(queue.upcoming().map(|song| &song.label.title)),
            "current": queue.cued().map(|(song, _)| song.to_string()),
            "frame": queue.cued().map(|(_, frame)| frame),
            "paused": queue.is_paused(),
            "idle_pause": queue.state().pause == Some(Pause::Idle),
            "repeat": format!("{:?}", queue.repeat()),
            "left_by_clear": queue.state().is_cleared,
            "last_lap": queue.is_last_lap(),
            "interlude": queue.state().interlude.is_some(),
            "operations": queue.stamp().number,
            "damaged": saved.is_damaged,
            "gone": Vec::from_iter(gone),
        })
    }

    #[test]
    fn queues_of_format_6_open_with_every_mark_as_a_field_and_are_stored_again() {
        let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/format-6/queues");
        let files = fs::read_dir(fixtures)
            .unwrap()
            .map(|file| file.unwrap().path());
        let journals = Vec::from_iter(files.filter(|path| path.extension().unwrap() == "journal"));
        assert_eq!(journals.len(), 13);
        let scratch = Scratch::new("old-queues");
        let disk = Folder::at(scratch.0.clone(), None);
        fs::create_dir_all(scratch.0.join(FOLDER)).unwrap();
        let stored = scratch.0.join(FOLDER).join(station_key(""));
        for journal in journals {
            let expected = fs::read(journal.with_extension("read.json")).unwrap();
            let mut expected: Value = serde_json::from_slice(&expected).unwrap();
            for song in expected["songs"].as_array_mut().unwrap() {
                song.as_object_mut().unwrap().remove("encoding_first_frame"); // no packets are stored
            }
            fs::write(&stored, fs::read(&journal).unwrap()).unwrap();
            let saved = load(&disk);
            let found = describe(&saved);
            for (field, value) in found.as_object().unwrap() {
                assert_eq!(value, &expected[field], "{field} of {}", journal.display());
            }

            let job = Job::Replace {
                snapshot: saved.queue.snapshot().into(),
                position: saved.position.clone(),
                merge: None,
            };
            run(&disk, "", job).unwrap();
            assert!(
                fs::read(&stored)
                    .unwrap()
                    .starts_with(b"lanradio queue 2\n")
            );
            assert_eq!(load(&disk).queue.snapshot(), saved.queue.snapshot());
        }
    }
}
