//! The driver's part of the timetable's sounds: it connects their copies to the other nodes and to the disk.

mod encoding;
mod uploads;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::Receiver;

use super::super::Driver;
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::error::AppError;
use crate::network::http_client::{Client, FetchError, Fetched, Fetcher, Job};
use crate::network::session::Session;
use crate::notice::Notice;
use crate::storage::{Lane, Storage};
use crate::timetable::sounds::Packets;
use crate::timetable::sounds::built_in::{BuiltIn, SIREN};
use crate::timetable::sounds::files::{self, Done};
use lanradio_sys::random;
use lanradio_timetable::sounds::{Copies, DiskJob, FetchFailure, Output, Peer};
use lanradio_timetable::{Action, Sound, SoundId, Timetable};
use lanradio_wire::at_port;
use lanradio_wire::time::Instant;

/// Sounds are read no faster than this, so that the music has priority.
const BYTES_PER_SECOND: u32 = 4 << 20;
/// The timeout of a request, in addition to its transfer time.
const ANSWER_WITHIN: Duration = Duration::from_secs(3);
/// The transfer time is calculated for this rate.
const SLOWEST_BYTES_PER_SECOND: u32 = 100_000;
/// How long rooms have to fetch a new sound before a warning names them.
const COPIED_WITHIN: Duration = Duration::from_secs(10);

/// The sounds of this node.
pub(in super::super) struct Sounds {
    copies: Copies,
    built_in: BuiltIn,
    uploads: Vec<uploads::Upload>,
    /// The timetable and the site's revision that were last passed to `copies`.
    followed: (Arc<Timetable>, u64),
    /// When the list of sounds last changed.
    listed_at: Instant,
    /// `None` while no request is running.
    fetch: Option<(Fetcher, Receiver<Fetched>)>,
    /// Started with its first job.
    lane: Option<Lane<Done>>,
    storage: Option<Storage>,
}

impl Sounds {
    pub(super) fn start(storage: Option<&Storage>) -> Result<Sounds, AppError> {
        Ok(Sounds {
            copies: Copies::new(storage.is_some(), random::seed()?),
            built_in: BuiltIn::default(),
            uploads: Vec::new(),
            followed: Default::default(),
            listed_at: Instant::default(),
            fetch: None,
            lane: None,
            storage: storage.cloned(),
        })
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let uploads = self.uploads.iter().filter_map(|one| one.poll_timeout());
        uploads.chain(self.copies.poll_timeout()).min()
    }

    /// The digest of the sounds that this node holds.
    pub(in super::super) fn digest(&self) -> u64 {
        self.copies.digest()
    }

    /// Passes the results of the other threads to the copies.
    fn take_results(&mut self, now: Instant) {
        if let Some(Ok(fetched)) = self.fetch.as_ref().map(|(_, answers)| answers.try_recv()) {
            self.fetch = None;
            let file = fetched.result.as_deref().map_err(|error| match error {
                FetchError::Refused { status: 404, .. } => FetchFailure::NotHeld,
                _ => FetchFailure::Other,
            });
            self.copies.handle_fetched(file, now);
        }
        match (
            self.lane.as_mut().and_then(|lane| lane.poll(now)),
            &self.storage,
        ) {
            (Some(Ok(Done::Read(files, errors))), Some(storage)) => {
                for error in &errors {
                    storage.report(error, now);
                }
                self.copies.handle_read(files, now);
            }
            (Some(result), _) => self.copies.handle_written(result.is_ok(), now),
            (None, _) => {}
        }
    }

    fn start_job(&mut self, job: DiskJob, now: Instant) {
        if let (None, Some(storage)) = (&self.lane, &self.storage) {
            self.lane = storage.lane("sounds").ok();
        }
        let work = move |folder: &_| files::run(&job, folder);
        if !self
            .lane
            .as_mut()
            .is_some_and(|lane| lane.submit(now, work))
        {
            self.copies.handle_written(false, now);
        }
    }

    fn start_fetch(&mut self, peer: Peer, sound: &Sound, session: &Session) {
        let job = Job {
            key: random::seed().unwrap_or_default(),
            addr: peer.addr,
            path: format!("/api/v1/schedule/sounds/{}", sound.id),
            body: None,
            limit_bytes: sound.bytes as usize,
            timeout: ANSWER_WITHIN
                + Duration::from_secs((sound.bytes / SLOWEST_BYTES_PER_SECOND).into()),
        };
        let client = Client::new(session.target.passphrase.clone());
        let fetch = Fetcher::start(client, session.waiter.waker(), BYTES_PER_SECOND).ok();
        self.fetch = fetch.filter(|(fetcher, _)| fetcher.submit(session.home(), job).is_ok());
        if self.fetch.is_none() {
            self.copies
                .handle_fetched(Err(FetchFailure::Other), session.clock.now());
        }
    }
}

impl Driver<'_> {
    pub(super) fn run_sounds(&mut self) {
        self.follow_sounds();
        self.run_copies();
        self.run_uploads();
    }

    /// This node's copy of the stored or built-in sound with this name. It is cheap, and never blocks.
    pub(super) fn sound(&self, name: &str) -> Option<Packets> {
        let sounds = &self.timetable.sounds;
        match sounds.copies.by_name(name) {
            Some(stored) => Some(Arc::clone(stored.packets())),
            None => sounds.built_in.get(name),
        }
    }

    /// Warnings about the sounds that running rooms lack, each with a remedy.
    pub(super) fn sound_warnings(&self) -> Vec<String> {
        let sounds = &self.timetable.sounds;
        let table = &self.timetable.table;
        let is_new = self.now() < sounds.listed_at + COPIED_WITHIN;
        let mut warnings = Vec::new();
        for Sound { name, id, .. } in &table.sounds {
            if !sounds.copies.has_room_for(name) {
                warnings.push(format!(
                    "the sound {name} is not copied, because the sounds exceed their limit; remove one with lanradio schedule sound remove NAME"
                ));
            } else if !is_new && sounds.copies.is_lost(*id) {
                warnings.push(format!(
                    "no running computer has the sound {name}; switch on one that stores it, or upload the file again with lanradio schedule sound replace NAME FILE"
                ));
            }
        }
        let available = sounds.copies.available_digest();
        let others = self.site.neighbours().map(|node| &node.presence);
        let lacking: BTreeSet<_> = others
            .chain([self.site.presence()])
            .filter(|room| room.speaker.is_some() && room.sounds != available)
            .map(|room| &*room.name)
            .collect();
        if !is_new && available != 0 && !lacking.is_empty() {
            warnings.push(format!(
                "some sounds have not reached {}; if this lasts, run lanradio doctor there",
                Vec::from_iter(lacking).join(", ")
            ));
        }
        warnings
    }

    /// The file of a sound, for another node.
    pub(super) fn sound_file(&self, id: SoundId) -> Result<Vec<u8>, RequestError> {
        match self.timetable.sounds.copies.by_id(id) {
            Some(recording) => Ok(recording.to_file()),
            None => Err(RequestError::new(
                ErrorCode::NotFound,
                format!("this node does not have the sound {id}; ask another one"),
            )),
        }
    }

    /// Tells the copies what has changed in the timetable and among the nodes.
    fn follow_sounds(&mut self) {
        let now = self.now();
        let table = Arc::clone(&self.timetable.table);
        let sounds = &mut self.timetable.sounds;
        let revision = self.site.revision();
        let (before, was_revision) =
            std::mem::replace(&mut sounds.followed, (Arc::clone(&table), revision));
        let is_new = !Arc::ptr_eq(&before, &table);
        if is_new && before.sounds != table.sounds {
            sounds.copies.handle_listed(&table.sounds, now);
            sounds.listed_at = now;
        }
        if (is_new || was_revision != revision) && !table.sounds.is_empty() {
            let reachable = self
                .site
                .neighbours()
                .filter(|node| node.presence.http_port != 0);
            let peers = reachable.map(|node| Peer {
                process: node.process,
                addr: at_port(node.addr, node.presence.http_port),
                digest: node.presence.sounds,
            });
            sounds.copies.handle_peers(peers, now);
        }
        if is_new {
            self.prepare_built_in(&table);
        }
    }

    /// Encodes the built-in sounds that the rules name, including disabled rules, which can be tried out.
    fn prepare_built_in(&mut self, table: &Timetable) {
        let of_rules = table.rules.iter().filter_map(|rule| match &rule.action {
            Action::Announce(sound) => Some(&**sound),
            _ => None,
        });
        let of_alarm = table.alarm.iter().flat_map(|alarm| [&*alarm.sound, SIREN]);
        let built_in = &mut self.timetable.sounds.built_in;
        let waker = self.session.waiter.waker();
        let started = of_alarm
            .chain(of_rules)
            .try_for_each(|name| built_in.prepare(name, &waker));
        if let Err(error) = started {
            self.report(&Notice::Warning(error.to_string()));
        }
    }

    fn run_copies(&mut self) {
        let now = self.now();
        let sounds = &mut self.timetable.sounds;
        sounds.take_results(now);
        while let Some(output) = sounds.copies.poll_output(now) {
            match output {
                Output::Disk(job) => sounds.start_job(job, now),
                Output::Fetch(peer, sound) => sounds.start_fetch(peer, &sound, &self.session),
            }
        }
        if sounds.digest() != self.site.presence().sounds {
            self.update_activity();
        }
    }
}
