//! Store of the frames that a listener has received.
//!
//! The store is a ring, so old frames drop out as the jitter buffer's window moves. Played frames stay until they are overwritten, and
//! serve as history for pre-roll and repairs.

use lanradio_wire::FrameIndex;
use lanradio_wire::cut::ShortCut;
use lanradio_wire::ids::{PlanDigest, ShortTerm};
use lanradio_wire::media::Flags;
use lanradio_wire::time::Instant;

/// Frames that a listener holds at most: 20.48 s, or 1.3 MB of the largest Opus packets. Longer than the longest buffer (5 s).
pub const CAPACITY: usize = 1024;

/// How a frame arrived.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Via {
    /// In the stream, on the media port.
    #[default]
    Stream,
    /// From this node's own copy of the programme.
    Replica,
    /// Fetched in advance, because the stream does not reach this node. It is local like a replica's frame, but counts as a unicast repair.
    Fetched,
    /// As a repair for this node alone.
    Unicast,
    /// As a repair for several nodes.
    Multicast,
}

impl Via {
    /// Whether the frame was stored locally before it was needed. Such a frame says nothing about the network or whether the station is on
    /// air.
    pub const fn is_local(self) -> bool {
        matches!(self, Via::Replica | Via::Fetched)
    }
}

/// A frame that is missing and can still be played.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Missing {
    /// The frame's index.
    pub index: FrameIndex,
    /// When the frame exceeds the usual delay. Until then it may still be in flight.
    pub late_at: Instant,
    /// The frame's play time.
    pub play_at: Instant,
    /// Request it at once, because it cannot be in flight: it was sent before this listener joined, is long overdue, or is part of a burst.
    pub at_once: bool,
    /// It belongs to a stretch that the stream will never bring to this room, so its request is paced.
    pub is_backlog: bool,
}

/// What is known of a held frame besides its payload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FrameInfo {
    /// The flags of the packet that carried the frame.
    pub flags: Flags,
    /// The term of that packet.
    pub term: ShortTerm,
    /// The plan of its sender.
    pub plan: PlanDigest,
    /// The last cut in that plan.
    pub cut: ShortCut,
    /// How the frame first arrived.
    pub via: Via,
    /// The frame has arrived in the stream, possibly after a repair.
    pub streamed: bool,
}

/// An entry of the ring. The payload's allocation is reused.
#[derive(Debug, Default)]
struct Entry {
    held: Option<(FrameIndex, FrameInfo)>,
    payload: Vec<u8>,
}

/// The frames that were received, by index modulo [`CAPACITY`].
#[derive(Debug)]
pub struct ReceivedFrames {
    entries: Vec<Entry>,
}

impl Default for ReceivedFrames {
    fn default() -> ReceivedFrames {
        ReceivedFrames::new()
    }
}

impl ReceivedFrames {
    /// An empty ring.
    pub fn new() -> ReceivedFrames {
        ReceivedFrames {
            entries: std::iter::repeat_with(Entry::default)
                .take(CAPACITY)
                .collect(),
        }
    }

    /// Stores a frame, replacing an older frame or an earlier copy. Returns `false` if a newer frame occupies its entry.
    pub fn insert(&mut self, index: FrameIndex, info: FrameInfo, payload: &[u8]) -> bool {
        let entry = self.entry_mut(index);
        if entry.held.is_some_and(|(holds, _)| holds > index) {
            return false;
        }
        entry.held = Some((index, info));
        entry.payload.clear();
        entry.payload.extend_from_slice(payload);
        true
    }

    /// The Opus packet of frame `index`.
    pub fn get(&self, index: FrameIndex) -> Option<&[u8]> {
        self.info(index)
            .map(|_| self.entry(index).payload.as_slice())
    }

    /// What is known of frame `index`.
    pub fn info(&self, index: FrameIndex) -> Option<FrameInfo> {
        self.entry(index)
            .held
            .filter(|(holds, _)| *holds == index)
            .map(|(_, info)| info)
    }

    /// Whether frame `index` is held.
    pub fn contains(&self, index: FrameIndex) -> bool {
        self.info(index).is_some()
    }

    /// Records that frame `index`, which is already held, has also arrived in the stream.
    pub fn note_streamed(&mut self, index: FrameIndex) {
        if let Some((holds, info)) = &mut self.entry_mut(index).held
            && *holds == index
        {
            info.streamed = true;
        }
    }

    /// Forgets frame `index`; `true` if it was held.
    pub fn remove(&mut self, index: FrameIndex) -> bool {
        let held = self.contains(index);
        if held {
            self.entry_mut(index).held = None;
        }
        held
    }

    /// Forgets everything.
    pub fn clear(&mut self) {
        for entry in &mut self.entries {
            entry.held = None;
        }
    }

    /// The other frame that occupies the entry for `index`, if any.
    pub fn displaced_by(&self, index: FrameIndex) -> Option<FrameIndex> {
        self.entry(index)
            .held
            .map(|(holds, _)| holds)
            .filter(|holds| *holds != index)
    }

    /// How many frames of `index` or later are held.
    pub fn count_from(&self, index: FrameIndex) -> usize {
        self.entries
            .iter()
            .filter(|entry| entry.held.is_some_and(|(holds, _)| holds >= index))
            .count()
    }

    /// The indices of all held frames.
    pub fn indices(&self) -> impl Iterator<Item = FrameIndex> {
        let held = self.entries.iter().filter_map(|entry| entry.held);
        held.map(|(index, _)| index)
    }

    fn entry(&self, index: FrameIndex) -> &Entry {
        &self.entries[(index.0 % CAPACITY as u64) as usize]
    }

    fn entry_mut(&mut self, index: FrameIndex) -> &mut Entry {
        &mut self.entries[(index.0 % CAPACITY as u64) as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn info(counter: u32) -> FrameInfo {
        FrameInfo {
            flags: Flags::default(),
            term: ShortTerm { counter, leader: 1 },
            plan: PlanDigest(9),
            via: Via::Stream,
            streamed: true,
            cut: Default::default(),
        }
    }

    #[test]
    fn frame_is_displaced_by_the_one_a_ring_later_but_not_the_reverse() {
        let mut frames = ReceivedFrames::new();
        assert!(frames.insert(FrameIndex(3), info(1), b"old"));
        let later = FrameIndex(3 + CAPACITY as u64);
        assert_eq!(frames.displaced_by(later), Some(FrameIndex(3)));
        assert!(frames.insert(later, info(2), b"new"));
        assert!(!frames.contains(FrameIndex(3)));
        assert!(!frames.insert(FrameIndex(3), info(3), b"old"));
        assert_eq!(frames.get(later), Some(b"new".as_slice()));
        assert_eq!(
            (frames.info(later), frames.count_from(later)),
            (Some(info(2)), 1)
        );
        assert!(!frames.remove(FrameIndex(3)) && frames.remove(later) && !frames.contains(later));
    }
}
