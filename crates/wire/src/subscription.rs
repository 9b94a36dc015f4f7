//! Messages for unicast delivery: subscriptions, and what a subscriber receives.

use std::net::SocketAddr;

use minicbor::bytes::ByteVec;
use minicbor::{Decode, Encode};

use super::keys::address_bytes;
use super::{NodeId, StationId};

/// Proof that a node receives datagrams at its source address, as in DTLS (RFC 6347 section 4.2.1).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
pub struct Cookie(#[cbor(with = "minicbor::bytes")] pub [u8; 8]);

impl Cookie {
    /// The cookie that the holder of `secret` gives to `addr` during `epoch`.
    pub fn of(secret: u64, addr: SocketAddr, epoch: u64) -> Cookie {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&secret.to_be_bytes());
        hasher.update(&address_bytes(addr));
        hasher.update(&epoch.to_be_bytes());
        let mut cookie = Cookie::default();
        hasher.finalize_xof().fill(&mut cookie.0);
        cookie
    }
}

/// Asks a node to send by unicast whatever it sends to the group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Subscribe {
    /// The station that the recipient must be part of.
    #[n(0)]
    pub station: StationId,
    /// The recipient's latest cookie; zeros if there is none yet.
    #[n(1)]
    pub cookie: Cookie,
    /// The sender's own cookie for the recipient, which answers must echo.
    #[n(2)]
    pub nonce: Cookie,
    /// The subscription is to end.
    #[n(3)]
    pub cancels: bool,
}

/// The state of a subscription, in answer to [`Subscribe`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Subscription {
    /// The sender's station.
    #[n(0)]
    pub station: StationId,
    /// The cookie for the next request.
    #[n(1)]
    pub cookie: Cookie,
    /// The nonce of the request; zeros if there was none.
    #[n(2)]
    pub nonce: Cookie,
    /// The outcome.
    #[n(3)]
    pub status: Status,
    /// The station puts no media on multicast.
    #[n(4)]
    pub is_unicast_only: bool,
}

/// The outcome of a [`Subscribe`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum Status {
    /// The request must be repeated with the cookie.
    #[n(0)]
    Challenge,
    /// The subscription is active.
    #[n(1)]
    Active {
        /// The leader that the sender follows.
        #[n(0)]
        leader: Option<(NodeId, SocketAddr)>,
    },
    /// The sender has as many subscribers as it can serve.
    #[n(2)]
    Full,
}

/// Other nodes' group messages, passed on by the leader.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Forwarded {
    /// Each control datagram, with the address that it came from.
    #[n(0)]
    pub datagrams: Vec<(SocketAddr, ByteVec)>,
}
