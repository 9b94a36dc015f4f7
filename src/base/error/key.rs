//! Errors of the passphrase and its file.

use std::io;
use std::path::PathBuf;

use lanradio_sys::system::advice::AS_ADMINISTRATOR;
use lanradio_sys::thread::ThreadError;

/// A failure to obtain or store the passphrase.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// The file cannot be read.
    #[error("cannot read the passphrase in {}: {}; {}", .0.display(), .1, read_remedy(.1))]
    Read(PathBuf, io::Error),
    /// The file is not a key file.
    #[error("{} is not a key file: expected a passphrase on the first line, and optionally another on the second (see `lanradio help key`)", .0.display())]
    Malformed(PathBuf),
    /// The file cannot be written.
    #[error("cannot save the passphrase in {}: {}; choose another file with --key-file", .0.display(), .1)]
    Write(PathBuf, io::Error),
    /// This user has no folder for settings.
    #[error(
        "this user has no home folder in which to store a passphrase; choose a file with --key-file"
    )]
    NoHome,
    /// Nothing was typed.
    #[error(
        "no passphrase was entered; to see it, run `lanradio key show` on a computer that has it"
    )]
    NotTyped,
    /// Argon2 has failed.
    #[error("cannot derive a key from the passphrase: {0}")]
    Derive(argon2::Error),
    /// A thread cannot be spawned.
    #[error(transparent)]
    Thread(#[from] ThreadError),
}

/// Only an administrator can read the system's key file.
fn read_remedy(error: &io::Error) -> String {
    if error.kind() == io::ErrorKind::PermissionDenied {
        format!(
            "run the command {AS_ADMINISTRATOR}, or store a copy for this user with `lanradio key enter`"
        )
    } else {
        "choose another file with --key-file, or run `lanradio key enter`".into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_forbidden_key_file_suggests_more_rights() {
        let text = |kind: io::ErrorKind| KeyError::Read("a.key".into(), kind.into()).to_string();
        assert!(text(io::ErrorKind::PermissionDenied).contains(AS_ADMINISTRATOR));
        assert!(!text(io::ErrorKind::NotFound).contains(AS_ADMINISTRATOR));
    }
}
