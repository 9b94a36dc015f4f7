//! Detection of the files that were renamed between two versions of a folder index.
//!
//! Remembering old ids is not enough when files are renumbered: an id then stays in the library, but belongs to another song. And a song
//! without tags gets another fingerprint, because its file's name is its title.

use std::collections::{BTreeMap, BTreeSet};

use crate::folder_index::FolderIndex;
use crate::ids::{SongId, hash};
use crate::record::Record;
use crate::text::split;

/// The songs whose ids have changed.
#[derive(Debug, Default)]
pub struct Renamed {
    /// The new ids, by the old ones.
    pub new_ids: BTreeMap<SongId, SongId>,
    /// The old ids of songs that are gone, and whose paths renamed files have taken. Their new ids belong to no file.
    pub(crate) displaced: Vec<SongId>,
}

impl Renamed {
    /// Pairs the files that have changed, by what a plain rename keeps, then by what a tag editor keeps when it renumbers, and last by what
    /// a track of a cue sheet keeps when its start moves.
    pub fn between(old: &FolderIndex, new: &FolderIndex) -> Renamed {
        let mut before = changed(old, new);
        if before.is_empty() {
            return Renamed::default();
        }
        let mut after = changed(new, old);
        let mut new_ids = BTreeMap::new();
        for traits in [file_traits, song_traits, track_traits] {
            let candidates = unique(&after, new, traits);
            for (key, old_id) in unique(&before, old, traits) {
                if let Some(&new_id) = candidates.get(&key) {
                    before.remove(&old_id);
                    after.remove(&new_id);
                    new_ids.insert(old_id, new_id);
                }
            }
        }
        new_ids.retain(|old_id, new_id| old_id != new_id);
        let displaced: Vec<_> = new_ids
            .values()
            .copied()
            .filter(|id| before.contains(id))
            .collect();
        new_ids.extend(
            displaced
                .iter()
                .map(|id| (*id, SongId(id.0 ^ old.digest()))),
        );
        Renamed { new_ids, displaced }
    }

    pub(crate) fn new_id(&self, id: SongId) -> SongId {
        self.new_ids.get(&id).copied().unwrap_or(id)
    }
}

/// The files of `folder_index` that `other` lacks, or has in another state. An upload's id is a hash of its contents, so it never changes.
fn changed(folder_index: &FolderIndex, other: &FolderIndex) -> BTreeSet<SongId> {
    let has_changed = |(row, id): &(u32, SongId)| {
        let stamp = other
            .row_of(*id)
            .map(|row| other.supplement.stamps.get(row));
        stamp != Some(folder_index.supplement.stamps.get(*row)) && !folder_index.is_uploaded(*id)
    };
    (0..)
        .zip(folder_index.ids())
        .filter(has_changed)
        .map(|(_, id)| id)
        .collect()
}

/// The files whose traits no other one has, by a hash of those traits.
fn unique(
    ids: &BTreeSet<SongId>,
    folder_index: &FolderIndex,
    traits: fn(&Record) -> String,
) -> BTreeMap<u64, SongId> {
    let records = ids.iter().filter_map(|id| folder_index.record(*id));
    let mut keyed: Vec<_> = records
        .map(|record| (hash(traits(&record).as_bytes()), record.id))
        .collect();
    keyed.sort_unstable();
    let alike = keyed.chunk_by(|one, other| one.0 == other.0);
    alike
        .filter(|files| files.len() == 1)
        .map(|files| files[0])
        .collect()
}

fn file_traits(file: &Record) -> String {
    let (_, name) = split(&file.path);
    let is_untitled = name
        .rsplit_once('.')
        .is_some_and(|(stem, _)| stem == file.title);
    let title = if is_untitled { "" } else { &file.title };
    format!("{} {} {} {title}", file.frames, file.bytes, file.modified_s)
}

fn song_traits(song: &Record) -> String {
    format!(
        "{} {}\n{}\n{}",
        song.frames, song.title, song.artist, song.album
    )
}

fn track_traits(track: &Record) -> String {
    format!("{} {} {}", track.bytes, track.modified_s, track.path)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{FolderIndexBuilder, FolderIndexId, FormerSongs};

    /// A folder whose files `1.mp3`, `2.mp3`, … hold these songs. Songs with titles differ in nothing else.
    fn folder(songs: &[u64], has_titles: bool) -> FolderIndex {
        let mut builder = FolderIndexBuilder::new(FolderIndexId(1));
        for (number, song) in (1..).zip(songs) {
            let (title, bytes) = if has_titles {
                (format!("Song {song}"), 900)
            } else {
                (format!("{number}"), 900 + song)
            };
            let record = Record {
                id: SongId(number),
                path: format!("{number}.mp3"),
                title,
                bytes,
                frames: 500,
                stamp: (100 * song + number) as u32,
                ..Record::default()
            };
            builder.push(&record).unwrap();
        }
        builder.build()
    }

    #[test]
    fn renumbered_files_are_followed_with_or_without_tags() {
        for has_titles in [true, false] {
            let renamed = Renamed::between(
                &folder(&[1, 2, 3], has_titles),
                &folder(&[1, 9, 2, 3], has_titles),
            );
            assert_eq!([1, 2, 3].map(|id| renamed.new_id(SongId(id)).0), [1, 3, 4]);
        }
    }

    #[test]
    fn deleted_song_does_not_become_the_one_that_takes_its_number() {
        let (old, new) = (folder(&[1, 2], true), folder(&[2], true));
        let renamed = Renamed::between(&old, &new);
        let lost = renamed.new_id(SongId(1));
        assert!(!new.contains(lost));
        assert_eq!(
            &*FormerSongs::displaced(&old, &renamed)
                .get(lost)
                .unwrap()
                .title,
            "Song 1"
        );
    }

    #[test]
    fn track_whose_start_has_moved_is_followed() {
        let [old, new] = [1, 2].map(|version| {
            let mut builder = FolderIndexBuilder::new(FolderIndexId(1));
            let record = Record {
                id: SongId(version),
                path: "image #1.flac".into(),
                frames: 500 + version,
                ..Record::default()
            };
            builder.push(&record).unwrap();
            builder.build()
        });
        assert_eq!(Renamed::between(&old, &new).new_id(SongId(1)), SongId(2));
    }

    #[test]
    fn file_that_is_edited_in_place_keeps_its_id() {
        let renamed = Renamed::between(&folder(&[1, 2], true), &folder(&[1, 9], true));
        assert!(renamed.new_ids.is_empty());
    }

    #[test]
    fn renumbering_is_not_taken_for_an_edit_of_tags() {
        let (old, new) = (folder(&[1, 2], true), folder(&[2, 1], true));
        assert!(
            FormerSongs::of(&old, |_| true)
                .retagged(&old, &new)
                .is_empty()
        );
    }
}
