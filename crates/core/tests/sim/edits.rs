//! Tests that a replacement of the queue, and its undo, happen wholly or not at all.

use lanradio_core::station::Node;
use lanradio_core::station::queue::{
    EntryId, Intent, Label, MAX_PROPOSED, Place, RequestId, Stamp, Turn,
};
use lanradio_core::station::supplier::NewSong;
use lanradio_wire::command::{Change, Refusal, UndoTarget};

use crate::simulator::faults::Fault;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;
const SONG_FRAMES: u64 = 1_500;
/// The sender, two standbys, and a room that is not a standby.
const HOSTS: usize = 4;
const REQUEST: u64 = 0x5eed;
const OLD: [u8; 3] = [0, 1, 2];
const NEW: [u8; 2] = [10, 11];

fn feed(looped: bool) -> Feed {
    Feed {
        looped,
        origin: Some(10),
        second_us: 2_000,
        ..Feed::of(&[SONG_FRAMES; 3])
    }
}

fn station(seed: u64) -> World {
    let mut world = World::new(seed);
    world.add_sender(&feed(seed.is_multiple_of(2)));
    for standby in [true, true, false] {
        world.add_listener(standby);
    }
    world.run_for(3 * SECOND);
    world
}

fn node(world: &World, host: usize) -> &Node {
    world.hosts[host].engine.node()
}

fn replace(world: &mut World, host: usize) {
    request_replacement(world, host, &NEW);
    world.wake(host);
}

/// Hands the songs to a host, which proposes them once it is woken.
fn request_replacement(world: &mut World, host: usize, songs: &[u8]) -> Vec<EntryId> {
    let mut ids = Vec::new();
    world.start_encoder(host, &feed(false));
    let mut place = Place::Instead {
        command: REQUEST,
        keeps_wishes: false,
        fades: false,
        is_of_rule: false,
    };
    for n in songs {
        let song = world.new_song(host, *n, SONG_FRAMES);
        ids.push(song.id);
        world.hosts[host].engine.add_song(&NewSong {
            turn: Turn::Once,
            place: std::mem::replace(&mut place, Place::Continuing(song.id)),
            label: Label {
                expected_frames: SONG_FRAMES,
                ..song.label.clone()
            },
            intent: Intent {
                request: Some(REQUEST),
                ..Intent::default()
            },
            ..song
        });
    }
    ids
}

fn undo(target: UndoTarget) -> Change {
    Change::Undo {
        target,
        in_library: true,
    }
}

/// The songs in a host's queue, each by its number. An outgoing song plays on only for want of another.
fn songs(world: &World, host: usize) -> Vec<u8> {
    let queue = node(world, host).plan().queue();
    let songs = queue
        .entries()
        .filter(|song| Some(song.id) != queue.state().outgoing);
    songs.map(|song| song.id.0[15]).collect()
}

/// Runs until some node's queue has changed or a command has been answered `steps` times. Returns false if the edit has fewer steps.
fn run_steps(world: &mut World, steps: usize) -> bool {
    let state = |world: &World| -> (Vec<Stamp>, usize) {
        let stamps = (0..HOSTS).map(|host| node(world, host).plan().queue().stamp());
        (stamps.collect(), world.outcomes.len())
    };
    let until = world.now_us + SECOND;
    for _ in 0..steps {
        let before = state(world);
        while state(world) == before {
            if world.now_us >= until {
                return false;
            }
            world.run_for(50);
        }
    }
    true
}

/// Kills each host after each step of an edit that `begin` starts at `asker`. `begin` returns the command whose success promises the songs
/// `after`.
fn crash_at_each_step(
    asker: usize,
    [before, after]: [&[u8]; 2],
    begin: impl Fn(&mut World) -> Option<u64>,
) {
    for victim in 0..HOSTS {
        for steps in 0.. {
            let mut world = station(steps as u64);
            let mut command = begin(&mut world);
            if !run_steps(&mut world, steps) {
                assert!(steps > 2 && songs(&world, 1) == after, "{}", world.told());
                break;
            }
            let receipt = node(&world, asker)
                .plan()
                .queue()
                .receipt(RequestId::Command(REQUEST));
            if command.is_none() && receipt.is_some() {
                command = Some(world.command(asker, Change::Confirm(Some(REQUEST))));
            }
            world.strike(&Fault::Crash(victim));
            // If the new songs' files have died with the host, the station ends soon after this.
            world.run_for(2 * SECOND);
            let context = format!(
                "{victim} died after {steps} steps at {asker}: {}",
                world.told()
            );
            let is_promised =
                command.is_some_and(|number| world.outcomes.get(&number) == Some(&Ok(())));
            let standbys = (0..3).filter(|host| *host != victim);
            let queues = Vec::from_iter(standbys.map(|host| songs(&world, host)));
            assert!(
                queues.iter().all(|queue| *queue == queues[0]),
                "{queues:?}; {context}"
            );
            assert!(
                queues[0] == after || queues[0] == before && !is_promised,
                "{queues:?}; {context}"
            );
            assert!(world.violations.is_empty(), "{context}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn crash_at_any_step_of_a_replacement_leaves_the_old_queue_or_the_new_one() {
    for asker in [0, 1, 3] {
        crash_at_each_step(asker, [&OLD, &NEW], |world| {
            replace(world, asker);
            None
        });
    }
}

#[test]
#[ignore = "slow"]
fn crash_at_any_step_of_an_undo_leaves_the_new_queue_or_the_old_one() {
    for asker in [0, 1, 3] {
        crash_at_each_step(asker, [&NEW, &OLD], |world| {
            replace(world, 2);
            world.run_for(2 * SECOND);
            Some(world.command(asker, undo(UndoTarget::Named(REQUEST))))
        });
    }
}

#[test]
fn replacement_survives_the_failure_of_its_first_song_before_it_is_proposed() {
    let mut world = station(1);
    let ids = request_replacement(&mut world, 1, &NEW);
    world.hosts[1].engine.withdraw_song(ids[0]);
    world.wake(1);
    world.run_for(2 * SECOND);
    assert_eq!(songs(&world, 2), NEW[1..]);
}

#[test]
fn long_replacement_that_dies_with_its_leader_leaves_no_part_in_the_old_queue() {
    let mut world = station(1);
    world.hosts[3].engine.follow_queue();
    world.run_for(SECOND);
    // Only the room that asks, which cannot take over, learns of the replacement.
    world.strike(&Fault::Partition(vec![0, 1, 1, 0]));
    request_replacement(&mut world, 3, &[10; 2 * MAX_PROPOSED + 1]);
    world.wake(3);
    while songs(&world, 3) == OLD {
        assert!(run_steps(&mut world, 1));
    }
    assert_eq!(songs(&world, 3).len(), MAX_PROPOSED);
    world.strike(&Fault::Crash(0));
    world.run_for(SECOND);
    world.strike(&Fault::Heal);
    world.run_for(3 * SECOND);
    let queues = [songs(&world, 1), songs(&world, 3)];
    assert!(
        queues == [OLD; 2],
        "{:?}: {}",
        queues.map(|songs| songs.len()),
        world.told()
    );
}

#[test]
fn undo_through_any_room_after_a_takeover_restores_the_same_queue() {
    for asker in 1..HOSTS {
        let mut world = station(1);
        replace(&mut world, 1);
        world.run_for(2 * SECOND);
        world.strike(&Fault::Crash(0));
        world.run_for(SECOND);
        assert_eq!(world.ask(asker, undo(UndoTarget::Latest(None))), Ok(()));
        world.run_for(SECOND);
        assert_eq!([songs(&world, 1), songs(&world, 2)], [OLD; 2]);
        let (song, frame) = node(&world, 1).current_song().unwrap();
        assert!(song.id().0[15] == 0 && frame > 100, "{}", world.told());
        assert!(world.violations.is_empty(), "{}", world.told());
    }
}

#[test]
#[ignore = "slow"]
fn edit_expires_after_an_hour_even_under_another_leader() {
    let mut world = station(1);
    for change in [Change::Remove(world.track(1)), Change::Pause] {
        assert_eq!(world.ask(1, change), Ok(()));
    }
    world.run_for(1_800 * SECOND);
    world.strike(&Fault::Crash(0));
    world.run_for(1_790 * SECOND);
    assert!(node(&world, 1).history().latest().is_some());
    world.run_for(20 * SECOND);
    assert_eq!(
        world.ask(2, undo(UndoTarget::Latest(None))),
        Err(Refusal::NothingToUndo)
    );
}
