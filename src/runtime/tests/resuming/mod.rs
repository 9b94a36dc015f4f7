//! Power cuts and reboots of resident nodes.

mod disks;
mod live_sender;
mod mishaps;

use super::storage::{Card, Fault};
use super::*;
use lanradio_core::station::random::Random;
use lanradio_wire::command::Repeat;

const RESUMES: &str = "resuming the queue";
const SONGS: [&str; 4] = ["a", "b", "c", "d"];
/// The most frames that a resumed station may be behind.
const MINUTE: u64 = 60 * 50;

/// Two resident rooms that play a loop of two-minute songs from a sender that is not resident.
struct Cafe {
    world: World,
    cards: [Card; 2],
    rooms: [Id; 2],
    sender: Id,
}

impl Cafe {
    fn new() -> Cafe {
        Cafe::with(1, &looped())
    }

    fn with(seed: u64, flags: &Flags) -> Cafe {
        let mut world = World::new();
        world.random = Random::new(seed);
        for song in &SONGS {
            world.disk.put(song, 120);
        }
        let cards = [Card::default(), Card::default()];
        let rooms = cards
            .each_ref()
            .map(|card| world.listen("room", &resident(card)));
        let sender = world.send("sender", &SONGS, flags);
        world.until("the songs on disk", |_| {
            cards
                .iter()
                .all(|card| card.names("songs").len() == SONGS.len())
        });
        Cafe {
            world,
            cards,
            rooms,
            sender,
        }
    }

    fn cut_power(&mut self) {
        for id in self.rooms.into_iter().chain([self.sender]) {
            self.world.kill(id);
        }
        self.world.run(1.0);
    }

    fn boot(&mut self, room: usize) -> Id {
        self.rooms[room] = self.world.listen("room", &resident(&self.cards[room]));
        self.rooms[room]
    }

    fn change(&mut self, change: impl FnOnce(&mut dyn FnMut(&str) -> TrackId) -> Change) {
        let world = &mut self.world;
        let room = self.rooms[0];
        let change = change(&mut |title| world.song(room, title));
        world.change(room, change);
        world.run(0.5);
    }

    fn stop(&mut self) {
        self.world.ask(self.sender, Stop).unwrap();
        self.world.run(2.0);
    }

    /// The song and frame that a room has played last.
    fn position(&self, room: usize) -> (String, u64) {
        let (song, first, count) = *self.world[self.rooms[room]].runs().last().unwrap();
        (song.into(), first + count)
    }

    /// Runs for five seconds, in which the room must begin to play less than a minute before `position`.
    #[track_caller]
    fn assert_continues(&mut self, room: Id, (song, frame): &(String, u64)) {
        self.world.run(5.0);
        let runs = self.world[room].runs();
        let is_near = |(heard, first, _): &(&str, u64, u64)| {
            heard == song && (frame.saturating_sub(MINUTE)..frame + 250).contains(first)
        };
        assert!(
            runs.first().is_some_and(is_near),
            "{runs:?} after {song} {frame}: {:#?}",
            self.world[room].lines
        );
    }

    #[track_caller]
    fn assert_silent(&mut self, room: Id) {
        self.world.run(10.0);
        assert_eq!(self.world[room].songs(), [""; 0]);
    }
}

#[test]
#[ignore = "slow"]
fn edited_loop_continues_after_a_power_cut_and_a_plain_node_follows_and_takes_over() {
    let mut cafe = Cafe::new();
    cafe.change(|id| Change::Remove(id("d")));
    cafe.change(|id| Change::Move {
        song: id("c"),
        before: Some(id("b")),
    });
    cafe.change(|id| Change::Play(id("c")));
    cafe.world.run(100.0);
    let position = cafe.position(0);
    cafe.cut_power();
    let plain = cafe.world.listen("plain", &flags());
    cafe.assert_silent(plain);
    let rooms = [cafe.boot(0), cafe.boot(1)];
    cafe.assert_continues(rooms[0], &position);
    assert_eq!(
        rooms
            .iter()
            .filter(|room| cafe.world[**room].says(RESUMES))
            .count(),
        1
    );
    cafe.world.run(10.0);
    cafe.cut_power();
    cafe.world.run(400.0);
    assert_eq!(cafe.world[plain].songs()[..4], ["c", "b", "a", "c"]);
}

#[test]
#[ignore = "slow"]
fn paused_station_comes_back_paused_at_the_same_frame_with_its_repeat_mode() {
    let mut cafe = Cafe::new();
    cafe.world.run(10.0);
    cafe.change(|_| Change::Repeat(Repeat::One));
    cafe.change(|_| Change::Pause);
    let (song, _) = cafe.position(0);
    // The room has also been given the hushed frames after this one.
    let node = cafe.world[cafe.rooms[0]].member().engine.node();
    let (_, frame) = node.plan().queue().cued().unwrap();
    for _ in 0..2 {
        cafe.cut_power();
        let room = cafe.boot(0);
        cafe.assert_silent(room);
    }
    cafe.change(|_| Change::Resume);
    cafe.world.run(130.0);
    let runs = cafe.world[cafe.rooms[0]].runs();
    assert_eq!(runs[0].1, frame, "{runs:?}");
    assert_eq!(cafe.world[cafe.rooms[0]].songs(), [&song, &song]);
}

#[test]
#[ignore = "slow"]
fn clean_shutdown_in_either_order_resumes_where_it_was() {
    for is_sender_first in [true, false] {
        let mut cafe = Cafe::new();
        cafe.world.run(20.0);
        let [one, other] = cafe.rooms;
        for id in if is_sender_first {
            [cafe.sender, one, other]
        } else {
            [one, other, cafe.sender]
        } {
            cafe.world[id].is_stopping = true;
            cafe.world.wait_success(id);
        }
        let position = cafe.position(1);
        let room = cafe.boot(1);
        cafe.assert_continues(room, &position);
        assert!(cafe.world[room].runs()[0].1 + 150 > position.1);
    }
}

#[test]
#[ignore = "slow"]
fn newest_state_among_those_present_wins() {
    for (seed, stale) in [(1, 0), (1, 1)] {
        let mut cafe = Cafe::with(seed, &looped());
        cafe.world.kill(cafe.rooms[stale]);
        cafe.world.run(200.0);
        let position = cafe.position(1 - stale);
        cafe.cut_power();
        let room = cafe.boot(stale);
        cafe.world.run(0.5);
        cafe.boot(1 - stale);
        cafe.assert_continues(room, &position);
    }
}

#[test]
#[ignore = "slow"]
fn residents_that_boot_before_the_network_unite_on_the_newest_state() {
    for stale in [0, 1] {
        let mut cafe = Cafe::new();
        cafe.world.kill(cafe.rooms[stale]);
        let song = cafe.world.song(cafe.sender, "c");
        cafe.world.change(cafe.sender, Change::Play(song));
        cafe.world.run(1.0);
        cafe.cut_power();
        let rooms = [cafe.boot(0), cafe.boot(1)];
        cafe.world.set_cut_off(rooms[0], true);
        cafe.world.run(10.0);
        cafe.world.set_cut_off(rooms[0], false);
        cafe.world.run(5.0);
        assert_eq!(cafe.world[rooms[1 - stale]].songs(), ["c"]);
        assert_eq!(cafe.world[rooms[stale]].songs(), ["a", "c"]);
        assert!(cafe.position(0).1.abs_diff(cafe.position(1).1) <= 5);
    }
}

#[test]
#[ignore = "slow"]
fn resident_that_has_resumed_alone_joins_a_station_that_has_played_on() {
    let mut cafe = Cafe::new();
    cafe.world.kill(cafe.rooms[0]);
    let room = cafe.boot(0);
    cafe.world.set_cut_off(room, true);
    cafe.world.run(10.0);
    assert!(cafe.world[room].says(RESUMES));
    cafe.world.set_cut_off(room, false);
    cafe.world.run(5.0);
    assert_eq!(cafe.world[cafe.rooms[1]].runs().len(), 1);
    assert!(cafe.position(0).1.abs_diff(cafe.position(1).1) <= 5);
}

#[test]
#[ignore = "slow"]
fn latecomer_with_an_older_state_joins() {
    let mut cafe = Cafe::new();
    cafe.world.kill(cafe.rooms[1]);
    cafe.change(|id| Change::Play(id("c")));
    cafe.world.run(2.0);
    cafe.cut_power();
    let rooms = [0, 1].map(|room| {
        let room = cafe.boot(room);
        cafe.world.run(8.0);
        room
    });
    assert_eq!(rooms.map(|room| cafe.world[room].songs()), [["c"], ["c"]]);
    assert!(cafe.world[rooms[1]].events("restored").is_empty());
}

#[test]
#[ignore = "slow"]
fn latecomer_with_a_newer_state_joins_and_brings_its_edits() {
    let mut cafe = Cafe::new();
    cafe.world.kill(cafe.rooms[1]);
    cafe.change(|id| Change::Remove(id("b")));
    cafe.world.disk.put("wish", 10);
    cafe.world.add(&["wish"], Place::End);
    cafe.world.run(2.0);
    cafe.cut_power();
    let early = cafe.boot(1);
    cafe.world.run(10.0);
    assert_eq!(cafe.world.titles(early), ["a*", "b", "c", "d"]);
    let late = cafe.boot(0);
    cafe.world.run(490.0);
    let mut songs = cafe.world[early].songs();
    assert_eq!(songs.extract_if(.., |song| *song == "wish").count(), 1);
    assert_eq!(songs[..4], ["a", "c", "d", "a"]);
    assert!(!cafe.world[late].says(RESUMES));
}

#[test]
#[ignore = "slow"]
fn stop_and_the_end_of_the_queue_leave_nothing_even_on_a_resident_that_was_down() {
    for is_stopped in [true, false] {
        let mut cafe = Cafe::with(1, &flags());
        let witness = cafe.world.listen("witness", &no_standby());
        cafe.world.kill(cafe.rooms[1]);
        if is_stopped {
            cafe.stop();
        } else {
            cafe.world.run(490.0);
        }
        assert_eq!(cafe.cards[0].names("queues"), [""; 0]);
        cafe.cut_power();
        let room = cafe.boot(1);
        cafe.assert_silent(room);
        cafe.world.kill(witness);
        cafe.cut_power();
        let room = cafe.boot(1);
        cafe.assert_silent(room);

        cafe.sender = cafe.world.send("sender", &["c"], &flags());
        cafe.world.run(10.0);
        let position = cafe.position(1);
        cafe.cut_power();
        let [_, room] = [cafe.boot(0), cafe.boot(1)];
        cafe.assert_continues(room, &position);
    }
}

#[test]
#[ignore = "slow"]
fn resident_that_has_resumed_stops_when_it_learns_of_the_stop_unless_somebody_has_used_the_station()
{
    for is_used in [false, true] {
        let mut cafe = Cafe::new();
        cafe.world.kill(cafe.rooms[0]);
        // After this wait, the stop has the weight of one room, as does the resumed station.
        cafe.world.run(5.0);
        cafe.stop();
        cafe.cut_power();
        let unaware = cafe.boot(0);
        cafe.world.run(10.0);
        if is_used {
            cafe.change(|id| Change::Play(id("c")));
        }
        cafe.boot(1);
        cafe.world.run(10.0);
        assert_eq!(cafe.world[unaware].events("off_air").is_empty(), is_used);
        cafe.cut_power();
        let room = cafe.boot(0);
        cafe.world.run(5.0);
        assert_eq!(
            cafe.world[room].songs(),
            if is_used { &["c"][..] } else { &[] }
        );
    }
}

#[test]
#[ignore = "slow"]
fn resident_that_was_cut_off_during_a_stop_ends_the_music_when_it_returns() {
    let mut cafe = Cafe::new();
    let cut_off = cafe.rooms[0];
    cafe.change(|id| Change::Remove(id("d")));
    cafe.world.set_cut_off(cut_off, true);
    cafe.world.run(2.0);
    cafe.stop();
    cafe.world.run(5.0);
    cafe.world.set_cut_off(cut_off, false);
    cafe.world.run(5.0);
    assert_eq!(
        cafe.world[cut_off].events("off_air")[0]["reason"],
        "stopped"
    );
    assert_eq!(
        cafe.cards.each_ref().map(|card| card.names("queues").len()),
        [0, 0]
    );
}

#[test]
#[ignore = "slow"]
fn restarted_sender_waits_for_the_residents_and_recognises_its_songs() {
    let mut cafe = Cafe::new();
    cafe.change(|id| Change::Remove(id("b")));
    cafe.change(|id| Change::Play(id("c")));
    let position = ("c".into(), 0);
    cafe.cut_power();
    cafe.sender = cafe.world.send("sender", &SONGS, &looped());
    let room = cafe.boot(0);
    cafe.assert_continues(room, &position);
    cafe.world.run(400.0);
    assert_eq!(cafe.world[room].songs(), ["c", "d", "a", "c"]);
    assert_eq!(cafe.world.titles(room).len(), 3);
}

#[test]
#[ignore = "slow"]
fn new_song_that_is_sent_at_any_moment_of_the_resume_plays() {
    for delay in [0.0, 1.1, 2.0] {
        let mut cafe = Cafe::new();
        cafe.world.disk.put("new", 5);
        cafe.cut_power();
        let room = cafe.boot(0);
        cafe.world.run(delay);
        cafe.world.send("guest", &["new"], &flags());
        cafe.world.run(260.0);
        let runs = cafe.world[room].runs();
        assert!(
            runs.contains(&("new", 0, 250)) && runs.len() > 2,
            "{delay}: {runs:?}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn resident_sender_resumes_alone_and_plays_the_rest_once() {
    let mut world = World::with(&SONGS);
    let card = Card::default();
    let sender = world.send("sender", &SONGS, &resident(&card));
    world.run(115.0);
    world.kill(sender);
    let room = world.listen("room", &flags());
    let sender = world.send("sender", &SONGS, &resident(&card));
    world.run(100.0);
    world.wait_success(sender);
    assert_eq!(world[room].songs(), ["b", "c", "d"]);
    assert_eq!(
        SONGS.map(|song| world.disk.frames_encoded(song)),
        [3_000; 4]
    );
    assert_eq!(card.names("queues"), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn fallback_survives_and_an_announcement_does_not_erase_the_queue() {
    let mut world = World::with(&["a", "fallback"]);
    let card = Card::default();
    let mut sources = world.sources(&flags());
    let [files, fallback] = ["a", "fallback"].map(|song| vec![PathBuf::from(song).into()]);
    sources.music.encoding.has_fallback = true;
    sources
        .music
        .list(Songs {
            files,
            fallback,
            ..Songs::default()
        })
        .unwrap();
    let nodes = [
        world.listen("room", &resident(&card)),
        world.start("sender", &flags(), Role::Send, sources),
    ];
    world.run(10.0);
    for id in nodes {
        world.kill(id);
    }
    world.announce(3);
    world.run(0.5);
    let room = world.listen("room", &resident(&card));
    world.run(140.0);
    assert_eq!(world[room].songs(), ["a", "fallback", "fallback"]);
}

#[test]
#[ignore = "slow"]
fn station_with_a_quorum_resumes_when_enough_nodes_are_back() {
    let mut cafe = Cafe::with(
        1,
        &Flags {
            quorum: Some(2),
            ..looped()
        },
    );
    cafe.world.run(5.0);
    let position = cafe.position(0);
    cafe.cut_power();
    let room = cafe.boot(0);
    cafe.assert_silent(room);
    cafe.boot(1);
    cafe.assert_continues(room, &position);
}

#[test]
#[ignore = "slow"]
fn queue_without_songs_is_kept_and_continues_with_a_sender_that_boots_later() {
    let mut world = World::with(&SONGS);
    let card = Card::default();
    let uncached = Flags {
        disk_cache_bytes: Some(0),
        ..resident(&card)
    };
    let nodes = [
        world.listen("room", &uncached),
        world.send("sender", &SONGS, &looped()),
    ];
    world.run(115.0);
    for id in nodes {
        world.kill(id);
    }
    let room = world.listen("room", &uncached);
    world.run(320.0);
    assert!(world[room].member().engine.node().term().is_none());
    assert_eq!(world[room].events("restored").len(), 1);
    world.kill(room);
    let room = world.listen("room", &uncached);
    world.run(30.0);
    world.send("sender", &SONGS, &looped());
    world.run(10.0);
    assert_eq!(world[room].songs(), ["b"]);
    assert_eq!(world[room].disk_warnings(), 0);
}

#[test]
#[ignore = "slow"]
fn node_that_runs_out_of_copies_does_not_end_the_stored_queue() {
    let mut world = World::new();
    let card = Card::default();
    let songs: Vec<String> = (0..30).map(|number| format!("s{number}")).collect();
    for song in &songs {
        world.disk.put(song, 4);
    }
    let small = Flags {
        cache_bytes: 40_000,
        ..flags()
    };
    let laptop = world.listen("laptop", &flags());
    let nodes = [
        world.listen("room", &resident(&card)),
        world.send("sender", &songs, &small),
    ];
    world.run(10.0);
    for id in nodes {
        world.kill(id);
    }
    world.run(120.0);
    assert_eq!(world[laptop].events("off_air")[0]["reason"], "source_lost");
    for is_first in [true, false] {
        let room = world.listen("room", &resident(&card));
        world.run(120.0);
        assert_eq!(world[room].songs().is_empty(), !is_first);
        assert!(world[room].member().engine.node().term().is_none());
        assert_eq!(card.names("queues").len(), 1);
        world.kill(room);
    }
}

#[test]
#[ignore = "slow"]
fn station_that_was_resumed_long_ago_does_not_yield_to_a_new_one() {
    let mut cafe = Cafe::new();
    cafe.world.disk.put("new", 60);
    cafe.cut_power();
    let room = cafe.boot(0);
    cafe.world.run(310.0);
    let guest = cafe.world.send("guest", &["new"], &flags());
    cafe.world.set_cut_off(guest, true);
    cafe.world.run(10.0);
    cafe.world.set_cut_off(guest, false);
    cafe.world.run(10.0);
    assert_eq!(cafe.world[room].songs(), SONGS);
}

#[test]
#[ignore = "slow"]
fn clean_resume_reports_no_unavailable_songs() {
    let mut cafe = Cafe::new();
    cafe.cut_power();
    let room = cafe.boot(0);
    cafe.world.run(10.0);
    let room = &cafe.world[room];
    assert!(
        room.says(RESUMES) && !room.says("unavailable any more"),
        "{:#?}",
        room.lines
    );
}
