//! Checks of an address against all of this computer's adapters.
//!
//! A neighbour has no rights by that alone. [`LocalNetworks`](crate::api::local_networks::LocalNetworks) decides who is local.

use std::net::IpAddr;

use crate::api::local_networks::is_in;
use lanradio_sys::system::interfaces::networks;

/// Whether no router lies between this computer and `address`.
pub fn is_neighbour(address: IpAddr) -> bool {
    address.is_loopback() || networks().any(|network| is_in(network, address))
}

/// Whether `address` is one of this computer's.
pub(crate) fn is_own(address: IpAddr) -> bool {
    address.is_loopback() || networks().any(|(own, _)| own == address)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_network_ends_where_its_mask_does() {
        let ip = |text: &str| text.parse::<IpAddr>().unwrap();
        for (own, mask, address, expected) in [
            ("192.168.1.7", "255.255.255.0", "192.168.1.200", true),
            ("192.168.1.7", "255.255.255.0", "192.168.2.7", false),
            ("10.0.0.1", "255.0.0.0", "10.9.8.7", true),
            (
                "2001:db8::1",
                "ffff:ffff:ffff:ffff::",
                "2001:db8::9:1",
                true,
            ),
            (
                "2001:db8::1",
                "ffff:ffff:ffff:ffff::",
                "2001:db8:0:1::1",
                false,
            ),
            ("192.168.1.7", "255.255.255.0", "2001:db8::1", false),
        ] {
            let is_in = is_in((ip(own), ip(mask)), ip(address));
            assert_eq!(is_in, expected, "{own} {address}");
        }
        assert!(is_neighbour(ip("127.0.0.1")) && is_neighbour(ip("::1")));
        assert!(!is_neighbour(ip("203.0.113.9")));
    }
}
