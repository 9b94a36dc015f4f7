//! The library's thread. It connects the replica to the scanners, the other nodes and the disk, and builds each new catalog.
//!
//! Blocking work runs on short-lived threads, whose results come back as inputs. The keeper sleeps while nothing changes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender};

use super::client::Holder;
use super::manifest::{Listing, MAX_COPIES, MAX_LABEL_BYTES, Manifest, State, listed_omissions};
use super::replica::{Replica, Version};
use super::uploads::Uploads;
use super::writer::Writer;
use super::{Config, Input, Offered, Output, Shared, Snapshot};
use crate::library::omissions::Omissions;
use crate::library::scan::{self, Pulse, Root, Scan, Scanner};
use crate::library::upload_folder::{LISTED_IN, UploadFolder, library_path};
use crate::sources::files::mirror;
use crate::sources::item::Item;
use crate::sources::upload::spool::Spool;
use lanradio_catalog::{Catalog, Record, SongId, Volume, VolumeId};
use lanradio_sys::clock::Clock;
use lanradio_sys::thread::{self, ThreadError};
use lanradio_wire::clip;
use lanradio_wire::time::Instant;

/// How long the scanners wait for a resident's stored volumes before they read all tags again.
const LOADS_WITHIN: Duration = Duration::from_secs(5);

const FULL: &str = "the library is full, so the songs of some computers are missing here; offer fewer or smaller folders";

/// The state of the library's thread.
pub(crate) struct Keeper {
    shared: Arc<Shared>,
    inbox: Receiver<Input>,
    clock: Clock,
    replica: Replica<Arc<Volume>>,
    roots: BTreeMap<VolumeId, Followed>,
    /// When to start the scanners at the latest; `None` while all of them run.
    scans_at: Option<Instant>,
    uploads: Uploads,
    uploads_id: VolumeId,
    writer: Option<Writer>,
    /// The locations of the songs of which this node has a copy.
    copies: BTreeSet<u64>,
    /// The other nodes are being asked to rescan.
    is_spreading: bool,
    /// A rescan that has not been passed on yet, and whether it also forgets the volumes that are away.
    to_spread: Option<bool>,
    /// The inputs from which the published catalog was built.
    catalog_inputs: CatalogInputs,
    has_warned: bool,
    exit: Option<Sender<()>>,
}

/// A root of this process.
struct Followed {
    root: Arc<Root>,
    is_lasting: bool,
    scanner: Option<Scanner>,
    /// `None` while its disk is away, or the scanner has yet to report.
    offered: Option<Offered>,
    /// The scanner has yet to report.
    is_starting: bool,
    omissions: Omissions,
}

/// The digest and availability of each volume, and the locations of the copies.
type CatalogInputs = (Vec<(u64, bool)>, BTreeSet<u64>);

impl Followed {
    fn new(root: Root, is_lasting: bool) -> Followed {
        Followed {
            root: Arc::new(root),
            is_lasting,
            scanner: None,
            offered: None,
            is_starting: true,
            omissions: Omissions::default(),
        }
    }

    fn pulse(&self) -> Option<(Arc<Root>, Pulse)> {
        Some((Arc::clone(&self.root), self.scanner.as_ref()?.pulse.clone()))
    }
}

impl Keeper {
    pub(super) fn new(config: Config, shared: Arc<Shared>, inbox: Receiver<Input>) -> Keeper {
        let mut roots = BTreeMap::new();
        for (root, is_lasting) in config.roots {
            let followed = roots
                .entry(root.volume_id())
                .or_insert_with(|| Followed::new(root, is_lasting));
            followed.is_lasting |= is_lasting;
        }
        let clock = Clock::new();
        let waits = config.folder.as_ref().map(|_| LOADS_WITHIN);
        Keeper {
            shared,
            inbox,
            clock,
            replica: Replica::new(config.process),
            roots,
            scans_at: Some(clock.now() + waits.unwrap_or_default()),
            uploads: Uploads::default(),
            uploads_id: VolumeId(config.process.0),
            writer: config.folder.map(Writer::new),
            copies: BTreeSet::new(),
            is_spreading: false,
            to_spread: None,
            catalog_inputs: CatalogInputs::default(),
            has_warned: false,
            exit: None,
        }
    }

    /// Starts to read a resident's stored library. Call it once, whether or not the keeper is needed yet.
    pub(crate) fn load(&self) -> Result<(), ThreadError> {
        self.writer
            .as_ref()
            .map_or(Ok(()), |writer| writer.load(&self.shared))
    }

    /// Starts the thread, which runs until [`Input::Exit`].
    pub(crate) fn start(self) -> Result<(), ThreadError> {
        thread::spawn("library", move || self.run()).map(drop)
    }

    fn run(mut self) {
        loop {
            self.advance();
            if self.exit.is_some() && !self.writer.as_ref().is_some_and(Writer::is_busy) {
                return;
            }
            let writes_at = self.writer.as_ref().and_then(Writer::poll_timeout);
            let deadlines = [self.replica.poll_timeout(), self.scans_at, writes_at];
            let first = match deadlines.into_iter().flatten().min() {
                Some(at) => self.inbox.recv_timeout(at.since(self.clock.now())).ok(),
                None => self.inbox.recv().ok(),
            };
            let waiting = self.inbox.try_iter().take(self.inbox.len());
            for input in first.into_iter().chain(waiting).collect::<Vec<_>>() {
                self.handle_input(input);
            }
        }
    }

    fn handle_input(&mut self, input: Input) {
        let now = self.clock.now();
        match input {
            Input::Beacons(beacons) => self.replica.handle_beacons(&beacons),
            Input::Renamed => self.rename(),
            Input::Goodbye(process) => self.replica.handle_goodbye(process),
            Input::Copies(copies) => self.copies = copies,
            Input::Rescan { forgets, spreads } => self.rescan(forgets, spreads),
            Input::Spread => self.is_spreading = false,
            Input::Scan(id, scan) => self.handle_scan(id, scan),
            Input::Fetched(fetch, result) => {
                self.replica
                    .handle_fetched(&fetch, result.map(|boxed| *boxed), now)
            }
            Input::Upload(id, name, file) => self.handle_upload(id, name, file),
            Input::Described(id, record) => self.list_upload(id, record.map(|record| *record)),
            Input::Superseded(id) => self.list_upload(id, None),
            Input::Lasting(folder) => self.handle_lasting(folder, now),
            Input::Loaded(stored) => {
                if let Some(writer) = &mut self.writer {
                    writer.handle_loaded(&stored);
                }
                let roots: Vec<VolumeId> = self.roots.keys().copied().collect();
                self.replica.handle_stored(stored, &roots);
                self.scans_at = self.scans_at.map(|_| now);
            }
            Input::Written(bytes) => {
                if let Some(writer) = &mut self.writer {
                    writer.handle_written(bytes, now);
                }
            }
            Input::Exit(exit) => self.exit = Some(exit),
        }
    }

    fn advance(&mut self) {
        let now = self.clock.now();
        if self.scans_at.take_if(|at| now >= *at).is_some() {
            self.start_scanners();
        }
        self.replica.handle_timeout(now);
        while let Some(fetch) = self.replica.poll_fetch() {
            let holder = Holder::new(&self.shared, fetch.from.addr);
            let asked = fetch.clone();
            let work = move || {
                let result = holder.fetch(&asked);
                Input::Fetched(Box::new(asked), result.map(Box::new))
            };
            if !self.spawn("library fetch", work) {
                self.replica.handle_fetched(&fetch, None, now);
            }
        }
        self.spread();
        if let Some(writer) = &mut self.writer {
            writer.advance(
                self.replica.stored(),
                &self.shared,
                self.exit.is_some(),
                now,
            );
        }
        if !self.has_warned && self.replica.is_full() {
            self.has_warned = true;
            self.shared.emit(Output::Warning(FULL.into()));
        }
        self.publish();
    }

    fn start_scanners(&mut self) {
        let roots = self.roots.iter_mut();
        for (&id, followed) in roots.filter(|(_, root)| root.scanner.is_none()) {
            let stored = self.replica.versions().find(|one| one.listing.id == id);
            let stored = stored.map(|version| Arc::clone(&version.volume));
            let shared = Arc::clone(&self.shared);
            let report = move |scan| shared.report(Input::Scan(id, scan));
            match Scanner::start(Root::clone(&followed.root), stored, report) {
                Ok(scanner) => followed.scanner = Some(scanner),
                Err(error) => {
                    followed.is_starting = false;
                    self.shared.emit(Output::Warning(error.to_string()));
                }
            }
        }
    }

    fn handle_scan(&mut self, id: VolumeId, scan: Scan) {
        let Some(followed) = self.roots.get_mut(&id) else {
            return;
        };
        let before = followed.offered.take();
        let was_complete = before.as_ref().is_some_and(|offered| offered.is_complete);
        let unchanged = before.filter(|offered| offered.volume.digest() == scan.volume.digest());
        followed.is_starting = false;
        followed.offered = scan.is_available.then(|| Offered {
            root: Arc::clone(&followed.root),
            volume: Arc::clone(&scan.volume),
            is_complete: was_complete || !scan.is_scanning,
            by_path: unchanged.and_then(|offered| offered.by_path),
        });
        let state = match (scan.is_available, scan.is_scanning) {
            (false, _) => State::Away,
            (true, true) => State::Scanning,
            (true, false) => State::Ready,
        };
        let folder = match &*followed.root {
            Root::Folder(path) => {
                mirror::original(&std::path::absolute(path).unwrap_or_else(|_| path.clone()))
            }
            Root::Files(_) => "".into(),
            Root::Uploads(_) => LISTED_IN.into(),
        };
        let folder = folder.to_string_lossy();
        let is_lasting = followed.is_lasting;
        // A `send` warns of its own files when it queues them.
        if is_lasting {
            for warning in scan.omissions.warnings_since(&followed.omissions, &folder) {
                self.shared.emit(Output::Warning(warning));
            }
            followed.omissions = scan.omissions;
        }
        self.offer(scan.volume, &folder, is_lasting, state);
    }

    fn offer(&mut self, volume: Arc<Volume>, folder: &str, is_lasting: bool, state: State) {
        let listing = Listing {
            id: volume.id(),
            digest: volume.digest(),
            bytes: volume.to_bytes().len(),
            // While the disk is away, other nodes' versions must win, because this process has not read it yet.
            changed_s: match state {
                State::Away => 0,
                State::Scanning | State::Ready => self.clock.wall_seconds(),
            },
            computer: self.computer(),
            folder: clip(folder, MAX_LABEL_BYTES).into(),
            is_lasting,
            state,
        };
        self.replica.handle_scan(Version { listing, volume });
    }

    /// Lists this process's volumes under its new name.
    fn rename(&mut self) {
        let is_own =
            |id| id == self.uploads_id || self.roots.get(&id).is_some_and(|root| !root.is_starting);
        let own = self.replica.versions().filter(|one| is_own(one.listing.id));
        for mut version in Vec::from_iter(own.cloned()) {
            version.listing.computer = self.computer();
            self.replica.handle_scan(version);
        }
    }

    fn computer(&self) -> String {
        clip(&self.shared.network.borrow().name, MAX_LABEL_BYTES).into()
    }

    fn handle_upload(&mut self, id: SongId, name: String, file: Arc<Spool>) {
        self.uploads.insert(id, Arc::clone(&file));
        let describe = move || {
            let path = library_path(&name);
            let record = scan::record_of(&Item::of_upload(file.path()), &path);
            let record = record.map(|record| Record {
                id,
                source: id.0,
                path,
                locator: String::new(),
                ..record
            });
            Input::Described(id, record.map(Box::new))
        };
        if !self.spawn("library upload", describe) {
            self.uploads.describe(id, None);
        }
    }

    /// Lists an upload that does not last. Without a `record`, it leaves the library.
    fn list_upload(&mut self, id: SongId, record: Option<Record>) {
        self.uploads.describe(id, record);
        let volume = Arc::new(self.uploads.volume(self.uploads_id));
        self.offer(volume, LISTED_IN, false, State::Ready);
    }

    /// Scans the resident's uploads. Their folder becomes a root only now, so that a resident without any offers nothing.
    fn handle_lasting(&mut self, folder: UploadFolder, now: Instant) {
        let root = Root::Uploads(folder);
        let followed = self
            .roots
            .entry(root.volume_id())
            .or_insert_with(|| Followed::new(root, true));
        match &followed.scanner {
            Some(scanner) => scanner.rescan(),
            None => self.scans_at = self.scans_at.or(Some(now)),
        }
    }

    fn rescan(&mut self, forgets: bool, spreads: bool) {
        let scanners = self.roots.values().filter_map(|root| root.scanner.as_ref());
        scanners.for_each(Scanner::rescan);
        if forgets {
            self.replica.handle_forget();
        }
        if spreads {
            *self.to_spread.get_or_insert(false) |= forgets;
        }
    }

    /// Passes a rescan on to the nodes that have a manifest. The others have nothing to check or to forget.
    fn spread(&mut self) {
        let Some(forgets) = self.to_spread.take_if(|_| !self.is_spreading) else {
            return;
        };
        let addrs = self.replica.manifests().map(|(addr, _)| addr);
        let holders: Vec<_> = addrs.map(|addr| Holder::new(&self.shared, addr)).collect();
        self.is_spreading = self.spawn("library rescan", move || {
            for mut holder in holders {
                holder.rescan(forgets);
            }
            Input::Spread
        });
    }

    /// Runs `work` on a thread, whose result comes back as an input. Returns false if no thread can be started.
    fn spawn(&self, name: &str, work: impl FnOnce() -> Input + Send + 'static) -> bool {
        let shared = Arc::clone(&self.shared);
        thread::spawn(name, move || shared.report(work())).is_ok()
    }

    fn publish(&mut self) {
        let roots = self.roots.iter();
        let manifest = Manifest {
            copies: self.useful_copies(),
            omissions: listed_omissions(roots.map(|(id, root)| (*id, &root.omissions))),
            ..self.replica.manifest()
        };
        let before = self.shared.snapshot.borrow().clone();
        let (catalog, unavailable, mut revision) = match self.new_catalog(&manifest.copies) {
            Some(catalog) => {
                let unavailable = catalog.songs().filter(|song| !song.is_available()).count();
                (Arc::new(catalog), unavailable, before.revision + 1)
            }
            None => (before.catalog.clone(), before.unavailable, before.revision),
        };
        let offers = self
            .roots
            .values_mut()
            .filter_map(|root| root.offered.as_mut());
        for offer in offers.filter(|offer| offer.is_complete && offer.by_path.is_none()) {
            offer.by_path = Some(by_path(&offer.volume, &catalog));
            revision = before.revision + 1;
        }
        let manifests = self
            .replica
            .manifests()
            .map(|(_, one)| &**one)
            .chain([&manifest]);
        let omissions: BTreeMap<_, _> = manifests.flat_map(|one| one.omissions.clone()).collect();
        if omissions != before.omissions {
            revision = before.revision + 1;
        }
        let versions = || self.replica.versions();
        let peers = self.replica.manifests();
        let snapshot = Snapshot {
            catalog,
            revision,
            unavailable,
            is_scanning: self.roots.values().any(|root| root.is_starting)
                || versions().any(|one| one.listing.state == State::Scanning),
            volumes: versions()
                .map(|one| (one.listing.id, (one.listing.clone(), one.volume.clone())))
                .collect(),
            omissions,
            is_full: self.replica.is_full(),
            manifest: manifest.encode(),
            copies: manifest.copies,
            peers: peers.map(|(addr, one)| (addr, Arc::clone(one))).collect(),
            offers: self
                .roots
                .values()
                .filter_map(|root| root.offered.clone())
                .collect(),
            uploads: self.uploads.files(),
            scanned: self.roots.values().filter_map(Followed::pulse).collect(),
        };
        let visible = |one: &Snapshot| (one.revision, one.is_scanning, one.manifest.1);
        let concerns_node = visible(&snapshot) != visible(&before);
        let is_rebuilt = !Arc::ptr_eq(&snapshot.catalog, &before.catalog);
        self.shared.snapshot.send_replace(Arc::new(snapshot));
        if concerns_node {
            self.shared.waker.wake();
        }
        // Return memory to the system. The allocator would otherwise keep that of the old catalog, and of building the new one.
        drop(before);
        if is_rebuilt {
            lanradio_sys::system::trim_heap();
        }
    }

    /// The locations of this node's copies of songs in volumes that are away.
    fn useful_copies(&self) -> Vec<u64> {
        let versions = self.replica.versions();
        let away = versions.filter(|one| !one.listing.is_offered() && !self.copies.is_empty());
        let locations = away.flat_map(|one| one.volume.ids()).map(SongId::location);
        let copies: BTreeSet<u64> = locations.filter(|one| self.copies.contains(one)).collect();
        copies.into_iter().take(MAX_COPIES).collect()
    }

    /// Builds a catalog, unless it would equal the published one.
    fn new_catalog(&mut self, own_copies: &[u64]) -> Option<Catalog> {
        let current = self
            .replica
            .versions()
            .map(|one| (one, one.listing.is_offered()));
        let superseded = self.replica.superseded().filter(|old| {
            self.replica
                .versions()
                .all(|new| new.listing.digest != old.listing.digest)
        });
        let volumes: Vec<_> = current
            .chain(superseded.map(|one| (one, false)))
            .map(|(one, is_available)| (Arc::clone(&one.volume), is_available))
            .collect();
        let mut copies = BTreeSet::new();
        if volumes.iter().any(|(_, is_available)| !is_available) {
            copies.extend(self.replica.manifests().flat_map(|(_, one)| &one.copies));
            copies.extend(own_copies);
        }
        let digests = volumes
            .iter()
            .map(|(volume, is_there)| (volume.digest(), *is_there));
        let catalog_inputs = (digests.collect(), copies);
        (catalog_inputs != self.catalog_inputs).then(|| {
            self.catalog_inputs = catalog_inputs;
            Catalog::new(volumes, &self.catalog_inputs.1)
        })
    }
}

/// The songs of a volume, in the order of the catalog.
pub(super) fn by_path(volume: &Volume, catalog: &Catalog) -> Arc<[SongId]> {
    let songs = catalog.songs().map(|song| song.id());
    songs.filter(|id| volume.contains(*id)).collect()
}
