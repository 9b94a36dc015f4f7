//! Placement of a *guest*, a track that plays once within a loop.
//!
//! A loop has no end to append to, so a guest is inserted before the next track to be planned. It then plays at its position
//! like any other track, and the order that people see is the order that they hear.

use super::{ListedTrack, PlayList};
use crate::station::hints::Turns;
use lanradio_wire::TrackId;

impl ListedTrack {
    /// Whether a loop plays it again and again.
    pub(super) fn is_of_lap(&self) -> bool {
        !self.is_empty() && self.hints.turns.is_repeated()
    }
}

impl PlayList {
    /// Whether a track is played once beside the laps of a loop, or was.
    pub(in crate::station) fn is_guest(&self, track: &ListedTrack) -> bool {
        self.looped && matches!(track.hints.turns, Turns::Once | Turns::Over)
    }

    /// Whether the next track is a guest that would lose its place if it were planned now.
    pub(in crate::station) fn awaits_guest(&self, is_there: impl Fn(TrackId) -> bool) -> bool {
        let next = self.waiting().next();
        next.is_some_and(|next| self.is_guest(next) && !is_there(next.id))
    }

    /// Where a new track is put: a guest behind those that wait already, any other at the end.
    pub(super) fn place_for(&self, track: &ListedTrack) -> usize {
        let before = self
            .is_guest(track)
            .then(|| self.lap_from(self.cursor))
            .flatten();
        before.unwrap_or(self.tracks.len())
    }

    /// A guest of which nothing has come yet holds up nobody: it goes behind the next track of the lap, with the guests after it, and the
    /// cursor to that track. None if that is not there either.
    pub(super) fn defer_guests(&mut self, is_there: impl Fn(TrackId) -> bool) -> Option<()> {
        let next = self.lap_track_after_guests(self.cursor, is_there)?;
        if next >= self.cursor {
            self.tracks[self.cursor..=next].rotate_right(1);
        } else {
            let guests = self.tracks.len() - self.cursor;
            self.tracks[next + 1..].rotate_right(guests);
            self.cursor = next;
        }
        Some(())
    }

    /// The place of the loop's track that plays instead of the guests at `first`, if a frame of it is there.
    pub(super) fn lap_track_after_guests(
        &self,
        first: usize,
        is_there: impl Fn(TrackId) -> bool,
    ) -> Option<usize> {
        let next_lap = || self.lap_from(0).filter(|_| !self.is_lap_open());
        let next = self.lap_from(first).or_else(next_lap);
        next.filter(|at| self.looped && is_there(self.tracks[*at].id))
    }

    /// The first track of the lap from this place on.
    fn lap_from(&self, first: usize) -> Option<usize> {
        (first..self.tracks.len()).find(|at| self.tracks[*at].is_of_lap())
    }
}
