//! The site for people and scripts: its JSON, and the commands that show and change it.
//!
//! A command is no member of the site. It finds any running node, and uses that node's HTTP API.

pub(crate) mod backup;
pub(crate) mod client;
pub(crate) mod commands;
pub(crate) mod local;
pub mod report;
pub(crate) mod saved;
pub(super) mod table;
