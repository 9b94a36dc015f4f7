//! The station clock, which all nodes share.
//!
//! The station clock counts microseconds since the station was founded. Every node holds it as an affine map of its own clock. At the
//! founder the map is only an offset. At all other nodes it also has a rate, because no two crystals are alike. The offset is signed,
//! because a station may be older than the machine's last boot.

mod error_bound;
mod exchange;
mod filter;
mod path;
mod station_clock;
mod sync;

pub(super) use exchange::{Clock, ProbeOutcome};
pub use filter::{ClockFilter, Estimate, Sample};
pub use station_clock::StationClock;
pub use sync::{Answer, Sync};
