//! A sound's packets, and the file in which nodes exchange and store them.
//!
//! The file holds 16 bytes that identify the upload, and then each Opus packet after its length in two bytes, little-endian. Its hash is
//! the sound's id, so a copy can come from any node or disk, and is verified in the same way.

use std::sync::Arc;

use crate::table::{Sound, SoundId};
use lanradio_wire::media::MAX_PAYLOAD_BYTES;

/// The maximum size of a sound's file. A minute takes about two thirds of it.
pub const MAX_SOUND_BYTES: u32 = 3 << 19;
/// The maximum length: a minute, plus a codec's padding.
const MAX_FRAMES: usize = 3_100;

/// The hash of the file that a sound was encoded from. Two computers may encode one file differently.
pub type Origin = [u8; 16];

/// The contents of a sound. Clones share the packets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recording {
    id: SoundId,
    origin: Origin,
    packets: Arc<Vec<Vec<u8>>>,
    bytes: u32,
}

impl Recording {
    /// A sound with one packet for each frame; `None` if it is empty or too large.
    pub fn new(origin: Origin, packets: &[Vec<u8>]) -> Option<Recording> {
        let fits = packets
            .iter()
            .all(|packet| packet.len() <= MAX_PAYLOAD_BYTES);
        Recording::parse(&file_of(origin, packets)).filter(|_| fits)
    }

    /// Reads a file; `None` if it is malformed. The caller compares the id with the one that it expects.
    pub fn parse(file: &[u8]) -> Option<Recording> {
        let bytes = u32::try_from(file.len()).ok();
        let bytes = bytes.filter(|bytes| *bytes <= MAX_SOUND_BYTES)?;
        let (origin, mut rest) = file.split_first_chunk()?;
        let mut packets = Vec::new();
        while !rest.is_empty() {
            let (length, after) = rest.split_first_chunk()?;
            let (packet, after) = after.split_at_checked(u16::from_le_bytes(*length).into())?;
            if !(1..=MAX_PAYLOAD_BYTES).contains(&packet.len()) || packets.len() == MAX_FRAMES {
                return None;
            }
            packets.push(packet.to_vec());
            rest = after;
        }
        let id = SoundId(*blake3::hash(file).as_bytes().first_chunk()?);
        (!packets.is_empty()).then(|| Recording {
            id,
            origin: *origin,
            packets: Arc::new(packets),
            bytes,
        })
    }

    /// Serialises the sound as a file.
    pub fn to_file(&self) -> Vec<u8> {
        file_of(self.origin, &self.packets)
    }

    /// The hash of its file.
    pub fn id(&self) -> SoundId {
        self.id
    }

    /// Its Opus packets.
    pub fn packets(&self) -> &Arc<Vec<Vec<u8>>> {
        &self.packets
    }

    /// Its entry in the timetable, under this name.
    pub fn listed_as(&self, name: String) -> Sound {
        Sound {
            name,
            id: self.id,
            frames: self.packets.len() as u32,
            bytes: self.bytes,
        }
    }

    pub(super) fn has_same_origin(&self, other: &Recording) -> bool {
        self.origin == other.origin
    }
}

fn file_of(origin: Origin, packets: &[Vec<u8>]) -> Vec<u8> {
    let mut file = origin.to_vec();
    for packet in packets {
        file.extend((packet.len() as u16).to_le_bytes());
        file.extend(packet);
    }
    file
}
