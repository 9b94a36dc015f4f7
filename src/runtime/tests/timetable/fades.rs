//! The fades with which the timetable changes and ends music.

use super::{World, add_rules, flags, play};
use lanradio_wire::frames::Recipe;

#[test]
#[ignore = "slow"]
fn change_of_music_is_a_crossfade_and_closing_time_a_fade() {
    let mut world = World::new();
    for song in ["alto", "bass"] {
        world.disk.put(song, 300);
    }
    let hall = world.listen("hall", &flags());
    world.offer(hall, &["alto", "bass"]);
    // The world begins at 06:16:40.
    let rules = vec![
        play("06:00-06:17", "alto", false),
        play("06:17-06:18", "bass", false),
    ];
    add_rules(&mut world, hall, rules);
    let mut recipes = std::collections::BTreeMap::new();
    for _ in 0..90 {
        world.run(1.0);
        let node = world[hall].member().engine.node();
        let sent = (1..=60).map(|k| node.next().minus(k));
        recipes.extend(sent.map(|index| (index, node.plan().timeline.recipe(index))));
    }
    let count = |is_it: fn(&Recipe) -> bool| recipes.values().filter(|it| is_it(it)).count();
    assert_eq!(count(|recipe| recipe.outgoing.is_some()), 200);
    assert_eq!(count(|recipe| recipe.gain[1] < 1.0), 200);
    assert_eq!(world.queue(hall)["paused"], true);
}

#[test]
#[ignore = "slow"]
fn volume_that_returns_at_closing_time_waits_for_the_fade() {
    let mut world = World::new();
    world.disk.put("alto", 300);
    let hall = world.listen("hall", &flags());
    world.offer(hall, &["alto"]);
    // The world begins at 06:16:40.
    let mut music = play("06:00-06:17", "alto", false);
    music.music_volume = Some(20);
    add_rules(&mut world, hall, vec![music]);
    let held_percent = |world: &World| world[hall].output().levels.unwrap().percent;
    world.run(10.0);
    let has_closed = (0..200).any(|_| {
        world.run(0.1);
        world.queue(hall)["paused"] == true
    });
    assert!(has_closed);
    // The station's fade is heard until 5 s after the pause.
    world.run(5.2);
    assert_eq!(held_percent(&world), Some(20));
    world.run(6.0);
    assert_eq!(held_percent(&world), None);
}
