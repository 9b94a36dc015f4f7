//! Privacy of the state folder, which holds derived keys, the site's passwords and the addresses of its computers.

use std::path::Path;

use lanradio_sys::system::files::{make_private_folder, state_folder};

/// Creates the state folder `state` if it is missing, and closes it to other users. It blocks.
pub(crate) fn prepare(state: &Path) {
    // A disk that is read-only or has no modes must still be usable. The probe of the disk reports a folder that has stayed open.
    if let Err(error) = make_private_folder(state) {
        tracing::debug!(%error, "cannot make the state folder private");
    }
}

/// Prepares this user's state folder, if `file` is to be written in it.
pub(crate) fn prepare_for(file: &Path) {
    if let Some(state) = state_folder().filter(|state| file.starts_with(state)) {
        prepare(&state);
    }
}
