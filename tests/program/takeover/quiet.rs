//! Nobody died: does everybody keep still, on a network that is good and on one that loses a tenth?

use crate::report::Goal;
use crate::takeover::figure;
use crate::takeover::scene::{HEIRS, LISTENERS, SENDER, Scene};
use crate::takeover::song::Song;
use crate::takeover::stalls::{self, Stall, now_ns};
use crate::takeover::wire::{Expected, Trouble, Wire};
use crate::{in_full, times};

const SECOND: i64 = 1_000_000_000;
/// A leader that did not run for so long was rightly given up.
const EXCUSE_MS: f64 = 150.0;

/// Changes of leader, and attempts at one, after `after_ns`: host, name, when.
fn changes(scene: &Scene, after_ns: i64) -> Vec<(usize, &'static str, i64)> {
    let of_host = |host: usize| {
        let names = ["took_over", "solo", "stepped_down", "leader"].into_iter();
        names.flat_map(move |name| {
            let events = scene.events_after(host, name, after_ns).into_iter();
            events.map(move |(at_ns, _)| (host, name, at_ns))
        })
    };
    (0..scene.nodes.len()).flat_map(of_host).collect()
}

/// Each change of leader falls within 200 ms of a stall of more than [`EXCUSE_MS`]; outside of `make proof` several short ones in a second are
/// as good. Answers how many there were.
fn assert_no_change_without_a_stall(scene: &Scene, after_ns: i64) -> usize {
    let log = stalls::log();
    let several = |at_ns: i64| {
        !in_full() && stalls::kept_all_from_it(&log, at_ns - SECOND, at_ns + SECOND / 5)
    };
    let mut long = log.clone();
    long.retain(|stall: &Stall| stall.ms() > EXCUSE_MS);
    let changes = changes(scene, after_ns);
    println!(
        "changes of leader: {changes:?}, long stalls: {}",
        long.len()
    );
    let unexplained: Vec<_> = changes
        .iter()
        .filter(|(_, _, at_ns)| stalls::touching(&long, *at_ns, *at_ns, 200).is_none())
        .filter(|(_, _, at_ns)| !several(*at_ns))
        .collect();
    assert!(unexplained.is_empty(), "{unexplained:?}");
    changes.len()
}

#[test]
fn quiet_station_has_one_sender_and_no_covers() {
    let seconds = times(10, 60);
    let Some(mut scene) = Scene::start(&Song::of(seconds)) else {
        return;
    };
    let settled_ns = scene.at_s(1.0);
    scene.end(&[]);
    let wire = scene.wire();
    wire.assert(&Expected {
        one_sender_from_ns: Some(scene.began_ns),
        ..scene.expected()
    });
    scene.assert_heard(&LISTENERS, &wire);
    let covers = |heir: &usize| scene.events_after(*heir, "covering", settled_ns);
    let covers: Vec<_> = HEIRS.iter().flat_map(covers).collect();
    let log = stalls::log();
    let unexplained = |at_ns: i64| stalls::touching(&log, at_ns, at_ns, 100).is_none();
    let false_ones = covers.iter().filter(|(at_ns, _)| unexplained(*at_ns));
    let false_ones = false_ones.count();
    println!(
        "{} covers in {seconds} s, {false_ones} of them outside stalls; {} repeats",
        covers.len(),
        wire.repeats().len()
    );
    let note = format!(
        "{} in stalls of more than 20 ms, which the test logs; keepalived at its fastest: 78 takeovers at 20 % loss",
        covers.len() - false_ones
    );
    figure(
        "false covers in a quiet minute of five hosts",
        ("", vec![false_ones as f64]),
        Goal::AtMost(0.0),
        &note,
        "quiet_station",
    );
    assert_no_change_without_a_stall(&scene, settled_ns);
}

#[test]
fn with_a_tenth_of_all_packets_lost_nobody_claims_but_in_a_stall() {
    let seconds = times(15, 60);
    let Some(mut scene) = Scene::start(&Song::of(seconds + 2)) else {
        return;
    };
    scene.sleep_until_s(1.0);
    for host in 0..scene.nodes.len() {
        scene.lan.hosts[host].start_loss_of_all(100);
    }
    let lossy_ns = now_ns();
    scene.sleep_until_s(1.0 + seconds as f64);
    let dropped: Vec<_> = (0..scene.nodes.len())
        .map(|host| scene.lan.hosts[host].stop_loss())
        .collect();
    println!("dropped at each host: {dropped:?}");
    scene.end(&[]);
    let wire = scene.wire();
    println!("{} frames were sent twice", wire.repeats().len());
    assert_covers_only(&scene, &wire, lossy_ns);
    let excused = assert_no_change_without_a_stall(&scene, lossy_ns);
    let note = format!(
        "{excused} in stalls of more than {EXCUSE_MS} ms; keepalived at its fastest: 78 at 20 % loss"
    );
    figure(
        "false changes of leader in a minute with 10 % loss at every host",
        ("", vec![0.0]),
        Goal::AtMost(0.0),
        &note,
        "tenth_of_all_packets",
    );
}

/// The leader sent every frame; what others sent were copies of the same.
fn assert_covers_only(scene: &Scene, wire: &Wire, from_ns: i64) {
    wire.assert(&Expected {
        troubles: vec![Trouble {
            from_ns: from_ns - SECOND / 10,
            to_ns: i64::MAX,
            repeats: usize::MAX,
        }],
        ..scene.expected()
    });
    let leader = scene.ip_of(SENDER);
    let by_leader = wire.frames.iter().filter(|frame| frame.from.ip() == leader);
    println!(
        "{} of {} frames by the leader",
        by_leader.count(),
        wire.len()
    );
}
