//! The test driver's counterpart of `driver::resident`. Disk jobs take a random time, and the site is a plain last-writer-wins map.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use super::storage::{Card, Fault};
use crate::resident::queue_files;
use crate::resident::song_cache::SongCache;
use crate::resident::song_files::{self, SongJob};
use crate::station::member::Member;
use crate::storage::StorageError;
use lanradio_core::resume::{self, Done, History, Resumer, SiteView};
use lanradio_core::station::random::Random;
use lanradio_wire::NodeId;
use lanradio_wire::site::resume::Message;
use lanradio_wire::site::{Field, Key, Stamp};
use lanradio_wire::time::Instant;

const SETTLES_AFTER: Duration = Duration::from_secs(1);

enum Job {
    Queue(resume::Job),
    Song(SongJob),
}

/// One node's resumer, document and disk.
pub(super) struct Residence {
    pub(super) resumer: Resumer,
    pub(super) process: NodeId,
    pub(super) document: BTreeMap<Key, Field>,
    /// The document has fields that the other nodes may lack.
    pub(super) has_news: bool,
    /// The messages for the other nodes.
    pub(super) offers: Vec<Message>,
    /// The failures of its disk.
    pub(super) errors: Vec<StorageError>,
    /// Its clock can be trusted.
    pub(super) has_time: bool,
    card: Option<Card>,
    jobs: VecDeque<(Instant, Job)>,
    started: Instant,
    random: Random,
}

impl Residence {
    pub(super) fn new(
        member: &mut Member,
        card: Option<Card>,
        cache_bytes: Option<u64>,
        now: Instant,
    ) -> Residence {
        let process = member.engine.node.config().node;
        member.song_cache = card.as_ref().map(|_| SongCache::new(cache_bytes, now));
        Residence {
            resumer: Resumer::new("", process, card.is_some(), now),
            process,
            document: (card.as_ref())
                .map_or_else(BTreeMap::new, |card| card.contents().document.clone()),
            has_news: true,
            offers: Vec::new(),
            errors: Vec::new(),
            has_time: true,
            card,
            jobs: VecDeque::new(),
            started: now,
            random: Random::new(process.0),
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let job = self.jobs.front().filter(|_| self.fault() != Fault::Hangs);
        (job.map(|(at, _)| *at).into_iter())
            .chain(self.resumer.poll_timeout())
            .min()
    }

    pub(super) fn run(&mut self, member: &mut Member, now: Instant) {
        while self.jobs.front().is_some_and(|(at, _)| *at <= now) && self.fault() != Fault::Hangs {
            self.run_job(member, now);
        }
        let view = self.view(now);
        self.resumer.advance(&mut member.engine.node, view, now);
        let kept_bytes = member.kept_bytes();
        if let Some(cache) = &mut member.song_cache {
            cache.advance(
                &mut member.engine.node,
                &mut member.library,
                kept_bytes,
                now,
            );
            self.errors.extend(cache.poll_error());
        }
        self.carry_out(member, now);
    }

    /// A clean exit.
    pub(super) fn leave(&mut self, member: &mut Member, now: Instant) {
        let view = self.view(now);
        self.resumer.handle_leave(&mut member.engine.node, view);
        self.carry_out(member, now);
        while !self.jobs.is_empty() && self.fault() != Fault::Hangs {
            self.run_job(member, now);
        }
    }

    /// The power fails during the oldest job, and the others never begin.
    pub(super) fn cut_power(&mut self, member: &mut Member, now: Instant) {
        if let Some(card) = self.card.clone().filter(|_| self.fault() != Fault::Hangs) {
            card.contents().tears_at = Some(self.random.bits() as usize);
            self.run_job(member, now);
            card.contents().tears_at = None;
        }
        self.jobs.clear();
    }

    pub(super) fn merge(&mut self, fields: &BTreeMap<Key, Field>) {
        for (key, field) in fields {
            if self.document.get(key) < Some(field) {
                self.document.insert(key.clone(), field.clone());
            }
        }
        if let Some(card) = self.card.as_ref().filter(|_| self.fault() == Fault::None) {
            card.contents().document = self.document.clone();
        }
    }

    fn fault(&self) -> Fault {
        (self.card.as_ref()).map_or(Fault::None, |card| card.contents().fault)
    }

    fn view(&self, now: Instant) -> SiteView {
        SiteView {
            history: History::read("", |key| self.document.get(key)?.value.as_ref()),
            is_settled: now >= self.started + SETTLES_AFTER,
            is_on_air: false,
            id: None,
            time_ms: self.has_time.then(|| now.as_micros() / 1_000),
        }
    }

    fn carry_out(&mut self, member: &mut Member, now: Instant) {
        while let Some(output) = self.resumer.poll_output() {
            match output {
                resume::Output::Send(message) => self.offers.push(message),
                resume::Output::Write(key, value) => {
                    let latest = self
                        .document
                        .values()
                        .map(|field| field.stamp.counter)
                        .max();
                    let stamp = Stamp {
                        counter: latest.unwrap_or(0) + 1,
                        author: self.process,
                    };
                    self.merge(&BTreeMap::from([(
                        key,
                        Field {
                            stamp,
                            value: Some(value),
                        },
                    )]));
                    self.has_news = true;
                }
                resume::Output::Disk(job) => self.submit(Job::Queue(job), now),
                resume::Output::Resumed => member.report_resumed(),
            }
        }
        while let Some(job) = member.song_cache.as_mut().and_then(SongCache::poll_job) {
            self.submit(Job::Song(job), now);
        }
    }

    fn submit(&mut self, job: Job, now: Instant) {
        let begins = self.jobs.back().map_or(now, |(at, _)| now.max(*at));
        let takes = Duration::from_millis(1 + self.random.bits() % 40);
        self.jobs.push_back((begins + takes, job));
    }

    fn run_job(&mut self, member: &mut Member, now: Instant) {
        let (Some(card), Some(cache), Some((_, job))) =
            (&self.card, &mut member.song_cache, self.jobs.pop_front())
        else {
            return;
        };
        let node = &mut member.engine.node;
        match job {
            Job::Queue(job) => {
                let done = queue_files::run(card, "", job).map_err(|error| self.errors.push(error));
                let (done, damage) = done.unwrap_or((Done::Failed, None));
                self.errors.extend(damage);
                self.resumer.handle_disk(done, node, now);
            }
            Job::Song(job @ SongJob::Read(_)) => {
                cache.handle_read(song_files::run(card, job), node, &mut member.library)
            }
            Job::Song(job) => cache.handle_written(song_files::run(card, job), now),
        }
    }
}
