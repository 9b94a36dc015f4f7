//! Resolution of a split brain, in which two nodes lead one station.
//!
//! This happens when a partition heals, or when a stalled leader resumes. Both sides send the same frames until the plan changes, so one of
//! them can step down inaudibly. The followers decide which: each leader counts the heirs that have confirmed its heartbeats since the
//! contact, and the one with more supporters stays. A lone node that returns has none (trace 4). With a quorum, the higher term wins at
//! once. After a longer separation, a verdict from `rivals` replaces the count.

use std::net::SocketAddr;
use std::time::Duration;

use super::follower::Follower;
use super::leader::{Contact, Phase, Strength};
use super::roles::Role;
use super::{Event, Node};
use crate::station::flaws::Flaw;
use lanradio_wire::control::{EndReason, Heartbeat, Message, State};
use lanradio_wire::election::{GRACE, Stale};
use lanradio_wire::ids::ShortTerm;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, Term};

/// How long supporters are counted in a contest.
pub(super) const CONTEST: Duration = Duration::from_millis(60);
/// Another leader is forgotten after this much silence.
const CONTACT_TIMEOUT: Duration = Duration::from_secs(1);
/// How many frames a leader resends after raising its term: one packet may be in transit, and another is about to be.
const RESENT_FRAMES: u64 = 2;
/// A cover that is more than this many frames ahead of the due one shows that the leader's own clock is behind.
const RESIGN_FRAMES: u64 = 2;
/// A second such cover must follow within this many frames before the leader steps down.
const SECOND_COVER_FRAMES: u64 = 3;
/// A node that misses its deadline by more than this has stalled, and others may have taken over.
const STALL: Duration = Duration::from_millis(200);
/// How long a node listens after a stall before it sends.
const LISTEN: Duration = Duration::from_millis(45);
/// The shortest interval between two `Stale` messages.
const STALE_EVERY: Duration = Duration::from_millis(100);

impl Node {
    /// Detects a stall, after which the node only listens for a moment. It is also called before each input, because packets that waited in
    /// the sockets may be as old as the stall and must not be answered.
    pub(super) fn detect_stall(&mut self) {
        let now = self.latest;
        // A deadline long past may have been set only just now, so lateness counts from the node's last activity at the earliest.
        let deadline = self.poll_timeout().map(|at| at.max(self.timers.active_at));
        let has_stalled = deadline.is_some_and(|at| now.since(at) > STALL);
        self.timers.active_at = now;
        if has_stalled {
            self.rejections.handle_stall(now);
        }
        if !has_stalled || self.has(Flaw::ResumeAtOnce) {
            return;
        }
        let knows_others = match &mut self.role {
            Role::Following(following) => {
                // Any votes for its current round are out of date.
                following.election.abandon_round();
                true
            }
            Role::Leading(_) | Role::Over { .. } => !self.session.roster.heirs().is_empty(),
            _ => false,
        };
        if knows_others {
            tracing::debug!("stood still; listening before speaking");
            self.timers.listen_until = now + LISTEN;
        }
    }

    /// Whether this node may only listen at present, for example after a stall.
    pub(super) fn is_listening(&self) -> bool {
        self.latest < self.timers.listen_until
    }

    /// Whether heartbeats are sent five times as often as usual, because other nodes wait for them.
    pub(super) fn is_hurried(&self) -> bool {
        match &self.role {
            Role::Leading(leader) => {
                leader.contact.is_some() || leader.leaving.is_some() || self.session.quorum > 1
            }
            _ => false,
        }
    }

    /// The other leader's term, if this one has won against it.
    pub(super) fn contested(&self) -> Option<Term> {
        match &self.role {
            Role::Leading(leader) => {
                let contact = leader.contact.as_ref()?;
                ((contact.won || self.has(Flaw::HigherTermWins))
                    && contact.other.term < leader.term)
                    .then_some(contact.other.term)
            }
            _ => None,
        }
    }

    /// Handles the heartbeat of another leader of the station that this node leads.
    pub(super) fn handle_heartbeat_as_leader(
        &mut self,
        from: SocketAddr,
        beat: &Heartbeat,
        arrived: Instant,
    ) {
        let now = self.latest;
        let any_term = self.has(Flaw::LowerTermDeposes);
        let is_alone = self.supporters() == 0;
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        let mine = leader.term;
        // A user's stop ends the station everywhere. Any other end does not apply to a leader that has followers, and a part that merely
        // lacked copies ends nothing.
        let is_over = matches!(beat.state, State::Over(_));
        let counts = match beat.state {
            State::Over(EndReason::Stopped) => true,
            State::Over(EndReason::SourceLost) => false,
            _ => is_alone,
        };
        if is_over && (beat.term < mine || !counts) {
            return;
        }
        if let Some(offer) = self.offer_to(beat.term.short()) {
            // The successor's clock is slightly ahead. All frames before its first have been sent, or this node will cover them.
            self.become_relieved(offer);
            self.handle_heartbeat_as_follower(from, beat, arrived);
            return;
        }
        let deposed = any_term && beat.term != mine
            || beat.term > mine
                && (self.session.quorum > 1
                    || now < self.timers.listen_until
                    || beat.succession.over == Some(mine)
                    || is_over);
        if deposed {
            return self.become_deposed(from, beat, arrived, "another node leads");
        }
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        let other = Strength {
            supporters: beat.succession.supporters,
            version: beat.succession.version,
            term: beat.term,
        };
        match &mut leader.contact {
            Some(contact) => {
                // After `CONTEST`, its number of supporters includes only confirmations since the contact.
                contact.counted |= now.since(contact.since) >= CONTEST;
                if contact.other.term.leader != beat.term.leader {
                    contact.verdict = None;
                }
                contact.heard_at = now;
                contact.other = other;
            }
            contact => {
                tracing::debug!(other = %beat.term, "another leader of this station");
                *contact = Some(Contact {
                    since: now,
                    heard_at: now,
                    other,
                    counted: false,
                    won: false,
                    verdict: None,
                });
                leader.beat_due = leader.clock.slot(now);
            }
        }
        self.contest(Some((from, beat, arrived)));
    }

    /// Decides a contest. Only the leader with the lower term acts: it raises its term if it wins, and steps down if it loses.
    fn contest(&mut self, heard: Option<(SocketAddr, &Heartbeat, Instant)>) {
        let now = self.latest;
        let supporters = self.supporters();
        let version = self.session.plan.edition();
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        let Some(contact) = &leader.contact else {
            return;
        };
        let mine = leader.term;
        if contact.other.term < mine {
            return;
        }
        let counted = contact.counted;
        let strength = Strength {
            supporters,
            version,
            term: mine,
        };
        let wins = contact.verdict.unwrap_or(strength > contact.other);
        if counted && wins {
            let other = contact.other.term;
            if let Some(contact) = &mut leader.contact {
                contact.won = true;
            }
            self.raise_term(other);
        } else if (counted || now.since(contact.since) >= GRACE)
            && let Some((from, beat, arrived)) = heard
        {
            self.become_deposed(
                from,
                beat,
                arrived,
                "the other part of the network has more listeners",
            );
        }
    }

    /// Handles another node's media packet of the station that this node leads.
    pub(super) fn handle_media_as_leader(
        &mut self,
        term: ShortTerm,
        index: FrameIndex,
        stand_in: bool,
    ) {
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        let own = leader.next();
        let near = index.0.abs_diff(own.0) < super::CUSHION_FRAMES * 8;
        let due = match &leader.phase {
            Phase::Playing(pacer) => pacer.due(self.latest).end,
            Phase::Idle { next } => *next,
        };
        // Covers ahead of the due frame mean that this leader's clock has lost time. The others are on time, and it would never catch up.
        let ahead =
            stand_in && near && term == leader.term.short() && index > due.plus(RESIGN_FRAMES);
        // A single packet is easily forged, but a real coverer also sends the next one.
        let before = if ahead {
            leader.covered_ahead.replace((index, self.latest))
        } else {
            None
        };
        let again = before.is_some_and(|(before, at)| {
            (1..=SECOND_COVER_FRAMES).contains(&index.since(before))
                && self.latest.since(at) <= FRAME * (SECOND_COVER_FRAMES + 1) as u32
        });
        if again {
            let mut following = Follower::new(leader.term, self.latest);
            following.keep_clock(leader.clock, own.minus(1));
            return self.become_follower(following, "its clock has lost time");
        }
        // Record the frames that others have sent in this leader's place. Packets of a lower term do not count.
        if term >= leader.term.short() && stand_in && near {
            self.session.history.insert(index);
        }
    }

    /// Notifies the leader of a lower term that its term is over, if the followed leader is silent and so cannot do it.
    pub(super) fn send_stale(&mut self, to: SocketAddr, beat: &Heartbeat, arrived: Instant) {
        let node = self.config.node;
        let Role::Following(following) = &mut self.role else {
            return;
        };
        let silent = arrived.since(following.heard_at) >= following.claim_after();
        let was_just_sent = following
            .stale_sent_at
            .is_some_and(|at| arrived.since(at) < STALE_EVERY);
        if silent && !was_just_sent {
            following.stale_sent_at = Some(arrived);
            let stale = Stale {
                station: beat.station,
                node,
                term: following.term,
            };
            self.send_control(Some(to), Message::Stale(stale));
        }
    }

    /// Handles a `Stale` message, whose sender follows a higher term but does not hear that term's leader.
    pub(super) fn handle_stale(&mut self, stale: &Stale) {
        let supporters = self.supporters();
        let Role::Leading(leader) = &self.role else {
            return;
        };
        // Forged messages must not make this leader resend frames repeatedly, or use up the term counters.
        let was_just_raised = leader
            .raised_at
            .is_some_and(|at| self.latest.since(at) < CONTACT_TIMEOUT);
        let is_news = stale.station == self.config.station
            && stale.term > leader.term
            && stale.term.leader != self.config.node;
        if !is_news || was_just_raised {
            return;
        }
        if supporters == 0 || self.session.quorum > 1 {
            let mut following = Follower::new(stale.term, self.latest);
            following.keep_clock(leader.clock, self.next().minus(1));
            self.become_follower(following, "its term is over");
        } else if leader
            .contact
            .as_ref()
            .is_none_or(|rival| self.latest > rival.heard_at + GRACE)
        {
            // The sender's leader is gone, and this leader's followers refuse every candidate. A term above both unites the two sides.
            self.raise_term(stale.term);
        }
    }

    /// Continues to lead in a term above `other`. The last frames are resent, because nodes from the other side have dropped them.
    fn raise_term(&mut self, other: Term) {
        let Role::Leading(leader) = &mut self.role else {
            return;
        };
        if let Phase::Playing(pacer) = &mut leader.phase {
            pacer.step_back(RESENT_FRAMES);
            leader.resend_from = Some(pacer.next());
        }
        leader.raised_at = Some(self.latest);
        let counter = leader.term.counter.max(other.counter);
        leader.term.counter = counter.saturating_add(1);
        let top = self.session.history.top();
        leader.number = 0;
        leader.first = top.map_or(leader.first, |top| top.plus(1));
        let term = leader.term;
        self.session.roster.begin_term();
        self.tell(Event::Leader {
            term,
            reason: "merged",
        });
        self.send_heartbeat(None);
    }

    fn become_deposed(
        &mut self,
        from: SocketAddr,
        beat: &Heartbeat,
        arrived: Instant,
        reason: &'static str,
    ) {
        self.become_follower(Follower::new(beat.term, arrived), reason);
        self.handle_heartbeat_as_follower(from, beat, arrived);
    }

    /// Steps down and becomes a follower.
    pub(super) fn become_follower(&mut self, mut following: Follower, reason: &'static str) {
        following.quorum = self.session.quorum;
        following.buffer = self.session.buffer;
        let Role::Leading(leader) = &self.role else {
            return;
        };
        tracing::debug!(term = %leader.term, reason, "stepped down");
        let leaves = leader.leaves();
        let term = following.term;
        self.back_off.handle_step_down(self.latest);
        self.role = Role::Following(Box::new(following));
        self.timers.hello_at = self.latest;
        self.tell(Event::SteppedDown { reason });
        self.tell(Event::Leader {
            term,
            reason: "followed",
        });
        if leaves {
            self.become_gone();
        }
    }

    /// Forgets another leader that is no longer heard.
    pub(super) fn expire_contact(&mut self) {
        let now = self.latest;
        if let Role::Leading(leader) = &mut self.role {
            leader
                .contact
                .take_if(|contact| now.since(contact.heard_at) > CONTACT_TIMEOUT);
        }
    }
}
