//! Edits to the queue's order.
//!
//! An edit names songs rather than positions, because positions may have changed meanwhile.

use std::collections::BTreeMap;

use super::{ListedTrack, PlayList};
use crate::station::hints::Turns;
use crate::station::random::Random;
use lanradio_wire::TrackId;

impl PlayList {
    /// Where each track stands, from 0 on.
    pub(in crate::station) fn places(&self) -> BTreeMap<TrackId, usize> {
        self.tracks.iter().map(|track| track.id).zip(0..).collect()
    }

    /// Whether a track was moved since it had these places, or put before another one.
    pub(in crate::station) fn is_reordered(&self, places: &BTreeMap<TrackId, usize>) -> bool {
        let place = |track: &ListedTrack| places.get(&track.id).copied().unwrap_or(usize::MAX);
        !self.tracks.is_sorted_by_key(place)
    }

    fn place(&self, id: TrackId) -> Option<usize> {
        let is_it =
            |track: &ListedTrack| track.id == id && !track.is_removed() && !track.is_fallback();
        self.tracks.iter().rposition(is_it)
    }

    /// This track is planned next, from one of its frames on; after it come those that follow it. `false` if it is not in the list.
    pub(in crate::station) fn want(&mut self, id: TrackId, from: u64) -> bool {
        if self.track(id).is_some_and(ListedTrack::is_fallback) {
            self.wishes.fallback = Some((id, from));
            return true;
        }
        let is_there = self.go_on_after(id);
        if is_there {
            self.wishes.next = Some((id, from));
        }
        is_there
    }

    /// This track has had its turn: those that follow it are planned. `false` if it is not in the list.
    pub(in crate::station) fn go_on_after(&mut self, id: TrackId) -> bool {
        let Some(at) = self.place(id) else {
            return false;
        };
        self.pass(at);
        true
    }

    /// A track that was planned has its turn again: the plan was changed before it began.
    pub(in crate::station) fn put_back(&mut self, id: TrackId) {
        let Some(at) = self.place(id) else { return };
        let turns = &mut self.tracks[at].hints.turns;
        if self.looped && *turns == Turns::Over {
            *turns = Turns::Once;
        }
        self.cursor = at;
    }

    /// The track that comes before this one. A loop begins with its last one.
    pub(in crate::station) fn before(&self, id: TrackId) -> Option<TrackId> {
        let at = self.place(id)?;
        let (before, after) = self.tracks.split_at(at);
        let again = after.iter().rev().filter(|_| self.looped);
        let mut others = before.iter().rev().chain(again);
        let track = others.find(|track| track.is_shown())?;
        Some(track.id).filter(|before| *before != id)
    }

    /// Takes a track out for good. `false` if it is not in the list.
    pub(in crate::station) fn remove(&mut self, id: TrackId) -> bool {
        let Some(at) = self.place(id) else {
            return false;
        };
        self.tracks[at].hints.turns = Turns::Removed;
        self.wishes.next.take_if(|(next, _)| *next == id);
        self.wishes.repeated.take_if(|repeated| *repeated == id);
        true
    }

    /// Puts a track before another one, or at the end. `false` if one of them is not in the list. The one that plays goes on from its new
    /// place.
    pub(in crate::station) fn move_before(&mut self, id: TrackId, before: Option<TrackId>) -> bool {
        let to = before.map_or(Some(self.tracks.len()), |before| self.place(before));
        let (Some(at), Some(to)) = (self.place(id), to) else {
            return false;
        };
        let (was_last, was_planned) = (at + 1 == self.cursor, at < self.cursor);
        let track = self.tracks.remove(at);
        let to = if at < to { to - 1 } else { to };
        // What is still to be heard does not get lost among what was.
        let first = match self.looped || was_planned {
            true => 0,
            false => self.cursor,
        };
        let to = to.max(first);
        self.tracks.insert(to, track);
        let cursor = self.cursor - usize::from(was_planned);
        self.cursor = match was_last {
            true => to + 1,
            false => cursor + usize::from(to < cursor),
        };
        true
    }

    /// Gives a track another title. `false` if it has that already.
    pub(in crate::station) fn retitle(&mut self, id: TrackId, title: &str, artist: &str) -> bool {
        let Some(track) = self
            .tracks
            .iter_mut()
            .rfind(|track| track.id == id && (track.title != title || track.artist != artist))
        else {
            return false;
        };
        (track.title, track.artist) = (title.to_owned(), artist.to_owned());
        true
    }

    /// Takes out what comes, but for one track.
    pub(in crate::station) fn clear(&mut self, kept: Option<TrackId>) {
        let comes: Vec<TrackId> = self.to_come().map(|track| track.id).collect();
        for id in comes.into_iter().filter(|id| Some(*id) != kept) {
            self.remove(id);
        }
    }

    /// Puts what comes into another order.
    pub(in crate::station) fn shuffle(&mut self, random: &mut Random) {
        let first = match self.looped {
            true => 0,
            false => self.cursor,
        };
        let last = self.cursor.checked_sub(1).map(|at| self.tracks[at].id);
        random.shuffle(&mut self.tracks[first..]);
        // In a loop all others come after the one that plays.
        if let Some(at) = last.filter(|_| self.looped).and_then(|id| self.place(id)) {
            self.tracks.swap(0, at);
            self.cursor = 1;
        }
    }

    /// Plays all of the list for ever, also what was played.
    pub(in crate::station) fn repeat_all(&mut self) {
        self.looped = true;
        for track in self
            .tracks
            .iter_mut()
            .filter(|track| !track.is_removed() && !track.is_fallback())
        {
            track.hints.turns = Turns::Always;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{id, laps, list};
    use super::*;

    fn order(list: &PlayList) -> Vec<u8> {
        let tracks = list.tracks().iter().filter(|track| !track.is_removed());
        tracks.map(|track| track.id.0[0]).collect()
    }

    /// Six songs, of which two have had their turn.
    fn playing(looped: bool) -> PlayList {
        let mut list = list(looped, 6);
        list.close(super::super::tests::ME);
        assert_eq!(laps(&mut list, 2), [0, 1]);
        list
    }

    #[test]
    fn after_a_song_that_was_wanted_come_those_that_follow_it() {
        for looped in [false, true] {
            let mut list = playing(looped);
            assert!(list.want(id(4), 70) && !list.want(id(9), 0));
            assert_eq!(list.wishes.next.take(), Some((id(4), 70)));
            assert_eq!(laps(&mut list, 1), [5]);
            assert!(list.want(id(0), 0));
            list.put_back(id(0));
            assert_eq!(laps(&mut list, 2), [0, 1]);
            assert_eq!(list.before(id(3)), Some(id(2)));
            assert_eq!(list.before(id(0)), looped.then_some(id(5)));
        }
    }

    #[test]
    fn what_is_removed_does_not_come_and_cannot_be_added_again() {
        let mut list = playing(false);
        assert!(list.remove(id(2)) && !list.remove(id(2)));
        assert!(!list.want(id(2), 0));
        let again = list.tracks()[2].clone();
        assert!(!list.add(again));
        assert_eq!(laps(&mut list, 9), [3, 4, 5]);
        assert!(list.is_exhausted());
        let mut list = playing(false);
        list.clear(Some(id(4)));
        assert_eq!((order(&list), laps(&mut list, 9)), (vec![0, 1, 4], vec![4]));
    }

    #[test]
    fn songs_are_moved_and_the_one_that_plays_goes_on_from_there() {
        let mut list = playing(false);
        assert!(list.move_before(id(5), Some(id(2))));
        assert_eq!(order(&list), [0, 1, 5, 2, 3, 4]);
        assert!(list.move_before(id(2), None) && !list.move_before(id(2), Some(id(9))));
        assert_eq!(order(&list), [0, 1, 5, 3, 4, 2]);
        assert!(list.move_before(id(3), Some(id(0))), "it is the next one");
        assert_eq!(order(&list), [0, 1, 3, 5, 4, 2]);
        assert!(list.move_before(id(5), Some(id(3))));
        assert!(list.move_before(id(0), Some(id(4))), "it is heard again");
        assert_eq!(order(&list), [1, 5, 3, 0, 4, 2]);
        assert!(list.move_before(id(1), Some(id(0))));
        assert_eq!(
            (order(&list), laps(&mut list, 9)),
            (vec![5, 3, 1, 0, 4, 2], vec![0, 4, 2])
        );
    }

    #[test]
    fn a_shuffled_list_has_each_song_once() {
        for looped in [false, true] {
            let mut list = playing(looped);
            list.shuffle(&mut Random::new(3));
            let mut rest = laps(&mut list, if looped { 5 } else { 9 });
            assert_ne!(rest, [2, 3, 4, 5]);
            rest.sort_unstable();
            let others: &[u8] = if looped {
                &[0, 2, 3, 4, 5]
            } else {
                &[2, 3, 4, 5]
            };
            assert_eq!(rest, others);
        }
    }

    #[test]
    fn a_list_that_is_repeated_has_all_its_songs_again() {
        let mut list = playing(false);
        list.repeat_all();
        assert_eq!(laps(&mut list, 8), [2, 3, 4, 5, 0, 1, 2, 3]);
    }
}
