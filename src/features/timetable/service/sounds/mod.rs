//! This node's copies of the timetable's sounds, and their connection to the other nodes and to the disk.

mod encoding;
mod uploads;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use super::context::{Output, Outputs};
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::base::storage::{Disk, DiskQueue, Storage};
use crate::features::timetable::sounds::Packets;
use crate::features::timetable::sounds::built_in::{BELL, BuiltIn, SIREN};
use crate::features::timetable::sounds::files::{self, Done};
use crate::network::http_client::{FetchError, Fetched, Job};
use crate::reporting::monitor::problem::{Code, Condition, list};
use crate::reporting::notice::Notice;
pub(crate) use encoding::{EncoderThreads, SoundEncoder};
use lanradio_core::site::Site;
use lanradio_core::station::random::Random;
use lanradio_core::wording::Wording;
use lanradio_sys::thread::ThreadError;
use lanradio_timetable::sounds::{self, Copies, DiskJob, FetchFailure, Peer, Recording, entry_for};
use lanradio_timetable::{Action, Sound, SoundId, Timetable};
use lanradio_wire::at_port;
use lanradio_wire::time::Instant;
use uploads::Encoded;
pub(super) use uploads::Uploads;

/// How long the request for a sound may make no progress.
const STALL_TIMEOUT: Duration = Duration::from_secs(3);
/// How long rooms have to fetch a new sound before a warning names them.
const COPIED_WITHIN: Duration = Duration::from_secs(10);

/// The sounds of this node.
pub(super) struct Sounds {
    copies: Copies,
    encoder: Box<dyn SoundEncoder>,
    /// The timetable that was last passed to `copies`.
    table: Arc<Timetable>,
    /// The site's revision at that time.
    revision: u64,
    /// When the list of sounds last changed.
    listed_at: Instant,
    /// Started with its first job.
    disk_queue: Option<DiskQueue<Done>>,
    storage: Option<Storage>,
    random: Random,
}

impl Sounds {
    pub(super) fn new(
        storage: Option<&Storage>,
        encoder: Box<dyn SoundEncoder>,
        seed: u64,
    ) -> Sounds {
        let mut random = Random::new(seed);
        Sounds {
            copies: Copies::new(storage.is_some(), random.bits()),
            encoder,
            table: Arc::default(),
            revision: 0,
            listed_at: Instant::default(),
            disk_queue: None,
            storage: storage.cloned(),
            random,
        }
    }

    /// This node's copy of the stored or built-in sound with this name. It is cheap, and never blocks.
    pub(super) fn get(&self, name: &str) -> Option<Packets> {
        match self.copies.by_name(name) {
            Some(stored) => Some(Arc::clone(stored.packets())),
            None => self.encoder.built_in(name),
        }
    }

    /// What a bell with this sound rings: the built-in bell if the sound is missing.
    pub(super) fn for_bell(&self, name: &str) -> Option<Packets> {
        let is_loading = self.copies.has_room_for(name) && self.copies.is_reading();
        let stand_in = || {
            self.encoder
                .built_in(BELL)
                .filter(|_| !is_loading && !BuiltIn::exists(name))
        };
        self.get(name).or_else(stand_in)
    }

    /// Each of the timetable's sounds, with this node's copy if it has one.
    pub(super) fn recordings(&self, table: &Timetable) -> Vec<(String, Option<Recording>)> {
        let copy = |sound: &Sound| (sound.name.clone(), self.copies.by_id(sound.id).cloned());
        table.sounds.iter().map(copy).collect()
    }

    /// The names of the sounds that this node's disk has refused.
    fn unstored(&self) -> Vec<String> {
        let sounds = self.table.sounds.iter();
        let unstored = sounds.filter(|sound| self.copies.is_unstored(sound.id));
        unstored.map(|sound| sound.name.clone()).collect()
    }

    /// Starts to encode a built-in sound that no rule may name.
    pub(super) fn prepare(&mut self, name: &str) -> Result<(), ThreadError> {
        self.encoder.prepare(name)
    }

    /// The digest of the sounds that this node holds.
    pub(super) fn digest(&self) -> u64 {
        self.copies.digest()
    }

    /// The conditions of the sounds that running rooms lack.
    pub(super) fn conditions(
        &self,
        table: &Timetable,
        site: &Site,
        now: Instant,
    ) -> Vec<Condition> {
        let is_new = now < self.listed_at + COPIED_WITHIN;
        let mut conditions = Vec::new();
        for Sound { name, id, .. } in &table.sounds {
            if !self.copies.has_room_for(name) {
                conditions.push(Condition::new(
                    Code::CannotRing,
                    format!(
                        "the sound {name} is not copied, because the sounds exceed their limit"
                    ),
                    Wording::with_command(
                        "remove one",
                        " with lanradio schedule sound remove NAME",
                    ),
                ));
            } else if !is_new && self.copies.is_lost(*id) {
                conditions.push(Condition::new(
                    Code::CannotRing,
                    format!("no running computer has the sound {name}, so a built-in one rings in its place"),
                    Wording::with_command("switch on one that stores it, or upload the file again", " with lanradio schedule sound replace NAME FILE"),
                ));
            }
        }
        let available = self.copies.available_digest();
        // A room that has just started is still fetching its sounds.
        let others = site
            .neighbours()
            .filter(|node| node.age(now) >= COPIED_WITHIN);
        let lacking: BTreeSet<_> = others
            .map(|node| &node.presence)
            .chain([site.presence()])
            .filter(|room| room.speaker.is_some() && room.sounds != available)
            .map(|room| &*room.name)
            .collect();
        if let Some(rooms) = list(lacking.into_iter()).filter(|_| !is_new && available != 0) {
            let text = format!("some sounds have not reached {rooms}");
            let remedy = Wording::with_command(
                "if this lasts, check the network",
                ", or run lanradio doctor there",
            );
            conditions.push(Condition::new(Code::CannotRing, text, remedy).about("sounds"));
        }
        conditions
    }

    /// The file of a sound, for another node.
    pub(super) fn file(&self, id: SoundId) -> Result<Vec<u8>, RequestError> {
        match self.copies.by_id(id) {
            Some(recording) => Ok(recording.to_file()),
            None => Err(RequestError::new(
                ErrorCode::NotFound,
                format!("this node does not have the sound {id}; ask another one"),
            )),
        }
    }

    /// The timetable's entry for an upload.
    pub(super) fn entry_for(
        &self,
        upload: &Encoded,
        table: &Timetable,
    ) -> Result<Sound, RequestError> {
        entry_for(
            &upload.recording,
            &upload.name,
            upload.replaces,
            table,
            &self.copies,
        )
        .map_err(|refusal| {
            RequestError::new(
                ErrorCode::InvalidRequest,
                RequestError::from(refusal).wording(),
            )
        })
    }

    /// Keeps an uploaded or restored sound that `table` has just listed.
    pub(super) fn handle_recording(
        &mut self,
        recording: &Recording,
        table: &Arc<Timetable>,
        site: &Site,
        now: Instant,
        outputs: &mut Outputs,
    ) {
        self.follow(table, site, now, outputs);
        self.copies.handle_recording(recording, now);
        self.handle_timeout(table, site, now, outputs);
    }

    /// Takes the result of the request for a sound.
    pub(super) fn handle_fetched(&mut self, fetched: &Fetched, now: Instant) {
        let file = fetched.result.as_deref().map_err(|error| match error {
            FetchError::Refused { status: 404, .. } => FetchFailure::NotHeld,
            _ => FetchFailure::Other,
        });
        self.copies.handle_fetched(file, now);
    }

    /// Fetches and stores the sounds that `table` lists.
    pub(super) fn handle_timeout(
        &mut self,
        table: &Arc<Timetable>,
        site: &Site,
        now: Instant,
        outputs: &mut Outputs,
    ) {
        self.follow(table, site, now, outputs);
        self.poll_disk(now);
        while let Some(output) = self.copies.poll_output(now) {
            match output {
                sounds::Output::Disk(job) => self.start_job(job, now),
                sounds::Output::Fetch(peer, sound) => {
                    outputs.push_back(Output::Fetch(request_for(&sound, peer, self.random.bits())))
                }
            }
        }
        if self.digest() != site.presence().sounds {
            outputs.push_back(Output::Presence);
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.copies.poll_timeout()
    }

    /// Tells the copies what has changed in the timetable and among the nodes.
    fn follow(&mut self, table: &Arc<Timetable>, site: &Site, now: Instant, outputs: &mut Outputs) {
        let before = std::mem::replace(&mut self.table, Arc::clone(table));
        let has_new_table = !Arc::ptr_eq(&before, table);
        let has_new_site =
            std::mem::replace(&mut self.revision, site.revision()) != site.revision();
        if has_new_table && before.sounds != table.sounds {
            let former = Timetable::former_sounds(site.document());
            self.copies.handle_former(former.map(|sound| sound.id));
            self.copies.handle_listed(&table.sounds, now);
            self.listed_at = now;
        }
        if (has_new_table || has_new_site) && !table.sounds.is_empty() {
            let reachable = site
                .neighbours()
                .filter(|node| node.presence.http_port != 0);
            let peers = reachable.map(|node| Peer {
                process: node.process,
                addr: at_port(node.addr, node.presence.http_port),
                digest: node.presence.sounds,
            });
            self.copies.handle_peers(peers, now);
        }
        if has_new_table {
            self.prepare_built_in(table, outputs);
        }
    }

    /// Encodes the built-in sounds that the rules name or may need, including disabled rules, which can be tried out.
    fn prepare_built_in(&mut self, table: &Timetable, outputs: &mut Outputs) {
        let of_rules = table.rules.iter().filter_map(|rule| match &rule.action {
            Action::Announce(sound) if BuiltIn::exists(sound) => Some(&**sound),
            Action::Announce(_) => Some(BELL),
            _ => None,
        });
        let of_alarm = table.alarm.iter().flat_map(|alarm| [&*alarm.sound, SIREN]);
        let started = of_alarm
            .chain(of_rules)
            .try_for_each(|name| self.encoder.prepare(name));
        if let Err(error) = started {
            outputs.push_back(Notice::Warning(error.to_string()).into());
        }
    }

    fn poll_disk(&mut self, now: Instant) {
        match (
            self.disk_queue
                .as_mut()
                .and_then(|disk_queue| disk_queue.poll(now)),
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
        if let (None, Some(storage)) = (&self.disk_queue, &self.storage) {
            self.disk_queue = storage.disk_queue("sounds").ok();
        }
        let work = move |disk: &dyn Disk| files::run(&job, disk);
        if !self
            .disk_queue
            .as_mut()
            .is_some_and(|disk_queue| disk_queue.submit(now, work))
        {
            self.copies.handle_written(false, now);
        }
    }
}

/// The request for a sound's file.
fn request_for(sound: &Sound, peer: Peer, key: u64) -> Job {
    Job {
        key,
        addr: peer.addr,
        path: format!("/api/v1/schedule/sounds/{}", sound.id),
        body: None,
        limit_bytes: sound.bytes as usize,
        timeout: STALL_TIMEOUT,
    }
}
