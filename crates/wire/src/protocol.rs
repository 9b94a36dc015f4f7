//! The protocol number, and the header that carries it in every datagram between nodes.
//!
//! Nodes of one protocol play together, whatever their releases. Nodes of different protocols read nothing of each other but this header,
//! so its layout is the same in every protocol: the letters `LR`, a letter for the [`Family`], and the number. In a site datagram the six
//! bytes of the site's id follow. RTP packets carry the number in a header element, and HTTP requests in [`HTTP_HEADER`].

use crate::control_error::ControlError;

/// The protocol of this program. It rises only for a change that a reader cannot skip.
pub const PROTOCOL: u8 = 3;
/// The protocol of releases 0.1.0 to 0.1.5, which did not state a number.
pub const FIRST_PROTOCOL: u8 = 1;
/// The size of a datagram's header.
pub const HEADER_BYTES: usize = 4;
/// The header in which a node's HTTP requests state its protocol. Other programs do not send it.
pub const HTTP_HEADER: &str = "lanradio-protocol";

/// The kinds of datagram that begin with a header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Family {
    /// A message between the nodes of a station.
    Control,
    /// A message between the nodes of a site.
    Site,
    /// A listing of a station, or a query for listings.
    Directory,
    /// A message of the search for stations without multicast.
    Search,
}

/// The start of a datagram of any protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Header<'a> {
    /// The kind of datagram.
    pub family: Family,
    /// The sender's protocol.
    pub protocol: u8,
    /// The bytes that follow the header.
    pub rest: &'a [u8],
}

impl Header<'_> {
    /// Reads the header of an unsealed datagram; `None` if it has none.
    ///
    /// The prefixes of the first protocol are so short that one random datagram in 2,000 has one.
    pub fn parse(datagram: &[u8]) -> Option<Header<'_>> {
        let (family, protocol, rest) = match datagram {
            [b'L', b'R', letter, protocol, rest @ ..] => {
                let mut families = Family::ALL.into_iter();
                let family = families.find(|family| family.letter() == *letter)?;
                (family, *protocol, rest)
            }
            [1, 0..28, rest @ ..] => (Family::Control, FIRST_PROTOCOL, rest),
            [b'S', b'l', b'r', rest @ ..] => (Family::Site, FIRST_PROTOCOL, rest),
            [b'D', 0 | 1, rest @ ..] => (Family::Directory, FIRST_PROTOCOL, rest),
            [b'?', b'l', b'r', rest @ ..] => (Family::Search, FIRST_PROTOCOL, rest),
            _ => return None,
        };
        Some(Header {
            family,
            protocol,
            rest,
        })
    }
}

impl Family {
    const ALL: [Family; 4] = [
        Family::Control,
        Family::Site,
        Family::Directory,
        Family::Search,
    ];

    /// The header of this program's datagrams of this family.
    pub const fn header(self) -> [u8; HEADER_BYTES] {
        [b'L', b'R', self.letter(), PROTOCOL]
    }

    /// The bytes after the header of a datagram.
    ///
    /// # Errors
    /// If the datagram is not of this family, or not of this program's protocol.
    pub fn strip_header(self, datagram: &[u8]) -> Result<&[u8], ControlError> {
        match Header::parse(datagram).filter(|header| header.family == self) {
            Some(header) if header.protocol == PROTOCOL => Ok(header.rest),
            Some(header) => Err(ControlError::Protocol(header.protocol)),
            None if datagram.is_empty() => Err(ControlError::Empty),
            None => Err(ControlError::Malformed(datagram.len())),
        }
    }

    const fn letter(self) -> u8 {
        match self {
            Family::Control => b'C',
            Family::Site => b'S',
            Family::Directory => b'D',
            Family::Search => b'Q',
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headers_are_as_specified() {
        let expected = [*b"LRC\x03", *b"LRS\x03", *b"LRD\x03", *b"LRQ\x03"];
        assert_eq!(Family::ALL.map(Family::header), expected);
    }

    #[test]
    fn only_the_own_protocol_gets_past_the_header() {
        for family in Family::ALL {
            for protocol in 0..=u8::MAX {
                let datagram = [b'L', b'R', family.letter(), protocol, 7];
                let expected = match protocol {
                    PROTOCOL => Ok(&[7][..]),
                    other => Err(ControlError::Protocol(other)),
                };
                assert_eq!(family.strip_header(&datagram), expected);
            }
        }
    }

    #[test]
    fn prefixes_without_a_number_are_the_first_protocol() {
        let prefixes: [&[u8]; 4] = [b"\x01\x1b", b"Slr", b"D\x00", b"?lr"];
        for (family, prefix) in Family::ALL.into_iter().zip(prefixes) {
            let error = ControlError::Protocol(FIRST_PROTOCOL);
            assert_eq!(family.strip_header(prefix), Err(error));
        }
    }

    #[test]
    fn other_bytes_have_no_header() {
        for datagram in [&b""[..], b"LRC", b"LRX\x02", b"\x01\x1c", b"D\x02", b"K"] {
            assert_eq!(Header::parse(datagram), None, "{datagram:?}");
        }
    }
}
