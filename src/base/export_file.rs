//! Writing of an export to the file that the user has named. A failed export leaves the previous one whole.

use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use super::atomic_file::{own_temporary, write_and_rename};
use super::file_kind::FileKind;
use lanradio_sys::system::files::{private, write_all_at};
use lanradio_sys::system::users::inherit_access;

/// The kernel's own limit for a chain of symbolic links.
const MAX_LINKS: usize = 40;

/// Who may read a new file. A file that is replaced keeps its owner and mode.
#[derive(Clone, Copy)]
pub(crate) enum Readers {
    Owner,
    /// Whoever the umask admits.
    Default,
}

/// Creates the file at `path` or replaces one of the same `kind`, following links. A pipe or a device is simply written to. The folder must exist.
pub(crate) fn write(
    path: &Path,
    contents: &[u8],
    kind: FileKind,
    readers: Readers,
) -> io::Result<()> {
    kind.check(path)?;
    match fs::metadata(path) {
        Ok(old) if old.is_file() => replace(path, &old, contents),
        Err(error) if error.kind() == ErrorKind::NotFound => create(path, contents, readers),
        Ok(_) | Err(_) => fs::write(path, contents),
    }
}

fn create(path: &Path, contents: &[u8], readers: Readers) -> io::Result<()> {
    let path = std::path::absolute(link_target(path))?;
    fs::metadata(path.parent().unwrap_or(&path))?;
    let create = |temporary: &Path| match readers {
        Readers::Owner => private().open(temporary),
        Readers::Default => File::create_new(temporary),
    };
    write_and_rename(create, &own_temporary(&path), &path, &[contents])
}

fn replace(path: &Path, old: &Metadata, contents: &[u8]) -> io::Result<()> {
    // A rename would also replace a file that this user may not write. The handle is closed, because Windows cannot replace an open
    // file on a FAT disk.
    let open = || File::options().write(true).open(path);
    open()?;
    let create = |temporary: &Path| {
        let file = private().open(temporary)?;
        inherit_access(&file, Some(old))?;
        Ok(file)
    };
    let renamed = fs::canonicalize(path)
        .and_then(|real| write_and_rename(create, &own_temporary(&real), &real, &[contents]));
    match renamed.as_ref().map_err(io::Error::kind) {
        // The folder or the file is another user's, the owner cannot be set, or the file is mounted into a container or has no name any more.
        Err(
            ErrorKind::PermissionDenied
            | ErrorKind::ResourceBusy
            | ErrorKind::ReadOnlyFilesystem
            | ErrorKind::Unsupported
            | ErrorKind::InvalidInput
            | ErrorKind::NotFound,
        ) => overwrite(open()?, old.len(), contents),
        _ => renamed,
    }
}

/// Writes over a file that cannot be renamed. It grows first, so that a full disk shows while the old contents are still whole.
fn overwrite(file: File, old_length: u64, contents: &[u8]) -> io::Result<()> {
    let overlap = contents
        .len()
        .min(old_length.try_into().unwrap_or(usize::MAX));
    let (start, growth) = contents.split_at(overlap);
    if let Err(error) = write_all_at(&file, growth, old_length).and_then(|()| file.sync_all()) {
        file.set_len(old_length)?;
        return Err(error);
    }
    write_all_at(&file, start, 0)?;
    file.set_len(contents.len() as u64)?;
    file.sync_all()
}

/// Where a link leads although nothing is there yet; `path` itself if it is no link.
fn link_target(path: &Path) -> PathBuf {
    let next = |link: &PathBuf| Some(link.with_file_name(fs::read_link(link).ok()?));
    let chain = std::iter::successors(Some(path.to_owned()), next);
    chain.take(MAX_LINKS).last().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_that_cannot_be_renamed_grows_and_shrinks_in_place() {
        let path = std::env::temp_dir().join(format!("lr-export-{}", std::process::id()));
        fs::write(&path, "middle").unwrap();
        for contents in ["a longer text", "short"] {
            let file = File::options().write(true).open(&path).unwrap();
            let old_length = file.metadata().unwrap().len();
            overwrite(file, old_length, contents.as_bytes()).unwrap();
            assert_eq!(fs::read_to_string(&path).unwrap(), contents);
        }
        fs::remove_file(path).unwrap();
    }
}
