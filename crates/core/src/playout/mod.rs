//! The listener's jitter buffer: when each frame plays, and what replaces a missing one.
//!
//! * [`store`]: "give me frames lo..hi from a holder", and the received frames as its first holder
//! * [`station_selector`]: which station, when several are heard
//! * [`timeline`]: what the station clock says, in local time
//! * [`adaptive`]: how long the buffer has to be, and how it gets there unheard
//! * [`player`]: one station's packets in, decisions out: each frame index is played or concealed exactly once, in order
//! * [`external_rtp`]: what other programs send, with nothing but its packets to go by
//! * [`statistics`]: the counters, and what exactly they count; [`histogram`]: those that are more than one number;
//!   [`recent`]: what of it happened in the last ten seconds
//! * `runs`, `tracks`, `probation`: the three small tables that the player decides from
//!
//! No clock, no decoder, no socket: the caller reads all sockets, says what time it is, and decodes what it is told to.

pub mod adaptive;
pub mod external_rtp;
pub mod histogram;
pub mod player;
mod probation;
pub mod recent;
mod runs;
pub mod station_selector;
pub mod statistics;
pub mod store;
pub mod timeline;
mod tracks;

pub use lanradio_wire::fade::Concealment;
pub use player::{Config, Output, Player, Rejection};
pub use statistics::Statistics;
pub use store::ReceivedFrames;
pub use timeline::Timeline;
