//! The sleep timer of a room. The world begins at 06:16:40.

use std::time::Duration;

use super::storage::Card;
use super::timetable::{add_rules, play};
use super::{Flags, Id, World, flags, looped, resident};
use crate::features::site::request::GetSite;
use crate::features::station::request::{ChangeQueue, Stop};
use lanradio_core::site::Edit;
use lanradio_core::station::queue::Queue;
use lanradio_wire::TrackId;
use lanradio_wire::command::Change;

/// The gain of a room's music.
pub(super) fn gain(world: &World, room: Id) -> f32 {
    world[room].output().levels.unwrap().music
}

pub(super) fn set_timer(world: &mut World, through: Id, seconds: u64) {
    let edit = Edit::Sleep("bedroom".into(), Some(Duration::from_secs(seconds)));
    world.edit_site(through, edit).unwrap();
}

/// The bedroom's minutes, and whether it is asleep.
fn shown(world: &mut World, viewer: Id) -> (Option<u64>, bool) {
    let room = world.ask(viewer, GetSite).unwrap().rooms.remove(0);
    assert_eq!((room.off, room.volume_percent), (false, Some(100)));
    (room.sleep_minutes, room.asleep)
}

/// A resident bedroom, a kitchen, and the sender of their music.
fn home(card: &Card) -> (World, [Id; 3]) {
    let mut world = World::with(&["alto", "bass"]);
    let bedroom = world.listen("bedroom", &resident(card));
    let kitchen = world.listen("kitchen", &flags());
    let sender = world.send("office", &["alto", "bass"], &looped());
    world.run(5.0);
    (world, [bedroom, kitchen, sender])
}

#[test]
#[ignore = "slow"]
fn room_fades_out_alone_and_stays_asleep_through_takeovers() {
    let (mut world, [bedroom, kitchen, sender]) = home(&Card::default());
    set_timer(&mut world, kitchen, 70);
    assert_eq!(shown(&mut world, kitchen), (Some(2), false));
    world.run(65.0);
    assert_eq!(shown(&mut world, kitchen), (Some(1), false));
    assert_eq!(gain(&world, bedroom), 1.0);
    world.run(20.0);
    assert!((0.2..0.3).contains(&gain(&world, bedroom)));
    world.kill(sender);
    world.run(20.0);
    world.change(kitchen, Change::Next(None));
    world.change(kitchen, Change::Pause);
    world.run(3.0);
    world.change(kitchen, Change::Resume);
    world.run(5.0);
    assert_eq!(shown(&mut world, kitchen), (None, true));
    assert_eq!(
        [bedroom, kitchen].map(|room| gain(&world, room)),
        [0.0, 1.0]
    );
}

#[test]
#[ignore = "slow"]
fn room_wakes_when_somebody_or_a_rule_starts_music_there() {
    let (mut world, [bedroom, kitchen, _]) = home(&Card::default());
    world.offer(kitchen, &["alto", "bass"]);
    let starts: [&dyn Fn(&mut World); 5] = [
        &|world| drop(world.edit_site(kitchen, Edit::Sleep("bedroom".into(), None))),
        &|world| drop(world.edit_site(kitchen, Edit::Tune("bedroom".into(), Some(String::new())))),
        &|world| {
            world
                .edit_site(kitchen, Edit::Tune("kitchen".into(), None))
                .unwrap();
            world.run(2.0);
            world.change(bedroom, Change::Pause);
            world.run(3.0);
            world.change(bedroom, Change::Resume);
            world.run(2.0);
            world
                .edit_site(kitchen, Edit::Tune("kitchen".into(), Some(String::new())))
                .unwrap();
        },
        &|world| add_rules(world, kitchen, vec![play("06:00-07:00", "Album", false)]),
        &|world| {
            world
                .edit_site(kitchen, Edit::Tune("kitchen".into(), None))
                .unwrap();
            world.run(2.0);
            world.change(bedroom, Change::Resume);
        },
    ];
    for (number, start) in starts.into_iter().enumerate() {
        set_timer(&mut world, kitchen, 1);
        world.run(5.0);
        assert_eq!(gain(&world, bedroom), 0.0, "{number}");
        start(&mut world);
        world.run(3.0);
        assert_eq!(gain(&world, bedroom), 1.0, "{number}");
    }
}

#[test]
#[ignore = "slow"]
fn room_whose_timer_was_running_sleeps_at_once_after_a_power_cut() {
    let card = Card::default();
    let (mut world, nodes) = home(&card);
    world.run(10.0);
    set_timer(&mut world, nodes[0], 1800);
    world.run(0.5);
    for node in nodes {
        world.kill(node);
    }
    let bedroom = world.listen("bedroom", &resident(&card));
    world.until("the station resumes", |world| is_paused(world, bedroom));
    assert_eq!(gain(&world, bedroom), 0.0);
    world.run(10.0);
    assert_eq!(shown(&mut world, bedroom), (None, true));
    world.change(bedroom, Change::Resume);
    world.run(3.0);
    assert_eq!(gain(&world, bedroom), 1.0);
    assert!(!is_paused(&mut world, bedroom));
}

fn queue(world: &mut World, node: Id) -> &Queue {
    world[node].member().engine.node().plan().queue()
}

fn is_paused(world: &mut World, node: Id) -> bool {
    queue(world, node).is_paused()
}

/// The only room, which has fallen asleep in the first of two songs, and their sender.
fn sleeping_bedroom() -> (World, Id, Id) {
    let mut world = World::with(&["alto", "bass", "new"]);
    let bedroom = world.listen("bedroom", &flags());
    let sender = world.send("office", &["alto", "bass"], &flags());
    world.run(3.0);
    set_timer(&mut world, bedroom, 2);
    world.run(3.5);
    assert!(
        !is_paused(&mut world, sender),
        "the room is still fading out"
    );
    world.run(1.5);
    assert!(is_paused(&mut world, sender));
    (world, bedroom, sender)
}

#[test]
fn story_keeps_its_place_while_its_only_room_sleeps() {
    let (mut world, bedroom, sender) = sleeping_bedroom();
    let before = queue(&mut world, sender).cued().unwrap();
    world.run(30.0);
    assert_eq!(queue(&mut world, sender).cued(), Some(before));
    world.change(bedroom, Change::Resume);
    world.run(2.0);
    assert_eq!(gain(&world, bedroom), 1.0);
    assert!(!is_paused(&mut world, sender));
}

#[test]
#[ignore = "slow"]
fn another_room_or_a_stream_ends_the_pause_and_wakes_nobody() {
    let (mut world, bedroom, sender) = sleeping_bedroom();
    let now = world.now;
    world[bedroom].participant().handle_streaming(now);
    world.run(3.0);
    for _ in 0..20 {
        world.run(0.25);
        assert!(!is_paused(&mut world, sender));
    }
    world.run(12.0);
    assert!(is_paused(&mut world, sender));
    world.listen("kitchen", &flags());
    world.run(3.0);
    assert!(!is_paused(&mut world, sender));
    assert_eq!(gain(&world, bedroom), 0.0);
}

#[test]
#[ignore = "slow"]
fn sender_wakes_the_only_room_whether_it_joins_or_founds() {
    for is_stopped in [false, true] {
        let (mut world, bedroom, sender) = sleeping_bedroom();
        if is_stopped {
            world.ask(sender, Stop).unwrap();
        }
        world.run(5.0);
        assert_eq!(gain(&world, bedroom), 0.0);
        world.send("laptop", &["new"], &flags());
        world.run(4.0);
        assert_eq!(gain(&world, bedroom), 1.0, "{is_stopped}");
    }
}

#[test]
#[ignore = "slow"]
fn refused_request_wakes_nobody() {
    let (mut world, bedroom, _) = sleeping_bedroom();
    let request = ChangeQueue {
        number: 7,
        change: Change::Play(TrackId([1; 16])),
    };
    world.ask(bedroom, request).unwrap_err();
    world.run(3.0);
    assert_eq!(gain(&world, bedroom), 0.0);
}

#[test]
#[ignore = "slow"]
fn room_sleeps_on_when_its_network_returns_after_a_long_time() {
    let mut world = World::with(&["alto"]);
    let no_standby = Flags {
        standby: false,
        ..flags()
    };
    let bedroom = world.listen("bedroom", &no_standby);
    world.listen("kitchen", &flags());
    world.send("office", &["alto"], &looped());
    world.run(4.0);
    set_timer(&mut world, bedroom, 1);
    world.run(4.0);
    world[bedroom].network = 1;
    world.run(315.0);
    world[bedroom].network = 0;
    world[bedroom].heard.clear();
    world.until("the music returns", |world| {
        !world[bedroom].songs().is_empty()
    });
    world.run(3.0);
    assert_eq!(gain(&world, bedroom), 0.0);
}

#[test]
fn offline_room_gets_no_timer() {
    let mut world = World::new();
    let bedroom = world.listen("bedroom", &resident(&Card::default()));
    let kitchen = world.listen("kitchen", &flags());
    world.run(3.0);
    world.kill(bedroom);
    world.run(25.0);
    let edit = Edit::Sleep("bedroom".into(), Some(Duration::from_hours(1)));
    let error = world.edit_site(kitchen, edit).unwrap_err();
    assert!(error.to_string().contains("bedroom is offline"), "{error}");
    assert_eq!(shown(&mut world, kitchen), (None, false));
}
