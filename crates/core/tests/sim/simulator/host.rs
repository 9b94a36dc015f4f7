//! One machine: the program's own engine, and the frames that it holds.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use lanradio_core::engine::gate::Gate;
use lanradio_core::engine::{self, Datagram, Engine};
use lanradio_core::playout::player::{self, Decision};
use lanradio_core::station::node::{Config, Frames, Node};
use lanradio_core::station::plan::OnAir;
use lanradio_core::station::random::Random;
use lanradio_wire::asset::Asset;
use lanradio_wire::frames::{self, Recipe, Replica};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId, StationId, TrackId};

use crate::simulator::source::Source;
use crate::simulator::teller::Teller;
use crate::simulator::watch::Watch;
use crate::simulator::world::Packet;

/// Frames by track and number.
#[derive(Default)]
pub(crate) struct Shelf(BTreeMap<TrackId, Track>);

/// The frames of one track. They are stored without allocations, which would take a third of a run's time.
#[derive(Default)]
struct Track {
    packets: Vec<Option<[u8; 12]>>,
    /// The number of frames before the first hole.
    unbroken: usize,
}

impl Shelf {
    pub(crate) fn insert(&mut self, track: TrackId, k: u64, payload: &[u8]) {
        let Track { packets, unbroken } = self.0.entry(track).or_default();
        packets.resize(packets.len().max(k as usize + 1), None);
        packets[k as usize].get_or_insert(payload.try_into().expect("our own payload"));
        *unbroken += packets[*unbroken..]
            .iter()
            .map_while(Option::as_ref)
            .count();
    }

    pub(crate) fn retain(&mut self, is_kept: impl Fn(TrackId) -> bool) {
        self.0.retain(|track, _| is_kept(*track));
    }

    /// The number of frames stored.
    pub(crate) fn frames(&self) -> u64 {
        self.0
            .values()
            .map(|track| track.unbroken + track.packets[track.unbroken..].iter().flatten().count())
            .sum::<usize>() as u64
    }

    /// The highest end of any track, where the end is one past the last stored frame.
    pub(crate) fn most(&self) -> u64 {
        let ends = self.0.keys().map(|track| self.end(*track));
        ends.max().unwrap_or(0)
    }

    /// Up to `most` frames of a track, from `first` to the next hole.
    pub(crate) fn copy_from(&self, track: TrackId, first: u64, most: usize) -> Vec<[u8; 12]> {
        let held = self.held_from(track, first);
        (first..first + held)
            .take(most)
            .filter_map(|k| self.0[&track].packets[k as usize])
            .collect()
    }
}

impl Frames for Shelf {
    /// A voice replaces the music entirely. During a crossfade, the high half of the frame number is the outgoing song's.
    fn mix(
        &self,
        index: FrameIndex,
        recipe: &dyn Fn(FrameIndex) -> Recipe,
        _: Option<Instant>,
    ) -> Option<Vec<u8>> {
        let Recipe {
            music,
            outgoing,
            voice,
            ..
        } = recipe(index);
        let music = match music {
            frames::Sound::Stored(asset, k) => {
                let outgoing = outgoing.filter(|old| self.packet(old.track, old.packet).is_some());
                (asset.id(), k | outgoing.map_or(0, |old| old.packet << 32))
            }
            frames::Sound::Live(k) => (OnAir::Live.id(), k),
            frames::Sound::Silence => (OnAir::Silence.id(), 0),
        };
        let (track, k) = voice
            .filter(|(track, k)| self.packet(*track, *k).is_some())
            .unwrap_or(music);
        Some(payload(track, k))
    }

    fn packet(&self, track: TrackId, k: u64) -> Option<&[u8]> {
        Some(self.0.get(&track)?.packets.get(k as usize)?.as_ref()?)
    }

    fn held_from(&self, track: TrackId, k: u64) -> u64 {
        let Some(Track { packets, unbroken }) = self.0.get(&track) else {
            return 0;
        };
        let rest = packets.iter().skip(k as usize).map_while(Option::as_ref);
        unbroken
            .checked_sub(k as usize)
            .unwrap_or_else(|| rest.count()) as u64
    }

    fn end(&self, track: TrackId) -> u64 {
        self.0
            .get(&track)
            .map_or(0, |track| track.packets.len() as u64)
    }
}

impl Replica for Shelf {
    fn store(&mut self, asset: Asset, k: u64, packet: &[u8]) {
        self.insert(asset.id(), k, packet);
    }
}

/// The payload of a frame: the first four bytes of the track id, then the frame number.
pub(crate) fn payload(track: TrackId, k: u64) -> Vec<u8> {
    [&track.0[..4], &k.to_be_bytes()[..]].concat()
}

/// The first four bytes of a track id, as they appear in a `Sound`.
pub(crate) fn name(track: TrackId) -> u32 {
    u32::from_be_bytes(track.0[..4].try_into().expect("four bytes"))
}

/// Decodes the track and the frame number from a payload.
pub(crate) fn sound(payload: &[u8]) -> Sound {
    let track: [u8; 4] = payload[..4].try_into().expect("our own payload");
    let k: [u8; 8] = payload[4..12].try_into().expect("our own payload");
    (u32::from_be_bytes(track), u64::from_be_bytes(k))
}

/// The beginning of a track's id, and the number of a frame in it.
pub(crate) type Sound = (u32, u64);

/// Where a node's plan expects the packet of a frame.
pub(crate) fn place(node: &Node, index: FrameIndex) -> Option<(TrackId, u64)> {
    let (asset, k) = node.plan().timeline.packet_at(index)?;
    Some((asset.id(), k))
}

/// A local clock, with an offset and a drift in ppm.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LocalClock {
    pub(crate) offset_us: i64,
    pub(crate) ppm: i64,
}

impl LocalClock {
    pub(crate) fn local(&self, true_us: u64) -> Instant {
        let drift = true_us as i64 / 1_000 * self.ppm / 1_000;
        Instant::from_micros((true_us as i64 + self.offset_us + drift).max(0) as u64)
    }

    /// The first true microsecond at which the local clock shows at least `at`.
    pub(crate) fn true_us(&self, at: Instant) -> u64 {
        let mut guess = at.as_micros() as i64 - self.offset_us;
        guess -= guess / 1_000 * self.ppm / 1_000;
        let mut guess = guess.max(0) as u64;
        while self.local(guess) < at {
            guess += 1;
        }
        guess
    }
}

/// A decision of the player, with its frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Heard {
    Played(FrameIndex, Sound),
    Concealed(FrameIndex),
    /// The frame was played muted.
    Hushed(FrameIndex),
    /// The player has rewound, and playback restarts at another frame than the next.
    Rewound,
    /// Playback has ended.
    OffAir,
}

impl Heard {
    /// The frame that was decided.
    pub(crate) fn index(self) -> Option<FrameIndex> {
        match self {
            Heard::Played(index, _) | Heard::Concealed(index) | Heard::Hushed(index) => Some(index),
            Heard::Rewound | Heard::OffAir => None,
        }
    }
}

/// How much earlier than necessary the program writes to a sound device.
const DEVICE_SLACK: Duration = Duration::from_millis(60);
/// The part of a device's latency that the program adds for waking up and decoding.
const WRITE_MARGIN: Duration = Duration::from_millis(5);
/// The part of that latency in which a frame is still in the ring, where it can be faded.
const DEVICE_PERIOD: Duration = Duration::from_millis(45);

/// A machine.
pub(crate) struct Host {
    pub(crate) engine: Engine,
    pub(crate) gate: Option<Gate>,
    pub(crate) shelf: Shelf,
    pub(crate) source: Source,
    pub(crate) clock: LocalClock,
    pub(crate) up: bool,
    /// The true time until which the host is suspended.
    pub(crate) paused_until: u64,
    /// The earliest arrival time of a packet. The host's clock was frozen until then.
    pub(crate) not_before: Instant,
    /// The minimum delay of each wake-up.
    pub(crate) late_us: u64,
    /// The packets waiting in its sockets.
    pub(crate) inbox: Vec<Packet>,
    pub(crate) heard: Vec<Heard>,
    /// How long before it sounds a frame can no longer be taken back.
    device_latency: Duration,
    /// When the last full turn began.
    turned_at: Instant,
    /// How often its player changed to another leader.
    pub(crate) leaders_heard: usize,
    pub(crate) off_air: Option<String>,
    /// How often it was started.
    pub(crate) lives: u32,
    /// The number of wake-ups since the last start.
    pub(crate) wakes: u64,
    /// The wake-ups for which a short turn was not enough.
    pub(crate) full_turns: u64,
    /// Observations for the invariants.
    pub(crate) watch: Watch,
    /// Produces the host's receiver reports.
    pub(crate) teller: Teller,
}

impl Host {
    pub(crate) fn addr(number: usize) -> SocketAddr {
        SocketAddr::from(([10, 0, 0, number as u8 + 1], 40_000))
    }

    pub(crate) fn http(number: usize) -> SocketAddr {
        SocketAddr::from(([10, 0, 0, number as u8 + 1], HTTP_PORT))
    }

    /// Starts or restarts a host. It has no disk, so no state survives a restart.
    pub(crate) fn start(
        config: Config,
        listens: bool,
        clock: LocalClock,
        now_us: u64,
        lives: u32,
    ) -> Host {
        let config = engine::Config {
            seed: !config.seed,
            node: config,
            player: listens.then_some(player::Config {
                batches: true,
                ..player::Config::default()
            }),
            is_down: false,
        };
        Host {
            engine: Engine::new(config, clock.local(now_us)),
            shelf: Shelf::default(),
            source: Source::default(),
            gate: None,
            clock,
            up: true,
            paused_until: 0,
            not_before: Instant::from_micros(0),
            late_us: 0,
            inbox: Vec::new(),
            heard: Vec::new(),
            device_latency: Duration::ZERO,
            turned_at: Instant::default(),
            leaders_heard: 0,
            off_air: None,
            lives,
            wakes: 0,
            full_turns: 0,
            watch: Watch::default(),
            teller: Teller::default(),
        }
    }

    /// Whether the host is up and not suspended.
    pub(crate) fn is_awake(&self, now_us: u64) -> bool {
        self.up && now_us >= self.paused_until
    }

    /// When the host's clock runs again after a freeze; `now_us` if it is running.
    pub(crate) fn thaws_at(&self, now_us: u64) -> u64 {
        now_us + self.not_before.since(self.clock.local(now_us)).as_micros() as u64
    }

    /// Converts a packet to the datagram that the host's socket would return.
    pub(crate) fn datagram<'a>(&self, packet: &'a Packet) -> Datagram<'a> {
        Datagram {
            channel: packet.channel,
            from: Host::addr(packet.from),
            arrived: self.clock.local(packet.arrived_us).max(self.not_before),
            bytes: &packet.bytes,
        }
    }

    /// Reads a packet.
    pub(crate) fn hear(&mut self, packet: &Packet, now_us: u64) {
        let datagram = self.datagram(packet);
        let now = self.clock.local(now_us);
        self.engine.handle_datagram(&datagram, &mut self.shelf, now);
    }

    /// Returns whether a short turn was enough.
    pub(crate) fn short_turn(&mut self, now_us: u64) -> bool {
        self.engine
            .handle_short_turn(self.clock.local(now_us), &self.shelf)
    }

    /// Runs a full turn, after all packets have been read.
    pub(crate) fn turn(&mut self, now_us: u64) {
        self.full_turns += 1;
        let now = self.clock.local(now_us);
        self.turned_at = now;
        if let Some(report) = self.teller.tell(&self.engine, now) {
            self.engine.set_report(report);
        }
        self.engine.handle_timeout(now, &self.shelf);
    }

    /// Removes the frames from `first` on from the record, as a sound device does from its ring, and mutes the hushed ones before them
    /// that have not sounded. If the device has taken `first` already, it stays, and breaks S7 when it is decided again.
    fn take_back(&mut self, first: FrameIndex) {
        let player = self.engine.selector().player().expect("it has decided");
        let lead = |index| player.sounds_at(index).map(|at| at.since(self.turned_at));
        if lead(first).is_some_and(|lead| lead + WRITE_MARGIN >= self.device_latency) {
            let is_taken_back = |heard: &mut Heard| heard.index() >= Some(first);
            while self.heard.pop_if(is_taken_back).is_some() {}
        }
        let is_ahead =
            |index| lead(index).is_some_and(|lead| lead + DEVICE_PERIOD >= self.device_latency);
        for heard in self.heard.iter_mut().rev().take(5) {
            if let Heard::Played(index, _) = *heard
                && player.is_hushed(index)
                && is_ahead(index)
            {
                *heard = Heard::Hushed(index);
            }
        }
    }

    /// Gives the host a sound device that needs each frame this long before it sounds.
    pub(crate) fn connect_device(&mut self, latency: Duration) {
        self.device_latency = latency;
        let selector = self.engine.selector_mut();
        selector.handle_output_latency(latency + DEVICE_SLACK);
        let player = selector.player_mut().expect("it has tuned in");
        player.handle_output_slack(DEVICE_SLACK);
    }

    /// Notes what the player has decided.
    pub(crate) fn listen(&mut self, decision: &Decision) {
        // A real process has exited by now. The player would go on without its node, and follow every leader that it hears.
        if self.watch.is_done {
            return;
        }
        match decision {
            Decision::Play { index } => {
                let player = self.engine.selector().player();
                let payload = player.and_then(|player| player.payload(*index));
                let sound = sound(payload.expect("what is played is there"));
                let heard = if player.is_some_and(|player| player.is_hushed(*index)) {
                    Heard::Hushed(*index)
                } else {
                    Heard::Played(*index, sound)
                };
                self.heard.push(heard);
            }
            Decision::Conceal { index, .. } => self.heard.push(Heard::Concealed(*index)),
            Decision::TunedIn { first } => {
                let is_elsewhere =
                    |heard: &Heard| heard.index().is_some_and(|index| index.plus(1) != *first);
                let has_rewound = std::mem::take(&mut self.watch.has_rewound);
                if has_rewound && self.heard.last().is_some_and(is_elsewhere) {
                    self.heard.push(Heard::Rewound);
                }
            }
            Decision::TakeBack { first } => self.take_back(*first),
            Decision::Rewound => self.watch.has_rewound = true,
            Decision::Leader { .. } => self.leaders_heard += 1,
            Decision::OffAir { reason } => {
                self.off_air = Some(reason.as_str().to_owned());
                self.heard.push(Heard::OffAir);
            }
            _ => {}
        }
    }
}

pub(crate) const GROUP: SocketAddr =
    SocketAddr::new(IpAddr::V4(Ipv4Addr::new(239, 255, 77, 77)), 5_004);
pub(crate) const HTTP_PORT: u16 = 8_080;

/// A node's configuration in these tests.
pub(crate) fn config(number: usize, lives: u32, seed: u64) -> Config {
    let mut random = Random::new(seed << 16 ^ (number as u64) << 8 ^ u64::from(lives));
    let id = random.bits();
    Config {
        node: NodeId(id),
        name: format!("host {number}"),
        station: StationId(id as u32),
        sends: false,
        standby: true,
        priority: 0,
        quorum: 1,
        http_port: HTTP_PORT,
        seed: id,
        buffer: Duration::from_millis(500),
        first_frame: FrameIndex(0),
    }
}
