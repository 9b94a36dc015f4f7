//! Fingerprints by which a file is recognised after its sender restarts.
//!
//! A fingerprint covers the machine, the path, the size and the modification time. A hash of the content would be more reliable, but
//! reading a file takes as long as encoding it.

use std::collections::BTreeMap;
use std::fs::{self, Metadata};
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use super::mirror;
use crate::sources::item::Item;
use lanradio_core::station::queue::SourceId;
use lanradio_sys::host;
use lanradio_sys::shares::{self, Unresponsive};

/// Makes the fingerprints of one list's items.
#[derive(Debug)]
pub struct Origins {
    machine: String,
    /// How often each item has occurred, keyed by its path and the start of its part.
    times: BTreeMap<(PathBuf, Duration), u64>,
}

impl Origins {
    /// Starts a new list, in which no item has occurred yet.
    #[expect(
        clippy::new_without_default,
        reason = "it asks the system for its name"
    )]
    pub fn new() -> Origins {
        Origins {
            machine: machine(),
            times: BTreeMap::new(),
        }
    }

    /// The fingerprint of the next item, or `None` if it is not a file. Each occurrence of an item gets a different fingerprint.
    pub fn of(&mut self, item: &Item) -> Option<SourceId> {
        let examine = |path: &Path| Ok((fs::canonicalize(path)?, fs::metadata(path)?));
        let (path, file) = shares::run(&item.path, examine).ok()?;
        let times = self
            .times
            .entry((path.clone(), start_of(item)))
            .or_default();
        *times += 1;
        origin(&self.machine, item, &path, &file, *times).map(|(_, source)| source)
    }

    /// Returns the full hash of an item's location, and the fingerprint of its first occurrence. `real` and `file` are the item's real path
    /// and metadata.
    pub(crate) fn of_first(
        &self,
        item: &Item,
        real: &Path,
        file: &Metadata,
    ) -> Option<(u64, SourceId)> {
        origin(&self.machine, item, real, file, 1)
    }

    /// The fingerprint of an item's first occurrence while its file is away. Only its location is right.
    pub(crate) fn of_missing(&self, item: &Item) -> SourceId {
        let real = shares::canonicalize(&item.path).or_else(|error| {
            std::path::absolute(Unresponsive::of(&error).map_or(&item.path, |hang| &hang.path))
        });
        SourceId::new(
            location(&self.machine, item, &real.unwrap_or_default(), 1),
            0,
        )
    }

    /// A hash of this machine and some paths, which need not exist.
    pub(crate) fn of_paths<'a>(&self, paths: impl IntoIterator<Item = &'a Path>) -> u64 {
        let machine = hash(&[self.machine.as_bytes()]);
        paths.into_iter().fold(machine, |before, path| {
            let path = mirror::original(&std::path::absolute(path).unwrap_or_default());
            let path: PathBuf = path.components().collect();
            hash(&[&before.to_be_bytes(), path.as_os_str().as_encoded_bytes()])
        })
    }

    /// The fingerprint of the next item if it is an address, which has no size or modification time.
    pub fn of_address(&mut self, address: &Path) -> SourceId {
        let times = self
            .times
            .entry((address.into(), Duration::ZERO))
            .or_default();
        *times += 1;
        let address = address.as_os_str().as_encoded_bytes();
        SourceId::new(
            hash(&[self.machine.as_bytes(), address, &times.to_be_bytes()]),
            0,
        )
    }
}

fn start_of(item: &Item) -> Duration {
    item.part.as_ref().map_or(Duration::ZERO, |part| part.start)
}

fn origin(
    machine: &str,
    item: &Item,
    path: &Path,
    file: &Metadata,
    times: u64,
) -> Option<(u64, SourceId)> {
    if !file.is_file() {
        return None;
    }
    let changed = file.modified().ok()?.duration_since(UNIX_EPOCH);
    let changed = changed.unwrap_or_else(|before| before.duration());
    let changed = [changed.as_secs(), changed.subsec_nanos().into()].map(u64::to_be_bytes);
    let state = [&changed[0][..], &changed[1], &file.len().to_be_bytes()];
    let place = location(machine, item, path, times);
    Some((place, SourceId::new(place, hash(&state))))
}

fn location(machine: &str, item: &Item, path: &Path, times: u64) -> u64 {
    // A whole file gets the same number as in earlier releases, so a restarted sender also recognises the lists that they made.
    let number = (start_of(item).as_millis() as u64) << 20 | times;
    let path = mirror::original(path);
    hash(&[
        machine.as_bytes(),
        path.as_os_str().as_encoded_bytes(),
        &number.to_be_bytes(),
    ])
}

fn hash(parts: &[&[u8]]) -> u64 {
    let mut hasher = blake3::Hasher::new_derive_key("lanradio 2026 origin of a track");
    for part in parts {
        hasher.update(&(part.len() as u64).to_be_bytes());
        hasher.update(part);
    }
    let mut hash = [0; 8];
    hasher.finalize_xof().fill(&mut hash);
    u64::from_be_bytes(hash)
}

/// The id of this installation of the system (machine-id(5)), or the host name where there is none, as in many containers.
fn machine() -> String {
    let id = fs::read_to_string("/etc/machine-id").unwrap_or_default();
    match id.trim() {
        "" | "uninitialized" => host::name(),
        id => id.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::wav::tests::Folder;

    #[test]
    fn file_keeps_its_origin_until_it_changes() {
        let folder = Folder::new();
        let [a, b] = ["a.wav", "b.wav"].map(|name| folder.path(name));
        fs::write(&a, "one").unwrap();
        fs::write(&b, "one").unwrap();
        let list = [
            a.clone(),
            b.clone(),
            a.clone(),
            "-".into(),
            folder.path("none"),
        ];
        let of_files = |files: &[PathBuf]| {
            let mut origins = Origins::new();
            let files = files.iter().map(|file| origins.of(&file.clone().into()));
            files.collect::<Vec<_>>()
        };
        let before = of_files(&list);
        assert_eq!(before, of_files(&list));
        assert!(before[0].is_some() && before[0] != before[1] && before[0] != before[2]);
        assert_eq!(before[3..], [None, None]);
        assert_eq!(
            of_files(&[b.clone(), a.clone()]),
            [before[1], before[0]],
            "in any order"
        );
        let missing = Origins::new().of_missing(&a.clone().into());
        assert_eq!(Some(missing.location()), before[0].map(SourceId::location));
        fs::write(&a, "other").unwrap();
        let after = of_files(&[a, b]);
        assert!(after[0] != before[0] && after[1] == before[1]);
    }
}
