//! Port allocation within a station's port range.
//!
//! A node uses one range of UDP and TCP ports, starting at the station's port, so a firewall needs to allow only that range. The first
//! three ports belong to the group (media, RTCP, control). The fourth is reserved for services that users connect to. The rest belong to
//! the nodes, which lets several nodes and stations share a computer. Each node takes one port for all its UDP traffic and one for its node
//! API. Outgoing TCP connections also use a port of the range, because a stateless firewall admits replies by port alone. If all ports are
//! taken, the system chooses one.

use std::io::{self, ErrorKind};

/// The number of ports in a station's range: 5004 to 5035 if its media port is 5004.
pub const OF_STATION: u16 = 32;
/// The number of ports at the start of the range that nodes do not take.
const OF_GROUP: u16 = 4;

/// The ports on which a computer may serve its web page. It uses the same one every day, so that users can bookmark the address.
pub const OF_PEOPLE: std::ops::RangeInclusive<u16> = 7_777..=7_876;

/// The ports that a station's nodes may take, given its `media` port. There are none if that is at the very top of the port space.
pub fn of_nodes(media: u16) -> impl Iterator<Item = u16> + Clone {
    (OF_GROUP..OF_STATION).map_while(move |n| media.checked_add(n))
}

/// The last port of a station's range.
pub fn last(media: u16) -> u16 {
    media.saturating_add(OF_STATION - 1)
}

/// Calls `take` for each of the nodes' ports, beginning at `start` and wrapping around, until one is free. If all are taken, it asks for
/// any port (0).
///
/// # Errors
/// Any error from `take`, other than that a port of the range is unavailable.
pub fn first_free<T>(
    media: u16,
    start: u16,
    take: impl FnMut(u16) -> io::Result<T>,
) -> io::Result<T> {
    let ports = of_nodes(media);
    let after = ports.clone().filter(|port| *port >= start);
    let before = ports.filter(|port| *port < start);
    first_of(after.chain(before), take)
}

/// Calls `take` for each of `ports` until one is free. If all are taken, it asks for any port (0).
///
/// # Errors
/// Any error from `take`, other than that one of `ports` is unavailable.
pub fn first_of<T>(
    ports: impl Iterator<Item = u16>,
    mut take: impl FnMut(u16) -> io::Result<T>,
) -> io::Result<T> {
    for port in ports {
        match take(port) {
            Err(error) if is_taken(&error) => {}
            taken => return taken,
        }
    }
    take(0)
}

/// Whether the port is unavailable: it is in use, already has a connection to the same destination, or is privileged.
fn is_taken(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::AddrInUse | ErrorKind::AddrNotAvailable | ErrorKind::PermissionDenied
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_use_the_ports_of_the_range_that_the_group_does_not() {
        let ports: Vec<u16> = of_nodes(5_004).collect();
        assert_eq!((ports[0], ports.len(), ports[27]), (5_008, 28, 5_035));
        assert_eq!(last(5_004), 5_035);
        assert_eq!(of_nodes(65_530).collect::<Vec<_>>(), [65_534, 65_535]);
        assert_eq!((of_nodes(65_532).next(), last(65_532)), (None, 65_535));
    }

    #[test]
    fn port_in_use_is_skipped_and_other_errors_are_returned() {
        let free = |free: &'static [u16]| {
            move |port| {
                if free.contains(&port) {
                    Ok(port)
                } else {
                    Err(ErrorKind::AddrInUse.into())
                }
            }
        };
        let cases: [(&[u16], u16); 4] = [
            (&[5_008, 5_020, 5_030], 5_020),
            (&[5_008, 5_012], 5_008),
            (&[5_036, 5_004, 0], 0),
            (&[5_007, 0], 0),
        ];
        for (ports, taken) in cases {
            assert_eq!(first_free(5_004, 5_020, free(ports)).unwrap(), taken);
        }
        assert!(first_free(5_004, 5_020, free(&[])).is_err());
        let mut tries = 0;
        let refused = first_free(5_004, 0, |_| {
            tries += 1;
            Err::<(), _>(ErrorKind::ConnectionRefused.into())
        });
        let kind = refused.unwrap_err().kind();
        assert_eq!((kind, tries), (ErrorKind::ConnectionRefused, 1));
    }
}
