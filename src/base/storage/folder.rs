//! Versioned files and atomic writes in one folder. Everything here blocks, so it belongs in the jobs of a disk queue.
//!
//! Every file begins with a line such as `lanradio site 3`. A file of a newer format is neither read, replaced nor deleted, so that going
//! back to an earlier release for a while loses nothing.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};

use crate::base::atomic_file;
use lanradio_sys::system::files::{Lock, never_waiting, sync_folder};
use lanradio_wire::site::Cause;

/// The longest first line.
const MAX_HEADER_BYTES: u64 = 64;
/// The subfolder with the cached songs, which give way to any other file.
const SONGS: &str = "songs";
/// The folder for backups in the state directory.
const BACKUPS: &str = "backups";
/// The extension of a file that is still being written.
const UNFINISHED: &str = "new";

/// A kind of file, and the version of its format that this release reads and writes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Format {
    /// The kind of file, as one word.
    pub(crate) kind: &'static str,
    pub(crate) version: u32,
}

/// Why a file cannot be used. The message is the user's warning.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StorageError {
    #[error(
        "cannot {action} {}: {source}. The music continues, but this computer may forget its settings, queue and songs when it \
         restarts. Free some space, or check the disk",
        path.display()
    )]
    Io {
        action: &'static str,
        path: PathBuf,
        source: io::Error,
    },
    #[error(
        "the disk is not responding. The music continues, but this computer may forget its settings, queue and songs when it restarts. \
         Check or replace the disk"
    )]
    Hangs,
    #[error(
        "this user has no state directory, so nothing can be stored; set HOME or XDG_STATE_HOME to a writable folder"
    )]
    NoFolder,
    #[error(
        "the song cache on this disk is too small for a song. The music continues, but this computer cannot resume it without its \
         sender. Free some space, or raise --disk-cache"
    )]
    NoRoomForSongs,
    #[error(
        "{} is damaged; lanradio replaces what it has lost from the other computers. If this happens again, replace the disk",
        .0.display()
    )]
    Damaged(PathBuf),
    #[error(
        "{} was written by a newer lanradio, and is left alone. Update lanradio on this computer, or run lanradio site reset",
        .0.display()
    )]
    Newer(PathBuf),
}

impl StorageError {
    /// The fault that the error shows; `None` if the disk as a whole still works.
    pub(super) fn cause(&self) -> Option<Cause> {
        match self {
            StorageError::Io { source, .. } => Some(match source.kind() {
                ErrorKind::StorageFull | ErrorKind::QuotaExceeded => Cause::DiskFull,
                ErrorKind::ReadOnlyFilesystem => Cause::DiskReadOnly,
                ErrorKind::PermissionDenied => Cause::CannotStore,
                _ => Cause::DiskFailing,
            }),
            StorageError::Hangs => Some(Cause::DiskFailing),
            StorageError::NoFolder => Some(Cause::CannotStore),
            StorageError::NoRoomForSongs | StorageError::Damaged(_) | StorageError::Newer(_) => {
                None
            }
        }
    }
}

/// A folder that only this process writes to. It need not exist yet.
#[derive(Debug)]
pub(crate) struct Folder {
    /// `None` if the user has no state directory.
    path: Option<PathBuf>,
    _lock: Option<Lock>,
}

impl Folder {
    /// The folder at `path`. It keeps `lock` until it is dropped.
    pub(crate) fn at(path: PathBuf, lock: Option<Lock>) -> Folder {
        Folder {
            path: Some(path),
            _lock: lock,
        }
    }

    /// A folder in which every operation fails.
    pub(crate) fn missing() -> Folder {
        Folder {
            path: None,
            _lock: None,
        }
    }

    /// The path of `name`, which may contain a subfolder.
    pub(crate) fn path(&self, name: &str) -> Result<PathBuf, StorageError> {
        Ok(self.path.as_ref().ok_or(StorageError::NoFolder)?.join(name))
    }

    /// The state directory, in which this folder lies.
    pub(super) fn state_folder(&self) -> Result<PathBuf, StorageError> {
        let own = self.path("")?;
        Ok(own.ancestors().nth(2).unwrap_or(&own).into())
    }

    /// The contents of a file after its first line; `None` if there is no such file. One longer than `limit_bytes` counts as damaged.
    pub(crate) fn read(
        &self,
        name: &str,
        format: Format,
        limit_bytes: u64,
    ) -> Result<Option<Vec<u8>>, StorageError> {
        let path = self.path(name)?;
        let Some(mut bytes) = read_start(&path, MAX_HEADER_BYTES + limit_bytes + 1)? else {
            return Ok(None);
        };
        let header_bytes = check_header(&path, &bytes, format)?;
        bytes.drain(..header_bytes);
        if bytes.len() as u64 <= limit_bytes {
            Ok(Some(bytes))
        } else {
            Err(StorageError::Damaged(path))
        }
    }

    /// Writes a file. After a power cut it has either its old contents or all of the new ones.
    pub(crate) fn replace(
        &self,
        name: &str,
        format: Format,
        contents: &[u8],
    ) -> Result<(), StorageError> {
        let path = self.path(name)?;
        refuse_newer(&path, format)?;
        let unfinished = self.path(&format!("{name}.{UNFINISHED}"))?;
        let parent = path.parent().unwrap_or(&path);
        let header = header(format);
        let write =
            || atomic_file::replace_through(&unfinished, &path, &[header.as_bytes(), contents]);
        self.making_room(name, write)
            .and_then(|()| sync_folder(parent))
            .map_err(|source| failure("write", &path, source))
    }

    /// Appends to a file that this process has read or written. A power cut may leave any part of `contents`, which the file's format
    /// must detect.
    pub(crate) fn append(&self, name: &str, contents: &[u8]) -> Result<(), StorageError> {
        let path = self.path(name)?;
        let append = || {
            let mut file = File::options().append(true).open(&path)?;
            let length = file.metadata()?.len();
            let written = file.write_all(contents).and_then(|()| file.sync_data());
            if written.is_err() {
                // Half a record would count as damage once another follows it.
                let _ = File::options()
                    .write(true)
                    .open(&path)
                    .and_then(|file| file.set_len(length));
            }
            written
        };
        self.making_room(name, append)
            .map_err(|source| failure("write", &path, source))
    }

    /// Writes a file for the user to the state directory's folder of backups, and returns its path.
    pub(crate) fn keep_backup(&self, name: &str, contents: &[u8]) -> Result<PathBuf, StorageError> {
        let folder = self.state_folder()?.join(BACKUPS);
        let path = folder.join(name);
        self.making_room(name, || atomic_file::replace_private(&path, contents))
            .and_then(|()| sync_folder(&folder))
            .map_err(|source| failure("write", &path, source))?;
        Ok(path)
    }

    /// Runs a write of the file `name`. While that finds the disk full, it deletes cached songs, the oldest first, and tries again.
    pub(super) fn making_room(
        &self,
        name: &str,
        write: impl Fn() -> io::Result<()>,
    ) -> io::Result<()> {
        let is_full = |result: &io::Result<()>| {
            let kind = result.as_ref().err().map(io::Error::kind);
            matches!(
                kind,
                Some(ErrorKind::StorageFull | ErrorKind::QuotaExceeded)
            )
        };
        let mut result = write();
        if !is_full(&result) || name.starts_with(SONGS) {
            return result;
        }
        let songs = self
            .path
            .iter()
            .filter_map(|path| fs::read_dir(path.join(SONGS)).ok());
        let mut songs = Vec::from_iter(songs.flatten().flatten());
        songs.sort_by_cached_key(|song| song.metadata().and_then(|file| file.modified()).ok());
        for song in songs {
            if !is_full(&result) {
                break;
            }
            if fs::remove_file(song.path()).is_ok() {
                result = write();
            }
        }
        result
    }

    /// Deletes a file, if it exists.
    pub(crate) fn remove(&self, name: &str, format: Format) -> Result<(), StorageError> {
        let path = self.path(name)?;
        refuse_newer(&path, format)?;
        match fs::remove_file(&path) {
            Err(source) if source.kind() != ErrorKind::NotFound => {
                Err(failure("delete", &path, source))
            }
            _ => Ok(()),
        }
    }
}

fn header(Format { kind, version }: Format) -> String {
    format!("lanradio {kind} {version}\n")
}

/// Validates the header line at the start of `bytes`, and returns its length.
fn check_header(path: &Path, bytes: &[u8], format: Format) -> Result<usize, StorageError> {
    let line = bytes.split_inclusive(|byte| *byte == b'\n').next();
    let line = line.and_then(|line| std::str::from_utf8(line).ok());
    let version = line.and_then(|line| {
        let rest = line.strip_prefix("lanradio ")?.strip_prefix(format.kind)?;
        rest.strip_suffix('\n')?.trim().parse::<u32>().ok()
    });
    match (line, version) {
        (Some(line), Some(version)) if version == format.version => Ok(line.len()),
        (_, Some(version)) if version > format.version => Err(StorageError::Newer(path.into())),
        _ => Err(StorageError::Damaged(path.into())),
    }
}

fn refuse_newer(path: &Path, format: Format) -> Result<(), StorageError> {
    let start = read_start(path, MAX_HEADER_BYTES)?.unwrap_or_default();
    match check_header(path, &start, format) {
        Err(newer @ StorageError::Newer(_)) => Err(newer),
        _ => Ok(()),
    }
}

fn read_start(path: &Path, limit_bytes: u64) -> Result<Option<Vec<u8>>, StorageError> {
    let mut bytes = Vec::new();
    let file = never_waiting().read(true).open(path);
    match file.and_then(|file| file.take(limit_bytes).read_to_end(&mut bytes)) {
        Ok(_) => Ok(Some(bytes)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(failure("read", path, error)),
    }
}

fn failure(action: &'static str, path: &Path, source: io::Error) -> StorageError {
    let path = path.into();
    StorageError::Io {
        action,
        path,
        source,
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    const FORMAT: Format = Format {
        kind: "test",
        version: 3,
    };

    /// A temporary directory that is deleted with this value.
    pub(crate) struct Scratch(pub(crate) PathBuf);

    impl Scratch {
        pub(crate) fn new(name: &str) -> Scratch {
            Scratch(std::env::temp_dir().join(format!("lr-{name}-{}", std::process::id())))
        }
    }

    impl Drop for Scratch {
        fn drop(&mut self) {
            let _ = fs::remove_dir_all(&self.0);
        }
    }

    #[test]
    fn disk_is_not_blamed_for_a_missing_permission_or_folder() {
        let forbidden = failure("write", "site".as_ref(), ErrorKind::PermissionDenied.into());
        for error in [forbidden, StorageError::NoFolder] {
            assert_eq!(error.cause(), Some(Cause::CannotStore));
        }
    }

    #[test]
    #[cfg(unix)]
    fn folder_is_exposed_while_others_can_enter_the_state_directory() {
        use crate::base::storage::Disk;
        use std::os::unix::fs::PermissionsExt;
        let state = Scratch::new("folder-exposed");
        let folder = Folder::at(state.0.join("resident/1"), None);
        assert!(!folder.is_exposed());
        folder.replace("site", FORMAT, b"login").unwrap();
        for (mode, is_exposed) in [(0o755, true), (0o750, true), (0o700, false)] {
            fs::set_permissions(&state.0, PermissionsExt::from_mode(mode)).unwrap();
            assert_eq!(folder.is_exposed(), is_exposed, "{mode:o}");
        }
    }

    #[test]
    fn oldest_songs_give_way_to_any_other_file_as_far_as_necessary() {
        let scratch = Scratch::new("folder-room");
        let folder = Folder::at(scratch.0.clone(), None);
        for (name, written_s) in [("songs/a", 2), ("songs/b", 3), ("songs/c", 1)] {
            folder.replace(name, FORMAT, b"song").unwrap();
            let file = File::options()
                .write(true)
                .open(scratch.0.join(name))
                .unwrap();
            file.set_modified(std::time::UNIX_EPOCH + std::time::Duration::from_secs(written_s))
                .unwrap();
        }
        let songs = || fs::read_dir(scratch.0.join("songs")).unwrap().count();
        let write = || {
            if songs() > 1 {
                Err(ErrorKind::StorageFull.into())
            } else {
                Ok(())
            }
        };
        assert!(folder.making_room("songs/d", write).is_err());
        assert_eq!(songs(), 3);
        folder.making_room("site", write).unwrap();
        assert!(scratch.0.join("songs/b").exists());
    }

    #[test]
    fn files_are_replaced_appended_and_removed() {
        let scratch = Scratch::new("folder-write");
        let folder = Folder::at(scratch.0.clone(), None);
        let read = |limit| folder.read("below/file", FORMAT, limit);
        assert_eq!(read(9).unwrap(), None);
        folder.replace("below/file", FORMAT, b"old").unwrap();
        folder.replace("below/file", FORMAT, b"one\n").unwrap();
        folder.append("below/file", b"two").unwrap();
        assert_eq!(read(7).unwrap().unwrap(), b"one\ntwo");
        assert!(matches!(read(6), Err(StorageError::Damaged(_))));
        folder.remove("below/file", FORMAT).unwrap();
        assert_eq!(fs::read_dir(scratch.0.join("below")).unwrap().count(), 0);
    }

    #[test]
    fn newer_file_is_left_alone_and_a_damaged_one_is_replaced() {
        let scratch = Scratch::new("folder-versions");
        let folder = Folder::at(scratch.0.clone(), None);
        let newer = Format {
            version: 4,
            ..FORMAT
        };
        folder.replace("file", newer, b"future").unwrap();
        let attempts = [
            folder.read("file", FORMAT, 99).map(drop),
            folder.replace("file", FORMAT, b"present"),
            folder.remove("file", FORMAT),
        ];
        assert!(
            attempts
                .iter()
                .all(|result| matches!(result, Err(StorageError::Newer(_))))
        );
        assert_eq!(folder.read("file", newer, 99).unwrap().unwrap(), b"future");

        for garbage in [
            &b""[..],
            b"\xff\xfe\n",
            b"lanradio other 3\n",
            b"lanradio test 3",
        ] {
            fs::write(scratch.0.join("file"), garbage).unwrap();
            let read = folder.read("file", FORMAT, 99);
            assert!(matches!(read, Err(StorageError::Damaged(_))), "{garbage:?}");
            folder.replace("file", FORMAT, b"present").unwrap();
        }
    }
}
