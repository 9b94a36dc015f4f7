//! Remote control of the site: its JSON, and the commands that show and change it.
//!
//! These commands do not join the site. They find any running node, and use that node's HTTP API.

pub(crate) mod access;
pub(crate) mod backup;
pub(crate) mod commands;
pub(crate) mod edits;
pub(crate) mod forwarder;
pub mod report;
pub mod request;
pub(crate) mod routes;
pub(crate) mod service;
