//! A node's store of encoded frames, both its own and copied ones, within one memory budget.
//!
//! The frame store never evicts anything by itself: `features::station::member::memory` decides which track is needed least. A copy that
//! does not fit is refused, and the caller is informed.

mod joints;
mod silence;
mod whole;

use std::ops::Range;

use super::artwork::ArtworkStore;
use super::copied_track::CopiedTrack;
use super::picture::Picture;
use super::shelf::{Held, Shelf};
use super::track::{Digest, PushError, Track};
use joints::Joints;
use lanradio_wire::TrackId;
use lanradio_wire::apart::Apart;
use lanradio_wire::artwork::ArtworkRef;
use lanradio_wire::asset::{Asset, Joint};
use lanradio_wire::block::{BLOCK_FRAMES, Block};
use lanradio_wire::frames::Frames;
use lanradio_wire::frames::Replica;
pub use whole::WholeTrack;

/// The maximum number of copied tracks, which is the maximum length of a playlist.
const MAX_COPIES: usize = lanradio_wire::frames::MAX_TRACKS;
/// The size of a track's future frames is estimated from this many: a minute.
const SAMPLED_FRAMES: u64 = 3_000;
/// The estimate for a track without any: 128 kbit/s.
const USUAL_FRAME_BYTES: u64 = 320;

/// All tracks of a node.
#[derive(Debug)]
pub struct FrameStore {
    /// Tracks that this node encoded.
    own: Shelf<Track>,
    copies: Shelf<CopiedTrack>,
    joints: Shelf<Joints>,
    artwork: ArtworkStore,
    budget_bytes: u64,
}

/// The result of storing a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kept {
    /// The frame was stored.
    New,
    /// The frame was already stored.
    Known,
    /// There is no room for the frame.
    Full,
    /// The frame is invalid.
    Refused(PushError),
}

impl Kept {
    fn of(inserted: Result<bool, PushError>) -> Kept {
        match inserted {
            Ok(true) => Kept::New,
            Ok(false) => Kept::Known,
            Err(error) => Kept::Refused(error),
        }
    }
}

impl FrameStore {
    /// Creates an empty frame store that may hold `budget_bytes`.
    pub fn new(budget_bytes: u64) -> FrameStore {
        FrameStore {
            own: Shelf::new(),
            copies: Shelf::new(),
            joints: Shelf::new(),
            artwork: ArtworkStore::new(budget_bytes),
            budget_bytes,
        }
    }

    /// Begins a track that is encoded here.
    pub fn begin(&mut self, id: TrackId) {
        self.begin_at(id, 0);
    }

    /// Begins a track that is encoded here from its frame `first`, which must begin a block.
    pub fn begin_at(&mut self, id: TrackId, first: u64) {
        self.own.insert(id, Track::starting_at(id, first));
    }

    /// The frame at which this node began to encode a track; 0 for a copy.
    pub fn first_frame(&self, track: TrackId) -> u64 {
        self.own.get(track).map_or(0, Track::first_frame)
    }

    /// Stores the artwork of a track that is encoded here. Returns `None` if there is no room.
    pub fn keep_picture(&mut self, picture: &Picture) -> Option<ArtworkRef> {
        if self.is_full() {
            None
        } else {
            self.artwork.keep_picture(picture)
        }
    }

    /// The picture, if it is complete.
    pub fn picture(&self, artwork: ArtworkRef) -> Option<Picture> {
        self.artwork.whole(artwork)
    }

    /// Drops the pictures that nobody needs any more.
    pub fn retain_pictures(&mut self, is_needed: impl Fn(TrackId) -> bool) {
        self.artwork.retain(is_needed);
    }

    /// Appends a frame to a track that is encoded here, and returns the track's new length.
    pub fn push_to(&mut self, id: TrackId, packet: &[u8]) -> Option<u64> {
        self.own
            .edit(id, |track| track.push(packet).ok().map(|_| track.len()))?
    }

    /// Ends a track that is encoded here, and returns its length and hash.
    pub fn finish_track(&mut self, id: TrackId) -> Option<(u64, Digest)> {
        self.own.edit(id, |track| {
            let digest = track.finish();
            (track.len(), digest)
        })
    }

    /// Stores the alternative ending and beginning that let each of two gapless tracks play without the other.
    pub fn keep_apart(&mut self, [first, second]: [TrackId; 2], apart: &Apart) {
        self.keep_joint(first, Joint::Ending, &apart.ending);
        self.keep_joint(second, Joint::Beginning, &apart.beginning);
    }

    /// Stores the frames that join the last track of a loop to the first.
    pub fn keep_lap(&mut self, last: TrackId, lap: &Apart) {
        self.keep_joint(last, Joint::Ending, &lap.ending);
        self.keep_joint(last, Joint::Lap, &lap.beginning);
    }

    /// Stores a joint that was encoded here or read from disk. This may exceed the budget.
    pub fn keep_joint(
        &mut self,
        track: TrackId,
        joint: Joint,
        packets: impl IntoIterator<Item: AsRef<[u8]>>,
    ) {
        for (k, packet) in (0..).zip(packets) {
            self.keep_joint_packet(track, joint, k, packet.as_ref());
        }
    }

    /// Keeps packet `k` of an asset that comes from another node.
    pub fn keep(&mut self, asset: Asset, k: u64, packet: &[u8]) -> Kept {
        match asset {
            Asset::Audio(track) => self.keep_frame(track, k, packet),
            Asset::Joint(track, joint) => {
                let has_place = self.joints.len() < MAX_COPIES || self.joints.contains(track);
                if has_place && !self.is_full() {
                    self.keep_joint_packet(track, joint, k, packet)
                } else {
                    Kept::Full
                }
            }
            Asset::Artwork(picture) => {
                if !self.is_full() && self.artwork.keep(picture, k, packet) {
                    Kept::New
                } else {
                    Kept::Known
                }
            }
        }
    }

    fn keep_joint_packet(&mut self, track: TrackId, joint: Joint, k: u64, packet: &[u8]) -> Kept {
        let insert = |joints: &mut Joints| joints.get_mut(joint).insert(k, packet);
        Kept::of(self.joints.edit_or(track, || Joints::new(track), insert))
    }

    fn keep_frame(&mut self, track: TrackId, k: u64, packet: &[u8]) -> Kept {
        if self.own.contains(track) {
            return Kept::Known;
        }
        if self.is_full() {
            return Kept::Full;
        }
        if self.copies.len() >= MAX_COPIES && !self.copies.contains(track) {
            return Kept::Full;
        }
        let new = || CopiedTrack::new(track);
        Kept::of(
            self.copies
                .edit_or(track, new, |copy| copy.insert(k, packet)),
        )
    }

    /// Checks a copy against its owner's hash, and drops it on a mismatch. Returns true if it matches or does not have all `frames` yet.
    pub fn verify(&mut self, track: TrackId, frames: Range<u64>, digest: [u8; 32]) -> bool {
        let held = self.copies.get(track).and_then(|copy| copy.digest(frames));
        let is_valid = held.is_none_or(|held| held.0 == digest);
        if !is_valid {
            self.copies.remove(track);
        }
        is_valid
    }

    /// Serialises consecutive frames from `first` on as blocks, and returns them with the number of the next frame. It stops at a gap or
    /// after about `max_bytes`, but always includes the first frame.
    pub fn blocks(&self, asset: Asset, first: u64, max_bytes: usize) -> (Vec<u8>, u64) {
        let mut out = Vec::new();
        let end = first + asset.held_from(first, self);
        let mut at = first;
        while at < end && (at == first || out.len() < max_bytes) {
            let until = end.min((at / BLOCK_FRAMES + 1) * BLOCK_FRAMES);
            let mut block = Block {
                asset,
                first: at,
                packets: Vec::new(),
            };
            let mut bytes = out.len();
            while at < until && (at == first || bytes < max_bytes) {
                let packet = asset.packet(at, self);
                bytes += packet.map_or(0, <[u8]>::len);
                block.packets.extend(packet);
                at += 1;
            }
            block.write(&mut out);
        }
        (out, at)
    }

    /// True if the memory budget is used up.
    pub fn is_full(&self) -> bool {
        self.bytes_held() >= self.budget_bytes
    }

    /// Drops tracks in the given order until at most `kept_bytes` are held, and returns the dropped tracks.
    pub fn drop_tracks(
        &mut self,
        tracks: impl IntoIterator<Item = TrackId>,
        kept_bytes: u64,
    ) -> Vec<TrackId> {
        let mut dropped = Vec::new();
        for track in tracks {
            if self.bytes_held() <= kept_bytes {
                break;
            }
            if self.own.remove(track) | self.copies.remove(track) {
                self.joints.remove(track);
                dropped.push(track);
            }
        }
        dropped
    }

    /// Drops the copies that nobody needs any more.
    pub fn retain(&mut self, is_needed: impl Fn(TrackId) -> bool) {
        self.copies.retain(&is_needed);
        let own = &self.own;
        self.joints
            .retain(|track| is_needed(track) || own.contains(track));
    }

    /// Drops the frames of a track before frame `k`.
    pub fn forget_before(&mut self, track: TrackId, k: u64) {
        self.own.edit(track, |own| own.drop_before(k));
        self.copies.edit(track, |copy| copy.drop_before(k));
    }

    /// True if the track is stored, in whole or in part, or is being encoded.
    pub fn has(&self, track: TrackId) -> bool {
        self.own.contains(track) || self.copies.contains(track)
    }

    /// How many frames of a track are held.
    pub fn held(&self, track: TrackId) -> u64 {
        match self.own.get(track) {
            Some(own) => own.len() - own.first_held(),
            None => self.copies.get(track).map_or(0, CopiedTrack::held),
        }
    }

    /// Bytes of packets of a track in memory.
    pub fn bytes(&self, track: TrackId) -> u64 {
        let bytes = match self.own.get(track) {
            Some(own) => own.bytes_held(),
            None => self.copies.get(track).map_or(0, CopiedTrack::bytes_held),
        };
        bytes as u64
    }

    /// The memory budget, in bytes.
    pub fn budget_bytes(&self) -> u64 {
        self.budget_bytes
    }

    /// Bytes of packets in memory.
    pub fn bytes_held(&self) -> u64 {
        self.own.bytes_held()
            + self.copies.bytes_held()
            + self.joints.bytes_held()
            + self.artwork.bytes_held()
    }
}

impl Held for Track {
    fn bytes_held(&self) -> usize {
        Track::bytes_held(self)
    }
}

impl Held for CopiedTrack {
    fn bytes_held(&self) -> usize {
        CopiedTrack::bytes_held(self)
    }
}

impl Replica for FrameStore {
    fn store(&mut self, asset: Asset, k: u64, packet: &[u8]) {
        // A frame that does not fit is copied later or not at all. Playback does not depend on it.
        let _ = self.keep(asset, k, packet);
    }
}

impl Frames for FrameStore {
    fn packet(&self, track: TrackId, k: u64) -> Option<&[u8]> {
        match self.own.get(track) {
            Some(own) => own.get(k),
            None => self.copies.get(track)?.get(k),
        }
    }

    fn held_from(&self, track: TrackId, k: u64) -> u64 {
        match self.own.get(track) {
            Some(own) if k >= own.first_held() => own.len().saturating_sub(k),
            Some(_) => 0,
            None => self.copies.get(track).map_or(0, |copy| copy.held_from(k)),
        }
    }

    fn end(&self, track: TrackId) -> u64 {
        match self.own.get(track) {
            Some(own) => own.len(),
            None => self.copies.get(track).map_or(0, CopiedTrack::end),
        }
    }

    fn joint_packet(&self, track: TrackId, joint: Joint, k: u64) -> Option<&[u8]> {
        self.joints.get(track)?.get(joint).get(k)
    }

    fn joint_held_from(&self, track: TrackId, joint: Joint, k: u64) -> u64 {
        let joints = self.joints.get(track);
        joints.map_or(0, |joints| joints.get(joint).held_from(k))
    }

    fn artwork_packet(&self, picture: TrackId, k: u64) -> Option<&[u8]> {
        self.artwork.get(picture, k)
    }

    fn artwork_held_from(&self, picture: TrackId, k: u64) -> u64 {
        self.artwork.held_from(picture, k)
    }

    fn can_hold(&self, track: TrackId, end: u64) -> bool {
        let held_end = self.end(track);
        let recent = (held_end.saturating_sub(SAMPLED_FRAMES)..held_end)
            .filter_map(|k| self.packet(track, k));
        let sizes = Vec::from_iter(recent.map(|packet| packet.len() as u64));
        let frame_bytes = sizes.iter().sum::<u64>().checked_div(sizes.len() as u64);
        let more = end
            .saturating_sub(held_end)
            .saturating_mul(frame_bytes.unwrap_or(USUAL_FRAME_BYTES));
        // Other tracks are evicted to make room, down to nine tenths of the budget.
        self.bytes(track).saturating_add(more) <= self.budget_bytes / 10 * 9
    }

    fn audible(&self, track: TrackId, frames: Range<u64>) -> Option<Range<u64>> {
        silence::audible(|k| self.packet(track, k), frames)
    }

    fn has_room_for(&self, artwork: ArtworkRef) -> bool {
        !self.is_full() && self.artwork.has_room_for(artwork)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::track::BLOCK_PACKETS;

    const PACKET: [u8; 300] = [7; 300];
    const ID: [TrackId; 3] = [TrackId([1; 16]), TrackId([2; 16]), TrackId([3; 16])];
    /// The minimum size of ten blocks of packets.
    const BUDGET: u64 = (10 * BLOCK_PACKETS * PACKET.len()) as u64;

    #[test]
    fn only_listed_tracks_are_dropped_and_no_more_than_needed() {
        let mut tracks = FrameStore::new(BUDGET);
        for id in ID {
            tracks.begin(id);
            for _ in 0..200 {
                let _ = tracks.push_to(id, &PACKET);
            }
            tracks.finish_track(id);
        }
        let copy = TrackId([9; 16]);
        assert!(tracks.is_full() && tracks.keep(Asset::Audio(copy), 0, &PACKET) == Kept::Full);
        assert_eq!(
            tracks.drop_tracks([ID[1], copy, ID[0], ID[2]], BUDGET),
            [ID[1]]
        );
        assert!(!tracks.is_full() && tracks.keep(Asset::Audio(copy), 0, &PACKET) == Kept::New);
        assert_eq!(ID.map(|id| tracks.held(id)), [200, 0, 200]);
        assert_eq!(tracks.drop_tracks([copy, ID[0]], 0), [copy, ID[0]]);
        assert_eq!((tracks.held(copy), tracks.end(ID[2])), (0, 200));
    }

    #[test]
    fn assets_with_one_id_are_kept_and_served_apart() {
        let mut store = FrameStore::new(BUDGET);
        let joints =
            [Joint::Ending, Joint::Beginning, Joint::Lap].map(|joint| Asset::Joint(ID[0], joint));
        let assets = [&[Asset::Audio(ID[0]), Asset::Artwork(ID[0])][..], &joints].concat();
        for (byte, asset) in (1..).zip(&assets) {
            assert_eq!(store.keep(*asset, 0, &[byte]), Kept::New);
        }
        for (byte, asset) in (1..).zip(&assets) {
            let (bytes, next) = store.blocks(*asset, 0, 1_000);
            let (block, _) = Block::parse(&bytes).unwrap();
            assert_eq!((block.asset, next), (*asset, 1));
            assert_eq!(block.packets, [[byte]]);
        }
        store.drop_tracks([ID[0]], 0);
        assert_eq!(joints.map(|joint| joint.held_from(0, &store)), [0; 3]);
    }

    #[test]
    fn a_pipe_that_never_ends_stays_within_its_budget() {
        let mut tracks = FrameStore::new(BUDGET);
        tracks.begin(ID[0]);
        for k in 0..20_000u64 {
            let played = k.saturating_sub(100);
            tracks.forget_before(ID[0], played);
            assert!(!tracks.is_full(), "frame {k}");
            tracks.push_to(ID[0], &PACKET).unwrap();
            assert!(tracks.packet(ID[0], played).is_some());
        }
    }
}
