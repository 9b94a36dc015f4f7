//! Tests with files that disappear, are damaged, or are very numerous or very long.

use super::{Flags, World, flags, looped};
use crate::features::station::participant::Place;
use lanradio_wire::command::Change;

/// A world with `count` songs of this length, and their names.
fn folder(count: usize, seconds: u64) -> (World, Vec<String>) {
    let world = World::new();
    let names = (0..count).map(|n| format!("s{n}")).collect::<Vec<_>>();
    for name in &names {
        world.disk.put(name, seconds);
    }
    (world, names)
}

#[test]
#[ignore = "slow"]
fn songs_of_a_folder_that_is_away_are_unavailable_until_it_returns() {
    for flags in [flags(), looped()] {
        let (mut world, names) = folder(200, 60);
        let room = world.listen("room", &super::flags());
        let sender = world.send("kitchen", &names, &flags);
        world.wait_event(sender, "safe");
        world.disk.set_away(true);
        world.wait_event(sender, "warning");
        world.run(8.0);
        assert_eq!(world.titles(room).len(), 200);
        assert!(
            world[room].events("unavailable").pop().unwrap()["file_missing"].as_u64() > Some(190)
        );
        world.disk.set_away(false);
        world.run(4.0);
        assert_eq!(world[room].events("unavailable").pop().unwrap()["songs"], 0);
        assert!(
            matches!(world[sender].warnings()[..], [text] if text.contains("no such file")),
            "{:?}",
            world[sender].warnings()
        );
        world.run(5.0 * 60.0);
        assert_eq!(world[room].songs(), names[..6]);
    }
}

#[test]
#[ignore = "slow"]
fn thousand_songs_on_a_share_that_hangs_are_skipped_at_once_and_return_with_it() {
    let mut world = World::new();
    let mut names = Vec::from_iter((0..1_000).map(|n| format!("nas/{n}")));
    names.push("local".into());
    for name in &names {
        world.disk.put(name, 60);
    }
    let room = world.listen("room", &flags());
    let sender = world.send("kitchen", &names, &looped());
    world.disk.set_hanging(Some("nas"));
    world.run(10.0);
    assert_eq!(world[room].songs(), ["local"]);
    assert_eq!(world[sender].warnings().len(), 1);
    world.disk.set_hanging(None);
    world.run(3.0 * 60.0);
    assert!(world[room].songs().contains(&"nas/0"));
}

#[test]
#[ignore = "slow"]
fn song_whose_share_hangs_in_its_middle_is_missing_until_the_share_is_back() {
    let mut world = World::new();
    world.disk.put("nas/long", 60 * 60);
    world.disk.put("local", 60);
    world.listen("room", &flags());
    let sender = world.send("kitchen", &["nas/long", "local"], &looped());
    world.run(5.0);
    let missing_after = |world: &mut World, hanging, seconds| {
        world.disk.set_hanging(hanging);
        world.run(seconds);
        let queue = world[sender].member().engine.node().plan().queue();
        queue.entries().filter(|entry| entry.is_missing).count()
    };
    assert_eq!(missing_after(&mut world, Some("nas"), 60.0), 1);
    assert_eq!(missing_after(&mut world, None, 5.0), 0);
}

#[test]
fn loop_skips_its_missing_end_without_a_pause() {
    let (mut world, names) = folder(4, 2);
    let room = world.listen("room", &flags());
    world.send("kitchen", &names, &looped());
    world.disk.delete("s2");
    world.disk.delete("s3");
    world.run(8.0);
    assert_eq!(world[room].songs(), ["s0", "s1", "s0", "s1"]);
}

#[test]
fn playlist_with_nothing_encoded_waits_briefly_for_its_folder() {
    let (mut world, names) = folder(3, 2);
    let room = world.listen("room", &flags());
    let sender = world.send("kitchen", &names, &flags());
    world.disk.set_away(true);
    world.run(5.0);
    world.disk.set_away(false);
    world.wait_success(sender);
    assert_eq!(world[room].songs(), names);
}

#[test]
fn file_that_never_returns_is_named_and_fails_the_command() {
    let (mut world, names) = folder(3, 2);
    let room = world.listen("room", &flags());
    let sender = world.send("kitchen", &names, &flags());
    world.disk.delete("s1");
    assert_eq!(world.wait_failure(sender), "1 file was skipped, see above");
    assert!(matches!(world[sender].warnings()[..], [text] if text.starts_with("s1: no such file")));
    assert_eq!(world[room].songs(), ["s0", "s2"]);
}

#[test]
fn files_that_open_but_give_no_packet_are_skipped_once() {
    let (mut world, names) = folder(5, 0);
    world.disk.put("s2", 1);
    let room = world.listen("room", &flags());
    let sender = world.send("kitchen", &names, &flags());
    assert_eq!(
        world.wait_failure(sender),
        "4 files were skipped, see above"
    );
    assert_eq!(world[sender].warnings().len(), 4);
    assert_eq!(world[room].songs(), ["s2"]);
}

#[test]
#[ignore = "slow"]
fn clear_ends_a_large_folder_and_the_next_song_plays() {
    let (mut world, names) = folder(4_100, 8);
    world.disk.put("wish", 3);
    let room = world.listen("room", &flags());
    let sender = world.send("kitchen", &names, &flags());
    world.run(4.0);
    assert_eq!(
        world[room].member().engine.node().plan().queue().len(),
        4_100
    );
    world.change(sender, Change::Clear);
    world.wait_success(sender);
    let adder = world.add(&["wish"], Place::End);
    world.wait_success(adder);
    world.run(5.0);
    assert_eq!(world[room].songs(), ["s0", "wish"]);
}

#[test]
#[ignore = "slow"]
fn looped_song_that_exceeds_the_cache_is_encoded_again_for_the_next_lap() {
    let (mut world, names) = folder(1, 25 * 60);
    let sender = world.send(
        "kitchen",
        &names,
        &Flags {
            cache_bytes: 600_000,
            ..looped()
        },
    );
    world.run(25.0 * 60.0 - 10.0);
    let room = world.listen("room", &super::no_standby());
    world.run(20.0);
    assert!(
        matches!(world[room].runs()[..], [("s0", first, count), ("s0", ..50, _)] if first + count == 75_000),
        "{:?}",
        world[room].runs()
    );
    assert!(world[sender].exit.is_none());
}
