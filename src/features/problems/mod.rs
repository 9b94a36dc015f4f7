//! The site's one list of problems. `docs/operate/problems.md` has the rules.
//!
//! Every node compiles the list itself, from the faults in the beacons and from what it knows of the document, the library and the
//! timetable. So the list needs no leader and no music on air, and any node that is running can say what is wrong.

mod consequences;
mod copies;
mod faults;
mod folders;
mod reachability;

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};

use crate::features::library::service::SiteLibrary;
use crate::features::site::problems::{offline_speakers, other_site, radio_logins};
use crate::network::http_client::Attempts;
use crate::reporting::monitor::problem::{Code, Condition, Problem};
use crate::reporting::notice::Notice;
use lanradio_core::site::{FaultLog, Site, Symptom, View};
use lanradio_sys::system::firewall;
use lanradio_wire::site::Fault;
use lanradio_wire::time::Instant;
use reachability::Reachability;

/// The most problems in the list. The worst come first, so the others are left out.
const MAX_PROBLEMS: usize = 200;
/// A node that has just started needs this long to hear the others and to fetch their libraries. Until then they only seem to be away.
const STARTS_WITHIN: Duration = Duration::from_secs(5);
/// How often the list is compiled while the site does not change. Some problems arise just because time passes.
const REVIEW_EVERY: Duration = Duration::from_secs(10);
/// A problem's start is corrected only if it is off by more than this, as after the clock was set. Otherwise rounding would change it.
const SINCE_TOLERANCE: SignedDuration = SignedDuration::from_secs(3);

/// This node's faults, and its list of the site's problems.
#[derive(Default)]
pub(crate) struct ProblemService {
    log: FaultLog,
    reachability: Reachability,
    entries: BTreeMap<(Code, String), Entry>,
    /// The revision of the site's state at the last review, and the time. `None` if that review was incomplete.
    reviewed: Option<(u64, Instant)>,
    notices: VecDeque<Notice>,
}

struct Entry {
    problem: Problem,
    /// When this node first listed it, and how long it had lasted by then.
    listed: (Instant, Duration),
}

/// What the list is compiled from.
pub(crate) struct Inputs<'a> {
    pub(crate) site: &'a Site,
    pub(crate) library: &'a SiteLibrary,
    /// The timetable's problems.
    pub(crate) timetable: Vec<Condition>,
    /// The timetable has yet to look up some of its music, so the next review is due soon.
    pub(crate) has_unchecked_music: bool,
    /// The first of the ports that a firewall has to admit.
    pub(crate) media_port: u16,
    /// Changes with the site, the library and the timetable.
    pub(crate) revision: u64,
    /// The time of day at `now`.
    pub(crate) time: Timestamp,
    pub(crate) now: Instant,
}

impl ProblemService {
    /// Records everything that is wrong at this node now. Call it once a second.
    pub(crate) fn handle_symptoms(&mut self, symptoms: Vec<Symptom>, now: Instant) {
        self.log.handle_symptoms(symptoms, now);
    }

    /// The symptoms of the nodes that accept no connections. Call it once a second, with the attempts that were made meanwhile.
    pub(crate) fn check_connections(
        &mut self,
        attempts: Attempts,
        site: &Site,
        now: Instant,
    ) -> Vec<Symptom> {
        self.reachability.check(attempts, site, now)
    }

    /// The faults for this node's beacons.
    pub(crate) fn own_faults(&self, site: &Site) -> Vec<Fault> {
        self.log.faults(site.started())
    }

    /// Whether [`ProblemService::review`] might change the list. A review is too costly for every request, or for every second of an idle node.
    pub(crate) fn is_review_due(&self, revision: u64, now: Instant) -> bool {
        self.reviewed
            .is_none_or(|(known, at)| known != revision || now.since(at) >= REVIEW_EVERY)
    }

    /// Compiles the list again, and reports what has changed.
    pub(crate) fn review(&mut self, inputs: Inputs<'_>) {
        let Inputs {
            site,
            media_port,
            time,
            now,
            ..
        } = inputs;
        let has_started = now.since(site.started()) >= STARTS_WITHIN;
        let is_complete = has_started && !inputs.has_unchecked_music;
        self.reviewed = is_complete.then_some((inputs.revision, now));
        let mut before = std::mem::take(&mut self.entries);
        let view = site.view();
        let mut current = Vec::from_iter(conditions(inputs, &view, has_started));
        current.sort_by_key(|(_, condition)| condition.level);
        for (key, condition) in current.into_iter().take(MAX_PROBLEMS) {
            let known = before.remove(&key);
            let listed = known
                .as_ref()
                .map_or((now, condition.duration), |known| known.listed);
            let since = whole_seconds_before(time, now.since(listed.0) + listed.1);
            let is_close = |old: &Timestamp| old.duration_since(since).abs() <= SINCE_TOLERANCE;
            let old = known.as_ref().map(|known| known.problem.since);
            let problem = Problem::new(&condition, old.filter(is_close).unwrap_or(since));
            if known.is_none_or(|known| problem.level < known.problem.level) {
                self.report(problem.clone(), true);
                let warning = own_warning(condition, &site.presence().name, media_port);
                self.notices.extend(warning.map(Notice::Warning));
            }
            self.entries.insert(key, Entry { problem, listed });
        }
        for entry in before.into_values() {
            self.report(entry.problem, false);
        }
    }

    /// The list, as of the last review.
    pub(crate) fn list(&self) -> Vec<Problem> {
        let entries = self.entries.values();
        let mut list: Vec<_> = entries.map(|entry| entry.problem.clone()).collect();
        list.sort_by_key(|problem| problem.level);
        list
    }

    pub(crate) fn poll_notice(&mut self) -> Option<Notice> {
        self.notices.pop_front()
    }

    fn report(&mut self, problem: Problem, is_active: bool) {
        let problem = Box::new(problem);
        self.notices
            .push_back(Notice::Problem { problem, is_active });
    }
}

/// The current conditions. Of two with one code and subject, the later counts.
fn conditions(
    inputs: Inputs<'_>,
    view: &View,
    has_started: bool,
) -> BTreeMap<(Code, String), Condition> {
    let Inputs { site, now, .. } = inputs;
    let mut all = inputs.timetable;
    if site.is_settled(now) {
        all.extend(offline_speakers(view));
        all.extend(other_site(site));
        all.extend(radio_logins(site));
    }
    if has_started {
        all.extend(folders::conditions(inputs.library, &site.saved()));
    } else {
        all.retain(|condition| condition.code != Code::MusicCannotStart);
    }
    faults::add_conditions(site.faults(now), view, &mut all);
    all.extend(copies::conditions(site.faults(now)));
    consequences::demote(&mut all, view);
    let keyed = all.into_iter();
    keyed
        .map(|condition| ((condition.code, condition.subject.clone()), condition))
        .collect()
}

/// The warning for the terminal of the node called `name`, if the condition is its own. The other problems have a warning where they arise.
fn own_warning(condition: Condition, name: &str, media_port: u16) -> Option<String> {
    match condition.code {
        Code::OutOfStep | Code::OutputMuted if condition.room.as_deref() == Some(name) => {
            Some(condition.warning().to_string())
        }
        Code::NoConnection if condition.computer.as_deref() == Some(name) => Some(
            condition
                .with_remedy(&firewall::advice(media_port))
                .warning()
                .to_string(),
        ),
        _ => None,
    }
}

fn whole_seconds_before(time: Timestamp, duration: Duration) -> Timestamp {
    let seconds = time.as_second().saturating_sub_unsigned(duration.as_secs());
    Timestamp::from_second(seconds.max(0)).unwrap_or_default()
}
