//! The user that this process runs as, and other users' access to its files.

use std::fs::{File, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use std::path::PathBuf;

use nix::unistd::{User, geteuid};

/// Whether this process runs as root.
pub fn is_root() -> bool {
    geteuid().is_root()
}

/// The home directory of the user who has started this process through sudo; `None` without sudo.
pub fn home_of_sudo_user() -> Option<PathBuf> {
    let name = std::env::var("SUDO_USER").ok()?;
    Some(User::from_name(&name).ok()??.dir)
}

/// Gives `file` the owner and permissions of the file that it replaces. If it replaces none, all users may read it, whatever the umask.
pub fn inherit_access(file: &File, replaced: Option<&Metadata>) -> io::Result<()> {
    let Some(replaced) = replaced else {
        return file.set_permissions(Permissions::from_mode(0o644));
    };
    fchown(file, Some(replaced.uid()), Some(replaced.gid()))?;
    file.set_permissions(replaced.permissions())
}
