//! Fuzz target for HTTP bodies: proposals to a leader , and plans and frame blocks for its successor.
//!
//! Each is accepted or rejected. The node then plays, covers and leads with what it accepted, and its lists and memory stay bounded.
#![no_main]

mod station;

use lanradio_core::station::queue::MAX_ENTRIES;
use lanradio_media::frame_store::FrameStore;
use lanradio_wire::block::Block;
use libfuzzer_sys::fuzz_target;
use station::{Bytes, Part, World};

/// Memory for copies, in bytes: a few blocks.
const BUDGET: u64 = 100_000;

fuzz_target!(|input: &[u8]| {
    let mut bytes = Bytes(input);
    match bytes.byte().unwrap_or_default() % 3 {
        0 => proposal(bytes.0),
        1 => plan(bytes.0),
        _ => blocks(bytes.0),
    }
});

fn proposal(bytes: &[u8]) {
    let mut world = World::new(Part::Leader);
    for _ in 0..2 {
        let before = world.subject.node().rejected().values().sum::<u64>();
        let taken = world.subject.handle_proposal(bytes, world.now);
        let after = world.subject.node().rejected().values().sum::<u64>();
        assert_eq!(taken.is_err(), after > before, "refused and not counted");
        for _ in 0..10 {
            world.advance(20);
        }
    }
    assert!(world.subject.node().plan().queue().len() <= MAX_ENTRIES);
    // Play the proposed entries to their end too, as far as their frames are available.
    world.stand_still(40_000);
    for _ in 0..10 {
        world.advance(20);
    }
}

fn plan(bytes: &[u8]) {
    let mut world = World::new(Part::Heir);
    world.plan(bytes);
    for _ in 0..5 {
        world.advance(20);
    }
    world.plan(bytes);
    world.kill_partner();
    for _ in 0..50 {
        world.advance(20);
    }
}

fn blocks(bytes: &[u8]) {
    let mut store = FrameStore::new(BUDGET);
    let mut rest = bytes;
    let mut last = None;
    while let Ok((block, after)) = Block::parse(rest) {
        for (k, packet) in (block.first..).zip(&block.packets) {
            store.keep(block.asset, k, packet);
        }
        last = Some((block.asset, block.first));
        rest = after;
    }
    let Some((asset, first)) = last else { return };
    let (copied, next) = store.blocks(asset, first, 1 << 20);
    assert!(next >= first && copied.len() <= 2 << 20);
    let mut rest = copied.as_slice();
    while !rest.is_empty() {
        rest = Block::parse(rest).expect("our own block").1;
    }
    let _ = store.verify(asset.id(), 0..next, [0; 32]);
}
