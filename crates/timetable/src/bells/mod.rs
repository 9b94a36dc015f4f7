//! Ringing of bells in one room, and the room's record of them.
//!
//! A room *claims* a bell in its record, gives the disk a second to store the claim, and then rings. No bell therefore rings twice, and no
//! room depends on another. `docs/spec/timetable-protocol.md` has the rules.
//!
//! * [`Bells`] is the state machine of one room. It takes a [`View`], and returns [`Output`]s.
//! * [`Entry`] is a line of its record, and [`Contents`] reads the record's file.
//! * [`merge`] joins the records of all rooms into the site's log.

mod early;
mod entries;
mod entry;
mod file;
mod log;
mod machine;
mod record;
#[cfg(test)]
mod rig;
mod ringer;
mod search;
#[cfg(test)]
mod tests;
mod view;

pub use early::RungEarly;
pub use entries::MAX_ENTRIES;
pub use entry::{Bell, Entry, Outcome, Reason};
pub use file::{Contents, MAX_FILE_BYTES};
pub use log::{Line, RoomLog, merge};
pub use machine::{Bells, MAX_BACKLOG};
pub use record::Disk;
pub use view::{MAX_LATE, Output, Room, View};
