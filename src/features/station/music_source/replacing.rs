//! The steps that make a request's songs replace the queue.
//!
//! The queue is cleared before the songs are added. The song that `clear` leaves is removed once the first new song has been chosen, so the
//! station stays on air meanwhile. The commands' numbers derive from the request's, so two nodes with the same request replace the queue
//! only once. The `clear` also removes the wishes, so those that are to stay are added again, as by an undo.

use std::collections::BTreeSet;
use std::time::Duration;

use super::batches::{Addition, Batches, Origin};
use super::undo::can_restore;
use super::wishes::{is_on_air, waiting_wishes};
use crate::features::station::member::Member;
use crate::sources::upload::uploads::has_guest_mark;
use lanradio_core::engine::Engine;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{
    EntryId, FormerQueue, Place, Queue, Replacement, RequestId, SharedEntry, Turn,
};
use lanradio_core::station::random::Random;
use lanradio_wire::command::{Change, Repeat};
use lanradio_wire::time::Instant;

/// How long this node's queue may take to show the `clear`, from which it learns which wishes were waiting.
const CLEAR_TIMEOUT: Duration = Duration::from_secs(2);

/// One request that is replacing the queue.
pub(super) struct Replacing {
    /// The request's number.
    number: u64,
    replacement: Replacement,
    repeat: Repeat,
    /// False if somebody has paused since the request.
    pub(super) resumes: bool,
    stage: Stage,
}

enum Stage {
    /// These songs wait for the `clear`. Until that time, its answer is not enough: the queue must show it.
    Clearing(Vec<Addition>, Instant),
    /// The songs are being added. This is the song that they interrupt.
    Adding(Option<EntryId>),
    /// The old songs and the replacement's mark are being removed. This is the last of them, if its removal must be awaited.
    Removing(Option<EntryId>),
}

#[derive(Clone, Copy)]
enum Command {
    Clear = 1,
    Resume,
    Repeat,
}

/// Whether the request with this number has recently replaced the queue.
pub(crate) fn has_replaced(number: u64, queue: &Queue) -> bool {
    Command::Repeat.is_done(number, queue)
}

impl Replacing {
    pub(super) fn start(
        number: u64,
        replacement: Replacement,
        songs: Vec<Addition>,
        engine: &mut Engine,
        now: Instant,
    ) -> Replacing {
        let first = songs.first();
        let is_new = first.is_some_and(|first| !engine.node().plan().queue().knows(first.id));
        let mut shown_by = now;
        if is_new && is_on_air(engine.node()) {
            engine.handle_command(Command::Clear.number(number), Change::Clear, now);
            if replacement.keeps_wishes {
                shown_by += CLEAR_TIMEOUT;
            }
        }
        let is_looped = first.is_some_and(|first| first.turn == Turn::Looped);
        Replacing {
            number,
            replacement,
            repeat: if is_looped { Repeat::All } else { Repeat::Off },
            resumes: true,
            stage: Stage::Clearing(songs, shown_by),
        }
    }

    /// Adds the songs once the queue has been cleared. Returns true from the following turn on.
    pub(super) fn add(&mut self, member: &Member, batches: &mut Batches, now: Instant) -> bool {
        let Stage::Clearing(songs, shown_by) = &mut self.stage else {
            return true;
        };
        let node = member.engine.node();
        if !node.is_asking() && now >= *shown_by
            || Command::Clear.is_done(self.number, node.plan().queue())
        {
            let mut songs = std::mem::take(songs);
            let former = node
                .history()
                .before_clear(Command::Clear.number(self.number));
            if let Some(former) = former.filter(|_| self.replacement.keeps_wishes) {
                insert_wishes(&mut songs, former, member);
            }
            batches.push(songs);
            self.stage = Stage::Adding(former.and_then(|former| former.current));
        }
        false
    }

    /// Removes what is left of the old queue, now that `songs` have been added. Returns whether that is done.
    pub(super) fn finish(&mut self, songs: &[EntryId], engine: &mut Engine, now: Instant) -> bool {
        if let Stage::Adding(interrupted) = self.stage {
            let mut old = Vec::new();
            if !has_replaced(self.number, engine.node().plan().queue()) {
                old = older_than(songs, engine.node());
                if self.replacement.keeps_wishes {
                    // These have arrived between the `clear` and the new songs.
                    let wishes =
                        waiting_wishes(engine.node()).filter(|wish| Some(*wish) != interrupted);
                    let wishes = BTreeSet::from_iter(wishes);
                    old.retain(|song| !wishes.contains(song));
                }
                // A node that joined only for this request has sent no `clear`, so an undo could not bring the old songs back.
                let plan = engine.node().plan();
                let can_undo = old.is_empty() || Command::Clear.is_done(self.number, plan.queue());
                if can_undo {
                    old.push(self.replacement.mark());
                }
                for song in &old {
                    engine.withdraw_song(*song);
                }
                // The first song ends a pause only if it can be played, and no live sound is on air.
                if self.resumes {
                    engine.handle_command(Command::Resume.number(self.number), Change::Resume, now);
                }
                let repeat = Change::Repeat(self.repeat);
                engine.handle_command(Command::Repeat.number(self.number), repeat, now);
            }
            // Removals are proposed in the order of their ids.
            let last = old.into_iter().max();
            self.stage = Stage::Removing(last);
        }
        let queue = engine.node().plan().queue();
        !matches!(self.stage, Stage::Removing(Some(last)) if !queue.has_dropped(last))
            && (!engine.node().is_asking() || has_replaced(self.number, queue))
    }
}

impl Command {
    fn number(self, request: u64) -> u64 {
        Random::new(request.rotate_left(self as u32) ^ self as u64).bits()
    }

    fn is_done(self, request: u64, queue: &Queue) -> bool {
        queue
            .receipt(RequestId::Command(self.number(request)))
            .is_some()
    }
}

/// Puts the wishes and guests' uploads that were waiting in the `former` queue after the first of `songs`. Staff hear their choice at once,
/// and guests do not have to wait for all of it.
fn insert_wishes(songs: &mut Vec<Addition>, former: &FormerQueue, member: &Member) {
    let Some(mut previous) = songs.first().map(|first| first.id) else {
        return;
    };
    let catalog = member.site_library.catalog();
    let is_kept = |song: &&(SharedEntry, Turn)| {
        let (entry, turn) = song;
        let is_guest_upload =
            has_guest_mark(entry.id) && *turn == Turn::Once && Some(entry.id) != former.current;
        (former.is_waiting_wish(song) || is_guest_upload) && can_restore(entry, &catalog, member)
    };
    let mut wishes = Vec::new();
    for (wish, turn) in former.songs().filter(is_kept) {
        let id = wish.id.restored();
        wishes.push(Addition {
            id,
            place: Place::After(std::mem::replace(&mut previous, id)),
            turn: *turn,
            origin: Origin::Restored(wish.clone()),
        });
    }
    if let Some(second) = songs.get_mut(1) {
        second.place = Place::After(
            waiting_wishes(member.engine.node())
                .last()
                .unwrap_or(previous),
        );
    }
    songs.splice(1..1, wishes);
}

/// The songs that are still to come or have just been skipped, and were added before `songs`. There may be many if the node has joined the
/// station only for this request.
fn older_than(songs: &[EntryId], node: &Node) -> Vec<EntryId> {
    let plan = node.plan();
    let queue = plan.queue();
    let first = songs.iter().find_map(|song| queue.get(*song));
    let added = first.map_or(0, |first| first.added);
    let is_old = |entry: &&SharedEntry| entry.added < added && entry.turn != Turn::Fallback;
    // A paused song is no longer scheduled once it has been skipped, but a loop would bring it back.
    let skipped = queue.passed().find(is_old);
    let coming = plan.scheduled(node.play_position()).chain(queue.upcoming());
    let old = coming.filter(is_old).chain(skipped);
    Vec::from_iter(old.map(|entry| entry.id).collect::<BTreeSet<_>>())
}
