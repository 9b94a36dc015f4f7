//! A follower's choice of leader when several claim the station.
//!
//! A lower term is ignored. A higher one is adopted at once if the followed leader has fallen silent or has named its successor. Otherwise
//! it must have been heard for a grace period, and from its leader itself, because covers for a dead leader must not depose a live one
//! (trace 9).

use std::net::SocketAddr;
use std::ops::ControlFlow::{Break, Continue};
use std::time::Duration;

use super::{CLAIM_AFTER_IDLE, Follower, Rival};
use crate::station::clock::StationClock;
use crate::station::flaws::Flaw;
use crate::station::node::flow::{Flow, Transition};
use crate::station::node::{Event, GUARD, NodeContext};
use lanradio_wire::control::{Heartbeat, Message};
use lanradio_wire::election::{GRACE, SILENT_AFTER, Stale};
use lanradio_wire::ids::ShortTerm;
use lanradio_wire::time::{Instant, is_plausible};
use lanradio_wire::{FRAME, Term};

/// A leader that has been silent for this long is abandoned if another one is on air.
const ABANDON_AFTER: Duration = Duration::from_secs(5);
/// The shorter limit for a leader that has sent only the heartbeat with which this node joined. Three more should have come by then.
const ABANDON_UNCONFIRMED_AFTER: Duration = Duration::from_millis(350);
/// The longest pause between signs of life that can count as usual. It allows for DTIM 1; with longer pauses, a node turns to unicast.
const MAX_USUAL_PAUSE: Duration = Duration::from_millis(130);
/// A pause counts as usual for this long.
const USUAL_FOR: Duration = Duration::from_secs(1);
/// The shortest interval between two `Stale` messages.
const STALE_EVERY: Duration = Duration::from_millis(100);

/// The relation of a term to the followed one.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Relation {
    /// It is the followed one.
    Followed,
    /// It is lower, and so is over.
    Stale,
    /// It is higher, but is not to be followed yet.
    Rival,
    /// It is higher, and to be followed from now on.
    Adopt,
}

impl Follower {
    /// Classifies a term that this follower has heard, and tracks the grace period of a rival.
    pub(super) fn classify_term(
        &mut self,
        ctx: &NodeContext,
        term: ShortTerm,
        leader_itself: bool,
        arrived: Instant,
    ) -> Relation {
        let no_terms = ctx.has(Flaw::NoTerms);
        match term.cmp(&self.term.short()) {
            std::cmp::Ordering::Less if !no_terms => return Relation::Stale,
            std::cmp::Ordering::Less | std::cmp::Ordering::Equal => return Relation::Followed,
            std::cmp::Ordering::Greater => {}
        }
        let silent = self.is_leader_silent(arrived);
        let idle = self.is_idle && arrived.since(self.heard_at) <= CLAIM_AFTER_IDLE;
        // The loser of a contest may still be heard after the winner has raised its term.
        let is_superseded = self
            .rival
            .as_ref()
            .is_some_and(|rival| rival.term > term && arrived.since(rival.since) < GRACE);
        if self.quorum > 1 || silent && !idle && !is_superseded || self.offered_to(term.leader) {
            return Relation::Adopt;
        }
        let rival = match &mut self.rival {
            Some(rival) if rival.term >= term => rival,
            rival => rival.insert(Rival {
                term,
                since: arrived,
                leader_itself: false,
            }),
        };
        if rival.term != term {
            return Relation::Rival;
        }
        rival.leader_itself |= leader_itself;
        if rival.leader_itself && arrived.since(rival.since) >= GRACE {
            Relation::Adopt
        } else {
            Relation::Rival
        }
    }

    /// Records the pause that a sign of life has ended.
    pub(super) fn record_pause(&mut self, arrived: Instant) {
        let pause = arrived.since(self.heard_at);
        if (SILENT_AFTER..=MAX_USUAL_PAUSE).contains(&pause) {
            self.last_pause = Some((arrived, pause));
        }
    }

    /// Whether the leader counts as silent. The timeout is longer while its packets arrive in bursts, as from an access point.
    pub(super) fn is_leader_silent(&self, now: Instant) -> bool {
        let usual = self.last_pause.filter(|(at, _)| now.since(*at) < USUAL_FOR);
        now.since(self.heard_at) > usual.map_or(SILENT_AFTER, |(_, pause)| pause + FRAME)
    }

    /// Starts to follow a higher term.
    pub(in crate::station::node) fn adopt(
        &mut self,
        ctx: &mut NodeContext,
        term: Term,
        now: Instant,
    ) {
        let was_solo = self.is_solo();
        self.stop_covering(ctx);
        let synced = ctx.session.clock.trusted(now);
        tracing::debug!(from = %self.term, to = %term, "following a higher term");
        let old = std::mem::replace(self, Follower::new(term, now));
        self.quorum = old.quorum;
        self.buffer = old.buffer;
        self.is_bridged = old.is_bridged;
        // A new leader's first frames are right behind its first heartbeat.
        self.covers_from = now + GUARD;
        // Keep the arrival grid, since the station clock continues and the new leader's first packet may be late.
        if let Some((shown, arrives)) = synced.zip(old.frame_arrivals.clock()) {
            let arrives_us = arrives.station_us(now);
            if is_plausible(shown.station_us(now) as i64 - arrives_us as i64) {
                self.frame_arrivals.handle_sample(arrives_us, now);
                self.has_solo_grid = was_solo;
            }
        }
        let was_silent = now.since(old.heard_at) > SILENT_AFTER;
        let was_named = old.offered_to(term.leader.short());
        self.has_deposed = !was_silent && !was_named;
        if was_silent && !was_named {
            ctx.session.roster.fall_silent(old.term.leader.short());
            ctx.session.holdings.handle_silent_leader();
        }
        ctx.session.sync.set_candidate(None);
        ctx.emit(Event::Leader {
            term,
            reason: "followed",
        });
    }

    /// Discards a solo node's grid if the new leader's first packet, sent at `station_us`, is more than a frame behind it.
    ///
    /// The others may have changed to another clock while this node was cut off. Its covers would then depose a healthy leader.
    pub(super) fn check_solo_grid(&mut self, station_us: u64, arrived: Instant) {
        let is_behind = |grid: StationClock| {
            grid.station_us(arrived).saturating_sub(station_us) > FRAME.as_micros() as u64
        };
        if std::mem::take(&mut self.has_solo_grid)
            && self.frame_arrivals.clock().is_some_and(is_behind)
        {
            self.frame_arrivals.reset();
        }
    }

    /// Notifies the leader of a lower term that its term is over, if the followed leader is silent and so cannot do it.
    pub(super) fn send_stale(
        &mut self,
        ctx: &mut NodeContext,
        to: SocketAddr,
        beat: &Heartbeat,
        arrived: Instant,
    ) {
        let silent = arrived.since(self.heard_at) >= self.claim_after();
        let was_just_sent = self
            .stale_sent_at
            .is_some_and(|at| arrived.since(at) < STALE_EVERY);
        if silent && !was_just_sent {
            self.stale_sent_at = Some(arrived);
            let stale = Stale {
                station: beat.station,
                node: ctx.config.node,
                term: self.term,
            };
            ctx.send_control(Some(to), Message::Stale(stale));
        }
    }

    /// Handles a leader in a term that this node must not follow. If its own leader is gone for good, the node joins the station afresh.
    pub(super) fn abandon_leader(&self, ctx: &NodeContext) -> Flow {
        let limit = match self.joined_at {
            Some(at) if self.heard_at <= at => ABANDON_UNCONFIRMED_AFTER,
            _ => ABANDON_AFTER,
        };
        if !self.is_solo() && self.quorum <= 1 && ctx.now.since(self.heard_at) >= limit {
            tracing::debug!(term = %self.term, "its leader is gone for good, and another one is there");
            return Break(Transition::Wait(Some(ctx.config.station)));
        }
        Continue(())
    }
}
