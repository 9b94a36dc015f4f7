//! Errors of sound devices, WAV files and standard output.

use std::io;
use std::path::PathBuf;

use crate::base::device_names::NameError;

/// The reason why a sound device cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum SoundError {
    /// The name matches no device, or more than one.
    #[error(transparent)]
    Name(#[from] NameError),
    /// The device or the sound server reported an error.
    #[error("the {device} {reason}")]
    Device {
        /// The device as messages name it, such as `sound device USB`.
        device: String,
        /// What is wrong with it.
        reason: Reason,
    },
    /// The sound settings cannot be read.
    #[error("{0}")]
    Settings(String),
}

/// What is wrong with a sound device. The text continues a sentence whose subject is the device.
#[derive(Debug, thiserror::Error)]
pub enum Reason {
    /// It is unplugged, or was never there.
    #[error("is not available")]
    Missing,
    /// Another program has exclusive use of it.
    #[error("is in use by another program")]
    Busy,
    /// lanradio is recording what it plays, so a room on it would feed the station back into itself.
    #[error("is being recorded by --input, so this room would cause an echo on it")]
    Recorded,
    /// Anything else.
    #[error("{0}")]
    Other(String),
}

impl SoundError {
    /// What is wrong with the device, if the error is about one device.
    pub fn reason(&self) -> Option<&Reason> {
        match self {
            SoundError::Device { reason, .. } => Some(reason),
            SoundError::Name(_) | SoundError::Settings(_) => None,
        }
    }

    /// Whether another program has the device.
    pub fn is_busy(&self) -> bool {
        matches!(self.reason(), Some(Reason::Busy))
    }
}

/// The reason why a WAV file cannot be created or continued.
#[derive(Debug, thiserror::Error)]
pub enum WavError {
    /// The file's folder does not exist.
    #[error("cannot create {path}: the folder {folder} does not exist (create it first)")]
    NoFolder {
        /// The file.
        path: PathBuf,
        /// Its folder.
        folder: PathBuf,
    },
    /// The path names a folder, a FIFO or a device, in which the header could not be kept valid.
    #[error(
        "cannot create {path}: {what} already has this name (choose another name; for a pipe, use --output - )"
    )]
    NotAFile {
        /// The file.
        path: PathBuf,
        /// The kind of object that has this name.
        what: &'static str,
    },
    /// The path names a file that is no recording, or one that cannot be renamed.
    #[error("cannot create {path}: {source}; choose another name")]
    Occupied {
        /// The file.
        path: PathBuf,
        /// Why it has to stay.
        source: io::Error,
    },
    /// The file could not be created.
    #[error("cannot create {path}: {source}")]
    Create {
        /// The file.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
    /// A block could not be written. The file is valid up to the previous block.
    #[error(
        "cannot write {path}: {source}; the recording holds {seconds:.2} s, and resumes as soon as this is fixed"
    )]
    Write {
        /// The file.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
        /// The length of the recording so far, in seconds.
        seconds: f64,
    },
}

/// A block could not be written, for a reason other than the reader leaving.
#[derive(Debug, thiserror::Error)]
#[error("writing sound to stdout: {0}")]
pub struct PcmError(#[source] pub(crate) io::Error);
