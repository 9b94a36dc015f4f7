//! Songs on the disks of resident nodes.

use super::storage::Card;
use super::*;
use lanradio_core::resume::stored_song::StoredSong;

const SECONDS: u64 = 4;
/// Room for about a fifth of the loop.
const MEMORY_BYTES: u64 = 40_000;

fn loop_of(world: &World, count: usize) -> Vec<String> {
    let songs: Vec<String> = (0..count).map(|number| format!("s{number:02}")).collect();
    for song in &songs {
        world.disk.put(song, SECONDS);
    }
    songs
}

fn small(flags: Flags) -> Flags {
    Flags {
        cache_bytes: MEMORY_BYTES,
        looped: true,
        ..flags
    }
}

/// Runs for two laps, in which a room must play every song whole and in order.
#[track_caller]
fn assert_two_laps(world: &mut World, room: Id, songs: &[String]) {
    world[room].heard.clear();
    world.run((2 * songs.len() as u64 * SECONDS + 3 * SECONDS) as f64);
    let runs = world[room].runs();
    let first = songs.iter().position(|song| song == runs[1].0).unwrap();
    let expected = songs.iter().cycle().skip(first).take(2 * songs.len());
    let expected: Vec<_> = expected
        .map(|song| (song.as_str(), 0, SECONDS * 50))
        .collect();
    assert_eq!(
        runs[1..runs.len().min(expected.len() + 1)],
        expected,
        "{:#?}",
        world[room].warnings()
    );
}

#[test]
#[ignore = "slow"]
fn loop_that_exceeds_the_memory_outlives_its_sender_under_a_plain_leader_and_after_a_power_cut() {
    let mut world = World::new();
    let card = Card::default();
    let songs = loop_of(&world, 60);
    let plain = world.listen(
        "plain",
        &small(Flags {
            priority: 9,
            ..flags()
        }),
    );
    let keeper = world.listen("keeper", &small(resident(&card)));
    let sender = world.send("sender", &songs, &small(flags()));
    world.run(500.0);
    assert_eq!(
        card.contents().songs_written,
        60,
        "each song is written once, although it was encoded twice"
    );
    assert!(world.disk.frames_encoded("s05") >= 2 * SECONDS * 50);
    world.kill(sender);
    assert_two_laps(&mut world, plain, &songs);
    assert!(world[plain].member().engine.node().term().is_some());
    assert!(world[keeper].member().frames.bytes_held() < 2 * MEMORY_BYTES);

    for id in [plain, keeper] {
        world.kill(id);
    }
    let keeper = world.listen("keeper", &small(resident(&card)));
    world.run(5.0);
    assert_two_laps(&mut world, keeper, &songs);
    assert_eq!(world[keeper].warnings(), [""; 0]);

    // A leader needs more memory than the sender whose songs it copies.
    let cache_bytes = MEMORY_BYTES / 3;
    world.send(
        "sender",
        &songs,
        &Flags {
            cache_bytes,
            ..looped()
        },
    );
    assert_two_laps(&mut world, keeper, &songs);
    assert_eq!(
        (world.titles(keeper).len(), card.contents().songs_written),
        (60, 60)
    );
}

#[test]
fn resident_that_joins_late_stores_the_current_song_while_later_ones_are_being_encoded() {
    let mut world = World::new();
    let card = Card::default();
    world.disk.put("a", 180);
    world.disk.put("b", 1_800);
    let sender = world.send("sender", &["a", "b"], &flags());
    world.run(20.0);
    let room = world.listen("room", &resident(&card));
    world.run(5.0);
    for id in [room, sender] {
        world.kill(id);
    }
    let room = world.listen("room", &resident(&card));
    world.run(5.0);
    assert_eq!(world[room].songs(), ["a"]);
}

#[test]
#[ignore = "slow"]
fn any_stored_song_can_be_chosen_and_one_that_nobody_has_is_skipped() {
    let mut world = World::new();
    let card = Card::default();
    let songs = loop_of(&world, 30);
    let keeper = world.listen("keeper", &small(resident(&card)));
    let sender = world.send("sender", &songs, &small(flags()));
    world.run(130.0);
    for id in [keeper, sender] {
        world.kill(id);
    }
    let keeper = world.listen("keeper", &small(resident(&card)));
    world.run(5.0);
    let play = |world: &mut World, title| {
        let song = world.song(keeper, title);
        world.change(keeper, Change::Play(song));
        world.run(1.0);
        world[keeper].heard.clear();
        world.run(6.0);
        world[keeper].songs().join(" ")
    };
    assert_eq!(play(&mut world, "s25"), "s25 s26");
    assert_eq!(play(&mut world, "s15"), "s15 s16");
    card.contents()
        .files
        .retain(|name, _| !name.starts_with("songs/"));
    let heard = play(&mut world, "s10");
    assert!(!heard.is_empty() && !heard.contains("s10"), "{heard}");
}

#[test]
#[ignore = "slow"]
fn resident_sender_encodes_a_song_again_only_if_its_file_or_the_bitrate_has_changed() {
    let mut world = World::new();
    let card = Card::default();
    let songs = loop_of(&world, 30);
    let encodings =
        |world: &World, song: &str| world.disk.frames_encoded(song) as f64 / (SECONDS * 50) as f64;
    let room = world.listen("room", &no_standby());
    let mut sender = world.send("sender", &songs, &small(resident(&card)));
    world.run(2.0);
    assert_two_laps(&mut world, room, &songs);
    for is_stopped in [false, true] {
        if is_stopped {
            world.ask(sender, Stop).unwrap();
        } else {
            world.kill(sender);
        }
        world.run(10.0);
        sender = world.send("sender", &songs, &small(resident(&card)));
        world.run(3.0);
        assert_two_laps(&mut world, room, &songs);
    }
    assert!(songs.iter().all(|song| encodings(&world, song) == 1.0));

    world.kill(sender);
    world.disk.put("s07", 2 * SECONDS);
    sender = world.send("sender", &songs, &small(resident(&card)));
    world.run(300.0);
    assert_eq!(
        ["s06", "s07"].map(|song| encodings(&world, song)),
        [1.0, 3.0]
    );

    world.kill(sender);
    let mut flags = small(resident(&card));
    flags.encoding.config.bitrate_kbps = 64;
    sender = world.send("sender", &songs, &flags);
    world.run(300.0);
    assert_eq!(
        (encodings(&world, "s06"), world.titles(sender).len()),
        (2.0, 30)
    );
}

#[test]
fn song_is_stored_once_for_each_bitrate_whether_it_is_looped_or_not() {
    let mut world = World::new();
    let card = Card::default();
    let songs = loop_of(&world, 1);
    world.listen("keeper", &resident(&card));
    for (mut flags, kbps, files) in [(flags(), 32, 1), (flags(), 64, 2), (looped(), 64, 2)] {
        flags.encoding.config.bitrate_kbps = kbps;
        world.send("sender", &songs, &flags);
        world.run(15.0);
        assert_eq!(card.names("songs").len(), files, "at {kbps} kbit/s");
    }
}

#[test]
fn sender_that_is_restarted_with_another_bitrate_repeats_no_song() {
    let mut world = World::new();
    let songs = loop_of(&world, 5);
    let room = world.listen("room", &flags());
    let sender = world.send("sender", &songs, &flags());
    world.run(6.0);
    world.kill(sender);
    let mut flags = flags();
    flags.encoding.config.bitrate_kbps = 64;
    world.send("sender", &songs, &flags);
    world.run(40.0);
    assert_eq!(world[room].songs(), songs);
}

#[test]
#[ignore = "slow"]
fn damaged_songs_are_never_played_and_are_replaced_from_another_resident() {
    let mut world = World::new();
    let cards = [Card::default(), Card::default()];
    let songs = loop_of(&world, 20);
    let rooms = cards
        .each_ref()
        .map(|card| world.listen("room", &small(resident(card))));
    let sender = world.send("sender", &songs, &small(flags()));
    world.run(100.0);
    for id in rooms.into_iter().chain([sender]) {
        world.kill(id);
    }
    for (at, name) in cards[0].names("songs").into_iter().enumerate() {
        let mut contents = cards[at % 2].contents();
        let (_, bytes) = contents.files.get_mut(&name).unwrap();
        let at = at * 97 % bytes.len();
        bytes.drain(at..=at);
    }
    let rooms = cards
        .each_ref()
        .map(|card| world.listen("room", &small(resident(card))));
    world.run(5.0);
    assert_two_laps(&mut world, rooms[0], &songs);
    let is_intact =
        |card: &Card, name: &String| StoredSong::parse(&card.contents().files[name].1).is_some();
    let intact = cards.each_ref().map(|card| {
        let names = card.names("songs");
        assert_eq!(names.len(), songs.len());
        names.iter().filter(|name| is_intact(card, name)).count()
    });
    assert_eq!(intact, [songs.len(); 2]);
}

#[test]
#[ignore = "slow"]
fn sender_encodes_a_damaged_song_again_and_leaves_a_newer_file_alone() {
    let mut world = World::new();
    let card = Card::default();
    let songs = loop_of(&world, 5);
    let sender = world.send("sender", &songs, &small(resident(&card)));
    world.run(10.0);
    world.ask(sender, Stop).unwrap();
    world.wait_success(sender);
    let names = card.names("songs");
    card.contents().files.get_mut(&names[0]).unwrap().1[500] ^= 1;
    card.contents().files.get_mut(&names[1]).unwrap().0 = 2;
    let newer = card.contents().files[&names[1]].clone();
    let room = world.listen("room", &flags());
    world.send("sender", &songs, &small(resident(&card)));
    world.run(2.0);
    assert_two_laps(&mut world, room, &songs);
    let encoded: u64 = songs
        .iter()
        .map(|song| world.disk.frames_encoded(song))
        .sum();
    assert_eq!(encoded, 7 * SECONDS * 50);
    assert_eq!(
        (card.names("songs").len(), &card.contents().files[&names[1]]),
        (5, &newer)
    );
}

#[test]
#[ignore = "slow"]
fn songs_of_an_earlier_release_are_levelled_anew_once_unless_their_files_are_away() {
    let released = |name: &str| {
        let (rest, number) = name.rsplit_once('-').unwrap();
        format!("{rest}-{}", number.parse::<u8>().unwrap() % 16)
    };
    for is_away in [false, true] {
        let mut world = World::new();
        let card = Card::default();
        let songs = loop_of(&world, 20);
        let frames = |world: &World| world.disk.frames_encoded("s15");
        let sender = world.send("sender", &songs, &small(resident(&card)));
        world.run(100.0);
        world.ask(sender, Stop).unwrap();
        world.wait_success(sender);
        for name in card.names("songs") {
            let file = card.contents().files.remove(&name).unwrap();
            card.contents().files.insert(released(&name), file);
        }
        let before = frames(&world);
        // The files are listed, and go away before they are encoded.
        world.disk.set_stalled(true);
        let room = world.listen("room", &flags());
        world.send("sender", &songs, &small(resident(&card)));
        world.run(2.0);
        world.disk.set_away(is_away);
        world.disk.set_stalled(false);
        world.run(2.0);
        assert_two_laps(&mut world, room, &songs);
        let names = card.names("songs");
        let old = names.iter().filter(|name| released(name) == **name).count();
        assert_eq!((names.len(), old > 0), (20, is_away));
        if !is_away {
            assert_eq!(frames(&world) - before, SECONDS * 50);
        }
    }
}

#[test]
#[ignore = "slow"]
fn song_that_is_queued_alone_and_in_its_album_is_not_rewritten_again_and_again() {
    let mut world = World::with(&["a", "b", "c"]);
    let card = Card::default();
    let room = world.listen("room", &resident(&card));
    world.offer(room, &["a", "b", "c"]);
    world.run(1.0);
    world.pick(
        room,
        &["b", "a", "b", "c"],
        crate::features::library::request::When::End,
    );
    world.run(45.0);
    let stored = card.names("songs");
    assert_eq!(stored.len(), 3);
    for _ in 0..20 {
        world.run(0.13);
        assert_eq!(card.names("songs"), stored);
    }
}

#[test]
#[ignore = "slow"]
fn cache_that_is_too_small_keeps_its_limit_and_the_next_songs_without_rewriting_every_lap() {
    let mut world = World::new();
    let card = Card::default();
    let songs = loop_of(&world, 20);
    let limited = |songs: u64| Flags {
        disk_cache_bytes: Some((songs + 1) * 4_096),
        ..resident(&card)
    };
    let nodes = [
        world.listen("room", &limited(16)),
        world.send("sender", &songs, &looped()),
    ];
    world.run(80.0);
    let before = card.contents().songs_written;
    world.run(160.0);
    let written = card.contents().songs_written - before;
    assert!(
        card.names("songs").len() <= 17 && written <= 2 * 20,
        "{written}"
    );
    for id in nodes {
        world.kill(id);
    }
    let room = world.listen("room", &limited(3));
    world.run(5.0);
    assert!(card.names("songs").len() <= 4 && !world[room].songs().is_empty());
}

#[test]
#[ignore = "slow"]
fn cache_that_holds_no_song_is_reported_once_unless_it_is_off() {
    let mut world = World::new();
    let songs = loop_of(&world, 3);
    let rooms = [0, 4_096, 1 << 20].map(|bytes| {
        let flags = Flags {
            disk_cache_bytes: Some(bytes),
            ..resident(&Card::default())
        };
        world.listen("room", &flags)
    });
    world.send("sender", &songs, &looped());
    world.run(20.0);
    let warnings = rooms.map(|room| world[room].disk_warnings());
    assert_eq!(warnings, [0, 1, 0]);
}
