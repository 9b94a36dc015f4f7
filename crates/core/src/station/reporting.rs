//! The schedule of health reports, which each node sends to its leader by unicast.
//!
//! A node reports every 5 s, with jitter. In a large station the interval grows, so the leader receives about 20 reports a second at
//! most. A new leader gets two early reports: one may be lost, and the first has little data. Reports are neither answered nor repeated.

use std::ops::RangeInclusive;
use std::time::Duration;

use super::random::Random;
use super::roster::Roster;
use lanradio_wire::NodeId;
use lanradio_wire::report::Report;
use lanradio_wire::time::Instant;

/// The interval between reports in a station of up to 100 nodes.
pub const REPORT_EVERY: Duration = Duration::from_secs(5);
/// The interval between early reports in a station of up to 20 nodes.
const EARLY_REPORT_EVERY: Duration = Duration::from_secs(1);
/// The number of early reports.
const EARLY_REPORTS: u8 = 2;
/// The delay of the first report, in thousandths of the interval. The lower bound lets the node's hello arrive first.
const FIRST_DELAY: RangeInclusive<u64> = 100..=1_000;
/// The delay of each later report, in thousandths of the interval.
const JITTER: RangeInclusive<u64> = 800..=1_200;

/// A node's latest report and its timer.
#[derive(Debug, Default)]
pub(super) struct Reporter {
    report: Option<Report>,
    leader: Option<NodeId>,
    early_reports_left: u8,
    /// When the last report was sent, or the leader changed.
    since: Instant,
    /// The delay in thousandths of the interval. It is not stored as a deadline, because the interval grows as more nodes are heard.
    delay_permille: u32,
}

impl Reporter {
    /// Stores the report to send next, with its values clamped. Returns true for the first one.
    pub(super) fn handle_report(&mut self, report: Report) -> bool {
        self.report.replace(report.bounded()).is_none()
    }

    /// The report for `leader`, if one is due.
    pub(super) fn handle_timeout(
        &mut self,
        leader: Option<NodeId>,
        roster: &Roster,
        random: &mut Random,
        now: Instant,
    ) -> Option<Report> {
        if std::mem::replace(&mut self.leader, leader) != Some(leader?) {
            self.early_reports_left = EARLY_REPORTS;
            self.since = now;
            self.delay_permille = random.within(FIRST_DELAY) as u32;
        }
        if now < self.poll_timeout(roster)? {
            return None;
        }
        self.early_reports_left = self.early_reports_left.saturating_sub(1);
        self.since = now;
        self.delay_permille = random.within(JITTER) as u32;
        self.report
    }

    /// When the next report is due; `None` without a leader or a report.
    pub(super) fn poll_timeout(&self, roster: &Roster) -> Option<Instant> {
        self.leader.and(self.report)?;
        let interval = match self.early_reports_left {
            0 => REPORT_EVERY,
            _ => EARLY_REPORT_EVERY,
        };
        Some(self.since + roster.turn(interval) * self.delay_permille / 1_000)
    }

    /// The latest report.
    pub(super) fn report(&self) -> Report {
        self.report.unwrap_or_default()
    }
}
