//! The file in which a resident keeps one encoded song, with its joints and artwork.
//!
//! Joints refer to the neighbouring songs by encoding id. The file stores these ids relative to the id of the song's list. Songs that were
//! encoded together therefore stay gapless in a later list, and never share an id with the entries of an earlier one.

use super::sections;
use crate::station::queue::{Entry, Finished, MAX_FRAMES, Packets};
use crate::station::supplier::Recording;
use lanradio_wire::TrackId;
use lanradio_wire::asset::Joint;

/// The joints, in the order of [`StoredSong::joints`].
pub const JOINTS: [Joint; 3] = [Joint::Beginning, Joint::Ending, Joint::Lap];

/// A sequence of packets, each prefixed with its length (u16, big-endian).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PacketList(Vec<u8>);

/// An encoded song.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredSong {
    encoding: TrackId,
    packets: Packets,
    /// Its frames.
    pub audio: PacketList,
    /// The packets of each of the [`JOINTS`].
    pub joints: [PacketList; 3],
    /// The picture; empty if there is none.
    pub artwork: Vec<u8>,
}

impl PacketList {
    /// Appends a packet.
    pub fn push(&mut self, packet: &[u8]) {
        self.0
            .extend_from_slice(&(packet.len() as u16).to_be_bytes());
        self.0.extend_from_slice(packet);
    }

    /// The packets, in order.
    pub fn iter(&self) -> impl Iterator<Item = &[u8]> {
        let mut rest = self.0.as_slice();
        std::iter::from_fn(move || {
            let (length, after) = rest.split_first_chunk::<2>()?;
            let (packet, after) = after.split_at_checked(u16::from_be_bytes(*length).into())?;
            rest = after;
            Some(packet)
        })
    }
}

impl StoredSong {
    /// Describes an entry's encoding, with empty packet lists; `None` unless the encoding is finished.
    pub fn of(entry: &Entry) -> Option<StoredSong> {
        let packets = entry
            .packets
            .as_deref()
            .filter(|packets| packets.finished.is_some())?;
        let (encoding, packets) = rebase(entry.encoding, packets, entry);
        Some(StoredSong {
            encoding,
            packets,
            audio: PacketList::default(),
            joints: Default::default(),
            artwork: Vec::new(),
        })
    }

    /// Its length and hash.
    pub fn finished(&self) -> Option<Finished> {
        self.packets.finished
    }

    /// The number of the first frame in [`StoredSong::audio`]. It is 0 unless a seek has skipped the song's beginning.
    pub fn first_frame(&self) -> u64 {
        self.packets.first
    }

    /// Its description as the encoding of `entry`, without the artwork.
    pub fn recording_for(&self, entry: &Entry) -> Recording {
        let (encoding, packets) = rebase(self.encoding, &self.packets, entry);
        Recording {
            encoding,
            packets,
            artwork: None,
        }
    }

    /// The file's contents.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut file = Vec::new();
        let Packets { first, gains, .. } = self.packets;
        let description = (self.encoding, &self.packets, first, gains);
        sections::push_value(&mut file, &description);
        for list in self.joints.iter().chain([&self.audio]) {
            sections::push(&mut file, &list.0);
        }
        sections::push(&mut file, &self.artwork);
        file
    }

    /// Reads a file. None if any part of it is damaged.
    pub fn parse(mut file: &[u8]) -> Option<StoredSong> {
        let ((encoding, mut packets), rest): ((TrackId, Packets), _) =
            postcard::take_from_bytes(sections::take(&mut file)?).ok()?;
        // The files of earlier releases have no gains, or no first frame either.
        let (first, rest) = postcard::take_from_bytes(rest).unwrap_or_default();
        packets.first = first;
        packets.gains = postcard::from_bytes(rest).unwrap_or(None);
        packets
            .finished
            .filter(|finished| packets.first < finished.frames && finished.frames <= MAX_FRAMES)?;
        let mut section = || sections::take(&mut file).map(<[u8]>::to_vec);
        Some(StoredSong {
            encoding,
            packets,
            joints: [section()?, section()?, section()?].map(PacketList),
            audio: PacketList(section()?),
            artwork: section()?,
        })
    }
}

/// Converts a queue's encoding ids to a file's, or back. The conversion is its own inverse.
fn rebase(encoding: TrackId, packets: &Packets, entry: &Entry) -> (TrackId, Packets) {
    let list = u128::from(entry.list.map_or(0, |list| list.0));
    let rebase = |id: TrackId| TrackId((u128::from_be_bytes(id.0) ^ list).to_be_bytes());
    let packets = Packets {
        follows: packets.follows.map(rebase),
        lap: packets.lap.map(|(first, frames)| (rebase(first), frames)),
        ..packets.clone()
    };
    (rebase(encoding), packets)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::station::queue::{EntryId, Gains, Label, ListId, Turn};
    use lanradio_wire::NodeId;

    /// Song `number` of a list, which continues the one before it.
    fn entry(number: u8, list: u64) -> Entry {
        let packets = Packets {
            finished: Some(Finished {
                frames: 2,
                hash: [number; 32],
            }),
            follows: Some(TrackId([number - 1; 16])),
            ..Packets::begun_by(NodeId(1))
        };
        Entry {
            list: Some(ListId(list)),
            packets: Some(packets.into()),
            ..Entry::new(
                EntryId([number; 16]),
                NodeId(1),
                Turn::Looped,
                &Label::default(),
            )
        }
    }

    #[test]
    fn any_damaged_or_missing_byte_is_noticed() {
        let mut song = StoredSong::of(&entry(1, 5)).unwrap();
        song.audio.push(b"one");
        song.audio.push(b"two");
        song.joints[1].push(b"ending");
        song.artwork = b"picture".into();
        let file = song.to_bytes();
        assert_eq!(song.audio.iter().collect::<Vec<_>>(), [b"one", b"two"]);
        assert_eq!(StoredSong::parse(&file), Some(song));
        for at in 0..file.len() {
            let mut damaged = file.clone();
            damaged[at] ^= 1;
            assert_eq!(
                [StoredSong::parse(&damaged), StoredSong::parse(&file[..at])],
                [None, None]
            );
        }
    }

    #[test]
    fn first_frame_and_gains_are_stored_and_a_file_may_lack_them() {
        let whole = StoredSong::of(&entry(1, 5)).unwrap();
        let mut partial = whole.clone();
        partial.packets.first = 1;
        partial.packets.gains = Some(Gains {
            first_cdb: 1_200,
            last_cdb: -300,
        });
        assert_eq!(StoredSong::parse(&partial.to_bytes()), Some(partial));

        let mut file = Vec::new();
        sections::push_value(&mut file, &(whole.encoding, &whole.packets));
        for _ in 0..5 {
            sections::push(&mut file, &[]);
        }
        assert_eq!(StoredSong::parse(&file), Some(whole));
    }

    #[test]
    fn neighbours_keep_their_ids_in_their_list_and_stay_joined_in_another() {
        let restored = |number, list| {
            StoredSong::of(&entry(number, 5))
                .unwrap()
                .recording_for(&entry(9, list))
        };
        assert_eq!(restored(1, 5).encoding, entry(1, 5).encoding);
        assert_ne!(restored(1, 6).encoding, entry(1, 5).encoding);
        assert_eq!(
            restored(2, 6).packets.follows,
            Some(restored(1, 6).encoding)
        );
    }
}
