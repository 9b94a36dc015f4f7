//! The mDNS responder (RFC 6762), as a state machine without I/O.
//!
//! A name is *established* once probing has found it free, and only established names are announced and answered. Each name has its own
//! state, so the web page stays listed while another service is added. New data under an established name, such as the role after a
//! takeover, needs no probe (section 8.4).

#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use super::probing::{Prober, Step};
use lanradio_core::station::random::Random;
use lanradio_core::token_bucket::TokenBucket;
use lanradio_wire::mdns::{Message, Offer, PORT, Query, Records, Response, Service, UniqueName};
use lanradio_wire::time::Instant;

/// The minimum time between two multicast responses (section 6), and the time between the two announcements of a change (section 8.3).
pub(super) const RESPONSE_GAP: Duration = Duration::from_secs(1);
/// A probe is answered sooner, because the prober waits for only 750 ms.
pub(super) const PROBE_RESPONSE_GAP: Duration = Duration::from_millis(250);
/// The random delay of a response that other computers send too.
const SHARED_DELAY_MS: std::ops::RangeInclusive<u64> = 20..=120;
/// The limit for responses to plain resolvers. It allows bursts, because they ask for A and AAAA at the same time.
pub(super) const PLAIN_PER_SECOND: u32 = 50;
/// The number of sent packets that are remembered. They loop back to us, and would look like a conflict if the records have changed since.
const ECHOES: usize = 4;

/// A packet to send.
#[derive(Debug)]
pub(super) enum Output {
    /// To the mDNS group.
    Multicast(Vec<u8>),
    /// To a plain DNS resolver.
    Unicast(SocketAddr, Vec<u8>),
}

/// Claims and answers the names of one node at one address.
pub(super) struct Responder {
    offer: Offer,
    host_conflicts: u8,
    /// The records of the established names.
    established: Records,
    /// The records of the names that are being probed.
    tentative: Records,
    prober: Prober,
    pending: Option<Pending>,
    responded_at: Option<Instant>,
    plain_limit: TokenBucket,
    echoes: VecDeque<Vec<u8>>,
    random: Random,
    outputs: VecDeque<Output>,
}

/// The next multicast response. It has all established records, so it serves every query that arrives meanwhile.
struct Pending {
    at: Instant,
    /// The names that get a negative answer.
    denied: Vec<UniqueName>,
    /// True for the first of two announcements.
    repeats: bool,
}

impl Responder {
    /// A responder that is silent until it gets an offer.
    pub(super) fn new(address: IpAddr, seed: u64) -> Responder {
        let mut random = Random::new(seed);
        Responder {
            offer: Offer {
                instance: String::new(),
                conflicts: 0,
                address,
                services: Vec::new(),
            },
            host_conflicts: 0,
            established: Records::default(),
            tentative: Records::default(),
            prober: Prober::new(random.bits()),
            pending: None,
            responded_at: None,
            plain_limit: TokenBucket::per_second(PLAIN_PER_SECOND),
            echoes: VecDeque::new(),
            random,
            outputs: VecDeque::new(),
        }
    }

    /// Offers these services from now on, and withdraws all others.
    pub(super) fn handle_offer(&mut self, instance: String, services: Vec<Service>, now: Instant) {
        if instance != self.offer.instance {
            self.offer.conflicts = 0;
        }
        self.offer.instance = instance;
        self.offer.services = services;
        self.update_records(now);
    }

    pub(super) fn handle_datagram(&mut self, datagram: &[u8], from: SocketAddr, now: Instant) {
        if self.echoes.iter().any(|echo| echo == datagram) {
            return;
        }
        match (Message::parse(datagram), from.port()) {
            (Some(Message::Query(query)), PORT) => self.handle_query(&query, now),
            (Some(Message::Response(response)), PORT) => self.handle_response(&response, now),
            (Some(Message::Query(query)), _) => {
                if let Some(response) = query.plain_response(&self.established)
                    && self.plain_limit.try_spend(now)
                {
                    self.outputs.push_back(Output::Unicast(from, response));
                }
            }
            // A response from another port is not mDNS (section 6).
            (Some(Message::Response(_)), _) | (None, _) => {}
        }
    }

    pub(super) fn handle_timeout(&mut self, now: Instant) {
        match self.prober.handle_timeout(now) {
            Some(_) if self.tentative.is_empty() => {}
            Some(Step::Probe) => self.multicast(self.tentative.probe()),
            Some(Step::Establish) => {
                self.divide_records(|_| true);
                self.announce(now);
            }
            None => {}
        }
        if let Some(pending) = self.pending.take_if(|pending| pending.at <= now)
            && !self.established.is_empty()
        {
            self.respond(&pending.denied, now);
            if pending.repeats {
                self.schedule(now, RESPONSE_GAP);
            }
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let response = self.pending.as_ref().map(|pending| pending.at);
        response.into_iter().chain(self.prober.poll_timeout()).min()
    }

    pub(super) fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// The packet that withdraws all established services, for when the node stops.
    pub(super) fn goodbye(&self) -> Option<Vec<u8>> {
        self.established.goodbye(&Records::default())
    }

    fn handle_query(&mut self, query: &Query, now: Instant) {
        if query.wins_against(&self.tentative) {
            self.prober.defer(now);
        }
        let Some(request) = query.request(&self.established) else {
            return;
        };
        let pending = if request.is_probe {
            self.schedule(now, PROBE_RESPONSE_GAP)
        } else if request.is_shared {
            let delay = self.random.wait_ms(SHARED_DELAY_MS);
            self.schedule(now + delay, RESPONSE_GAP)
        } else {
            self.schedule(now, RESPONSE_GAP)
        };
        pending.denied.retain(|name| !request.denied.contains(name));
        pending.denied.extend(request.denied);
    }

    fn handle_response(&mut self, response: &Response, now: Instant) {
        let disputed = response.contradicted(&self.established);
        let mut lost = response.taken(&self.tentative);
        lost.retain(|_| self.prober.has_probed());
        if !disputed.is_empty() || !lost.is_empty() {
            self.prober.count_conflict(now);
        }
        if !disputed.is_empty() {
            // Section 9: the names are probed again. They get no goodbye, which would withdraw the rival's entries too.
            let kept = self.established.filter(|name| !disputed.contains(name));
            self.divide_records(|name| has_name(&kept, name));
            self.prober.start(now);
        }
        if !lost.is_empty() {
            self.rename(&lost, now);
        }
        if response.expires(&self.established) {
            self.schedule(now, RESPONSE_GAP);
        }
    }

    /// Gives up names that another computer has. All services are renamed together, so that people see one name for a computer.
    fn rename(&mut self, lost: &[UniqueName], now: Instant) {
        if lost.iter().any(UniqueName::is_host) {
            self.host_conflicts = self.host_conflicts.wrapping_add(1);
        }
        if !lost.iter().all(UniqueName::is_host) {
            self.offer.conflicts = self.offer.conflicts.wrapping_add(1);
        }
        self.update_records(now);
    }

    /// Applies a change of the offer or of a name: withdraws removed records, announces changed ones, and probes for new names.
    fn update_records(&mut self, now: Instant) {
        let established = self.established.clone();
        let tentative = self.tentative.clone();
        self.divide_records(|name| has_name(&established, name));
        if let Some(goodbye) = established.goodbye(&self.established) {
            self.multicast(goodbye);
        }
        if self.established != established.filter(|name| has_name(&self.established, name)) {
            self.announce(now);
        }
        if self
            .tentative
            .names()
            .any(|name| !has_name(&tentative, name))
        {
            self.prober.start(now);
        }
    }

    /// Builds the records, and divides them into established and tentative ones.
    fn divide_records(&mut self, is_established: impl Fn(&UniqueName) -> bool) {
        let records = Records::with_host_conflicts(&self.offer, self.host_conflicts);
        self.established = records.filter(&is_established);
        self.tentative = records.filter(|name| !is_established(name));
    }

    fn announce(&mut self, now: Instant) {
        self.schedule(now, RESPONSE_GAP).repeats = true;
    }

    /// Schedules a response for `at`, but no sooner than `gap` after the last one. An earlier pending response keeps its time.
    fn schedule(&mut self, at: Instant, gap: Duration) -> &mut Pending {
        let at = self.responded_at.map_or(at, |last| at.max(last + gap));
        let pending = self.pending.get_or_insert(Pending {
            at,
            denied: Vec::new(),
            repeats: false,
        });
        pending.at = pending.at.min(at);
        pending
    }

    fn respond(&mut self, denied: &[UniqueName], now: Instant) {
        self.multicast(self.established.response(denied));
        self.responded_at = Some(now);
    }

    fn multicast(&mut self, packet: Vec<u8>) {
        self.echoes.truncate(ECHOES - 1);
        self.echoes.push_front(packet.clone());
        self.outputs.push_back(Output::Multicast(packet));
    }
}

fn has_name(records: &Records, name: &UniqueName) -> bool {
    records.names().any(|other| other == name)
}
