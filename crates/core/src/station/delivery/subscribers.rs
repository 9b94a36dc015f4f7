//! The nodes that have subscribed to this one.
//!
//! A subscription starts and is renewed only with a cookie that was sent to the subscriber's address. A forged source address therefore
//! gets one small answer and no stream, and costs no memory here.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use crate::station::budget::Budget;
use lanradio_wire::FRAME;
use lanradio_wire::subscription::{Cookie, Subscribe};
use lanradio_wire::time::Instant;

/// The most subscribers of one node. They take about 25 Mbit/s at the default bitrate.
pub const MAX_SUBSCRIBERS: usize = 128;
/// How long a subscription lasts without a renewal. The kernel would soon begin to queue datagrams for a host that has gone.
pub(super) const LIFETIME: Duration = Duration::from_secs(5);
/// How often the cookies change. Each stays valid for one more period.
const EPOCH_S: u64 = 15;
/// The most challenges in a second: enough for all subscribers to arrive at once.
const MAX_CHALLENGES_PER_SECOND: usize = 1_000;
/// The capacity of a subscriber's repair budget: more than the longest buffer. The budget gains one repair per frame.
const SAVED_REPAIRS: u32 = 300;

/// The result of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// The cookie is wrong, so the request must be repeated with the right one.
    Challenged,
    /// The cookie is wrong, and too many such requests have been answered.
    Dropped,
    Started,
    Renewed,
    Full,
    Cancelled,
}

/// The table of subscribers, with the secret for their cookies.
#[derive(Debug)]
pub(crate) struct Subscribers {
    secret: u64,
    by_addr: BTreeMap<SocketAddr, Subscriber>,
    challenges: Budget,
}

#[derive(Debug, Default)]
struct Subscriber {
    expires_at: Instant,
    nonce: Cookie,
    /// Its repair budget, as the time at which the bucket is full again.
    repairs_full_at: Instant,
}

impl Subscribers {
    /// `secret` must not be predictable from anything that this node sends.
    pub(crate) fn new(secret: u64) -> Subscribers {
        Subscribers {
            secret,
            by_addr: BTreeMap::new(),
            challenges: Budget::of(MAX_CHALLENGES_PER_SECOND),
        }
    }

    pub(crate) fn handle_request(
        &mut self,
        from: SocketAddr,
        request: &Subscribe,
        now: Instant,
    ) -> Outcome {
        let cookies = [epoch(now), epoch(now).wrapping_sub(1)]
            .map(|epoch| Cookie::of(self.secret, from, epoch));
        if !cookies.contains(&request.cookie) {
            return if self.challenges.spend(now) {
                Outcome::Challenged
            } else {
                Outcome::Dropped
            };
        }
        if request.cancels {
            self.by_addr.remove(&from);
            return Outcome::Cancelled;
        }
        self.handle_timeout(now);
        let outcome = if self.contains(from) {
            Outcome::Renewed
        } else if self.by_addr.len() < MAX_SUBSCRIBERS {
            Outcome::Started
        } else {
            return Outcome::Full;
        };
        let subscriber = self.by_addr.entry(from).or_default();
        subscriber.expires_at = now + LIFETIME;
        subscriber.nonce = request.nonce;
        outcome
    }

    /// Drops the subscriptions that have expired.
    pub(crate) fn handle_timeout(&mut self, now: Instant) {
        self.by_addr
            .retain(|_, subscriber| now < subscriber.expires_at);
    }

    /// The cookie to give to `addr`.
    pub(crate) fn cookie(&self, addr: SocketAddr, now: Instant) -> Cookie {
        Cookie::of(self.secret, addr, epoch(now))
    }

    /// Takes up to `wanted` repairs from a subscriber's budget, and returns how many. None if `addr` is not a subscriber.
    pub(crate) fn grant_repairs(
        &mut self,
        addr: SocketAddr,
        wanted: usize,
        now: Instant,
    ) -> Option<usize> {
        let full_at = &mut self.by_addr.get_mut(&addr)?.repairs_full_at;
        let left = (FRAME * SAVED_REPAIRS).saturating_sub(full_at.since(now));
        let granted = wanted.min(left.div_duration_f64(FRAME) as usize);
        *full_at = now.max(*full_at) + FRAME * granted as u32;
        Some(granted)
    }

    pub(crate) fn contains(&self, addr: SocketAddr) -> bool {
        self.by_addr.contains_key(&addr)
    }

    /// Each subscriber with the nonce of its last request.
    pub(crate) fn nonces(&self) -> Vec<(SocketAddr, Cookie)> {
        self.by_addr
            .iter()
            .map(|(addr, subscriber)| (*addr, subscriber.nonce))
            .collect()
    }

    pub(crate) fn addrs(&self) -> impl ExactSizeIterator<Item = SocketAddr> {
        self.by_addr.keys().copied()
    }
}

fn epoch(now: Instant) -> u64 {
    now.as_micros() / (EPOCH_S * 1_000_000)
}
