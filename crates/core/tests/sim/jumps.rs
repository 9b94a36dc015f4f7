//! Pending jumps: the old sound plays until the leader holds the song that was chosen.

use lanradio_core::station::Frames;
use lanradio_core::station::plan::OnAir;
use lanradio_wire::TrackId;
use lanradio_wire::command::Change;

use crate::commands::{is_sound, name, sounds};
use crate::simulator::faults::Fault;
use crate::simulator::host::Heard;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;
/// The sender of the songs that are not encoded yet. Host 0 leads.
const OWNER: usize = 4;
/// The host that only listens.
const ROOM: usize = 3;

/// A station that plays a long song. The result names that song, and four that [`OWNER`] has queued behind it and not encoded.
fn station(seed: u64) -> (World, [TrackId; 5]) {
    let mut world = World::new(seed);
    world.add_sender(&Feed::of(&[6_000]));
    for standby in [true, true, false] {
        world.add_listener(standby);
    }
    world.run_for(3 * SECOND);
    world.add_sender(&Feed {
        ready: Some(0),
        ..Feed::of(&[1_000; 4])
    });
    world.run_for(2 * SECOND);
    let queue = world.hosts[0].engine.node().plan().queue();
    assert_eq!(queue.encoded().count(), 1);
    let songs = Vec::from_iter(queue.entries().map(|entry| entry.id.into()));
    (world, songs.try_into().unwrap())
}

/// Lets the owner encode a song whenever it has none ready.
fn wake_disk(world: &mut World) {
    world.hosts[OWNER].source.feed.as_mut().unwrap().ready = Some(1);
}

fn current(world: &World, host: usize) -> Option<TrackId> {
    let current = world.hosts[host].engine.node().current_song();
    current.map(|(what, _)| OnAir::id(what))
}

/// Asserts that the room has played the old song without a break, and nothing else.
fn assert_plays_on(world: &World, old: TrackId) {
    let is_old = |heard: &Heard| matches!(heard, Heard::Played(_, sound) if sound.0 == name(old));
    assert!(
        world.hosts[ROOM].heard.iter().all(is_old),
        "{}",
        world.told()
    );
    assert!(world.hosts[ROOM].engine.selector().has_next());
}

/// Asserts that the room has played the old song, and then the new one from its start.
fn assert_switched(world: &World, old: TrackId, new: TrackId) {
    let mut after = sounds(world, ROOM);
    after.retain(|sound| sound.0 != name(old));
    let expected = (0..after.len() as u64).map(|frame| (name(new), frame));
    assert!(after.len() > 10, "{}", world.told());
    assert!(after.into_iter().eq(expected), "{}", world.told());
}

#[test]
fn old_song_plays_until_the_chosen_one_is_encoded() {
    let (mut world, songs) = station(1);
    assert_eq!(world.ask(ROOM, Change::Play(songs[3])), Ok(()));
    world.run_for(2 * SECOND);
    assert_plays_on(&world, songs[0]);
    assert_eq!(current(&world, 1), Some(songs[3]));
    wake_disk(&mut world);
    world.run_for(2 * SECOND);
    assert_switched(&world, songs[0], songs[3]);
    is_sound(&mut world);
}

#[test]
fn leader_jumps_within_50_ms_of_the_first_encoded_second() {
    for seed in 0..4 {
        let (mut world, songs) = station(seed);
        world.slowest_fetch_us = 1_000;
        wake_disk(&mut world);
        world.command(ROOM, Change::Play(songs[4]));
        let encoded = |world: &World| world.hosts[OWNER].shelf.end(songs[4]);
        let deadline = world.now_us + 2 * SECOND;
        while encoded(&world) < 50 && world.now_us < deadline {
            world.run_for(1_000);
        }
        world.run_for(50_000);
        let plan = world.hosts[0].engine.node().plan();
        assert_eq!((plan.jump, current(&world, 0)), (None, Some(songs[4])));
    }
}

#[test]
fn acknowledged_choice_survives_a_takeover() {
    for seed in 0..4 {
        let (mut world, songs) = station(seed);
        assert_eq!(world.ask(ROOM, Change::Play(songs[3])), Ok(()));
        world.strike(&Fault::Crash(0));
        world.run_for(2 * SECOND);
        assert_plays_on(&world, songs[0]);
        wake_disk(&mut world);
        world.run_for(2 * SECOND);
        assert_switched(&world, songs[0], songs[3]);
        is_sound(&mut world);
    }
}

#[test]
fn later_commands_refer_to_the_chosen_song() {
    for case in 0..6 {
        let (mut world, songs) = station(case);
        let (changes, played) = match case {
            0 => (vec![Change::Play(songs[3]), Change::Play(songs[2])], 2),
            1 => (vec![Change::Play(songs[3]), Change::Next(None)], 4),
            2 => (vec![Change::Play(songs[3]), Change::Previous], 2),
            3 => (vec![Change::Next(None), Change::Next(None)], 2),
            4 => (vec![Change::Play(songs[3]), Change::Remove(songs[3])], 4),
            _ => (vec![Change::Next(Some(songs[0])); 2], 1),
        };
        for change in changes {
            assert_eq!(world.ask(1, change), Ok(()));
            world.run_for(SECOND / 2);
        }
        assert_plays_on(&world, songs[0]);
        wake_disk(&mut world);
        world.run_for(2 * SECOND);
        assert_switched(&world, songs[0], songs[played]);
        is_sound(&mut world);
    }
}

#[test]
fn choice_holds_when_the_old_song_is_removed() {
    let (mut world, songs) = station(1);
    for change in [Change::Play(songs[3]), Change::Remove(songs[0])] {
        assert_eq!(world.ask(1, change), Ok(()));
    }
    wake_disk(&mut world);
    world.run_for(3 * SECOND);
    assert_switched(&world, songs[0], songs[3]);
}

#[test]
fn skip_of_a_chosen_song_holds_when_the_old_song_ends() {
    let (mut world, songs) = station(1);
    for change in [
        Change::Seek(5_800),
        Change::Play(songs[3]),
        Change::Next(None),
    ] {
        assert_eq!(world.ask(1, change), Ok(()));
    }
    world.run_for(6 * SECOND);
    wake_disk(&mut world);
    world.run_for(3 * SECOND);
    assert_switched(&world, songs[0], songs[4]);
}

#[test]
fn pause_during_the_wait_holds_the_chosen_song() {
    let (mut world, songs) = station(1);
    assert_eq!(world.ask(1, Change::Play(songs[3])), Ok(()));
    assert_eq!(world.ask(1, Change::Pause), Ok(()));
    wake_disk(&mut world);
    world.run_for(2 * SECOND);
    assert!(sounds(&world, ROOM).iter().all(|it| it.0 == name(songs[0])));
    assert_eq!(world.ask(1, Change::Resume), Ok(()));
    world.run_for(2 * SECOND);
    assert_switched(&world, songs[0], songs[3]);
    is_sound(&mut world);
}

#[test]
fn song_that_fails_or_never_arrives_is_given_up_while_the_old_one_plays() {
    for is_missing in [true, false] {
        let (mut world, songs) = station(1);
        assert_eq!(world.ask(1, Change::Play(songs[3])), Ok(()));
        if is_missing {
            world.hosts[OWNER].source.is_away = true;
            wake_disk(&mut world);
        }
        world.run_for(if is_missing { SECOND } else { 26 * SECOND });
        assert_plays_on(&world, songs[0]);
        for host in [0, 1, 2] {
            assert_eq!(current(&world, host), Some(songs[0]));
        }
        assert!(world.told().contains("did not start"), "{}", world.told());
    }
}
