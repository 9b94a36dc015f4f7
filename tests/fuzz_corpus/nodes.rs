//! The corpora of what a running node receives: datagrams, proposals, plans and blocks.

use std::collections::BTreeSet;

use lanradio::wire::asset::Asset;
use lanradio::wire::block::Block;
use lanradio::wire::{NodeId, TrackId};
use lanradio_core::station::queue::{
    self, Entry, EntryId, Finished, Label, Op, Packets, Place, Proposal, Stamp,
};
use lanradio_core::station::replication::{PlanRequest, Want};

use crate::control::control_seeds;
use crate::corpus::read;
use crate::station::{Bytes, Part, World, true_name};

/// For each role, runs that cover everything a forger can do, alone and among ordinary traffic.
pub(crate) fn node_seeds() -> Vec<Vec<u8>> {
    let beat = |what: u8| {
        // The bytes are: the sending host, the kind of forgery, number + 1, a distant term or index, its leader, and the true station
        // clock.
        let mut step = vec![6, 1, what, 1];
        step.extend([255; 1].repeat(usize::from(matches!(what % 10, 0 | 1 | 5 | 8))));
        step.extend([9; 1].repeat(usize::from(matches!(what % 10, 0 | 4 | 6 | 8 | 9))));
        step.extend([2, 200].iter().take(usize::from(what % 10 == 7) * 2));
        step.push(0);
        step
    };
    let raw = |message: &[u8]| [&[5, 7, message.len() as u8][..], message].concat();
    let mut steps: Vec<Vec<u8>> = (0..10).map(beat).collect();
    for (ahead, term, flags) in [(0, 0, 0), (20, 0, 1), (120, 0, 2), (1, 255, 0), (3, 1, 1)] {
        steps.push(vec![7, ahead, 0, term, 200, flags, 0]);
    }
    for what in (0..6).chain(128..134) {
        steps.push(vec![8, what, 9, 1, 200, 1, 3, 255]);
        steps.push(vec![8, what, 1, 255, 0, 0, 3, 1]);
    }
    // Heartbeat numbers that jump, heartbeats from another host, and confirmations from a stranger.
    steps.push(vec![6, 1, 2, 255, 0]);
    steps.push(vec![6, 3, 2, 1, 0]);
    steps.push(vec![8, 3, 9, 0, 0, 1, 3, 0]);
    // A rival with a higher term, more supporters and more rooms, and one beyond a bridge.
    for what in [79, 219] {
        steps.push(vec![6, 3, what, 1, 1, 200, 5, 5, 0]);
    }
    steps.push(vec![9, 255, 7]);
    steps.push(vec![9, 20, 3]);
    steps.extend([
        vec![3, 250],
        vec![4, 0x10, 0x27],
        vec![10, 0],
        vec![10, 1],
        vec![10, 2],
    ]);
    steps.extend([
        raw(&control_seeds()[4]),
        raw(&control_seeds()[6]),
        raw(&[1, 77]),
    ]);
    steps.push([&[11, 3][..], &[1, 2, 3], &[5]].concat());
    let mut seeds = Vec::new();
    for part in 0..3 {
        let usual = [0; 12];
        for some in steps.chunks(6) {
            let some = some.iter().flat_map(|step| [&step[..], &usual].concat());
            let start = [&[part, 10, 1][..], &usual].concat();
            seeds.push(start.into_iter().chain(some).collect());
        }
    }
    seeds
}

fn proposal(frames: Option<u64>, title: &str, owner: u64) -> Proposal {
    let owner = NodeId(owner);
    let packets = Packets {
        finished: frames.map(|frames| Finished {
            frames,
            hash: [7; 32],
        }),
        ..Packets::begun_by(owner)
    };
    let entry = Entry {
        packets: Some(Box::new(packets)),
        ..Entry::new(
            EntryId([9; 16]),
            owner,
            queue::Turn::Once,
            &Label::new(title, ""),
        )
    };
    Proposal {
        node: NodeId(1 << 32),
        number: Some(1),
        ops: vec![
            Op::Add(vec![entry.clone().into()], Place::Next),
            Op::Update(entry.into()),
        ],
        is_adding: frames.is_none(),
        leaves: false,
        replaces: false,
    }
}

/// A leader's plan as a snapshot, as a state and as operations, and a truncated copy of each.
pub(crate) fn plan_seeds() -> Vec<Vec<u8>> {
    let mut world = World::new(Part::Leader);
    let before = world.subject.node().plan().queue().stamp();
    let added = proposal(Some(100), "song", 1 << 32).to_bytes();
    let taken = world.subject.handle_proposal(&added, world.now);
    taken.expect("a proposal of its partner");
    world.advance(20);
    let wants = [
        Want::Since(Stamp::default()),
        Want::State,
        Want::Since(before),
    ];
    let engine = &mut world.subject;
    let digest = engine.node().plan().digest();
    let plans = wants.map(|want| {
        engine
            .plan_bytes(PlanRequest { digest, want }, world.now)
            .expect("its own plan")
    });
    let cut_off = plans.each_ref().map(|plan| plan[..plan.len() / 4].to_vec());
    [plans, cut_off].concat()
}

pub(crate) fn http_seeds() -> Vec<Vec<u8>> {
    let kind = |kind: u8, bytes: Vec<u8>| [vec![kind], bytes].concat();
    let mut block = Vec::new();
    Block {
        asset: Asset::Audio(TrackId([1; 16])),
        first: 50,
        packets: vec![&[0xfc, 1], &[0xfc, 2, 3]],
    }
    .write(&mut block);
    let mut damaged = block.clone();
    *damaged.last_mut().expect("some bytes") ^= 1;
    let proposals = [
        proposal(Some(100), "song", 1 << 32),
        proposal(None, "growing", 1 << 32),
        proposal(Some(100), "of another", 2 << 32),
        proposal(Some(1 << 40), "endless", 1 << 32),
    ];
    let mut seeds = vec![
        kind(0, vec![0xff; 20]),
        kind(1, vec![]),
        kind(2, block.clone()),
        kind(2, [block.clone(), damaged].concat()),
        kind(2, block[..30].to_vec()),
    ];
    for proposal in proposals {
        seeds.push(kind(0, proposal.to_bytes()));
    }
    seeds.extend(plan_seeds().into_iter().map(|plan| kind(1, plan)));
    seeds
}

#[test]
#[ignore = "slow"]
fn node_corpus_reaches_every_role_and_rejection_reason() {
    let mut said: BTreeSet<&str> = BTreeSet::new();
    for input in read("node") {
        let mut bytes = Bytes(&input);
        let part = match bytes.byte().expect("a part") % 3 {
            0 => Part::Leader,
            1 => Part::Heir,
            _ => Part::Waiting,
        };
        let mut world = World::new(part);
        while world.step(&mut bytes) {}
        said.extend(world.subject.node().rejected().keys());
    }
    for reason in [
        "confirm_stranger",
        "frame_too_early",
        "heartbeat_number",
        "heartbeat_sender",
        "plan_malformed",
        "report_stranger",
        "roster_full",
        "submission_malformed",
        "term_leap",
    ] {
        assert!(said.contains(reason), "{reason}: {said:?}");
    }
}

#[test]
fn http_corpus_has_accepted_and_refused_proposals_plans_and_blocks() {
    let is_taken = |bytes: &[u8]| {
        let mut world = World::new(Part::Leader);
        let result = world.subject.handle_proposal(bytes, world.now);
        result.is_ok()
    };
    let mut said = BTreeSet::new();
    for input in read("http") {
        let (kind, bytes) = input.split_first().expect("a kind");
        said.insert(match kind {
            0 if is_taken(bytes) => "proposal taken",
            0 => "proposal refused",
            1 if World::new(Part::Heir).plan(bytes) => "plan taken",
            1 if true_name(bytes).is_some() => "plan not asked for",
            1 => "plan refused",
            _ => Block::parse(bytes).map_or_else(|error| error.reason(), |_| "block taken"),
        });
    }
    for what in [
        "block taken",
        "block_truncated",
        "plan refused",
        "plan taken",
        "proposal refused",
        "proposal taken",
    ] {
        assert!(said.contains(what), "{what}: {said:?}");
    }
}

#[test]
fn plan_corpus_has_accepted_and_rejected_plans() {
    let kinds = read("plan")
        .into_iter()
        .map(|plan| true_name(&plan).is_some());
    assert_eq!(BTreeSet::from_iter(kinds).len(), 2);
}
