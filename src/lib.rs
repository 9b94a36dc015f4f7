//! Synchronised multi-room audio on the local network, with no server.
//!
//! `lanradio send song.wav` decodes a music file, encodes 20 ms Opus frames and multicasts them as RTP.
//! `lanradio listen` on other computers plays them in step.
//!
//! # Using this crate
//!
//! The documented modules keep working from release to release. [`wire`] reads and writes all datagrams, [`media`] encodes
//! files and decodes frames, and [`time`] has the time types of both. [`app`] has the commands, such as [`app::send::run`] and
//! [`app::listen::run`].
//!
//! The hidden modules are public only for the program's own tests, and may change. `docs/contributing/architecture.md` describes them.

mod compat;
pub use compat::*;

#[doc(hidden)]
pub mod announce;
#[doc(hidden)]
pub mod api;
#[doc(hidden)]
pub mod cli;
#[doc(hidden)]
pub mod console;
#[doc(hidden)]
pub mod device_names;
#[doc(hidden)]
pub mod discovery;
#[doc(hidden)]
pub mod doctor;
#[doc(hidden)]
pub mod error;
#[doc(hidden)]
pub mod event_loop;
#[doc(hidden)]
pub mod events;
#[doc(hidden)]
pub mod key;
#[doc(hidden)]
pub mod library;
#[doc(hidden)]
pub mod monitor;
#[doc(hidden)]
pub mod network;
#[doc(hidden)]
pub mod outlets;
#[doc(hidden)]
pub mod output;
#[doc(hidden)]
pub mod runtime;
#[doc(hidden)]
pub mod server;
#[doc(hidden)]
pub mod site;
#[doc(hidden)]
pub mod sources;
#[doc(hidden)]
pub mod station;
#[doc(hidden)]
pub mod timetable;

mod address;
mod amplifier;
mod atomic_file;
mod client;
mod debug;
mod notice;
mod problems;
mod resident;
mod saved;
mod settings_text;
mod setup;
mod storage;
mod unsaved;
mod version;
