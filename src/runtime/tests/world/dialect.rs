//! Virtual computers with another protocol. They run today's code, and the network changes the number in their datagrams.

use super::system::Sent;
use lanradio_wire::keys::{Key, Keyring};
use lanradio_wire::protocol::{FIRST_PROTOCOL, Family, Header};
use lanradio_wire::seal::{self, Route};
use lanradio_wire::{Channel, media};

/// The protocol that a computer seems to speak.
#[derive(Clone)]
pub(in super::super) struct Dialect {
    pub(in super::super) protocol: u8,
    /// The key with which it seals its datagrams.
    pub(in super::super) key: Option<Key>,
}

impl Dialect {
    /// Whether the computer can read a datagram of the others. Only greetings are the same in every protocol.
    pub(super) fn understands(sent: &Sent) -> bool {
        sent.bytes.starts_with(b"G")
    }

    /// The datagram that the computer would have sent instead.
    pub(super) fn translate(&self, sent: &Sent) -> Vec<u8> {
        let (channel, to) = sent.destination();
        let mut bytes = sent.bytes.to_vec();
        if channel == Channel::Media {
            let packet = media::MediaPacket::parse(&sent.bytes).unwrap();
            let element_at = bytes.len() - packet.payload.len() - 4;
            let element = match self.protocol {
                FIRST_PROTOCOL => [0, 0],
                protocol => [0x40, protocol],
            };
            bytes[element_at..][..2].copy_from_slice(&element);
            return bytes;
        }
        let sealed = seal::unchecked(&sent.bytes);
        let Some(header) = Header::parse(sealed.unwrap_or(&sent.bytes)) else {
            return bytes;
        };
        let plain = [&self.prefix(header.family), header.rest].concat();
        let Some(key) = self.key.as_ref().filter(|_| sealed.is_some()) else {
            return plain;
        };
        let route = Route {
            channel: match header.family {
                Family::Control => channel,
                _ => Channel::Directory,
            },
            from: sent.from,
            to,
            group: sent.group,
        };
        let opened = seal::open(&Keyring::from(key.clone()), route, &sent.bytes);
        seal::seal(key, route, opened.unwrap().stamp, &plain)
    }

    fn prefix(&self, family: Family) -> Vec<u8> {
        match (self.protocol, family) {
            (FIRST_PROTOCOL, Family::Control) => vec![1, 0],
            (FIRST_PROTOCOL, Family::Site) => b"Slr".into(),
            (FIRST_PROTOCOL, Family::Directory) => vec![b'D', 1],
            (FIRST_PROTOCOL, Family::Search) => b"?lr".into(),
            (protocol, _) => [&family.header()[..3], &[protocol]].concat(),
        }
    }
}
