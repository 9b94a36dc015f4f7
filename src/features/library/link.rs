//! A node's link to the library's thread. It reports the site's nodes and the cached songs, and serves copies of those songs.

use std::collections::{BTreeSet, VecDeque};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::{Receiver, bounded, never};

use super::offer::LibraryOptions;
use super::service::memory::Needs;
use super::service::replica::Beacon;
use super::service::{self, Config, Input, LibraryWorker, Network, SiteLibrary};
use crate::base::error::AppError;
use crate::base::storage::{SharedFolder, StorageError};
use crate::features::resident::holdings::Holdings;
use crate::network::http_client::Home;
use crate::network::transport::Transport;
use lanradio_catalog::{FolderIndexId, Renamed, SongId};
use lanradio_core::site::{Neighbour, Saved, Site, Symptom};
use lanradio_sys::shares::{self, Hang};
use lanradio_wire::site::Cause;
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, at_port};

/// How often the cached songs are checked while a folder index is offline. This needs no deadline, because the node ticks as often.
const COPIES_EVERY: Duration = Duration::from_secs(1);
/// Processes that start within this time count as equally old.
const SAME_AGE: Duration = Duration::from_secs(5);
/// How long a resident that exits waits for its library to be written.
const LAST_WRITE_WITHIN: Duration = Duration::from_secs(1);

/// How many nodes without a disk or music are asked about unknown songs. A backup may have been restored through one of them.
const MAX_VISITORS_ASKED: usize = 8;

/// What the link reports.
pub(crate) enum Output {
    Warning(String),
    /// The resident's disk has failed.
    Trouble(StorageError),
    /// [`LibraryLink::digest`] has changed.
    Digest,
}

/// The node's side of the library.
pub(crate) struct LibraryLink {
    library: SiteLibrary,
    /// False if the command holds no library, or uses that of another node.
    is_own: bool,
    /// The library's worker, until its thread is started on first use.
    worker: Option<LibraryWorker>,
    /// `None` unless the node is resident.
    folder: Option<SharedFolder>,
    from_worker: Receiver<service::Output>,
    /// The site's revision and this node's address, as last sent to the library.
    sent_site: Option<(u64, Home)>,
    beacons: Vec<Beacon>,
    /// The saved playlists and the residents, as last sent to the library.
    needs: (Arc<Saved>, Needs),
    /// The digest in this node's beacon.
    announced: u64,
    /// The locations of the songs in memory, and the state of the song cache, as last sent to the library.
    copies: (BTreeSet<u64>, Option<(usize, u64)>),
    /// When the cached songs are next checked.
    copies_at: Instant,
    /// The file operations that were hanging at the last check.
    hanging: Vec<Hang>,
    /// The renamed files that wait until this node has the site's latest playlists.
    renamed: Vec<(FolderIndexId, u64, Renamed)>,
    outputs: VecDeque<Output>,
}

impl LibraryLink {
    /// Creates the library, and starts its thread if the command offers anything.
    ///
    /// # Errors
    /// If a thread cannot be spawned.
    pub(crate) fn start(
        transport: &Transport,
        options: &LibraryOptions,
        folder: Option<SharedFolder>,
    ) -> Result<LibraryLink, AppError> {
        let offer = match options {
            LibraryOptions::None => return Ok(LibraryLink::to(SiteLibrary::default())),
            LibraryOptions::Shared(library) => return Ok(LibraryLink::to(library.clone())),
            LibraryOptions::Own(offer) => offer,
        };
        let (library, worker, from_worker) = SiteLibrary::new(Config {
            process: transport.node,
            name: transport.name.clone(),
            roots: offer.roots(),
            folder: folder.clone(),
            upload_quota_bytes: offer.upload_quota_bytes,
            hardware_addresses: transport.hardware_addresses(),
            client: transport.http_client(),
            home: transport.home(),
            waker: transport.system.waiter.waker(),
        });
        worker.load()?;
        let mut link = LibraryLink::to(library);
        if link.library.is_needed() {
            worker.start()?;
        } else {
            link.worker = Some(worker);
        }
        link.is_own = true;
        link.folder = folder;
        link.from_worker = from_worker;
        Ok(link)
    }

    /// A link to a library that this node does not keep itself.
    pub(crate) fn to(library: SiteLibrary) -> LibraryLink {
        LibraryLink {
            library,
            is_own: false,
            worker: None,
            folder: None,
            from_worker: never(),
            sent_site: None,
            beacons: Vec::new(),
            needs: Default::default(),
            announced: 0,
            copies: Default::default(),
            copies_at: Instant::default(),
            hanging: Vec::new(),
            renamed: Vec::new(),
            outputs: VecDeque::new(),
        }
    }

    pub(crate) fn handle(&self) -> &SiteLibrary {
        &self.library
    }

    /// The digest for this node's beacon.
    pub(crate) fn digest(&self) -> u64 {
        self.announced
    }

    /// Tells the library that another process has exited cleanly.
    pub(crate) fn handle_goodbye(&mut self, process: NodeId) {
        if self.is_running() {
            self.library.send(Input::Goodbye(process));
        }
    }

    /// Exchanges updates with the library's thread. If nothing has changed, this only compares a few numbers.
    pub(crate) fn handle_timeout(
        &mut self,
        site: &mut Site,
        home: Home,
        copies: &Holdings<'_>,
        now: Instant,
    ) {
        if !self.is_own {
            return;
        }
        self.describe_site(site, home, now);
        let needed = self.worker.take_if(|_| self.library.is_needed());
        if let Some(Err(error)) = needed.map(LibraryWorker::start) {
            let text = format!("this computer has no library: {error}");
            self.outputs.push_back(Output::Warning(text));
        }
        while let Ok(output) = self.from_worker.try_recv() {
            match output {
                service::Output::Warning(text) => self.outputs.push_back(Output::Warning(text)),
                service::Output::Trouble(error) => self.outputs.push_back(Output::Trouble(error)),
                service::Output::Renamed(index, version, renamed) => {
                    self.renamed.push((index, version, renamed))
                }
                service::Output::Copy(location, answer) => {
                    if let Some(copy) = copies.open(location, self.folder.clone()) {
                        // The requester may have gone.
                        let _ = answer.try_send(copy);
                    }
                }
            }
        }
        if !self.renamed.is_empty() && site.has_latest_playlists() {
            self.update_playlists(site);
        }
        if self.is_running() {
            self.describe_copies(copies, now);
            let digest = self.library.digest();
            if std::mem::replace(&mut self.announced, digest) != digest {
                self.outputs.push_back(Output::Digest);
            }
        }
    }

    /// A symptom for each of this process's folders and shares that does not respond. Call it once a second.
    ///
    /// Whenever a share begins or ceases to hang, the scanners check their folders, so that all of its songs go or return at once.
    pub(crate) fn check_shares(&mut self, now: Instant) -> Vec<Symptom> {
        let hanging = if self.is_own {
            shares::hanging()
        } else {
            Vec::new()
        };
        if hanging != self.hanging && self.is_running() {
            self.library.send(Input::Rescan {
                forgets: false,
                spreads: false,
            });
        }
        self.hanging = hanging;
        let shares = self.hanging.iter().map(name_of);
        let names = BTreeSet::from_iter(shares.chain(self.library.hanging_folders(now)));
        let symptom = |name: &String| Symptom::about(Cause::FolderHangs, name);
        names.iter().map(symptom).collect()
    }

    /// Lets a resident write its last changes.
    pub(crate) fn finish_writes(&mut self) {
        let (exit, done) = bounded(0);
        let is_exiting = self.is_running() && self.library.send(Input::Exit(exit));
        if is_exiting && self.folder.is_some() {
            // The thread signals completion by dropping its end of the channel.
            let _ = done.recv_timeout(LAST_WRITE_WITHIN);
        }
    }

    pub(crate) fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    fn is_running(&self) -> bool {
        self.is_own && self.worker.is_none()
    }

    fn update_playlists(&mut self, site: &mut Site) {
        for (index, version, renamed) in self.renamed.drain(..) {
            let new_ids = renamed.new_ids.iter().map(|(old, new)| (old.0, new.0));
            if let Err(refusal) = site.handle_renamed_songs(index.0, version, &new_ids.collect()) {
                let text =
                    format!("the playlists cannot follow the files that were renamed: {refusal}");
                self.outputs.push_back(Output::Warning(text));
            }
        }
    }

    /// Sends this node's name, the site's members and their library digests to the library, if they have changed.
    fn describe_site(&mut self, site: &Site, home: Home, now: Instant) {
        let state = (site.revision(), home);
        if self.sent_site.replace(state) == Some(state) {
            return;
        }
        let members = site.neighbours().map(|node| node.addr.ip()).collect();
        let name = site.presence().name.clone();
        let is_renamed = name != self.library.computer();
        let seniors = site.neighbours().filter(|node| is_senior(node, site, now));
        self.library.set_network(Network {
            name,
            home,
            members,
            seniors: seniors.map(api_address).collect(),
        });
        self.describe_needs(site);
        if is_renamed && self.is_running() {
            self.library.send(Input::Renamed);
        }
        let holders = site
            .neighbours()
            .filter(|node| node.presence.library != 0 && node.presence.http_port != 0);
        let beacons = holders.map(|node| Beacon {
            process: node.process,
            addr: api_address(node),
            digest: node.presence.library,
        });
        let beacons: Vec<Beacon> = beacons.collect();
        if beacons != self.beacons {
            if self.library.send(Input::Beacons(beacons.clone())) {
                self.beacons = beacons;
            } else {
                self.sent_site = None;
            }
        }
    }

    /// Tells the library which songs the saved playlists have, and which nodes may remember those that have moved.
    fn describe_needs(&mut self, site: &Site) {
        let saved = site.saved();
        let (known, sent) = &self.needs;
        let wanted = if Arc::ptr_eq(&saved, known) {
            Arc::clone(&sent.wanted)
        } else {
            let songs = saved.playlists.iter().flat_map(|playlist| &playlist.songs);
            Arc::new(songs.copied().map(SongId).collect())
        };
        let (residents, visitors): (Vec<_>, Vec<_>) = site
            .neighbours()
            .filter(|node| !wanted.is_empty() && node.presence.http_port != 0)
            .partition(|node| node.presence.is_resident || node.presence.library != 0);
        let asked = residents
            .into_iter()
            .chain(visitors.into_iter().take(MAX_VISITORS_ASKED));
        let needs = Needs {
            residents: asked.map(api_address).collect(),
            wanted,
        };
        if needs == *sent || self.library.send(Input::Needs(needs.clone())) {
            self.needs = (saved, needs);
        } else {
            self.sent_site = None;
        }
    }

    /// Tells the library which songs this node has cached, as long as some folder index is offline.
    fn describe_copies(&mut self, copies: &Holdings<'_>, now: Instant) {
        if now < self.copies_at {
            return;
        }
        self.copies_at = now + COPIES_EVERY;
        let snapshot = self.library.snapshot();
        if snapshot
            .indexes
            .values()
            .all(|(listing, _)| listing.is_offered())
        {
            return;
        }
        let state = (copies.in_memory(), copies.disk_state());
        if state != self.copies {
            let all = copies.on_disk().into_iter().chain(state.0.clone());
            if self.library.send(Input::Copies(all.collect())) {
                self.copies = state;
            }
        }
    }
}

/// The name of a share that hangs, without its path. A root has no name, and is known by its top folder.
fn name_of(hang: &Hang) -> String {
    let top_folder = || hang.path.strip_prefix(&hang.share).ok()?.iter().next();
    let name = hang.share.file_name().or_else(top_folder);
    name.unwrap_or_default().to_string_lossy().into()
}

fn api_address(node: &Neighbour) -> SocketAddr {
    at_port(node.addr, node.presence.http_port)
}

/// Whether a node has run for longer than this one. Of two equally old nodes, both agree on one.
fn is_senior(node: &Neighbour, site: &Site, now: Instant) -> bool {
    let (own, other) = (now.since(site.started()), node.age(now));
    if own.abs_diff(other) > SAME_AGE {
        other > own
    } else {
        node.process < site.process()
    }
}

impl Drop for LibraryLink {
    /// Ends the library's threads, even if the command has failed.
    fn drop(&mut self) {
        if self.is_running() {
            self.library.send(Input::Exit(bounded(0).0));
        }
    }
}
