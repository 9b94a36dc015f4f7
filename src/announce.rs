//! Announcements to chosen rooms.

pub(crate) mod commands;
pub(crate) mod outgoing;

pub mod request;
