//! Role transitions. Only the `become_*` functions change the role.

use std::net::SocketAddr;
use std::time::Duration;

use super::follower::Follower;
use super::leader::{Leader, Lease, Phase};
use super::picks::WhenOffAir;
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

/// The minimum one-way delay between two machines, in microseconds. Without this correction, every takeover would delay the timeline by
/// that much. A wired network takes 30 to 120 µs, so the remaining error adds up to less than 5 ms in 100 takeovers.
const TRAVEL_US: i64 = 70;
/// The reason for a takeover by a successor that the old leader has named.
pub(super) const HANDED_OVER: &str = "handed over";
/// How long a station stays after the last frame has played: the delay of the network and of sound devices.
const PLAY_OUT_MARGIN: Duration = Duration::from_millis(200);
/// The least number of heartbeats that announce a station's end, since any of them can be lost.
const LAST_BEATS: u32 = 3;
/// The interval between those heartbeats when the node is leaving.
const LAST_BEATS_EVERY: Duration = Duration::from_millis(20);

impl Node {
    /// Ends this node's station before it joins another. The end is announced several times, so that its listeners hear it despite loss.
    pub(super) fn abandon_station(&mut self) {
        self.become_over(EndReason::Left);
        for n in 1..LAST_BEATS {
            self.send_heartbeat(None);
            // The copies are spread out, because a full network queue would drop a whole burst.
            if let Some(goodbye) = self.outputs.pop_back() {
                self.send_later(LAST_BEATS_EVERY * n, goodbye);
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

    /// Queues an output to be sent after a delay.
    pub(super) fn send_later(&mut self, after: Duration, output: Output) {
        self.timers.delay(self.latest + after, output);
    }

    /// Sends the delayed outputs that are due, or all of them if the node has left.
    pub(super) fn send_delayed(&mut self) {
        let until = (!matches!(self.role, Role::Gone)).then_some(self.latest);
        self.outputs.extend(self.timers.take_delayed(until));
    }

    /// Announces the station's end until the last frame has had time to play, and then leaves or waits for the next station.
    pub(super) fn tick_ending(&mut self) {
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
            let is_done = self.when_off_air == WhenOffAir::Leaves && !has_more;
            if is_done || self.departs || reason == EndReason::Left {
                return self.become_gone();
            }
            // A listener that has led becomes a listener again, and can take over the next station too.
            self.report_off_air(reason);
            self.supplier.give_up_missing(&self.session.plan);
            self.become_waiting(Some(self.config.station));
            if reason == EndReason::Stopped {
                self.supplier.handle_stop();
            } else if has_more {
                self.found_station(now);
            }
        }
    }

    fn report_off_air(&mut self, reason: EndReason) {
        if self.frames_sent > 0 {
            self.outputs
                .push_back(Output::Rtcp(rtcp::bye(self.config.station, &self.cname())));
        }
        self.tell(Event::OffAir { reason });
    }

    /// Goes on air as the founder, because no other station has answered. The station clock starts now.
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
        leader.beat_due = starts_at;
        leader.report_due = starts_at;
        leader.is_founder = true;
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

    /// Takes over the followed station, after an election or a handover, or as the lone survivor. The new leader continues with the frame
    /// after the last one on air, on its predecessor's grid.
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
        let followed = self.role.follower_mut().map(|following| following.term);
        let session = &mut self.session;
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
        // Continue the synchronised clock. If there is none, or it is implausible, use the clock estimated from the leader's packets.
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
            // The old leader died before its plan arrived, so start a new timeline at the frame where it stopped.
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
        self.session.buffer = following.buffer;
        self.session.quorum = following.quorum;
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

    /// Joins the station of this heartbeat, as a follower.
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

    /// Starts the session of a station that this waiting node joins or founds. Frame indices start afresh, so nothing is kept.
    pub(super) fn enter_station(&mut self, station: StationId, first: FrameIndex) {
        debug_assert!(matches!(self.role, Role::Waiting { .. }));
        self.config.station = station;
        self.session = Session::new(&self.config, first);
    }

    /// Ends the session and waits for `station`. Returns the old session.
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

    /// Waits after the followed station has ended. Unless it was cut short, repair continues until its last frame plays at `played_at`.
    pub(super) fn become_waiting_after_end(&mut self, reason: EndReason, played_at: Instant) {
        let view = self.repair_view();
        let term = self.followed_term();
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

    /// Ends the station after the last frame that was sent.
    pub(super) fn become_over(&mut self, reason: EndReason) {
        let now = self.latest;
        let Role::Leading(leader) = &self.role else {
            debug_assert!(false, "only what is on air can be over");
            return;
        };
        let next = leader.next();
        let leader = leader.clone();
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
        self.note_end(reason);
        self.role = Role::Over {
            leader,
            next,
            reason,
            beat_at: now,
            beats_left: LAST_BEATS,
            until,
        };
        self.tick_ending();
    }

    /// Ends this node. If it has just ended a station, standard players get an RTCP BYE, provided that it has sent any frames.
    pub(super) fn become_gone(&mut self) {
        let role = std::mem::replace(&mut self.role, Role::Gone);
        self.send_delayed();
        debug_assert!(!matches!(role, Role::Leading(_) | Role::Gone));
        self.timers.clear();
        self.timers.is_due = false;
        self.relieved = None;
        if let Role::Over { reason, .. } = role {
            self.report_off_air(reason);
        }
        self.tell(Event::Done);
    }
}
