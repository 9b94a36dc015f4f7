//! Datagrams that find a station where multicast does not work.
//!
//! They travel by broadcast and unicast. They carry no seal, because all they can do is
//! make a node try an address. `docs/spec/discovery-protocol.md` specifies them.

use std::net::{IpAddr, SocketAddr};

use minicbor::{Decode, Encode};

use super::control::ControlError;
use super::protocol::Family;
use super::{StationId, cbor};

/// A query is padded to this length, so that a forged source address gains little amplification.
pub const QUERY_BYTES: usize = 192;
/// The most leaders in one referral. With IPv6 addresses, a full referral is about as long as a query.
pub const MAX_REFERRED: usize = 6;

/// One datagram of the search for a station.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum SearchMessage {
    /// Asks for leaders.
    #[n(0)]
    Query {
        /// A random number that a referral must repeat.
        #[n(0)]
        token: u64,
        /// Whether every node should answer with a referral. Otherwise only leaders answer.
        #[n(1)]
        wants_referral: bool,
    },
    /// The sender leads a station.
    #[n(1)]
    Here(#[n(0)] Here),
    /// Names the leaders that the sender knows.
    #[n(2)]
    Referral {
        /// The query's token.
        #[n(0)]
        token: u64,
        /// The sender's own group and media port.
        #[n(1)]
        group: SocketAddr,
        /// At most [`MAX_REFERRED`] addresses, possibly none.
        #[n(2)]
        leaders: Vec<SocketAddr>,
    },
}

/// What a leader announces about its station.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Here {
    /// The station's group and media port.
    #[n(0)]
    pub group: SocketAddr,
    /// The station's SSRC.
    #[n(1)]
    pub station: StationId,
    /// The station puts no media on multicast.
    #[n(2)]
    pub is_unicast_only: bool,
}

impl SearchMessage {
    /// Whether a datagram claims to be one of these messages.
    pub fn is_one(datagram: &[u8]) -> bool {
        datagram.starts_with(&Family::Search.header())
    }

    /// Encodes the message as a datagram.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = cbor::encode(self, Family::Search.header().into());
        if matches!(self, SearchMessage::Query { .. }) {
            bytes.resize(QUERY_BYTES, 0);
        }
        bytes
    }

    /// Reads a datagram.
    ///
    /// # Errors
    /// If it is not one of these messages, or has a value out of range.
    pub fn parse(datagram: &[u8]) -> Result<SearchMessage, ControlError> {
        let message = cbor::decode_message(Family::Search.strip_header(datagram)?)?;
        let is_valid = match &message {
            SearchMessage::Query { .. } => datagram.len() >= QUERY_BYTES,
            SearchMessage::Here(here) => here.group.ip().is_multicast(),
            SearchMessage::Referral { leaders, .. } => {
                let is_node = |at: &SocketAddr| at.port() != 0 && is_remote_host(at.ip());
                leaders.len() <= MAX_REFERRED && leaders.iter().all(is_node)
            }
        };
        is_valid
            .then_some(message)
            .ok_or(ControlError::Range("search"))
    }
}

/// Whether `address` can name one computer on a network.
pub fn is_remote_host(address: IpAddr) -> bool {
    let is_broadcast = matches!(address, IpAddr::V4(v4) if v4.is_broadcast());
    !(is_broadcast || address.is_multicast() || address.is_unspecified() || address.is_loopback())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const QUERY: SearchMessage = SearchMessage::Query {
        token: 7,
        wants_referral: true,
    };

    fn here(group: &str) -> SearchMessage {
        SearchMessage::Here(Here {
            group: group.parse().unwrap(),
            station: StationId(9),
            is_unicast_only: true,
        })
    }

    fn referral(leader: &str, count: usize) -> SearchMessage {
        SearchMessage::Referral {
            token: u64::MAX,
            group: "[ff15::77]:65532".parse().unwrap(),
            leaders: vec![leader.parse().unwrap(); count],
        }
    }

    #[test]
    fn messages_survive_the_wire() {
        let full = referral("[fd77::1]:65535", MAX_REFERRED);
        for message in [QUERY, here("239.1.2.3:5004"), full] {
            let bytes = message.to_bytes();
            assert!(
                SearchMessage::is_one(&bytes) && bytes.len() <= QUERY_BYTES,
                "{}",
                bytes.len()
            );
            assert_eq!(SearchMessage::parse(&bytes), Ok(message));
        }
    }

    #[test]
    fn layout_is_as_specified() {
        assert_eq!(QUERY.to_bytes()[..9], *b"LRQ\x03\x83\x00\x07\xf5\x00");
        let bytes = here("239.1.2.3:5004").to_bytes();
        assert_eq!(
            bytes,
            b"LRQ\x03\x82\x01\x83\x82\x00\x82\x44\xef\x01\x02\x03\x19\x13\x8c\x09\xf5"
        );
    }

    #[test]
    fn unknown_fields_are_skipped_and_unknown_messages_are_named() {
        let group: SocketAddr = "239.1.2.3:5004".parse().unwrap();
        let header = || Family::Search.header().into();
        let later = cbor::encode(&(1, (group, 9, true, "later"), [1, 2]), header());
        assert_eq!(SearchMessage::parse(&later), Ok(here("239.1.2.3:5004")));
        let unknown = cbor::encode(&(3, "later"), header());
        assert_eq!(
            SearchMessage::parse(&unknown),
            Err(ControlError::Unknown(3))
        );
    }

    #[test]
    fn short_queries_and_impossible_addresses_are_rejected() {
        let out_of_range = Err(ControlError::Range("search"));
        let short = &QUERY.to_bytes()[..QUERY_BYTES - 1];
        assert_eq!(SearchMessage::parse(short), out_of_range);
        for message in [
            here("10.0.0.1:5004"),
            referral("10.0.0.1:5008", MAX_REFERRED + 1),
            referral("10.0.0.1:0", 1),
            referral("127.0.0.1:5008", 1),
            referral("0.0.0.0:5008", 1),
            referral("255.255.255.255:5008", 1),
            referral("239.255.77.77:5006", 1),
        ] {
            assert_eq!(SearchMessage::parse(&message.to_bytes()), out_of_range);
        }
    }

    proptest! {
        #[test]
        fn anything_that_parses_round_trips(kind in 0..4_u8, rest in prop::collection::vec(0..3_u8, 0..200)) {
            if let Ok(message) = SearchMessage::parse(&[&Family::Search.header()[..], &[0x83, kind], &[7, 0xf5], &rest].concat()) {
                prop_assert_eq!(SearchMessage::parse(&message.to_bytes()), Ok(message));
            }
        }
    }
}
