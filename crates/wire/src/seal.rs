//! Datagram authentication.
//!
//! A stamp and a tag prove that a member sent the datagram, by which route, and when.
//!
//! The tag covers the addresses, too (a pseudo-header, as in RFC 8967), so a copy that is sent from elsewhere or to somebody else is
//! worthless. Nothing is hidden. RTP carries both in header elements and RTCP in an APP packet, which other players skip.

use std::net::SocketAddr;

use super::control::Message;
use super::directory::directory_of;
use super::keys::{Key, Keyring, Purpose, address_bytes};
use super::media::HEADER_BYTES;
use super::{Channel, at_port};

/// The first byte of a control datagram with a tag, where an open station's has its version.
const SEALED: u8 = b'K';
/// That of a greeting.
const GREETING: u8 = b'G';

const MEDIA_TAG_BYTES: usize = 12;
const TAG_BYTES: usize = 16;

/// Element 2 has the tag. Element 3 has the stamp's low 16 bits, in what would otherwise be padding.
const TAG_ELEMENT: u8 = 2 << 4 | (MEDIA_TAG_BYTES as u8 - 1);
const STAMP_ELEMENT: u8 = 3 << 4 | 1;
/// Where an RTP packet says how many words its extension has, and how many those are with both.
const EXTENSION_WORDS: (usize, u8) = (15, 8);

/// Version 2, APP, nine words (RFC 3550 section 6.7), and its name.
const APP: ([u8; 4], &[u8; 4]) = ([0x80, 204, 0, 8], b"LRAD");

/// From where to where a datagram goes.
#[derive(Clone, Copy, Debug)]
pub struct Route {
    /// To which port.
    pub channel: Channel,
    /// The sender's own address.
    pub from: SocketAddr,
    /// The receiver's; it counts for [`Channel::Unicast`] only.
    pub to: SocketAddr,
    /// The station's group and media port.
    pub group: SocketAddr,
}

impl Route {
    /// That a process is alive is true on every group.
    fn of_greeting(self) -> Route {
        Route {
            group: directory_of(self.group),
            ..self
        }
    }

    fn pseudo_header(&self, stamp: u64) -> [u8; 62] {
        let beside = |offset| at_port(self.group, self.group.port().wrapping_add(offset));
        let to = match self.channel {
            Channel::Media => self.group,
            Channel::Rtcp => beside(1),
            Channel::Control => beside(2),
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

/// "I have just heard you": by repeating a stamp that nobody could have foreseen, a node shows that it is no recording.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Greeting {
    /// A stamp of the receiver's.
    pub echo: u64,
    /// The receiver is to show the same.
    pub asks: bool,
}

/// What a member has sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Opened<'a> {
    /// Its own address. A greeting leaves from another port, and names this one.
    pub from: SocketAddr,
    /// When, on its own clock.
    pub stamp: u64,
    /// What it says.
    pub content: Content<'a>,
}

/// What is under a seal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content<'a> {
    /// A datagram for the parsers of an open station.
    Plain(&'a [u8]),
    /// A greeting.
    Greeting(Greeting),
}

/// Why a datagram is no member's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SealError {
    /// It has no tag.
    Missing,
    /// Another key has made its tag, or something was changed.
    Wrong,
}

/// `plain`, a datagram that this program has written, with stamp and tag.
pub fn seal(key: &Key, route: Route, stamp: u64, plain: &[u8]) -> Vec<u8> {
    let body = match route.channel {
        Channel::Media => return seal_media(key, route, stamp, plain),
        Channel::Rtcp => [plain, &APP.0, &plain[4..8], APP.1].concat(),
        _ => [&[SEALED], plain].concat(),
    };
    with_trailer(key, route, stamp, body)
}

/// A greeting as it travels.
pub fn greet(key: &Key, route: Route, stamp: u64, greeting: Greeting) -> Vec<u8> {
    let mut body = vec![GREETING, greeting.asks.into()];
    body.extend(route.from.port().to_be_bytes());
    body.extend(greeting.echo.to_be_bytes());
    with_trailer(key, route.of_greeting(), stamp, body)
}

/// Checks a datagram of any port but the media port.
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
        (Channel::Rtcp, _) if body.ends_with(APP.1) => Content::Plain(datagram),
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

/// Checks an RTP packet, and returns its stamp. As with SRTP's index, the upper bits do not travel: the one nearest to `expected` is meant.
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
        &packet[..HEADER_BYTES],
        payload,
    ];
    (keys.accepts(Purpose::Media, &parts, tag).then_some(stamp)).ok_or(SealError::Wrong)
}

/// Whether an RTP packet has a tag, right or wrong.
pub fn is_tagged(packet: &[u8]) -> bool {
    split_media(packet).is_some()
}

/// What a sealed control datagram says, for somebody who cannot check it.
pub fn overhear(datagram: &[u8]) -> Option<Message> {
    Message::parse(unchecked(datagram)?).ok()
}

/// The same as bytes; none if it is not sealed.
pub fn unchecked(datagram: &[u8]) -> Option<&[u8]> {
    split_trailer(datagram)?.0.strip_prefix(&[SEALED])
}

fn seal_media(key: &Key, route: Route, stamp: u64, plain: &[u8]) -> Vec<u8> {
    let (header, payload) = plain.split_at(HEADER_BYTES);
    let mut packet = Vec::with_capacity(plain.len() + MEDIA_TAG_BYTES + 4);
    packet.extend(header);
    packet[EXTENSION_WORDS.0] = EXTENSION_WORDS.1;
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
    let rest = packet.get(HEADER_BYTES..)?.strip_prefix(&[TAG_ELEMENT])?;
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
