//! Copying and takeovers on links with a low rate, a long queue or a long delay.

use std::time::Duration;

use super::world::{Direction, Link};
use super::*;

/// The size of a packet at the default bitrate.
const PACKET_BYTES: usize = 320;
const FRAMES_PER_SECOND: u64 = 50;
const SONG_SECONDS: u64 = 600;
/// The queues of a token bucket and of a bloated access point.
const QUEUES_MS: [u64; 2] = [100, 400];

/// A sender that has played a long song at the default bitrate for a while.
fn station() -> (World, Id) {
    let mut world = World::new();
    world.disk.set_packet_bytes(PACKET_BYTES);
    world.disk.put("song", SONG_SECONDS);
    let sender = world.send("laptop", &["song"], &flags());
    world.run(3.0);
    (world, sender)
}

impl World {
    fn limit_both_ways(&mut self, id: Id, link: Link) {
        self.limit(id, Direction::Up, link);
        self.limit(id, Direction::Down, link);
    }

    fn standbys(&mut self, count: usize) -> Vec<Id> {
        Vec::from_iter((0..count).map(|n| self.listen(&format!("room {n}"), &flags())))
    }

    /// The number of frames that a room has copied, or heard on air.
    fn held(&self, id: Id) -> u64 {
        let reports = self[id].events("replica");
        reports
            .last()
            .map_or(0, |last| last["held"].as_u64().unwrap())
    }

    /// Runs for `seconds`, in which every copy must grow by a quarter more than the music plays.
    #[track_caller]
    fn assert_copies_outrun_the_music(&mut self, rooms: &[Id], seconds: u64) {
        let before = Vec::from_iter(rooms.iter().map(|room| self.held(*room)));
        self.run(seconds as f64);
        for (room, before) in rooms.iter().zip(before) {
            let grown = self.held(*room) - before;
            assert!(
                grown >= seconds * FRAMES_PER_SECOND * 5 / 4,
                "{room:?} has copied {grown} frames in {seconds} s"
            );
        }
    }

    /// Each room has played the song without a gap since it tuned in, and still plays it.
    #[track_caller]
    fn assert_unbroken(&mut self, rooms: &[Id]) {
        let before = Vec::from_iter(rooms.iter().map(|room| self[*room].heard.len()));
        self.run(1.0);
        for (room, before) in rooms.iter().zip(before) {
            let host = &self[*room];
            assert_eq!(host.runs().len(), 1, "{:?}: {:#?}", host.runs(), host.lines);
            assert!(!host.heard.contains(&None), "{:#?}", host.lines);
            assert!(host.heard.len() > before + 40, "{:#?}", host.lines);
        }
    }

    /// No room has mistaken the sender for dead.
    #[track_caller]
    fn assert_no_takeover(&self, rooms: &[Id]) {
        for room in rooms {
            let host = &self[*room];
            assert!(host.events("took_over").is_empty(), "{:#?}", host.lines);
            assert!(host.events("solo").is_empty(), "{:#?}", host.lines);
        }
    }
}

#[test]
#[ignore = "slow"]
fn rooms_that_share_a_slow_uplink_copy_ahead_and_take_over() {
    for (count, queue_ms) in [(1, 400), (3, 100), (3, 400), (9, 100)] {
        let (mut world, sender) = station();
        world.limit_both_ways(sender, Link::new(500 * (count as u64 + 1), queue_ms));
        let standbys = world.standbys(count);
        let rooms = [standbys.clone(), vec![world.listen("shop", &no_standby())]].concat();
        world.run(3.0);
        world.assert_copies_outrun_the_music(&standbys, 25);
        world.assert_no_takeover(&rooms);

        let needed: u64 = standbys.iter().map(|room| world.held(*room)).sum();
        let sent = world.response_bytes(sender);
        assert!(
            sent * 2 <= needed * PACKET_BYTES as u64 * 3,
            "{sent} bytes for {needed} frames"
        );

        world.kill(sender);
        world.run(10.0);
        world.assert_unbroken(&rooms);
    }
}

#[test]
#[ignore = "slow"]
fn room_with_a_slow_downlink_copies_ahead_without_a_gap() {
    for queue_ms in QUEUES_MS {
        let (mut world, _) = station();
        let rooms = world.standbys(2);
        world.limit_both_ways(rooms[0], Link::new(500, queue_ms));
        world.run(3.0);
        world.assert_copies_outrun_the_music(&rooms[..1], 25);
        world.assert_no_takeover(&rooms);
        world.assert_unbroken(&rooms);
    }
}

#[test]
#[ignore = "slow"]
fn room_behind_a_long_delay_copies_ahead() {
    let (mut world, _) = station();
    let rooms = world.standbys(1);
    let link = Link {
        delay_ms: 160,
        ..Link::new(10_000, 100)
    };
    world.limit_both_ways(rooms[0], link);
    world.run(5.0);
    world.assert_copies_outrun_the_music(&rooms, 25);
}

#[test]
#[ignore = "slow"]
fn copy_grows_beside_a_download_that_fills_the_queue() {
    for direction in [Direction::Down, Direction::Up] {
        let (mut world, _) = station();
        let rooms = world.standbys(1);
        world.limit_both_ways(rooms[0], Link::new(2_000, 170));
        world.run(3.0);
        world.download(rooms[0], direction, Duration::from_secs(60));
        world.run(3.0);
        world.assert_copies_outrun_the_music(&rooms, 25);
        world.assert_unbroken(&rooms);
    }
}

#[test]
#[ignore = "slow"]
fn fast_link_is_still_used_at_its_full_speed() {
    let (mut world, sender) = station();
    world.limit_both_ways(sender, Link::new(100_000, 100));
    let rooms = world.standbys(1);
    world.run(5.0);
    assert_eq!(world[rooms[0]].copied(), 1);
}

#[test]
#[ignore = "slow"]
fn music_continues_when_the_sender_returns_on_a_slow_link() {
    for count in [2, 10] {
        let (mut world, sender) = station();
        world.limit_both_ways(sender, Link::new(500 * count as u64, 100));
        let rooms = world.standbys(count);
        // The rooms hold the music of the sender's absence, and little more.
        world.until("a reserve", |world| {
            let played = world[rooms[0]].heard.len() as u64;
            let has_reserve = |room: &Id| world.held(*room) > played + 16 * FRAMES_PER_SECOND;
            rooms.iter().all(has_reserve)
        });
        world.set_cut_off(sender, true);
        world.run(12.0);
        world.limit_both_ways(sender, Link::new(2_000, 100));
        world.set_cut_off(sender, false);
        world.run(40.0);
        world.assert_unbroken(&rooms);
    }
}

#[test]
#[ignore = "slow"]
fn song_continues_when_the_sender_returns_after_the_copies_have_run_out() {
    let (mut world, sender) = station();
    world.limit_both_ways(sender, Link::new(1_000, 100));
    let rooms = world.standbys(2);
    world.run(4.0);
    world.set_cut_off(sender, true);
    world.run(12.0);
    world.limit_both_ways(sender, Link::new(2_000, 100));
    world.set_cut_off(sender, false);
    world.run(5.0);
    for room in &rooms {
        let (_, first, count) = *world[*room].runs().last().unwrap();
        assert!(
            first + count > 10 * FRAMES_PER_SECOND,
            "the song has begun anew"
        );
        world[*room].heard.clear();
    }
    world.run(30.0);
    world.assert_unbroken(&rooms);
}

#[test]
#[ignore = "slow"]
fn room_keeps_what_has_arrived_of_a_piece_that_breaks_off() {
    let (mut world, sender) = station();
    world.limit(sender, Direction::Up, Link::new(100_000, 100));
    let room = world.listen("hall", &flags());
    let bytes_held = |world: &mut World| world[room].member().frames.bytes_held();
    world.until("large pieces", |world| bytes_held(world) > 1 << 20);
    // The next piece was sized for the fast link, and takes seconds on this one.
    world.limit(sender, Direction::Up, Link::new(500, 100));
    world.run(1.5);
    let before = bytes_held(&mut world);
    world.set_cut_off(sender, true);
    world.run(3.0);
    let kept = bytes_held(&mut world) - before;
    assert!(
        kept >= FRAMES_PER_SECOND * PACKET_BYTES as u64,
        "{kept} bytes"
    );
}

#[test]
#[ignore = "slow"]
fn room_on_a_slow_link_gets_a_long_queue() {
    let mut world = World::new();
    let songs = Vec::from_iter((0..3_000).map(|n| format!("a song with the number {n}")));
    for song in &songs {
        world.disk.put(song, 600);
    }
    let sender = world.send("laptop", &songs, &flags());
    world.run(10.0);
    world.limit_both_ways(sender, Link::new(500, 400));
    let room = world.listen("hall", &flags());
    world.run(30.0);
    assert_eq!(world.queue(room)["total"], world.queue(sender)["total"]);
    assert!(world.held(room) > 0);
}
