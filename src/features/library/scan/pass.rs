//! One pass over a root, which turns its previous folder index into the next one.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use super::playlists;
use super::reading::{Failure, describe, stamp_of, summary_of, title_of};
use super::root::Root;
use super::walk::{Found, FoundPlaylist, Walk};
use crate::features::library::omissions::{Omissions, Reason};
use crate::sources::item::Item;
use lanradio_catalog::{
    FolderIndex, FolderIndexBuilder, FolderIndexError, MAX_INDEX_SONGS, PlaylistRecord, Record,
};
use lanradio_media::summary::Summary;
use lanradio_sys::shares;
use lanradio_sys::system::files::{identity, is_placeholder};

/// The state that one pass leaves for the next, besides the folder index.
#[derive(Clone, Default)]
pub(super) struct Memory {
    /// The source and stamp of each file that is not music or may not be read.
    refused: BTreeMap<(u64, u32), Reason>,
    /// One of the files that need ffmpeg.
    needs_ffmpeg: Option<Item>,
    /// The identity of the offered folder when it last had songs.
    folder: Option<[u64; 2]>,
}

pub(super) enum Outcome {
    Complete(FolderIndex),
    /// The disk has failed for some file, so the next poll has to try again.
    Incomplete(FolderIndex),
    /// The folder or its disk is not there.
    Away,
}

pub(super) struct Pass<'a> {
    root: &'a Root,
    walk: Walk<'a>,
    previous: Arc<FolderIndex>,
    builder: FolderIndexBuilder,
    remembered: Memory,
    memory: Memory,
    /// The file that was read last. The tracks of a cue sheet share it.
    latest: Option<(PathBuf, Result<Summary, Failure>)>,
    /// A song was read since the latest call of [`Pass::progress`].
    has_new_songs: bool,
    has_disk_failed: bool,
    /// The paths of the playlists that the builder has taken.
    playlists: Vec<String>,
}

impl Memory {
    pub(super) fn forget_refusals(&mut self) {
        self.refused.clear();
    }

    /// Whether ffmpeg has been installed since a file was refused for lack of it. It blocks.
    pub(super) fn has_ffmpeg_arrived(&self) -> bool {
        let lacking = Failure::Refused(Reason::NeedsFfmpeg);
        let is_helped = |item: &Item| {
            summary_of(item)
                .err()
                .is_none_or(|failure| failure != lacking && failure != Failure::Disk)
        };
        self.needs_ffmpeg.as_ref().is_some_and(is_helped)
    }
}

impl<'a> Pass<'a> {
    pub(super) fn new(root: &'a Root, previous: Arc<FolderIndex>, memory: &Memory) -> Pass<'a> {
        Pass {
            root,
            memory: Memory {
                folder: folder_identity(root),
                ..Memory::default()
            },
            walk: Walk::new(root),
            builder: FolderIndexBuilder::new(previous.id()),
            previous,
            remembered: memory.clone(),
            latest: None,
            has_new_songs: false,
            has_disk_failed: false,
            playlists: Vec::new(),
        }
    }

    /// Adds the next song or playlist. Returns false at the end, or when the folder index is full.
    pub(super) fn step(&mut self) -> bool {
        if let Some(playlist) = self.walk.playlists.pop() {
            self.add_playlist(&playlist);
            return true;
        }
        let Some(found) = self.walk.next() else {
            return !self.walk.playlists.is_empty();
        };
        let Some(record) = self.unchanged(&found).or_else(|| self.read(found)) else {
            return true;
        };
        let reason = match self.builder.push(&record) {
            Ok(()) => return true,
            Err(FolderIndexError::TooLarge) => Reason::TooManySongs,
            Err(_) => Reason::PathTooLong,
        };
        self.walk.omissions.add(reason, &record.path);
        reason != Reason::TooManySongs
    }

    /// The previous songs together with those read so far; `None` if none has been read since the last call.
    pub(super) fn progress(&mut self) -> Option<FolderIndex> {
        if !std::mem::take(&mut self.has_new_songs) {
            return None;
        }
        let mut builder = self.builder.clone();
        add_previous(&mut builder, &self.previous, |_| true);
        Some(builder.build())
    }

    pub(super) fn finish(mut self, memory: &mut Memory) -> (Outcome, Omissions) {
        let mut omissions = std::mem::take(&mut self.walk.omissions);
        if self.is_away() {
            *memory = Memory {
                folder: memory.folder,
                ..self.memory
            };
            // That the disk fails is no news about a folder that is away.
            omissions.remove(Reason::DiskError);
            for path in self.playlists.iter().filter(|_| self.builder.is_empty()) {
                omissions.add(Reason::PlaylistTooLarge, path);
            }
            return (Outcome::Away, omissions);
        }
        // A folder that cannot be read keeps its songs, since they have not been deleted.
        let unreadable: BTreeSet<&str> = self.walk.unreadable.iter().map(String::as_str).collect();
        if !unreadable.is_empty() {
            let is_kept = |path: &str| {
                let path = format!("{path}/");
                path.match_indices('/')
                    .any(|(end, _)| unreadable.contains(&path[..=end]))
            };
            add_previous(&mut self.builder, &self.previous, is_kept);
        }
        *memory = self.memory;
        let index = self.builder.build();
        let dropped = self
            .playlists
            .iter()
            .filter(|path| index.playlist(path).is_none());
        for path in dropped {
            omissions.add(Reason::PlaylistTooLarge, path);
        }
        if self.has_disk_failed {
            (Outcome::Incomplete(index), omissions)
        } else {
            (Outcome::Complete(index), omissions)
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
        // A record of release 0.1.2 has no stamp, so its file is read again for the facts that it lacks.
        let is_same = (old.source, old.stamp) == (new.source, new.stamp)
            && old.locator == new.locator
            && (found.item.part.is_none() || old.track == new.track);
        is_same.then(|| Record {
            path: new.path.clone(),
            has_artwork_file: new.has_artwork_file,
            ..old
        })
    }

    fn read(&mut self, found: Found) -> Option<Record> {
        // This refusal is not remembered, because a download changes neither the file's size nor its times.
        if found.is_placeholder {
            self.walk
                .omissions
                .add(Reason::OnlyOnline, &found.record.path);
            return None;
        }
        let item = &found.item;
        let state = (found.record.source, found.record.stamp);
        self.latest.take_if(|(path, _)| *path != item.path);
        let summary = if let Some(reason) = self.remembered.refused.get(&state) {
            &Err(Failure::Refused(*reason))
        } else {
            &self
                .latest
                .get_or_insert_with(|| (item.path.clone(), summary_of(item)))
                .1
        };
        let failure = match summary {
            Ok(summary) => {
                self.has_new_songs = true;
                return Some(describe(found.record, item, &found.sheet, summary));
            }
            Err(failure) => *failure,
        };
        if !item.is_upload {
            self.walk
                .omissions
                .add(failure.reason(), &found.record.path);
        }
        let previous = match failure {
            Failure::Disk => {
                self.has_disk_failed = true;
                self.previous.record(found.record.id)
            }
            Failure::Refused(reason) => {
                if self.memory.refused.len() < MAX_INDEX_SONGS {
                    self.memory.refused.insert(state, reason);
                }
                if reason == Reason::NeedsFfmpeg {
                    self.memory.needs_ffmpeg.get_or_insert_with(|| item.clone());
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

    fn add_playlist(&mut self, found: &FoundPlaylist) {
        let record = self.read_playlist(found).unwrap_or_else(|failure| {
            self.walk.omissions.add(failure.reason(), &found.path);
            self.has_disk_failed |= failure == Failure::Disk;
            self.previous
                .playlist(&found.path)
                .filter(|_| failure == Failure::Disk)
        });
        let Some(record) = record else { return };
        match self.builder.push_playlist(&record) {
            Ok(()) => self.playlists.push(record.path),
            Err(FolderIndexError::TooLarge) => self
                .walk
                .omissions
                .add(Reason::PlaylistTooLarge, &record.path),
            Err(_) => self.walk.omissions.add(Reason::PathTooLong, &record.path),
        }
    }

    /// The record of a playlist, which is the previous one if the file has not changed. `None` for anything but a regular file.
    fn read_playlist(&self, found: &FoundPlaylist) -> Result<Option<PlaylistRecord>, Failure> {
        let file = shares::metadata(&found.real).map_err(|error| Failure::of(&error))?;
        let stamp = stamp_of(&file);
        Ok(match self.previous.playlist(&found.path) {
            _ if !file.is_file() => None,
            Some(previous) if previous.stamp == stamp => Some(previous),
            _ if is_placeholder(&file) => return Err(Failure::Refused(Reason::OnlyOnline)),
            _ => Some(PlaylistRecord {
                path: found.path.clone(),
                stamp,
                entries: playlists::entries(&found.real, &self.walk.tops())?,
            }),
        })
    }
}

/// Adds the songs and playlists whose paths are wanted, as far as they fit. Those that the builder already has are skipped.
fn add_previous(
    builder: &mut FolderIndexBuilder,
    previous: &FolderIndex,
    is_wanted: impl Fn(&str) -> bool,
) {
    let mut songs = previous.records().filter(|song| is_wanted(&song.path));
    let _ = songs.try_for_each(|song| builder.push(&song));
    let mut playlists = previous.playlists().filter(|list| is_wanted(&list.path));
    let _ = playlists.try_for_each(|list| builder.push_playlist(&list));
}

/// `None` unless the root is a folder that can be read.
fn folder_identity(root: &Root) -> Option<[u64; 2]> {
    let Root::Folder(folder) = root else {
        return None;
    };
    shares::run(folder, |folder| fs::read_dir(folder).map(drop)).ok()?;
    Some(identity(&shares::metadata(folder).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::wav::tests::Folder;

    #[test]
    fn placeholder_is_left_out_unread_and_listed_once_it_is_downloaded() {
        let folder = Folder::new();
        let silent_mp3 = [&[0xFF, 0xFB, 0x10, 0][..], &[0; 100]].concat().repeat(30);
        fs::write(folder.path("a.mp3"), silent_mp3).unwrap();
        let root = Root::Folder(folder.path(""));
        let found = |is_placeholder| Found {
            is_placeholder,
            ..Walk::new(&root).next().unwrap()
        };
        let empty = Arc::new(FolderIndexBuilder::new(root.index_id()).build());
        let mut pass = Pass::new(&root, empty, &Memory::default());
        assert!(pass.read(found(true)).is_none() && pass.latest.is_none());
        let reasons = pass.walk.omissions.iter().map(|omission| omission.reason);
        assert_eq!(Vec::from_iter(reasons), [Reason::OnlyOnline]);
        assert!(pass.memory.refused.is_empty() && pass.read(found(false)).is_some());
    }
}
