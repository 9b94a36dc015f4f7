//! The protocol simulator.
//!
//! It runs the production [`lanradio_core::station::Node`] and player, N of each, on a virtual network in virtual time.
//!
//! * `simulator`: the hosts, their network, and the invariants
//! * `directed`: runs that aim at one invariant: crash after crash, a hundred takeovers
//! * `delays`: takeovers on computers whose scheduler is slow to run a node
//! * `adapting`: the length of an adaptive buffer
//! * `forged`: forged packets in an open station; `keyed`: an adversary against a station with a passphrase
//! * `scenarios`: named runs; `agreement`: those with a quorum; `partitions`: every sequence of three
//! * `skips`: the quick cut, and takeovers right after it
//! * `repair`: a table of packet loss and the gaps that remain after repair
//! * `networks`: multicast that is missing, lossy, bursty or one-way
//! * `links`: links with a rate and a queue
//! * `commands`: user commands on the queue; `interruptions`: live sound, announcements, the fallback
//! * `edits`: a crash of each node at each step of a replacement and of its undo
//! * `fades`: crossfades and slow pauses, with a crash at each frame
//! * `model`: random edits and faults, compared with a reference queue
//! * `survivors`: takeover after edits, and commands at the last node; `next_station`: state that must end with its station
//! * `seeds`: random runs; `scale`: how many seeds run, and how to repeat one
//! * `reporting`: health reports to the leader; `traffic`: the network traffic that the protocol causes
//! * `site`: the site, with a simulator of its own that has disks
//! * `flaws`: deliberately broken nodes, each caught by an invariant

#![allow(
    clippy::unwrap_used,
    reason = "tests: a failed unwrap is a failed test"
)]
mod adapting;
mod agreement;
mod commands;
mod delays;
mod directed;
mod edits;
#[cfg(debug_assertions)]
mod fades;
mod flaws;
mod forged;
mod interruptions;
mod jumps;
mod keyed;
mod links;
mod lists;
mod model;
mod networks;
mod next_station;
mod partitions;
mod repair;
mod reporting;
mod scale;
mod scenarios;
mod seeds;
mod simulator;
mod site;
mod skips;
mod survivors;
mod syncing;
mod traffic;
