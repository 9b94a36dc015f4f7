//! The scanner: a thread that keeps the folder index of one offered folder up to date.
//!
//! It polls, because change notifications miss network shares and differ on every system. A poll only hashes the names, sizes and times
//! of the files (`stamp`). If that hash has changed, a pass finds the songs (`walk`), and reads the tags of the new ones (`reading`)
//! and the playlist files (`playlists`).

mod length;
mod pass;
mod playlists;
mod pulse;
mod reading;
mod root;
mod stamp;
#[cfg(test)]
mod tests;
mod walk;

use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, TryRecvError};

use super::omissions::Omissions;
use lanradio_catalog::{FolderIndex, FolderIndexBuilder};
use lanradio_core::doubling_delay::DoublingDelay;
use lanradio_sys::clock::Clock;
use lanradio_sys::system::trim_heap;
use lanradio_sys::thread;
pub(crate) use length::damage_of;
use pass::{Memory, Outcome, Pass};
pub(crate) use pulse::Pulse;
pub use reading::{artwork_of, record_of};
pub use root::Root;

/// The interval between polls. Changes must show within a minute, and this leaves half of it to read them and send them to other nodes.
const POLL_INTERVAL: Duration = Duration::from_secs(30);
/// The interval while the folder's disk is away. The folder is then empty, so frequent polls are cheap.
const AWAY_POLL_INTERVAL: Duration = Duration::from_secs(5);
/// The time until a long pass reports what it has found so far. It doubles with each report, because every node copies each one.
const FIRST_REPORT: Duration = Duration::from_millis(500);
const MAX_REPORT_INTERVAL: Duration = Duration::from_secs(60);

/// The state of an offered folder.
#[derive(Clone, Debug)]
pub struct Scan {
    /// Its songs, as they were last seen.
    pub index: Arc<FolderIndex>,
    /// False while the folder is missing or unreadable, or has not had songs yet, like an empty mount point.
    pub is_available: bool,
    /// True during the first pass, and during a later one that takes long.
    pub is_scanning: bool,
    /// What the latest finished pass has left out.
    pub omissions: Omissions,
}

/// The handle of a scanner's thread. Dropping it ends the thread without waiting for it, since a disk can hang.
#[derive(Debug)]
pub struct Scanner {
    rescans: Sender<()>,
    pub(crate) pulse: Pulse,
}

/// The state of the thread.
struct Follower<R> {
    root: Root,
    rescans: Receiver<()>,
    pulse: Pulse,
    /// A rescan was requested since the latest pass began.
    is_forced: bool,
    report: R,
    /// The last reported state.
    scan: Scan,
    memory: Memory,
    /// The stamp from before the latest complete pass.
    stamp: Option<u64>,
}

impl Scanner {
    /// Starts following `root`. `report` is called on the thread: at once, and then after each change.
    ///
    /// The first report has the `stored` folder index, whose files are read again only if they have changed, or if an older release has
    /// read them.
    ///
    /// # Errors
    /// If the system refuses a thread.
    pub fn start(
        root: Root,
        stored: Option<Arc<FolderIndex>>,
        report: impl FnMut(Scan) + Send + 'static,
    ) -> Result<Scanner, thread::ThreadError> {
        Scanner::polling(root, stored, report, POLL_INTERVAL)
    }

    /// Checks the folder now, and retries the files that could not be read.
    pub fn rescan(&self) {
        // If the channel is full, a rescan is already due.
        let _ = self.rescans.try_send(());
    }

    fn polling(
        root: Root,
        stored: Option<Arc<FolderIndex>>,
        report: impl FnMut(Scan) + Send + 'static,
        interval: Duration,
    ) -> Result<Scanner, thread::ThreadError> {
        let (sender, rescans) = crossbeam_channel::bounded(1);
        let pulse = Pulse::default();
        let scanner = Scanner {
            rescans: sender,
            pulse: pulse.clone(),
        };
        thread::spawn("library scan", move || {
            pulse.beat();
            let id = root.index_id();
            let stored = stored.filter(|stored| stored.id() == id);
            let scan = Scan {
                index: stored.unwrap_or_else(|| Arc::new(FolderIndexBuilder::new(id).build())),
                is_available: root.seems_present(),
                is_scanning: true,
                omissions: Omissions::default(),
            };
            let follower = Follower {
                root,
                rescans,
                pulse,
                is_forced: false,
                report,
                scan,
                memory: Memory::default(),
                stamp: None,
            };
            follower.run(interval)
        })?;
        Ok(scanner)
    }
}

impl<R: FnMut(Scan)> Follower<R> {
    /// Polls until the [`Scanner`] is dropped. Here and in `pass`, `None` means that this has happened.
    fn run(mut self, interval: Duration) -> Option<()> {
        (self.report)(self.scan.clone());
        // The first pass skips the stamp, because computing it would delay the first songs.
        self.pass(None)?;
        loop {
            if !self.is_forced {
                let interval = if self.scan.is_available {
                    interval
                } else {
                    interval.min(AWAY_POLL_INTERVAL)
                };
                self.pulse.rest();
                self.is_forced = match self.rescans.recv_timeout(interval) {
                    Ok(()) => true,
                    Err(RecvTimeoutError::Timeout) => false,
                    Err(RecvTimeoutError::Disconnected) => return None,
                };
            }
            self.pulse.beat();
            if std::mem::take(&mut self.is_forced) || self.memory.has_ffmpeg_arrived() {
                self.memory.forget_refusals();
                self.stamp = None;
            }
            let stamp = Some(stamp::of(&self.root, &self.pulse));
            if stamp != self.stamp {
                self.pass(stamp)?;
            }
        }
    }

    fn pass(&mut self, stamp: Option<u64>) -> Option<()> {
        let root = self.root.clone();
        let clock = Clock::new();
        let mut pass = Pass::new(&root, Arc::clone(&self.scan.index), &self.memory);
        let mut intervals = DoublingDelay::new(FIRST_REPORT, MAX_REPORT_INTERVAL);
        let mut report_at = clock.now() + intervals.advance();
        while pass.step() {
            self.pulse.beat();
            match self.rescans.try_recv() {
                Ok(()) => self.is_forced = true,
                Err(TryRecvError::Empty) => {}
                Err(TryRecvError::Disconnected) => return None,
            }
            if clock.now() >= report_at
                && let Some(index) = pass.progress()
            {
                self.publish(Some(index), true, true, None);
                report_at = clock.now() + intervals.advance();
            }
        }
        let (outcome, omissions) = pass.finish(&mut self.memory);
        self.stamp = stamp.filter(|_| matches!(outcome, Outcome::Complete(_)));
        match outcome {
            Outcome::Complete(index) | Outcome::Incomplete(index) => {
                self.publish(Some(index), true, false, Some(omissions));
                trim_heap();
            }
            Outcome::Away => self.publish(None, false, false, Some(omissions)),
        }
        Some(())
    }

    /// Reports the state if it has changed. Without an `index` or `omissions`, those stay as they are.
    fn publish(
        &mut self,
        index: Option<FolderIndex>,
        is_available: bool,
        is_scanning: bool,
        omissions: Option<Omissions>,
    ) {
        let old = &self.scan;
        let index = index.filter(|index| index.digest() != old.index.digest());
        let omissions = omissions.filter(|omissions| *omissions != old.omissions);
        let is_same_state = (old.is_available, old.is_scanning) == (is_available, is_scanning);
        if index.is_some() || omissions.is_some() || !is_same_state {
            self.scan = Scan {
                index: index.map_or_else(|| Arc::clone(&old.index), Arc::new),
                is_available,
                is_scanning,
                omissions: omissions.unwrap_or_else(|| old.omissions.clone()),
            };
            (self.report)(self.scan.clone());
        }
    }
}
