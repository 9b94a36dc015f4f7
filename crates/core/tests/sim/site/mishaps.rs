//! Tests of which edits survive a long separation, a wrong clock, or the arrival of a box from another site.

use lanradio_core::site::room_settings::DELAY;
use lanradio_core::site::{Edit, GuestMode, Replacement};
use lanradio_wire::room::VolumeChange;
use lanradio_wire::site::Value;

use super::world::{MS, SECOND, World};

const HOUR: u64 = 3_600 * SECOND;
const HEALS_WITHIN_US: u64 = 15 * SECOND;

/// A site of three rooms with correct clocks.
fn building() -> World {
    let mut world = World::of(&["bar", "hall", "yard"]);
    for host in &mut world.hosts {
        host.clock_error_us = Some(0);
    }
    world.run(10 * SECOND);
    world
}

/// Starts a new box with a correct clock, on the far side of the partition.
fn box_on_a_desk(world: &mut World, name: &str) -> usize {
    let host = world.add(name, true);
    world.hosts[host].clock_error_us = Some(0);
    world.network.apart.insert(host);
    world.start(host);
    world.run(10 * SECOND);
    host
}

fn restart(world: &mut World, host: usize) {
    world.run(SECOND);
    world.cut_power(host);
    world.start(host);
    world.run(5 * SECOND);
}

fn heal(world: &mut World) {
    world.network.apart.clear();
    world.run(HEALS_WITHIN_US);
    assert!(world.has_converged());
}

fn delay(us: i64) -> Edit {
    Edit::Set("hall".into(), &DELAY, Value::Number(us))
}

/// The replacements that a node has reported after merges: each column, with its values before and after.
fn reported(world: &World, host: usize) -> Vec<(&str, Option<Value>, Option<Value>)> {
    let replaced = world.hosts[host].process.as_ref().unwrap().replaced.iter();
    let reports = replaced
        .map(|Replacement { key, before, after }| (&*key.column, before.clone(), after.clone()));
    reports.collect()
}

#[test]
fn one_later_edit_beats_many_earlier_ones_on_either_side_and_the_loser_reports_it() {
    for (busy, quiet) in [(0, 2), (2, 0)] {
        let mut world = building();
        world.network.apart.insert(2);
        world.run(20 * SECOND);
        for us in 1..=20 {
            let _ = world.edit(busy, delay(us));
        }
        restart(&mut world, busy);
        world.run(3 * HOUR);
        restart(&mut world, quiet);
        world.edit(quiet, delay(99));
        heal(&mut world);
        assert_eq!(world.settings(1).speaker.delay_us, 99);
        let (before, after) = (Some(Value::Number(20)), Some(Value::Number(99)));
        assert_eq!(reported(&world, busy), [("delay_us", before, after)]);
        assert_eq!(reported(&world, quiet), []);
    }
}

#[test]
fn edit_beats_one_that_its_author_knew_whatever_the_clocks_show() {
    for (first, second) in [
        (Some(9_000 * HOUR), Some(0)),
        (Some(0), None),
        (None, Some(0)),
    ] {
        let mut world = building();
        world.hosts[0].clock_error_us = first;
        world.hosts[2].clock_error_us = second;
        world.edit(0, delay(1));
        world.edit(2, delay(2));
        world.run(10 * SECOND);
        assert_eq!(world.settings(1).speaker.delay_us, 2);
        assert_eq!(reported(&world, 0), []);
    }
}

#[test]
fn edit_overtaken_by_its_authors_beacon_is_not_reported_as_a_merge() {
    let mut world = building();
    world.network.max_delay_us = 20 * MS;
    for us in 1..=30 {
        world.edit(us as usize % 3, delay(us));
        world.run(5 * SECOND);
    }
    assert_eq!(world.settings(1).speaker.delay_us, 30);
    for host in 0..3 {
        assert_eq!(reported(&world, host), []);
    }
}

#[test]
fn time_that_was_once_wrong_does_not_decide_later_conflicts() {
    for (busy, quiet) in [(0, 2), (2, 0)] {
        let mut world = building();
        world.hosts[0].clock_error_us = Some(9_000 * HOUR);
        world.edit(0, delay(1));
        world.hosts[0].clock_error_us = Some(0);
        world.network.apart.insert(2);
        world.run(20 * SECOND);
        for us in 2..=20 {
            let _ = world.edit(busy, delay(us));
        }
        world.run(HOUR);
        world.edit(quiet, delay(99));
        heal(&mut world);
        assert_eq!(world.settings(1).speaker.delay_us, 99);
    }
}

#[test]
fn edit_that_waits_for_a_dead_speaker_does_not_undo_a_later_one() {
    for clock_error_us in [Some(0), None] {
        let mut world = building();
        for host in &mut world.hosts {
            host.clock_error_us = clock_error_us;
        }
        world.cut_power(2);
        world
            .submit(0, Edit::Volumes(None, VolumeChange::To(50)))
            .unwrap();
        world.run(700 * MS);
        world.input(1, |site, _| site.handle_volume_rule(20));
        world.run(10 * SECOND);
        assert_eq!(world.seen(0, 1).unwrap().info.volume.percent, 20);
    }
}

#[test]
fn new_box_keeps_its_own_settings_and_overrules_none_of_the_site() {
    let mut world = building();
    world.edit(0, Edit::SiteName(Some("school".into())));
    world.edit(0, Edit::MaxVolume(Some(80)));
    world.run(HOUR);
    let new = box_on_a_desk(&mut world, "gym");
    for edit in [
        Edit::SiteName(Some("test".into())),
        Edit::MaxVolume(Some(5)),
        Edit::Guests(GuestMode::WishesAndUploads),
        Edit::Set("gym".into(), &DELAY, Value::Number(7)),
    ] {
        world.edit(new, edit);
    }
    restart(&mut world, new);
    heal(&mut world);
    for host in [0, new] {
        world.reboot(&[host]);
        let (view, guests) = (world.site(host).view(), world.site(host).guests());
        assert_eq!(view.name.as_deref(), Some("school"));
        assert_eq!((view.max_volume, guests.is_on), (Some(80), false));
        assert_eq!(world.seen(host, new).unwrap().info.delay_us, 7);
    }
}

#[test]
fn new_box_reports_the_settings_that_it_gives_up_and_the_site_reports_nothing() {
    let mut world = building();
    world.run(120 * SECOND);
    let new = box_on_a_desk(&mut world, "gym");
    world.edit(new, Edit::MaxVolume(Some(5)));
    heal(&mut world);
    let given_up = ("max_volume", Some(Value::Number(5)), None);
    assert_eq!(reported(&world, new), [given_up]);
    assert_eq!(reported(&world, 0), []);
}

#[test]
fn box_that_has_joined_can_edit_site_settings_while_apart_and_the_merge_is_reported() {
    let mut world = building();
    let new = box_on_a_desk(&mut world, "gym");
    heal(&mut world);
    world.network.apart.insert(new);
    world.run(HOUR);
    restart(&mut world, new);
    world.edit(new, Edit::MaxVolume(Some(60)));
    heal(&mut world);
    assert_eq!(world.site(0).view().max_volume, Some(60));
    let changed = [("max_volume", None, Some(Value::Number(60)))];
    assert!((0..3).any(|host| reported(&world, host) == changed));
}

#[test]
fn building_keeps_its_settings_if_its_boxes_boot_one_by_one_beside_two_new_ones() {
    let mut world = building();
    world.edit(0, Edit::MaxVolume(Some(80)));
    world.reboot(&[0]);
    let [new, _] = ["gym", "pool"].map(|name| box_on_a_desk(&mut world, name));
    world.edit(new, Edit::MaxVolume(Some(5)));
    world.network.apart.clear();
    world.run(90 * SECOND);
    assert_eq!(world.site(0).view().max_volume, Some(80));
    world.start(1);
    heal(&mut world);
    assert_eq!(world.site(new).view().max_volume, Some(80));
}

#[test]
fn box_from_a_larger_site_joins_a_smaller_building_and_overrules_nothing() {
    for boot_together in [false, true] {
        let mut world = building();
        world.edit(0, Edit::MaxVolume(Some(5)));
        world.reboot(&[0]);
        let [kitchen, terrace] = ["kitchen", "terrace"].map(|name| box_on_a_desk(&mut world, name));
        world.edit(kitchen, Edit::MaxVolume(Some(80)));
        world.run(HOUR);
        world.network.apart.clear();
        if boot_together {
            world.reboot(&[0, kitchen]);
            world.run(60 * SECOND);
            world.start(terrace);
        }
        world.run(120 * SECOND);
        heal(&mut world);
        for host in [0, kitchen, terrace] {
            assert_eq!(world.site(host).view().max_volume, Some(80));
        }
    }
}

#[test]
fn established_box_that_two_new_ones_outnumber_keeps_the_settings_that_they_lack() {
    let mut world = World::of(&["bar"]);
    world.hosts[0].clock_error_us = Some(0);
    world.edit(0, Edit::MaxVolume(Some(80)));
    world.run(25 * HOUR);
    let [new, _] = ["gym", "pool"].map(|name| box_on_a_desk(&mut world, name));
    world.edit(new, Edit::WishLimit(5));
    heal(&mut world);
    assert_eq!(world.site(new).view().max_volume, Some(80));
}

#[test]
fn cafe_keeps_its_choices_and_its_address_when_two_boxes_from_a_desk_join_it_on_the_same_day() {
    let mut world = World::of(&["bar"]);
    world.hosts[0].clock_error_us = Some(0);
    world.edit(0, Edit::MaxVolume(Some(60)));
    world.edit(0, Edit::Guests(GuestMode::Wishes));
    let cafe = world.site(0).origins()[0];
    let [new, _] = ["gym", "pool"].map(|name| box_on_a_desk(&mut world, name));
    let desk = world.site(new).origins()[0];
    heal(&mut world);
    for host in [0, new] {
        world.reboot(&[host]);
        let site = world.site(host);
        assert_eq!(
            (site.view().max_volume, site.guests().is_on),
            (Some(60), true)
        );
        assert_eq!(site.origins(), [desk, cafe]);
    }
}

#[test]
fn spare_box_that_is_as_old_as_the_building_overrules_nothing_after_a_day() {
    let mut world = building();
    let spare = box_on_a_desk(&mut world, "gym");
    world.edit(spare, Edit::MaxVolume(Some(5)));
    for host in &mut world.hosts {
        host.clock_error_us = Some(25 * HOUR);
    }
    heal(&mut world);
    assert_eq!(world.site(0).view().max_volume, Some(100));
    assert_eq!(world.site(0).origins().len(), 1);
}

#[test]
fn cafe_waits_for_the_time_if_it_boots_together_with_the_boxes_from_a_desk() {
    let mut world = World::of(&["bar"]);
    world.hosts[0].clock_error_us = Some(0);
    world.edit(0, Edit::MaxVolume(Some(60)));
    let [gym, pool] = ["gym", "pool"].map(|name| box_on_a_desk(&mut world, name));
    world.network.apart.clear();
    for host in &mut world.hosts {
        host.clock_error_us = None;
    }
    world.reboot(&[0, gym, pool]);
    world.run(30 * SECOND);
    world.hosts[0].clock_error_us = Some(0);
    heal(&mut world);
    assert_eq!(world.site(gym).view().max_volume, Some(60));
}
