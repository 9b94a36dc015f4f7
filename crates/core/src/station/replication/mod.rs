//! Replication: how a node gets the leader's plan and the packets that it names, and how it reports what it holds.
//!
//! * [`PlanSync`] keeps a follower's plan up to date, and [`PlanServer`] answers its requests.
//! * [`Copier`] fetches the `missing` packets, in `pieces` that suit the link.
//! * [`Holdings`] works out what this node holds, and which other nodes hold its songs.

mod copier;
mod holdings;
mod missing;
mod peers;
mod pieces;
mod server;
mod sync;
#[cfg(test)]
mod tests;
mod update;

pub use copier::{Copier, ELIGIBLE_FRAMES, FramesRequest};
pub use holdings::{Holdings, SafeSong, holds_next};
pub use missing::{Wanted, first_missing};
pub use peers::Peers;
pub use pieces::{MAX_PIECE_BYTES, MIN_PIECE_BYTES, Transfer};
pub use server::PlanServer;
pub use sync::{Displaced, Leader, PlanSync};
pub use update::{PlanRequest, Response, Want};
