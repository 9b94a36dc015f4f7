//! Synchronised multi-room audio on the local network, with no server.
//!
//! `lanradio send song.wav` decodes a music file, encodes 20 ms Opus frames and multicasts them as RTP.
//! `lanradio listen` on other computers plays them in step.
//!
//! # Where to start reading
//!
//! - **One computer:** [`crates/core/src/lib.rs`] runs two engines through a takeover, and [`crates/core/src/engine/mod.rs`] has their run
//!   loop
//! - **The takeover:** [`crates/core/src/station/node/mod.rs`] has the roles, the timers and an order of reading
//! - **Sending:** [`crates/core/src/station/node/leader/transmit.rs`] sends the frames that are due, as `decide.rs` beside it directs
//! - **The jitter buffer:** [`crates/core/src/playout/player/decide.rs`] plays or conceals each frame
//! - **The commands:** [`src/runtime/commands/send.rs`] and [`src/runtime/commands/listen.rs`] configure a node, and
//!   [`src/runtime/driver/mod.rs`] runs it
//! - **From file to loudspeaker:** the trace of a frame in `docs/contributing/architecture.md` names each step
//!
//! # The folders
//!
//! Each folder imports only those below it. The protocol and the codecs are in `crates/`, and the web page is in `web/`.
//!
//! | in `src/` | contents |
//! |---|---|
//! | `compat` | The paths that the examples use, such as `lanradio::app::send` |
//! | `cli` | The command line: commands, flags, settings, help and exit codes |
//! | `admin` | The `setup` and `doctor` commands |
//! | `runtime` | A running node: it wires the features together, and connects them to the operating system |
//! | `server` | The HTTP router, the MPD server, and the discovery of stations |
//! | `features` | One folder for each feature, such as the station, the site, the library and the timetable |
//! | `sources` | Sound coming in: files, radio, live input, uploads and ffmpeg |
//! | `output` | Sound going out: decoding, playback to a device, a file or a pipe, and the amplifier |
//! | `reporting` | What a node reports: notices, status, statistics and metrics |
//! | `network` | The sockets, the search for stations, and the clients that send requests to nodes |
//! | `api` | What all routes share: requests, permissions, limits and errors |
//! | `base` | What all folders share: errors, the console, the event stream, the passphrase and storage |
//!
//! [`crates/core/src/lib.rs`]: ../src/lanradio_core/lib.rs.html
//! [`crates/core/src/engine/mod.rs`]: ../src/lanradio_core/engine/mod.rs.html
//! [`crates/core/src/station/node/mod.rs`]: ../src/lanradio_core/station/node/mod.rs.html
//! [`crates/core/src/station/node/leader/transmit.rs`]: ../src/lanradio_core/station/node/leader/transmit.rs.html
//! [`crates/core/src/playout/player/decide.rs`]: ../src/lanradio_core/playout/player/decide.rs.html
//! [`src/runtime/commands/send.rs`]: ../src/lanradio/runtime/commands/send.rs.html
//! [`src/runtime/commands/listen.rs`]: ../src/lanradio/runtime/commands/listen.rs.html
//! [`src/runtime/driver/mod.rs`]: ../src/lanradio/runtime/driver/mod.rs.html
//!
//! # Using this crate
//!
//! [`app`] has the commands [`app::send::run`] and [`app::listen::run`], whose configuration also uses types from the hidden modules `io`
//! and `playout`. [`media`] encodes files and decodes frames, [`wire`] reads and writes all datagrams, and [`time`] has the time types of both.
//!
//! What the programs in `examples/` use keeps working from release to release. Everything else may change, including the folders in the table,
//! which are public only for the program and its tests.

// Only the benchmarks use it. Without this, Cargo reports it as unused.
#[cfg(feature = "criterion")]
use criterion as _;

mod compat;
pub use compat::*;

#[doc(hidden)]
pub mod admin;
#[doc(hidden)]
pub mod api;
#[doc(hidden)]
pub mod base;
#[doc(hidden)]
pub mod cli;
#[doc(hidden)]
pub mod features;
#[doc(hidden)]
pub mod network;
#[doc(hidden)]
pub mod output;
#[doc(hidden)]
pub mod reporting;
#[doc(hidden)]
pub mod runtime;
#[doc(hidden)]
pub mod server;
#[doc(hidden)]
pub mod sources;
