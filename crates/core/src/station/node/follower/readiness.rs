//! A follower's hellos, which report its readiness to take over, since it knows best what it holds.

use std::net::SocketAddr;
use std::ops::ControlFlow::Continue;
use std::time::Duration;

use super::Follower;
use crate::station::delivery::Delivery;
use crate::station::node::flow::Flow;
use crate::station::node::{Frames, NodeContext};
use crate::station::replication::{Holdings, holds_next};
use lanradio_wire::FrameIndex;
use lanradio_wire::control::{Hello, Message};
use lanradio_wire::election::{MAX_HEIRS, TakeoverReadiness};
use lanradio_wire::time::Instant;

/// How often a node reassesses what it holds.
const ASSESS_EVERY: Duration = Duration::from_millis(100);

impl Follower {
    pub(in crate::station::node) fn handle_hello(
        &self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        hello: &Hello,
    ) -> Flow {
        if hello.station.is_some() {
            ctx.record_member(from, hello);
            return Continue(());
        }
        // The followed leader also sends such a query when it has heard nobody for a while. That is no reason to replace it.
        if self.term.leader.short() != hello.node.short() {
            self.lead_if_alone(ctx)?;
        }
        // Nobody covers for an idle leader, so if it has just died, only its heirs can tell a founder that the station is still there.
        if hello.founding
            && self.is_idle
            && ctx.rank() < MAX_HEIRS
            && ctx.rate_limits.answers.spend(ctx.now)
        {
            let hello = ctx.hello(false, Some(ctx.config.station));
            ctx.send_control(Some(from), Message::Hello(hello));
        }
        Continue(())
    }

    /// Sends a hello if one is due. Returns when the next one is.
    pub(in crate::station::node) fn tick_hello(
        &self,
        ctx: &mut NodeContext,
        frames: &dyn Frames,
    ) -> Instant {
        self.assess(ctx, frames);
        if ctx.now >= ctx.timers.hello_at {
            // A polling node hears no hellos, and needs the heirs' addresses to find the next leader.
            if !ctx.copying.is_polling {
                ctx.session.roster.forget(ctx.now);
            }
            ctx.timers.hello_at = ctx.now + ctx.session.roster.hello_every();
            let hello = ctx.hello(false, Some(ctx.config.station));
            ctx.send_control(None, Message::Hello(hello));
        }
        ctx.timers.hello_at
    }

    /// Updates this node's readiness and watermark from what it holds, if that is due.
    pub(super) fn assess(&self, ctx: &mut NodeContext, frames: &dyn Frames) {
        let is_time = ctx
            .session
            .assessed_at
            .is_none_or(|at| ctx.now.since(at) >= ASSESS_EVERY * ctx.session.holdings.weight());
        if !is_time {
            return;
        }
        ctx.session.assessed_at = Some(ctx.now);
        let next = self.first_to_lead(ctx);
        let before = ctx.session.readiness;
        // A plan that this node held before it followed this leader says nothing about the leader's.
        let knows_plan = self.base.is_some();
        let (held_to, holds_all) = if ctx.config.standby && knows_plan {
            Holdings::watermark(&ctx.session.plan, ctx.config.node, next, frames)
        } else {
            (None, false)
        };
        ctx.session.held_to = held_to;
        let age_s = u32::try_from(ctx.now.since(ctx.started_at).as_secs()).unwrap_or(u32::MAX);
        ctx.session.readiness = TakeoverReadiness {
            standby: ctx.config.standby,
            eligible: ctx.config.standby
                && !ctx.copying.is_polling
                && ctx.session.clock.is_learned(ctx.now)
                && self.holds_next(ctx, next, frames),
            complete: holds_all,
            priority: ctx.config.priority,
            age_s,
            http_port: ctx.config.http_port,
            by_unicast: ctx.delivery == Delivery::Unicast,
            notice_frames: ctx.notice_frames,
        };
        let after = ctx.session.readiness;
        let has_changed = before.eligible != after.eligible || before.complete != after.complete;
        if has_changed {
            // The random delay avoids a storm, since the readiness of all nodes changes at the same time.
            let soon = ctx.now + ctx.random.wait_ms(0..=100);
            ctx.timers.hello_at = ctx.timers.hello_at.min(soon);
        }
    }

    /// Whether this node holds the plan, and the frames of the next 5 s or up to the end.
    fn holds_next(&self, ctx: &NodeContext, next: FrameIndex, frames: &dyn Frames) -> bool {
        let plan = &ctx.session.plan;
        let has_plan = self.named_plan() == Some(plan.digest());
        has_plan && (holds_next(plan, next, frames) || ctx.is_live_ready())
    }
}
