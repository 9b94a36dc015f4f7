//! The frame ranges that make up a full copy of a track.

use super::playlist::ListedTrack;
use lanradio_wire::TrackId;
use lanradio_wire::apart::{BEGINNING, BEGINNING_FRAMES, ENDING, LAP, pieces_of};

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
