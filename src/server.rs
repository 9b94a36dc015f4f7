//! The servers: HTTP with its router and the web page, and MPD.
//!
//! They run on the event loop's thread, make requests to the node through a handle, and follow its changes through [`news`].

pub(crate) mod everywhere;
pub mod mpd;
pub mod news;
pub(crate) mod pending;
pub(crate) mod publisher;
#[cfg(test)]
mod tests;
pub mod web;
