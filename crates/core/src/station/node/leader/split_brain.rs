//! Resolution of a split brain, in which two nodes lead one station.
//!
//! This happens when a partition heals, or when a stalled leader resumes. Both sides send the same frames until the plan changes, so one of
//! them can step down inaudibly. The stronger one in the [contest](crate::station::contest) stays. Its supporters are the heirs that have
//! confirmed its heartbeats since the contact, and a lone node that returns has none (trace 4). With a quorum, the higher term wins at once.
//!
//! A contest must be over before the followers of the lower term change sides, which they do after [`GRACE`]. A Wi-Fi access point can hold
//! multicast back for longer than that, so each leader also sends its heartbeats to its heirs and its rival by unicast.

use std::net::SocketAddr;
use std::ops::ControlFlow::{Break, Continue};
use std::time::Duration;

use super::{Contact, Leader, Phase};
use crate::station::contest::{Recency, Strength};
use crate::station::flaws::Flaw;
use crate::station::node::flow::{Flow, Transition};
use crate::station::node::{Event, HORIZON_FRAMES, NodeContext};
use lanradio_wire::control::{EndReason, Heartbeat, State};
use lanradio_wire::election::{GRACE, Stale};
use lanradio_wire::ids::ShortTerm;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, Term};

/// How long supporters are counted in a contest.
pub(super) const CONTEST: Duration = Duration::from_millis(60);
/// Another leader is forgotten after this much silence.
const CONTACT_TIMEOUT: Duration = Duration::from_secs(1);
/// After a long separation, a leader waits this long for its rival's side.
const SIDE_TIMEOUT: Duration = Duration::from_secs(1);
/// How many frames a leader resends after raising its term: one packet may be in transit, and another is about to be.
const RESENT_FRAMES: u64 = 2;
/// A cover that is more than this many frames ahead of the due one shows that the leader's own clock is behind.
const RESIGN_FRAMES: u64 = 2;
/// A second such cover must follow within this many frames before the leader steps down.
const SECOND_COVER_FRAMES: u64 = 3;

impl Leader {
    /// Handles the heartbeat of another leader of the station that this node leads.
    pub(super) fn handle_rival_heartbeat(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        beat: &Heartbeat,
        arrived: Instant,
    ) -> Flow {
        let now = ctx.now;
        let any_term = ctx.has(Flaw::LowerTermDeposes);
        let is_alone = self.supporters(ctx) == 0;
        let mine = self.term;
        // A user's stop ends the station everywhere. Any other end does not apply to a leader that has followers, and a part that merely
        // lacked copies ends nothing.
        let is_over = matches!(beat.state, State::Over(_));
        let counts = match beat.state {
            State::Over(EndReason::Stopped) => true,
            State::Over(EndReason::SourceLost) => false,
            _ => is_alone,
        };
        if is_over && (beat.term < mine || !counts) {
            return Continue(());
        }
        if let Some(offer) = self.offer_to(ctx, beat.term.short()) {
            // The successor's clock is slightly ahead. All frames before its first have been sent, or this node will cover them.
            return Break(Transition::HandOver(offer));
        }
        let deposed = any_term && beat.term != mine
            || beat.term > mine
                && (ctx.session.quorum > 1
                    || now < ctx.timers.listen_until
                    || beat.succession.over == Some(mine)
                    || is_over);
        if deposed {
            return Break(deposed_by(beat, arrived, "another node leads"));
        }
        let succession = &beat.succession;
        let mut other = Strength {
            is_bridged: succession.is_bridged,
            side: succession.contender.and_then(|contender| contender.side),
            supporters: succession.supporters,
            recency: Recency::Edition(succession.version),
            term: beat.term,
        };
        let mut has_answered = succession.contender.is_some() || succession.is_bridged;
        match &mut self.contact {
            Some(contact) => {
                // After `CONTEST`, its number of supporters includes only confirmations since the contact.
                contact.counted |= now.since(contact.since) >= CONTEST;
                // An access point may deliver a heartbeat from before the contact after the unicast copy of a later one.
                if contact.other.term.leader == beat.term.leader {
                    other.side = other.side.or(contact.other.side);
                    has_answered |= contact.has_answered;
                }
                contact.has_answered = has_answered;
                contact.heard_at = now;
                contact.other = other;
                contact.addr = from;
                contact.is_owed_heartbeat = true;
            }
            contact => {
                tracing::debug!(other = %beat.term, "another leader of this station");
                *contact = Some(Contact {
                    since: now,
                    heard_at: now,
                    other,
                    addr: from,
                    is_owed_heartbeat: true,
                    has_answered,
                    counted: false,
                    won: false,
                });
                self.beat_due = self.clock.slot(now);
                // A side that was fixed against another station may be long out of date.
                self.contender = None;
                self.update_contest(ctx);
            }
        }
        self.contest(ctx, beat, arrived)
    }

    /// Decides a contest. Only the leader with the lower term acts: it raises its term if it wins, and steps down if it loses.
    fn contest(&mut self, ctx: &mut NodeContext, beat: &Heartbeat, arrived: Instant) -> Flow {
        let now = ctx.now;
        let Some(contact) = &self.contact else {
            return Continue(());
        };
        let mine = self.term;
        if contact.other.term < mine {
            return Continue(());
        }
        // A rival that has dropped out of the roster has led for long enough to know its side.
        let awaits_side = !contact.has_answered
            && !ctx.session.roster.is_alive(contact.other.term.leader, now)
            && now < contact.since + SIDE_TIMEOUT;
        if awaits_side && self.side().is_some() {
            return Continue(());
        }
        let counted = contact.counted;
        let strength = Strength {
            is_bridged: false,
            side: self.side(),
            supporters: self.supporters(ctx),
            recency: Recency::Edition(ctx.session.plan.edition()),
            term: mine,
        };
        if counted && strength.beats(&contact.other) {
            let other = contact.other.term;
            if let Some(contact) = &mut self.contact {
                contact.won = true;
            }
            self.raise_term(ctx, other);
        } else if counted || now.since(contact.since) >= GRACE {
            let reason = "the other part of the network has more listeners";
            return Break(deposed_by(beat, arrived, reason));
        }
        Continue(())
    }

    /// The nodes that get a unicast copy of the next heartbeat. The rival gets one for each of its own, so a forged heartbeat cannot direct
    /// a flood at its source address.
    pub(super) fn take_contest_recipients(&mut self, ctx: &NodeContext) -> Vec<SocketAddr> {
        let Some(contact) = &mut self.contact else {
            return Vec::new();
        };
        let rival = std::mem::take(&mut contact.is_owed_heartbeat).then_some(contact.addr);
        let roster = &ctx.session.roster;
        let heirs = roster.heirs().iter().filter_map(|heir| roster.get(*heir));
        heirs.map(|heir| heir.addr).chain(rival).collect()
    }

    /// The other leader's term, if this one has won against it.
    pub(super) fn contested(&self, ctx: &NodeContext) -> Option<Term> {
        let contact = self.contact.as_ref()?;
        let has_won = contact.won || ctx.has(Flaw::HigherTermWins);
        (has_won && contact.other.term < self.term).then_some(contact.other.term)
    }

    /// Handles another node's media packet of the station that this node leads.
    pub(super) fn handle_others_frame(
        &mut self,
        ctx: &mut NodeContext,
        term: ShortTerm,
        index: FrameIndex,
        stand_in: bool,
    ) -> Flow {
        let own = self.next();
        let near = index.0.abs_diff(own.0) < HORIZON_FRAMES * 8;
        let due = match &self.phase {
            Phase::Playing(pacer) => pacer.due(ctx.now).end,
            Phase::Idle { next } => *next,
        };
        // Covers ahead of the due frame mean that this leader's clock has lost time. The others are on time, and it would never catch up.
        let ahead =
            stand_in && near && term == self.term.short() && index > due.plus(RESIGN_FRAMES);
        // A single packet is easily forged, but a real coverer also sends the next one.
        let before = if ahead {
            self.covered_ahead.replace((index, ctx.now))
        } else {
            None
        };
        let again = before.is_some_and(|(before, at)| {
            (1..=SECOND_COVER_FRAMES).contains(&index.since(before))
                && ctx.now.since(at) <= FRAME * (SECOND_COVER_FRAMES + 1) as u32
        });
        if again {
            ctx.session.clock.discard_estimate();
            return Break(Transition::step_down(self.term, "its clock has lost time"));
        }
        // Record the frames that others have sent in this leader's place. Packets of a lower term do not count.
        if term >= self.term.short() && stand_in && near {
            ctx.session.history.insert(index);
        }
        Continue(())
    }

    /// Handles a `Stale` message, whose sender follows a higher term but does not hear that term's leader.
    pub(super) fn handle_stale(&mut self, ctx: &mut NodeContext, stale: &Stale) -> Flow {
        let supporters = self.supporters(ctx);
        // Forged messages must not make this leader resend frames repeatedly, or use up the term counters.
        let was_just_raised = self
            .raised_at
            .is_some_and(|at| ctx.now.since(at) < CONTACT_TIMEOUT);
        let is_news = stale.station == ctx.config.station
            && stale.term > self.term
            && stale.term.leader != ctx.config.node;
        if !is_news || was_just_raised {
            return Continue(());
        }
        if supporters == 0 || ctx.session.quorum > 1 {
            return Break(Transition::step_down(stale.term, "its term is over"));
        } else if self
            .contact
            .as_ref()
            .is_none_or(|rival| ctx.now > rival.heard_at + GRACE)
        {
            // The sender's leader is gone, and this leader's followers refuse every candidate. A term above both unites the two sides.
            self.raise_term(ctx, stale.term);
        }
        Continue(())
    }

    /// Continues to lead in a term above `other`. The last frames are resent, because nodes from the other side have dropped them.
    fn raise_term(&mut self, ctx: &mut NodeContext, other: Term) {
        if let Phase::Playing(pacer) = &mut self.phase {
            pacer.step_back(RESENT_FRAMES);
            self.resend_from = Some(pacer.next());
        }
        self.raised_at = Some(ctx.now);
        let counter = self.term.counter.max(other.counter);
        self.term.counter = counter.saturating_add(1);
        let top = ctx.session.history.top();
        self.number = 0;
        self.first = top.map_or(self.first, |top| top.plus(1));
        let term = self.term;
        ctx.session.roster.begin_term();
        ctx.emit(Event::Leader {
            term,
            reason: "merged",
        });
        self.send_heartbeat(ctx, None);
    }

    /// Forgets another leader that is no longer heard.
    pub(super) fn expire_contact(&mut self, now: Instant) {
        self.contact
            .take_if(|contact| now.since(contact.heard_at) > CONTACT_TIMEOUT);
    }
}

fn deposed_by(beat: &Heartbeat, arrived: Instant, reason: &'static str) -> Transition {
    Transition::StepDown {
        term: beat.term,
        heard_at: Some(arrived),
        reason,
    }
}
