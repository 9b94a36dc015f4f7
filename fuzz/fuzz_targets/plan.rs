//! Fuzz target for the responses to a request for a plan.
//!
//! A response is installed or rejected. An installed plan answers every query, and a node can take over with it and serve it.
#![no_main]

mod station;

use lanradio_core::station::Frames;
use lanradio_core::station::plan::{Plan, append_song};
use lanradio_core::station::queue::{Op, Stamp};
use lanradio_core::station::replication::{PlanRequest, PlanServer, PlanSync, Response, Want};
use lanradio_wire::asset::Joint;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, Term, TrackId};
use libfuzzer_sys::fuzz_target;

/// A store that holds every frame that a plan can name.
struct AllFrames;

impl Frames for AllFrames {
    fn packet(&self, _: TrackId, _: u64) -> Option<&[u8]> {
        Some(&[])
    }

    fn held_from(&self, _: TrackId, k: u64) -> u64 {
        self.end(TrackId([0; 16])).saturating_sub(k)
    }

    fn joint_packet(&self, track: TrackId, _: Joint, k: u64) -> Option<&[u8]> {
        self.packet(track, k)
    }

    fn joint_held_from(&self, track: TrackId, _: Joint, k: u64) -> u64 {
        self.held_from(track, k)
    }

    fn end(&self, _: TrackId) -> u64 {
        1 << 40
    }
}

fuzz_target!(|bytes: &[u8]| install(bytes));

fn install(bytes: &[u8]) {
    let Some(name) = station::true_name(bytes) else {
        return;
    };
    let (mut plan, mut sync) = (Plan::default(), PlanSync::default());
    let term = Term {
        counter: 1,
        leader: NodeId(1),
    };
    // The second response is a duplicate.
    for _ in 0..2 {
        let response = Response::from_bytes(bytes, name).expect("the true name is accepted");
        sync.handle_response(&mut plan, response, term, FrameIndex(0));
    }
    query(&plan);
    lead(&mut plan, &mut sync);
}

fn query(plan: &Plan) {
    let (timeline, queue) = (&plan.timeline, plan.queue());
    for index in [0, 1, 1 << 20, FrameIndex::LIMIT - 1].map(FrameIndex) {
        let _ = (
            timeline.recipe(index),
            timeline.slot(index),
            plan.current(index, index),
        );
        assert!(plan.songs_from(index).count() <= timeline.spans().len());
    }
    assert!(queue.playable().count() + queue.playable_fallback().count() <= queue.len());
    assert!(queue.count_unavailable().total() <= queue.len());
    let _ = (plan.is_exhausted(), plan.matches_name());
}

fn lead(plan: &mut Plan, sync: &mut PlanSync) {
    sync.take_over(plan, 1, FrameIndex(0));
    plan.timeline.prune(FrameIndex(1 << 20));
    if plan.timeline.closed_end().is_none() {
        plan.timeline.close(1);
    }
    if let Some((entry, from)) = plan
        .queue()
        .next()
        .map(|(entry, from)| (entry.clone(), from))
    {
        plan.edit_timeline(|timeline, queue| {
            append_song(timeline, queue, (&entry, from), &AllFrames)
        });
        plan.apply(1, Op::Pass(entry.id));
    }
    plan.publish();
    for want in [Want::State, Want::Since(Stamp::default())] {
        let request = PlanRequest {
            digest: plan.digest(),
            want,
        };
        let response = PlanServer::default().respond(plan, request, Instant::from_micros(0));
        assert!(response.is_some(), "a leader serves its own plan");
    }
}
