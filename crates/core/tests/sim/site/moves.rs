//! Temporary moves and temporary stations. The timetable decides when they end, so these tests do that in its place.

use lanradio_core::site::{
    Edit, Move, Occasion, Refusal, Tuning, WayBack, backup, backup_with_stations, temporary_moves,
    temporary_stations,
};
use lanradio_wire::site::{Key, Value};

use super::world::{SECOND, World};

fn tune(room: &str, station: &str) -> Edit {
    Edit::Tune(room.into(), Some(station.into()))
}

/// A temporary move from the station `main` to a temporary station.
fn move_away(room: &str, station: &str) -> Edit {
    Edit::Move(Move {
        room: room.into(),
        station: Some(station.into()),
        way_back: Some(WayBack {
            home: "main".into(),
            since_us: 1,
        }),
        is_station_temporary: true,
    })
}

/// Lets a node end all temporary moves that it knows of.
fn reach_boundary(world: &mut World, host: usize) {
    world.input(host, |site, _| {
        site.end_overrides(Occasion::Boundary("main", 2));
    });
    world.run(SECOND);
}

fn heal(world: &mut World) {
    world.network.apart.clear();
    world.wait(30 * SECOND, World::has_converged);
}

fn temporary_names(world: &World) -> Vec<&str> {
    let stations = temporary_stations(world.site(0).document());
    stations.map(|(name, _)| name).collect()
}

#[track_caller]
fn assert_tuned(world: &World, hosts: &[usize], station: &str, is_away: bool) {
    for host in hosts {
        let tuning = &world.settings(*host).tuning;
        assert_eq!(*tuning, Tuning::Station(station.into()), "host {host}");
        assert_eq!(
            world.seen(0, *host).unwrap().is_away,
            is_away,
            "host {host}"
        );
    }
}

#[test]
fn pair_and_visitor_return_and_so_do_speakers_that_were_renamed_meanwhile() {
    let mut world = World::of(&["bar", "bar", "", ""]);
    let visitor = world.add("guest", false);
    world.start(visitor);
    world.run(2 * SECOND);
    world.edit(0, Edit::Rename(world.id(2), Some("bar".into())));
    world.edit(0, move_away("bar", "news"));
    world.edit(0, move_away("guest", "news"));
    world.edit(0, Edit::Rename(world.id(2), Some("porch".into())));
    world.edit(0, Edit::Rename(world.id(3), Some("bar".into())));
    assert_tuned(&world, &[0, 1, 2, 3, visitor], "news", true);
    assert_eq!(world.seen(0, 3).unwrap().home.as_deref(), Some("main"));
    reach_boundary(&mut world, 1);
    assert_tuned(&world, &[0, 1, 2, 3, visitor], "main", false);
}

#[test]
fn lasting_move_ends_a_temporary_one_even_if_its_author_knows_only_the_station() {
    let mut world = World::of(&["bar", "hall", "yard"]);
    for room in ["bar", "hall", "yard"] {
        world.edit(0, move_away(room, "news"));
    }
    world.edit(0, tune("bar", "news"));
    let station = Key::new("speakers", &world.id(1), "station");
    world.edit(
        0,
        Edit::Write(vec![(station, Some(Value::Text("news".into())))]),
    );
    world.edit(0, move_away("yard", "Main"));
    let mut moves = temporary_moves(world.site(0).document());
    assert!(moves.all(|away| away.way_back().is_none()));
    drop(moves);
    assert_tuned(&world, &[0, 1], "news", false);
}

#[test]
fn return_loses_to_a_move_on_the_other_side_and_is_not_reported_as_overruling() {
    let mut world = World::of(&["bar", "hall"]);
    world.edit(0, move_away("bar", "news"));
    world.edit(0, move_away("hall", "news"));
    world.network.apart.insert(0);
    world.edit(1, tune("hall", "rock"));
    world.run(60 * SECOND);
    reach_boundary(&mut world, 0);
    heal(&mut world);
    world.run(SECOND);
    assert_tuned(&world, &[0], "main", false);
    assert_tuned(&world, &[1], "rock", false);
    assert_eq!(world.hosts[1].process.as_ref().unwrap().replaced, []);
}

#[test]
fn backup_has_the_home_of_a_room_and_no_temporary_station() {
    let mut world = World::of(&["bar"]);
    world.edit(0, move_away("bar", "news"));
    let values = backup(world.site(0).document());
    assert!(
        values
            .iter()
            .all(|(key, _)| key.table != "stations" && key.column != "way_back")
    );
    world.edit(0, Edit::Import(values));
    assert_tuned(&world, &[0], "main", false);
}

/// A move that has no way back, because it leaves no opening hours.
fn play_in(room: &str, station: &str) -> Edit {
    Edit::Move(Move {
        is_station_temporary: true,
        ..Move::lasting(room.into(), Some(station.into()))
    })
}

#[test]
fn backup_has_what_a_room_did_before_its_temporary_stations() {
    let mut world = World::of(&["bar", "hall", "yard"]);
    world.edit(0, Edit::Tune("hall".into(), Some("jazz".into())));
    world.edit(0, Edit::Tune("yard".into(), None));
    for room in ["bar", "hall", "yard"] {
        world.edit(0, play_in(room, "news"));
    }
    world.edit(0, play_in("hall", "sport"));
    let values = backup(world.site(0).document());
    let with_rule = backup_with_stations(world.site(0).document(), |name| name == "news");

    world.edit(0, Edit::Import(values));
    let tunings = [0, 1, 2].map(|host| world.settings(host).tuning.clone());
    let jazz = Tuning::Station("jazz".into());
    assert_eq!(tunings, [Tuning::Automatic, jazz, Tuning::Off]);
    world.edit(0, Edit::Import(with_rule));
    assert_tuned(&world, &[0, 2], "news", false);
}

#[test]
fn room_that_is_removed_from_a_temporary_station_returns_to_its_home() {
    let mut world = World::of(&["bar", "hall"]);
    world.edit(0, Edit::Tune("hall".into(), Some("jazz".into())));
    world.edit(0, play_in("hall", "news"));
    world.reboot(&[0]);
    world.edit(0, Edit::Remove("hall".into()));
    world.reboot(&[0, 1]);
    assert_tuned(&world, &[1], "jazz", false);
}

#[test]
fn station_is_temporary_only_if_a_move_has_started_it_and_no_flag_names_it() {
    let mut world = World::of(&["bar", "hall"]);
    world.hosts[1].flags.station = Some("jazz".into());
    world.reboot(&[0, 1]);
    world.edit(0, move_away("bar", "jazz"));
    world.edit(0, move_away("bar", "news"));
    world.edit(0, tune("bar", "news"));
    assert_eq!(temporary_names(&world), ["news"]);

    world.hosts[1].flags.station = Some("news".into());
    world.reboot(&[0, 1]);
    assert_eq!(temporary_names(&world), [""; 0]);
    assert!(world.site(0).view().station("news").is_some());
}

#[test]
fn home_of_a_room_cannot_be_removed() {
    let mut world = World::of(&["bar"]);
    world.edit(0, move_away("bar", "main"));
    world.edit(0, move_away("bar", "news"));
    let refusal = world.submit(0, Edit::RemoveStation("main".into()));
    assert_eq!(refusal, Err(Refusal::StationInUse("main".into())));
}

fn turn_off(room: &str) -> Edit {
    Edit::Tune(room.into(), None)
}

fn turn_on(room: &str) -> Edit {
    Edit::TurnOn(room.into())
}

#[test]
fn pair_remembers_its_station_through_a_second_off_a_rename_and_a_power_cut() {
    let mut world = World::of(&["bar", "bar", ""]);
    world.edit(0, tune("bar", "jazz"));
    world.edit(0, turn_off("bar"));
    world.edit(1, turn_off("bar"));
    world.edit(0, Edit::Rename(world.id(2), Some("bar".into())));
    world.run(SECOND);
    world.reboot(&[0, 1, 2]);
    let site = world.site(2);
    let last = site.view().last_stations(site.document());
    assert_eq!(last, [Some("jazz".into())]);
    assert_eq!(world.settings(2).tuning, Tuning::Off);
    // Turning on a room that is on changes nothing.
    for _ in 0..2 {
        assert!(world.edit(1, turn_on("bar")).is_applied);
        assert_tuned(&world, &[0, 1, 2], "jazz", false);
    }
}

#[test]
fn room_that_is_turned_off_while_it_is_away_is_turned_on_at_home() {
    let mut world = World::of(&["bar"]);
    for edit in [move_away("bar", "news"), turn_off("bar"), turn_on("bar")] {
        world.edit(0, edit);
    }
    assert_tuned(&world, &[0], "main", false);
}

#[test]
fn last_station_does_not_count_after_edits_whose_author_knows_only_the_station() {
    let mut world = World::of(&["bar"]);
    world.edit(0, tune("bar", "jazz"));
    world.edit(0, turn_off("bar"));
    for station in ["rock", "off"] {
        let key = Key::new("speakers", &world.id(0), "station");
        world.edit(
            0,
            Edit::Write(vec![(key, Some(Value::Text(station.into())))]),
        );
    }
    world.edit(0, turn_on("bar"));
    assert_eq!(world.settings(0).tuning, Tuning::Automatic);
}

#[test]
fn room_that_is_off_does_not_keep_its_station_and_forgets_one_that_is_removed() {
    let mut world = World::of(&["bar"]);
    let to_news = Edit::Move(Move {
        is_station_temporary: true,
        ..Move::lasting("bar".into(), Some("news".into()))
    });
    for edit in [to_news, turn_off("bar"), turn_on("bar")] {
        world.edit(0, edit);
    }
    assert_tuned(&world, &[0], "news", false);
    assert_eq!(temporary_names(&world), ["news"]);

    for edit in [
        turn_off("bar"),
        Edit::RemoveStation("news".into()),
        turn_on("bar"),
    ] {
        world.edit(0, edit);
    }
    assert_eq!(world.settings(0).tuning, Tuning::Automatic);
}
