//! The user that this process runs as, and other users' access to its files.

use std::convert::Infallible;
use std::fs::{File, Metadata};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The user who has started this process through sudo. Windows has no such user.
#[derive(Clone, Debug)]
pub struct SudoUser(Infallible);

impl SudoUser {
    /// Always `None`.
    pub fn find() -> Option<SudoUser> {
        None
    }

    /// The login name.
    pub fn name(&self) -> &str {
        match self.0 {}
    }

    /// The home directory.
    pub fn home(&self) -> &Path {
        match self.0 {}
    }

    /// Whether the user's session offers PipeWire or PulseAudio.
    pub fn has_sound_server(&self) -> bool {
        match self.0 {}
    }

    /// Runs `work` with the user's privileges.
    ///
    /// # Errors
    /// If the privileges cannot be changed, or `work` fails.
    pub fn act<T>(&self, _work: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
        match self.0 {}
    }

    /// Makes `command` run as the user, in the user's session.
    pub fn run_in_session(&self, _command: &mut Command) {
        match self.0 {}
    }
}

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
