//! The subscriptions that this node holds, and the requests that start, renew and cancel them.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::subscribers::LIFETIME;
use lanradio_wire::StationId;
use lanradio_wire::subscription::{Cookie, Status, Subscribe, Subscription};
use lanradio_wire::time::Instant;

/// The interval between renewals. It leaves time for many retries before the subscription expires.
const RENEW_EVERY: Duration = Duration::from_secs(2);
/// The delay before an unanswered request is repeated. It grows linearly with each try, up to `RENEW_EVERY`.
const RETRY_AFTER: Duration = Duration::from_millis(25);
/// How long this node subscribes to a leader that it knows only indirectly: long enough to follow it, or to settle a contest.
const CONTACT_FOR: Duration = Duration::from_millis(500);
/// The most leaders that are tried at a time.
const MAX_CONTACTS: usize = 8;

/// This node's subscriptions. A *publisher* is a node that this one subscribes to.
#[derive(Debug)]
pub(crate) struct Subscriptions {
    secret: u64,
    publishers: BTreeMap<SocketAddr, Publisher>,
    /// Leaders that this node knows only indirectly, each with its station and the time until which it is tried.
    contacts: BTreeMap<SocketAddr, (StationId, Instant)>,
}

#[derive(Debug)]
struct Publisher {
    station: StationId,
    cookie: Cookie,
    nonce: Cookie,
    state: State,
    /// Its last verdict, and when that arrived.
    answer: Option<(Answer, Instant)>,
}

#[derive(Clone, Copy, Debug)]
enum State {
    Wanted {
        request_at: Instant,
        tries: u32,
    },
    /// Frames may arrive until the subscription expires, since the cancellation can be lost.
    Cancelled {
        forget_at: Instant,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Answer {
    Accepted,
    Refused,
}

impl Subscriptions {
    /// `secret` must not be predictable from anything that this node sends.
    pub(crate) fn new(secret: u64) -> Subscriptions {
        Subscriptions {
            secret,
            publishers: BTreeMap::new(),
            contacts: BTreeMap::new(),
        }
    }

    /// Tries a subscription at `addr`, where a leader of `station` may be.
    pub(crate) fn handle_contact(&mut self, addr: SocketAddr, station: StationId, now: Instant) {
        if self.contacts.len() < MAX_CONTACTS || self.contacts.contains_key(&addr) {
            self.contacts.insert(addr, (station, now + CONTACT_FOR));
            self.want(addr, station, now);
        }
    }

    /// Records a publisher's answer. Returns false if it answers no request of this node.
    pub(crate) fn handle_answer(
        &mut self,
        from: SocketAddr,
        answer: &Subscription,
        now: Instant,
    ) -> bool {
        let publisher = self.publishers.get_mut(&from);
        let publisher = publisher.filter(|publisher| {
            (publisher.station, publisher.nonce) == (answer.station, answer.nonce)
        });
        publisher
            .map(|publisher| publisher.handle_answer(answer, now))
            .is_some()
    }

    /// The requests that are due, given the nodes of `station` that this one wants to subscribe to.
    pub(crate) fn handle_timeout(
        &mut self,
        (station, wanted): (StationId, &[SocketAddr]),
        now: Instant,
    ) -> Vec<(SocketAddr, Subscribe)> {
        self.contacts.retain(|_, (_, until)| now < *until);
        for addr in wanted {
            // A restarted sender may lead another station at its old address.
            let station = self
                .contacts
                .get(addr)
                .map_or(station, |(station, _)| *station);
            self.want(*addr, station, now);
        }
        let mut requests = Vec::new();
        self.publishers.retain(|addr, publisher| {
            let is_wanted = wanted.contains(addr) || self.contacts.contains_key(addr);
            requests.extend(
                publisher
                    .poll_request(is_wanted, now)
                    .map(|request| (*addr, request)),
            );
            !matches!(publisher.state, State::Cancelled { forget_at } if now >= forget_at)
        });
        requests
    }

    /// When the next request is due.
    pub(crate) fn poll_timeout(&self) -> Option<Instant> {
        let due = |publisher: &Publisher| match publisher.state {
            State::Wanted { request_at, .. } => Some(request_at),
            State::Cancelled { .. } => None,
        };
        self.publishers.values().filter_map(due).min()
    }

    /// Whether frames from this address are expected.
    pub(crate) fn contains(&self, addr: SocketAddr) -> bool {
        self.publishers.contains_key(&addr)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.publishers.is_empty()
    }

    /// The publishers that serve this node.
    pub(crate) fn active(&self, now: Instant) -> impl Iterator<Item = SocketAddr> {
        let active = self
            .publishers
            .iter()
            .filter(move |(_, publisher)| publisher.answer(now) == Some(Answer::Accepted));
        active.map(|(addr, _)| *addr)
    }

    /// Whether the node at this address has no room for another subscriber.
    pub(crate) fn is_refused_by(&self, addr: SocketAddr, now: Instant) -> bool {
        let publisher = self.publishers.get(&addr);
        publisher.is_some_and(|publisher| publisher.answer(now) == Some(Answer::Refused))
    }

    fn want(&mut self, addr: SocketAddr, station: StationId, now: Instant) {
        let state = State::Wanted {
            request_at: now,
            tries: 0,
        };
        let publisher = self.publishers.entry(addr).or_insert_with(|| Publisher {
            station,
            cookie: Cookie::default(),
            nonce: Cookie::of(self.secret, addr, now.as_micros()),
            state,
            answer: None,
        });
        if publisher.station != station || matches!(publisher.state, State::Cancelled { .. }) {
            publisher.station = station;
            publisher.state = state;
        }
    }
}

impl Publisher {
    fn handle_answer(&mut self, answer: &Subscription, now: Instant) {
        let is_new_cookie = std::mem::replace(&mut self.cookie, answer.cookie) != answer.cookie;
        let State::Wanted { request_at, tries } = &mut self.state else {
            return;
        };
        let verdict = match answer.status {
            Status::Challenge if is_new_cookie => {
                *request_at = now;
                return;
            }
            Status::Challenge => return,
            Status::Active { .. } => Answer::Accepted,
            Status::Full => Answer::Refused,
        };
        *request_at = now + RENEW_EVERY;
        *tries = 0;
        self.answer = Some((verdict, now));
    }

    fn poll_request(&mut self, is_wanted: bool, now: Instant) -> Option<Subscribe> {
        match &mut self.state {
            State::Wanted { .. } if !is_wanted => {
                self.state = State::Cancelled {
                    forget_at: now + LIFETIME,
                };
                self.answer = None;
                if self.cookie == Cookie::default() {
                    return None;
                }
            }
            State::Wanted { request_at, tries } if now >= *request_at => {
                *tries = tries.saturating_add(1);
                *request_at = now + RETRY_AFTER.saturating_mul(*tries).min(RENEW_EVERY);
            }
            State::Wanted { .. } | State::Cancelled { .. } => return None,
        }
        Some(Subscribe {
            station: self.station,
            cookie: self.cookie,
            nonce: self.nonce,
            cancels: !is_wanted,
        })
    }

    fn answer(&self, now: Instant) -> Option<Answer> {
        let (answer, at) = self.answer?;
        (now < at + LIFETIME).then_some(answer)
    }
}
