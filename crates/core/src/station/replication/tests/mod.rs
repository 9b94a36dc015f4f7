//! Tests of replicating the plan: operations, snapshots in pages, and what an edit costs.

mod pair;

use std::net::SocketAddr;
use std::time::Duration;

use super::*;
use crate::station;
use crate::station::plan::{Origin, Plan};
use crate::station::plan_error::{MAX_PLAN_BYTES, PlanError};
use crate::station::queue::{Entry, EntryId, Label, Op, Place, Stamp, Turn};
use lanradio_wire::command::Repeat;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, PlanDigest, Term};
use pair::{Edit, Pair, ROUND};

const NOW: Instant = Instant::from_micros(1_000_000);

fn id(n: u32) -> EntryId {
    EntryId(u128::from(n).to_le_bytes())
}

fn add(numbers: std::ops::Range<u32>) -> Op {
    let entry = |n| Entry::new(id(n), NodeId(1), Turn::Once, &Label::new("title", "")).into();
    Op::Add(numbers.map(entry).collect(), Place::End)
}

/// One node's plan, with both sides of replication.
#[derive(Default)]
struct Replica {
    plan: Plan,
    sync: PlanSync,
    server: PlanServer,
    /// The term in which it leads, which is also the author of its operations.
    counter: u32,
}

impl Replica {
    /// The leader of term 1, with `count` songs.
    fn leader(count: u32) -> Replica {
        let mut leader = Replica::default();
        leader.take_over(1);
        leader.edit(add(0..count));
        leader
    }

    fn term(&self) -> Term {
        Term {
            counter: self.counter,
            leader: NodeId(self.counter.into()),
        }
    }

    fn take_over(&mut self, counter: u32) {
        self.counter = counter;
        self.sync
            .take_over(&mut self.plan, counter.into(), FrameIndex(0));
        self.plan.publish();
    }

    fn edit(&mut self, op: Op) {
        self.plan.apply(self.counter.into(), op);
        self.plan.publish();
    }

    fn request(&mut self, leader: &Replica, now: Instant) -> Option<PlanRequest> {
        let leader = Leader {
            term: leader.term(),
            api: SocketAddr::from(([192, 0, 2, leader.counter as u8], 8_080)),
            digest: leader.plan.digest(),
            edition: leader.plan.edition(),
        };
        self.sync.poll_request(&self.plan, leader, true, now)
    }

    fn respond(&mut self, request: PlanRequest) -> Vec<u8> {
        self.server.respond(&self.plan, request, NOW).unwrap()
    }

    fn receive(&mut self, leader: &Replica, bytes: &[u8]) {
        let response = Response::from_bytes(bytes, leader.plan.digest()).unwrap();
        self.sync
            .handle_response(&mut self.plan, response, leader.term(), FrameIndex(0));
    }

    /// Makes one request, if it needs any, and returns the response.
    fn fetch(&mut self, leader: &mut Replica) -> Option<Vec<u8>> {
        let request = self.request(leader, NOW)?;
        let bytes = leader.respond(request);
        self.receive(leader, &bytes);
        Some(bytes)
    }

    /// Fetches until it has the leader's plan, and returns the number of requests.
    fn catch_up(&mut self, leader: &mut Replica) -> usize {
        let count = (0..20).map_while(|_| self.fetch(leader)).count();
        assert!(
            self.plan.queue().snapshot() == leader.plan.queue().snapshot(),
            "after {count} requests"
        );
        assert_eq!(self.plan.name(), leader.plan.name());
        assert!(self.sync.is_in_step(&self.plan, leader.term()) && !self.sync.is_loading());
        count
    }

    fn following(leader: &mut Replica) -> Replica {
        let mut follower = Replica::default();
        follower.catch_up(leader);
        follower
    }
}

#[test]
fn a_follower_gets_only_the_operations_that_it_lacks() {
    let mut leader = Replica::leader(2_500);
    let mut follower = Replica::default();
    assert_eq!(follower.catch_up(&mut leader), 3);
    // The first song is covered by the digest, and the second is not.
    for n in [0, 2_000] {
        leader.edit(Op::Remove(id(n)));
        let bytes = follower.fetch(&mut leader).unwrap();
        assert!(bytes.len() < 100, "{} bytes", bytes.len());
        follower.receive(&leader, &bytes);
        assert_eq!(
            follower.catch_up(&mut leader),
            0,
            "a duplicate changes nothing"
        );
    }
    assert!(follower.sync.poll_displaced(&follower.plan).is_none());
}

#[test]
fn many_operations_come_in_pages_and_too_many_as_a_snapshot() {
    let mut leader = Replica::leader(10);
    let mut follower = Replica::following(&mut leader);
    for n in 1..=5 {
        leader.edit(add(n * 500..(n + 1) * 500));
    }
    assert_eq!(follower.catch_up(&mut leader), 3);
    assert!(follower.sync.poll_displaced(&follower.plan).is_none());
    for _ in 0..3_000 {
        leader.plan.apply(1, Op::Pause(None));
    }
    assert_eq!(follower.catch_up(&mut leader), 3);
    assert!(follower.sync.poll_displaced(&follower.plan).is_some());
}

#[test]
fn the_first_page_has_the_entries_around_the_cursor() {
    let mut leader = Replica::leader(3_500);
    leader.edit(Op::Cue(id(2_000), 70));
    let mut follower = Replica::default();
    follower.fetch(&mut leader);
    let plan = &follower.plan;
    assert_eq!(
        (plan.origin(), plan.queue().len()),
        (&Origin::Partial, 1_000)
    );
    assert_eq!(plan.queue().next(), leader.plan.queue().next());
    assert!(plan.matches_name());
    assert!(!follower.sync.is_in_step(plan, leader.term()));
    assert_eq!(follower.catch_up(&mut leader), 3);
    assert!(
        follower
            .plan
            .queue()
            .entries()
            .eq(leader.plan.queue().entries())
    );
}

#[test]
fn edits_and_duplicates_do_not_restart_a_snapshot() {
    let mut leader = Replica::leader(3_500);
    let mut follower = Replica::default();
    let mut pages = Vec::new();
    for n in 0..3 {
        pages.extend(follower.fetch(&mut leader));
        for page in &pages {
            follower.receive(&leader, page);
        }
        leader.edit(Op::Remove(id(1_000 * n + 500)));
    }
    assert_eq!(
        follower.catch_up(&mut leader),
        2,
        "the last page, and the edits"
    );
}

#[test]
fn a_snapshot_starts_again_when_the_leader_has_dropped_it() {
    let mut leader = Replica::leader(2_500);
    let mut follower = Replica::default();
    follower.fetch(&mut leader);
    leader.server.handle_timeout(NOW + Duration::from_secs(4));
    leader.edit(Op::Remove(id(0)));
    assert_eq!(follower.catch_up(&mut leader), 3);
}

#[test]
fn a_snapshot_is_completed_from_the_next_leader() {
    for (is_edited, requests) in [(false, 2), (true, 4)] {
        let mut old = Replica::leader(3_500);
        let mut new = Replica::following(&mut old);
        let mut follower = Replica::default();
        for _ in 0..2 {
            follower.fetch(&mut old);
        }
        let request = follower.request(&old, NOW).unwrap();
        let late = old.respond(request);
        new.take_over(2);
        if is_edited {
            new.edit(Op::Move(id(3_000), Some(id(500))));
            follower.fetch(&mut new);
            follower.receive(&old, &late);
        }
        assert_eq!(
            usize::from(is_edited) + follower.catch_up(&mut new),
            requests
        );
    }
}

#[test]
fn a_node_that_takes_over_with_one_page_has_a_history_of_its_own() {
    let mut old = Replica::leader(3_500);
    let mut whole = Replica::following(&mut old);
    let mut new = Replica::default();
    new.fetch(&mut old);
    new.take_over(2);
    assert_eq!(new.plan.digest(), old.plan.digest());
    whole.catch_up(&mut new);
    let displaced = whole.sync.poll_displaced(&whole.plan).unwrap();
    let missing = displaced
        .queue
        .additions_missing_from(whole.plan.queue(), |_| false);
    assert!(
        missing
            .iter()
            .map(|(entry, _)| entry.id)
            .eq((1_000..3_500).map(id))
    );
}

#[test]
fn clear_by_a_leader_with_one_page_covers_the_songs_that_it_had_not_loaded() {
    for (repeat, parts_before_clear) in [Repeat::Off, Repeat::All]
        .into_iter()
        .flat_map(|repeat| [(repeat, 0), (repeat, 1)])
    {
        let mut old = Replica::leader(3_500);
        old.edit(Op::Repeat(repeat));
        old.edit(Op::Cue(id(700), 0));
        let mut whole = Replica::following(&mut old);
        let mut new = Replica::default();
        new.fetch(&mut old);
        // This song was added on the other side of a partition, which no `clear` here is meant for.
        old.edit(add(9_000..9_001));
        whole.catch_up(&mut old);
        new.take_over(2);
        whole.catch_up(&mut new);
        let displaced = whole.sync.poll_displaced(&whole.plan).unwrap().queue;
        let missing = displaced.additions_missing_from(whole.plan.queue(), |_| false);
        let (other, unloaded): (Vec<_>, Vec<_>) = missing
            .into_iter()
            .filter(|(_, place)| *place != Place::Played)
            .partition(|(entry, _)| entry.id == id(9_000));
        for (number, part) in unloaded.chunks(500).chain([&other[..]]).enumerate() {
            if number == parts_before_clear {
                new.edit(Op::Clear {
                    kept: Some(id(700)),
                    command: 1,
                });
            }
            let entries = part.iter().map(|(entry, _)| entry.clone());
            new.edit(Op::Add(entries.collect(), part[0].1));
        }
        let upcoming = new.plan.queue().upcoming().map(|entry| entry.id);
        assert_eq!(Vec::from_iter(upcoming), [id(700), id(9_000)], "{repeat:?}");
    }
}

#[test]
fn a_follower_that_is_ahead_of_its_new_leader_keeps_its_edits_for_a_merge() {
    let mut old = Replica::leader(2_500);
    let mut new = Replica::following(&mut old);
    old.edit(Op::Remove(id(2_000)));
    let mut follower = Replica::following(&mut old);
    new.take_over(2);
    new.edit(Op::Remove(id(2_001)));
    assert_eq!(follower.plan.edition(), new.plan.edition());
    follower.fetch(&mut new);
    assert!(
        follower.sync.poll_displaced(&follower.plan).is_none(),
        "not before the last page"
    );
    follower.catch_up(&mut new);
    let displaced = follower.sync.poll_displaced(&follower.plan).unwrap();
    assert_eq!(
        displaced
            .queue
            .dropped(crate::station::queue::Cause::Removed)
            .filter(|id| !follower.plan.queue().has_dropped(*id))
            .collect::<Vec<_>>(),
        [id(2_000)]
    );
}

#[test]
fn an_unanswered_request_is_repeated_ever_more_rarely() {
    let leader = Replica::leader(1);
    let mut follower = Replica::default();
    let sent = (0..6_000).filter(|ms| {
        follower
            .request(&leader, NOW + Duration::from_millis(*ms))
            .is_some()
    });
    assert_eq!(
        Vec::from_iter(sent),
        [0, 200, 400, 600, 1_000, 1_800, 3_400, 5_400]
    );
}

#[test]
fn a_request_is_read_back_from_its_target() {
    let digest = PlanDigest(0xabc);
    let stamp = Stamp {
        author: u64::MAX,
        number: 5,
    };
    for want in [Want::State, Want::Since(stamp), Want::Page(stamp, 1_000)] {
        let target = PlanRequest { digest, want }.target();
        let query = target.strip_prefix("/plan/000abc?queue=").unwrap();
        assert_eq!(
            PlanRequest::parse(digest, query),
            Some(PlanRequest { digest, want })
        );
    }
    for query in ["", "1", "1.", "1.x", "-1.2", "1.2.3.4"] {
        assert_eq!(PlanRequest::parse(digest, query), None, "{query}");
    }
}

#[test]
fn a_response_that_is_cut_off_too_long_or_about_another_plan_is_rejected() {
    let mut leader = Replica::leader(3);
    let bytes = Replica::default().fetch(&mut leader).unwrap();
    let digest = leader.plan.digest();
    let error = |bytes: &[u8], digest| Response::from_bytes(bytes, digest).unwrap_err();
    for length in 0..bytes.len() {
        assert_eq!(
            error(&bytes[..length], digest),
            PlanError::Malformed(length)
        );
    }
    let (asked, got) = (digest.0 ^ 1, digest.0);
    assert_eq!(
        error(&bytes, PlanDigest(asked)),
        PlanError::Digest { asked, got }
    );
    let long = [bytes, vec![0; MAX_PLAN_BYTES]].concat();
    assert_eq!(error(&long, digest), PlanError::TooLong(long.len()));
}

#[test]
fn the_bytes_of_an_edit_do_not_grow_with_the_queue() {
    let [short, long] = [1_000, 20_000].map(|count| {
        let mut pair = Pair::new(count);
        let edits = ROUND
            .into_iter()
            .chain([Edit::Shuffle, Edit::Clear, Edit::Undo]);
        Vec::from_iter(edits.map(|edit| {
            pair.settle();
            (edit, pair.edit(edit))
        }))
    });
    for ((edit, short), (_, long)) in short.into_iter().zip(long) {
        // Larger operation numbers take more bytes, so a longer queue may cost a few more.
        assert!(
            long <= short + 16 && long < 2_000,
            "{edit:?}: {short} and {long} bytes"
        );
    }
}
