//! Remote control of the timetable: the documents and arguments of its API, and the commands `schedule` and `alarm` that use it.

pub(crate) mod arguments;
mod client;
pub(crate) mod commands;
pub(crate) mod days;
pub mod report;
pub mod request;
pub mod situation;
pub(crate) mod tables;
pub(crate) mod warnings;
