//! The driver's part in resuming stations and caching songs: it connects the state machines to the site and to the disk's threads.

use std::net::SocketAddr;
use std::time::Duration;

use super::Driver;
use crate::error::AppError;
use crate::resident::queue_files;
use crate::resident::song_cache::SongCache;
use crate::resident::song_files::{self, SongDone, SongJob};
use crate::storage::{Lane, Storage};
use lanradio_core::resume::{Done, History, Output, Resumer, SiteView};
use lanradio_core::site::{Destination, Site};
use lanradio_wire::NodeId;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Body, Playback, resume};
use lanradio_wire::time::Instant;

/// How long a node that exits waits for each of its last writes.
const LAST_WRITE_WITHIN: Duration = Duration::from_secs(1);

/// The state for resuming stations, which survives a move to another station.
pub(super) struct Residence {
    /// `None` while the node is on no known station.
    resumer: Option<Resumer>,
    /// The station's row in the site's document, and the digest of the document from which it was read.
    history: Option<(History, u64)>,
    /// `None` unless the node is resident.
    disk: Option<Disk>,
}

struct Disk {
    storage: Storage,
    queue: Lane<queue_files::Outcome>,
    /// The number of jobs in `queue`.
    queued: usize,
    /// How many of those jobs belong to a station that the node has left.
    outdated: usize,
    song_writes: Lane<SongDone>,
    song_reads: Lane<SongDone>,
    cache_bytes: Option<u64>,
    /// Holds the song cache while the participant is being replaced.
    parked: Option<SongCache>,
}

impl Residence {
    /// Starts a resident's threads. `disk_cache_bytes` is `--disk-cache`.
    pub(super) fn new(
        storage: Option<Storage>,
        disk_cache_bytes: Option<u64>,
    ) -> Result<Residence, AppError> {
        let disk = |storage: Storage| -> Result<Disk, AppError> {
            Ok(Disk {
                queue: storage.lane("queue file")?,
                queued: 0,
                outdated: 0,
                song_writes: storage.lane("song writer")?,
                song_reads: storage.lane("song reader")?,
                cache_bytes: disk_cache_bytes,
                parked: None,
                storage,
            })
        };
        Ok(Residence {
            resumer: None,
            history: None,
            disk: storage.map(disk).transpose()?,
        })
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.resumer.as_ref()?.poll_timeout()
    }

    /// Whether this node or another one is about to put the room's station on air from its disk.
    pub(super) fn is_resuming(&self) -> bool {
        self.resumer.as_ref().is_some_and(Resumer::is_resuming)
    }

    fn view(&mut self, site: &Site, now: Instant) -> SiteView {
        let resuming = self
            .resumer
            .as_ref()
            .filter(|resumer| resumer.is_resuming());
        SiteView {
            is_on_air: resuming.is_some_and(|resumer| is_on_air(site, resumer.name())),
            history: self.history(site),
            is_settled: site.is_settled(now),
            id: site.presence().identity.map(|identity| identity.id),
            time_ms: site.time_us().map(|time_us| time_us / 1_000),
        }
    }

    fn history(&mut self, site: &Site) -> History {
        let document = site.document();
        let Some(resumer) = &self.resumer else {
            return History::default();
        };
        let known = self
            .history
            .filter(|(_, digest)| *digest == document.digest());
        let read = || History::read(resumer.name(), |key| document.field(key)?.value.as_ref());
        self.history
            .insert(known.unwrap_or_else(|| (read(), document.digest())))
            .0
    }
}

impl Driver<'_> {
    /// Records the station and its songs, or resumes it.
    pub(super) fn run_residence(&mut self) {
        let now = self.now();
        // A node that moves must not resume the station that it leaves, but it supplies songs until it has gone.
        if !self.tuner.is_moving() {
            self.run_resumer(now);
        }
        if self.config.standby {
            self.run_song_cache(now);
        }
    }

    fn run_resumer(&mut self, now: Instant) {
        if self.residence.resumer.as_ref().map(Resumer::name) != self.current_station() {
            self.leave_station_name();
            let process = self.site.process();
            let is_resident = self.residence.disk.is_some();
            let resumer = |name| Resumer::new(name, process, is_resident, now);
            self.residence.resumer = self.current_station().map(resumer);
        }
        self.take_queue_results(now);
        let view = self.residence.view(&self.site, now);
        if let Some(resumer) = &mut self.residence.resumer {
            resumer.advance(&mut self.participant.member.engine.node, view, now);
        }
        self.carry_out_resumer(now);
    }

    /// Handles another node's offer to resume a station, or its claim to one.
    pub(super) fn handle_resume(
        &mut self,
        _from: SocketAddr,
        process: NodeId,
        message: resume::Message,
    ) {
        let now = self.now();
        if let Some(resumer) = &mut self.residence.resumer {
            resumer.handle_message(process, &message, now);
        }
        // Act on a claim at once, because two leaders of one station resolve their conflict within a few heartbeats.
        if matches!(message, resume::Message::Claim { .. }) && !self.tuner.is_moving() {
            self.run_resumer(now);
        }
    }

    /// Stores the last position before the participant is dropped. A node that exits waits for that.
    pub(super) fn leave_residence(&mut self, is_exiting: bool) {
        self.leave_station_name();
        let now = self.now();
        let Some(disk) = &mut self.residence.disk else {
            return;
        };
        disk.parked = self
            .participant
            .member
            .song_cache
            .take()
            .or(disk.parked.take());
        while is_exiting
            && !disk.queue.hangs(now)
            && disk.queue.wait(now, LAST_WRITE_WITHIN).is_some()
        {}
    }

    /// The station on whose group the node is. `None` if the room is off, or has yet to learn which station it has borrowed.
    fn current_station(&self) -> Option<&str> {
        let is_home = self.session.group == self.session.config.group;
        self.session.target.station.name().or(is_home.then_some(""))
    }

    fn leave_station_name(&mut self) {
        let view = self.residence.view(&self.site, self.now());
        if let Some(resumer) = &mut self.residence.resumer {
            resumer.handle_leave(&mut self.participant.member.engine.node, view);
        }
        self.carry_out_resumer(self.now());
        self.residence.resumer = None;
        self.residence.history = None;
        if let Some(disk) = &mut self.residence.disk {
            disk.outdated = disk.queued;
        }
    }

    fn take_queue_results(&mut self, now: Instant) {
        let Some(disk) = &mut self.residence.disk else {
            return;
        };
        while let Some(result) = disk.queue.poll(now) {
            disk.queued -= 1;
            let (done, damage) = result.unwrap_or((Done::Failed, None));
            if let Some(damage) = damage {
                disk.storage.report(&damage, now);
            }
            match (disk.outdated.checked_sub(1), &mut self.residence.resumer) {
                (Some(outdated), _) => disk.outdated = outdated,
                (None, Some(resumer)) => {
                    let node = &mut self.participant.member.engine.node;
                    resumer.handle_disk(done, node, now);
                }
                (None, None) => {}
            }
        }
    }

    fn carry_out_resumer(&mut self, now: Instant) {
        let Some(resumer) = &mut self.residence.resumer else {
            return;
        };
        while let Some(output) = resumer.poll_output() {
            match (output, &mut self.residence.disk) {
                (Output::Send(message), _) => {
                    self.site.send(Destination::All, Body::Resume(message))
                }
                (Output::Write(key, value), _) => {
                    if let Err(refusal) = self.site.write(vec![(key, Some(value))]) {
                        self.participant.member.detail(refusal.to_string());
                    }
                }
                (Output::Resumed, _) => self.participant.member.report_resumed(),
                (Output::Disk(job), Some(disk)) => {
                    let name = resumer.name().to_owned();
                    let is_queued = disk
                        .queue
                        .submit(now, move |folder| queue_files::run(folder, &name, job));
                    if is_queued {
                        disk.queued += 1;
                    } else {
                        resumer.handle_refused_job(now);
                    }
                }
                (Output::Disk(_), None) => {}
            }
        }
    }

    fn run_song_cache(&mut self, now: Instant) {
        let Some(disk) = &mut self.residence.disk else {
            return;
        };
        let member = &mut self.participant.member;
        let kept_bytes = member.kept_bytes();
        let new = || {
            disk.parked
                .take()
                .unwrap_or_else(|| SongCache::new(disk.cache_bytes, now))
        };
        let cache = member.song_cache.get_or_insert_with(new);
        let node = &mut member.engine.node;
        let library = &mut member.library;
        if let Some(result) = disk.song_writes.poll(now) {
            cache.handle_written(result, now);
        }
        if let Some(result) = disk.song_reads.poll(now) {
            cache.handle_read(result, node, library);
        }
        cache.advance(node, library, kept_bytes, now);
        if let Some(trouble) = cache.poll_error() {
            disk.storage.report(&trouble, now);
        }
        while let Some(job) = cache.poll_job() {
            let lane = match job {
                SongJob::Read(_) => &mut disk.song_reads,
                SongJob::List | SongJob::Write(..) | SongJob::Check(_) => &mut disk.song_writes,
            };
            // The cache has one job of each kind at a time, so a lane is never full.
            lane.submit(now, move |folder| song_files::run(folder, job));
        }
    }
}

fn is_on_air(site: &Site, station: &str) -> bool {
    let mut others = site.neighbours().map(|neighbour| &neighbour.presence);
    others.any(|other| {
        other.playback != Playback::Waiting
            && other
                .station
                .as_deref()
                .is_some_and(|name| is_same_name(name, station))
    })
}
