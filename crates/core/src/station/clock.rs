//! The station clock, which all nodes share.
//!
//! The station clock counts microseconds since the founding. Every node knows it as an affine map of its own clock; at the
//! founder the map is a mere offset, at all others it has a rate, too: no two quartzes are alike. The offset is signed: a station may
//! be older than the machine's last start.

mod exchange;
mod filter;
mod station_clock;
mod sync;

pub(super) use exchange::{Clock, ProbeOutcome};
pub use filter::{ClockFilter, Estimate, Sample};
pub use station_clock::StationClock;
pub use sync::{Answer, Sync};
