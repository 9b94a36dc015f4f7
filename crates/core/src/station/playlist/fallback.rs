//! The fallback playlist, which plays when nothing else does.
//!
//! Its tracks are in the queue, but the queue's cursor skips them. They have their own cursor, which loops.

use super::{ListedTrack, PlayList};
use crate::station::hints::Turns;
use lanradio_wire::TrackId;

/// The frame at which the cursor stands in a song that has had its turn.
const PASSED: u64 = u64::MAX;

impl ListedTrack {
    /// Whether it plays only when there is nothing else.
    pub fn is_fallback(&self) -> bool {
        self.hints.turns == Turns::Fallback
    }
}

impl PlayList {
    /// One round of the fallback, from where it goes on.
    pub fn fallback(&self) -> impl Iterator<Item = &ListedTrack> {
        let at = self
            .wishes
            .fallback
            .and_then(|(id, _)| self.tracks.iter().position(|track| track.id == id));
        let is_passed = matches!(self.wishes.fallback, Some((_, PASSED)));
        let (before, after) = self
            .tracks
            .split_at(at.map_or(0, |at| at + usize::from(is_passed)));
        after
            .iter()
            .chain(before)
            .filter(|track| track.is_fallback() && !track.is_empty())
    }

    /// The song with which the fallback goes on, and from which frame.
    pub(in crate::station) fn next_fallback(&self) -> Option<(&ListedTrack, u64)> {
        let mut round = self.fallback();
        let first = round.next()?;
        Some(
            match self.wishes.fallback.filter(|(id, _)| *id == first.id) {
                Some((_, from)) if from >= first.frames.unwrap_or(u64::MAX) => {
                    (round.next().unwrap_or(first), 0)
                }
                Some((_, from)) => (first, from),
                None => (first, 0),
            },
        )
    }

    /// The fallback goes on with the song after this one.
    pub(in crate::station) fn pass_fallback(&mut self, id: TrackId) {
        self.wishes.fallback = Some((id, PASSED));
    }

    /// Takes tracks out of the fallback. `false` if none of them was in it.
    pub(in crate::station) fn retire_fallback(
        &mut self,
        is_gone: impl Fn(TrackId) -> bool,
    ) -> bool {
        let mut changed = false;
        for track in self
            .tracks
            .iter_mut()
            .filter(|track| track.is_fallback() && is_gone(track.id))
        {
            (track.hints.turns, track.hints.origin, changed) = (Turns::Removed, None, true);
        }
        changed
    }
}
