//! Network probe of `doctor`: records which packets arrive, from which node and by which path.
//!
//! A ping goes to the group or to one node, and is answered by unicast or by both unicast and multicast. Each of the four paths between two
//! computers is therefore tested separately. Nodes that multicast does not reach are found by broadcast, by `--peer`, and in the
//! leader's list of rooms.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use super::rooms::Rooms;
use super::stream::Stream;
use crate::error::AppError;
use crate::node::session::Session;
use lanradio_core::engine::Datagram;
use lanradio_core::station::roster::MAX_NODES;
use lanradio_sys::querier::QueryWatch;
use lanradio_sys::random;
use lanradio_sys::sockets::setup::scoped;
use lanradio_wire::Channel;
use lanradio_wire::control::{Message, State};
use lanradio_wire::directory::Notice;
use lanradio_wire::media::MediaPacket;
use lanradio_wire::presence::{Ping, Pong};
use lanradio_wire::time::Instant;

/// From one round of pings to the next; with many nodes, so much for each.
const ROUND: Duration = Duration::from_millis(100);
const FOR_EACH: Duration = Duration::from_millis(5);
/// Every so many rounds use the group, too.
const GROUP_ROUNDS: u64 = 4;
/// Every node of the site answers a query, so those are rarer.
const SITE_ROUNDS: u64 = 10;
/// For so long after the last round answers are waited for.
const LAST_ANSWERS: Duration = Duration::from_millis(700);
/// A node says hello more often, and answers several rounds meanwhile.
const GONE_AFTER: Duration = Duration::from_millis(1_500);
/// Pings that are kept: more than ten minutes bring.
const MAX_KEPT: usize = 1 << 17;

/// All that was seen.
#[derive(Debug, Default)]
pub(super) struct Sounding {
    pub(super) nodes: BTreeMap<SocketAddr, Node>,
    /// The first station that was heard by multicast.
    pub(super) stream: Option<Stream>,
    /// Whether a querier was heard; none if nobody could listen for one.
    pub(super) querier: Option<bool>,
    /// When the last round was over.
    pub(super) ended: Instant,
    /// Addresses that may be nodes, and the pings sent to each. One with another passphrase never answers, and is no network fault.
    candidates: BTreeMap<SocketAddr, usize>,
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

/// Pings for the `duration`, or until Ctrl-C. Another doctor's pings are answered meanwhile.
pub(super) fn take(
    session: &mut Session,
    rooms: &Rooms,
    duration: Duration,
) -> Result<Sounding, AppError> {
    let mut sounding = Sounding::default();
    let mut queries = QueryWatch::open(session.group.ip(), session.sockets.interface()).ok();
    let (first_number, end) = (random::seed()? >> 1, session.clock.now() + duration);
    for at in rooms.addresses() {
        sounding.add_candidate(scoped(at, session.sockets.interface()));
    }
    // Even where broadcast fails, the leader's answer to a query says whether the station is meant to use multicast.
    (session.search.hosts.remembered).extend(rooms.leader.map(|leader| leader.ip()));
    for round in 0.. {
        if session.clock.now() >= end || session.signals.stop_asked() {
            break;
        }
        let to_all = round % GROUP_ROUNDS == 0;
        if to_all {
            session.search.ask(session.clock.now());
            session.search.ask_everyone();
            session.flush_search();
        }
        if round % SITE_ROUNDS == 0 {
            session.query_site();
        }
        (session.responders().iter()).for_each(|at| sounding.add_candidate(*at));
        let each = sounding.nodes.keys().chain(sounding.candidates.keys());
        let each = each.copied().map(Some);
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

    fn add_candidate(&mut self, at: SocketAddr) {
        if !self.nodes.contains_key(&at) && self.candidates.len() < MAX_NODES {
            self.candidates.entry(at).or_default();
        }
    }

    fn ping(&mut self, session: &mut Session, to: Option<SocketAddr>, ping: Ping) {
        if self.sent.len() >= MAX_KEPT {
            return;
        }
        self.sent.insert(ping.number, (session.clock.now(), to));
        match to {
            Some(to) => {
                match self.nodes.get_mut(&to) {
                    Some(node) => node.pings += 1,
                    None => *self.candidates.entry(to).or_default() += 1,
                }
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
                self.add_candidate(from);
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
            (self.stream.as_mut()?).handle_media(&MediaPacket::parse(bytes).ok()?, arrived);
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
                if channel == Channel::Control {
                    let stream = self.stream.get_or_insert_with(|| Stream::new(&beat));
                    stream.handle_heartbeat(&beat);
                }
                (beat.name, beat.succession.http_port, None)
            }
            _ => return None,
        };
        if self.nodes.len() >= MAX_NODES {
            return None;
        }
        let node = self.nodes.entry(from).or_default();
        node.pings += self.candidates.remove(&from).unwrap_or(0);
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
