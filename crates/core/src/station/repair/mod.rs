//! Repair of lost packets: the requesting side and the answering side.
//!
//! A listener that misses a frame requests it after a short wait for reordering, and repeats the request until the frame's play time
//! (`nack_scheduler`). The node that is asked answers within a budget, and only once if several listeners miss the same frame
//! (`retransmission_budget`). Both are pure: the missing frames, the holders, the position on air and the time are arguments. `exchange`
//! combines them for one node. `backlog` holds what both sides do differently for frames that the stream will never bring.
//!
//! The design follows RFC 4585 (NACKs), RFC 6298 (retransmission timeout) and PGM, RFC 3208 (one answer for many requests).

mod backlog;
mod exchange;
mod nack_scheduler;
mod retransmission_budget;
mod round_trip;

pub use exchange::Repaired;
pub(super) use exchange::{Action, Repair, Stance, View, WINDOW};
pub use nack_scheduler::{NackScheduler, REORDER_WAIT};
pub use retransmission_budget::{Answer, Requester, Retransmitter};
