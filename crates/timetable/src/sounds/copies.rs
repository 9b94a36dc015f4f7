//! One node's copies of the sounds. It fetches the sounds that the timetable lists, and drops those that neither it nor an undo needs.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::disk::{Disk, DiskJob};
use super::holders::{Digests, Holders, Peer};
use super::recording::{MAX_SOUND_BYTES, Recording};
use crate::table::{MAX_SOUNDS, MAX_SOUNDS_BYTES, Sound, SoundId};
use lanradio_wire::time::Instant;

/// The maximum number of sounds that a node holds. Two halves of a partitioned site may each have added the full allowance.
pub const MAX_COPIES: usize = 2 * MAX_SOUNDS;
/// The maximum total size of the sounds, which is doubled for the same reason.
const MAX_TOTAL_BYTES: u32 = 2 * MAX_SOUNDS_BYTES as u32;
/// A file whose sound is not listed is kept this long, because the node's document may be incomplete.
const STRAY_KEPT: Duration = Duration::from_secs(600);

/// The most removed or replaced sounds that are kept for an undo.
const MAX_FORMER: usize = 16;

/// What the owner of the [`Copies`] has to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Run this job on the disk.
    Disk(DiskJob),
    /// Request a sound's file, for [`Copies::handle_fetched`]. Only one request runs at a time.
    Fetch(Peer, Sound),
}

/// Why a fetch has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FetchFailure {
    /// The node does not hold the sound.
    NotHeld,
    /// The node did not answer, or refused for another reason.
    Other,
}

/// One node's copies of the sounds. Its maps are keyed by lower-case name.
#[derive(Debug)]
pub struct Copies {
    /// The timetable's sounds that fit within the limits.
    listed: BTreeMap<String, Sound>,
    /// The sounds' contents. A replaced sound keeps its old contents until the new ones arrive.
    held: BTreeMap<String, Recording>,
    /// The names under which the sounds that an undo could bring back are held.
    former: BTreeSet<String>,
    /// When to drop the files that were read from the disk but are still not listed.
    strays_until: Option<Instant>,
    digests: Digests,
    holders: Holders,
    fetching: Option<(Peer, SoundId)>,
    /// `None` unless the node is resident.
    disk: Option<Disk>,
    /// True once the timetable has listed a sound. Until then, the disk is not touched.
    is_in_use: bool,
    /// When there may next be work to do.
    due_at: Option<Instant>,
}

impl Copies {
    /// A node without sounds. `seed` should differ between the nodes.
    pub fn new(is_resident: bool, seed: u64) -> Copies {
        Copies {
            listed: BTreeMap::new(),
            held: BTreeMap::new(),
            former: BTreeSet::new(),
            strays_until: None,
            digests: Digests::default(),
            holders: Holders::new(seed),
            fetching: None,
            disk: is_resident.then(Disk::default),
            is_in_use: false,
            due_at: None,
        }
    }

    /// Updates the list of the sounds that an undo could bring back, the latest first. Call it before [`Copies::handle_listed`].
    pub fn handle_former(&mut self, ids: impl Iterator<Item = SoundId>) {
        let mut outdated = std::mem::take(&mut self.former);
        for id in ids.take(MAX_FORMER) {
            // No sound has a control character in its name.
            let name = format!("\n{id}");
            if let Some(recording) = self.by_id(id) {
                self.held.insert(name.clone(), recording.clone());
            }
            outdated.remove(&name);
            self.former.insert(name);
        }
        self.held.retain(|name, _| !outdated.contains(name));
    }

    /// Updates the list of the timetable's sounds.
    pub fn handle_listed(&mut self, sounds: &[Sound], now: Instant) {
        let mut free = MAX_TOTAL_BYTES;
        let fitting = sounds.iter().filter(|sound| {
            let fits = sound.bytes <= free.min(MAX_SOUND_BYTES);
            free -= if fits { sound.bytes } else { 0 };
            fits
        });
        let keyed = fitting.map(|sound| (sound.name.to_lowercase(), sound.clone()));
        let before = std::mem::replace(&mut self.listed, keyed.take(MAX_COPIES).collect());
        let is_removed =
            |name: &String| before.contains_key(name) && !self.listed.contains_key(name);
        self.held.retain(|name, _| !is_removed(name));
        let ids: BTreeSet<_> = self.listed.values().map(|sound| sound.id).collect();
        self.holders.retain(|id| ids.contains(id));
        self.is_in_use |= !self.listed.is_empty();
        self.handle_change(now);
    }

    /// Updates the list of other running nodes.
    pub fn handle_peers(&mut self, peers: impl IntoIterator<Item = Peer>, now: Instant) {
        self.holders.update(peers);
        if !self.is_complete() {
            self.due_at = Some(now);
        }
    }

    /// Takes a sound that was fetched or uploaded, if it is listed.
    pub fn handle_recording(&mut self, recording: &Recording, now: Instant) {
        for (name, _) in self
            .listed
            .iter()
            .filter(|(_, sound)| sound.id == recording.id())
        {
            self.held.insert(name.clone(), recording.clone());
        }
        self.handle_change(now);
    }

    /// Handles the result of the last [`Output::Fetch`].
    pub fn handle_fetched(&mut self, file: Result<&[u8], FetchFailure>, now: Instant) {
        let Some((peer, id)) = self.fetching.take() else {
            return;
        };
        match file.map(Recording::parse) {
            Ok(Some(recording)) if recording.id() == id => {
                self.holders.handle_success(peer);
                self.handle_recording(&recording, now);
            }
            // A node that claims to hold everything is asked again, because its digest will not change.
            Err(FetchFailure::NotHeld) if peer.digest != self.digests.all => {
                self.holders.handle_denial(peer, id);
            }
            _ => self.holders.handle_failure(peer, now),
        }
        self.due_at = Some(now);
    }

    /// Handles the end of [`DiskJob::Read`], with the intact files that it found.
    pub fn handle_read(&mut self, files: Vec<(String, Recording)>, now: Instant) {
        if let Some(disk) = &mut self.disk {
            disk.handle_read(&files);
        }
        for (name, recording) in files {
            if !self.listed.contains_key(&name) {
                self.strays_until = Some(now + STRAY_KEPT);
            }
            self.held.entry(name).or_insert(recording);
        }
        self.handle_change(now);
    }

    /// Handles the end of a write or a removal.
    pub fn handle_written(&mut self, has_succeeded: bool, now: Instant) {
        if let Some(disk) = &mut self.disk {
            disk.handle_written(has_succeeded, now);
        }
        self.due_at = Some(now);
    }

    /// The next action for the node to perform.
    pub fn poll_output(&mut self, now: Instant) -> Option<Output> {
        self.poll_timeout().filter(|at| *at <= now)?;
        if self.strays_until.take_if(|until| *until <= now).is_some() {
            self.held
                .retain(|name, _| self.listed.contains_key(name) || self.former.contains(name));
        }
        if let Some(job) = self
            .disk
            .as_mut()
            .and_then(|disk| disk.poll_job(&self.held, now))
        {
            return Some(Output::Disk(job));
        }
        let is_free = self.fetching.is_none() && !self.is_reading();
        let offers = self.missing().filter(|_| is_free).filter_map(|sound| {
            let (at, peer) = self.holders.choose(sound.id, self.digests, now)?;
            Some((at, peer, sound))
        });
        let next = offers.min_by_key(|(at, peer, _)| (*at, peer.digest != self.digests.all));
        if let Some((_, peer, sound)) = next.filter(|(at, ..)| *at <= now) {
            let sound = sound.clone();
            self.fetching = Some((peer, sound.id));
            return Some(Output::Fetch(peer, sound));
        }
        let disk = self.disk.as_ref().and_then(Disk::poll_timeout);
        let deadlines = [next.map(|(at, ..)| at), disk, self.strays_until];
        self.due_at = deadlines.into_iter().flatten().min();
        None
    }

    /// When [`Copies::poll_output`] is due.
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.due_at.filter(|_| self.is_in_use)
    }

    /// The contents to play for a listed name. If the sound was just replaced, they may still be the old ones.
    pub fn by_name(&self, name: &str) -> Option<&Recording> {
        let name = name.to_lowercase();
        self.listed.get(&name).and(self.held.get(&name))
    }

    /// The copy with this id.
    pub fn by_id(&self, id: SoundId) -> Option<&Recording> {
        self.held.values().find(|recording| recording.id() == id)
    }

    /// The digest of the listed sounds that this node holds; 0 if it holds none.
    pub fn digest(&self) -> u64 {
        self.digests.own
    }

    /// The digest that a node would have if it held every sound that is available from a running node.
    pub fn available_digest(&self) -> u64 {
        digest_of(self.listed.values().filter(|sound| !self.is_lost(sound.id)))
    }

    /// True if this node lacks the sound, and no running node can supply it.
    pub fn is_lost(&self, id: SoundId) -> bool {
        let holder = self.holders.choose(id, self.digests, Instant::default());
        self.by_id(id).is_none() && holder.is_none() && !self.is_reading()
    }

    /// Whether the timetable's sound with this name is within the limits.
    pub fn has_room_for(&self, name: &str) -> bool {
        self.listed.contains_key(&name.to_lowercase())
    }

    /// Whether this node holds all listed sounds.
    pub fn is_complete(&self) -> bool {
        self.digests.own == self.digests.all
    }

    /// Whether this node holds the sound only in memory, because its disk is full or failing.
    pub fn is_unstored(&self, id: SoundId) -> bool {
        self.by_id(id).is_some() && self.disk.as_ref().is_some_and(|disk| disk.has_refused(id))
    }

    /// Whether a read or a write is running.
    pub fn is_disk_busy(&self) -> bool {
        self.is_in_use && self.disk.as_ref().is_some_and(Disk::is_busy)
    }

    /// Whether sounds may still come from the disk. A disk that hangs is not waited for.
    pub fn is_reading(&self) -> bool {
        self.disk.as_ref().is_some_and(Disk::is_awaited)
    }

    fn missing(&self) -> impl Iterator<Item = &Sound> {
        self.listed
            .values()
            .filter(|sound| self.by_id(sound.id).is_none())
    }

    /// Shares contents between names that list the same sound, and recomputes the digests.
    fn handle_change(&mut self, now: Instant) {
        let found = self
            .listed
            .iter()
            .filter_map(|(name, sound)| Some((name.clone(), self.by_id(sound.id)?.clone())));
        let found: Vec<_> = found.collect();
        self.digests = Digests {
            all: digest_of(self.listed.values()),
            own: digest_of(found.iter().filter_map(|(name, _)| self.listed.get(name))),
        };
        self.held.extend(found);
        self.due_at = Some(now);
    }
}

fn digest_of<'a>(sounds: impl Iterator<Item = &'a Sound>) -> u64 {
    let ids: BTreeSet<_> = sounds.map(|sound| sound.id).collect();
    ids.iter()
        .fold(0, |digest, id| digest ^ u128::from_le_bytes(id.0) as u64)
}
