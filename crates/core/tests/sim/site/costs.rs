//! What a site costs: traffic, wake-ups and disk wear. With `--nocapture`, the tests print the figures.

use lanradio_core::site::Edit;
use lanradio_core::site::room_settings::DELAY;
use lanradio_wire::room::VolumeChange;
use lanradio_wire::site::Value;

use super::network::Reach;
use super::world::{Counter, MS, SECOND, World};
use crate::scale::size;

const DAY_S: u64 = 24 * 3_600;

/// A site whose nodes have started one after the other and then settled.
fn settled(nodes: usize, is_resident: bool, reach: Reach) -> World {
    let mut world = World::new(1);
    for number in 0..nodes {
        let host = world.add(&format!("classroom {number}"), is_resident || number == 0);
        world.hosts[host].reach = reach;
    }
    for host in 0..nodes {
        world.start(host);
        world.run(50 * MS);
    }
    world.run(60 * SECOND);
    world
}

/// Returns the bytes per second of all nodes together, after checking that nothing but beacons is going on.
fn idle_traffic(nodes: usize, reach: Reach) -> usize {
    const SECONDS: usize = 104;
    let mut world = settled(nodes, false, reach);
    world.network.sent_bytes = 0;
    world.counts.clear();
    world.run(SECONDS as u64 * SECOND);
    assert!((0..nodes).all(|host| world.site(host).neighbours().count() == nodes - 1));
    let bytes = world.network.sent_bytes / SECONDS;
    let arrivals =
        world.counts.remove(&Counter::Arrivals).unwrap_or(0) as f64 / (nodes * SECONDS) as f64;
    println!("{nodes} nodes, {reach:?}: {bytes} B/s; each gets {arrivals:.1} datagrams a second");
    assert!(world.counts.is_empty(), "{:?}", world.counts);
    bytes
}

#[test]
#[ignore = "slow"]
fn idle_site_sends_under_2_kb_a_second_and_needs_no_timer_of_its_own() {
    for (nodes, reach) in [
        (1, Reach::Multicast),
        (10, Reach::Multicast),
        (10, Reach::Broadcast),
        (100, Reach::Broadcast),
    ] {
        assert!(idle_traffic(nodes, reach) < 2_000);
    }
    assert!(idle_traffic(size(20, 100), Reach::Multicast) < 2_000);
}

#[test]
fn new_residents_do_not_make_all_nodes_send_their_beacons_together() {
    const NODES: usize = 30;
    let mut world = World::new(1);
    for number in 0..NODES {
        let host = world.add(&format!("classroom {number}"), true);
        world.start(host);
        world.run(1_100 * MS);
    }
    world.run(10 * SECOND);
    let bytes_in_each_second = (0..30).map(|_| {
        world.network.sent_bytes = 0;
        world.run(SECOND);
        world.network.sent_bytes
    });
    let bytes: Vec<_> = bytes_in_each_second.collect();
    let mean = bytes.iter().sum::<usize>() / bytes.len();
    println!("bytes in each second: {bytes:?}");
    assert!(bytes.iter().all(|bytes| *bytes < 4 * mean), "{bytes:?}");
}

#[test]
fn idle_traffic_without_broadcast_grows_with_the_number_of_nodes() {
    for nodes in [10, size(20, 100)] {
        assert!(idle_traffic(nodes, Reach::Unicast) < 500 * nodes);
    }
}

#[test]
fn node_that_has_missed_an_edit_is_not_flooded_with_offers() {
    let mut world = settled(size(30, 100), false, Reach::Broadcast);
    world.network.apart.insert(1);
    world.edit(0, Edit::Set("classroom 0".into(), &DELAY, Value::Number(9)));
    world.network.apart.clear();
    world.counts.clear();
    // Its beacon with the old digest reaches all the others at once.
    world.input(1, |site, now| {
        site.handle_stranger(now + std::time::Duration::from_secs(1))
    });
    world.run(5 * SECOND);
    assert!(world.has_converged());
    assert!(world.counts[&Counter::Summaries] < 20, "{:?}", world.counts);
}

#[test]
fn power_cuts_and_idle_time_write_nothing() {
    let mut world = settled(5, true, Reach::Multicast);
    world.counts.clear();
    for _ in 0..3 {
        world.reboot(&[0, 1, 2, 3, 4]);
        world.run(100 * SECOND);
    }
    assert_eq!(world.counts.get(&Counter::Writes), None);
}

#[test]
#[ignore = "slow"]
fn edit_writes_one_block() {
    for every_s in [432, size(20, 1)] {
        let mut world = World::of(&["bar"]);
        world.hosts[0].disk.written_bytes = 0;
        for number in 0..DAY_S / every_s {
            let change = VolumeChange::To((number % 100) as u16);
            world.submit(0, Edit::Volume("bar".into(), change)).unwrap();
            world.run(every_s * SECOND);
        }
        let bytes = world.hosts[0].disk.written_bytes;
        println!("an edit every {every_s} s: {bytes} bytes a day");
        assert!(bytes as u64 <= DAY_S / every_s * 4_200);
    }
}

#[test]
fn stranger_is_shown_a_beacon_whenever_it_asks_but_cannot_flood_the_group() {
    // The beacons that a lone node sends to the group while a stranger asks every `every_ms`.
    let beacons = |from_ms: u64, for_ms: u64, every_ms: u64| {
        let mut world = World::new(1);
        let host = world.add("hall", false);
        world.start(host);
        world.run(from_ms * MS);
        let mut beacons = 0;
        for _ in 0..for_ms / every_ms {
            world.network.sent_bytes = 0;
            world.input(host, |site, now| site.handle_stranger(now));
            world.run(every_ms * MS);
            beacons += usize::from(world.network.sent_bytes > 0);
        }
        beacons
    };
    // A command asks six times.
    for from_ms in (0..2_000).step_by(50) {
        assert!(beacons(from_ms, 600, 100) >= 2, "from {from_ms} ms");
    }
    assert!(beacons(2_000, 5_000, 10) <= 25);
}
