//! The node's part in the library: it tells the library's thread about the site and the cached songs, and hands out copies of those.

use std::collections::BTreeSet;
use std::time::Duration;

use crossbeam_channel::{Receiver, bounded, never};

use super::Driver;
use crate::error::AppError;
use crate::library::offer::LibraryOptions;
use crate::library::service::replica::Beacon;
use crate::library::service::{Config, Input, Keeper, Network, Output, ReadCopy, SiteLibrary};
use crate::node::http_client::Home;
use crate::node::session::Session;
use crate::notice::Notice;
use crate::resident::song_cache::{self, SongCache};
use crate::resident::song_files;
use crate::storage::Storage;
use lanradio_core::station::queue::SourceId;
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, at_port};

/// How often the cached songs are looked at while some volume is away. It needs no deadline, because a node ticks as often.
const COPIES_EVERY: Duration = Duration::from_secs(1);
/// How long a resident that exits waits for its library to be written.
const LAST_WRITE_WITHIN: Duration = Duration::from_secs(1);

/// What the driver keeps beside the library.
pub(super) struct LibraryLink {
    library: SiteLibrary,
    /// False if the command holds no library, or uses that of another node.
    is_own: bool,
    /// The library's thread, until it is needed.
    keeper: Option<Keeper>,
    outputs: Receiver<Output>,
    /// The site's revision and this node's place when the library was last told about them.
    told: Option<(u64, Home)>,
    beacons: Vec<Beacon>,
    /// The digest in this node's beacon.
    announced: u64,
    /// The locations of the songs in memory, and the state of the song cache, when the library was last told about them.
    copies: (BTreeSet<u64>, Option<(usize, u64)>),
    copies_at: Instant,
}

impl LibraryLink {
    /// Creates the library, and starts its thread if the command offers anything.
    ///
    /// # Errors
    /// If the system has no thread.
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
        (keeper.take_if(|_| library.is_needed())).map_or(Ok(()), Keeper::start)?;
        Ok(LibraryLink {
            library,
            is_own,
            keeper,
            outputs,
            told: None,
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

    /// Another process has exited in an orderly way.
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
    /// Ends the library's threads also if the command has failed.
    fn drop(&mut self) {
        if self.is_running() {
            self.library.send(Input::Exit(bounded(0).0));
        }
    }
}

impl Driver<'_> {
    /// Exchanges news with the library's thread. While there are none, it only compares a few numbers.
    pub(super) fn run_library(&mut self) {
        if !self.library.is_own {
            return;
        }
        self.describe_site();
        let link = &mut self.library;
        if let Some(Err(error)) =
            (link.keeper.take_if(|_| link.library.is_needed())).map(Keeper::start)
        {
            self.report(&Notice::Warning(format!(
                "this computer has no library: {error}"
            )));
        }
        while let Ok(output) = self.library.outputs.try_recv() {
            match output {
                Output::Warning(text) => self.report(&Notice::Warning(text)),
                Output::Trouble(error) => (self.link.storage.iter())
                    .for_each(|storage| storage.report(&error, self.now())),
                Output::Copy(location, answer) => {
                    let _asker_has_gone = self.copy_at(location).map(|copy| answer.try_send(copy));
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
        let is_told = self.library.is_running() && self.library.library.send(Input::Exit(exit));
        if is_told && self.link.storage.is_some() {
            let _ends_by_disconnecting = done.recv_timeout(LAST_WRITE_WITHIN);
        }
    }

    fn describe_site(&mut self) {
        let (link, state) = (
            &mut self.library,
            (self.site.revision(), self.session.home()),
        );
        if link.told.replace(state) == Some(state) {
            return;
        }
        let members = self.site.neighbours().map(|node| node.addr.ip()).collect();
        let home = state.1;
        link.library.set_network(Network { home, members });
        let holders = (self.site.neighbours())
            .filter(|node| node.presence.library != 0 && node.presence.http_port != 0);
        let beacons = holders.map(|node| Beacon {
            process: node.process,
            addr: at_port(node.addr, node.presence.http_port),
            digest: node.presence.library,
        });
        let beacons: Vec<Beacon> = beacons.collect();
        if beacons != link.beacons {
            match link.library.send(Input::Beacons(beacons.clone())) {
                true => link.beacons = beacons,
                false => link.told = None,
            }
        }
    }

    fn describe_copies(&mut self) {
        let (now, link, member) = (self.now(), &mut self.library, &self.participant.member);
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
        let is_it = |source: &SourceId| source.location() == location;
        let mut held = song_cache::whole_songs(&member.engine.node, &member.library);
        if let Some((_, entry)) = held.find(|(source, _)| is_it(source)) {
            let song = song_cache::copy_of(entry, &member.library);
            return Some(Box::new(|| song));
        }
        let (_, name) = (member.song_cache.as_ref()?.songs()).find(|(source, _)| is_it(source))?;
        let folder = self.link.storage.as_ref()?.folder();
        Some(Box::new(move || song_files::read(folder.wait(), name)))
    }
}
