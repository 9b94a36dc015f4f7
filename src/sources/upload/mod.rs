//! Songs and announcements that arrive by HTTP.

pub(crate) mod receiving;
pub mod spool;
pub mod uploads;
