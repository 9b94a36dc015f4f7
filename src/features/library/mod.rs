//! The site's music library: the folders that nodes offer, and what people choose from them.
//!
//! The index itself is `lanradio_catalog`. `docs/use/library.md` describes the feature, and `docs/spec/library-protocol.md` its replication.

pub mod choice;
pub(crate) mod commands;
pub(crate) mod documents;
pub(crate) mod link;
pub mod offer;
pub mod omissions;
pub(crate) mod playlists;
pub mod request;
pub(crate) mod routes;
pub mod scan;
pub mod service;
pub mod upload_folder;
