//! A room's record of its bells, and the decision when to write it.
//!
//! The record is a set, not a high-water mark, so a clock that was once in the future does not silence the room. A claim is written at
//! once. Everything else is written with the next claim, or at a rate low enough not to wear out an SD card.

use std::time::Duration;

use jiff::Timestamp;

use super::entries::{Change, Entries, MAX_ENTRIES};
use super::entry::{Entry, Outcome};
use super::file::{Contents, encode};
use lanradio_core::doubling_delay::DoublingDelay;
use lanradio_core::token_bucket::TokenBucket;
use lanradio_wire::time::Instant;

/// The file is rewritten once this much has been appended.
const REWRITE_AFTER_BYTES: usize = 256 << 10;
/// The sustained interval between writes that are not claims.
const WRITE_INTERVAL: Duration = Duration::from_secs(60);
/// The number of writes that may be made ahead of that rate.
const BURST_WRITES: u32 = 20;
/// A failed write is repeated after this time, which doubles up to [`WRITE_INTERVAL`].
const FIRST_RETRY: Duration = Duration::from_secs(1);

/// Disk work. Only one job runs at a time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Disk {
    /// Read the file, and pass it to `Bells::handle_read`.
    Read,
    /// Append this to the file, and sync it. Report the end with `Bells::handle_written`.
    Append(Vec<u8>),
    /// Replace the file atomically. Report the end with `Bells::handle_written`.
    Replace(Vec<u8>),
}

/// The entries, and the state of writing them to the disk.
#[derive(Debug)]
pub(super) struct Record {
    entries: Entries,
    state: State,
    /// What the file records about earlier processes. `None` until it has been read.
    past: Option<Past>,
    unwritten: Vec<Change>,
    /// Counts the changes.
    version: u64,
    /// The latest version that the disk has stored.
    stored: u64,
    /// The latest version whose write has failed.
    failed: u64,
    /// True if the next write bypasses the rate limit, as a claim does.
    is_urgent: bool,
    /// The bytes that have been appended; `None` if the file has to be rewritten.
    appended: Option<usize>,
    /// Limits the rate of writes.
    writes: TokenBucket,
    /// After a failure: the time of the next attempt.
    retry_at: Option<Instant>,
    retry_delay: DoublingDelay,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// The node is not resident.
    NoDisk,
    Closed,
    Wanted,
    /// A read has been running since this time.
    Reading(Instant),
    Idle,
    /// A write of the changes up to this version is running.
    Writing(u64),
}

/// What the file records about the time before this process.
#[derive(Clone, Copy, Debug)]
pub(super) struct Past {
    /// True if the record is complete, so that a bell without an entry has not rung.
    pub(super) is_complete: bool,
    /// The time of the room's last write. It was down for any later bell that has no entry.
    pub(super) until: Option<Timestamp>,
}

impl Record {
    pub(super) fn new(is_resident: bool) -> Record {
        Record {
            entries: Entries::default(),
            state: if is_resident {
                State::Closed
            } else {
                State::NoDisk
            },
            past: None,
            unwritten: Vec::new(),
            version: 0,
            stored: 0,
            failed: 0,
            is_urgent: false,
            appended: None,
            writes: TokenBucket::new(WRITE_INTERVAL, BURST_WRITES),
            retry_at: None,
            retry_delay: DoublingDelay::new(FIRST_RETRY, WRITE_INTERVAL),
        }
    }

    pub(super) fn has_disk(&self) -> bool {
        self.state != State::NoDisk
    }

    /// Requests the file, unless it was already requested.
    pub(super) fn open(&mut self) {
        if self.state == State::Closed {
            self.state = State::Wanted;
        }
    }

    /// True if a read is about to start, or has been running for less than `timeout`.
    pub(super) fn is_reading(&self, now: Instant, timeout: Duration) -> bool {
        match self.state {
            State::Reading(since) => now.since(since) < timeout,
            state => state == State::Wanted,
        }
    }

    pub(super) fn past(&self) -> Option<Past> {
        self.past
    }

    pub(super) fn entries(&self) -> &Entries {
        &self.entries
    }

    /// Makes a change, and returns its version.
    pub(super) fn change(&mut self, change: Change) -> u64 {
        self.entries.apply(&change);
        self.is_urgent |= matches!(&change, Change::Put(put) if put.outcome == Outcome::Claimed);
        if self.unwritten.len() == MAX_ENTRIES {
            self.appended = None;
        } else if self.has_disk() {
            self.unwritten.push(change);
        }
        self.touch()
    }

    /// Records the outcome of a bell whose sound started at `played`.
    pub(super) fn put_played(&mut self, entry: &Entry, played: Instant, is_hand_set: bool) {
        self.change(Change::put(entry.clone(), is_hand_set));
        // After a crash, a claim alone would not show that the bell may have been a trial.
        self.is_urgent |= is_hand_set;
        self.entries.set_played(&entry.bell, played);
    }

    /// Requests a write, which records that the room is running, and returns its version.
    pub(super) fn touch(&mut self) -> u64 {
        self.version += 1;
        self.version
    }

    /// Whether the disk has stored a version. `None` until the write has succeeded or failed.
    pub(super) fn is_stored(&self, version: u64) -> Option<bool> {
        let is_decided = !self.has_disk() || self.stored.max(self.failed) >= version;
        is_decided.then_some(self.stored >= version)
    }

    /// Makes the next write bypass the rate limit.
    pub(super) fn hurry(&mut self) {
        self.is_urgent = true;
    }

    pub(super) fn handle_read(&mut self, contents: &Contents) {
        if !matches!(self.state, State::Reading(_)) {
            return;
        }
        let own = std::mem::replace(&mut self.entries, contents.entries.clone());
        self.entries.append(own);
        self.state = State::Idle;
        let can_append = contents.is_intact && self.unwritten.len() < MAX_ENTRIES;
        self.appended = can_append.then_some(contents.bytes);
        self.past = Some(Past {
            is_complete: contents.is_intact,
            until: contents.written_at.filter(|_| !contents.is_damaged),
        });
    }

    pub(super) fn handle_written(&mut self, is_stored: bool, now: Instant) {
        let State::Writing(version) = self.state else {
            return;
        };
        self.state = State::Idle;
        if is_stored {
            self.stored = version;
            self.retry_at = None;
            self.retry_delay.reset();
        } else {
            self.failed = version;
            self.appended = None;
            self.retry_at = Some(now + self.retry_delay.advance());
        }
    }

    /// When the next write is due.
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let at = match self.retry_at {
            _ if self.is_urgent => Instant::default(),
            Some(at) => at,
            None => self.writes.ready_at(),
        };
        (self.state == State::Idle && self.version > self.stored).then_some(at)
    }

    /// The next job. Nothing is written without the site's `time`.
    pub(super) fn poll_disk(&mut self, time: Option<Timestamp>, now: Instant) -> Option<Disk> {
        if self.state == State::Wanted {
            self.state = State::Reading(now);
            return Some(Disk::Read);
        }
        let time = time.filter(|_| self.poll_timeout().is_some_and(|at| at <= now))?;
        self.writes.spend(1, now);
        // Urgent writes bypass the limit, and must not hold back the others for long.
        self.writes.limit_debt(now);
        self.state = State::Writing(self.version);
        self.is_urgent = false;
        let changes = std::mem::take(&mut self.unwritten);
        Some(match self.appended {
            Some(appended) if appended < REWRITE_AFTER_BYTES => {
                let bytes = encode(time, &changes);
                self.appended = Some(appended + bytes.len());
                Disk::Append(bytes)
            }
            _ => {
                self.appended = Some(0);
                Disk::Replace(encode(time, &self.entries.to_changes()))
            }
        })
    }
}
