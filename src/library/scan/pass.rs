//! One pass over a root, which turns its previous volume into the next one.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use super::reading::{Failure, apply_sheet, describe, summary_of, title_of};
use super::root::Root;
use super::walk::{Found, Walk};
use lanradio_catalog::{MAX_VOLUME_SONGS, Record, Volume, VolumeBuilder, VolumeError};
use lanradio_media::summary::Summary;
use lanradio_sys::system::files::identity;

/// The state that one pass leaves for the next, besides the volume.
#[derive(Clone, Default)]
pub(super) struct Memory {
    /// The source and change time of each file that is not music or may not be read.
    refused: BTreeSet<(u64, u64)>,
    /// The identity of the offered folder when it last had songs.
    folder: Option<[u64; 2]>,
}

pub(super) enum Outcome {
    Complete(Volume),
    /// The disk has failed for some file, so the next poll has to try again.
    Incomplete(Volume),
    /// The folder or its disk is not there.
    Away,
}

pub(super) struct Pass<'a> {
    root: &'a Root,
    walk: Walk<'a>,
    previous: Arc<Volume>,
    builder: VolumeBuilder,
    remembered: Memory,
    memory: Memory,
    /// The file that was read last. The tracks of a cue sheet share it.
    latest: Option<(PathBuf, Result<Summary, Failure>)>,
    /// A song was read since the latest call of [`Pass::progress`].
    has_new_songs: bool,
    has_disk_failed: bool,
    /// A song did not fit into the volume.
    pub(super) is_full: bool,
}

impl Memory {
    pub(super) fn forget_refusals(&mut self) {
        self.refused.clear();
    }
}

impl<'a> Pass<'a> {
    pub(super) fn new(root: &'a Root, previous: Arc<Volume>, memory: &Memory) -> Pass<'a> {
        Pass {
            root,
            memory: Memory {
                refused: BTreeSet::new(),
                folder: folder_identity(root),
            },
            walk: Walk::new(root),
            builder: VolumeBuilder::new(previous.id()),
            previous,
            remembered: memory.clone(),
            latest: None,
            has_new_songs: false,
            has_disk_failed: false,
            is_full: false,
        }
    }

    /// Adds the next song. Returns false at the end, or when the volume is full.
    pub(super) fn step(&mut self) -> bool {
        let Some(found) = self.walk.next() else {
            return false;
        };
        let record = self.unchanged(&found).or_else(|| self.read(found));
        self.is_full =
            record.is_some_and(|record| self.builder.push(&record) == Err(VolumeError::TooLarge));
        !self.is_full
    }

    /// The previous songs together with those read so far; `None` if none has been read since the last call.
    pub(super) fn progress(&mut self) -> Option<Volume> {
        if !std::mem::take(&mut self.has_new_songs) {
            return None;
        }
        let mut builder = self.builder.clone();
        add_all(&mut builder, self.previous.records());
        Some(builder.build())
    }

    pub(super) fn finish(mut self, memory: &mut Memory) -> Outcome {
        if self.is_away() {
            memory.refused = self.memory.refused;
            return Outcome::Away;
        }
        // A folder that cannot be read keeps its songs, since they have not been deleted.
        let unreadable: BTreeSet<&str> = self.walk.unreadable.iter().map(String::as_str).collect();
        if !unreadable.is_empty() {
            let is_kept = |record: &Record| {
                let path = format!("{}/", record.path);
                path.match_indices('/')
                    .any(|(end, _)| unreadable.contains(&path[..=end]))
            };
            add_all(&mut self.builder, self.previous.records().filter(is_kept));
        }
        *memory = self.memory;
        if self.has_disk_failed {
            Outcome::Incomplete(self.builder.build())
        } else {
            Outcome::Complete(self.builder.build())
        }
    }

    /// Whether the root's disk is absent. An empty mount point differs from a folder whose songs were all deleted only in that it has never
    /// been seen with songs.
    fn is_away(&self) -> bool {
        match self.root {
            Root::Folder(_) => {}
            Root::Files(_) => return self.builder.is_empty(),
            Root::Uploads(_) => return !self.walk.unreadable.is_empty(),
        }
        let folder = folder_identity(self.root);
        let is_familiar = folder == self.remembered.folder && self.walk.unreadable.is_empty();
        folder.is_none()
            || folder != self.memory.folder
            || (self.builder.is_empty() && !is_familiar)
    }

    /// The previous record of a song, if neither its file nor its cue sheet has changed.
    fn unchanged(&self, found: &Found) -> Option<Record> {
        let new = &found.record;
        let old = self.previous.record(new.id)?;
        // An upload without a length may have been listed without being read.
        if found.item.is_upload && old.frames == 0 {
            return None;
        }
        let mut renamed = old.clone();
        apply_sheet(&mut renamed, &found.item);
        let is_same = (old.source, old.modified_s) == (new.source, new.modified_s)
            && old.locator == new.locator
            && (found.item.part.is_none() || (old == renamed && old.track == new.track));
        is_same.then(|| Record {
            path: new.path.clone(),
            has_cover_file: new.has_cover_file,
            ..old
        })
    }

    fn read(&mut self, found: Found) -> Option<Record> {
        let item = &found.item;
        let state = (found.record.source, found.change_time);
        self.latest.take_if(|(path, _)| *path != item.path);
        let summary = if self.remembered.refused.contains(&state) {
            &Err(Failure::Refused)
        } else {
            &self
                .latest
                .get_or_insert_with(|| (item.path.clone(), summary_of(item)))
                .1
        };
        let previous = match summary {
            Ok(summary) => {
                self.has_new_songs = true;
                return Some(describe(found.record, item, summary));
            }
            Err(Failure::Disk) => {
                self.has_disk_failed = true;
                self.previous.record(found.record.id)
            }
            Err(Failure::Refused) => {
                if self.memory.refused.len() < MAX_VOLUME_SONGS {
                    self.memory.refused.insert(state);
                }
                None
            }
        };
        // A damaged upload is listed too, because staff can delete only what is listed.
        previous.or_else(|| {
            item.is_upload.then(|| Record {
                title: title_of(&found.record.path),
                ..found.record
            })
        })
    }
}

/// Adds records until the volume is full. Records whose ids it already has are skipped.
fn add_all(builder: &mut VolumeBuilder, mut records: impl Iterator<Item = Record>) {
    let _ = records.try_for_each(|record| builder.push(&record));
}

/// `None` unless the root is a folder that can be read.
fn folder_identity(root: &Root) -> Option<[u64; 2]> {
    let Root::Folder(folder) = root else {
        return None;
    };
    fs::read_dir(folder).ok()?;
    Some(identity(&fs::metadata(folder).ok()?))
}
