//! The threads on which a resident's disk work runs.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};

use super::{Executor, Folder, Job, MAX_JOBS, Worker};
use lanradio_sys::thread::{self, ThreadError};
use lanradio_sys::wait::Waker;

/// A resident node's folder, for any thread that may block. It is set once the folder has been found and locked.
pub(crate) type SharedFolder = Arc<OnceLock<Folder>>;

/// Gives each disk queue a thread, which works in the resident's folder.
pub(crate) struct DiskThreads {
    folder: SharedFolder,
    waker: Waker,
}

struct DiskThread {
    jobs: Sender<Job>,
    ended: Receiver<()>,
}

impl DiskThreads {
    /// Starts to look for the folder with `open`, on a thread of its own. `waker` fires whenever a job ends.
    pub(crate) fn start(
        open: impl FnOnce() -> Folder + Send + 'static,
        waker: Waker,
    ) -> Result<DiskThreads, ThreadError> {
        let folder = Arc::new(OnceLock::new());
        let found = Arc::clone(&folder);
        thread::spawn("storage", move || {
            let _ = found.set(open());
        })?;
        Ok(DiskThreads { folder, waker })
    }

    /// The folder, for work that has a thread of its own instead of a disk queue.
    pub(crate) fn folder(&self) -> SharedFolder {
        Arc::clone(&self.folder)
    }
}

/// Looks for its folder only when its one disk queue is started, so a node that stores nothing has no thread and no folder.
pub(crate) struct OnDemand<F> {
    pub(crate) open: F,
    pub(crate) waker: Waker,
}

impl<F: FnOnce() -> Folder + Clone + Send + 'static> Executor for OnDemand<F> {
    fn start(&self, name: &str) -> Result<Box<dyn Worker>, ThreadError> {
        DiskThreads::start(self.open.clone(), self.waker.clone())?.start(name)
    }
}

impl Executor for DiskThreads {
    fn start(&self, name: &str) -> Result<Box<dyn Worker>, ThreadError> {
        let (jobs, waiting) = bounded::<Job>(MAX_JOBS);
        let (end, ended) = bounded(MAX_JOBS);
        let folder = self.folder();
        let waker = self.waker.clone();
        thread::spawn(name, move || {
            for job in waiting {
                job(folder.wait());
                // This fails only if the node has exited.
                let _ = end.send(());
                waker.wake();
            }
        })?;
        Ok(Box::new(DiskThread { jobs, ended }))
    }
}

impl Worker for DiskThread {
    fn submit(&mut self, job: Job) -> bool {
        self.jobs.try_send(job).is_ok()
    }

    fn wait(&mut self, timeout: Duration) -> bool {
        if timeout.is_zero() {
            self.ended.try_recv().is_ok()
        } else {
            self.ended.recv_timeout(timeout).is_ok()
        }
    }
}
