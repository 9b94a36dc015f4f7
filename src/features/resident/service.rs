//! The resident's service: it connects the resumer and the song cache to the site and to the disk.
//!
//! Every node runs it, because a node that stores nothing still takes part in deciding which resident resumes a station.

use std::collections::VecDeque;
use std::time::Duration;

use super::queue_files;
use super::song_cache::SongCache;
use super::song_files::{self, SongDone, SongJob};
use crate::base::debug::{Flaw, has_flaw};
use crate::base::storage::{DiskQueue, Storage, StorageError};
use lanradio_core::engine::Engine;
use lanradio_core::resume::{self, Done, History, Resumer, SiteView, Stop};
use lanradio_core::site::{Destination, Site, Symptom};
use lanradio_media::frame_store::FrameStore;
use lanradio_sys::thread::ThreadError;
use lanradio_wire::NodeId;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::resume::Message;
use lanradio_wire::site::{Body, Cause, Key, Playback};
use lanradio_wire::time::Instant;

/// How long a node that exits waits for each of its last writes.
const LAST_WRITE_WITHIN: Duration = Duration::from_secs(1);

/// What the service reports.
pub(crate) enum Output {
    /// This node has put the station on air from its disk.
    Resumed,
    /// The site has refused to record the station's history, for this reason.
    Refused(String),
}

/// The state for resuming stations, which survives a move to another station.
pub(crate) struct ResidentService {
    /// `None` while the node is on no known station.
    resumer: Option<Resumer>,
    /// The station's rows in the site's document, and the digest of the document from which they were read.
    history: Option<((History, Option<Stop>), u64)>,
    /// `None` unless the node is resident.
    disk: Option<Disk>,
    outputs: VecDeque<Output>,
}

struct Disk {
    storage: Storage,
    queue: DiskQueue<queue_files::Outcome>,
    /// The number of jobs in `queue`.
    queued: usize,
    /// How many of those jobs belong to a station that the node has left.
    outdated: usize,
    song_writes: DiskQueue<SongDone>,
    song_reads: DiskQueue<SongDone>,
    cache_bytes: Option<u64>,
}

impl ResidentService {
    /// Starts a resident's disk queues. `disk_cache_bytes` is `--disk-cache`.
    pub(crate) fn start(
        storage: Option<&Storage>,
        disk_cache_bytes: Option<u64>,
    ) -> Result<ResidentService, ThreadError> {
        let disk = |storage: &Storage| -> Result<Disk, ThreadError> {
            Ok(Disk {
                storage: storage.clone(),
                queue: storage.disk_queue("queue file")?,
                queued: 0,
                outdated: 0,
                song_writes: storage.disk_queue("song writer")?,
                song_reads: storage.disk_queue("song reader")?,
                cache_bytes: disk_cache_bytes,
            })
        };
        Ok(ResidentService {
            resumer: None,
            history: None,
            disk: storage.map(disk).transpose()?,
            outputs: VecDeque::new(),
        })
    }

    /// Whether this node or another one is about to put the room's station on air from its disk.
    pub(crate) fn is_resuming(&self) -> bool {
        self.resumer.as_ref().is_some_and(Resumer::is_resuming)
    }

    /// Whether this node is resident.
    pub(crate) fn has_disk(&self) -> bool {
        self.disk.is_some()
    }

    /// Why a resident cannot store its files at present.
    pub(crate) fn disk_failure(&self, now: Instant) -> Option<Cause> {
        self.disk.as_ref()?.storage.failure(now)
    }

    /// What is wrong with a resident's disk.
    pub(crate) fn symptoms(&self, now: Instant) -> impl Iterator<Item = Symptom> {
        let disk = self.disk.as_ref();
        let is_in_memory = disk.is_some_and(|disk| disk.storage.is_in_memory());
        let causes = [
            self.disk_failure(now),
            is_in_memory.then_some(Cause::StateInMemory),
        ];
        causes.into_iter().flatten().map(Symptom::from)
    }

    /// Records an error that another thread has met on the resident's disk.
    pub(crate) fn handle_disk_error(&self, error: &StorageError, now: Instant) {
        if let Some(disk) = &self.disk {
            disk.storage.report(error, now);
        }
    }

    /// Handles another node's offer to resume a station, or its claim to one.
    pub(crate) fn handle_message(&mut self, process: NodeId, message: &Message, now: Instant) {
        if let Some(resumer) = &mut self.resumer {
            resumer.handle_message(process, message, now);
        }
    }

    /// Records the station, or resumes it. `station` is its name; `None` if the room is off, or has yet to learn which one it has borrowed.
    pub(crate) fn handle_timeout(
        &mut self,
        station: Option<&str>,
        engine: &mut Engine,
        site: &mut Site,
        now: Instant,
    ) {
        if self.resumer.as_ref().map(Resumer::name) != station {
            self.handle_leave(engine, site, now);
            let is_resident = self.disk.is_some() && !has_flaw(Flaw::QueueIsForgotten);
            self.resumer = station.map(|name| Resumer::new(name, site.process(), is_resident, now));
        }
        #[cfg(debug_assertions)]
        if has_flaw(Flaw::SidesAreIgnored) {
            engine.break_on_purpose(lanradio_core::station::node::Flaw::SidesAreIgnored);
        }
        if let Some(report) = engine.poll_stop_report() {
            site.send(Destination::All, Body::Resume(report));
        }
        self.take_queue_results(engine, now);
        let view = self.view(site, now);
        if let Some(resumer) = &mut self.resumer {
            engine.advance_resumer(resumer, view, now);
        }
        self.flush_resumer(site, now);
    }

    /// Stores the songs of the queue, and loads those that it needs. This creates `cache` if the node is resident. The frame store keeps
    /// `kept_bytes` of frames that have played.
    pub(crate) fn exchange_songs(
        &mut self,
        cache: &mut Option<SongCache>,
        engine: &mut Engine,
        store: &mut FrameStore,
        kept_bytes: u64,
        now: Instant,
    ) {
        let Some(disk) = &mut self.disk else {
            return;
        };
        let cache = cache.get_or_insert_with(|| SongCache::new(disk.cache_bytes, now));
        if let Some(result) = disk.song_writes.poll(now) {
            cache.handle_written(result, engine.node(), now);
        }
        if let Some(result) = disk.song_reads.poll(now) {
            cache.handle_read(result, engine, store);
        }
        cache.advance(engine, store, kept_bytes, now);
        if let Some(trouble) = cache.poll_error() {
            disk.storage.report(&trouble, now);
        }
        while let Some(job) = cache.poll_job() {
            let disk_queue = match job {
                SongJob::Read(_) => &mut disk.song_reads,
                SongJob::List | SongJob::Write(..) | SongJob::Check(_) => &mut disk.song_writes,
            };
            // The cache has one job of each kind at a time, so a disk queue is never full.
            disk_queue.submit(now, move |disk| song_files::run(disk, job));
        }
    }

    /// Stores the last position, because the node is leaving its station.
    pub(crate) fn handle_leave(&mut self, engine: &mut Engine, site: &mut Site, now: Instant) {
        let view = self.view(site, now);
        if let Some(resumer) = &mut self.resumer {
            engine.release_resumer(resumer, view);
        }
        self.flush_resumer(site, now);
        self.resumer = None;
        self.history = None;
        if let Some(disk) = &mut self.disk {
            disk.outdated = disk.queued;
        }
    }

    /// Waits a moment for the running writes, before the node exits.
    pub(crate) fn finish_writes(&mut self, now: Instant) {
        if let Some(disk) = &mut self.disk {
            while !disk.queue.hangs(now) && disk.queue.wait(now, LAST_WRITE_WITHIN).is_some() {}
        }
    }

    pub(crate) fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    pub(crate) fn poll_timeout(&self) -> Option<Instant> {
        self.resumer.as_ref()?.poll_timeout()
    }

    fn view(&mut self, site: &Site, now: Instant) -> SiteView {
        let (history, stop) = self.history(site);
        let resuming = self
            .resumer
            .as_ref()
            .filter(|resumer| resumer.is_resuming());
        SiteView {
            is_on_air: resuming.is_some_and(|resumer| is_on_air(site, resumer.name())),
            history,
            stop,
            is_settled: site.is_settled(now),
            id: site.presence().identity.map(|identity| identity.id),
            time_ms: site.time_us().map(|time_us| time_us / 1_000),
        }
    }

    fn history(&mut self, site: &Site) -> (History, Option<Stop>) {
        let document = site.document();
        let Some(resumer) = &self.resumer else {
            return (History::default(), None);
        };
        let known = self
            .history
            .filter(|(_, digest)| *digest == document.digest());
        let get = |key: &Key| document.field(key)?.value.as_ref();
        let read = || {
            (
                History::read(resumer.name(), get),
                Stop::read(resumer.name(), get),
            )
        };
        self.history
            .insert(known.unwrap_or_else(|| (read(), document.digest())))
            .0
    }

    fn take_queue_results(&mut self, engine: &mut Engine, now: Instant) {
        let Some(disk) = &mut self.disk else {
            return;
        };
        while let Some(result) = disk.queue.poll(now) {
            disk.queued -= 1;
            let (done, damage) = result.unwrap_or((Done::Failed, None));
            if let Some(damage) = damage {
                disk.storage.report(&damage, now);
            }
            match (disk.outdated.checked_sub(1), &mut self.resumer) {
                (Some(outdated), _) => disk.outdated = outdated,
                (None, Some(resumer)) => {
                    engine.handle_resumer_disk(resumer, done, now);
                }
                (None, None) => {}
            }
        }
    }

    fn flush_resumer(&mut self, site: &mut Site, now: Instant) {
        let Some(resumer) = &mut self.resumer else {
            return;
        };
        while let Some(output) = resumer.poll_output() {
            match (output, &mut self.disk) {
                (resume::Output::Send(message), _) => {
                    site.send(Destination::All, Body::Resume(message))
                }
                (resume::Output::Write(key, value), _) => {
                    if let Err(refusal) = site.write(vec![(key, Some(value))]) {
                        self.outputs
                            .push_back(Output::Refused(refusal.wording().to_string()));
                    }
                }
                (resume::Output::Resumed, _) => self.outputs.push_back(Output::Resumed),
                (resume::Output::Disk(job), Some(disk)) => {
                    let name = resumer.name().to_owned();
                    let is_queued = disk
                        .queue
                        .submit(now, move |disk| queue_files::run(disk, &name, job));
                    if is_queued {
                        disk.queued += 1;
                    } else {
                        resumer.handle_refused_job(now);
                    }
                }
                (resume::Output::Disk(_), None) => {}
            }
        }
    }
}

fn is_on_air(site: &Site, station: &str) -> bool {
    let mut others = site.all_neighbours().map(|neighbour| &neighbour.presence);
    others.any(|other| {
        other.playback != Playback::Waiting
            && other
                .station
                .as_deref()
                .is_some_and(|name| is_same_name(name, station))
    })
}
