//! The codec for the plan and submission formats of the releases 6c19b42 and b316df9.
//!
//! Those nodes know one *plan* that holds both the timeline and a queue of up to 4,096 tracks, and one id for a song and its packets.
//! The leader publishes its state in that format too, with a window of the queue around the cursor, and the digest in every packet is the
//! hash of these bytes. Released nodes can therefore cover and take over. Under a released leader, a current node imports each plan as a
//! whole, and sends its proposals as submissions.
//!
//! Nothing outside this module and [`Asset`](lanradio_wire::asset::Asset) knows reserved ids, reserved frame numbers or hint columns.

mod export;
mod format;
mod import;
mod submission;
#[cfg(test)]
mod tests;

pub use super::plan_error::{MAX_PLAN_BYTES, PlanError};
pub use export::Window;
pub use format::{MAX_TRACKS, ReleasedPlan};
pub use submission::{proposal_of, submission_of};
