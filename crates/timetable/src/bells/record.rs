//! A room's record of its bells, and the decision when to write it.
//!
//! The record is a set, not a high-water mark, so a clock that was once in the future does not silence the room. A claim is written at
//! once. Everything else is written at a rate that spares an SD card, or together with the next claim.

use std::time::Duration;

use jiff::Timestamp;

use super::entries::{Change, Entries, MAX_ENTRIES};
use super::entry::Outcome;
use super::file::{Contents, encode};
use lanradio_wire::time::Instant;

/// The file is rewritten once this much has been appended.
const REWRITE_AFTER_BYTES: usize = 256 << 10;
/// The sustained rate of the writes that are not claims.
const PER_WRITE: Duration = Duration::from_secs(60);
/// Writes that may be made ahead of that rate.
const BURST_WRITES: u32 = 20;
/// A failed write is repeated after this time, which doubles up to [`PER_WRITE`].
const FIRST_RETRY: Duration = Duration::from_secs(1);

/// Disk work. Only one job runs at a time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Disk {
    /// Read the file, and pass it to `Bells::handle_read`.
    Read,
    /// Append this to the file, and sync it. Report the end with `Bells::handle_written`.
    Append(Vec<u8>),
    /// Replace the file atomically, and report the end likewise.
    Replace(Vec<u8>),
}

/// The entries, and how far the disk has them.
#[derive(Debug, Default)]
pub(super) struct Record {
    entries: Entries,
    state: State,
    /// What the file says about earlier processes; `None` until it has been read.
    past: Option<Past>,
    unwritten: Vec<Change>,
    /// Counts the changes. The disk has those up to `stored`, and has failed to take those up to `failed`.
    version: u64,
    stored: u64,
    failed: u64,
    has_claim: bool,
    /// The bytes that have been appended; `None` if the file has to be rewritten.
    appended: Option<usize>,
    /// When the writes so far would be due at the sustained rate.
    paid_until: Instant,
    /// After a failure: the time of the next attempt, and the wait before it.
    retry: Option<(Instant, Duration)>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum State {
    /// The node is not resident.
    #[default]
    NoDisk,
    Closed,
    Wanted,
    /// Since then.
    Reading(Instant),
    Idle,
    /// Up to this version.
    Writing(u64),
}

/// What a file says about the time before this process.
#[derive(Clone, Copy, Debug)]
pub(super) struct Past {
    /// A bell that the record lacks has not rung.
    pub(super) is_complete: bool,
    /// The room last wrote at this time, so it was down for the later bells that the record lacks.
    pub(super) until: Option<Timestamp>,
}

impl Record {
    pub(super) fn new(is_resident: bool) -> Record {
        Record {
            state: match is_resident {
                true => State::Closed,
                false => State::NoDisk,
            },
            ..Record::default()
        }
    }

    pub(super) fn has_disk(&self) -> bool {
        self.state != State::NoDisk
    }

    /// Asks for the file, unless that has been done.
    pub(super) fn open(&mut self) {
        if self.state == State::Closed {
            self.state = State::Wanted;
        }
    }

    /// Whether the file has been asked for, less than `timeout` ago, and has not come.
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
        self.has_claim |= matches!(&change, Change::Put(put) if put.outcome == Outcome::Claimed);
        if self.unwritten.len() == MAX_ENTRIES {
            self.appended = None;
        } else if self.has_disk() {
            self.unwritten.push(change);
        }
        self.touch()
    }

    /// Asks for a write, which records that the room is running, and returns its version.
    pub(super) fn touch(&mut self) -> u64 {
        self.version += 1;
        self.version
    }

    /// Whether the disk has stored a version; `None` while that is open.
    pub(super) fn is_stored(&self, version: u64) -> Option<bool> {
        let is_over = !self.has_disk() || self.stored.max(self.failed) >= version;
        is_over.then_some(self.stored >= version)
    }

    /// Has the next write made at once.
    pub(super) fn hurry(&mut self) {
        self.has_claim = true;
    }

    pub(super) fn handle_read(&mut self, contents: &Contents) {
        if !matches!(self.state, State::Reading(_)) {
            return;
        }
        let own = std::mem::replace(&mut self.entries, contents.entries.clone());
        for entry in own.iter() {
            self.entries.apply(&Change::Put(entry.clone()));
        }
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
            (self.stored, self.retry) = (version, None);
        } else {
            let wait = (self.retry).map_or(FIRST_RETRY, |(_, wait)| PER_WRITE.min(2 * wait));
            (self.failed, self.appended) = (version, None);
            self.retry = Some((now + wait, wait));
        }
    }

    /// When the next write is due.
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let at = match self.retry {
            _ if self.has_claim => Instant::default(),
            Some((at, _)) => at,
            None => self.paid_until - PER_WRITE * BURST_WRITES,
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
        let limit = now + PER_WRITE * (BURST_WRITES + 1);
        self.paid_until = limit.min(self.paid_until.max(now) + PER_WRITE);
        (self.state, self.has_claim) = (State::Writing(self.version), false);
        let changes = std::mem::take(&mut self.unwritten);
        Some(match self.appended {
            Some(appended) if appended < REWRITE_AFTER_BYTES => {
                let bytes = encode(time, &changes);
                self.appended = Some(appended + bytes.len());
                Disk::Append(bytes)
            }
            _ => {
                self.appended = Some(0);
                let all: Vec<_> = self.entries.iter().cloned().map(Change::Put).collect();
                Disk::Replace(encode(time, &all))
            }
        })
    }
}
