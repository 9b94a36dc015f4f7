//! Taking changes back, and the renames that rules follow.

use lanradio_core::site::SavedEdit::*;
use lanradio_core::site::room_settings::DELAY;
use lanradio_core::site::{Change, ChangeId, Edit, Refusal, Renames};
use lanradio_wire::room::VolumeChange;
use lanradio_wire::site::Value;

use super::world::{SECOND, World};

fn change(world: &mut World, host: usize, edit: Edit) -> ChangeId {
    world.edit(host, edit).change.unwrap()
}

/// Undoes the latest change, and returns what that had done.
fn undo(world: &mut World, host: usize) -> Result<String, Refusal> {
    let (id, change) = Change::find(world.site(host).document(), None)?;
    world.edit(host, Edit::Undo(id));
    Ok(change.what)
}

fn songs(world: &World) -> Vec<u64> {
    world.site(0).saved().playlists[0].songs.clone()
}

fn rename(world: &mut World, host: usize, room: &str, name: &str) {
    world.edit(host, Edit::Rename(room.into(), Some(name.into())));
    world.run(SECOND);
}

#[test]
fn changes_are_undone_latest_first_and_volumes_do_not_push_them_out() {
    let mut world = World::of(&["bar", "hall"]);
    for limit in [60, 70, 60] {
        world.edit(0, Edit::MaxVolume(Some(limit)));
    }
    for percent in 0..60 {
        world.edit(1, Edit::Volume("bar".into(), VolumeChange::To(percent)));
    }
    world.reboot(&[1]);
    for limit in [70, 60, 100] {
        assert_eq!(undo(&mut world, 1).unwrap(), "set the volume limit");
        assert_eq!(world.site(1).view().max_volume, Some(limit));
    }
    assert_eq!(undo(&mut world, 1), Err(Refusal::NothingToUndo));
    assert_eq!(world.seen(1, 0).unwrap().info.volume.percent, 59);
}

#[test]
fn named_change_is_undone_beside_another_unless_the_same_thing_has_changed() {
    let mut world = World::of(&["bar", "hall"]);
    let saved = world.edit(0, Edit::Saved(SavePlaylist("mix".into(), vec![1, 2, 3])));
    assert!(!saved.has_replaced);
    let remove_first = || Edit::Saved(RemoveFromPlaylist("mix".into(), vec![0]));
    let own = change(&mut world, 0, remove_first());
    change(&mut world, 1, remove_first());
    let undone = change(&mut world, 0, Edit::Undo(own));
    assert_eq!(songs(&world), [1, 3]);
    change(&mut world, 1, Edit::Undo(undone));
    assert_eq!(songs(&world), [3]);
    let replaced = world.edit(0, Edit::Saved(SavePlaylist("MIX".into(), vec![9])));
    assert!(replaced.has_replaced);
    world.edit(1, Edit::Saved(SavePlaylist("mix".into(), vec![8])));
    let refusal = world.submit(0, Edit::Undo(replaced.change.unwrap()));
    assert!(matches!(refusal, Err(Refusal::ChangedSince(_))));
    assert_eq!(songs(&world), [8]);
}

#[test]
fn recent_changes_name_the_undo_that_holds_and_leave_out_the_undos() {
    let mut world = World::of(&["bar", "hall"]);
    let recent = |world: &World| {
        let changes = Change::recent(world.site(1).document());
        Vec::from_iter(changes.map(|(id, _, undo)| (id, undo)))
    };
    let limit = change(&mut world, 0, Edit::MaxVolume(Some(60)));
    let name = change(&mut world, 1, Edit::SiteName(Some("Nord".into())));
    for _ in 0..2 {
        assert_eq!(recent(&world), [(name, None), (limit, None)]);
        let undo = change(&mut world, 1, Edit::Undo(limit));
        assert_eq!(recent(&world), [(name, None), (limit, Some(undo))]);
        change(&mut world, 1, Edit::Undo(undo));
        assert_eq!(world.site(1).view().max_volume, Some(60));
    }
}

#[test]
fn removed_room_comes_back_with_its_settings() {
    let mut world = World::of(&["bar", "hall"]);
    world.edit(0, Edit::Set("hall".into(), &DELAY, Value::Number(9)));
    world.stop(1);
    world.run(SECOND);
    world.edit(0, Edit::Remove("hall".into()));
    assert_eq!(undo(&mut world, 0).unwrap(), "removed the room hall");
    assert_eq!(world.seen(0, 1).unwrap().info.delay_us, 9);
}

#[test]
fn history_keeps_the_latest_hundred_changes_on_every_node() {
    let mut world = World::of(&["bar", "hall"]);
    world.network.apart.insert(0);
    for number in 0..120 {
        world.edit(number % 2, Edit::SiteName(Some(number.to_string())));
    }
    world.network.apart.clear();
    world.wait(30 * SECOND, World::has_converged);
    assert_eq!(world.site(0).document().rows("history").len(), 100);
}

#[test]
fn fifty_changes_are_undone_one_after_the_other() {
    let mut world = World::of(&["bar"]);
    for number in 0..=120 {
        world.edit(0, Edit::SiteName(Some(number.to_string())));
    }
    for _ in 0..50 {
        undo(&mut world, 0).unwrap();
    }
    assert_eq!(world.site(0).view().name.unwrap(), "70");
}

#[test]
fn reference_follows_its_room_although_another_takes_the_name() {
    let mut world = World::of(&["", ""]);
    for (host, name) in ["Gym", "Hall"].into_iter().enumerate() {
        let id = world.id(host);
        rename(&mut world, 0, &id, name);
    }
    for (room, name) in [("Gym", "Spare"), ("Hall", "Gym"), ("Spare", "Hall")] {
        rename(&mut world, 0, room, name);
    }
    let renames = Renames::of_rooms(world.site(1).document());
    assert_eq!(
        ["gym", "Hall", "Pool"].map(|name| renames.resolve(name, 0)),
        ["Hall", "Gym", "Pool"]
    );
    assert_eq!(renames.resolve("Gym", renames.generation("Gym")), "Gym");
}

#[test]
fn reference_by_id_follows_a_replacement_and_one_to_a_playlist_its_rename() {
    let mut world = World::of(&["bar", "Terrace"]);
    let old = world.id(1);
    world.stop(1);
    let new = world.add("Terrace", true);
    world.start(new);
    world.run(5 * SECOND);
    world.edit(0, Edit::Saved(SavePlaylist("mix".into(), vec![1])));
    world.edit(
        0,
        Edit::Saved(RenamePlaylist("MIX".into(), "Morning".into())),
    );
    let document = world.site(0).document();
    assert_eq!(
        Renames::of_rooms(document).resolve(&old[..8], 0),
        world.id(new)
    );
    assert_eq!(Renames::of_playlists(document).resolve("Mix", 0), "Morning");
}

#[test]
fn reference_to_the_new_name_follows_the_undo_of_a_rename_unless_another_room_has_it() {
    for (other, expected) in [("bar", "Hall"), ("Aula", "Aula")] {
        let mut world = World::of(&["", other]);
        let id = world.id(0);
        rename(&mut world, 0, &id, "Hall");
        rename(&mut world, 0, "Hall", "Aula");
        undo(&mut world, 0).unwrap();
        let renames = Renames::of_rooms(world.site(0).document());
        assert_eq!(
            ["Hall", "Aula"].map(|name| renames.resolve(name, 0)),
            ["Hall", expected]
        );
    }
}

#[test]
fn change_that_a_later_one_builds_on_is_not_undone() {
    let mut world = World::of(&["", ""]);
    let [hall, gym] = [0, 1].map(|host| world.seen(0, host).unwrap().info.id.to_string());
    rename(&mut world, 0, &hall, "Hall");
    let to = |room: &str, name: &str| Edit::Rename(room.into(), Some(name.into()));
    let save = |name: &str| Edit::Saved(SavePlaylist(name.into(), vec![1]));
    let renamed = Edit::Saved(RenamePlaylist("b".into(), "c".into()));
    world.edit(0, save("b"));
    for (own, later) in [
        (to(&hall, "Office"), to(&gym, "hall")),
        (save("a"), Edit::Saved(AddToPlaylist("a".into(), vec![2]))),
        (renamed, save("B")),
    ] {
        let own = change(&mut world, 0, own);
        world.run(SECOND);
        let later = change(&mut world, 1, later);
        let refusal = world.submit(0, Edit::Undo(own));
        assert!(matches!(refusal, Err(Refusal::ChangedSince(_))));
        world.edit(1, Edit::Undo(later));
        world.edit(0, Edit::Undo(own));
    }
}
