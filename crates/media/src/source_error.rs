//! Errors for files that cannot be played.
//!
//! Each message is one line and includes a remedy. It omits the file name, which the caller puts in front.

use std::io;

use super::opus::OpusError;

/// Why a source cannot be opened, or ended early.
#[derive(Debug, thiserror::Error)]
pub enum SourceError {
    /// The path does not exist.
    #[error("no such file: check the name and the folder")]
    Missing,
    /// The path is a directory.
    #[error("is a directory: name the files in it, as in FOLDER/*")]
    Directory,
    /// A device, a socket or a named pipe.
    #[error("is not a regular file: to play a pipe, run `lanradio send - < PIPE`")]
    NotAFile,
    /// The operating system refused to open or read the file's beginning.
    #[error("cannot be read: {0}")]
    Unreadable(#[source] io::Error),
    /// The input is empty.
    #[error("is empty (0 bytes): copy or download it again")]
    Empty,
    /// The format is not recognised, or contains nothing that can be decoded.
    #[error(
        "is not audio that lanradio can play ({what}): convert it, as in `ffmpeg -i IN OUT.flac`"
    )]
    NotAudio {
        /// The detected file type, or the parser's error.
        what: String,
    },
    /// An MP4 on a pipe has its index after the audio.
    #[error(
        "has its index (moov) at the end, which cannot be reached through a pipe: pass the file by name, or move the index \
         with `ffmpeg -i IN.m4a -c copy -movflags +faststart OUT.m4a`"
    )]
    IndexAtEnd,
    /// A CAF file on a pipe needs a reader that seeks to the end first.
    #[error(
        "is a CAF file, which cannot be played from a pipe: pass the file by name, or convert it, as in \
         `ffmpeg -i IN.caf OUT.flac`"
    )]
    NeedsFile,
    /// An MP4 has no index.
    #[error(
        "has no index (moov): the recording or the copy was not finished; copy or download it again"
    )]
    IndexMissing,
    /// The container has no audio track.
    #[error("has no audio track: choose a file that contains audio")]
    NoAudioTrack,
    /// An MP4 is protected by DRM.
    #[error(
        "is copy-protected (DRM) and plays only in the seller's own apps: ask the seller for an unprotected copy"
    )]
    Protected,
    /// The sample rate is implausible, so the header is damaged.
    #[error(
        "claims a sample rate of {0} Hz, outside the supported 1000 to 768000 Hz: its header is damaged"
    )]
    SampleRate(u32),
    /// A codec that cannot be decoded here.
    #[error(
        "contains {0}, which lanradio cannot decode: convert it, as in `ffmpeg -i IN OUT.flac`"
    )]
    Codec(String),
    /// More channels than can be mixed to stereo sensibly.
    #[error(
        "has {0} channels, but at most 8 can be mixed to stereo: convert it, as in `ffmpeg -i IN -ac 2 OUT.flac`"
    )]
    Channels(usize),
    /// Decoding failed partway through. All earlier audio was delivered.
    #[error("is damaged after {at_seconds:.1} s ({cause}): copy or download it again")]
    Broken {
        /// The audio delivered before the error, in seconds.
        at_seconds: f64,
        /// The decoder's or the operating system's error message.
        cause: String,
    },
    /// The file holds less audio than its header declares. All of it was delivered.
    #[error(
        "has only {at_seconds:.1} s of the {promised_seconds:.1} s stated in its header, so it is truncated or damaged: copy or \
         download it again"
    )]
    Truncated {
        /// How much sound was delivered, in seconds.
        at_seconds: f64,
        /// The declared length, in seconds.
        promised_seconds: f64,
    },
    /// Encoding the source failed.
    #[error(transparent)]
    Opus(#[from] OpusError),
}

impl SourceError {
    /// Converts an error from opening a file.
    pub(super) fn of_opening(error: io::Error) -> SourceError {
        match error.kind() {
            io::ErrorKind::NotFound => SourceError::Missing,
            _ => SourceError::Unreadable(error),
        }
    }
}
