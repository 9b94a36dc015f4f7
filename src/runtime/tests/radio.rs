//! Tests that a radio is heard live, whatever played before its turn.

use super::{Id, World, flags, looped};
use lanradio_wire::command::Change;

const JAZZ: &str = "http://radio/jazz";
const NEWS: &str = "http://radio/news";

/// Asserts that a room is playing this radio, no more than ten seconds behind the broadcast.
#[track_caller]
fn assert_live(world: &World, room: Id, radio: &str) {
    let runs = world[room].runs();
    let (song, first, count) = *runs.last().unwrap();
    let behind = world.disk.broadcast() - (first + count);
    assert!(song == radio && behind < 500, "{behind} behind: {runs:?}");
}

fn playing(files: &[&str], flags: &super::Flags) -> (World, Id) {
    let mut world = World::new();
    world.disk.put("song", 60);
    let room = world.listen("room", &super::flags());
    world.run(1.0);
    world.send("kitchen", files, flags);
    world.run(30.0);
    (world, room)
}

#[test]
#[ignore = "slow"]
fn returning_to_a_radio_plays_it_live() {
    for flags in [flags(), looped()] {
        for other in [NEWS, "song"] {
            let (mut world, room) = playing(&[JAZZ, other], &flags);
            world.change(room, Change::Next(None));
            world.run(20.0);
            assert_eq!(world[room].songs(), [JAZZ, other]);
            world.change(room, Change::Previous);
            world.run(5.0);
            assert_live(&world, room, JAZZ);
        }
    }
}

#[test]
#[ignore = "slow"]
fn choosing_the_radio_that_plays_does_not_replay_it() {
    let (mut world, room) = playing(&[JAZZ], &looped());
    for change in [Change::Next(None), Change::Play(world.song(room, JAZZ))] {
        world.change(room, change);
        world.run(5.0);
        assert_live(&world, room, JAZZ);
    }
}

#[test]
#[ignore = "slow"]
fn a_short_pause_resumes_where_it_stopped() {
    let (mut world, room) = playing(&[JAZZ], &flags());
    world.change(room, Change::Pause);
    world.run(50.0);
    world.change(room, Change::Resume);
    world.run(5.0);
    let runs = world[room].runs();
    let (_, first, count) = *runs.last().unwrap();
    let played = first + count - runs[0].1;
    assert!((1_600..1_800).contains(&played), "{runs:?}");
}

#[test]
#[ignore = "slow"]
fn a_long_pause_disconnects_the_radio_and_resumes_live() {
    let (mut world, room) = playing(&[JAZZ], &flags());
    world.change(room, Change::Pause);
    world.run(90.0);
    assert_eq!(world.disk.encoders(), 0);
    let heard = world[room].heard.len();
    world.change(room, Change::Resume);
    world.run(5.0);
    assert!(world[room].heard.len() > heard + 100);
    assert_live(&world, room, JAZZ);
}

#[test]
#[ignore = "slow"]
fn a_restarted_loop_takes_over_its_radios_and_plays_them_live() {
    let mut world = World::new();
    let room = world.listen("room", &flags());
    world.run(1.0);
    let sender = world.send("kitchen", &[JAZZ, NEWS], &looped());
    world.run(20.0);
    world.kill(sender);
    world.run(1.0);
    world.send("kitchen", &[JAZZ, NEWS], &looped());
    world.run(60.0);
    assert_eq!(world.titles(room).len(), 2);
    for radio in [JAZZ, NEWS] {
        let song = world.song(room, radio);
        world.change(room, Change::Play(song));
        world.run(5.0);
        assert_live(&world, room, radio);
    }
}

#[test]
#[ignore = "slow"]
fn a_radio_behind_the_songs_of_another_sender_is_not_recorded_meanwhile() {
    let (mut world, room) = playing(&["song", "song", "song"], &flags());
    world.send("office", &[JAZZ], &flags());
    world.run(100.0);
    assert_eq!(world.disk.encoders(), 0);
    world.run(60.0);
    assert_eq!(world[room].songs(), ["song", "song", "song", JAZZ]);
    // The sender connects to the radio 15 s before its turn.
    let (_, first, count) = *world[room].runs().last().unwrap();
    assert!(world.disk.broadcast() - (first + count) < 1_100);
}

#[test]
#[ignore = "slow"]
fn a_radio_continues_in_a_new_encoding_before_its_frame_numbers_run_out() {
    crate::base::debug::RECORDING_FRAMES.set(Some(2_000));
    for (flags, leads) in [(looped(), true), (flags(), false)] {
        let (mut world, room) = playing(if leads { &[JAZZ, NEWS] } else { &["song"] }, &flags);
        if !leads {
            world.send("office", &[JAZZ, NEWS], &flags);
            world.run(35.0);
        }
        let heard = world[room].heard.len();
        for _ in 0..10 {
            world.run(5.0);
            let (_, frame) = world[room].member().engine.node().current_song().unwrap();
            assert!(frame < 2_100, "{frame}");
        }
        let runs = world[room].runs();
        let heard = world[room].heard.len() - heard;
        // Another leader misses the last frames of the old encoding, which it has not copied yet.
        let recordings = Vec::from_iter(runs.iter().filter(|(song, ..)| *song != "song"));
        assert!(
            recordings.iter().all(|(song, ..)| *song == JAZZ),
            "{runs:?}"
        );
        assert!(!leads || recordings.len() == 1, "{runs:?}");
        for pair in recordings.windows(2) {
            let end = pair[0].1 + pair[0].2;
            assert!((end..end + 50).contains(&pair[1].1), "{runs:?}");
        }
        assert!(heard >= 50 * 50 - 1, "{heard}");
        for id in world.running() {
            assert_eq!(world[id].warnings(), [""; 0]);
        }
    }
}
