//! Tests of song requests (wishes): their position in the queue, and the limit for each guest.

use super::super::{Id, World, looped};
use super::on_air;
use crate::api::error::RequestError;
use crate::library::request::{Enqueue, Enqueued, When};
use lanradio_core::site::Edit;
use lanradio_wire::command::Change;

fn wish(world: &mut World, guest: u32, song: &str) -> Enqueue {
    Enqueue {
        guest: Some(guest),
        ..world.choose(&[song], When::Wish)
    }
}

fn ask(world: &mut World, node: Id, guest: u32, song: &str) -> Result<Enqueued, RequestError> {
    let enqueue = wish(world, guest, song);
    world.enqueue(node, enqueue)
}

#[test]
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
    let answers = [hall, bar, sender, hall, bar].map(|node| {
        let enqueue = wish(&mut world, 1, "x");
        world.submit(node, enqueue)
    });
    let granted = answers.map(|answer| world.wait_response(answer).is_ok());
    assert_eq!(granted.iter().filter(|granted| **granted).count(), 2);
    world.run(2.0);
    assert_eq!(world.titles(hall), ["a*", "x", "x", "b", "c"]);
    world.kill(sender);
    world.run(5.0);
    assert_eq!(
        ask(&mut world, bar, 1, "y"),
        Err(RequestError::TooManyWishes(2))
    );
    ask(&mut world, bar, 2, "z").unwrap();
    world.change(hall, Change::Next(None));
    world.run(2.0);
    ask(&mut world, bar, 1, "y").unwrap();
    assert_eq!(world.titles(bar), ["a", "x*", "x", "z", "y", "b", "c"]);
}
