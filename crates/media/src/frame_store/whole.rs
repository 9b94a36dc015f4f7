//! Tracks that enter the frame store in one piece, from a resident's disk.

use std::ops::Range;

use super::FrameStore;
use crate::copied_track::CopiedTrack;
use lanradio_wire::TrackId;

/// All frames of a track, checked against its hash. Building it is slow, but adding it to the frame store is fast.
#[derive(Debug)]
pub struct WholeTrack(CopiedTrack);

impl WholeTrack {
    /// Builds a track from its packets. Returns `None` unless they are valid, are exactly these `frames`, and have this `hash`.
    pub fn verified<'a>(
        packets: impl Iterator<Item = &'a [u8]>,
        frames: Range<u64>,
        hash: [u8; 32],
    ) -> Option<WholeTrack> {
        let mut track = CopiedTrack::new(TrackId([0; 16]));
        for (k, packet) in (frames.start..).zip(packets) {
            track.insert(k, packet).ok()?;
        }
        (track.end() == frames.end && track.digest(frames)?.0 == hash).then_some(WholeTrack(track))
    }

    /// The memory that it occupies, in bytes.
    pub fn bytes_held(&self) -> u64 {
        self.0.bytes_held() as u64
    }
}

impl FrameStore {
    /// Stores a track, replacing any with the same ID. This may exceed the budget, so the caller makes room first.
    pub fn keep_whole(&mut self, id: TrackId, track: WholeTrack) {
        self.drop_tracks([id], 0);
        self.copies.insert(id, track.0.renamed(id));
    }
}
