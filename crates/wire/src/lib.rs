//! Packets, messages and time: how values become bytes, but not when or why they are sent.
//!
//! * [`ids`]: frame index, sequence number, RTP timestamp, station, node, term; wrap-around is dealt with here, once
//! * [`media`]: one RTP packet with the header element of the protocol
//! * [`control`]: what nodes say to each other on the control port, and [`election`]: what of it is about who leads
//! * [`command`]: what people ask of the queue, and [`room`]: how loud it is to be
//! * [`repair`]: which frames a node has missed, and what it gets for them
//! * [`subscription`]: delivery by unicast
//! * [`report`]: how a node fares, as it tells its leader
//! * [`block`]: frames in bulk
//! * [`foreign`]: one RTP packet of another program, and [`opus`]: how long it sounds
//! * [`rtcp`]: sender reports and goodbyes, for standard players and from them
//! * [`sdp`]: the session description for standard players, and [`sap`]: how it is announced; [`mdns`]: how phones find a node
//! * [`directory`]: which stations are on air, and [`presence`]: who is there
//! * [`keys`]: what comes of a passphrase; [`seal`]: how datagrams show it, and [`signature`]: how requests do
//!
//! Every parser answers with a value or with an error that says what was wrong, in numbers; none panics, whatever comes.

#[doc(hidden)]
pub mod apart;
#[doc(hidden)]
pub mod asset;
pub mod block;
pub mod command;
pub mod control;
#[doc(hidden)]
pub mod cover;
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

/// By which of a node's ports a datagram comes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Channel {
    /// group:port.
    Media,
    /// group:port+1.
    Rtcp,
    /// group:port+2.
    Control,
    /// The group on which all stations are listed.
    Directory,
    /// The node's own address: for it alone.
    Unicast,
}

/// Another port of the host that `addr` leads to. (An IPv6 address of one link means nothing without the interface that stands beside
/// it: `SocketAddr::new` would lose that.)
pub fn at_port(mut addr: SocketAddr, port: u16) -> SocketAddr {
    addr.set_port(port);
    addr
}

/// The longest beginning of `text` that has at most `limit` bytes and ends between characters.
/// (`str::floor_char_boundary` is newer than our oldest compiler.)
pub fn clip(text: &str, limit: usize) -> &str {
    let fits = (0..=text.len().min(limit))
        .rev()
        .find(|&at| text.is_char_boundary(at));
    &text[..fits.unwrap_or(0)]
}

/// Reads a field at the end of a datagram or a record, which an older release does not write.
///
/// # Errors
/// Never: a field that is missing has its default.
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
