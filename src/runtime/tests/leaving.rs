//! Tests of a sender that leaves, and of `add`, with more music than a running node keeps in memory.

use std::time::Duration;

use super::world::{Direction, Id, Link, World};
use super::{Flags, flags, looped, no_standby};
use crate::features::station::participant::{Place, Role};
use lanradio_wire::command::Change;

const SONGS: usize = 30;
/// All songs together last two hours.
const SONG_S: u64 = 240;
const SONG_FRAMES: u64 = SONG_S * 50;

fn folder() -> (World, Vec<String>) {
    let world = World::new();
    let names: Vec<_> = (10..10 + SONGS).map(|n| format!("s{n}")).collect();
    for name in &names {
        world.disk.put(name, SONG_S);
    }
    // The packets have the size of real ones, so that the caches' limits apply.
    world.disk.set_packet_bytes(320);
    (world, names)
}

fn with_cache(mib: u64, flags: Flags) -> Flags {
    Flags {
        cache_bytes: mib << 20,
        ..flags
    }
}

/// Starts a room and a sender of the folder, and asks the sender to stop after ten seconds.
fn stopped_sender(room: &Flags, sender: &Flags) -> (World, Vec<String>, Id, Id) {
    let (mut world, names) = folder();
    let room = world.listen("study", room);
    let sender = world.send("kitchen", &names, sender);
    world.run(10.0);
    world[sender].is_stopping = true;
    (world, names, room, sender)
}

/// Runs until a command has succeeded, and returns its status line of each second.
#[track_caller]
fn wait_exit(world: &mut World, id: Id, limit_s: usize) -> Vec<String> {
    let mut lines = Vec::new();
    while world[id].exit.is_none() {
        assert!(lines.len() < limit_s, "{:?}", lines.last());
        world.run(1.0);
        lines.push(world[id].status.0.clone());
    }
    world.wait_success(id);
    lines
}

#[track_caller]
fn assert_each_encoded_once(world: &World, names: &[String]) {
    for name in names {
        assert_eq!(world.disk.frames_encoded(name), SONG_FRAMES, "{name}");
    }
}

#[track_caller]
fn assert_plays_on(world: &mut World, room: Id) {
    world.run(10.0);
    assert!(world[room].member().engine.node().term().is_some());
    assert!(world[room].heard.iter().all(Option::is_some));
}

fn frames_held(world: &mut World, room: Id) -> u64 {
    let member = world[room].member();
    let songs = member.engine.node().plan().queue().encoded();
    songs.map(|song| member.frames.held(song.encoding)).sum()
}

/// The number that follows `words` in a line.
fn number_after(words: &str, line: &str) -> Option<u64> {
    let (_, rest) = line.split_once(words)?;
    rest.split([' ', ':']).next()?.parse().ok()
}

#[test]
#[ignore = "slow"]
fn leaving_sender_encodes_two_hours_once_and_hands_all_of_them_over() {
    for sender in [flags(), looped()] {
        let (mut world, names, room, sender) =
            stopped_sender(&with_cache(512, flags()), &with_cache(512, sender));
        wait_exit(&mut world, sender, 60);
        assert_each_encoded_once(&world, &names);
        assert_plays_on(&mut world, room);
        assert_eq!(world[room].copied(), SONGS);
        assert_eq!(world[sender].warnings(), [""; 0]);
        assert!(world[sender].says("to exit now, press Ctrl-C"));
    }
}

#[test]
#[ignore = "slow"]
fn add_encodes_two_hours_once_and_shows_its_progress() {
    let (mut world, names) = folder();
    let large = with_cache(512, flags());
    let room = world.listen("study", &large);
    let sources = world.music(&names, true, &large);
    let adder = world.start("adder", &large, Role::Add(Place::End), sources);
    let lines = wait_exit(&mut world, adder, 60);
    assert_each_encoded_once(&world, &names);
    assert_plays_on(&mut world, room);
    assert_eq!(world[room].copied(), SONGS);
    assert!(lines.iter().any(|line| line.contains(" of 30 songs")));
    assert!(!world[adder].says("Ctrl-C"), "{:?}", world[adder].lines);
}

#[test]
#[ignore = "slow"]
fn sender_that_has_joined_a_station_leaves_once_its_two_hours_are_copied() {
    let (mut world, names) = folder();
    let large = with_cache(512, flags());
    world.disk.put("first", 600);
    let leader = world.send("hall", &["first"], &large);
    world.run(2.0);
    let sender = world.send("kitchen", &names, &large);
    world.run(10.0);
    world[sender].is_stopping = true;
    wait_exit(&mut world, sender, 60);
    assert_each_encoded_once(&world, &names);
    world.run(2.0);
    assert_eq!(world[leader].copied(), SONGS);
}

#[test]
#[ignore = "slow"]
fn progress_on_a_slow_link_is_true_and_fits_a_terminal() {
    let (mut world, names) = folder();
    let room = world.listen("study", &with_cache(512, flags()));
    world[room].fetch_delay = Duration::from_millis(400);
    let sender = world.send("kitchen", &names, &with_cache(512, looped()));
    world.run(10.0);
    // The watermarks of a loop begin with the first song, which is now the last to be copied.
    world.change(sender, Change::Next(None));
    world.run(10.0);
    world[sender].is_stopping = true;
    let before = frames_held(&mut world, room);
    let waited_s = 90;
    world.run(waited_s as f64);
    assert!(world[sender].is_running());
    assert_eq!(world[sender].warnings(), [""; 0]);

    let line = world[sender].status.0.clone();
    assert!(line.len() < 80, "{line}");
    let held = frames_held(&mut world, room);
    let copied = number_after("copied ", &line).unwrap();
    assert!(
        copied > 0 && copied <= held / SONG_FRAMES + 1,
        "{line}, {held}"
    );
    assert!(held / SONG_FRAMES <= copied + 1, "{line}, {held}");
    let left_s = (SONGS as u64 * SONG_FRAMES - held) * waited_s / (held - before);
    let unit_s = if line.contains(" min left") { 60 } else { 1 };
    let shown_s = number_after("about ", &line).unwrap() * unit_s;
    assert!(
        shown_s.abs_diff(left_s) <= left_s / 4 + unit_s / 2,
        "{line}, {left_s} s"
    );
    assert!(line.contains("rooms would keep "), "{line}");
}

#[test]
#[ignore = "slow"]
fn sender_with_a_small_cache_hands_over_the_songs_that_fit() {
    for sender in [flags(), looped()] {
        let (mut world, _, room, sender) =
            stopped_sender(&with_cache(512, flags()), &with_cache(20, sender));
        wait_exit(&mut world, sender, 20);
        let warnings = world[sender].warnings();
        assert!(matches!(warnings[..], [text] if text.contains("cache is full at 20 MiB")));
        assert!(!world[sender].says("songs are copied"));
        assert_plays_on(&mut world, room);
        assert!((4..=5).contains(&world[room].copied()));
    }
}

#[test]
#[ignore = "slow"]
fn sender_hands_over_what_the_room_can_hold() {
    for sender in [flags(), looped()] {
        let (mut world, names, room, sender) =
            stopped_sender(&with_cache(20, flags()), &with_cache(512, sender));
        let lines = wait_exit(&mut world, sender, 130);
        assert!(!lines[60].contains(" left"), "{}", lines[60]);
        assert_each_encoded_once(&world, &names);
        let copied = world[room].copied();
        let words = format!("leaving with {copied} of 30 songs copied");
        assert!(world[sender].says(&words), "{:?}", world[sender].lines);
        assert_plays_on(&mut world, room);
        world.run(SONG_S as f64);
        assert_eq!(world[room].songs(), ["s10", "s11"]);
    }
}

#[test]
#[ignore = "slow"]
fn sender_that_nobody_can_copy_from_ends_the_music_after_a_minute() {
    let hidden = Flags {
        hides_api: true,
        ..with_cache(512, looped())
    };
    let (mut world, _, room, sender) = stopped_sender(&flags(), &hidden);
    wait_exit(&mut world, sender, 65);
    assert!(world[sender].says("leaving with 0 of 30 songs copied"));
    assert_eq!(world.wait_event(room, "off_air")["reason"], "left");
}

#[test]
fn sender_without_a_standby_leaves_at_once() {
    let (mut world, _, room, sender) = stopped_sender(&no_standby(), &flags());
    wait_exit(&mut world, sender, 1);
    assert!(!world[sender].says("Ctrl-C"));
    assert_eq!(world.wait_event(room, "off_air")["reason"], "left");
}

#[test]
#[ignore = "slow"]
fn add_stays_to_play_the_songs_that_its_cache_cannot_hold() {
    let (mut world, names) = folder();
    let room = world.listen("study", &with_cache(512, flags()));
    let small = with_cache(20, flags());
    let sources = world.music(&names, true, &small);
    let adder = world.start("adder", &small, Role::Add(Place::End), sources);
    world.run(30.0);
    assert!(
        world[adder].says("stays to play it"),
        "{:?}",
        world[adder].lines
    );
    for _ in 0..8 {
        world.change(room, Change::Next(None));
        world.run(4.0);
    }
    assert!(world[adder].is_running());
    assert_eq!(world[room].songs().last(), Some(&"s18"));
}

#[test]
#[ignore = "slow"]
fn sender_waits_for_a_slow_copy_that_will_soon_be_complete() {
    let mut world = World::new();
    world.disk.set_packet_bytes(1_000);
    world.disk.put("mix", 400);
    let room = world.listen("study", &flags());
    let sender = world.send("kitchen", &["mix"], &flags());
    world.limit(sender, Direction::Up, Link::new(4_000, 100));
    world.until("most of a copy", |world| {
        frames_held(world, room) > 320 * 50
    });
    // What the music leaves of this link carries less than the bitrate.
    world.limit(sender, Direction::Up, Link::new(900, 400));
    world[sender].is_stopping = true;
    let lines = wait_exit(&mut world, sender, 150);
    assert!(lines.len() > 60, "{lines:?}");
    assert!(
        number_after("would keep ", &lines[30]) >= Some(4),
        "{}",
        lines[30]
    );
    assert!(
        !world[sender].says("leaving with"),
        "{:?}",
        world[sender].lines
    );
    assert_eq!(frames_held(&mut world, room), 400 * 50);
}

/// A sender of four songs on a slow link, which has been leaving for 3 s. With `joins`, the room leads.
fn slowly_leaving(joins: bool, quorum: Option<u16>) -> (World, Id, Id) {
    let mut world = World::new();
    world.disk.set_packet_bytes(320);
    let songs = ["a", "b", "c", "d"];
    for song in songs {
        world.disk.put(song, 60);
    }
    world.disk.put("first", 200);
    let given = Flags { quorum, ..flags() };
    let room = if joins {
        world.send("study", &["first"], &given)
    } else {
        world.listen("study", &given)
    };
    world.run(3.0);
    let sender = world.send("laptop", &songs, &given);
    world.limit(sender, Direction::Up, Link::new(2_000, 100));
    world.run(2.0);
    world[sender].is_stopping = true;
    world.run(3.0);
    assert!(world[sender].is_running());
    (world, room, sender)
}

#[test]
#[ignore = "slow"]
fn leaving_sender_rides_out_an_outage_in_any_role() {
    for joins in [false, true] {
        for quorum in [None, Some(2)] {
            for outage_s in [1.0, 4.0, 15.0] {
                let case = format!("{joins}, {quorum:?}, {outage_s} s");
                let (mut world, room, sender) = slowly_leaving(joins, quorum);
                // The station keeps its quorum without the sender.
                let hall = world.listen("hall", &no_standby());
                world.run(0.5);
                world.set_cut_off(sender, true);
                world.run(outage_s);
                let lines = &world[sender].lines;
                assert!(world[sender].is_running(), "{case}: {lines:#?}");
                world.set_cut_off(sender, false);
                wait_exit(&mut world, sender, 120);
                let lines = world[sender].lines.clone();
                assert!(!world[sender].says("leaving with"), "{case}: {lines:#?}");
                world.run(5.0);
                let queue = world[room].member().engine.node().plan().queue();
                assert!(queue.encoded_ahead().all(|song| song.is_whole()), "{case}");
                let last = world.song(room, "d");
                world.change(room, Change::Play(last));
                world.run(5.0);
                let runs = world[hall].runs();
                assert!(
                    matches!(runs.last(), Some(("d", 0, 200..))),
                    "{case}: {runs:?}, {lines:#?}"
                );
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn leaving_sender_gives_up_on_a_lasting_outage_and_says_what_is_lost() {
    for (joins, quorum) in [(false, None), (true, None), (false, Some(2))] {
        let (mut world, _, sender) = slowly_leaving(joins, quorum);
        world.set_cut_off(sender, true);
        assert!(wait_exit(&mut world, sender, 125).len() > 55);
        let sender = &world[sender];
        let is_loss = |text: &&str| text.starts_with("leaving with");
        let losses = sender.warnings().into_iter().filter(is_loss);
        assert_eq!(losses.count(), 1, "{:#?}", sender.lines);
        assert!(!sender.says("keeps playing"), "{:#?}", sender.lines);
    }
}

#[test]
fn leaving_sender_does_not_wait_for_a_room_that_has_said_goodbye() {
    let (mut world, room, sender) = slowly_leaving(false, None);
    world[room].is_stopping = true;
    wait_exit(&mut world, sender, 2);
    let sender = &world[sender];
    assert!(sender.says("of 4 songs copied"), "{:#?}", sender.lines);
}
