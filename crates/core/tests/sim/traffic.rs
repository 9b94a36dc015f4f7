//! Tests of the control traffic of a quiet station, counted to the byte.

use std::collections::BTreeMap;

use crate::scale::size;
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;
/// How long it is counted.
const MINUTE_S: u64 = 60;
/// By then everybody is known and everything is copied, also where nodes say hello every ten seconds.
const SETTLED_S: u64 = 30;
/// What UDP and IPv4 add to each message.
const HEADER_BYTES: f64 = 28.0;

/// What 128 kbit/s are.
const MUSIC_BYTES: f64 = 16_000.0;

/// Messages and bytes by kind.
type Sent = BTreeMap<&'static str, (u64, u64)>;

/// A minute of a settled station that plays: one sender, all others stand by.
fn minute_of(nodes: usize) -> Sent {
    let mut world = World::new(nodes as u64);
    world.add_sender(&Feed::of(&[(SETTLED_S + MINUTE_S + 10) * 50]));
    (1..nodes).for_each(|_| _ = world.add_listener(true));
    world.run_for(SETTLED_S * SECOND);
    let all = |host: &crate::simulator::host::Host| host.engine.node().roster().len() + 1 == nodes;
    assert!(world.hosts.iter().all(all), "everybody is known");
    let complete = |host: &crate::simulator::host::Host| {
        let others = host.engine.node().roster().peers();
        others.filter(|(_, peer)| peer.standing.complete).count() + 2 >= nodes
    };
    assert!(world.hosts.iter().all(complete), "everything is copied");
    world.sent.clear();
    world.run_for(MINUTE_S * SECOND);
    assert!(world.violations.is_empty(), "{:?}", world.violations);
    assert_eq!(world.leaders(), [0]);
    std::mem::take(&mut world.sent)
}

fn per_second(sent: &Sent, kind: &str) -> f64 {
    sent.get(kind)
        .map_or(0.0, |(count, _)| *count as f64 / MINUTE_S as f64)
}

#[test]
fn hellos_and_reports_of_all_nodes_together_stay_at_20_a_second_and_heirs_are_eight() {
    for &nodes in size(&[50][..], &[50, 200]) {
        let sent = minute_of(nodes);
        let hellos = per_second(&sent, "hellos");
        println!("{nodes} nodes: {hellos:.1} hellos a second; {sent:?}");
        assert!(hellos < 20.0, "{hellos} hellos a second of {nodes} nodes");
        let reports = per_second(&sent, "reports");
        let most = (nodes as f64 / 5.0).min(20.0);
        let range = most * 0.95..most * 1.05;
        assert!(
            range.contains(&reports),
            "{reports} reports a second of {nodes} nodes"
        );
        // Eight heirs answer each heartbeat, however many nodes there are.
        assert!(per_second(&sent, "heartbeats") <= 10.1);
        assert!(per_second(&sent, "confirmations") <= 80.5);
        assert_eq!(per_second(&sent, "questions and answers"), 0.0);
    }
}

#[test]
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

/// A standby has to know in time whether its leader lives; who only listens is woken by heartbeats, and does everything else then.
#[test]
fn a_listener_wakes_when_something_is_due_and_not_for_each_of_50_frames_a_second() {
    let mut world = World::new(5);
    world.add_sender(&Feed::of(&[(SETTLED_S + MINUTE_S + 10) * 50]));
    let listeners = [
        (world.add_listener(true), 50.0),
        (world.add_listener(false), 30.0),
    ];
    world.run_for(SETTLED_S * SECOND);
    world.hosts.iter_mut().for_each(|host| host.wakes = 0);
    world.run_for(MINUTE_S * SECOND);
    for (listener, most) in listeners {
        let wakes = world.hosts[listener].wakes as f64 / MINUTE_S as f64;
        println!("{wakes:.1} a second");
        assert!(wakes <= most, "{wakes} a second");
        assert_eq!(world.concealed(listener), 0);
    }
}

/// So many listeners that hold nothing, each of which loses one packet in twenty by itself, and so do their questions; some others
/// stand by. What is repaired, and what is concealed of all, both in per cent.
fn a_minute_of_loss(listeners: usize, standbys: usize) -> (f64, f64) {
    let mut world = World::new(listeners as u64);
    world.add_sender(&Feed::of(&[(2 * SETTLED_S + MINUTE_S + 10) * 50]));
    (0..listeners).for_each(|_| _ = world.add_listener(false));
    (0..standbys).for_each(|_| _ = world.add_listener(true));
    world.run_for(SETTLED_S * SECOND);
    world.network.loss_permille = 50;
    // What was saved before is spent by then.
    world.run_for(SETTLED_S * SECOND);
    world.sent.clear();
    world.hosts.iter_mut().for_each(|host| host.heard.clear());
    world.run_for(MINUTE_S * SECOND);
    assert!(world.violations.is_empty(), "{:?}", world.violations);
    let frames = (MINUTE_S * 50) as f64;
    let concealed: usize = (1..=listeners).map(|host| world.concealed(host)).sum();
    let repaired = per_second(&world.sent, "repairs") * MINUTE_S as f64 * 100.0 / frames;
    let residual = concealed as f64 * 100.0 / frames / listeners as f64;
    println!(
        "{listeners} and {standbys}: {repaired:.1} % repaired, {residual:.3} % concealed, {:?}",
        world.sent
    );
    (repaired, residual)
}

/// One in twenty by itself, of many: of nearly each frame somebody has none. Half of the stream is not enough for everybody, and goes
/// where several miss the same.
#[test]
fn repairs_for_a_crowd_are_at_most_half_of_the_stream_and_go_where_they_help_most() {
    // Of fifty, a frame is lost by three or more in 46 of 100 times. If these are repaired and no others, 1.5 % are still missing, and
    // what is lost of the repairs.
    let table = [
        (1, 0, 0.0),
        (3, 0, 0.0),
        (10, 0, 0.01),
        (50, 8, 1.9),
        (20, 2, 1.4),
        (50, 0, 1.9),
    ];
    for (listeners, standbys, most) in table.into_iter().take(size(4, table.len())) {
        let (repaired, residual) = a_minute_of_loss(listeners, standbys);
        assert!(
            repaired <= 50.0,
            "{repaired} % repairs for {listeners} and {standbys}"
        );
        assert!(residual <= most, "{residual} % concealed of {listeners}");
    }
}

/// A heartbeat causes one full turn, and so does each message that answers it. Frames and an heir's watch for them cause none.
#[test]
fn steady_stream_needs_only_short_turns_between_heartbeats() {
    let mut world = World::new(5);
    world.add_sender(&Feed::of(&[(SETTLED_S + MINUTE_S + 10) * 50]));
    let standby = world.add_listener(true);
    world.run_for(SETTLED_S * SECOND);
    world.hosts.iter_mut().for_each(|host| host.full_turns = 0);
    world.run_for(MINUTE_S * SECOND);
    let turns = [0, standby].map(|host| world.hosts[host].full_turns as f64 / MINUTE_S as f64);
    assert!(turns[0] <= 30.0 && turns[1] <= 19.0, "{turns:?} a second");
    assert_eq!(world.concealed(standby), 0);
}
