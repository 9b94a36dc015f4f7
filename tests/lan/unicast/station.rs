//! A sender and its rooms, checked against the song itself because a capture of the multicast group need not contain it.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::ops::Range;

use serde_json::Value;
use testkit::wav::{self, Block};
use testkit::{Lan, Process, TIMEOUT, reference, wait_until};

use crate::network::common::listener_name;
use crate::repair::tuning::first_frame;
use crate::takeover::song::Song;

/// The sender's host.
pub(crate) const SENDER: usize = 0;

/// Rooms that tune in together share the leader's repair budget for their first buffer, so its frames are not judged.
const TUNING_BLOCKS: usize = 25;

/// A station with a recording room on every host but the sender's.
pub(crate) struct Station {
    /// `nodes[n]` runs on host number `n`.
    pub(crate) nodes: Vec<Process>,
    /// Dropped last, because nodes print their files from its folder after a failure.
    pub(crate) lan: Lan,
}

impl Station {
    /// Sends `song` with the flags `send`, and then starts the rooms with the flags `listen`. Returns when all of them play.
    pub(crate) fn start(lan: Lan, song: &Song, send: &[&str], listen: &[&str]) -> Station {
        let path = song.save(&lan, "song");
        let sender = lan.start(SENDER, "sender", &[&["send", &path], send].concat());
        Station::with_rooms(lan, sender, listen)
    }

    /// Like [`Station::start`], but `song` is live sound, of which no room can have a copy.
    pub(crate) fn live(lan: Lan, song: &Song, send: &[&str], listen: &[&str]) -> Station {
        let input = File::open(song.save(&lan, "live")).unwrap();
        let arguments = [&["send", "--live", "-"], send].concat();
        let sender = lan.start_with(SENDER, "sender", &arguments, |command| {
            command.stdin(input);
        });
        Station::with_rooms(lan, sender, listen)
    }

    /// Starts the rooms of a sender that is already running. Returns when all of them play.
    pub(crate) fn with_rooms(lan: Lan, sender: Process, flags: &[&str]) -> Station {
        sender.wait_event("on_air");
        let mut nodes = vec![sender];
        nodes.extend((1..lan.hosts.len()).map(|host| {
            let name = listener_name(host);
            lan.listen(host, &name, &[&["--name", &name], flags].concat())
        }));
        for room in &nodes[1..] {
            room.wait_event("tuned_in");
        }
        Station { nodes, lan }
    }

    /// The hosts of the rooms.
    pub(crate) fn rooms(&self) -> Range<usize> {
        1..self.nodes.len()
    }

    /// Waits until every room holds the whole song and has played `frames`.
    pub(crate) fn wait_copies_and_frames(&self, frames: u64) {
        for room in &self.nodes[1..] {
            wait_until("a complete copy", || room.has_copy());
        }
        self.wait_frames(frames);
    }

    /// Waits until every room has played `frames` since it started.
    pub(crate) fn wait_frames(&self, frames: u64) {
        for room in &self.nodes[1..] {
            room.wait_event_that("stats", |stats| stats["received"].as_u64() >= Some(frames));
        }
    }

    /// Waits until the music has ended and every room has exited.
    pub(crate) fn end(&self) {
        for room in &self.nodes[1..] {
            room.wait_for_code(0);
        }
    }

    /// The leaders that the rooms reported last.
    pub(crate) fn leaders(&self) -> BTreeSet<String> {
        let last = |room: &Process| room.events_named("leader").pop().unwrap();
        let leaders = self.nodes[1..].iter().map(last);
        leaders.map(|event| event["leader"].to_string()).collect()
    }

    /// The number of events called `name`, in all rooms together.
    pub(crate) fn count(&self, name: &str) -> usize {
        let rooms = self.nodes[1..].iter();
        rooms.map(|room| room.events_named(name).len()).sum()
    }

    /// For each room, the number of frames of `sent`, after [`TUNING_BLOCKS`], that it did not play exactly.
    pub(crate) fn gaps(&self, sent: &[Block]) -> Vec<usize> {
        let gaps = |host: usize| self.wrong_frames(host, sent).len();
        self.rooms().map(gaps).collect()
    }

    /// The positions in `sent` of one room's [gaps](Station::gaps), including the frames by which its recording is too short or too long.
    pub(crate) fn wrong_frames(&self, host: usize, sent: &[Block]) -> Vec<usize> {
        let heard = wav::read_blocks(&self.lan.wav(&listener_name(host)));
        let first = first_frame(&self.nodes[host]);
        let expected = &sent[first..];
        let mut wrong = reference::different(&heard, expected);
        wrong.retain(|block| *block >= TUNING_BLOCKS);
        wrong.extend(heard.len().min(expected.len())..heard.len().max(expected.len()));
        wrong.into_iter().map(|block| first + block).collect()
    }

    /// Waits for the end. Every room must have played exactly `song` once it had tuned in.
    #[track_caller]
    pub(crate) fn assert_plays_to_the_end(&self, song: &Song) {
        self.end();
        assert_eq!(self.gaps(&decode(song)), vec![0; self.rooms().len()]);
    }

    /// The rooms that the web page on `host` lists.
    pub(crate) fn listed_rooms(&self, host: usize) -> Vec<Value> {
        let page = (self.lan.hosts[host].ip, 7777);
        let mut stream = self.lan.hosts[host].enter(move || TcpStream::connect(page).unwrap());
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        let request = format!(
            "GET /api/v1/rooms HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n\r\n",
            page.0
        );
        stream.write_all(request.as_bytes()).unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        let (_, body) = response.split_once("\r\n\r\n").unwrap();
        let body: Value = serde_json::from_str(body).unwrap();
        body["rooms"].as_array().expect(&response).clone()
    }
}

/// The blocks that a room plays if it gets every frame of `song`.
pub(crate) fn decode(song: &Song) -> Vec<Block> {
    reference::decode_payloads(song.payloads.iter())
}
