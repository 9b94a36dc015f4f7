//! Resuming a station after all of its nodes have lost power.
//!
//! A resident node records the queue and the position on its disk. When it finds its station off the air, it offers what it has stored,
//! and the node with the newest offer founds the station again. Every node, resident or not, records the end of a queue in the site's
//! document, so that a resident which was away does not bring it back. `docs/spec/resume-protocol.md` has the rules.
//!
//! * `history`: the station's row in the document; `stops`: whether staff have stopped its music
//! * `transitions`: a station begins or ends; `following`: it is on air
//! * `current_station`: the broadcast that is on air; `usage`: its last command
//! * `endings`: whether an end elsewhere applies here
//! * `recorder`: when to write; `jobs`: the disk work; [`journal`], [`stored_song`], `sections`: the files

mod current_station;
mod endings;
mod following;
mod history;
mod jobs;
pub mod journal;
mod recorder;
mod sections;
mod stops;
pub mod stored_song;
mod transitions;
mod usage;

use std::collections::VecDeque;
use std::time::Duration;

use crate::doubling_delay::DoublingDelay;
use crate::station::Node;
use crate::station::contest::Namesake;
use current_station::CurrentStation;
pub use history::{Broadcast, Ending, History, station_key};
use jobs::Purpose;
pub use jobs::{Done, Job};
use journal::Saved;
use lanradio_wire::NodeId;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::resume::{Message, Version};
use lanradio_wire::site::{Key, Value};
use lanradio_wire::time::Instant;
use recorder::Recorder;
use stops::End;
pub use stops::Stop;

/// The interval between offers. A new sender listens for 250 ms, and must hear one.
const OFFER_EVERY: Duration = Duration::from_millis(100);
/// How long an offer stays valid, and how long a node offers before it resumes.
const OFFER_LASTS: Duration = Duration::from_millis(700);
/// How long a node looks for a station that other nodes of the site report as on air.
const SEARCH_TIMEOUT: Duration = Duration::from_millis(3_500);
/// How long a sender waits for its own disk before it founds a station without the stored queue. After that the disk counts as hung.
const LOAD_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a sender defers founding while another node offers to resume the station.
const MAX_FOUNDING_DELAY: Duration = Duration::from_secs(5);
/// How long a leader that has made way for a resume waits before it does so again. The delay doubles each time, because a resume can fail
/// for good, as when its quorum is missing.
const MAKE_WAY_AFTER: Duration = Duration::from_secs(10);
const MAX_MAKE_WAY_DELAY: Duration = Duration::from_secs(600);

/// What a node knows of its site.
#[derive(Clone, Copy, Debug, Default)]
pub struct SiteView {
    /// The document's row for the node's station.
    pub history: History,
    /// The document's record of how that station's music was stopped.
    pub stop: Option<Stop>,
    /// The running nodes have had time to answer.
    pub is_settled: bool,
    /// Another node reports the station as on air.
    pub is_on_air: bool,
    /// The site's time in milliseconds since 1970, if that is trusted.
    pub time_ms: Option<u64>,
    /// The site's id, once this node has one.
    pub id: Option<u64>,
}

/// What the node's owner has to do.
#[derive(Debug)]
pub enum Output {
    /// Send this to all nodes of the site.
    Send(Message),
    /// Write this field of the site's document.
    Write(Key, Value),
    /// Run this job after the earlier ones, and pass the result to [`Resumer::handle_disk`].
    Disk(Job),
    /// Tell the user that this node has put the stored station on air.
    Resumed,
}

/// One node's part in resuming one station name.
#[derive(Debug)]
pub struct Resumer {
    name: String,
    name_hash: u64,
    process: NodeId,
    is_resident: bool,
    stored: Stored,
    /// The highest generation that this node has stored or played.
    generation: u64,
    current: Option<CurrentStation>,
    recorder: Option<Recorder>,
    /// The file has been written during this broadcast.
    has_recorded: bool,
    /// This process wrote the file while it took part in a station, so the file does not date from before a power cut.
    has_written: bool,
    /// The stored version that this node is putting on air.
    resuming: Option<Version>,
    /// An end that the document does not show yet, and when to write it.
    ending: Option<(Ending, Instant)>,
    /// An end that may change the document's [`Stop`], and when to write it.
    stop: Option<(End, Instant)>,
    /// The end with the highest generation that the document has shown, and the site's id at that time.
    latest_end: Option<(Ending, Option<u64>)>,
    rival: Option<Rival>,
    /// Another leader's claim, until the node gets it.
    claim: Option<Namesake>,
    offers_at: Instant,
    /// The earliest time at which this node, as a leader, makes way for a resume.
    makes_way_at: Instant,
    make_way_delay: DoublingDelay,
    /// The jobs whose results are still to come, oldest first.
    jobs: VecDeque<Purpose>,
    outputs: VecDeque<Output>,
    latest: Instant,
}

/// What a resident knows of its file.
#[derive(Debug)]
enum Stored {
    /// The file will be read as soon as the station is off the air.
    Unread,
    Loading {
        since: Instant,
    },
    Nothing,
    /// The file has been read. The station has been off the air `since` that time.
    Ready {
        saved: Box<Saved>,
        since: Instant,
    },
}

/// The best offer that another node is making.
#[derive(Clone, Copy, Debug)]
struct Rival {
    offer: (Version, NodeId),
    heard_at: Instant,
    /// The start of the current unbroken series of offers.
    since: Instant,
}

impl Resumer {
    /// Creates the resumer for the station called `name`. A node that is not resident only records the ends of queues.
    pub fn new(name: &str, process: NodeId, is_resident: bool, now: Instant) -> Resumer {
        Resumer {
            name: name.into(),
            name_hash: history::name_hash(name),
            process,
            is_resident,
            stored: if is_resident {
                Stored::Unread
            } else {
                Stored::Nothing
            },
            generation: 0,
            current: None,
            recorder: None,
            has_recorded: false,
            has_written: false,
            resuming: None,
            ending: None,
            stop: None,
            latest_end: None,
            rival: None,
            claim: None,
            offers_at: now,
            makes_way_at: now,
            make_way_delay: DoublingDelay::new(MAKE_WAY_AFTER, MAX_MAKE_WAY_DELAY),
            jobs: VecDeque::new(),
            outputs: VecDeque::new(),
            latest: now,
        }
    }

    /// The station's name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Handles a message of another process.
    pub fn handle_message(&mut self, from: NodeId, message: &Message, now: Instant) {
        let is_ours = message
            .station()
            .is_none_or(|name| is_same_name(name, &self.name));
        if from == self.process || !is_ours {
            return;
        }
        match *message {
            Message::Stopped { id, side } => {
                if let Some(current) = self
                    .current
                    .as_mut()
                    .filter(|current| current.station == id)
                {
                    current.stopped_on = Some(side);
                }
            }
            Message::Offer { version, .. } => {
                let offer = (version, from);
                let known = self.rival(now);
                if known.is_none_or(|known| offer >= known.offer) {
                    self.rival = Some(Rival {
                        offer,
                        heard_at: now,
                        since: known.map_or(now, |known| known.since),
                    });
                }
            }
            Message::Claim {
                id, leader, side, ..
            } => {
                self.claim = Some(Namesake {
                    station: id,
                    leader,
                    side,
                });
            }
        }
    }

    /// Handles the result of the oldest job.
    pub fn handle_disk(&mut self, done: Done, node: &mut Node, now: Instant) {
        match (self.jobs.pop_front(), done) {
            (Some(Purpose::Load), Done::Loaded(saved)) => {
                self.generation = self.generation.max(saved.version().lineage.generation);
                match self.stored {
                    Stored::Loading { .. } => self.stored = Stored::Ready { saved, since: now },
                    _ => self.submit(Purpose::Other, Job::Discard(saved)),
                }
            }
            (Some(Purpose::Load), _) if matches!(self.stored, Stored::Loading { .. }) => {
                self.stored = Stored::Nothing
            }
            (Some(Purpose::Record(station)), done)
                if self
                    .current
                    .as_ref()
                    .is_some_and(|current| current.station == station) =>
            {
                if let Some(recorder) = &mut self.recorder {
                    recorder.handle_written(!matches!(done, Done::Failed), now);
                }
                if let Done::Merged(edits) = done {
                    node.rescue_stored(edits.additions, edits.removals);
                }
            }
            _ => {}
        }
    }

    /// Reports that the last polled job could not be started, because the disk's queue is full.
    pub fn handle_refused_job(&mut self, now: Instant) {
        let unpolled = self
            .outputs
            .iter()
            .filter(|output| matches!(output, Output::Disk(_)));
        let at = self.jobs.len().checked_sub(unpolled.count() + 1);
        match (at.and_then(|at| self.jobs.remove(at)), &mut self.recorder) {
            (Some(Purpose::Load), _) => self.stored = Stored::Nothing,
            (Some(Purpose::Record(_)), Some(recorder)) => recorder.handle_written(false, now),
            _ => {}
        }
    }

    /// Observes the node, and runs expired timers. Call it in every turn of the event loop, at least once a second, and before the node's
    /// own timers.
    pub fn advance(&mut self, node: &mut Node, site: SiteView, now: Instant) {
        self.latest = now;
        self.notice_station(node, site);
        self.restore_end(site);
        self.recall_stop(node, site.history);
        match self.resuming {
            Some(version) if node.is_resuming() => self.offer(version),
            _ if self.current.is_some() => self.follow(node, site),
            _ => self.try_to_resume(node, site),
        }
        // A claim that came while no station was on air here is not meant for a later one.
        self.claim = None;
        if let Some((ending, _)) = self.ending.take_if(|(_, at)| now >= *at) {
            self.record_end(ending, site.history);
        }
        if let Some((end, _)) = self.stop.take_if(|(_, at)| now >= *at) {
            self.record_stop(end, site.stop);
        }
        let is_awaited = self
            .rival(now)
            .is_some_and(|rival| now < rival.since + MAX_FOUNDING_DELAY);
        let has_own = match self.stored {
            Stored::Loading { since } => now < since + LOAD_TIMEOUT,
            Stored::Ready { .. } => true,
            Stored::Unread | Stored::Nothing => false,
        };
        node.hold_founding((is_awaited || has_own) && self.current.is_none(), now);
    }

    /// Handles the node's exit or its move to another station. The remaining outputs bring the disk and the site up to date.
    pub fn handle_leave(&mut self, node: &mut Node, site: SiteView) {
        self.notice_station(node, site);
        self.leave_station();
        self.set_stored(Stored::Nothing);
        if let Some((ending, _)) = self.ending.take() {
            self.record_end(ending, site.history);
        }
        if let Some((end, _)) = self.stop.take() {
            self.record_stop(end, site.stop);
        }
    }

    /// The next thing to do, in order.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// When to call [`Resumer::advance`] next, if that is sooner than in a second.
    pub fn poll_timeout(&self) -> Option<Instant> {
        let offers = (self.is_resuming() && self.offers_at > self.latest).then_some(self.offers_at);
        let edit = self
            .recorder
            .as_ref()
            .and_then(|recorder| recorder.poll_timeout(self.latest));
        let rival = self
            .rival(self.latest)
            .map(|rival| rival.heard_at + OFFER_LASTS);
        let claims = self.current.as_ref().and_then(|current| current.claims_at);
        let ending = self.ending.map(|(_, at)| at);
        [
            offers,
            edit,
            rival,
            claims,
            ending,
            self.stop.map(|(_, at)| at),
        ]
        .into_iter()
        .flatten()
        .min()
    }

    /// Whether this node or another one is about to put the station on air.
    pub fn is_resuming(&self) -> bool {
        let is_due = match self.stored {
            Stored::Loading { since } => self.latest < since + LOAD_TIMEOUT,
            Stored::Unread | Stored::Ready { .. } => true,
            Stored::Nothing => false,
        };
        self.resuming.is_some()
            || self.current.is_none() && (is_due || self.rival(self.latest).is_some())
    }

    fn try_to_resume(&mut self, node: &mut Node, site: SiteView) {
        if matches!(self.stored, Stored::Unread) && !node.config().standby {
            self.stored = Stored::Nothing;
        }
        if !node.can_resume() {
            return;
        }
        let Some(since) = self.offer_stored(site.history) else {
            return;
        };
        let wait = if site.is_on_air {
            SEARCH_TIMEOUT
        } else {
            OFFER_LASTS
        };
        if site.is_settled && self.latest >= since + wait {
            self.resume(node, site.history);
        }
    }

    /// Reads the file, and offers its queue unless that has ended or another node offers a newer one. While it is offered, returns the time
    /// since which the station has been off the air.
    fn offer_stored(&mut self, history: History) -> Option<Instant> {
        let now = self.latest;
        let (side, since) = match &self.stored {
            Stored::Unread => {
                self.stored = Stored::Loading { since: now };
                self.submit(Purpose::Load, Job::Load);
                return None;
            }
            Stored::Ready { saved, since } => (saved.side(), *since),
            Stored::Loading { .. } | Stored::Nothing => return None,
        };
        let version = side.version;
        let has_outlived = history
            .ended
            .is_some_and(|ending| endings::outlives(&side, ending));
        if history.has_ended(version.lineage) && !has_outlived {
            self.forget();
            return None;
        }
        if self
            .rival(now)
            .is_some_and(|rival| rival.offer > (version, self.process))
        {
            return None;
        }
        self.offer(version);
        Some(since)
    }

    fn resume(&mut self, node: &mut Node, history: History) {
        let Stored::Ready { saved, .. } = std::mem::replace(&mut self.stored, Stored::Unread)
        else {
            return;
        };
        let origin = saved.side();
        let buffer = saved.buffer();
        node.resume(
            saved.queue,
            buffer,
            saved.position.quorum.max(1),
            self.latest,
        );
        let version = origin.version;
        let station = node.config().station;
        let latest = history
            .started
            .filter(|started| started.lineage == version.lineage);
        let restarts = latest
            .map_or(0, |latest| latest.restarts)
            .max(version.restarts);
        // A queue that has outlived its recorded end needs a new lineage.
        let lineage = if history.has_ended(version.lineage) {
            history.next_broadcast(station, self.generation).lineage
        } else {
            version.lineage
        };
        let broadcast = Broadcast {
            lineage,
            restarts: restarts.saturating_add(1),
            station,
        };
        self.current = Some(CurrentStation::resumed(broadcast, origin, self.latest));
        self.resuming = Some(version);
    }

    fn offer(&mut self, version: Version) {
        if self.latest >= self.offers_at {
            self.offers_at = self.latest + OFFER_EVERY;
            let station = self.name.clone();
            self.outputs
                .push_back(Output::Send(Message::Offer { station, version }));
        }
    }

    /// Deletes the stored queue.
    fn forget(&mut self) {
        self.set_stored(Stored::Nothing);
        if self.is_resident {
            self.submit(Purpose::Other, Job::Remove);
        }
    }

    fn set_stored(&mut self, stored: Stored) {
        if let Stored::Ready { saved, .. } = std::mem::replace(&mut self.stored, stored) {
            self.submit(Purpose::Other, Job::Discard(saved));
        }
    }

    fn submit(&mut self, purpose: Purpose, job: Job) {
        self.jobs.push_back(purpose);
        self.outputs.push_back(Output::Disk(job));
    }

    fn rival(&self, now: Instant) -> Option<Rival> {
        self.rival
            .filter(|rival| now < rival.heard_at + OFFER_LASTS)
    }
}
