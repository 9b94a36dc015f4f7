//! Blocks of frames for bulk transfer, with their integrity check.
//!
//! A block is up to [`BLOCK_FRAMES`] consecutive packets of one asset, with a BLAKE3 hash of its contents. A copy can thus be verified
//! second by second while the track is still growing. All numbers are big-endian:
//!
//! `kind u8 · id 16 · first u64 · count u8 · hash 32 · count × (length u16 · packet)`

use thiserror::Error;

use super::asset::Asset;
use super::ids::TrackId;
use super::media::MAX_PAYLOAD_BYTES;

/// Frames in a block: one second.
pub const BLOCK_FRAMES: u64 = 50;
/// The size of the header: kind, id, first frame, count and hash.
const HEADER_BYTES: usize = 1 + 16 + 8 + 1 + 32;
/// The maximum number of frames in a track, so that an index fits in 32 bits.
pub const MAX_TRACK_FRAMES: u64 = 1 << 32;

/// Consecutive packets of one asset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Block<'a> {
    /// The asset that the packets belong to.
    pub asset: Asset,
    /// The frame number of the first packet.
    pub first: u64,
    /// The packets, 1 to [`BLOCK_FRAMES`].
    pub packets: Vec<&'a [u8]>,
}

/// The reason why a block was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum BlockError {
    /// The input ends before the block does.
    #[error("block of frames cut short: {0} bytes")]
    Truncated(usize),
    /// The kind of asset, the packet count, a packet's length or the first frame number is out of range.
    #[error("block of frames with {what} of {value}")]
    Range {
        /// The field that is out of range.
        what: &'static str,
        /// Its value.
        value: u64,
    },
    /// The contents do not match the hash.
    #[error("block from frame {0} does not match its hash")]
    Hash(u64),
}

impl BlockError {
    /// The name of the counter for this error.
    pub const fn reason(&self) -> &'static str {
        match self {
            BlockError::Truncated(_) => "block_truncated",
            BlockError::Range { .. } => "block_range",
            BlockError::Hash(_) => "block_hash",
        }
    }
}

impl<'a> Block<'a> {
    /// Parses the block at the start of `bytes`, and returns it with the remaining bytes.
    ///
    /// # Errors
    /// If the block is truncated, out of range or corrupt. It never panics.
    pub fn parse(bytes: &'a [u8]) -> Result<(Block<'a>, &'a [u8]), BlockError> {
        let truncated = BlockError::Truncated(bytes.len());
        let (header, mut rest) = bytes.split_at_checked(HEADER_BYTES).ok_or(truncated)?;
        let (&kind, header) = header.split_first().ok_or(truncated)?;
        let (id, header) = header.split_first_chunk::<16>().ok_or(truncated)?;
        let asset = Asset::of_kind(TrackId(*id), kind).ok_or(BlockError::Range {
            what: "a kind",
            value: kind.into(),
        })?;
        let (first, header) = header.split_first_chunk::<8>().ok_or(truncated)?;
        let (count, hash) = header.split_first().ok_or(truncated)?;
        let first = u64::from_be_bytes(*first);
        let count = *count;
        if count == 0 || u64::from(count) > BLOCK_FRAMES {
            let value = u64::from(count);
            return Err(BlockError::Range {
                what: "a count",
                value,
            });
        }
        if first > MAX_TRACK_FRAMES - u64::from(count) {
            return Err(BlockError::Range {
                what: "a first frame",
                value: first,
            });
        }
        let mut packets = Vec::with_capacity(usize::from(count));
        for _ in 0..count {
            let (length, after) = rest.split_first_chunk::<2>().ok_or(truncated)?;
            let length = usize::from(u16::from_be_bytes(*length));
            if !(1..=MAX_PAYLOAD_BYTES).contains(&length) {
                let value = length as u64;
                return Err(BlockError::Range {
                    what: "a packet",
                    value,
                });
            }
            let (packet, after) = after.split_at_checked(length).ok_or(truncated)?;
            packets.push(packet);
            rest = after;
        }
        let block = Block {
            asset,
            first,
            packets,
        };
        if block.hash() != *hash {
            return Err(BlockError::Hash(first));
        }
        Ok((block, rest))
    }

    /// Appends the block to `out`.
    pub fn write(&self, out: &mut Vec<u8>) {
        debug_assert!((1..=BLOCK_FRAMES as usize).contains(&self.packets.len()));
        out.push(self.asset.kind());
        out.extend_from_slice(&self.asset.id().0);
        out.extend_from_slice(&self.first.to_be_bytes());
        out.push(self.packets.len() as u8);
        out.extend_from_slice(&self.hash());
        for packet in &self.packets {
            out.extend_from_slice(&(packet.len() as u16).to_be_bytes());
            out.extend_from_slice(packet);
        }
    }

    fn hash(&self) -> [u8; 32] {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&[self.asset.kind()]);
        hasher.update(&self.asset.id().0);
        hasher.update(&self.first.to_be_bytes());
        for packet in &self.packets {
            hasher.update(&(packet.len() as u16).to_be_bytes());
            hasher.update(packet);
        }
        *hasher.finalize().as_bytes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::asset::Joint;
    use proptest::prelude::*;

    fn bytes_of(block: &Block<'_>) -> Vec<u8> {
        let mut out = Vec::new();
        block.write(&mut out);
        out
    }

    fn block<'a>(packets: &[&'a [u8]]) -> Block<'a> {
        Block {
            asset: Asset::Audio(TrackId([9; 16])),
            first: 100,
            packets: packets.to_vec(),
        }
    }

    #[test]
    fn each_kind_of_invalid_input_has_its_own_error() {
        let good = bytes_of(&block(&[&[1, 2], &[3]]));
        let with = |at: usize, value: u8| {
            let mut bytes = good.clone();
            bytes[at] = value;
            bytes
        };
        let range = |what, value| BlockError::Range { what, value };
        let table = [
            (vec![], BlockError::Truncated(0)),
            (
                good[..good.len() - 1].to_vec(),
                BlockError::Truncated(good.len() - 1),
            ),
            (with(25, 0), range("a count", 0)),
            (with(25, 51), range("a count", 51)),
            (with(17, 1), range("a first frame", (1 << 56) + 100)),
            (with(59, 0), range("a packet", 0)),
            (with(58, 9), range("a packet", 9 * 256 + 2)),
            (with(60, 9), BlockError::Hash(100)),
            (with(1, 1), BlockError::Hash(100)),
            (with(0, 1), BlockError::Hash(100)),
            (with(0, 5), range("a kind", 5)),
        ];
        for (bytes, error) in table {
            assert_eq!(Block::parse(&bytes), Err(error));
        }
    }

    #[test]
    fn block_names_its_asset() {
        let id = TrackId([9; 16]);
        let joints =
            [Joint::Ending, Joint::Beginning, Joint::Lap].map(|joint| Asset::Joint(id, joint));
        for asset in [Asset::Audio(id), Asset::Artwork(id)]
            .into_iter()
            .chain(joints)
        {
            let bytes = bytes_of(&Block {
                asset,
                ..block(&[&[1]])
            });
            assert_eq!(Block::parse(&bytes).unwrap().0.asset, asset);
        }
    }

    proptest! {
        #[test]
        fn writing_and_parsing_round_trip(
            packets in prop::collection::vec(prop::collection::vec(any::<u8>(), 1..300), 1..=50), after in any::<[u8; 3]>(),
        ) {
            let packets: Vec<&[u8]> = packets.iter().map(Vec::as_slice).collect();
            let block = block(&packets);
            let bytes = [bytes_of(&block), after.to_vec()].concat();
            prop_assert_eq!(Block::parse(&bytes), Ok((block, &after[..])));
        }

        #[test]
        fn garbage_never_panics(bytes in prop::collection::vec(any::<u8>(), 0..300)) {
            let _ = Block::parse(&bytes);
        }
    }
}
