//! Tests of the sources: live sound, radio, announcements, fallback and loudness.
//!
//! They check what listeners write to a pipe or a file: everything goes on air in its order, and resumes where it was interrupted.

mod announcing;
mod live;
mod loudness;
mod pipes;
mod radio;
pub(crate) mod signal;
mod soak;
