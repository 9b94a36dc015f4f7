//! Property tests of the queue.

use std::collections::BTreeSet;

use lanradio_wire::cbor;
use proptest::prelude::*;

use super::*;
use crate::station::random::Random;

/// The reference: a plain list that is not a loop.
#[derive(Default)]
struct Model {
    order: Vec<u32>,
    /// The number of entries that have been played.
    played: usize,
    added: u32,
    /// A removal counts even if it comes before the addition.
    removed: BTreeSet<u32>,
}

impl Model {
    fn position(&self, n: u32) -> Option<usize> {
        self.order.iter().position(|other| *other == n)
    }

    fn add(&mut self, count: u32, place: Place) -> Op {
        let new = self.added..self.added + count;
        self.added = new.end;
        let kept = Vec::from_iter(new.clone().filter(|n| !self.removed.contains(n)));
        let at = match place {
            Place::End | Place::Played => None,
            Place::Next | Place::Instead { .. } => Some(0),
            Place::Before(id) => self.position(number(id)),
            Place::After(id) | Place::Continuing(id) => self.position(number(id)).map(|at| at + 1),
        };
        if place == Place::Played {
            self.played += kept.len();
            self.order.splice(0..0, kept.into_iter().rev());
        } else {
            let at = at.unwrap_or(self.order.len()).max(self.played);
            self.order.splice(at..at, kept);
        }
        Op::Add(
            new.map(|n| entry(n, ME, Turn::Once).into()).collect(),
            place,
        )
    }

    fn remove(&mut self, n: u32) -> Op {
        self.removed.insert(n);
        if let Some(at) = self.position(n) {
            self.order.remove(at);
            self.played -= usize::from(at < self.played);
        }
        Op::Remove(id(n))
    }

    fn move_before(&mut self, n: u32, before: Option<u32>) -> Op {
        let is_known = before.is_none_or(|before| before != n && self.position(before).is_some());
        if let Some(from) = self.position(n).filter(|_| is_known) {
            let current = self.played.checked_sub(1).map(|at| self.order[at]);
            self.order.remove(from);
            let to = before
                .and_then(|before| self.position(before))
                .unwrap_or(self.order.len());
            self.order.insert(
                if from >= self.played {
                    to.max(self.played)
                } else {
                    to
                },
                n,
            );
            self.played = current
                .and_then(|current| self.position(current))
                .map_or(0, |at| at + 1);
        }
        Op::Move(id(n), before.map(id))
    }

    fn pass(&mut self) -> Op {
        let next = self.order.get(self.played).copied();
        self.played += usize::from(next.is_some());
        Op::Pass(id(next.unwrap_or(u32::MAX)))
    }
}

fn any_place(random: &mut Random, ids: u32) -> Place {
    let other = id(random.within(0..=ids.into()) as u32);
    pick(
        random,
        [
            Place::End,
            Place::Next,
            Place::Before(other),
            Place::After(other),
            Place::Continuing(other),
            Place::Played,
        ],
    )
}

fn pick<T: Copy, const N: usize>(random: &mut Random, choices: [T; N]) -> T {
    choices[random.bits() as usize % N]
}

/// Any operation on a few ids and owners, whether or not it makes sense.
fn any_op(random: &mut Random, ids: u32) -> Op {
    let [a, b] = [(); 2].map(|()| random.within(0..=ids.into()) as u32);
    let owner = pick(random, [ME, OTHER]);
    let frames = pick(random, [0, 1, 50, MAX_FRAMES, u64::MAX]);
    let turn = pick(
        random,
        [
            Turn::Once,
            Turn::Once,
            Turn::Once,
            Turn::Looped,
            Turn::Fallback,
        ],
    );
    let mut song = Entry {
        is_missing: random.bits().is_multiple_of(5),
        ..entry(a, owner, turn)
    };
    if pick(random, [false, true]) {
        song = encoded(song, pick(random, [None, Some(frames.min(MAX_FRAMES))]));
        song.encoding = id(pick(random, [a, b, u32::MAX - a])).into();
    }
    let other = pick(random, [None, Some(id(b))]);
    song.intent.request = Some(u64::from(b % 3));
    song.intent.wisher = pick(random, [None, None, Some(1)]);
    let command = u64::from(b % 5);
    match random.within(0..=47) {
        40 | 41 => Op::Delete {
            song: id(a),
            command,
            joins: other.is_some(),
        },
        42 | 43 => Op::Replace(Box::new(Replacement {
            entries: vec![song.into(), entry(b, owner, turn).into()],
            command,
            keeps_wishes: a % 2 == 0,
            current: other.map(|id| (id, frames)),
        })),
        44 if a % 2 == 0 => Op::Dismiss,
        44 if a % 4 == 1 => Op::Rearranged,
        44 => Op::Expire(command),
        45..=47 => Op::Undo(Box::new(Undo {
            edit: command,
            is_whole: other.is_some(),
            command: frames,
            held: BTreeSet::from([id(a)]),
            owners: BTreeSet::from([owner]),
            in_library: a % 2 == 0,
        })),
        0..=9 => Op::Add(
            vec![song.into(), entry(b, owner, turn).into()],
            any_place(random, ids),
        ),
        10..=13 => Op::Update(song.into()),
        14 => Op::Remove(id(a)),
        15 => Op::Retire(id(a)),
        16 if a % 4 == 0 => Op::Clear {
            kept: other,
            command,
        },
        16 if a % 4 == 1 => Op::Evict(owner),
        16..=19 => Op::Move(id(a), other),
        20 => Op::Shuffle {
            seed: frames,
            by_user: other.is_some(),
        },
        21..=23 => Op::Repeat(pick(random, [Repeat::Off, Repeat::All, Repeat::One])),
        24 => Op::Pause(other.map(|_| Pause::User)),
        25..=27 => Op::Cue(id(a), frames),
        28..=33 => Op::Pass(id(a)),
        34..=35 => Op::Lose(
            id(a),
            pick(random, [None, Some(Loss::Joints), Some(Loss::From(frames))]),
        ),
        36..=38 => Op::Owner(
            owner,
            pick(
                random,
                [Presence::Adding, Presence::Present, Presence::Gone],
            ),
        ),
        _ => Op::Receipt(
            pick(
                random,
                [
                    RequestId::Command(frames),
                    RequestId::Proposal(owner, frames),
                ],
            ),
            Ok(()),
        ),
    }
}

/// Compares what the indexes say with a search through all entries.
fn check_indexes(queue: &Queue) {
    let all = || queue.entries().chain(queue.fallback_entries());
    assert_eq!(all().count(), queue.len());
    assert!(all().all(|entry| entry.is_valid() && queue.get(entry.id) == Some(entry)));
    assert!(
        queue
            .encoded()
            .eq(all().filter(|entry| entry.packets.is_some()))
    );
    let is_playable = |entry: &&SharedEntry| {
        queue.is_upcoming(entry.id)
            && !queue.has_had_last_lap(entry.id)
            && queue.unavailable(entry).is_none()
    };
    let mut expected: Vec<_> = queue.entries().filter(is_playable).collect();
    expected.sort_by_key(|entry| queue.rank(entry.id));
    // The next lap waits for a sender that is still adding.
    let (playable, expected) = (numbers(queue.playable()), numbers(expected.into_iter()));
    assert!(expected.starts_with(&playable), "{playable:?} {expected:?}");
    assert!(playable == expected || !queue.state().adding.is_empty());
    assert!(
        queue.count_unavailable().total()
            <= all()
                .filter(|entry| queue.unavailable(entry).is_some())
                .count()
    );
    assert!(!queue.is_exhausted() || playable.is_empty());
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn the_order_is_that_of_a_plain_list(seed: u64) {
        let mut random = Random::new(seed);
        let mut model = Model::default();
        let mut queue = Queue::default();
        for _ in 0..300 {
            let [a, b] = [(); 2].map(|()| random.within(0..=model.added.into()) as u32);
            let op = match random.within(0..=9) {
                0..=2 => {
                    let place = any_place(&mut random, model.added);
                    model.add(pick(&mut random, [1, 1, 3]), place)
                }
                3..=5 => model.move_before(a, pick(&mut random, [None, Some(b), Some(b)])),
                6..=7 => model.remove(a),
                _ => model.pass(),
            };
            queue.run(op.clone());
            prop_assert_eq!(queue.order(), &model.order[..], "{:?}", op);
            prop_assert_eq!(numbers(queue.playable()), &model.order[model.played..], "{:?}", op);
        }
    }

    #[test]
    #[ignore = "slow"]
    fn a_replica_stays_equal_through_any_operations(seed: u64) {
        let mut random = Random::new(seed);
        let mut queue = Queue::of(Turn::Once, pick(&mut random, [0, 5, 150]));
        let ids = pick(&mut random, [8, 40, 160]);
        let mut replica = Queue::restore(queue.snapshot());
        for _ in 0..20 {
            for _ in 0..10 {
                queue.run(any_op(&mut random, ids));
                check_indexes(&queue);
            }
            for logged in queue.ops_since(replica.stamp()).unwrap() {
                let (author, op) = cbor::decode(&cbor::encode(logged, Vec::new())).unwrap();
                replica.apply(author, op);
            }
            prop_assert_eq!(replica.snapshot(), queue.snapshot());
            // A restored queue has other sort keys, and must behave in the same way.
            replica = Queue::restore(queue.snapshot());
            prop_assert_eq!(replica.snapshot(), queue.snapshot());
            prop_assert_eq!(replica.order(), queue.order());
            prop_assert!(replica.playable().eq(queue.playable()));
        }
    }
}

#[test]
fn thousands_of_entries_fit_in_one_place() {
    let places: [fn(u32) -> Place; 5] = [
        |_| Place::Next,
        |_| Place::Before(id(1)),
        |_| Place::After(id(1)),
        |last| Place::After(id(last)),
        |last| Place::Before(id(last)),
    ];
    for place in places {
        let mut model = Model::default();
        let mut queue = Queue::default();
        queue.run(model.add(3, Place::End));
        queue.run(model.add(1, Place::After(id(1))));
        for last in 3..3_000 {
            queue.run(model.add(1, place(last)));
        }
        assert_eq!(queue.order(), model.order);
        check_indexes(&queue);
    }
}
