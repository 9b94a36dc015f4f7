//! The jobs that read and write the library's volumes, in `library`: one file for each, and an index that describes them.
//! A further file has the former songs.
//!
//! A volume's file is named after its digest and written before the index, so a power cut leaves the old library or the new one.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::manifest::{Listing, MAX_MANIFEST_BYTES};
use super::replica::{Stored, Version};
use crate::base::storage::disk::{self, Disk};
use crate::base::storage::{Format, StorageError};
use lanradio_catalog::{FormerSongs, MAX_FORMER_BYTES, MAX_VOLUME_BYTES, Volume, VolumeId};

const FOLDER: &str = "library";
const INDEX: &str = "index";
const FORMER: &str = "former";
const FORMAT: Format = Format {
    kind: "library",
    version: 1,
};

/// The content of the index. Two libraries with equal indexes have equal files.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Index {
    /// Each volume, and whether it is this node's own.
    volumes: Vec<(Listing, bool)>,
    gone: Vec<VolumeId>,
}

impl Index {
    pub(crate) fn of(stored: &Stored<Arc<Volume>>) -> Index {
        let volumes = stored.volumes.iter();
        Index {
            volumes: volumes
                .map(|(one, is_own)| (one.listing.clone(), *is_own))
                .collect(),
            gone: stored.gone.clone(),
        }
    }
}

/// Reads whatever is intact, and passes each failure to `report`. It blocks.
pub(crate) fn load(disk: &dyn Disk, mut report: impl FnMut(StorageError)) -> Stored<Arc<Volume>> {
    let index = disk::load(
        disk,
        &path(INDEX),
        FORMAT,
        MAX_MANIFEST_BYTES as u64,
        |bytes| serde_json::from_slice(bytes).ok(),
    );
    let index: Index = index
        .map_err(&mut report)
        .ok()
        .flatten()
        .unwrap_or_default();
    let volumes = index.volumes.into_iter().filter_map(|(listing, is_own)| {
        let file = path(&name_of(&listing));
        let is_listed = |volume: &Volume| volume.digest() == listing.digest;
        let volume = disk::load(disk, &file, FORMAT, MAX_VOLUME_BYTES as u64, |bytes| {
            Volume::from_bytes(bytes).ok().filter(is_listed)
        });
        let volume = Arc::new(volume.map_err(&mut report).ok()??);
        Some((Version { listing, volume }, is_own))
    });
    Stored {
        volumes: volumes.collect(),
        gone: index.gone,
    }
}

/// Writes the volumes that are new and the index, deletes the other files, and returns the bytes of the new volumes. It blocks.
pub(crate) fn store(disk: &dyn Disk, stored: &Stored<Arc<Volume>>) -> Result<usize, StorageError> {
    let mut spare = disk::tidy(disk, FOLDER, FORMAT)?;
    let mut written = 0;
    for (Version { listing, volume }, _) in &stored.volumes {
        let name = name_of(listing);
        if spare.extract_if(.., |file| file.name == name).count() == 0 {
            disk.replace(&path(&name), FORMAT, &volume.to_bytes())?;
            written += listing.bytes;
        }
    }
    let index = serde_json::to_vec(&Index::of(stored)).unwrap_or_default();
    disk.replace(&path(INDEX), FORMAT, &index)?;
    for file in spare
        .iter()
        .filter(|file| ![INDEX, FORMER].contains(&file.name.as_str()))
    {
        // This fails for a file of a newer format, which must stay.
        let _ = disk.remove(&path(&file.name), FORMAT);
    }
    Ok(written)
}

/// Reads the former songs. There are none if the file is missing or damaged. It blocks.
pub(crate) fn load_former(disk: &dyn Disk, report: impl FnMut(StorageError)) -> FormerSongs {
    let limit = MAX_FORMER_BYTES as u64;
    let former = disk::load(disk, &path(FORMER), FORMAT, limit, FormerSongs::from_bytes);
    former.map_err(report).ok().flatten().unwrap_or_default()
}

/// Writes the former songs, and returns their size. It blocks.
pub(crate) fn store_former(disk: &dyn Disk, former: &FormerSongs) -> Result<usize, StorageError> {
    let bytes = former.to_bytes();
    disk.replace(&path(FORMER), FORMAT, &bytes)?;
    Ok(bytes.len())
}

fn name_of(listing: &Listing) -> String {
    format!("{}-{:016x}", listing.id, listing.digest)
}

fn path(name: &str) -> String {
    format!("{FOLDER}/{name}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::storage::Folder;
    use crate::base::storage::folder::tests::Scratch;
    use crate::features::library::service::manifest::State;
    use lanradio_catalog::{Record, VolumeBuilder};

    /// A library with one volume for each of these songs.
    fn library(songs: &[&str]) -> Stored<Arc<Volume>> {
        let volumes = (1..).zip(songs).map(|(id, song)| {
            let mut builder = VolumeBuilder::new(VolumeId(id));
            let record = Record {
                path: song.to_string(),
                ..Record::default()
            };
            builder.push(&record).unwrap();
            let volume = Arc::new(builder.build());
            let listing = Listing {
                id: volume.id(),
                digest: volume.digest(),
                bytes: 1,
                changed_s: 0,
                computer: "attic".into(),
                folder: "/music".into(),
                is_lasting: true,
                state: State::Away,
            };
            (Version { listing, volume }, id == 1)
        });
        Stored {
            volumes: volumes.collect(),
            gone: vec![VolumeId(9)],
        }
    }

    #[test]
    fn only_changed_volumes_are_written_and_a_damaged_one_loses_only_itself() {
        let scratch = Scratch::new("library-files");
        let folder = Folder::at(scratch.0.clone(), None);
        assert_eq!(store(&folder, &library(&["a", "b"])).unwrap(), 2);
        let changed = library(&["a", "c"]);
        assert_eq!(store(&folder, &changed).unwrap(), 1);
        assert_eq!(Disk::list(&folder, FOLDER).unwrap().len(), 3);
        let loaded = load(&folder, |error| panic!("{error}"));
        assert_eq!(Index::of(&loaded), Index::of(&changed));

        let second = path(&name_of(&changed.volumes[1].0.listing));
        let other = changed.volumes[0].0.volume.to_bytes();
        folder.replace(&second, FORMAT, &other).unwrap();
        let mut errors = Vec::new();
        let loaded = load(&folder, |error| errors.push(error));
        assert!(matches!(errors[..], [StorageError::Damaged(_)]));
        assert_eq!(Index::of(&loaded), Index::of(&library(&["a"])));
        assert_eq!(store(&folder, &changed).unwrap(), 1);
    }
}
