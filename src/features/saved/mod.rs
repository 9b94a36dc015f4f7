//! The playlists and radios that the site has saved.
//!
//! They are rows of the site's document (`lanradio_core::site::Saved`), and are filled from the library or from a station's queue.

pub(crate) mod commands;
pub(crate) mod documents;
pub(crate) mod routes;
