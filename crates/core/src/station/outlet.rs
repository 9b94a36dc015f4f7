//! The sending side of a bridge, which acts as a leader without heirs.
//!
//! It repeats the stream and the heartbeats, and answers repair requests and clock probes itself. The two networks therefore
//! need no route between them, and the real leader sees only one more listener.
//!
//! Everything that it repeats is marked, and marked packets never cross a bridge, so no wiring can create a loop. An outlet stays silent
//! while it hears any station directly on its network, or another bridge with a lower address.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use super::budget::Budget;
use super::clock::StationClock;
use super::node::{MAX_ANSWERS_PER_SECOND, NodeOutput, StreamPacket};
use super::repair::{Requester, Retransmitter};
use super::roster::Roster;
use super::timeline::KEPT_FRAMES;
use crate::playout::player::PREROLL;
use lanradio_wire::command::Hush;
use lanradio_wire::control::{Heartbeat, Message};
use lanradio_wire::ids::{Numbering, ShortTerm};
use lanradio_wire::media::Flags;
use lanradio_wire::probe::Time;
use lanradio_wire::repair::Repair;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex};

/// Another bridge counts as gone after this much silence: two and a half heartbeat intervals.
const BRIDGE_TIMEOUT: Duration = Duration::from_millis(250);
/// A station counts as gone after this much silence, which is longer than a takeover.
const STATION_TIMEOUT: Duration = Duration::from_secs(1);
/// The rate limit for replies to clock probes and vote requests.
const MAX_REPLIES_PER_SECOND: usize = 500;
/// The uncertainty of a bridge's estimate of the station clock's rate, in parts per billion.
const RATE_SIGMA_PPB: u32 = 5_000;

/// A packet or message from the other network.
#[derive(Debug)]
pub enum Bridged {
    /// A packet of the stream.
    Media(StreamPacket),
    /// A packet that the bridge had missed. It is stored for repairs, but not repeated.
    Repair(StreamPacket),
    /// A heartbeat of the leader, with the station clock once that is known.
    Heartbeat(Box<Heartbeat>, Option<StationClock>),
    /// An order not to play certain frames.
    Hush(Hush),
    /// An RTCP sender report or BYE.
    Rtcp(Vec<u8>),
}

/// The sending side of a bridge on one network.
#[derive(Debug)]
pub struct Outlet {
    /// The last heartbeat, and when it crossed.
    beat: Option<(Box<Heartbeat>, Instant)>,
    clock: Option<StationClock>,
    packets: BTreeMap<FrameIndex, StreamPacket>,
    roster: Roster,
    repairs: Retransmitter,
    /// Limits the heartbeats sent in answer to hellos.
    answers: Budget,
    /// Limits the replies to clock probes and vote requests.
    replies: Budget,
    silent_until: Instant,
    outputs: VecDeque<NodeOutput>,
}

impl Outlet {
    /// A new outlet. It stays silent at first, to find out whether the network already has the station.
    pub fn new(now: Instant) -> Outlet {
        Outlet {
            beat: None,
            clock: None,
            packets: BTreeMap::new(),
            roster: Roster::default(),
            repairs: Retransmitter::default(),
            answers: Budget::of(MAX_ANSWERS_PER_SECOND),
            replies: Budget::of(MAX_REPLIES_PER_SECOND),
            silent_until: now + BRIDGE_TIMEOUT,
            outputs: VecDeque::new(),
        }
    }

    /// Whether it is repeating the station; `None` if there is no station on the other network.
    pub fn carries(&self, now: Instant) -> Option<bool> {
        self.beat
            .as_ref()
            .filter(|(_, at)| now.since(*at) < STATION_TIMEOUT)
            .map(|_| now >= self.silent_until)
    }

    /// Handles a packet or message from the other network.
    pub fn handle_bridged(&mut self, bridged: Bridged, now: Instant) {
        let to_all = |message| NodeOutput::Control { to: None, message };
        let output = match bridged {
            Bridged::Media(packet) => NodeOutput::Media(self.keep(&packet)),
            Bridged::Repair(packet) => {
                self.keep(&packet);
                return;
            }
            Bridged::Hush(hush) => to_all(Message::Hush(hush)),
            Bridged::Rtcp(bytes) => NodeOutput::Rtcp(bytes),
            Bridged::Heartbeat(mut beat, clock) => {
                if self
                    .beat
                    .as_ref()
                    .is_some_and(|(before, _)| before.station != beat.station)
                {
                    self.packets.clear();
                    self.repairs = Retransmitter::default();
                }
                beat.succession = beat.succession.bridged();
                beat.young = false;
                self.repairs.handle_on_air(
                    beat.next,
                    PREROLL + u64::from(beat.buffer_ms) / FRAME.as_millis() as u64,
                    false,
                    now,
                );
                self.packets
                    .retain(|index, _| index.0.abs_diff(beat.next.0) < KEPT_FRAMES);
                self.beat = Some((beat.clone(), now));
                self.clock = clock;
                to_all(Message::Heartbeat(beat))
            }
        };
        if now >= self.silent_until {
            self.outputs.push_back(output);
        }
    }

    /// Handles a control message from this network, on which the bridge has the address `own`.
    pub fn handle_control(
        &mut self,
        (from, own): (SocketAddr, SocketAddr),
        message: &Message,
        arrived: Instant,
        now: Instant,
    ) {
        match message {
            Message::Heartbeat(beat) if !beat.succession.is_bridged => {
                self.silent_until = now + STATION_TIMEOUT
            }
            Message::Heartbeat(_) if from < own => {
                self.silent_until = self.silent_until.max(now + BRIDGE_TIMEOUT)
            }
            Message::Hello(hello) if hello.station.is_some() => {
                self.roster.handle_hello(hello, from, now);
            }
            _ if self.carries(now) == Some(true) => {
                let answer = self.answer(from, message, arrived, now);
                self.outputs
                    .extend(answer.map(|message| NodeOutput::Control {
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
                // A new listener sets its clock by this heartbeat, so bring it up to date.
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
                // Use the current term, because listeners reject repairs from a leader that has been replaced.
                let mut packet = packet.packet();
                packet.element.term = term.unwrap_or(packet.element.term);
                Message::Repair(Repair {
                    packet: packet.to_bytes(),
                })
            });
            self.outputs
                .extend(repair.map(|message| NodeOutput::Control {
                    to: answer.to,
                    message,
                }));
        }
    }

    /// When the next repair is due.
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.repairs.poll_timeout()
    }

    /// The next thing to send on this network.
    pub fn poll_output(&mut self) -> Option<NodeOutput> {
        self.outputs.pop_front()
    }

    fn term(&self) -> Option<ShortTerm> {
        self.beat.as_ref().map(|(beat, _)| beat.term.short())
    }

    /// Marks a packet as bridged, and stores it for repairs unless its leader has been replaced.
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
