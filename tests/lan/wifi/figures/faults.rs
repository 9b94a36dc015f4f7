//! The sound that lanradio and Snapcast lose when both suffer the same fault on the same links.

use std::ops::Range;
use std::thread::sleep;
use std::time::Duration;

use testkit::figure::{Figure, Goal, Topic, record_all};
use testkit::wifi_link::{Direction, Fault, LATENCY, WifiLink};
use testkit::{Lan, now_ns};

use crate::network::common::STANDBY;
use crate::takeover::scene::in_parallel;
use crate::takeover::song::Song;
use crate::unicast::station::{SENDER, Station, decode};
use crate::wifi::snapcast::Snapcast;

const ROOMS: usize = 2;
const AT_SENDER: &[usize] = &[SENDER];
const AT_A_ROOM: &[usize] = &[1];
const AT_BOTH_ROOMS: &[usize] = &[1, 2];
const SONG_S: usize = 40;
/// Both programs play at least this much before the fault, to synchronise their clocks.
const SETTLING_FRAMES: u64 = 300;
/// The time in which Snapcast's silence is counted. It covers the longest fault and the recovery.
const OBSERVED: Duration = Duration::from_secs(16);
/// Stations that play at the same time, each on its own network, to save time.
const PARALLEL_STATIONS: usize = 5;

/// A fault, the hosts whose links have it, and for how long.
struct Scene {
    what: &'static str,
    hosts: &'static [usize],
    fault: Fault,
    span: Duration,
}

/// What happened in one scene. Frames are those of the worse room.
struct Outcome {
    lost_frames: usize,
    takeovers: usize,
    snapcast_silent_frames: usize,
}

#[test]
#[ignore = "measured by make figures"]
fn frames_lost_beside_snapcast() {
    let song = Song::of(SONG_S);
    let scenes = scenes();
    let runs = Vec::from_iter(scenes.iter().map(Some).chain([None]));
    let mut outcomes: Vec<_> = runs
        .chunks(PARALLEL_STATIONS)
        .flat_map(|runs| in_parallel(runs, |scene| play(&song, *scene)))
        .collect();
    let calm = outcomes.pop().unwrap();
    let sum = |count: fn(&Outcome) -> usize| outcomes.iter().map(count).sum();
    let total = Outcome {
        lost_frames: sum(|outcome| outcome.lost_frames),
        takeovers: sum(|outcome| outcome.takeovers),
        snapcast_silent_frames: sum(|outcome| outcome.snapcast_silent_frames),
    };
    let mut figures = vec![
        figure(&format!("in all {} faults below", scenes.len()), &total),
        figure("without a fault", &calm),
    ];
    let rows = scenes.iter().zip(&outcomes);
    figures.extend(rows.map(|(scene, outcome)| figure(scene.what, outcome)));
    record_all(figures);
}

fn scenes() -> [Scene; 12] {
    let spikes = |length_ms| Fault::Spikes {
        length: Duration::from_millis(length_ms),
        period: Duration::from_secs(3),
    };
    let bursts = |length_ms, multicast, unicast| Fault::Bursts {
        length: Duration::from_millis(length_ms),
        multicast,
        unicast,
    };
    let disorder = Fault::Disorder {
        reordered: 0.05,
        duplicated: 0.03,
    };
    let [nothing_in, nothing_out] = [Direction::Down, Direction::Up].map(Fault::OneWayLoss);
    #[rustfmt::skip]
    let table = [
        ("when a room roams for 1 s", AT_A_ROOM, Fault::Roam, 1),
        ("when a room roams for 3 s", AT_A_ROOM, Fault::Roam, 3),
        ("when the sender roams for 3 s", AT_SENDER, Fault::Roam, 3),
        ("when a room can only send for 3 s", AT_A_ROOM, nothing_in, 3),
        ("when the sender can only receive for 3 s", AT_SENDER, nothing_out, 3),
        ("in four delay spikes of 250 ms at the sender", AT_SENDER, spikes(250), 12),
        ("in four delay spikes of 450 ms at the sender", AT_SENDER, spikes(450), 12),
        ("when bursts of 40 ms drop 10 % of multicast and 2 % of unicast", AT_BOTH_ROOMS, bursts(40, 0.1, 0.02), 12),
        ("when bursts of 150 ms drop 20 % of multicast and 10 % of unicast", AT_BOTH_ROOMS, bursts(150, 0.2, 0.1), 12),
        ("when a room scans other channels for 4 s", AT_A_ROOM, Fault::Scan, 4),
        ("when the rooms save power (DTIM 2)", AT_BOTH_ROOMS, Fault::PowerSaving, 12),
        ("when 5 % of packets are reordered and 3 % duplicated", AT_BOTH_ROOMS, disorder, 12),
    ];
    table.map(|(what, hosts, fault, seconds)| Scene {
        what,
        hosts,
        fault,
        span: Duration::from_secs(seconds),
    })
}

/// Plays `song` with both programs on a network of their own.
fn play(song: &Song, scene: Option<&Scene>) -> Outcome {
    let lan = Lan::new(1 + ROOMS);
    let links: Vec<_> = lan.hosts.iter().map(WifiLink::insert).collect();
    lan.wait_links();
    let snapcast = Snapcast::start(&lan, &song.music, &lan.hosts[SENDER], &lan.hosts[1..]);
    let station = Station::start(lan, song, &[], STANDBY);
    station.wait_copies_and_frames(SETTLING_FRAMES);

    let began_ns = now_ns();
    if let Some(scene) = scene {
        for host in scene.hosts {
            links[*host].impair(scene.fault, scene.span);
        }
    }
    sleep(OBSERVED);
    let snapcast_silent_frames = silent_frames(&snapcast, began_ns..now_ns());
    drop(snapcast);

    for room in &station.nodes[1..] {
        room.wait();
    }
    let affected_frames: usize = links.into_iter().map(|link| link.affected_frames()).sum();
    assert_eq!(affected_frames > 0, scene.is_some(), "the fault's effect");
    let takeovers = station
        .nodes
        .iter()
        .map(|node| node.events_named("took_over").len());
    Outcome {
        lost_frames: station.gaps(&decode(song)).into_iter().max().unwrap(),
        takeovers: takeovers.sum(),
        snapcast_silent_frames,
    }
}

/// The silent frames of Snapcast's worse room. Panics unless Snapcast played before the fault and at the end, because an overloaded
/// machine must not be counted against it.
fn silent_frames(snapcast: &Snapcast, observed_ns: Range<i64>) -> usize {
    const CHECKED_NS: i64 = 2_000_000_000;
    const TOLERATED_FRAMES: usize = 10;
    let worst = |span_ns: Range<i64>| {
        let rooms = snapcast.rooms.iter();
        rooms
            .map(|room| room.silent_frames(span_ns.clone()))
            .max()
            .unwrap()
    };
    let has_music = snapcast.age() < Duration::from_secs(SONG_S as u64);
    let plays_until = |end_ns| worst(end_ns - CHECKED_NS..end_ns) <= TOLERATED_FRAMES;
    assert!(
        has_music && plays_until(observed_ns.start) && plays_until(observed_ns.end),
        "Snapcast is silent without a fault: measure an optimised build on a quiet machine"
    );
    worst(observed_ns)
}

fn figure(situation: &str, outcome: &Outcome) -> Figure {
    Figure {
        topic: Topic::Wifi,
        what: format!("Frames lost {situation}"),
        unit: "",
        values: vec![outcome.lost_frames as f64],
        compared_with: vec![
            ("Snapcast".into(), outcome.snapcast_silent_frames as f64),
            ("lanradio's takeovers".into(), outcome.takeovers as f64),
        ],
        goal: Some(Goal::AtMost(0.0)),
        method: format!(
            "A sender and two rooms run lanradio and Snapcast at the same time, both with Opus at 128 kbit/s and a buffer of 500 ms. Each \
             host has a mock Wi-Fi link with a delay of {} ms, no rate limit and no shared airtime. Each row is one run, and counts frames \
             of 20 ms in the worse room. The fault begins once lanradio's rooms have copied the song, so these figures do not hold for \
             live sound. Bursts, power saving and reordering hit both rooms for 12 s. For lanradio, every frame after the first 500 ms \
             counts that differs from the song. For Snapcast, only silence counts, in the {} s from the start of the fault.",
            LATENCY.as_millis(),
            OBSERVED.as_secs()
        ),
    }
}
