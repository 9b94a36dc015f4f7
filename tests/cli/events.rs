//! The event log: one JSON object per line, with the keys that scripts rely on.

use std::fs;
use std::time::Instant;

use jiff::Timestamp;
use lanradio::wire::ids::Numbering;
use lanradio::wire::media::{Flags, MediaPacket};
use lanradio::wire::{FRAME, FrameIndex, NodeId, PlanDigest, Slot, StationId, Term};
use nix::time::{ClockId, clock_gettime};
use serde_json::Value;
use testkit::network::heckle;
use testkit::{Studio, TIMEOUT, named, parse_events};

use crate::scene::warnings;

/// The kernel's boot clock, in microseconds.
fn boot_us() -> i64 {
    let time = clock_gettime(ClockId::CLOCK_BOOTTIME).unwrap();
    time.tv_sec() * 1_000_000 + time.tv_nsec() / 1_000
}

fn is_node_id(value: &Value) -> bool {
    value.as_str().is_some_and(|id| {
        id.len() == 16
            && id
                .bytes()
                .all(|b| b.is_ascii_digit() || (b'a'..=b'f').contains(&b))
    })
}

fn is_hex(value: &Value) -> bool {
    value
        .as_str()
        .is_some_and(|id| !id.is_empty() && id.bytes().all(|b| b.is_ascii_hexdigit()))
}

/// Asserts that the event's term has the form `{"counter": int, "leader": "16 hex digits"}`, and returns the leader.
#[track_caller]
fn leader_of(event: &Value) -> String {
    let term = &event["term"];
    assert!(
        term["counter"].is_u64() && is_node_id(&term["leader"]),
        "term of {event}"
    );
    assert_eq!(term.as_object().unwrap().len(), 2, "{event}");
    term["leader"].as_str().unwrap().to_owned()
}

/// Checks the fields common to all events. `from` and `to` are the boot clock around the run, and `began` is the wall clock before it.
fn check_common_fields(events: &[Value], from: i64, to: i64, began: Timestamp) {
    let mut last = from;
    for event in events {
        let t_us = event["t_us"]
            .as_i64()
            .unwrap_or_else(|| panic!("t_us of {event}"));
        assert!(
            (last..=to).contains(&t_us),
            "{event} is not between {last} and {to} on the boot clock"
        );
        last = t_us;
        let at: Timestamp = event["at"].as_str().unwrap().parse().unwrap();
        let during = began.as_second()..=Timestamp::now().as_second();
        assert!(
            during.contains(&at.as_second()),
            "{event} is not from {during:?}"
        );
        assert!(!event["event"].as_str().unwrap().is_empty());
    }
}

#[test]
#[ignore = "slow"]
fn playback_events_have_the_documented_keys() {
    let studio = Studio::new();
    studio.tone("a.wav", 2_000, 440.0);
    let from = boot_us();
    let began = Timestamp::now();
    // `--no-standby` prevents a takeover if a busy machine stalls the sender.
    let listener = studio.listener("listen --output null --once --no-standby --events -");
    let sender = studio
        .start("send a.wav --events -")
        .finish()
        .exits(0)
        .events();
    let heard = listener.finish().exits(0).events();
    let to = boot_us();
    check_common_fields(&sender, from, to, began);
    check_common_fields(&heard, from, to, began);

    let mut stations = Vec::new();
    let mut leaders = Vec::new();
    for (who, events) in [("send", &sender), ("listen", &heard)] {
        let on_air = named(events, "on_air");
        assert_eq!(on_air.len(), 1, "{who}");
        assert!(is_hex(&on_air[0]["station"]), "{who}: {}", on_air[0]);
        stations.push(on_air[0]["station"].clone());
        leaders.push(leader_of(&on_air[0]));
        let tracks = named(events, "track");
        assert_eq!(tracks.len(), 1, "{who}");
        assert_eq!(
            tracks[0]["title"], "a",
            "a file without tags goes by its name"
        );
        assert!(tracks[0]["first_frame"].is_u64(), "{}", tracks[0]);
        assert!(tracks[0].get("artist").is_some(), "{}", tracks[0]);
        let off_air = named(events, "off_air");
        assert_eq!(off_air.len(), 1, "{who}");
        assert_eq!(off_air[0]["reason"], "ended", "{who}");
    }
    assert_eq!(stations[0], stations[1]);
    assert_eq!(leaders[0], leaders[1]);

    let tuned_in = named(&heard, "tuned_in");
    assert_eq!(tuned_in.len(), 1);
    assert_eq!(
        tuned_in[0]["frame"],
        named(&heard, "track")[0]["first_frame"],
        "from the first frame on"
    );
    assert!(tuned_in[0]["ms"].as_f64().unwrap() > 0.0, "{}", tuned_in[0]);

    let leader = named(&heard, "leader");
    assert_eq!(leader.len(), 1);
    assert_eq!(leader_of(&leader[0]), leaders[0]);
    assert_eq!(leader[0]["leader"].as_str(), Some(leaders[0].as_str()));
    assert!(leader[0]["reason"].is_string(), "{}", leader[0]);
}

/// Asserts that the loss and repair fields of `stats` are complete, correctly typed and consistent.
#[track_caller]
fn check_losses(stats: &Value) {
    let by = |way: &str| stats["repaired_by"][way].as_u64().unwrap();
    let ways = by("replica") + by("unicast") + by("multicast");
    assert_eq!(stats["repaired"], ways, "{stats}");
    let bursts = stats["loss_bursts"].as_object().unwrap();
    let lengths: Vec<&str> = bursts.keys().map(String::as_str).collect();
    let all = ["1", "17-32", "2", "3-4", "33+", "5-8", "9-16"];
    assert_eq!(lengths, all, "{stats}");
    let count: u64 = bursts.values().map(|count| count.as_u64().unwrap()).sum();
    let longest = stats["longest_burst"].as_u64().unwrap();
    assert_eq!(count == 0, longest == 0, "{stats}");
    let lost = ways + stats["concealed"].as_u64().unwrap();
    assert!(count <= lost && longest <= lost, "{stats}");
    let (p50, p99) = (&stats["repair_ms_p50"], &stats["repair_ms_p99"]);
    if p50.is_null() {
        assert!(p99.is_null(), "{stats}");
    } else {
        assert!(p50.as_f64().unwrap() <= p99.as_f64().unwrap(), "{stats}");
    }
}

/// A packet of station 7.
fn packet_of_seven(n: u64) -> Vec<u8> {
    let numbering = Numbering::of(StationId(7));
    let term = Term {
        counter: 1,
        leader: NodeId(9 << 32),
    };
    let identity = (term.short(), PlanDigest(1), Flags::default());
    let (index, slot) = (FrameIndex(n), Slot(n));
    let payload = &[0xfc, 0xff, 0xfe];
    let packet = MediaPacket::place(&numbering, index, slot, n == 0, identity, payload);
    let mut bytes = Vec::new();
    packet.write(&mut bytes);
    bytes
}

#[test]
#[ignore = "slow"]
fn lost_frames_are_reported_as_bursts() {
    let studio = Studio::new();
    // The buffer is long enough that a stall of this thread makes no frame late.
    let listener = studio.listener("listen --output null --buffer 3s --events -");
    // Act as a sender that skips one frame, then three, then one, and continues until the listener has reported the losses.
    let begun = Instant::now();
    let final_stats = || {
        let last = named(&listener.events(), "stats").pop()?;
        let all = last["received"].as_u64()? > 100 && last["concealed"].as_u64()? >= 5;
        all.then_some(last)
    };
    let mut n = 0;
    let stats = loop {
        std::thread::sleep((begun + FRAME * n).saturating_duration_since(Instant::now()));
        if !matches!(n, 30 | 50..53 | 70) {
            heckle(&studio, studio.port, &packet_of_seven(n.into()));
        }
        n += 1;
        if n % 25 == 0
            && let Some(stats) = final_stats()
        {
            break stats;
        }
        assert!(begun.elapsed() < TIMEOUT, "{:?}", listener.events().pop());
    };
    check_losses(&stats);
    let bursts = &stats["loss_bursts"];
    assert_eq!(
        (&bursts["1"], &bursts["3-4"]),
        (&2.into(), &1.into()),
        "{stats}"
    );
    assert_eq!(
        (&stats["longest_burst"], &stats["concealed"]),
        (&3.into(), &5.into()),
        "{stats}"
    );
    listener.signal(nix::sys::signal::Signal::SIGTERM);
    listener.finish().exits(0);
}

#[test]
#[ignore = "slow"]
fn event_file_is_appended_to() {
    let studio = Studio::new();
    studio.tone("a.wav", 100, 440.0);
    fs::write(studio.path("log.jsonl"), "{\"event\":\"before\"}\n").unwrap();
    for _ in 0..2 {
        studio.run("send a.wav --events log.jsonl").exits(0);
    }
    let events = parse_events(&fs::read(studio.path("log.jsonl")).unwrap());
    assert_eq!(events[0]["event"], "before");
    assert_eq!(named(&events, "on_air").len(), 2);
    assert_eq!(named(&events, "off_air").len(), 2);
}

#[test]
#[ignore = "slow"]
fn several_processes_can_share_an_event_file() {
    let studio = Studio::new();
    studio.tone("a.wav", 1_200, 440.0);
    let listeners: Vec<_> = (0..3)
        .map(|_| studio.listener("listen --output null --once --events log.jsonl"))
        .collect();
    studio.run("send a.wav --events log.jsonl").exits(0);
    for listener in listeners {
        listener.finish().exits(0);
    }
    // Each event is a single write, so lines are never interleaved and all of them parse.
    let events = parse_events(&fs::read(studio.path("log.jsonl")).unwrap());
    assert_eq!(named(&events, "off_air").len(), 4);
    assert_eq!(named(&events, "tuned_in").len(), 3);
}

#[test]
#[ignore = "slow"]
fn small_buffer_is_warned_about_in_text_and_event() {
    let studio = Studio::new();
    let listener = studio.start("listen --output null --buffer 60ms --timeout 200ms --events -");
    let finished = listener.finish().exits(3).says(&["below 100ms"]);
    assert_eq!(warnings(&finished.events(), "below 100ms").len(), 1);
    // No warning for exactly 100 ms, or for an adaptive buffer, which may never get that short.
    for buffer in ["100ms", "auto"] {
        let finished = studio
            .run(&format!(
                "listen --output null --buffer {buffer} --timeout 200ms --events -"
            ))
            .exits(3);
        assert!(named(&finished.events(), "warning").is_empty());
    }
    studio
        .run("listen --output null --buffer auto --max-buffer 99ms --timeout 200ms")
        .exits(3)
        .says(&["below 100ms"]);
}

#[test]
#[ignore = "slow"]
fn unreadable_network_text_never_breaks_a_line_of_events() {
    let studio = Studio::new();
    let listener = studio.listener("listen --output null --events -");
    heckle(&studio, studio.port, b"\n{\"event\":\"forged\"}\n");
    heckle(&studio, studio.port + 2, b"\n{\"event\":\"forged\"}\n");
    let stats = listener.wait_events("stats", 2);
    assert!(stats[1]["received"] == 0);
    assert!(named(&listener.events(), "forged").is_empty());
    listener.signal(nix::sys::signal::Signal::SIGTERM);
    listener.finish().exits(0);
}
