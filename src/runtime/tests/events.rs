//! The `stats` event, and warnings about the buffer.

use std::time::Duration;

use serde_json::{Value, json};

use super::{Flags, World, flags, no_standby};
use lanradio_core::playout::player::BufferChoice;

const COUNTERS: [&str; 10] = [
    "received",
    "late",
    "lost",
    "repaired",
    "concealed",
    "duplicate",
    "reordered",
    "underruns",
    "cuts",
    "rejected",
];
const OTHER_KEYS: [&str; 11] = [
    "buffer_ms",
    "jitter_ms",
    "drift_ppm",
    "sync_us",
    "leader",
    "term",
    "repaired_by",
    "loss_bursts",
    "longest_burst",
    "repair_ms_p50",
    "repair_ms_p99",
];

fn sum(counts: &Value) -> u64 {
    counts
        .as_object()
        .unwrap()
        .values()
        .map(|count| count.as_u64().unwrap())
        .sum()
}

/// Checks that all keys are there, and that the figures agree with each other.
#[track_caller]
fn check_stats(stats: &Value) {
    assert!(COUNTERS.iter().all(|key| stats[key].is_u64()), "{stats}");
    assert!(
        OTHER_KEYS.iter().all(|key| stats.get(key).is_some()),
        "{stats}"
    );
    assert_eq!(stats["rejected"], sum(&stats["rejected_by"]), "{stats}");
    let by = |way: &str| stats["repaired_by"][way].as_u64().unwrap();
    let repaired = by("replica") + by("unicast") + by("multicast");
    assert_eq!(stats["repaired"], repaired, "{stats}");
    let lengths: Vec<&String> = stats["loss_bursts"].as_object().unwrap().keys().collect();
    assert_eq!(lengths, ["1", "17-32", "2", "3-4", "33+", "5-8", "9-16"]);
    let bursts = sum(&stats["loss_bursts"]);
    let longest = stats["longest_burst"].as_u64().unwrap();
    assert_eq!(bursts == 0, longest == 0, "{stats}");
    assert!(
        bursts.max(longest) <= repaired + stats["concealed"].as_u64().unwrap(),
        "{stats}"
    );
    let median = stats["repair_ms_p50"].as_f64();
    let high = stats["repair_ms_p99"].as_f64();
    assert!(
        median.is_some() == high.is_some() && median <= high,
        "{stats}"
    );
}

#[test]
fn stats_come_once_a_second_with_totals() {
    let mut world = World::new();
    world.disk.put("a", 4);
    let began = world.now;
    let room = world.listen_once("room", &flags());
    world.send("kitchen", &["a"], &flags());
    world.wait_success(room);
    let stats = world[room].events("stats");
    assert_eq!(
        stats.len() as u64,
        world.now.since(began).as_secs() + 1,
        "one a second, and one at the end"
    );
    for stats in &stats {
        check_stats(stats);
    }
    assert!(stats.is_sorted_by_key(|stats| stats["received"].as_u64()));
    assert_eq!(stats.last().unwrap()["received"], 200);
    let leader = &world[room].events("leader")[0]["leader"];
    assert_eq!(leader.as_str().unwrap().len(), 16);
    for stats in stats.iter().filter(|stats| stats["received"] != 0) {
        assert_eq!(
            stats["term"],
            json!({ "counter": 1, "leader": leader }),
            "{stats}"
        );
        assert_eq!(
            (&stats["leader"], &stats["buffer_ms"]),
            (leader, &json!(500)),
            "{stats}"
        );
    }
}

#[test]
fn buffer_that_adapts_below_the_safe_size_is_reported_once() {
    let mut world = World::new();
    world.disk.put("a", 10);
    let adapting = |min_ms| Flags {
        listener_buffer: BufferChoice::Auto {
            min: Duration::from_millis(min_ms),
            max: Duration::from_secs(2),
        },
        ..no_standby()
    };
    let [short, bounded] = [20, 100].map(|min_ms| world.listen_once("room", &adapting(min_ms)));
    // An adaptive buffer starts at the size of the station's buffer.
    world.send(
        "kitchen",
        &["a"],
        &Flags {
            buffer: Duration::from_millis(80),
            ..flags()
        },
    );
    world.wait_success(short);
    world.wait_success(bounded);
    let warnings = world[short].warnings();
    let is_expected =
        |text: &str| text.contains("below 100ms") && text.contains("--min-buffer 100ms");
    assert!(
        matches!(warnings[..], [text] if is_expected(text)),
        "{warnings:?}"
    );
    assert_eq!(world[bounded].warnings(), [""; 0]);
}
