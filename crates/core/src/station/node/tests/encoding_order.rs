//! Tests of what a sender encodes, and when.

use super::*;
use crate::station::queue::Unavailable;
use crate::station::supplier::Job;
use lanradio_wire::command::Change;

/// A node that has listed four tracks, and encoded nothing.
fn listed(turn: Turn) -> Bench {
    let mut bench = Bench::new(config(), START);
    bench.turn = turn;
    for n in 0..4 {
        bench.list(n);
    }
    bench.node.set_listing(false);
    bench
}

impl Bench {
    fn encode(&mut self, n: u8, frames: u64) {
        self.begin(n);
        self.finish(n, frames);
    }

    fn next(&self) -> Option<(u8, u64)> {
        let next = self.node.next_to_encode(&self.shelf, false, |_| false);
        next.map(|job| (job.entry.0[0], job.ready))
    }

    fn command(&mut self, change: Change) {
        assert!(self.node.handle_command(change_number(), change, self.now));
        self.wake(self.now);
    }
}

fn change_number() -> u64 {
    use std::sync::atomic::{AtomicU64, Ordering};
    static NUMBER: AtomicU64 = AtomicU64::new(1);
    NUMBER.fetch_add(1, Ordering::Relaxed)
}

#[test]
fn tracks_are_encoded_in_the_order_in_which_they_play() {
    let mut bench = listed(Turn::Once);
    assert_eq!(bench.next(), Some((0, 0)));
    bench.begin(0);
    bench.grow(0, 100);
    assert_eq!(bench.next(), None, "what follows it is one sound with it");
    let read = |_| true;
    let next = bench.node.next_to_encode(&bench.shelf, false, read);
    assert_eq!(
        next,
        Some(Job {
            entry: song(1),
            ready: 100,
            songs_before: 1
        })
    );
    bench.finish(0, 200);
    assert_eq!(bench.next(), Some((1, 200)));
    bench.run_until(at_ms(1_010));
    assert_eq!(bench.next(), Some((1, 149)));
    // Encoding follows the users' edits of the queue.
    bench.command(Change::Move {
        song: track(3),
        before: Some(track(1)),
    });
    assert_eq!(bench.next(), Some((3, 149)));
    bench.command(Change::Remove(track(3)));
    assert_eq!(bench.next(), Some((1, 149)));
    for n in [1, 2] {
        bench.encode(n, 50);
    }
    assert_eq!(bench.next(), None);
    bench.run_until(at_ms(20_000));
    assert_eq!((bench.songs_sent(), bench.is_done()), (vec![0, 1, 2], true));
}

#[test]
fn requested_song_is_encoded_first_and_waited_for() {
    let mut bench = listed(Turn::Once);
    bench.encode(0, 500);
    bench.run_until(at_ms(1_000));
    bench.command(Change::Play(track(2)));
    assert_eq!(bench.next().map(|(track, _)| track), Some(2));
    bench.run_until(at_ms(3_000));
    assert_eq!(bench.songs_sent(), [0]);
    bench.encode(2, 100);
    bench.run_until(at_ms(4_000));
    assert_eq!(bench.songs_sent(), [0, 2]);
    assert_eq!(bench.next().map(|(track, _)| track), Some(3));
}

#[test]
fn songs_can_be_skipped_before_they_are_encoded() {
    let mut bench = listed(Turn::Once);
    bench.encode(0, 500);
    bench.run_until(at_ms(1_000));
    for n in [1, 2] {
        bench.command(Change::Next(None));
        assert_eq!(bench.node.current_song(), Some((OnAir::Song(song(n)), 0)));
    }
    bench.command(Change::Pause);
    assert_eq!(bench.node.current_song(), Some((OnAir::Song(song(2)), 0)));
    bench.encode(2, 100);
    bench.command(Change::Resume);
    bench.run_until(at_ms(4_000));
    assert_eq!(bench.songs_sent(), [0, 2]);
}

#[test]
fn dropped_song_is_encoded_again_before_its_next_turn() {
    for turn in [Turn::Once, Turn::Looped] {
        let mut bench = listed(turn);
        let looped = turn == Turn::Looped;
        for n in 0..4 {
            bench.encode(n, 100);
        }
        bench.run_until(at_ms(4_500));
        let dispensable = |bench: &Bench, is_file: bool| {
            let tracks = bench.node.dispensable(|_| is_file);
            tracks.iter().map(|track| track.0[0]).collect::<Vec<_>>()
        };
        // A song that has just played is kept, because listeners may still request repairs.
        assert!(dispensable(&bench, true).is_empty());
        bench.list(4);
        bench.encode(4, 3_000);
        bench.run_until(at_ms(40_000));
        let first = dispensable(&bench, true);
        assert_eq!(first, if looped { vec![] } else { vec![0, 1, 2, 3] });
        bench.node.handle_encoder(track(1), EncoderEvent::Dropped);
        bench.shelf.0.remove(&track(1));
        bench.wake(bench.now);
        if looped {
            assert_eq!(
                dispensable(&bench, true),
                [2, 3],
                "they come after what is gone"
            );
            assert!(dispensable(&bench, false).is_empty());
        }
        let next = bench.next().map(|(track, _)| track);
        assert_eq!(next, looped.then_some(1));
        if !looped {
            bench.command(Change::Play(track(1)));
            assert_eq!(bench.next().map(|(track, _)| track), Some(1));
        }
        bench.encode(1, 120);
        assert_ne!(bench.encoding(1), track(1), "other packets have another id");
        bench.run_until(at_ms(90_000));
        let tracks = bench.songs_sent();
        let again = tracks.iter().rposition(|track| *track == 1).unwrap();
        assert!(again > 3, "{tracks:?}");
    }
}

#[test]
fn songs_that_nobody_has_encoded_are_unavailable_while_their_sender_is_gone() {
    let mut bench = Bench::with_tracks(config(), &[3_000]);
    bench.run_until(at_ms(500));
    let owner = NodeId(7);
    let hello = hello_of(owner, Some(STATION), TakeoverReadiness::default());
    let now = bench.now;
    bench
        .node
        .handle_control(addr(7), &Message::Hello(hello), now, now);
    let entries = [1, 2, 3].map(|n| {
        let mut entry = encoded_entry(owner, n, None);
        entry.packets.take_if(|_| n > 1);
        entry
    });
    bench.is_offered(&entries, false).unwrap();
    let reasons = |bench: &Bench| {
        let queue = bench.node.plan().queue();
        Vec::from_iter(queue.entries().map(|entry| queue.unavailable(entry)))
    };
    assert_eq!(reasons(&bench), [None; 4]);
    bench.run_until(at_ms(20_000));
    let gone = Some(Unavailable::SenderGone);
    assert_eq!(
        reasons(&bench),
        [None, Some(Unavailable::NoCopy), gone, gone]
    );
    let warnings = bench.warnings();
    assert!(
        warnings.len() == 2
            && warnings[0].starts_with("2 songs are unavailable")
            && warnings[1].starts_with("\"title 1\" is lost"),
        "{warnings:?}"
    );
    let hello = hello_of(owner, Some(STATION), TakeoverReadiness::default());
    bench
        .node
        .handle_control(addr(7), &Message::Hello(hello), bench.now, bench.now);
    bench.run_until(at_ms(20_100));
    assert_eq!(reasons(&bench)[2..], [None; 2]);
}

#[test]
fn a_song_is_not_begun_again_before_the_queue_shows_its_encoding() {
    let mut bench = listed(Turn::Once);
    bench.run_until(ON_AIR);
    bench.begin(0);
    bench.grow(0, 10);
    let entry = bench.node.plan().queue().get(song(0));
    assert!(
        entry.is_none_or(|entry| entry.packets.is_none()),
        "the queue is a moment behind"
    );
    assert_eq!(bench.next(), None);
}

#[test]
fn played_frames_do_not_count_as_ready() {
    let mut bench = listed(Turn::Once);
    bench.begin(0);
    bench.grow(0, 1_000);
    bench.run_until(at_ms(10_010));
    assert_eq!(bench.node.ready_to(track(0), &bench.shelf), Some(499));
}

#[test]
fn song_plays_on_until_the_target_of_a_seek_is_encoded() {
    let mut bench = Bench::new(config(), START);
    bench.list_as(
        0,
        Label {
            expected_frames: 100_000,
            ..Label::new("long", "")
        },
    );
    bench.begin(0);
    bench.grow(0, 500);
    bench.run_until(at_ms(1_000));
    bench.command(Change::Seek(90_000));
    bench.command(Change::SeekBy(-88_000));
    bench.run_until(at_ms(3_000));
    let (_, played) = bench.node.current_song().unwrap();
    assert!((140..160).contains(&played), "{played}");
    assert_eq!(bench.node.seek_target(), Some(2_000));
    bench.grow(0, 3_000);
    bench.run_until(at_ms(4_000));
    let (_, played) = bench.node.current_song().unwrap();
    assert!((2_040..2_060).contains(&played), "{played}");
    assert_eq!(bench.node.seek_target(), None);
}
