//! Tests that commands take effect, whichever node dies meanwhile.

use std::collections::BTreeSet;

use lanradio_core::station::queue::RequestId;
use lanradio_wire::TrackId;
use lanradio_wire::command::{Change, Outcome, Refusal, Repeat};
use lanradio_wire::room::Volume;

use crate::directed::runs;
use crate::scale::{seeds, size};
use crate::simulator::faults::Fault;
pub(crate) use crate::simulator::host::name;
use crate::simulator::host::{Heard, Sound};
use crate::simulator::world::{Feed, World};

const SECOND: u64 = 1_000_000;

impl World {
    /// Gives a command at `host`, and returns the command's number.
    pub(crate) fn command(&mut self, host: usize, change: Change) -> u64 {
        let number = self.random.bits();
        let now = self.hosts[host].clock.local(self.now_us);
        self.say(&format!("{host} is asked for {}", words(change)));
        let engine = &mut self.hosts[host].engine;
        engine.handle_command(number, change, now);
        self.commands += 1;
        self.wake_if_awake(host);
        number
    }

    /// Gives a command at `host`, and runs until its outcome is known.
    pub(crate) fn ask(&mut self, host: usize, change: Change) -> Outcome {
        let number = self.command(host, change);
        let until = self.now_us + 6 * SECOND;
        while self.now_us < until {
            if let Some(outcome) = self.outcomes.get(&number) {
                return *outcome;
            }
            self.run_for(10_000);
        }
        panic!("no answer: {}", self.told());
    }

    /// The songs in the leader's queue, each as its number in the feed.
    fn order(&self) -> Vec<u8> {
        let leader = self.leaders()[0];
        let queue = self.hosts[leader].engine.node().plan().queue();
        queue.entries().map(|entry| entry.id.0[15]).collect()
    }

    pub(crate) fn track(&self, song: u8) -> TrackId {
        let leader = self.leaders()[0];
        let mut entries = self.hosts[leader].engine.node().plan().queue().entries();
        let entry = entries.find(|entry| entry.id.0[15] == song);
        entry.expect("it is listed").id.into()
    }
}

/// Describes a change without its random ids.
fn words(change: Change) -> String {
    let text = format!("{change:?}");
    let end = text.find("TrackId").unwrap_or(text.len());
    text[..end].to_owned()
}

/// The frames that a host has played, excluding concealed ones.
pub(crate) fn sounds(world: &World, host: usize) -> Vec<Sound> {
    let heard = world.hosts[host].heard.iter();
    let played = heard.filter_map(|heard| match heard {
        Heard::Played(_, sound) => Some(*sound),
        _ => None,
    });
    played.collect()
}

pub(crate) fn station(tracks: &[u64], seed: u64) -> World {
    let mut world = World::new(seed);
    world.add_sender(&Feed::of(tracks));
    for _ in 0..3 {
        world.add_listener(true);
    }
    world.add_listener(false);
    world.run_for(4 * SECOND);
    world
}

pub(crate) fn is_sound(world: &mut World) {
    for number in 0..world.hosts.len() {
        world.concealed(number);
    }
    assert!(
        world.violations.is_empty(),
        "{:?}\n{}",
        world.violations,
        world.told()
    );
}

#[test]
fn every_edit_in_a_long_row_is_answered_within_15_ms_once_an_heir_holds_it() {
    for asker in [0, 4] {
        let mut world = station(&[500; 8], asker as u64);
        world.slowest_fetch_us = 1_000;
        let rejected = |world: &World| {
            let hosts = world.hosts.iter();
            Vec::from_iter(hosts.map(|host| host.engine.node().rejected().clone()))
        };
        let rejected_before = rejected(&world);
        let songs = [5, 6, 7].map(|song| world.track(song));
        for song in songs.into_iter().cycle().take(300) {
            let asked_us = world.now_us;
            let number = world.command(asker, Change::Move { song, before: None });
            while !world.outcomes.contains_key(&number) {
                world.run_for(500);
            }
            let waited_us = world.now_us - asked_us;
            assert!(waited_us <= 15_000, "{waited_us} us\n{}", world.told());
            let holds = |heir: usize| {
                let queue = world.hosts[heir].engine.node().plan().queue();
                queue.receipt(RequestId::Command(number)).is_some()
            };
            assert!((1..4).any(holds));
        }
        assert_eq!(rejected(&world), rejected_before);
        is_sound(&mut world);
    }
}

#[test]
fn next_takes_effect_soon_from_any_host() {
    for host in 0..5 {
        let mut world = station(&[3_000, 3_000, 3_000], host as u64);
        let next = name(world.track(1));
        let heard_at = world.now_us + 620_000;
        assert_eq!(world.ask(host, Change::Next(None)), Ok(()));
        world.run_until(heard_at);
        for listener in 1..5 {
            let last = sounds(&world, listener).last().copied();
            assert_eq!(
                last.map(|(track, _)| track),
                Some(next),
                "{host} {listener}"
            );
        }
        is_sound(&mut world);
    }
}

#[test]
#[ignore = "slow"]
fn volume_of_a_room_reaches_the_leader_despite_loss() {
    for seed in seeds(4, 20) {
        let mut world = station(&[3_000], seed);
        world.network.loss_permille = 300;
        let volume = |percent, is_muted| Volume { percent, is_muted };
        let node = world.hosts[3].engine.node().config().node;
        for volume in [volume(80, false), volume(20, true), volume(20, false)] {
            world.hosts[3].engine.set_volume(volume);
            world.wake_if_awake(3);
            world.run_for(3 * SECOND);
        }
        world.run_for(12 * SECOND);
        let known = world.hosts[0].engine.node().roster().get(node);
        assert_eq!(known.unwrap().volume, Some(volume(20, false)), "{seed}");
    }
}

#[test]
fn two_skips_of_the_same_song_skip_only_that_song() {
    let mut world = station(&[3_000; 4], 1);
    let song = world.track(0);
    world.command(1, Change::Next(Some(song)));
    world.command(4, Change::Next(Some(song)));
    world.run_for(3 * SECOND);
    let last = sounds(&world, 2).last().copied();
    assert_eq!(last.map(|(track, _)| track), Some(name(world.track(1))));
    assert_eq!(world.outcomes.len(), 2);
}

#[test]
fn a_pause_outlasts_its_leader_and_nothing_is_missing_after_it() {
    for seed in seeds(1, 3) {
        let mut world = station(&[3_000, 3_000], seed);
        assert_eq!(world.ask(4, Change::Pause), Ok(()));
        world.run_for(SECOND);
        let before = sounds(&world, 2);
        world.strike(&Fault::Crash(0));
        world.run_for(size(300, 3_600) * SECOND);
        assert_eq!(sounds(&world, 2), before, "the pause is silent");
        let [leader] = world.leaders()[..] else {
            panic!("{}", world.told());
        };
        assert_eq!(world.ask(3, Change::Resume), Ok(()), "{leader}");
        world.run_for(3 * SECOND);
        let after = sounds(&world, 2);
        let (track, k) = *before.last().expect("it has played");
        assert_eq!(after[before.len()], (track, k + 1));
        is_sound(&mut world);
    }
}

#[test]
fn seek_play_and_previous_start_at_the_requested_position() {
    let mut world = station(&[3_000, 1_000, 3_000], 3);
    let heard = |world: &mut World, change| {
        assert_eq!(world.ask(4, change), Ok(()));
        world.run_for(1_500_000);
        let (track, k) = *sounds(world, 1).last().expect("it plays");
        let songs = (0..3).find(|song| name(world.track(*song)) == track);
        (songs.expect("a song"), k)
    };
    let near = |(song, k): (u8, u64), expected: (u8, u64)| {
        assert!(
            song == expected.0 && k.abs_diff(expected.1) < 20,
            "{song} {k} {expected:?}"
        );
    };
    near(heard(&mut world, Change::Seek(2_000)), (0, 2_070));
    near(heard(&mut world, Change::SeekBy(-1_500)), (0, 640));
    near(heard(&mut world, Change::SeekBy(-10_000)), (0, 70));
    near(heard(&mut world, Change::SeekBy(10_000)), (1, 70));
    let last = world.track(2);
    near(heard(&mut world, Change::Play(last)), (2, 70));
    near(heard(&mut world, Change::Previous), (1, 70));
    near(heard(&mut world, Change::Previous), (0, 70));
    near(heard(&mut world, Change::Previous), (0, 70));
    is_sound(&mut world);
}

#[test]
fn command_builds_on_the_result_of_the_previous_one() {
    let mut world = station(&[3_000; 3], 5);
    let (_, before) = *sounds(&world, 1).last().expect("it plays");
    assert_eq!(world.ask(4, Change::SeekBy(500)), Ok(()));
    assert_eq!(world.ask(3, Change::SeekBy(500)), Ok(()));
    world.run_for(SECOND);
    let (_, after) = *sounds(&world, 1).last().expect("it plays");
    assert!((950..1_150).contains(&(after - before)), "{before} {after}");
    let next = name(world.track(1));
    // Pause and resume must keep the new song, however far the skip has progressed.
    for wait in (0..1_500_000).step_by(size(120_000, 40_000)) {
        let mut world = station(&[3_000; 3], 5);
        assert_eq!(world.ask(4, Change::Next(None)), Ok(()));
        world.run_for(wait);
        for change in [Change::Pause, Change::Resume] {
            assert_eq!(world.ask(4, change), Ok(()));
        }
        world.run_for(2 * SECOND);
        let (track, _) = *sounds(&world, 1).last().expect("it plays");
        assert_eq!(track, next, "after {wait} us");
        is_sound(&mut world);
    }
}

#[test]
fn song_plays_only_once_if_repeat_is_turned_off_again() {
    let mut world = station(&[1_000, 1_000], 6);
    for repeat in [Repeat::One, Repeat::Off] {
        assert_eq!(world.ask(1, Change::Repeat(repeat)), Ok(()));
        world.run_for(SECOND);
    }
    world.run_for(60 * SECOND);
    assert_eq!(world.hosts[1].off_air.as_deref(), Some("ended"));
    assert_eq!(sounds(&world, 1).len(), 2_000);
    is_sound(&mut world);
}

#[test]
fn queue_can_be_edited_from_every_host() {
    let mut world = station(&[2_000; 6], 4);
    let [one, two, four, five] = [1, 2, 4, 5].map(|song| world.track(song));
    assert_eq!(world.ask(1, Change::Remove(two)), Ok(()));
    assert_eq!(world.ask(2, Change::Remove(two)), Err(Refusal::NoSuchSong));
    let before = Some(one);
    assert_eq!(world.ask(4, Change::Move { song: five, before }), Ok(()));
    assert_eq!(world.order(), [0, 5, 1, 3, 4]);
    // The current song is removed, and its sender does not add it again.
    let playing = world.track(0);
    assert_eq!(world.ask(3, Change::Remove(playing)), Ok(()));
    world.run_for(2 * SECOND);
    let last = sounds(&world, 1).last().copied();
    assert_eq!(last.map(|(track, _)| track), Some(name(five)));
    assert_eq!(world.ask(3, Change::Repeat(Repeat::One)), Ok(()));
    world.run_for(90 * SECOND);
    let heard: BTreeSet<u32> = sounds(&world, 1).iter().map(|(track, _)| *track).collect();
    assert_eq!(heard, BTreeSet::from([name(playing), name(five)]));
    assert_eq!(world.ask(1, Change::Next(None)), Ok(()));
    assert_eq!(world.ask(1, Change::Repeat(Repeat::Off)), Ok(()));
    assert_eq!(world.ask(1, Change::Clear), Ok(()));
    world.run_for(60 * SECOND);
    assert_eq!(world.hosts[1].off_air.as_deref(), Some("ended"));
    assert!(
        sounds(&world, 1)
            .iter()
            .all(|(track, _)| *track != name(four))
    );
    is_sound(&mut world);
}

#[test]
fn cleared_song_repeats_if_the_loop_is_asked_for_again() {
    let mut world = World::new(1);
    world.add_sender(&Feed {
        looped: true,
        ..Feed::of(&[500; 3])
    });
    let room = world.add_listener(true);
    world.run_for(4 * SECOND);
    for change in [Change::Clear, Change::Repeat(Repeat::All)] {
        assert_eq!(world.ask(room, change), Ok(()));
        world.run_for(SECOND);
    }
    world.run_for(10 * SECOND);
    assert_eq!(world.hosts[room].off_air, None);
    assert!(!sounds(&world, room).is_sorted(), "it has played only once");
}

#[test]
fn cleared_loop_ends_with_its_song_even_if_the_leader_dies() {
    for leader_dies in [false, true] {
        let mut world = World::new(1);
        world.add_sender(&Feed {
            looped: true,
            ..Feed::of(&[750; 3])
        });
        let room = world.add_listener(true);
        world.run_for(6 * SECOND);
        let first = name(world.track(0));
        assert_eq!(world.ask(room, Change::Clear), Ok(()));
        world.run_for(2 * SECOND);
        if leader_dies {
            world.strike(&Fault::Crash(0));
        }
        world.run_for(20 * SECOND);
        assert_eq!(world.hosts[room].off_air.as_deref(), Some("ended"));
        assert!(world.leaders().is_empty());
        let heard = sounds(&world, room);
        assert!(heard.iter().all(|(track, _)| *track == first));
        assert!(heard.is_sorted(), "the song has begun again");
        assert!(heard.last().is_some_and(|(_, frame)| *frame >= 749));
    }
}

/// Toggles the pause at random hosts while leaders crash. The state is right only if each toggle is applied exactly once.
fn toggles(world: &mut World) {
    world.network.loss_permille = world.pick(&[0, 50, 200]);
    world.add_sender(&Feed::of(&[9_000]));
    for _ in 0..5 {
        world.add_listener(true);
    }
    world.run_for(4 * SECOND);
    let mut paused = false;
    for round in 0..12 {
        let up: Vec<usize> = (0..6).filter(|host| world.hosts[*host].up).collect();
        let host = world.pick(&up);
        let number = world.command(host, Change::Toggle);
        if round % 4 == 1 {
            let after = world.random(400_000);
            world.run_for(after);
            // Spare the host that got the command, because it must report the outcome.
            let leader = world
                .leaders()
                .first()
                .copied()
                .filter(|leader| *leader != host);
            if let Some(leader) = leader {
                world.strike(&Fault::Crash(leader));
            }
        }
        let pause = 2 * SECOND + world.random(2 * SECOND);
        world.run_for(pause);
        if world.outcomes.get(&number) != Some(&Ok(())) {
            return world.violate("commands", format!("{number:x} was not done"));
        }
        paused = !paused;
        for host in world.leaders() {
            if world.hosts[host].engine.node().plan().queue().is_paused() != paused {
                return world.violate(
                    "commands",
                    format!("round {round}: {host} is paused: {}", !paused),
                );
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn no_command_is_lost_or_done_twice() {
    runs(toggles, seeds(6, 30));
}

/// The digests of the plans that the leader and its standbys hold.
fn plans(world: &World) -> BTreeSet<u32> {
    let hosts = world.hosts.iter().take(4).filter(|host| host.up);
    let nodes = hosts.map(|host| host.engine.node());
    let nodes = nodes.filter(|node| node.followed_term().is_some());
    nodes.map(|node| node.plan().digest().0).collect()
}

/// Gives random commands while nodes come and go. The invariants must hold, and all nodes must end with the same queue.
fn edits(world: &mut World) {
    let tracks = [400, 900, 150, 1_200, 60, 700, 2_000, 300];
    let mut feed = Feed::of(&tracks);
    feed.second_us = world.pick(&[10_000, 200_000, 700_000]);
    feed.looped = world.random(3) == 0;
    feed.ready = world.pick(&[None, Some(800)]);
    world.network.loss_permille = world.pick(&[0, 0, 50]);
    world.add_sender(&feed);
    for number in 0..4 {
        world.add_listener(number < 3);
    }
    world.run_for(2 * SECOND);
    for _ in 0..25 {
        let listed: Vec<TrackId> = match world.leaders().first() {
            Some(leader) => {
                let queue = world.hosts[*leader].engine.node().plan().queue();
                queue.entries().map(|entry| entry.id.into()).collect()
            }
            None => Vec::new(),
        };
        let is_here = |host: &usize| world.hosts[*host].up && !world.hosts[*host].watch.is_done;
        let up: Vec<usize> = (0..5).filter(is_here).collect();
        if listed.is_empty() || up.is_empty() {
            break;
        }
        let (host, song, other) = (world.pick(&up), world.pick(&listed), world.pick(&listed));
        let change = match world.random(17) {
            0..=2 => Change::Next(None),
            3 => Change::Previous,
            4 => Change::Play(song),
            5 => Change::Seek(world.random(2_000)),
            6 => Change::SeekBy(world.random(1_000) as i64 - 500),
            7 => Change::Pause,
            8 | 9 => Change::Resume,
            10 => Change::Remove(song),
            11 | 12 => Change::Move {
                song,
                before: Some(other),
            },
            13 => Change::Shuffle,
            15 if world.random(4) == 0 => Change::Clear,
            15 => {
                world.strike(&Fault::Join(Feed::of(&[150, 100])));
                continue;
            }
            14 => Change::Repeat(world.pick(&[Repeat::Off, Repeat::All, Repeat::One])),
            _ => Change::Next(Some(song)),
        };
        world.command(host, change);
        if world.random(8) == 0 {
            let fault = match world.random(4) {
                0 => Fault::Crash(world.leaders().first().copied().unwrap_or(host)),
                1 => Fault::Pause(host, 50_000 + world.random(SECOND)),
                2 => Fault::Leave(host),
                _ => Fault::Partition((0..5).map(|_| world.random(2) as u8).collect()),
            };
            let after = world.random(300_000);
            world.fault_in(after, fault);
            world.fault_in(after + 2 * SECOND, Fault::Heal);
        }
        let pause = world.pick(&[0, 30_000, 300_000, 2 * SECOND]);
        world.run_for(pause);
    }
    let last = world.pick(&[1, 2, 3]);
    if world.hosts[last].up {
        world.command(last, Change::Resume);
    }
    world.run_for(8 * SECOND);
    // A plan that has just changed takes a moment to be copied.
    let differ = |world: &mut World| {
        world.run_for(13_000);
        plans(world).len() > 1
    };
    if (0..40).all(|_| differ(world)) {
        let plans = plans(world);
        world.violate("commands", format!("queues differ: {plans:06x?}"));
    }
}

#[test]
#[ignore = "slow"]
fn invariants_hold_under_random_commands() {
    runs(edits, seeds(30, 60));
}

#[test]
fn choosing_a_song_that_dies_with_its_sender_does_not_end_the_music() {
    for (after_us, outcome) in [(0, Ok(())), (SECOND, Err(Refusal::NotHeld))] {
        let mut world = World::new(5);
        for _ in 0..2 {
            world.add_listener(true);
        }
        // In the first case another sender leads, and it notices the crash only when hellos stop arriving.
        let first = (after_us == 0).then(|| world.add_sender(&Feed::of(&[3_000])));
        world.run_for(SECOND);
        let ready = Some(800);
        let sender = world.add_sender(&Feed {
            ready,
            ..Feed::of(&[3_000; 5])
        });
        world.run_for(5 * SECOND);
        let (playing, last) = (name(world.track(0)), world.track(4));
        world.strike(&Fault::Crash(sender));
        world.run_for(after_us);
        assert_eq!(world.ask(first.unwrap_or(0), Change::Play(last)), outcome);
        world.run_for(8 * SECOND);
        assert_eq!(world.leaders().len(), 1, "{}", world.told());
        let leader = world.hosts[world.leaders()[0]].engine.node();
        assert_eq!(
            leader.current_song().map(|(song, _)| name(song.id())),
            Some(playing)
        );
        let heard = sounds(&world, 1).len();
        world.run_for(SECOND);
        assert!(sounds(&world, 1).len() > heard + 40, "{}", world.told());
    }
}
