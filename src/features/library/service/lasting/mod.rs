//! Adding and removing the uploads that residents keep on their disks.
//!
//! These functions only change the folder. A scanner follows it like any offered folder, and so lists the songs. The changes run one at a
//! time on a thread, so a hanging disk ties up one thread, and its clients get an error.

#[cfg(test)]
mod tests;

use std::io::ErrorKind;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::client::Holder;
use super::manifest::Listing;
use super::{Input, Output, Shared, SiteLibrary, Snapshot, off_thread};
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::base::storage::slots::UPLOADS;
use crate::base::storage::{HANGS_AFTER, SharedFolder, StorageError};
use crate::features::library::upload_folder::{Space, StoreError, UploadFolder};
use crate::sources::upload::spool::Spool;
use lanradio_catalog::SongId;
use lanradio_core::wording::Wording;

/// How long a response waits for the library to show the change, so that its client does not read the old state.
const LISTED_WITHIN: Duration = Duration::from_secs(5);

const NOT_RESIDENT: &str =
    "this computer is not resident, so it cannot keep uploads; upload to one that is";
const TURNED_OFF: &str = "this computer's upload-quota setting is off, so it keeps no uploads; upload to another computer, or change the setting";
const NOT_AN_UPLOAD: &str = "only uploads that a resident keeps can be deleted; to remove another song, delete its file on its computer";

/// A resident's access to its uploads.
pub(super) struct Store {
    folder: SharedFolder,
    /// `--upload-quota`.
    asked_bytes: Option<u64>,
    /// Whoever changes the folder holds the only permit.
    writing: Arc<Semaphore>,
    /// The same for measuring, which need not wait for a long write.
    measuring: Arc<Semaphore>,
    /// Counts the pieces that were written and the changes that have ended. It tells a slow disk from one that hangs.
    steps: AtomicU64,
    hangs_after: Duration,
}

impl Store {
    pub(super) fn new(folder: SharedFolder, asked_bytes: Option<u64>) -> Store {
        Store {
            folder,
            asked_bytes,
            writing: Arc::new(Semaphore::new(1)),
            measuring: Arc::new(Semaphore::new(1)),
            steps: AtomicU64::new(0),
            hangs_after: HANGS_AFTER,
        }
    }

    /// The folder, if an earlier run has left uploads in it or it cannot be read. It blocks.
    pub(super) fn resume(&self) -> Option<UploadFolder> {
        let folder = self.open().ok()?;
        if let Ok(_permit) = self.writing.try_acquire() {
            folder.tidy();
        }
        let is_empty = folder.list().is_ok_and(|uploads| uploads.is_empty());
        (!is_empty).then_some(folder)
    }

    /// Blocks until the resident's folder has been found.
    fn open(&self) -> Result<UploadFolder, StorageError> {
        self.folder.wait().path(UPLOADS).map(UploadFolder::at)
    }

    fn step(&self) {
        self.steps.fetch_add(1, Ordering::Relaxed);
    }

    /// Runs `work` on a thread once one of the `permits` is free. It gives up when the disk makes no progress.
    async fn run<T: Send + 'static>(
        self: &Arc<Self>,
        permits: &Arc<Semaphore>,
        work: impl FnOnce(&Store, UploadFolder) -> Result<T, StoreError> + Send + 'static,
    ) -> Option<Result<T, StoreError>> {
        let store = Arc::clone(self);
        let mut job = pin!(off_thread(permits, move || work(&store, store.open()?)));
        loop {
            let steps = self.steps.load(Ordering::Relaxed);
            match timeout(self.hangs_after, job.as_mut()).await {
                Ok(result) => return result,
                Err(_) if self.steps.load(Ordering::Relaxed) != steps => {}
                Err(_) => return Some(Err(StorageError::Hangs.into())),
            }
        }
    }
}

/// Checks that this computer keeps uploads.
pub(crate) fn check(library: &SiteLibrary) -> Result<(), RequestError> {
    match store_of(library)?.1.asked_bytes {
        Some(0) => Err(RequestError::new(ErrorCode::Conflict, TURNED_OFF)),
        _ => Ok(()),
    }
}

/// The space for uploads on this computer.
pub(crate) async fn space(library: &SiteLibrary) -> Result<Space, RequestError> {
    let (shared, store) = store_of(library)?;
    let measure = |store: &Store, folder: UploadFolder| Ok(folder.space(store.asked_bytes)?);
    outcome(shared, store.run(&store.measuring, measure).await)
}

/// Stores a file on this computer. The caller has checked that it is audio.
pub(crate) async fn add(
    library: &SiteLibrary,
    file: Arc<Spool>,
    name: String,
) -> Result<(), RequestError> {
    let song = SongId(file.digest());
    change(library, move |store, folder| {
        folder.store(&file, &name, store.asked_bytes, || store.step())
    })
    .await?;
    wait_until(library, |snapshot| {
        let mut offers = snapshot.offers.iter();
        offers.any(|offer| offer.index.is_uploaded(song))
    })
    .await;
    // An earlier attempt may have failed, and left the song in the library with its temporary file.
    if library.snapshot().uploads.contains_key(&song) {
        library.send(Input::Superseded(song));
    }
    Ok(())
}

/// Deletes an upload on all computers that have it. If one fails, the others still delete theirs.
pub(crate) async fn remove(library: &SiteLibrary, song: SongId) -> Result<(), RequestError> {
    let snapshot = library.snapshot();
    let listings = listings_of(&snapshot, song);
    if listings.is_empty() {
        return Err(match snapshot.catalog.song(song) {
            Some(_) => RequestError::new(ErrorCode::Conflict, NOT_AN_UPLOAD),
            None => RequestError::NotInLibrary("this song".into()),
        });
    }
    let mut result = Ok(());
    for listing in listings {
        result = result.and(remove_from(library, &snapshot, listing, song).await);
    }
    result?;
    wait_until(library, |snapshot| listings_of(snapshot, song).is_empty()).await;
    Ok(())
}

/// Deletes this computer's file of an upload, if it has one.
pub(crate) async fn remove_here(library: &SiteLibrary, song: SongId) -> Result<(), RequestError> {
    change(library, move |_, folder| Ok(folder.remove(song)?)).await
}

/// The folder indexes that have the song as a lasting upload.
fn listings_of(snapshot: &Snapshot, song: SongId) -> Vec<&Listing> {
    let indexes = snapshot.indexes.values();
    indexes
        .filter_map(|(listing, index)| index.is_uploaded(song).then_some(listing))
        .collect()
}

async fn remove_from(
    library: &SiteLibrary,
    snapshot: &Snapshot,
    listing: &Listing,
    song: SongId,
) -> Result<(), RequestError> {
    let computer = &listing.computer;
    let mut offers = snapshot.offers.iter();
    if offers.any(|offer| offer.index.id() == listing.id) {
        return remove_here(library, song).await;
    }
    let mut peers = snapshot.peers.iter();
    let peer = peers.find(|(_, manifest)| manifest.offers(listing.id));
    let (Some((addr, _)), Some(shared)) = (peer, &library.shared) else {
        let why = format!(
            "{computer} has this song, but is offline or cannot read its disk; delete the song again when {computer} is back"
        );
        return Err(RequestError::new(ErrorCode::MusicUnavailable, why));
    };
    let mut holder = Holder::new(shared, *addr);
    match library.serve(move |_| holder.remove(song)).await {
        Some(Ok(())) => Ok(()),
        Some(Err(error)) => Err(RequestError::System(format!(
            "cannot delete the song on {computer}: {}",
            error.why()
        ))),
        None => Err(RequestError::TooManyRequests),
    }
}

/// Changes the folder, and has it scanned. The thread asks for the scan, because the client may have stopped waiting.
async fn change(
    library: &SiteLibrary,
    work: impl FnOnce(&Store, &UploadFolder) -> Result<(), StoreError> + Send + 'static,
) -> Result<(), RequestError> {
    let (shared, store) = store_of(library)?;
    let worker = Arc::clone(shared);
    let job = move |store: &Store, folder: UploadFolder| {
        let result = work(store, &folder);
        store.step();
        result.map(|()| worker.follow_uploads(folder))
    };
    outcome(shared, store.run(&store.writing, job).await)
}

fn store_of(library: &SiteLibrary) -> Result<(&Arc<Shared>, &Arc<Store>), RequestError> {
    let shared = library.shared.as_ref();
    shared
        .and_then(|shared| Some((shared, shared.store.as_ref()?)))
        .ok_or_else(|| {
            RequestError::new(
                ErrorCode::Conflict,
                Wording::with_command(NOT_RESIDENT, ", or start this one with --resident"),
            )
        })
}

/// Words the result of a job for its client, and reports a failure of the disk to the node. `None` means that the job got no thread.
fn outcome<T>(shared: &Shared, result: Option<Result<T, StoreError>>) -> Result<T, RequestError> {
    match result.ok_or(RequestError::TooManyRequests)? {
        Ok(value) => Ok(value),
        Err(StoreError::Disk(error)) => {
            let refusal = refusal_of(&error);
            shared.emit(Output::Trouble(error));
            Err(refusal)
        }
        Err(full) => Err(RequestError::new(ErrorCode::DiskFull, full.to_string())),
    }
}

fn refusal_of(error: &StorageError) -> RequestError {
    const REMEDY: &str = "check or replace the disk, or use another computer";
    match error {
        StorageError::Io { source, .. } => match source.kind() {
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
                RequestError::new(ErrorCode::DiskFull, StoreError::DiskFull.to_string())
            }
            _ => RequestError::System(format!(
                "cannot use this computer's disk: {source}; {REMEDY}"
            )),
        },
        StorageError::Hangs => RequestError::new(
            ErrorCode::Timeout,
            format!("this computer's disk is not responding; {REMEDY}"),
        ),
        other => RequestError::System(other.to_string()),
    }
}

/// Waits until the library is as `is_shown` wants it, or for `LISTED_WITHIN`.
async fn wait_until(library: &SiteLibrary, is_shown: impl Fn(&Snapshot) -> bool) {
    if let Some(shared) = &library.shared {
        let mut snapshots = shared.snapshot.subscribe();
        // The change is on the disk in any case, and the library shows it later.
        let _ = timeout(LISTED_WITHIN, snapshots.wait_for(|now| is_shown(now))).await;
    }
}
