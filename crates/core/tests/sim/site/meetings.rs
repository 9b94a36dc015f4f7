//! Computers that are carried between buildings, and sites without a resident.

use lanradio_core::site::{Edit, Refusal, SavedEdit};

use super::disk::Health;
use super::world::{SECOND, World};

fn radio(name: &str) -> Edit {
    Edit::Saved(SavedEdit::SaveRadio(
        name.into(),
        "http://fm.example/".into(),
    ))
}

fn radios(world: &World, host: usize) -> Vec<String> {
    let saved = world.site(host).saved();
    saved
        .radios
        .iter()
        .map(|radio| radio.name.clone())
        .collect()
}

fn rooms(world: &World, host: usize) -> Vec<String> {
    let rooms = world.site(host).view().rooms;
    rooms.iter().map(|room| room.name().into()).collect()
}

fn start(world: &mut World, name: &str, is_resident: bool, is_apart: bool) -> usize {
    let host = world.add(name, is_resident);
    world.network.apart.extend(is_apart.then_some(host));
    world.start(host);
    world.run(5 * SECOND);
    host
}

/// Takes a running computer to the café or to the school, which are the two sides of the partition.
fn carry(world: &mut World, host: usize, to_cafe: bool) {
    world.network.apart.remove(&host);
    world.network.apart.extend(to_cafe.then_some(host));
    world.run(30 * SECOND);
}

/// A school of three boxes with a radio, and the only box of a café that has made this edit.
fn school_and_cafe(edit: Edit) -> (World, usize) {
    let mut world = World::of(&["gym", "hall", "office"]);
    world.edit(0, radio("school"));
    world.edit(0, Edit::SiteName(Some("School".into())));
    let cafe = start(&mut world, "bar", true, true);
    world.edit(cafe, edit);
    (world, cafe)
}

#[test]
fn visitor_plays_along_and_carries_nothing_in_either_direction() {
    let (mut world, cafe) = school_and_cafe(radio("cafe"));
    let laptop = start(&mut world, "laptop", false, false);
    let before = [0, cafe].map(|host| world.site(host).document().digest());
    for (to_cafe, radio) in [(true, "cafe"), (false, "school")] {
        carry(&mut world, laptop, to_cafe);
        assert_eq!(radios(&world, laptop), [radio]);
    }
    assert_eq!(
        [0, cafe].map(|host| world.site(host).document().digest()),
        before
    );
    assert!(world.hosts[laptop].disk.file.is_empty());
}

#[test]
fn box_from_a_larger_site_stays_apart_until_it_is_told_to_join() {
    for edit in [radio("cafe"), Edit::MaxVolume(Some(60))] {
        let (mut world, cafe) = school_and_cafe(edit);
        let before = (radios(&world, cafe), world.site(cafe).view().max_volume);
        carry(&mut world, 0, true);
        world.run(300 * SECOND);
        assert_eq!(rooms(&world, cafe), ["bar"]);
        assert_eq!(radios(&world, 0), ["school"]);
        assert_eq!(
            [0, cafe].map(|host| world.site(host).nodes_apart().count()),
            [1, 1]
        );
        assert_eq!(
            [0, cafe].map(|host| world.site(host).is_newcomer()),
            [true, false]
        );
        world
            .input(0, |site, now| site.join_other_site(now))
            .unwrap();
        world.run(5 * SECOND);
        assert_eq!(world.hosts[0].backups, 1);
        world.reboot(&[0]);
        let view = world.site(0).view();
        assert_eq!((radios(&world, 0), view.max_volume), before);
        assert_eq!(
            (rooms(&world, 0), view.name),
            (vec!["bar".into(), "gym".into()], None)
        );
    }
}

#[test]
fn new_boxes_that_have_met_are_one_site_however_soon_the_network_splits() {
    for met_for_ms in (200..=2000).step_by(100) {
        let mut world = World::new(met_for_ms);
        let hosts = ["gym", "hall"].map(|name| world.add(name, true));
        hosts.into_iter().for_each(|host| world.start(host));
        world.run(met_for_ms * 1000);
        carry(&mut world, 1, true);
        world.edit(0, radio("jazz"));
        world.edit(1, radio("news"));
        carry(&mut world, 1, false);
        for host in hosts {
            assert_eq!(radios(&world, host), ["jazz", "news"], "{met_for_ms} ms");
        }
    }
}

#[test]
fn one_command_makes_all_running_boxes_of_a_site_join() {
    let (mut world, cafe) = school_and_cafe(radio("cafe"));
    let alone = world.input(1, |site, now| site.join_other_site(now));
    assert_eq!(alone, Err(Refusal::NoOtherSite));
    carry(&mut world, cafe, false);
    world
        .input(1, |site, now| site.join_other_site(now))
        .unwrap();
    world.run(10 * SECOND);
    assert!(world.has_converged());
    assert_eq!(radios(&world, 2), ["cafe"]);
    assert_eq!(
        [0, 1, 2, cafe].map(|host| world.hosts[host].backups),
        [1, 1, 1, 0]
    );
}

#[test]
fn new_boxes_join_a_smaller_site_that_has_saved_something() {
    let mut world = World::of(&["bar"]);
    world.edit(0, radio("cafe"));
    let [new, _] = ["gym", "pool"].map(|name| start(&mut world, name, true, true));
    world.network.apart.clear();
    world.run(15 * SECOND);
    assert!(world.has_converged());
    assert_eq!(
        (radios(&world, new), rooms(&world, new).len()),
        (vec!["cafe".into()], 3)
    );
}

#[test]
fn site_without_a_resident_stores_its_edits_until_its_first_resident_adopts_them() {
    for starts_apart in [false, true] {
        let mut world = World::new(1);
        let laptops = ["one", "two"].map(|name| start(&mut world, name, false, false));
        for laptop in laptops {
            world.submit(laptop, radio(&laptop.to_string())).unwrap();
        }
        world.run(5 * SECOND);
        world.reboot(&laptops);
        assert_eq!(radios(&world, 0), ["0", "1"]);
        let resident = start(&mut world, "bar", true, starts_apart);
        carry(&mut world, resident, false);
        assert!(
            laptops
                .iter()
                .all(|laptop| world.hosts[*laptop].disk.file.is_empty())
        );
        world.reboot(&[resident]);
        assert_eq!(radios(&world, resident), ["0", "1"]);
    }
}

#[test]
fn laptop_that_stores_its_home_has_it_again_after_a_visit() {
    let mut world = World::of(&["bar"]);
    world.edit(0, radio("cafe"));
    let laptop = start(&mut world, "laptop", false, true);
    world.edit(laptop, radio("home"));
    carry(&mut world, laptop, false);
    world.edit(laptop, radio("wish"));
    assert_eq!(radios(&world, laptop), ["cafe", "wish"]);
    carry(&mut world, laptop, true);
    assert_eq!(radios(&world, laptop), ["home"]);
    assert_eq!(radios(&world, 0), ["cafe", "wish"]);
}

#[test]
fn listener_stands_in_for_a_resident_whose_disk_fails() {
    let mut world = World::of(&["bar"]);
    let laptop = start(&mut world, "laptop", false, false);
    world.hosts[0].disk.health = Health::Failing;
    assert!(world.edit(laptop, radio("news")).is_stored);
    world.hosts[0].disk.health = Health::Good;
    world.reboot(&[0, laptop]);
    assert_eq!(radios(&world, 0), ["news"]);
}

#[test]
fn blank_box_brings_neither_deletions_nor_renames() {
    let mut world = World::of(&["bar"]);
    world.edit(0, radio("BBC"));
    let new = start(&mut world, "", true, true);
    for name in ["Hall", "Gym"] {
        world.edit(new, radio("BBC"));
        world.edit(new, Edit::Saved(SavedEdit::DeleteRadio("BBC".into())));
        world.edit(new, Edit::Rename(world.id(new), Some(name.into())));
    }
    carry(&mut world, new, false);
    assert_eq!(radios(&world, new), ["BBC"]);
    assert_eq!(rooms(&world, 0), ["bar", "Gym"]);
    assert_eq!(world.site(0).document().table_digest("renames"), 0);
}

#[test]
fn laptop_leaves_nothing_among_rooms_that_have_stored_nothing() {
    let mut world = World::of(&["office"]);
    world.edit(0, radio("school"));
    let laptop = start(&mut world, "laptop", false, false);
    let cafe = ["bar", "yard"].map(|name| start(&mut world, name, false, true));
    carry(&mut world, laptop, true);
    world.edit(cafe[0], radio("cafe"));
    carry(&mut world, laptop, false);
    assert_eq!(
        [cafe[1], laptop].map(|host| radios(&world, host)),
        [["cafe"], ["school"]]
    );
}

#[test]
fn rooms_without_a_resident_keep_their_site_beside_a_box_from_elsewhere() {
    let mut world = World::of(&["office"]);
    world.edit(0, radio("school"));
    let cafe = ["bar", "yard"].map(|name| start(&mut world, name, false, true));
    world.edit(cafe[0], radio("cafe"));
    carry(&mut world, 0, true);
    assert_eq!(cafe.map(|host| radios(&world, host)), [["cafe"]; 2]);
    assert_eq!(world.site(cafe[1]).nodes_apart().count(), 1);
}
