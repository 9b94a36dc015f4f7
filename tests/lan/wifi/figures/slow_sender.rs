//! Rooms that tune in late must copy the song over the sender's slow link, and then survive the sender's death.

use std::thread::sleep;
use std::time::{Duration, Instant};

use testkit::figure::{Figure, Goal, Topic, record_all};
use testkit::{Lan, Process};

use crate::network::common::STANDBY;
use crate::takeover::song::Song;
use crate::unicast::station::{SENDER, Station, decode};

const ROOMS: usize = 3;
const LINK_KBIT_S: usize = 2_000;
const QUEUE: Duration = Duration::from_millis(100);
const SONG_S: usize = 80;
/// By then the sender has encoded the song, so each room is the whole song behind.
const LATE: Duration = Duration::from_secs(5);
/// The sender is killed when the rooms have copied the song, or else after this long.
const MAX_COPYING: Duration = Duration::from_secs(55);
/// A copy that only keeps the stream grows as fast as the music plays, so the bound is well above 1.
const MIN_GROWTH: f64 = 1.5;
const MAX_BYTES_RATIO: f64 = 1.5;
const FRAMES_PER_S: f64 = 50.0;

#[test]
#[ignore = "measured by make figures"]
fn late_rooms_copy_over_a_slow_link_and_take_over() {
    let song = Song::of(SONG_S);
    let lan = Lan::new(1 + ROOMS);
    let host = lan.hosts[SENDER].clone();
    host.limit_uplink(LINK_KBIT_S, QUEUE);
    let sender = lan.start(SENDER, "sender", &["send", &song.save(&lan, "song")]);
    sender.wait_event("on_air");
    let on_air = Instant::now();
    sleep(LATE);

    let (began, bytes_before) = (Instant::now(), host.sent_bytes());
    let station = Station::with_rooms(lan, sender, STANDBY);
    let rooms = &station.nodes[1..];
    while !rooms.iter().all(Process::has_copy) && began.elapsed() < MAX_COPYING {
        sleep(Duration::from_millis(100));
    }
    let least_held = rooms.iter().map(held_frames).min().unwrap();
    let (played, sent_bytes) = (frames_since(began), host.sent_bytes() - bytes_before);
    station.nodes[SENDER].kill();
    let killed_at = frames_since(on_air) as usize;
    for room in rooms {
        room.wait();
    }

    let sent = decode(&song);
    let lost = |counts: &dyn Fn(&usize) -> bool| {
        let lost = |room| {
            station
                .wrong_frames(room, &sent)
                .into_iter()
                .filter(counts)
                .count()
        };
        station.rooms().map(lost).max().unwrap() as f64
    };
    let song_bytes: usize = song.payloads.iter().map(Vec::len).sum();
    let needed_bytes = song_bytes as f64 * (ROOMS as f64 + played / song.payloads.len() as f64);
    record_all([
        figure(
            "Frames lost while three rooms copy from a sender with 2 Mbit/s",
            (lost(&|frame| *frame < killed_at), ""),
            Goal::AtMost(0.0),
        ),
        figure(
            "Growth of the slowest of those copies, relative to playing",
            (least_held as f64 / played, "times"),
            Goal::AtLeast(MIN_GROWTH),
        ),
        figure(
            "Bytes that this sender sends, relative to those needed",
            (sent_bytes as f64 / needed_bytes, "times"),
            Goal::AtMost(MAX_BYTES_RATIO),
        ),
        figure(
            "Frames lost after `kill -9` of this sender",
            (lost(&|frame| *frame >= killed_at), ""),
            Goal::AtMost(0.0),
        ),
    ]);
}

/// The frames that the room last reported for its copy.
fn held_frames(room: &Process) -> u64 {
    let last = room.events_named("replica").pop();
    last.map_or(0, |replica| replica["held"].as_u64().unwrap())
}

fn frames_since(start: Instant) -> f64 {
    start.elapsed().as_secs_f64() * FRAMES_PER_S
}

fn figure(what: &str, (value, unit): (f64, &'static str), goal: Goal) -> Figure {
    Figure {
        topic: Topic::Wifi,
        what: what.into(),
        unit,
        values: vec![value],
        compared_with: Vec::new(),
        goal: Some(goal),
        method: format!(
            "The sender's uplink is a token bucket with a queue of {} ms. The rooms tune in {} s into a song of {SONG_S} s. The sender is \
             killed when all have a copy, or else after {} s. The needed bytes are the Opus packets of three copies and of the stream \
             until then; the sent bytes include all headers. Lost frames are those of the worst room that differ from the song, after \
             its first 500 ms.",
            QUEUE.as_millis(),
            LATE.as_secs(),
            MAX_COPYING.as_secs()
        ),
    }
}
