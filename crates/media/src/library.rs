//! A node's store of encoded frames, both its own and copied ones, within one memory budget.
//!
//! The library never evicts anything by itself: the node decides which track is needed least (`dispensable` in `station::node`). A copy
//! that does not fit is refused, and the caller is informed.

mod released;
mod whole;

use super::copied_track::CopiedTrack;
use super::covers::Covers;
use super::picture::Picture;
use super::shelf::{Held, Shelf};
use super::track::{Digest, PushError, Track};
use lanradio_wire::TrackId;
use lanradio_wire::apart::{Apart, BEGINNING, ENDING, LAP, pieces_of};
use lanradio_wire::block::{BLOCK_FRAMES, Block};
use lanradio_wire::cover::{COVER, Cover};
use lanradio_wire::frames::Frames;
use lanradio_wire::frames::Replica;
pub use whole::WholeTrack;

/// Tracks that are copied at a time; a list has no more.
const MAX_COPIES: usize = lanradio_wire::frames::MAX_TRACKS;

/// All tracks of a node.
#[derive(Debug)]
pub struct Library {
    /// Encoded here.
    own: Shelf<Track>,
    copies: Shelf<CopiedTrack>,
    /// What tracks of both kinds need to sound right alone, by its own name; there are a few frames for each.
    alone: Shelf<CopiedTrack>,
    covers: Covers,
    budget_bytes: u64,
    /// The tracks of both kinds, in the order in which they came.
    order: Vec<TrackId>,
    /// Frames that were encoded here have made room for others.
    dropped_any: bool,
}

/// What became of a frame that was to be kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kept {
    /// It is held now.
    New,
    /// It was held already.
    Known,
    /// There is no room for it.
    Full,
    /// It is no frame.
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

impl Library {
    /// Nothing yet, and room for `budget_bytes`.
    pub fn new(budget_bytes: u64) -> Library {
        Library {
            own: Shelf::new(),
            copies: Shelf::new(),
            alone: Shelf::new(),
            covers: Covers::new(budget_bytes),
            budget_bytes,
            order: Vec::new(),
            dropped_any: false,
        }
    }

    /// Begins a track that is encoded here.
    pub fn begin(&mut self, id: TrackId) {
        self.own.insert(id, Track::new(id));
        self.order.retain(|other| *other != id);
        self.order.push(id);
    }

    /// Keeps the picture of a track that is encoded here; none if there is no room for it.
    pub fn keep_picture(&mut self, picture: &Picture) -> Option<Cover> {
        match self.is_full() {
            true => None,
            false => self.covers.keep_picture(picture),
        }
    }

    /// A picture, if all of it is here.
    pub fn picture(&self, cover: Cover) -> Option<Picture> {
        self.covers.whole(cover)
    }

    /// Drops the pictures that nobody needs any more.
    pub fn retain_pictures(&mut self, is_needed: impl Fn(TrackId) -> bool) {
        self.covers.retain(is_needed);
    }

    /// Appends a frame to a track that is encoded here; answers how long it is now.
    pub fn push_to(&mut self, id: TrackId, packet: &[u8]) -> Option<u64> {
        (self.own).edit(id, |track| track.push(packet).ok().map(|_| track.len()))?
    }

    /// Ends a track that is encoded here; answers how long it is, and its hash.
    pub fn finish_track(&mut self, id: TrackId) -> Option<(u64, Digest)> {
        self.own.edit(id, |track| {
            let digest = track.finish();
            (track.len(), digest)
        })
    }

    /// Keeps what two tracks that were encoded here need to sound right one without the other.
    pub fn keep_apart(&mut self, [first, second]: [TrackId; 2], apart: &Apart) {
        for (k, packet) in (ENDING..).zip(&apart.ending) {
            self.keep_alone(pieces_of(first), k, packet);
        }
        for (k, packet) in (BEGINNING..).zip(&apart.beginning) {
            self.keep_alone(pieces_of(second), k, packet);
        }
    }

    /// Keeps what leads from the last track of a loop to the first one.
    pub fn keep_lap(&mut self, last: TrackId, lap: &Apart) {
        let ending = (ENDING..).zip(&lap.ending);
        for (k, packet) in ending.chain((LAP..).zip(&lap.beginning)) {
            self.keep_alone(pieces_of(last), k, packet);
        }
    }

    fn keep_alone(&mut self, track: TrackId, k: u64, packet: &[u8]) -> Kept {
        let new = || CopiedTrack::new(track);
        Kept::of(
            self.alone
                .edit_or(track, new, |alone| alone.insert(k, packet)),
        )
    }

    /// Keeps frame `k` of a track that another node encodes.
    pub fn keep(&mut self, track: TrackId, k: u64, packet: &[u8]) -> Kept {
        if k >= COVER {
            return match !self.is_full() && self.covers.keep(track, k, packet) {
                true => Kept::New,
                false => Kept::Known,
            };
        }
        if self.own.contains(track) {
            return Kept::Known;
        }
        if self.is_full() {
            return Kept::Full;
        }
        if k >= ENDING {
            let is_known = self.alone.contains(track);
            return match self.alone.len() < MAX_COPIES || is_known {
                true => self.keep_alone(track, k, packet),
                false => Kept::Full,
            };
        }
        if self.copies.len() >= MAX_COPIES && !self.copies.contains(track) {
            return Kept::Full;
        }
        let new = || {
            self.order.push(track);
            CopiedTrack::new(track)
        };
        Kept::of(
            self.copies
                .edit_or(track, new, |copy| copy.insert(k, packet)),
        )
    }

    /// Whether a copy is what its owner encoded, once all `frames` are here; a copy that is not is dropped.
    pub fn verify(&mut self, track: TrackId, frames: u64, digest: [u8; 32]) -> bool {
        let held = (self.copies.get(track)).and_then(|copy| copy.digest(frames));
        let right = held.is_none_or(|held| held.0 == digest);
        if !right {
            self.copies.remove(track);
            self.order.retain(|other| *other != track);
        }
        right
    }

    /// Blocks of a track from frame `first` on, as far as they are held without a hole, of at least one block and at most about
    /// `max_bytes`; and the frame after them.
    pub fn blocks(&self, track: TrackId, first: u64, max_bytes: usize) -> (Vec<u8>, u64) {
        let mut out = Vec::new();
        let end = first + self.held_from(track, first);
        let mut at = first;
        while at < end && (at == first || out.len() < max_bytes) {
            let until = end.min((at / BLOCK_FRAMES + 1) * BLOCK_FRAMES);
            let packets = (at..until).filter_map(|k| self.packet(track, k)).collect();
            Block {
                track,
                first: at,
                packets,
            }
            .write(&mut out);
            at = until;
        }
        (out, at)
    }

    /// Whether there is no room for another frame.
    pub fn is_full(&self) -> bool {
        self.bytes_held() >= self.budget_bytes
    }

    /// Drops tracks, one after the other, until no more than `kept_bytes` are held. Answers which.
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
            let own = self.own.remove(track);
            if own | self.copies.remove(track) {
                self.alone.remove(pieces_of(track));
                self.order.retain(|other| *other != track);
                self.dropped_any |= own;
                dropped.push(track);
            }
        }
        dropped
    }

    /// Drops the copies that nobody needs any more.
    pub fn retain(&mut self, is_needed: impl Fn(TrackId) -> bool) {
        self.copies.retain(&is_needed);
        let own = &self.own;
        self.order
            .retain(|track| own.contains(*track) || is_needed(*track));
        (self.alone).retain(|pieces| {
            let track = pieces_of(pieces);
            is_needed(pieces) || is_needed(track) || own.contains(track)
        });
    }

    /// Drops what comes before frame `k` of a track.
    pub fn forget_before(&mut self, track: TrackId, k: u64) {
        let (track, k) = of_track((track, k));
        self.own.edit(track, |own| {
            own.drop_before(k);
            self.dropped_any |= own.first_held() > 0;
        });
        self.copies.edit(track, |copy| copy.drop_before(k));
    }

    /// Whether anything of a track is here, or is being encoded.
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
            None => (self.copies.get(track)).map_or(0, CopiedTrack::bytes_held),
        };
        bytes as u64
    }

    /// How much may be held.
    pub fn budget_bytes(&self) -> u64 {
        self.budget_bytes
    }

    /// Bytes of packets in memory.
    pub fn bytes_held(&self) -> u64 {
        self.own.bytes_held()
            + self.copies.bytes_held()
            + self.alone.bytes_held()
            + self.covers.bytes_held()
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

/// Which frame of its track is as far as this one, if that is a piece.
fn of_track((track, k): (TrackId, u64)) -> (TrackId, u64) {
    match k {
        ..ENDING => (track, k),
        ENDING..BEGINNING => (pieces_of(track), k),
        BEGINNING.. => (pieces_of(track), 0),
    }
}

impl Replica for Library {
    fn store(&mut self, track: TrackId, k: u64, packet: &[u8]) {
        // What has no room is copied later, or never: the music goes on.
        let _kept = self.keep(track, k, packet);
    }
}

impl Frames for Library {
    fn packet(&self, track: TrackId, k: u64) -> Option<&[u8]> {
        if k >= COVER {
            return self.covers.get(track, k);
        }
        if k >= ENDING {
            return self.alone.get(track)?.get(k);
        }
        match self.own.get(track) {
            Some(own) => own.get(k),
            None => self.copies.get(track)?.get(k),
        }
    }

    fn held_from(&self, track: TrackId, k: u64) -> u64 {
        if k >= COVER {
            return self.covers.held_from(track, k);
        }
        if k >= ENDING {
            return self.alone.get(track).map_or(0, |alone| alone.held_from(k));
        }
        match self.own.get(track) {
            Some(own) if k >= own.first_held() => own.len().saturating_sub(k),
            Some(_) => 0,
            None => (self.copies.get(track)).map_or(0, |copy| copy.held_from(k)),
        }
    }

    fn end(&self, track: TrackId) -> u64 {
        match self.own.get(track) {
            Some(own) => own.len(),
            None => self.copies.get(track).map_or(0, CopiedTrack::end),
        }
    }

    fn has_room_for(&self, cover: Cover) -> bool {
        !self.is_full() && self.covers.has_room_for(cover)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::track::BLOCK_PACKETS;

    const PACKET: [u8; 300] = [7; 300];
    const ID: [TrackId; 3] = [TrackId([1; 16]), TrackId([2; 16]), TrackId([3; 16])];
    /// What ten blocks of packets take at the least.
    const BUDGET: u64 = (10 * BLOCK_PACKETS * PACKET.len()) as u64;

    #[test]
    fn nothing_is_dropped_that_was_not_named_and_no_more_than_is_needed() {
        let mut tracks = Library::new(BUDGET);
        for id in ID {
            tracks.begin(id);
            (0..200).for_each(|_| _ = tracks.push_to(id, &PACKET));
            tracks.finish_track(id);
        }
        let copy = TrackId([9; 16]);
        assert!(tracks.is_full() && tracks.keep(copy, 0, &PACKET) == Kept::Full);
        assert_eq!(
            tracks.drop_tracks([ID[1], copy, ID[0], ID[2]], BUDGET),
            [ID[1]]
        );
        assert!(!tracks.is_full() && tracks.keep(copy, 0, &PACKET) == Kept::New);
        assert_eq!(ID.map(|id| tracks.held(id)), [200, 0, 200]);
        assert_eq!(tracks.drop_tracks([copy, ID[0]], 0), [copy, ID[0]]);
        assert_eq!((tracks.held(copy), tracks.end(ID[2])), (0, 200));
    }

    #[test]
    fn a_pipe_that_never_ends_stays_within_its_budget() {
        let mut tracks = Library::new(BUDGET);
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
