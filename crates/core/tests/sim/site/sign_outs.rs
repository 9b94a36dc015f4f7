//! The list of sign-outs, which nothing shortens but its limit.

use lanradio_core::site::{Edit, backup, signed_out};

use super::world::{SECOND, World};

fn listed(world: &World, host: usize) -> Vec<u64> {
    let ids = signed_out(world.site(host).document());
    ids.map(|id| u64::from_str_radix(id, 16).unwrap()).collect()
}

#[test]
fn sign_outs_on_both_sides_of_a_split_survive_a_power_cut() {
    let mut world = World::of(&["bar", "hall"]);
    world.network.apart.insert(1);
    for (host, sign_in) in [(0, 7), (1, 8)] {
        assert!(world.edit(host, Edit::SignOut(sign_in)).is_stored);
    }
    world.network.apart.clear();
    world.reboot(&[0, 1]);
    world.run(10 * SECOND);
    assert_eq!([listed(&world, 0), listed(&world, 1)], [[7, 8], [7, 8]]);
}

#[test]
fn all_nodes_keep_the_last_100_and_a_repeated_one_pushes_none_out() {
    let mut world = World::of(&["bar", "hall"]);
    world.edit(0, Edit::SignOut(103));
    let old = backup(world.site(0).document());
    world.cut_power(1);
    for sign_in in (1..=102).rev().chain([50]) {
        world.edit(0, Edit::SignOut(sign_in));
    }
    world.edit(0, Edit::Import(old));
    world.reboot(&[0, 1]);
    world.wait(20 * SECOND, World::has_converged);
    assert_eq!(listed(&world, 1), Vec::from_iter((1..=100).rev()));
}

#[test]
fn neither_a_restore_nor_an_undo_signs_a_phone_back_in() {
    let mut world = World::of(&["bar"]);
    world.edit(0, Edit::WishLimit(5));
    assert_eq!(world.edit(0, Edit::SignOut(1)).change, None);
    let values = backup(world.site(0).document());
    world.edit(0, Edit::SignOut(2));
    world.edit(0, Edit::Import(values.clone()));
    assert_eq!(listed(&world, 0), [1, 2]);

    let mut rebuilt = World::of(&["hall"]);
    rebuilt.edit(0, Edit::SignOut(3));
    let restore = rebuilt.edit(0, Edit::Import(values)).change.unwrap();
    assert_eq!(listed(&rebuilt, 0), [1, 3]);
    rebuilt.edit(0, Edit::Undo(restore));
    assert_eq!(listed(&rebuilt, 0), [1, 3]);
}
