//! The files of a resident node.
//!
//! A disk may be full, read-only or hang, and none of that may stop the music. All disk work therefore runs in jobs on the threads of
//! [`DiskQueue`]s, and the node's thread only polls for results. Every failure ends up in one place, [`Storage::report`].

pub(crate) mod disk;
pub(crate) mod folder;
pub(crate) mod identity;
pub(crate) mod plain;
pub(crate) mod site_file;
pub(crate) mod slots;
pub(crate) mod threads;

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};

pub(crate) use disk::Disk;
pub(crate) use folder::{Folder, Format, StorageError};
use lanradio_sys::thread::ThreadError;
use lanradio_wire::site::Cause;
use lanradio_wire::time::Instant;
pub(crate) use threads::SharedFolder;

/// Jobs that a disk queue holds, including those whose results have not been polled.
const MAX_JOBS: usize = 16;
/// A disk that takes this long for one job counts as hung.
pub(crate) const HANGS_AFTER: Duration = Duration::from_secs(10);
/// A kind of error is reported again only after it has not occurred for this long.
const QUIET_FOR: Duration = Duration::from_hours(24);
/// The disk counts as failing for this long after an error. A write that has failed is retried sooner.
const FAILING_FOR: Duration = Duration::from_secs(35);

/// A piece of disk work.
pub(crate) type Job = Box<dyn FnOnce(&dyn Disk) + Send>;

/// Provides the workers of the disk queues.
pub(crate) trait Executor {
    /// Starts a worker.
    fn start(&self, name: &str) -> Result<Box<dyn Worker>, ThreadError>;
}

/// Runs jobs in order, in the background.
pub(crate) trait Worker {
    /// Queues a job. Returns false if the worker has stopped.
    fn submit(&mut self, job: Job) -> bool;
    /// Waits up to `timeout` for the oldest job to end, and returns whether it has.
    fn wait(&mut self, timeout: Duration) -> bool;
}

/// A resident node's disk. Clones share it.
#[derive(Clone)]
pub(crate) struct Storage {
    executor: Rc<dyn Executor>,
    warnings: Rc<RefCell<Warnings>>,
}

/// The pending warnings about the disk, and their rate limit.
#[derive(Default)]
struct Warnings {
    unreported: VecDeque<String>,
    /// When each kind of error last occurred.
    last_at: [Option<Instant>; 3],
    /// The latest error that keeps the disk from storing things, and its time.
    failure: Option<(Cause, Instant)>,
    is_in_memory: bool,
    is_exposed: bool,
}

impl Storage {
    pub(crate) fn new(executor: impl Executor + 'static) -> Storage {
        Storage {
            executor: Rc::new(executor),
            warnings: Rc::default(),
        }
    }

    /// Starts a disk queue, which runs jobs in order. Work that must not wait for other work needs its own disk queue.
    pub(crate) fn disk_queue<T>(&self, name: &str) -> Result<DiskQueue<T>, ThreadError> {
        let (done, results) = bounded(MAX_JOBS);
        Ok(DiskQueue {
            worker: self.executor.start(name)?,
            done,
            results,
            pending: 0,
            busy_since: Instant::default(),
            storage: self.clone(),
        })
    }

    /// Records an error that a job has worked around, such as a damaged file. Disk queues record the errors that jobs return.
    pub(crate) fn report(&self, error: &StorageError, now: Instant) {
        let kind = match error {
            StorageError::Io { .. }
            | StorageError::Hangs
            | StorageError::NoFolder
            | StorageError::NoRoomForSongs => 0,
            StorageError::Damaged(_) => 1,
            StorageError::Newer(_) => 2,
        };
        if let Some(cause) = error.cause() {
            self.record_failure(cause, now);
        }
        let mut warnings = self.warnings.borrow_mut();
        if warnings.last_at[kind]
            .replace(now)
            .is_none_or(|at| now.since(at) >= QUIET_FOR)
        {
            warnings.unreported.push_back(error.to_string());
        }
    }

    /// Records that nothing can be stored at present.
    fn record_failure(&self, cause: Cause, now: Instant) {
        self.warnings.borrow_mut().failure = Some((cause, now));
    }

    /// Why the disk cannot store anything at present.
    pub(crate) fn failure(&self, now: Instant) -> Option<Cause> {
        let (cause, at) = self.warnings.borrow().failure?;
        (now.since(at) < FAILING_FOR).then_some(cause)
    }

    /// Whether the files are only in memory, as under an overlay file system.
    pub(crate) fn is_in_memory(&self) -> bool {
        self.warnings.borrow().is_in_memory
    }

    /// Whether other users can read the files.
    pub(crate) fn is_exposed(&self) -> bool {
        self.warnings.borrow().is_exposed
    }

    /// The next warning for the user. There is one for a failing disk, one for damaged files and one for newer files.
    pub(crate) fn poll_warning(&self) -> Option<String> {
        self.warnings.borrow_mut().unreported.pop_front()
    }
}

/// A queue of disk jobs whose results are of type `T`.
pub(crate) struct DiskQueue<T> {
    worker: Box<dyn Worker>,
    done: Sender<Result<T, StorageError>>,
    results: Receiver<Result<T, StorageError>>,
    pending: usize,
    /// When the running job began, as far as this side can tell.
    busy_since: Instant,
    storage: Storage,
}

impl<T: Send + 'static> DiskQueue<T> {
    /// Queues a job. Returns false, and drops the job, if the disk queue is full.
    pub(crate) fn submit(
        &mut self,
        now: Instant,
        job: impl FnOnce(&dyn Disk) -> Result<T, StorageError> + Send + 'static,
    ) -> bool {
        let done = self.done.clone();
        // Sending fails only if the node has exited.
        let job = move |disk: &dyn Disk| drop(done.send(job(disk)));
        let is_taken = self.pending < MAX_JOBS && self.worker.submit(Box::new(job));
        if self.pending == 0 {
            self.busy_since = now;
        }
        self.pending += usize::from(is_taken);
        is_taken
    }

    /// The result of the oldest job, if that has ended. Call it at least once a second, so that a hanging disk is reported.
    pub(crate) fn poll(&mut self, now: Instant) -> Option<Result<T, StorageError>> {
        self.wait(now, Duration::ZERO)
    }

    /// Like [`DiskQueue::poll`], but blocks for up to `timeout`. It is for the start and the exit of a node, when nothing plays.
    pub(crate) fn wait(
        &mut self,
        now: Instant,
        timeout: Duration,
    ) -> Option<Result<T, StorageError>> {
        if self.pending == 0 {
            return None;
        }
        let has_ended = self.worker.wait(timeout);
        let result = has_ended.then(|| self.results.try_recv().ok()).flatten();
        let Some(result) = result else {
            if self.hangs(now) {
                self.storage.report(&StorageError::Hangs, now);
            }
            return None;
        };
        self.pending -= 1;
        self.busy_since = now;
        if let Err(error) = &result {
            self.storage.report(error, now);
        }
        Some(result)
    }

    /// Whether all jobs have ended, and their results have been taken.
    pub(crate) fn is_idle(&self) -> bool {
        self.pending == 0
    }

    /// Whether the running job has taken far too long.
    pub(crate) fn hangs(&self, now: Instant) -> bool {
        self.has_run_for(HANGS_AFTER, now)
    }

    fn has_run_for(&self, duration: Duration, now: Instant) -> bool {
        self.pending > 0 && now.since(self.busy_since) >= duration
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LONG: Duration = Duration::from_secs(60);

    fn storage() -> Storage {
        let waker = lanradio_sys::wait::Waiter::new().unwrap().waker();
        Storage::new(threads::DiskThreads::start(Folder::missing, waker).unwrap())
    }

    #[test]
    fn failing_disk_is_reported_once_across_disk_queues() {
        let storage = storage();
        let now = Instant::default();
        for name in ["one", "other"] {
            let mut disk_queue = storage.disk_queue::<()>(name).unwrap();
            assert!(disk_queue.submit(now, |_| Err(StorageError::NoFolder)));
            assert!(disk_queue.wait(now, LONG).unwrap().is_err());
        }
        assert!(storage.poll_warning().is_some());
        assert_eq!(storage.poll_warning(), None);
    }

    #[test]
    fn hanging_disk_blocks_nobody_and_is_reported_once() {
        let storage = storage();
        let start = Instant::default();
        let mut disk_queue = storage.disk_queue("slow").unwrap();
        let (release, blocked) = bounded::<()>(0);
        disk_queue.submit(start, move |_| Ok(blocked.recv().is_err()));
        let taken = (0..100).filter(|_| disk_queue.submit(start, |_| Ok(false)));
        assert_eq!(taken.count(), MAX_JOBS - 1);
        assert!(disk_queue.poll(start + HANGS_AFTER / 2).is_none());
        assert_eq!(storage.poll_warning(), None);
        for later in [HANGS_AFTER, 2 * HANGS_AFTER] {
            assert!(disk_queue.poll(start + later).is_none());
        }
        assert!(storage.poll_warning().unwrap().contains("not responding"));
        assert_eq!(storage.poll_warning(), None);
        drop(release);
        assert!(disk_queue.wait(start + LONG, LONG).unwrap().unwrap());
        assert!(!disk_queue.hangs(start + LONG));
    }
}
