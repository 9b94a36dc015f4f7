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
use super::{Common, Event, HEARTBEAT, Node, takeover};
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
        let node = &mut self.common;
        match (&mut self.role, transition) {
            (Role::Founding(_), Transition::Found) if node.session.quorum > 1 => {
                self.role = Role::Following(Box::new(stand_as_founder(node)));
            }
            (Role::Founding(_), Transition::Found) => {
                self.role = Role::Leading(Box::new(takeover::found(node)));
            }
            (Role::Following(follower), Transition::Lead(takeover)) => {
                self.role = Role::Leading(Box::new(takeover::succeed(follower, node, takeover)));
            }
            (Role::Following(_), Transition::StationEnded(reason)) => {
                self.handle_station_end(reason)
            }
            (Role::Leading(leader), Transition::HandOver(offer)) => {
                self.role = Role::Following(Box::new(hand_over(leader, node, offer)));
            }
            (Role::Leading(leader), Transition::Resign) => {
                let leaves = leader.leaves();
                let follower = resign(leader, node);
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
                let follower = step_down(leader, node, term, heard_at, reason);
                self.become_deposed(follower, leaves);
            }
            (Role::Leading(leader), Transition::End(reason)) => {
                self.role = Role::Over(Ending::start(leader.clone(), node, reason));
            }
            (Role::Over(ending), Transition::OffAir) => {
                ending.report(node);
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
                    self.common.supplier.drop_former_loop();
                }
            }
            (_, Transition::Wait(station)) => _ = self.become_waiting(station),
            (_, Transition::Leave) => self.become_gone(),
            _ => debug_assert!(false, "{transition:?} does not apply to this role"),
        }
    }

    /// Founds a station with a new identity, listening from `at` on.
    pub(super) fn found_station(&mut self, at: Instant) {
        let station = StationId(self.common.random.bits() as u32);
        self.enter_station(station, self.common.config.first_frame);
        self.become_founding(at);
        self.decide_songs();
    }

    /// Starts founding: from `at` on, the node listens for a station that is already on air.
    pub(super) fn become_founding(&mut self, at: Instant) {
        self.role = Role::Founding(Founder::start(&mut self.common, at));
    }

    /// Starts the session of a station that this waiting node joins or founds. Frame indices start afresh, so nothing is kept.
    pub(super) fn enter_station(&mut self, station: StationId, first: FrameIndex) {
        self.common.config.station = station;
        self.common.session = Session::new(&self.common.config, first);
    }

    /// Ends the session and waits for `station`. A leader ends its station first. Returns the old session.
    pub(super) fn become_waiting(&mut self, station: Option<StationId>) -> Session {
        match &mut self.role {
            Role::Following(follower) => follower.stop_covering(&mut self.common),
            Role::Leading(leader) => Ending::abandon(leader.clone(), &mut self.common),
            _ => {}
        }
        let position = self.play_position();
        self.common.supplier.handle_station_end(
            &self.common.session.plan,
            position,
            self.common.latest,
        );
        self.role = Role::Waiting(Waiting::new(station, self.common.latest));
        // If the station has a leader, its next heartbeat comes before this hello.
        self.common.timers.hello_at = self.common.latest + HEARTBEAT + FRAME;
        self.common.timers.clear();
        let is_playing_out = station == Some(self.common.config.station);
        self.common.session.end(&self.common.config, is_playing_out)
    }

    /// Ends this node.
    pub(super) fn become_gone(&mut self) {
        self.role = Role::Gone;
        let node = &mut self.common;
        node.outputs.extend(node.timers.take_delayed(None));
        node.timers.clear();
        node.timers.is_due = false;
        node.relieved = None;
        node.tell(Event::Done);
    }

    fn become_following(&mut self, station: StationId, term: Term, heard_at: Instant) {
        if self.common.config.station != station {
            self.become_waiting(Some(station));
            self.enter_station(station, FrameIndex(0));
        }
        let mut follower = Follower::new(term, heard_at);
        follower.joined_at = Some(heard_at);
        self.role = Role::Following(Box::new(follower));
        self.common.tell(Event::Leader {
            term,
            reason: "joined",
        });
        self.common.timers.hello_at = self.common.latest;
    }

    /// Stops leading without a handover. A leader that was waiting to leave has nothing more to wait for.
    fn become_deposed(&mut self, follower: Follower, leaves: bool) {
        self.common.back_off.handle_step_down(self.common.latest);
        self.common.timers.hello_at = self.common.latest;
        self.role = Role::Following(Box::new(follower));
        if leaves {
            self.become_gone();
        }
    }

    /// Leaves, or waits for the next station, after this node's own has played out.
    fn go_off_air(&mut self, reason: EndReason) {
        let node = &mut self.common;
        // A song may have been added while the last one was playing out.
        let has_more = reason != EndReason::Stopped && node.supplier.has_unplayed();
        let is_done = node.when_off_air == WhenOffAir::Leaves && !has_more;
        if is_done || node.departs || reason == EndReason::Left {
            return self.become_gone();
        }
        // A listener that has led becomes a listener again, and can take over the next station too.
        node.supplier.give_up_missing(&node.session.plan);
        self.become_waiting(Some(self.common.config.station));
        if reason == EndReason::Stopped {
            self.common.supplier.handle_stop();
        } else if has_more {
            self.found_station(self.common.latest);
        }
    }

    /// Handles the end of the followed station. If this node has unplayed songs, it founds the next one.
    fn handle_station_end(&mut self, reason: EndReason) {
        self.common.note_end(reason);
        let played_at = self.common.latest + self.station_buffer().unwrap_or_default();
        if reason == EndReason::Ended {
            self.common
                .supplier
                .handle_played_out(&self.common.session.plan);
        }
        self.become_waiting_after_end(reason, played_at);
        if reason == EndReason::Stopped {
            self.common.supplier.handle_stop();
        } else if (self.common.stays || self.common.supplier.is_adding())
            && !self.common.departs
            && self.common.relieved.is_none()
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
        } = self.become_waiting(Some(self.common.config.station));
        if let (Some(term), EndReason::Ended | EndReason::SourceLost) = (term, reason) {
            repair.handle_end((&view, &roster), played_at);
            self.common.session.repair = repair;
            self.common.session.ended = Some(Box::new(Ended { plan, term }));
        }
    }
}

/// Makes a founder that needs votes stand for election. It sends nothing meanwhile, like a leader that has lost its lease.
fn stand_as_founder(node: &mut Common) -> Follower {
    tracing::debug!(
        quorum = node.session.quorum,
        "standing for election: founding"
    );
    let first = node.config.first_frame;
    let term = Term {
        counter: 0,
        leader: node.config.node,
    };
    let clock = StationClock::new(node.latest, Slot(first.0).due_us());
    let mut follower = follower_of(node, term, node.latest);
    follower.follow_own_term(clock, (first.minus(1), node.session.plan.digest()), true);
    node.timers.hello_at = node.latest;
    node.session.assessed_at = None;
    follower
}

/// Steps down because too few nodes confirm this leader. The node then stands for election again.
fn resign(leader: &Leader, node: &mut Common) -> Follower {
    tracing::debug!(term = %leader.term, "the lease is over");
    let newest = (leader.next().minus(1), node.session.plan.digest());
    let mut follower = follower_of(node, leader.term, node.latest);
    follower.follow_own_term(leader.clock, newest, leader.is_idle());
    node.session.assessed_at = None;
    let reason = "too few nodes confirm it (quorum)";
    node.tell(Event::SteppedDown { reason });
    follower
}

fn step_down(
    leader: &Leader,
    node: &mut Common,
    term: Term,
    heard_at: Option<Instant>,
    reason: &'static str,
) -> Follower {
    tracing::debug!(term = %leader.term, reason, "stepped down");
    let mut follower = follower_of(node, term, heard_at.unwrap_or(node.latest));
    if heard_at.is_none() {
        follower.keep_clock(leader.clock, leader.next().minus(1));
    }
    node.tell(Event::SteppedDown { reason });
    node.tell(Event::Leader {
        term,
        reason: "followed",
    });
    follower
}

/// Steps down after a handover. This node becomes the first heir, so that it can cover for its successor.
fn hand_over(leader: &Leader, node: &mut Common, offer: Offer) -> Follower {
    let now = node.latest;
    let base = (offer.first.minus(1), node.session.plan.digest());
    let mut follower = follower_of(node, leader.term, now);
    follower.relieve(leader.clock, base, offer);
    // The successor inherits the promises made to this node, including this node's own.
    node.voter.handle_confirmed(now);
    if leader.leaves() {
        node.relieved = Some(Relieved::new(offer, now));
    } else {
        node.timers.hello_at = now;
    }
    node.session.roster.set_heirs(&[node.config.node]);
    node.tell(Event::HandedOver {
        to: offer.successor,
        frame: offer.first,
    });
    follower
}

/// A follower that has heard no heartbeat yet, and so keeps the quorum and the buffer with which this node leads.
fn follower_of(node: &Common, term: Term, heard_at: Instant) -> Follower {
    let mut follower = Follower::new(term, heard_at);
    follower.quorum = node.session.quorum;
    follower.buffer = node.session.buffer;
    follower
}
