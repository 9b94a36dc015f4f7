//! Tests of each operation. `model` compares random sequences of them with a plain list.

mod edits;
mod model;

use super::*;

const ME: NodeId = NodeId(7);
const OTHER: NodeId = NodeId(8);
const AUTHOR: u64 = 1;

fn id(n: u32) -> EntryId {
    EntryId(u128::from(n).to_le_bytes())
}

fn number(id: EntryId) -> u32 {
    u128::from_le_bytes(id.0) as u32
}

fn numbers<'a>(entries: impl Iterator<Item = &'a SharedEntry>) -> Vec<u32> {
    entries.map(|entry| number(entry.id)).collect()
}

fn entry(n: u32, owner: NodeId, turn: Turn) -> Entry {
    Entry {
        list: Some(ListId(owner.0)),
        ..Entry::new(id(n), owner, turn, &Label::new(&n.to_string(), ""))
    }
}

fn encoded(entry: Entry, frames: Option<u64>) -> Entry {
    let packets = Packets {
        finished: frames.map(|frames| Finished {
            frames,
            hash: [1; 32],
        }),
        ..Packets::begun_by(entry.owner)
    };
    Entry {
        packets: Some(Box::new(packets)),
        ..entry
    }
}

fn clear(kept: Option<EntryId>) -> Op {
    Op::Clear { kept, command: 1 }
}

impl Queue {
    /// Songs 0 to `count - 1` of one owner.
    fn of(turn: Turn, count: u32) -> Queue {
        let mut queue = Queue::default();
        let entries = (0..count).map(|n| entry(n, ME, turn).into());
        queue.run(Op::Add(entries.collect(), Place::End));
        queue
    }

    /// A queue of six songs, two of which have been played.
    fn playing(turn: Turn) -> Queue {
        let mut queue = Queue::of(turn, 6);
        assert_eq!(queue.play(2), [0, 1]);
        queue
    }

    fn run(&mut self, op: Op) {
        self.apply(AUTHOR, op);
    }

    fn put(&mut self, entry: Entry, place: Place) {
        self.run(Op::Add(vec![entry.into()], place));
    }

    /// Schedules up to `count` songs.
    fn play(&mut self, count: usize) -> Vec<u32> {
        let play = |_| {
            let next = self.next()?.0.id;
            self.run(Op::Pass(next));
            Some(number(next))
        };
        (0..count).map_while(play).collect()
    }

    fn order(&self) -> Vec<u32> {
        numbers(self.entries())
    }
}

#[test]
fn a_queue_is_exhausted_when_all_is_played_and_nobody_adds_more() {
    let mut queue = Queue::of(Turn::Once, 2);
    queue.run(Op::Owner(ME, Presence::Adding));
    assert_eq!(queue.play(9), [0, 1]);
    assert!(!queue.is_exhausted(), "more may come");
    queue.run(Op::Owner(ME, Presence::Present));
    assert!(queue.is_exhausted());
}

#[test]
fn a_queue_is_complete_when_every_length_is_known() {
    let mut queue = Queue::of(Turn::Looped, 1);
    for (frames, is_complete) in [(None, false), (Some(5), true)] {
        queue.run(Op::Update(
            encoded(entry(0, ME, Turn::Looped), frames).into(),
        ));
        assert_eq!(queue.is_complete(), is_complete);
    }
    assert!(!queue.is_exhausted());
}

#[test]
fn an_entry_is_added_only_once() {
    let mut queue = Queue::playing(Turn::Once);
    queue.run(Op::Remove(id(2)));
    queue.run(Op::Retire(id(0)));
    for n in [0, 1, 2, 3] {
        queue.put(entry(n, ME, Turn::Once), Place::End);
    }
    queue.run(Op::Cue(id(2), 0));
    assert_eq!(queue.order(), [1, 3, 4, 5]);
    assert_eq!(queue.play(9), [3, 4, 5]);
    assert!(queue.is_exhausted());
}

#[test]
fn added_entries_keep_their_order_and_never_go_among_the_played_ones() {
    for (place, order) in [
        (Place::End, [0, 1, 2, 3, 4, 5, 8, 9]),
        (Place::Next, [0, 1, 8, 9, 2, 3, 4, 5]),
        (Place::Before(id(4)), [0, 1, 2, 3, 8, 9, 4, 5]),
        (Place::After(id(4)), [0, 1, 2, 3, 4, 8, 9, 5]),
        (Place::Before(id(0)), [0, 1, 8, 9, 2, 3, 4, 5]),
        (Place::After(id(77)), [0, 1, 2, 3, 4, 5, 8, 9]),
    ] {
        let mut queue = Queue::playing(Turn::Once);
        let entries = [8, 9].map(|n| entry(n, ME, Turn::Once).into());
        queue.run(Op::Add(entries.into(), place));
        assert_eq!(queue.order(), order, "{place:?}");
    }
}

#[test]
fn a_song_whose_rest_is_lost_is_as_long_as_what_is_left() {
    let mut queue = Queue::default();
    let whole = encoded(entry(0, ME, Turn::Once), Some(50));
    queue.put(whole.clone(), Place::End);
    queue.put(encoded(entry(1, ME, Turn::Once), None), Place::End);
    queue.run(Op::Lose(id(0), Some(Loss::From(30))));
    queue.run(Op::Lose(id(1), Some(Loss::From(0))));
    queue.run(Op::Update(whole.clone().into()));
    let lengths = |queue: &Queue| {
        Vec::from_iter(
            queue
                .entries()
                .map(|entry| (entry.frames(), entry.is_whole())),
        )
    };
    assert_eq!(lengths(&queue), [(Some(30), false), (Some(0), false)]);
    assert_eq!(numbers(queue.playable()), [0]);
    assert_eq!(queue.count_unavailable().no_copy, 1);
    let encoding = TrackId([9; 16]);
    queue.run(Op::Update(Entry { encoding, ..whole }.into()));
    assert_eq!(
        lengths(&queue)[0],
        (Some(50), true),
        "a new encoding is whole"
    );
    assert_eq!(queue.resolve(encoding).map(|entry| entry.id), Some(id(0)));
    assert_eq!(queue.by_encoding(id(0).into()), None);
}

#[test]
fn unavailable_songs_are_skipped_and_play_when_they_return() {
    let mut queue = Queue::of(Turn::Once, 1);
    queue.put(entry(1, OTHER, Turn::Once), Place::End);
    let file = entry(2, ME, Turn::Once);
    queue.put(
        Entry {
            is_missing: true,
            ..file.clone()
        },
        Place::End,
    );
    for n in [3, 4] {
        queue.put(entry(n, ME, Turn::Once), Place::End);
    }
    queue.run(Op::Owner(OTHER, Presence::Gone));
    assert_eq!(queue.play(2), [0, 3]);
    let counts = UnavailableCounts {
        sender_gone: 1,
        file_missing: 1,
        no_copy: 0,
    };
    assert_eq!(queue.count_unavailable(), counts);
    queue.run(Op::Owner(OTHER, Presence::Present));
    queue.run(Op::Update(file.into()));
    assert_eq!(queue.count_unavailable().total(), 0);
    assert_eq!(queue.play(9), [1, 2, 4]);
}

#[test]
fn a_loop_begins_again_only_when_its_sender_has_listed_all_of_it() {
    let mut queue = Queue::of(Turn::Looped, 2);
    queue.run(Op::Owner(ME, Presence::Adding));
    assert_eq!(queue.play(9), [0, 1]);
    queue.run(Op::Owner(ME, Presence::Present));
    assert_eq!(queue.play(3), [0, 1, 0]);
}

#[test]
fn a_node_that_adds_to_the_loop_of_another_does_not_hold_it_up() {
    let mut queue = Queue::of(Turn::Looped, 2);
    queue.run(Op::Owner(OTHER, Presence::Adding));
    queue.put(entry(2, OTHER, Turn::Looped), Place::End);
    assert_eq!(queue.play(6), [0, 1, 2, 0, 1, 2]);
}

#[test]
fn a_loop_continues_with_what_is_left_of_it_and_ends_when_that_is_nothing() {
    let mut queue = Queue::of(Turn::Looped, 3);
    assert_eq!(queue.play(4), [0, 1, 2, 0]);
    queue.run(Op::Remove(id(0)));
    queue.run(Op::Remove(id(2)));
    assert_eq!(queue.play(2), [1, 1]);
    queue.run(Op::Evict(ME));
    assert!(queue.is_empty() && queue.is_exhausted());
}

#[test]
fn a_loop_waits_for_its_missing_files() {
    for (turn, ends) in [(Turn::Looped, false), (Turn::Once, true)] {
        let mut queue = Queue::default();
        queue.put(
            Entry {
                is_missing: true,
                ..entry(0, ME, turn)
            },
            Place::End,
        );
        assert_eq!((queue.next(), queue.is_exhausted()), (None, ends));
    }
}

#[test]
fn one_offs_of_a_loop_come_next_and_play_once() {
    let mut queue = Queue::of(Turn::Looped, 2);
    assert_eq!(queue.play(3), [0, 1, 0]);
    queue.run(Op::Owner(OTHER, Presence::Adding));
    for n in [7, 8] {
        queue.put(entry(n, OTHER, Turn::Once), Place::End);
    }
    assert_eq!(numbers(queue.waiting()), [7, 8, 1]);
    assert_eq!(queue.play(7), [7, 8, 1, 0, 1, 0, 1]);
    assert!(queue.is_spent(id(7)) && !queue.is_upcoming(id(7)));
    queue.run(Op::Retire(id(7)));
    assert_eq!((queue.len(), queue.state().spent.len()), (3, 1));
}

#[test]
fn a_one_off_that_is_unavailable_does_not_hold_up_the_loop() {
    let mut queue = Queue::of(Turn::Looped, 1);
    queue.put(encoded(entry(7, OTHER, Turn::Once), None), Place::End);
    queue.run(Op::Lose(id(7), Some(Loss::From(0))));
    assert_eq!(queue.play(3), [0, 0, 0]);
}

#[test]
fn a_list_becomes_a_loop_with_the_first_song_that_repeats() {
    let mut queue = Queue::of(Turn::Once, 3);
    assert_eq!(queue.play(1), [0]);
    queue.put(entry(3, ME, Turn::Looped), Place::End);
    assert_eq!(queue.repeat(), Repeat::All);
    assert_eq!(queue.play(5), [1, 2, 3, 3, 3]);
}

#[test]
fn a_loop_that_ends_plays_its_one_offs_and_the_rest_of_its_lap() {
    let mut queue = Queue::of(Turn::Looped, 3);
    assert_eq!(queue.play(2), [0, 1]);
    queue.put(entry(6, ME, Turn::Once), Place::End);
    assert_eq!(queue.play(3), [6, 2, 0]);
    queue.put(entry(7, ME, Turn::Once), Place::End);
    queue.run(Op::Repeat(Repeat::Off));
    assert_eq!(queue.play(9), [7, 1, 2]);
    assert!(queue.is_exhausted());
}

#[test]
fn repeating_all_brings_back_the_played_songs() {
    let mut queue = Queue::playing(Turn::Once);
    queue.run(Op::Repeat(Repeat::All));
    assert_eq!(queue.play(8), [2, 3, 4, 5, 0, 1, 2, 3]);
}

#[test]
fn a_song_repeats_until_it_is_removed_and_then_the_next_one_does() {
    let mut queue = Queue::playing(Turn::Once);
    queue.run(Op::Repeat(Repeat::One));
    assert_eq!(queue.play(2), [1, 1]);
    queue.run(Op::Remove(id(1)));
    assert_eq!(queue.play(2), [2, 2]);
    queue.run(Op::Repeat(Repeat::Off));
    assert_eq!(queue.play(9), [3, 4, 5]);
}

#[test]
fn a_cued_song_is_followed_by_those_after_it() {
    for turn in [Turn::Once, Turn::Looped] {
        let mut queue = Queue::playing(turn);
        queue.run(Op::Cue(id(4), 70));
        queue.run(Op::Cue(id(9), 0));
        assert_eq!(
            queue.next().map(|(entry, from)| (entry.id, from)),
            Some((id(4), 70))
        );
        assert_eq!(queue.play(2), [4, 5]);
        queue.run(Op::Cue(id(0), 0));
        assert_eq!(queue.play(2), [0, 1]);
        let before = |n| queue.before(id(n)).map(|entry| number(entry.id));
        assert_eq!(before(3), Some(2));
        assert_eq!(before(0), (turn == Turn::Looped).then_some(5));
    }
}

#[test]
fn clearing_keeps_the_played_songs_the_current_one_and_the_fallback() {
    let mut queue = Queue::playing(Turn::Once);
    queue.put(entry(9, ME, Turn::Fallback), Place::End);
    queue.run(clear(Some(id(4))));
    assert_eq!((queue.order(), queue.play(9)), (vec![0, 1, 4], vec![4]));
    assert_eq!(numbers(queue.fallback_entries()), [9]);
}

/// A loop that has been cleared during song 1.
fn cleared_loop() -> Queue {
    let mut queue = Queue::playing(Turn::Looped);
    queue.run(clear(Some(id(1))));
    queue
}

#[test]
fn song_that_a_clear_leaves_in_a_loop_does_not_repeat_on_its_own() {
    let mut queue = cleared_loop();
    assert!(queue.is_exhausted() && queue.is_last_lap());
    assert_eq!(queue.repeat(), Repeat::All);
    queue.run(Op::Cue(id(1), 7));
    assert_eq!(queue.play(3), [1]);
    queue.put(entry(8, ME, Turn::Once), Place::End);
    assert_eq!(queue.play(3), [8]);
    queue.put(entry(9, ME, Turn::Looped), Place::End);
    assert_eq!(queue.play(4), [9, 1, 9, 1]);
}

#[test]
fn repeat_that_is_chosen_after_a_clear_is_obeyed() {
    for modes in [&[Repeat::One][..], &[Repeat::Off, Repeat::All]] {
        let mut queue = cleared_loop();
        for mode in modes {
            queue.run(Op::Repeat(*mode));
        }
        assert_eq!(queue.play(2), [1, 1]);
    }
}

#[test]
fn clearing_ends_a_list_that_is_being_added_but_not_later_uploads() {
    let mut queue = Queue::of(Turn::Once, 2);
    queue.run(Op::Owner(ME, Presence::Adding));
    queue.run(clear(None));
    queue.put(entry(2, ME, Turn::Once), Place::End);
    queue.put(
        Entry {
            list: None,
            ..entry(3, ME, Turn::Once)
        },
        Place::End,
    );
    assert_eq!(queue.order(), [3]);
    assert!(
        queue.knows(id(2)),
        "or its sender would propose it for ever"
    );
}

#[test]
fn moving_the_current_song_takes_the_cursor_along() {
    let mut queue = Queue::playing(Turn::Once);
    for (song, before, order) in [
        (5, Some(2), [0, 1, 5, 2, 3, 4]),
        (2, None, [0, 1, 5, 3, 4, 2]),
        (2, Some(9), [0, 1, 5, 3, 4, 2]),
        (3, Some(0), [0, 1, 3, 5, 4, 2]),
        (5, Some(3), [0, 1, 5, 3, 4, 2]),
        (0, Some(4), [1, 5, 3, 0, 4, 2]),
        (1, Some(0), [5, 3, 1, 0, 4, 2]),
    ] {
        queue.run(Op::Move(id(song), before.map(id)));
        assert_eq!(queue.order(), order, "{song} before {before:?}");
    }
    assert_eq!(queue.play(9), [0, 4, 2]);
}

#[test]
fn a_shuffled_queue_has_each_song_once() {
    for (turn, others) in [
        (Turn::Once, &[2, 3, 4, 5][..]),
        (Turn::Looped, &[0, 2, 3, 4, 5]),
    ] {
        let mut queue = Queue::playing(turn);
        queue.run(Op::Shuffle {
            seed: 3,
            by_user: true,
        });
        let mut rest = queue.play(5);
        assert!(!rest.starts_with(&[2, 3, 4, 5]));
        rest.sort_unstable();
        assert_eq!(rest, others);
    }
}

#[test]
fn the_fallback_loops_with_a_cursor_of_its_own() {
    let mut queue = Queue::of(Turn::Fallback, 2);
    queue.put(entry(5, ME, Turn::Once), Place::End);
    assert_eq!(queue.play(9), [5]);
    for n in [0, 1, 0] {
        assert_eq!(
            queue.next_fallback().map(|(entry, _)| entry.id),
            Some(id(n))
        );
        queue.run(Op::Pass(id(n)));
    }
    assert!(queue.next().is_none() && !queue.is_exhausted() && !queue.is_looped());
}

#[test]
fn entries_tombstones_and_owners_are_bounded() {
    let mut queue = Queue::of(Turn::Once, MAX_ENTRIES as u32 + 5);
    assert_eq!(queue.len(), MAX_ENTRIES);
    queue.run(clear(None));
    queue.put(entry(u32::MAX, ME, Turn::Once), Place::End);
    queue.run(Op::Remove(id(u32::MAX)));
    assert_eq!(queue.tombstones().count(), MAX_ENTRIES);
    assert!(!queue.knows(id(0)) && queue.knows(id(1)));
    for n in 0..100 {
        queue.run(Op::Owner(NodeId(n), Presence::Adding));
    }
    assert_eq!(queue.state().adding.len(), MAX_OWNERS);
}

#[test]
fn the_latest_commands_and_each_nodes_latest_proposal_have_receipts() {
    let mut queue = Queue::default();
    let last = MAX_RECEIPTS as u64;
    for number in 0..=last {
        queue.run(Op::Receipt(RequestId::Command(number), Ok(())));
    }
    let has = |queue: &Queue, request| queue.receipt(request).is_some();
    assert_eq!(
        [0, 1, last].map(|number| has(&queue, RequestId::Command(number))),
        [false, true, true]
    );
    queue.run(Op::Receipt(RequestId::Proposal(ME, 5), Ok(())));
    assert_eq!(
        [4, 5, 6].map(|number| has(&queue, RequestId::Proposal(ME, number))),
        [true, true, false]
    );
    assert!(!has(&queue, RequestId::Proposal(OTHER, 5)));
}

#[test]
fn log_has_operations_only_since_recent_stamps_of_its_own_history() {
    let mut queue = Queue::playing(Turn::Once);
    let fork = queue.stamp();
    let mut other = queue.clone();
    queue.run(Op::Pause(Some(Pause::User)));
    other.apply(AUTHOR + 1, Op::Pause(Some(Pause::User)));
    let count = |queue: &Queue, stamp| queue.ops_since(stamp).map(Iterator::count);
    assert_eq!(count(&queue, fork), Some(1));
    assert_eq!(count(&queue, queue.stamp()), Some(0));
    assert_eq!(count(&queue, other.stamp()), None);
    for _ in 0..5_000 {
        queue.run(Op::Pause(None));
    }
    assert_eq!(count(&queue, fork), None);
}

#[test]
fn a_merge_finds_the_additions_and_removals_of_the_other_side() {
    let mut winner = Queue::playing(Turn::Once);
    let mut loser = winner.clone();
    winner.run(Op::Remove(id(5)));
    loser.put(entry(7, ME, Turn::Once), Place::Next);
    assert_eq!(loser.play(1), [7]);
    loser.put(entry(8, ME, Turn::Once), Place::Before(id(4)));
    loser.put(entry(9, ME, Turn::Once), Place::End);
    loser.run(Op::Remove(id(3)));
    loser.run(Op::Retire(id(0)));
    let additions = |is_on_air| {
        let additions = loser.additions_missing_from(&winner, |_| is_on_air);
        Vec::from_iter(
            additions
                .iter()
                .map(|(entry, place)| (number(entry.id), *place)),
        )
    };
    assert_eq!(
        additions(false),
        [
            (8, Place::Before(id(4))),
            (9, Place::End),
            (7, Place::Played)
        ]
    );
    assert_eq!(additions(true)[0], (7, Place::Before(id(2))));
    let lacking = loser
        .dropped(Cause::Removed)
        .filter(|id| !winner.has_dropped(*id));
    assert_eq!(lacking.collect::<Vec<_>>(), [id(3)]);
}

#[test]
fn a_song_added_as_played_is_kept_but_not_scheduled() {
    for turn in [Turn::Once, Turn::Looped] {
        let mut queue = Queue::playing(turn);
        let order = |queue: &Queue| Vec::from_iter(queue.playable().map(|entry| entry.id));
        let before = order(&queue);
        queue.put(entry(7, ME, Turn::Once), Place::Played);
        assert_eq!(queue.entries().next().unwrap().id, id(7));
        assert_eq!(order(&queue), before);
    }
}

#[test]
fn a_proposal_has_only_a_limited_number_of_valid_additions_updates_and_removals() {
    let add = |count| {
        Op::Add(
            (0..count)
                .map(|n| entry(n, ME, Turn::Once).into())
                .collect(),
            Place::End,
        )
    };
    let mut long = entry(0, ME, Turn::Once);
    long.label.title = "a".repeat(129).into();
    let endless = encoded(entry(0, ME, Turn::Once), Some(MAX_FRAMES + 1));
    for (op, is_valid) in [
        (add(MAX_PROPOSED as u32), true),
        (Op::Remove(id(0)), true),
        (add(MAX_PROPOSED as u32 + 1), false),
        (clear(None), false),
        (Op::Update(long.into()), false),
        (Op::Update(endless.into()), false),
    ] {
        let proposal = Proposal {
            node: ME,
            number: Some(1),
            ops: vec![op],
            is_adding: true,
            leaves: false,
            replaces: true,
        };
        let bytes = proposal.to_bytes();
        let expected = is_valid
            .then_some(proposal)
            .ok_or(ProposalError::Malformed(bytes.len()));
        assert_eq!(Proposal::from_bytes(&bytes), expected);
    }
}
