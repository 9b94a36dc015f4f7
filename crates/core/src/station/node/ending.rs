//! The role of a leader whose station is over: it announces the end until listeners have played out their buffers.
//!
//! It stops at once if it hears a leader with a higher term, because a station has only one leader at a time.

use std::net::SocketAddr;
use std::ops::ControlFlow::{Break, Continue};
use std::time::Duration;

use super::flow::{Flow, Transition};
use super::leader::Leader;
use super::{Event, HEARTBEAT, NodeContext, NodeOutput};
use lanradio_wire::control::{EndReason, Message, State};
use lanradio_wire::time::Instant;
use lanradio_wire::{Slot, rtcp};

/// How long a station stays after the last frame has played: the delay of the network and of sound devices.
const PLAY_OUT_MARGIN: Duration = Duration::from_millis(200);
/// The least number of heartbeats that announce a station's end, since any of them can be lost.
const LAST_BEATS: u32 = 3;
/// The interval between those heartbeats when the node is leaving.
const LAST_BEATS_EVERY: Duration = Duration::from_millis(20);

/// The state of a station that has ended here.
#[derive(Debug)]
pub(super) struct Ending {
    pub(super) leader: Box<Leader>,
    pub(super) reason: EndReason,
    beat_at: Instant,
    beats_left: u32,
    until: Instant,
    /// A leader with a higher term has been heard, so the station is no longer this node's to end.
    is_superseded: bool,
}

impl Ending {
    /// Ends the station after the last frame that was sent.
    pub(super) fn start(leader: Box<Leader>, ctx: &mut NodeContext, reason: EndReason) -> Ending {
        // A leader that was waiting to leave has nothing more to hand over.
        ctx.departure.is_requested |= leader.leaves() && reason != EndReason::Left;
        if reason == EndReason::Stopped {
            leader.hush_the_rest(ctx);
        }
        let next = leader.next();
        if !leader.is_idle() {
            ctx.session.plan.timeline.set_run_end(Some(next));
        }
        let until = match ctx.session.plan.timeline.last_run() {
            Some(run) if reason == EndReason::Ended => {
                let end = Slot(run.starts_at.0 + run.end.unwrap_or(next).since(run.first));
                leader.clock.local(end) + ctx.session.buffer + PLAY_OUT_MARGIN
            }
            _ => ctx.now,
        };
        tracing::debug!(term = %leader.term, ?reason, "over");
        ctx.note_end(reason);
        let mut ending = Ending {
            leader,
            reason,
            beat_at: ctx.now,
            beats_left: LAST_BEATS,
            until,
            is_superseded: false,
        };
        ending.announce(ctx);
        ending
    }

    /// Ends a station at once, because its leader joins or founds another. The end is announced several times, in case of loss.
    pub(super) fn abandon(leader: Box<Leader>, ctx: &mut NodeContext) {
        let mut ending = Ending::start(leader, ctx, EndReason::Left);
        for n in 1..LAST_BEATS {
            // The copies are spread out, because a full network queue would drop a whole burst.
            let message = ending.final_heartbeat(ctx, None);
            ctx.send_later(
                LAST_BEATS_EVERY * n,
                NodeOutput::Control { to: None, message },
            );
        }
        ending.report(ctx);
    }

    /// Handles a control message. Returns true if it is accepted.
    pub(super) fn handle_message(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        message: &Message,
    ) -> Flow<bool> {
        let term = self.leader.term;
        if ctx.rejects_term(term, from, message) {
            return Continue(false);
        }
        match message {
            Message::Heartbeat(beat) if beat.station == ctx.config.station && beat.term > term => {
                self.is_superseded = true;
                self.leader.answer_owed(ctx, true);
                Break(Transition::OffAir)
            }
            Message::Hello(hello) => {
                if ctx.owes_heartbeat(from, hello) {
                    let message = self.final_heartbeat(ctx, Some(from));
                    ctx.send_control(Some(from), message);
                }
                ctx.record_member(from, hello);
                Continue(true)
            }
            _ => Continue(false),
        }
    }

    pub(super) fn handle_timeout(&mut self, ctx: &mut NodeContext) -> Flow {
        self.announce(ctx);
        if self.beats_left == 0 && ctx.now >= self.until {
            return Break(Transition::OffAir);
        }
        Continue(())
    }

    /// Makes the node leave after one more heartbeat.
    pub(super) fn leave(&mut self, ctx: &mut NodeContext) {
        self.until = ctx.now;
        self.beats_left = 1;
        self.beat_at = ctx.now;
        ctx.departure.is_requested = true;
    }

    pub(super) fn poll_timeout(&self) -> Instant {
        if self.beats_left == 0 {
            self.beat_at.min(self.until)
        } else {
            self.beat_at
        }
    }

    /// Reports the end to the user. Standard players get an RTCP BYE, provided that this node has sent any frames, and that no other
    /// leader sends to them now.
    pub(super) fn report(&self, ctx: &mut NodeContext) {
        if ctx.counters.frames_sent > 0 && !self.is_superseded {
            let bye = rtcp::bye(ctx.config.station, &ctx.cname());
            ctx.outputs.push_back(NodeOutput::Rtcp(bye));
        }
        ctx.emit(Event::OffAir {
            reason: self.reason,
        });
    }

    /// Sends a heartbeat if one is due.
    fn announce(&mut self, ctx: &mut NodeContext) {
        if ctx.is_listening() || ctx.now < self.beat_at {
            return;
        }
        let every = if self.reason == EndReason::Left {
            LAST_BEATS_EVERY
        } else {
            HEARTBEAT
        };
        while self.beat_at <= ctx.now {
            self.beat_at += every;
        }
        self.beats_left = self.beats_left.saturating_sub(1);
        let message = self.final_heartbeat(ctx, None);
        ctx.send_control(None, message);
    }

    /// A heartbeat that announces the end. It claims no supporters, no contest and no lease.
    fn final_heartbeat(&mut self, ctx: &mut NodeContext, to: Option<SocketAddr>) -> Message {
        let mut beat = self.leader.next_heartbeat(ctx, to);
        beat.state = State::Over(self.reason);
        beat.succession.supporters = 0;
        beat.succession.over = None;
        beat.succession.contender = None;
        if let Some(offer) = &mut beat.succession.offer {
            offer.lease_until_us = None;
        }
        Message::Heartbeat(Box::new(beat))
    }
}
