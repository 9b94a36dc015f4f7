//! Discovery of stations, by people, phones and standard players.

pub mod describe;
pub mod mdns;
pub(crate) mod peers;
pub(crate) mod remembered;
pub(crate) mod search;
pub mod stations;
