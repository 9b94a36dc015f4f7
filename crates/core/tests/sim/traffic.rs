//! Tests of the control traffic of a quiet station, counted to the byte.

use std::collections::BTreeMap;

use crate::scale::size;
use crate::simulator::counters::Traffic;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;
/// The length of the measurement.
const MINUTE_S: u64 = 60;
/// By this time all nodes know each other and have copied everything, even if they send a Hello only every ten seconds.
const SETTLED_S: u64 = 30;
/// The size of the UDP and IPv4 headers of each message.
const HEADER_BYTES: f64 = 28.0;

/// The bytes per second of a 128 kbit/s stream.
const MUSIC_BYTES: f64 = 16_000.0;

/// Messages and bytes by kind.
type Sent = BTreeMap<Traffic, (u64, u64)>;

/// The messages sent in one minute by a settled, playing station with one sender. All other nodes are standbys.
fn minute_of(nodes: usize) -> Sent {
    let mut world = World::new(nodes as u64);
    world.add_sender(&Feed::of(&[(SETTLED_S + MINUTE_S + 10) * 50]));
    for _ in 1..nodes {
        world.add_listener(true);
    }
    world.run_for(SETTLED_S * SECOND);
    let all = |host: &crate::simulator::host::Host| host.engine.node().roster().len() + 1 == nodes;
    assert!(world.hosts.iter().all(all), "everybody is known");
    let complete = |host: &crate::simulator::host::Host| {
        let others = host.engine.node().roster().peers();
        others.filter(|(_, peer)| peer.readiness.complete).count() + 2 >= nodes
    };
    assert!(world.hosts.iter().all(complete), "everything is copied");
    world.sent.clear();
    world.run_for(MINUTE_S * SECOND);
    assert!(world.violations.is_empty(), "{:?}", world.violations);
    assert_eq!(world.leaders(), [0]);
    std::mem::take(&mut world.sent)
}

fn per_second(sent: &Sent, kind: Traffic) -> f64 {
    sent.get(&kind)
        .map_or(0.0, |(count, _)| *count as f64 / MINUTE_S as f64)
}

#[test]
#[ignore = "slow"]
fn hellos_and_reports_are_capped_at_20_a_second_and_only_eight_heirs_confirm() {
    for &nodes in size(&[50][..], &[50, 200]) {
        let sent = minute_of(nodes);
        let hellos = per_second(&sent, Traffic::Hellos);
        println!("{nodes} nodes: {hellos:.1} hellos a second; {sent:?}");
        assert!(hellos < 20.0, "{hellos} hellos a second of {nodes} nodes");
        let reports = per_second(&sent, Traffic::Reports);
        let most = (nodes as f64 / 5.0).min(20.0);
        let range = most * 0.95..most * 1.05;
        assert!(
            range.contains(&reports),
            "{reports} reports a second of {nodes} nodes"
        );
        // Three heirs answer each heartbeat and five every second one, however many nodes there are.
        assert!(per_second(&sent, Traffic::Heartbeats) <= 10.1);
        assert!(per_second(&sent, Traffic::Confirmations) <= 55.5);
        assert_eq!(per_second(&sent, Traffic::AsksAndReplies), 0.0);
    }
}

#[test]
#[ignore = "slow"]
fn control_traffic_of_a_settled_station_is_less_than_half_of_the_music() {
    for nodes in [2, 5, 50] {
        let sent = minute_of(nodes);
        let (count, bytes) = sent
            .values()
            .fold((0, 0), |sum, sent| (sum.0 + sent.0, sum.1 + sent.1));
        let [count, bytes] = [count, bytes].map(|sum| sum as f64 / MINUTE_S as f64);
        let on_wire = bytes + count * HEADER_BYTES;
        assert!(
            bytes < MUSIC_BYTES / 2.0,
            "half of the music: {nodes} nodes: {sent:?}"
        );
        println!(
            "{nodes} nodes: {count:.0} messages, {bytes:.0} B/s, {on_wire:.0} B/s with headers"
        );
    }
}

/// A standby must notice a dead leader in time. A plain listener is woken by heartbeats, and does all its other work then.
#[test]
fn listener_wakes_for_deadlines_and_not_for_every_frame() {
    let mut world = World::new(5);
    world.add_sender(&Feed::of(&[(SETTLED_S + MINUTE_S + 10) * 50]));
    let listeners = [
        (world.add_listener(true), 50.0),
        (world.add_listener(false), 30.0),
    ];
    world.run_for(SETTLED_S * SECOND);
    for host in &mut world.hosts {
        host.wakes = 0;
    }
    world.run_for(MINUTE_S * SECOND);
    for (listener, most) in listeners {
        let wakes = world.hosts[listener].wakes as f64 / MINUTE_S as f64;
        println!("{wakes:.1} a second");
        assert!(wakes <= most, "{wakes} a second");
        assert_eq!(world.concealed(listener), 0);
    }
}

/// Runs a minute with independent 5 % loss on every link, which also affects repair requests. The `listeners` hold no copies, and the
/// `standbys` do. Returns the percentages of frames that were repaired and that the listeners concealed.
fn a_minute_of_loss(listeners: usize, standbys: usize, may_subscribe: bool) -> (f64, f64) {
    let mut world = World::new(listeners as u64);
    world.refuses_subscriptions = !may_subscribe;
    world.add_sender(&Feed::of(&[(2 * SETTLED_S + MINUTE_S + 10) * 50]));
    for _ in 0..listeners {
        world.add_listener(false);
    }
    for _ in 0..standbys {
        world.add_listener(true);
    }
    world.run_for(SETTLED_S * SECOND);
    world.network.loss_permille = 50;
    // Any repair budget saved up before the loss began is spent after this.
    world.run_for(SETTLED_S * SECOND);
    world.sent.clear();
    for host in &mut world.hosts {
        host.heard.clear();
    }
    world.run_for(MINUTE_S * SECOND);
    assert!(world.violations.is_empty(), "{:?}", world.violations);
    let frames = (MINUTE_S * 50) as f64;
    let concealed: usize = (1..=listeners).map(|host| world.concealed(host)).sum();
    let repaired = per_second(&world.sent, Traffic::Repairs) * MINUTE_S as f64 * 100.0 / frames;
    let residual = concealed as f64 * 100.0 / frames / listeners as f64;
    println!(
        "{listeners} and {standbys}: {repaired:.1} % repaired, {residual:.3} % concealed, {:?}",
        world.sent
    );
    (repaired, residual)
}

/// With many listeners and independent 5 % loss, nearly every frame is missed by some listener. The repair budget of half the stream cannot
/// serve them all, so it goes to the frames that several listeners miss.
#[test]
#[ignore = "slow"]
fn repairs_for_a_crowd_are_at_most_half_of_the_stream_and_go_where_they_help_most() {
    // With fifty listeners, 46 % of the frames are lost by three or more. If only those are repaired, 1.5 % are still missing, plus the
    // repairs that are lost themselves.
    let table = [
        (1, 0, 0.0),
        (3, 0, 0.0),
        (10, 0, 0.01),
        (50, 8, 1.9),
        (20, 2, 1.4),
        (50, 0, 1.9),
    ];
    for (listeners, standbys, most) in table.into_iter().take(size(4, table.len())) {
        // A subscriber has a budget of its own, so the shared one shows only where nobody subscribes.
        let (repaired, residual) = a_minute_of_loss(listeners, standbys, false);
        assert!(
            repaired <= 50.0,
            "{repaired} % repairs for {listeners} and {standbys}"
        );
        assert!(residual <= most, "{residual} % concealed of {listeners}");
        let (_, residual) = a_minute_of_loss(listeners, standbys, true);
        assert!(
            residual <= most,
            "{residual} % concealed of {listeners} that may subscribe"
        );
    }
}

/// A heartbeat causes one full turn, and so does each message that answers it. Frames, and an heir's timeout for them, cause none.
#[test]
fn steady_stream_needs_only_short_turns_between_heartbeats() {
    let mut world = World::new(5);
    world.add_sender(&Feed::of(&[(SETTLED_S + MINUTE_S + 10) * 50]));
    let standby = world.add_listener(true);
    world.run_for(SETTLED_S * SECOND);
    for host in &mut world.hosts {
        host.full_turns = 0;
    }
    world.run_for(MINUTE_S * SECOND);
    let turns = [0, standby].map(|host| world.hosts[host].full_turns as f64 / MINUTE_S as f64);
    assert!(turns[0] <= 30.0 && turns[1] <= 19.0, "{turns:?} a second");
    assert_eq!(world.concealed(standby), 0);
}
