//! Edits across partitions, from nodes that are behind, and on bad disks and networks.

use lanradio_core::site::room_settings::DELAY;
use lanradio_core::site::{Edit, Tuning, backup};
use lanradio_wire::room::{Volume, VolumeChange};
use lanradio_wire::site::Value;

use super::disk::{Disk, Health};
use super::network::Reach;
use super::world::{MS, SECOND, World};

fn volume(room: &str, change: VolumeChange) -> Edit {
    Edit::Volume(room.into(), change)
}

fn heal(world: &mut World) {
    world.network.apart.clear();
    world.wait(15 * SECOND, World::has_converged);
}

#[test]
fn edits_on_both_sides_of_a_partition_all_survive() {
    let mut world = World::of(&["bar", "hall", "yard", "shop"]);
    world.network.apart.extend([0, 1]);
    world.run(20 * SECOND);
    world.edit(0, volume("yard", VolumeChange::To(30)));
    world.edit(1, Edit::Tune("yard".into(), Some("jazz".into())));
    world.edit(2, volume("yard", VolumeChange::Mute(true)));
    world.edit(3, Edit::Set("yard".into(), &DELAY, Value::Number(9)));
    world.edit(3, Edit::SiteName(Some("school".into())));
    heal(&mut world);
    let settings = world.settings(2);
    let (percent, is_muted) = (30, true);
    assert_eq!(settings.speaker.volume, Volume { percent, is_muted });
    assert_eq!(settings.tuning, Tuning::Station("jazz".into()));
    assert_eq!(settings.speaker.delay_us, 9);
    assert_eq!(world.site(0).view().name.unwrap(), "school");
}

#[test]
fn pair_that_is_tuned_on_both_sides_of_a_partition_ends_on_one_station() {
    let mut world = World::of(&["bar", "bar"]);
    world.network.apart.insert(0);
    world.edit(0, Edit::Tune("bar".into(), Some("jazz".into())));
    world.edit(1, Edit::Tune("bar".into(), None));
    heal(&mut world);
    assert_eq!(world.settings(0).tuning, world.settings(1).tuning);
}

#[test]
fn edit_of_a_node_that_has_missed_earlier_ones_still_wins() {
    for is_online in [true, false] {
        let mut world = World::of(&["bar", "hall", "yard"]);
        if !is_online {
            world.reboot(&[0, 1]);
        }
        world.network.apart.insert(1);
        for delay_us in 1..5 {
            world.edit(0, Edit::Set("yard".into(), &DELAY, Value::Number(delay_us)));
        }
        world.network.apart.clear();
        assert!(
            world
                .edit(1, Edit::Set("yard".into(), &DELAY, Value::Number(9)))
                .is_applied
        );
        world.run(10 * SECOND);
        assert_eq!(world.seen(0, 2).unwrap().info.delay_us, 9);
    }
}

#[test]
fn edit_of_a_node_that_has_not_heard_the_others_yet_still_wins() {
    let mut world = World::of(&["bar", "hall"]);
    for number in 0..10 {
        world.edit(0, Edit::SiteName(Some(format!("old {number}"))));
    }
    let guest = world.add("guest", false);
    world.start(guest);
    world.edit(guest, Edit::SiteName(Some("new".into())));
    world.run(10 * SECOND);
    assert_eq!(world.site(0).view().name.unwrap(), "new");
}

#[test]
fn simultaneous_edits_of_one_field_end_with_one_of_them() {
    let mut world = World::of(&["bar", "hall", "yard"]);
    for editor in 0..2 {
        let edit = Edit::Set("yard".into(), &DELAY, Value::Number(editor as i64 + 1));
        world.submit(editor, edit).unwrap();
    }
    world.wait(SECOND, |w| w.done.len() == 2 && w.has_converged());
    assert!([1, 2].contains(&world.settings(2).speaker.delay_us));
}

#[test]
fn first_edits_of_a_returning_visitor_on_both_sides_of_a_partition_survive() {
    let mut world = World::of(&["bar", "hall"]);
    let guest = world.add("guest", false);
    world.start(guest);
    world.run(SECOND);
    world.edit(0, Edit::Set("guest".into(), &DELAY, Value::Number(1)));
    world.edit(0, Edit::Tune("guest".into(), None));
    world.stop(guest);
    world.start(guest);
    world.run(SECOND);
    world.network.apart.insert(0);
    world.edit(0, Edit::Set("guest".into(), &DELAY, Value::Number(2)));
    world.edit(1, Edit::Tune("guest".into(), Some("jazz".into())));
    heal(&mut world);
    let settings = world.settings(guest);
    assert_eq!(settings.speaker.delay_us, 2);
    assert_eq!(settings.tuning, Tuning::Station("jazz".into()));
}

#[test]
fn box_that_has_lost_its_file_does_not_reset_its_volume() {
    let mut world = World::of(&["bar"]);
    world.edit(0, volume("bar", VolumeChange::To(30)));
    let hall = world.add("hall", true);
    world.reboot(&[0, hall]);
    world.cut_power(0);
    world.hosts[0].disk.file.clear();
    world.network.apart.insert(0);
    world.start(0);
    // Its logical clock runs ahead before it records its speaker.
    for number in 0..9 {
        world
            .submit(0, Edit::MaxVolume(Some(150 + number)))
            .unwrap();
    }
    world.run(5 * SECOND);
    heal(&mut world);
    assert_eq!(world.settings(0).speaker.volume.percent, 30);
}

#[test]
fn volume_that_a_rule_sets_in_the_room_is_stored() {
    let mut world = World::of(&["bar"]);
    let (percent, is_muted) = (42, true);
    world.edit(0, volume("bar", VolumeChange::Mute(is_muted)));
    world.input(0, |site, _| site.handle_volume_rule(percent));
    world.stop(0);
    world.reboot(&[0]);
    assert_eq!(
        world.settings(0).speaker.volume,
        Volume { percent, is_muted }
    );
}

#[test]
fn setting_stays_in_force_if_the_disk_fails_under_it_and_the_next_is_refused() {
    for health in [Health::Failing, Health::Hanging] {
        let mut world = World::of(&["bar"]);
        let delay = |us| Edit::Set("bar".into(), &DELAY, Value::Number(us));
        world.edit(0, delay(8));
        world.hosts[0].disk.health = health;
        let ticket = world
            .submit(0, volume("bar", VolumeChange::To(30)))
            .unwrap();
        assert!(world.done[&ticket].is_applied && !world.done[&ticket].is_stored);
        let tickets = [9, 10].map(|us| world.submit(0, delay(us)).unwrap());
        world.run(32 * SECOND);
        assert_eq!(world.unstored, tickets.into());
        assert!(world.submit(0, delay(11)).is_err());
        assert_eq!(world.settings(0).speaker.delay_us, 10);
        world.hosts[0].disk.health = Health::Good;
        world.run(32 * SECOND);
        world.reboot(&[0]);
        let speaker = world.settings(0).speaker;
        assert_eq!((speaker.delay_us, speaker.volume.percent), (10, 30));
    }
}

#[test]
fn room_is_moved_within_a_second_with_loss_and_without_multicast() {
    for reach in [Reach::Multicast, Reach::Broadcast, Reach::Unicast] {
        let mut world = World::of(&["bar", "hall", "yard"]);
        for host in &mut world.hosts {
            host.reach = reach;
        }
        world.reboot(&[0, 1, 2]);
        world.network.loss_permille = 100;
        world.network.max_delay_us = 10 * MS;
        for number in 0..50 {
            let began_us = world.now_us;
            let station = format!("station {number}");
            let edit = Edit::Tune("yard".into(), Some(station.clone()));
            assert!(world.edit(number % 2, edit).is_applied);
            assert_eq!(world.settings(2).tuning, Tuning::Station(station));
            assert!(world.now_us - began_us < SECOND, "{reach:?}");
        }
    }
}

#[test]
fn message_to_all_reaches_nodes_that_have_only_just_been_found_by_unicast() {
    let mut world = World::of(&["bar", "hall", "yard"]);
    for host in &mut world.hosts {
        host.reach = Reach::Unicast;
    }
    world.reboot(&[0, 1, 2]);
    world
        .submit(0, Edit::Set("bar".into(), &DELAY, Value::Number(9)))
        .unwrap();
    world.run(world.network.max_delay_us);
    assert!(world.has_converged());
}

#[test]
fn backup_restores_a_site_whose_boxes_were_all_reset() {
    let mut world = World::of(&["", "hall"]);
    world.edit(0, Edit::Rename(world.id(0), Some("bar".into())));
    world.edit(0, Edit::Tune("bar".into(), Some("jazz".into())));
    world.edit(0, volume("hall", VolumeChange::MutedAt(20)));
    let before = [0, 1].map(|host| world.settings(host).clone());
    let import = Edit::Import(backup(world.site(0).document()));
    world.reboot(&[]);
    for host in &mut world.hosts {
        host.disk = Disk::default();
    }
    world.reboot(&[0, 1]);
    assert!(world.edit(1, import).is_applied);
    assert_eq!([0, 1].map(|host| world.settings(host).clone()), before);
}
