//! One sender and one listener on a lossy network, with the gaps and the repair traffic that result.
//!
//! It uses the same nodes, players and run loops as `world`, but only the checks that concern repairs, so a million frames take seconds.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use lanradio_core::engine::EngineOutput;
use lanradio_core::station::node::{Fetch, NodeOutput};
use lanradio_core::station::queue::{EntryId, Label, Place, Turn};
use lanradio_core::station::random::Random;
use lanradio_core::station::replication::PlanRequest;
use lanradio_core::station::supplier::NewSong;
use lanradio_wire::control::Message;
use lanradio_wire::ids::Numbering;
use lanradio_wire::media::MediaPacket;
use lanradio_wire::{FrameIndex, TrackId};

use super::channel::{Channel as Way, Loss};
use crate::simulator::host::{Heard, Host, LocalClock, config, payload, sound};
use crate::simulator::source::finished;
use crate::simulator::world::{Channel, Packet};

const SENDER: usize = 0;
const LISTENER: usize = 1;
/// The looped playlist: two songs, of 3 and 2 minutes.
const TRACKS: [(TrackId, u64); 2] = [(TrackId([0xA; 16]), 9_000), (TrackId([0xB; 16]), 6_000)];
/// The lossless period at the start, in which the listener tunes in and copies.
const CALM_US: u64 = 5_000_000;
/// The number of sent frames that are kept for comparison.
const REMEMBERED: usize = 1_024;
/// The shortest packet delay.
const LEAST_DELAY_US: u64 = 50;
/// The longest delay of a wake-up.
const LATE_US: u64 = 300;

/// One cell of a table.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Setup {
    pub(crate) loss: Loss,
    /// Whether packets from the listener are lost too.
    pub(crate) both_ways: bool,
    pub(crate) buffer_ms: u64,
    /// The longest packet delay. Each packet's delay is random, so packets are reordered.
    pub(crate) delay_us: u64,
    /// Whether the listener is a standby that has copied everything.
    pub(crate) replica: bool,
    pub(crate) frames: u64,
    pub(crate) seed: u64,
}

/// The results of one run.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    /// Frames that have reached their play time.
    pub(crate) decided: u64,
    pub(crate) concealed: u64,
    /// Concealed frames that no repair could have saved, because one burst lasted for their whole buffer.
    pub(crate) hopeless: u64,
    /// Frames of the stream that did not reach the listener.
    pub(crate) lost: u64,
    pub(crate) nacks: u64,
    pub(crate) repairs: u64,
    /// Repairs of frames that the listener already had.
    pub(crate) needless: u64,
    /// The times from the first NACK to the repair in microseconds, sorted.
    pub(crate) latencies_us: Vec<u32>,
}

impl Tally {
    /// The given percentile of the repair latency, in milliseconds.
    pub(crate) fn latency_ms(&self, percent: usize) -> Option<f64> {
        let at = (self.latencies_us.len() * percent).div_ceil(100);
        let us = self.latencies_us.get(at.checked_sub(1)?)?;
        Some(f64::from(*us) / 1_000.0)
    }
}

/// A packet or an HTTP request in flight.
enum InFlight {
    Packet(usize, Packet),
    Plan(PlanRequest),
    Frames(TrackId, u64),
}

/// A frame as it was sent.
struct SentFrame {
    index: FrameIndex,
    sent_us: u64,
    packet: (u16, u32, Vec<u8>),
}

struct Pair {
    setup: Setup,
    now_us: u64,
    hosts: [Host; 2],
    wake_at: [Option<u64>; 2],
    in_flight: BTreeMap<(u64, u64), InFlight>,
    number: u64,
    random: Random,
    /// The channels to the listener and from it. `None` during the lossless period.
    ways: Option<[Way; 2]>,
    said: VecDeque<SentFrame>,
    before: Option<FrameIndex>,
    /// When the listener first asked for a frame.
    asked_us: BTreeMap<FrameIndex, u64>,
    tally: Tally,
}

/// Runs one cell.
pub(crate) fn run(setup: Setup) -> Tally {
    let mut pair = Pair::new(setup);
    while pair.now_us < CALM_US || !pair.is_ready() {
        assert!(pair.now_us < CALM_US * 4, "{setup:?}: never ready");
        pair.step();
    }
    let calm = std::mem::take(&mut pair.tally);
    assert_eq!(calm.concealed, 0, "{setup:?}");
    pair.begin_losing();
    while pair.tally.decided < setup.frames {
        pair.step();
    }
    let mut tally = pair.tally;
    tally.latencies_us.sort_unstable();
    tally
}

impl Pair {
    fn new(setup: Setup) -> Pair {
        let mut random = Random::new(setup.seed);
        let mut host = |number: usize| {
            let sends = number == SENDER;
            let mut config = config(number, 0, setup.seed);
            config.sends = sends;
            config.standby = sends || setup.replica;
            config.buffer = Duration::from_millis(setup.buffer_ms);
            let clock = LocalClock {
                offset_us: (random.bits() % 1_000_000_000) as i64,
                ppm: if sends { -70 } else { 40 },
            };
            Host::start(config, !sends, clock, 0, 0)
        };
        let mut hosts = [host(SENDER), host(LISTENER)];
        let sender = &mut hosts[SENDER];
        for (track, frames) in TRACKS {
            for k in 0..frames {
                sender.shelf.insert(track, k, &payload(track, k));
            }
            let (node, id) = (&mut sender.engine, EntryId(track.0));
            node.add_song(&NewSong {
                intent: Default::default(),
                id,
                source: None,
                is_listed: true,
                turn: Turn::Looped,
                place: Place::End,
                label: Label::new("a song", ""),
            });
            assert_eq!(node.begin_encoding(id, 0), Some(track));
            node.handle_encoder(track, finished(frames));
        }
        sender.engine.set_listing(false);
        Pair {
            setup,
            now_us: 0,
            hosts,
            wake_at: [Some(0), Some(0)],
            in_flight: BTreeMap::new(),
            number: 0,
            random,
            ways: None,
            said: VecDeque::new(),
            before: None,
            asked_us: BTreeMap::new(),
            tally: Tally::default(),
        }
    }

    /// Whether the listener is playing and, if it has a replica, has copied everything.
    fn is_ready(&self) -> bool {
        let all: u64 = TRACKS.iter().map(|(_, frames)| frames).sum();
        let sender = self.hosts[SENDER].engine.node();
        let complete = || {
            sender
                .roster()
                .peers()
                .any(|(_, peer)| peer.readiness.complete)
        };
        let copied =
            !self.setup.replica || self.hosts[LISTENER].shelf.frames() == all && complete();
        copied && self.before.is_some()
    }

    fn begin_losing(&mut self) {
        let Setup { loss, seed, .. } = self.setup;
        // A burst blocks both directions at once, whereas random loss is independent in each.
        let seeds = match loss {
            Loss::Random(_) => [seed ^ 0xD0, seed ^ 0x0B],
            Loss::Bursts(_) => [seed ^ 0xD0; 2],
        };
        self.ways = Some(seeds.map(|seed| Way::new(loss, seed, self.now_us)));
    }

    /// Runs the next event: an arrival or a wake-up.
    fn step(&mut self) {
        let woken = (0..2).filter_map(|host| Some((self.wake_at[host]?, host)));
        let woken = woken.min().expect("somebody always waits for something");
        let coming = self.in_flight.first_key_value().map(|(at, _)| *at);
        match coming.filter(|(at, _)| *at <= woken.0) {
            Some(key) => {
                self.now_us = key.0;
                let what = self.in_flight.remove(&key).expect("the first one");
                self.deliver(what);
            }
            None => {
                self.now_us = woken.0;
                self.wake(woken.1);
            }
        }
    }

    fn deliver(&mut self, what: InFlight) {
        match what {
            InFlight::Packet(to, packet) => {
                if to == LISTENER
                    && let Some(repair) = repair(&packet)
                {
                    self.record_repair(&repair);
                }
                self.hosts[to].hear(&packet, self.now_us);
                self.wake(to);
            }
            InFlight::Plan(request) => {
                let now = self.hosts[SENDER].clock.local(self.now_us);
                if let Some(bytes) = self.hosts[SENDER].engine.plan_bytes(request, now) {
                    let listener = &mut self.hosts[LISTENER];
                    let now = listener.clock.local(self.now_us);
                    let result = listener.engine.handle_plan(request.digest, &bytes, now);
                    result.expect("the plan that was asked for");
                }
                self.wake(LISTENER);
            }
            InFlight::Frames(track, first) => {
                let copied = self.hosts[SENDER].shelf.copy_from(track, first, 500);
                let listener = &mut self.hosts[LISTENER];
                let came = !copied.is_empty();
                for (k, payload) in (first..).zip(copied) {
                    listener.shelf.insert(track, k, &payload);
                }
                let now = listener.clock.local(self.now_us);
                listener.engine.handle_frames(came, None, now);
                self.wake(LISTENER);
            }
        }
    }

    /// Records the latency of a requested repair that has arrived, or counts the repair as needless.
    fn record_repair(&mut self, repair: &[u8]) {
        let (index, _) = frame(repair);
        let Some(asked_us) = self.asked_us.get(&index) else {
            return;
        };
        let player = self.hosts[LISTENER].engine.selector().player();
        if player.is_some_and(|player| !player.frames().contains(index)) {
            let latency_us = self.now_us - asked_us;
            self.tally.latencies_us.push(latency_us as u32);
        } else {
            self.tally.needless += 1;
        }
    }

    /// One turn of a host's run loop.
    fn wake(&mut self, number: usize) {
        self.hosts[number].turn(self.now_us);
        self.act(number);
        self.listen();
        let late = self.random.bits() % LATE_US;
        let host = &self.hosts[number];
        let at = host.engine.poll_timeout().map(|at| host.clock.true_us(at));
        self.wake_at[number] = at.map(|at| at.max(self.now_us) + late);
    }

    fn act(&mut self, number: usize) {
        while let Some(output) = self.hosts[number].engine.poll_output() {
            match output {
                EngineOutput::Node(output) => self.carry_out(number, output),
                EngineOutput::Player(decision) => self.hosts[number].listen(&decision),
                _ => {}
            }
        }
    }

    fn carry_out(&mut self, number: usize, output: NodeOutput) {
        match output {
            NodeOutput::Media(frame) => {
                let bytes = frame.to_bytes();
                if number == SENDER {
                    self.remember(&bytes);
                }
                self.send(number, Channel::Media, bytes);
            }
            NodeOutput::Control { to, message } => {
                let channel = to.map_or(Channel::Control, |_| Channel::Unicast);
                let bytes = message.to_bytes();
                self.count(number, channel, &bytes);
                self.send(number, channel, bytes);
            }
            NodeOutput::Fetch(Fetch::Plan { request, .. }) => self.fetch(InFlight::Plan(request)),
            NodeOutput::Fetch(Fetch::Frames { asset, first, .. }) => {
                self.fetch(InFlight::Frames(asset.id(), first));
            }
            NodeOutput::Event(_) | NodeOutput::Rtcp(_) | NodeOutput::Repair(_) => {}
            NodeOutput::Propose { .. } => unreachable!("one sender"),
        }
    }

    /// HTTP requests always succeed, whatever the network drops.
    fn fetch(&mut self, what: InFlight) {
        let at = self.now_us + 2_000 + self.random.bits() % 4_000;
        self.number += 1;
        self.in_flight.insert((at, self.number), what);
    }

    fn send(&mut self, from: usize, channel: Channel, bytes: Vec<u8>) {
        let to = 1 - from;
        let more_us = self.random.bits() % (self.setup.delay_us - LEAST_DELAY_US + 1);
        let arrived_us = self.now_us + LEAST_DELAY_US + more_us;
        let lossy = to == LISTENER || self.setup.both_ways;
        if let Some(ways) = self.ways.as_mut().filter(|_| lossy)
            && ways[from].drops(self.now_us)
        {
            self.tally.lost += u64::from(channel == Channel::Media && to == LISTENER);
            return;
        }
        let packet = Packet {
            channel,
            from,
            bytes,
            arrived_us,
        };
        self.number += 1;
        self.in_flight
            .insert((arrived_us, self.number), InFlight::Packet(to, packet));
    }

    fn remember(&mut self, bytes: &[u8]) {
        let (index, packet) = frame(bytes);
        let sent_us = self.now_us;
        self.said.push_back(SentFrame {
            index,
            sent_us,
            packet,
        });
        if self.said.len() > REMEMBERED {
            self.said.pop_front();
        }
    }

    fn said(&self, index: FrameIndex) -> Option<&SentFrame> {
        let at = self.said.binary_search_by_key(&index, |said| said.index);
        self.said.get(at.ok()?)
    }

    /// Counts NACKs and repairs, and asserts that each repair matches the frame that was on air.
    fn count(&mut self, number: usize, channel: Channel, bytes: &[u8]) {
        match Message::parse(bytes).expect("our own message") {
            Message::Nack(nack) => {
                self.tally.nacks += 1;
                for index in nack.frames() {
                    self.asked_us.entry(index).or_insert(self.now_us);
                }
                while self.asked_us.len() > REMEMBERED {
                    self.asked_us.pop_first();
                }
            }
            Message::Repair(repair) => {
                assert!(number == SENDER && channel == Channel::Unicast);
                let (index, packet) = frame(&repair.packet);
                let said = self.said(index).expect("only what was on air is repaired");
                assert_eq!(said.packet, packet, "frame {index}");
                self.tally.repairs += 1;
            }
            _ => {}
        }
    }

    /// Checks and counts the frames that the listener has played or concealed.
    fn listen(&mut self) {
        let heard = std::mem::take(&mut self.hosts[LISTENER].heard);
        for heard in heard {
            let index = match heard {
                Heard::Played(index, what) => {
                    let said = self.said(index).expect("what is played was on air");
                    assert_eq!(sound(&said.packet.2), what, "frame {index}");
                    index
                }
                Heard::Concealed(index) => {
                    self.tally.concealed += 1;
                    self.tally.hopeless += u64::from(self.is_hopeless(index));
                    index
                }
                Heard::OffAir | Heard::Rewound | Heard::Hushed(_) => {
                    panic!("{:?}: {heard:?}", self.setup)
                }
            };
            self.tally.decided += 1;
            let follows = self.before.is_none_or(|before| index == before.plus(1));
            assert!(follows, "{:?}: {index} after {:?}", self.setup, self.before);
            self.before = Some(index);
        }
    }

    /// Whether the channel was closed from the time a frame was sent until its play time.
    fn is_hopeless(&self, index: FrameIndex) -> bool {
        let sent_us = self.said(index).map(|said| said.sent_us);
        let ways = self.ways.as_ref();
        sent_us.zip(ways).is_some_and(|(sent_us, ways)| {
            ways[SENDER].was_closed(sent_us, sent_us + self.setup.buffer_ms * 1_000)
        })
    }
}

/// The frame's packet, if this is a repair.
fn repair(packet: &Packet) -> Option<Vec<u8>> {
    if packet.channel == Channel::Media {
        return None;
    }
    match Message::parse(&packet.bytes) {
        Ok(Message::Repair(repair)) => Some(repair.packet),
        _ => None,
    }
}

/// A packet's frame index, and the fields that must be equal in every packet of that frame.
fn frame(bytes: &[u8]) -> (FrameIndex, (u16, u32, Vec<u8>)) {
    let packet = MediaPacket::parse(bytes).expect("our own packet");
    let numbering = Numbering::of(packet.station);
    let index = numbering.index(packet.element.index_high, packet.seq);
    let said = (packet.seq.0, packet.timestamp.0, packet.payload.to_vec());
    (index, said)
}
