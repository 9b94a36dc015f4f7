//! Tests of song requests (wishes): their position in the queue, the limits for each guest, and their withdrawal.

use std::net::SocketAddr;

use super::super::{Flags, Id, World, flags, looped, no_standby};
use super::{SONGS, is_playing, on_air, save_radio};
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::remotes::Control;
use crate::features::library::request::{Enqueue, Enqueued, When, Withdraw};
use crate::features::site::at_station::AtStation;
use crate::features::station::request::MayUpload;
use lanradio_core::site::{Edit, GuestMode};
use lanradio_wire::command::{Change, Repeat};

fn wish(world: &mut World, guest: u32, song: &str) -> Enqueue {
    Enqueue {
        guest: Some(guest),
        ..world.choose(&[song], When::Wish)
    }
}

pub(super) fn ask(
    world: &mut World,
    node: Id,
    guest: u32,
    song: &str,
) -> Result<Enqueued, RequestError> {
    let enqueue = wish(world, guest, song);
    world.enqueue(node, enqueue)
}

#[test]
#[ignore = "slow"]
fn wishes_play_in_their_order_and_then_the_loop_continues() {
    let (mut world, hall, bar, sender) = on_air(10, &looped());
    ask(&mut world, bar, 1, "z").unwrap();
    ask(&mut world, hall, 2, "x").unwrap();
    world.pick(sender, &["y"], When::Wish);
    assert_eq!(world.queue(sender)["songs"][1]["wish"], true);
    world.run(70.0);
    assert_eq!(
        world[hall].songs(),
        ["a", "z", "x", "y", "b", "c", "a", "b"]
    );
}

#[test]
fn a_guest_cannot_choose_the_place_or_add_several_songs() {
    let (mut world, hall, ..) = on_air(60, &looped());
    let enqueue = Enqueue {
        guest: Some(1),
        repeat: true,
        ..world.choose(&["x", "y"], When::Now)
    };
    world.enqueue(hall, enqueue).unwrap();
    assert_eq!(world.titles(hall), ["a*", "x", "b", "c"]);
}

#[test]
fn the_limit_holds_across_nodes_and_takeovers_until_a_wish_plays() {
    let (mut world, hall, bar, sender) = on_air(60, &looped());
    world.edit_site(hall, Edit::WishLimit(2)).unwrap();
    let wishes = [
        (hall, "a"),
        (bar, "b"),
        (sender, "c"),
        (hall, "x"),
        (bar, "z"),
    ];
    let answers = wishes.map(|(node, song)| {
        let enqueue = wish(&mut world, 1, song);
        world.submit(node, enqueue)
    });
    let granted = answers
        .into_iter()
        .filter_map(|answer| world.wait_response(answer).ok());
    let mut granted = Vec::from_iter(granted.map(|wish| wish.title));
    assert_eq!(granted.len(), 2);
    world.run(2.0);
    let titles = world.titles(hall);
    if titles[1] != granted[0] {
        granted.reverse();
    }
    let (first, second) = (granted[0].as_str(), granted[1].as_str());
    assert_eq!(titles, ["a*", first, second, "b", "c"]);
    let other = ["a", "b", "c"]
        .into_iter()
        .find(|song| ![first, second].contains(song))
        .unwrap();
    world.kill(sender);
    world.run(5.0);
    assert_eq!(
        ask(&mut world, bar, 1, "y"),
        Err(RequestError::TooManyWishes(2))
    );
    ask(&mut world, bar, 2, other).unwrap();
    world.change(hall, Change::Next(None));
    world.run(2.0);
    ask(&mut world, bar, 1, "y").unwrap();
    let playing = format!("{first}*");
    assert_eq!(
        world.titles(bar),
        ["a", &playing, second, other, "y", "b", "c"]
    );
}

#[test]
fn song_cannot_be_wished_for_again_until_it_has_played() {
    let (mut world, hall, bar, _) = on_air(60, &flags());
    let porch = world.listen("porch", &no_standby());
    world.run(1.0);
    let answers = [hall, bar].map(|node| {
        let enqueue = wish(&mut world, 1, "x");
        world.submit(node, enqueue)
    });
    let refusals = answers.map(|answer| world.wait_response(answer).err());
    assert_eq!(
        Vec::from_iter(refusals.into_iter().flatten()),
        [RequestError::AlreadyWished]
    );
    world.run(1.0);
    for titles in [["a*", "x", "b", "c"], ["a", "x*", "b", "c"]] {
        assert_eq!(world.titles(hall), titles);
        for guest in [1, 2] {
            assert_eq!(
                ask(&mut world, porch, guest, "x"),
                Err(RequestError::AlreadyWished)
            );
        }
        world.change(hall, Change::Next(None));
        world.run(2.0);
    }
    ask(&mut world, bar, 1, "x").unwrap();
}

#[test]
#[ignore = "slow"]
fn wish_is_refused_while_it_would_wait_behind_a_radio() {
    let (mut world, hall, bar, _) = on_air(600, &flags());
    world.edit_site(hall, Edit::WishLimit(1)).unwrap();
    ask(&mut world, bar, 1, "z").unwrap();
    let radio = Enqueue {
        when: When::Next,
        ..save_radio(&mut world)
    };
    world.enqueue(hall, radio).unwrap();
    // The radio waits unopened, plays, and is disconnected during a long pause.
    for change in [Change::Resume, Change::Next(None), Change::Pause] {
        world.change(hall, change);
        world.run(70.0);
        for guest in [1, 2] {
            assert_eq!(
                ask(&mut world, bar, guest, "x"),
                Err(RequestError::BehindRadio),
                "{change:?}"
            );
        }
    }
    for change in [Change::Next(None), Change::Resume] {
        world.change(hall, change);
    }
    world.until("the earlier wish", |world| is_playing(world, hall, "z"));
    ask(&mut world, bar, 1, "x").unwrap();
}

#[test]
fn wish_is_refused_while_one_song_repeats() {
    let (mut world, hall, bar, _) = on_air(60, &flags());
    for (repeat, refusal) in [
        (Repeat::One, Some(RequestError::BehindRepeat)),
        (Repeat::All, None),
    ] {
        world.change(hall, Change::Repeat(repeat));
        world.run(1.0);
        assert_eq!(ask(&mut world, bar, 1, "z").err(), refusal);
    }
}

#[test]
fn node_without_the_queue_refuses_a_guests_upload_behind_a_radio() {
    let (mut world, hall, ..) = on_air(600, &flags());
    let porch = world.listen("porch", &no_standby());
    world
        .edit_site(hall, Edit::Guests(GuestMode::WishesAndUploads))
        .unwrap();
    let radio = save_radio(&mut world);
    world.enqueue(hall, radio).unwrap();
    world.run(5.0);
    let phone = SocketAddr::from(([10, 0, 9, 1], 50_000));
    assert_eq!(
        world.ask_from(phone, porch, MayUpload),
        Err(RequestError::BehindRadio)
    );
    // Clearing the queue leaves the radio on, so that is still the reason.
    world.change(hall, Change::Clear);
    world.run(1.0);
    assert_eq!(
        world.ask_from(phone, hall, MayUpload),
        Err(RequestError::BehindRadio)
    );
}

#[test]
fn guest_withdraws_only_an_own_waiting_wish_through_any_node() {
    let mut world = World::with(&SONGS);
    let [hall, bar] = [("hall", true), ("bar", false)].map(|(name, standby)| {
        let control = Control::Guests;
        world.listen(
            name,
            &Flags {
                standby,
                control,
                ..flags()
            },
        )
    });
    world.offer(hall, &SONGS);
    world.run(1.0);
    world.pick(hall, &["a"], When::End);
    world.run(3.0);
    let [phone, other] = [1, 2].map(|host| SocketAddr::from(([10, 0, 9, host], 50_000)));
    let [x, y, z] = ["x", "y", "z"].map(|song| {
        let enqueue = world.choose(&[song], When::End);
        let song = world.ask_from(phone, hall, enqueue).unwrap().ids[0];
        Withdraw {
            song,
            guest: Some(u128::from_be_bytes(song.0) as u32),
        }
    });
    let at_station = |request| AtStation {
        station: Some(String::new()),
        request,
    };

    // The other phone has copied the tag from the wish's id.
    let refusals = [
        world.ask_from(other, bar, y).unwrap_err(),
        world.ask_from(other, bar, at_station(y)).unwrap_err(),
    ];
    assert_eq!(
        refusals.map(|error| error.code()),
        [ErrorCode::Forbidden; 2]
    );
    for _ in 0..2 {
        world.ask_from(phone, bar, y).unwrap();
        assert_eq!(world.titles(hall), ["a*", "x", "z"]);
    }
    assert_eq!(world.queue(hall)["can_undo"], false);

    let enqueue = Enqueue {
        keep_wishes: true,
        ..world.choose(&["b", "c"], When::Replace)
    };
    world.enqueue(hall, enqueue).unwrap();
    world.run(2.0);
    world.ask_from(phone, bar, at_station(z)).unwrap();
    world.change(hall, Change::Next(None));
    world.run(2.0);
    assert_eq!(
        world.ask_from(phone, hall, x),
        Err(RequestError::WishNotWaiting)
    );
    assert_eq!(world.titles(hall), ["b", "x*", "c"]);
}

#[test]
fn every_node_tells_a_guest_the_tag_of_its_own_wishes() {
    let (mut world, hall, bar, _) = on_air(60, &flags());
    world
        .edit_site(hall, Edit::Guests(GuestMode::Wishes))
        .unwrap();
    world.run(1.0);
    let [guest, other] = [98, 99].map(|host| SocketAddr::from(([10, 0, 0, host], 40_000)));
    let enqueue = world.choose(&["x"], When::Wish);
    let wish = world.ask_from(guest, hall, enqueue).unwrap().ids[0].to_string();
    for (from, node) in [(guest, hall), (guest, bar), (other, bar)] {
        let (_, me) = world.fetch_from(from, node, "/api/v1/me", None);
        assert_eq!(
            wish.ends_with(me["wish_tag"].as_str().unwrap()),
            from == guest
        );
    }
}
