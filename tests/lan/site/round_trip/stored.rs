//! Everything that a site has on its disks: the values in its document, and the other files.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use lanradio_core::site::{Contents, Document};
use lanradio_wire::site::Key;
use testkit::wait_until;
use walkdir::WalkDir;

use super::Hosts;
use super::left_out::{self, assert_listed};
use crate::site::building::Building;

pub(super) struct Stored {
    /// `TABLE.COLUMN` and a value. Rows are left out, because those of speakers are named after their computers.
    values: BTreeSet<(String, String)>,
    /// The path of a file in a state directory, and the hash of its contents.
    files: BTreeSet<(String, String)>,
}

impl Stored {
    /// Waits until all hosts have stored the same document and its sounds, and reads their disks.
    pub(super) fn once_equal_on(building: &Building, hosts: &Hosts) -> Stored {
        let folders = [hosts.counter, hosts.terrace, hosts.cellar]
            .map(|host| building.disk(host).join("lanradio"));
        let mut stored = Stored {
            values: BTreeSet::new(),
            files: BTreeSet::new(),
        };
        wait_until("the same site on all disks", || {
            let documents = folders.each_ref().map(|folder| document(folder));
            let files = folders.each_ref().map(|folder| files(folder));
            stored.values = values(&documents[0]);
            stored.files = files.iter().flatten().cloned().collect();
            let sounds = count(&stored.values, "sounds.sound");
            sounds > 0
                && documents
                    .iter()
                    .all(|document| document.digest() == documents[0].digest())
                && files
                    .iter()
                    .chain([&stored.files])
                    .all(|files| count(files, "resident/1/sounds/") == sounds)
        });
        stored
    }

    pub(super) fn assert_restored(&self, new: &Stored) {
        let columns = self
            .values
            .difference(&new.values)
            .map(|(name, _)| name.clone())
            .collect();
        assert_listed(
            &columns,
            left_out::COLUMNS,
            "back these up, or add them to `left_out::COLUMNS`",
        );
        let files = self
            .files
            .difference(&new.files)
            .map(|(name, _)| name.clone())
            .collect();
        assert_listed(
            &files,
            left_out::FILES,
            "back these up, or add them to `left_out::FILES`",
        );
    }
}

fn count(entries: &BTreeSet<(String, String)>, prefix: &str) -> usize {
    entries
        .iter()
        .filter(|(name, _)| name.starts_with(prefix))
        .count()
}

fn document(folder: &Path) -> Document {
    let file = fs::read(folder.join("resident/1/site")).unwrap_or_default();
    let records = file.splitn(2, |byte| *byte == b'\n').nth(1);
    Contents::parse(records.unwrap_or_default()).document
}

fn values(document: &Document) -> BTreeSet<(String, String)> {
    // A removed room keeps its settings in case it returns, but is no part of a backup.
    let is_removed = |key: &Key| {
        let listing = document.field(&Key::new("speakers", &key.row, "resident"));
        key.table == "speakers" && listing.is_some_and(|field| field.value.is_none())
    };
    let values = document.fields().filter_map(|(key, field)| {
        let value = field.value.as_ref().filter(|_| !is_removed(key))?;
        Some((
            format!("{}.{}", key.table, key.column),
            format!("{value:?}"),
        ))
    });
    values.collect()
}

fn files(folder: &Path) -> BTreeSet<(String, String)> {
    let entries = WalkDir::new(folder).into_iter().flatten();
    let files = entries.filter_map(|entry| {
        let contents = fs::read(entry.path()).ok()?;
        let name = entry.path().strip_prefix(folder).unwrap();
        let is_removed = name.starts_with("resident/1/sounds") && is_kept_for_undo(&contents);
        let hash = blake3::hash(&contents);
        (!is_removed).then(|| (name.display().to_string(), hash.to_string()))
    });
    files.collect()
}

/// Whether this is the file of a removed sound. Such a sound is named by a line break and its id.
fn is_kept_for_undo(sound: &[u8]) -> bool {
    let is_name = |bytes: &[u8]| bytes[0] == b'\n' && bytes[1..].iter().all(u8::is_ascii_hexdigit);
    sound.windows(33).any(is_name)
}
