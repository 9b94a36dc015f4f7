//! A new order for each lap of a shuffled loop.
//!
//! [`Op::Shuffle`] makes the current song the first of the list, so a lap is shuffled as its first song begins. Every other song then
//! follows exactly once. That alone would open each lap with the same song, so as the last song begins, another one moves to the front.
//! A new leader needs no state to continue.

use super::Planning;
use super::commands::heard_song;
use super::schedule::is_held;
use crate::station::queue::{Credit, Cursor, Entry, EntryId, Op, Queue, SharedEntry};
use lanradio_wire::command::Repeat;

/// Enough time to encode and copy the start of any song, in frames: 10 s. With less, the next song must be one that is already here.
const PREPARED_WITHIN: u64 = 500;
/// A shorter loop has only one order in which no song follows itself.
const MIN_SONGS: usize = 3;

/// The song that has just begun.
#[derive(Clone, Copy)]
struct Begun {
    id: EntryId,
    /// It has fewer than [`PREPARED_WITHIN`] frames left.
    ends_soon: bool,
}

impl Planning<'_> {
    /// Reorders a shuffled loop, if its first or last song has just begun.
    pub(super) fn shuffle_laps(&mut self) {
        let Some(request) = self.air.timetable.shuffled else {
            return;
        };
        let Some(song) = self.poll_begun() else {
            return;
        };
        let queue = self.plan.queue();
        if queue.repeat() != Repeat::All {
            return;
        }
        let is_first = lap(queue).next().is_some_and(|first| first.id == song.id);
        let is_last = lap(queue)
            .next_back()
            .is_some_and(|last| last.id == song.id);
        if !(is_first || is_last) || !is_loop_of(request, queue) {
            return;
        }
        self.unschedule();
        // A user may have chosen what comes next.
        if self.plan.queue().state().cursor != Cursor::After(song.id) {
            return;
        }
        if is_first {
            self.shuffle_after(song);
        } else {
            self.choose_opener(song);
        }
    }

    /// The song at the horizon, once after it has followed another song of the queue.
    fn poll_begun(&mut self) -> Option<Begun> {
        let queue = self.plan.queue();
        let air = &self.air;
        let heard = heard_song(self.plan, air.heard, &air.hushed, air.next)?
            .0
            .song()?;
        let previous = *self.planner.begun.get_or_insert(heard);
        let (id, played) = self.plan.music_at(self.horizon())?;
        let frames = queue.get(id)?.expected_frames();
        let ends_soon = frames.is_some_and(|frames| frames < played + PREPARED_WITHIN);
        // A pause or a power cut returns to what was heard, so the order stays until then if there is time.
        if id == previous || id != heard && !ends_soon {
            return None;
        }
        self.planner.begun = Some(id);
        // Music that has replaced the queue comes in a new order anyway.
        queue.get(previous).map(|_| Begun { id, ends_soon })
    }

    /// Shuffles the rest of the lap. Each one-off keeps the number of songs that it has to wait for.
    fn shuffle_after(&mut self, first: Begun) {
        let one_offs = waiting_one_offs(self.plan.queue());
        let seed = self.planner.random.bits();
        self.apply(Op::Shuffle {
            seed,
            by_user: false,
        });
        let queue = self.plan.queue();
        let ready = lap(queue).skip(1).find(|song| self.can_follow(first, song));
        if let Some((ready, next)) = ready.zip(queue.after(first.id))
            && ready.id != next.id
        {
            self.apply(Op::Move(ready.id, Some(next.id)));
        }
        let rest = Vec::from_iter(lap(self.plan.queue()).skip(1).map(|song| song.id));
        for (one_off, songs_before) in one_offs {
            self.apply(Op::Move(one_off, rest.get(songs_before).copied()));
        }
    }

    /// Moves another song to the front, if possible by another artist than the last. It comes from the first half of the lap, so it has not
    /// been heard lately.
    fn choose_opener(&mut self, last: Begun) {
        let queue = self.plan.queue();
        let songs = Vec::from_iter(lap(queue));
        let [opener, others @ .., closer] = &songs[..] else {
            return;
        };
        let early = others.iter().take(songs.len() / 2);
        let ready = Vec::from_iter(early.filter(|song| self.can_follow(last, song)));
        let repetition = |song: &Entry| Credit::of(closer).repetition(Credit::of(song));
        let repetitions = ready.iter().map(|song| repetition(song));
        let least = repetitions.fold(repetition(opener), i32::min);
        let choices = ready.iter().filter(|song| repetition(song) == least);
        let choices = Vec::from_iter(choices.map(|song| song.id));
        if let Some(end) = choices.len().checked_sub(1) {
            let chosen = choices[self.planner.random.within(0..=end as u64) as usize];
            self.apply(Op::Move(chosen, Some(opener.id)));
        }
    }

    /// Whether `next` can be ready by the end of `song`.
    fn can_follow(&self, song: Begun, next: &Entry) -> bool {
        !song.ends_soon || is_held(next, 0, self.frames)
    }
}

/// The available songs of a loop, from the start of the list.
fn lap(queue: &Queue) -> impl DoubleEndedIterator<Item = &SharedEntry> {
    let songs = queue.entries();
    songs.filter(|song| queue.repeats(song) && queue.unavailable(song).is_none())
}

/// Whether the loop is long enough to shuffle, and most of its songs come from the request with this number. That ends when people
/// replace the music, and holds again if they undo that.
fn is_loop_of(request: u64, queue: &Queue) -> bool {
    let songs = queue.entries().filter(|song| queue.repeats(song)).count();
    let own = queue
        .entries()
        .filter(|song| song.intent.is_of_request(request));
    songs >= MIN_SONGS && 2 * own.count() > songs
}

/// The one-offs that have yet to play, in order, each with the number of the loop's songs that come before it.
fn waiting_one_offs(queue: &Queue) -> Vec<(EntryId, usize)> {
    let mut one_offs = Vec::new();
    let mut songs_before = 0;
    for entry in queue.upcoming() {
        if queue.is_one_off(entry) {
            one_offs.push((entry.id, songs_before));
        } else if queue.unavailable(entry).is_none() {
            songs_before += 1;
        }
    }
    one_offs
}
