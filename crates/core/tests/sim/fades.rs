//! Crossfades and the timetable's fades: what the rooms hear, also if a user or a crash interrupts them.

use std::time::Duration;

use lanradio_wire::command::Change;

use crate::commands::{is_sound, name, sounds};
use crate::simulator::faults::Fault;
use crate::simulator::host::Sound;
use crate::simulator::world::World;

const SECOND: u64 = 1_000_000;
const FRAME_US: u64 = 20_000;
/// The host that only listens.
const ROOM: usize = 4;
const SONG_FRAMES: u64 = 450;
/// The crossfade: 2 s.
const OVERLAP: u64 = 100;
/// The frame of the first song at which the second one begins.
const JOINT: u64 = SONG_FRAMES - OVERLAP;

/// A sender with three songs, three standbys and a room that only listens.
fn station(seed: u64) -> (World, [u32; 3]) {
    let mut world = crate::commands::station(&[SONG_FRAMES; 3], seed);
    for host in &mut world.hosts {
        host.engine.set_crossfade(Duration::from_secs(2));
    }
    let songs = [0, 1, 2].map(|song| name(world.track(song)));
    (world, songs)
}

/// Runs until the leader is about to send this frame.
fn run_to(world: &mut World, index: u64) {
    while world.hosts[0].engine.node().next().0 < index {
        world.run_for(FRAME_US / 4);
    }
}

/// The frames of songs that each fade into the next.
fn crossfaded(songs: &[u32]) -> Vec<Sound> {
    let mut sounds = Vec::new();
    for (n, song) in songs.iter().enumerate() {
        let end = if n + 1 < songs.len() {
            JOINT
        } else {
            SONG_FRAMES
        };
        let outgoing = |k| if n > 0 && k < OVERLAP { JOINT + k } else { 0 };
        sounds.extend((0..end).map(|k| (*song, k | outgoing(k) << 32)));
    }
    sounds
}

#[track_caller]
fn assert_all_hear(world: &mut World, expected: &[Sound]) {
    for room in 1..=ROOM {
        let heard = sounds(world, room);
        let differs = heard
            .iter()
            .zip(expected)
            .position(|(one, other)| one != other);
        let outcome = (differs, heard.len());
        assert_eq!(outcome, (None, expected.len()), "{room}\n{}", world.told());
    }
    is_sound(world);
}

#[test]
fn songs_overlap_by_the_crossfade_and_lose_no_frame() {
    let (mut world, songs) = station(1);
    world.run_for(22 * SECOND);
    assert_all_hear(&mut world, &crossfaded(&songs));
}

#[test]
#[ignore = "slow"]
fn crash_at_every_frame_of_a_crossfade_continues_both_songs_at_the_same_frame() {
    for index in JOINT - 90..SONG_FRAMES + 5 {
        let (mut world, songs) = station(index);
        run_to(&mut world, index);
        world.strike(&Fault::Crash(0));
        world.run_for(22 * SECOND);
        assert_all_hear(&mut world, &crossfaded(&songs));
    }
}

#[test]
fn song_that_is_moved_forward_at_the_last_moment_is_faded_in_instead() {
    let (mut world, [first, second, third]) = station(1);
    run_to(&mut world, JOINT - 50);
    let song = world.track(2);
    let before = Some(world.track(1));
    world.ask(0, Change::Move { song, before }).unwrap();
    world.run_for(22 * SECOND);
    assert_all_hear(&mut world, &crossfaded(&[first, third, second]));
}

#[test]
fn song_whose_successors_are_cleared_at_the_last_moment_plays_to_its_end() {
    let (mut world, songs) = station(1);
    run_to(&mut world, JOINT - 50);
    world.ask(0, Change::Clear).unwrap();
    world.run_for(6 * SECOND);
    assert_all_hear(&mut world, &crossfaded(&songs[..1]));
}

#[test]
fn skip_during_a_crossfade_drops_both_songs_within_200_ms() {
    let (mut world, [.., third]) = station(1);
    for host in &mut world.hosts[1..=ROOM] {
        host.connect_device(Duration::from_millis(140));
    }
    run_to(&mut world, JOINT + 50);
    let us = crate::skips::time_to_hear(&mut world, Change::Next(None), (third, 0));
    assert!(us < crate::skips::QUICK_US, "{us}");
    let heard = sounds(&world, ROOM)
        .into_iter()
        .skip_while(|sound| sound.0 != third);
    assert!(heard.zip(0..).all(|(sound, k)| sound == (third, k)));
    is_sound(&mut world);
}

/// The music's gain in the last `frames` frames of the plan that a host has.
fn last_gains(world: &World, host: usize, frames: u64) -> Vec<f32> {
    let timeline = &world.hosts[host].engine.node().plan().timeline;
    let gain = |k| timeline.recipe(timeline.end().minus(k)).gain[1];
    (1..=frames).rev().map(gain).collect()
}

#[test]
fn slow_pause_fades_for_four_seconds_even_if_the_leader_dies_and_resumes_where_it_began() {
    let mut world = crate::commands::station(&[3_000], 1);
    let song = name(world.track(0));
    let began = world.hosts[0].engine.node().next().0 + 25;
    world.ask(0, Change::FadeOut).unwrap();
    world.run_for(SECOND);
    world.strike(&Fault::Crash(0));
    world.run_for(5 * SECOND);
    let gains = last_gains(&world, 1, 201);
    assert!(gains.is_sorted_by(|one, next| one > next), "{gains:?}");
    assert_eq!([gains[0], gains[100], gains[200]], [1.0, 0.5, 0.0]);
    assert_all_hear(
        &mut world,
        &Vec::from_iter((0..began + 200).map(|k| (song, k))),
    );
    world.ask(1, Change::Resume).unwrap();
    world.run_for(SECOND);
    assert_eq!(sounds(&world, ROOM)[began as usize + 200], (song, began));
}

#[test]
fn person_does_not_wait_for_a_slow_pause() {
    for change in [Change::Pause, Change::Resume] {
        let mut world = crate::commands::station(&[3_000], 1);
        world.ask(0, Change::FadeOut).unwrap();
        world.run_for(2 * SECOND);
        let heard = sounds(&world, ROOM).len();
        world.ask(0, change).unwrap();
        world.run_for(SECOND);
        let node = world.hosts[0].engine.node();
        let gain = node.plan().timeline.recipe(node.next().minus(25)).gain;
        let more = sounds(&world, ROOM).len() - heard;
        match change {
            Change::Pause => assert!(more < 10, "{more}"),
            _ => assert!(more > 20 && gain == [1.0; 2], "{more}, {gain:?}"),
        }
        is_sound(&mut world);
    }
}
