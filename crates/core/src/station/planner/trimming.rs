//! The joint between two songs: trimming of what is inaudible in background music, and the crossfade.
//!
//! The leader ends the first song's span early, as a skip would, and starts the second one late, as a seek would. The encodings stay whole,
//! so the same packets serve an album, a single song and a resident's cache, and music that was encoded before a `shuffle` is trimmed too.
//! All this is decided as late as possible, because users may change the queue until then.

use super::{HORIZON_FRAMES, PLANNED_FRAMES, Planning};
use crate::station::mix::FADE;
use crate::station::queue::{Entry, Op, Queue, SharedEntry, Turn};
use lanradio_wire::FrameIndex;
use lanradio_wire::asset::{Asset, Joint};

/// The inaudible frames that are still played, fading out: 0.3 s, so that two songs do not run into each other.
const KEPT_FRAMES: u64 = 15;
/// An inaudible beginning is played if it has no more frames than this: 0.4 s.
const KEPT_BEGINNING: u64 = 20;

/// The end of the song at the horizon.
struct Ending {
    song: SharedEntry,
    /// The first index of its span.
    first: FrameIndex,
    /// One past the last index of its span.
    end: FrameIndex,
    /// One past the index of its last audible frame.
    audible_end: FrameIndex,
    /// The song that is scheduled after it, and the frame with which that one would start if it were trimmed.
    next: Option<(SharedEntry, u64)>,
}

impl Planning<'_> {
    /// Crossfades or trims the joint after the song at the horizon, once that is near.
    pub(super) fn shape_joint(&mut self) {
        let horizon = self.horizon();
        let Some(ending) = self.poll_ending(horizon) else {
            return;
        };
        let is_near = |index: FrameIndex| index <= horizon.plus(PLANNED_FRAMES);
        let overlap = ending.audible_end.minus(self.air.crossfade_frames);
        let overlap = overlap.max(horizon.plus(1));
        let end = ending.audible_end.plus(KEPT_FRAMES).max(horizon.plus(1));
        if is_near(overlap) && self.can_crossfade(&ending, overlap) {
            self.unschedule();
            self.cut_with_tail(overlap..ending.audible_end);
            self.skip_beginning(&ending);
            self.update_run_end(overlap);
        } else if is_near(end.min(ending.end)) && self.planner.trimmed != Some(ending.first) {
            self.trim(&ending, end);
            self.planner.trimmed = Some(ending.first);
        }
    }

    /// The end of the song at the horizon. `None` while its last sound is unknown, and if its span ends before that sound.
    fn poll_ending(&mut self, horizon: FrameIndex) -> Option<Ending> {
        let timeline = &self.plan.timeline;
        let span = timeline.span_at(horizon)?;
        let (audio @ Asset::Audio(encoding), from) = span.packet_at(span.first)? else {
            return None;
        };
        let song = self.plan.entry_of(audio).filter(|song| song.is_whole())?;
        let end = span.end()?;
        let edges = &mut self.planner.edges;
        let audible = edges.poll_end(encoding, song.frames()?, self.frames)?;
        let mut later = timeline.spans_from(end);
        let next = later.find(|next| next.joint() != Some(Joint::Ending));
        let next = next.filter(|next| next.is_beginning());
        let next = next.and_then(|next| self.plan.queue().get(next.entry()?));
        let next = next
            .filter(|next| next.expected_frames().is_some())
            .map(|next| {
                let start = edges.poll_start(next.encoding, self.frames);
                let start = start.filter(|start| *start > KEPT_BEGINNING);
                (next.clone(), start.map_or(0, |start| start - FADE))
            });
        let audible_end = span.first.plus(audible.saturating_sub(from));
        (audible_end <= end).then(|| Ending {
            song: song.clone(),
            first: span.first,
            end,
            audible_end,
            next,
        })
    }

    /// Whether a song can fade into the next one from frame `overlap` on.
    fn can_crossfade(&self, ending: &Ending, overlap: FrameIndex) -> bool {
        let (song, Some((next, start))) = (&ending.song, &ending.next) else {
            return false;
        };
        let frames = ending.audible_end.since(overlap);
        let is_long = |song: &Entry| song.expected_frames() >= Some(2 * self.air.crossfade_frames);
        let is_album = are_on_one_album(song, next) && !self.plan.queue().are_shuffled(song, next);
        frames >= HORIZON_FRAMES
            && song.id != next.id
            && !is_album
            && is_long(song)
            && is_long(next)
            && self.frames.held_from(next.encoding, *start) >= frames
            && self.tail_frames(overlap) >= frames
    }

    /// Ends a song of background music before `end`, and starts the next one shortly before its first sound.
    fn trim(&mut self, ending: &Ending, end: FrameIndex) {
        let trims_end = end < ending.end && self.is_background(&ending.song);
        let next = ending.next.as_ref();
        let trims_start = next.is_some_and(|(next, start)| *start > 0 && self.is_background(next));
        if !trims_end && !trims_start {
            return;
        }
        self.unschedule();
        if trims_end {
            self.fade_out(end.minus(KEPT_FRAMES).max(self.horizon())..end);
        }
        if trims_start {
            self.skip_beginning(ending);
        }
        self.update_run_end(end.min(ending.end));
    }

    fn skip_beginning(&mut self, ending: &Ending) {
        let coming = self.next_song().or_else(|| self.next_fallback());
        if let Some((next, start @ 1..)) = &ending.next
            && coming.is_some_and(|(coming, from)| coming.id == next.id && from == 0)
        {
            self.apply(Op::Cue(next.id, *start));
            self.planner.late_start = Some((next.id, *start));
        }
    }

    /// Whether a song is one of several that are shuffled, or that play as the fallback or for opening hours without being an album.
    fn is_background(&self, song: &Entry) -> bool {
        let queue = self.plan.queue();
        let neighbours = neighbours_of(song, queue);
        let is_on_album = |other: &&SharedEntry| are_on_one_album(song, other);
        let mut requests = self.air.timetable.playing.into_iter().flatten();
        let mut is_unattended = || {
            song.turn == Turn::Fallback || requests.any(|number| song.intent.is_of_request(number))
        };
        !neighbours.is_empty()
            && !queue.state().repeats_one
            && (queue.is_shuffled(song) || !neighbours.iter().any(is_on_album) && is_unattended())
    }
}

/// Whether two songs are tracks of one album. Less evidence suffices than for a shared gain, because a gap that is kept by mistake does
/// little harm.
fn are_on_one_album(one: &Entry, other: &Entry) -> bool {
    let (one, other) = (&one.label, &other.label);
    let has_same_title = !one.album.is_empty() && one.album == other.album;
    let is_compilation = one.is_numbered() && other.is_numbered();
    one.precedes(other)
        || other.precedes(one)
        || has_same_title && (one.artist == other.artist || is_compilation)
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
