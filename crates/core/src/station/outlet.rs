//! The sending side of a bridge, which acts as a leader without heirs.
//!
//! It repeats the stream and the heartbeats, and answers repair requests and clock probes itself. The two networks therefore
//! need no route between them, and the real leader sees only one more listener.
//!
//! All that it repeats is marked, and nothing that is marked crosses again: no wiring makes a loop. It is silent where the station, or
//! another one, is heard without it, and where a bridge with a lower address speaks.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use super::budget::Budget;
use super::clock::StationClock;
use super::node::{MAX_ANSWERS_PER_SECOND, Output, StreamPacket};
use super::repair::{Requester, Retransmitter};
use super::roster::Roster;
use super::timeline::KEPT_FRAMES;
use crate::playout::player::PREROLL;
use lanradio_wire::command::Hush;
use lanradio_wire::control::{Heartbeat, Message};
use lanradio_wire::election::{Refusal, VoteResponse};
use lanradio_wire::ids::{Numbering, ShortTerm};
use lanradio_wire::media::Flags;
use lanradio_wire::probe::Time;
use lanradio_wire::repair::Repair;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex};

/// Another bridge is gone after this silence: two heartbeats and a half.
const BRIDGE_GONE: Duration = Duration::from_millis(250);
/// The same of a station: longer than a takeover.
const STATION_GONE: Duration = Duration::from_secs(1);
/// Probes and candidates that are answered in a second.
const MAX_REPLIES_PER_SECOND: usize = 500;
/// How well a bridge knows the rate of the station clock, in parts per billion.
const RATE_SIGMA_PPB: u32 = 5_000;

/// What comes from the other network.
#[derive(Debug)]
pub enum Crossing {
    /// A packet of the stream.
    Media(StreamPacket),
    /// One that the bridge had missed.
    Repair(StreamPacket),
    /// A heartbeat of the leader, and its clock, once that is known.
    Heartbeat(Box<Heartbeat>, Option<StationClock>),
    /// Frames are not to be heard.
    Hush(Hush),
    /// A sender report, or a goodbye.
    Rtcp(Vec<u8>),
}

/// One side of a bridge. See the module.
#[derive(Debug)]
pub struct Outlet {
    /// The last heartbeat, and when it crossed.
    beat: Option<(Box<Heartbeat>, Instant)>,
    clock: Option<StationClock>,
    packets: BTreeMap<FrameIndex, StreamPacket>,
    roster: Roster,
    repairs: Retransmitter,
    answers: Budget,
    replies: Budget,
    silent_until: Instant,
    outputs: VecDeque<Output>,
}

impl Outlet {
    /// It listens before it speaks.
    pub fn new(now: Instant) -> Outlet {
        Outlet {
            beat: None,
            clock: None,
            packets: BTreeMap::new(),
            roster: Roster::default(),
            repairs: Retransmitter::default(),
            answers: Budget::of(MAX_ANSWERS_PER_SECOND),
            replies: Budget::of(MAX_REPLIES_PER_SECOND),
            silent_until: now + BRIDGE_GONE,
            outputs: VecDeque::new(),
        }
    }

    /// Whether it speaks; none if no station is on the other network.
    pub fn carries(&self, now: Instant) -> Option<bool> {
        self.beat
            .as_ref()
            .filter(|(_, at)| now.since(*at) < STATION_GONE)
            .map(|_| now >= self.silent_until)
    }

    /// Something has come from the other network.
    pub fn handle_crossing(&mut self, crossing: Crossing, now: Instant) {
        let to_all = |message| Output::Control { to: None, message };
        let output = match crossing {
            Crossing::Media(packet) => Output::Media(self.keep(&packet)),
            Crossing::Repair(packet) => return drop(self.keep(&packet)),
            Crossing::Hush(hush) => to_all(Message::Hush(hush)),
            Crossing::Rtcp(bytes) => Output::Rtcp(bytes),
            Crossing::Heartbeat(mut beat, clock) => {
                if self
                    .beat
                    .as_ref()
                    .is_some_and(|(before, _)| before.station != beat.station)
                {
                    (self.packets, self.repairs) = Default::default();
                }
                (beat.succession, beat.young) = (beat.succession.bridged(), false);
                self.repairs.handle_on_air(
                    beat.next,
                    PREROLL + u64::from(beat.buffer_ms) / FRAME.as_millis() as u64,
                    false,
                    now,
                );
                self.packets
                    .retain(|index, _| index.0.abs_diff(beat.next.0) < KEPT_FRAMES);
                (self.beat, self.clock) = (Some((beat.clone(), now)), clock);
                to_all(Message::Heartbeat(beat))
            }
        };
        if now >= self.silent_until {
            self.outputs.push_back(output);
        }
    }

    /// A message has come on this network, where the bridge has the address `own`.
    pub fn handle_control(
        &mut self,
        (from, own): (SocketAddr, SocketAddr),
        message: &Message,
        arrived: Instant,
        now: Instant,
    ) {
        match message {
            Message::Heartbeat(beat) if !beat.succession.is_bridged() => {
                self.silent_until = now + STATION_GONE
            }
            Message::Heartbeat(_) if from < own => {
                self.silent_until = self.silent_until.max(now + BRIDGE_GONE)
            }
            Message::Hello(hello) if hello.station.is_some() => {
                _ = self.roster.handle_hello(hello, from, now)
            }
            _ if self.carries(now) == Some(true) => {
                let answer = self.answer(from, message, arrived, now);
                self.outputs.extend(answer.map(|message| Output::Control {
                    to: Some(from),
                    message,
                }));
            }
            _ => {}
        }
    }

    fn answer(
        &mut self,
        from: SocketAddr,
        message: &Message,
        arrived: Instant,
        now: Instant,
    ) -> Option<Message> {
        let (beat, crossed) = self.beat.as_ref()?;
        let station = beat.station;
        Some(match message {
            Message::Hello(_) if self.answers.spend(now) => {
                // Who tunes in sets its clock by this.
                let mut beat = beat.clone();
                beat.sent_at_us += now.since(*crossed).as_micros() as u64;
                beat.next = self
                    .packets
                    .last_key_value()
                    .map_or(beat.next, |(last, _)| last.plus(1).max(beat.next));
                Message::Heartbeat(beat)
            }
            Message::Probe(probe) if probe.station == station && self.replies.spend(now) => {
                Message::Time(Time {
                    station,
                    term: beat.term,
                    number: probe.number,
                    received_us: self.clock?.station_us(arrived),
                    waited_us: u32::try_from(now.since(arrived).as_micros()).ok()?,
                    rate_sigma_ppb: RATE_SIGMA_PPB,
                    doubted: false,
                })
            }
            // A node of the first release knows of no bridges.
            Message::Ask(ask) if ask.station == station && self.replies.spend(now) => {
                Message::Reply(VoteResponse {
                    station,
                    node: beat.term.leader,
                    candidate: ask.node,
                    attempt: ask.attempt,
                    round: ask.round,
                    refusal: Some(Refusal::Leads),
                    counter: beat.term.counter,
                    plan: beat.plan,
                    version: 0,
                    http_port: 0,
                })
            }
            Message::Nack(nack) if nack.station == station => {
                let is_known = self
                    .roster
                    .get(nack.node)
                    .is_some_and(|peer| peer.addr == from);
                let held = beat.next.minus(KEPT_FRAMES)..beat.next.plus(KEPT_FRAMES);
                self.repairs.handle_nack(
                    Requester {
                        addr: from,
                        is_known,
                    },
                    nack.frames(),
                    &held,
                    now,
                );
                return None;
            }
            _ => return None,
        })
    }

    /// Sends the repairs that are due.
    pub fn handle_timeout(&mut self, now: Instant) {
        let term = self.term();
        for answer in self
            .repairs
            .answers(|index| self.packets.contains_key(&index), now)
        {
            let repair = self.packets.get(&answer.index).map(|packet| {
                // Listeners take no repair in the name of a leader that has been replaced.
                let mut packet = packet.packet();
                packet.element.term = term.unwrap_or(packet.element.term);
                Message::Repair(Repair {
                    packet: packet.to_bytes(),
                })
            });
            self.outputs.extend(repair.map(|message| Output::Control {
                to: answer.to,
                message,
            }));
        }
    }

    /// When that is.
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.repairs.poll_timeout()
    }

    /// The next thing to send on this network.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    fn term(&self) -> Option<ShortTerm> {
        self.beat.as_ref().map(|(beat, _)| beat.term.short())
    }

    /// Marks a packet, and keeps it for repairs unless its leader has been replaced.
    fn keep(&mut self, packet: &StreamPacket) -> StreamPacket {
        let mut packet = packet.packet();
        packet.element.flags = packet.element.flags.with(Flags::BRIDGED);
        let marked = StreamPacket::of(&packet);
        if Some(packet.element.term) < self.term() {
            return marked;
        }
        self.packets.insert(
            Numbering::of(packet.station).index(packet.element.index_high, packet.seq),
            marked.clone(),
        );
        if self.packets.len() as u64 > 2 * KEPT_FRAMES {
            self.packets.pop_first();
        }
        marked
    }
}
