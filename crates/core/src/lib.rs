//! The lanradio protocol and jitter buffer, as state machines without I/O.
//!
//! * [`station`]: a node, with its election, queue, timeline, repair and clock
//! * [`playout`]: a listener's jitter buffer
//! * [`engine`]: one computer, which joins the two
//! * [`site`]: the rooms and stations of a building
//! * [`resume`]: continuing a station after a power cut
//! * [`token_bucket`] and [`doubling_delay`]: the rate limit and the back-off that these and the other crates share
//!
//! Time, bytes and random seeds are arguments, so the simulator in `tests/sim` runs the real code in virtual time.

pub mod clips;
pub mod doubling_delay;
pub mod engine;
pub mod playout;
pub mod resume;
pub mod site;
pub mod station;
pub mod token_bucket;
