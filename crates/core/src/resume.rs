//! Resuming a station after all of its nodes have lost power.
//!
//! A resident node records the queue and the position on its disk. When it finds its station off the air, it offers what it has stored,
//! and the node with the newest offer founds the station again. Every node, resident or not, records the end of a queue in the site's
//! document, so that a resident which was away does not bring it back. `docs/resume-protocol.md` has the rules.
//!
//! * `history`: the station's row in the document
//! * `airing`: the broadcast that is on air; `contest`: which of two continues
//! * `recorder`: when to write; `jobs`: the disk work; [`journal`], [`stored_song`], `sections`: the files

mod airing;
mod contest;
mod history;
mod jobs;
pub mod journal;
mod recorder;
mod sections;
pub mod stored_song;

use std::collections::VecDeque;
use std::time::Duration;

use crate::station::Node;
use airing::{Airing, Circumstances};
use contest::Contest;
pub use history::{Broadcast, Ending, History, station_key};
use jobs::Purpose;
pub use jobs::{Done, Job};
use journal::Saved;
use lanradio_wire::NodeId;
use lanradio_wire::control::{EndReason, State};
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::resume::{Message, Version};
use lanradio_wire::site::{Key, Value};
use lanradio_wire::time::Instant;
use recorder::{Recorder, Write};

/// The interval between offers. A new sender listens for 250 ms, and must hear one.
const OFFER_EVERY: Duration = Duration::from_millis(100);
/// How long an offer counts, and how long a node offers before it resumes.
const OFFER_LASTS: Duration = Duration::from_millis(700);
/// How long a node looks for a station that other nodes of the site report as on air.
const SEARCHES_FOR: Duration = Duration::from_millis(3_500);
/// How long a sender waits for its own disk before it founds a station without the stored queue. By then the disk counts as hanging.
const LOADS_WITHIN: Duration = Duration::from_secs(10);
/// How long a sender waits for the offers of others to be carried out.
const HOLDS_FOR: Duration = Duration::from_secs(5);
/// Followers write to the document between one and two of these after their leader should have, so that usually only one node does.
const FOLLOWER_DELAY: Duration = Duration::from_millis(300);

/// What a node knows of its site.
#[derive(Clone, Copy, Debug, Default)]
pub struct SiteView {
    /// The row of its station.
    pub history: History,
    /// The nodes that are there have answered.
    pub is_settled: bool,
    /// One of them reports the station as on air.
    pub is_on_air: bool,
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
    process: NodeId,
    is_resident: bool,
    stored: Stored,
    /// The highest generation that this node has stored or played.
    generation: u64,
    airing: Option<Airing>,
    recorder: Option<Recorder>,
    /// The file has been written during this broadcast.
    has_recorded: bool,
    /// The state that this node is putting on air.
    resuming: Option<Version>,
    /// An end that the document does not show yet, and when to write it.
    ending: Option<(Ending, Instant)>,
    rival: Option<Rival>,
    offers_at: Instant,
    /// The jobs whose results are still to come, oldest first.
    jobs: VecDeque<Purpose>,
    outputs: VecDeque<Output>,
    latest: Instant,
}

/// What a resident knows of its file.
#[derive(Debug)]
enum Stored {
    /// It is read as soon as the station is off the air.
    Unread,
    Loading {
        since: Instant,
    },
    Nothing,
    /// `since` the station has been off the air.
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
    /// Since when there have been offers without a break.
    since: Instant,
}

impl Resumer {
    /// For the station called `name`. A node that is not resident only records the ends of queues.
    pub fn new(name: &str, process: NodeId, is_resident: bool, now: Instant) -> Resumer {
        Resumer {
            name: name.into(),
            process,
            is_resident,
            stored: if is_resident {
                Stored::Unread
            } else {
                Stored::Nothing
            },
            generation: 0,
            airing: None,
            recorder: None,
            has_recorded: false,
            resuming: None,
            ending: None,
            rival: None,
            offers_at: now,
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
        let Message::Offer { station, version } = message;
        let (offer, known) = ((*version, from), self.rival(now));
        if from != self.process
            && is_same_name(station, &self.name)
            && known.is_none_or(|known| offer >= known.offer)
        {
            let since = known.map_or(now, |known| known.since);
            self.rival = Some(Rival {
                offer,
                heard_at: now,
                since,
            });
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
                    .airing
                    .as_ref()
                    .is_some_and(|airing| airing.station == station) =>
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

    /// The job that was polled last could not be started, because the disk has too many.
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

    /// Looks at the node, and does what is due. Call it in every turn, at least once a second, before the node's own deadlines.
    pub fn advance(&mut self, node: &mut Node, site: SiteView, now: Instant) {
        self.latest = now;
        self.notice_station(node, site.history);
        match self.resuming {
            Some(version) if node.is_resuming() => self.offer(version),
            _ if self.airing.is_some() => self.follow(node, site),
            _ => self.try_to_resume(node, site),
        }
        if let Some((ending, _)) = self.ending.take_if(|(_, at)| now >= *at) {
            self.record_end(ending, site.history);
        }
        let is_awaited = self
            .rival(now)
            .is_some_and(|rival| now < rival.since + HOLDS_FOR);
        let has_own = match self.stored {
            Stored::Loading { since } => now < since + LOADS_WITHIN,
            Stored::Ready { .. } => true,
            Stored::Unread | Stored::Nothing => false,
        };
        node.hold_founding((is_awaited || has_own) && self.airing.is_none(), now);
    }

    /// The node exits, or moves to another station. The remaining outputs store what the disk and the site lack.
    pub fn handle_leave(&mut self, node: &mut Node, history: History) {
        self.notice_station(node, history);
        self.leave_station();
        self.set_stored(Stored::Nothing);
        if let Some((ending, _)) = self.ending.take() {
            self.record_end(ending, history);
        }
    }

    /// The next thing to do, in order.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// When to call [`Resumer::advance`] next, if that is sooner than in a second.
    pub fn poll_timeout(&self) -> Option<Instant> {
        let offers = (self.is_resuming() && self.offers_at > self.latest).then_some(self.offers_at);
        let edit = (self.recorder.as_ref()).and_then(|recorder| recorder.poll_timeout(self.latest));
        let rival = self
            .rival(self.latest)
            .map(|rival| rival.heard_at + OFFER_LASTS);
        [offers, edit, rival, self.ending.map(|(_, at)| at)]
            .into_iter()
            .flatten()
            .min()
    }

    /// Whether this node or another one is about to put the station on air.
    pub fn is_resuming(&self) -> bool {
        let is_due = match self.stored {
            Stored::Loading { since } => self.latest < since + LOADS_WITHIN,
            Stored::Unread | Stored::Ready { .. } => true,
            Stored::Nothing => false,
        };
        self.resuming.is_some()
            || self.airing.is_none() && (is_due || self.rival(self.latest).is_some())
    }

    /// Notices that a station has ended or begun.
    fn notice_station(&mut self, node: &mut Node, history: History) {
        let is_over = matches!(node.state(), Some(State::Over(_)));
        let is_on_air = node.followed_term().is_some() && !is_over || node.is_resuming();
        let station = is_on_air.then_some(node.config().station);
        let delay = FOLLOWER_DELAY + FOLLOWER_DELAY * (self.process.0 % 100) as u32 / 100;
        if let Some((ended, reason)) = node.poll_end()
            && let Some(airing) = self
                .airing
                .take_if(|airing| airing.station == ended && airing.ends_queue(reason))
        {
            let at = self.latest + if is_over { Duration::ZERO } else { delay };
            self.end_queue(&airing, reason, history, at);
        }
        if self.airing.as_ref().map(|airing| airing.station) != station {
            self.leave_station();
            self.airing = station.map(|station| Airing::new(station, None, self.latest + delay));
        }
    }

    fn end_queue(&mut self, airing: &Airing, reason: EndReason, history: History, at: Instant) {
        if reason == EndReason::SourceLost {
            // The file stays, because the missing songs may be there after a restart. Resuming it now would only end again.
            self.recorder.iter_mut().for_each(Recorder::clear_cues);
            self.leave_station();
            return self.set_stored(Stored::Nothing);
        }
        // A site without residents records nothing.
        if self.is_resident || history != History::default() {
            self.ending =
                (airing.ending(reason, history, self.generation)).map(|ending| (ending, at));
        }
        (self.recorder, self.resuming) = (None, None);
        self.forget();
    }

    fn record_end(&mut self, ending: Ending, history: History) {
        if !history.has_ended(ending.broadcast.lineage) {
            let (key, value) = ending.field(&self.name);
            self.outputs.push_back(Output::Write(key, value));
        }
    }

    /// The node has lost its station, which has not ended.
    fn leave_station(&mut self) {
        (self.airing, self.resuming) = (None, None);
        if let Some(record) = self
            .recorder
            .take()
            .and_then(|mut recorder| recorder.take_record())
        {
            self.submit(Purpose::Other, Job::Append(record.into()));
        }
    }

    fn follow(&mut self, node: &mut Node, site: SiteView) {
        let now = self.latest;
        if self.resuming.take().is_some() && node.term().is_some() {
            self.outputs.push_back(Output::Resumed);
        }
        if let Stored::Ready { since, .. } = &mut self.stored {
            *since = now;
        }
        let Some(airing) = &mut self.airing else {
            return;
        };
        let circumstances = Circumstances {
            history: site.history,
            may_name: self.is_resident && site.is_settled,
            generation: self.generation,
            now,
        };
        if let Some((key, value)) =
            (airing.advance(node, circumstances)).map(|started| started.field(&self.name))
        {
            self.outputs.push_back(Output::Write(key, value));
        }
        let Some(broadcast) = airing.broadcast else {
            return;
        };
        self.generation = self.generation.max(broadcast.lineage.generation);
        if self.is_resident && node.config().standby && node.plan().has_whole_queue() {
            self.record(node, broadcast);
        }
        self.contend(node, broadcast);
    }

    fn contend(&mut self, node: &mut Node, broadcast: Broadcast) {
        let (now, rival) = (self.latest, self.rival(self.latest));
        let Some(Airing {
            origin, contest, ..
        }) = &mut self.airing
        else {
            return;
        };
        let is_contested = node.hears_other_station() || rival.is_some();
        if broadcast.restarts == 0 || node.term().is_none() || !is_contested {
            return *contest = None;
        }
        let contest = contest.get_or_insert_with(|| Contest::new(node, broadcast, *origin, now));
        let version = contest.version;
        let is_rival_newer = rival.map(|rival| rival.offer > (version, self.process));
        contest.advance(node, is_rival_newer, now);
        self.offer(version);
    }

    fn record(&mut self, node: &Node, broadcast: Broadcast) {
        let now = self.latest;
        if self.recorder.is_none() {
            self.set_stored(Stored::Unread);
            self.has_recorded = false;
        }
        let recorder = (self.recorder).get_or_insert_with(|| Recorder::new(node, broadcast, now));
        recorder.observe(node, broadcast, now);
        if !self.jobs.is_empty() {
            return;
        }
        let job = match recorder.poll_write(node.plan(), now) {
            None => return,
            Some(Write::Append(record)) => Job::Append(record.into()),
            Some(Write::Replace(snapshot, position)) => {
                let merges =
                    !std::mem::replace(&mut self.has_recorded, true) && !node.plan().is_released();
                Job::Replace {
                    snapshot,
                    position,
                    merges,
                }
            }
        };
        self.submit(Purpose::Record(broadcast.station), job);
    }

    fn try_to_resume(&mut self, node: &mut Node, site: SiteView) {
        let now = self.latest;
        let (version, since) = match &self.stored {
            Stored::Unread if !node.config().standby => return self.stored = Stored::Nothing,
            Stored::Unread if node.can_resume() => {
                self.stored = Stored::Loading { since: now };
                return self.submit(Purpose::Load, Job::Load);
            }
            Stored::Ready { saved, since } if node.can_resume() => (saved.version(), *since),
            _ => return,
        };
        if site.history.has_ended(version.lineage) {
            return self.forget();
        }
        if self
            .rival(now)
            .is_some_and(|rival| rival.offer > (version, self.process))
        {
            return;
        }
        self.offer(version);
        let wait = if site.is_on_air {
            SEARCHES_FOR
        } else {
            OFFER_LASTS
        };
        if site.is_settled && now >= since + wait {
            self.resume(node, site.history);
        }
    }

    fn resume(&mut self, node: &mut Node, history: History) {
        let Stored::Ready { saved, .. } = std::mem::replace(&mut self.stored, Stored::Unread)
        else {
            return;
        };
        let (version, buffer, quorum) = (
            saved.version(),
            saved.buffer(),
            saved.position.quorum.max(1),
        );
        node.resume(saved.queue, buffer, quorum, self.latest);
        let latest = (history.started).filter(|started| started.lineage == version.lineage);
        let broadcast = Broadcast {
            lineage: version.lineage,
            restarts: (latest
                .map_or(0, |latest| latest.restarts)
                .max(version.restarts))
            .saturating_add(1),
            station: node.config().station,
        };
        let airing = Airing::new(broadcast.station, Some(broadcast), self.latest);
        self.airing.insert(airing).origin = Some((version, self.latest));
        self.resuming = Some(version);
    }

    fn offer(&mut self, version: Version) {
        if self.latest >= self.offers_at {
            self.offers_at = self.latest + OFFER_EVERY;
            let station = self.name.clone();
            (self.outputs).push_back(Output::Send(Message::Offer { station, version }));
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
