//! The balance between rooms, and the limits and the muting that leave each room's own volume as it is.

use lanradio_core::site::{Edit, backup};
use lanradio_wire::room::VolumeChange::{self, By, Mute, MutedAt, To};

use super::world::{SECOND, World};

/// Resident rooms that have started at these volumes. Each is named after its number.
fn house(percents: &[u16]) -> World {
    let mut world = World::new(1);
    for percent in percents {
        join(&mut world, *percent, true);
    }
    world
}

fn join(world: &mut World, percent: u16, is_resident: bool) -> usize {
    let host = world.add(&world.hosts.len().to_string(), is_resident);
    world.hosts[host].speaker.volume.percent = percent;
    world.start(host);
    world.run(3 * SECOND);
    host
}

fn turn_one(world: &mut World, room: usize, change: VolumeChange) {
    world.edit(0, Edit::Volume(room.to_string(), change));
}

/// Changes all rooms at one node, and returns their volumes.
fn turn_all(world: &mut World, editor: usize, change: VolumeChange) -> Vec<u16> {
    world.edit(editor, Edit::Volumes(None, change));
    percents(world)
}

fn percents(world: &World) -> Vec<u16> {
    let percent = |host| world.settings(host).speaker.volume.percent;
    world.running().into_iter().map(percent).collect()
}

fn muted(world: &World) -> Vec<bool> {
    let is_muted = |host| world.settings(host).speaker.volume.is_muted;
    world.running().into_iter().map(is_muted).collect()
}

#[test]
fn balance_survives_zero_and_full_volume() {
    let world = &mut house(&[90, 10, 0]);
    assert_eq!(turn_all(world, 0, To(0)), [0, 0, 0]);
    assert_eq!(turn_all(world, 0, To(100)), [100, 11, 0]);
    assert_eq!(turn_all(world, 0, To(90)), [90, 10, 0]);
}

#[test]
fn balance_survives_steps_down_to_zero_at_changing_nodes() {
    let world = &mut house(&[80, 20, 7]);
    for level in (0..80).rev().chain(1..80) {
        turn_all(world, usize::from(level) % 3, To(level));
    }
    assert_eq!(turn_all(world, 0, To(80)), [80, 20, 7]);
    for step in 0..9 {
        turn_all(world, step % 3, By(-10));
    }
    assert_eq!(turn_all(world, 1, By(40)), [40, 10, 4]);
    assert_eq!(turn_all(world, 2, By(40)), [80, 20, 7]);
}

#[test]
fn changing_one_room_sets_a_new_balance() {
    let world = &mut house(&[80, 20, 40]);
    turn_all(world, 0, To(40));
    turn_one(world, 1, To(30));
    turn_one(world, 2, To(0));
    turn_all(world, 2, To(0));
    assert_eq!(turn_all(world, 0, To(80)), [80, 60, 0]);
    turn_all(world, 0, To(0));
    turn_one(world, 1, To(10));
    assert_eq!(turn_all(world, 0, To(20)), [0, 20, 0]);
}

#[test]
fn maximum_of_a_room_does_not_shift_the_balance() {
    let world = &mut house(&[80, 70]);
    world.hosts[0].flags.max_volume = Some(80);
    world.reboot(&[0, 1]);
    assert_eq!(turn_all(world, 0, To(88)), [80, 88]);
    assert_eq!(turn_all(world, 1, By(10)), [80, 98]);
    assert_eq!(turn_all(world, 1, To(80)), [80, 70]);
}

#[test]
fn rooms_turned_to_zero_one_by_one_come_back_in_balance() {
    let world = &mut house(&[80, 20]);
    turn_one(world, 0, To(0));
    turn_one(world, 1, To(0));
    assert_eq!(turn_all(world, 1, To(40)), [40, 10]);
}

#[test]
fn room_that_started_at_zero_comes_up_as_the_quietest() {
    assert_eq!(turn_all(&mut house(&[0, 0]), 0, To(30)), [30, 30]);
    let world = &mut house(&[80, 20]);
    turn_all(world, 0, To(0));
    let newcomer = join(world, 0, true);
    assert_eq!(turn_all(world, newcomer, To(80)), [80, 20, 20]);
}

#[test]
fn room_that_misses_a_change_does_not_shift_the_balance() {
    let world = &mut house(&[80, 20]);
    world.network.apart.insert(1);
    assert_eq!(turn_all(world, 0, To(0)), [0, 20]);
    world.network.apart.clear();
    turn_all(world, 0, To(40));
    world.wait(15 * SECOND, World::has_converged);
    assert_eq!(percents(world), [40, 10]);
}

#[test]
fn room_that_joins_during_the_silence_does_not_keep_the_others_silent() {
    let world = &mut house(&[90, 10]);
    turn_all(world, 0, To(0));
    join(world, 50, true);
    assert_eq!(turn_all(world, 0, To(90)), [90, 10, 50]);
}

#[test]
fn room_that_was_at_zero_on_its_own_stays_there_when_another_joins() {
    let world = &mut house(&[90, 10]);
    turn_one(world, 1, To(0));
    join(world, 50, true);
    assert_eq!(turn_all(world, 0, To(45)), [45, 0, 25]);
}

#[test]
fn quiet_rooms_stay_quiet_if_the_loud_one_leaves_or_restarts_during_the_silence() {
    let world = &mut house(&[10, 20, 90]);
    turn_all(world, 0, To(0));
    world.stop(2);
    world.run(SECOND);
    assert_eq!(turn_all(world, 0, To(90)), [10, 20]);

    let world = &mut house(&[10]);
    let visitor = join(world, 90, false);
    turn_all(world, 0, To(0));
    world.stop(visitor);
    world.hosts[visitor].speaker.volume.percent = 0;
    world.start(visitor);
    world.run(3 * SECOND);
    assert_eq!(turn_all(world, 0, To(90)), [10, 90]);
}

#[test]
fn volumes_return_when_a_limit_is_lifted() {
    let world = &mut house(&[90, 40]);
    world.edit(0, Edit::MaxVolume(Some(30)));
    for change in [Mute(true), Mute(false), By(5), To(30)] {
        assert_eq!(turn_all(world, 0, change), [30, 30]);
        turn_one(world, 0, change);
    }
    world.edit(0, Edit::MaxVolume(None));
    assert_eq!(percents(world), [90, 40]);
}

#[test]
fn limit_keeps_the_balance_when_all_rooms_are_turned_down_and_up() {
    let world = &mut house(&[100, 40, 20]);
    world.edit(0, Edit::MaxVolume(Some(30)));
    assert_eq!(turn_all(world, 0, By(-5)), [25, 10, 5]);
    assert_eq!(turn_all(world, 1, To(100)), [30, 12, 6]);
    world.edit(0, Edit::MaxVolume(None));
    assert_eq!(percents(world), [30, 12, 6]);
    assert_eq!(turn_all(world, 2, To(100)), [100, 40, 20]);
}

#[test]
fn turning_all_rooms_up_makes_none_quieter_beside_a_room_at_its_own_limit() {
    let world = &mut house(&[100, 40]);
    world.hosts[0].flags.max_volume = Some(50);
    world.reboot(&[0, 1]);
    assert_eq!(turn_all(world, 0, To(55)), [50, 55]);
}

#[test]
fn stereo_pair_takes_the_lower_volume_and_keeps_one_volume_while_a_half_is_offline() {
    for percents_before in [[100, 20, 44], [20, 100, 44]] {
        let world = &mut house(&percents_before);
        world.hosts[1].flags.name = None;
        world.reboot(&[0, 1, 2]);
        world.edit(0, Edit::Rename(world.id(1), Some("0".into())));
        assert_eq!(percents(world), [20, 20, 44]);
        assert_eq!(turn_all(world, 0, To(55)), [25, 25, 55]);
        world.stop(1);
        world.run(SECOND);
        turn_all(world, 0, To(22));
        world.reboot(&[0, 1, 2]);
        assert_eq!(percents(world), [10, 10, 22]);
    }
}

#[test]
fn volume_of_a_person_is_told_from_that_of_a_rule() {
    for is_resident in [true, false] {
        let world = &mut house(&[50]);
        let room = join(world, 50, is_resident);
        let edit = |world: &World| world.site(room).own_volume_edit();
        world.edit(0, Edit::Tune(room.to_string(), None));
        assert_eq!(edit(world), None);
        turn_one(world, room, To(50));
        let first = edit(world);
        turn_one(world, room, Mute(true));
        assert!(first.is_some() && edit(world) == first);
        turn_all(world, 0, To(50));
        assert!(edit(world) > first);
        world.input(room, |site, _| site.handle_volume_rule(20));
        world.run(3 * SECOND);
        assert_eq!(edit(world), None);
    }
}

#[test]
fn command_stores_no_volume_beyond_the_limit_but_a_rule_does() {
    let world = &mut house(&[20, 20]);
    world.edit(0, Edit::MaxVolume(Some(30)));
    turn_one(world, 0, To(200));
    world.input(1, |site, _| site.handle_volume_rule(80));
    world.run(SECOND);
    assert_eq!(percents(world), [30, 30]);
    world.edit(0, Edit::MaxVolume(None));
    assert_eq!(percents(world), [30, 80]);
}

#[test]
fn step_continues_from_the_volume_that_a_rule_has_given_a_visitor() {
    let world = &mut house(&[50]);
    let visitor = join(world, 50, false);
    turn_one(world, visitor, To(70));
    world.input(visitor, |site, _| site.handle_volume_rule(20));
    world.run(SECOND);
    turn_one(world, visitor, By(5));
    assert_eq!(percents(world), [50, 25]);
}

#[test]
fn room_that_was_muted_on_its_own_stays_muted_until_it_is_the_only_one() {
    let world = &mut house(&[80, 20]);
    turn_one(world, 1, Mute(true));
    assert_eq!(turn_all(world, 0, To(40)), [40, 10]);
    assert_eq!(muted(world), [false, true]);
    for mute_all in [Mute(true), MutedAt(0)] {
        turn_all(world, 0, mute_all);
        assert_eq!(muted(world), [true, true]);
        turn_all(world, 1, Mute(false));
        assert_eq!(muted(world), [false, true]);
    }
    assert_eq!(turn_all(world, 1, To(80)), [80, 20]);
    turn_all(world, 1, Mute(false));
    assert_eq!(muted(world), [false, false]);
}

#[test]
fn muting_all_survives_a_rule_and_a_restart_but_is_no_part_of_a_backup() {
    let world = &mut house(&[80, 20, 50]);
    turn_one(world, 1, Mute(true));
    turn_all(world, 0, Mute(true));
    world.input(0, |site, _| site.handle_volume_rule(60));
    world.run(3 * SECOND);
    world.reboot(&[0, 1, 2]);
    assert_eq!(muted(world), [true; 3]);
    let values = backup(world.site(0).document());

    world.stop(2);
    world.run(SECOND);
    turn_all(world, 0, Mute(false));
    world.reboot(&[0, 1, 2]);
    assert_eq!(muted(world), [false, true, false]);

    turn_all(world, 0, Mute(true));
    world.edit(0, Edit::Import(values));
    assert_eq!(muted(world), [false, true, false]);
}

#[test]
fn speaker_that_starts_with_the_name_of_a_quieter_one_takes_its_volume() {
    for is_resident in [false, true] {
        let world = &mut house(&[20]);
        let second = world.add("0", is_resident);
        world.start(second);
        world.run(3 * SECOND);
        assert_eq!(percents(world), [20, 20]);
    }
}

#[test]
fn change_of_all_rooms_is_no_edit_of_a_room_that_it_leaves_silent() {
    let world = &mut house(&[50, 0]);
    assert_eq!(turn_all(world, 0, To(60)), [60, 0]);
    assert!(world.site(0).own_volume_edit().is_some());
    assert_eq!(world.site(1).own_volume_edit(), None);
}
