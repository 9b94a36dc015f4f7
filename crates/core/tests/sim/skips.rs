//! The quick cut: how soon a command is heard, in which rooms, and what a takeover right after it costs.

use std::time::Duration;

use lanradio_core::station::node::HORIZON_FRAMES;
use lanradio_core::station::timeline::SILENCE;
use lanradio_wire::command::Change;
use lanradio_wire::control::EndReason;

use crate::commands::{is_sound, name, sounds};
use crate::simulator::counters::Counter;
use crate::simulator::faults::Fault;
use crate::simulator::host::{Heard, Sound, sound};
use crate::simulator::links::{Direction, Link};
use crate::simulator::multicast::Multicast;
use crate::simulator::world::World;

const SECOND: u64 = 1_000_000;
const FRAME_US: u64 = 20_000;
/// The host that only listens.
const ROOM: usize = 4;
/// The latency of an ordinary sound device.
const DEVICE: Duration = Duration::from_millis(140);
/// The time within which rooms with such devices hear a command, including its way to the leader.
pub(crate) const QUICK_US: u64 = 202_000;
/// The time within which a command is heard if some room cannot follow a cut in the past.
const SLOW_US: u64 = 600_000;

/// A sender, three standbys and a room that only listens, all with sound devices.
fn station(tracks: &[u64], seed: u64) -> World {
    let mut world = crate::commands::station(tracks, seed);
    for host in &mut world.hosts[1..=ROOM] {
        host.connect_device(DEVICE);
    }
    world.run_for(3 * SECOND);
    world
}

/// Checks that every room has played a track from its first frame on, and has concealed nothing since `before`.
fn all_play_whole(world: &mut World, track: u32, before: &[usize]) {
    for room in 1..=ROOM {
        let played = frames_of(world, room, track);
        let breaks = Vec::from_iter(played.windows(2).filter(|two| two[1] != two[0] + 1));
        assert!(is_unbroken(&played), "{room}: {breaks:?}\n{}", world.told());
    }
    assert_eq!(concealed(world), before, "{}", world.told());
    is_sound(world);
}

fn concealed(world: &mut World) -> Vec<usize> {
    (1..=ROOM).map(|room| world.concealed(room)).collect()
}

/// Gives a command, and returns the microseconds until the room plays `sound`.
pub(crate) fn time_to_hear(world: &mut World, change: Change, sound: Sound) -> u64 {
    world.command(ROOM, change);
    time_until(world, sound)
}

/// The microseconds from now until the room plays `sound`.
fn time_until(world: &mut World, sound: Sound) -> u64 {
    let asked_us = world.now_us;
    world.run_for(3 * SECOND / 2);
    let host = &world.hosts[ROOM];
    let index = host.heard.iter().rev().find_map(|heard| match heard {
        Heard::Played(index, played) if *played == sound => Some(*index),
        _ => None,
    });
    let player = host.engine.selector().player().unwrap();
    host.clock
        .true_us(player.sounds_at(index.unwrap()).unwrap())
        - asked_us
}

/// The frames of a track that a host has played.
fn frames_of(world: &World, host: usize, track: u32) -> Vec<u64> {
    let played = sounds(world, host).into_iter();
    played
        .filter(|sound| sound.0 == track)
        .map(|sound| sound.1)
        .collect()
}

fn is_unbroken(frames: &[u64]) -> bool {
    frames.len() > 25 && frames.iter().copied().eq(0..frames.len() as u64)
}

#[test]
fn commands_are_heard_within_200_ms_and_count_as_no_loss() {
    let mut world = station(&[3_000; 3], 1);
    let [first, second, third] = [0, 1, 2].map(|song| world.track(song));
    for (change, sound) in [
        (Change::Next(None), (name(second), 0)),
        (Change::Previous, (name(first), 0)),
        (Change::Seek(2_000), (name(first), 2_000)),
        (Change::Remove(first), (name(second), 0)),
        (Change::Play(third), (name(third), 0)),
    ] {
        let us = time_to_hear(&mut world, change, sound);
        assert!(us < QUICK_US, "{change:?}: {us}");
    }
    for (room, host) in (1..).zip(&world.hosts[1..=ROOM]) {
        let counted = host.engine.statistics();
        let trouble = [
            counted.concealed,
            counted.repaired,
            counted.loss_bursts.frames(),
        ];
        assert_eq!(trouble, [0; 3], "{room}");
    }
    is_sound(&mut world);
}

#[test]
fn resume_is_as_quick_repeats_nothing_and_is_not_covered() {
    for (paused_ms, within_us) in [
        (200, QUICK_US),
        (600, SLOW_US),
        (900, QUICK_US),
        (3_000, QUICK_US),
        (12_000, QUICK_US),
    ] {
        let mut world = station(&[3_000], paused_ms);
        let song = name(world.track(0));
        world.command(ROOM, Change::Pause);
        world.run_for(paused_ms * 1_000);
        let last = *frames_of(&world, ROOM, song).last().unwrap();
        let us = time_to_hear(&mut world, Change::Resume, (song, last + 1));
        assert!(us < within_us, "after {paused_ms} ms: {us}");
        all_play_whole(&mut world, song, &[0; ROOM]);
        for trouble in [Counter::Covers, Counter::MulticastOutages] {
            assert!(world.counts.get(&trouble) <= Some(&0), "{}", world.told());
        }
    }
}

#[test]
fn announcement_is_heard_within_a_buffer_and_plain_rtp_players_get_all_of_it() {
    for (is_paused, within_us) in [(false, 550_000), (true, QUICK_US)] {
        let mut world = station(&[3_000], 1);
        if is_paused {
            world.ask(0, Change::Pause).unwrap();
            world.run_for(2 * SECOND);
        }
        let voice = world.speak(0, 50);
        world.tracks.extend([(voice, 50), (name(SILENCE), 0)]);
        let us = time_until(&mut world, (voice, 0));
        assert!(us < within_us, "paused: {is_paused}: {us}");
        all_play_whole(&mut world, voice, &[0; ROOM]);
        let multicast = world.checks.planned.values();
        let multicast = multicast.filter(|((.., payload), _)| sound(payload).0 == voice);
        assert_eq!(multicast.count(), 50);
    }
}

#[test]
fn stop_is_as_quick_as_a_pause() {
    let mut world = station(&[3_000], 1);
    let leader = &mut world.hosts[0];
    let heard = leader.engine.node().next().0 - 26;
    let now = leader.clock.local(world.now_us);
    assert!(leader.engine.handle_stop(EndReason::Stopped, now));
    world.wake(0);
    world.run_for(SECOND);
    for room in 1..=ROOM {
        assert_eq!(sounds(&world, room).last().unwrap().1, heard + 5);
    }
}

#[test]
#[ignore = "slow"]
fn slow_room_delays_the_cut_and_loses_no_note() {
    type Handicap = fn(&mut World);
    let bluetooth: Handicap = |world| world.hosts[ROOM].connect_device(Duration::from_millis(330));
    let dtim_1: Handicap = |world| _ = world.multicast.insert(ROOM, Multicast::Bursty(102_400));
    let dtim_3: Handicap = |world| _ = world.multicast.insert(ROOM, Multicast::Bursty(307_200));
    let jitter: Handicap = |world| world.network.delay_us = (1_000, 40_000);
    let no_multicast: Handicap = |world| _ = world.multicast.insert(ROOM, Multicast::Missing);
    let handicaps = [
        (bluetooth, 410_000),
        (dtim_1, 410_000),
        (dtim_3, SLOW_US),
        (jitter, 420_000),
        (no_multicast, QUICK_US),
    ];
    for (n, (handicap, within_us)) in handicaps.into_iter().enumerate() {
        let mut world = station(&[3_000; 21], n as u64);
        handicap(&mut world);
        world.run_for(10 * SECOND);
        let before = concealed(&mut world);
        for song in 1..=20 {
            let song = name(world.track(song));
            let us = time_to_hear(&mut world, Change::Next(None), (song, 0));
            assert!(us < within_us, "handicap {n}: {us}");
            world.command(ROOM, Change::Pause);
            world.run_for(1_013_000);
            world.command(ROOM, Change::Resume);
            world.run_for(SECOND);
            assert_eq!(
                frames_of(&world, ROOM, song)[..25],
                Vec::from_iter(0..25),
                "handicap {n}"
            );
            assert_eq!(concealed(&mut world), before, "handicap {n}");
        }
        is_sound(&mut world);
    }
}

#[test]
fn slow_browser_delays_the_cut_only_while_it_listens() {
    let mut world = station(&[3_000; 3], 1);
    for _ in 0..4 {
        let now = world.hosts[ROOM].clock.local(world.now_us);
        for notice_ms in [340, 100] {
            let engine = &mut world.hosts[ROOM].engine;
            engine.handle_browser_notice(Duration::from_millis(notice_ms), now);
        }
        world.run_for(SECOND);
    }
    let songs = [1, 2].map(|song| (name(world.track(song)), 0));
    let us = time_to_hear(&mut world, Change::Next(None), songs[0]);
    assert!((340_000..400_000).contains(&us), "{us}");
    world.run_for(8 * SECOND);
    assert!(time_to_hear(&mut world, Change::Next(None), songs[1]) < QUICK_US);
}

#[test]
fn room_that_has_just_joined_loses_no_note() {
    let mut world = station(&[3_000; 2], 1);
    let newcomer = world.add_listener(false);
    world.run_for(50_000);
    world.hosts[newcomer].connect_device(Duration::from_millis(330));
    let new = name(world.track(1));
    assert!(time_to_hear(&mut world, Change::Next(None), (new, 0)) < SLOW_US);
    assert!(is_unbroken(&frames_of(&world, newcomer, new)));
}

#[test]
#[ignore = "slow"]
fn skips_and_resumes_leave_no_gap_with_half_a_megabit_for_each_room() {
    for seed in 0..5 {
        let mut world = station(&[3_000; 9], seed);
        for room in 1..=ROOM {
            world
                .links
                .limit(room, Direction::Down, Link::new(500, 1_000));
        }
        world.run_for(10 * SECOND);
        for song in 1..=8 {
            let song = name(world.track(song));
            assert!(time_to_hear(&mut world, Change::Next(None), (song, 0)) < SLOW_US);
            world.command(ROOM, Change::Pause);
            world.run_for(1_013_000);
            world.command(ROOM, Change::Resume);
            world.run_for(SECOND);
            all_play_whole(&mut world, song, &[0; ROOM]);
        }
    }
}

#[test]
#[ignore = "slow"]
fn skip_at_the_end_of_a_song_is_as_quick_and_skips_nothing_else() {
    for length in 325..370 {
        let mut world = station(&[length, 500, 500], length);
        let second = name(world.track(1));
        let us = time_to_hear(&mut world, Change::Next(None), (second, 0));
        assert!(us < QUICK_US, "{us}");
        assert!(is_unbroken(&frames_of(&world, ROOM, second)));
        is_sound(&mut world);
    }
}

#[test]
#[ignore = "slow"]
fn two_skips_in_a_row_play_the_third_song_whole() {
    for frames in 1..40 {
        let mut world = station(&[700; 4], frames);
        let third = name(world.track(2));
        world.command(ROOM, Change::Next(None));
        world.run_for(frames * FRAME_US);
        let us = time_to_hear(&mut world, Change::Next(None), (third, 0));
        assert!(us < QUICK_US, "{us}");
        assert!(is_unbroken(&frames_of(&world, ROOM, third)));
        is_sound(&mut world);
    }
}

#[test]
#[ignore = "slow"]
fn crash_in_any_frame_after_a_skip_is_inaudible_once_the_heir_holds_the_plan() {
    for frames in 0..=HORIZON_FRAMES {
        for slowest_fetch_us in [4_000, 150_000] {
            let mut world = station(&[700; 3], frames);
            world.slowest_fetch_us = slowest_fetch_us;
            let [old, new] = [0, 1].map(|song| name(world.track(song)));
            let skipped_at = world.hosts[0].engine.node().next().0;
            world.command(1, Change::Next(None));
            world.run_for(1_000 + frames * FRAME_US);
            let node = |host: usize| world.hosts[host].engine.node();
            let heir = world.host_of(node(0).roster().heirs()[0]).unwrap();
            let has_plan = node(heir).plan().digest() == node(0).plan().digest();
            world.strike(&Fault::Crash(0));
            world.run_for(3 * SECOND);
            for room in 1..=ROOM {
                let played = frames_of(&world, room, new);
                let is_new =
                    |heard: &Heard| matches!(heard, Heard::Played(_, sound) if sound.0 == new);
                let began = world.hosts[room].heard.iter().position(is_new).unwrap() as u64;
                let late = began.saturating_sub(skipped_at + 4);
                let old_end = *frames_of(&world, room, old).last().unwrap();
                let is_exact = is_unbroken(&played) && late == 0 && old_end < skipped_at;
                assert!(
                    is_exact || !has_plan && late <= HORIZON_FRAMES,
                    "{room}, {late}: {}",
                    world.told()
                );
            }
            is_sound(&mut world);
        }
    }
}

#[test]
#[ignore = "slow"]
fn crash_at_every_step_around_a_cut_leaves_all_rooms_on_the_same_music() {
    let steps_us = (0..8_000)
        .step_by(250)
        .chain((10_000..600_000).step_by(20_000));
    for after_us in steps_us {
        for (loss_permille, is_unicast) in [(0, false), (0, true), (50, false), (50, true)] {
            for change in [Change::Next(None), Change::Resume] {
                crash_after(change, after_us, loss_permille, is_unicast);
            }
        }
    }
}

/// Kills the leader `after_us` after a command. S7 checks that no room hears an index twice.
fn crash_after(change: Change, after_us: u64, loss_permille: u64, is_unicast: bool) {
    let mut world = station(&[1_500; 3], after_us + loss_permille);
    let expected = name(world.track(u8::from(change != Change::Resume)));
    if is_unicast {
        world.hosts[0].engine.set_unicast_only();
    }
    if change == Change::Resume {
        world.ask(0, Change::Pause).unwrap();
    }
    world.run_for(3 * SECOND);
    world.network.loss_permille = loss_permille;
    // Nobody repeats a command that was given at the leader itself.
    let command = world.command(0, change);
    world.run_for(after_us);
    let is_acknowledged = world.outcomes.contains_key(&command);
    world.strike(&Fault::Crash(0));
    world.run_for(2 * SECOND);
    world.network.loss_permille = 0;
    let heard_before = Vec::from_iter(world.hosts.iter().map(|host| host.heard.len()));
    world.run_for(2 * SECOND);

    let case = format!("{change:?}, {after_us} µs, {loss_permille} ‰, unicast: {is_unicast}");
    let latest = |room: usize| &world.hosts[room].heard[heard_before[room]..];
    let reference = latest(ROOM).get(50);
    for room in 1..ROOM {
        let agrees = reference.map_or(latest(room).is_empty(), |heard| {
            latest(room).contains(heard)
        });
        assert!(agrees, "{case}: room {room}\n{}", world.told());
    }
    let plays_it = matches!(reference, Some(Heard::Played(_, sound)) if sound.0 == expected);
    assert!(plays_it || !is_acknowledged, "{case}\n{}", world.told());
    if is_acknowledged && loss_permille == 0 {
        all_play_whole(&mut world, expected, &[0; ROOM]);
    }
    is_sound(&mut world);
}

#[test]
fn room_without_the_new_plan_does_not_repair_from_the_old_song() {
    let mut world = station(&[700; 2], 1);
    let new = name(world.track(1));
    world.plan_answer = Some(None);
    world.command(0, Change::Next(None));
    world.run_for(100_000);
    world.strike(&Fault::Cut(0, 1));
    world.fault_in(100_000, Fault::Heal);
    world.run_for(2 * SECOND);
    assert!(is_unbroken(&frames_of(&world, 1, new)), "{}", world.told());
}
