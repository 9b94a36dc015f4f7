//! Temporary files that hold uploads while they are in the queue or the library.
//!
//! Linux and Windows remove these files however the program exits.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use lanradio_sys::random;
use lanradio_sys::system::files;

/// The most uploads that are kept. Each is an open file descriptor.
pub(crate) const MAX_SPOOLS: usize = 128;
/// The most bytes in all of them.
pub(crate) const MAX_SPOOL_BYTES: u64 = 4 << 30;
/// So much of a disk is left to others.
const SPARE_BYTES: u64 = 256 << 20;
const MIB: u64 = 1 << 20;

/// A file that only this program has.
#[derive(Debug)]
pub struct Spool {
    file: File,
    path: PathBuf,
    folder: PathBuf,
    length: u64,
    most: u64,
}

/// Why there is no more room.
#[derive(Debug, thiserror::Error)]
pub enum SpoolError {
    /// More than one file may have.
    #[error("the file exceeds the upload limit of {} MiB; compress it, or split it into parts", .0 / MIB)]
    TooLong(u64),
    /// The disk is full, or nearly so.
    #[error("this computer's disk is full; free some space in {}, or upload to another computer", .0.display())]
    Full(PathBuf),
    /// The system says no.
    #[error("cannot store the upload in {}: {source}", folder.display())]
    Os {
        /// Where.
        folder: PathBuf,
        /// Why.
        source: io::Error,
    },
}

impl Spool {
    /// An empty one, for `length` bytes if that is known, and `most` at most.
    ///
    /// # Errors
    /// If that much is not to be had.
    pub fn new(length: Option<u64>, most: u64) -> Result<Spool, SpoolError> {
        Spool::within(files::spool_folder(), length, most)
    }

    fn within(folder: PathBuf, length: Option<u64>, most: u64) -> Result<Spool, SpoolError> {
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
            most,
        };
        spool.check_room(length.unwrap_or(0))?;
        Ok(spool)
    }

    fn check_room(&self, bytes: u64) -> Result<(), SpoolError> {
        if self.length.saturating_add(bytes) > self.most {
            return Err(SpoolError::TooLong(self.most));
        }
        match files::free_bytes(&self.folder) {
            Ok(free) if free < u128::from(bytes) + u128::from(SPARE_BYTES) => {
                Err(SpoolError::Full(self.folder.clone()))
            }
            _ => Ok(()),
        }
    }

    /// Appends these.
    ///
    /// # Errors
    /// As above.
    pub fn write(&mut self, bytes: &[u8]) -> Result<(), SpoolError> {
        self.check_room(bytes.len() as u64)?;
        self.length += bytes.len() as u64;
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
    pub(crate) fn is_disk_short(&self) -> bool {
        files::free_bytes(&self.folder).is_ok_and(|free| free < 2 * u128::from(SPARE_BYTES))
    }

    /// How much has been written.
    pub fn size_bytes(&self) -> u64 {
        self.length
    }

    /// Where it can be read, until this is dropped.
    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for Spool {
    fn drop(&mut self) {
        let _unless_it_has_no_name = fs::remove_file(&self.path);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_spooled_file_has_no_name_and_an_end() {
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
