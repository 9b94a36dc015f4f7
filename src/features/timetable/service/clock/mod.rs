//! This node's part in the site's clock: it reads the system clock, carries the probes, and reports changes.

mod sentences;

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;

use super::context::{Context, Output, Outputs};
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::base::debug::{Flaw, has_flaw};
use crate::reporting::monitor::problem::Condition;
use crate::reporting::notice::{Notice, TimetableNotice};
use lanradio_core::site::{Destination, Site};
use lanradio_timetable::Timetable;
use lanradio_timetable::clock::{Demand, NextBell, Peer, Problem, SiteClock, SiteTime};
use lanradio_wire::NodeId;
use lanradio_wire::site::Body;
use lanradio_wire::site::time::{ClockOffer, Message, Source};
use lanradio_wire::time::Instant;

/// The time within which the other nodes answer a newcomer. Unlike the site's settling, this does not wait for the disk, which may hang.
const HEARS_OTHERS_WITHIN: Duration = Duration::from_secs(1);
/// How often the peers' ages are refreshed and problems are checked. This sets no deadline, and uses turns that happen anyway.
const CHECK_EVERY: Duration = Duration::from_secs(10);
/// The most problems that are reported at once.
const MAX_PROBLEMS: usize = 5;

/// The site's clock, with its latest inputs and the state that was last reported.
pub(super) struct Clock {
    /// `None` before the first turn, and in a host.
    machine: Option<SiteClock>,
    /// How far `--clock` trusts the system clock; `None` leaves it to detection.
    flag: Option<Source>,
    /// When to pass the peers to the state machine for the first time.
    hears_others_at: Option<Instant>,
    /// The site's revision when the peers were last passed on.
    revision: u64,
    check_at: Instant,
    has_rules: bool,
    next_bell: NextBell,
    /// The clock offer in this node's beacons.
    offer: ClockOffer,
    reported_source: Option<Source>,
    reported_problems: Vec<Problem>,
}

impl Clock {
    pub(super) fn new(flag: Option<Source>, now: Instant) -> Clock {
        Clock {
            machine: None,
            flag,
            hears_others_at: None,
            revision: 0,
            check_at: now,
            has_rules: false,
            next_bell: NextBell::default(),
            offer: ClockOffer::default(),
            reported_source: None,
            reported_problems: Vec::new(),
        }
    }

    /// The site's time, which may be untrusted; `None` while this node is still determining it.
    pub(super) fn time(&self) -> Option<SiteTime> {
        self.machine.as_ref()?.time()
    }

    /// The source of the site's time. While this node is determining it again, returns the last known source.
    pub(super) fn source(&self) -> Source {
        let source = self.time().map(|time| time.source);
        source.or(self.reported_source).unwrap_or_default()
    }

    /// The clock offer for this node's beacons.
    pub(super) fn offer(&self) -> ClockOffer {
        self.offer
    }

    /// What is wrong with the site's time and its clocks.
    pub(super) fn conditions(&self, site: &Site, now: Instant) -> Vec<Condition> {
        let problems = self.problems(now).into_iter();
        problems
            .map(|problem| self.describe(problem, site))
            .collect()
    }

    /// Whether nodes run on a computer, and none of them trusts its clock. `None` is this computer.
    pub(super) fn is_untrusted_at(&self, computer: Option<IpAddr>, site: &Site) -> bool {
        let Some(address) = computer else {
            return self.offer.own == Source::Untrusted;
        };
        let nodes = site.neighbours().filter(|node| node.addr.ip() == address);
        nodes.map(|node| node.presence.clock.own).max() == Some(Source::Untrusted)
    }

    /// Handles another node's probe or answer. The error is the reason for rejecting it.
    pub(super) fn handle_message(
        &mut self,
        (addr, process): (SocketAddr, NodeId),
        message: Message,
        arrived: Instant,
        cx: &mut Context<'_>,
    ) -> Result<(), &'static str> {
        let (machine, now) = self.read_system_clock(cx);
        let result = machine.handle_message(addr, process, message, arrived, now);
        send(machine, cx.site);
        result
    }

    /// Sets the site's time at the request of staff.
    pub(super) fn set(
        &mut self,
        time: Timestamp,
        cx: &mut Context<'_>,
        outputs: &mut Outputs,
    ) -> Result<(), RequestError> {
        let (machine, now) = self.read_system_clock(cx);
        let set = machine.set_time(time, now);
        set.map_err(|refusal| {
            RequestError::new(
                ErrorCode::InvalidRequest,
                sentences::of_refusal(refusal, cx.site),
            )
        })?;
        self.advance(cx, outputs);
        Ok(())
    }

    pub(super) fn handle_timeout(
        &mut self,
        table: &Arc<Timetable>,
        cx: &mut Context<'_>,
        outputs: &mut Outputs,
    ) {
        let (_, now) = self.read_system_clock(cx);
        let Some(machine) = &mut self.machine else {
            return;
        };
        let site = &*cx.site;
        let demand = match machine.time() {
            _ if table.alarm.is_some() => Demand::Alarm,
            _ if table.rules.is_empty() => Demand::Idle,
            time => Demand::Rules {
                next_bell: time.and_then(|time| self.next_bell.find(time.at(now), table)),
            },
        };
        machine.set_demand(demand, now);
        let had_rules = std::mem::replace(&mut self.has_rules, !table.rules.is_empty());
        let is_check_due = now >= self.check_at || had_rules != self.has_rules;
        let has_heard = self.hears_others_at.take_if(|at| *at <= now).is_some();
        let has_news = has_heard || is_check_due || self.revision != site.revision();
        if self.hears_others_at.is_none() && has_news {
            self.revision = site.revision();
            machine.handle_peers(site.neighbours().map(|node| Peer::of(node, now)), now);
        }
        self.advance(cx, outputs);
        if self.report_source(outputs) || is_check_due {
            self.check_at = now + CHECK_EVERY;
            self.report_problems(cx.site, now, outputs);
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let machine = self.machine.as_ref().and_then(SiteClock::poll_timeout);
        machine.or(self.hears_others_at)
    }

    /// Gives the state machine the system clock. Returns the machine, and the moment of that reading.
    fn read_system_clock(&mut self, cx: &mut Context<'_>) -> (&mut SiteClock, Instant) {
        let source = match self.flag.unwrap_or_else(|| cx.clocks.wall_source()) {
            Source::Battery if has_flaw(Flaw::HardwareClockIsUntrusted) => Source::Untrusted,
            source => source,
        };
        let (now, wall_us) = cx.clocks.now_with_wall_us();
        let machine = self.machine.get_or_insert_with(|| {
            self.hears_others_at = Some(now + HEARS_OTHERS_WITHIN);
            SiteClock::new(
                cx.site.process(),
                cx.site.presence().is_resident,
                cx.site.started(),
            )
        });
        machine.handle_system_clock(source, wall_us, now);
        (machine, now)
    }

    /// Advances the state machine, and passes its time and its messages to the site.
    fn advance(&mut self, cx: &mut Context<'_>, outputs: &mut Outputs) {
        let Some(machine) = &mut self.machine else {
            return;
        };
        machine.handle_timeout(cx.now());
        let trusted = machine
            .time()
            .filter(|time| time.is_trusted() && !has_flaw(Flaw::EditsHaveNoTime));
        cx.site.set_time(trusted.map(|time| time.clock));
        if std::mem::replace(&mut self.offer, machine.offer()) != self.offer {
            outputs.push_back(Output::Presence);
        }
        send(machine, cx.site);
    }

    /// Reports a change of the time's source. Returns whether it has changed.
    fn report_source(&mut self, outputs: &mut Outputs) -> bool {
        let Some(source) = self.time().map(|time| time.source) else {
            return false;
        };
        let has_changed = self.reported_source.replace(source) != Some(source);
        if has_changed {
            outputs.push_back(Notice::Timetable(TimetableNotice::Clock(source)).into());
        }
        has_changed
    }

    /// Warns once of each problem, while there are rules.
    fn report_problems(&mut self, site: &Site, now: Instant, outputs: &mut Outputs) {
        let problems = if self.has_rules {
            self.problems(now)
        } else {
            Vec::new()
        };
        let before = std::mem::replace(&mut self.reported_problems, problems.clone());
        for problem in problems {
            if !before.iter().any(|old| old.is_same(problem)) {
                outputs.push_back(
                    Notice::Warning(self.describe(problem, site).warning().to_string()).into(),
                );
            }
        }
    }

    fn problems(&self, now: Instant) -> Vec<Problem> {
        let problems = self
            .machine
            .iter()
            .flat_map(|machine| machine.problems(now));
        problems.take(MAX_PROBLEMS).collect()
    }

    fn describe(&self, problem: Problem, site: &Site) -> Condition {
        let source = self.time().map(|time| time.source).unwrap_or_default();
        sentences::of_problem(problem, source, site)
    }
}

fn send(machine: &mut SiteClock, site: &mut Site) {
    while let Some((to, message)) = machine.poll_output() {
        site.send(Destination::Node(to), Body::Time(message));
    }
}
