//! What users learn about a quorum that is too low, or that is not reached.

use super::{Flags, Id, World, flags, looped, no_standby};
use crate::reporting::monitor::problem::Code;

/// A sender and two rooms, of which the second is no standby.
fn station(quorum: u16) -> (World, [Id; 3]) {
    let mut world = World::with(&["a"]);
    let hall = world.listen("hall", &flags());
    let bar = world.listen("bar", &no_standby());
    let quorum = Some(quorum);
    let sender = world.send("kitchen", &["a"], &Flags { quorum, ..looped() });
    world.run(15.0);
    (world, [sender, hall, bar])
}

#[test]
#[ignore = "slow"]
fn quorum_that_is_no_majority_of_the_lasting_nodes_is_listed_with_the_number_to_use() {
    let (mut world, [_, hall, _]) = station(2);
    for _ in 0..3 {
        let visitor = world.announce(4);
        world.wait_success(visitor);
    }
    assert!(world[hall].events("problem").is_empty());
    let mut rooms = Vec::new();
    for (name, remedy) in [
        ("a", "--quorum 3"),
        ("b", "--quorum 3"),
        ("c", "--quorum 4"),
    ] {
        rooms.push(world.listen(name, &flags()));
        world.run(20.0);
        let problems = world.problems(hall);
        assert_eq!(problems[0].code, Code::QuorumTooLow);
        assert!(problems[0].remedy.contains(remedy), "{problems:?}");
    }
    assert_eq!(world[hall].events("problem").len(), 1);
    for room in rooms {
        world.kill(room);
    }
    world.run(12.0);
    assert!(
        world
            .problems(hall)
            .iter()
            .all(|problem| problem.code != Code::QuorumTooLow)
    );
}

#[test]
#[ignore = "slow"]
fn minority_gives_the_quorum_as_the_reason_for_its_silence() {
    for index in 0..3 {
        let (mut world, nodes) = station(2);
        let alone = nodes[index];
        world.set_cut_off(alone, true);
        for seconds in [5.0, 30.0] {
            world.run(seconds);
            let codes = Vec::from_iter(world.problems(alone).iter().map(|one| one.code));
            assert_eq!(codes, [Code::NoQuorum], "node {index}");
        }
        let node = &world[alone];
        assert!(!node.says("the sender is gone"), "{:?}", node.lines);
        if index > 0 {
            assert!(node.says("off air until enough nodes"), "{:?}", node.lines);
            assert_eq!(node.events("off_air")[0]["reason"], "source_lost");
        }
        world.set_cut_off(alone, false);
        world.run(15.0);
        world.assert_listed(&[]);
    }
}
