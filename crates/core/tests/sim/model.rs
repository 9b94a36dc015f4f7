//! The model-based test of the queue: random edits and faults, compared with a trivial reference after every step.
//!
//! * `reference`: what the queue should be
//! * `steps`: the edits and the faults
//! * `judging`: the invariants Q1 to Q4 and Q6. The encoder of the simulator checks Q5.

mod judging;
mod reference;
mod steps;

use std::collections::BTreeSet;

use lanradio_core::station::queue::{EntryId, Turn};
use lanradio_core::station::supplier::NewSong;

use crate::directed::runs;
use crate::scale::sample_size;
use crate::seeds::no_invariant_breaks;
use crate::simulator::counters::Counter;
use crate::simulator::world::{Feed, World};
use reference::Reference;

const SECOND: u64 = 1_000_000;
/// Every song is longer than a run, so only an edit changes the current song.
const SONG_FRAMES: u64 = 2_500;
const FALLBACK_FRAMES: u64 = 300;
const STEPS: usize = 10;
/// No step begins after this time.
const LAST_STEP_US: u64 = 20 * SECOND;

/// A station under test.
struct Model<'a> {
    world: &'a mut World,
    reference: Reference,
    /// The founder's list.
    feed: Feed,
    /// The host that is sending the list, or that sent it last.
    sender: usize,
    /// The songs of edits that no survivor was known to hold. Either outcome is right for them.
    uncertain: BTreeSet<EntryId>,
}

/// One random run. It stops at the first violation.
pub(crate) fn run_in(world: &mut World) {
    world.network.loss_permille = world.pick(&[0, 0, 20, 50]);
    world.network.duplicate_permille = world.pick(&[0, 10]);
    let songs = 3 + world.random(5) as usize;
    let feed = Feed {
        looped: world.random(2) == 0,
        ready: Some(world.pick(&[500, 3_000])),
        origin: Some(10),
        second_us: 2_000,
        ..Feed::of(&vec![SONG_FRAMES; songs])
    };
    let sender = world.add_sender(&feed);
    let songs = world.hosts[sender].source.unlisted.iter();
    let reference = Reference::new(songs.map(|song| song.id).collect(), feed.looped);
    add_fallback(world, sender);
    for _ in 0..2 {
        world.add_listener(true);
    }
    let mut model = Model {
        world,
        reference,
        feed,
        sender,
        uncertain: BTreeSet::new(),
    };
    model.settle("Q1", true);
    for _ in 0..STEPS {
        if model.world.violations.is_empty() && model.world.now_us < LAST_STEP_US {
            model.step();
        }
    }
}

/// The fallback keeps the station on air when the edits leave nothing to play.
fn add_fallback(world: &mut World, host: usize) {
    let fallback = NewSong {
        turn: Turn::Fallback,
        ..world.new_song(host, 99, FALLBACK_FRAMES)
    };
    world.hosts[host].engine.add_song(&fallback);
}

fn run(seed: u64) -> World {
    let mut world = World::new(seed);
    run_in(&mut world);
    world
}

#[test]
fn a_few_seeds_break_no_invariant() {
    runs(run_in, 0..3);
}

/// Seeds beyond the usual sample that once found a bug.
#[test]
#[ignore = "slow"]
fn regression_seeds_break_no_invariant() {
    for seed in [
        234, 571, 716, 740, 1_281, 1_670, 3_664, 5_836, 7_290, 7_358, 10_950, 13_436, 17_120,
        23_588, 39_956, 55_649, 75_457, 89_047,
    ] {
        let world = run(seed);
        assert!(world.violations.is_empty(), "seed {seed}: {}", world.told());
    }
}

#[test]
#[ignore = "slow"]
fn the_queue_equals_its_reference_whatever_fails() {
    let coverage = [
        Counter::Edits,
        Counter::LeadersKilled,
        Counter::Merges,
        Counter::Restarts,
        Counter::MissingFiles,
        Counter::ClearedLists,
    ];
    no_invariant_breaks(sample_size(100, 100_000), run, &coverage);
}
