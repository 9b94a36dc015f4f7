//! The steps that undo a replacement of the queue.
//!
//! The former songs are added after the current one. Once the interrupted song has been chosen again, the songs of the replacement are
//! removed, so the station stays on air meanwhile. Wishes, and songs that were added since, stay. All ids and numbers derive from the
//! replacement, so two nodes that undo it at once do so only once.

use super::batches::{Addition, Origin};
use super::undo::can_restore;
use super::wishes::{current_song, is_on_air, is_wished_for, waiting_wishes};
use crate::features::station::member::Member;
use lanradio_core::engine::Engine;
use lanradio_core::station::Node;
use lanradio_core::station::queue::{EntryId, FormerQueue, Place, Replacement, SharedEntry, Turn};
use lanradio_core::station::random::Random;
use lanradio_wire::command::{Change, Repeat};
use lanradio_wire::time::Instant;

/// One undo of a replacement.
pub(super) struct Reverting {
    replacement: Replacement,
    /// The source of its commands' numbers.
    numbers: Random,
    /// The commands that bring back the position, the repeat mode and the pause. `None` once they have been given.
    changes: Option<Vec<Change>>,
    /// The song that is removed last.
    awaited: Option<EntryId>,
}

impl Reverting {
    /// Returns the undo, the songs to add, and the number of songs that cannot return. The first song is the one to play.
    pub(super) fn new(
        replacement: Replacement,
        former: &FormerQueue,
        member: &Member,
    ) -> (Reverting, Vec<Addition>, usize) {
        let node = member.engine.node();
        let catalog = member.site_library.catalog();
        let is_back = |song: &(SharedEntry, Turn)| {
            former.is_waiting_wish(song)
                && (replacement.keeps_wishes || is_wished_for(&song.0, node))
        };
        let mut behind = Vec::new();
        let mut ahead = Vec::new();
        let mut skipped = 0;
        for (at, song) in former
            .songs()
            .enumerate()
            .filter(|(_, song)| !is_back(song))
        {
            if !can_restore(&song.0, &catalog, member) {
                skipped += 1;
            } else if at < former.behind {
                behind.push(song);
            } else {
                ahead.push(song);
            }
        }
        let wraps_at = ahead.len();
        let songs = [ahead, behind].concat();
        let reverting = Reverting {
            replacement,
            numbers: Random::new(!replacement.seed),
            changes: Some(changes(&songs, former)),
            awaited: None,
        };
        (reverting, additions(&songs, wraps_at, node), skipped)
    }

    /// The number for its next command.
    pub(super) fn command_number(&mut self) -> u64 {
        self.numbers.bits()
    }

    /// Removes the songs of the replacement, now that the former song has been chosen. Returns whether that is done.
    pub(super) fn finish(&mut self, engine: &mut Engine, now: Instant) -> bool {
        if !is_on_air(engine.node()) {
            return true;
        }
        if let Some(changes) = self.changes.take() {
            for change in changes {
                engine.handle_command(self.command_number(), change, now);
            }
            engine.remove_songs([self.replacement.undo_mark()]);
        }
        let queue = engine.node().plan().queue();
        if self.awaited.is_none_or(|song| queue.get(song).is_none()) {
            // Look again after each round, because a long list may still have been arriving.
            let songs = self.replacement.songs_in(queue);
            // Removals are proposed in the order of their ids.
            self.awaited = songs.iter().max().copied();
            engine.remove_songs(songs);
        }
        self.awaited.is_none() && !engine.node().is_asking()
    }
}

/// Places the first song after the current one, and the others after the waiting wishes. The songs from `wraps_at` on belong to the next
/// lap of a loop, and go before the first.
fn additions(songs: &[&(SharedEntry, Turn)], wraps_at: usize, node: &Node) -> Vec<Addition> {
    let id = |at: usize| songs[at].0.id.restored();
    let place = |at: usize| match at {
        // As the next song, a wish would go after the other wishes, which would then be skipped.
        0 if id(0).wisher().is_some() => current_song(node).map_or(Place::Next, Place::After),
        0 => Place::Next,
        _ if at == wraps_at => Place::Before(id(0)),
        1 => Place::After(waiting_wishes(node).last().unwrap_or(id(0))),
        _ => Place::After(id(at - 1)),
    };
    let addition = |(at, (entry, turn)): (usize, &(SharedEntry, Turn))| Addition {
        id: id(at),
        place: place(at),
        turn: *turn,
        origin: Origin::Restored(entry.clone()),
    };
    songs.iter().copied().enumerate().map(addition).collect()
}

/// The commands that return to the former state once the first of `songs` has been chosen.
fn changes(songs: &[&(SharedEntry, Turn)], former: &FormerQueue) -> Vec<Change> {
    let Some((first, _)) = songs.first() else {
        return Vec::new();
    };
    let mut changes = Vec::new();
    // A radio has no length, and continues live.
    if Some(first.id) == former.current && former.frame > 0 && first.expected_frames().is_some() {
        changes.push(Change::Seek(former.frame));
    }
    changes.push(Change::Repeat(if former.repeats_one {
        Repeat::One
    } else if songs.iter().any(|(_, turn)| *turn == Turn::Looped) {
        Repeat::All
    } else {
        Repeat::Off
    }));
    changes.push(if former.is_paused {
        Change::Pause
    } else {
        Change::Resume
    });
    changes
}
