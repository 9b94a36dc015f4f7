//! The media packet: RTP with lanradio's header extension.
//!
//! It is plain RTP (RFC 3550) with one Opus frame (RFC 7587) and two header elements (RFC 8285, one-byte form), which standard players
//! skip. Element 1 gives the packet's term, plan and position in the programme. Its 15 bytes are: counter u32 · leader u32 · plan digest
//! u24 · flags u8 · index>>16 u24, all big-endian. Element 4 has one byte, the protocol number. Rooms play frames that come without a
//! heartbeat, so each frame has to state its protocol itself. Element 5 has one byte too, the number of the last [cut](crate::cut).

use rtp_types::{RtpPacket, RtpPacketBuilder, RtpParseError};
use thiserror::Error;

use super::cut::ShortCut;
use super::ids::{
    FrameIndex, Numbering, PlanDigest, RtpTimestamp, Seq, ShortTerm, Slot, StationId,
};
use super::protocol::{FIRST_PROTOCOL, PROTOCOL};

/// The dynamic payload type of our SDP (RFC 3551 section 3).
pub const PAYLOAD_TYPE: u8 = 96;
/// The largest Opus frame (RFC 6716 section 3.4, requirement R2).
pub const MAX_PAYLOAD_BYTES: usize = 1275;
/// The size of everything before the payload: RTP header, extension header and elements.
pub const HEADER_BYTES: usize = 12 + 4 + 16 + SHORT_ELEMENTS_BYTES;
/// The largest packet that we send.
pub const MAX_PACKET_BYTES: usize = HEADER_BYTES + MAX_PAYLOAD_BYTES;

const ONE_BYTE_PROFILE: u16 = 0xBEDE;
const ELEMENT_ID: u8 = 1;
const ELEMENT_BYTES: usize = 15;
/// Every protocol keeps this element's id and length. Ids 2 and 3 belong to the seal.
const PROTOCOL_ID: u8 = 4;
const CUT_ID: u8 = 5;
/// The size of the elements with the protocol number and the cut.
pub(super) const SHORT_ELEMENTS_BYTES: usize = 4;

/// The flag byte of the header element.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Flags(pub u8);

impl Flags {
    /// Sent by a standby in place of the leader.
    pub const COVER: Flags = Flags(1);
    /// Sent by a node that hears nobody else.
    pub const SOLO: Flags = Flags(2);
    /// Digital silence.
    pub const SILENCE: Flags = Flags(4);
    /// A track ends with this frame, so decoders may be reset before the next one.
    pub const LAST_OF_TRACK: Flags = Flags(8);

    /// The frame belongs to no track, because it is live sound, or music that was faded or spoken over.
    pub const MIXED: Flags = Flags(16);
    /// The packet has crossed a bridge, and must not cross another.
    pub const BRIDGED: Flags = Flags(32);

    /// Whether a node other than the leader sent the packet.
    pub const fn stands_in(self) -> bool {
        self.has(Flags::COVER) || self.has(Flags::SOLO)
    }

    /// Whether all bits of `other` are set.
    pub const fn has(self, other: Flags) -> bool {
        self.0 & other.0 == other.0
    }

    /// The union of both sets of flags.
    pub const fn with(self, other: Flags) -> Flags {
        Flags(self.0 | other.0)
    }
}

/// The header element, which says where a packet belongs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Element {
    /// The leader's term. A cover packet carries the term of the leader that it stands in for.
    pub term: ShortTerm,
    /// The plan that the sender of this packet follows.
    pub plan: PlanDigest,
    /// See [`Flags`].
    pub flags: Flags,
    /// The upper 24 of the 40 bits of the frame index; the lower ones are in the sequence number.
    pub index_high: u32,
    /// The last cut in that plan.
    pub cut: ShortCut,
}

impl Element {
    fn to_bytes(self) -> [u8; 1 + ELEMENT_BYTES] {
        let mut bytes = [0; 1 + ELEMENT_BYTES];
        bytes[0] = ELEMENT_ID << 4 | (ELEMENT_BYTES as u8 - 1);
        bytes[1..5].copy_from_slice(&self.term.counter.to_be_bytes());
        bytes[5..9].copy_from_slice(&self.term.leader.to_be_bytes());
        bytes[9..12].copy_from_slice(&self.plan.0.to_be_bytes()[1..]);
        bytes[12] = self.flags.0;
        bytes[13..16].copy_from_slice(&self.index_high.to_be_bytes()[1..]);
        bytes
    }

    fn from_bytes(bytes: &[u8; ELEMENT_BYTES]) -> Element {
        let word = |at: usize| {
            u32::from_be_bytes([bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]])
        };
        Element {
            term: ShortTerm {
                counter: word(0),
                leader: word(4),
            },
            plan: PlanDigest(word(7) & 0x00ff_ffff),
            flags: Flags(bytes[11]),
            index_high: word(11) & 0x00ff_ffff,
            cut: ShortCut::default(),
        }
    }
}

/// One media packet. Its payload borrows from the datagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MediaPacket<'a> {
    /// The station, which is the SSRC.
    pub station: StationId,
    /// RTP sequence number.
    pub seq: Seq,
    /// RTP timestamp.
    pub timestamp: RtpTimestamp,
    /// Set on the first frame of a run.
    pub marker: bool,
    /// Our header element.
    pub element: Element,
    /// One Opus packet of 20 ms.
    pub payload: &'a [u8],
}

/// The reason why a datagram on the media port was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum MediaError {
    /// It is shorter than its header or its padding claims.
    #[error("RTP packet of {bytes} bytes is cut short")]
    Truncated {
        /// Size of the datagram.
        bytes: usize,
    },
    /// Not RTP version 2.
    #[error("RTP version {0} instead of 2")]
    Version(u8),
    /// Its padding has a length of zero, which RFC 3550 section 5.1 forbids.
    #[error("RTP padding of {0} bytes")]
    Padding(u8),
    /// It has another payload type than ours.
    #[error("RTP payload type {0} instead of {PAYLOAD_TYPE}")]
    PayloadType(u8),
    /// It is RTP without our header element, so it belongs to another program's stream.
    #[error("RTP of source {0:08x} without a lanradio header element")]
    Foreign(u32),
    /// It comes from a node with another protocol.
    #[error("RTP packet of protocol {0} instead of {PROTOCOL}")]
    Protocol(u8),
    /// An element overruns the end of the header extension.
    #[error("RTP header extension of {0} bytes with elements beyond its end")]
    Extension(usize),
    /// The payload is empty, or longer than an Opus frame can be.
    #[error("payload of {0} bytes instead of 1 to {MAX_PAYLOAD_BYTES}")]
    Payload(usize),
}

impl MediaError {
    /// The name of the counter for this error.
    pub const fn reason(&self) -> &'static str {
        match self {
            MediaError::Truncated { .. } => "truncated",
            MediaError::Version(_) => "version",
            MediaError::Padding(_) => "padding",
            MediaError::PayloadType(_) => "payload_type",
            MediaError::Foreign(_) => "foreign",
            MediaError::Protocol(_) => "protocol",
            MediaError::Extension(_) => "extension",
            MediaError::Payload(_) => "payload",
        }
    }
}

impl<'a> MediaPacket<'a> {
    /// Parses a datagram from the media port.
    ///
    /// # Errors
    /// If it is not a valid lanradio media packet. It never panics.
    pub fn parse(datagram: &'a [u8]) -> Result<MediaPacket<'a>, MediaError> {
        let (rtp, payload) = parse_rtp(datagram)?;
        let element = match rtp.extension() {
            Some((ONE_BYTE_PROFILE, bytes)) => find_element(bytes)?,
            _ => None,
        };
        let Some(element) = element else {
            return Err(MediaError::Foreign(rtp.ssrc()));
        };
        if rtp.payload_type() != PAYLOAD_TYPE {
            return Err(MediaError::PayloadType(rtp.payload_type()));
        }
        if payload.is_empty() || payload.len() > MAX_PAYLOAD_BYTES {
            return Err(MediaError::Payload(payload.len()));
        }
        Ok(MediaPacket {
            station: StationId(rtp.ssrc()),
            seq: Seq(rtp.sequence_number()),
            timestamp: RtpTimestamp(rtp.timestamp()),
            marker: rtp.marker_bit(),
            element,
            payload,
        })
    }

    /// Encodes the packet as a datagram.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(HEADER_BYTES + self.payload.len());
        self.write(&mut bytes);
        bytes
    }

    /// Appends the packet to `out`. The caller must keep the payload within [`MAX_PAYLOAD_BYTES`].
    pub fn write(&self, out: &mut Vec<u8>) {
        debug_assert!(!self.payload.is_empty() && self.payload.len() <= MAX_PAYLOAD_BYTES);
        let mut elements = [0; 1 + ELEMENT_BYTES + SHORT_ELEMENTS_BYTES];
        let (position, short) = elements.split_at_mut(1 + ELEMENT_BYTES);
        position.copy_from_slice(&self.element.to_bytes());
        short.copy_from_slice(&[PROTOCOL_ID << 4, PROTOCOL, CUT_ID << 4, self.element.cut.0]);
        RtpPacketBuilder::<&[u8], &[u8]>::new()
            .payload_type(PAYLOAD_TYPE)
            .sequence_number(self.seq.0)
            .timestamp(self.timestamp.0)
            .ssrc(self.station.0)
            .marker_bit(self.marker)
            .extension(ONE_BYTE_PROFILE, elements.as_slice())
            .payload(self.payload)
            .write_into_vec_unchecked(out);
    }

    /// Builds the packet for frame `index` in `slot`.
    pub fn place(
        numbering: &Numbering,
        index: FrameIndex,
        slot: Slot,
        marker: bool,
        (term, plan, flags): (ShortTerm, PlanDigest, Flags),
        payload: &'a [u8],
    ) -> MediaPacket<'a> {
        MediaPacket {
            station: numbering.station(),
            seq: numbering.seq(index),
            timestamp: numbering.timestamp(slot),
            marker,
            element: Element {
                term,
                plan,
                flags,
                index_high: (index.0 >> 16) as u32,
                cut: ShortCut::default(),
            },
            payload,
        }
    }

    /// The same packet, of a plan whose last cut is `cut`.
    pub const fn after(mut self, cut: ShortCut) -> MediaPacket<'a> {
        self.element.cut = cut;
        self
    }
}

/// Parses any program's RTP packet, and returns it with its payload, which borrows from the datagram.
pub(super) fn parse_rtp(datagram: &[u8]) -> Result<(RtpPacket<'_>, &[u8]), MediaError> {
    let rtp = RtpPacket::parse(datagram).map_err(|error| match error {
        RtpParseError::UnsupportedVersion(version) => MediaError::Version(version),
        RtpParseError::Truncated { .. } => MediaError::Truncated {
            bytes: datagram.len(),
        },
        RtpParseError::PaddingInvalid(padding) => MediaError::Padding(padding),
    })?;
    let start = rtp.payload_offset();
    let payload = &datagram[start..start + rtp.payload_len()];
    Ok((rtp, payload))
}

/// Finds our element in a one-byte header extension (RFC 8285 section 4.2), and checks the protocol.
fn find_element(bytes: &[u8]) -> Result<Option<Element>, MediaError> {
    let mut element = None;
    let mut protocol = None;
    let mut cut = ShortCut::default();
    let mut rest = bytes;
    while let [head, tail @ ..] = rest {
        let id = head >> 4;
        let length = usize::from(head & 0x0f) + 1;
        match id {
            0 if length == 1 => rest = tail, // padding
            // Padding with a length is invalid, and 15 is reserved. Both end the parsing.
            0 | 15 => break,
            _ => {
                let Some((data, after)) = tail.split_at_checked(length) else {
                    return Err(MediaError::Extension(bytes.len()));
                };
                match (id, data) {
                    (ELEMENT_ID, _) => element = data.try_into().ok().map(Element::from_bytes),
                    (PROTOCOL_ID, [number]) => protocol = Some(*number),
                    (CUT_ID, [number]) => cut = ShortCut(*number),
                    _ => {}
                }
                rest = after;
            }
        }
    }
    match protocol.or(element.map(|_| FIRST_PROTOCOL)) {
        Some(PROTOCOL) | None => Ok(element.map(|element| Element { cut, ..element })),
        Some(other) => Err(MediaError::Protocol(other)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn packet(payload: &[u8]) -> MediaPacket<'_> {
        MediaPacket {
            station: StationId(0x0102_0304),
            seq: Seq(0x1122),
            timestamp: RtpTimestamp(0x5566_7788),
            marker: true,
            element: Element {
                term: ShortTerm {
                    counter: 1,
                    leader: 0xa1a2_a3a4,
                },
                plan: PlanDigest(0xb1_b2b3),
                flags: Flags::LAST_OF_TRACK,
                index_high: 0xc1_c2c3,
                cut: Default::default(),
            },
            payload,
        }
    }

    fn bytes_of(packet: &MediaPacket<'_>) -> Vec<u8> {
        let mut out = Vec::new();
        packet.write(&mut out);
        out
    }

    #[test]
    fn layout_matches_the_protocol_documentation() {
        #[rustfmt::skip]
        let expected = [
            0x90, 0xe0, 0x11, 0x22, 0x55, 0x66, 0x77, 0x88, 1, 2, 3, 4,
            0xbe, 0xde, 0, 5,
            0x1e, 0, 0, 0, 1, 0xa1, 0xa2, 0xa3, 0xa4, 0xb1, 0xb2, 0xb3, 8, 0xc1, 0xc2, 0xc3,
            0x40, 3, 0x50, 0xd1,
            0xfc, 0xff,
        ];
        let packet = packet(&[0xfc, 0xff]).after(ShortCut(0xd1));
        assert_eq!(bytes_of(&packet), expected);
        assert_eq!(MediaPacket::parse(&expected), Ok(packet));
    }

    #[test]
    fn each_kind_of_invalid_input_has_its_own_error() {
        let good = bytes_of(&packet(&[1, 2, 3]));
        let with = |at: usize, value: u8| {
            let mut bytes = good.clone();
            bytes[at] = value;
            bytes
        };
        let plain_rtp = [0x80, 96, 0, 0, 0, 0, 0, 0, 0, 0, 0, 9, 1, 2];
        let oversized = bytes_of(&packet(&[7; MAX_PAYLOAD_BYTES]));
        let table: &[(&str, Vec<u8>, MediaError)] = &[
            ("empty", vec![], MediaError::Truncated { bytes: 0 }),
            (
                "header cut",
                good[..11].to_vec(),
                MediaError::Truncated { bytes: 11 },
            ),
            (
                "extension cut",
                good[..20].to_vec(),
                MediaError::Truncated { bytes: 20 },
            ),
            (
                "absurd extension length",
                with(14, 0xff),
                MediaError::Truncated { bytes: good.len() },
            ),
            ("version 1", with(0, 0x50), MediaError::Version(1)),
            (
                "padding of 200",
                [with(0, 0xb0), vec![200]].concat(),
                MediaError::Truncated {
                    bytes: good.len() + 1,
                },
            ),
            (
                "padding of 0",
                [with(0, 0xb0), vec![0]].concat(),
                MediaError::Padding(0),
            ),
            ("payload type 97", with(1, 97), MediaError::PayloadType(97)),
            ("no extension", plain_rtp.to_vec(), MediaError::Foreign(9)),
            (
                "another profile",
                with(12, 0x10),
                MediaError::Foreign(0x0102_0304),
            ),
            (
                "another element",
                with(16, 0x2e),
                MediaError::Foreign(0x0102_0304),
            ),
            (
                "element of 4 bytes in 3",
                with(32, 0x43),
                MediaError::Extension(20),
            ),
            ("a later protocol", with(33, 4), MediaError::Protocol(4)),
            ("no protocol", with(32, 0), MediaError::Protocol(1)),
            (
                "no payload",
                good[..HEADER_BYTES].to_vec(),
                MediaError::Payload(0),
            ),
            (
                "too much",
                [oversized, vec![0]].concat(),
                MediaError::Payload(MAX_PAYLOAD_BYTES + 1),
            ),
        ];
        for (name, bytes, error) in table {
            assert_eq!(MediaPacket::parse(bytes), Err(*error), "{name}");
        }
    }

    #[test]
    fn other_elements_and_padding_before_ours_are_skipped() {
        let ours = bytes_of(&packet(&[1, 2, 3]));
        let mut bytes = ours[..14].to_vec();
        bytes.extend([0, 6, 0x20, 0xaa, 0, 0]);
        bytes.extend(&ours[16..]);
        assert_eq!(MediaPacket::parse(&bytes), Ok(packet(&[1, 2, 3])));
    }

    #[test]
    fn extension_parsing_stops_at_padding_with_a_length_or_the_reserved_element() {
        let ours = bytes_of(&packet(&[1, 2, 3]));
        for stop in [0x03, 0x01, 0xf0] {
            let mut before = ours[..14].to_vec();
            before.extend([0, 6, stop, 0, 0, 0]);
            before.extend(&ours[16..]);
            let foreign = Err(MediaError::Foreign(0x0102_0304));
            assert_eq!(MediaPacket::parse(&before), foreign, "{stop:#x}");
            let mut after = ours[..14].to_vec();
            after.extend([0, 6]);
            after.extend(&ours[16..HEADER_BYTES]);
            after.extend([stop, 0x2f, 0, 0]);
            after.extend(&ours[HEADER_BYTES..]);
            let read = MediaPacket::parse(&after);
            assert_eq!(read, Ok(packet(&[1, 2, 3])), "{stop:#x}");
        }
    }

    proptest! {
        #[test]
        fn writing_and_parsing_round_trip(
            numbers in any::<(u32, u16, u32, bool, u32, u32, u8)>(),
            plan in 0u32..1 << 24,
            index_high in 0u32..1 << 24,
            payload in prop::collection::vec(any::<u8>(), 1..=MAX_PAYLOAD_BYTES),
        ) {
            let (ssrc, seq, timestamp, marker, counter, leader, flags) = numbers;
            let packet = MediaPacket {
                station: StationId(ssrc), seq: Seq(seq), timestamp: RtpTimestamp(timestamp), marker,
                element: Element {
                    term: ShortTerm { counter, leader }, plan: PlanDigest(plan), flags: Flags(flags), index_high,
                    cut: Default::default(),
                },
                payload: &payload,
            };
            let bytes = bytes_of(&packet);
            prop_assert_eq!(bytes.len(), HEADER_BYTES + payload.len());
            prop_assert_eq!(MediaPacket::parse(&bytes), Ok(packet));
        }

        #[test]
        fn garbage_never_panics(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
            let _ = MediaPacket::parse(&bytes);
        }
    }
}
