//! Tests of the hints of a listener while nothing is on air.

use super::flags;
use super::world::World;

#[test]
fn idle_room_names_a_few_of_the_others_and_gives_no_advice() {
    let table = [
        (&["study"][..], "study"),
        (&["study", "attic"], "attic and study"),
        (&["e", "d", "c", "b", "a"], "a, b, c and 2 more"),
    ];
    for (others, phrase) in table {
        let mut world = World::new();
        let kitchen = world.listen("kitchen", &flags());
        for name in others {
            world.listen(name, &flags());
        }
        world.run(30.0);
        let found = format!("found {phrase}; start music with `lanradio send FILE`");
        assert_eq!(
            world[kitchen].notes,
            ["nothing is on air yet; waiting for music", &found]
        );
    }
}

#[test]
fn lone_room_gets_advice_and_names_a_room_that_starts_later() {
    let mut world = World::new();
    let kitchen = world.listen("kitchen", &flags());
    world.run(12.0);
    assert!(world[kitchen].says("a firewall"));
    assert!(!world[kitchen].says("start music"));
    let study = world.listen("study", &flags());
    world.run(12.0);
    assert!(world[kitchen].says("found study; start music"));
    assert!(world[study].says("found kitchen; start music"));
    assert!(!world[study].says("a firewall"));
}
