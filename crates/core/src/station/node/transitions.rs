//! Role transitions. Only the `become_*` functions change the role.

use std::net::SocketAddr;
use std::time::Duration;

use super::follower::Follower;
use super::leader::{Leader, Lease, Phase};
use super::picks::Afterwards;
use super::roles::Role;
use super::session::{Ended, Session};
use super::{Event, HEARTBEAT, Node, Output};
use crate::station::clock::StationClock;
use crate::station::flaws::Flaw;
use crate::station::pacing::Pacer;
use crate::station::planner::Planner;
use crate::station::timeline::Timeline;
use lanradio_wire::control::{EndReason, Heartbeat};
use lanradio_wire::rtcp;
use lanradio_wire::time::{Instant, is_plausible};
use lanradio_wire::{FRAME, FrameIndex, Slot, StationId, Term};

/// What a packet takes at least from one machine to the next, in microseconds: without this every takeover would move the
/// timeline back by as much. A wired network takes 30 to 120; what is left over adds up to less than 5 ms in 100 takeovers.
const TRAVEL_US: i64 = 70;
/// Why a successor leads, if its predecessor has named it.
pub(super) const HANDED_OVER: &str = "handed over";
/// How long a station stays after the last frame has played: the delay of the network and of sound devices.
const PLAY_OUT_MARGIN: Duration = Duration::from_millis(200);
/// How often a station says at least that it is over: each of these may be lost.
const LAST_BEATS: u32 = 3;
/// The time between these when the node is in a hurry.
const LAST_BEATS_EVERY: Duration = Duration::from_millis(20);

impl Node {
    /// Whoever tuned in to the station that this node founded must hear that it is over, even if a packet is lost.
    pub(super) fn say_goodbye(&mut self) {
        self.become_over(EndReason::Left);
        for n in 1..LAST_BEATS {
            self.send_heartbeat(None);
            // Later: a full queue somewhere would drop all of a burst.
            if let Some(goodbye) = self.outputs.pop_back() {
                self.say_later(LAST_BEATS_EVERY * n, goodbye);
            }
        }
        if self.frames_sent > 0 {
            let bye = rtcp::bye(self.config.station, &self.cname());
            self.outputs.push_back(Output::Rtcp(bye));
        }
        self.tell(Event::OffAir {
            reason: EndReason::Left,
        });
    }

    /// Sends this after a while.
    pub(super) fn say_later(&mut self, after: Duration, output: Output) {
        self.timers.delay(self.latest + after, output);
    }

    /// Sends what is due by now.
    pub(super) fn say_what_is_due(&mut self) {
        let until = (!matches!(self.role, Role::Gone)).then_some(self.latest);
        self.outputs.extend(self.timers.take_delayed(until));
    }

    /// Says that the programme is over, until the last frame has had time to play.
    pub(super) fn wind_up(&mut self) {
        if self.is_listening() {
            return;
        }
        let now = self.latest;
        let Role::Over {
            beat_at,
            beats_left,
            reason,
            ..
        } = &mut self.role
        else {
            return;
        };
        if now >= *beat_at {
            let every = if *reason == EndReason::Left {
                LAST_BEATS_EVERY
            } else {
                super::HEARTBEAT
            };
            while *beat_at <= now {
                *beat_at += every;
            }
            *beats_left = beats_left.saturating_sub(1);
            self.send_heartbeat(None);
        }
        if let Role::Over {
            beats_left: 0,
            until,
            reason,
            ..
        } = self.role
            && now >= until
        {
            // A song may have been added while the last one was playing out.
            let has_more = reason != EndReason::Stopped && self.supplier.has_unplayed();
            let is_done = self.afterwards == Afterwards::Leaves && !has_more;
            if is_done || self.departs || reason == EndReason::Left {
                return self.become_gone();
            }
            // A listener that led is one again: it takes over the next programme as well.
            self.say_over(reason);
            self.supplier.give_up_missing(&self.session.plan);
            self.become_waiting(Some(self.config.station));
            if reason == EndReason::Stopped {
                self.supplier.handle_stop();
            } else if has_more {
                self.found_station(now);
            }
        }
    }

    fn say_over(&mut self, reason: EndReason) {
        if self.frames_sent > 0 {
            self.outputs
                .push_back(Output::Rtcp(rtcp::bye(self.config.station, &self.cname())));
        }
        self.tell(Event::OffAir { reason });
    }

    /// Nobody is on air: this node is. Its clock starts now.
    pub(super) fn become_leading(&mut self) {
        debug_assert!(matches!(self.role, Role::Founding { .. }));
        let first = self.config.first_frame;
        let term = Term {
            counter: 1,
            leader: self.config.node,
        };
        let starts_at = Slot(first.0);
        let clock = StationClock::new(self.latest, starts_at.due_us());
        let lease = Lease::voted(self.latest);
        let planner = Planner::new(self.random.bits());
        self.session.plan.take_over(planner.author());
        let mut leader = Leader::new(term, first, clock, lease, planner, self.latest);
        (leader.beat_due, leader.report_due, leader.is_founder) = (starts_at, starts_at, true);
        self.role = Role::Leading(Box::new(leader));
        tracing::debug!(station = %self.config.station, %term, "leading: founded");
        self.tell(Event::OnAir {
            station: self.config.station,
            term,
        });
        self.tell(Event::Leader {
            term,
            reason: "founded",
        });
    }

    /// Nobody leads the station that this node follows, and the others agree (or there are none): it goes on from the frame
    /// after the last one that was on air, on the grid of the leader before it.
    pub(super) fn become_successor(
        &mut self,
        counter: u32,
        first: FrameIndex,
        reason: &'static str,
        lease: Lease,
    ) {
        self.stop_covering();
        let now = self.latest;
        let founds = self.is_candidate_founder();
        let planner = Planner::new(self.random.bits());
        let (session, followed) = (
            &mut self.session,
            self.role.follower_mut().map(|following| following.term),
        );
        if let Some(followed) = followed {
            session.sync.take_over(
                &mut session.plan,
                planner.author(),
                (self.config.node, followed, first),
            );
        }
        self.rescue_edits();
        let is_doubted = self.session.clock.is_leader_doubted();
        let synced = self.session.clock.take_over(now);
        let Role::Following(following) = &self.role else {
            debug_assert!(false, "only a follower succeeds");
            return;
        };
        let silence = now.since(following.heard_at);
        let first_slot = self
            .session
            .plan
            .timeline
            .slot(first)
            .unwrap_or(Slot(first.0));
        // The station clock goes on as this node knows it; before it knows, as its leader's packets have shown it.
        let shown = following.clock();
        let fits = |synced: &StationClock| {
            is_doubted
                || shown.is_none_or(|shown| {
                    let arrives = synced.station_us(now) as i64 - shown.station_us(now) as i64;
                    is_plausible(arrives)
                })
        };
        let clock = synced
            .filter(fits)
            .or_else(|| Some(shown?.earlier_by(TRAVEL_US)))
            .filter(|_| !self.has(Flaw::OwnGrid))
            .unwrap_or(StationClock::new(now, first_slot.due_us()));
        let timeline = &mut self.session.plan.timeline;
        if timeline.spans().is_empty() && timeline.runs().is_empty() && timeline.end() != first {
            // Its leader was gone before its plan came: what plays now begins where that one was.
            *timeline = Timeline::new(first);
        }
        let term = Term {
            counter,
            leader: self.config.node,
        };
        let mut leader = Leader::new(term, first, clock, lease, planner, now);
        leader.is_founder = founds;
        leader.predecessor = (reason == HANDED_OVER).then_some(following.term.leader);
        let live_end = following
            .highest
            .filter(|_| reason != HANDED_OVER)
            .map_or(first, |last| last.plus(1));
        // The buffer and the quorum are the station's, not this node's.
        (self.session.buffer, self.session.quorum) = (following.buffer, following.quorum);
        leader.report_due = self
            .session
            .plan
            .timeline
            .slot(first)
            .unwrap_or(leader.report_due);
        if let Some(run) = self.session.plan.timeline.run_at(first) {
            leader.phase = Phase::Playing(Pacer::resume(clock, run, self.session.buffer, first));
        }
        if reason != HANDED_OVER {
            self.session
                .roster
                .fall_silent(following.term.leader.short());
            self.session.holdings.handle_silent_leader();
        }
        self.session.roster.begin_term();
        self.session.roster.forget_reports();
        self.role = Role::Leading(Box::new(leader));
        tracing::debug!(station = %self.config.station, %term, %first, reason, "leading");
        let reason = if founds {
            let station = self.config.station;
            self.tell(Event::OnAir { station, term });
            "founded"
        } else {
            self.tell(Event::TookOver {
                term,
                frame: first,
                silence,
            });
            reason
        };
        self.tell(Event::Leader { term, reason });
        self.timers.is_due = true;
        self.inherit_live(live_end, first);
        self.publish();
        self.order_heirs();
    }

    /// Another node leads this station.
    pub(super) fn become_following(
        &mut self,
        from: SocketAddr,
        beat: &Heartbeat,
        arrived: Instant,
    ) {
        if self.config.station != beat.station {
            self.become_waiting(Some(beat.station));
            self.enter_station(beat.station, FrameIndex(0));
        }
        let mut following = Follower::new(beat.term, arrived);
        following.joined_at = Some(arrived);
        self.role = Role::Following(Box::new(following));
        self.tell(Event::Leader {
            term: beat.term,
            reason: "joined",
        });
        self.timers.hello_at = self.latest;
        self.handle_heartbeat_as_follower(from, beat, arrived);
    }

    /// This waiting node joins or founds another station. Frame indices start afresh there, so nothing of the last session is kept.
    pub(super) fn enter_station(&mut self, station: StationId, first: FrameIndex) {
        debug_assert!(matches!(self.role, Role::Waiting { .. }));
        self.config.station = station;
        self.session = Session::new(&self.config, first);
    }

    /// This node stops following, and waits for `station`. Returns the session that has ended.
    pub(super) fn become_waiting(&mut self, station: Option<StationId>) -> Session {
        debug_assert!(!matches!(self.role, Role::Gone));
        self.stop_covering();
        let position = self.play_position();
        self.supplier
            .handle_station_end(&self.session.plan, position, self.latest);
        self.role = Role::waiting(station, self.latest);
        // If the station has a leader, its next heartbeat comes before this hello.
        self.timers.hello_at = self.latest + HEARTBEAT + FRAME;
        self.timers.clear();
        let is_playing_out = station == Some(self.config.station);
        self.session.end(&self.config, is_playing_out)
    }

    /// The followed station has ended. Unless it was cut short, repair continues until its last frame is played at `played_at`.
    pub(super) fn become_waiting_after_end(&mut self, reason: EndReason, played_at: Instant) {
        let (view, term) = (self.repair_view(), self.followed_term());
        let Session {
            mut repair,
            roster,
            plan,
            ..
        } = self.become_waiting(Some(self.config.station));
        if let (Some(term), EndReason::Ended | EndReason::SourceLost) = (term, reason) {
            repair.handle_end((&view, &roster), played_at);
            self.session.repair = repair;
            self.session.ended = Some(Box::new(Ended { plan, term }));
        }
    }

    /// The programme ends before `next`.
    pub(super) fn become_over(&mut self, reason: EndReason) {
        let now = self.latest;
        let Role::Leading(leader) = &self.role else {
            debug_assert!(false, "only what is on air can be over");
            return;
        };
        let (leader, next) = (leader.clone(), leader.next());
        if !leader.is_idle() {
            self.session.plan.timeline.set_run_end(Some(next));
        }
        let until = match self.session.plan.timeline.last_run() {
            Some(run) if reason == EndReason::Ended => {
                let end = Slot(run.starts_at.0 + run.end.unwrap_or(next).since(run.first));
                leader.clock.local(end) + self.session.buffer + PLAY_OUT_MARGIN
            }
            _ => now,
        };
        tracing::debug!(term = %leader.term, ?reason, "over");
        self.last_end = Some((self.config.station, reason));
        self.role = Role::Over {
            leader,
            next,
            reason,
            beat_at: now,
            beats_left: LAST_BEATS,
            until,
        };
        self.wind_up();
    }

    /// The end of this node; standard players are told, if they heard anything.
    pub(super) fn become_gone(&mut self) {
        let role = std::mem::replace(&mut self.role, Role::Gone);
        self.say_what_is_due();
        debug_assert!(!matches!(role, Role::Leading(_) | Role::Gone));
        self.timers.clear();
        (self.timers.is_due, self.relieved) = (false, None);
        if let Role::Over { reason, .. } = role {
            self.say_over(reason);
        }
        self.tell(Event::Done);
    }
}
