//! The driver's part of the site's clock: it reads the system clock, carries the probes, and reports changes.

mod sentences;

use std::net::SocketAddr;
use std::time::Duration;

use jiff::Timestamp;

use super::super::{Driver, NodeConfig};
use crate::api::error::RequestError;
use crate::network::session::Session;
use crate::notice::{Notice, TimetableNotice};
use lanradio_core::site::Destination;
use lanradio_sys::clock::Trust;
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
pub(in super::super) struct Clock {
    /// `None` before the first turn, and in a host.
    machine: Option<SiteClock>,
    system: SystemSource,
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

/// The source of the system clock: set by `--clock`, or detected.
enum SystemSource {
    Flag(Source),
    Detected(Trust),
}

impl Clock {
    pub(super) fn start(session: &Session, config: &NodeConfig) -> Clock {
        let now = session.clock.now();
        Clock {
            machine: None,
            system: config
                .site
                .clock
                .map_or(SystemSource::Detected(Trust::new(now)), SystemSource::Flag),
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

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let machine = self.machine.as_ref().and_then(SiteClock::poll_timeout);
        machine.or(self.hears_others_at)
    }

    /// The clock offer for this node's beacons.
    pub(in super::super) fn offer(&self) -> ClockOffer {
        self.offer
    }
}

impl Driver<'_> {
    pub(super) fn run_site_clock(&mut self) {
        let now = self.read_system_clock();
        let site = &self.site;
        let table = &self.timetable.table;
        let clock = &mut self.timetable.clock;
        let Some(machine) = &mut clock.machine else {
            return;
        };
        let demand = match machine.time() {
            _ if table.alarm.is_some() => Demand::Alarm,
            _ if table.rules.is_empty() => Demand::Idle,
            time => Demand::Rules {
                next_bell: time.and_then(|time| clock.next_bell.find(time.at(now), table)),
            },
        };
        machine.set_demand(demand, now);
        let had_rules = std::mem::replace(&mut clock.has_rules, !table.rules.is_empty());
        let is_check_due = now >= clock.check_at || had_rules != clock.has_rules;
        let has_heard = clock.hears_others_at.take_if(|at| *at <= now).is_some();
        let has_news = has_heard || is_check_due || clock.revision != site.revision();
        if clock.hears_others_at.is_none() && has_news {
            clock.revision = site.revision();
            machine.handle_peers(site.neighbours().map(|node| Peer::of(node, now)), now);
        }
        self.flush_clock();
        if self.report_source() || is_check_due {
            self.timetable.clock.check_at = now + CHECK_EVERY;
            self.report_problems();
        }
    }

    /// The site's time, which may be untrusted; `None` while this node is still determining it.
    pub(super) fn site_time(&self) -> Option<SiteTime> {
        self.timetable.clock.machine.as_ref()?.time()
    }

    /// The source of the site's time. While this node is determining it again, returns the last known source.
    pub(super) fn time_source(&self) -> Source {
        let source = self.site_time().map(|time| time.source);
        source
            .or(self.timetable.clock.reported_source)
            .unwrap_or_default()
    }

    /// Warnings about the site's time and its clocks, each with a remedy.
    pub(super) fn clock_warnings(&self) -> Vec<String> {
        let problems = self.clock_problems().into_iter();
        problems.map(|problem| self.describe(problem)).collect()
    }

    /// Sets the site's time at the request of staff.
    pub(super) fn set_site_time(&mut self, time: Timestamp) -> Result<(), RequestError> {
        let now = self.read_system_clock();
        let machine = self.timetable.clock.machine.as_mut();
        let set = machine
            .ok_or(RequestError::NoTimetable)?
            .set_time(time, now);
        set.map_err(|refusal| RequestError::Invalid(sentences::of_refusal(refusal, &self.site)))?;
        self.flush_clock();
        Ok(())
    }

    pub(in super::super) fn handle_time(
        &mut self,
        addr: SocketAddr,
        process: NodeId,
        message: Message,
        arrived: Instant,
    ) {
        let now = self.read_system_clock();
        let Some(machine) = &mut self.timetable.clock.machine else {
            return;
        };
        if let Err(reason) = machine.handle_message(addr, process, message, arrived, now) {
            self.participant.member.engine.refuse(reason);
        }
        self.send_time_messages();
    }

    /// Gives the state machine the system clock, and returns the moment of that reading.
    fn read_system_clock(&mut self) -> Instant {
        let local = self.session.clock;
        let site = &self.site;
        let clock = &mut self.timetable.clock;
        if self.config.site.is_host() {
            return local.now();
        }
        let source = match &mut clock.system {
            SystemSource::Flag(source) => *source,
            SystemSource::Detected(trust) => trust.poll(local, local.now()),
        };
        let (now, wall_us) = local.now_with_wall_us();
        let machine = clock.machine.get_or_insert_with(|| {
            clock.hears_others_at = Some(now + HEARS_OTHERS_WITHIN);
            SiteClock::new(site.process(), site.presence().is_resident, site.started())
        });
        machine.handle_system_clock(source, wall_us, now);
        now
    }

    /// Advances the state machine, and updates the beacons if the offer has changed.
    fn flush_clock(&mut self) {
        let now = self.now();
        let clock = &mut self.timetable.clock;
        let Some(machine) = &mut clock.machine else {
            return;
        };
        machine.handle_timeout(now);
        let trusted = machine.time().filter(SiteTime::is_trusted);
        self.site.set_time(trusted.map(|time| time.clock));
        let is_new = std::mem::replace(&mut clock.offer, machine.offer()) != clock.offer;
        self.send_time_messages();
        if is_new {
            self.update_activity();
        }
    }

    /// Sends the clock's messages at once. Each carries a timestamp, so it cannot wait for the end of the turn.
    fn send_time_messages(&mut self) {
        while let Some((to, message)) = self
            .timetable
            .clock
            .machine
            .as_mut()
            .and_then(SiteClock::poll_output)
        {
            self.site.send(Destination::Node(to), Body::Time(message));
            self.flush_site();
        }
    }

    /// Reports a change of the time's source. Returns whether it has changed.
    fn report_source(&mut self) -> bool {
        let Some(source) = self.site_time().map(|time| time.source) else {
            return false;
        };
        let has_changed = self.timetable.clock.reported_source.replace(source) != Some(source);
        if has_changed {
            self.report(&Notice::Timetable(TimetableNotice::Clock(source)));
        }
        has_changed
    }

    /// Warns once of each problem, while there are rules.
    fn report_problems(&mut self) {
        let problems = if self.timetable.clock.has_rules {
            self.clock_problems()
        } else {
            Vec::new()
        };
        let reported = &mut self.timetable.clock.reported_problems;
        let before = std::mem::replace(reported, problems.clone());
        for problem in problems {
            if !before.iter().any(|old| old.is_same(problem)) {
                self.report(&Notice::Warning(self.describe(problem)));
            }
        }
    }

    fn clock_problems(&self) -> Vec<Problem> {
        let machine = self.timetable.clock.machine.iter();
        let problems = machine.flat_map(|machine| machine.problems(self.now()));
        problems.take(MAX_PROBLEMS).collect()
    }

    fn describe(&self, problem: Problem) -> String {
        let source = self.site_time().map(|time| time.source).unwrap_or_default();
        sentences::of_problem(problem, source, &self.site)
    }
}
