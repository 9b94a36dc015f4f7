//! The start of a term: a founder's or a follower's state becomes a leader's.

use std::time::Duration;

use super::flow::{Cause, Takeover};
use super::follower::Follower;
use super::leader::{Leader, Phase};
use super::{Event, HORIZON_FRAMES, LEASE, NodeContext};
use crate::station::clock::StationClock;
use crate::station::flaws::Flaw;
use crate::station::pacing::Pacer;
use crate::station::planner::Planner;
use lanradio_wire::time::is_plausible;
use lanradio_wire::{FrameIndex, Slot, Term};

/// The minimum one-way delay between two machines, in microseconds. Without this correction, every takeover would delay the timeline by
/// that much. A wired network takes 30 to 120 µs, so the remaining error adds up to less than 5 ms in 100 takeovers.
const TRAVEL_US: i64 = 70;

/// Goes on air as the founder. The station clock starts now.
pub(super) fn found(ctx: &mut NodeContext) -> Leader {
    let now = ctx.now;
    let first = ctx.config.first_frame;
    let station = ctx.config.station;
    let term = Term {
        counter: 1,
        leader: ctx.config.node,
    };
    let clock = StationClock::new(now, Slot(first.0).due_us());
    let planner = Planner::new(ctx.random.bits());
    ctx.session.plan.take_over(planner.author());
    let mut leader = Leader::new(term, first, clock, now + LEASE, planner, now);
    leader.is_founder = true;
    tracing::debug!(%station, %term, "leading: founded");
    ctx.emit(Event::OnAir { station, term });
    ctx.emit(Event::Leader {
        term,
        reason: "founded",
    });
    leader
}

/// Takes over the followed station. The new leader continues with the frame after the last one on air, on its predecessor's grid.
pub(super) fn succeed(
    follower: &mut Follower,
    ctx: &mut NodeContext,
    takeover: Takeover,
) -> Leader {
    let cause = takeover.cause;
    let term = Term {
        counter: takeover.counter,
        leader: ctx.config.node,
    };
    follower.stop_covering(ctx);

    let planner = Planner::new(ctx.random.bits());
    let session = &mut ctx.session;
    session
        .sync
        .take_over(&mut session.plan, planner.author(), takeover.first);
    ctx.rescue_edits();
    let clock = inherit_clock(follower, ctx, takeover.first);
    let first = first_frame(follower, ctx, clock, takeover.first);
    if first < takeover.first {
        ctx.session.history.forget_after(first.minus(1));
    }
    // Covers have replaced live sound with music from the old leader's last frame on.
    let may_have_covered = cause != Cause::HandedOver && first == takeover.first;
    let last_live = follower.highest().filter(|_| may_have_covered);
    let live_end = last_live.map_or(first, |last| last.plus(1));
    let mut leader = Leader::new(term, first, clock, takeover.lease_until, planner, ctx.now);
    leader.is_founder = follower.is_candidate_founder(ctx);

    // The buffer and the quorum are the station's, not this node's.
    let session = &mut ctx.session;
    session.buffer = follower.buffer;
    session.quorum = follower.quorum;
    let timeline = &mut session.plan.timeline;
    if timeline.spans().is_empty() && timeline.runs().is_empty() && timeline.end() != first {
        // The old leader died before its plan arrived, so the empty timeline continues at the frame where it stopped.
        timeline.cut(first);
    }
    if let Some(run) = timeline.run_at(first) {
        let pacer = Pacer::resume(clock, run, session.buffer, first);
        leader.report_due = pacer.slot(first);
        leader.phase = Phase::Playing(pacer);
    }
    if cause == Cause::HandedOver {
        leader.predecessor = Some(follower.term.leader);
    } else {
        session.roster.fall_silent(follower.term.leader.short());
        session.holdings.handle_silent_leader();
    }
    session.roster.begin_term();
    session.roster.forget_reports();
    report(&leader, ctx, cause, ctx.now.since(follower.heard_at));
    ctx.timers.is_due = true;
    leader.inherit_live(ctx, live_end, first);
    ctx.publish();
    leader.order_heirs(ctx);
    leader
}

/// The frame with which a successor begins. That is `unseen`, the one after the last that it has seen, unless that is long over or far
/// from due.
fn first_frame(
    follower: &Follower,
    ctx: &NodeContext,
    clock: StationClock,
    unseen: FrameIndex,
) -> FrameIndex {
    let plan = &ctx.session.plan;
    let Some(run) = plan.timeline.last_run() else {
        return unseen;
    };
    // A node that was cut off has its plan from a voter, and may have missed whole songs and runs.
    let oldest = plan
        .timeline
        .spans()
        .front()
        .map_or(unseen, |span| span.first);
    let first = unseen.max(oldest).max(run.first);
    let in_time = Pacer::resume(clock, run, follower.buffer, first)
        .due(ctx.now)
        .start;
    let upcoming = Pacer::new(clock, run, follower.buffer).due(ctx.now).end;
    // Such a node may also have played on alone during a pause, and would wait for that long.
    if follower.highest() < Some(run.first)
        && first > upcoming.plus(HORIZON_FRAMES)
        && plan.timeline.run_at(first).is_some()
    {
        return upcoming;
    }
    let is_uncovered = follower.highest() == Some(unseen.minus(1));
    match run.end {
        Some(end) if plan.queue().is_paused() && end <= in_time => first.max(end),
        // The frames that are too late by now count as live sound, so that none of the interrupted song is skipped.
        None if follower.waits_for_live(ctx) && is_uncovered => in_time,
        _ => first,
    }
}

/// Continues the synchronised clock. If there is none, or it is implausible, it uses the clock estimated from the leader's packets.
fn inherit_clock(follower: &Follower, ctx: &mut NodeContext, first: FrameIndex) -> StationClock {
    let now = ctx.now;
    let is_doubted = ctx.session.clock.is_leader_doubted();
    let synced = ctx.session.clock.take_over(now);
    let first_slot = ctx.session.plan.timeline.slot(first);
    let shown = follower.clock();
    let fits = |synced: &StationClock| {
        is_doubted
            || shown.is_none_or(|shown| {
                is_plausible(synced.station_us(now) as i64 - shown.station_us(now) as i64)
            })
    };
    synced
        .filter(fits)
        .or_else(|| Some(shown?.earlier_by(TRAVEL_US)))
        .filter(|_| !ctx.has(Flaw::OwnGrid))
        .unwrap_or(StationClock::new(
            now,
            first_slot.unwrap_or(Slot(first.0)).due_us(),
        ))
}

fn report(leader: &Leader, ctx: &mut NodeContext, cause: Cause, silence: Duration) {
    let station = ctx.config.station;
    let term = leader.term;
    let frame = leader.first;
    let reason = if leader.is_founder {
        ctx.emit(Event::OnAir { station, term });
        "founded"
    } else {
        ctx.emit(Event::TookOver {
            term,
            frame,
            silence,
        });
        cause.as_str()
    };
    tracing::debug!(%station, %term, %frame, reason, "leading");
    ctx.emit(Event::Leader { term, reason });
}
