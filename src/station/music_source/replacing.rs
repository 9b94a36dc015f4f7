//! The steps that make a request's songs replace the queue.
//!
//! The queue is cleared before the songs are added. The song that `clear` leaves is removed once the first new song has been chosen, so the
//! station stays on air meanwhile. The commands' numbers derive from the request's, so two nodes with the same request replace the queue
//! only once.

use std::collections::BTreeSet;

use super::batches::{Addition, Batches};
use lanradio_core::engine::Engine;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{EntryId, Queue, RequestId, SharedEntry, Turn};
use lanradio_core::station::random::Random;
use lanradio_wire::command::{Change, Repeat};
use lanradio_wire::time::Instant;

/// One request that is replacing the queue.
pub(super) struct Replacing {
    /// The request's number.
    number: u64,
    repeat: Repeat,
    stage: Stage,
}

enum Stage {
    /// These songs wait for the `clear`.
    Clearing(Vec<Addition>),
    Adding,
    /// The old songs are being removed. This is the last of them, if its removal must be awaited.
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
        songs: Vec<Addition>,
        engine: &mut Engine,
        now: Instant,
    ) -> Replacing {
        let first = songs.first();
        let is_new = first.is_some_and(|first| !engine.node().plan().queue().knows(first.id));
        if is_new && engine.node().followed_term().is_some() {
            engine.handle_command(Command::Clear.number(number), Change::Clear, now);
        }
        let is_looped = first.is_some_and(|first| first.turn == Turn::Looped);
        Replacing {
            number,
            repeat: if is_looped { Repeat::All } else { Repeat::Off },
            stage: Stage::Clearing(songs),
        }
    }

    /// Adds the songs once the queue has been cleared. Returns true from the following turn on.
    pub(super) fn add(&mut self, node: &Node, batches: &mut Batches) -> bool {
        let Stage::Clearing(songs) = &mut self.stage else {
            return true;
        };
        if !node.is_asking() || Command::Clear.is_done(self.number, node.plan().queue()) {
            batches.push(std::mem::take(songs));
            self.stage = Stage::Adding;
        }
        false
    }

    /// Removes what is left of the old queue, now that `songs` have been added. Returns whether that is done.
    pub(super) fn finish(&mut self, songs: &[EntryId], engine: &mut Engine, now: Instant) -> bool {
        if matches!(self.stage, Stage::Adding) {
            let mut old = Vec::new();
            if !has_replaced(self.number, engine.node().plan().queue()) {
                old = older_than(songs, engine.node());
                for song in &old {
                    engine.withdraw_song(*song);
                }
                // The first song ends a pause only if it can be played, and no live sound is on air.
                engine.handle_command(Command::Resume.number(self.number), Change::Resume, now);
                let repeat = Change::Repeat(self.repeat);
                engine.handle_command(Command::Repeat.number(self.number), repeat, now);
            }
            self.stage = Stage::Removing(old.pop().filter(|_| !engine.node().plan().is_released()));
        }
        let queue = engine.node().plan().queue();
        !matches!(self.stage, Stage::Removing(Some(song)) if queue.get(song).is_some())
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
