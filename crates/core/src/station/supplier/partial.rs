//! Partial encodings: a song is encoded from the frame that the station needs, so that a far seek does not wait for what it skips.
//!
//! The frames keep their numbers within the whole song, so positions, cues and the timeline need no translation. An encoding that cannot
//! deliver the needed frame soon is dropped, and the song is then encoded like any other that has no packets. That one rule serves a seek
//! in either direction, a start after a power cut, an adoption, and the next lap of a loop.

use super::Supplier;
use crate::station::plan::Plan;
use crate::station::queue::{Entry, EntryId};
use crate::station::timeline::{Source, Span};
use lanradio_wire::block::BLOCK_FRAMES;
use lanradio_wire::frames::Frames;
use lanradio_wire::{FrameIndex, TrackId};

/// A frame that is at most this far ahead of the encoder is waited for, which keeps the song in one piece: 20 s.
const NEAR_FRAMES: u64 = 1_000;

/// The plan, the frame that goes on air next, and the frames that this node holds.
type View<'a> = (&'a Plan, FrameIndex, &'a dyn Frames);

impl Supplier {
    /// This node's songs whose encodings cannot deliver the frame that is needed next, and should be dropped.
    pub fn unsuitable(&self, view: View<'_>) -> Vec<(EntryId, TrackId)> {
        let (plan, position, frames) = view;
        let queue = plan.queue();
        let partial = queue.encoded().filter(|entry| entry.first_frame() > 0);
        let chosen = chosen_frames(plan).filter_map(|(id, _)| queue.get(id));
        let is_unsuitable = |entry: &Entry| {
            let needed = needed_frame(view, entry.id);
            let end = frames.end(entry.encoding);
            let is_own = entry.is_encoded_by(self.me);
            let is_far = entry.finished().is_none() && needed > end + NEAR_FRAMES;
            let is_evicted = plan.jump.is_some_and(|jump| jump.song == entry.id)
                && needed < end
                && frames.held_from(entry.encoding, needed) == 0;
            needed < entry.first_frame() || is_own && (is_far || is_evicted)
        };
        let candidates = partial.chain(chosen).chain(plan.scheduled(position));
        candidates
            .filter(|entry| entry.owner == self.me && !self.station.resets.contains_key(&entry.id))
            .map(|entry| self.encodings.get(entry.id).unwrap_or(entry))
            .filter(|entry| entry.packets.is_some() && entry.is_seekable() && is_unsuitable(entry))
            .filter(|_| !self.encodings.has_stopped())
            .map(|entry| (entry.id, entry.encoding))
            .collect()
    }
}

/// The frame at which a new encoding of a song begins. It is the start of a block, and leaves the codec a second to settle.
pub fn first_frame_to_encode(view: View<'_>, entry: &Entry) -> u64 {
    let needed = needed_frame(view, entry.id);
    if entry.is_seekable() && needed > NEAR_FRAMES {
        (needed / BLOCK_FRAMES - 1) * BLOCK_FRAMES
    } else {
        0
    }
}

/// Whether a span plays a partial encoding, and its song may already be encoded afresh; see [`is_settled`].
pub(super) fn is_settled_part(view: View<'_>, span: &Span) -> bool {
    matches!(
        span.source,
        Source::Song {
            is_partial: true,
            ..
        }
    ) && is_settled(view, span)
}

/// The frame of a song that the station needs next.
fn needed_frame(view: View<'_>, song: EntryId) -> u64 {
    let (plan, position, _) = view;
    let scheduled = || {
        let mut audio = plan
            .timeline
            .spans()
            .iter()
            .filter(|span| span.joint().is_none());
        let last = audio.rfind(|span| span.entry() == Some(song));
        last.filter(|span| !is_settled(view, span))?
            .position_at(position)
    };
    let chosen = chosen_frames(plan).find(|(id, _)| *id == song);
    chosen.or_else(scheduled).map_or(0, |(_, frame)| frame)
}

/// The songs that are to play from a certain frame, most urgent first: the target of a jump, and the cues of both lists.
fn chosen_frames(plan: &Plan) -> impl Iterator<Item = (EntryId, u64)> {
    let queue = plan.queue();
    let sought = plan.jump.map(|jump| (jump.song, jump.frame));
    let fallback = queue.state().fallback_cursor.cued();
    [sought, queue.cued(), fallback].into_iter().flatten()
}

/// Whether a span's song can be encoded for its next turn already: this node holds the rest of the span, and the joint to what follows has
/// been scheduled. The song is then whole again long before a loop needs it, and also if its owner dies meanwhile.
fn is_settled((plan, position, frames): View<'_>, span: &Span) -> bool {
    let (Some(song), Some(end), Some((asset, next))) =
        (span.entry(), span.end(), span.packet_at(position))
    else {
        return false;
    };
    let queue = plan.queue();
    let mut next_songs = [queue.next(), queue.next_fallback()].into_iter().flatten();
    let is_followed = plan.timeline.span_at(end).is_some()
        || span.is_over(position)
        || next_songs.any(|(next, _)| next.id == song);
    let is_held = asset.held_from(next, frames) >= end.since(position.max(span.first));
    queue.is_upcoming(song) && is_followed && is_held
}
