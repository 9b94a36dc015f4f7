//! Recognition of a restarted sender's songs.
//!
//! A sender counts as restarted if a list with its files is still playing and that list's owner is gone. It then takes over the entries of
//! its previous run wherever users have moved them, and does not add the songs that were played or removed. In every other case a song is
//! meant to be heard again, and is added again. A loop is never added twice, even while its owner is present.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use super::proposing::Situation;
use super::{Notice, Supplier};
use crate::station::plan::Plan;
use crate::station::queue::{Entry, EntryId, ListId, Place, Presence, SharedEntry, SourceId, Turn};
use crate::station::roster::Peer;
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, NodeId};

/// After this time in a station, a node has heard every other one that is present.
const DISCOVERY_TIME: Duration = Duration::from_secs(4);
/// A hello that arrives this soon after joining may have been relayed by the leader, from a node that has died since.
const RELAYED_WITHIN: Duration = Duration::from_millis(300);

/// What a sender knows of earlier lists.
#[derive(Debug)]
pub(super) struct Resuming {
    knows_others_at: Instant,
    /// Built when the first song is looked up, and dropped after the last.
    earlier: Option<EarlierLists>,
    /// This node's songs that are in the queue under another owner, by that owner. It takes them over when the owner is gone.
    claims: BTreeMap<NodeId, VecDeque<SharedEntry>>,
    has_resumed: bool,
}

/// The unfinished lists of other nodes.
#[derive(Debug, Default)]
struct EarlierLists {
    owners: BTreeMap<ListId, NodeId>,
    /// Their entries and tombstones, by the location of the file.
    songs: BTreeMap<(u64, Turn), Vec<EarlierSong>>,
}

type EarlierSong = (ListId, EntryId, SourceId);

impl Resuming {
    pub(super) fn new(now: Instant) -> Resuming {
        Resuming {
            knows_others_at: now + DISCOVERY_TIME,
            earlier: None,
            claims: BTreeMap::new(),
            has_resumed: false,
        }
    }

    pub(super) fn claim(&mut self, owner: NodeId, song: SharedEntry) {
        self.claims.entry(owner).or_default().push_back(song);
    }

    pub(super) fn claims(&self) -> impl Iterator<Item = &SharedEntry> {
        self.claims.values().flatten()
    }

    /// Whether an owner is gone, or `None` if it is too early to tell.
    fn is_gone(&self, owner: NodeId, Situation { plan, peers, .. }: Situation<'_>) -> Option<bool> {
        let is_known =
            peers.now >= self.knows_others_at || plan.queue().presence(owner) == Presence::Gone;
        let is_sure =
            |peer: &Peer| peer.heard_at + DISCOVERY_TIME >= self.knows_others_at + RELAYED_WITHIN;
        if peers.is_present(owner) {
            peers.roster.get(owner).is_none_or(is_sure).then_some(false)
        } else {
            is_known.then_some(true)
        }
    }
}

impl EarlierLists {
    fn of(plan: &Plan, me: NodeId, position: FrameIndex) -> EarlierLists {
        let queue = plan.queue();
        let others = || {
            queue
                .entries()
                .chain(queue.fallback_entries())
                .filter(|entry| entry.owner != me)
        };
        let mut lists = EarlierLists::default();
        for entry in others().filter(|entry| entry.source.is_some()) {
            if let Some(list) = entry.list.filter(|list| {
                !lists.owners.contains_key(list) && plan.is_to_come(entry.id, position)
            }) {
                lists.owners.insert(list, entry.owner);
            }
        }
        let entries = others().map(|entry| (entry.list, entry.id, entry.source, entry.turn));
        let tombstones = queue
            .tombstones()
            .map(|gone| (gone.list, gone.id, gone.source, gone.turn));
        for (list, id, source, turn) in entries
            .chain(tombstones)
            .take_while(|_| !lists.owners.is_empty())
        {
            if let Some((list, source)) = list
                .filter(|list| lists.owners.contains_key(list))
                .zip(source)
            {
                let same = lists
                    .songs
                    .entry((source.location(), turn))
                    .or_insert_with(|| Vec::with_capacity(1));
                same.push((list, id, source));
            }
        }
        lists
    }
}

impl Supplier {
    /// Makes this node's songs replace those of senders that are gone, instead of continuing their lists.
    pub fn replace_lists(&mut self) {
        self.list.set_replaces_others(true);
    }

    /// Sorts the new songs into those that are in the queue already and those that have to be added. They keep their order.
    pub fn decide(&mut self, situation: Situation<'_>) {
        while let Some((song, _)) = self.undecided.front().cloned() {
            let Some(earlier) = self.find_earlier(&song, situation) else {
                return;
            };
            let Some((mut song, place)) = self.undecided.pop_front() else {
                return;
            };
            let Some((list, id)) = earlier else {
                if song.list.is_some_and(|list| list != self.list.id()) {
                    song = Entry {
                        list: Some(self.list.id()),
                        ..Entry::clone(&song)
                    }
                    .into();
                }
                self.station.additions.push_back((song, place));
                continue;
            };
            self.list.resume(list);
            self.encodings.remove(song.id);
            if !std::mem::replace(&mut self.station.resuming.has_resumed, true) {
                self.notices.push_back(Notice::Resumed);
            }
            if let Some(entry) = situation.plan.queue().get(id) {
                self.encodings.mark_used(id);
                self.notices.push_back(Notice::Renamed(song.id, id));
                self.station.resuming.claim(
                    entry.owner,
                    Entry {
                        id,
                        list: Some(list),
                        ..Entry::clone(&song)
                    }
                    .into(),
                );
            }
        }
        self.station
            .resuming
            .earlier
            .take_if(|_| !self.list.is_growing());
    }

    /// The list and entry that a song had in a previous run, or `Some(None)` if it had none. Returns `None` if it is too early to tell.
    fn find_earlier(
        &mut self,
        song: &Entry,
        situation: Situation<'_>,
    ) -> Option<Option<(ListId, EntryId)>> {
        let Situation { plan, position, .. } = situation;
        let may_resume = !self.list.replaces_others() && !song.is_pick();
        let Some(source) = song.source.filter(|_| may_resume) else {
            return Some(None);
        };
        let lists = self
            .station
            .resuming
            .earlier
            .take()
            .unwrap_or_else(|| EarlierLists::of(plan, self.me, position));
        let same = lists
            .songs
            .get(&(source.location(), song.turn))
            .into_iter()
            .flatten();
        // A modified file takes the place of its old version, unless that has already been played.
        let same = same
            .filter(|(_, id, old)| is_unchanged(song, Some(*old)) || plan.queue().is_upcoming(*id));
        let is_gone = |list: &ListId| {
            lists
                .owners
                .get(list)
                .and_then(|owner| self.station.resuming.is_gone(*owner, situation))
        };
        let best = same.min_by_key(|(list, id, _)| {
            (
                *list != self.list.id(),
                is_gone(list) == Some(false),
                plan.queue().get(*id).is_none(),
            )
        });
        let found = match best {
            None => Some(None),
            Some((list, id, _)) if song.turn != Turn::Once => Some(Some((*list, *id))),
            Some((list, id, _)) => is_gone(list).map(|is_gone| is_gone.then_some((*list, *id))),
        };
        self.station.resuming.earlier = Some(lists);
        found
    }

    /// Up to `room` claimed entries whose owners are gone, with this node as their owner.
    pub(super) fn adoptions(&mut self, situation: Situation<'_>, room: usize) -> Vec<SharedEntry> {
        let plan = situation.plan;
        let mut adoptions = Vec::new();
        let owners: Vec<NodeId> = self.station.resuming.claims.keys().copied().collect();
        for owner in owners {
            if self.station.resuming.is_gone(owner, situation) != Some(true) {
                continue;
            }
            let mut songs = self
                .station
                .resuming
                .claims
                .remove(&owner)
                .unwrap_or_default();
            let mut kept = Vec::new();
            while adoptions.len() < room
                && let Some(song) = songs.pop_front()
            {
                let entry = plan.queue().get(song.id);
                let is_usable = entry.is_some_and(|entry| {
                    let is_outdated = entry
                        .packets
                        .as_ref()
                        .is_some_and(|packets| packets.is_radio);
                    entry.is_whole() && is_unchanged(&song, entry.source) && !is_outdated
                });
                match entry {
                    Some(entry) if entry.owner == self.me => {}
                    Some(entry) if entry.owner != owner => {
                        self.station.resuming.claim(entry.owner, song)
                    }
                    Some(entry) => {
                        adoptions.push(adopted(entry, &song, is_usable));
                        kept.push(song);
                    }
                    None if plan.queue().knows(song.id) => {}
                    None => self.add_again(&song),
                }
            }
            for song in kept.into_iter().rev() {
                songs.push_front(song);
            }
            if !songs.is_empty() {
                self.station.resuming.claims.insert(owner, songs);
            }
        }
        adoptions
    }

    /// Appends a song under a new id.
    fn add_again(&mut self, song: &Entry) {
        let id = self.random_id();
        self.notices.push_back(Notice::Renamed(song.id, id));
        let entry = Entry {
            list: song.list,
            source: song.source,
            intent: song.intent,
            ..Entry::new(id, self.me, song.turn, &song.label)
        };
        self.station.additions.push_back((entry.into(), Place::End));
    }

    /// Whether the leader is still to be asked to replace the songs of senders that are gone.
    pub(super) fn is_replacing(
        &mut self,
        Situation {
            plan,
            position,
            peers,
            leads,
            ..
        }: Situation<'_>,
    ) -> bool {
        if !self.list.replaces_others() {
            return false;
        }
        let now = peers.now;
        let knows_others = now >= self.station.resuming.knows_others_at;
        let owners = plan.owners(position);
        if owners.iter().all(|owner| peers.is_present(*owner)) {
            // There is nothing to replace. Drop the request, so that it does not affect senders that leave later.
            if knows_others {
                self.list.set_replaces_others(false);
            }
            return false;
        }
        owners.contains(&self.me) && (knows_others || !leads)
    }
}

/// Whether `song` is the one that had the source id `old` in an earlier run. New encoder settings count as a change only for a song that
/// plays again, so that they do not repeat the played part of a list.
fn is_unchanged(song: &Entry, old: Option<SourceId>) -> bool {
    match (song.source, old) {
        (Some(new), Some(old)) if song.turn == Turn::Once => new.is_same_file(old),
        (new, old) => new == old,
    }
}

/// The entry with `song`'s owner and file. It keeps its packets if they are usable, and with them the source id that they belong to.
pub(super) fn adopted(entry: &Entry, song: &Entry, is_usable: bool) -> SharedEntry {
    let adopted = Entry {
        owner: song.owner,
        is_missing: false,
        ..entry.clone()
    };
    if is_usable {
        return adopted.into();
    }
    SharedEntry::from(Entry {
        source: song.source,
        label: song.label.clone(),
        packets: None,
        loss: None,
        ..adopted
    })
}
