//! Resuming from disks that are slow, fail or lose power, and how much is written to them.

use super::*;

#[test]
#[ignore = "slow"]
fn failing_disk_never_stops_the_music_and_is_used_again_when_it_recovers() {
    for fault in [Fault::Full, Fault::ReadOnly, Fault::Hangs] {
        let mut cafe = Cafe::new();
        cafe.cards[0].contents().fault = fault;
        cafe.world.kill(cafe.sender);
        cafe.world.kill(cafe.rooms[1]);
        cafe.world.run(130.0);
        cafe.cards[0].contents().fault = Fault::None;
        cafe.world.run(200.0);
        assert_eq!(
            cafe.world[cafe.rooms[0]].runs()[..2],
            [("a", 0, 6_000), ("b", 0, 6_000)]
        );
        let position = cafe.position(0);
        cafe.cut_power();
        let room = cafe.boot(0);
        cafe.assert_continues(room, &position);
    }
}

#[test]
fn sender_whose_disk_hangs_from_the_start_plays() {
    let mut world = World::with(&["a"]);
    let card = Card::default();
    card.contents().fault = Fault::Hangs;
    let room = world.listen("room", &flags());
    world.send("sender", &["a"], &resident(&card));
    world.run(12.0);
    assert_eq!(world[room].songs(), ["a"]);
}

#[test]
fn sender_waits_for_a_slow_disk_and_keeps_the_pause() {
    let mut world = World::with(&SONGS);
    let card = Card::default();
    let sender = world.send("sender", &SONGS, &resident(&card));
    world.run(10.0);
    world.change(sender, Change::Pause);
    world.run(1.0);
    world.kill(sender);
    card.contents().fault = Fault::Hangs;
    let room = world.listen("room", &flags());
    let sender = world.send("sender", &SONGS, &resident(&card));
    world.run(8.0);
    card.contents().fault = Fault::None;
    world.run(5.0);
    assert!(world[sender].says(RESUMES));
    assert_eq!(world[room].songs(), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn resumed_station_waits_for_songs_from_a_slow_disk() {
    let mut cafe = Cafe::new();
    cafe.world.run(100.0);
    let position = cafe.position(0);
    cafe.cut_power();
    let room = cafe.boot(0);
    cafe.world.until("the resume", |world| {
        world[room].member().engine.node().is_resuming()
    });
    cafe.cards[0].contents().fault = Fault::Hangs;
    cafe.assert_silent(room);
    cafe.cards[0].contents().fault = Fault::None;
    cafe.assert_continues(room, &position);
}

#[test]
#[ignore = "slow"]
fn damaged_queue_is_reported_and_replaced_and_a_newer_one_is_left_alone() {
    let mut cafe = Cafe::new();
    cafe.cut_power();
    let name = cafe.cards[0].names("queues").remove(0);
    cafe.cards[0].contents().files.get_mut(&name).unwrap().1[30] ^= 1;
    let newer = (3, b"future".to_vec());
    cafe.cards[1]
        .contents()
        .files
        .insert(name.clone(), newer.clone());
    let rooms = [cafe.boot(0), cafe.boot(1)];
    cafe.assert_silent(rooms[0]);
    assert_eq!(rooms.map(|room| cafe.world[room].disk_warnings()), [1, 1]);
    cafe.sender = cafe.world.send("sender", &["d"], &flags());
    cafe.world.run(5.0);
    assert_eq!(
        rooms.map(|room| cafe.world[room].songs() == ["d"]),
        [true; 2]
    );
    assert_eq!(cafe.cards[0].names("queues"), std::slice::from_ref(&name));
    cafe.stop();
    assert_eq!(cafe.cards[1].contents().files[&name], newer);
}

/// The cuts come during writes, elections and the resume itself. After each one, all rooms must play one station from near its position.
#[test]
#[ignore = "slow"]
fn power_cuts_at_random_instants_lose_neither_the_position_nor_an_edit() {
    let percent = std::env::var("SOAK_PERCENT").map_or(100, |percent| percent.parse().unwrap());
    let usual = std::env::var_os("LANRADIO_SOAK").map_or(3, |_| 3 * percent);
    let seeds = std::env::var("LANRADIO_SEEDS").map_or(usual, |seeds| seeds.parse().unwrap());
    for seed in 0..seeds {
        println!("seed {seed}");
        let mut cafe = Cafe::with(seed, &looped());
        cafe.change(|id| Change::Remove(id("b")));
        let order = ["a", "c", "d"];
        let lap = 3 * 6_000;
        let place = |song: &str, frame: u64| {
            order.iter().position(|other| *other == song).unwrap() as u64 * 6_000 + frame
        };
        let (song, frame) = cafe.position(0);
        let mut last = place(&song, frame);
        for _ in 0..8 {
            let mut seconds = |most: u64| (cafe.world.random.bits() % (most * 1_000)) as f64 / 1e3;
            let gap = seconds(2);
            let is_short = seconds(2) < 1.0;
            let uptime = seconds(if is_short { 3 } else { 80 });
            let first = usize::from(seconds(2) < 1.0);
            cafe.cut_power();
            cafe.boot(first);
            cafe.world.run(gap);
            cafe.boot(1 - first);
            cafe.world.run(uptime);
            let runs = cafe.rooms.map(|room| cafe.world[room].runs());
            assert!(
                uptime < 5.0 || runs.iter().all(|runs| !runs.is_empty()),
                "{runs:?}"
            );
            if let (Some((song, frame, _)), Some((last_song, from, count))) =
                (runs[first].first(), runs[first].last())
            {
                let behind = (last + lap + 250 - place(song, *frame)) % lap;
                assert!(behind < MINUTE + 250, "{runs:?} after {last}");
                last = place(last_song, from + count);
            }
            if uptime >= 5.0 {
                let [one, other] = [0, 1].map(|room| cafe.position(room));
                assert!(
                    place(&one.0, one.1).abs_diff(place(&other.0, other.1)) <= 5,
                    "{runs:?}"
                );
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn long_queue_is_not_rewritten_and_a_day_takes_less_than_11_mb() {
    let mut world = World::new();
    let card = Card::default();
    let songs: Vec<String> = (0..3_000).map(|number| format!("song {number}")).collect();
    for song in &songs {
        world.disk.put(song, 180);
    }
    world.send(
        "sender",
        &songs,
        &Flags {
            looped: true,
            ..resident(&card)
        },
    );
    world.run(60.0);
    card.contents().queue_bytes = 0;
    world.run(1_800.0);
    let per_day = card.contents().queue_bytes * 48;
    assert!((5_000_000..11_000_000).contains(&per_day), "{per_day}");
}
