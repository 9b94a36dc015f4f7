//! Songs and announcements that arrive by HTTP.

pub mod spool;
pub(crate) mod temporary_node;
pub mod uploads;
pub(crate) mod worker;
