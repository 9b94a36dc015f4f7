//! Replication: how a node gets the leader's plan and the packets that it names, and how it reports what it holds.
//!
//! * [`PlanSync`] keeps a follower's plan up to date, and [`PlanServer`] answers its requests.
//! * [`Copier`] fetches packets.
//! * [`Holdings`] works out what this node holds, and which other nodes hold its songs.

mod copier;
mod holdings;
mod peers;
mod server;
mod sync;
#[cfg(test)]
mod tests;
mod update;

pub use copier::{Copier, ELIGIBLE_FRAMES, FramesRequest, Wanted, first_missing};
pub use holdings::{Holdings, SafeSong, holds_next};
pub use peers::Peers;
pub use server::PlanServer;
pub use sync::{Displaced, Leader, PlanSync};
pub use update::{PlanRequest, Response, Want};
