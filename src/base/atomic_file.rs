//! Atomic replacement of files: write a temporary file, sync it, and rename it.
//!
//! Without the sync, a power cut may leave an empty file under the final name. Syncing can take seconds, so a running node's main thread
//! must not call these functions. They create the file's folder if it is missing, and keep the state folder private.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use super::state_folder;
use lanradio_sys::system::files::private;
use lanradio_sys::system::users::inherit_access;

/// Replaces a file that other processes may replace at the same time.
pub(crate) fn replace(path: &Path, contents: &[u8]) -> io::Result<()> {
    replace_through(&own_temporary(path), path, &[contents])
}

/// Like [`replace`], but only this user can access the new file.
pub(crate) fn replace_private(path: &Path, contents: &[u8]) -> io::Result<()> {
    let create = |path: &Path| private().open(path);
    write_and_rename(create, &own_temporary(path), path, &[contents])
}

/// Like [`replace`], for a file that other users read. It keeps its owner and permissions, and a link to it stays a link.
pub(crate) fn replace_shared(path: &Path, contents: &[u8]) -> io::Result<()> {
    let path = &fs::canonicalize(path).unwrap_or_else(|_| path.into());
    let create = |temporary: &Path| {
        let file = File::create(temporary)?;
        inherit_access(&file, fs::metadata(path).ok().as_ref())?;
        Ok(file)
    };
    write_and_rename(create, &own_temporary(path), path, &[contents])
}

/// Replaces a file with the concatenated `parts`. No other process may use the path `temporary`.
pub(crate) fn replace_through(temporary: &Path, path: &Path, parts: &[&[u8]]) -> io::Result<()> {
    write_and_rename(|path| File::create(path), temporary, path, parts)
}

/// A name beside `path` that no other process uses.
pub(crate) fn own_temporary(path: &Path) -> PathBuf {
    path.with_extension(format!("{}.new", std::process::id()))
}

/// Writes the `parts` to the file that `create` makes at `temporary`, and renames that to `path`.
pub(crate) fn write_and_rename(
    create: impl Fn(&Path) -> io::Result<File>,
    temporary: &Path,
    path: &Path,
    parts: &[&[u8]],
) -> io::Result<()> {
    let write = || {
        state_folder::prepare_for(path);
        if let Some(folder) = path.parent() {
            fs::create_dir_all(folder)?;
        }
        let mut file = create(temporary)?;
        for part in parts {
            file.write_all(part)?;
        }
        file.sync_all()?;
        drop(file);
        fs::rename(temporary, path)
    };
    write().inspect_err(|_| {
        // The temporary file may never have been created.
        let _ = fs::remove_file(temporary);
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn folder(name: &str) -> PathBuf {
        std::env::temp_dir().join(format!("lr-atomic-{name}-{}", std::process::id()))
    }

    #[test]
    fn file_is_created_with_its_folder_and_then_replaced() {
        let folder = folder("replaced");
        let path = folder.join("file");
        replace(&path, b"the longer first version").unwrap();
        replace_private(&path, b"second").unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"second");
        replace_through(&folder.join("file.new"), &path, &[b"thi", b"rd"]).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"third");
        assert_eq!(fs::read_dir(&folder).unwrap().count(), 1);
        fs::remove_dir_all(folder).unwrap();
    }

    #[test]
    fn failed_write_leaves_no_temporary_file() {
        let folder = folder("failed");
        let occupied = folder.join("occupied");
        fs::create_dir_all(occupied.join("below")).unwrap();
        assert!(replace(&occupied, b"contents").is_err());
        assert_eq!(fs::read_dir(&folder).unwrap().count(), 1);
        fs::remove_dir_all(folder).unwrap();
    }
}
