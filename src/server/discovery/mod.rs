//! Discovery of stations, by people, phones and standard players.

pub(crate) mod advertiser;
pub mod describe;
pub mod mdns;
pub(crate) mod site_id;
pub mod stations;
