//! Keeps a loop or a fallback in step with the folders that it came from.
//!
//! The library watches the disk. Only the differences between two of its states are applied to the queue, so a song that users have removed
//! does not return, and unplugging a disk deletes nothing. A file that changes is left to `review`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::batches::{Addition, Batches, Origin};
use super::review::plays_to_its_end;
use crate::features::station::member::Member;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{EntryId, Intent, Place, Presence, SourceId, Turn};

/// The maximum number of songs in a fallback. They occupy the queue permanently, and the main list needs room there too.
pub(crate) const MAX_FALLBACK: usize = 1_000;

/// The folders of the loop, or those of the fallback.
pub(super) struct Folders {
    /// Each folder with the files that it had when it was last seen, ordered by path.
    folders: Vec<(PathBuf, Vec<SourceId>)>,
    /// The files that the command has queued, and that the library has not yet reported in any folder.
    listed: Vec<SourceId>,
    is_fallback: bool,
    is_shuffled: bool,
    /// The library's revision at the last check.
    revision: Option<u64>,
    /// The digest of each folder at that revision.
    digests: Vec<Option<u64>>,
    /// The entries of files that have left the folders.
    outdated: Vec<EntryId>,
}

impl Folders {
    pub(super) fn new(folders: &[PathBuf], is_fallback: bool, is_shuffled: bool) -> Folders {
        Folders {
            folders: folders
                .iter()
                .map(|path| (path.clone(), Vec::new()))
                .collect(),
            listed: Vec::new(),
            is_fallback,
            is_shuffled,
            revision: None,
            digests: Vec::new(),
            outdated: Vec::new(),
        }
    }

    /// Records that the command has queued this file.
    pub(super) fn handle_listed(&mut self, source: SourceId) {
        if !self.folders.is_empty() {
            self.listed.push(source);
        }
    }

    /// Applies changes in the folders to the queue. Call this in every turn once the command's files are listed.
    pub(super) fn advance(&mut self, member: &mut Member, batches: &mut Batches) {
        let engine = &mut member.engine;
        let is_settled = !self.folders.is_empty()
            && batches.is_empty()
            && engine.node().followed_term().is_some()
            && engine.node().plan().has_whole_queue()
            && engine
                .node()
                .plan()
                .queue()
                .presence(engine.node().config().node)
                != Presence::Adding;
        if !is_settled {
            return;
        }
        for song in std::mem::take(&mut self.outdated) {
            if plays_to_its_end(song, engine.node()) {
                self.outdated.push(song);
            } else {
                engine.withdraw_song(song);
            }
        }
        let library = &member.site_library;
        let revision = Some(member.site_library.revision());
        // A loop that users have cleared is over, unless they undo that.
        if self.revision == revision || !self.is_fallback && member.engine.node().is_list_swept() {
            return;
        }
        self.revision = revision;
        let digests: Vec<_> = self
            .folders
            .iter()
            .map(|(path, _)| library.digest_of(path))
            .collect();
        if digests != self.digests {
            self.digests = digests;
            self.apply_changes(member, batches);
        }
    }

    fn apply_changes(&mut self, member: &mut Member, batches: &mut Batches) {
        let current: Vec<_> = self
            .folders
            .iter()
            .map(|(path, _)| files_in(path, member))
            .collect();
        let mut pairs = self.folders.iter().zip(&current);
        if pairs
            .all(|((_, files), current)| current.as_ref().is_none_or(|current| current == files))
        {
            return;
        }
        let mut known: BTreeSet<u64> = self.files().map(SourceId::location).collect();
        for ((_, files), current) in self.folders.iter_mut().zip(current) {
            *files = current.unwrap_or_else(|| std::mem::take(files));
        }
        let present: BTreeSet<u64> = self.files().map(SourceId::location).collect();
        let mut entries = self.entries(member.engine.node());
        let deleted = known.difference(&present);
        self.outdated
            .extend(deleted.filter_map(|location| entries.remove(location)));
        let seen = self
            .listed
            .extract_if(.., |source| present.contains(&source.location()));
        known.extend(seen.map(SourceId::location));
        self.listed.shrink_to_fit();
        batches.push(self.additions(known, &entries, member));
    }

    /// The additions for files that are not `known`, each placed after its predecessor in the folder.
    fn additions(
        &self,
        mut known: BTreeSet<u64>,
        entries: &BTreeMap<u64, EntryId>,
        member: &mut Member,
    ) -> Vec<Addition> {
        let turn = if self.is_fallback {
            Turn::Fallback
        } else if member.engine.node().plan().queue().is_looped() {
            Turn::Looped
        } else {
            Turn::Once // a user has switched repeat off
        };
        let catalog = member.site_library.catalog();
        let mut additions = Vec::new();
        let mut previous = None;
        for source in self.files() {
            let location = source.location();
            let entry = entries.get(&location).copied();
            let is_new = known.insert(location) && entry.is_none();
            let is_full = self.is_fallback && entries.len() + additions.len() >= MAX_FALLBACK;
            let place = (is_new && !is_full).then(|| previous.map_or(Place::End, Place::After));
            let song = catalog.by_location(location).map(|song| song.id());
            let added = place.zip(song).map(|(place, song)| {
                let id = EntryId(member.random_id().0);
                additions.push(Addition {
                    id,
                    place,
                    turn,
                    intent: Intent {
                        is_shuffled: self.is_shuffled,
                        ..Intent::default()
                    },
                    origin: Origin::Listed(song),
                });
                id
            });
            previous = added.or(entry).or(previous).filter(|_| !self.is_shuffled);
        }
        additions
    }

    fn files(&self) -> impl Iterator<Item = SourceId> {
        self.folders.iter().flat_map(|(_, files)| files).copied()
    }

    /// The queue entry of each file in this list, keyed by the file's location.
    fn entries(&self, node: &Node) -> BTreeMap<u64, EntryId> {
        let queue = node.plan().queue();
        let me = node.config().node;
        let entries = queue.entries_after(None).filter(|entry| {
            entry.list.is_some()
                && (entry.turn == Turn::Fallback) == self.is_fallback
                && (entry.owner == me || !node.is_present(entry.owner))
                && !self.outdated.contains(&entry.id)
        });
        entries
            .filter_map(|entry| Some((entry.source?.location(), entry.id)))
            .collect()
    }
}

/// The files in a folder, or `None` if it is unavailable. An empty folder counts as unavailable, because it may be the mount point of an
/// unplugged disk.
fn files_in(folder: &Path, member: &Member) -> Option<Vec<SourceId>> {
    let library = &member.site_library;
    let catalog = member.site_library.catalog();
    let songs = library.songs_in(folder).filter(|songs| !songs.is_empty())?;
    let songs = songs.into_iter().filter_map(|song| catalog.song(song));
    Some(songs.map(|song| SourceId(song.source())).collect())
}
