//! The parts of a simulated run, and the invariants that every run checks.
//!
//! * `world`: hosts and clocks; a seed makes a run, byte for byte; `network` and `errands`: what is between them
//! * `excuses`: the violations that may pass, and how often
//! * `faults`: what happens to machines and wires; `adversary`: what somebody does on purpose
//! * `host`: one machine: a node, a player, the frames that it holds; `source`: its files and its encoder
//! * `watch`: what is noted of a host for the invariants; `teller`: what it tells its node of itself
//! * `checks`: what must always be true, looked at on every packet and every wake: is what is said right? `liveness`: does one lead?
//!   `hearing`: what came of it? `holders`: is what is repaired what was on air?
//! * `telling`: the transcript: what happened, in words that do not depend on random ids

pub(crate) mod adversary;
pub(crate) mod checks;
pub(crate) mod errands;
pub(crate) mod excuses;
pub(crate) mod faults;
pub(crate) mod hearing;
pub(crate) mod holders;
pub(crate) mod host;
pub(crate) mod liveness;
pub(crate) mod multicast;
pub(crate) mod network;
pub(crate) mod outputs;
pub(crate) mod scheduler;
pub(crate) mod source;
pub(crate) mod teller;
pub(crate) mod telling;
pub(crate) mod watch;
pub(crate) mod world;
