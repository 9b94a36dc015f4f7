//! The commands that prepare and examine a computer: `setup` turns it into a room, and `doctor` diagnoses it.

pub mod doctor;
pub(crate) mod setup;
