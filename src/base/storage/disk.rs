//! The boundary between a resident's jobs and its files. Tests replace the folder with a disk that fails.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use super::folder::{Folder, Format, StorageError};
use lanradio_sys::shares;
use lanradio_sys::system::files::{free_bytes, is_open_to_others, never_waiting};

/// A disk with less free space than this counts as full, because the next rewrite of a file may not fit.
const FULL_BELOW_BYTES: u64 = 256 << 10;

/// A file in a listing.
#[derive(Clone, Debug)]
pub(crate) struct Listed {
    pub(crate) name: String,
    pub(crate) bytes: u64,
    /// When it was written, by a clock that may be wrong. It only decides what is deleted first.
    pub(crate) written_s: u64,
}

/// Versioned files. Every method may block; [`Folder`] says what the first five guarantee.
pub(crate) trait Disk {
    fn read(
        &self,
        name: &str,
        format: Format,
        limit_bytes: u64,
    ) -> Result<Option<Vec<u8>>, StorageError>;
    fn replace(&self, name: &str, format: Format, contents: &[u8]) -> Result<(), StorageError>;
    fn append(&self, name: &str, contents: &[u8]) -> Result<(), StorageError>;
    fn remove(&self, name: &str, format: Format) -> Result<(), StorageError>;
    fn keep_backup(&self, name: &str, contents: &[u8]) -> Result<PathBuf, StorageError>;
    /// Checks that a file could be appended to, without writing anything. The file need not exist. Cached songs give way on a full disk.
    fn probe(&self, name: &str) -> Result<(), StorageError>;
    /// The files in a subfolder, which need not exist.
    fn list(&self, folder: &str) -> Result<Vec<Listed>, StorageError>;
    /// The free space, if the system reports it.
    fn free_bytes(&self) -> Option<u64>;
    /// Whether the files are only in memory, so that a restart of the computer loses them.
    fn is_in_memory(&self) -> bool {
        false
    }
    /// Whether other users can read the files, because the state directory could not be closed to them.
    fn is_exposed(&self) -> bool;
    /// The error that reports a file as damaged.
    fn damaged(&self, name: &str) -> StorageError;
}

/// Reads and parses a file. One that is damaged is deleted, so that it is reported only once.
pub(crate) fn load<T>(
    disk: &dyn Disk,
    name: &str,
    format: Format,
    limit_bytes: u64,
    parse: impl FnOnce(&[u8]) -> Option<T>,
) -> Result<Option<T>, StorageError> {
    let parse = |bytes: Vec<u8>| parse(&bytes).ok_or_else(|| disk.damaged(name));
    let result = disk
        .read(name, format, limit_bytes)
        .and_then(|bytes| bytes.map(parse).transpose());
    if let Err(StorageError::Damaged(_)) = result {
        // The disk may be read-only.
        let _ = disk.remove(name, format);
    }
    result
}

/// Lists a subfolder, oldest first, and deletes the leftovers of interrupted writes. Only their names contain a dot.
pub(crate) fn tidy(
    disk: &dyn Disk,
    folder: &str,
    format: Format,
) -> Result<Vec<Listed>, StorageError> {
    let mut files = disk.list(folder)?;
    for file in files.extract_if(.., |file| file.name.ends_with(".new")) {
        // The disk may be read-only.
        let _ = disk.remove(&format!("{folder}/{}", file.name), format);
    }
    files.sort_by_key(|file| file.written_s);
    Ok(files)
}

impl Disk for Folder {
    fn read(
        &self,
        name: &str,
        format: Format,
        limit_bytes: u64,
    ) -> Result<Option<Vec<u8>>, StorageError> {
        Folder::read(self, name, format, limit_bytes)
    }

    fn replace(&self, name: &str, format: Format, contents: &[u8]) -> Result<(), StorageError> {
        Folder::replace(self, name, format, contents)
    }

    fn append(&self, name: &str, contents: &[u8]) -> Result<(), StorageError> {
        Folder::append(self, name, contents)
    }

    fn remove(&self, name: &str, format: Format) -> Result<(), StorageError> {
        Folder::remove(self, name, format)
    }

    fn keep_backup(&self, name: &str, contents: &[u8]) -> Result<PathBuf, StorageError> {
        Folder::keep_backup(self, name, contents)
    }

    fn probe(&self, name: &str) -> Result<(), StorageError> {
        let path = self.path(name)?;
        let probe = || match never_waiting().append(true).open(&path) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
            _ if self
                .free_bytes()
                .is_some_and(|free| free < FULL_BELOW_BYTES) =>
            {
                Err(io::Error::new(
                    ErrorKind::StorageFull,
                    "No space left on device",
                ))
            }
            _ => Ok(()),
        };
        self.making_room(name, probe)
            .map_err(|source| StorageError::Io {
                action: "write",
                path,
                source,
            })
    }

    fn list(&self, folder: &str) -> Result<Vec<Listed>, StorageError> {
        let path = self.path(folder)?;
        match list(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
            result => result.map_err(|source| StorageError::Io {
                action: "read",
                path,
                source,
            }),
        }
    }

    fn free_bytes(&self) -> Option<u64> {
        let free = free_bytes(&self.path("").ok()?).ok()?;
        Some(free.try_into().unwrap_or(u64::MAX))
    }

    fn is_in_memory(&self) -> bool {
        self.path("").is_ok_and(|path| shares::is_in_memory(&path))
    }

    fn is_exposed(&self) -> bool {
        self.state_folder()
            .is_ok_and(|state| is_open_to_others(&state))
    }

    fn damaged(&self, name: &str) -> StorageError {
        StorageError::Damaged(self.path(name).unwrap_or_else(|_| name.into()))
    }
}

fn list(folder: &Path) -> io::Result<Vec<Listed>> {
    let listed = |entry: io::Result<fs::DirEntry>| {
        let entry = entry.ok()?;
        let metadata = entry.metadata().ok()?;
        let written = metadata
            .modified()
            .ok()
            .and_then(|at| at.duration_since(UNIX_EPOCH).ok());
        Some(Listed {
            name: entry.file_name().into_string().ok()?,
            bytes: metadata.len(),
            written_s: written.unwrap_or_default().as_secs(),
        })
    };
    Ok(fs::read_dir(folder)?.filter_map(listed).collect())
}
