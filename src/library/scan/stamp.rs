//! A hash of the names, sizes and times of a root's files. It takes one system call for each file, and opens none of them.

use std::ffi::OsStr;
use std::fs::{self, Metadata};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io;
use std::path::Path;

use super::pulse::Pulse;
use super::root::Root;
use crate::sources::files::music_files::MAX_DEPTH;
use crate::sources::files::names::is_clutter;
use lanradio_sys::system::files::change_time;

pub(super) fn of(root: &Root, pulse: &Pulse) -> u64 {
    pulse.beat();
    let mut hasher = DefaultHasher::new();
    match root {
        Root::Folder(folder) => add_folder(folder, MAX_DEPTH, pulse, &mut hasher),
        Root::Uploads(folder) => add_folder(folder.path(), 1, pulse, &mut hasher),
        Root::Files(items) => {
            for item in items {
                pulse.beat();
                add_file(item.path.as_os_str(), fs::metadata(&item.path), &mut hasher);
            }
        }
    }
    hasher.finish()
}

/// Hashes a folder's entries without sorting them. Their order is stable while the folder is unchanged, and a different order only costs an
/// extra pass.
fn add_folder(folder: &Path, depth_left: usize, pulse: &Pulse, hasher: &mut DefaultHasher) {
    let entries = fs::read_dir(folder);
    entries.is_ok().hash(hasher);
    for entry in entries.into_iter().flatten().map_while(Result::ok) {
        pulse.beat();
        let name = entry.file_name();
        match entry.file_type() {
            _ if is_clutter(&name) => {}
            Ok(kind) if kind.is_dir() && depth_left > 1 => {
                name.hash(hasher);
                add_folder(&entry.path(), depth_left - 1, pulse, hasher);
            }
            Ok(kind) if kind.is_symlink() => add_file(&name, fs::metadata(entry.path()), hasher),
            _ => add_file(&name, entry.metadata(), hasher),
        }
    }
    // Marks the end, so that moving a file up by one folder is a change.
    depth_left.hash(hasher);
}

fn add_file(name: &OsStr, file: io::Result<Metadata>, hasher: &mut DefaultHasher) {
    let state = |file: Metadata| (file.len(), file.modified().ok(), change_time(&file));
    (name, file.ok().map(state)).hash(hasher);
}
