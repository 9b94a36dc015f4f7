//! Tests of what a sender encodes, and when.

use super::*;
use crate::station::hints::Hints;
use crate::station::playlist::ListedTrack;
use lanradio_wire::command::{Change, Refusal};

/// A node that has listed four tracks, and encoded nothing.
fn listed(looped: bool) -> Bench {
    let mut bench = Bench::new(Config { looped, ..config() }, START);
    for n in 0..4 {
        bench.list(n);
    }
    bench.node.source_finished();
    bench
}

impl Bench {
    fn list(&mut self, n: u8) {
        let title = format!("title {n}");
        self.node.list_track(None, track(n), &title, "artist");
    }

    fn encode(&mut self, n: u8, frames: u64) {
        self.node.track_begun(track(n));
        self.finish(n, frames);
    }

    fn next(&self) -> Option<(u8, u64)> {
        let next = self.node.next_to_encode(&self.shelf, false, |_| false);
        next.map(|(track, ready)| (track.0[0], ready))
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

fn plays(bench: &Bench) -> Vec<u8> {
    let mut tracks: Vec<u8> = bench.media().iter().map(|sent| sent.track).collect();
    tracks.dedup();
    tracks
}

#[test]
fn tracks_are_encoded_in_the_order_in_which_they_play() {
    let mut bench = listed(false);
    assert_eq!(bench.next(), Some((0, 0)));
    bench.node.track_begun(track(0));
    bench.grow(0, 100);
    assert_eq!(bench.next(), None, "what follows it is one sound with it");
    let read = |_| true;
    let next = bench.node.next_to_encode(&bench.shelf, false, read);
    assert_eq!(next, Some((track(1), 100)));
    bench.finish(0, 200);
    assert_eq!(bench.next(), Some((1, 200)));
    bench.run_until(at_ms(1_010));
    assert_eq!(bench.next(), Some((1, 149)));
    // The order is the one that people want.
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
    assert_eq!((plays(&bench), bench.is_done()), (vec![0, 1, 2], true));
}

#[test]
fn a_song_that_is_wanted_is_encoded_first_and_waited_for() {
    let mut bench = listed(false);
    bench.encode(0, 500);
    bench.run_until(at_ms(1_000));
    bench.command(Change::Play(track(2)));
    assert_eq!(bench.next().map(|(track, _)| track), Some(2));
    bench.run_until(at_ms(3_000));
    assert_eq!(plays(&bench), [0]);
    bench.encode(2, 100);
    bench.run_until(at_ms(4_000));
    assert_eq!(plays(&bench), [0, 2]);
    assert_eq!(bench.next().map(|(track, _)| track), Some(3));
}

#[test]
fn people_skip_songs_that_are_not_encoded_yet() {
    let mut bench = listed(false);
    bench.encode(0, 500);
    bench.run_until(at_ms(1_000));
    for n in [1, 2] {
        bench.command(Change::Next(None));
        assert_eq!(bench.node.current_song(), Some((track(n), 0)));
    }
    bench.command(Change::Pause);
    assert_eq!(bench.node.current_song(), Some((track(2), 0)));
    bench.encode(2, 100);
    bench.command(Change::Resume);
    bench.run_until(at_ms(4_000));
    assert_eq!(plays(&bench), [0, 2]);
}

#[test]
fn what_was_dropped_is_encoded_anew_before_its_next_turn() {
    for looped in [false, true] {
        let mut bench = listed(looped);
        (0..4).for_each(|n| bench.encode(n, 100));
        bench.run_until(at_ms(4_500));
        let dispensable = |bench: &Bench, is_file: bool| {
            let tracks = bench.node.dispensable(&bench.shelf, |_| is_file);
            tracks.iter().map(|track| track.0[0]).collect::<Vec<_>>()
        };
        // What is over can still be asked for by those who have missed some of it.
        assert!(dispensable(&bench, true).is_empty());
        bench.list(4);
        bench.encode(4, 3_000);
        bench.run_until(at_ms(40_000));
        let first = dispensable(&bench, true);
        assert_eq!(first, if looped { vec![] } else { vec![0, 1, 2, 3] });
        bench.node.track_dropped(track(1));
        bench.shelf.0.remove(&track(1));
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
        bench.run_until(at_ms(90_000));
        let tracks = plays(&bench);
        let again = tracks.iter().rposition(|track| *track == 1).unwrap();
        assert!(again > 3, "{tracks:?}");
    }
}

#[test]
fn what_nobody_has_encoded_goes_with_its_sender() {
    let mut bench = Bench::with_tracks(config(), &[3_000]);
    bench.run_until(at_ms(500));
    let owner = NodeId(7);
    let hello = hello_of(owner, Some(STATION), TakeoverReadiness::default());
    let now = bench.now;
    bench
        .node
        .handle_control(addr(7), &Message::Hello(hello), now, now);
    let tracks = (1..4).map(|n| ListedTrack {
        id: track(n),
        owner,
        title: format!("title {n}"),
        artist: String::new(),
        frames: None,
        digest: None,
        hints: Hints {
            is_unencoded: n > 1,
            ..Hints::default()
        },
    });
    let submission = Submission {
        owner,
        tracks: tracks.collect(),
        open: false,
        leaves: false,
        replaces: false,
    };
    bench
        .node
        .handle_submission(&submission.to_bytes(), now)
        .unwrap();
    let listed = |bench: &Bench| bench.node.programme().list().tracks().len();
    assert_eq!(listed(&bench), 4);
    bench.run_until(at_ms(20_000));
    assert_eq!(
        listed(&bench),
        2,
        "of the one that was begun there may be a copy"
    );
    let warnings = bench.events().into_iter().filter_map(|event| match event {
        Event::Warning(text) => Some(text),
        _ => None,
    });
    let lost: Vec<String> = warnings.filter(|text| text.contains("lost")).collect();
    assert!(lost[0].contains("and another song are lost"), "{lost:?}");
    assert!(
        lost[1..] == [lost[1].clone()] && lost[1].contains("title 1"),
        "{lost:?}"
    );
}

#[test]
fn what_a_follower_has_begun_to_encode_is_not_begun_again() {
    let mut bench = listed(false);
    let unheard = bench.node.programme().list().clone();
    bench.node.track_begun(track(0));
    bench.grow(0, 10);
    // The leader's list is a moment behind.
    bench.node.session.programme.change_list(|list| {
        *list = unheard;
        true
    });
    assert_eq!(bench.next(), None);
}

#[test]
fn what_was_played_of_a_long_song_is_not_ready_any_more() {
    let mut bench = listed(false);
    bench.node.track_begun(track(0));
    bench.grow(0, 1_000);
    bench.run_until(at_ms(10_010));
    assert_eq!(bench.node.ready_to(track(0), &bench.shelf), Some(499));
}

#[test]
fn a_seek_waits_for_the_encoder_unless_that_takes_long() {
    let mut bench = listed(false);
    let length = Hints {
        expected_frames: 100_000,
        ..Hints::default()
    };
    bench.node.label_track(track(0), &length);
    bench.node.track_begun(track(0));
    bench.grow(0, 500);
    bench.run_until(at_ms(1_000));
    let far = bench.node.carry_out(Change::Seek(90_000), &bench.shelf);
    assert_eq!(far, Err(Refusal::NotReady));
    bench.command(Change::Seek(2_000));
    bench.run_until(at_ms(3_000));
    assert_eq!(bench.node.current_song(), Some((track(0), 2_000)));
    assert_eq!(bench.node.ready_to(track(0), &bench.shelf), Some(0));
    bench.grow(0, 3_000);
    bench.run_until(at_ms(4_000));
    let (_, played) = bench.node.current_song().unwrap();
    assert!((2_040..2_060).contains(&played), "{played}");
}

#[test]
fn a_lap_is_enough_until_its_last_song_is_begun() {
    let mut bench = listed(false);
    for n in 0..4 {
        assert!(bench.node.has_listed(1_000, &bench.shelf));
        bench.encode(n, 100);
    }
    assert!(!bench.node.has_listed(1_000, &bench.shelf));
}
