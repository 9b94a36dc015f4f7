//! Edits that lose to one whose author did not know them.

use lanradio_core::site::Edit;

use super::world::{SECOND, World};

/// The hosts that report an edit of theirs as overruled.
fn overruled(world: &World) -> Vec<usize> {
    let mut hosts = world.running();
    hosts.retain(|host| world.site(*host).overruled_edit().is_some());
    hosts
}

#[test]
fn edit_is_overruled_even_if_a_node_that_knew_it_brings_the_winner() {
    for is_concurrent in [false, true] {
        let mut world = World::of(&["bar", "hall", "patio"]);
        for host in &mut world.hosts {
            host.clock_error_us = Some(0);
        }
        world.run(10 * SECOND);
        world.network.apart.extend(is_concurrent.then_some(2));
        world.submit(0, Edit::MaxVolume(Some(50))).unwrap();
        world.run(10 * SECOND);
        world.network.apart.insert(2);
        world.submit(2, Edit::MaxVolume(Some(80))).unwrap();
        world.run(10 * SECOND);

        // The hall meets the patio first, and then the bar.
        for apart in [0, 2] {
            world.network.apart = [apart].into();
            world.run(30 * SECOND);
        }
        world.network.apart.clear();
        world.wait(30 * SECOND, World::has_converged);
        assert_eq!(
            overruled(&world),
            Vec::from_iter(is_concurrent.then_some(0))
        );
    }
}
