//! Rooms that are turned off, or moved to another station.

use super::storage::Card;
use super::{World, looped, resident};
use lanradio_core::site::Edit;

#[test]
fn room_that_is_turned_off_and_on_continues_but_one_that_has_moved_does_not() {
    let mut world = World::with(&["a"]);
    let card = Card::default();
    let room = world.listen("hall", &resident(&card));
    let sender = world.send("sender", &["a"], &looped());
    world.until("the song on disk", |_| card.names("songs").len() == 1);
    world.kill(sender);
    world.wait_event(room, "took_over");
    let tune = |world: &mut World, station: Option<&str>| {
        let edit = Edit::Tune("hall".into(), station.map(Into::into));
        world.edit_site(room, edit).unwrap();
        world.run(6.0);
        world[room].heard.clear();
        world.run(2.0);
        world[room].songs().len()
    };
    assert_eq!(tune(&mut world, None), 0);
    assert_eq!(tune(&mut world, Some("")), 1);
    assert_eq!(world[room].events("restored").len(), 1);
    assert_eq!(tune(&mut world, Some("Bar")), 0);

    world[room].is_stopping = true;
    world.wait_success(room);
    let room = world.listen("hall", &resident(&card));
    world.run(60.0);
    assert_eq!(world[room].songs(), [""; 0]);
}
