//! Tests of a plan's name, of joints, and of what users see of them.

use std::num::NonZeroU16;

use super::*;
use crate::station::queue::{Entry, Finished, Label, Packets, Place, RequestId, Turn};
use lanradio_wire::apart::{BEGINNING_FRAMES, LAP_FRAMES};
use lanradio_wire::asset::Joint;
use lanradio_wire::command::Repeat;
use lanradio_wire::frames::Frames;
use lanradio_wire::{Slot, TrackId};

const AUTHOR: u64 = 1;
/// The frames of each song.
const LENGTH: u64 = 300;

/// A store that holds every song. With `has_joints`, it also holds the joints that separate song 1 from 2 and lead from 3 into 1.
struct Held {
    has_joints: bool,
}

const ALL: Held = Held { has_joints: true };

impl Frames for Held {
    fn packet(&self, _: TrackId, _: u64) -> Option<&[u8]> {
        None
    }

    fn held_from(&self, _: TrackId, k: u64) -> u64 {
        LENGTH - k
    }

    fn joint_held_from(&self, track: TrackId, joint: Joint, _: u64) -> u64 {
        match (track.0[0], joint) {
            _ if !self.has_joints => 0,
            (1 | 3, Joint::Ending) => 2,
            (2, Joint::Beginning) => BEGINNING_FRAMES,
            (3, Joint::Lap) => LAP_FRAMES + 1,
            _ => 0,
        }
    }

    fn end(&self, _: TrackId) -> u64 {
        LENGTH
    }
}

fn id(n: u8) -> EntryId {
    EntryId([n; 16])
}

/// Adds song `n`. Song 2 was encoded as the continuation of song 1, and song 3 runs on into song 1.
fn add(plan: &mut Plan, n: u8, turn: Turn) {
    let packets = Packets {
        encoder: NodeId(1),
        finished: Some(Finished {
            frames: LENGTH,
            hash: [n; 32],
        }),
        follows: (n == 2).then_some(id(1).into()),
        has_ending: n == 1 || n == 3,
        is_radio: false,
        first: 0,
        gains: None,
        lap: NonZeroU16::new(LAP_FRAMES as u16 + 1)
            .filter(|_| n == 3)
            .map(|frames| (id(1).into(), frames)),
    };
    let entry = Entry {
        packets: Some(Box::new(packets)),
        ..Entry::new(id(n), NodeId(1), turn, &Label::new(&n.to_string(), ""))
    };
    plan.apply(AUTHOR, Op::Add(vec![entry.into()], Place::End));
}

fn schedule_next(plan: &mut Plan, held: &Held) {
    let Some(next) = plan.queue().next().map(|(entry, _)| entry.clone()) else {
        plan.edit_timeline(|timeline, queue| append_ending(timeline, queue, held));
        return;
    };
    plan.edit_timeline(|timeline, queue| append_song(timeline, queue, (&next, 0), held));
    plan.apply(AUTHOR, Op::Pass(next.id));
}

/// A plan of these songs, of which up to `count` are scheduled.
fn scheduled(songs: &[u8], turn: Turn, held: &Held, count: usize) -> Plan {
    let mut plan = Plan::new(FrameIndex(0));
    for n in songs {
        add(&mut plan, *n, turn);
    }
    for _ in 0..count {
        schedule_next(&mut plan, held);
    }
    plan
}

/// A span of the timeline: the song that its packets belong to, its first frame (`Ok`) or its joint (`Err`), and its length.
type Part = (u8, Result<u64, Joint>, u64);

fn parts(plan: &Plan) -> Vec<Part> {
    let part = |span: &Span| {
        let (asset, first) = span.packet_at(span.first).unwrap();
        (
            asset.id().0[0],
            span.joint().map_or(Ok(first), Err),
            span.frames.unwrap(),
        )
    };
    plan.timeline.spans().iter().map(part).collect()
}

fn whole(n: u8) -> Part {
    (n, Ok(0), LENGTH)
}

fn ending(n: u8) -> Part {
    (n, Err(Joint::Ending), 2)
}

#[test]
fn joints_go_between_songs_that_were_not_encoded_as_neighbours() {
    let parts = |songs: &[u8], held| parts(&scheduled(songs, Turn::Once, held, 9));
    let beginning = (2, Err(Joint::Beginning), 8);
    let rest = (2, Ok(8), LENGTH - 8);
    assert_eq!(parts(&[1, 2, 4], &ALL), [1, 2, 4].map(whole));
    assert_eq!(
        parts(&[1, 4, 2], &ALL),
        [whole(1), ending(1), whole(4), beginning, rest]
    );
    assert_eq!(parts(&[2, 1], &ALL), [beginning, rest, whole(1), ending(1)]);
    assert_eq!(
        parts(&[1, 4, 2], &Held { has_joints: false }),
        [1, 4, 2].map(whole)
    );
}

#[test]
fn users_see_songs_and_no_joints() {
    let plan = scheduled(&[1, 4, 2], Turn::Once, &ALL, 9);
    let songs = |from| {
        let songs = plan.songs_from(FrameIndex(from));
        Vec::from_iter(songs.map(|song| (song.title, song.first.0, song.frames)))
    };
    let song = |title, first| (title, first, Some(LENGTH));
    assert_eq!(songs(0), [song("1", 0), song("4", 302), song("2", 602)]);
    assert_eq!(songs(301), songs(0));
    assert_eq!(songs(602), [song("2", 602)]);
    assert_eq!(songs(650), songs(602));
    assert_eq!(songs(902), []);
}

#[test]
fn a_sound_ends_where_the_next_one_was_encoded_without_it() {
    let ends = |songs: &[u8], turn, count| {
        let plan = scheduled(songs, turn, &ALL, count);
        Vec::from_iter(
            (0..1_600).filter(|n| is_last_of_sound(&plan.timeline, plan.queue(), FrameIndex(*n))),
        )
    };
    assert_eq!(ends(&[1, 2, 4], Turn::Once, 9), [599, 899]);
    assert_eq!(ends(&[1, 4, 2], Turn::Once, 9), [301, 601, 901]);
    // Song 3 runs on into the next lap.
    assert_eq!(ends(&[1, 3], Turn::Looped, 4), [301, 904, 1_204]);
}

#[test]
fn a_song_that_was_cut_off_does_not_jump_to_its_ending() {
    let mut plan = scheduled(&[1, 4], Turn::Once, &ALL, 1);
    plan.timeline.cut(FrameIndex(100));
    schedule_next(&mut plan, &ALL);
    assert_eq!(parts(&plan), [(1, Ok(0), 100), whole(4)]);
}

#[test]
fn users_see_the_song_that_was_skipped_to_last() {
    // Song 2 is cut off either within its beginning joint or just after it.
    for cut in [110, 120] {
        let mut plan = scheduled(&[1, 4, 2, 5], Turn::Once, &ALL, 1);
        for (cut, next) in [(100, 4), (105, 2), (cut, 5)] {
            plan.timeline.cut(FrameIndex(cut));
            schedule_next(&mut plan, &ALL);
            assert_eq!(
                plan.current(FrameIndex(90), FrameIndex(115)),
                Some((OnAir::Song(id(next)), 0))
            );
        }
        assert_eq!(
            plan.on_air_at(FrameIndex(107)),
            Some((OnAir::Song(id(2)), 2))
        );
    }
}

#[test]
fn a_loop_leads_from_its_last_song_into_its_first() {
    let plan = scheduled(&[1, 3], Turn::Looped, &ALL, 5);
    let lap = (3, Err(Joint::Lap), LAP_FRAMES + 1);
    let rest = (1, Ok(LAP_FRAMES), LENGTH - LAP_FRAMES);
    assert_eq!(
        parts(&plan)[..5],
        [whole(1), ending(1), whole(3), lap, rest]
    );
    let titles = plan.songs_from(FrameIndex(0)).map(|song| song.title);
    assert_eq!(Vec::from_iter(titles), ["1", "3", "1", "3", "1"]);
    let once = scheduled(&[1, 3], Turn::Once, &ALL, 9);
    assert_eq!(parts(&once), [whole(1), ending(1), whole(3), ending(3)]);
}

#[test]
fn every_change_of_playback_gives_the_plan_a_new_name() {
    let mut plan = scheduled(&[4, 5], Turn::Once, &ALL, 1);
    let changes: [fn(&mut Plan); 7] = [
        |_| {},
        |plan| plan.timeline.start_run(FrameIndex(0), Slot(0)),
        |plan| plan.timeline.close(4),
        |plan| plan.timeline.set_run_end(Some(FrameIndex(4))),
        |plan| plan.apply(AUTHOR, Op::Repeat(Repeat::All)),
        |plan| plan.apply(AUTHOR, Op::Pause(Some(crate::station::queue::Pause::User))),
        |plan| plan.apply(AUTHOR, Op::Receipt(RequestId::Command(1), Ok(()))),
    ];
    let mut digests = BTreeSet::new();
    for (change, version) in changes.into_iter().zip(1..) {
        change(&mut plan);
        plan.publish();
        assert_eq!(plan.version(), version);
        assert!(digests.insert(plan.digest().0) && plan.digest().0 >> 24 == 0);
        assert!(plan.matches_name());
    }
    let name = plan.name();
    plan.timeline.set_run_end(Some(FrameIndex(4)));
    plan.timeline.prune(FrameIndex(4));
    plan.publish();
    assert_eq!(plan.name(), name, "nothing has changed");
}

#[test]
fn an_addition_far_ahead_raises_the_edition_and_keeps_the_name() {
    let mut plan = scheduled(&Vec::from_iter(4..40), Turn::Once, &ALL, 1);
    plan.publish();
    let (name, edition) = (plan.name(), plan.edition());
    add(&mut plan, 40, Turn::Once);
    plan.publish();
    assert_eq!((plan.name(), plan.edition()), (name, edition + 1));
}

#[test]
fn a_new_leader_keeps_the_name_only_if_its_queue_reproduces_it() {
    for is_behind in [false, true] {
        let mut old = scheduled(&[4, 5, 6], Turn::Once, &ALL, 1);
        let mut new = Plan::default();
        new.install_queue(old.queue().clone(), Origin::Complete);
        if is_behind {
            old.apply(AUTHOR, Op::Remove(id(5)));
        }
        old.publish();
        new.install_timeline(old.name(), old.timeline.clone());
        assert_eq!(!new.matches_name(), is_behind);
        new.take_over(AUTHOR + 1);
        new.publish();
        assert_eq!(new.name() != old.name(), is_behind);
        assert!(new.matches_name());
    }
}
