//! Station announcements by the Session Announcement Protocol (SAP, RFC 2974), for players such as VLC.
//!
//! Players identify a session by its origin and hash. Both are derived from the station, not from the node, so every leader sends the same
//! bytes and neither a takeover nor a restart on another day creates a second entry.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use super::sdp::Description;

const PORT: u16 = 9_875;
const VERSION_1: u8 = 0x20;
const DELETION: u8 = 0x04;

/// The SAP groups on which a station on `group` is announced.
///
/// For IPv4 these are the local scope and the global scope, where ffmpeg listens. For IPv6 it is the SAP group in the scope of `group`.
///
/// 224.0.0.56 is left out on purpose. PipeWire's `module-rtp-sap` listens there and plays every session that is announced, and PipeWire 1.4
/// decodes our packets as full-scale bursts. The module has no default IPv6 group.
pub fn destinations(group: SocketAddr) -> Vec<SocketAddr> {
    let groups = match group.ip() {
        IpAddr::V4(_) => [[239, 255, 255, 255], [224, 2, 127, 254]]
            .map(IpAddr::from)
            .to_vec(),
        IpAddr::V6(ip) => vec![[ip.segments()[0] & 0xff0f, 0, 0, 0, 0, 0, 2, 0x7ffe].into()],
    };
    groups
        .into_iter()
        .map(|ip| SocketAddr::new(ip, PORT))
        .collect()
}

/// The announcement of the station called `name`, or its deletion if `is_over` is set.
pub fn announcement(name: &str, group: SocketAddr, ttl: u32, is_over: bool) -> Vec<u8> {
    let hash = blake3::hash(format!("{group} {name}").as_bytes());
    let [a, b, c, d, ..] = *hash.as_bytes();
    // No computer owns the station, so the origin is from a range that no computer uses (RFC 2544).
    let origin = Ipv4Addr::new(198, 18, c, d);
    let description = Description {
        origin: u32::from_be_bytes([a, b, c, d]).into(),
        address: origin.into(),
        group,
        ttl,
        name: name.to_owned(),
    };
    // A hash of 0 would be ignored.
    let head = [VERSION_1 | if is_over { DELETION } else { 0 }, 0, a | 1, b];
    [
        &head[..],
        &origin.octets(),
        b"application/sdp\0",
        description.to_string().as_bytes(),
    ]
    .concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn announced_on(group: &str) -> Vec<String> {
        let destinations = destinations(group.parse().unwrap());
        destinations.iter().map(SocketAddr::to_string).collect()
    }

    #[test]
    fn ipv4_station_is_not_announced_on_the_group_of_pipewire() {
        assert_eq!(
            announced_on("239.255.77.77:5004"),
            ["239.255.255.255:9875", "224.2.127.254:9875"]
        );
    }

    #[test]
    fn ipv6_station_is_announced_only_on_the_standard_group_of_its_scope() {
        assert_eq!(announced_on("[ff12::4c52]:5004"), ["[ff02::2:7ffe]:9875"]);
        assert_eq!(announced_on("[ff15::4c52]:5004"), ["[ff05::2:7ffe]:9875"]);
    }
}
