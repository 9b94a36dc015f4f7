//! Edits of something saved, on disks that are slow or fail.

use lanradio_core::site::room_settings::DELAY;
use lanradio_core::site::{Change, Edit, Guard, Refusal, SavedEdit};
use lanradio_wire::room::VolumeChange;
use lanradio_wire::site::{Body, Field, Key, Value};

use super::disk::Health;
use super::world::{SECOND, World};

const COMMAND: u64 = 7;

fn add_song() -> Edit {
    Edit::Saved(SavedEdit::AddToPlaylist("mix".into(), vec![1]))
}

fn songs(world: &World, host: usize) -> Vec<u64> {
    let saved = world.site(host).saved();
    let songs = saved.playlists.iter().flat_map(|list| &list.songs);
    songs.copied().collect()
}

fn set_disks(world: &mut World, health: Health) {
    for host in &mut world.hosts {
        host.disk.health = health;
    }
}

/// Sends the command that adds a song.
fn command(world: &mut World, host: usize, ticket: u64) -> Result<(), Refusal> {
    let guard = Guard {
        command: Some(COMMAND),
        ..Guard::default()
    };
    world.input(host, |site, now| {
        site.handle_guarded_edit(ticket, add_song(), guard, now)
    })
}

fn listing(world: &World) -> Vec<bool> {
    let running = world.running().into_iter();
    running
        .map(|host| world.site(host).has_unstored_change())
        .collect()
}

#[test]
fn edit_waits_for_a_slow_disk_and_then_survives_a_power_cut() {
    for editor in [0, 1] {
        let mut world = World::of(&["bar", "hall"]);
        world.hosts[0].disk.health = Health::Slow;
        world.hosts[1].disk.health = Health::Failing;
        let ticket = world.submit(editor, add_song()).unwrap();
        let waited_us = world.wait(20 * SECOND, |world| world.done.contains_key(&ticket));
        assert!(waited_us > 5 * SECOND && world.done[&ticket].is_stored);
        assert_eq!(listing(&world), [false; 2]);
        set_disks(&mut world, Health::Good);
        world.reboot(&[0]);
        assert_eq!(songs(&world, 0), [1]);
    }
}

#[test]
fn listener_founds_no_second_site_while_a_resident_is_reading_a_slow_disk() {
    let mut world = World::of(&["bar"]);
    let laptop = world.add("laptop", false);
    world.hosts[0].disk.health = Health::Slow;
    world.reboot(&[0, laptop]);
    let ticket = world.submit(laptop, add_song()).unwrap();
    world.wait(20 * SECOND, |world| world.done.contains_key(&ticket));
    world.run(20 * SECOND);
    assert_eq!([songs(&world, 0), songs(&world, laptop)], [[1]; 2]);
}

#[test]
fn edits_that_wait_for_a_disk_hold_up_no_volume() {
    let mut world = World::of(&["bar"]);
    set_disks(&mut world, Health::Slow);
    while world.submit(0, add_song()).is_ok() {}
    let volume = Edit::Volume("bar".into(), VolumeChange::To(30));
    let ticket = world.submit(0, volume).unwrap();
    assert!(world.done[&ticket].is_applied);
}

#[test]
fn edit_that_every_disk_fails_stays_in_force_and_is_listed_until_one_has_it() {
    for health in [Health::Failing, Health::Hanging] {
        let mut world = World::of(&["bar", "hall"]);
        set_disks(&mut world, health);
        for host in [0, 1] {
            let ticket = 1_000 + host as u64;
            command(&mut world, host, ticket).unwrap();
            world.run(15 * SECOND);
            assert!(world.unstored.contains(&ticket) && world.done.is_empty());
            assert_eq!([songs(&world, 0), songs(&world, 1)], [[1]; 2]);
            assert_eq!(listing(&world), [true; 2]);
        }
        world.hosts[1].disk.health = Health::Good;
        world.run(40 * SECOND);
        command(&mut world, 0, 1_002).unwrap();
        world.wait(2 * SECOND, |world| world.done.contains_key(&1_002));
        world.cut_power(1);
        world.run(15 * SECOND);
        assert_eq!(listing(&world), [false]);
        world.reboot(&[1]);
        assert_eq!(songs(&world, 1), [1]);
    }
}

#[test]
fn edit_is_refused_beforehand_while_no_disk_works() {
    let mut world = World::of(&["bar", "hall"]);
    world.edit(0, Edit::WishLimit(5));
    set_disks(&mut world, Health::Failing);
    for host in [0, 1] {
        world.input(host, |site, now| site.renew_file(now));
    }
    world.run(SECOND);
    let digest = world.site(0).document().digest();
    for host in [0, 1] {
        assert_eq!(command(&mut world, host, 1_000), Err(Refusal::NoDisk));
        world.run(SECOND);
        assert_eq!(world.site(host).document().digest(), digest);
    }
    assert_eq!(listing(&world), [false; 2]);
    let volume = Edit::Volume("bar".into(), VolumeChange::To(30));
    assert!(world.edit(1, volume).is_applied);
    assert!(world.edit(1, Edit::Tune("bar".into(), None)).is_applied);
    let visitor = world.add("laptop", false);
    world.start(visitor);
    world.run(2 * SECOND);
    let delay = Edit::Set("laptop".into(), &DELAY, Value::Number(9));
    assert!(world.edit(0, delay).is_applied);
}

#[test]
fn repeated_command_is_not_confirmed_before_its_change_has_arrived() {
    let mut world = World::of(&["bar", "hall"]);
    world.network.apart.insert(0);
    command(&mut world, 0, 1_000).unwrap();
    let author = world.site(0);
    let (process, site) = (author.process(), author.id());
    let history = author.document().fields();
    let history = history.filter(|(key, _)| key.table == "history");
    let mut fields: Vec<(Key, Field)> = history
        .map(|(key, field)| (key.clone(), field.clone()))
        .collect();
    let deliver = |world: &mut World, fields| {
        let (from, body) = (([10, 0, 0, 0], 1).into(), Body::Fields { fields, site });
        let merged = world.input(1, |site, now| site.handle_message(from, process, body, now));
        merged.unwrap();
    };
    deliver(&mut world, fields.clone());
    assert_eq!(command(&mut world, 1, 1_001), Err(Refusal::Busy));

    // Earlier releases have stored entries that were deleted.
    for (_, field) in &mut fields {
        field.stamp.counter += 1;
        field.value = None;
    }
    deliver(&mut world, fields);
    assert_eq!(Change::of_command(world.site(1).document(), COMMAND), None);
    command(&mut world, 1, 1_001).unwrap();
    assert_eq!(songs(&world, 1), [1]);
}
