//! The node's side of `station::reporting`: followers send health reports, and the leader records them in its roster.

use std::net::SocketAddr;

use super::roles::Role;
use super::{Node, NodeContext};
use crate::station::rejections::Rejection;
use lanradio_wire::control::Message;
use lanradio_wire::report::{NodeReport, Report};
use lanradio_wire::time::Instant;

impl Node {
    /// Sends the report and the room's volume if they are due. Returns the next deadline.
    pub(super) fn tick_reporting(&mut self) -> Option<Instant> {
        let (addr, leader) = match &self.role {
            // The address is unknown until the leader's first heartbeat.
            Role::Following(follower) => (Some(follower.addr?), Some(follower.term.leader)),
            // A leader sends no report, but announces its volume on the same schedule.
            Role::Leading(_) if self.volume().is_some() => (None, Some(self.ctx.config.node)),
            _ => (None, None),
        };
        let due = self.ctx.reporter.handle_timeout(
            leader,
            &self.ctx.session.roster,
            &mut self.ctx.random,
            self.ctx.now,
        );
        if let Some(report) = due {
            if addr.is_some() {
                let report = NodeReport {
                    station: self.ctx.config.station,
                    node: self.ctx.config.node,
                    report,
                };
                self.ctx
                    .send_control(addr, Message::Report(Box::new(report)));
            }
            self.ctx.announce_volume();
        }
        self.ctx.reporter.poll_timeout(&self.ctx.session.roster)
    }

    /// Sets this node's health report, for its leader and for status queries. Values out of range are clamped.
    pub fn set_report(&mut self, report: Report) {
        // Without a report the timer was not running.
        self.ctx.timers.is_due |= self.ctx.reporter.handle_report(report);
    }
}

impl NodeContext {
    pub(super) fn record_report(&mut self, from: SocketAddr, report: &NodeReport) {
        if report.station == self.config.station
            && !self
                .session
                .roster
                .handle_report(report.node, report.report, from, self.now)
        {
            self.refuse(Rejection::UnknownReporter, Some(from));
        }
    }
}
