//! Queue entries, and the three ids that belong to each.
//!
//! | id | names | lasts |
//! |---|---|---|
//! | [`SourceId`] | a file on one computer | across restarts of its sender |
//! | [`EntryId`] | a place in the queue | until the entry is removed |
//! | an encoding id (`TrackId`) | one set of packets | until the packets are discarded |

use minicbor::{Decode, Decoder, Encode, Encoder, decode, encode};
use std::fmt;
use std::num::NonZeroU16;
use std::ops::Deref;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::intent::Intent;
use super::mastering::{AlbumPlace, Gains};
use crate::station::random::Random;
use lanradio_wire::apart::BEGINNING_FRAMES;
use lanradio_wire::artwork::ArtworkRef;
use lanradio_wire::asset::{Asset, Joint};
use lanradio_wire::block::BLOCK_FRAMES;
use lanradio_wire::control::MAX_TEXT_BYTES;
use lanradio_wire::frames::Frames;
use lanradio_wire::{NodeId, TrackId, clip};

/// The longest song, in frames: more than two years.
pub const MAX_FRAMES: u64 = 1 << 32;

/// Names a place in the queue. It is the API's `id`.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Encode, Decode,
)]
#[cbor(transparent)]
pub struct EntryId(#[cbor(with = "minicbor::bytes")] pub [u8; 16]);

impl EntryId {
    /// The ids of a request's songs, which every node derives from the same seed.
    pub fn sequence(seed: u64) -> impl Iterator<Item = EntryId> {
        let mut random = Random::new(seed);
        std::iter::repeat_with(move || {
            EntryId((u128::from(random.bits()) << 64 | u128::from(random.bits())).to_be_bytes())
        })
    }

    /// The id under which an undo adds the song again. Its second half stays the same.
    pub fn restored(self) -> EntryId {
        EntryId((u128::from_be_bytes(self.0).wrapping_add(1 << 64)).to_be_bytes())
    }

    /// The id that the song had before, if an undo has added it.
    pub fn before_restore(self) -> EntryId {
        EntryId((u128::from_be_bytes(self.0).wrapping_sub(1 << 64)).to_be_bytes())
    }
}

impl fmt::Display for EntryId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        TrackId::from(*self).fmt(f)
    }
}

/// Commands have only one type of id.
impl From<EntryId> for TrackId {
    fn from(id: EntryId) -> TrackId {
        TrackId(id.0)
    }
}

/// Names a file. The low 40 bits are a hash of its computer and path, and the others a hash of its size and modification time.
///
/// The encoder settings are mixed into the second hash, because residents reuse stored packets for as long as the id is the same.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Encode, Decode,
)]
#[cbor(transparent)]
pub struct SourceId(pub u64);

impl SourceId {
    const LOCATION_BITS: u32 = 40;
    /// The bits that the encoder settings can change.
    const SETTINGS_MASK: u64 = 0x3ff << SourceId::LOCATION_BITS;

    /// Combines the two hashes.
    pub fn new(location: u64, state: u64) -> SourceId {
        SourceId(state << SourceId::LOCATION_BITS | SourceId(location).location())
    }

    /// The id of the same file with other encoder settings, for any `difference` below 2^10.
    pub fn changed_by(self, difference: u64) -> SourceId {
        SourceId(self.0 ^ difference << SourceId::LOCATION_BITS)
    }

    /// Whether both ids name the same version of a file, whatever the encoder settings.
    pub(crate) fn is_same_file(self, other: SourceId) -> bool {
        (self.0 ^ other.0) & !SourceId::SETTINGS_MASK == 0
    }

    /// The part that stays the same when the file is changed.
    pub fn location(self) -> u64 {
        self.0 & ((1 << SourceId::LOCATION_BITS) - 1)
    }
}

/// Names the songs of one `send` or `add` command. A restarted sender continues the list of its previous run.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Encode, Decode,
)]
#[cbor(transparent)]
pub struct ListId(pub u64);

/// How often a song's sender wants it to play.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Encode, Decode,
)]
#[cbor(index_only)]
pub enum Turn {
    /// Once, even if the queue is a loop.
    #[n(0)]
    Once,
    /// On every lap. Adding such a song turns the queue into a loop.
    #[n(1)]
    Looped,
    /// Whenever the queue has nothing to play.
    #[n(2)]
    Fallback,
}

/// What users see of a song.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
pub struct Label {
    /// The title, or the file's name.
    #[n(0)]
    pub title: Box<str>,
    /// The artist, which may be empty.
    #[n(1)]
    pub artist: Box<str>,
    /// The album, which may be empty.
    #[n(2)]
    pub album: Box<str>,
    /// The artwork.
    #[n(3)]
    pub artwork: Option<ArtworkRef>,
    /// The length according to the file, in frames; 0 if it is unknown.
    #[n(4)]
    pub expected_frames: u64,
    /// Its place on the album or cue sheet, if it has one.
    #[n(5)]
    pub album_place: Option<AlbumPlace>,
}

impl Label {
    /// A label with only a title and an artist.
    pub fn new(title: &str, artist: &str) -> Label {
        Label {
            title: title.into(),
            artist: artist.into(),
            ..Label::default()
        }
    }

    /// This label, cut to the protocol's limits.
    pub fn clipped(&self) -> Label {
        let text = |text: &str| clip(text, MAX_TEXT_BYTES).into();
        Label {
            title: text(&self.title),
            artist: text(&self.artist),
            album: text(&self.album),
            artwork: self.artwork.filter(ArtworkRef::is_possible),
            expected_frames: self.expected_frames.min(MAX_FRAMES),
            album_place: self.album_place,
        }
    }

    fn is_valid(&self) -> bool {
        let texts = [&self.title, &self.artist, &self.album];
        texts.iter().all(|text| text.len() <= MAX_TEXT_BYTES)
            && self.artwork.as_ref().is_none_or(ArtworkRef::is_possible)
            && self.expected_frames <= MAX_FRAMES
    }
}

/// The length and hash of a finished encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
pub struct Finished {
    /// The number of frames.
    #[n(0)]
    pub frames: u64,
    /// BLAKE3 over all of them.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub hash: [u8; 32],
}

/// What an encoder has produced so far.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
pub struct Packets {
    /// The node that encoded them, or that lends them from its disk.
    #[n(0)]
    pub encoder: NodeId,
    /// The length and hash; `None` while more frames may come.
    #[n(1)]
    pub finished: Option<Finished>,
    /// The encoding that this one continues without a gap. If set, there is a [`Joint::Beginning`].
    #[n(2)]
    pub follows: Option<TrackId>,
    /// There is a [`Joint::Ending`].
    #[n(3)]
    pub has_ending: bool,
    /// The encoding that a [`Joint::Lap`] leads into, and the joint's length.
    #[n(4)]
    pub lap: Option<(TrackId, NonZeroU16)>,
    /// The packets are a recording of a radio, so another encoding of the entry would contain different sound.
    #[n(5)]
    pub is_radio: bool,
    /// The first frame, which begins a block. It is 0 unless the encoding is *partial*: it leaves out the part that a seek has skipped. A
    /// song file stores it after the other fields.
    #[n(6)]
    #[serde(skip)]
    pub first: u64,
    /// Known once the file is read, unless it is not levelled as a song. A song file stores it after `first`.
    #[n(7)]
    #[serde(skip)]
    pub gains: Option<Gains>,
}

impl Packets {
    /// The encoder of packets that an undo has brought back. The real one has forgotten them, so they are copied like those of a node that
    /// has left.
    pub const NO_ENCODER: NodeId = NodeId(0);

    /// An encoding that has just begun.
    pub fn begun_by(encoder: NodeId) -> Packets {
        Packets {
            encoder,
            finished: None,
            follows: None,
            has_ending: false,
            lap: None,
            is_radio: false,
            first: 0,
            gains: None,
        }
    }
}

/// The part of an entry that the leader cannot copy from any node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[cbor(flat)]
pub enum Loss {
    /// The frames from this one on.
    #[n(0)]
    From(#[n(0)] u64),
    /// Only the joints.
    #[n(1)]
    Joints,
}

/// A song in the queue.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Entry {
    /// Its place in the queue.
    #[n(0)]
    pub id: EntryId,
    /// The node that has the file, and encodes it when its turn is near.
    #[n(1)]
    pub owner: NodeId,
    /// The list that it belongs to; `None` for a song that was added on its own, such as an upload.
    #[n(2)]
    pub list: Option<ListId>,
    /// Its file; `None` if a restarted sender should not recognise the song.
    #[n(3)]
    pub source: Option<SourceId>,
    /// How often it plays.
    #[n(4)]
    pub turn: Turn,
    /// What users see.
    #[n(5)]
    pub label: Label,
    /// The id of its packets. The first encoding has the same bytes as `id`.
    #[n(6)]
    pub encoding: TrackId,
    /// The state of its encoding; `None` while nothing is encoded.
    #[n(7)]
    pub packets: Option<Box<Packets>>,
    /// The owner cannot open the file at the moment.
    #[n(8)]
    pub is_missing: bool,
    /// The part of the current encoding that no node can supply.
    #[n(9)]
    pub loss: Option<Loss>,
    /// The number of the operation that added it.
    #[n(10)]
    pub added: u64,
    /// What it was added for.
    #[n(11)]
    pub intent: Intent,
}

impl Entry {
    /// A song that is not encoded yet.
    pub fn new(id: EntryId, owner: NodeId, turn: Turn, label: &Label) -> Entry {
        Entry {
            id,
            owner,
            list: None,
            source: None,
            turn,
            label: label.clipped(),
            encoding: id.into(),
            packets: None,
            is_missing: false,
            loss: None,
            added: 0,
            intent: Intent::default(),
        }
    }

    /// The first frame of its packets. It is 0 unless they are a partial encoding, which leaves out the part that a seek has skipped.
    pub fn first_frame(&self) -> u64 {
        self.packets.as_ref().map_or(0, |packets| packets.first)
    }

    /// How its packets were levelled, if that is known.
    pub fn gains(&self) -> Option<Gains> {
        self.packets.as_ref()?.gains
    }

    /// The number of the first packet of one of its assets.
    pub fn first_packet(&self, asset: Asset) -> u64 {
        if asset == Asset::Audio(self.encoding) {
            self.first_frame()
        } else {
            0
        }
    }

    /// Whether it is a file of known length. Unlike a pipe or a radio, that can be encoded from any frame.
    pub fn is_seekable(&self) -> bool {
        self.label.expected_frames > 0
    }

    /// The length and hash of the encoding, once it is finished.
    pub fn finished(&self) -> Option<Finished> {
        self.packets.as_ref()?.finished
    }

    /// The number of frames that can be played, once that is known.
    pub fn frames(&self) -> Option<u64> {
        match self.loss {
            Some(Loss::From(end)) => Some(end),
            _ => self.finished().map(|finished| finished.frames),
        }
    }

    /// The length to show: [`Entry::frames`] once that is known, and until then the length from the file's metadata.
    pub fn expected_frames(&self) -> Option<u64> {
        let expected = Some(self.label.expected_frames).filter(|frames| *frames > 0);
        self.frames().filter(|frames| *frames > 0).or(expected)
    }

    /// Whether it was made from an earlier state of the file that now has this `source`, and lasts this many `frames`.
    pub fn is_outdated_by(&self, source: SourceId, frames: u64) -> bool {
        self.source.is_some_and(|own| {
            // If only the bits of the encoder settings differ, the length tells whether that is the file's doing.
            let has_changed = !own.is_same_file(source) || self.label.expected_frames != frames;
            own.location() == source.location() && own != source && has_changed
        })
    }

    /// Whether it is a *pick*: a song that any node can look up by its source, and that belongs to no sender's list.
    pub fn is_pick(&self) -> bool {
        self.source.is_some() && self.list.is_none()
    }

    /// Whether it is a pick that repeats, like the picks that replace a queue.
    pub fn is_looped_pick(&self) -> bool {
        self.is_pick() && self.turn == Turn::Looped
    }

    /// Whether it is encoded to its end, and none of its frames is lost.
    pub fn is_whole(&self) -> bool {
        self.finished().is_some() && !matches!(self.loss, Some(Loss::From(_)))
    }

    /// Whether `frames` has all of its finished encoding, with the joints.
    pub fn is_held_by(&self, frames: &dyn Frames) -> bool {
        let is_held = |(asset, length): (Asset, Option<u64>)| {
            length.is_some_and(|length| asset.held_from(0, frames) >= length)
        };
        self.is_whole() && self.assets().all(is_held)
    }

    /// Whether `node` has produced the current packets.
    pub fn is_encoded_by(&self, node: NodeId) -> bool {
        self.packets
            .as_ref()
            .is_some_and(|packets| packets.encoder == node)
    }

    /// The node from which its packets come, or will come once they are encoded.
    pub fn supplier(&self) -> NodeId {
        self.packets
            .as_ref()
            .map_or(self.owner, |packets| packets.encoder)
    }

    /// Whether an [`Op::Update`](super::Op::Update) with `other` would change nothing.
    pub fn agrees_with(&self, other: &Entry) -> bool {
        (self.owner, self.source, self.encoding, self.is_missing)
            == (other.owner, other.source, other.encoding, other.is_missing)
            && (&self.label, &self.packets) == (&other.label, &other.packets)
    }

    /// Whether its packets record a radio that is still sending.
    pub fn is_radio(&self) -> bool {
        self.packets
            .as_ref()
            .is_some_and(|packets| packets.is_radio && packets.finished.is_none())
    }

    /// The assets that make up a full copy, each with its length if that is known.
    pub fn assets(&self) -> impl Iterator<Item = (Asset, Option<u64>)> + use<> {
        let packets = self.packets.as_ref().filter(|_| self.loss.is_none());
        let joints = packets.map_or([None; 3], |packets| {
            let lap = packets.lap.map(|(_, frames)| u64::from(frames.get()));
            [
                packets
                    .follows
                    .map(|_| (Joint::Beginning, BEGINNING_FRAMES)),
                // An ending is copied in one response, so its first frame stands for all of it.
                packets.has_ending.then_some((Joint::Ending, 1)),
                lap.map(|frames| (Joint::Lap, frames)),
            ]
        });
        let id = self.encoding;
        let joints = joints.into_iter().flatten();
        let joints = joints.map(move |(joint, frames)| (Asset::Joint(id, joint), Some(frames)));
        [(Asset::Audio(id), self.frames())]
            .into_iter()
            .chain(joints)
    }

    /// Whether an entry that came from the network is within the protocol's limits.
    pub fn is_valid(&self) -> bool {
        let frames = self.finished().map(|finished| finished.frames);
        let first = self.first_frame();
        let begins_block = first < MAX_FRAMES && first.is_multiple_of(BLOCK_FRAMES);
        self.label.is_valid() && begins_block && frames.max(self.frames()) <= Some(MAX_FRAMES)
    }
}

/// An entry that the queue, its log and its snapshots share. Cloning it copies only a pointer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SharedEntry(Arc<Entry>);

impl SharedEntry {
    pub(super) fn make_mut(&mut self) -> &mut Entry {
        Arc::make_mut(&mut self.0)
    }
}

impl From<Entry> for SharedEntry {
    fn from(entry: Entry) -> SharedEntry {
        SharedEntry(Arc::new(entry))
    }
}

impl Deref for SharedEntry {
    type Target = Entry;

    fn deref(&self) -> &Entry {
        &self.0
    }
}

impl<C> Encode<C> for SharedEntry {
    fn encode<W: encode::Write>(
        &self,
        encoder: &mut Encoder<W>,
        context: &mut C,
    ) -> Result<(), encode::Error<W::Error>> {
        Entry::encode(self, encoder, context)
    }
}

impl<'b, C> Decode<'b, C> for SharedEntry {
    fn decode(decoder: &mut Decoder<'b>, context: &mut C) -> Result<SharedEntry, decode::Error> {
        let entry = Entry::decode(decoder, context)?;
        if entry.is_valid() {
            Ok(entry.into())
        } else {
            Err(decode::Error::message("entry out of range"))
        }
    }
}
