//! A follower's hellos, which report its readiness to take over (its *standing*), since it knows best what it holds.

use std::net::SocketAddr;
use std::ops::ControlFlow::Continue;
use std::time::Duration;

use super::Follower;
use crate::station::node::flow::Flow;
use crate::station::node::{Common, Frames};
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
        node: &mut Common,
        from: SocketAddr,
        hello: &Hello,
    ) -> Flow {
        if hello.station.is_some() {
            node.record_member(from, hello);
            return Continue(());
        }
        // The followed leader also sends such a query when it has heard nobody for a while. That is no reason to replace it.
        if self.term.leader.short() != hello.node.short() {
            self.lead_if_alone(node)?;
        }
        // Nobody covers for an idle leader, so if it has just died, only its heirs can tell a founder that the station is still there.
        if hello.founding
            && self.is_idle
            && node.rank() < MAX_HEIRS
            && node.rate_limits.answers.spend(node.latest)
        {
            let hello = node.hello(false, Some(node.config.station));
            node.send_control(Some(from), Message::Hello(hello));
        }
        Continue(())
    }

    /// Sends a hello if one is due. Returns when the next one is.
    pub(in crate::station::node) fn tick_hello(
        &self,
        node: &mut Common,
        frames: &dyn Frames,
    ) -> Instant {
        self.assess(node, frames);
        if node.latest >= node.timers.hello_at {
            // A polling node hears no hellos, and needs the heirs' addresses to find the next leader.
            if !node.is_polling {
                node.session.roster.forget(node.latest);
            }
            node.timers.hello_at = node.latest + node.session.roster.hello_every();
            let hello = node.hello(false, Some(node.config.station));
            node.send_control(None, Message::Hello(hello));
        }
        node.timers.hello_at
    }

    /// Updates this node's standing and watermark from what it holds, if that is due.
    pub(super) fn assess(&self, node: &mut Common, frames: &dyn Frames) {
        let is_time = node.session.assessed_at.is_none_or(|at| {
            node.latest.since(at) >= ASSESS_EVERY * node.session.holdings.weight()
        });
        if !is_time {
            return;
        }
        node.session.assessed_at = Some(node.latest);
        let next = self.first_to_lead(node);
        let before = node.session.standing;
        // A plan that this node held before it followed this leader says nothing about the leader's.
        let knows_plan = self.base.is_some();
        let (held_to, holds_all) = if node.config.standby && knows_plan {
            Holdings::watermark(&node.session.plan, node.config.node, next, frames)
        } else {
            (None, false)
        };
        node.session.held_to = held_to;
        let age_s = u32::try_from(node.latest.since(node.started_at).as_secs()).unwrap_or(u32::MAX);
        node.session.standing = TakeoverReadiness {
            standby: node.config.standby,
            eligible: node.config.standby
                && !node.is_polling
                && node.session.clock.is_learned(node.latest)
                && self.holds_next(node, next, frames),
            complete: holds_all,
            priority: node.config.priority,
            age_s: node.delivery.mark(node.config.node, age_s),
            http_port: node.config.http_port,
        };
        let after = node.session.standing;
        let has_changed = before.eligible != after.eligible || before.complete != after.complete;
        if has_changed {
            // The random delay avoids a storm, since all nodes' standings change at the same time.
            let soon = node.latest + node.random.wait_ms(0..=100);
            node.timers.hello_at = node.timers.hello_at.min(soon);
        }
    }

    /// Whether this node holds the plan, and the frames of the next 5 s or up to the end.
    fn holds_next(&self, node: &Common, next: FrameIndex, frames: &dyn Frames) -> bool {
        let plan = &node.session.plan;
        let has_plan = self.named_plan() == Some(plan.digest());
        has_plan && (holds_next(plan, next, frames) || node.is_live_ready())
    }
}
