//! Which encoded frames does a node hold, and which does a track have? The node's owner stores them.

use super::apart::{BEGINNING, BEGINNING_FRAMES, ENDING, LAP, pieces_of};
use super::cover::Cover;
use super::mix::Recipe;
use super::playlist::ListedTrack;
use crate::time::Instant;
use crate::wire::{FrameIndex, TrackId};

/// Where the encoded frames are.
pub trait Frames {
    /// Frame `k` of a track, if it is held.
    fn packet(&self, track: TrackId, k: u64) -> Option<&[u8]>;
    /// How many frames of a track are held without a hole, from frame `k` on.
    fn held_from(&self, track: TrackId, k: u64) -> u64;
    /// One past the last frame of a track that is held.
    fn end(&self, track: TrackId) -> u64;
    /// Whether there is room for a picture, beside the music.
    fn has_room_for(&self, _cover: Cover) -> bool {
        true
    }
    /// Mixes frame `index`, for which the recipes of its neighbours may be needed, too. What is not held is silence. Live sound is used up by
    /// this, so it is taken only with `live_due`, the time at which the frame is due. None where nothing can be mixed.
    fn mix(
        &self,
        _index: FrameIndex,
        _recipe: &dyn Fn(FrameIndex) -> Recipe,
        _live_due: Option<Instant>,
    ) -> Option<Vec<u8>> {
        None
    }
    /// Whether live sound flows, and not all of its next frame has come yet.
    fn is_live_late(&self) -> bool {
        false
    }
}

/// What is to be copied of a track: under which name, from one frame to another, if that is known.
pub(super) fn parts(track: &ListedTrack) -> impl Iterator<Item = (TrackId, u64, Option<u64>)> {
    let (hints, pieces) = (&track.hints, pieces_of(track.id));
    let beginning = (BEGINNING, Some(BEGINNING + BEGINNING_FRAMES));
    let beginning = hints.after.map(|_| beginning);
    // They come in one piece: who has one frame has all.
    let ending = hints.ends_elsewhere.then_some((ENDING, Some(ENDING + 1)));
    let lap = hints
        .lap
        .map(|(_, frames)| (LAP, Some(LAP + u64::from(frames.get()))));
    let alone = beginning.into_iter().chain(ending).chain(lap);
    let alone = alone.map(move |(first, end)| (pieces, first, end));
    [(track.id, 0, track.frames)].into_iter().chain(alone)
}
