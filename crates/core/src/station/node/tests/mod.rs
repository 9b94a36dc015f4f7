//! Tests of one node in virtual time. The harness logs each output with the time at which the node produced it.

mod bridging;
mod clock_sync;
mod encoding_order;
mod forged;
mod founding;
mod one_offs;
mod polling;
mod proposals;
mod repairing;
mod reporting;
mod sources;
mod transmit;

use std::collections::BTreeMap;

use super::*;
use crate::station::queue::{
    Entry, EntryId, Finished, Label, Op, Packets, Place, Proposal, ProposalError, Turn,
};
use crate::station::supplier::{EncoderEvent, NewSong};
use lanradio_wire::control::EndReason;
use lanradio_wire::control::{Heartbeat, Hello, State};
use lanradio_wire::election::TakeoverReadiness;
use lanradio_wire::ids::{NodeId, Numbering, PlanDigest, Slot};
use lanradio_wire::media::Flags;
use lanradio_wire::media::MediaPacket;
use lanradio_wire::report::Report;
use lanradio_wire::{FrameIndex, Term, TrackId};

const NODE: NodeId = NodeId(0x5555_5555_0000_0001);
const STATION: StationId = StationId(0x1234_5678);
/// The node's start time. It is not 0, because local clocks do not begin there.
const START: Instant = Instant::from_micros(77_000_123);
/// The time at which the node goes on air if its source is ready.
const ON_AIR: Instant = Instant::from_micros(77_250_123);

fn config() -> Config {
    Config {
        node: NODE,
        name: "kitchen".into(),
        station: STATION,
        sends: true,
        standby: true,
        priority: 0,
        quorum: 1,
        http_port: 0,
        seed: 1,
        buffer: Duration::from_millis(500),
        first_frame: FrameIndex(0),
    }
}

fn at_ms(ms: u64) -> Instant {
    ON_AIR + Duration::from_millis(ms)
}

fn track(n: u8) -> TrackId {
    TrackId([n; 16])
}

/// The entry whose first encoding is `track(n)`.
fn song(n: u8) -> EntryId {
    EntryId([n; 16])
}

fn finished(frames: u64) -> Finished {
    Finished {
        frames,
        hash: [7; 32],
    }
}

/// Song `n` of another node. If `frames` is `None`, the song is still being encoded.
fn encoded_entry(owner: NodeId, n: u8, frames: Option<u64>) -> Entry {
    let packets = Packets {
        finished: frames.map(finished),
        ..Packets::begun_by(owner)
    };
    Entry {
        packets: Some(Box::new(packets)),
        ..Entry::new(
            song(n),
            owner,
            Turn::Once,
            &Label::new(&format!("title {n}"), ""),
        )
    }
}

/// The hello of a node that is not founding a station.
fn hello_of(node: NodeId, station: Option<StationId>, readiness: TakeoverReadiness) -> Hello {
    Hello {
        node,
        name: "another".into(),
        founding: false,
        station,
        standing: readiness,
        held_to: None,
    }
}

fn addr(host: u8) -> SocketAddr {
    SocketAddr::from(([192, 0, 2, host], 40_000))
}

/// A frame store in which each payload identifies its frame: the track number, then `k`.
#[derive(Default)]
struct Shelf(BTreeMap<TrackId, Vec<[u8; 5]>>);

impl Frames for Shelf {
    fn packet(&self, track: TrackId, k: u64) -> Option<&[u8]> {
        Some(
            self.0
                .get(&track)?
                .get(usize::try_from(k).ok()?)?
                .as_slice(),
        )
    }

    fn held_from(&self, track: TrackId, k: u64) -> u64 {
        self.end(track).saturating_sub(k)
    }

    fn end(&self, track: TrackId) -> u64 {
        self.0.get(&track).map_or(0, |frames| frames.len() as u64)
    }
}

/// A media packet as it was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Sent {
    at: Instant,
    index: FrameIndex,
    slot: Slot,
    marker: bool,
    last_of_track: bool,
    plan: PlanDigest,
    track: u8,
    k: u32,
}

struct Bench {
    node: Node,
    shelf: Shelf,
    now: Instant,
    log: Vec<(Instant, NodeOutput)>,
    /// The turn given to songs that are added from now on.
    turn: Turn,
    /// The latest encoding of each song that this node has begun.
    encodings: BTreeMap<u8, TrackId>,
}

impl Bench {
    fn new(config: Config, start: Instant) -> Bench {
        let node = Node::new(config, start);
        let mut bench = Bench {
            node,
            shelf: Shelf::default(),
            now: start,
            log: Vec::new(),
            turn: Turn::Once,
            encodings: BTreeMap::new(),
        };
        bench.drain();
        bench
    }

    /// A node with these finished tracks.
    fn with_tracks(config: Config, frames: &[u64]) -> Bench {
        Bench::with_tracks_at(START, config, frames)
    }

    fn with_tracks_at(start: Instant, config: Config, frames: &[u64]) -> Bench {
        Bench::new(config, start).supplied_with(Turn::Once, frames)
    }

    /// A node with a loop of these finished tracks.
    fn with_loop(config: Config, frames: &[u64]) -> Bench {
        Bench::new(config, START).supplied_with(Turn::Looped, frames)
    }

    fn supplied_with(mut self, turn: Turn, frames: &[u64]) -> Bench {
        self.turn = turn;
        for (n, &frames) in (0..).zip(frames) {
            self.add(n);
            self.finish(n, frames);
        }
        self.node.set_listing(false);
        self
    }

    /// Adds a song, and begins to encode it.
    fn add(&mut self, n: u8) {
        self.list(n);
        self.begin(n);
    }

    fn list(&mut self, n: u8) {
        self.list_as(n, Label::new(&format!("title {n}"), "artist"));
    }

    fn list_as(&mut self, n: u8, label: Label) {
        self.node.add_song(&NewSong {
            intent: Default::default(),
            id: song(n),
            source: None,
            is_listed: true,
            turn: self.turn,
            place: Place::End,
            label,
        });
    }

    fn begin(&mut self, n: u8) {
        let encoding = self.node.begin_encoding(song(n)).unwrap();
        self.encodings.insert(n, encoding);
    }

    fn encoding(&self, n: u8) -> TrackId {
        self.encodings.get(&n).copied().unwrap_or(track(n))
    }

    fn stock(&mut self, n: u8, frames: u64) {
        let shelf = self.shelf.0.entry(self.encoding(n)).or_default();
        for k in shelf.len() as u32..frames as u32 {
            let [a, b, c, d] = k.to_be_bytes();
            shelf.push([n, a, b, c, d]);
        }
    }

    fn grow(&mut self, n: u8, frames: u64) {
        self.stock(n, frames);
        self.node.handle_packets();
    }

    fn finish(&mut self, n: u8, frames: u64) {
        self.stock(n, frames);
        let event = EncoderEvent::Finished(finished(frames));
        self.node.handle_encoder(self.encoding(n), event);
    }

    /// Fetches the plan that `leader` holds.
    fn fetch_plan(&mut self, leader: &mut Bench, now: Instant) {
        let (session, digest) = (&self.node.ctx.session, leader.node.plan().digest());
        let request = session.sync.request(&session.plan, digest);
        let plan = leader.node.plan_bytes(request, leader.now).unwrap();
        self.node.handle_plan(digest, &plan, now).unwrap();
    }

    /// Hands this leader another node's proposal of `entries`. The proposal announces more songs if any entry is still growing.
    fn is_offered(&mut self, entries: &[Entry], leaves: bool) -> Result<(), ProposalError> {
        let queue = self.node.plan().queue();
        let op = |entry: &Entry| match queue.get(entry.id) {
            None => Op::Add(vec![entry.clone().into()], Place::End),
            Some(_) if entry.frames() == Some(0) => Op::Remove(entry.id),
            Some(_) => Op::Update(entry.clone().into()),
        };
        let is_growing = |entry: &Entry| entry.packets.is_some() && entry.frames().is_none();
        let proposal = Proposal {
            node: entries[0].owner,
            number: None,
            ops: entries.iter().map(op).collect(),
            is_adding: entries.iter().any(is_growing),
            leaves,
            replaces: false,
        };
        let bytes = proposal.to_bytes();
        let result = self.node.handle_proposal(&bytes, self.now);
        self.wake(self.now);
        result
    }

    /// The songs that were on air, in order.
    fn songs_sent(&self) -> Vec<u8> {
        let mut songs: Vec<u8> = self.media().iter().map(|sent| sent.track).collect();
        songs.dedup();
        songs
    }

    fn warnings(&self) -> Vec<String> {
        let warnings = self.events().into_iter().filter_map(|event| match event {
            Event::Warning(text) => Some(text),
            _ => None,
        });
        warnings.collect()
    }

    /// Wakes the node once at `now`, whether or not a timeout is due.
    fn wake(&mut self, now: Instant) {
        self.now = now;
        self.node.handle_timeout(now, &self.shelf);
        self.drain();
    }

    /// Wakes the node whenever it asks, up to and including `until`.
    fn run_until(&mut self, until: Instant) {
        while let Some(at) = self.node.poll_timeout().filter(|&at| at <= until) {
            let before = self.log.len();
            self.wake(at.max(self.now));
            let asks_again = self.node.poll_timeout().is_some_and(|next| next <= at);
            assert!(
                self.log.len() > before || !asks_again,
                "a wake for nothing, again and again, at {at}"
            );
        }
        self.now = until.max(self.now);
    }

    fn drain(&mut self) {
        while let Some(output) = self.node.poll_output() {
            self.log.push((self.now, output));
        }
    }

    fn hear(&mut self, beat: &Heartbeat) {
        let message = Message::Heartbeat(Box::new(beat.clone()));
        self.node
            .handle_control(addr(9), &message, self.now, self.now);
        self.drain();
    }

    fn leave(&mut self) {
        self.node.handle_leave(self.now);
        self.drain();
    }

    fn media(&self) -> Vec<Sent> {
        let numbering = Numbering::of(self.node.ctx.config.station);
        let first = self.node.ctx.config.first_frame;
        let sent = self.log.iter().filter_map(|(at, output)| {
            let NodeOutput::Media(frame) = output else {
                return None;
            };
            let packet = frame.packet();
            assert_eq!(packet.element.term, self.node.ctx.config.term().short());
            let [track, k @ ..] = packet.payload else {
                panic!("a payload")
            };
            Some(Sent {
                at: *at,
                index: numbering.index(packet.element.index_high, packet.seq),
                slot: numbering.slot(Slot(first.0), packet.timestamp).unwrap(),
                marker: packet.marker,
                last_of_track: packet.element.flags.has(Flags::LAST_OF_TRACK),
                plan: packet.element.plan,
                track: *track,
                k: u32::from_be_bytes(k.try_into().unwrap()),
            })
        });
        sent.collect()
    }

    /// The indices sent so far.
    fn indices(&self) -> Vec<u64> {
        self.media().iter().map(|sent| sent.index.0).collect()
    }

    fn controls(&self) -> Vec<(Instant, Option<SocketAddr>, Message)> {
        let controls = self.log.iter().filter_map(|(at, output)| match output {
            NodeOutput::Control { to, message } => Some((*at, *to, message.clone())),
            _ => None,
        });
        controls.collect()
    }

    /// The heartbeats to the group.
    fn beats(&self) -> Vec<(Instant, Heartbeat)> {
        let beats = self
            .controls()
            .into_iter()
            .filter_map(|(at, to, message)| match message {
                Message::Heartbeat(beat) if to.is_none() => Some((at, *beat)),
                _ => None,
            });
        beats.collect()
    }

    fn events(&self) -> Vec<Event> {
        let events = self.log.iter().filter_map(|(_, output)| match output {
            NodeOutput::Event(event) => Some(event.clone()),
            _ => None,
        });
        events.collect()
    }

    fn rtcp(&self) -> Vec<(Instant, Vec<u8>)> {
        let rtcp = self.log.iter().filter_map(|(at, output)| match output {
            NodeOutput::Rtcp(bytes) => Some((*at, bytes.clone())),
            _ => None,
        });
        rtcp.collect()
    }

    fn is_done(&self) -> bool {
        assert_eq!(
            self.node.poll_timeout().is_none(),
            self.log.last().unwrap().1 == NodeOutput::Event(Event::Done)
        );
        self.node.poll_timeout().is_none()
    }
}

impl Config {
    fn term(&self) -> Term {
        Term {
            counter: 1,
            leader: self.node,
        }
    }
}

/// A heartbeat of another station.
fn foreign_beat(leader: NodeId, young: bool, state: State) -> Heartbeat {
    let mut other = Bench::with_tracks(
        Config {
            node: leader,
            station: StationId(0xffff_0000),
            name: "office".into(),
            ..config()
        },
        &[100],
    );
    other.run_until(ON_AIR);
    let (_, beat) = other.beats().remove(0);
    Heartbeat {
        young,
        state,
        ..beat
    }
}

fn has_idled(bench: &Bench) -> usize {
    bench
        .events()
        .iter()
        .filter(|event| **event == Event::Idle)
        .count()
}
