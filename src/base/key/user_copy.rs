//! The private copy of the system's passphrase that the user behind sudo gets.
//!
//! The copy is read and written with that user's privileges, because the user controls every link on the way to it.

use std::io::{self, ErrorKind};
use std::path::PathBuf;

use super::key_file::{self, KeyError, Phrases};
use lanradio_sys::system::users::SudoUser;

/// The user's default key file.
pub(crate) fn path(user: &SudoUser) -> PathBuf {
    user.home().join(".config").join(key_file::NAME)
}

/// The user's passphrases; `None` if nothing is at [`path`].
///
/// # Errors
/// If something other than a readable key file is there, such as a dangling link or a pipe.
pub(crate) fn read(user: &SudoUser) -> io::Result<Option<Phrases>> {
    let path = path(user);
    user.act(|| match path.symlink_metadata() {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
        Ok(_) if path.is_file() => key_file::read(&path).map(Some).map_err(cause),
        Ok(_) => Err(io::Error::other("it is not a file")),
    })
}

/// Writes the copy. The caller has checked that it replaces no other passphrase.
///
/// # Errors
/// If the user may not write it.
pub(crate) fn write(user: &SudoUser, phrases: &Phrases) -> io::Result<()> {
    user.act(|| key_file::write(&path(user), phrases).map_err(cause))
}

/// The error without its remedy, which is meant for the command's own key file.
fn cause(error: KeyError) -> io::Error {
    match error {
        KeyError::Read(_, error) | KeyError::Write(_, error) => error,
        _ => io::Error::other("it is not a key file"),
    }
}
