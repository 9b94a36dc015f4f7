//! Tests of files that are torn or damaged.

use super::*;
use crate::resume::history::History;
use crate::station::queue::{Entry, Label, Turn};
use lanradio_wire::{NodeId, StationId};

fn song(number: u8) -> SharedEntry {
    Entry::new(
        EntryId([number; 16]),
        NodeId(1),
        Turn::Looped,
        &Label::new("song", ""),
    )
    .into()
}

fn position(number: u8) -> Position {
    Position {
        broadcast: History::default().next_broadcast(StationId(1), 0),
        frame: FrameIndex(number.into()),
        cues: vec![(song(number).id, 7)],
        is_paused: number % 2 == 1,
        buffer_ms: 500,
        quorum: 1,
        rooms: 2,
        command: None,
    }
}

/// A file in which record `n` adds song `n` and cues it, and the offset at which each record ends.
fn file() -> (Vec<u8>, Vec<usize>) {
    let mut queue = Queue::default();
    queue.apply(3, Op::Add(vec![song(0)], Place::End));
    let mut file = file_of(&queue.snapshot(), position(0));
    let mut ends = vec![file.len()];
    for number in 1..4 {
        let from = queue.stamp();
        let op = Op::Add(vec![song(number)], Place::End);
        queue.apply(3, op.clone());
        let ops = vec![(3, op)];
        let position = position(number);
        file.extend(
            Record {
                from,
                ops,
                position,
            }
            .to_bytes(),
        );
        ends.push(file.len());
    }
    (file, ends)
}

#[track_caller]
fn assert_has_records(file: &[u8], count: usize) {
    let state = |saved: Saved| {
        (
            saved.queue.len(),
            saved.queue.cued(),
            saved.queue.is_paused(),
        )
    };
    let expected = count
        .checked_sub(1)
        .map(|last| (count, Some((song(last as u8).id, 7)), last % 2 == 1));
    assert_eq!(Saved::parse(file).map(state), expected);
}

#[test]
fn file_that_is_torn_or_damaged_at_any_byte_yields_the_records_before_it() {
    let (file, ends) = file();
    assert_has_records(&file, ends.len());
    for at in 0..file.len() {
        let whole = ends.iter().filter(|end| **end <= at).count();
        assert_has_records(&file[..at], whole);
        let mut damaged = file.clone();
        damaged[at] ^= 0x10;
        assert_has_records(&damaged, whole);
    }
}

#[test]
fn damage_is_reported_only_if_intact_records_follow() {
    let (file, ends) = file();
    let is_damaged = |file: &[u8]| Saved::parse(file).unwrap().is_damaged;
    for at in ends[0]..file.len() {
        assert!(!is_damaged(&file[..at]));
        let mut damaged = file.clone();
        damaged[at] ^= 0x10;
        assert_eq!(is_damaged(&damaged), at < ends[2], "{at}");
    }
}

#[test]
fn record_that_does_not_continue_the_file_is_ignored() {
    let (file, ends) = file();
    assert_has_records(&[&file[..ends[1]], &file[ends[2]..]].concat(), 2);
}
