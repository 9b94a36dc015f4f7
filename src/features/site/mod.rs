//! The site: its requests, its report, its routes, and the commands that show and change it.
//!
//! The replicated document itself is `lanradio_core::site`. The commands do not join the site, but use any running node's HTTP API.

pub(crate) mod access;
pub(crate) mod at_station;
pub(crate) mod commands;
pub(crate) mod edits;
pub(crate) mod forwarder;
mod introduction;
pub(crate) mod keeping;
pub(crate) mod problems;
pub mod report;
pub mod request;
pub(crate) mod routes;
pub(crate) mod service;
pub mod settings;
pub(crate) mod sleep;
pub(crate) mod temporary_stations;
