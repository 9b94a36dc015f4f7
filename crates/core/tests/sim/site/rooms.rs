//! Rooms: their names and ids, their flags, and what becomes of them while they are down.

use std::collections::BTreeSet;

use lanradio_core::site::room_settings::{BASS, CHANNEL, DELAY, RoomValues, TREBLE};
use lanradio_core::site::{Activity, Edit, Refusal, Tuning};
use lanradio_wire::room::VolumeChange;
use lanradio_wire::site::{
    Beacon, Body, Channel, NumberedSetting, Playback, Route, Storage, Value,
};

use super::world::{MS, SECOND, World};

/// A silent node counts as offline after this time, in a small site.
const OFFLINE_US: u64 = 11 * SECOND;

/// The name and the number of speakers of each room.
fn rooms(world: &World, viewer: usize) -> Vec<(String, usize)> {
    let rooms = world.site(viewer).view().rooms;
    let described = rooms.iter().map(|r| (r.name().into(), r.speakers.len()));
    described.collect()
}

fn tune(room: &str, station: &str) -> Edit {
    Edit::Tune(room.into(), Some(station.into()))
}

fn volume(room: &str, percent: u16) -> Edit {
    Edit::Volume(room.into(), VolumeChange::To(percent))
}

#[track_caller]
fn assert_tuned(world: &World, hosts: &[usize], station: &str) {
    for host in hosts {
        let tuning = &world.settings(*host).tuning;
        assert_eq!(*tuning, Tuning::Station(station.into()), "host {host}");
    }
}

#[test]
fn speakers_named_alike_form_one_room_and_equal_host_names_do_not() {
    let mut world = World::of(&["bar", "bar", "", ""]);
    let expected = [("bar", 2), ("raspberrypi", 1), ("raspberrypi", 1)];
    assert_eq!(rooms(&world, 3), expected.map(|(n, c)| (n.to_owned(), c)));
    world.edit(2, tune("BAR", "jazz"));
    assert_tuned(&world, &[0, 1], "jazz");
    let refusal = world.submit(0, tune("raspberrypi", "jazz"));
    assert!(matches!(refusal, Err(Refusal::Ambiguous { .. })));
    world.edit(0, Edit::Rename(world.id(2), Some("Bar".into())));
    assert_tuned(&world, &[2], "jazz");
    assert_eq!(rooms(&world, 3)[0].1, 3);
    assert_eq!(world.settings(3).tuning, Tuning::Automatic);
}

#[test]
fn speakers_that_were_tuned_apart_play_one_station_once_they_share_a_name() {
    let mut world = World::of(&["bar", "hall"]);
    world.edit(0, tune("hall", "rock"));
    world.edit(0, tune("bar", "jazz"));
    world.hosts[1].flags.name = Some("bar".into());
    world.reboot(&[0, 1]);
    assert_tuned(&world, &[0, 1], "jazz");
}

#[test]
fn replacement_keeps_the_station_when_the_broken_speaker_is_removed() {
    let mut world = World::of(&["bar"]);
    world.edit(0, tune("bar", "jazz"));
    let spare = world.add("bar", true);
    world.start(spare);
    world.run(SECOND);
    world.stop(0);
    world.run(SECOND);
    world.edit(spare, Edit::Remove("bar".into()));
    world.reboot(&[spare]);
    assert_eq!(rooms(&world, spare), [("bar".into(), 1)]);
    assert_tuned(&world, &[spare], "jazz");
}

#[test]
fn station_that_a_room_has_picked_by_itself_is_not_stored() {
    let mut world = World::of(&["bar", ""]);
    let activity = Activity {
        picked: "terrace".into(),
        ..Activity::default()
    };
    world.input(0, |site, _| site.set_activity(activity));
    world.run(SECOND);
    assert!(world.seen(1, 0).unwrap().is_on("terrace"));
    world.edit(1, Edit::Rename(world.id(1), Some("bar".into())));
    world.reboot(&[0, 1]);
    assert!((0..2).all(|host| world.settings(host).tuning == Tuning::Automatic));
}

#[test]
fn station_stays_listed_only_if_it_was_on_air() {
    let mut world = World::of(&["bar", "hall"]);
    let activity = Activity {
        picked: "jazz".into(),
        playback: Playback::Playing,
        ..Activity::default()
    };
    for _ in 0..2 {
        world.input(1, |site, _| site.set_activity(activity.clone()));
    }
    world.run(SECOND);
    world.edit(0, tune("bar", "jaz"));
    assert!(world.site(1).view().station("jaz").is_some());
    world.edit(0, tune("bar", "jazz"));
    world.edit(0, tune("bar", ""));
    world.reboot(&[0]);
    let stations = world.site(0).view().stations;
    assert_eq!(
        Vec::from_iter(stations.iter().map(|s| &s.name)),
        ["", "jazz"]
    );
}

#[test]
fn resident_stays_listed_while_it_is_down_and_takes_its_settings_when_it_returns() {
    let mut world = World::of(&["bar"]);
    let hall = world.add("hall", true);
    world.start(hall);
    world.run(300 * MS);
    world.cut_power(hall);
    world.run(OFFLINE_US);
    assert!(!world.seen(0, hall).unwrap().is_online());
    world.edit(0, volume("hall", 30));
    world.edit(0, Edit::Tune("hall".into(), None));
    world.reboot(&[0]);
    assert_eq!(world.seen(0, hall).unwrap().info.volume.percent, 30);
    world.reboot(&[0, hall]);
    let settings = world.settings(hall);
    assert_eq!(
        (settings.speaker.volume.percent, &settings.tuning),
        (30, &Tuning::Off)
    );
}

#[test]
fn removed_room_does_not_return_from_an_old_disk_but_does_when_it_runs() {
    let mut world = World::of(&["bar", "hall", "yard"]);
    let refusal = world.submit(0, Edit::Remove("yard".into()));
    assert_eq!(refusal, Err(Refusal::Online("yard".into())));
    world.reboot(&[0]);
    world.edit(0, Edit::Remove("yard".into()));
    world.reboot(&[1]);
    assert!(world.seen(1, 2).is_some());
    world.reboot(&[0, 1]);
    world.reboot(&[1]);
    assert!(world.seen(1, 2).is_none());
    world.reboot(&[1, 2]);
    world.reboot(&[1]);
    assert!(world.seen(1, 2).is_some());
}

#[test]
fn removed_room_returns_with_its_name_tone_and_channel() {
    let mut world = World::of(&["bar", ""]);
    world.edit(0, Edit::Rename(world.id(1), Some("hall".into())));
    world.edit(0, Edit::Set("hall".into(), &BASS, Value::Number(3)));
    let left = Value::Text("left".into());
    world.edit(0, Edit::Set("hall".into(), &CHANNEL, left));
    world.edit(0, volume("hall", 30));
    let before = world.settings(1).clone();
    world.reboot(&[0]);
    world.edit(0, Edit::Remove("hall".into()));
    assert_eq!(rooms(&world, 0), [("bar".into(), 1)]);
    world.reboot(&[0, 1]);
    assert_eq!(*world.settings(1), before);
    world.reboot(&[0]);
    assert_eq!(rooms(&world, 0)[1], ("hall".into(), 1));
}

#[test]
fn visitor_leaves_no_trace_and_starts_afresh() {
    let mut world = World::of(&["bar"]);
    let guest = world.add("guest", false);
    let digest = world.site(0).document().digest();
    world.start(guest);
    world.run(SECOND);
    assert_eq!(rooms(&world, 0).len(), 2);
    assert_eq!(world.site(0).document().digest(), digest);
    world.edit(0, Edit::Tune("guest".into(), None));
    assert_eq!(world.settings(guest).tuning, Tuning::Off);
    world.cut_power(guest);
    world.run(OFFLINE_US);
    assert_eq!(rooms(&world, 0).len(), 1);
    world.start(guest);
    world.run(SECOND);
    world.edit(0, volume("guest", 10));
    assert_eq!(world.settings(guest).tuning, Tuning::Automatic);
    assert!(world.hosts[guest].disk.file.is_empty());
}

#[test]
fn beacon_that_arrives_after_a_goodbye_does_not_revive_its_sender() {
    let mut world = World::of(&["bar"]);
    world.network.max_delay_us = 200 * MS;
    let guest = world.add("guest", false);
    for _ in 0..10 {
        world.start(guest);
        world.stop(guest);
        world.run(SECOND);
        assert_eq!(world.site(0).neighbours().count(), 0);
    }
}

#[test]
fn cloned_cards_get_distinct_ids_and_keep_them() {
    for apart_us in [0, 5 * MS, 400 * MS, 500 * MS, 600 * MS, 3 * SECOND] {
        let mut world = World::of(&[""]);
        world.stop(0);
        for _ in 0..3 {
            let clone = world.add("", true);
            world.hosts[clone].speaker = world.hosts[0].speaker;
            world.hosts[clone].disk = world.hosts[0].disk.clone();
        }
        for host in 0..4 {
            world.start(host);
            world.run(apart_us);
        }
        world.run(2 * SECOND);
        let ids = |world: &World| Vec::from_iter((0..4).map(|host| world.id(host)));
        let before = ids(&world);
        assert_eq!(BTreeSet::from_iter(&before).len(), 4);
        world.reboot(&[3, 2, 1, 0]);
        assert_eq!(ids(&world), before);
        let online = (0..4).filter(|host| world.seen(0, *host).unwrap().is_online());
        assert_eq!(online.count(), 4);
        assert_eq!(rooms(&world, 0).len(), 4, "{apart_us}");
    }
}

#[test]
fn clone_that_doubts_its_id_yields_even_if_it_started_first() {
    let mut world = World::of(&[""]);
    let id = world.id(0);
    world.stop(0);
    let clone = world.add("", true);
    world.hosts[clone].speaker = world.hosts[0].speaker;
    world.hosts[clone].disk = world.hosts[0].disk.clone();
    world.start(clone);
    world.run(SECOND);
    world.input(clone, |site, _| site.doubt_speaker_id());
    world.run(3 * SECOND);
    assert_eq!(world.id(clone), id);
    world.start(0);
    world.run(2 * SECOND);
    assert_eq!(world.id(0), id);
    assert_ne!(world.id(clone), id);
}

#[test]
fn two_identical_listeners_on_one_computer_are_two_rooms() {
    let mut world = World::new(1);
    let [first, second] = [0, 1].map(|_| world.add("", false));
    world.hosts[second].speaker = world.hosts[first].speaker;
    world.start(first);
    world.run(SECOND);
    world.edit(first, volume("raspberrypi", 20));
    world.start(second);
    world.run(SECOND);
    assert_eq!(world.id(first), world.hosts[first].speaker.id.to_string());
    world.edit(first, volume(&world.id(second), 70));
    let volumes = [first, second].map(|host| world.settings(host).speaker.volume.percent);
    assert_eq!(volumes, [20, 70]);
}

#[test]
fn flags_override_site_settings_which_apply_again_without_them() {
    let mut world = World::of(&["", "hall"]);
    let id = world.id(0);
    let edits = [
        Edit::Rename(id.clone(), Some("bar".into())),
        Edit::Set(id.clone(), &DELAY, Value::Number(5_000)),
        Edit::Set(id.clone(), &CHANNEL, Value::Text("left".into())),
        tune(&id, "jazz"),
    ];
    for edit in edits.iter().cloned().chain([volume(&id, 90)]) {
        world.edit(1, edit);
    }
    let plain = world.hosts[0].flags.clone();
    let by_site = world.settings(0).clone();
    let flags = &mut world.hosts[0].flags;
    flags.name = Some("yard".into());
    flags.station = Some("rock".into());
    flags.room = RoomValues::default()
        .with(&DELAY, Value::Number(7))
        .with(&CHANNEL, Value::Text("mono".into()));
    flags.max_volume = Some(40);
    world.reboot(&[0, 1]);
    let own = world.settings(0).speaker;
    assert_eq!(
        (own.delay_us, own.channel, own.volume.percent),
        (7, Channel::Mono, 40)
    );
    assert_tuned(&world, &[0], "rock");
    world.reboot(&[1]);
    let offline = world.seen(1, 0).unwrap();
    assert_eq!((offline.name.as_str(), offline.info), ("yard", own));
    for edit in edits {
        let refusal = world.submit(1, edit).unwrap_err();
        assert!(matches!(refusal, Refusal::Fixed { .. } | Refusal::Tied(_)));
    }
    world.hosts[0].flags = plain;
    world.reboot(&[0, 1]);
    assert_eq!(*world.settings(0), by_site);
}

#[test]
fn setting_that_a_speaker_does_not_report_is_neither_shown_nor_changed() {
    let mut world = World::of(&["bar", "hall"]);
    let set = |setting| Edit::Set("hall".into(), setting, Value::Number(-6));
    world.edit(0, set(&BASS));
    assert_eq!(world.seen(0, 1).unwrap().values.number(&BASS), -6);
    let entry = |number, db| NumberedSetting {
        number,
        value: Value::Number(db),
        is_fixed: false,
    };
    // The first list is that of a release without these settings. The second has values out of range, and a setting of a later release.
    let odd = vec![entry(1, 11), entry(2, -11), entry(200, 1)];
    for (settings, last_setting) in [(Vec::new(), 0), (odd, 200)] {
        let hall = world.site(0).neighbours().next().unwrap();
        let (addr, process, mut presence) = (hall.addr, hall.process, hall.presence.clone());
        presence.settings = settings;
        presence.last_setting = last_setting;
        let beacon = Body::Beacon(Beacon {
            route: Route::Group,
            wants_reply: false,
            interval_s: 3,
            age_ms: 60_000,
            digest: world.site(0).document().digest(),
            storage: Storage::Stored,
            presence,
        });
        world.input(0, |site, now| {
            site.handle_message(addr, process, beacon, now).unwrap();
        });
        assert_eq!(world.seen(0, 1).unwrap().values.number(&BASS), 0);
        for setting in [&BASS, &TREBLE] {
            let refusal = world.submit(0, set(setting)).unwrap_err();
            assert_eq!(refusal, Refusal::Outdated("hall".into()));
        }
    }
    assert!(world.submit(0, set(&DELAY)).is_ok());
}

#[test]
fn starting_volume_beats_old_edits_but_not_one_in_the_first_second() {
    let mut world = World::of(&["bar", "hall"]);
    world.stop(0);
    world.run(SECOND);
    world.edit(1, volume("bar", 90));
    let speaker = &mut world.hosts[0].speaker;
    speaker.volume.percent = 30;
    speaker.is_volume_fixed = true;
    world.reboot(&[0, 1]);
    let had = &world.hosts[0].process.as_ref().unwrap().settings;
    assert!(had.iter().all(|had| had.speaker.volume.percent == 30));
    world.stop(0);
    world.start(0);
    world.run(50 * MS);
    world.edit(1, volume("bar", 60));
    world.run(5 * SECOND);
    assert_eq!(world.settings(0).speaker.volume.percent, 60);
}

#[test]
fn volume_limit_of_the_site_caps_rooms_while_it_is_set() {
    let mut world = World::of(&["bar", "hall"]);
    world.hosts[1].flags.max_volume = Some(80);
    world.reboot(&[0, 1]);
    let volumes = |world: &World| [0, 1].map(|host| world.settings(host).speaker.volume.percent);
    world.edit(1, Edit::MaxVolume(Some(50)));
    assert_eq!(volumes(&world), [50, 80]);
    world.edit(1, Edit::MaxVolume(None));
    assert_eq!(volumes(&world), [100, 80]);
}
