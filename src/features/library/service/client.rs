//! A blocking client for other nodes' library API.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use super::Shared;
use super::manifest::{Listing, MAX_MANIFEST_BYTES, Manifest};
use super::replica::{Fetch, Fetched, Version};
use crate::network::http_client::{FetchError, HttpClient, Job};
use lanradio_catalog::{FolderIndex, FormerSongs, MAX_FORMER_BYTES, MAX_INDEX_BYTES, SongId};
use lanradio_sys::random;

/// The timeout of a request that needs no disk access.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);
/// The timeout for deleting an upload. It exceeds the time in which the holder finds that its disk hangs.
const REMOVE_TIMEOUT: Duration = Duration::from_secs(25);
/// The timeout for the former songs, of which there are rarely more than a few.
const FORMER_TIMEOUT: Duration = Duration::from_secs(15);
/// A folder index is read no faster than this, so that the music has priority.
const INDEX_BYTES_PER_SECOND: u32 = 8 << 20;
/// How long a folder index may make no progress. A slow computer takes seconds to serialise and sign a large one.
const INDEX_TIMEOUT: Duration = Duration::from_secs(15);
/// How long a request to an encoder may make no progress. The node responds within a second, whatever its disk does.
const ENCODER_TIMEOUT: Duration = Duration::from_secs(5);
/// The longest response of an encoder. Its packets and a lap come to less at the highest bitrate.
const MAX_ENCODED_BYTES: usize = 1 << 20;

/// A connection to one node's library API.
pub(super) struct Holder {
    shared: Arc<Shared>,
    client: HttpClient,
    addr: SocketAddr,
    bytes_per_second: u32,
}

impl Holder {
    pub(super) fn new(shared: &Arc<Shared>, addr: SocketAddr) -> Holder {
        Holder {
            client: shared.client.clone(),
            shared: Arc::clone(shared),
            addr,
            bytes_per_second: u32::MAX,
        }
    }

    /// A second connection to the same node.
    pub(super) fn another(&self) -> Holder {
        Holder::new(&self.shared, self.addr)
    }

    pub(super) fn is_same_node(&self, other: &Holder) -> bool {
        self.addr == other.addr
    }

    /// Sends a request to one of the node's encoders.
    pub(super) fn encode(&mut self, encoder: u64, body: Vec<u8>) -> Result<Vec<u8>, FetchError> {
        let path = format!("encoders/{encoder}");
        self.request(&path, Some(body), MAX_ENCODED_BYTES, ENCODER_TIMEOUT)
    }

    /// Fetches `/library/{path}`.
    pub(super) fn get(
        &mut self,
        path: &str,
        limit_bytes: usize,
        timeout: Duration,
    ) -> Result<Vec<u8>, FetchError> {
        self.request(path, None, limit_bytes, timeout)
    }

    /// Asks the node to check its folders. A node that misses the request finds the changes by itself, and learns of tombstones from
    /// others.
    pub(super) fn rescan(&mut self, forgets: bool) {
        let path = if forgets { "forget" } else { "rescan" };
        let _ = self.request(path, Some(Vec::new()), 1_024, REQUEST_TIMEOUT);
    }

    /// Asks the node to delete its file of an upload.
    pub(super) fn remove(&mut self, song: SongId) -> Result<(), FetchError> {
        let path = format!("songs/{song}/remove");
        self.request(&path, Some(Vec::new()), 1_024, REMOVE_TIMEOUT)
            .map(drop)
    }

    /// What the node remembers of the songs in the saved playlists; `None` if it does not answer.
    pub(super) fn former_songs(mut self) -> Option<FormerSongs> {
        self.bytes_per_second = INDEX_BYTES_PER_SECOND;
        FormerSongs::from_bytes(&self.get("former", MAX_FORMER_BYTES, FORMER_TIMEOUT).ok()?)
    }

    /// Performs a fetch that the replica has requested; `None` if it fails.
    pub(super) fn fetch(mut self, fetch: &Fetch) -> Option<Fetched<Arc<FolderIndex>>> {
        let Some(listing) = &fetch.index else {
            let bytes = self
                .get("manifest", MAX_MANIFEST_BYTES, REQUEST_TIMEOUT)
                .ok()?;
            let (manifest, digest) = Manifest::parse(&bytes)?;
            return Some(Fetched::Manifest(manifest, digest));
        };
        self.bytes_per_second = INDEX_BYTES_PER_SECOND;
        let path = format!("volumes/{}", listing.id);
        let bytes = self.get(&path, MAX_INDEX_BYTES, INDEX_TIMEOUT).ok()?;
        let index = FolderIndex::from_bytes(&bytes).ok()?;
        let listing = Listing {
            digest: index.digest(),
            bytes: bytes.len(),
            ..listing.clone()
        };
        let index = (index.id() == listing.id).then(|| Arc::new(index))?;
        Some(Fetched::FolderIndex(Version { listing, index }))
    }

    fn request(
        &mut self,
        path: &str,
        body: Option<Vec<u8>>,
        limit_bytes: usize,
        timeout: Duration,
    ) -> Result<Vec<u8>, FetchError> {
        let job = Job {
            key: random::seed().unwrap_or_default(),
            addr: self.addr,
            path: format!("/library/{path}"),
            body,
            limit_bytes,
            timeout,
        };
        let home = self.shared.network.borrow().home;
        self.client.fetch(home, &job, self.bytes_per_second)
    }
}
