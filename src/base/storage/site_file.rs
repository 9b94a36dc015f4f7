//! The site's document on a node's disk, and the speaker's identity on a resident's.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use super::disk::Disk;
use super::folder::{Format, StorageError};
use super::identity::Identity;
use super::{DiskQueue, HANGS_AFTER, Storage};
use crate::base::debug::{Flaw, has_flaw};
use lanradio_core::site::{Contents, MAX_JOURNAL_BYTES, Site, Write};
use lanradio_sys::thread::ThreadError;
use lanradio_timetable::alarm::mark_restored;
use lanradio_wire::site::Cause;
use lanradio_wire::time::Instant;

pub(super) const FILE: &str = "site";
const FORMAT: Format = Format {
    kind: "site",
    version: 4,
};
const FORMAT_3: Format = Format {
    version: 3,
    ..FORMAT
};
/// How long a starting or exiting node waits for the disk. A read that finishes later is merged when it arrives.
const DISK_TIMEOUT: Duration = Duration::from_secs(1);
/// How often the disk is probed. An idle site writes nothing, so a disk that has turned read-only would be noticed only at the next edit.
const PROBE_EVERY: Duration = Duration::from_secs(15);
/// The interval while the probe fails, so that edits are accepted soon after somebody has freed some space.
const PROBE_FAILING_EVERY: Duration = Duration::from_secs(1);
/// A write counts as failed after this long. It may sync several times, so it gets longer than a job that only counts as hung.
const WRITE_FAILS_AFTER: Duration = Duration::from_secs(30);

/// The backup of a site that the node has given up.
#[derive(Clone)]
pub(crate) struct Backup {
    pub(crate) name: String,
    /// Makes the file's text, which may take long.
    pub(crate) text: Arc<dyn Fn() -> String + Send + Sync>,
}

/// Reads the files once, and then carries out the writes of a [`Site`].
pub(crate) struct SiteFile {
    storage: Storage,
    disk_queue: DiskQueue<Done>,
    /// `None` unless the node is resident.
    identity: Option<Identity>,
    /// The backups that have to be written before the document, and the path of one that has just been.
    backups: Vec<Backup>,
    backed_up: Option<PathBuf>,
    /// The identity on the disk; `None` until the disk has been read.
    stored: Option<Option<Identity>>,
    /// How long the read or write of the document may take, while one is in the disk queue.
    time_limit: Option<Duration>,
    probe_at: Instant,
    has_probe_failed: bool,
}

/// The result of a job. It contains the errors, so that the caller knows which job has failed.
enum Done {
    Read(
        Result<Option<Identity>, StorageError>,
        Box<Contents>,
        Option<StorageError>,
    ),
    /// The paths of the backups that were written with the document.
    Written(Result<Vec<PathBuf>, StorageError>),
    Probed {
        result: Result<(), StorageError>,
        is_in_memory: bool,
        is_exposed: bool,
    },
    IdentityWritten,
}

impl SiteFile {
    /// A resident has an `identity`, which it uses if none is stored.
    pub(crate) fn new(
        storage: &Storage,
        identity: Option<Identity>,
        now: Instant,
    ) -> Result<SiteFile, ThreadError> {
        Ok(SiteFile {
            storage: storage.clone(),
            disk_queue: storage.disk_queue("site")?,
            identity,
            backups: Vec::new(),
            backed_up: None,
            stored: None,
            time_limit: None,
            probe_at: now,
            has_probe_failed: false,
        })
    }

    /// Reads the files into `site`.
    pub(crate) fn read(&mut self, site: &mut Site, now: Instant) {
        let is_queued = self.disk_queue.submit(now, |disk| {
            let (mut contents, trouble) = read(disk);
            if !has_flaw(Flaw::RestoredAlarmIsLive) {
                mark_restored(&mut contents.document);
            }
            Ok(Done::Read(
                Identity::read(disk),
                Box::new(contents),
                trouble,
            ))
        });
        self.time_limit = is_queued.then_some(HANGS_AFTER);
        self.take_results(site, now, DISK_TIMEOUT);
    }

    /// Writes a backup before the document is written again.
    pub(crate) fn back_up(&mut self, backup: Backup) {
        self.backups.push(backup);
    }

    /// The path of a backup that has just been written.
    pub(crate) fn poll_backup(&mut self) -> Option<PathBuf> {
        self.backed_up.take()
    }

    /// Starts a write that the site has asked for.
    pub(crate) fn write(&mut self, write: Write, site: &mut Site, now: Instant) {
        let backups = self.backups.clone();
        let job = move |disk: &dyn Disk| {
            let back_up =
                |backup: &Backup| disk.keep_backup(&backup.name, (backup.text)().as_bytes());
            let paths = backups.iter().map(back_up).collect::<Result<_, _>>()?;
            match &write {
                Write::Append(bytes) => disk.append(FILE, bytes)?,
                Write::Replace(bytes) => disk.replace(FILE, FORMAT, bytes)?,
                Write::Remove => disk.remove(FILE, FORMAT)?,
            }
            Ok(paths)
        };
        let is_queued = self
            .disk_queue
            .submit(now, move |disk| Ok(Done::Written(job(disk))));
        self.time_limit = is_queued.then_some(WRITE_FAILS_AFTER);
        if !is_queued {
            site.handle_written(false, now);
        }
    }

    /// Passes the results of finished jobs to `site`, probes the disk, and stores the speaker's id if it has changed.
    pub(crate) fn poll(&mut self, site: &mut Site, now: Instant) {
        self.take_results(site, now, Duration::ZERO);
        match self.time_limit {
            Some(limit) if self.disk_queue.has_run_for(limit, now) => site.handle_disk_hang(),
            // The site judges its disk only by its own writes.
            None if self.disk_queue.hangs(now) => site.renew_file(now),
            _ => {}
        }
        if now >= self.probe_at && self.disk_queue.is_idle() {
            self.probe_at = now + PROBE_EVERY;
            self.disk_queue.submit(now, |disk| {
                Ok(Done::Probed {
                    result: disk.probe(FILE),
                    is_in_memory: disk.is_in_memory(),
                    is_exposed: disk.is_exposed(),
                })
            });
        }
        let (Some(identity), Some(stored)) = (&mut self.identity, &mut self.stored) else {
            return;
        };
        if let Some(speaker) = site.presence().speaker {
            identity.speaker = speaker.id;
        }
        if stored.as_ref() != Some(identity) {
            let identity = stored.insert(identity.clone()).clone();
            self.disk_queue.submit(now, move |disk| {
                identity.write(disk).map(|()| Done::IdentityWritten)
            });
        }
    }

    /// Waits a moment for the running writes, before the node exits.
    pub(crate) fn finish(&mut self, site: &mut Site, now: Instant) {
        self.take_results(site, now, DISK_TIMEOUT);
    }

    fn handle_probe(&mut self, has_failed: bool, site: &mut Site, now: Instant) {
        if std::mem::replace(&mut self.has_probe_failed, has_failed) != has_failed {
            site.renew_file(now);
        }
        if has_failed {
            self.probe_at = now + PROBE_FAILING_EVERY;
        }
    }

    fn take_results(&mut self, site: &mut Site, now: Instant, timeout: Duration) {
        while let Some(result) = self.disk_queue.wait(now, timeout) {
            let errors = match result {
                Ok(Done::Read(identity, contents, trouble)) => {
                    let stored = identity.as_ref().ok().cloned().flatten();
                    if let Some(own) = &mut self.identity {
                        *own = own.clone().continuing(stored.as_ref());
                        site.set_speaker_id(own.speaker);
                        if own.is_doubtful {
                            site.doubt_speaker_id();
                        }
                    }
                    self.stored = Some(stored);
                    self.time_limit = None;
                    site.handle_read(&contents);
                    [identity.err(), trouble]
                }
                Ok(Done::Written(result)) => {
                    self.time_limit = None;
                    site.handle_written(result.is_ok(), now);
                    if result.is_err() {
                        self.probe_at = now;
                    }
                    if let Ok(paths) = &result {
                        self.backups.drain(..paths.len());
                        self.backed_up = paths.last().cloned().or(self.backed_up.take());
                    }
                    [result.err(), None]
                }
                Ok(Done::Probed {
                    result,
                    is_in_memory,
                    is_exposed,
                }) => {
                    self.storage.warnings.borrow_mut().is_in_memory = is_in_memory;
                    self.storage.warnings.borrow_mut().is_exposed = is_exposed;
                    self.handle_probe(result.is_err(), site, now);
                    [result.err(), None]
                }
                Ok(Done::IdentityWritten) | Err(_) => continue,
            };
            for error in errors.iter().flatten() {
                self.storage.report(error, now);
                // A newer song or queue affects only itself, but this file holds all settings.
                if matches!(error, StorageError::Newer(_)) {
                    self.storage.record_failure(Cause::CannotStore, now);
                }
            }
        }
    }
}

/// Reads as much of the document as is intact, and returns the error for the rest, if any. It blocks.
pub(crate) fn read(disk: &dyn Disk) -> (Contents, Option<StorageError>) {
    let read = |format, parse: fn(&[u8]) -> Contents| {
        let bytes = disk.read(FILE, format, MAX_JOURNAL_BYTES)?;
        Ok(parse(&bytes.unwrap_or_default()))
    };
    let result = match read(FORMAT_3, Contents::parse_version_3) {
        Err(StorageError::Newer(_)) => read(FORMAT, Contents::parse),
        result => result,
    };
    match result {
        Ok(contents) => {
            let damage = contents.is_damaged.then(|| disk.damaged(FILE));
            (contents, damage)
        }
        Err(error) => (Contents::default(), Some(error)),
    }
}
