//! The artwork of the library's songs, from whichever computer has the file.
//!
//! A picture can be large, so a client first learns its version, which takes no more than a look at the files. The picture itself is read
//! only within a memory budget, and keeps its part of that budget until it has been sent.

use std::io;
use std::time::Duration;

use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::error::Elapsed;
use tokio::time::timeout;

use super::client::Holder;
use super::holders::{DISK_TIMEOUT, Offering, offering};
use super::thumbnails::{self, SCALER, Size};
use super::{SiteLibrary, off_thread, serving};
use lanradio_catalog::SongId;
use lanradio_media::picture::{MAX_PICTURE_BYTES, Picture};
use lanradio_wire::artwork::MAX_ARTWORK_BYTES;

/// The bytes of the pictures that this process holds for its clients. It is enough for two of the largest, and some small ones.
static FOR_CLIENTS: Semaphore = Semaphore::const_new(40 << 20);
/// The same for other nodes. With one budget for both, two nodes that ask each other for artwork could deadlock.
static FOR_NODES: Semaphore = Semaphore::const_new(24 << 20);
/// The same for pictures of other stations, one at a time. Their node reads them within its own [`FOR_CLIENTS`].
static FORWARDED: Semaphore = Semaphore::const_new(20 << 20);

/// How long a picture may wait for memory or a disk, and how long its transfer may make no progress.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);
/// How long a song waits for its picture from another node. Without it, clients get the picture from the library.
const ENCODER_TIMEOUT: Duration = Duration::from_secs(3);
/// The longest response with a version.
const MAX_VERSION_BYTES: usize = 32;

/// The artwork of a song, before it is read.
pub(crate) struct Found {
    /// A number that changes with the picture.
    pub(crate) version: u64,
    library: SiteLibrary,
    song: SongId,
    /// `None` if the file is on this computer.
    holder: Option<Holder>,
}

/// A picture, and the part of a budget that it takes.
#[derive(Debug)]
pub(crate) struct Loaded {
    picture: Picture,
    memory: Option<SemaphorePermit<'static>>,
}

/// Finds a song's artwork for a client.
pub(crate) async fn find(library: &SiteLibrary, song: SongId) -> Option<Found> {
    let readers = &library.shared.as_ref()?.artwork_readers;
    let library = has_artwork(library, song).then(|| library.clone())?;
    off_thread(readers, move || locate(library, song)).await?
}

/// Reads the artwork in this computer's file of a song, for another node. `None` if no thread can be started.
pub(crate) async fn load_for_node(
    library: &SiteLibrary,
    song: SongId,
    max_bytes: usize,
    size: Option<Size>,
) -> Option<io::Result<Loaded>> {
    let memory = reserve(&FOR_NODES, max_bytes).await?;
    let read = move |library: &SiteLibrary| {
        serving::artwork(library, song, max_bytes).map(|picture| Loaded::new(picture, memory))
    };
    Some(match library.serve(read).await? {
        Ok(loaded) => {
            let scaled = loaded.scaled(size).await;
            scaled.ok_or_else(|| io::Error::other("the artwork is damaged, or too large to scale"))
        }
        Err(error) => Err(error),
    })
}

/// Runs `fetch`, which gets artwork from another node for a client, once there is memory for it. `None` if that takes too long, or the
/// result is not a picture.
pub(crate) async fn load_forwarded<E>(
    fetch: impl Future<Output = Result<Vec<u8>, E>>,
) -> Result<Option<Loaded>, E> {
    let reserved = timeout(TIMEOUT, reserve(&FORWARDED, MAX_PICTURE_BYTES));
    let Ok(Some(memory)) = reserved.await else {
        return Ok(None);
    };
    Ok(Picture::from_vec(fetch.await?).map(|picture| Loaded::new(picture, memory)))
}

/// A song's artwork, if it is small enough to travel with the song. It blocks.
pub(super) fn for_encoder(library: &SiteLibrary, song: SongId) -> Option<Picture> {
    if !has_artwork(library, song) {
        return None;
    }
    let remote = || {
        offering(library, song)
            .into_iter()
            .find_map(|mut offering| {
                fetch(
                    &mut offering.holder,
                    offering.file,
                    MAX_ARTWORK_BYTES,
                    None,
                    ENCODER_TIMEOUT,
                )
            })
    };
    serving::artwork(library, song, MAX_ARTWORK_BYTES)
        .ok()
        .or_else(remote)
}

impl Found {
    /// Reads the picture, as soon as the budget has room. A transfer from another node takes as long as it needs. With a `size`, the
    /// computer that has the file scales it.
    ///
    /// # Errors
    /// If the budget has had no room, or this computer's disk has not answered, for [`TIMEOUT`].
    pub(crate) async fn load(self, size: Option<Size>) -> Result<Option<Loaded>, Elapsed> {
        let memory = timeout(TIMEOUT, reserve(&FOR_CLIENTS, MAX_PICTURE_BYTES)).await?;
        let Some((shared, memory)) = self.library.shared.clone().zip(memory) else {
            return Ok(None);
        };
        let is_local = self.holder.is_none();
        let deadline = if is_local { TIMEOUT } else { Duration::MAX };
        let read = move || Some(Loaded::new(self.read(size)?, memory));
        let loaded = timeout(deadline, off_thread(&shared.artwork_readers, read)).await?;
        match loaded.flatten() {
            Some(loaded) if is_local => Ok(loaded.scaled(size).await),
            loaded => Ok(loaded),
        }
    }

    fn read(self, size: Option<Size>) -> Option<Picture> {
        match self.holder {
            Some(mut holder) => fetch(&mut holder, self.song, MAX_PICTURE_BYTES, size, TIMEOUT),
            None => serving::artwork(&self.library, self.song, MAX_PICTURE_BYTES).ok(),
        }
    }
}

impl Loaded {
    /// The media type, such as `image/png`.
    pub(crate) fn media_type(&self) -> &'static str {
        self.picture.media_type()
    }

    /// The picture at `size`, or as it is without one. `None` if it is damaged, or too large to scale.
    pub(crate) async fn scaled(self, size: Option<Size>) -> Option<Loaded> {
        let Some(size) = size else {
            return Some(self);
        };
        let scale = move || {
            let picture = thumbnails::scale(&self.picture, size)?;
            // The result is rarely the larger of the two.
            let memory = self.memory.and_then(|mut memory| {
                memory.split(picture.as_ref().len().min(memory.num_permits()))
            });
            Some(Loaded { picture, memory })
        };
        off_thread(&SCALER, scale).await?
    }

    /// Returns the part of `reserved` that the picture does not need.
    fn new(picture: Picture, mut reserved: SemaphorePermit<'static>) -> Loaded {
        Loaded {
            memory: reserved.split(picture.as_ref().len()),
            picture,
        }
    }
}

/// A picture that the station holds anyway.
impl From<Picture> for Loaded {
    fn from(picture: Picture) -> Loaded {
        Loaded {
            picture,
            memory: None,
        }
    }
}

impl AsRef<[u8]> for Loaded {
    fn as_ref(&self) -> &[u8] {
        self.picture.as_ref()
    }
}

fn has_artwork(library: &SiteLibrary, song: SongId) -> bool {
    let catalog = library.catalog();
    catalog.song(song).is_some_and(|song| song.has_artwork())
}

/// Finds the first computer that can read a song's file. It blocks.
fn locate(library: SiteLibrary, song: SongId) -> Option<Found> {
    let ask = |Offering {
                   mut holder, file, ..
               }| {
        let path = format!("songs/{file}/cover-version");
        let bytes = holder.get(&path, MAX_VERSION_BYTES, DISK_TIMEOUT).ok()?;
        let version = serde_json::from_slice(&bytes).ok()?;
        Some((version, file, Some(holder)))
    };
    let (version, song, holder) = match serving::artwork_version(&library, song) {
        Ok(version) => (version, song, None),
        Err(_) => offering(&library, song).into_iter().find_map(ask)?,
    };
    Some(Found {
        version,
        library,
        song,
        holder,
    })
}

fn fetch(
    holder: &mut Holder,
    song: SongId,
    max_bytes: usize,
    size: Option<Size>,
    timeout: Duration,
) -> Option<Picture> {
    let mut path = format!("songs/{song}/cover?max_bytes={max_bytes}");
    path.extend(size.map(|size| format!("&{}", size.to_parameter())));
    Picture::from_vec(holder.get(&path, max_bytes, timeout).ok()?)
}

/// Waits for room for a picture of `max_bytes`, because the size of one in a tag is known only once it has been read.
async fn reserve(budget: &'static Semaphore, max_bytes: usize) -> Option<SemaphorePermit<'static>> {
    budget
        .acquire_many(max_bytes.min(MAX_PICTURE_BYTES) as u32)
        .await
        .ok()
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn picture_keeps_only_its_own_size_of_the_budget_until_it_is_dropped() {
        static BUDGET: Semaphore = Semaphore::const_new(MAX_PICTURE_BYTES + 1_000);
        let load = |bytes: usize| {
            let picture = Picture::from_vec([&b"\xFF\xD8\xFF"[..], &vec![0; bytes - 3]].concat());
            Some(Loaded::new(
                picture?,
                reserve(&BUDGET, MAX_PICTURE_BYTES).now_or_never()??,
            ))
        };
        let small = load(1_000).unwrap();
        let large = load(MAX_PICTURE_BYTES).unwrap();
        assert!(load(3).is_none(), "it has to wait");
        drop((small, large));
        assert_eq!(BUDGET.available_permits(), MAX_PICTURE_BYTES + 1_000);
    }
}
