//! Discovery of stations, by people, phones and standard players.

pub mod describe;
pub mod mdns;
pub mod stations;
