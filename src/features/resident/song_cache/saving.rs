//! Copying of a song out of the frame store, in steps, so that a long one does not hold up the node.

use crate::features::resident::song_files::{SongKey, SongName};
use lanradio_core::resume::stored_song::{JOINTS, StoredSong};
use lanradio_core::station::queue::{Entry, Queue, SharedEntry, SourceId};
use lanradio_core::station::{Frames, Node};
use lanradio_media::frame_store::FrameStore;
use lanradio_wire::asset::Asset;

/// The packets that one step copies: 40 s.
const COPY_STEP: u64 = 2_000;
/// A song's ending joint is encoded before the next song has this many frames.
const ENDING_WITHIN: u64 = 100;
/// What a file needs besides its audio and artwork.
const OTHER_BYTES: u64 = 4_096;

/// A song that is being copied.
#[derive(Debug)]
pub(super) struct Saving {
    pub(super) entry: SharedEntry,
    pub(super) name: SongName,
    pub(super) song: Box<StoredSong>,
    /// The files that make room for it.
    pub(super) victims: Vec<SongName>,
    next: u64,
}

impl Saving {
    /// Starts a copy, beginning with the joints and the artwork.
    pub(super) fn begin(
        entry: SharedEntry,
        name: SongName,
        victims: Vec<SongName>,
        store: &FrameStore,
    ) -> Option<Saving> {
        let mut song = Box::new(with_joints(&entry, store)?);
        if let Some(picture) = entry
            .label
            .artwork
            .and_then(|artwork| store.picture(artwork))
        {
            song.artwork = picture.as_ref().into();
        }
        Some(Saving {
            next: entry.first_frame(),
            entry,
            name,
            song,
            victims,
        })
    }

    /// Copies the next packets, and returns whether those were the last. None if the song has left the frame store.
    pub(super) fn advance(&mut self, store: &FrameStore) -> Option<bool> {
        let frames = self.entry.finished()?.frames;
        let end = frames.min(self.next + COPY_STEP);
        for k in std::mem::replace(&mut self.next, end)..end {
            self.song.audio.push(store.packet(self.entry.encoding, k)?);
        }
        Some(end == frames)
    }
}

/// The songs that have a known source file and are completely in memory.
pub(crate) fn whole_songs<'a>(
    node: &'a Node,
    store: &'a FrameStore,
) -> impl Iterator<Item = (SourceId, &'a SharedEntry)> {
    let entries = node.plan().queue().encoded();
    let whole = entries.filter(|entry| !entry.is_radio() && entry.is_held_by(store));
    whole.filter_map(|entry| Some((entry.source?, entry)))
}

/// Copies a song that is completely in memory in a single step, without its artwork.
pub(crate) fn copy_of(entry: &Entry, store: &FrameStore) -> Option<StoredSong> {
    let mut song = with_joints(entry, store)?;
    for k in 0..entry.finished()?.frames {
        song.audio.push(store.packet(entry.encoding, k)?);
    }
    Some(song)
}

fn with_joints(entry: &Entry, store: &FrameStore) -> Option<StoredSong> {
    let mut song = StoredSong::of(entry)?;
    for (joint, list) in JOINTS.into_iter().zip(&mut song.joints) {
        let packets = (0..).map_while(|k| Asset::Joint(entry.encoding, joint).packet(k, store));
        for packet in packets {
            list.push(packet);
        }
    }
    Some(song)
}

/// Whether the frame store holds all of a finished encoding, with its joints. It may be a partial one.
fn is_held(entry: &Entry, store: &FrameStore) -> bool {
    let has_all = |(asset, length): (Asset, Option<u64>)| {
        let first = entry.first_packet(asset);
        length.is_some_and(|length| first + asset.held_from(first, store) >= length)
    };
    entry.is_whole() && entry.assets().all(has_all)
}

/// The name and approximate size of a song's file, if the song can be saved now. Radio recordings are not saved, because they are never
/// played again.
pub(super) fn file_of(entry: &Entry, queue: &Queue, store: &FrameStore) -> Option<(SongName, u64)> {
    let packets = entry
        .packets
        .as_ref()
        .filter(|packets| !packets.is_radio && entry.loss.is_none())?;
    let has_just_begun = |next: &SharedEntry| {
        next.is_encoded_by(packets.encoder)
            && next.finished().is_none()
            && !next.is_radio()
            && store.end(next.encoding) < ENDING_WITHIN
    };
    if !is_held(entry, store)
        || !packets.has_ending && queue.after(entry.id).is_some_and(has_just_begun)
    {
        return None;
    }
    let picture = entry
        .label
        .artwork
        .and_then(|artwork| store.picture(artwork));
    let name = SongName {
        key: SongKey::of(entry),
        hash: SongName::hash_of(packets.finished?),
        extras: entry.assets().count() as u8 - 1 + u8::from(picture.is_some()),
        levelling: None,
        first_frame: packets.first,
    };
    let picture_bytes = picture.map_or(0, |picture| picture.as_ref().len() as u64);
    Some((
        name,
        store.bytes(entry.encoding) + picture_bytes + OTHER_BYTES,
    ))
}
