//! The listener's jitter buffer: when each frame plays, and what replaces a missing one.
//!
//! * [`store`]: the ring of received frames
//! * [`station_selector`]: the choice of one station when several are heard
//! * [`clock`]: the mapping from the station clock to local time
//! * [`adaptive`]: the buffer length that the network requires, and inaudible changes to it
//! * [`need`]: the measurements behind the buffer that `status` advises
//! * [`player`]: the jitter buffer for one station, which plays or conceals each frame exactly once, in order
//! * [`external_rtp`]: the jitter buffer for RTP streams from other programs
//! * [`statistics`], [`histogram`], [`recent`]: the counters, the distributions, and the counts of the last ten seconds
//! * `runs`, `tracks`, `probation`: three small tables that the player uses
//!
//! This module has no clock, decoder or socket. The caller reads the sockets, passes in the time, and decodes the frames that are output.

pub mod adaptive;
pub mod clock;
pub mod external_rtp;
pub mod histogram;
pub mod need;
pub mod player;
mod probation;
pub mod recent;
mod runs;
pub mod station_selector;
pub mod statistics;
pub mod store;
mod tracks;

pub use clock::PlayoutClock;
pub use lanradio_wire::fade::Concealment;
pub use player::{Config, Decision, Player, Rejection};
pub use statistics::Statistics;
pub use store::ReceivedFrames;
