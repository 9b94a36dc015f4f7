//! A leader with a long queue and its standby, which pass bytes to each other in memory and in virtual time.
//!
//! The `edits` scene of the figures includes this file too, so it names the crate through its parent module.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use super::station::node::{Config, Event, Fetch, Frames, Node, NodeOutput};
use super::station::queue::{EntryId, Finished, Label, Place, SourceId, Turn};
use super::station::random::Random;
use super::station::supplier::{EncoderEvent, NewSong};
use lanradio_wire::command::{Change, Repeat, UndoTarget};
use lanradio_wire::control::Message;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, StationId, TrackId};

const STATION: StationId = StationId(7);
/// The frames of each song: four minutes.
const LENGTH: u64 = 12_000;
/// The frames that each node encodes ahead: half an hour.
const AHEAD: u64 = 90_000;

/// An edit that a user makes at the standby.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Edit {
    Remove,
    AddLast,
    AddNext,
    Move,
    Next,
    Repeat,
    Shuffle,
    Clear,
    Undo,
}

/// The encodings, all of which both nodes hold.
#[derive(Default)]
struct Shelf(BTreeSet<TrackId>);

impl Frames for Shelf {
    fn packet(&self, track: TrackId, k: u64) -> Option<&[u8]> {
        (k < self.end(track)).then_some(&[0xfc; 320])
    }

    fn held_from(&self, track: TrackId, k: u64) -> u64 {
        self.end(track).saturating_sub(k)
    }

    fn end(&self, track: TrackId) -> u64 {
        if self.0.contains(&track) { LENGTH } else { 0 }
    }
}

pub(crate) struct Pair {
    /// The leader and the standby.
    nodes: [Node; 2],
    shelf: Shelf,
    random: Random,
    now: Instant,
    /// The commands, proposals and plans that have passed between the nodes. Periodic messages and HTTP headers do not count.
    bytes: usize,
    /// Songs from the middle of the queue that no edit has touched.
    untouched: Vec<EntryId>,
}

impl Pair {
    /// A station that plays the first of `count` songs.
    pub(crate) fn new(count: usize) -> Pair {
        let now = Instant::from_micros(1_000_000);
        let mut pair = Pair {
            nodes: [node(0, now), node(1, now)],
            shelf: Shelf::default(),
            random: Random::new(1),
            now,
            bytes: 0,
            untouched: Vec::new(),
        };
        for at in 0..count {
            while !pair.nodes[0].has_room_for_songs() {
                pair.step();
            }
            let id = pair.add(0, Place::End);
            if (count / 2..count / 2 + 400).contains(&at) {
                pair.untouched.push(id);
            }
        }
        pair.nodes[0].set_listing(false);
        pair.run_to(now + Duration::from_secs(1));
        pair.encode();
        pair.restart_standby();
        pair.run_for(Duration::from_secs(5));
        assert!(pair.is_in_step() && pair.nodes[1].plan().queue().len() == count);
        pair
    }

    /// Starts a new standby, and runs until it has loaded the queue. Returns the old standby.
    pub(crate) fn restart_standby(&mut self) -> Node {
        let old = std::mem::replace(&mut self.nodes[1], node(1, self.now));
        self.nodes[1].follow(Some(STATION));
        self.run_until(Pair::is_in_step);
        old
    }

    /// Makes an edit, and runs until both nodes have it. Returns the number of bytes that have passed between them.
    pub(crate) fn edit(&mut self, edit: Edit) -> usize {
        let queue = self.nodes[0].plan().queue();
        let bytes = self.bytes;
        let stamp = queue.stamp();
        let is_looped = queue.is_looped();
        let mut song = || TrackId::from(self.untouched.pop().unwrap());
        let change = match edit {
            Edit::AddLast => Err(Place::End),
            Edit::AddNext => Err(Place::Next),
            Edit::Remove => Ok(Change::Remove(song())),
            Edit::Move => Ok(Change::Move {
                song: song(),
                before: None,
            }),
            Edit::Next => Ok(Change::Next(None)),
            Edit::Repeat if is_looped => Ok(Change::Repeat(Repeat::Off)),
            Edit::Repeat => Ok(Change::Repeat(Repeat::All)),
            Edit::Shuffle => Ok(Change::Shuffle),
            Edit::Clear => Ok(Change::Clear),
            Edit::Undo => Ok(Change::Undo {
                target: UndoTarget::Latest(None),
                in_library: false,
            }),
        };
        let added = match change {
            Ok(change) => {
                assert!(self.nodes[1].handle_command(self.random.bits(), change, self.now));
                None
            }
            Err(place) => Some(self.add(1, place)),
        };
        self.run_until(|pair| {
            let queue = pair.nodes[1].plan().queue();
            let is_done = queue.stamp() != stamp && added.is_none_or(|id| queue.get(id).is_some());
            is_done && pair.is_in_step() && !pair.nodes[1].is_asking()
        });
        self.bytes - bytes
    }

    /// Lets the encoders catch up, and plays until the last edit is heard. It stops at a whole second, so that every edit waits equally
    /// long for the next heartbeat.
    pub(crate) fn settle(&mut self) {
        self.encode();
        let seconds = self.now.since(Instant::from_micros(0)).as_secs();
        self.run_to(Instant::from_micros((seconds + 2) * 1_000_000));
    }

    pub(crate) fn run_for(&mut self, duration: Duration) {
        self.run_to(self.now + duration);
    }

    fn run_to(&mut self, end: Instant) {
        self.run_until(|pair| {
            pair.nodes
                .iter()
                .filter_map(Node::poll_timeout)
                .all(|at| at > end)
        });
        self.now = end;
    }

    fn run_until(&mut self, is_done: impl Fn(&Pair) -> bool) {
        let limit = self.now + Duration::from_secs(60);
        while !is_done(self) {
            assert!(self.now < limit, "the nodes make no progress");
            self.step();
        }
    }

    fn is_in_step(&self) -> bool {
        let [leader, standby] = self.nodes.each_ref().map(Node::plan);
        standby.has_whole_queue()
            && (leader.digest(), leader.queue().stamp())
                == (standby.digest(), standby.queue().stamp())
    }

    fn add(&mut self, node: usize, place: Place) -> EntryId {
        let bits = self.random.bits();
        let id = EntryId((u128::from(bits) << 64 | u128::from(!bits)).to_be_bytes());
        let number = bits % 1_000_000;
        self.nodes[node].add_song(&NewSong {
            intent: Default::default(),
            id,
            source: (node == 0).then_some(SourceId(bits)),
            is_listed: node == 0,
            turn: Turn::Once,
            place,
            label: Label {
                album: format!("Greatest Hits {number:06}").into(),
                expected_frames: LENGTH,
                ..Label::new(
                    &format!("Symphony, No. {number:06}"),
                    &format!("Ensemble {number:06}"),
                )
            },
        });
        id
    }

    fn encode(&mut self) {
        for node in &mut self.nodes {
            for encoding in node.dispensable(|_| true) {
                node.handle_encoder(encoding, EncoderEvent::Dropped);
                self.shelf.0.remove(&encoding);
            }
            while let Some(job) = node
                .next_to_encode(&self.shelf, false, |_| true)
                .filter(|job| job.ready < AHEAD)
            {
                let encoding = node.begin_encoding(job.entry).unwrap();
                self.shelf.0.insert(encoding);
                let finished = Finished {
                    frames: LENGTH,
                    hash: [7; 32],
                };
                node.handle_encoder(encoding, EncoderEvent::Finished(finished));
            }
        }
    }

    /// Wakes the node with the earliest timeout, and delivers all resulting outputs.
    fn step(&mut self) {
        let due = [0, 1]
            .into_iter()
            .filter_map(|node| Some((self.nodes[node].poll_timeout()?, node)));
        let (at, node) = due.min().unwrap();
        self.now = self.now.max(at);
        self.nodes[node].handle_timeout(self.now, &self.shelf);
        while let Some((from, output)) = [0, 1]
            .into_iter()
            .find_map(|node| Some((node, self.nodes[node].poll_output()?)))
        {
            self.deliver(from, output);
        }
    }

    fn deliver(&mut self, from: usize, output: NodeOutput) {
        let now = self.now;
        let [sender, receiver] = self.nodes.get_disjoint_mut([from, 1 - from]).unwrap();
        match output {
            NodeOutput::Media(frame) => _ = receiver.handle_media(&frame.packet(), now, now),
            NodeOutput::Control { message, .. } => {
                let bytes = message.to_bytes();
                let addr = SocketAddr::from(([192, 0, 2, 1 + from as u8], 40_000));
                receiver.handle_control(addr, &Message::parse(&bytes).unwrap(), now, now);
                if matches!(
                    message,
                    Message::Command(_) | Message::Done(_) | Message::Hush(_)
                ) {
                    self.bytes += bytes.len();
                }
            }
            NodeOutput::Fetch(Fetch::Plan { request, .. }) => {
                self.bytes += request.target().len();
                if let Some(bytes) = receiver.plan_bytes(request, now) {
                    sender.handle_plan(request.digest, &bytes, now).unwrap();
                    self.bytes += bytes.len();
                }
            }
            NodeOutput::Fetch(Fetch::Frames { .. }) => sender.handle_frames(false, None, now),
            NodeOutput::Propose { bytes, .. } => {
                receiver.handle_proposal(&bytes, now).unwrap();
                self.bytes += bytes.len();
            }
            NodeOutput::Event(Event::Commanded { outcome, .. }) => outcome.unwrap(),
            _ => {}
        }
    }
}

fn node(number: u64, now: Instant) -> Node {
    let config = Config {
        node: NodeId((number + 1) << 32),
        name: "kitchen".into(),
        station: STATION,
        sends: number == 0,
        standby: true,
        priority: 0,
        quorum: 1,
        http_port: 8_080,
        seed: number,
        buffer: Duration::from_millis(500),
        first_frame: FrameIndex(0),
    };
    Node::new(config, now)
}

/// Edits that leave the queue as long as it was, so that even a full one has room for them. A pair lasts for 100 rounds.
pub(crate) const ROUND: [Edit; 8] = [
    Edit::Remove,
    Edit::AddLast,
    Edit::Remove,
    Edit::AddNext,
    Edit::Move,
    Edit::Next,
    Edit::Repeat,
    Edit::Repeat,
];
