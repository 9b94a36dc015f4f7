//! The packets that a node lacks, in the order in which they will be played.

use crate::station::plan::Plan;
use crate::station::queue::Entry;
use crate::station::timeline::Span;
use lanradio_wire::asset::Asset;
use lanradio_wire::frames::Frames;
use lanradio_wire::{FrameIndex, NodeId};

/// The part of the station's music that a node wants to hold.
#[derive(Clone, Copy, Debug)]
pub struct Wanted {
    /// The frame that goes on air next.
    pub position: FrameIndex,
    /// The first frame to copy.
    pub from: FrameIndex,
    /// One past the last frame to copy; `None` for everything that is encoded.
    pub until: Option<FrameIndex>,
}

/// The first packet that this node lacks of an asset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Missing {
    pub(super) asset: Asset,
    pub(super) first: u64,
    pub(super) encoder: NodeId,
    pub(super) is_growing: bool,
}

/// The first asset in play order that this node lacks.
pub fn first_missing(
    plan: &Plan,
    me: NodeId,
    wanted: Wanted,
    frames: &dyn Frames,
) -> Option<Asset> {
    missing_music(plan, me, wanted, frames)
        .next()
        .map(|missing| missing.asset)
}

pub(super) fn missing_music<'a>(
    plan: &'a Plan,
    me: NodeId,
    wanted: Wanted,
    frames: &'a dyn Frames,
) -> impl Iterator<Item = Missing> + 'a {
    let scheduled = plan
        .timeline
        .spans_from(wanted.from)
        .filter_map(move |span| {
            let (asset, from) = span.packet_at(wanted.from)?;
            let Some(entry) = plan.entry_of(asset) else {
                return missing_superseded(plan, span, (asset, from), frames);
            };
            let length = if span.joint().is_some() {
                span.frames
            } else {
                entry.frames()
            };
            let missing = lacking(entry, (asset, length), from, me, frames)?;
            let until = wanted.until.and_then(|until| span.packet_at(until));
            until
                .is_none_or(|(_, until)| missing.first < until)
                .then_some(missing)
        });
    let queue = plan.queue();
    // The beginning of a radio or a long song may be gone, so the target of a jump and the cued frame are fetched directly.
    let sought = plan.jump.map(|jump| (jump.song, jump.frame));
    let chosen = sought.into_iter().chain(queue.cued());
    let chosen = chosen.filter_map(move |(id, from)| {
        let entry = queue.get(id)?;
        lacking(
            entry,
            (Asset::Audio(entry.encoding), entry.frames()),
            from,
            me,
            frames,
        )
    });
    let later = queue.encoded_ahead().flat_map(move |entry| {
        entry
            .assets()
            .filter_map(move |asset| lacking(entry, asset, 0, me, frames))
    });
    scheduled.chain(
        chosen
            .chain(later)
            .take_while(move |_| wanted.until.is_none()),
    )
}

/// The first missing packet of a song for which the old sound is playing on.
pub(super) fn missing_awaited(plan: &Plan, me: NodeId, frames: &dyn Frames) -> Option<Missing> {
    let entry = plan.queue().get(plan.awaited_songs().next()?)?;
    let audio = (Asset::Audio(entry.encoding), entry.frames());
    let from = plan.jump.map_or(0, |jump| jump.frame);
    lacking(entry, audio, from, me, frames)
}

/// The missing packets of a superseded encoding. A scheduled song that is re-encoded plays its old packets, which only the timeline names.
fn missing_superseded(
    plan: &Plan,
    span: &Span,
    (asset, from): (Asset, u64),
    frames: &dyn Frames,
) -> Option<Missing> {
    let entry = plan.queue().get(span.entry()?)?;
    let end = span.packet_at(span.first)?.1 + span.frames?;
    let first = from + asset.held_from(from, frames);
    (first < end).then_some(Missing {
        asset,
        first,
        encoder: entry.owner,
        is_growing: false,
    })
}

pub(super) fn missing_voices<'a>(
    plan: &'a Plan,
    me: NodeId,
    from: FrameIndex,
    frames: &'a dyn Frames,
) -> impl Iterator<Item = Missing> + 'a {
    plan.timeline
        .overlay()
        .voices_from(from)
        .filter_map(move |voice| {
            let first = frames.held_from(voice.id, 0);
            let is_missing = voice.owner != me && voice.frames.is_none_or(|all| first < all);
            is_missing.then_some(Missing {
                asset: Asset::Audio(voice.id),
                first,
                encoder: voice.owner,
                is_growing: voice.frames.is_none(),
            })
        })
}

/// The missing parts of scheduled songs that the timeline does not play: their other joints, and the part before this node joined. They are
/// fetched last, for residents and for users who want the whole file.
pub(super) fn missing_behind<'a>(
    plan: &'a Plan,
    me: NodeId,
    position: FrameIndex,
    frames: &'a dyn Frames,
) -> impl Iterator<Item = Missing> + 'a {
    let finished = plan
        .scheduled(position)
        .filter(|entry| entry.frames().is_some());
    finished.flat_map(move |entry| {
        entry
            .assets()
            .filter_map(move |asset| lacking(entry, asset, 0, me, frames))
    })
}

/// The first packet from `from` on that this node lacks of an entry's asset, unless it has encoded the entry itself.
pub(super) fn lacking(
    entry: &Entry,
    (asset, length): (Asset, Option<u64>),
    from: u64,
    me: NodeId,
    frames: &dyn Frames,
) -> Option<Missing> {
    let encoder = entry.packets.as_ref()?.encoder;
    let from = from.max(entry.first_packet(asset));
    let first = from + asset.held_from(from, frames);
    let is_missing = encoder != me && length.is_none_or(|length| first < length);
    is_missing.then_some(Missing {
        asset,
        first,
        encoder,
        is_growing: length.is_none(),
    })
}
