//! A resident's disk in memory, which can be slow, fail, and lose power in the middle of a write.

use std::cell::{RefCell, RefMut};
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::rc::Rc;

use crate::resident::disk::{Disk, Listed};
use crate::storage::{Format, StorageError};
use lanradio_wire::site::{Field, Key};

const BLOCK_BYTES: usize = 4_096;

/// The disk of one computer. Clones share it, so it outlasts its node.
#[derive(Clone, Default)]
pub(super) struct Card(Rc<RefCell<Contents>>);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Fault {
    #[default]
    None,
    /// Writes fail, and an append leaves half of its bytes.
    Full,
    ReadOnly,
    /// No job ends.
    Hangs,
}

#[derive(Default)]
pub(super) struct Contents {
    /// The format version and the bytes of each file.
    pub(super) files: BTreeMap<String, (u32, Vec<u8>)>,
    /// The site's document.
    pub(super) document: BTreeMap<Key, Field>,
    pub(super) fault: Fault,
    /// The power fails during the next write. This number decides how far that gets.
    pub(super) tears_at: Option<usize>,
    /// The bytes written to queues, in whole blocks.
    pub(super) queue_bytes: usize,
    pub(super) songs_written: usize,
}

impl Card {
    pub(super) fn contents(&self) -> RefMut<'_, Contents> {
        self.0.borrow_mut()
    }

    /// The names of the files in a folder.
    pub(super) fn names(&self, folder: &str) -> Vec<String> {
        let files = self.list(folder).unwrap().into_iter();
        files
            .map(|file| format!("{folder}/{}", file.name))
            .collect()
    }

    fn check_writable(&self, name: &str, format: Format) -> Result<(), StorageError> {
        let contents = self.contents();
        match contents.files.get(name) {
            Some((version, _)) if *version > format.version => {
                Err(StorageError::Newer(name.into()))
            }
            _ if contents.fault == Fault::ReadOnly => {
                Err(failure(name, ErrorKind::ReadOnlyFilesystem))
            }
            _ => Ok(()),
        }
    }
}

impl Disk for Card {
    fn read(&self, name: &str, format: Format, _: u64) -> Result<Option<Vec<u8>>, StorageError> {
        match self.contents().files.get(name) {
            Some((version, _)) if *version > format.version => {
                Err(StorageError::Newer(name.into()))
            }
            file => Ok(file.map(|(_, bytes)| bytes.clone())),
        }
    }

    fn replace(&self, name: &str, format: Format, bytes: &[u8]) -> Result<(), StorageError> {
        self.check_writable(name, format)?;
        let contents = &mut *self.contents();
        if contents.fault == Fault::Full {
            return Err(failure(name, ErrorKind::StorageFull));
        }
        match name.starts_with("songs/") {
            true => contents.songs_written += 1,
            false => {
                contents.queue_bytes += bytes.len().next_multiple_of(BLOCK_BYTES) + BLOCK_BYTES
            }
        }
        let (name, bytes) = match contents.tears_at {
            Some(at) => (format!("{name}.new"), &bytes[..at % bytes.len()]),
            None => (name.into(), bytes),
        };
        contents.files.insert(name, (format.version, bytes.into()));
        Ok(())
    }

    fn append(&self, name: &str, bytes: &[u8]) -> Result<(), StorageError> {
        let contents = &mut *self.contents();
        let file = contents
            .files
            .get_mut(name)
            .filter(|_| contents.fault != Fault::ReadOnly);
        let (_, file) = file.ok_or_else(|| failure(name, ErrorKind::NotFound))?;
        let first_block = file.len() / BLOCK_BYTES;
        let (end, is_full) = (file.len() + bytes.len(), contents.fault == Fault::Full);
        contents.queue_bytes += (end.div_ceil(BLOCK_BYTES) - first_block) * BLOCK_BYTES;
        let written = contents.tears_at.or(is_full.then_some(bytes.len() / 2));
        file.extend(&bytes[..written.map_or(bytes.len(), |at| at % bytes.len())]);
        // The file's length may reach the disk before its data.
        if contents.tears_at.is_some_and(|at| at % 2 == 0) {
            file.resize(end, 0);
        }
        match is_full {
            true => Err(failure(name, ErrorKind::StorageFull)),
            false => Ok(()),
        }
    }

    fn remove(&self, name: &str, format: Format) -> Result<(), StorageError> {
        self.check_writable(name, format)?;
        self.contents().files.remove(name);
        Ok(())
    }

    fn list(&self, folder: &str) -> Result<Vec<Listed>, StorageError> {
        let listed = |(name, (_, bytes)): (&String, &(u32, Vec<u8>))| {
            let name = name.strip_prefix(folder)?.strip_prefix('/')?.into();
            Some(Listed {
                name,
                bytes: bytes.len() as u64,
                written_s: 0,
            })
        };
        Ok(self.contents().files.iter().filter_map(listed).collect())
    }

    fn free_bytes(&self) -> Option<u64> {
        None
    }

    fn damaged(&self, name: &str) -> StorageError {
        StorageError::Damaged(name.into())
    }
}

fn failure(name: &str, kind: ErrorKind) -> StorageError {
    StorageError::Io {
        action: "write",
        path: name.into(),
        source: kind.into(),
    }
}
