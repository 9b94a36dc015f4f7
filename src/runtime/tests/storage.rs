//! A resident's disk in memory, which can be slow, fail, and lose power in the middle of a write.

use std::cell::{RefCell, RefMut};
use std::collections::{BTreeMap, VecDeque};
use std::io::ErrorKind;
use std::rc::Rc;
use std::time::Duration;

use super::world::Ether;
use crate::base::storage::disk::{Disk, Listed};
use crate::base::storage::{Executor, Format, Job, StorageError, Worker};
use lanradio_core::station::random::Random;
use lanradio_sys::thread::ThreadError;
use lanradio_wire::time::Instant;

const BLOCK_BYTES: usize = 4_096;
/// The longest time that a slow card takes for a job: two syncs of six seconds.
const SLOWEST_MS: u64 = 12_000;

/// The disk of one computer. Clones share it, so it outlasts its node.
#[derive(Clone, Default)]
pub(super) struct Card(Rc<RefCell<Contents>>);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Fault {
    #[default]
    None,
    /// Each job takes seconds, and succeeds.
    Slow,
    /// Writes fail, and an append leaves half of its bytes.
    Full,
    ReadOnly,
    /// No job ever finishes.
    Hangs,
}

#[derive(Default)]
pub(super) struct Contents {
    /// The format version and the bytes of each file.
    pub(super) files: BTreeMap<String, (u32, Vec<u8>)>,
    /// Identifies the computer that the disk belongs to.
    serial_number: Option<u64>,
    pub(super) fault: Fault,
    /// Other users can read the files.
    pub(super) is_exposed: bool,
    /// If set, the power fails during the next write, and this number decides how much of it reaches the disk.
    pub(super) tears_at: Option<usize>,
    /// The bytes written to queues, in whole blocks.
    pub(super) queue_bytes: usize,
    pub(super) songs_written: usize,
    /// The bytes written to all files, in whole blocks.
    pub(super) bytes_written: usize,
}

impl Card {
    pub(super) fn contents(&self) -> RefMut<'_, Contents> {
        self.0.borrow_mut()
    }

    /// The names of the files in a folder.
    pub(super) fn names(&self, folder: &str) -> Vec<String> {
        let files = self.list(folder).unwrap().into_iter();
        files
            .map(|file| format!("{folder}/{}", file.name))
            .collect()
    }

    /// The serial number of the card's computer. A card that has never been used adopts `new`.
    pub(super) fn serial_number(&self, new: u64) -> u64 {
        *self.contents().serial_number.get_or_insert(new)
    }

    fn check_writable(&self, name: &str, format: Format) -> Result<(), StorageError> {
        let contents = self.contents();
        match contents.files.get(name) {
            Some((version, _)) if *version > format.version => {
                Err(StorageError::Newer(name.into()))
            }
            _ if contents.fault == Fault::ReadOnly => {
                Err(failure(name, ErrorKind::ReadOnlyFilesystem))
            }
            _ => Ok(()),
        }
    }
}

impl Disk for Card {
    fn read(&self, name: &str, format: Format, _: u64) -> Result<Option<Vec<u8>>, StorageError> {
        match self.contents().files.get(name) {
            Some((version, _)) if *version > format.version => {
                Err(StorageError::Newer(name.into()))
            }
            file => Ok(file.map(|(_, bytes)| bytes.clone())),
        }
    }

    fn replace(&self, name: &str, format: Format, bytes: &[u8]) -> Result<(), StorageError> {
        self.check_writable(name, format)?;
        let contents = &mut *self.contents();
        if contents.fault == Fault::Full {
            return Err(failure(name, ErrorKind::StorageFull));
        }
        contents.bytes_written += bytes.len().next_multiple_of(BLOCK_BYTES) + BLOCK_BYTES;
        if name.starts_with("songs/") {
            contents.songs_written += 1;
        } else if name.starts_with("queues/") {
            contents.queue_bytes += bytes.len().next_multiple_of(BLOCK_BYTES) + BLOCK_BYTES;
        }
        let (name, bytes) = match contents.tears_at {
            Some(at) => (format!("{name}.new"), &bytes[..at % bytes.len().max(1)]),
            None => (name.into(), bytes),
        };
        contents.files.insert(name, (format.version, bytes.into()));
        Ok(())
    }

    fn append(&self, name: &str, bytes: &[u8]) -> Result<(), StorageError> {
        let contents = &mut *self.contents();
        if contents.fault == Fault::ReadOnly {
            return Err(failure(name, ErrorKind::ReadOnlyFilesystem));
        }
        let file = contents.files.get_mut(name);
        let (_, file) = file.ok_or_else(|| failure(name, ErrorKind::NotFound))?;
        let first_block = file.len() / BLOCK_BYTES;
        let end = file.len() + bytes.len();
        let is_full = contents.fault == Fault::Full;
        contents.bytes_written += (end.div_ceil(BLOCK_BYTES) - first_block) * BLOCK_BYTES;
        if name.starts_with("queues/") {
            contents.queue_bytes += (end.div_ceil(BLOCK_BYTES) - first_block) * BLOCK_BYTES;
        }
        let written = contents.tears_at.or(is_full.then_some(bytes.len() / 2));
        file.extend(&bytes[..written.map_or(bytes.len(), |at| at % bytes.len())]);
        // The file's length may reach the disk before its data.
        if contents.tears_at.is_some_and(|at| at % 2 == 0) {
            file.resize(end, 0);
        }
        if is_full {
            Err(failure(name, ErrorKind::StorageFull))
        } else {
            Ok(())
        }
    }

    fn remove(&self, name: &str, format: Format) -> Result<(), StorageError> {
        self.check_writable(name, format)?;
        self.contents().files.remove(name);
        Ok(())
    }

    fn keep_backup(&self, name: &str, bytes: &[u8]) -> Result<std::path::PathBuf, StorageError> {
        let name = format!("backups/{name}");
        self.replace(
            &name,
            Format {
                kind: "backup",
                version: 0,
            },
            bytes,
        )?;
        Ok(name.into())
    }

    fn probe(&self, name: &str) -> Result<(), StorageError> {
        match self.contents().fault {
            Fault::Full => Err(failure(name, ErrorKind::StorageFull)),
            Fault::ReadOnly => Err(failure(name, ErrorKind::ReadOnlyFilesystem)),
            Fault::None | Fault::Slow | Fault::Hangs => Ok(()),
        }
    }

    fn list(&self, folder: &str) -> Result<Vec<Listed>, StorageError> {
        let listed = |(name, (_, bytes)): (&String, &(u32, Vec<u8>))| {
            let name = name.strip_prefix(folder)?.strip_prefix('/')?.into();
            Some(Listed {
                name,
                bytes: bytes.len() as u64,
                written_s: 0,
            })
        };
        Ok(self.contents().files.iter().filter_map(listed).collect())
    }

    fn free_bytes(&self) -> Option<u64> {
        None
    }

    fn is_exposed(&self) -> bool {
        self.contents().is_exposed
    }

    fn damaged(&self, name: &str) -> StorageError {
        StorageError::Damaged(name.into())
    }
}

/// Runs the disk jobs of one process, each of which takes a random time. Clones share their disk queues.
#[derive(Clone)]
pub(super) struct Controller {
    card: Card,
    ether: Rc<Ether>,
    disk_queues: Rc<RefCell<Vec<DiskQueue>>>,
    random: Rc<RefCell<Random>>,
}

#[derive(Default)]
struct DiskQueue {
    /// Each job with the time at which it ends.
    jobs: VecDeque<(Instant, Job)>,
    /// The jobs that have ended, and that nobody has waited for yet.
    ended: usize,
}

struct QueueWorker {
    controller: Controller,
    index: usize,
}

impl Controller {
    pub(super) fn new(card: Card, ether: Rc<Ether>, seed: u64) -> Controller {
        Controller {
            card,
            ether,
            disk_queues: Rc::default(),
            random: Rc::new(RefCell::new(Random::new(seed))),
        }
    }

    /// When the next job ends.
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let disk_queues = self.disk_queues.borrow();
        let ends = disk_queues
            .iter()
            .filter_map(|disk_queue| Some(disk_queue.jobs.front()?.0));
        ends.min().filter(|_| !self.hangs())
    }

    /// Runs the jobs that end by now, and returns whether there were any.
    pub(super) fn run_due_jobs(&self) -> bool {
        let now = self.ether.now();
        let is_due = self.poll_timeout().is_some_and(|at| at <= now);
        for disk_queue in self.disk_queues.borrow_mut().iter_mut().filter(|_| is_due) {
            while disk_queue.jobs.front().is_some_and(|(at, _)| *at <= now) {
                disk_queue.run_next(&self.card);
            }
        }
        is_due
    }

    /// The power fails during the oldest job of each disk queue, and the others never begin.
    pub(super) fn cut_power(&self) {
        for mut disk_queue in self
            .disk_queues
            .take()
            .into_iter()
            .filter(|_| !self.hangs())
        {
            self.card.contents().tears_at = Some(self.random.borrow_mut().bits() as usize);
            disk_queue.run_next(&self.card);
        }
        self.card.contents().tears_at = None;
    }

    fn hangs(&self) -> bool {
        self.card.contents().fault == Fault::Hangs
    }
}

impl DiskQueue {
    fn run_next(&mut self, card: &Card) {
        if let Some((_, job)) = self.jobs.pop_front() {
            job(card);
            self.ended += 1;
        }
    }
}

impl Executor for Controller {
    fn start(&self, _: &str) -> Result<Box<dyn Worker>, ThreadError> {
        let mut disk_queues = self.disk_queues.borrow_mut();
        disk_queues.push(DiskQueue::default());
        Ok(Box::new(QueueWorker {
            controller: self.clone(),
            index: disk_queues.len() - 1,
        }))
    }
}

impl Worker for QueueWorker {
    fn submit(&mut self, job: Job) -> bool {
        let now = self.controller.ether.now();
        let jobs = &mut self.controller.disk_queues.borrow_mut()[self.index].jobs;
        let begins = jobs.back().map_or(now, |(at, _)| now.max(*at));
        let bits = self.controller.random.borrow_mut().bits();
        let takes = Duration::from_millis(match self.controller.card.contents().fault {
            Fault::Slow => SLOWEST_MS - bits % (SLOWEST_MS / 2),
            _ => 1 + bits % 40,
        });
        jobs.push_back((begins + takes, job));
        true
    }

    /// A caller that blocks gets its result without any time passing, unless the disk hangs.
    fn wait(&mut self, timeout: Duration) -> bool {
        let disk_queue = &mut self.controller.disk_queues.borrow_mut()[self.index];
        if disk_queue.ended == 0 && !timeout.is_zero() && !self.controller.hangs() {
            disk_queue.run_next(&self.controller.card);
        }
        let has_ended = disk_queue.ended > 0;
        disk_queue.ended -= usize::from(has_ended);
        has_ended
    }
}

fn failure(name: &str, kind: ErrorKind) -> StorageError {
    StorageError::Io {
        action: "write",
        path: name.into(),
        source: kind.into(),
    }
}
