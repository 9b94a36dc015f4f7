//! The handle through which every thread reads the site's library.
//!
//! One thread, the worker, owns the folder indexes and publishes each new state as an immutable snapshot. It starts with the first input
//! that concerns it, so a site without a library costs nothing. The library belongs to the process, and outlasts a room's moves.
//!
//! * `worker`: the thread, with the scanners and the temporary `uploads`; `writer` and `files`: a resident's index on disk
//! * `followed`: one of its roots; `clones`: their ids on a copied SD card; `memory`: songs that have left; `publisher`: its snapshots
//! * `lasting`: the uploads that residents keep
//! * `replica`: what to fetch, keep and drop; `manifest`: what each node lists for the others
//! * `serving`: this node's files and copies, for other nodes; `finding`: a song's file, wherever it is
//! * `artwork`: artwork, within a memory budget; `holders`: the other nodes that have a song, unless they hang
//! * `client`: requests to other nodes

pub(crate) mod artwork;
mod client;
mod clones;
pub(crate) mod files;
pub(crate) mod finding;
mod followed;
mod holders;
pub(crate) mod lasting;
pub(crate) mod manifest;
pub(crate) mod memory;
mod publisher;
pub(crate) mod replica;
pub(crate) mod serving;
pub(crate) mod thumbnails;
mod uploads;
mod worker;
mod writer;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};

use crossbeam_channel::{Receiver, Sender, bounded};
use tokio::sync::{Semaphore, oneshot, watch};

use super::omissions::Omissions;
use super::scan::{Pulse, Root, Scan};
use super::upload_folder::UploadFolder;
use crate::base::storage::{SharedFolder, StorageError};
use crate::features::resident::holdings::ReadCopy;
use crate::network::http_client::{Home, HttpClient};
use crate::sources::encoder::hosting::Hosted;
use crate::sources::files::names::text_of;
use crate::sources::item::Item;
use crate::sources::upload::spool::Spool;
use lanradio_catalog::{Catalog, FolderIndex, FolderIndexId, FormerSongs, Record, Renamed, SongId};
use lanradio_sys::thread;
use lanradio_sys::wait::Waker;
use lanradio_wire::NodeId;
use lanradio_wire::time::Instant;
use lasting::Store;
use manifest::{Listing, Manifest};
use replica::{Beacon, Fetch, Fetched, Stored};
pub(crate) use worker::LibraryWorker;

/// Inputs that may wait for the worker.
const MAX_INPUTS: usize = 1_024;
/// Warnings and requests for copies that may wait for the node.
const MAX_OUTPUTS: usize = 32;
/// The most threads that read files for other nodes, and separately the most that look for artwork. With one pool for both, two nodes that
/// ask each other for artwork could deadlock.
const MAX_READERS: usize = 8;

/// The library of the whole site. The default is that of a command that holds none: it is empty, and has no threads.
#[derive(Clone, Default)]
pub struct SiteLibrary {
    shared: Option<Arc<Shared>>,
}

/// What the library needs to know of its process.
pub(crate) struct Config {
    pub(crate) process: NodeId,
    /// The name under which its folder indexes are listed.
    pub(crate) name: String,
    /// The roots that it offers, and whether each stays in the library when it exits.
    pub(crate) roots: Vec<(Root, bool)>,
    /// `None` unless it is resident.
    pub(crate) folder: Option<SharedFolder>,
    /// `--upload-quota`.
    pub(crate) upload_quota_bytes: Option<u64>,
    /// Its hardware addresses, which tell it from a clone.
    pub(crate) hardware_addresses: Vec<[u8; 6]>,
    pub(crate) client: HttpClient,
    pub(crate) home: Home,
    pub(crate) waker: Waker,
}

/// A message to the worker. Large fields are boxed, because the channel allocates all of its slots at once.
pub(crate) enum Input {
    /// The other nodes that have a manifest.
    Beacons(Vec<Beacon>),
    /// The saved playlists or the residents have changed.
    Needs(memory::Needs),
    /// What the other residents remember.
    Remembered(FormerSongs),
    /// The songs of a backup that are not in the library yet.
    Restored(FormerSongs),
    /// Drop the folder indexes that are away on the computer with this name. The tombstones reach the other nodes in the manifest.
    Forget(String),
    /// The name in [`Network`] has changed.
    Renamed,
    /// This process has exited in an orderly way.
    Goodbye(NodeId),
    /// The locations of the songs of which this node has a copy.
    Copies(BTreeSet<u64>),
    /// Check the folders. With `forgets`, also drop the folder indexes that are away. With `spreads`, ask all other nodes to do the same.
    Rescan {
        forgets: bool,
        spreads: bool,
    },
    /// The other nodes have been asked to rescan.
    Spread,
    Scan(FolderIndexId, Scan),
    Fetched(Box<Fetch>, Option<Box<Fetched<Arc<FolderIndex>>>>),
    /// A new upload that does not last, and the name of its file.
    Upload(SongId, String, Arc<Spool>),
    /// The tags of an upload; `None` if they cannot be read.
    Described(SongId, Option<Box<Record>>),
    /// An upload is now on the resident's disk, so its temporary file is no longer needed.
    Superseded(SongId),
    /// The resident's folder of uploads has songs, or has changed.
    Lasting(UploadFolder),
    /// What was read from a resident's disk.
    Loaded(Stored<Arc<FolderIndex>>, FormerSongs),
    /// The number of bytes that were written to that disk; `None` after a failure.
    Written(Option<usize>),
    /// Finish writing, and then drop this sender.
    Exit(Sender<()>),
}

/// What the node's thread has to do.
pub(crate) enum Output {
    Warning(String),
    /// Report this error of a resident's disk.
    Trouble(StorageError),
    /// Answer with the copy of the song at this location, or drop the sender if there is none.
    Copy(u64, Sender<ReadCopy>),
    /// Files of this folder index were renamed since the version with this digest, so the playlists need their new ids.
    Renamed(FolderIndexId, u64, Renamed),
}

/// This node's name and address, and the addresses of its peers.
#[derive(Clone, Debug)]
pub(crate) struct Network {
    pub(crate) name: String,
    pub(crate) home: Home,
    /// The addresses of the site's other nodes.
    pub(crate) members: BTreeSet<IpAddr>,
    /// The API addresses of the nodes that keep their ids if those collide with this node's.
    pub(crate) seniors: BTreeSet<SocketAddr>,
}

/// An immutable state of the library.
#[derive(Default)]
pub(crate) struct Snapshot {
    pub(crate) catalog: Arc<Catalog>,
    revision: u64,
    /// The number of songs that cannot be played.
    pub(crate) unavailable: usize,
    pub(crate) is_scanning: bool,
    pub(crate) indexes: BTreeMap<FolderIndexId, (Listing, Arc<FolderIndex>)>,
    /// What the folder indexes of the running nodes leave out.
    pub(crate) omissions: BTreeMap<FolderIndexId, Omissions>,
    /// Some offered folder index is missing for lack of room.
    pub(crate) is_full: bool,
    /// This node's manifest, and its digest.
    pub(crate) manifest: (Vec<u8>, u64),
    /// The locations of the copies in that manifest, in ascending order.
    copies: Vec<u64>,
    /// The other nodes that have a manifest.
    peers: Vec<(SocketAddr, Arc<Manifest>)>,
    /// This node's roots whose disks are present.
    offers: Vec<Offered>,
    uploads: BTreeMap<SongId, Weak<Spool>>,
    /// The songs of the saved playlists.
    wanted: Arc<BTreeSet<SongId>>,
    /// This node's roots whose scanners run.
    scanned: Vec<(Arc<Root>, Pulse)>,
}

#[derive(Clone)]
struct Offered {
    root: Arc<Root>,
    index: Arc<FolderIndex>,
    /// Its first scan has ended.
    is_complete: bool,
    /// Its songs by path, once it is complete. The worker sorts them, because that walks the whole catalog.
    by_path: Option<Arc<[SongId]>>,
}

struct Shared {
    /// `None` unless the process is resident.
    store: Option<Arc<Store>>,
    snapshot: watch::Sender<Arc<Snapshot>>,
    network: watch::Sender<Network>,
    inputs: Sender<Input>,
    outputs: Sender<Output>,
    /// The worker has work, and so must be started.
    is_needed: AtomicBool,
    client: HttpClient,
    waker: Waker,
    readers: Arc<Semaphore>,
    artwork_readers: Arc<Semaphore>,
    hanging: watch::Sender<holders::Hanging>,
    hosted: Hosted,
}

impl SiteLibrary {
    /// The current catalog of all songs.
    pub fn catalog(&self) -> Arc<Catalog> {
        Arc::clone(&self.snapshot().catalog)
    }

    /// A number that changes with the catalog.
    pub fn revision(&self) -> u64 {
        self.read(|snapshot| snapshot.revision)
    }

    /// Whether some computer is still reading its folders.
    pub fn is_scanning(&self) -> bool {
        self.read(|snapshot| snapshot.is_scanning)
    }

    /// Makes every computer check its folders at once.
    pub fn rescan(&self) {
        self.send(Input::Rescan {
            forgets: false,
            spreads: true,
        });
    }

    /// What to encode for a song; `None` if it is unavailable. The file is looked for each time the item is opened.
    pub fn item(&self, song: SongId) -> Option<Item> {
        finding::item(self, song)
    }

    /// Whether some computer can supply a song's file, and not only a cached copy.
    pub(crate) fn has_file(&self, song: SongId) -> bool {
        finding::has_file(self, song)
    }

    /// Whether this process can read a song's file without the network.
    pub fn is_offered_here(&self, song: SongId) -> bool {
        self.read(|snapshot| {
            snapshot.files_of(song).into_iter().any(|file| {
                let mut offers = snapshot.offers.iter();
                snapshot.uploads.contains_key(&file)
                    || offers.any(|offer| offer.index.contains(file))
            })
        })
    }

    /// The songs of a folder that this process offers, by path. `None` while the folder is away, or its first scan runs.
    pub fn songs_in(&self, folder: &Path) -> Option<Vec<SongId>> {
        self.read(|snapshot| Some(snapshot.folder(folder)?.by_path.as_ref()?.to_vec()))
    }

    /// A digest of the files in a folder that this process offers. It is cheap, and is `None` whenever [`SiteLibrary::songs_in`] is.
    pub fn digest_of(&self, folder: &Path) -> Option<u64> {
        self.read(|snapshot| {
            let offer = snapshot.folder(folder)?;
            offer.by_path.as_ref().map(|_| offer.index.digest())
        })
    }

    /// Waits until the revision is no longer `since`.
    pub async fn changed(&self, since: u64) {
        let Some(shared) = &self.shared else {
            return std::future::pending().await;
        };
        let mut snapshots = shared.snapshot.subscribe();
        // This cannot fail, because `self` keeps the sender alive.
        let _ = snapshots.wait_for(|now| now.revision != since).await;
    }

    /// Creates a library, its worker (not yet started), and the channel of outputs for the node's thread.
    pub(crate) fn new(config: Config) -> (SiteLibrary, LibraryWorker, Receiver<Output>) {
        let (inputs, inbox) = bounded(MAX_INPUTS);
        let (outputs, outbox) = bounded(MAX_OUTPUTS);
        let has_roots = !config.roots.is_empty();
        let snapshot = Snapshot {
            is_scanning: has_roots,
            manifest: Manifest::default().encode(),
            ..Snapshot::default()
        };
        let store = |folder| Arc::new(Store::new(folder, config.upload_quota_bytes));
        let shared = Arc::new(Shared {
            store: config.folder.clone().map(store),
            snapshot: watch::Sender::new(Arc::new(snapshot)),
            network: watch::Sender::new(Network {
                name: config.name.clone(),
                home: config.home,
                members: BTreeSet::new(),
                seniors: BTreeSet::new(),
            }),
            inputs,
            outputs,
            is_needed: AtomicBool::new(has_roots),
            client: config.client.clone(),
            waker: config.waker.clone(),
            readers: Arc::new(Semaphore::new(MAX_READERS)),
            artwork_readers: Arc::new(Semaphore::new(MAX_READERS)),
            hanging: watch::Sender::default(),
            hosted: Hosted::default(),
        });
        let worker = LibraryWorker::new(config, Arc::clone(&shared), inbox);
        let shared = Some(shared);
        (SiteLibrary { shared }, worker, outbox)
    }

    /// False for a command that holds no library.
    pub(crate) fn exists(&self) -> bool {
        self.shared.is_some()
    }

    /// The name under which this process's folder indexes are listed.
    pub(crate) fn computer(&self) -> String {
        let shared = self.shared.as_ref();
        shared.map_or_else(String::new, |shared| shared.network.borrow().name.clone())
    }

    /// The names of this process's folders that do not respond.
    pub(crate) fn hanging_folders(&self, now: Instant) -> Vec<String> {
        self.read(|snapshot| {
            let hanging = snapshot
                .scanned
                .iter()
                .filter(|(_, pulse)| pulse.hangs(now));
            let names = hanging.filter_map(|(root, _)| match &**root {
                Root::Folder(path) => path.file_name().map(text_of),
                Root::Files(_) | Root::Uploads(_) => None,
            });
            names.collect()
        })
    }

    /// Whether the worker has had anything to do.
    pub(crate) fn is_needed(&self) -> bool {
        self.shared
            .as_ref()
            .is_some_and(|shared| shared.is_needed.load(Ordering::Relaxed))
    }

    pub(crate) fn snapshot(&self) -> Arc<Snapshot> {
        let shared = self.shared.as_ref();
        shared.map_or_else(Arc::default, |shared| shared.snapshot.borrow().clone())
    }

    /// The digest of this node's manifest.
    pub(crate) fn digest(&self) -> u64 {
        self.read(|snapshot| snapshot.manifest.1)
    }

    /// Passes something to the worker without blocking. Returns false if it had to be dropped.
    pub(crate) fn send(&self, input: Input) -> bool {
        self.shared.as_ref().is_some_and(|shared| {
            shared.need_worker();
            shared.inputs.try_send(input).is_ok()
        })
    }

    pub(crate) fn set_network(&self, network: Network) {
        if let Some(shared) = &self.shared {
            shared.network.send_replace(network);
        }
    }

    /// Whether a node of the site runs at this address.
    pub(crate) fn is_member(&self, from: IpAddr) -> bool {
        self.shared.as_ref().is_some_and(|shared| {
            let network = shared.network.borrow();
            from.is_loopback() || from == network.home.addr.ip() || network.members.contains(&from)
        })
    }

    /// Runs `work`, which reads files for another node, on a thread of its own. `None` if no thread can be started.
    pub(crate) async fn serve<T: Send + 'static>(
        &self,
        work: impl FnOnce(&SiteLibrary) -> T + Send + 'static,
    ) -> Option<T> {
        let library = self.clone();
        off_thread(&self.shared.as_ref()?.readers, move || work(&library)).await
    }

    fn read<T: Default>(&self, read: impl FnOnce(&Snapshot) -> T) -> T {
        let shared = self.shared.as_ref();
        shared.map_or_else(T::default, |shared| read(&shared.snapshot.borrow()))
    }
}

impl fmt::Debug for SiteLibrary {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "SiteLibrary({})", self.revision())
    }
}

impl Snapshot {
    /// The ids of all files that are this song, beginning with its own.
    fn files_of(&self, song: SongId) -> Vec<SongId> {
        let song = self.catalog.song(song).ok_or(song);
        song.map_or_else(|id| vec![id], |song| song.files().collect())
    }

    /// This process's files of a song, each with its root.
    fn items_of(&self, song: SongId) -> impl Iterator<Item = (&Root, Item)> {
        self.files_of(song).into_iter().flat_map(move |file| {
            let offers = self.offers.iter();
            offers
                .filter_map(move |offer| Some((&*offer.root, offer.root.item(&offer.index, file)?)))
        })
    }

    /// This process's temporary upload of a song.
    fn upload_of(&self, song: SongId) -> Option<Arc<Spool>> {
        let mut files = self.files_of(song).into_iter();
        files.find_map(|file| self.uploads.get(&file)?.upgrade())
    }

    fn folder(&self, folder: &Path) -> Option<&Offered> {
        let is_match =
            |offer: &&Offered| matches!(&*offer.root, Root::Folder(path) if path == folder);
        self.offers.iter().find(is_match)
    }
}

impl Shared {
    fn need_worker(&self) {
        if !self.is_needed.swap(true, Ordering::Relaxed) {
            self.waker.wake();
        }
    }

    /// Passes a helper thread's result to the worker. It blocks while the channel is full.
    fn report(&self, input: Input) {
        // This fails only if the worker has ended.
        let _ = self.inputs.send(input);
    }

    /// Has the worker scan the resident's uploads. It blocks like [`Shared::report`].
    fn follow_uploads(&self, folder: UploadFolder) {
        self.need_worker();
        self.report(Input::Lasting(folder));
    }

    fn emit(&self, output: Output) {
        // The output is dropped if the node is far behind.
        let _ = self.outputs.try_send(output);
        self.waker.wake();
    }
}

/// Runs blocking work on a thread, once one of the `permits` is free. A hung disk thus ties up a bounded number of threads.
async fn off_thread<T: Send + 'static>(
    permits: &Arc<Semaphore>,
    work: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let permit = Arc::clone(permits).acquire_owned().await.ok()?;
    let (done, result) = oneshot::channel();
    let work = move || {
        let _ = done.send(work());
        drop(permit);
    };
    thread::spawn("library reader", work).ok()?;
    result.await.ok()
}

#[cfg(test)]
impl Config {
    /// A process that is not resident, and offers nothing.
    pub(crate) fn for_test() -> Config {
        Config {
            process: NodeId(1),
            name: String::new(),
            roots: Vec::new(),
            folder: None,
            upload_quota_bytes: None,
            hardware_addresses: Vec::new(),
            client: HttpClient::default(),
            home: Home {
                addr: ([127, 0, 0, 1], 0).into(),
                media_port: 0,
            },
            waker: lanradio_sys::wait::Waiter::new().unwrap().waker(),
        }
    }
}

#[cfg(test)]
impl SiteLibrary {
    /// An empty library without threads, whose content a test sets.
    pub(crate) fn for_test() -> SiteLibrary {
        SiteLibrary::new(Config::for_test()).0
    }

    /// Replaces the content. `offered_here` has this process's folders, and whether each is available.
    pub(crate) fn set_for_test(
        &self,
        catalog: Arc<Catalog>,
        offered_here: Vec<(std::path::PathBuf, Arc<FolderIndex>, bool)>,
    ) {
        let offers = offered_here
            .into_iter()
            .filter(|(.., is_available)| *is_available);
        let offers = offers.map(|(folder, index, _)| Offered {
            root: Arc::new(Root::Folder(folder)),
            by_path: Some(publisher::by_path(&index, &catalog)),
            index,
            is_complete: true,
        });
        let snapshot = Snapshot {
            offers: offers.collect(),
            catalog,
            revision: self.revision() + 1,
            ..Snapshot::default()
        };
        let shared = self.shared.as_ref().unwrap();
        shared.snapshot.send_replace(Arc::new(snapshot));
    }
}
