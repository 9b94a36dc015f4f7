//! Temporary files that hold uploads while they are in the queue or the library.
//!
//! Linux and Windows remove these files however the program exits.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use lanradio_sys::random;
use lanradio_sys::system::files;

/// The maximum number of uploads that are kept. Each holds an open file descriptor.
pub(crate) const MAX_SPOOLS: usize = 128;
/// The maximum size of all uploads together.
pub(crate) const MAX_SPOOL_BYTES: u64 = 4 << 30;
/// The disk space that is left free for other programs.
const SPARE_BYTES: u64 = 256 << 20;
const MIB: u64 = 1 << 20;

/// A private temporary file, which is deleted when this is dropped.
#[derive(Debug)]
pub struct Spool {
    file: File,
    path: PathBuf,
    folder: PathBuf,
    length: u64,
    max_bytes: u64,
    /// Boxed, because it takes 2 KiB.
    hasher: Box<blake3::Hasher>,
}

/// Why data cannot be stored in a spool.
#[derive(Debug, thiserror::Error)]
pub enum SpoolError {
    /// The file would exceed its limit of this many bytes.
    #[error("the file exceeds the upload limit of {} MiB; compress it, or split it into parts", .0 / MIB)]
    TooLong(u64),
    /// The disk is full, or nearly so.
    #[error("this computer's disk is full; free some space in {}, or upload to another computer", .0.display())]
    Full(PathBuf),
    /// Any other I/O error.
    #[error("cannot store the upload in {}: {source}", folder.display())]
    Os {
        /// The folder of the temporary file.
        folder: PathBuf,
        /// The operating system's error.
        source: io::Error,
    },
}

impl Spool {
    /// Creates an empty spool that holds at most `max_bytes` bytes. `length` is the expected size, if it is known.
    ///
    /// # Errors
    /// If the file cannot be created, or `length` exceeds the limit or the free disk space.
    pub fn new(length: Option<u64>, max_bytes: u64) -> Result<Spool, SpoolError> {
        Spool::within(files::spool_folder(), length, max_bytes)
    }

    fn within(folder: PathBuf, length: Option<u64>, max_bytes: u64) -> Result<Spool, SpoolError> {
        let failed = |source| SpoolError::Os {
            folder: folder.clone(),
            source,
        };
        let number = random::node_id().map_err(|error| failed(io::Error::other(error)))?;
        let path = folder.join(format!("lanradio-{number:016x}"));
        let (file, path) = files::create_temporary(&path).map_err(failed)?;
        let spool = Spool {
            file,
            path,
            folder,
            length: 0,
            max_bytes,
            hasher: Box::default(),
        };
        spool.check_room(length.unwrap_or(0))?;
        Ok(spool)
    }

    fn check_room(&self, bytes: u64) -> Result<(), SpoolError> {
        if self.length.saturating_add(bytes) > self.max_bytes {
            return Err(SpoolError::TooLong(self.max_bytes));
        }
        match files::free_bytes(&self.folder) {
            Ok(free) if free < u128::from(bytes) + u128::from(SPARE_BYTES) => {
                Err(SpoolError::Full(self.folder.clone()))
            }
            _ => Ok(()),
        }
    }

    /// Appends `bytes` to the file.
    ///
    /// # Errors
    /// If the file would exceed its limit, the disk is full, or the write fails.
    pub fn write(&mut self, bytes: &[u8]) -> Result<(), SpoolError> {
        self.check_room(bytes.len() as u64)?;
        self.length += bytes.len() as u64;
        self.hasher.update(bytes);
        self.file
            .write_all(bytes)
            .map_err(|source| match source.kind() {
                ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
                    SpoolError::Full(self.folder.clone())
                }
                _ => SpoolError::Os {
                    folder: self.folder.clone(),
                    source,
                },
            })
    }

    /// Whether its disk is so full that the next large upload might be refused.
    pub(crate) fn is_disk_low(&self) -> bool {
        files::free_bytes(&self.folder).is_ok_and(|free| free < 2 * u128::from(SPARE_BYTES))
    }

    /// The number of bytes written so far.
    pub fn size_bytes(&self) -> u64 {
        self.length
    }

    /// The first 64 bits of the BLAKE3 hash of the bytes written so far.
    pub(crate) fn digest(&self) -> u64 {
        let hash = self.hasher.finalize();
        u64::from_be_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
    }

    /// The path at which the file can be read, until this is dropped.
    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for Spool {
    fn drop(&mut self) {
        // This fails if the file has no name in the folder, and then the system removes it.
        let _ = fs::remove_file(&self.path);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spooled_file_is_unnamed_and_limited_in_size() {
        let number = random::node_id().unwrap();
        let folder = std::env::temp_dir().join(format!("lanradio-spool-{number:016x}"));
        fs::create_dir(&folder).unwrap();
        let new = |length| Spool::within(folder.clone(), length, 10);
        assert!(matches!(new(Some(11)), Err(SpoolError::TooLong(10))));
        let mut spool = new(Some(10)).unwrap();
        #[cfg(target_os = "linux")]
        assert_eq!(fs::read_dir(&folder).unwrap().count(), 0);
        spool.write(b"seven").unwrap();
        spool.write(b"eight").unwrap();
        assert!(matches!(spool.write(b"!"), Err(SpoolError::TooLong(10))));
        for _ in 0..2 {
            assert_eq!(fs::read(spool.path()).unwrap(), b"seveneight");
        }
        drop(spool);
        let missing = Spool::within(folder.join("missing"), None, 10);
        assert!(matches!(missing, Err(SpoolError::Os { .. })));
        fs::remove_dir(folder).unwrap();
        let endless = Spool::new(Some(1 << 60), u64::MAX);
        assert!(matches!(endless, Err(SpoolError::Full(_))));
    }
}
