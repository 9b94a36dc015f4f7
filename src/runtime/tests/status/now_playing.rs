//! What each station plays, as a computer outside that station reports it.

use crate::features::site::report::now_playing::NowPlaying;
use crate::features::site::request::GetSite;
use crate::features::station::request::GetQueue;
use crate::runtime::tests::{Flags, Id, World, flags, no_standby};
use lanradio_wire::command::Change;

/// A sender and a standby on the station `bar`, and a room on another, 5 s after the start.
fn cafe(files: &[&str]) -> (World, [Id; 3]) {
    let mut world = World::with(&["alto", "bass"]);
    let bar = Flags {
        station: Some("bar"),
        ..flags()
    };
    let standby = world.listen("standby", &bar);
    let hall = world.listen(
        "hall",
        &Flags {
            station: Some("hall"),
            ..flags()
        },
    );
    let sender = world.send("sender", files, &bar);
    world.run(5.0);
    (world, [sender, standby, hall])
}

fn playing(world: &mut World, viewer: Id) -> Option<NowPlaying> {
    let mut stations = world.ask(viewer, GetSite).unwrap().stations.into_iter();
    let bar = stations.find(|station| station.name.as_deref() == Some("bar"));
    bar.unwrap().now_playing
}

/// Asserts that `viewer` reports this title, at the position of the queue at `member`.
#[track_caller]
fn assert_follows(world: &mut World, viewer: Id, member: Id, title: &str) -> NowPlaying {
    let song = playing(world, viewer).unwrap();
    let expected_ms = world.ask(member, GetQueue).unwrap().position_ms.unwrap();
    assert_eq!(song.title, title);
    let error_ms = song.position_ms.unwrap().abs_diff(expected_ms);
    assert!(error_ms < 800, "{song:?} at {expected_ms}");
    song
}

/// Asserts that the report from which `site` events are made stays the same for several listings.
#[track_caller]
fn assert_no_news(world: &mut World, viewer: Id) {
    let before = world[viewer].services().site_report().stations;
    for _ in 0..16 {
        world.run(1.0);
        assert_eq!(world[viewer].services().site_report().stations, before);
    }
}

#[test]
#[ignore = "slow"]
fn commands_are_news_and_the_passing_of_time_is_not() {
    let (mut world, [sender, _, hall]) = cafe(&["alto", "bass"]);
    let song = assert_follows(&mut world, hall, sender, "alto");
    assert_eq!(song.duration_ms, Some(60_000));
    for (change, title) in [
        (Change::Seek(1_500), "alto"),
        (Change::Pause, "alto"),
        (Change::Resume, "alto"),
        (Change::Next(None), "bass"),
    ] {
        let advances = change != Change::Pause;
        world.change(sender, change);
        world.run(1.5);
        let song = assert_follows(&mut world, hall, sender, title);
        assert_eq!(song.advancing, advances);
        assert_no_news(&mut world, hall);
        assert_follows(&mut world, hall, sender, title);
        assert_follows(&mut world, sender, sender, title);
        world.change(sender, Change::Seek(100));
    }
    world.run(70.0);
    assert_eq!(playing(&mut world, hall), None);
}

#[test]
fn song_is_reported_through_a_takeover() {
    let (mut world, [sender, standby, hall]) = cafe(&["alto", "bass"]);
    world.listen(
        "witness",
        &Flags {
            station: Some("bar"),
            ..no_standby()
        },
    );
    world.run(3.0);
    world.wait_event(sender, "safe");
    world.kill(sender);
    world.wait_event(standby, "took_over");
    world.run(20.0);
    assert_follows(&mut world, hall, standby, "alto");
}

#[test]
fn song_is_reported_while_the_last_computer_plays_solo() {
    let (mut world, [sender, standby, hall]) = cafe(&["alto", "bass"]);
    world.wait_event(sender, "safe");
    world.kill(sender);
    for title in ["alto", "bass"] {
        world.run(35.0);
        let member = &world[standby].services().participant.member;
        assert!(member.engine.node().is_solo());
        assert_follows(&mut world, hall, standby, title);
    }
}

#[test]
fn radio_has_no_length() {
    let (mut world, [_, _, hall]) = cafe(&["http://radio/jazz"]);
    assert_no_news(&mut world, hall);
    assert_eq!(playing(&mut world, hall).unwrap().duration_ms, None);
}
