//! The user that this process runs as, and other users' access to its files.

use std::fs::{File, Metadata};
use std::io;
use std::path::PathBuf;

/// Always false: Windows has no root.
pub fn is_root() -> bool {
    false
}

/// Always `None`: an elevated process keeps its user's home directory.
pub fn home_of_sudo_user() -> Option<PathBuf> {
    None
}

/// Does nothing: a new file inherits the permissions of its folder.
pub fn inherit_access(_: &File, _replaced: Option<&Metadata>) -> io::Result<()> {
    Ok(())
}
