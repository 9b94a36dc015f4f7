//! Review of the queue against the library. It adopts the picks of owners that are gone, and keeps this node's songs as the library has
//! them: missing or available, changed, or deleted. Its radios follow the saved addresses.
//!
//! A review runs only after an owner has gone or the library or a radio has changed, and checks a part of the queue in each turn.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use super::batches::{deviation, label_of};
use super::streams::Stream;
use crate::features::station::member::{Member, is_available, library_song};
use crate::sources::encoder::Encoding;
use crate::sources::radio::Reach;
use lanradio_catalog::{Catalog, Song};
use lanradio_core::doubling_delay::DoublingDelay;
use lanradio_core::site::Saved;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{Entry, EntryId, SharedEntry, SourceId};
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, Term};

/// The number of entries that one step checks.
const STEP_ENTRIES: usize = 1_000;
/// A follower waits this long for each node that ranks before it, so that usually only the leader adopts.
const ADOPTION_DELAY: Duration = Duration::from_millis(300);
/// The maximum number of nodes that a follower waits for.
const MAX_RANK: usize = 4;
/// The shortest and the longest pause before repeating a review that has changed something, in case its proposal was lost or refused.
const REPEAT_PAUSES: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(60)];
/// The number of reviews that follow a change. The first may run before the change appears in the queue.
const REPETITIONS: u8 = 3;

/// The state of the review.
pub(super) struct Review {
    /// The state that triggered the latest review.
    cause: Cause,
    /// The saved radios that this node may connect to.
    radios: Vec<Stream>,
    /// The radios that this node has just offered to adopt.
    pub(super) adopted_radios: Vec<EntryId>,
    /// The radios of this node that have just got another address.
    pub(super) corrected_radios: Vec<EntryId>,
    /// This node has marked a song as missing because the library could not supply it.
    has_marked: bool,
    /// The catalog with which the latest complete review began. It tells a deleted file from one whose folder has left the library.
    reviewed: Arc<Catalog>,
    /// The songs whose files have changed or been deleted, until they are off air.
    outdated: BTreeSet<EntryId>,
    /// When the next review begins.
    due_at: Option<Instant>,
    repetitions: u8,
    pause: DoublingDelay,
    pass: Option<Pass>,
}

#[derive(Default, PartialEq, Eq)]
struct Cause {
    term: Option<Term>,
    absent: Vec<NodeId>,
    library: u64,
    is_scanning: bool,
}

/// A review goes from the cursor to the end of the queue, and then from its start to the cursor.
struct Pass {
    /// The catalog when it began.
    catalog: Arc<Catalog>,
    after: Option<EntryId>,
    cursor: Option<EntryId>,
    has_wrapped: bool,
}

impl Default for Review {
    fn default() -> Review {
        Review {
            cause: Cause::default(),
            radios: Vec::new(),
            adopted_radios: Vec::new(),
            corrected_radios: Vec::new(),
            has_marked: false,
            reviewed: Arc::default(),
            outdated: BTreeSet::new(),
            due_at: None,
            repetitions: 0,
            pause: DoublingDelay::new(REPEAT_PAUSES[0], REPEAT_PAUSES[1]),
            pass: None,
        }
    }
}

impl Review {
    pub(super) fn set_radios(&mut self, saved: &Saved, reach: Reach) {
        let streams = saved
            .radios
            .iter()
            .filter_map(|radio| Stream::new(&radio.address, Some(radio), reach).ok());
        let radios = Vec::from_iter(streams);
        if self.radios != radios {
            self.radios = radios;
            self.cause = Cause::default();
        }
    }

    /// Records that a song of the library has been marked as missing. It is retried soon if the library lists it as available.
    pub(super) fn handle_missing(&mut self) {
        self.has_marked = true;
        self.repetitions = REPETITIONS;
    }

    pub(super) fn is_running(&self) -> bool {
        self.pass.is_some()
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.due_at.filter(|_| self.pass.is_none())
    }

    /// Starts or continues a review if one is due. Call this in every turn. The node `has_list` if its command has queued files.
    pub(super) fn advance(
        &mut self,
        member: &mut Member,
        has_list: bool,
        encoding: Encoding,
        now: Instant,
    ) {
        self.schedule_on_change(member, has_list, now);
        if self.pass.is_none() && self.due_at.take_if(|at| now >= *at).is_some() {
            self.begin(encoding, member);
        }
        if let Some(pass) = self
            .pass
            .take_if(|_| member.engine.node().has_room_for_updates())
        {
            self.pass = self.step(pass, encoding, member);
        }
        self.outdated
            .retain(|song| !update_outdated(*song, encoding, member));
        if self.repetitions > 0 && self.pass.is_none() && self.due_at.is_none() {
            self.repetitions -= 1;
            self.due_at = Some(now + self.pause.advance());
        }
    }

    fn schedule_on_change(&mut self, member: &Member, has_list: bool, now: Instant) {
        let node = member.engine.node();
        let rank = node.standby_rank();
        let cause = Cause {
            term: node
                .followed_term()
                .filter(|_| node.plan().has_whole_queue()),
            absent: node
                .absent_pick_owners()
                .filter(|_| rank.is_some())
                .collect(),
            library: member.site_library.revision(),
            is_scanning: member.site_library.is_scanning(),
        };
        if cause == self.cause {
            return;
        }
        let mut owners = node.plan().queue().pick_owners();
        let is_concerned = !cause.absent.is_empty()
            || self.has_marked
            || has_list
            || owners.any(|owner| owner == node.config().node);
        let rank = rank.filter(|_| !cause.absent.is_empty()).unwrap_or(0);
        let due_at = now + ADOPTION_DELAY * rank.min(MAX_RANK) as u32;
        // The library changes often while it is scanned, which must neither restart nor postpone a review.
        if (cause.term, &cause.absent) != (self.cause.term, &self.cause.absent) {
            self.pass = None;
            self.due_at = None;
        }
        self.due_at = (is_concerned && cause.term.is_some())
            .then(|| self.due_at.map_or(due_at, |at| at.min(due_at)));
        if self.due_at.is_none() && self.pass.is_none() {
            self.reviewed = member.site_library.catalog();
        }
        self.cause = cause;
        self.pause.reset();
    }

    /// Starts a pass, after first checking the songs that are on air or next.
    fn begin(&mut self, encoding: Encoding, member: &mut Member) {
        let node = member.engine.node();
        let plan = node.plan();
        let cursor = node.plan().queue().state().cursor.entry();
        let scheduled = plan.scheduled(node.play_position());
        let first = scheduled.chain(cursor.and_then(|id| plan.queue().get(id)));
        let first: Vec<SharedEntry> = first.cloned().collect();
        self.check(&first, encoding, member);
        self.pass = Some(Pass {
            catalog: member.site_library.catalog(),
            after: cursor,
            cursor,
            has_wrapped: cursor.is_none(),
        });
    }

    /// Checks the next entries. Returns the rest of the pass, or `None` if it is complete.
    fn step(&mut self, pass: Pass, encoding: Encoding, member: &mut Member) -> Option<Pass> {
        let entries = member
            .engine
            .node()
            .plan()
            .queue()
            .entries_after(pass.after);
        let entries = entries.take_while(|entry| Some(entry.id) != pass.cursor);
        let entries: Vec<SharedEntry> = entries.take(STEP_ENTRIES).cloned().collect();
        self.check(&entries, encoding, member);
        let after = entries.get(STEP_ENTRIES - 1).map(|last| last.id);
        if after.is_none() && pass.has_wrapped {
            self.reviewed = pass.catalog;
            return None;
        }
        Some(Pass {
            after,
            has_wrapped: pass.has_wrapped || after.is_none(),
            ..pass
        })
    }

    fn check(&mut self, entries: &[SharedEntry], encoding: Encoding, member: &mut Member) {
        let catalog = member.site_library.catalog();
        let me = member.engine.node().config().node;
        // A loop that has lost all its songs keeps them as missing. Otherwise it would end, and nothing would list the silence.
        let queue = member.engine.node().plan().queue();
        let has_song = || queue.entries().any(|entry| is_available(&catalog, entry));
        let is_lost = queue.is_looped() && !has_song();
        for entry in entries {
            let has_changed = if entry.owner != me {
                self.adopt(entry, &catalog, member)
            } else if !is_lost && self.is_outdated(entry, &catalog, encoding) {
                self.outdated.insert(entry.id)
            } else {
                self.correct_radio(entry, member) || self.mark(entry, &catalog, member)
            };
            if has_changed {
                self.repetitions = REPETITIONS;
            }
        }
    }

    /// Whether a song's file has changed, or a pick's has been deleted. A file that the command has named is missing instead, and may return.
    fn is_outdated(&self, entry: &Entry, catalog: &Catalog, encoding: Encoding) -> bool {
        let is_deleted = |source: SourceId| catalog.has_deleted(source.location(), &self.reviewed);
        match library_song(catalog, entry) {
            // A stored folder index may be older than the entry until its scan ends.
            Some(song) => {
                !self.cause.is_scanning && changed_source(entry, song, encoding).is_some()
            }
            None => entry.is_pick() && entry.source.is_some_and(is_deleted),
        }
    }

    /// Returns whether this node offers to adopt the entry.
    fn adopt(&mut self, entry: &Entry, catalog: &Catalog, member: &mut Member) -> bool {
        if !entry.is_pick() || !self.cause.absent.contains(&entry.owner) {
            return false;
        }
        let radio = self
            .radios
            .iter()
            .find(|radio| entry.source == Some(radio.source));
        match radio {
            Some(radio) => {
                member.files.insert(entry.id, radio.item.clone());
                self.adopted_radios.push(entry.id);
            }
            None if is_available(catalog, entry) => {}
            None => return false,
        }
        // Packets that a resident lends remain valid, so they are kept too.
        let keeps_packets = radio.is_none()
            && (entry.is_held_by(&member.frames)
                || member.engine.node().is_present(entry.supplier()));
        member.engine.adopt_pick(entry.id, keeps_packets);
        true
    }

    /// Gives one of this node's picks the address that its saved radio has now. Returns whether it had another.
    fn correct_radio(&mut self, entry: &Entry, member: &mut Member) -> bool {
        let item = member.given_item(entry.id).filter(|_| entry.is_pick());
        let id = item.map(|item| &item.saved_radio);
        let saved = id.and_then(|id| {
            self.radios
                .iter()
                .find(|radio| radio.item.saved_radio == *id)
        });
        let Some(saved) = saved.filter(|saved| entry.source != Some(saved.source)) else {
            return false;
        };
        member.files.insert(entry.id, saved.item.clone());
        member
            .engine
            .renew_song(entry.id, saved.source, &saved.label);
        self.corrected_radios.push(entry.id);
        true
    }

    /// Corrects the missing flag of one of this node's songs. Returns whether it was wrong.
    fn mark(&mut self, entry: &Entry, catalog: &Catalog, member: &mut Member) -> bool {
        let is_looked_up = entry.source.is_some() && member.given_item(entry.id).is_none();
        let engine = &mut member.engine;
        let is_wrong = is_looked_up
            && entry.packets.is_none()
            && entry.is_missing == is_available(catalog, entry);
        if is_wrong {
            engine.set_song_missing(entry.id, !entry.is_missing);
            self.has_marked = true;
        }
        is_wrong
    }
}

/// Whether a song is on air, and can be changed or removed afterwards without cutting it short. That time never comes if it follows itself.
pub(super) fn plays_to_its_end(song: EntryId, node: &Node) -> bool {
    let queue = node.plan().queue();
    let is_on_air = node
        .current_song()
        .is_some_and(|(on_air, _)| on_air.song() == Some(song));
    let next = queue.next().or_else(|| queue.next_fallback());
    let mut scheduled = node.plan().scheduled(node.play_position());
    let follows_itself =
        next.is_some_and(|(next, _)| next.id == song) && scheduled.all(|other| other.id == song);
    is_on_air && !queue.is_paused() && !follows_itself
}

/// The source that this node would give a song of the library now, if that makes its `entry` outdated.
fn changed_source(entry: &Entry, song: Song<'_>, encoding: Encoding) -> Option<SourceId> {
    let source = SourceId(song.source()).changed_by(deviation(encoding));
    (song.is_available() && entry.is_outdated_by(source, song.frames())).then_some(source)
}

/// Renews or withdraws an outdated song. Returns false if that has to wait.
fn update_outdated(id: EntryId, encoding: Encoding, member: &mut Member) -> bool {
    let node = member.engine.node();
    let entry = node.plan().queue().get(id);
    let Some(entry) = entry.filter(|entry| entry.owner == node.config().node) else {
        return true;
    };
    if plays_to_its_end(id, node) {
        return false;
    }
    match library_song(&member.site_library.catalog(), entry) {
        Some(song) => {
            if let Some(source) = changed_source(entry, song, encoding) {
                member.engine.renew_song(id, source, &label_of(song));
            }
        }
        None if entry.is_pick() => member.engine.withdraw_song(id),
        None => {}
    }
    true
}
