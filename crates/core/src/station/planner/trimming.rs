//! Trimming of the silence at the end of background music.
//!
//! The leader ends the song's span early, as a skip would. The encoding stays whole, so the same packets serve an album, a single song and
//! a resident's cache, and music that was encoded before a `shuffle` is trimmed too.

use super::{PLANNED_FRAMES, Planning};
use crate::station::queue::{Entry, Queue, SharedEntry, Turn};
use lanradio_wire::asset::Asset;
use lanradio_wire::frames::Frames;
use lanradio_wire::{FrameIndex, TrackId};

/// The silence that is still played: 0.3 s, so that two songs do not run into each other.
const KEPT_FRAMES: u64 = 15;
/// The frames that are decoded in one step of the leader. The search is spread over steps, so that it does not delay a packet.
const STEP_FRAMES: u64 = 25;

/// The search for the last sound of an encoding, backwards from its end.
#[derive(Clone, Copy, Debug)]
pub(super) struct SilentEnd {
    encoding: TrackId,
    /// All frames from this one on are silent.
    silent_from: u64,
    /// The frame before `silent_from` has sound.
    is_found: bool,
    /// The first index of the span that has been trimmed, or is to be played in full.
    decided: Option<FrameIndex>,
}

impl SilentEnd {
    /// Takes a step, and returns the first frame of the silence once that is known. A file that is all silence has none.
    fn search(&mut self, frames: &dyn Frames) -> Option<u64> {
        let from = self.silent_from.saturating_sub(STEP_FRAMES);
        let is_held = from + frames.held_from(self.encoding, from) >= self.silent_from;
        if !self.is_found && from < self.silent_from && is_held {
            let last = frames.last_sound(self.encoding, from..self.silent_from);
            self.is_found = last.is_some();
            self.silent_from = last.map_or(from, |last| last + 1);
        }
        self.is_found.then_some(self.silent_from)
    }
}

impl Planning<'_> {
    /// Ends the song at the horizon shortly after its last sound, if it is background music. That is decided as late as possible, because
    /// users may change the queue until then.
    pub(super) fn trim_silence(&mut self) {
        let horizon = self.horizon();
        let Some((song, first, end)) = self.poll_silent_end(horizon) else {
            return;
        };
        if end > horizon.plus(PLANNED_FRAMES) {
            return;
        }
        if let Some(search) = &mut self.planner.silent_end {
            search.decided = Some(first);
        }
        if self.is_background(&song) {
            self.unschedule();
            self.cut(end);
            self.update_run_end(end);
        }
    }

    /// The song at the horizon, the first index of its span, and where trimming would end that span. `None` while that is unknown, and if
    /// there is nothing to trim.
    fn poll_silent_end(
        &mut self,
        horizon: FrameIndex,
    ) -> Option<(SharedEntry, FrameIndex, FrameIndex)> {
        let span = self.plan.timeline.span_at(horizon)?;
        let (audio @ Asset::Audio(encoding), from) = span.packet_at(span.first)? else {
            return None;
        };
        let song = self.plan.entry_of(audio).filter(|song| song.is_whole())?;
        let search = &mut self.planner.silent_end;
        search.take_if(|search| search.encoding != encoding);
        let search = search.get_or_insert(SilentEnd {
            encoding,
            silent_from: song.frames()?,
            is_found: false,
            decided: None,
        });
        let kept = (search.search(self.frames)? + KEPT_FRAMES).saturating_sub(from);
        let end = span.first.plus(kept).max(horizon.plus(1));
        let is_open = search.decided != Some(span.first) && end < span.end()?;
        is_open.then(|| (song.clone(), span.first, end))
    }

    /// Whether a song is one of several that are shuffled, or that play as the fallback or for opening hours without being an album.
    fn is_background(&self, song: &Entry) -> bool {
        let queue = self.plan.queue();
        let neighbours = neighbours_of(song, queue);
        let is_on_album = |other: &&SharedEntry| {
            !song.label.album.is_empty() && other.label.album == song.label.album
        };
        let mut requests = self.air.timetable.playing.into_iter().flatten();
        let mut is_unattended = || {
            song.turn == Turn::Fallback || requests.any(|number| song.intent.is_of_request(number))
        };
        !neighbours.is_empty()
            && !queue.state().repeats_one
            && (queue.is_shuffled(song) || !neighbours.iter().any(is_on_album) && is_unattended())
    }
}

/// The songs before and after this one in its list. The songs of a loop and its one-offs are not each other's neighbours.
fn neighbours_of<'a>(song: &Entry, queue: &'a Queue) -> Vec<&'a SharedEntry> {
    let is_alike = |other: &&SharedEntry| {
        (other.turn == Turn::Fallback) == (song.turn == Turn::Fallback)
            && queue.is_one_off(other) == queue.is_one_off(song)
    };
    let mut list = queue
        .entries()
        .chain(queue.fallback_entries())
        .filter(is_alike);
    let before = list.by_ref().take_while(|other| other.id != song.id).last();
    before.into_iter().chain(list.next()).collect()
}
