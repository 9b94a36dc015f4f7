//! The released public API, as re-exports and conversions.
//!
//! Programs written against a release must keep compiling, and `tests/released_paths.rs` names every path. Such programs build
//! the structs with literals, so a released struct cannot gain a field. The program therefore has its own types, and never imports this
//! module.

pub mod app;

pub use lanradio_media as media;
pub use lanradio_wire as wire;
pub use lanradio_wire::time;

#[doc(hidden)]
pub use lanradio_core::{engine, playout};

/// The modules whose types appear in the configuration and errors of [`app`].
#[doc(hidden)]
pub mod io {
    pub use lanradio_sys::{clock, interface, random, signals, sockets, thread};

    pub use crate::base::event_loop;
    pub use crate::base::key::{key_file, passphrase};
    pub use crate::features::outlets::icecast;
    pub use crate::output::device::sound;
    pub use crate::output::{pcm_stdout, wav};
    pub use crate::server::{mpd as mpd_server, web as http_server};
    pub use crate::sources::files::music_files;
    pub use crate::sources::live::capture;
}
