//! The folders of the resident nodes on one computer: `resident/1`, `resident/2` and so on, in the state directory.
//!
//! A running node holds a lock on its folder. A starting node takes the free folder whose last user was most like itself, so that two
//! listeners keep their own rooms in whatever order they start.

use std::cmp::Reverse;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::folder::Folder;
use super::identity::{Identity, Label};
use lanradio_sys::system::files::{Lock, lock};
use lanradio_sys::system::users::USES_LOGON_TASK;

/// The most resident nodes of one user on one computer.
const MAX_SLOTS: u32 = 64;
/// The subfolder with the songs that staff have uploaded.
pub(crate) const UPLOADS: &str = "uploads";
/// The file with the process id of the node that has the folder. It exists only on Windows, where no service manager knows that id.
const PROCESS_ID: &str = "pid";

/// Finds or creates the folder for the node with this label. It blocks.
pub(crate) fn claim(state: &Path, label: &Label) -> Folder {
    crate::base::state_folder::prepare(state);
    let mut known: Vec<_> = existing(state)
        .into_iter()
        .filter_map(|path| {
            let stored = Identity::read(&Folder::at(path.clone(), None))
                .ok()
                .flatten();
            let likeness = stored.map_or(Some(0), |stored| likeness(&stored.label, label))?;
            Some((likeness, path))
        })
        .collect();
    known.sort_by_key(|(likeness, _)| Reverse(*likeness));
    let unused = all(state).filter(|path| !path.exists());
    for path in known.into_iter().map(|(_, path)| path).chain(unused) {
        match fs::create_dir_all(&path).and_then(|()| lock_slot(&path)) {
            Ok(None) => {}
            Ok(lock) => {
                if USES_LOGON_TASK {
                    // Without the id, `setup` asks the user to close this node.
                    let _ = fs::write(path.join(PROCESS_ID), std::process::id().to_string());
                }
                return Folder::at(path, lock);
            }
            // The disk is read-only or full. Reading may still work, and writing will report the cause.
            Err(_) => return Folder::at(path, None),
        }
    }
    Folder::missing()
}

/// The folders that exist.
pub(crate) fn existing(state: &Path) -> Vec<PathBuf> {
    all(state).filter(|path| path.is_dir()).collect()
}

/// The folders that belong to listeners, with their identities.
pub(crate) fn listeners(state: &Path) -> Vec<(PathBuf, Identity)> {
    let with_identity = |slot: PathBuf| {
        let identity = Identity::read(&Folder::at(slot.clone(), None)).ok()??;
        (identity.label.command == "listen").then_some((slot, identity))
    };
    existing(state)
        .into_iter()
        .filter_map(with_identity)
        .collect()
}

/// Whether a running node has the folder.
pub(crate) fn is_in_use(path: &Path) -> bool {
    matches!(lock_slot(path), Ok(None))
}

/// Locks a folder; `None` if a running node has it.
pub(crate) fn lock_slot(path: &Path) -> io::Result<Option<Lock>> {
    lock(&path.join("lock"))
}

/// The process id of the last node that has claimed a folder. It is valid only while the folder is locked.
pub(crate) fn process_id(path: &Path) -> Option<u32> {
    fs::read_to_string(path.join(PROCESS_ID)).ok()?.parse().ok()
}

/// Deletes a folder, except for its uploads, which may be the only copies. Returns their folder if there are any.
pub(crate) fn reset(path: &Path) -> io::Result<Option<PathBuf>> {
    for entry in fs::read_dir(path)? {
        let entry = entry?;
        if entry.file_name() == UPLOADS {
            continue;
        }
        if entry.file_type()?.is_dir() {
            fs::remove_dir_all(entry.path())?;
        } else {
            fs::remove_file(entry.path())?;
        }
    }
    let uploads = path.join(UPLOADS);
    // This succeeds only if the folder is empty.
    let _ = fs::remove_dir(&uploads);
    if uploads.exists() {
        return Ok(Some(uploads));
    }
    fs::remove_dir_all(path).map(|()| None)
}

fn all(state: &Path) -> impl Iterator<Item = PathBuf> {
    (1..=MAX_SLOTS).map(move |number| state.join("resident").join(number.to_string()))
}

/// A score for how likely it is that two labels belong to the same node; `None` if they cannot.
fn likeness(stored: &Label, label: &Label) -> Option<u8> {
    let same_output = stored.output == label.output;
    let same_name = stored
        .name
        .as_ref()
        .zip(label.name.as_ref())
        .map(|(a, b)| a == b);
    if stored.command != label.command || same_name == Some(false) && !same_output {
        return None;
    }
    Some(
        1 + u8::from(stored.name == label.name)
            + 2 * u8::from(same_output)
            + 4 * u8::from(same_name == Some(true)),
    )
}

#[cfg(test)]
mod tests {
    use super::super::folder::tests::Scratch;
    use super::*;

    /// Starts a listener, and returns its folder and that folder's number.
    fn start(state: &Scratch, output: &str, name: Option<&str>) -> (Folder, String) {
        let label = Label {
            command: "listen".into(),
            output: output.into(),
            name: name.map(Into::into),
        };
        let folder = claim(&state.0, &label);
        Identity::derive(label, true, Vec::new())
            .write(&folder)
            .unwrap();
        let path = folder.path("").unwrap();
        (folder, path.file_name().unwrap().to_string_lossy().into())
    }

    #[test]
    fn listeners_keep_their_folders_in_any_order() {
        let state = Scratch::new("slots-order");
        let running = [start(&state, "USB", None), start(&state, "HDMI", None)];
        assert_eq!([&running[0].1, &running[1].1], ["1", "2"]);
        drop(running);
        let running = [start(&state, "HDMI", None), start(&state, "USB", None)];
        assert_eq!([&running[0].1, &running[1].1], ["2", "1"]);
        assert_eq!(start(&state, "USB", None).1, "3", "the first is in use");
    }

    #[test]
    #[cfg(unix)]
    fn state_folder_that_was_open_to_other_users_is_closed() {
        use std::os::unix::fs::PermissionsExt;
        let state = Scratch::new("slots-private");
        fs::create_dir_all(&state.0).unwrap();
        fs::set_permissions(&state.0, PermissionsExt::from_mode(0o755)).unwrap();
        start(&state, "USB", Some("bar"));
        assert_eq!(
            fs::metadata(&state.0).unwrap().permissions().mode() & 0o777,
            0o700
        );
    }

    #[test]
    fn reset_leaves_only_the_uploads_for_the_next_node() {
        let state = Scratch::new("slots-reset");
        let path = start(&state, "USB", Some("bar")).0.path("").unwrap();
        let [song, upload] = ["songs", UPLOADS].map(|folder| {
            fs::create_dir(path.join(folder)).unwrap();
            let file = path.join(folder).join("a");
            fs::write(&file, "music").unwrap();
            file
        });
        assert_eq!(reset(&path).unwrap(), Some(path.join(UPLOADS)));
        assert!(upload.exists() && !song.exists());
        assert_eq!(fs::read_dir(&path).unwrap().count(), 1);
        assert_eq!(start(&state, "HDMI", Some("hall")).1, "1");

        fs::remove_file(upload).unwrap();
        assert_eq!(reset(&path).unwrap(), None);
        assert!(existing(&state.0).is_empty());
    }

    #[test]
    fn changed_output_keeps_the_folder_unless_the_name_changes_too() {
        let state = Scratch::new("slots-change");
        assert_eq!(start(&state, "default", Some("bar")).1, "1");
        assert_eq!(start(&state, "USB", Some("bar")).1, "1");
        assert_eq!(start(&state, "HDMI", Some("hall")).1, "2");
    }
}
