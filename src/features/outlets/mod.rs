//! Outlets that carry a station beyond the local network: the HTTP stream, Icecast, and the bridge to a second subnet.

pub mod icecast;
pub mod on_air;
pub(crate) mod relays;
pub(crate) mod routes;
