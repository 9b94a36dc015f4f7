//! What is playing, as users see it, and how much of it a node holds.

use super::Plan;
use super::joints::{is_fallback, played_to_end};
use crate::station::queue::EntryId;
use crate::station::timeline::{LIVE, SILENCE, Source, Span};
use lanradio_wire::asset::Joint;
use lanradio_wire::control::TrackInfo;
use lanradio_wire::frames::Frames;
use lanradio_wire::{FrameIndex, TrackId};

/// The frames of the queue that must be held before the fallback gives way to it: 2 s.
const MIN_FRAMES_TO_SWITCH: u64 = 100;
/// How far ahead a command can have cut a song: a horizon, a fade, and the lag of a follower.
const MAX_CUT_DISTANCE: u64 = 75;

/// What is on air.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnAir {
    /// A song of the queue or of the fallback.
    Song(EntryId),
    /// Live sound.
    Live,
    /// Only an announcement.
    Silence,
}

impl OnAir {
    /// The song, if it is one.
    pub fn song(self) -> Option<EntryId> {
        match self {
            OnAir::Song(id) => Some(id),
            OnAir::Live | OnAir::Silence => None,
        }
    }

    /// Its id in commands and in the API.
    pub fn id(self) -> TrackId {
        match self {
            OnAir::Song(id) => id.into(),
            OnAir::Live => LIVE,
            OnAir::Silence => SILENCE,
        }
    }

    fn of(span: &Span) -> OnAir {
        match span.source {
            Source::Song { entry, .. } => OnAir::Song(entry),
            Source::Live => OnAir::Live,
            Source::Silence => OnAir::Silence,
        }
    }
}

/// A scheduled song with its joints, or a stretch of live sound or silence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Song<'a> {
    /// The song, live sound or silence.
    pub what: OnAir,
    /// The index at which it began, or would have begun if it had been played from its start.
    pub first: FrameIndex,
    /// The number of frames from there to its end, once that is known.
    pub frames: Option<u64>,
    /// Its title.
    pub title: &'a str,
    /// Its artist, which may be empty.
    pub artist: &'a str,
}

impl Song<'_> {
    /// Its description for a heartbeat.
    pub fn info(&self) -> TrackInfo {
        TrackInfo {
            first: self.first,
            frames: self.frames,
            title: self.title.to_owned(),
            artist: self.artist.to_owned(),
        }
    }
}

impl Plan {
    /// The song that plays at `index`, and those that are scheduled after it.
    pub fn songs_from(&self, index: FrameIndex) -> impl Iterator<Item = Song<'_>> {
        let spans = self.timeline.spans();
        let first = spans.partition_point(|span| span.is_over(index));
        let begins = move |at: &usize| *at == first || spans[*at].is_beginning();
        (first..spans.len()).filter(begins).map(|at| {
            let audio = match spans[at].joint() {
                Some(Joint::Ending) => at.checked_sub(1),
                Some(Joint::Beginning | Joint::Lap) => Some(at + 1),
                None => None,
            };
            let audio = audio
                .and_then(|at| spans.get(at))
                .filter(|audio| audio.entry() == spans[at].entry());
            let span = audio.unwrap_or(&spans[at]);
            let skipped = span
                .position_at(span.first)
                .map_or(0, |(_, position)| position);
            Song {
                what: OnAir::of(span),
                first: span.first.minus(skipped),
                frames: span
                    .frames
                    .filter(|_| span.source != Source::Live)
                    .map(|frames| frames + skipped),
                title: &span.title,
                artist: &span.artist,
            }
        })
    }

    /// What plays at `index`, and how many of its frames are over.
    pub fn on_air_at(&self, index: FrameIndex) -> Option<(OnAir, u64)> {
        let span = self.timeline.span_at(index)?;
        let position = span.position_at(index).map(|(_, position)| position);
        Some((OnAir::of(span), position.unwrap_or(index.since(span.first))))
    }

    /// The song that plays at `index`, or the first one after live sound or silence there, and how many of its frames are over.
    pub fn music_at(&self, index: FrameIndex) -> Option<(EntryId, u64)> {
        self.timeline.span_at(index)?;
        self.timeline
            .spans_from(index)
            .find_map(|span| span.position_at(index))
    }

    /// What to show as the current song while frame `index` is sent. After a skip, this is the new song even before it begins.
    pub fn current(&self, index: FrameIndex, horizon: FrameIndex) -> Option<(OnAir, u64)> {
        if let Some((id, frame)) = self.awaited(horizon) {
            return Some((OnAir::Song(id), frame));
        }
        // During a pause no song is shown here, because its last frames are hushed.
        self.on_air_after_cuts(index)
            .filter(|(what, _)| what.song().is_none() || !self.queue.is_paused())
    }

    /// Like [`Plan::on_air_at`], but if the song has been cut short, returns the one that follows it.
    pub fn on_air_after_cuts(&self, index: FrameIndex) -> Option<(OnAir, u64)> {
        self.timeline.span_at(index)?;
        let spans = self.timeline.spans_from(index);
        let mut shown = index;
        // Several skips may be pending; show the last target.
        for (span, next) in spans.clone().zip(spans.skip(1)) {
            let crossfade = self.timeline.overlay().crossfade_at(next.first);
            match span.joint() {
                Some(Joint::Beginning | Joint::Lap) if next.entry() == span.entry() => {}
                // Cuts are made at the horizon. A span that ends later was not cut, even if its song has since been encoded again.
                _ if next.first > index.plus(MAX_CUT_DISTANCE) => break,
                _ if crossfade.is_some_and(|crossfade| crossfade.start == next.first) => break,
                None if span.entry().is_some() && played_to_end(&self.queue, span).is_none() => {
                    shown = next.first
                }
                Some(Joint::Beginning | Joint::Lap) => shown = next.first,
                _ => break,
            }
        }
        self.on_air_at(shown)
    }

    /// The song and frame that will play as soon as possible, or when the pause ends. `None` if something else plays instead at the
    /// `horizon`.
    pub fn awaited(&self, horizon: FrameIndex) -> Option<(EntryId, u64)> {
        let queue = &self.queue;
        let cued = queue.cued();
        if self.timeline.is_live() {
            None
        } else if queue.is_paused() {
            let fallback = queue.next_fallback().filter(|_| queue.next().is_none());
            cued.or(fallback.map(|(entry, frame)| (entry.id, frame)))
        } else {
            cued.filter(|_| !self.ends_in_fallback() || self.timeline.span_at(horizon).is_none())
        }
    }

    /// Whether a span belongs to the fallback.
    pub fn is_fallback(&self, span: &Span) -> bool {
        is_fallback(&self.queue, span)
    }

    /// Whether the last span belongs to the fallback.
    pub fn ends_in_fallback(&self) -> bool {
        self.timeline
            .spans()
            .back()
            .is_some_and(|last| self.is_fallback(last))
    }

    /// Whether enough of the queue's next song is held to switch to it.
    pub fn can_queue_play(&self, frames: &dyn Frames) -> bool {
        self.queue.next().is_some_and(|(entry, from)| {
            let rest = entry.frames().unwrap_or(u64::MAX).saturating_sub(from);
            entry.packets.is_some()
                && frames.held_from(entry.encoding, from) >= rest.min(MIN_FRAMES_TO_SWITCH)
        })
    }

    /// One past the last frame that can be sent without a hole, looking `limit` frames ahead of `next` or a little further.
    ///
    /// The newest frame of a growing song is held back, because its packet must say whether it is the last.
    pub fn ready_end(&self, next: FrameIndex, limit: u64, frames: &dyn Frames) -> FrameIndex {
        let mut at = next;
        while at < next.plus(limit)
            && let Some(span) = self.timeline.span_at(at)
        {
            let held = span
                .packet_at(at)
                .map_or(u64::MAX, |(asset, k)| asset.held_from(k, frames));
            at = match span.end() {
                Some(end) => at.plus(held).min(end),
                None => at.plus(held.saturating_sub(1)),
            };
            if span.end() != Some(at) {
                break;
            }
        }
        at
    }
}
