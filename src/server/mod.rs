//! The servers: HTTP with its router and the web page, and MPD.
//!
//! They run on the event loop's thread, and reach the node through a [`backend::Backend`]. The routes belong to the features.
//!
//! `discovery` advertises the station and its servers.

pub mod backend;
pub mod discovery;
mod everywhere;
pub mod mpd;
mod pending;
pub mod qr_code;
#[cfg(test)]
mod tests;
pub mod web;
