//! Anti-entropy: two nodes whose digests differ compare their buckets, and send each other the fields in those that differ.
//!
//! This repairs whatever the broadcast of an edit has missed. No datagram is acknowledged. A round is repeated a few times while the
//! digests differ, and after that the next beacon shows any remaining difference.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::document::{Document, Place};
use crate::station::budget::Budget;
use crate::station::random::Random;
use lanradio_wire::cbor;
use lanradio_wire::site::{BUCKETS, Body, Field, Key};
use lanradio_wire::time::Instant;

/// The fields in one datagram take at most this much, so that it fits an IPv6 packet with its seal.
const DATAGRAM_BYTES: usize = 1_100;
/// The most datagrams in response to one summary. A larger difference takes several rounds.
const ROUND_DATAGRAMS: usize = 32;
/// The shortest interval between two rounds that this node starts.
const ROUND_EVERY: Duration = Duration::from_millis(100);
/// A round that brings nothing new is repeated after this time, because its summary may have been lost.
const RETRY_AFTER: Duration = Duration::from_millis(300);
/// The most repetitions of one round.
const RETRIES: u8 = 3;
/// The most summaries that a node answers per second.
const MAX_SUMMARIES_PER_SECOND: usize = 16;
/// Fields that come from the other node within this time belong to the round.
const ROUND_LASTS: Duration = Duration::from_secs(1);
/// The most nodes for which a cursor is kept.
const MAX_CURSORS: usize = 128;

/// One node's side of all comparisons.
#[derive(Debug)]
pub(super) struct Exchange {
    planned: Option<Round>,
    /// The partners of recent rounds, and when each round began.
    partners: BTreeMap<SocketAddr, Instant>,
    responses: Budget,
    /// For each node that needs several rounds, the last field that it was sent.
    cursors: BTreeMap<SocketAddr, Place>,
}

#[derive(Debug)]
struct Round {
    at: Instant,
    with: SocketAddr,
    /// The partner's digest. The round is skipped once this node's digest matches it.
    digest: u64,
    retries: u8,
}

impl Exchange {
    pub(super) fn new() -> Exchange {
        Exchange {
            planned: None,
            partners: BTreeMap::new(),
            responses: Budget::of(MAX_SUMMARIES_PER_SECOND),
            cursors: BTreeMap::new(),
        }
    }

    /// Plans a round with the node at `with`, not before `at`. It replaces a planned round, but does not delay it.
    pub(super) fn plan(&mut self, with: SocketAddr, digest: u64, at: Instant) {
        let at = self.planned.as_ref().map_or(at, |round| round.at.min(at));
        let at = self
            .partners
            .values()
            .fold(at, |at, began| at.max(*began + ROUND_EVERY));
        self.planned = Some(Round {
            at,
            with,
            digest,
            retries: RETRIES,
        });
    }

    /// Drops a planned round with the node at `with`, whose document now matches.
    pub(super) fn cancel(&mut self, with: SocketAddr) {
        self.planned.take_if(|round| round.with == with);
    }

    /// Whether fields that arrive from `with` now belong to a round.
    pub(super) fn is_in_round(&self, with: SocketAddr, now: Instant) -> bool {
        self.partners
            .get(&with)
            .is_some_and(|began| now.since(*began) < ROUND_LASTS)
    }

    /// The response to a summary, for a node of the site with this id; `None` if the rate limit is exceeded.
    pub(super) fn handle_summary(
        &mut self,
        from: SocketAddr,
        sums: &[u64],
        wants_reply: bool,
        (document, site): (&Document, Option<u64>),
        random: &mut Random,
        now: Instant,
    ) -> Option<Vec<Body>> {
        if !self.responses.spend(now) {
            return None;
        }
        // A random start lets rounds with different nodes cover different parts.
        let after = self.cursors.remove(&from).unwrap_or_else(|| {
            let bucket = random.within(0..=BUCKETS as u64 - 1);
            (bucket as u8, Key::new("", "", ""))
        });
        let fields = document.differing(sums, &after);
        let sent: Vec<_> = datagrams(fields.iter().map(|(_, key, field)| (*key, *field)))
            .take(ROUND_DATAGRAMS)
            .collect();
        let count: usize = sent.iter().map(Vec::len).sum();
        if let Some((bucket, key, _)) = fields[..count].last().filter(|_| count < fields.len()) {
            if self.cursors.len() >= MAX_CURSORS {
                self.cursors.clear();
            }
            self.cursors.insert(from, (*bucket, (*key).clone()));
        }
        let mut bodies: Vec<Body> = sent
            .into_iter()
            .map(|fields| Body::Fields { fields, site })
            .collect();
        if wants_reply && sums != document.sums() {
            self.begin(from, now);
            bodies.push(summary(document, false));
        }
        Some(bodies)
    }

    /// The summary that starts the planned round, if that is due.
    pub(super) fn poll_summary(
        &mut self,
        document: &Document,
        now: Instant,
    ) -> Option<(SocketAddr, Body)> {
        let round = self.planned.take_if(|round| round.at <= now)?;
        if round.digest == document.digest() {
            return None;
        }
        self.begin(round.with, now);
        self.planned = round.retries.checked_sub(1).map(|retries| Round {
            at: now + RETRY_AFTER,
            retries,
            ..round
        });
        Some((round.with, summary(document, true)))
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.planned.as_ref().map(|round| round.at)
    }

    fn begin(&mut self, with: SocketAddr, now: Instant) {
        self.partners
            .retain(|_, began| now.since(*began) < ROUND_LASTS);
        self.partners.insert(with, now);
    }
}

/// The datagrams that broadcast an edit. The rest of a very large one is left to anti-entropy.
pub(super) fn broadcast(fields: &[(Key, Field)], site: Option<u64>) -> impl Iterator<Item = Body> {
    let fields = fields.iter().map(|(key, field)| (key, field));
    datagrams(fields)
        .take(ROUND_DATAGRAMS)
        .map(move |fields| Body::Fields { fields, site })
}

fn summary(document: &Document, wants_reply: bool) -> Body {
    let sums = document.sums().to_vec();
    Body::Summary { sums, wants_reply }
}

/// Splits fields into the contents of datagrams.
fn datagrams<'a>(
    fields: impl Iterator<Item = (&'a Key, &'a Field)>,
) -> impl Iterator<Item = Vec<(Key, Field)>> {
    let mut fields = fields.peekable();
    std::iter::from_fn(move || {
        let mut taken = Vec::new();
        let mut bytes = 0;
        while let Some((key, field)) = fields.next_if(|next| {
            bytes += cbor::encode(next, Vec::new()).len();
            bytes <= DATAGRAM_BYTES
        }) {
            taken.push((key.clone(), field.clone()));
        }
        (!taken.is_empty()).then_some(taken)
    })
}
