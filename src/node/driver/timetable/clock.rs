//! The driver's part of the site's clock: it reads the system clock, carries the probes, and reports changes.

mod sentences;

use std::net::SocketAddr;
use std::time::Duration;

use jiff::Timestamp;

use super::super::{Driver, NodeConfig};
use crate::control::error::RequestError;
use crate::node::session::Session;
use crate::notice::{Notice, TimetableNotice};
use lanradio_core::site::Destination;
use lanradio_sys::clock::Trust;
use lanradio_timetable::clock::{Demand, NextBell, Peer, Problem, SiteClock, SiteTime};
use lanradio_wire::NodeId;
use lanradio_wire::site::Body;
use lanradio_wire::site::time::{ClockOffer, Message, Source};
use lanradio_wire::time::Instant;

/// By then the other nodes have answered a newcomer. This does not wait for the disk, which may hang.
const HEARS_OTHERS_WITHIN: Duration = Duration::from_secs(1);
/// The peers' ages are renewed and the problems checked this often, in turns that happen anyway.
const CHECK_EVERY: Duration = Duration::from_secs(10);
/// The most problems that are reported at once.
const MAX_PROBLEMS: usize = 5;

/// The site's clock, and what the driver has told it and reported of it.
pub(in super::super) struct Clock {
    /// `None` before the first turn, and in a host.
    machine: Option<SiteClock>,
    system: System,
    /// When the peers are first listed.
    hears_others_at: Option<Instant>,
    /// The site's revision when they were last listed.
    revision: u64,
    check_at: Instant,
    has_rules: bool,
    next_bell: NextBell,
    /// What beacons say.
    offer: ClockOffer,
    reported_source: Option<Source>,
    reported_problems: Vec<Problem>,
}

/// How the system clock's source is known.
enum System {
    Flag(Source),
    Detected(Trust),
}

impl Clock {
    pub(super) fn start(session: &Session, config: &NodeConfig) -> Clock {
        let now = session.clock.now();
        Clock {
            machine: None,
            system: (config.site.clock).map_or(System::Detected(Trust::new(now)), System::Flag),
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

    /// What this node's beacons say about its clock.
    pub(in super::super) fn offer(&self) -> ClockOffer {
        self.offer
    }
}

impl Driver<'_> {
    pub(super) fn run_site_clock(&mut self) {
        let now = self.read_system_clock();
        let (site, table) = (&self.site, &self.timetable.table);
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

    /// The site's time, which may be untrusted; `None` while this node is still finding out.
    pub(super) fn site_time(&self) -> Option<SiteTime> {
        self.timetable.clock.machine.as_ref()?.time()
    }

    /// Where the site's time comes from. While this node is finding that out anew, it is the last answer.
    pub(super) fn time_source(&self) -> Source {
        let source = self.site_time().map(|time| time.source);
        source
            .or(self.timetable.clock.reported_source)
            .unwrap_or_default()
    }

    /// Sentences about what is wrong with the site's time or its clocks, each with a remedy.
    pub(super) fn clock_warnings(&self) -> Vec<String> {
        let problems = self.clock_problems().into_iter();
        problems.map(|problem| self.describe(problem)).collect()
    }

    /// Sets the site's time, as staff has asked.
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
        let (local, site, clock) = (self.session.clock, &self.site, &mut self.timetable.clock);
        if self.config.site.is_host() {
            return local.now();
        }
        let source = match &mut clock.system {
            System::Flag(source) => *source,
            System::Detected(trust) => trust.poll(local, local.now()),
        };
        let (now, wall_us) = local.now_with_wall_us();
        let machine = clock.machine.get_or_insert_with(|| {
            clock.hears_others_at = Some(now + HEARS_OTHERS_WITHIN);
            SiteClock::new(site.process(), site.presence().is_resident, site.started())
        });
        machine.handle_system_clock(source, wall_us, now);
        now
    }

    /// Does what is due, and puts a changed offer into the beacons.
    fn flush_clock(&mut self) {
        let (now, clock) = (self.now(), &mut self.timetable.clock);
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

    /// Each message carries the moment of its making, so it cannot wait for the end of the turn.
    fn send_time_messages(&mut self) {
        while let Some((to, message)) =
            (self.timetable.clock.machine.as_mut()).and_then(SiteClock::poll_output)
        {
            self.site.send(Destination::Node(to), Body::Time(message));
            self.flush_site();
        }
    }

    /// Returns whether the source has changed.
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
        let problems = match self.timetable.clock.has_rules {
            true => self.clock_problems(),
            false => Vec::new(),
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
