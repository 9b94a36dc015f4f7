//! Tests that a loop and a fallback follow changes to their folders.

use std::path::PathBuf;

use super::super::site_library::FOLDER;
use super::super::{Id, World, flags};
use super::rooms;
use crate::features::station::participant::Role;
use crate::sources::song_list::Songs;
use lanradio_wire::command::Change;

/// `send --loop FOLDER` or `send --fallback FOLDER`, two seconds into the first of a, c and x.
fn sending(is_fallback: bool) -> (World, Id, Id) {
    let (mut world, hall, _) = rooms(10);
    world.offer(hall, &[""; 0]);
    let names = ["a", "c", "x"];
    let files = names.map(|file| PathBuf::from(file).into()).into();
    let folders = vec![FOLDER.into()];
    let mut songs = Songs::default();
    if is_fallback {
        songs.fallback = files;
        songs.fallback_folders = folders;
    } else {
        songs.files = files;
        songs.folders = folders;
        songs.is_looped = true;
    }
    let mut sources = world.sources(&flags());
    sources.music.encoding.has_fallback = is_fallback;
    sources.music.list(songs).unwrap();
    let sender = world.start("kitchen", &flags(), Role::Send, sources);
    world.offer(sender, &names);
    world.run(2.0);
    (world, hall, sender)
}

#[test]
#[ignore = "slow"]
fn new_files_join_and_deleted_ones_leave_once_they_are_over() {
    let (mut world, hall, sender) = sending(false);
    world.offer(sender, &["b", "c", "y"]);
    world.run(43.0);
    assert_eq!(world.titles(hall), ["c*", "y", "b"]);
    assert_eq!(world[hall].runs()[0], ("a", 0, 500));
    assert_eq!(world[hall].songs(), ["a", "c", "y", "b", "c"]);
}

#[test]
fn the_fallback_follows_its_folder_too() {
    let (mut world, hall, sender) = sending(true);
    world.offer(sender, &["a", "x", "y"]);
    world.run(42.0);
    assert_eq!(world[hall].songs(), ["a", "x", "y", "a", "x"]);
}

#[test]
fn a_changed_file_is_encoded_again_in_its_place() {
    let (mut world, hall, sender) = sending(false);
    world.disk.put("c", 4);
    world.offer(sender, &["a", "c", "x"]);
    world.run(20.0);
    assert_eq!(world.titles(hall), ["a", "c", "x*"]);
    assert_eq!(world.queue(hall)["songs"][1]["duration_ms"], 4_000);
    assert_eq!(world[hall].runs()[..2], [("a", 0, 500), ("c", 0, 200)]);
}

#[test]
fn a_cleared_loop_follows_its_folder_only_after_an_undo() {
    let (mut world, hall, sender) = sending(false);
    world.change(hall, Change::Clear);
    world.offer(sender, &["a", "b", "c", "x"]);
    world.run(1.0);
    assert_eq!(world.titles(hall), ["a*"]);
    world.undo(hall).unwrap();
    world.run(1.0);
    assert_eq!(world.titles(hall), ["a*", "b", "c", "x"]);
}

#[test]
fn removed_songs_stay_away_and_an_absent_disk_deletes_nothing() {
    let (mut world, hall, sender) = sending(false);
    let song = world.song(hall, "c");
    world.change(hall, Change::Remove(song));
    world.set_available(sender, false);
    world.run(2.0);
    world.offer(sender, &[""; 0]);
    world.run(2.0);
    world.disk.put("c", 4);
    world.offer(sender, &["a", "b", "c", "x"]);
    world.run(2.0);
    assert_eq!(world.titles(hall), ["a*", "b", "x"]);
}
