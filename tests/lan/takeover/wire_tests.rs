//! Tests of the checks in `wire`: each fault in a made-up capture must be found.

use std::net::{Ipv4Addr, SocketAddr};

use testkit::capture::Frame;

use crate::takeover::wire::{COVER, Expected, Wire};

const MS: i64 = 1_000_000;
const TOTAL: usize = 200;
/// The leader dies right after frame 99.
const KILLED_NS: i64 = 1_990 * MS;

fn sender(host: u8) -> SocketAddr {
    (Ipv4Addr::new(10, 77, 0, host), 40_000).into()
}

/// Host 1 leads in term 1. Host 2 covers up to frame 101 and then leads in term 2. Host 3 only covers.
fn frame(index: usize, at_ms: i64, host: u8) -> Frame {
    let covers = host == 3 || (host == 2 && index < 102);
    Frame {
        at_ns: at_ms * MS,
        from: sender(host),
        marker: index == 0,
        // Both counters wrap on the way.
        seq: (65_480 + index) as u16,
        ts: 4_294_900_000_u32.wrapping_add(960 * index as u32),
        ssrc: 7,
        term_counter: if covers { 1 } else { host.into() },
        leader: 9,
        plan_digest: [1, 2, 3],
        flags: if covers { COVER } else { 0 },
        n_high: 0,
        opus: payload(index),
    }
}

fn payload(index: usize) -> Vec<u8> {
    vec![index as u8; 9]
}

/// A clean takeover: host 1 up to frame 99, then host 2, whose first two frames are late.
fn takeover() -> Vec<Frame> {
    let at_ms = |index: usize| match index {
        100 => 2_026,
        101 => 2_027,
        _ => 20 * index as i64 + if index > 101 { 6 } else { 0 },
    };
    (0..TOTAL)
        .map(|index| frame(index, at_ms(index), if index < 100 { 1 } else { 2 }))
        .collect()
}

/// A clean takeover with more packets, in order of time.
fn takeover_with(more: impl IntoIterator<Item = Frame>) -> Vec<Frame> {
    let mut frames = takeover();
    frames.extend(more);
    frames.sort_by_key(|frame| frame.at_ns);
    frames
}

fn complaints(frames: Vec<Frame>) -> Vec<String> {
    let payloads: Vec<_> = (0..TOTAL).map(payload).collect();
    Wire::of(frames).complaints(&Expected {
        payloads: payloads.iter().map(Vec::as_slice).collect(),
        may_end_early: false,
        settled_after_ns: KILLED_NS,
    })
}

fn assert_one_complaint(frames: Vec<Frame>, words: &str) {
    let complaints = complaints(frames);
    assert!(
        complaints.len() == 1 && complaints[0].contains(words),
        "expected {words:?}: {complaints:?}"
    );
}

#[test]
fn clean_takeover_and_occasional_covers_are_accepted() {
    assert_eq!(complaints(takeover()), [""; 0]);
    let covers = [40, 41, 99, 150].map(|index| frame(index, 20 * index as i64 + 30, 3));
    assert_eq!(complaints(takeover_with(covers)), [""; 0]);
}

#[test]
fn hole_and_missing_end_are_found() {
    let mut holed = takeover();
    holed.remove(103);
    assert_one_complaint(holed, "never sent: [103]");
    let mut short = takeover();
    short.pop();
    assert_one_complaint(short, "199 frames of 200");
    assert_one_complaint(Vec::new(), "no frames");
}

#[test]
fn unmarked_repeat_and_second_sender_of_a_term_are_found() {
    assert_one_complaint(takeover_with([frame(40, 805, 1)]), "twice in one term");
    // Another port of the same host is another node.
    let mut frames = takeover();
    frames[180].from.set_port(40_001);
    assert_one_complaint(frames, "a second sender in one term");
}

#[test]
fn station_that_never_settles_is_found() {
    let all_along = |host| (100..TOTAL).map(move |index| frame(index, 20 * index as i64 + 9, host));
    // Two leaders, a standby that never stops covering, and covers without an election.
    assert_one_complaint(takeover_with(all_along(1)), "never settled");
    assert_one_complaint(takeover_with(all_along(3)), "never settled");
    let only_covers = takeover().into_iter().take(100).chain(all_along(3));
    assert_one_complaint(only_covers.collect(), "never settled");
}

#[test]
fn wrong_payload_timestamp_marker_and_source_are_found() {
    let spoilt = |spoil: fn(&mut Frame)| {
        let mut frames = takeover();
        spoil(&mut frames[120]);
        frames
    };
    assert_one_complaint(spoilt(|frame| frame.opus[3] ^= 1), "wrong payload");
    assert_one_complaint(spoilt(|frame| frame.ts += 960), "timestamp");
    assert_one_complaint(spoilt(|frame| frame.marker = true), "marker true");
    assert_one_complaint(spoilt(|frame| frame.ssrc = 8), "source 8");
    // A second copy is checked like the first.
    let mut conflict = frame(99, 2_030, 3);
    conflict.opus = payload(98);
    assert_one_complaint(takeover_with([conflict]), "frame 99 from 10.77.0.3");
}

#[test]
fn replacement_and_due_time_are_measured() {
    let wire = Wire::of(takeover());
    let replacement = wire.replacement(KILLED_NS, sender(1).ip()).unwrap();
    assert_eq!(replacement.at_ns, 2_026 * MS);
    assert_eq!(wire.due_ns(100), 2_000 * MS);
}
