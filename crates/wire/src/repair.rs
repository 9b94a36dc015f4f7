//! Requests for missed frames (Nacks), and the repairs that answer them.
//!
//! A NACK lists frames as a first index and a bitmap of those after it, as in RFC 4585 section 6.2.1. The answer is the frame's RTP packet
//! as it was, or would have been, sent on the media port, so the receiver needs nothing else to place it. Both use the control port,
//! because repeats on the media port would make standard players stutter. A NACK always goes to one node. The answer goes to the node that
//! asked, or to the group if several did.

use minicbor::{Decode, Encode};

use super::ids::{FrameIndex, NodeId, StationId};
use super::media::MAX_PACKET_BYTES;
use super::protocol::HEADER_BYTES;

/// The maximum number of frames in one NACK.
pub const MAX_NACKED: u64 = 1 + u64::BITS as u64;
/// The size of the largest repair datagram: header, message number, CBOR headers and packet. It exceeds the limit for other control messages, but is
/// about the size of a media packet, which has to pass over the same path.
pub const MAX_REPAIR_BYTES: usize = HEADER_BYTES + 2 + 5 + MAX_PACKET_BYTES;

/// A request for missed frames.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Nack {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The requesting node.
    #[n(1)]
    pub node: NodeId,
    /// The first missing frame.
    #[n(2)]
    pub first: FrameIndex,
    /// Bit `k` is set if frame `first + 1 + k` is missing too.
    #[n(3)]
    pub bitmap: u64,
}

impl Nack {
    /// The fewest NACKs that cover `frames`, which must be sorted.
    pub fn of(station: StationId, node: NodeId, frames: &[FrameIndex]) -> Vec<Nack> {
        let mut nacks: Vec<Nack> = Vec::new();
        for &index in frames {
            match nacks.last_mut() {
                Some(nack) if index > nack.first && index.since(nack.first) < MAX_NACKED => {
                    nack.bitmap |= 1 << (index.since(nack.first) - 1);
                }
                Some(nack) if index == nack.first => {}
                _ => nacks.push(Nack {
                    station,
                    node,
                    first: index,
                    bitmap: 0,
                }),
            }
        }
        nacks
    }

    /// The requested frames, in order.
    pub fn frames(self) -> impl Iterator<Item = FrameIndex> {
        let more = (0..u64::from(u64::BITS)).filter(move |k| self.bitmap >> k & 1 == 1);
        std::iter::once(self.first).chain(more.map(move |k| self.first.plus(1 + k)))
    }
}

/// A resent frame.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Repair {
    /// The frame's RTP packet (see [`super::media::MediaPacket`]).
    #[cbor(n(0), with = "minicbor::bytes")]
    pub packet: Vec<u8>,
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::control::{ControlError, MAX_BYTES, Message};

    fn nacks(frames: &[u64]) -> Vec<Nack> {
        let frames: Vec<_> = frames.iter().copied().map(FrameIndex).collect();
        Nack::of(StationId(7), NodeId(9), &frames)
    }

    #[test]
    fn a_nack_names_a_frame_and_the_sixty_four_after_it() {
        let table: [(&[u64], usize); 6] = [
            (&[], 0),
            (&[5], 1),
            (&[5, 5, 6], 1),
            (&[5, 69], 1),
            (&[5, 70], 2),
            (&[0, 64, 65, 66, 129, 130], 3),
        ];
        for (frames, count) in table {
            assert_eq!(nacks(frames).len(), count, "{frames:?}");
        }
        assert_eq!(nacks(&[5, 69])[0].bitmap, 1 << 63);
    }

    proptest! {
        #[test]
        fn all_frames_are_named_once_and_no_others(frames in prop::collection::btree_set(0u64..2_000, 0..300)) {
            let frames: Vec<u64> = frames.into_iter().collect();
            let named = nacks(&frames).into_iter().flat_map(Nack::frames);
            prop_assert_eq!(named.map(|index| index.0).collect::<Vec<_>>(), frames);
        }
    }

    #[test]
    fn a_repair_may_be_as_large_as_a_media_packet_and_nothing_else_may() {
        let repair = |bytes| {
            Message::Frame(Repair {
                packet: vec![7; bytes],
            })
        };
        let largest = repair(MAX_PACKET_BYTES).to_bytes();
        assert_eq!(largest.len(), MAX_REPAIR_BYTES);
        assert_eq!(Message::parse(&largest), Ok(repair(MAX_PACKET_BYTES)));
        let beyond = repair(MAX_PACKET_BYTES + 1).to_bytes();
        let too_long = ControlError::TooLong(MAX_REPAIR_BYTES + 1);
        assert_eq!(Message::parse(&beyond), Err(too_long));
        let nack = Message::Nack(nacks(&[1])[0]).to_bytes();
        let padded = [nack, vec![0; MAX_BYTES]].concat();
        let too_long = ControlError::TooLong(padded.len());
        assert_eq!(Message::parse(&padded), Err(too_long));
    }
}
