//! What a node reports.
//!
//! `notice` has the things that happen, each with its console line and its event. `monitor` has the node's present state: its status,
//! statistics and metrics.

pub mod monitor;
pub(crate) mod notice;
