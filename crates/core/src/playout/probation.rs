//! Probation of a packet that does not fit the stream, which is accepted once two more agree with it.
//!
//! A single packet may be garbage if it comes from an unknown station, has an index beyond the window, or has another run's timestamp.
//! Three packets in a row with nearby indices and the same idle time are accepted as the station's true position.

use super::store::Via;
use lanradio_wire::FrameIndex;
use lanradio_wire::Slot;
use lanradio_wire::cut::ShortCut;
use lanradio_wire::ids::{PlanDigest, ShortTerm};
use lanradio_wire::media::Flags;
use lanradio_wire::time::Instant;

/// The number of packets that must agree.
const NEEDED: usize = 3;
/// Packets agree if they are less than this many frames apart, which allows for loss and reordering.
const NEAR: u64 = 16;

/// A media packet's header with its frame index resolved, and when and how it arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Head {
    pub(super) index: FrameIndex,
    /// Idle frames before it.
    pub(super) idle: u64,
    pub(super) marker: bool,
    pub(super) term: ShortTerm,
    pub(super) plan: PlanDigest,
    pub(super) flags: Flags,
    pub(super) cut: ShortCut,
    pub(super) arrived: Instant,
    pub(super) via: Via,
}

impl Head {
    /// The frame's time slot.
    pub(super) fn slot(&self) -> Slot {
        Slot(self.index.0 + self.idle)
    }
}

/// A packet on probation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Held {
    pub(super) head: Head,
    pub(super) payload: Vec<u8>,
}

/// The latest packets that did not fit the stream but agree with each other.
#[derive(Debug, Default)]
pub(super) struct Probation(Vec<Held>);

impl Probation {
    /// Adds a packet that does not fit the stream. Once enough agree, returns all of them, sorted by index.
    pub(super) fn add(&mut self, head: Head, payload: &[u8]) -> Option<Vec<Held>> {
        let is_copy = |other: &Held| (other.head.index, other.head.idle) == (head.index, head.idle);
        if self.0.iter().any(is_copy) {
            return None; // a duplicate neither confirms nor contradicts
        }
        let agrees = |other: &Held| {
            let distance = other.head.index.0.abs_diff(head.index.0);
            other.head.idle == head.idle && distance > 0 && distance < NEAR
        };
        if !self.0.iter().all(agrees) {
            self.0.clear();
        }
        self.0.push(Held {
            head,
            payload: payload.to_vec(),
        });
        (self.0.len() == NEEDED).then(|| self.take())
    }

    /// Removes and returns all packets, sorted by index.
    pub(super) fn take(&mut self) -> Vec<Held> {
        let mut held = std::mem::take(&mut self.0);
        held.sort_by_key(|held| held.head.index);
        held
    }

    /// Drops the packets whose frames have since been decided, because they no longer confirm anything.
    pub(super) fn forget_before(&mut self, undecided: FrameIndex) {
        self.0.retain(|held| held.head.index >= undecided);
    }

    /// How many packets agree so far.
    pub(super) fn count(&self) -> usize {
        self.0.len()
    }

    /// Drops all packets. Call it when a packet fits the stream, which shows that they were garbage.
    pub(super) fn clear(&mut self) {
        self.0.clear();
    }
}
