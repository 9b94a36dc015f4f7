//! Announcements to chosen rooms.

pub(crate) mod commands;
pub(crate) mod outgoing;
pub(crate) mod service;

pub mod request;
