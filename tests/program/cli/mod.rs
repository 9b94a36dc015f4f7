//! Does the program keep the contract of its command line: exit codes, texts, variables, events, files?
//!
//! Black-box tests: each one drives the real binary, on the loopback interface only, in a group and on a port of its own
//! ([`support::Studio`]). What is on the wire and what the sound is worth are proven elsewhere (tests/program/lan); here it is what a
//! user types and what a script reads.

mod covers;
mod disk;
mod encoding;
mod environment;
mod events;
mod failures;
mod foreign;
mod forged;
mod help;
mod joining;
mod keys;
mod live_line;
mod members;
mod mpd;
pub(crate) mod network;
mod playing;
pub(crate) mod pseudo_terminal;
mod queue;
mod remedies;
mod remotes;
mod sdp;
mod settings;
mod signals;
mod slow_readers;
pub(crate) mod sound;
mod station;
mod stopping;
mod suffering;
pub(crate) mod support;
mod terminal;
mod typed;
mod uploads;
mod usage;
