//! Datagram authentication.
//!
//! A stamp and a tag prove that a member sent the datagram, by which route, and when.
//!
//! The tag also covers the addresses (a pseudo-header, as in RFC 8967), so a copy that is sent from elsewhere or to another node is
//! rejected. Nothing is encrypted. RTP carries stamp and tag in header elements, and RTCP in an APP packet, which other players skip.

use std::net::SocketAddr;

use super::control::Message;
use super::directory::directory_of;
use super::keys::{Key, Keyring, Purpose, address_bytes};
use super::media::{HEADER_BYTES, SHORT_ELEMENTS_BYTES};
use super::{Channel, at_port};

/// The first byte of a sealed control datagram. The datagram's own header follows it.
const SEALED: u8 = b'K';
/// The first byte of a greeting.
const GREETING: u8 = b'G';

const MEDIA_TAG_BYTES: usize = 12;
const TAG_BYTES: usize = 16;

/// Header element 2 holds the tag. Element 3 holds the stamp's low 16 bits, in what would otherwise be padding.
const TAG_ELEMENT: u8 = 2 << 4 | (MEDIA_TAG_BYTES as u8 - 1);
const STAMP_ELEMENT: u8 = 3 << 4 | 1;
/// The offset of the low byte of an RTP packet's extension length.
const EXTENSION_LENGTH_AT: usize = 15;
/// The extension's length in words, once both elements have been added.
const SEALED_EXTENSION_WORDS: u8 = 9;
/// The offset of the seal in an RTP packet. The protocol and the cut follow the seal, and are authenticated with the payload.
const MEDIA_SEAL_AT: usize = HEADER_BYTES - SHORT_ELEMENTS_BYTES;

/// The header of the RTCP packet that holds a seal: version 2, APP, nine words (RFC 3550 section 6.7).
const APP_HEADER: [u8; 4] = [0x80, 204, 0, 8];
/// The name field of that packet.
const APP_NAME: &[u8; 4] = b"LRAD";

/// The source and destination of a datagram.
#[derive(Clone, Copy, Debug)]
pub struct Route {
    /// The port to which it is sent.
    pub channel: Channel,
    /// The sender's own address.
    pub from: SocketAddr,
    /// The receiver's address, which is used only for [`Channel::Unicast`].
    pub to: SocketAddr,
    /// The station's group and media port.
    pub group: SocketAddr,
}

impl Route {
    /// The route for a greeting. It is independent of the station's group, because a process's liveness holds on every group.
    fn of_greeting(self) -> Route {
        Route {
            group: directory_of(self.group),
            ..self
        }
    }

    fn pseudo_header(&self, stamp: u64) -> [u8; 62] {
        let group_port_plus = |offset| at_port(self.group, self.group.port().wrapping_add(offset));
        let to = match self.channel {
            Channel::Media => self.group,
            Channel::Rtcp => group_port_plus(1),
            Channel::Control => group_port_plus(2),
            Channel::Directory => directory_of(self.group),
            Channel::Unicast => self.to,
        };
        let group = if self.channel == Channel::Directory {
            to
        } else {
            self.group
        };
        let mut bytes = [0; 62];
        bytes[..54].copy_from_slice([self.from, to, group].map(address_bytes).as_flattened());
        bytes[54..].copy_from_slice(&stamp.to_be_bytes());
        bytes
    }
}

/// A proof of liveness. By echoing a stamp that nobody could have predicted, a node shows that its traffic is not a replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Greeting {
    /// A recent stamp of the receiver.
    pub echo: u64,
    /// Whether the receiver should answer with a greeting of its own.
    pub asks: bool,
}

/// An authenticated datagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Opened<'a> {
    /// The sender's own address. A greeting is sent from another port, and names this one.
    pub from: SocketAddr,
    /// When it was sent, on the sender's clock.
    pub stamp: u64,
    /// The datagram's content.
    pub content: Content<'a>,
}

/// The content of a sealed datagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content<'a> {
    /// An ordinary datagram, to be parsed like those of an open station.
    Plain(&'a [u8]),
    /// A greeting.
    Greeting(Greeting),
}

/// The reason why a datagram failed authentication.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SealError {
    /// It has no tag.
    Missing,
    /// Its tag was made with another key, or the datagram was altered.
    Wrong,
}

/// Adds a stamp and a tag to `plain`, which must be a datagram that this program has written.
pub fn seal(key: &Key, route: Route, stamp: u64, plain: &[u8]) -> Vec<u8> {
    let body = match route.channel {
        Channel::Media => return seal_media(key, route, stamp, plain),
        Channel::Rtcp => [plain, &APP_HEADER, &plain[4..8], APP_NAME].concat(),
        _ => [&[SEALED], plain].concat(),
    };
    with_trailer(key, route, stamp, body)
}

/// Encodes and seals a greeting.
pub fn greet(key: &Key, route: Route, stamp: u64, greeting: Greeting) -> Vec<u8> {
    let mut body = vec![GREETING, greeting.asks.into()];
    body.extend(route.from.port().to_be_bytes());
    body.extend(greeting.echo.to_be_bytes());
    with_trailer(key, route.of_greeting(), stamp, body)
}

/// Authenticates a datagram from any port but the media port.
///
/// # Errors
/// If none of `keys` has sealed it for this route.
pub fn open<'a>(
    keys: &Keyring,
    mut route: Route,
    datagram: &'a [u8],
) -> Result<Opened<'a>, SealError> {
    let (body, stamp, tag) = split_trailer(datagram).ok_or(SealError::Missing)?;
    let content = match (route.channel, body) {
        (Channel::Rtcp, _) if body.ends_with(APP_NAME) => Content::Plain(datagram),
        (Channel::Control | Channel::Unicast | Channel::Directory, [SEALED, plain @ ..]) => {
            Content::Plain(plain)
        }
        (Channel::Unicast, [GREETING, asks, high, low, echo @ ..]) => {
            route = route.of_greeting();
            route.from.set_port(u16::from_be_bytes([*high, *low]));
            let echo = u64::from_be_bytes(echo.try_into().map_err(|_| SealError::Missing)?);
            Content::Greeting(Greeting {
                echo,
                asks: *asks != 0,
            })
        }
        _ => return Err(SealError::Missing),
    };
    if !keys.accepts(Purpose::Control, &[&route.pseudo_header(stamp), body], tag) {
        return Err(SealError::Wrong);
    }
    Ok(Opened {
        from: route.from,
        stamp,
        content,
    })
}

/// Authenticates an RTP packet, and returns its stamp. As with SRTP's index, the upper bits are not sent, so the stamp nearest to
/// `expected` is assumed.
///
/// # Errors
/// If none of `keys` has sealed it for this route, within 2¹⁵ of `expected`.
pub fn open_media(
    keys: &Keyring,
    route: Route,
    expected: u64,
    packet: &[u8],
) -> Result<u64, SealError> {
    let (tag, low, payload) = split_media(packet).ok_or(SealError::Missing)?;
    let ahead = low.wrapping_sub(expected as u16).cast_signed();
    let stamp = expected.wrapping_add_signed(ahead.into());
    let parts = [
        &route.pseudo_header(stamp),
        &packet[..MEDIA_SEAL_AT],
        payload,
    ];
    keys.accepts(Purpose::Media, &parts, tag)
        .then_some(stamp)
        .ok_or(SealError::Wrong)
}

/// Whether an RTP packet has a tag, valid or not.
pub fn is_tagged(packet: &[u8]) -> bool {
    split_media(packet).is_some()
}

/// Parses a sealed control datagram without authenticating it, for a node that lacks the key.
pub fn overhear(datagram: &[u8]) -> Option<Message> {
    Message::parse(unchecked(datagram)?).ok()
}

/// The contents of a sealed control datagram, without authenticating them; `None` if it is not sealed.
pub fn unchecked(datagram: &[u8]) -> Option<&[u8]> {
    split_trailer(datagram)?.0.strip_prefix(&[SEALED])
}

fn seal_media(key: &Key, route: Route, stamp: u64, plain: &[u8]) -> Vec<u8> {
    let (header, payload) = plain.split_at(MEDIA_SEAL_AT);
    let mut packet = Vec::with_capacity(plain.len() + MEDIA_TAG_BYTES + 4);
    packet.extend(header);
    packet[EXTENSION_LENGTH_AT] = SEALED_EXTENSION_WORDS;
    let tag = key.tag(
        Purpose::Media,
        &[&route.pseudo_header(stamp), &packet, payload],
    );
    packet.push(TAG_ELEMENT);
    packet.extend(&tag.as_bytes()[..MEDIA_TAG_BYTES]);
    packet.push(STAMP_ELEMENT);
    packet.extend((stamp as u16).to_be_bytes());
    packet.extend(payload);
    packet
}

fn split_media(packet: &[u8]) -> Option<(&[u8; MEDIA_TAG_BYTES], u16, &[u8])> {
    let rest = packet.get(MEDIA_SEAL_AT..)?.strip_prefix(&[TAG_ELEMENT])?;
    let (tag, rest) = rest.split_first_chunk()?;
    let (low, payload) = rest.strip_prefix(&[STAMP_ELEMENT])?.split_first_chunk()?;
    Some((tag, u16::from_be_bytes(*low), payload))
}

fn with_trailer(key: &Key, route: Route, stamp: u64, mut body: Vec<u8>) -> Vec<u8> {
    let tag = key.tag(Purpose::Control, &[&route.pseudo_header(stamp), &body]);
    body.extend(stamp.to_be_bytes());
    body.extend(&tag.as_bytes()[..TAG_BYTES]);
    body
}

fn split_trailer(datagram: &[u8]) -> Option<(&[u8], u64, &[u8; TAG_BYTES])> {
    let (rest, tag) = datagram.split_last_chunk()?;
    let (body, stamp) = rest.split_last_chunk()?;
    Some((body, u64::from_be_bytes(*stamp), tag))
}
