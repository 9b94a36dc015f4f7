//! The folders in which nodes that are not resident store a site for want of a resident: `plain/GROUP-1` and so on, in the state directory.
//!
//! Such a folder has only the site's file, and a running node holds a lock on it.

use std::cmp::Reverse;
use std::fs;
use std::path::{Path, PathBuf};

use super::folder::Folder;
use super::site_file::FILE;
use super::slots::lock_slot;
use crate::base::state_folder;
use lanradio_sys::system::files::sync_folder;

/// The most such nodes of one user and one group.
const MAX_FOLDERS: u32 = 8;
const PLAIN: &str = "plain";

/// Whether a site of this group has been stored. It blocks.
pub(crate) fn has_site(state: &Path, group: u64) -> bool {
    all(state, group).any(|path| has_file(&path))
}

/// Locks a folder. It is one with a stored site only if the node `reads` that first. It blocks.
pub(crate) fn claim(state: &Path, group: u64, reads: bool) -> Folder {
    state_folder::prepare(state);
    let stored = stored(state, group).into_iter().filter(|_| reads);
    for path in stored.chain(all(state, group).filter(|path| !has_file(path))) {
        match fs::create_dir_all(&path).and_then(|()| lock_slot(&path)) {
            Ok(None) => {}
            // Without a lock, writing will report the cause.
            lock => return Folder::at(path, lock.ok().flatten()),
        }
    }
    Folder::missing()
}

/// Moves a site that no running node uses into the folder of a resident that has none. It blocks.
pub(crate) fn hand_over(state: &Path, group: u64, resident: &Path) {
    for path in stored(state, group)
        .into_iter()
        .filter(|_| !has_file(resident))
    {
        if let Ok(Some(_lock)) = lock_slot(&path) {
            // After a failure, the file stays where it is.
            let _ = fs::rename(path.join(FILE), resident.join(FILE))
                .and_then(|()| sync_folder(resident));
        }
    }
}

/// The folders of all groups.
pub(crate) fn existing(state: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(state.join(PLAIN))
        .into_iter()
        .flatten()
        .flatten();
    entries
        .map(|entry| entry.path())
        .filter(|path| path.is_dir())
        .collect()
}

/// The folders that have a site, the latest first.
fn stored(state: &Path, group: u64) -> Vec<PathBuf> {
    let mut paths = Vec::from_iter(all(state, group).filter(|path| has_file(path)));
    paths.sort_by_cached_key(|path| {
        Reverse(
            fs::metadata(path.join(FILE))
                .and_then(|file| file.modified())
                .ok(),
        )
    });
    paths
}

fn all(state: &Path, group: u64) -> impl Iterator<Item = PathBuf> {
    (1..=MAX_FOLDERS).map(move |number| {
        state
            .join(PLAIN)
            .join(format!("{:08x}-{number}", group as u32))
    })
}

fn has_file(folder: &Path) -> bool {
    folder.join(FILE).exists()
}
