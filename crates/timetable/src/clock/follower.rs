//! A node that copies the site's time from another.
//!
//! The filter measures the other node's local clock, which never steps, and each reply relates the site's time to that clock. A step of the
//! site's time therefore takes one reply, and costs no precision.

use std::net::SocketAddr;
use std::ops::Range;
use std::time::Duration;

use super::peers::Peer;
use super::time::{AGREE_US, Held, SiteTime};
use lanradio_core::station::clock::{ClockFilter, Estimate, Sample};
use lanradio_wire::NodeId;
use lanradio_wire::site::time::{ClockOffer, MAX_SKEW_PPB, Reply};
use lanradio_wire::time::{ClockMap, Instant};

/// The interval between probes doubles from the start of this range to its end.
const INTERVALS: Range<Duration> = Duration::from_millis(50)..Duration::from_secs(256);
/// The longest interval while the rooms have to agree closely.
const PRECISE_EVERY: Duration = Duration::from_millis(500);
const RETRY_AFTER: Duration = Duration::from_millis(200);
/// After this many unanswered probes, the other node is presumed dead.
const MAX_UNANSWERED: u32 = 6;
/// A new filter needs this many samples to be more accurate than the held time.
const WARM_AFTER: u32 = 6;
/// Until then, it replaces the held clock only if they differ by this many microseconds more than half the round trip.
const PROVEN_US: f64 = 200.0;
/// A sample that differs from the filter's prediction by this many microseconds shows that one of the computers stood still.
const JUMP_US: f64 = 1_000.0;
/// A rate that is known to this many parts per million is better than that of the local quartz.
const SURE_PPM: f64 = 2.0;
/// A new keeper with a very different time gets this long to consult the clocks that it has just met.
const DOUBT_FOR: Duration = Duration::from_secs(3);

/// The exchange of probes with one node.
#[derive(Debug)]
pub(super) struct Follower {
    pub(super) process: NodeId,
    pub(super) addr: SocketAddr,
    /// The offer in the other node's latest reply.
    offer: ClockOffer,
    /// True if its beacon differs from `offer`.
    is_offer_outdated: bool,
    filter: ClockFilter,
    samples: u32,
    interval: Duration,
    sent_at: Instant,
    unanswered: u32,
    /// Replies to probes from before this are duplicates.
    awaited_from: Instant,
    trust: Trust,
}

/// Whether the other node's time is accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Trust {
    New,
    /// Its time has contradicted an equally good one since this instant.
    Doubted(Instant),
    Accepted,
}

/// The action to take when a follower's timer expires.
pub(super) enum Due {
    Probe,
    GiveUp,
}

impl Follower {
    pub(super) fn new(peer: &Peer, now: Instant) -> Follower {
        Follower {
            process: peer.process,
            addr: peer.addr,
            offer: peer.offer,
            is_offer_outdated: false,
            filter: ClockFilter::default(),
            samples: 0,
            interval: Duration::ZERO,
            sent_at: now,
            unanswered: 0,
            awaited_from: now,
            trust: Trust::New,
        }
    }

    /// Updates the peer from its beacon. A changed offer may mean a different time, so it triggers a probe at once.
    pub(super) fn handle_peer(&mut self, peer: &Peer) {
        self.addr = peer.addr;
        self.is_offer_outdated = self.offer != peer.offer;
    }

    /// Handles a reply, and returns the new time to hold, if the reply changes it.
    pub(super) fn handle_reply(
        &mut self,
        reply: &Reply,
        arrived: Instant,
        held: Option<&Held>,
    ) -> Option<Held> {
        let (estimate, round_trip_us) = self.measure(reply, arrived)?;
        let mut copy = copy_time(reply, &estimate, arrived, held);
        let Some(held) = held else {
            self.trust = Trust::Accepted;
            return Some(copy);
        };
        let apart_us = copy.time.us(arrived).abs_diff(held.time.us(arrived));
        let is_better = (copy.generation, copy.time.source) > (held.generation, held.time.source);
        let contradicts = apart_us > AGREE_US && held.time.is_trusted() && !is_better;
        self.trust = match self.trust {
            Trust::New if contradicts => Trust::Doubted(arrived),
            Trust::Doubted(since)
                if contradicts && (reply.is_in_doubt || arrived < since + DOUBT_FOR) =>
            {
                self.trust
            }
            _ => Trust::Accepted,
        };
        if self.is_in_doubt() {
            self.interval = self.interval.min(PRECISE_EVERY);
            return None;
        }
        if self.samples < WARM_AFTER && apart_us as f64 <= round_trip_us / 2.0 + PROVEN_US {
            copy.time.clock = held.time.clock;
            copy.is_rate_sure = held.is_rate_sure;
        }
        Some(copy)
    }

    /// Returns the action that is due, if any. `precise` is the period in which the rooms have to agree closely.
    pub(super) fn poll(&mut self, precise: Option<Range<Instant>>, now: Instant) -> Option<Due> {
        if now < self.poll_timeout(precise) {
            return None;
        }
        if self.unanswered >= MAX_UNANSWERED {
            return Some(Due::GiveUp);
        }
        self.sent_at = now;
        self.unanswered += 1;
        Some(Due::Probe)
    }

    pub(super) fn poll_timeout(&self, precise: Option<Range<Instant>>) -> Instant {
        if self.unanswered > 0 {
            return self.sent_at + RETRY_AFTER;
        }
        if self.is_offer_outdated {
            return self.sent_at + self.interval.min(INTERVALS.start);
        }
        let (usual, soon) = (self.sent_at + self.interval, self.sent_at + PRECISE_EVERY);
        match precise {
            Some(precise) if soon < precise.end => usual.min(soon.max(precise.start)),
            _ => usual,
        }
    }

    pub(super) fn is_in_doubt(&self) -> bool {
        matches!(self.trust, Trust::Doubted(_))
    }

    /// Feeds the filter. Returns its estimate and the round trip in microseconds, unless the reply answers no open probe.
    fn measure(&mut self, reply: &Reply, arrived: Instant) -> Option<(Estimate, f64)> {
        let sample = sample(reply, arrived);
        let round_trip_us = sample
            .round_trip_us()
            .filter(|_| (self.awaited_from..=self.sent_at).contains(&sample.sent))?;
        self.awaited_from = sample.sent.offset_by(1);
        self.unanswered = 0;
        self.offer = reply.offer;
        self.is_offer_outdated = false;
        if self
            .filter
            .contradiction_us(&sample)
            .is_some_and(|off_us| off_us.abs() > JUMP_US)
        {
            self.filter.handle_jump(&sample);
            self.interval = Duration::ZERO;
        } else {
            self.filter.handle_sample(&sample);
        }
        self.samples = self.samples.saturating_add(1);
        self.interval = (2 * self.interval).clamp(INTERVALS.start, INTERVALS.end);
        Some((self.filter.estimate(arrived)?, round_trip_us))
    }
}

/// The four timestamps of an exchange.
pub(super) fn sample(reply: &Reply, arrived: Instant) -> Sample {
    Sample {
        sent: Instant::from_micros(reply.sent_us),
        received_us: reply.received_us,
        replied_us: reply.replied_us,
        heard: arrived,
        rate_sigma_ppm: 0.0,
    }
}

/// Maps the replier's site time to the local clock. A well-measured rate in `held` is kept until the new filter's rate is as reliable.
fn copy_time(reply: &Reply, estimate: &Estimate, now: Instant, held: Option<&Held>) -> Held {
    let their_skew_ppm = f64::from(reply.skew_ppb) / 1e3;
    let passed_us = now.as_micros() as f64 + estimate.offset_us - reply.replied_us as f64;
    let shown_us = reply.site_us as f64 + passed_us * (1.0 + their_skew_ppm / 1e6);
    let is_rate_sure = estimate.skew_sigma_ppm < SURE_PPM;
    let sure = held.filter(|held| held.is_rate_sure && !is_rate_sure);
    let max_ppm = f64::from(MAX_SKEW_PPB) / 1e3;
    let skew_ppm = match sure {
        Some(held) => held.time.clock.skew_ppm(),
        None => (estimate.skew_ppm + their_skew_ppm).clamp(-max_ppm, max_ppm),
    };
    Held {
        time: SiteTime {
            clock: ClockMap::new(now, shown_us, skew_ppm),
            source: reply.offer.source,
        },
        generation: reply.offer.generation,
        confirmed_us: reply.confirmed_us,
        is_rate_sure: is_rate_sure || sure.is_some(),
    }
}
