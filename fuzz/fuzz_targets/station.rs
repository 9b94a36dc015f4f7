//! A two-node station and a third party that sends in its name, shared by the `node` and `http` targets and the corpus test.
//!
//! The nodes are driven in the same way as by the commands.
#![allow(dead_code, reason = "each target drives its part of it")]

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use lanradio_core::engine::{self, Datagram, Engine, EngineOutput};
use lanradio_core::playout::player::{self, Decision};
use lanradio_core::station::node::{Config, Fetch, Frames, NodeOutput};
use lanradio_core::station::plan_error::PlanError;
use lanradio_core::station::queue::{EntryId, Finished, Label, Place, Turn};
use lanradio_core::station::replication::Response;
use lanradio_core::station::roster::MAX_NODES;
use lanradio_core::station::supplier::{EncoderEvent, NewSong};
use lanradio_wire::asset::Asset;
use lanradio_wire::command::{Change, Command, Hush, Repeat};
use lanradio_wire::control::{EndReason, Heartbeat, Hello, Message, State};
use lanradio_wire::election::{
    Confirm, Contender, Offer, Refusal, Round, Stale, TakeoverReadiness, VoteRequest, VoteResponse,
};
use lanradio_wire::frames::Replica;
use lanradio_wire::ids::{FRAME_MICROS, Numbering};
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::probe::{Probe, Time};
use lanradio_wire::repair::Nack;
use lanradio_wire::report::{
    BURST_CLASSES, Bursts, Lately, NodeReport, RepairTimes, Report, Timing, Totals,
};
use lanradio_wire::side::{Side, Version};
use lanradio_wire::time::Instant;
use lanradio_wire::{Channel, FrameIndex, NodeId, PlanDigest, Slot, StationId, Term, TrackId};

const STATION: StationId = StationId(0x1234_5678);
const TRACK: TrackId = TrackId([1; 16]);
/// The limit on frame indices and slots in received messages.
const LIMIT: u64 = FrameIndex::LIMIT / 2;
/// The track's length in frames: 40 s.
const FRAMES: u64 = 2_000;
/// The most outputs that one input or timeout may cause: two buffers of frames, requests to all heirs, and events.
const MAX_OUTPUTS: usize = 160;
/// The most unicast datagrams in one second: responses of every kind, a candidate's vote requests to its heirs, and a report to each leader
/// that is heard for 100 ms.
const MAX_UNICAST_PER_SECOND: usize = 20 + 800 + 140 + 10 + 9 * 150 + 10;
/// The most multicast datagrams in one second, not counting frames.
const MAX_MULTICAST_PER_SECOND: usize = 300;

/// The frame store that both nodes share, so that each holds every frame.
#[derive(Default)]
pub(crate) struct Shelf(BTreeMap<TrackId, u64>);

impl Frames for Shelf {
    fn packet(&self, track: TrackId, k: u64) -> Option<&[u8]> {
        (k < self.end(track)).then_some(&[0xfc, 0xff, 0xfe])
    }

    fn held_from(&self, track: TrackId, k: u64) -> u64 {
        self.end(track).saturating_sub(k)
    }

    fn end(&self, track: TrackId) -> u64 {
        self.0.get(&track).copied().unwrap_or_default()
    }
}

impl Replica for Shelf {
    fn store(&mut self, _: Asset, _: u64, _: &[u8]) {}
}

/// The role of the node under test, which receives the forged messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    Leader,
    Heir,
    Waiting,
}

pub(crate) struct World {
    pub(crate) subject: Engine,
    pub(crate) partner: Engine,
    pub(crate) shelf: Shelf,
    pub(crate) now: Instant,
    partner_lives: bool,
    /// The leader's newest heartbeat to the group.
    beat: Option<Heartbeat>,
    /// The number of the subject's newest probe.
    probed: Option<u64>,
    /// The subject's recent control messages: when each was sent, and whether by unicast.
    sent: VecDeque<(Instant, bool)>,
    /// The station that the subject plays, and the last frame that it decided.
    played: Option<(StationId, FrameIndex)>,
    /// Whether the subject has ever followed another leader.
    has_followed: bool,
    /// The time since which the subject has been on air without a pause, but has sent no frame.
    quiet_since: Instant,
}

/// Starts a node: a sender if `sends`, and otherwise a listener.
fn start_node(node: u64, sends: bool, now: Instant) -> Engine {
    let config = engine::Config {
        node: config(node, sends),
        player: (!sends).then(player::Config::default),
        seed: !node,
        is_down: false,
    };
    Engine::new(config, now)
}

fn config(node: u64, sends: bool) -> Config {
    Config {
        node: NodeId(node << 32),
        name: "kitchen".into(),
        station: STATION,
        sends,
        standby: true,
        priority: 0,
        quorum: 1,
        http_port: 8_080,
        seed: node,
        buffer: Duration::from_millis(500),
        first_frame: FrameIndex(0),
    }
}

fn addr(host: u8) -> SocketAddr {
    SocketAddr::from(([192, 0, 2, host], 40_000))
}

/// Delivers a datagram from a host to an engine.
fn read(to: &mut Engine, shelf: &mut Shelf, sent: (Channel, u8, &[u8]), now: Instant) {
    let (channel, host, bytes) = sent;
    let datagram = Datagram {
        channel,
        from: addr(host),
        arrived: now,
        bytes,
    };
    to.handle_datagram(&datagram, shelf, now);
}

/// A reader of numbers from the fuzz input. Its methods return `None` at the end of the input.
pub(crate) struct Bytes<'a>(pub(crate) &'a [u8]);

impl<'a> Bytes<'a> {
    pub(crate) fn byte(&mut self) -> Option<u8> {
        let (first, rest) = self.0.split_first()?;
        self.0 = rest;
        Some(*first)
    }

    fn wide(&mut self) -> Option<i16> {
        Some(i16::from_le_bytes([self.byte()?, self.byte()?]))
    }

    fn some(&mut self) -> Option<&'a [u8]> {
        let length = usize::from(self.byte()?);
        let (some, rest) = self.0.split_at_checked(length)?;
        self.0 = rest;
        Some(some)
    }

    /// A number near `truth`, or a boundary value.
    fn near(&mut self, truth: u64) -> Option<u64> {
        Some(match self.byte()? {
            255 => u64::MAX,
            254 => 0,
            253 => u64::from(u32::MAX),
            252 => truth.saturating_add(1_024),
            more => truth.saturating_add_signed(i64::from(more as i8)),
        })
    }
}

impl World {
    pub(crate) fn new(part: Part) -> World {
        let start = Instant::from_micros(77_000_123);
        let leads = part == Part::Leader;
        let mut world = World {
            subject: start_node(2, leads, start),
            partner: start_node(1, !leads, start),
            shelf: Shelf(BTreeMap::from([(TRACK, FRAMES)])),
            now: start,
            partner_lives: true,
            beat: None,
            probed: None,
            sent: VecDeque::new(),
            played: None,
            has_followed: false,
            quiet_since: start,
        };
        let leader = match part {
            Part::Leader => &mut world.subject,
            _ => &mut world.partner,
        };
        let id = EntryId(TRACK.0);
        leader.add_song(&NewSong {
            intent: Default::default(),
            id,
            source: None,
            is_listed: true,
            turn: Turn::Once,
            place: Place::End,
            label: Label::new("song", "band"),
        });
        assert_eq!(leader.begin_encoding(id, 0), Some(TRACK));
        let finished = Finished {
            frames: FRAMES,
            hash: [0; 32],
        };
        leader.handle_encoder(TRACK, EncoderEvent::Finished(finished));
        leader.set_listing(false);
        if part == Part::Waiting {
            return world;
        }
        // The leader is on air after 250 ms, and the other node joins soon after.
        for _ in 0..35 {
            world.advance(20);
        }
        world
    }

    /// Runs one step of the input. Returns `false` at the end of the input.
    pub(crate) fn step(&mut self, bytes: &mut Bytes<'_>) -> bool {
        self.try_step(bytes).is_some()
    }

    fn try_step(&mut self, bytes: &mut Bytes<'_>) -> Option<()> {
        match bytes.byte()? % 12 {
            0..=2 => self.advance(20),
            3 => self.advance(u64::from(bytes.byte()?)),
            4 => {
                let ms = u64::from(bytes.wide()?.unsigned_abs());
                self.stand_still(ms);
            }
            5 => {
                let (host, raw) = (bytes.byte()?, bytes.some()?);
                self.subject_reads(Channel::Control, host, raw);
            }
            6 => self.forge_beat(bytes)?,
            7 => self.forge_media(bytes)?,
            8 => self.forge_control(bytes)?,
            9 => {
                let (crowd, host) = (u64::from(bytes.byte()?), bytes.byte()?);
                for n in 0..crowd * 8 {
                    let from = host.wrapping_add((n / 50) as u8);
                    let hello = hello(1_000 * u64::from(host) + n, Some(STATION), host);
                    self.hear(from, &hello);
                }
            }
            10 => match bytes.byte()? % 3 {
                0 => self.partner_lives = !self.partner_lives,
                1 => self.subject.handle_contact(addr(1), STATION, self.now),
                _ => self.subject.handle_frames(true, None, self.now),
            },
            _ => {
                let raw = bytes.some()?;
                let digest = PlanDigest(u32::from_le_bytes([bytes.byte()?, 0, 0, 0]));
                let _ = self.subject.handle_plan(digest, raw, self.now);
                let _ = self.subject.handle_proposal(raw, self.now);
            }
        }
        self.take_outputs();
        Some(())
    }

    /// Delivers a control message from `host` to the subject.
    pub(crate) fn hear(&mut self, host: u8, message: &Message) {
        self.subject_reads(Channel::Control, host, &message.to_bytes());
        self.take_outputs();
    }

    fn subject_reads(&mut self, channel: Channel, host: u8, bytes: &[u8]) {
        read(
            &mut self.subject,
            &mut self.shelf,
            (channel, host, bytes),
            self.now,
        );
    }

    fn term(&self) -> Term {
        let known = self.subject.node().followed_term();
        known.unwrap_or(Term {
            counter: 1,
            leader: NodeId(1 << 32),
        })
    }

    fn forged_term(&self, bytes: &mut Bytes<'_>) -> Option<Term> {
        let term = self.term();
        let counter = bytes.near(u64::from(term.counter))?;
        let counter = u32::try_from(counter).unwrap_or(u32::MAX);
        let leader = match bytes.byte()? {
            0..128 => term.leader,
            other => NodeId(u64::from(other) << 32),
        };
        Some(Term { counter, leader })
    }

    fn forge_beat(&mut self, bytes: &mut Bytes<'_>) -> Option<()> {
        let Some(mut beat) = self.beat.clone() else {
            return Some(());
        };
        let host = bytes.byte()? % 4;
        let what = bytes.byte()?;
        beat.number = bytes.near(beat.number)?;
        match what % 10 {
            0 => beat.term = self.forged_term(bytes)?,
            1 => beat.next = FrameIndex(bytes.near(beat.next.0)? % LIMIT),
            2 => beat.state = State::Over(EndReason::Left),
            3 => beat.state = State::Idle,
            4 => beat.plan = PlanDigest(u32::from(bytes.byte()?)),
            5 => beat.succession.quorum = (bytes.near(1)? % 1_024) as u16 + 1,
            6 => {
                let heirs = (0..bytes.byte()? % 9).map(|n| NodeId(u64::from(n) << 32));
                beat.succession.heirs = heirs.collect();
            }
            7 => {
                let successor = NodeId(u64::from(bytes.byte()? % 4) << 32);
                let first = FrameIndex(bytes.near(beat.next.0)? % LIMIT);
                beat.succession.offer = Some(Offer {
                    successor,
                    first,
                    lease_until_us: (what >= 128)
                        .then_some(beat.sent_at_us + u64::from(host) * 100_000),
                });
            }
            8 => {
                beat.succession.over = Some(self.term());
                beat.term = self.forged_term(bytes)?;
                beat.succession.supporters = u16::MAX;
            }
            9 if what % 20 == 19 => {
                beat.term = self.forged_term(bytes)?;
                beat.succession.supporters = bytes.near(1)? as u16;
                beat.succession.is_bridged = what >= 200;
                let side = Side {
                    rooms: bytes.near(1)? as u16,
                    command: None,
                    version: Version::default(),
                };
                beat.succession.contender = Some(Contender {
                    name: None,
                    side: (what >= 64).then_some(side),
                });
            }
            _ => {
                beat.station = StationId(u32::from(bytes.byte()?));
                beat.young = what >= 128;
            }
        }
        beat.sent_at_us = bytes.near(beat.sent_at_us)? % (LIMIT * FRAME_MICROS);
        if beat.run.is_some_and(|run| run.first.0 > run.starts_at.0) {
            beat.run = None;
        }
        self.hear(host, &Message::Heartbeat(Box::new(beat)));
        Some(())
    }

    fn forge_media(&mut self, bytes: &mut Bytes<'_>) -> Option<()> {
        let next = self.subject.node().play_position().0;
        let index = FrameIndex(bytes.near(next)? % LIMIT);
        let slot = Slot(bytes.near(index.0)?);
        let term = self.forged_term(bytes)?.short();
        let (flags, plan) = (Flags(bytes.byte()? & 15), bytes.byte()?);
        let plan = match plan {
            0..128 => self.partner.node().plan().digest(),
            other => PlanDigest(u32::from(other)),
        };
        let numbering = Numbering::of(STATION);
        let packet =
            MediaPacket::place(&numbering, index, slot, false, (term, plan, flags), &[0xfc]);
        self.subject_reads(Channel::Media, 1, &packet.to_bytes());
        Some(())
    }

    fn forge_control(&mut self, bytes: &mut Bytes<'_>) -> Option<()> {
        let (what, host) = (bytes.byte()?, bytes.byte()?);
        let term = self.forged_term(bytes)?;
        let station = STATION;
        let node = NodeId(u64::from(host) << 32);
        let round = match bytes.byte()? % 2 {
            0 => Round::PreVote,
            _ => Round::Vote {
                counter: term.counter,
            },
        };
        let plan = PlanDigest(u32::from(bytes.byte()?));
        let version = bytes.near(1)?;
        let message = match what % 6 {
            _ if what >= 240 => Message::Nack(Nack {
                station,
                node,
                first: FrameIndex(version % LIMIT),
                bitmap: u64::MAX >> (what - 240),
            }),
            _ if what >= 232 => Message::Probe(Probe {
                station,
                node,
                number: version,
                apart_us: (host % 2 == 0).then_some(version as i64 >> (what % 8 * 7)),
            }),
            _ if what >= 224 => Message::Time(Time {
                station,
                term,
                number: self.probed.unwrap_or(version),
                received_us: version % (LIMIT * 20_000),
                waited_us: u32::from(host) << (what % 8 * 3),
                rate_sigma_ppb: u32::from(host) << (what % 8 * 3),
                doubted: host % 4 == 0,
            }),
            _ if what >= 216 => Message::Command(Command {
                station,
                node,
                number: version,
                change: match what % 8 {
                    0 => Change::Next(None),
                    1 => Change::Previous,
                    2 => Change::SeekBy(i64::from(host) * 50 - 5_000),
                    3 => Change::Toggle,
                    4 => Change::Repeat(Repeat::One),
                    5 if host % 2 == 0 => Change::Announce {
                        voice: TrackId([host; 16]),
                        owner: node,
                        frames: (host % 4 == 0).then_some(version),
                    },
                    5 => Change::Shuffle,
                    6 => Change::Repeat(Repeat::All),
                    _ => Change::Clear,
                },
            }),
            _ if what >= 212 => Message::Hush(Hush {
                station,
                term,
                from: FrameIndex(version % LIMIT),
                until: FrameIndex(LIMIT),
                cut: Default::default(),
            }),
            0 => Message::Stale(Stale {
                station,
                node,
                term,
            }),
            1 => Message::Ask(VoteRequest {
                station,
                node,
                term,
                attempt: u32::from(what),
                round,
                rank: host % 9,
                eligible: what >= 128,
                plan,
                version,
                quorum: u16::from(host % 4) + 1,
            }),
            2 => Message::Reply(VoteResponse {
                station,
                node,
                candidate: self.subject.node().config().node,
                attempt: u32::from(what),
                round,
                refusal: (what >= 128).then_some(Refusal::NewerPlan),
                counter: term.counter,
                plan,
                version,
                http_port: 80,
            }),
            3 => Message::Confirm(Confirm {
                station,
                node,
                term,
                number: version,
                plan,
                standing: TakeoverReadiness::default(),
                accepts: (what >= 128).then_some(FrameIndex(5)),
            }),
            4 => Message::Report(Box::new(NodeReport {
                station,
                node,
                report: report(version),
            })),
            _ => hello(u64::from(host), (what < 128).then_some(STATION), what),
        };
        self.hear(host, &message);
        Some(())
    }

    /// Stalls both nodes for `ms` milliseconds.
    pub(crate) fn stand_still(&mut self, ms: u64) {
        self.now += Duration::from_millis(ms);
        self.quiet_since = self.now + Duration::from_millis(100);
        self.advance(1);
    }

    /// Advances time by `ms` milliseconds, in steps of 5 ms, or in 20 longer steps for a long interval.
    pub(crate) fn advance(&mut self, ms: u64) {
        let steps = ms.div_ceil(5).clamp(1, 20);
        for _ in 0..steps {
            self.now += Duration::from_micros(ms * 1_000 / steps);
            if self.partner_lives {
                self.partner.handle_timeout(self.now, &self.shelf);
                self.take_partner_outputs();
            }
            let before = (self.subject.node().state(), self.subject.node().term());
            self.subject.handle_timeout(self.now, &self.shelf);
            self.check_leader_sends(before);
            self.take_outputs();
        }
    }

    fn take_partner_outputs(&mut self) {
        while let Some(output) = self.partner.poll_output() {
            let now = self.now;
            let EngineOutput::Node(output) = output else {
                continue;
            };
            match output {
                NodeOutput::Media(frame) => {
                    self.subject_reads(Channel::Media, 1, &frame.to_bytes())
                }
                NodeOutput::Control { to, message } if to.is_none_or(|to| to == addr(2)) => {
                    if let (None, Message::Heartbeat(beat)) = (to, &message) {
                        self.beat = Some((**beat).clone());
                    }
                    self.subject_reads(channel(to), 1, &message.to_bytes());
                }
                NodeOutput::Fetch(Fetch::Plan { request, .. }) => {
                    if let Some(plan) = self.subject.plan_bytes(request, now) {
                        let _ = self.partner.handle_plan(request.digest, &plan, now);
                    }
                }
                _ => {}
            }
        }
    }

    /// Asserts that a leader that is on air and not stalled keeps sending. A node that has followed another leader is exempt: it continues
    /// by that leader's clock, and that leader may have been the forger.
    fn check_leader_sends(&mut self, before: (Option<State>, Option<Term>)) {
        self.has_followed |= self.subject.node().state().is_none() && self.beat.is_some();
        if self.has_followed {
            return;
        }
        let playing = Some(State::Playing);
        let still_playing = before.0 == playing && self.subject.node().state() == playing;
        if !still_playing || before.1 != self.subject.node().term() {
            self.quiet_since = self.quiet_since.max(self.now);
        }
        let quiet = self.now.since(self.quiet_since);
        assert!(
            quiet <= Duration::from_millis(150),
            "on air, and silent for {quiet:?}"
        );
    }

    /// Carries out the subject's outputs, and asserts that they stay within the limits.
    pub(crate) fn take_outputs(&mut self) {
        let mut count = 0;
        while let Some(output) = self.subject.poll_output() {
            let output = match output {
                EngineOutput::Node(output) => output,
                EngineOutput::Player(decision) => {
                    self.check_order(&decision);
                    continue;
                }
                _ => continue,
            };
            count += 1;
            assert!(count <= MAX_OUTPUTS, "one more: {output:?}");
            let now = self.now;
            match output {
                NodeOutput::Media(frame) => {
                    self.quiet_since = self.quiet_since.max(now);
                    if self.partner_lives {
                        let sent = (Channel::Media, 2, &frame.to_bytes()[..]);
                        read(&mut self.partner, &mut self.shelf, sent, now);
                    }
                }
                NodeOutput::Control { to, message } => {
                    self.sent.push_back((now, to.is_some()));
                    if let (None, Message::Heartbeat(beat)) = (to, &message) {
                        self.beat = Some((**beat).clone());
                    }
                    if let Message::Probe(probe) = &message {
                        self.probed = Some(probe.number);
                    }
                    if self.partner_lives && to.is_none_or(|to| to == addr(1)) {
                        let sent = (channel(to), 2, &message.to_bytes()[..]);
                        read(&mut self.partner, &mut self.shelf, sent, now);
                    }
                }
                NodeOutput::Fetch(Fetch::Plan { request, .. }) => {
                    if let Some(plan) = self.partner.plan_bytes(request, now) {
                        let _ = self.subject.handle_plan(request.digest, &plan, now);
                    }
                }
                NodeOutput::Fetch(Fetch::Frames { .. }) => {
                    self.subject.handle_frames(false, None, now);
                }
                _ => {}
            }
        }
        while self
            .sent
            .front()
            .is_some_and(|(at, _)| self.now.since(*at).as_millis() >= 1_000)
        {
            self.sent.pop_front();
        }
        let unicast = self.sent.iter().filter(|(_, to_one)| *to_one).count();
        let multicast = self.sent.len() - unicast;
        assert!(unicast <= MAX_UNICAST_PER_SECOND, "{unicast} answers");
        assert!(multicast <= MAX_MULTICAST_PER_SECOND, "{multicast} to all");
        assert!(self.subject.node().roster().len() <= MAX_NODES);
        assert!(self.subject.node().roster().heirs().len() <= 8);
    }

    /// Asserts that the player decides no frame of a station twice or out of order, unless it reports a rewind.
    fn check_order(&mut self, decision: &Decision) {
        if *decision == Decision::Rewound {
            self.played = None;
        }
        let (Decision::Play { index } | Decision::Conceal { index, .. }) = *decision else {
            return;
        };
        let Some(station) = self
            .subject
            .selector()
            .player()
            .map(|player| player.station())
        else {
            return;
        };
        let before = self.played.replace((station, index));
        let in_order = before.is_none_or(|(of, last)| of != station || index > last);
        assert!(in_order, "{index} after {before:?}");
    }

    /// Announces `plan` to the subject in a heartbeat from its leader, and then delivers it. Returns whether it was accepted.
    pub(crate) fn plan(&mut self, plan: &[u8]) -> bool {
        let Some(name) = true_name(plan) else {
            return false;
        };
        if let Some(mut beat) = self.beat.clone() {
            beat.plan = name;
            beat.number += 1;
            self.hear(1, &Message::Heartbeat(Box::new(beat)));
        }
        self.subject.handle_plan(name, plan, self.now).is_ok()
    }

    pub(crate) fn kill_partner(&mut self) {
        self.partner_lives = false;
    }
}

/// The channel on which a message to `to` arrives.
fn channel(to: Option<SocketAddr>) -> Channel {
    to.map_or(Channel::Control, |_| Channel::Unicast)
}

/// The digest under which a response would be accepted, or `None` if it is not a valid plan.
pub(crate) fn true_name(plan: &[u8]) -> Option<PlanDigest> {
    let name = match Response::from_bytes(plan, PlanDigest(0)) {
        Err(PlanError::Digest { got, .. }) => PlanDigest(got),
        _ => PlanDigest(0),
    };
    // A heartbeat can name only 24 bits.
    (name.0 >> 24 == 0 && Response::from_bytes(plan, name).is_ok()).then_some(name)
}

fn hello(id: u64, station: Option<StationId>, standing: u8) -> Message {
    Message::Hello(Hello {
        node: NodeId(id << 32 | 1),
        name: "nobody".into(),
        founding: standing >= 128,
        station,
        standing: TakeoverReadiness {
            standby: standing % 2 == 1,
            eligible: standing % 4 >= 2,
            complete: standing % 8 >= 4,
            priority: i16::from(standing) * 100,
            age_s: u32::MAX,
            http_port: 80,
            by_unicast: standing % 32 >= 16,
            notice_frames: None,
        },
        held_to: (standing % 16 >= 8).then_some(lanradio_wire::TrackId([standing; 16])),
    })
}

/// A report whose statistics are all derived from `number`.
fn report(number: u64) -> Report {
    let (low, high) = (number as u32, (number >> 32) as u32);
    let totals = Totals {
        received: number,
        repaired_by_unicast: number,
        ..Totals::default()
    };
    Report {
        listens: true,
        totals,
        lately: Lately {
            frames: high,
            missed: low,
            concealed: low / 2,
            ..Lately::default()
        },
        longest_burst: low,
        bursts: Bursts([number; BURST_CLASSES]),
        repair: Some(RepairTimes {
            p50_us: low,
            p99_us: high,
        }),
        jitter_us: high,
        buffer_ms: low,
        replica_percent: low as u8,
        timing: Some(Timing {
            sync_us: low as i32,
            drift_ppb: high as i32,
        }),
        cuts: low,
        needed_buffer_ms: Some(high),
    }
    .bounded()
}
