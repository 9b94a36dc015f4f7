//! Tracking of the interface's link state.

use std::collections::VecDeque;
use std::time::Duration;

use super::{HealthEvent, Link, Output};
use lanradio_wire::time::Instant;

/// A shorter loss of the link is not reported. It happens when a machine roams or a driver restarts.
pub const REPORT_AFTER: Duration = Duration::from_millis(500);

/// The link state, with what has been reported about it.
#[derive(Debug)]
pub(super) struct LinkMonitor {
    link: Link,
    /// When the link last went down.
    lost_at: Instant,
    changed_at: Instant,
    /// The fault that has been reported to the user.
    reported: Option<Link>,
}

impl LinkMonitor {
    /// Starts with the link up, or with `is_down` switched off and already reported.
    pub(super) fn new(now: Instant, is_down: bool) -> LinkMonitor {
        let (link, reported) = if is_down {
            (Link::SwitchedOff, Some(Link::SwitchedOff))
        } else {
            (Link::There, None)
        };
        LinkMonitor {
            link,
            lost_at: now,
            changed_at: now,
            reported,
        }
    }

    pub(super) fn is_up(&self) -> bool {
        self.link == Link::There
    }

    /// Whether a fault has been reported to the user.
    pub(super) fn is_reported(&self) -> bool {
        self.reported.is_some()
    }

    /// Sets the link state. Returns true if the link went down or came up.
    pub(super) fn set(&mut self, link: Link, now: Instant, outputs: &mut VecDeque<Output>) -> bool {
        let before = std::mem::replace(&mut self.link, link);
        if before == link {
            return false;
        }
        self.changed_at = now;
        match (before, link) {
            (Link::There, _) => self.lost_at = now,
            (_, Link::There) => {
                if self.reported.take().is_some() {
                    let after = now.since(self.lost_at);
                    outputs.push_back(Output::Report(HealthEvent::Back { after }));
                }
            }
            _ => return false,
        }
        true
    }

    pub(super) fn handle_timeout(&mut self, now: Instant, outputs: &mut VecDeque<Output>) {
        if self.poll_timeout().is_some_and(|at| now >= at) {
            self.reported = Some(self.link);
            outputs.push_back(Output::Report(HealthEvent::Link(self.link)));
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let is_news = !self.is_up() && self.reported != Some(self.link);
        is_news.then(|| self.changed_at + REPORT_AFTER)
    }
}
