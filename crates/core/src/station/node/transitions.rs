//! Role transitions. Only the `become_*` functions change the role.

use std::ops::ControlFlow::Break;

use super::departing::Relieved;
use super::ending::Ending;
use super::flow::{Flow, FormerLoop, Transition};
use super::follower::Follower;
use super::founder::Founder;
use super::leader::Leader;
use super::roles::Role;
use super::session::{Ended, Session};
use super::waiting::{Waiting, WhenOffAir};
use super::{Event, HEARTBEAT, Node, NodeContext, takeover};
use crate::station::clock::StationClock;
use lanradio_wire::control::EndReason;
use lanradio_wire::election::Offer;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, Slot, StationId, Term};

impl Node {
    /// Carries out the transition that a handler has returned. Returns false if there is none.
    pub(super) fn apply(&mut self, flow: Flow) -> bool {
        if let Break(transition) = flow {
            self.become_next(transition);
        }
        flow.is_break()
    }

    /// The transition table.
    pub(super) fn become_next(&mut self, transition: Transition) {
        if let Transition::End(EndReason::Left)
        | Transition::StationEnded(EndReason::Left | EndReason::SourceLost) = transition
            && (self.is_leaving() || self.ctx.departure.is_requested)
        {
            self.note_left_behind();
        }
        let ctx = &mut self.ctx;
        match (&mut self.role, transition) {
            (Role::Founding(_), Transition::Found) if ctx.session.quorum > 1 => {
                self.role = Role::Following(Box::new(stand_as_founder(ctx)));
            }
            (Role::Founding(_), Transition::Found) => {
                self.role = Role::Leading(Box::new(takeover::found(ctx)));
            }
            (Role::Following(follower), Transition::Lead(takeover)) => {
                self.role = Role::Leading(Box::new(takeover::succeed(follower, ctx, takeover)));
            }
            (Role::Following(_), Transition::StationEnded(reason)) => {
                self.handle_station_end(reason)
            }
            (Role::Leading(leader), Transition::HandOver(offer)) => {
                self.role = Role::Following(Box::new(hand_over(leader, ctx, offer)));
            }
            (Role::Leading(leader), Transition::Resign) => {
                let leaves = leader.leaves();
                let follower = resign(leader, ctx);
                self.become_deposed(follower, leaves);
            }
            (
                Role::Leading(leader),
                Transition::StepDown {
                    term,
                    heard_at,
                    reason,
                },
            ) => {
                let leaves = leader.leaves();
                let follower = step_down(leader, ctx, term, heard_at, reason);
                self.become_deposed(follower, leaves);
            }
            (Role::Leading(leader), Transition::End(reason)) => {
                self.role = Role::Over(Ending::start(leader.clone(), ctx, reason));
            }
            (Role::Over(ending), Transition::OffAir) => {
                ending.report(ctx);
                let reason = ending.reason;
                self.go_off_air(reason);
            }
            (
                _,
                Transition::Join {
                    station,
                    term,
                    heard_at,
                    former_loop,
                },
            ) => {
                self.become_following(station, term, heard_at);
                if former_loop == FormerLoop::Drop {
                    self.ctx.supplier.drop_former_loop();
                }
            }
            (_, Transition::Wait(station)) => _ = self.become_waiting(station),
            (_, Transition::Leave) => self.become_gone(),
            _ => debug_assert!(false, "{transition:?} does not apply to this role"),
        }
    }

    /// Founds a station with a new identity, listening from `at` on.
    pub(super) fn found_station(&mut self, at: Instant) {
        let station = StationId(self.ctx.random.bits() as u32);
        self.enter_station(station, self.ctx.config.first_frame);
        self.ctx.pass_on_history();
        self.become_founding(at);
        self.decide_songs();
    }

    /// Starts founding: from `at` on, the node listens for a station that is already on air.
    pub(super) fn become_founding(&mut self, at: Instant) {
        self.role = Role::Founding(Founder::start(&mut self.ctx, at));
    }

    /// Starts the session of a station that this waiting node joins or founds. Frame indices start afresh, so nothing is kept.
    pub(super) fn enter_station(&mut self, station: StationId, first: FrameIndex) {
        self.ctx.config.station = station;
        self.ctx.session = Session::new(&self.ctx.config, first);
    }

    /// Ends the session and waits for `station`. A leader ends its station first. Returns the old session.
    pub(super) fn become_waiting(&mut self, station: Option<StationId>) -> Session {
        match &mut self.role {
            Role::Following(follower) => follower.stop_covering(&mut self.ctx),
            Role::Leading(leader) => {
                self.ctx.departure.is_requested |= leader.leaves();
                Ending::abandon(leader.clone(), &mut self.ctx);
            }
            _ => {}
        }
        let position = self.play_position();
        self.ctx.keep_history();
        self.ctx
            .supplier
            .handle_station_end(&self.ctx.session.plan, position, self.ctx.now);
        self.role = Role::Waiting(Waiting::new(station, self.ctx.now));
        // If the station has a leader, its next heartbeat comes before this hello.
        self.ctx.timers.hello_at = self.ctx.now + HEARTBEAT + FRAME;
        self.ctx.timers.clear();
        let is_playing_out = station == Some(self.ctx.config.station);
        self.ctx.session.end(&self.ctx.config, is_playing_out)
    }

    /// Ends this node.
    pub(super) fn become_gone(&mut self) {
        self.role = Role::Gone;
        let ctx = &mut self.ctx;
        ctx.outputs.extend(ctx.timers.take_delayed(None));
        ctx.timers.clear();
        ctx.timers.is_due = false;
        ctx.departure.relieved = None;
        ctx.emit(Event::Done);
    }

    fn become_following(&mut self, station: StationId, term: Term, heard_at: Instant) {
        if self.ctx.config.station != station {
            self.become_waiting(Some(station));
            self.enter_station(station, FrameIndex(0));
        }
        let mut follower = Follower::new(term, heard_at);
        follower.joined_at = Some(heard_at);
        self.role = Role::Following(Box::new(follower));
        self.ctx.emit(Event::Leader {
            term,
            reason: "joined",
        });
        self.ctx.timers.hello_at = self.ctx.now;
    }

    /// Stops leading without a handover. A leader that was waiting to leave continues to wait as a follower, if its songs need that.
    fn become_deposed(&mut self, follower: Follower, leaves: bool) {
        self.ctx.back_off.handle_step_down(self.ctx.now);
        self.ctx.timers.hello_at = self.ctx.now;
        self.role = Role::Following(Box::new(follower));
        if leaves && self.ctx.awaits_copiers() {
            self.ctx.departure.is_requested = true;
        } else if leaves {
            self.note_left_behind();
            self.become_gone();
        }
    }

    /// Leaves, or waits for the next station, after this node's own has played out.
    fn go_off_air(&mut self, reason: EndReason) {
        let ctx = &mut self.ctx;
        // A song may have been added while the last one was playing out.
        let has_more = reason != EndReason::Stopped && ctx.supplier.has_unplayed();
        let is_done = ctx.when_off_air == WhenOffAir::Leaves && !has_more;
        if is_done || ctx.departure.is_requested || reason == EndReason::Left {
            return self.become_gone();
        }
        // A listener that has led becomes a listener again, and can take over the next station too.
        ctx.supplier.give_up_missing(&ctx.session.plan);
        self.become_waiting(Some(self.ctx.config.station));
        if reason == EndReason::Stopped {
            self.ctx.supplier.handle_stop();
        } else if has_more {
            self.found_station(self.ctx.now);
        }
    }

    /// Handles the end of the followed station. If this node has unplayed songs, it founds the next one.
    fn handle_station_end(&mut self, reason: EndReason) {
        self.ctx.note_end(reason);
        let played_at = self.ctx.now + self.station_buffer().unwrap_or_default();
        if reason == EndReason::Ended {
            self.ctx.supplier.handle_played_out(&self.ctx.session.plan);
        }
        self.become_waiting_after_end(reason, played_at);
        if reason == EndReason::Stopped {
            self.ctx.supplier.handle_stop();
        } else if (self.ctx.expects_sound || self.ctx.supplier.is_adding())
            && !self.ctx.departure.is_requested
            && self.ctx.departure.relieved.is_none()
        {
            // Listeners would miss the new station's first frames if it began before the old one has played out.
            self.found_station(played_at);
        }
    }

    /// Waits after the followed station has ended. Unless it was cut short, repair continues until its last frame plays at `played_at`.
    fn become_waiting_after_end(&mut self, reason: EndReason, played_at: Instant) {
        let view = self.repair_view();
        let term = self.followed_term();
        let Session {
            mut repair,
            roster,
            plan,
            ..
        } = self.become_waiting(Some(self.ctx.config.station));
        if let (Some(term), EndReason::Ended | EndReason::SourceLost) = (term, reason) {
            repair.handle_end((&view, &roster), played_at);
            self.ctx.session.repair = repair;
            self.ctx.session.ended = Some(Box::new(Ended { plan, term }));
        }
    }
}

/// Makes a founder that needs votes stand for election. It sends nothing meanwhile, like a leader that has lost its lease.
fn stand_as_founder(ctx: &mut NodeContext) -> Follower {
    tracing::debug!(
        quorum = ctx.session.quorum,
        "standing for election: founding"
    );
    let first = ctx.config.first_frame;
    let term = Term {
        counter: 0,
        leader: ctx.config.node,
    };
    let clock = StationClock::new(ctx.now, Slot(first.0).due_us());
    let mut follower = follower_of(ctx, term, ctx.now);
    follower.follow_own_term(clock, (first.minus(1), ctx.session.plan.digest()), true);
    ctx.timers.hello_at = ctx.now;
    ctx.session.assessed_at = None;
    follower
}

/// Steps down because too few nodes confirm this leader. The node then stands for election again.
fn resign(leader: &Leader, ctx: &mut NodeContext) -> Follower {
    tracing::debug!(term = %leader.term, "the lease is over");
    let newest = (leader.next().minus(1), ctx.session.plan.digest());
    let mut follower = follower_of(ctx, leader.term, ctx.now);
    follower.follow_own_term(leader.clock, newest, leader.is_idle());
    ctx.session.assessed_at = None;
    let reason = "too few nodes confirm it (quorum)";
    ctx.emit(Event::SteppedDown { reason });
    follower
}

fn step_down(
    leader: &Leader,
    ctx: &mut NodeContext,
    term: Term,
    heard_at: Option<Instant>,
    reason: &'static str,
) -> Follower {
    tracing::debug!(term = %leader.term, reason, "stepped down");
    let mut follower = follower_of(ctx, term, heard_at.unwrap_or(ctx.now));
    if heard_at.is_none() {
        follower.keep_clock(leader.clock, leader.next().minus(1));
    }
    ctx.emit(Event::SteppedDown { reason });
    ctx.emit(Event::Leader {
        term,
        reason: "followed",
    });
    follower
}

/// Steps down after a handover. This node becomes the first heir, so that it can cover for its successor.
fn hand_over(leader: &Leader, ctx: &mut NodeContext, offer: Offer) -> Follower {
    let now = ctx.now;
    let base = (offer.first.minus(1), ctx.session.plan.digest());
    let mut follower = follower_of(ctx, leader.term, now);
    follower.relieve(leader.clock, base, offer);
    // The successor inherits the promises made to this node, including this node's own.
    ctx.voter.handle_confirmed(now);
    if leader.leaves() {
        ctx.departure.relieved = Some(Relieved::new(offer, now));
    } else {
        ctx.timers.hello_at = now;
    }
    ctx.session.roster.set_heirs(&[ctx.config.node]);
    ctx.emit(Event::HandedOver {
        to: offer.successor,
        frame: offer.first,
    });
    follower
}

/// A follower that has heard no heartbeat yet, and so keeps the quorum and the buffer with which this node leads.
fn follower_of(ctx: &NodeContext, term: Term, heard_at: Instant) -> Follower {
    let mut follower = Follower::new(term, heard_at);
    follower.quorum = ctx.session.quorum;
    follower.buffer = ctx.session.buffer;
    follower
}
