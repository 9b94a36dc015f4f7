//! Queues of thousands of very short songs.

use std::time::Duration;

use super::*;
use crate::features::library::request::When;
use lanradio_wire::command::Repeat;

/// A room that offers this many songs of one second, and has added them all to the queue.
fn owner_of(world: &mut World, count: usize) -> Id {
    let songs = Vec::from_iter((0..count).map(|number| format!("s{number}")));
    for song in &songs {
        world.disk.put(song, 1);
    }
    let owner = world.listen("owner", &flags());
    world.offer(owner, &songs);
    world.run(1.0);
    world.pick(
        owner,
        &Vec::from_iter(songs.iter().map(String::as_str)),
        When::End,
    );
    owner
}

#[test]
#[ignore = "slow"]
fn room_with_the_files_exits_within_20_s_although_each_request_is_slow() {
    let mut world = World::new();
    let room = world.listen("room", &flags());
    world[room].fetch_delay = Duration::from_millis(100);
    let owner = owner_of(&mut world, 2_000);
    world.run(5.0);
    world[owner].is_stopping = true;
    world.run(20.0);
    assert!(
        matches!(world[owner].exit, Some(Ok(()))),
        "{}",
        world[owner].status.0
    );
    world[room].heard.clear();
    world.run(60.0);
    assert!(world[room].songs().len() >= 60);
}

#[test]
#[ignore = "slow"]
fn follower_learns_that_its_songs_are_copied_although_commands_keep_coming() {
    let mut world = World::with(&["first"]);
    let leader = world.send("hall", &["first"], &looped());
    world.run(1.0);
    let songs = Vec::from_iter((0..800).map(|number| format!("s{number}")));
    for song in &songs {
        world.disk.put(song, 1);
    }
    let sender = world.send("desk", &songs, &flags());
    world.run(2.0);
    world[sender].is_stopping = true;
    for _ in 0..30 {
        world.change(leader, Change::Repeat(Repeat::All));
        world.run(1.5);
    }
    assert!(
        matches!(world[sender].exit, Some(Ok(()))),
        "{}",
        world[sender].status.0
    );
    assert_eq!(world[sender].warnings(), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn song_that_is_put_before_enough_encoded_ones_plays_without_a_gap_after_it() {
    let mut world = World::new();
    let room = world.listen("room", &flags());
    let owner = owner_of(&mut world, 150);
    world.run(10.0);
    let (began, heard) = (world.now, world[room].output().audible);
    world.pick(owner, &["s149"], When::Next);
    world.run(8.0);
    let due = world.now.since(began).as_millis() as usize / 20;
    let heard = world[room].output().audible - heard;
    assert!(
        heard + 2 >= due,
        "{heard} of {due}: {:?}",
        world[room].runs()
    );
    assert!(world[room].songs().contains(&"s149"));
}
