//! The end of temporary stations.

use super::storage::Card;
use super::{Flags, Id, World, flags, looped, resident};
use crate::features::library::request::When;
use crate::features::site::request::GetSite;
use crate::features::station::participant::Role;
use lanradio_core::site::{Edit, Move, temporary_stations};

/// A resident terrace, and the host of the station "News" that has a song queued.
fn with_host() -> (World, Id, Id) {
    let mut world = World::new();
    world.disk.put("a", 600);
    let terrace = world.listen("terrace", &resident(&Card::default()));
    let of_host = Flags {
        station: Some("News"),
        is_host: true,
        ..flags()
    };
    let host = world.start("host", &of_host, Role::Library, world.sources(&of_host));
    world.offer(host, &["a"]);
    world.run(2.0);
    world.pick(host, &["a"], When::Now);
    (world, terrace, host)
}

fn tune(world: &mut World, terrace: Id, station: &str, is_station_temporary: bool) {
    let edit = Edit::Move(Move {
        is_station_temporary,
        ..Move::lasting("terrace".into(), Some(station.into()))
    });
    world.edit_site(terrace, edit).unwrap();
    world.run(10.0);
}

fn named_stations(world: &mut World, viewer: Id) -> Vec<String> {
    let stations = world.ask(viewer, GetSite).unwrap().stations.into_iter();
    stations.filter_map(|station| station.name).collect()
}

#[test]
#[ignore = "slow"]
fn temporary_station_ends_with_its_host_after_its_last_room_has_left_and_is_not_resumed() {
    let (mut world, terrace, host) = with_host();
    tune(&mut world, terrace, "News", true);
    world.run(40.0);
    assert!(world[terrace].songs().contains(&"a"));
    tune(&mut world, terrace, "", false);
    assert!(world[host].is_running());
    world.wait_success(host);
    world.until("the end of the listing", |world| {
        named_stations(world, terrace).is_empty()
    });

    tune(&mut world, terrace, "News", false);
    assert_eq!(world[terrace].events("restored").len(), 0);
    let stations = world.ask(terrace, GetSite).unwrap().stations;
    assert!(stations.iter().all(|station| !station.on_air));
}

#[test]
#[ignore = "slow"]
fn temporary_station_stays_for_a_room_that_is_offline_and_for_a_listener_with_its_flag() {
    let (mut world, terrace, host) = with_host();
    tune(&mut world, terrace, "News", true);
    let tied = Flags {
        station: Some("News"),
        ..flags()
    };
    let porch = world.listen("porch", &tied);
    tune(&mut world, terrace, "", false);
    world.run(40.0);
    assert!(world[host].is_running());

    tune(&mut world, terrace, "News", false);
    world.kill(porch);
    world.kill(terrace);
    world.run(60.0);
    assert_eq!(world.titles(host), ["a*"]);
}

#[test]
fn station_that_was_prepared_by_command_keeps_its_music() {
    let (mut world, terrace, host) = with_host();
    world.run(40.0);
    tune(&mut world, terrace, "News", false);
    tune(&mut world, terrace, "News", true);
    tune(&mut world, terrace, "", false);
    world.run(40.0);
    assert_eq!(named_stations(&mut world, terrace), ["News"]);
    assert_eq!(world.titles(host), ["a*"]);
}

#[test]
fn temporary_station_stays_listed_for_a_use_that_only_its_host_knows_of() {
    let (mut world, terrace, host) = with_host();
    let is_listed = |world: &mut World| {
        let document = world[terrace].services().site().document();
        temporary_stations(document).count() == 1
    };
    tune(&mut world, terrace, "News", true);
    tune(&mut world, terrace, "", false);
    for _ in 0..3 {
        world.pick(host, &["a"], When::End);
        world.run(20.0);
        assert!(is_listed(&mut world));
    }
    world.kill(host);
    world.run(45.0);
    assert!(!is_listed(&mut world));
}

#[test]
fn untuned_room_does_not_borrow_a_temporary_station_that_has_no_host() {
    for is_temporary in [false, true] {
        let mut world = World::with(&["a"]);
        let terrace = world.listen("terrace", &resident(&Card::default()));
        world.run(3.0);
        tune(&mut world, terrace, "News", is_temporary);
        let on_news = Flags {
            station: Some("News"),
            ..looped()
        };
        world.send("laptop", &["a"], &on_news);
        let hall = world.listen("hall", &flags());
        world.run(15.0);
        assert_eq!(world[terrace].songs(), ["a"]);
        assert_eq!(world[hall].songs().is_empty(), is_temporary);
    }
}
