//! Network probe of `doctor`: records which packets arrive, from which node and by which path.
//!
//! A ping goes to the group or to one node, and is answered by unicast or by both unicast and multicast. Each of the four paths between two
//! computers is therefore tested separately.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use crate::error::AppError;
use crate::node::session::Session;
use lanradio_core::engine::Datagram;
use lanradio_core::station::roster::MAX_NODES;
use lanradio_sys::querier::QueryWatch;
use lanradio_sys::random;
use lanradio_wire::control::{Message, State};
use lanradio_wire::directory::Notice;
use lanradio_wire::ids::Numbering;
use lanradio_wire::media::MediaPacket;
use lanradio_wire::presence::{Ping, Pong};
use lanradio_wire::time::Instant;
use lanradio_wire::{Channel, FrameIndex, StationId};

/// From one round of pings to the next; with many nodes, so much for each.
const ROUND: Duration = Duration::from_millis(100);
const FOR_EACH: Duration = Duration::from_millis(5);
/// Every so many rounds use the group, too.
const GROUP_ROUNDS: u64 = 4;
/// For so long after the last round answers are waited for.
const LAST_ANSWERS: Duration = Duration::from_millis(700);
/// A node says hello more often, and answers several rounds meanwhile.
const GONE_AFTER: Duration = Duration::from_millis(1_500);
/// Pings and frames that are kept: more than ten minutes bring.
const MAX_KEPT: usize = 1 << 17;

/// All that was seen.
#[derive(Debug, Default)]
pub(super) struct Sounding {
    pub(super) nodes: BTreeMap<SocketAddr, Node>,
    /// The first station that was heard.
    pub(super) stream: Option<Stream>,
    /// Whether a querier was heard; none if nobody could listen for one.
    pub(super) querier: Option<bool>,
    /// When the last round was over.
    pub(super) ended: Instant,
    /// Pings by number: when, and to whom if not to the group.
    sent: BTreeMap<u64, (Instant, Option<SocketAddr>)>,
}

/// Another node.
#[derive(Debug, Default)]
pub(super) struct Node {
    pub(super) name: String,
    pub(super) http_port: u16,
    heard_at: Instant,
    /// Its last answer, and when that came.
    pub(super) pong: Option<(Pong, Instant)>,
    /// By which ways it was heard here.
    pub(super) inbound: Ways,
    /// By which it has heard this computer.
    pub(super) outbound: Ways,
    /// Pings to it alone.
    pub(super) pings: usize,
    /// Of those that it has answered by unicast, by number.
    pub(super) round_trips: BTreeMap<u64, Duration>,
}

#[derive(Clone, Copy, Debug, Default, serde::Serialize)]
pub(super) struct Ways {
    pub(super) multicast: bool,
    pub(super) unicast: bool,
}

/// The frames of one station.
#[derive(Debug)]
pub(super) struct Stream {
    station: StationId,
    pub(super) buffer: Duration,
    /// What its heartbeats say was sent while they were heard.
    sent: (FrameIndex, FrameIndex),
    arrived: BTreeSet<FrameIndex>,
}

/// Pings for the `duration`, or until Ctrl-C. Another doctor's pings are answered meanwhile.
pub(super) fn take(session: &mut Session, duration: Duration) -> Result<Sounding, AppError> {
    let mut sounding = Sounding::default();
    let mut queries = QueryWatch::open(session.group.ip(), session.sockets.interface()).ok();
    let (first_number, end) = (random::seed()? >> 1, session.clock.now() + duration);
    for round in 0.. {
        if session.clock.now() >= end || session.signals.stop_asked() {
            break;
        }
        let to_all = round % GROUP_ROUNDS == 0;
        let each = sounding.nodes.keys().copied().map(Some);
        for to in each.chain(to_all.then_some(None)).collect::<Vec<_>>() {
            let number = first_number + sounding.sent.len() as u64;
            sounding.ping(session, to, Ping { number, to_all });
        }
        sounding.listen(session, ROUND.max(FOR_EACH * sounding.nodes.len() as u32));
        sounding.querier = queries.as_mut().map(QueryWatch::has_heard);
    }
    sounding.ended = session.clock.now();
    session.send_notice(&Notice::Query);
    sounding.listen(session, LAST_ANSWERS);
    Ok(sounding)
}

impl Sounding {
    pub(super) fn has_listener_at(&self, address: IpAddr) -> bool {
        let mut there = self.nodes.iter().filter(|(at, _)| at.ip() == address);
        there.any(|(_, node)| node.pong.as_ref().is_some_and(|(pong, _)| pong.listens))
    }

    fn ping(&mut self, session: &mut Session, to: Option<SocketAddr>, ping: Ping) {
        if self.sent.len() >= MAX_KEPT {
            return;
        }
        self.sent.insert(ping.number, (session.clock.now(), to));
        match to {
            Some(to) => {
                self.nodes.entry(to).or_default().pings += 1;
                session.send_to(to, &Message::Ping(ping));
            }
            None => _ = session.send_control(&Message::Ping(ping)),
        }
    }

    fn listen(&mut self, session: &mut Session, time: Duration) {
        let until = session.clock.now() + time;
        while session.clock.now() < until {
            session.sockets.wait(&session.waiter, Some(until));
            let mut pings = Vec::new();
            session.drain(|datagram| {
                pings.extend(datagram.ok().and_then(|datagram| self.hear(&datagram)))
            });
            for (from, ping) in pings {
                session.answer_ping(from, ping, 0, false);
            }
        }
    }

    /// Takes note of a datagram. Returns it if it is somebody else's ping.
    fn hear(&mut self, datagram: &Datagram<'_>) -> Option<(SocketAddr, Ping)> {
        let Datagram {
            channel,
            from,
            arrived,
            bytes,
        } = *datagram;
        if channel == Channel::Media {
            self.stream.as_mut()?.hear(&MediaPacket::parse(bytes).ok()?);
            return None;
        }
        let (name, http_port, pong) = match Message::parse(bytes).ok()? {
            Message::Ping(ping) => return Some((from, ping)),
            Message::Pong(pong) => (pong.name.clone(), pong.http_port, Some(pong)),
            // Without a station it may be a command, which is gone in a moment.
            Message::Hello(hello) if hello.station.is_some() => {
                (hello.name, hello.standing.http_port, None)
            }
            Message::Heartbeat(beat) if !matches!(beat.state, State::Over(_)) => {
                let stream = self.stream.get_or_insert_with(|| Stream {
                    station: beat.station,
                    buffer: Duration::from_millis(beat.buffer_ms.into()),
                    // The sockets are read in turn, so frames may have been read before this.
                    sent: (beat.next.plus(2), beat.next),
                    arrived: BTreeSet::new(),
                });
                if stream.station == beat.station {
                    stream.sent.1 = beat.next.minus(2);
                }
                (beat.name, beat.succession.http_port, None)
            }
            _ => return None,
        };
        if self.nodes.len() >= MAX_NODES {
            return None;
        }
        let node = self.nodes.entry(from).or_default();
        (node.name, node.http_port) = (name, http_port);
        node.heard_at = arrived;
        node.inbound.note(channel == Channel::Unicast);
        let pong = pong?;
        let (sent_at, to) = self.sent.get(&pong.number)?;
        node.outbound.note(to.is_some());
        if *to == Some(from) && channel == Channel::Unicast {
            node.round_trips
                .entry(pong.number)
                .or_insert(arrived.since(*sent_at));
        }
        node.pong = Some((pong, arrived));
        None
    }
}

impl Node {
    /// Whether it has answered, and then was heard in no way up to the `end`. Of another doctor that is to be expected.
    pub(super) fn has_left(&self, end: Instant) -> bool {
        self.pong.is_some() && self.http_port != 0 && end.since(self.heard_at) > GONE_AFTER
    }
}

impl Ways {
    fn note(&mut self, is_unicast: bool) {
        self.unicast |= is_unicast;
        self.multicast |= !is_unicast;
    }
}

impl Stream {
    /// How many frames were sent, and how many of them have come.
    pub(super) fn frames(&self) -> (usize, usize) {
        let (first, end) = self.sent;
        (
            end.since(first) as usize,
            self.arrived.range(first..end.max(first)).count(),
        )
    }

    fn hear(&mut self, packet: &MediaPacket<'_>) {
        if packet.station == self.station && self.arrived.len() < MAX_KEPT {
            self.arrived
                .insert(Numbering::of(self.station).index(packet.element.index_high, packet.seq));
        }
    }
}
