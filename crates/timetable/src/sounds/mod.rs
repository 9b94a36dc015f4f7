//! Replication of the timetable's sounds.
//!
//! The site's document lists each sound with its name and hash. Every node fetches the contents in advance from any node that has them,
//! so that a bell needs no other node when it is due.

mod copies;
mod disk;
mod holders;
mod naming;
mod recording;
#[cfg(test)]
mod tests;

pub use copies::{Copies, FetchFailure, MAX_COPIES, Output};
pub use disk::DiskJob;
pub use holders::Peer;
pub use naming::entry_for;
pub use recording::{MAX_SOUND_BYTES, Origin, Recording};
