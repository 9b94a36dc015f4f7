//! The digest of a plan.
//!
//! It covers what a standby needs in order to send the leader's frames: the timeline, the songs on it, and the song that would follow. It
//! also covers the latest command and the pending jump, because a command is answered once an heir confirms the digest. It leaves out the
//! rest of the queue, or every addition would keep the heirs from covering until they had fetched it.

use super::{Jump, Plan};
use crate::station::queue::Stamp;
use crate::station::timeline::Span;
use lanradio_wire::{PlanDigest, cbor};

/// The hash of what a digest covers, and the state that it was computed from.
#[derive(Clone, Copy, Debug)]
pub(super) struct Content {
    revision: u64,
    stamp: Stamp,
    jump: Option<Jump>,
    hash: blake3::Hash,
}

impl Content {
    pub(super) fn of(plan: &Plan) -> Content {
        let (timeline, queue) = (&plan.timeline, &plan.queue);
        let state = queue.state();
        let playback = (
            (state.cursor, state.fallback_cursor),
            (state.pause, queue.repeat()),
            &state.adding,
            state.commands.back(),
        );
        let mut bytes = cbor::encode(&(timeline, playback, plan.jump), Vec::new());
        let scheduled = timeline.spans().iter().filter_map(Span::entry);
        let next = [queue.next(), queue.next_fallback()].into_iter().flatten();
        let songs = scheduled.filter_map(|id| queue.get(id));
        for song in songs.chain(next.map(|(song, _)| song)) {
            bytes = cbor::encode(song, bytes);
        }
        Content {
            revision: timeline.revision(),
            stamp: queue.stamp(),
            jump: plan.jump,
            hash: blake3::hash(&bytes),
        }
    }

    /// Whether nothing at all has changed since it was computed.
    pub(super) fn is_current(&self, plan: &Plan) -> bool {
        (self.revision, self.stamp, self.jump)
            == (plan.timeline.revision(), plan.queue.stamp(), plan.jump)
    }

    /// Whether both can go by the same digest.
    pub(super) fn is_same(&self, other: &Content) -> bool {
        self.hash == other.hash
    }

    /// The digest under which it is published as `version`.
    pub(super) fn digest(&self, version: u64) -> PlanDigest {
        let hash = blake3::keyed_hash(self.hash.as_bytes(), &version.to_be_bytes());
        let [a, b, c, ..] = *hash.as_bytes();
        PlanDigest(u32::from_be_bytes([0, a, b, c]))
    }
}
