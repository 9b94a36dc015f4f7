//! The other nodes from which a song can be fetched, and those among them that hang.
//!
//! A node reports a folder as away soon after its share hangs. Until then, or if the node itself hangs, every request times out. After one
//! timeout, a node is therefore not asked for that folder index's songs until a thread has found that it answers again.

use std::collections::BTreeSet;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use super::SiteLibrary;
use super::client::Holder;
use super::manifest::Manifest;
use crate::network::http_client::FetchError;
use lanradio_catalog::{FolderIndexId, SongId};
use lanradio_sys::clock::Clock;
use lanradio_sys::thread;

/// The timeout of one request, which allows for a disk to spin up.
pub(super) const DISK_TIMEOUT: Duration = Duration::from_secs(8);
/// A request that fails after this long has timed out. It is less than the timeout, which another clock measures.
const TIMED_OUT_AFTER: Duration = Duration::from_secs(7);
/// The longest response to a check.
const MAX_CHECK_BYTES: usize = 1_024;

/// The folder indexes, each with its node, for which a request has timed out.
pub(super) type Hanging = BTreeSet<(SocketAddr, FolderIndexId)>;

/// A node that offers a song's file.
pub(super) struct Offering {
    pub(super) holder: Holder,
    /// The id of its file of the song.
    pub(super) file: SongId,
    library: SiteLibrary,
    offer: (SocketAddr, FolderIndexId),
}

/// The other nodes that offer a song's file, except those that hang.
pub(super) fn offering(library: &SiteLibrary, song: SongId) -> Vec<Offering> {
    let offering = |(offer, file): ((SocketAddr, FolderIndexId), SongId)| {
        Some(Offering {
            file,
            holder: Holder::new(library.shared.as_ref()?, offer.0),
            library: library.clone(),
            offer,
        })
    };
    let offers = offers(library, song).into_iter();
    offers
        .filter(|(offer, _)| !hangs(library, offer))
        .filter_map(offering)
        .collect()
}

/// For each other node that offers a song's file, whether it hangs.
pub(super) fn hanging(library: &SiteLibrary, song: SongId) -> Vec<bool> {
    let offers = offers(library, song);
    offers
        .iter()
        .map(|(offer, _)| hangs(library, offer))
        .collect()
}

/// The other nodes whose manifests pass `is_holder`.
pub(super) fn holders(library: &SiteLibrary, is_holder: impl Fn(&Manifest) -> bool) -> Vec<Holder> {
    let snapshot = library.snapshot();
    let peers = snapshot
        .peers
        .iter()
        .filter(|(_, manifest)| is_holder(manifest));
    let holder = |(addr, _): &(SocketAddr, _)| Some(Holder::new(library.shared.as_ref()?, *addr));
    peers.filter_map(holder).collect()
}

impl Offering {
    /// Asks the node whether it can read its file now.
    pub(super) fn check(&mut self) -> io::Result<()> {
        let (result, has_timed_out) = timed_check(&mut self.holder, self.file);
        if has_timed_out {
            self.avoid_until_it_answers();
        }
        result.map_err(io::Error::other)
    }

    /// Repeats the check on a thread, for as long as it times out and the node still offers the folder index.
    fn avoid_until_it_answers(&self) {
        let (offer, file) = (self.offer, self.file);
        if !set_hanging(&self.library, offer, true) {
            return;
        }
        let library = self.library.clone();
        let mut holder = self.holder.another();
        let probe = move || {
            let is_offered = || {
                let snapshot = library.snapshot();
                let mut peers = snapshot.peers.iter();
                peers.any(|(addr, manifest)| *addr == offer.0 && manifest.offers(offer.1))
            };
            while is_offered() && timed_check(&mut holder, file).1 {}
            set_hanging(&library, offer, false);
        };
        if thread::spawn("library probe", probe).is_err() {
            set_hanging(&self.library, offer, false);
        }
    }
}

/// The node, the folder index and the id of each offered file of a song.
fn offers(library: &SiteLibrary, song: SongId) -> Vec<((SocketAddr, FolderIndexId), SongId)> {
    let snapshot = library.snapshot();
    let mut offers = Vec::new();
    for file in snapshot.files_of(song) {
        for (addr, manifest) in &snapshot.peers {
            let mut indexes = snapshot.catalog.folder_indexes_of(file);
            let index = indexes.find(|id| manifest.offers(*id));
            offers.extend(index.map(|id| ((*addr, id), file)));
        }
    }
    offers
}

fn hangs(library: &SiteLibrary, offer: &(SocketAddr, FolderIndexId)) -> bool {
    let shared = library.shared.as_ref();
    shared.is_some_and(|shared| shared.hanging.borrow().contains(offer))
}

/// Returns whether that has changed anything.
fn set_hanging(library: &SiteLibrary, offer: (SocketAddr, FolderIndexId), hangs: bool) -> bool {
    let change = |hanging: &mut Hanging| {
        if hangs {
            hanging.insert(offer)
        } else {
            hanging.remove(&offer)
        }
    };
    let shared = library.shared.as_ref();
    shared.is_some_and(|shared| shared.hanging.send_if_modified(change))
}

/// The result of a file's check, and whether it has timed out.
fn timed_check(holder: &mut Holder, file: SongId) -> (Result<(), FetchError>, bool) {
    let clock = Clock::new();
    let began = clock.now();
    let result = holder.get(&format!("songs/{file}"), MAX_CHECK_BYTES, DISK_TIMEOUT);
    let has_timed_out = result.is_err() && clock.now().since(began) >= TIMED_OUT_AFTER;
    (result.map(drop), has_timed_out)
}
