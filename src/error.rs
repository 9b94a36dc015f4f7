//! Errors that end a command, each with one line for the user and an exit code.

use thiserror::Error;

use crate::control::mpd::MpdError;
use crate::control::web::HttpError;
use crate::event_loop::EventLoopError;
use crate::key::key_file::KeyError;
use crate::monitor::events::EventsError;
use crate::output::device::sound::SoundError;
use crate::output::pcm_stdout::PcmError;
use crate::output::wav::WavError;
use crate::sources::files::music_files::MusicError;
use lanradio_media::opus::OpusError;
use lanradio_sys::interface::InterfaceError;
use lanradio_sys::random::RandomError;
use lanradio_sys::signals::SignalError;
use lanradio_sys::sockets::SocketError;
use lanradio_sys::thread::ThreadError;

/// Why nothing can be asked of a station behind a bridge.
pub(crate) const BY_A_BRIDGE: &str = "this network receives the station through a bridge, for listening only; run this command on the sender's network";

/// Why a command could not do its work.
#[derive(Debug, Error)]
pub enum AppError {
    /// The interface cannot be used.
    #[error(transparent)]
    Interface(#[from] InterfaceError),
    /// The sockets cannot be opened.
    #[error(transparent)]
    Sockets(#[from] SocketError),
    /// The event file cannot be opened.
    #[error(transparent)]
    Events(#[from] EventsError),
    /// The WAV file cannot be made.
    #[error(transparent)]
    Wav(#[from] WavError),
    /// The sound device cannot be meant.
    #[error(transparent)]
    Sound(#[from] SoundError),
    /// Standard output cannot be used.
    #[error(transparent)]
    Stdout(#[from] PcmError),
    /// The codec cannot be set up.
    #[error(transparent)]
    Opus(#[from] OpusError),
    /// The system has no random numbers.
    #[error(transparent)]
    Random(#[from] RandomError),
    /// No more threads.
    #[error(transparent)]
    Thread(#[from] ThreadError),
    /// Nothing can serve.
    #[error(transparent)]
    EventLoop(#[from] EventLoopError),
    /// The node API cannot be had.
    #[error(transparent)]
    Http(#[from] HttpError),
    /// Apps for MPD cannot be served.
    #[error(transparent)]
    Mpd(#[from] MpdError),
    /// Signals cannot be handled.
    #[error(transparent)]
    Signals(#[from] SignalError),
    /// There is no key.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// Fewer listen than `--expect` says.
    #[error("{0}")]
    TooFew(String),
    /// Anything else of the operating system.
    #[error("{action}: {source}")]
    Os {
        /// What was being done.
        action: &'static str,
        /// What the system said.
        source: std::io::Error,
    },
    /// Somebody else is on air.
    #[error("{0}")]
    Busy(String),
    /// What is to be sent is no music.
    #[error(transparent)]
    Music(#[from] MusicError),
    /// Files that could not be played; they were named when it happened.
    #[error("{0}")]
    Files(String),
    /// A node did not do what it was asked to.
    #[error("{0}")]
    Refused(String),
    /// No station within `--timeout`.
    #[error(
        "nothing is on air on this station (waited {timeout:?}). If music should be playing, check that the sender uses the same \
         network and group as this computer: {interface} and {group} (see --interface, --group)"
    )]
    NoStation {
        /// How long was waited.
        timeout: std::time::Duration,
        /// The group.
        group: std::net::SocketAddr,
        /// The interface.
        interface: String,
    },
}

impl AppError {
    /// The exit code (`docs/events-and-api.md`).
    pub fn exit_code(&self) -> u8 {
        match self {
            AppError::NoStation { .. } => 3,
            AppError::TooFew(_) => 4,
            _ => 1,
        }
    }
}
