//! Takeover tests: a node drops out in some way, and no listener may hear it.
//!
//! Each test runs a station on a network of namespaces (see [`scene`]). A host that runs no lanradio captures the packets, so no
//! listener can pass by playing its own copy. The capture is compared with the song, encoded without the library under test, and each
//! listener's file is compared with the decoded capture.
//!
//! On a busy machine a leader may stall, and the standbys then rightly cover for it or replace it. The tests therefore assert only
//! what holds whoever leads. How fast a takeover is, and that none happens without cause, is measured in `figures`.

pub(crate) mod scene;
pub(crate) mod song;
pub(crate) mod wire;
mod wire_tests;

mod alone;
mod commands;
mod copies;
mod figures;
mod kills;
mod leaving;
mod newcomers;
pub(crate) mod players;
mod quorum;
mod restarts;
mod returning;
mod safe;
pub(crate) mod skips;
mod status;
mod strangers;
