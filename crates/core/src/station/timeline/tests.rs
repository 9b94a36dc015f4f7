//! Tests of the timeline.

use super::*;
use lanradio_wire::TrackId;

fn audio(n: u8) -> Asset {
    Asset::Audio(TrackId([n; 16]))
}

fn song(n: u8, position: u64) -> Source {
    Source::Song {
        entry: EntryId([n; 16]),
        asset: audio(n),
        position,
        is_partial: false,
    }
}

fn timeline() -> Timeline {
    let mut timeline = Timeline::new(FrameIndex(1_000));
    timeline.append(song(1, 0), Some(10), "one", "");
    timeline.append(song(2, 5), Some(1), "two", "");
    timeline.append(song(3, 0), None, "three", "");
    timeline
}

#[test]
fn every_index_has_its_packet() {
    let timeline = timeline();
    for (index, packet) in [
        (999, None),
        (1_000, Some((1, 0))),
        (1_009, Some((1, 9))),
        (1_010, Some((2, 5))),
        (1_011, Some((3, 0))),
        (9_999, Some((3, 8_988))),
    ] {
        let expected = packet.map(|(n, k)| (audio(n), k));
        assert_eq!(timeline.packet_at(FrameIndex(index)), expected, "{index}");
    }
    let title_after = |index| {
        timeline
            .spans_from(FrameIndex(index))
            .nth(1)
            .map(|span| &*span.title)
    };
    assert_eq!(
        [1_009, 1_010, 1_011].map(title_after),
        [Some("two"), Some("three"), None]
    );
}

#[test]
fn a_closed_timeline_ends() {
    let mut timeline = timeline();
    assert_eq!(timeline.closed_end(), None);
    timeline.close(4);
    assert_eq!(timeline.closed_end(), Some(FrameIndex(1_015)));
    assert_eq!(timeline.packet_at(FrameIndex(1_014)), Some((audio(3), 3)));
    assert_eq!(timeline.span_at(FrameIndex(1_015)), None);
}

#[test]
fn a_cut_shortens_its_span_and_returns_the_later_ones() {
    for (index, end, removed) in [
        (1_020, 1_020, 0),
        (1_011, 1_011, 1),
        (1_004, 1_004, 2),
        (1_000, 1_000, 3),
    ] {
        let mut timeline = timeline();
        assert_eq!(timeline.cut(FrameIndex(index)).len(), removed);
        assert_eq!(timeline.closed_end(), Some(FrameIndex(end)));
        timeline.append(song(4, 0), Some(1), "four", "");
        assert_eq!(timeline.packet_at(FrameIndex(end)), Some((audio(4), 0)));
        assert_eq!(timeline.check(), Ok(()));
    }
}

#[test]
fn runs_map_indices_to_slots_and_back() {
    let mut timeline = timeline();
    timeline.start_run(FrameIndex(1_000), Slot(1_000));
    timeline.set_run_end(Some(FrameIndex(1_005)));
    timeline.start_run(FrameIndex(1_005), Slot(2_000));
    for (index, slot) in [(1_004, 1_004), (1_005, 2_000), (1_100, 2_095)] {
        assert_eq!(timeline.slot(FrameIndex(index)), Some(Slot(slot)));
        assert_eq!(timeline.index_in(Slot(slot)), Some(FrameIndex(index)));
    }
    assert_eq!(timeline.index_in(Slot(1_005)), None, "the station is idle");
}

#[test]
fn old_spans_and_runs_are_pruned_except_the_last() {
    let mut timeline = Timeline::new(FrameIndex(0));
    for n in 0..10 {
        timeline.append(song(n as u8, 0), Some(100), "", "");
        timeline.start_run(FrameIndex(n * 100), Slot(n * 200));
        timeline.set_run_end(Some(FrameIndex(n * 100 + 100)));
    }
    let size = |timeline: &Timeline| (timeline.runs().len(), timeline.spans().len());
    timeline.prune(FrameIndex(1_000));
    assert_eq!(
        size(&timeline),
        (6, 6),
        "an end exactly {KEPT_FRAMES} frames ago is kept"
    );
    assert_eq!(timeline.packet_at(FrameIndex(399)), None);
    assert_eq!(timeline.packet_at(FrameIndex(400)), Some((audio(4), 0)));
    timeline.prune(FrameIndex(1_000_000));
    assert_eq!(size(&timeline), (1, 1));
    assert_eq!(timeline.closed_end(), Some(FrameIndex(1_000)));
}

#[test]
fn a_received_timeline_must_be_in_order_and_in_range() {
    type Damage = fn(&mut Timeline);
    let table: [(Damage, &str); 9] = [
        (
            |timeline| timeline.spans[1].first = FrameIndex(1_009),
            "entry",
        ),
        (|timeline| timeline.spans[0].frames = None, "entry"),
        (|timeline| timeline.spans[2].frames = Some(0), "entry"),
        (
            |timeline| timeline.spans[2].frames = Some(u64::MAX),
            "entry",
        ),
        (
            |timeline| timeline.spans[0].source = song(1, u64::MAX),
            "entry",
        ),
        (
            |timeline| timeline.spans[0].title = "a".repeat(MAX_TEXT_BYTES + 1),
            "title",
        ),
        (|timeline| timeline.end = FrameIndex(0), "end"),
        (|timeline| timeline.runs.push_back(timeline.runs[0]), "run"),
        (
            |timeline| timeline.runs.resize(MAX_PARTS + 1, timeline.runs[0]),
            "size",
        ),
    ];
    for (damage, part) in table {
        let mut timeline = timeline();
        timeline.start_run(FrameIndex(1_000), Slot(1_000));
        assert_eq!(timeline.check(), Ok(()));
        damage(&mut timeline);
        assert_eq!(timeline.check(), Err(part));
    }
}

#[test]
fn live_sound_has_no_end_and_can_be_ended_on_either_side_of_a_renewal() {
    let mut timeline = Timeline::new(FrameIndex(0));
    timeline.append_live("Live", "");
    let renewal = FrameIndex(5 * ENDLESS);
    timeline.prolong_live(renewal);
    assert!(timeline.is_live() && timeline.is_live_at(renewal.plus(ENDLESS - 1)));
    assert!(timeline.spans().len() <= 3);
    assert_eq!(timeline.check(), Ok(()));
    for end in [renewal.minus(10), renewal, renewal.plus(10)] {
        let mut ended = timeline.clone();
        ended.end_live(end);
        assert!(!ended.is_live() && (end..=end.plus(1)).contains(&ended.end()));
    }
}
