//! The `lanradio site` operations that use the files of this computer's nodes instead of the network.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use crate::base::console::Console;
use crate::base::error::AppError;
use crate::base::storage::folder::Folder;
use crate::base::storage::{StorageError, plain, slots};
use lanradio_sys::system::advice::{AS_ADMINISTRATOR, STOP_RESIDENT};
use lanradio_sys::system::files::{service_state_folders, state_folder};

/// The folders of this computer's nodes, as far as this user can read them. Those of residents come first.
pub(crate) fn stored_folders() -> Vec<Folder> {
    let paths = state_folders()
        .into_iter()
        .flat_map(|state| folders_in(&state));
    paths.map(|path| Folder::at(path, None)).collect()
}

/// Deletes everything that this computer's nodes have stored, except for the uploads. Volumes and device clocks are kept too,
/// because they belong to the hardware. Each folder's site is first given to `back_up`.
///
/// # Errors
/// If a node is using one of the folders, or one cannot be backed up or deleted.
pub(crate) fn reset(
    back_up: impl Fn(&Folder, &mut dyn Console) -> Result<Option<PathBuf>, StorageError>,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let mut folders = Vec::new();
    for state in state_folders() {
        match fs::read_dir(&state) {
            Err(error) if error.kind() == ErrorKind::PermissionDenied => console.warn(&format!(
                "cannot look into {}; to reset the lanradio services too, run this command {AS_ADMINISTRATOR}",
                state.display()
            )),
            _ => folders.extend(folders_in(&state)),
        }
    }
    for path in &folders {
        if slots::lock_slot(path)
            .map_err(|error| failure(path, &error))?
            .is_none()
        {
            return Err(AppError::Refused(format!(
                "a resident lanradio is running on this computer; stop it first, as with {STOP_RESIDENT}"
            )));
        }
    }
    for path in &folders {
        let written = back_up(&Folder::at(path.clone(), None), console).map_err(|error| {
            AppError::Refused(format!(
                "nothing was deleted, because the backup has failed: {error}"
            ))
        })?;
        if let Some(backup) = written {
            console.note(&format!(
                "wrote a backup to {}; lanradio site import restores it",
                backup.display()
            ));
        }
    }
    for path in &folders {
        match slots::reset(path).map_err(|error| failure(path, &error))? {
            Some(uploads) => console.note(&format!(
                "kept the uploaded songs in {}; delete that folder if you no longer want them",
                uploads.display()
            )),
            None => console.detail(&format!("deleted {}", path.display())),
        }
    }
    console.note(if folders.is_empty() {
        "this computer has stored nothing about a site"
    } else {
        "this computer has forgotten its site, its queue and its cached songs"
    });
    Ok(())
}

fn folders_in(state: &Path) -> Vec<PathBuf> {
    [slots::existing(state), plain::existing(state)].concat()
}

/// The user's own state directory, and those of the packaged services.
fn state_folders() -> Vec<PathBuf> {
    let mut folders: Vec<_> = state_folder()
        .into_iter()
        .chain(service_state_folders())
        .collect();
    folders.sort();
    folders.dedup();
    folders
}

fn failure(path: &Path, error: &io::Error) -> AppError {
    AppError::Refused(format!(
        "cannot delete {}: {error}; check that the disk is writable, or run this command {AS_ADMINISTRATOR}",
        path.display()
    ))
}
