//! Errors that end a command, each with one line for the user and an exit code.
//!
//! The errors that [`AppError`] wraps are defined below it, because the modules that raise them also return an `AppError`.

pub(crate) mod key;
pub(crate) mod music;
pub(crate) mod output;
pub(crate) mod server;

use thiserror::Error;

use crate::base::event_loop::EventLoopError;
use crate::base::events::EventsError;
use key::KeyError;
use lanradio_media::opus::OpusError;
use lanradio_sys::interface::InterfaceError;
use lanradio_sys::random::RandomError;
use lanradio_sys::signals::SignalError;
use lanradio_sys::sockets::SocketError;
use lanradio_sys::thread::ThreadError;
use music::MusicError;
use output::{PcmError, SoundError, WavError};
use server::{HttpError, MpdError};

/// The error for a request to a station that is received through a bridge.
pub(crate) const BEHIND_BRIDGE: &str = "this network receives the station through a bridge, for listening only; run this command on the sender's network";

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
    /// The WAV file cannot be created.
    #[error(transparent)]
    Wav(#[from] WavError),
    /// The chosen sound device cannot be used.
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
    /// A thread cannot be spawned.
    #[error(transparent)]
    Thread(#[from] ThreadError),
    /// The servers' event loop cannot be started.
    #[error(transparent)]
    EventLoop(#[from] EventLoopError),
    /// The HTTP server cannot be started.
    #[error(transparent)]
    Http(#[from] HttpError),
    /// The MPD server cannot be started.
    #[error(transparent)]
    Mpd(#[from] MpdError),
    /// Signals cannot be handled.
    #[error(transparent)]
    Signals(#[from] SignalError),
    /// The passphrase is unavailable.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// There are fewer listeners than `--expect` requires.
    #[error("{0}")]
    TooFew(String),
    /// Any other error of the operating system.
    #[error("{action}: {source}")]
    Os {
        /// The action that failed.
        action: &'static str,
        /// The system's error.
        source: std::io::Error,
    },
    /// Another station is on air on this group.
    #[error("{0}")]
    Busy(String),
    /// The arguments do not name playable music.
    #[error(transparent)]
    Music(#[from] MusicError),
    /// Some files could not be played. Each was reported when it failed.
    #[error("{0}")]
    Files(String),
    /// A request was refused.
    #[error("{0}")]
    Refused(String),
    /// No station was heard within `--timeout`.
    #[error(
        "nothing is on air on this station (waited {timeout:?}). If music should be playing, check that the sender uses the same \
         network and group as this computer: {interface} and {group} (see --interface, --group)"
    )]
    NoStation {
        /// How long the command waited.
        timeout: std::time::Duration,
        /// The group.
        group: std::net::SocketAddr,
        /// The interface.
        interface: String,
    },
}

impl AppError {
    /// The exit code (`docs/reference/events.md#exit-codes`).
    pub fn exit_code(&self) -> u8 {
        match self {
            AppError::NoStation { .. } => 3,
            AppError::TooFew(_) => 4,
            _ => 1,
        }
    }
}
