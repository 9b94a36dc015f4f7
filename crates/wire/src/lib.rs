//! Packets, messages and time types. This crate defines how values are encoded, but not when or why they are sent.
//!
//! * [`ids`]: frame indices, sequence numbers, RTP timestamps, and the ids of stations, nodes and terms; all wrap-around is handled here
//! * [`protocol`]: the protocol number, and the header that carries it
//! * [`media`]: RTP packets with lanradio's header element
//! * [`control`]: messages on the control port, and [`election`]: those that choose the leader
//! * [`command`]: changes to the queue, and [`room`]: changes to the volume
//! * [`repair`]: requests for missed frames, and their answers
//! * [`subscription`]: delivery by unicast
//! * [`report`]: the health report that a node sends to its leader
//! * [`block`]: frames in bulk
//! * [`foreign`]: RTP packets from other programs, and [`opus`]: their framing and duration
//! * [`rtcp`]: sender reports and goodbyes, for standard players and from other senders
//! * [`sdp`]: the session description for standard players, and [`sap`]: its announcement
//! * [`mdns`]: the records by which phones find a node
//! * [`directory`]: the list of stations on air, and [`presence`]: goodbyes, missing listeners and pings
//! * [`keys`]: keys derived from a passphrase, with which [`seal`] authenticates datagrams and [`signature`] authenticates requests
//!
//! Every parser returns a value or an error that describes the fault, with the offending numbers. None of them panics on any input.

#[doc(hidden)]
pub mod apart;
#[doc(hidden)]
pub mod artwork;
#[doc(hidden)]
pub mod asset;
pub mod block;
#[doc(hidden)]
pub mod cbor;
pub mod command;
pub mod control;
mod control_error;
pub mod cut;
pub mod directory;
pub mod election;
#[doc(hidden)]
pub mod fade;
pub mod foreign;
#[doc(hidden)]
pub mod frames;
pub mod ids;
pub mod keys;
#[doc(hidden)]
pub mod link;
pub mod mdns;
pub mod media;
pub mod opus;
pub mod presence;
pub mod probe;
pub mod protocol;
pub mod relay;
pub mod repair;
pub mod report;
pub mod room;
pub mod rtcp;
pub mod sap;
pub mod sdp;
pub mod seal;
#[doc(hidden)]
pub mod search;
#[doc(hidden)]
pub mod side;
pub mod signature;
#[doc(hidden)]
pub mod site;
pub mod subscription;
pub mod time;

use std::net::SocketAddr;

use serde::{Deserialize, Deserializer};

pub use ids::{
    FRAME, FRAME_MICROS, FrameIndex, NodeId, PlanDigest, RtpTimestamp, Seq, Slot, StationId, Term,
    TrackId,
};

/// The port of a node on which a datagram arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Channel {
    /// Media, at group:port.
    Media,
    /// RTCP, at group:port+1.
    Rtcp,
    /// Control messages, at group:port+2.
    Control,
    /// The group on which all stations are listed.
    Directory,
    /// The node's own unicast address.
    Unicast,
}

/// `addr` with another port. Unlike `SocketAddr::new`, this keeps the scope, without which a link-local IPv6 address is meaningless.
pub fn at_port(mut addr: SocketAddr, port: u16) -> SocketAddr {
    addr.set_port(port);
    addr
}

/// The longest prefix of `text` that has at most `limit` bytes and ends at a character boundary.
pub fn clip(text: &str, limit: usize) -> &str {
    &text[..text.floor_char_boundary(limit)]
}

/// Deserialises a field at the end of a stored record, which an older release did not write.
///
/// # Errors
/// It never fails: a missing field gets its default value.
#[doc(hidden)]
pub fn appended<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(
    deserializer: D,
) -> Result<T, D::Error> {
    Ok(T::deserialize(deserializer).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    #[test]
    fn another_port_is_on_the_same_interface() {
        let leader = "[fe80::1%3]:5010".parse().unwrap();
        let api = super::at_port(leader, 5_011).to_string();
        assert_eq!(api, "[fe80::1%3]:5011");
    }

    #[test]
    fn text_is_cut_between_characters() {
        let table = [
            ("", 0, ""),
            ("abc", 2, "ab"),
            ("abc", 9, "abc"),
            ("aü", 2, "a"),
            ("ü", 1, ""),
            ("ü", 2, "ü"),
        ];
        for (text, limit, cut) in table {
            assert_eq!(super::clip(text, limit), cut, "{text} {limit}");
        }
    }
}
