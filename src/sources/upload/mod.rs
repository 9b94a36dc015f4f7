//! Songs and announcements that arrive by HTTP.

pub mod spool;
pub mod uploads;
