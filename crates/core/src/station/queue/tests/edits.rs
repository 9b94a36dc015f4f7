//! Tests of replacing the queue, and of undo.

use std::collections::BTreeSet;

use super::*;
use lanradio_wire::command::Refusal;

const REQUEST: u64 = 77;

fn pick(n: u32, turn: Turn) -> Entry {
    let intent = Intent {
        request: Some(REQUEST),
        ..Intent::default()
    };
    Entry {
        list: None,
        intent,
        ..entry(n, OTHER, turn)
    }
}

/// The replacement of a [`Queue::playing`] by songs 10 and 11, as command 2.
fn replace(turn: Turn, keeps_wishes: bool) -> Op {
    Op::Replace(Box::new(Replacement {
        entries: vec![pick(10, turn).into(), pick(11, turn).into()],
        command: 2,
        keeps_wishes,
        current: Some((id(1), 300)),
    }))
}

fn undo(edit: u64, is_whole: bool) -> Op {
    Op::Undo(Box::new(Undo {
        edit,
        is_whole,
        command: 99,
        held: BTreeSet::new(),
        owners: BTreeSet::from([ME, OTHER]),
        in_library: false,
    }))
}

#[test]
fn replacement_is_undone_to_the_same_frame_order_and_repeat_mode() {
    for (old, new) in [
        (Turn::Once, Turn::Looped),
        (Turn::Looped, Turn::Once),
        (Turn::Looped, Turn::Looped),
    ] {
        let mut queue = Queue::playing(old);
        let mut current = entry(1, ME, old);
        current.label.expected_frames = 1_000;
        queue.run(Op::Update(current.into()));
        let (repeat, upcoming) = (queue.repeat(), numbers(queue.upcoming()));
        queue.run(Op::Pause(Some(Pause::User)));
        queue.run(replace(new, false));
        assert_eq!(
            (queue.state().outgoing, queue.incoming().map(|song| song.id)),
            (Some(id(1)), Some(id(10)))
        );
        queue.run(Op::Dismiss);
        assert_eq!(numbers(queue.upcoming()), [10, 11]);
        assert_eq!(
            (queue.is_looped(), queue.is_paused()),
            (new == Turn::Looped, false)
        );

        let mut queue = Queue::restore(queue.snapshot());
        queue.run(undo(2, true));
        assert_eq!(queue.cued(), Some((id(1).restored(), 300)));
        assert_eq!((queue.repeat(), queue.is_paused()), (repeat, true));
        queue.run(Op::Pass(id(1).restored()));
        assert_eq!(numbers(queue.upcoming()), upcoming);
        assert!(queue.history().latest().is_none());
    }
}

#[test]
fn bare_undo_passes_over_a_rearrangement_only_to_put_songs_back() {
    let undoable = |queue: &Queue| queue.history().undoable().map(|edit| edit.command);
    let mut queue = Queue::playing(Turn::Once);
    queue.run(replace(Turn::Once, false));
    assert_eq!(undoable(&queue), Ok(2));
    queue.run(Op::Delete {
        song: id(11),
        command: 3,
        joins: false,
    });
    queue.run(Op::Rearranged);
    let mut queue = Queue::restore(queue.snapshot());
    assert_eq!(undoable(&queue), Ok(3));
    queue.run(undo(3, true));
    assert_eq!(undoable(&queue), Err(Refusal::Rearranged));
}

#[test]
fn kept_wishes_follow_the_first_new_song_under_their_own_ids() {
    for (keeps_wishes, expected) in [
        (true, &[10, 7, 8, 11, 10, 11][..]),
        (false, &[10, 11, 10, 11, 10, 11]),
    ] {
        let mut queue = Queue::playing(Turn::Looped);
        for n in [7, 8] {
            let intent = Intent {
                wisher: Some(n),
                ..Intent::default()
            };
            queue.put(
                Entry {
                    intent,
                    ..entry(n, ME, Turn::Once)
                },
                Place::Next,
            );
        }
        queue.run(replace(Turn::Looped, keeps_wishes));
        queue.run(Op::Dismiss);
        assert_eq!(queue.get(id(7)).is_some(), keeps_wishes);
        assert_eq!(queue.play(6), expected);
    }
}

#[test]
fn rest_of_a_request_is_dropped_once_it_is_superseded() {
    for superseding in [clear(Some(id(1))), undo(2, true)] {
        let mut queue = Queue::playing(Turn::Once);
        queue.run(replace(Turn::Once, false));
        queue.put(pick(12, Turn::Once), Place::Continuing(id(11)));
        assert_eq!(numbers(queue.upcoming()), [10, 11, 12]);
        queue.run(superseding);
        queue.put(pick(13, Turn::Once), Place::Continuing(id(12)));
        assert_eq!(queue.cause(id(13)), Some(Cause::Swept));
    }
}

#[test]
fn named_undo_takes_back_only_its_own_removal() {
    let mut queue = Queue::playing(Turn::Once);
    for n in [3, 4, 5] {
        queue.run(Op::Delete {
            song: id(n),
            command: n.into(),
            joins: true,
        });
    }
    assert_eq!(queue.history().edits().count(), 1);
    queue.run(undo(3, false));
    assert_eq!(numbers(queue.upcoming()), [2, 3]);
    queue.run(undo(queue.history().latest().unwrap().command, true));
    assert_eq!(queue.upcoming().count(), 4);
}

#[test]
fn merge_leaves_out_a_replacement_that_the_winner_has_not_seen() {
    let winner = Queue::playing(Turn::Once);
    let mut loser = winner.clone();
    loser.run(replace(Turn::Once, false));
    loser.put(pick(12, Turn::Once), Place::Continuing(id(11)));
    loser.put(entry(20, ME, Turn::Once), Place::End);
    let mut additions = loser.additions_missing_from(&winner, |_| false);
    loser.drop_replacements(&mut additions, &winner);
    assert_eq!(numbers(additions.iter().map(|(song, _)| song)), [20]);
    assert_eq!(loser.dropped(Cause::Removed).count(), 0);
}

#[test]
fn merge_does_not_double_the_songs_of_a_clear_that_was_undone() {
    let before = Queue::playing(Turn::Once);
    let mut cleared = before.clone();
    cleared.run(clear(Some(id(1))));
    let mut loser = cleared.clone();
    loser.run(undo(1, true));
    for (winner, rescued) in [(before, 0), (cleared, 4)] {
        let mut additions = loser.additions_missing_from(&winner, |_| false);
        loser.drop_replacements(&mut additions, &winner);
        assert_eq!(additions.len(), rescued);
    }
}

#[test]
fn song_that_is_added_after_a_failed_replacement_does_not_cut_the_music() {
    let mut queue = Queue::playing(Turn::Once);
    queue.run(replace(Turn::Once, false));
    queue.run(Op::Remove(id(10)));
    queue.put(entry(20, ME, Turn::Once), Place::Next);
    assert_eq!(queue.incoming().map(|song| song.id), Some(id(20)));
    queue.run(Op::Remove(id(11)));
    assert_eq!(queue.incoming(), None);
}

#[test]
fn undo_keeps_the_new_music_if_no_old_song_could_play() {
    for in_library in [false, true] {
        let mut queue = Queue::default();
        let file = Entry {
            source: Some(SourceId(1)),
            ..entry(1, ME, Turn::Once)
        };
        queue.put(file, Place::End);
        queue.run(replace(Turn::Once, false));
        queue.run(Op::Dismiss);
        let Op::Undo(mut undo) = undo(2, true) else {
            unreachable!()
        };
        undo.owners.clear();
        undo.in_library = in_library;
        queue.run(Op::Undo(undo));
        let expected: &[u32] = if in_library { &[1] } else { &[10, 11] };
        assert_eq!(numbers(queue.upcoming()), expected);
        assert!(queue.history().latest().is_none());
    }
}

#[test]
fn history_keeps_the_last_eight_edits() {
    let mut queue = Queue::of(Turn::Once, 12);
    for n in 0..12 {
        queue.run(Op::Delete {
            song: id(n),
            command: n.into(),
            joins: false,
        });
    }
    assert_eq!(numbers(queue.history().songs()), Vec::from_iter(4..12));
    queue.run(Op::Expire(9));
    assert_eq!(numbers(queue.history().songs()), [10, 11]);
}
