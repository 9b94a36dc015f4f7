//! Announcements: the routes of all of them, and the command that sends one to chosen rooms as a clip.
//!
//! An announcement to a whole station is part of its stream, and `features::station::announcement` feeds it.

pub(crate) mod commands;
pub(crate) mod outgoing;
pub(crate) mod service;

pub mod request;
pub(crate) mod routes;
