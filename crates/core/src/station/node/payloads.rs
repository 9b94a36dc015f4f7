//! The source of a frame's payload: a stored track, or the mixer (see `station::mix`).
//!
//! Mixed frames, whether mixed here or received, are kept for as long as they can be repaired, because live sound cannot be recreated.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeMap;

use super::{Frames, HORIZON_FRAMES, Node, NodeContext, NodeOutput, StreamPacket};
use crate::station::plan::{Plan, is_last_of_sound};
use crate::station::timeline::{KEPT_FRAMES, Timeline};
use lanradio_wire::cut::Cut;
use lanradio_wire::frames::{Recipe, Sound};
use lanradio_wire::ids::ShortTerm;
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, Slot};

/// A cache of recently mixed frames.
#[derive(Debug, Default)]
pub(super) struct Mixed(RefCell<BTreeMap<FrameIndex, Kept>>);

#[derive(Debug)]
struct Kept {
    /// `None` if the leader sent the frame, which makes it valid whatever the local plan says.
    recipe: Option<Recipe>,
    payload: Vec<u8>,
}

impl Mixed {
    fn keep(&self, index: FrameIndex, recipe: Option<Recipe>, payload: Vec<u8>) {
        let mut kept = self.0.borrow_mut();
        kept.insert(index, Kept { recipe, payload });
        if kept.len() as u64 > KEPT_FRAMES + HORIZON_FRAMES {
            kept.pop_first();
        }
    }

    /// Forgets the frames that a cut has replaced.
    pub(super) fn forget_replaced(&self, cut: Cut) {
        let backlog = cut.backlog();
        let mut kept = self.0.borrow_mut();
        kept.retain(|index, kept| kept.recipe.is_some() || !backlog.contains(index));
    }

    pub(super) fn get(&self, index: FrameIndex, recipe: Recipe) -> Option<Vec<u8>> {
        let kept = self.0.borrow();
        let kept = kept
            .get(&index)
            .filter(|kept| kept.recipe.is_none_or(|known| known == recipe))?;
        Some(kept.payload.clone())
    }
}

/// The purpose for which a payload is needed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Use {
    /// This node leads, and the frame is due at this time.
    Lead(Instant),
    /// The frame is sent in the leader's place. Music without its voice-over is better than nothing.
    Cover,
    /// The payload must match what is on air.
    Copy,
}

impl Node {
    /// Caches a received or repaired packet, if it is a mixed frame from the leader.
    pub(crate) fn keep_mixed(&mut self, packet: &MediaPacket<'_>) {
        let flags = packet.element.flags;
        let index = self
            .ctx
            .session
            .numbering
            .index(packet.element.index_high, packet.seq);
        let is_from_leader = packet.station == self.ctx.config.station
            && !flags.stands_in()
            && !self
                .role
                .follower()
                .is_some_and(|follower| follower.is_replaced(packet.element.cut, index))
            && index < self.play_position();
        if flags.has(Flags::MIXED)
            && is_from_leader
            && self.is_of_leader(packet.element.term, packet.element.plan)
        {
            self.ctx
                .session
                .mixed
                .keep(index, None, packet.payload.to_vec());
        }
    }

    /// The payload of a past or planned frame. A frame that needs mixing is available at most one cover horizon ahead.
    pub fn payload<'a>(&self, index: FrameIndex, frames: &'a dyn Frames) -> Option<Cow<'a, [u8]>> {
        let is_near = index < self.play_position().plus(HORIZON_FRAMES);
        (is_near || self.ctx.session.plan.timeline.recipe(index).is_plain()).then(|| {
            self.ctx
                .payload_by(&self.ctx.session.plan.timeline, index, Use::Copy, frames)
        })?
    }
}

impl NodeContext {
    /// The payload of frame `index` of `timeline`, if this node holds it or can mix it.
    pub(super) fn payload_by<'a>(
        &self,
        timeline: &Timeline,
        index: FrameIndex,
        purpose: Use,
        frames: &'a dyn Frames,
    ) -> Option<Cow<'a, [u8]>> {
        timeline.span_at(index)?;
        let recipe = timeline.recipe(index);
        let stored = match recipe.music {
            Sound::Stored(asset, k) => asset.packet(k, frames),
            Sound::Live(_) | Sound::Silence => None,
        };
        if recipe.is_plain() {
            return stored.map(Cow::Borrowed);
        }
        if let Some(kept) = self.session.mixed.get(index, recipe) {
            return Some(kept.into());
        }
        let has_music = stored.is_some() || recipe.music == Sound::Silence;
        let outgoing = recipe.outgoing.map(|old| (old.track, old.packet));
        let has_overlay = [recipe.voice, outgoing]
            .into_iter()
            .flatten()
            .all(|(track, k)| frames.packet(track, k).is_some());
        let live_due = match purpose {
            Use::Lead(due) => matches!(recipe.music, Sound::Live(_)).then_some(due),
            Use::Cover if has_music => None,
            Use::Copy if has_music && has_overlay => None,
            Use::Cover | Use::Copy => return None,
        };
        let payload = frames.mix(index, &|index| timeline.recipe(index), live_due)?;
        self.session
            .mixed
            .keep(index, Some(recipe), payload.clone());
        Some(payload.into())
    }

    /// Puts one frame on air.
    pub(super) fn send_payload(
        &mut self,
        index: FrameIndex,
        slot: Slot,
        marker: bool,
        term: ShortTerm,
        flags: Flags,
        payload: &[u8],
    ) {
        let flags = flags.with(flags_of(&self.session.plan, index));
        let identity = (term, self.session.plan.digest(), flags);
        let packet = MediaPacket::place(
            &self.session.numbering,
            index,
            slot,
            marker,
            identity,
            payload,
        )
        .after(self.session.plan.timeline.last_cut().short());
        self.session.history.count(index, payload.len());
        self.outputs
            .push_back(NodeOutput::Media(StreamPacket::of(&packet)));
    }
}

/// The flags that describe the sound of frame `index`.
pub(super) fn flags_of(plan: &Plan, index: FrameIndex) -> Flags {
    if !plan.timeline.recipe(index).is_plain() {
        Flags::MIXED
    } else if is_last_of_sound(&plan.timeline, plan.queue(), index) {
        Flags::LAST_OF_TRACK
    } else {
        Flags::default()
    }
}
