//! Fuzz target for serialised plans.
//!
//! A plan is parsed or rejected, and a parsed plan answers every query.
#![no_main]

use lanradio_core::station::Frames;
use lanradio_core::station::programme::{PlanError, Programme};
use lanradio_wire::{FrameIndex, PlanDigest, TrackId};
use libfuzzer_sys::fuzz_target;

/// Whatever a plan names is here.
struct All;

impl Frames for All {
    fn packet(&self, _: TrackId, _: u64) -> Option<&[u8]> {
        Some(&[])
    }

    fn held_from(&self, _: TrackId, k: u64) -> u64 {
        self.end(TrackId([0; 16])).saturating_sub(k)
    }

    fn end(&self, _: TrackId) -> u64 {
        1 << 40
    }
}

fuzz_target!(|bytes: &[u8]| {
    // Only the true name is accepted: it is told in the refusal.
    let name = match Programme::from_bytes(bytes, PlanDigest(u32::MAX)) {
        Err(PlanError::Digest { got, .. }) => PlanDigest(got),
        _ => return,
    };
    let Ok(mut plan) = Programme::from_bytes(bytes, name) else {
        panic!("the true name is refused");
    };
    for index in [0, 1, 1 << 20, FrameIndex::LIMIT - 1].map(FrameIndex) {
        let _ = (plan.place(index), plan.slot(index), plan.track_after(index));
        assert!(plan.tracks_from(index).count() <= plan.size().1);
    }
    plan.prune(FrameIndex(1 << 20));
    // As a leader does it: the last track is closed before another one comes.
    if plan.is_open() {
        plan.close(1);
    }
    let _ = plan.append_next(&All);
});
