//! The driver's link to the library's thread. It reports the site's nodes and the cached songs, and serves copies of those songs.

use std::collections::BTreeSet;
use std::time::Duration;

use crossbeam_channel::{Receiver, bounded, never};

use super::Driver;
use crate::error::AppError;
use crate::library::offer::LibraryOptions;
use crate::library::service::replica::Beacon;
use crate::library::service::{Config, Input, Keeper, Network, Output, ReadCopy, SiteLibrary};
use crate::network::http_client::Home;
use crate::network::session::Session;
use crate::notice::Notice;
use crate::resident::song_cache::{self, SongCache};
use crate::resident::song_files;
use crate::storage::Storage;
use lanradio_core::station::queue::SourceId;
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, at_port};

/// How often the cached songs are checked while a library volume is offline. This needs no deadline, because the node ticks as often.
const COPIES_EVERY: Duration = Duration::from_secs(1);
/// How long a resident that exits waits for its library to be written.
const LAST_WRITE_WITHIN: Duration = Duration::from_secs(1);

/// The driver's state for the library.
pub(super) struct LibraryLink {
    library: SiteLibrary,
    /// False if the command holds no library, or uses that of another node.
    is_own: bool,
    /// The library's worker, until its thread is started on first use.
    keeper: Option<Keeper>,
    outputs: Receiver<Output>,
    /// The site's revision and this node's address, as last sent to the library.
    sent_site: Option<(u64, Home)>,
    beacons: Vec<Beacon>,
    /// The digest in this node's beacon.
    announced: u64,
    /// The locations of the songs in memory, and the state of the song cache, as last sent to the library.
    copies: (BTreeSet<u64>, Option<(usize, u64)>),
    /// When the cached songs are next checked.
    copies_at: Instant,
}

impl LibraryLink {
    /// Creates the library, and starts its thread if the command offers anything.
    ///
    /// # Errors
    /// If a thread cannot be spawned.
    pub(super) fn start(
        session: &Session,
        options: &LibraryOptions,
        storage: Option<&Storage>,
    ) -> Result<LibraryLink, AppError> {
        let (library, mut keeper, outputs) = match options {
            LibraryOptions::None => (SiteLibrary::default(), None, never()),
            LibraryOptions::Shared(library) => (library.clone(), None, never()),
            LibraryOptions::Own(offer) => {
                let (library, keeper, outputs) = SiteLibrary::new(Config {
                    process: session.node,
                    name: session.name.clone(),
                    roots: offer.roots(),
                    folder: storage.map(Storage::folder),
                    passphrase: session.target.passphrase.clone(),
                    home: session.home(),
                    waker: session.waiter.waker(),
                });
                keeper.load()?;
                (library, Some(keeper), outputs)
            }
        };
        let is_own = keeper.is_some();
        if let Some(keeper) = keeper.take_if(|_| library.is_needed()) {
            keeper.start()?;
        }
        Ok(LibraryLink {
            library,
            is_own,
            keeper,
            outputs,
            sent_site: None,
            beacons: Vec::new(),
            announced: 0,
            copies: Default::default(),
            copies_at: Instant::default(),
        })
    }

    pub(super) fn handle(&self) -> SiteLibrary {
        self.library.clone()
    }

    /// The digest for this node's beacon.
    pub(super) fn digest(&self) -> u64 {
        self.announced
    }

    /// Tells the library that another process has exited cleanly.
    pub(super) fn handle_goodbye(&mut self, process: NodeId) {
        if self.is_running() {
            self.library.send(Input::Goodbye(process));
        }
    }

    fn is_running(&self) -> bool {
        self.is_own && self.keeper.is_none()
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

impl Driver<'_> {
    /// Exchanges updates with the library's thread. If nothing has changed, this only compares a few numbers.
    pub(super) fn run_library(&mut self) {
        if !self.library.is_own {
            return;
        }
        self.describe_site();
        let link = &mut self.library;
        if let Some(Err(error)) = link
            .keeper
            .take_if(|_| link.library.is_needed())
            .map(Keeper::start)
        {
            self.report(&Notice::Warning(format!(
                "this computer has no library: {error}"
            )));
        }
        while let Ok(output) = self.library.outputs.try_recv() {
            match output {
                Output::Warning(text) => self.report(&Notice::Warning(text)),
                Output::Trouble(error) => {
                    if let Some(storage) = &self.link.storage {
                        storage.report(&error, self.now());
                    }
                }
                Output::Copy(location, answer) => {
                    if let Some(copy) = self.copy_at(location) {
                        // The requester may have gone.
                        let _ = answer.try_send(copy);
                    }
                }
            }
        }
        if self.library.is_running() {
            self.describe_copies();
            let digest = self.library.library.digest();
            if std::mem::replace(&mut self.library.announced, digest) != digest {
                self.update_activity();
            }
        }
    }

    /// Lets a resident write its last changes.
    pub(super) fn leave_library(&mut self) {
        let (exit, done) = bounded(0);
        let is_exiting = self.library.is_running() && self.library.library.send(Input::Exit(exit));
        if is_exiting && self.link.storage.is_some() {
            // The thread signals completion by dropping its end of the channel.
            let _ = done.recv_timeout(LAST_WRITE_WITHIN);
        }
    }

    /// Sends the site's members and their library digests to the library, if they have changed.
    fn describe_site(&mut self) {
        let link = &mut self.library;
        let state = (self.site.revision(), self.session.home());
        if link.sent_site.replace(state) == Some(state) {
            return;
        }
        let members = self.site.neighbours().map(|node| node.addr.ip()).collect();
        let home = state.1;
        link.library.set_network(Network { home, members });
        let holders = self
            .site
            .neighbours()
            .filter(|node| node.presence.library != 0 && node.presence.http_port != 0);
        let beacons = holders.map(|node| Beacon {
            process: node.process,
            addr: at_port(node.addr, node.presence.http_port),
            digest: node.presence.library,
        });
        let beacons: Vec<Beacon> = beacons.collect();
        if beacons != link.beacons {
            if link.library.send(Input::Beacons(beacons.clone())) {
                link.beacons = beacons;
            } else {
                link.sent_site = None;
            }
        }
    }

    /// Tells the library which songs this node has cached, as long as some volume is offline.
    fn describe_copies(&mut self) {
        let now = self.now();
        let link = &mut self.library;
        let member = &self.participant.member;
        if now < link.copies_at {
            return;
        }
        link.copies_at = now + COPIES_EVERY;
        let snapshot = link.library.snapshot();
        if snapshot
            .volumes
            .values()
            .all(|(listing, _)| listing.is_offered())
        {
            return;
        }
        let held = song_cache::whole_songs(&member.engine.node, &member.library);
        let cache = member.song_cache.as_ref();
        let copies = (
            held.map(|(source, _)| source.location())
                .collect::<BTreeSet<_>>(),
            cache.map(SongCache::state),
        );
        if copies != link.copies {
            let stored = cache.into_iter().flat_map(SongCache::songs);
            let stored = stored.map(|(source, _)| source.location());
            if link
                .library
                .send(Input::Copies(stored.chain(copies.0.clone()).collect()))
            {
                link.copies = copies;
            }
        }
    }

    /// This node's copy of a song: from memory, or else from its disk.
    fn copy_at(&self, location: u64) -> Option<ReadCopy> {
        let member = &self.participant.member;
        let is_wanted = |source: &SourceId| source.location() == location;
        let mut held = song_cache::whole_songs(&member.engine.node, &member.library);
        if let Some((_, entry)) = held.find(|(source, _)| is_wanted(source)) {
            let song = song_cache::copy_of(entry, &member.library);
            return Some(Box::new(|| song));
        }
        let (_, name) = member
            .song_cache
            .as_ref()?
            .songs()
            .find(|(source, _)| is_wanted(source))?;
        let folder = self.link.storage.as_ref()?.folder();
        Some(Box::new(move || song_files::read(folder.wait(), name)))
    }
}
