//! Errors of opening a file or stream, and of ffmpeg.
//!
//! Each message is one line and includes a remedy. It omits the name of the input, which the caller puts in front.

use std::io;
use std::process::ExitStatus;
use std::time::Duration;

use crate::sources::upload::spool::SpoolError;
use lanradio_media::format_hints::describe_non_audio;
use lanradio_media::source::SourceError;
use lanradio_sys::system::process::INSTALL_COMMAND;

/// Why a file or stream cannot be played.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OpenError {
    /// A failure that ffmpeg cannot help with, such as a missing file.
    #[error(transparent)]
    Source(#[from] SourceError),
    /// A picture, a document or the like.
    #[error("is not audio ({what}): choose an audio file or stream")]
    NotAudio {
        /// What it is instead.
        what: &'static str,
    },
    /// Our decoders refuse it, and ffmpeg is not installed.
    #[error(
        "is in a format that lanradio does not decode itself ({what}): install ffmpeg (`{INSTALL_COMMAND} ffmpeg`), and lanradio will \
         use it"
    )]
    NeedsFfmpeg {
        /// The name of the format, or what our decoders found wrong.
        what: String,
    },
    /// Our decoders refuse it, and ffmpeg has failed too.
    #[error("cannot be played ({what}): {failure}")]
    Ffmpeg {
        /// The name of the format, or what our decoders found wrong.
        what: String,
        /// How ffmpeg failed.
        failure: Failure,
    },
    /// A stream must be stored before it can be played, and there is no room for it.
    #[error(
        "has its index at the end, and cannot be stored in order to read that ({}): save it to a disk with enough space, and play the file",
        spool_problem(.0)
    )]
    Spool(#[from] SpoolError),
}

/// Why ffmpeg delivered no sound, or not all of it.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Failure {
    /// It is not on the `PATH`.
    #[error("ffmpeg is not installed; install it with `{INSTALL_COMMAND} ffmpeg`")]
    NotInstalled,
    /// The system refused to run it.
    #[error("ffmpeg cannot be started ({0}); check that `ffmpeg -version` works")]
    Start(#[source] io::Error),
    /// Its input could not be read.
    #[error(transparent)]
    Input(io::Error),
    /// It produced nothing for this long, although it had input and room for output.
    #[error("ffmpeg produced no sound for {} s; {CHECK}", .0.as_secs())]
    Stalled(Duration),
    /// It exited with this error message.
    #[error("ffmpeg reports \"{0}\"; {CHECK}")]
    Reported(String),
    /// It crashed, was killed, or failed without a message.
    #[error("ffmpeg ended unexpectedly ({0}); {CHECK}")]
    Ended(ExitStatus),
    /// Its output is not WAV.
    #[error("ffmpeg did not write audio; check that `ffmpeg -version` works")]
    BadOutput,
    /// The input has a format that ffmpeg is not allowed to read.
    #[error(
        "it is damaged, or no audio file: ffmpeg may read only formats that contain their own audio; choose another file or copy it again"
    )]
    Forbidden,
    /// The input has no audio track.
    #[error("{}", SourceError::NoAudioTrack)]
    NoAudioTrack,
    /// The input is encrypted.
    #[error("{}", SourceError::Protected)]
    Protected,
}

const CHECK: &str = "check that it plays in another program, and save it there as MP3 or FLAC";

impl OpenError {
    /// The error for an input that our decoders refused with `refusal`, and on which ffmpeg then failed.
    pub(super) fn new(refusal: SourceError, what: String, failure: Failure) -> OpenError {
        match (&refusal, &failure) {
            // ffmpeg was only a fallback, and these refusals explain more than its message.
            (SourceError::IndexMissing, _) | (SourceError::NoAudioTrack, Failure::NotInstalled) => {
                refusal.into()
            }
            _ => OpenError::of_format(what, failure),
        }
    }

    /// The error for a format on which ffmpeg failed.
    pub(super) fn of_format(what: String, failure: Failure) -> OpenError {
        match failure {
            Failure::NotInstalled => OpenError::NeedsFfmpeg { what },
            Failure::Input(error) => SourceError::Unreadable(error).into(),
            Failure::NoAudioTrack => SourceError::NoAudioTrack.into(),
            Failure::Protected => SourceError::Protected.into(),
            failure => OpenError::Ffmpeg { what, failure },
        }
    }
}

/// The name of the format that our decoders refused, or `None` if ffmpeg cannot help. `head` is the beginning of the input.
///
/// # Errors
/// `NotAudio`, if the input is certainly something else.
pub(super) fn format_of(refusal: &SourceError, head: &[u8]) -> Result<Option<String>, OpenError> {
    if let Some(what) = describe_non_audio(head) {
        return Err(OpenError::NotAudio { what });
    }
    Ok(match refusal {
        SourceError::NotAudio { what } | SourceError::Codec(what) => Some(what.clone()),
        SourceError::Channels(count) => Some(format!("{count} channels")),
        SourceError::IndexAtEnd | SourceError::IndexMissing => Some("a variant of MP4".into()),
        SourceError::NoAudioTrack => Some("an unknown codec".into()),
        _ => None,
    })
}

/// It names no folder, because a guest who has wished for the song is told too.
fn spool_problem(error: &SpoolError) -> String {
    match error {
        SpoolError::TooLong(bytes) => format!("it is larger than {} MiB", bytes >> 20),
        SpoolError::Full(_) => "the disk is full".into(),
        SpoolError::Os { source, .. } => source.to_string(),
    }
}
