//! The limits on where an address may lead, which guard against server-side request forgery.
//!
//! Anyone who can send an address to a node must not be able to reach that node's own services or its network through it. So each
//! connection is checked, using exactly the IP addresses that it then connects to. Redirects, playlists, mirrors and reconnections all pass
//! through this check.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::path::Path;

use super::error::RadioError;
use crate::base::address::{Address, address_of};
use lanradio_sys::system::interfaces::networks;

/// The IPv4 networks that are not globally reachable (RFC 6890), with their prefix lengths. The documentation networks lead nowhere, and
/// are left out.
const NOT_GLOBAL_V4: [([u8; 4], u32); 11] = [
    ([0, 0, 0, 0], 8),      // this host
    ([10, 0, 0, 0], 8),     // private
    ([100, 64, 0, 0], 10),  // carrier-grade NAT
    ([127, 0, 0, 0], 8),    // loopback
    ([169, 254, 0, 0], 16), // link-local
    ([172, 16, 0, 0], 12),  // private
    ([192, 0, 0, 0], 24),   // protocol assignments
    ([192, 88, 99, 0], 24), // 6to4 relays
    ([192, 168, 0, 0], 16), // private
    ([198, 18, 0, 0], 15),  // benchmarks
    ([224, 0, 0, 0], 3),    // multicast, reserved and broadcast
];

/// Where an address may lead. The default is anywhere, for the addresses on a node's own command line.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Reach {
    is_public_only: bool,
    /// True if ffmpeg may not fetch the address, because it follows links by itself, without our check.
    bars_ffmpeg: bool,
}

impl Reach {
    /// The reach of an address that has arrived over the network.
    pub fn from_network(allows_private: bool, has_passphrase: bool) -> Reach {
        Reach {
            is_public_only: !allows_private,
            bars_ffmpeg: !has_passphrase,
        }
    }

    /// Checks what can be known about an address without a name lookup. It does not block.
    ///
    /// # Errors
    /// If it is not a valid HTTP or HTTPS address, or its host is out of reach.
    pub(crate) fn check(self, address: &str) -> Result<(), RadioError> {
        address_of(Path::new(address)).ok_or(RadioError::NotAddress)?;
        self.check_host(&Address::parse(address).ok_or(RadioError::BadAddress)?)
    }

    /// Whether the IP addresses of a host have to pass [`Reach::check_ips`].
    pub(super) fn is_limited(self) -> bool {
        self.is_public_only
    }

    /// Checks a host that is written as an IP address, or that stands for this computer.
    pub(super) fn check_host(self, address: &Address) -> Result<(), RadioError> {
        self.check_ips(address, literal(address.host()))
    }

    /// Checks the IP addresses of the host of `address`. If any is out of reach, the host is refused.
    pub(super) fn check_ips(
        self,
        address: &Address,
        ips: impl IntoIterator<Item = IpAddr>,
    ) -> Result<(), RadioError> {
        let is_barred = |ip| !is_global(ip) || networks().any(|own| is_local(own, ip));
        if self.is_public_only && ips.into_iter().map(embedded_ipv4).any(is_barred) {
            Err(RadioError::Private(address.host().into()))
        } else {
            Ok(())
        }
    }

    /// Checks whether ffmpeg may be given the address itself.
    pub(super) fn check_ffmpeg(self) -> Result<(), RadioError> {
        if self.bars_ffmpeg {
            Err(RadioError::HlsNeedsPassphrase)
        } else {
            Ok(())
        }
    }
}

/// The IPv4 address that an IPv6 address stands for, if it is mapped, NAT64 (RFC 6052) or 6to4 (RFC 3056). Otherwise `ip` itself.
fn embedded_ipv4(ip: IpAddr) -> IpAddr {
    let IpAddr::V6(v6) = ip else { return ip };
    match v6.segments() {
        [0, 0, 0, 0, 0, 0xffff, high, low]
        | [0x64, 0xff9b, 0, 0, 0, 0, high, low]
        | [0x2002, high, low, ..] => {
            Ipv4Addr::from_bits(u32::from(high) << 16 | u32::from(low)).into()
        }
        _ => ip,
    }
}

fn is_global(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => NOT_GLOBAL_V4.iter().all(|(network, prefix)| {
            (ip.to_bits() ^ u32::from_be_bytes(*network)).leading_zeros() < *prefix
        }),
        IpAddr::V6(ip) => match ip.segments() {
            // Protocol assignments, which include Teredo, and documentation.
            [0x2001, ..0x200 | 0xdb8, ..] | [0x3fff, ..0x1000, ..] => false,
            [first, ..] => (0x2000..0x4000).contains(&first),
        },
    }
}

/// Whether `ip` equals `own`, an address of this computer. With IPv6, a building's own network has global addresses, so the whole network
/// of `own` matches.
fn is_local((own, mask): (IpAddr, IpAddr), ip: IpAddr) -> bool {
    match (own, mask, ip) {
        (IpAddr::V6(own), IpAddr::V6(mask), IpAddr::V6(ip)) => {
            // An address from DHCPv6 has no prefix of its own.
            let mask = mask & Ipv6Addr::from_bits(u128::MAX << 64);
            own & mask == ip & mask
        }
        _ => own == ip,
    }
}

/// The IP address of a host that needs no lookup.
fn literal(host: &str) -> Option<IpAddr> {
    let host = host.trim_end_matches('.');
    if host.rsplit('.').next() == Some("localhost") {
        return Some(Ipv4Addr::LOCALHOST.into());
    }
    host.trim_matches(['[', ']']).parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_public(host: &str) -> Option<bool> {
        let address = Address::parse(&format!("http://{host}/")).unwrap();
        literal(address.host()).map(|ip| is_global(embedded_ipv4(ip)))
    }

    #[test]
    fn addresses_that_are_not_global_are_recognised_in_every_spelling() {
        let hosts = "0.0.0.0 0 10.0.0.1 10.255.255.255 100.64.0.0 100.127.255.255 127.0.0.1 127.9.9.9. 169.254.0.9 172.16.0.0 \
            172.31.255.255 192.0.0.8 192.168.1.1 198.19.0.1 224.0.0.1 239.255.77.77 240.0.0.1 \
            255.255.255.255 127.1 10.1.515 2130706433 017700000001 0177.0.0.1 0x7f000001 0X7F.1 0xc0.0250.1.1 %31%32%37.0.0.1 \
            localhost LocalHost. radio.localhost me:pw@127.0.0.1:81 [::] [::1] [fe80::1] [fec0::1] [fc00::1] [fd12::1] [ff02::1] \
            [::127.0.0.1] [::ffff:127.0.0.1] [::ffff:a00:1] [::ffff:0:a00:1] [64:ff9b::10.0.0.1] [64:ff9b:1::1] [2002:c0a8:101::1] \
            [2001::1] [2001:db8::1] [3fff::1] [100::1]";
        for host in hosts.split_whitespace() {
            assert_eq!(is_public(host), Some(false), "{host}");
        }
    }

    #[test]
    fn global_addresses_pass_and_names_need_a_lookup() {
        let hosts = "9.255.255.255 11.0.0.0 100.63.255.255 100.128.0.0 128.0.0.1 169.255.0.0 172.15.255.255 172.32.0.0 192.169.0.0 \
            203.0.113.1 223.255.255.255 0xb000001 11.1 [2a00::1] [2001:200::1] [::ffff:11.0.0.1] [64:ff9b::11.0.0.1] [2002:b00:1::1]";
        for host in hosts.split_whitespace() {
            assert_eq!(is_public(host), Some(true), "{host}");
        }
        for host in ["fm.example", "localhost.example", "10.0.0.1.example"] {
            assert_eq!(is_public(host), None, "{host}");
        }
    }

    #[test]
    fn numeric_host_that_is_no_ip_address_is_refused() {
        for host in ["1.2.3.4.5", "256.1", "1.2.3.256", "08"] {
            let checked = Reach::default().check(&format!("http://{host}/"));
            assert!(matches!(checked, Err(RadioError::BadAddress)), "{host}");
        }
    }

    #[test]
    fn own_address_is_local_and_with_ipv6_so_is_its_network() {
        let ip = |text: &str| text.parse::<IpAddr>().unwrap();
        let v4 = ("11.0.0.1", "255.0.0.0");
        let v6 = ("2a00::1", "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff");
        for ((own, mask), other, expected) in [
            (v4, "11.0.0.1", true),
            (v4, "::ffff:11.0.0.1", true),
            (v4, "11.0.0.2", false),
            (v6, "2a00::2", true),
            (v6, "2a00:0:0:1::1", false),
        ] {
            assert_eq!(
                is_local((ip(own), ip(mask)), embedded_ipv4(ip(other))),
                expected,
                "{other}"
            );
        }
    }

    #[test]
    fn check_names_the_flag_and_never_accepts_a_file() {
        let error = Reach::from_network(false, true)
            .check("http://me:secret@127.1/")
            .unwrap_err()
            .to_string();
        assert!(error.contains("--allow-private-addresses") && !error.contains("secret"));
        for reach in [Reach::default(), Reach::from_network(true, false)] {
            assert!(reach.check("HTTP://127.1/").is_ok());
            for address in [
                "/music/a.mp3",
                "-",
                "file:///a.mp3",
                "icy://fm.example/",
                " http://fm.example/",
                "http://",
            ] {
                assert!(reach.check(address).is_err(), "{address}");
            }
        }
    }
}
