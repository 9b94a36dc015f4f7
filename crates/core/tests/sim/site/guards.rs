//! Edits that carry a revision or ask first, and those that name an entry of a playlist.

use lanradio_core::site::SavedEdit::*;
use lanradio_core::site::{Change, Edit, Guard, GuestMode, Radio, Refusal, backup};

use super::disk::Health;
use super::world::{SECOND, World};

const ASKING: Guard = Guard {
    revision: None,
    asks_first: true,
    command: None,
};

/// The guard of a client that looks at `host` now.
fn seeing(world: &World, host: usize) -> Guard {
    Guard {
        revision: Some(Change::revision(world.site(host).document())),
        ..Guard::default()
    }
}

/// Begins an edit. Its ticket is beyond those of `World::submit`.
fn submit(world: &mut World, host: usize, edit: Edit, guard: Guard) -> Result<u64, Refusal> {
    let ticket = 1_000 + (world.done.len() * 2 + host) as u64;
    world.input(host, |site, now| {
        site.handle_guarded_edit(ticket, edit, guard, now)
    })?;
    Ok(ticket)
}

fn edit(world: &mut World, host: usize, edit: Edit, guard: Guard) -> Result<(), Refusal> {
    let ticket = submit(world, host, edit, guard)?;
    world.wait(2 * SECOND, |world| world.done.contains_key(&ticket));
    Ok(())
}

fn name(name: &str) -> Edit {
    Edit::SiteName(Some(name.into()))
}

#[test]
fn edit_is_refused_only_if_it_would_overwrite_a_change_after_its_revision() {
    let mut world = World::of(&["bar", "hall"]);
    let seen = seeing(&world, 0);
    world.edit(1, name("Nord"));
    let refusal = Refusal::Stale("set the site's name".into());
    assert_eq!(edit(&mut world, 0, name("Süd"), seen), Err(refusal));
    edit(&mut world, 0, Edit::WishLimit(7), seen).unwrap();
    edit(&mut world, 0, name("Nord"), seen).unwrap();
    let present = seeing(&world, 1);
    edit(&mut world, 0, name("Süd"), present).unwrap();
    assert_eq!(world.site(1).view().name.unwrap(), "Süd");
}

#[test]
fn revision_that_the_history_has_forgotten_overwrites_nothing() {
    let mut world = World::of(&["bar"]);
    let empty = seeing(&world, 0);
    world.edit(0, Edit::WishLimit(99));
    let early = seeing(&world, 0);
    world.edit(0, name("Nord"));
    for limit in 1..=110 {
        world.edit(0, Edit::WishLimit(limit % 2 + 1));
    }
    for seen in [empty, early] {
        let result = edit(&mut world, 0, name("Süd"), seen);
        assert!(matches!(result, Err(Refusal::Stale(_))));
    }
}

#[test]
fn change_that_arrives_late_is_not_taken_for_seen() {
    let mut world = World::of(&["bar", "hall"]);
    world.network.apart.insert(0);
    world.edit(1, name("Nord"));
    for limit in 1..4 {
        world.edit(0, Edit::WishLimit(limit));
    }
    let seen = seeing(&world, 0);
    world.network.apart.clear();
    world.wait(30 * SECOND, World::has_converged);
    let result = edit(&mut world, 0, name("Süd"), seen);
    assert!(matches!(result, Err(Refusal::Stale(_))));
}

#[test]
fn two_edits_at_the_same_instant_are_both_confirmed_and_one_holds_everywhere() {
    let mut world = World::of(&["bar", "hall"]);
    let seen = seeing(&world, 0);
    let names = ["Nord", "Süd"];
    let tickets = [0, 1].map(|host| submit(&mut world, host, name(names[host]), seen).unwrap());
    world.run(3 * SECOND);
    assert!(tickets.iter().all(|ticket| world.done[ticket].is_stored));
    assert!(world.has_converged());
    let shown = world.site(0).view().name.unwrap();
    let winner = names.iter().position(|name| *name == shown).unwrap();
    let change = world.done[&tickets[winner]].change.unwrap();
    world.edit(0, Edit::Undo(change));
    assert_eq!(world.site(1).view().name, None);
}

#[test]
fn edit_that_would_replace_or_merge_something_asks_first() {
    let mut world = World::of(&["", "gym"]);
    let id = world.seen(0, 0).unwrap().info.id.to_string();
    let playlist = |name: &str| Edit::Saved(SavePlaylist(name.into(), vec![1]));
    let radio = |name: &str| Edit::Saved(SaveRadio(name.into(), "http://a.invalid/".into()));
    let rename = |room: &str, name: &str| Edit::Rename(room.into(), Some(name.into()));
    for harmless in [playlist("mix"), radio("jazz"), rename(&id, "Office")] {
        edit(&mut world, 0, harmless, ASKING).unwrap();
    }
    world.run(SECOND);
    for (risky, words) in [
        (playlist("MIX"), "playlist “mix” is replaced"),
        (radio("Jazz"), "radio “jazz” is replaced"),
        (rename(&id, "Gym"), "“Office” and “gym” become one room"),
        (
            Edit::Guests(GuestMode::Wishes),
            "every phone becomes a guest",
        ),
    ] {
        let digest = world.site(0).document().digest();
        let refusal = edit(&mut world, 0, risky.clone(), ASKING).unwrap_err();
        assert!(refusal.to_string().contains(words), "{refusal}");
        assert_eq!(world.site(0).document().digest(), digest);
        edit(&mut world, 0, risky, Guard::default()).unwrap();
    }
}

#[test]
fn restore_asks_first_if_it_would_make_every_phone_a_guest() {
    let mut world = World::of(&["bar"]);
    world.edit(0, Edit::Guests(GuestMode::Wishes));
    let restore = Edit::Import(backup(world.site(0).document()));
    edit(&mut world, 0, restore.clone(), ASKING).unwrap();
    world.edit(0, Edit::Guests(GuestMode::Off));
    let refusal = edit(&mut world, 0, restore.clone(), ASKING).unwrap_err();
    assert!(refusal.to_string().contains("every phone becomes a guest"));
    edit(&mut world, 0, restore, Guard::default()).unwrap();
}

#[test]
fn entry_means_the_same_song_after_other_edits() {
    let mut world = World::of(&["bar", "hall"]);
    let saved = |world: &mut World, host, edit| {
        world.edit(host, Edit::Saved(edit));
        world.site(0).saved().playlists[0].clone()
    };
    let mix = || "mix".to_owned();
    let ids = saved(&mut world, 0, SavePlaylist(mix(), vec![1, 2, 1, 4, 5])).entries;
    saved(&mut world, 1, RemoveFromPlaylist(mix(), vec![0]));
    for (edit, songs) in [
        (RemoveEntry(mix(), ids[2]), [2, 4, 5]),
        (MoveEntry(mix(), ids[1], Some(ids[3])), [4, 2, 5]),
        (MoveEntry(mix(), ids[4], Some(ids[3])), [4, 5, 2]),
        (MoveEntry(mix(), ids[1], None), [2, 4, 5]),
    ] {
        assert_eq!(saved(&mut world, 0, edit).songs, songs);
    }
    let again = world.submit(0, Edit::Saved(RemoveEntry(mix(), ids[0])));
    assert_eq!(again, Err(Refusal::NoSuchEntry(mix())));
    let behind = world.submit(0, Edit::Saved(MoveEntry(mix(), ids[1], Some(ids[0]))));
    assert!(matches!(behind, Err(Refusal::Stale(_))), "{behind:?}");
}

#[test]
fn radio_is_renamed_in_one_change_but_not_onto_another() {
    let mut world = World::of(&["bar"]);
    let radio = |name: &str| Radio {
        name: name.into(),
        address: format!("http://{name}.invalid/"),
        ..Radio::default()
    };
    for Radio { name, address, .. } in [radio("jazz"), radio("news")] {
        world.edit(0, Edit::Saved(SaveRadio(name, address)));
    }
    let change = |name| Edit::Saved(ChangeRadio("jazz".into(), radio(name)));
    let taken = Refusal::RadioExists("news".into());
    assert_eq!(world.submit(0, change("news")), Err(taken));
    let before = world.site(0).saved().radios.clone();
    let renamed = world.edit(0, change("blues")).change.unwrap();
    let blues = Radio {
        id: before[0].id.clone(),
        ..radio("blues")
    };
    assert_eq!(world.site(0).saved().radios, [blues, before[1].clone()]);
    world.edit(0, Edit::Undo(renamed));
    assert_eq!(world.site(0).saved().radios, before);
}

#[test]
fn command_that_is_repeated_through_another_node_makes_one_change() {
    let mut world = World::of(&["bar", "hall"]);
    let guard = Guard {
        command: Some(7),
        ..Guard::default()
    };
    let changes = [0, 1].map(|host| {
        let add = Edit::Saved(AddToPlaylist("mix".into(), vec![1]));
        let ticket = submit(&mut world, host, add, guard).unwrap();
        world.run(SECOND);
        world.done[&ticket].change.unwrap()
    });
    assert_eq!(changes[0], changes[1]);
    assert_eq!(world.site(1).saved().playlists[0].songs, [1]);
}

#[test]
fn repeated_command_is_confirmed_only_once_a_disk_has_its_change() {
    for do_disks_recover in [true, false] {
        let mut world = World::of(&["bar", "hall"]);
        let guard = Guard {
            command: Some(7),
            ..Guard::default()
        };
        let add = || Edit::Saved(AddToPlaylist("mix".into(), vec![1]));
        let set_disks = |world: &mut World, health| {
            for host in &mut world.hosts {
                host.disk.health = health;
            }
        };
        set_disks(&mut world, Health::Hanging);
        submit(&mut world, 0, add(), guard).unwrap();
        world.run(SECOND / 10);
        world.cut_power(0);
        let ticket = submit(&mut world, 1, add(), guard).unwrap();
        world.run(2 * SECOND);
        assert!(!world.done.contains_key(&ticket));
        if do_disks_recover {
            set_disks(&mut world, Health::Good);
            world.input(1, |_, _| ());
            world.wait(2 * SECOND, |world| world.done.contains_key(&ticket));
            assert!(world.done[&ticket].is_stored);
            world.reboot(&[1]);
        } else {
            world.wait(12 * SECOND, |world| world.unstored.contains(&ticket));
        }
        assert_eq!(world.site(1).saved().playlists[0].songs, [1]);
    }
}
