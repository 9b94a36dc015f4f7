//! The HTTP routes of a station.

pub(crate) mod commands;
pub(crate) mod cover;
pub(crate) mod enqueue;
pub(crate) mod listening;
pub(crate) mod reading;
pub(crate) mod tracks;
pub(crate) mod upload;
