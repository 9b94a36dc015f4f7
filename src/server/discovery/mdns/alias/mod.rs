//! An mDNS host name that outlives the computer that answers it, as a state machine without I/O.
//!
//! One computer, the *holder*, answers with its own address. The others hear the same queries, and stay silent as long as an answer
//! follows. If none does, the first of them to run out of time becomes the holder. The query itself thus detects a dead holder, so an idle
//! network carries no traffic, and the site's slower detection of offline nodes plays no part.
//!
//! The record is unique, not shared. A browser that was given several addresses would try dead ones, and could fetch a nonce from one
//! computer and send the signed request to another.

#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr};
use std::ops::RangeInclusive;
use std::time::Duration;

use super::responder::{Output, PLAIN_PER_SECOND, PROBE_RESPONSE_GAP, RESPONSE_GAP};
use lanradio_core::station::random::Random;
use lanradio_core::token_bucket::TokenBucket;
use lanradio_wire::mdns::{Message, PORT, Query, Records, Response, UniqueName};
use lanradio_wire::time::Instant;

/// Caches name a dead resident for this long.
const RESIDENT_TTL_S: u32 = 5;
/// Any other node may leave sooner. The shorter TTL also shows residents that they should take the name over.
const VISITOR_TTL_S: u32 = 3;
/// How long a resident waits for the holder's answer. Wi-Fi may hold a multicast back for 300 ms.
const RESIDENT_WAIT_MS: RangeInclusive<u64> = 400..=600;
/// Any other node lets the residents go first.
const VISITOR_WAIT_MS: RangeInclusive<u64> = 700..=900;

/// One node's part in answering a name.
pub(super) struct Alias {
    name: String,
    address: IpAddr,
    ttl_s: u32,
    records: Records,
    /// How long an answer may be overdue before this node takes over. It is random, so that one node is the first.
    wait: Duration,
    is_holder: bool,
    pending: Option<Pending>,
    /// When the name's address was last multicast, by any computer.
    multicast_at: Option<Instant>,
    unicast_limit: TokenBucket,
    outputs: VecDeque<Output>,
}

/// The next multicast response. A node that sends it is the holder from then on.
#[derive(Default)]
struct Pending {
    at: Instant,
    /// The name, if a query has asked for a record type that it lacks.
    denied: Vec<UniqueName>,
    /// The responses that the holder should have sent by unicast. `Alias::unicast_limit` bounds their number.
    unicasts: Vec<Output>,
    /// True for the first of two announcements (RFC 6762 section 8.3).
    repeats: bool,
}

impl Alias {
    /// Probes for `name`, and takes it unless a holder answers.
    pub(super) fn new(
        name: String,
        address: IpAddr,
        is_resident: bool,
        random: &mut Random,
        now: Instant,
    ) -> Alias {
        let (ttl_s, wait_ms) = if is_resident {
            (RESIDENT_TTL_S, RESIDENT_WAIT_MS)
        } else {
            (VISITOR_TTL_S, VISITOR_WAIT_MS)
        };
        let records = Records::of_alias(&name, address, ttl_s);
        let mut alias = Alias {
            outputs: [Output::Multicast(records.probe())].into(),
            name,
            address,
            ttl_s,
            records,
            wait: random.wait_ms(wait_ms),
            is_holder: false,
            pending: None,
            multicast_at: None,
            unicast_limit: TokenBucket::per_second(PLAIN_PER_SECOND),
        };
        alias.schedule(RESPONSE_GAP, now);
        alias
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    pub(super) fn handle_message(&mut self, message: &Message, from: SocketAddr, now: Instant) {
        match message {
            Message::Query(query) => self.handle_query(query, from, now),
            Message::Response(response) if from.port() == PORT => {
                self.handle_response(response, now);
            }
            // A response from another port is not mDNS (section 6).
            Message::Response(_) => {}
        }
    }

    pub(super) fn handle_timeout(&mut self, now: Instant) {
        let Some(pending) = self.pending.take_if(|pending| pending.at <= now) else {
            return;
        };
        let response = self.records.response(&pending.denied);
        self.outputs.push_back(Output::Multicast(response));
        self.outputs.extend(pending.unicasts);
        self.multicast_at = Some(now);
        let was_holder = std::mem::replace(&mut self.is_holder, true);
        if pending.repeats || !was_holder {
            self.schedule(RESPONSE_GAP, now);
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.pending.as_ref().map(|pending| pending.at)
    }

    pub(super) fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// The packet that makes another node take over at once, for when the holder stops.
    pub(super) fn goodbye(&self) -> Option<Vec<u8>> {
        self.is_holder.then(|| self.records.withdrawal())
    }

    /// Every answer is also multicast, because the other nodes cannot hear a unicast one.
    fn handle_query(&mut self, query: &Query, from: SocketAddr, now: Instant) {
        // The holder does not repeat what the sender knows (section 7.1), so its silence would prove nothing.
        if !self.is_holder && query.has_cached(&self.records) {
            return;
        }
        let Some(request) = query.request(&self.records) else {
            return;
        };
        let unicast = if from.port() != PORT {
            query.plain_response(&self.records)
        } else if query.wants_unicast(&self.records) {
            Some(self.records.response(&request.denied))
        } else {
            None
        };
        let mut unicast = unicast
            .filter(|_| self.unicast_limit.try_spend(now))
            .map(|packet| Output::Unicast(from, packet));
        if self.is_holder {
            self.outputs.extend(unicast.take());
        }
        let gap = if self.is_holder && request.is_probe {
            PROBE_RESPONSE_GAP
        } else {
            RESPONSE_GAP
        };
        let pending = self.schedule(gap, now);
        pending.unicasts.extend(unicast);
        if !request.denied.is_empty() {
            pending.denied = request.denied;
        }
    }

    fn handle_response(&mut self, response: &Response, now: Instant) {
        match response.address_of(&self.records) {
            None => {}
            // A goodbye leaves the name open, as a query does.
            Some((_, 0)) => {
                self.schedule(RESPONSE_GAP, now);
            }
            // Our own packets loop back.
            Some((address, _)) if address == self.address => {}
            Some((address, ttl_s)) => {
                self.multicast_at = Some(now);
                if self.outranks(address, ttl_s) {
                    self.schedule(RESPONSE_GAP, now).repeats = true;
                } else {
                    self.is_holder = false;
                    self.pending = None;
                }
            }
        }
    }

    /// Whether this node should hold the name instead of one that has answered. Addresses decide only between two holders, so that the
    /// name does not move whenever a computer starts.
    fn outranks(&self, address: IpAddr, ttl_s: u32) -> bool {
        self.ttl_s > ttl_s || self.ttl_s == ttl_s && self.is_holder && self.address > address
    }

    /// Schedules a response for `gap` after the last one, when the holder's is due, and for any other node after its wait. An earlier
    /// pending response keeps its time.
    fn schedule(&mut self, gap: Duration, now: Instant) -> &mut Pending {
        let due = self.multicast_at.map_or(now, |last| now.max(last + gap));
        let at = if self.is_holder { due } else { due + self.wait };
        let pending = self.pending.get_or_insert_with(|| Pending {
            at,
            ..Pending::default()
        });
        pending.at = pending.at.min(at);
        pending
    }
}
