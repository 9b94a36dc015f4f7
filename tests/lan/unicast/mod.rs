//! Rooms whose multicast is blocked, lossy or bursty, while unicast passes.
//!
//! The simulator proves the rules, so there is one test of each kind. Multicast that stops and returns is tested in
//! `network::reception`, with the other faults that a node reports.

mod figures;
mod rooms;
pub(crate) mod station;
