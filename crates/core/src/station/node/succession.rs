//! A follower's choice of leader when several claim the station.
//!
//! A lower term is ignored. A higher one is adopted at once if the followed leader has fallen silent or has named its successor. Otherwise
//! it must have been heard for a grace period, and from its leader itself, because covers for a dead leader must not depose a live one
//! (trace 9).

use super::covering::GUARD;
use super::follower::{CLAIM_AFTER_IDLE, Follower, Rival};
use super::roles::Role;
use super::{Event, Node, Verdict};
use crate::station::flaws::Flaw;
use lanradio_wire::Term;
use lanradio_wire::election::{GRACE, SILENT_AFTER};
use lanradio_wire::ids::{PlanDigest, ShortTerm};
use lanradio_wire::time::{Instant, is_plausible};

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

impl Node {
    /// The verdict on a frame from its term and plan alone, before any other check or change of leader.
    pub(super) fn compare(&self, term: ShortTerm, plan: PlanDigest) -> Verdict {
        let Some(followed) = self.followed_term() else {
            return Verdict::Unknown;
        };
        match term.cmp(&followed.short()) {
            std::cmp::Ordering::Less => Verdict::Refused("stale_term"),
            std::cmp::Ordering::Equal => Verdict::Unknown,
            // The same plan is the same sound, whoever sends it.
            std::cmp::Ordering::Greater if self.named_plan() == Some(plan) => Verdict::Unknown,
            std::cmp::Ordering::Greater => Verdict::Rival,
        }
    }

    /// The plan that is on air, as the leader named it last.
    fn named_plan(&self) -> Option<PlanDigest> {
        match &self.role {
            Role::Following(following) => following.named_plan(),
            role => role.leader().map(|_| self.session.plan.digest()),
        }
    }

    /// Whether a frame is what the leader plays: it has the leader's term, or a higher term and the same plan. True without a leader.
    pub(crate) fn is_of_leader(&self, term: ShortTerm, plan: PlanDigest) -> bool {
        self.compare(term, plan) == Verdict::Unknown
    }

    /// Classifies a term that this follower has heard, and tracks the grace period of a rival.
    pub(super) fn classify_term(
        &mut self,
        term: ShortTerm,
        leader_itself: bool,
        arrived: Instant,
    ) -> Relation {
        let no_terms = self.has(Flaw::NoTerms);
        let Role::Following(following) = &mut self.role else {
            return Relation::Stale;
        };
        match term.cmp(&following.term.short()) {
            std::cmp::Ordering::Less if !no_terms => return Relation::Stale,
            std::cmp::Ordering::Less | std::cmp::Ordering::Equal => return Relation::Followed,
            std::cmp::Ordering::Greater => {}
        }
        let silent = arrived.since(following.heard_at) > SILENT_AFTER;
        let idle = following.is_idle && arrived.since(following.heard_at) <= CLAIM_AFTER_IDLE;
        if following.quorum > 1 || silent && !idle || following.offered_to(term.leader) {
            return Relation::Adopt;
        }
        let rival = match &mut following.rival {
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

    /// Starts to follow a higher term.
    pub(super) fn adopt(&mut self, term: Term, now: Instant) {
        self.stop_covering();
        let synced = self.session.clock.trusted(now);
        let Role::Following(following) = &mut self.role else {
            return;
        };
        tracing::debug!(from = %following.term, to = %term, "following a higher term");
        let old = std::mem::replace(&mut **following, Follower::new(term, now));
        following.quorum = old.quorum;
        following.buffer = old.buffer;
        following.is_bridged = old.is_bridged;
        // A new leader's first frames are right behind its first heartbeat.
        following.covers_from = now + GUARD;
        // Keep the arrival grid, since the station clock continues and the new leader's first packet may be late.
        if let Some((shown, arrives)) = synced.zip(old.frame_arrivals.clock()) {
            let arrives_us = arrives.station_us(now);
            if is_plausible(shown.station_us(now) as i64 - arrives_us as i64) {
                following.frame_arrivals.handle_sample(arrives_us, now);
            }
        }
        let was_silent = now.since(old.heard_at) > SILENT_AFTER;
        let was_named = old.offered_to(term.leader.short());
        following.has_deposed = !was_silent && !was_named;
        if was_silent && !was_named {
            self.session.roster.fall_silent(old.term.leader.short());
            self.session.holdings.handle_silent_leader();
        }
        self.session.sync.set_candidate(None);
        self.tell(Event::Leader {
            term,
            reason: "followed",
        });
    }
}
