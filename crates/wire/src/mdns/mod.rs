//! Multicast DNS (RFC 6762) packets for this computer's services (RFC 6763).
//!
//! [`Records`] writes the packets, and [`Message`] compares a received packet with those records. All records fit one packet, which
//! answers every query about any of them. Nothing that other hosts announce is cached.

mod message;
mod records;

pub use message::{Message, Query, Request, Response};
pub use records::{Offer, Records, Service, UniqueName};

/// The UDP port of mDNS. A query from any other port comes from a plain DNS resolver (RFC 6762 section 6.7).
pub const PORT: u16 = 5_353;
