//! Repair of lost packets: the requesting side and the answering side.
//!
//! A listener that misses a frame asks for it after a short wait, since packets overtake each other, and asks again until the
//! frame is to be played (`nack_scheduler`). Whoever is asked answers within a budget, and once for all that miss the same frame
//! (`retransmission_budget`). Both are pure: what is missing, who can be asked, what is on air and what time it is are arguments. `exchange`
//! combines them for one node.
//!
//! The models are RFC 4585 (NACKs), RFC 6298 (when to ask again) and PGM, RFC 3208 (one answer for many).

mod exchange;
mod nack_scheduler;
mod retransmission_budget;

pub use exchange::Repaired;
pub(super) use exchange::{Action, Repair, Stance, View, WINDOW};
pub use nack_scheduler::{NackScheduler, REORDER_WAIT};
pub use retransmission_budget::{Answer, Requester, Retransmitter};
