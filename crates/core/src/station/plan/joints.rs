//! Joints: how one song leads into the next on the timeline.
//!
//! Songs that were encoded as one continuous sound follow each other directly. Between any other two songs, the ending of the first and the
//! beginning of the second are inserted as spans of their own. A joint whose packets this node does not hold is left out.

use crate::station::mix::FADE;
use crate::station::queue::{Entry, Packets, Queue, SharedEntry, Turn};
use crate::station::timeline::{Source, Span, Timeline};
use lanradio_wire::FrameIndex;
use lanradio_wire::apart::{BEGINNING_FRAMES, LAP_FRAMES};
use lanradio_wire::asset::{Asset, Joint};
use lanradio_wire::frames::Frames;

/// Appends a song from its frame `from` on, with the joints that it needs. A song that resumes after an interruption fades in.
pub fn append_song(
    timeline: &mut Timeline,
    queue: &Queue,
    (entry, from): (&Entry, u64),
    frames: &dyn Frames,
) {
    let last = timeline.spans().back();
    let source = last.map(|last| last.source);
    let after_fallback = last.is_some_and(|last| is_fallback(queue, last));
    let was_interrupted =
        entry.turn == Turn::Fallback || after_fallback || source == Some(Source::Silence);
    if from > 0 && was_interrupted || source == Some(Source::Live) {
        let end = timeline.end();
        timeline.change_overlay(|overlay| {
            overlay.fade(end..end.plus(FADE), true);
            true
        });
    }
    let position = if from == 0 {
        append_joints(timeline, queue, entry, frames)
    } else {
        from
    };
    let rest = entry
        .frames()
        .map(|frames| frames.saturating_sub(position).max(1));
    append(
        timeline,
        entry,
        Asset::Audio(entry.encoding),
        position,
        rest,
    );
}

/// Appends the ending of the last song, unless it was cut off or its run is over. Returns whether there was one.
pub fn append_ending(timeline: &mut Timeline, queue: &Queue, frames: &dyn Frames) -> bool {
    let Some((last, entry)) = timeline
        .spans()
        .back()
        .and_then(|last| Some((last, played_to_end(queue, last)?)))
    else {
        return false;
    };
    let ending = Asset::Joint(entry.encoding, Joint::Ending);
    let held = ending.held_from(0, frames);
    let run_end = timeline.last_run().and_then(|run| run.end);
    let is_needed = joints(entry).is_some_and(|packets| packets.has_ending)
        && held > 0
        && run_end.is_none_or(|end| Some(end) < last.end());
    if is_needed {
        append(
            timeline,
            entry,
            ending,
            entry.frames().unwrap_or(1),
            Some(held),
        );
    }
    is_needed
}

/// Whether frame `index` ends a continuous sound, because the next frame was not encoded as its continuation. False while the length of its
/// span is unknown.
pub fn is_last_of_sound(timeline: &Timeline, queue: &Queue, index: FrameIndex) -> bool {
    let Some(span) = timeline
        .span_at(index)
        .filter(|span| span.end() == Some(index.plus(1)))
    else {
        return false;
    };
    let Some(next) = timeline.span_at(index.plus(1)) else {
        return true;
    };
    let continues = match (span.packet_at(next.first), next.packet_at(next.first)) {
        (Some((Asset::Joint(_, Joint::Lap), _)), _) => true,
        (_, Some((Asset::Joint(_, Joint::Beginning), _))) => false,
        (_, Some((Asset::Audio(id), 0))) => queue
            .by_encoding(id)
            .is_some_and(|entry| follows(queue, entry, span)),
        (Some((asset, end)), Some((next, first))) if asset == next => end == first,
        (Some((asset, _)), Some((next, _))) => asset.id() == next.id(),
        _ => false,
    };
    !continues
}

/// Whether a span belongs to the fallback.
pub(super) fn is_fallback(queue: &Queue, span: &Span) -> bool {
    let entry = span.entry().and_then(|id| queue.get(id));
    entry.is_some_and(|entry| entry.turn == Turn::Fallback)
}

/// The song of a span, if the span is its audio and was not cut short.
pub(super) fn played_to_end<'a>(queue: &'a Queue, span: &Span) -> Option<&'a SharedEntry> {
    let (Asset::Audio(id), from) = span.packet_at(span.first)? else {
        return None;
    };
    let end = span.frames.map(|frames| from + frames);
    queue
        .by_encoding(id)
        .filter(|entry| entry.frames().is_none() || end >= entry.frames())
}

/// Appends the joints that lead from the last span into `entry`. Returns how many of the entry's first frames they replace.
fn append_joints(
    timeline: &mut Timeline,
    queue: &Queue,
    entry: &Entry,
    frames: &dyn Frames,
) -> u64 {
    let last = timeline.spans().back();
    let before = last.and_then(|last| played_to_end(queue, last));
    if let Some(before) = before
        && let Some((first, length)) = joints(before).and_then(|packets| packets.lap)
        && let lap = Asset::Joint(before.encoding, Joint::Lap)
        && let length = u64::from(length.get())
        && first == entry.encoding
        && lap.held_from(0, frames) >= length
        && entry.frames() > Some(LAP_FRAMES)
    {
        append(timeline, entry, lap, 0, Some(length));
        return LAP_FRAMES;
    }
    if last.is_some_and(|last| follows(queue, entry, last)) {
        return 0;
    }
    append_ending(timeline, queue, frames);
    let beginning = Asset::Joint(entry.encoding, Joint::Beginning);
    let length = entry.frames().unwrap_or(frames.end(entry.encoding));
    if beginning.held_from(0, frames) < BEGINNING_FRAMES || length <= BEGINNING_FRAMES {
        return 0;
    }
    append(timeline, entry, beginning, 0, Some(BEGINNING_FRAMES));
    BEGINNING_FRAMES
}

/// Whether `entry` was encoded as the continuation of `span`.
fn follows(queue: &Queue, entry: &Entry, span: &Span) -> bool {
    let before = entry.packets.as_ref().and_then(|packets| packets.follows);
    played_to_end(queue, span).is_some_and(|last| Some(last.encoding) == before)
}

fn joints(entry: &Entry) -> Option<&Packets> {
    entry.packets.as_deref().filter(|_| entry.loss.is_none())
}

fn append(
    timeline: &mut Timeline,
    entry: &Entry,
    asset: Asset,
    position: u64,
    frames: Option<u64>,
) {
    let source = Source::Song {
        entry: entry.id,
        asset,
        position,
        is_partial: entry.first_packet(asset) > 0,
    };
    timeline.append(source, frames, &entry.label.title, &entry.label.artist);
}
