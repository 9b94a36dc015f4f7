//! Tests that a loop and a fallback follow changes to their folders, and that picks follow changes to their files.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use super::super::site_library::FOLDER;
use super::super::{Id, World, flags};
use super::rooms;
use crate::features::library::request::{Enqueue, When};
use crate::features::station::participant::Role;
use crate::sources::song_list::Songs;
use lanradio_catalog::{Catalog, FolderIndexBuilder, Record};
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

/// Two seconds into a loop of these picks, which last four seconds each. The bar leads, and the `owner` is the hall or the bar.
fn picked(songs: &[&str], owner: usize) -> (World, Id) {
    let (mut world, hall, bar) = rooms(4);
    world.pick(bar, &["z"], When::End);
    let request = Enqueue {
        repeat: true,
        ..world.choose(songs, When::Replace)
    };
    world.enqueue([hall, bar][owner], request).unwrap();
    world.run(2.0);
    (world, hall)
}

#[test]
#[ignore = "slow"]
fn changed_pick_keeps_its_id_and_plays_anew_once_it_is_off_air() {
    for owner in [0, 1] {
        let (mut world, hall) = picked(&["a", "b"], owner);
        let ids = ["a", "b"].map(|song| world.song(hall, song));
        world.disk.put("a", 6);
        world.disk.put("b", 3);
        world.offer(hall, &["a", "b"]);
        world.run(16.0);
        let runs = world[hall].runs();
        let runs = Vec::from_iter(runs.into_iter().filter(|(song, ..)| *song != "z"));
        assert_eq!(
            runs[..4],
            [("a", 0, 200), ("b", 0, 150), ("a", 0, 300), ("b", 0, 150)]
        );
        assert_eq!(["a", "b"].map(|song| world.song(hall, song)), ids);
    }
}

#[test]
#[ignore = "slow"]
fn changed_pick_that_follows_itself_is_renewed_too() {
    let (mut world, hall) = picked(&["a"], 0);
    world.disk.put("a", 6);
    world.offer(hall, &["a"]);
    world.run(16.0);
    let runs = world[hall].runs();
    let runs = Vec::from_iter(runs.into_iter().filter(|(song, ..)| *song != "z"));
    assert_eq!(runs[..3], [("a", 0, 200), ("a", 0, 300), ("a", 0, 300)]);
}

#[test]
#[ignore = "slow"]
fn deleted_picks_leave_once_they_are_off_air() {
    let (mut world, hall) = picked(&["a", "b", "c"], 0);
    let catalog = world[hall].member().site_library.catalog();
    let kept = catalog.by_path("c").unwrap();
    let mut index = FolderIndexBuilder::new(catalog.folder_indexes_of(kept.id()).next().unwrap());
    let record = Record {
        id: kept.id(),
        source: kept.source(),
        path: "c".into(),
        frames: kept.frames(),
        ..Record::default()
    };
    index.push(&record).unwrap();
    let catalog = Catalog::new(vec![(index.build().into(), true)], &BTreeSet::new());
    let library = &world[hall].member().site_library;
    library.set_for_test(Arc::new(catalog), Vec::new());
    world.run(8.0);
    assert_eq!(world.titles(hall), ["c*"]);
    assert!(world[hall].runs().contains(&("a", 0, 200)));
    assert!(!world[hall].songs().contains(&"b"));
}

#[test]
#[ignore = "slow"]
fn loop_whose_songs_are_all_deleted_keeps_them() {
    let (mut world, hall) = picked(&["a", "b"], 0);
    world.change(
        hall,
        lanradio_wire::command::Change::Repeat(lanradio_wire::command::Repeat::All),
    );
    let catalog = world[hall].member().site_library.catalog();
    let song = catalog.by_path("a").unwrap().id();
    let emptied = FolderIndexBuilder::new(catalog.folder_indexes_of(song).next().unwrap());
    let catalog = Catalog::new(vec![(emptied.build().into(), true)], &BTreeSet::new());
    let library = &world[hall].member().site_library;
    library.set_for_test(Arc::new(catalog), Vec::new());
    world.run(12.0);
    assert_eq!(world.titles(hall).len(), 2);
}
