//! The queue: tracks in play order.
//!
//! The tracks in play order, as everybody who may lead has to know them: who encodes each, how long it is, whether more will
//! come. How much of a track is ready is not said here: that differs from node to node, and each asks its own store. The
//! station plans its programme from this list, one track at a time, and in a loop from the beginning again. A loop has no end at
//! which a track could wait that is to be played once: such *guests* come between its tracks, as soon as something of them is there.

mod edits;
mod fallback;
mod guests;

use std::num::NonZeroU16;

use serde::{Deserialize, Serialize};

use super::hints::{self, Hints, MAX_FRAMES, Turns};
use super::wishes::Wishes;
pub use lanradio_wire::frames::MAX_TRACKS;
use lanradio_wire::{NodeId, TrackId};

/// Songs that were played and are still in the list, so that one can go back to them.
pub const MAX_PLAYED: usize = 100;
/// Nodes that may add to one list at a time.
pub const MAX_OWNERS: usize = 64;

/// One track of the list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedTrack {
    /// Which.
    pub id: TrackId,
    /// The node that encodes it.
    pub owner: NodeId,
    /// Its title.
    pub title: String,
    /// Who plays; may be empty.
    pub artist: String,
    /// Its length, once that is known.
    pub frames: Option<u64>,
    /// BLAKE3 over all of it, once that is known.
    pub digest: Option<[u8; 32]>,
    /// How to plan it; not part of what everybody knows.
    #[serde(skip)]
    pub hints: Hints,
}

impl ListedTrack {
    fn is_empty(&self) -> bool {
        self.frames == Some(0)
    }

    /// Its length in frames, or what its file says of that as long as it is not encoded to its end.
    pub fn expected_frames(&self) -> Option<u64> {
        let expected = Some(self.hints.expected_frames);
        self.frames.or(expected.filter(|frames| *frames > 0))
    }

    /// Whether people see it in the queue: there is something of it, nobody took it out, and it is no fallback.
    pub fn is_shown(&self) -> bool {
        !self.is_empty() && !self.is_removed() && !self.is_fallback()
    }

    /// Whether somebody took it out.
    pub fn is_removed(&self) -> bool {
        self.hints.turns == Turns::Removed
    }

    /// What was encoded of it is gone.
    pub(super) fn unencode(&mut self) {
        let hints = &mut self.hints;
        (self.frames, self.digest) = (None, None);
        (hints.after, hints.ends_elsewhere, hints.lap) = (None, false, None);
        hints.is_unencoded = true;
    }

    /// Whether something of it was missing when it was to be played: whoever encodes it says what all of it is.
    pub(super) fn is_lost(&self) -> bool {
        self.frames.is_some() && self.digest.is_none()
    }
}

/// The play list.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlayList {
    looped: bool,
    tracks: Vec<ListedTrack>,
    /// The next track to plan.
    cursor: usize,
    /// Nodes that will add more.
    open: Vec<NodeId>,
    /// What people have asked for; not part of what everybody knows.
    #[serde(skip)]
    pub(super) wishes: Wishes,
}

impl PlayList {
    /// Play the list for ever, or only once: from here on. What it has played so far is over.
    pub(super) fn set_looped(&mut self, looped: bool) {
        if self.looped == looped {
            return;
        }
        self.looped = looped;
        let planned = self.cursor;
        for (track, at) in self.tracks.iter_mut().zip(0..) {
            let turns = &mut track.hints.turns;
            *turns = match *turns {
                Turns::Once if !looped => Turns::Once,
                Turns::Over | Turns::Removed | Turns::Fallback => *turns,
                _ if at < planned => Turns::Over,
                _ => Turns::Once,
            };
        }
        if !looped {
            // The cursor says it alone then, also to those who know no hints.
            let is_over = |track: &ListedTrack| !track.hints.turns.comes();
            self.tracks.sort_by_key(|track| !is_over(track));
            self.cursor = self.tracks.partition_point(is_over);
        }
    }

    /// Whether it is played for ever.
    pub fn is_looped(&self) -> bool {
        self.looped
    }

    /// This node will add tracks. `false` if too many do, or it is known already.
    pub(super) fn open(&mut self, owner: NodeId) -> bool {
        let new = !self.open.contains(&owner) && self.open.len() < MAX_OWNERS;
        if new {
            self.open.push(owner);
        }
        new
    }

    /// This node will add no more tracks. `false` if that is known already.
    pub(super) fn close(&mut self, owner: NodeId) -> bool {
        let before = self.open.len();
        self.open.retain(|open| *open != owner);
        self.open.len() < before
    }

    /// Nodes that will add more.
    pub fn open_owners(&self) -> &[NodeId] {
        &self.open
    }

    /// How all its tracks are to be planned, in order.
    pub(super) fn hints(&self) -> Vec<&Hints> {
        self.tracks.iter().map(|track| &track.hints).collect()
    }

    /// Takes the hints that followed the list.
    pub(super) fn read_hints(&mut self, bytes: &[u8]) {
        let mut all: Vec<&mut Hints> = (self.tracks.iter_mut())
            .map(|track| &mut track.hints)
            .collect();
        let (wishes, rest) = hints::read_wishes(hints::read(bytes, &mut all));
        hints::read_labels(rest, &mut all);
        self.wishes = wishes;
        // What is not there would be waited for.
        let (next, repeated) = (self.wishes.next, self.wishes.repeated);
        self.wishes.next = next.filter(|(id, _)| self.track(*id).is_some());
        self.wishes.repeated = repeated.filter(|id| self.track(*id).is_some());
    }

    /// Whether no track can be added.
    pub(super) fn is_full(&self) -> bool {
        self.tracks.len() >= MAX_TRACKS
    }

    /// Adds a track. `false` if it is in the list already, or the list is full. One that is to be repeated makes it a loop.
    pub(super) fn add(&mut self, track: ListedTrack) -> bool {
        let new = !self.is_full() && self.track(track.id).is_none();
        if new {
            if track.hints.turns == Turns::Always {
                self.set_looped(true);
            }
            let at = self.place_for(&track);
            self.tracks.insert(at, track);
        }
        new
    }

    /// Something of a track has been encoded. `false` if that is known already.
    pub(super) fn begin_track(&mut self, id: TrackId) -> bool {
        let track = self.tracks.iter_mut().rfind(|track| track.id == id);
        track.is_some_and(|track| std::mem::take(&mut track.hints.is_unencoded))
    }

    /// Whether a track that is encoded now has others behind it that were so before: whoever holds them need not hold this one.
    pub(super) fn was_skipped(&self, id: TrackId) -> bool {
        let is_encoded = |track: &&ListedTrack| !track.hints.is_unencoded;
        let mut from_it = self.tracks.iter().skip_while(|track| track.id != id);
        from_it.next().is_some_and(|track| is_encoded(&track))
            && from_it.any(|track| is_encoded(&track))
    }

    /// Tracks that are to be encoded.
    pub(super) fn unencoded(&self) -> Vec<TrackId> {
        let tracks = self.tracks.iter().filter(|track| track.hints.is_unencoded);
        tracks.map(|track| track.id).collect()
    }

    /// What there was of a track is dropped: it is encoded anew before its next turn. `false` if that is known already.
    pub(super) fn drop_track(&mut self, id: TrackId) -> bool {
        let is_dropped = self.track(id).is_none_or(|track| track.hints.is_unencoded);
        if is_dropped {
            return false;
        }
        for track in &mut self.tracks {
            let hints = &mut track.hints;
            // What it shares with its neighbours is of its old sound.
            hints.after.take_if(|before| *before == id);
            hints.lap.take_if(|(first, _)| *first == id);
            if track.id == id {
                track.unencode();
            }
        }
        true
    }

    /// A track has so many frames, and no more will come. `false` if that is known already.
    pub(super) fn finish_track(
        &mut self,
        id: TrackId,
        frames: u64,
        digest: Option<[u8; 32]>,
    ) -> bool {
        match self.tracks.iter_mut().rfind(|track| track.id == id) {
            Some(track) if track.frames.is_none() => {
                (track.frames, track.digest) = (Some(frames), digest);
                true
            }
            _ => false,
        }
    }

    /// What people see of a track beside its title, as far as there is something new. `false` if that is known already.
    pub(super) fn label(&mut self, id: TrackId, said: &Hints) -> bool {
        let Some(track) = self.tracks.iter_mut().rfind(|track| track.id == id) else {
            return false;
        };
        track.hints.label(said)
    }

    /// Two tracks were encoded as one sound, and each can be had alone, too. `false` if that is known already. Nobody says that of the
    /// tracks of others: they would be copied for ever.
    pub(super) fn part(&mut self, first: TrackId, second: TrackId) -> bool {
        let owner = self.track(second).map(|track| track.owner);
        let mut changed = false;
        for track in &mut self.tracks {
            if track.id == first && owner.is_none_or(|owner| owner == track.owner) {
                changed |= !std::mem::replace(&mut track.hints.ends_elsewhere, true);
            }
            if track.id == second {
                changed |= track.hints.after.replace(first) != Some(first);
            }
        }
        changed
    }

    /// A loop goes on without a gap from its last track to its first one, with so many frames; with none, the last track only has an
    /// end of its own. `false` if that is known already.
    pub(super) fn join_laps(&mut self, last: TrackId, first: TrackId, frames: u16) -> bool {
        let lap = NonZeroU16::new(frames).map(|frames| (first, frames));
        match self.tracks.iter_mut().rfind(|track| track.id == last) {
            Some(track) if !track.hints.ends_elsewhere => {
                (track.hints.ends_elsewhere, track.hints.lap) = (true, lap);
                true
            }
            _ => false,
        }
    }

    /// Nobody has what a track needs to sound right alone: it is planned as if it had always followed the one before it. `false` if that
    /// is known already.
    pub(super) fn forget_pieces(&mut self, id: TrackId) -> bool {
        let before = self.track(id).and_then(|track| track.hints.after);
        let mut changed = false;
        for track in &mut self.tracks {
            let hints = &mut track.hints;
            if track.id == id || Some(track.id) == before {
                changed |= std::mem::replace(&mut hints.ends_elsewhere, false);
                hints.lap = None;
            }
            if track.id == id {
                changed |= hints.after.take().is_some();
            }
        }
        changed
    }

    /// Nobody has more of a track than its first `frames` frames. `false` if it is known to be no longer.
    pub(super) fn shorten_track(&mut self, id: TrackId, frames: u64) -> bool {
        match self.tracks.iter_mut().rfind(|track| track.id == id) {
            Some(track) if track.frames.is_none_or(|known| known > frames) => {
                (track.frames, track.digest) = (Some(frames), None);
                (track.hints.ends_elsewhere, track.hints.lap) = (false, None);
                true
            }
            _ => false,
        }
    }

    /// A track of the list.
    pub fn track(&self, id: TrackId) -> Option<&ListedTrack> {
        self.tracks.iter().rfind(|track| track.id == id)
    }

    /// All tracks that are remembered, in play order.
    pub fn tracks(&self) -> &[ListedTrack] {
        &self.tracks
    }

    /// The tracks that are to be planned next, in play order (of a loop: in this lap).
    pub fn waiting(&self) -> impl Iterator<Item = &ListedTrack> {
        let wanted = self.wishes.next.and_then(|(id, _)| self.track(id));
        let lap = self.tracks.iter().skip(self.settled());
        let lap = lap.filter(|track| !self.is_passed(track));
        wanted.into_iter().chain(lap)
    }

    /// All tracks that are still to be planned, in play order. A loop begins again, so that some of them come twice here.
    pub fn to_come(&self) -> impl Iterator<Item = &ListedTrack> {
        let again = self.tracks.iter().filter(|_| self.looped);
        let again = again.filter(|track| !self.is_passed(track));
        let repeated = self.wishes.repeated.and_then(|id| self.track(id));
        self.waiting()
            .chain(again)
            .chain(repeated)
            .chain(self.fallback())
    }

    /// Whether [`PlayList::take_next`] would return a track.
    pub(super) fn has_next(&self, is_there: impl Fn(TrackId) -> bool) -> bool {
        let at = self.settled();
        self.tracks.get(at).is_some_and(|next| {
            is_there(next.id) || self.lap_track_after_guests(at, is_there).is_some()
        })
    }

    /// Takes the next track to plan: one of which a frame is there. Empty tracks are passed over.
    pub(super) fn take_next(&mut self, is_there: impl Fn(TrackId) -> bool) -> Option<ListedTrack> {
        self.settle();
        if !is_there(self.tracks.get(self.cursor)?.id) {
            self.defer_guests(is_there)?;
        }
        let at = self.cursor;
        self.pass(at);
        self.tracks.get(at).cloned()
    }

    /// Passes over the next track: nobody has it. `false` if there is none. In a loop it gets another chance, but is not whole.
    pub(super) fn pass_over(&mut self) -> bool {
        if let Some((wanted, _)) = self.wishes.next.take() {
            self.wishes.repeated.take_if(|id| *id == wanted);
            return true; // it has had its turn
        }
        self.settle();
        let at = self.cursor;
        let Some(track) = self.tracks.get_mut(at) else {
            return false;
        };
        track.digest = None;
        if !self.looped || track.hints.turns == Turns::Once {
            track.frames = Some(0);
        }
        self.pass(at);
        true
    }

    /// The track at `at` had its turn.
    fn pass(&mut self, at: usize) {
        let turns = &mut self.tracks[at].hints.turns;
        if self.looped && *turns == Turns::Once {
            *turns = Turns::Over;
        }
        self.cursor = at + 1;
    }

    /// Whether every track has been planned and no other one will come.
    pub(super) fn is_exhausted(&self) -> bool {
        let wishes = &self.wishes;
        let is_over = self.settled() == self.tracks.len();
        let goes_on =
            || wishes.paused || wishes.next.or(wishes.repeated.map(|id| (id, 0))).is_some();
        self.open.is_empty() && is_over && !goes_on() && self.fallback().next().is_none()
    }

    /// Whether the length of everything is known: nothing will be waited for.
    pub fn is_complete(&self) -> bool {
        let is_known = |track: &ListedTrack| track.frames.is_some() || track.is_removed();
        self.open.is_empty() && self.tracks.iter().all(is_known)
    }

    /// Whether the numbers of a list that was received make sense.
    pub(super) fn is_sound(&self, max_text: usize) -> bool {
        self.cursor <= self.tracks.len()
            && self.tracks.len() <= MAX_TRACKS
            && self.open.len() <= MAX_OWNERS
            && self.tracks.iter().all(|track| {
                track.title.len() <= max_text
                    && track.artist.len() <= max_text
                    && track.frames.is_none_or(|frames| frames <= MAX_FRAMES)
            })
    }

    /// Forgets the tracks that have been planned, but for the last ones, unless `is_needed` or they are played again. `true` if there were
    /// any. What was passed over is remembered as long as it can be: its sender would only send it again.
    pub(super) fn prune(&mut self, is_needed: impl Fn(TrackId) -> bool) -> bool {
        let (planned, before) = (self.cursor, self.tracks.len());
        let is_over = |track: &ListedTrack| track.hints.turns == Turns::Over;
        // The last one of a loop's guests stays: others may name it as that up to which they hold everything.
        let last = self.tracks.iter().rposition(is_over);
        let (mut at, mut gone, mut all_before) = (0, 0, true);
        let looped = self.looped;
        let wanted = [self.wishes.next.map(|(id, _)| id), self.wishes.repeated];
        self.tracks.retain(|track| {
            let over = match looped {
                true => is_over(track) && !track.is_empty() && Some(at) != last,
                false => at + MAX_PLAYED < planned && all_before && !track.is_fallback(),
            };
            let goes = over && !is_needed(track.id) && !wanted.contains(&Some(track.id));
            all_before &= goes || track.is_fallback();
            gone += usize::from(goes && at < planned);
            at += 1;
            !goes
        });
        self.cursor -= gone;
        self.tracks.len() < before
    }

    /// Forgets tracks that are not planned, as if they had never been in the list. `false` if none of them is.
    pub(super) fn forget(&mut self, is_gone: impl Fn(TrackId) -> bool) -> bool {
        let (before, planned) = (self.tracks.len(), self.cursor);
        let passed = self.tracks.iter().take(planned);
        self.cursor -= passed.filter(|track| is_gone(track.id)).count();
        self.tracks.retain(|track| !is_gone(track.id));
        self.wishes.next.take_if(|(next, _)| is_gone(*next));
        self.wishes.repeated.take_if(|repeated| is_gone(*repeated));
        self.tracks.len() < before
    }

    /// Takes tracks out of what is still to come. `false` if none of them was.
    pub(super) fn take_out(&mut self, is_gone: impl Fn(TrackId) -> bool) -> bool {
        let (planned, looped) = (self.cursor, self.looped);
        let (mut at, mut changed) = (0, self.retire_fallback(&is_gone));
        self.tracks.retain_mut(|track| {
            let comes = (looped || at >= planned) && track.hints.turns.comes();
            let goes = comes && is_gone(track.id);
            at += 1;
            changed |= goes;
            // All of a loop may be planned, and is looked up there until it is pruned.
            if goes && looped {
                track.hints.turns = Turns::Over;
            }
            looped || !goes
        });
        changed
    }

    /// Whether the cursor does not stop at a track.
    fn is_passed(&self, track: &ListedTrack) -> bool {
        !track.is_shown() || self.looped && !track.hints.turns.comes()
    }

    /// Whether [`PlayList::settle`] would leave the cursor where it is.
    pub(super) fn is_settled(&self) -> bool {
        self.cursor == self.settled()
    }

    /// Moves the cursor over tracks that have no turn, and back to the start of a lap.
    pub(super) fn settle(&mut self) {
        self.cursor = self.settled();
    }

    /// Where the cursor stands without tracks that have no turn, and in a loop at the beginning again. Only looking must change
    /// nothing: the list is part of what the plan's digest names.
    fn settled(&self) -> usize {
        let waiting = self.tracks.iter().skip(self.cursor);
        let passed = waiting.take_while(|track| self.is_passed(track));
        let cursor = self.cursor + passed.count();
        if !self.looped || cursor < self.tracks.len() || self.is_lap_open() {
            return cursor;
        }
        let first = self.tracks.iter().position(|track| !self.is_passed(track));
        first.unwrap_or(cursor)
    }

    /// Whether the first lap is still being made. Who adds to the lap of others, or has come back to change a song of it, holds up
    /// nobody.
    fn is_lap_open(&self) -> bool {
        let mut lap = self.tracks.iter().filter(|track| track.is_of_lap());
        let is_open = |track: &ListedTrack| self.open.contains(&track.owner);
        lap.next().is_some_and(is_open) && lap.all(is_open)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    pub(super) const ME: NodeId = NodeId(7);

    pub(super) fn list(looped: bool, tracks: u8) -> PlayList {
        let mut list = PlayList::default();
        list.set_looped(looped);
        assert!(list.open(ME) && !list.open(ME));
        (0..tracks).for_each(|n| assert!(list.add(track(n)) && !list.add(track(n))));
        list
    }

    fn track(n: u8) -> ListedTrack {
        ListedTrack {
            id: id(n),
            owner: ME,
            title: n.to_string(),
            artist: String::new(),
            frames: None,
            digest: None,
            hints: Hints::default(),
        }
    }

    pub(super) fn id(n: u8) -> TrackId {
        TrackId([n; 16])
    }

    /// The next track, if those in `there` have frames.
    fn next(list: &mut PlayList, there: &[u8]) -> Option<TrackId> {
        let track = list.take_next(|track| there.iter().any(|n| id(*n) == track));
        track.map(|track| track.id)
    }

    #[test]
    fn a_track_is_planned_when_it_has_a_frame_and_never_if_it_has_none() {
        let mut list = list(false, 3);
        assert_eq!(next(&mut list, &[]), None);
        assert!(list.finish_track(id(0), 0, None) && !list.finish_track(id(0), 5, None));
        assert_eq!(next(&mut list, &[0]), None);
        assert_eq!(next(&mut list, &[1]), Some(id(1)));
        list.finish_track(id(2), 0, None);
        assert!(!list.is_exhausted(), "more may come");
        assert!(list.close(ME) && !list.close(ME));
        assert!(list.is_exhausted());
        assert!(!list.is_complete(), "track 1 is still growing");
    }

    #[test]
    fn a_track_whose_rest_is_lost_is_as_long_as_what_is_there() {
        let mut list = list(false, 2);
        list.finish_track(id(0), 50, Some([1; 32]));
        assert!(!list.shorten_track(id(0), 50));
        assert!(list.shorten_track(id(0), 30) && !list.shorten_track(id(0), 40));
        assert!(list.shorten_track(id(1), 0), "its length was unknown");
        assert!(!list.shorten_track(id(9), 0));
        let lengths = list
            .tracks()
            .iter()
            .map(|track| (track.frames, track.digest));
        assert!(lengths.eq([(Some(30), None), (Some(0), None)]));
        assert!(!list.finish_track(id(0), 50, Some([1; 32])), "too late");
    }

    #[test]
    fn a_loop_begins_again_when_the_list_is_known_and_not_before() {
        let mut list = list(true, 2);
        list.finish_track(id(0), 0, None);
        list.finish_track(id(1), 5, None);
        assert_eq!(next(&mut list, &[1]), Some(id(1)));
        assert_eq!(next(&mut list, &[1]), None);
        list.close(ME);
        assert_eq!(next(&mut list, &[1]), Some(id(1)));
        assert_eq!(next(&mut list, &[1]), Some(id(1)));
        assert!(!list.is_exhausted() && list.is_complete());
    }

    #[test]
    fn who_adds_to_the_lap_of_others_does_not_hold_it_up() {
        let mut list = list(true, 2);
        list.close(ME);
        let added = ListedTrack {
            owner: NodeId(8),
            ..track(2)
        };
        assert!(list.open(NodeId(8)) && list.add(added));
        assert_eq!(laps(&mut list, 6), [0, 1, 2, 0, 1, 2]);
    }

    #[test]
    fn nobody_says_that_tracks_of_others_end_elsewhere() {
        let mut list = list(true, 2);
        let next = ListedTrack {
            owner: NodeId(8),
            ..track(2)
        };
        assert!(list.add(next) && list.part(id(0), id(1)));
        list.part(id(1), id(2));
        let ends = list.tracks().iter().map(|track| track.hints.ends_elsewhere);
        assert!(ends.eq([true, false, false]));
    }

    #[test]
    fn what_is_taken_out_of_a_loop_stays_until_it_is_forgotten() {
        let mut list = list(true, 3);
        list.close(ME);
        assert_eq!(laps(&mut list, 4), [0, 1, 2, 0]);
        let is_gone = |track| track != id(1);
        assert!(list.take_out(is_gone) && !list.take_out(is_gone));
        assert!(list.track(id(2)).is_some(), "it may be playing");
        assert_eq!(laps(&mut list, 2), [1, 1]);
    }

    #[test]
    fn a_loop_over_nothing_ends() {
        let mut list = list(true, 2);
        list.finish_track(id(0), 0, None);
        list.finish_track(id(1), 0, None);
        list.close(ME);
        assert_eq!(next(&mut list, &[]), None);
        assert!(list.is_exhausted());
    }

    #[test]
    fn what_was_planned_is_forgotten_unless_it_is_needed_or_played_again() {
        // The last ones stay: one can go back to them.
        let count = MAX_PLAYED as u8;
        let mut played = list(false, count + 3);
        assert_eq!(laps(&mut played, MAX_PLAYED + 2).len(), MAX_PLAYED + 2);
        assert!(!played.prune(|track| track == id(0)));
        assert!(played.prune(|track| track == id(1)));
        assert_eq!(played.tracks().len(), MAX_PLAYED + 2);
        assert_eq!(next(&mut played, &[count + 2]), Some(id(count + 2)));
        let mut looped = list(true, 2);
        assert_eq!(next(&mut looped, &[0]), Some(id(0)));
        assert!(!looped.prune(|_| false));
    }

    /// The next tracks, if all have frames.
    pub(super) fn laps(list: &mut PlayList, count: usize) -> Vec<u8> {
        let next = |_| list.take_next(|_| true).map(|track| track.id.0[0]);
        (0..count).map_while(next).collect()
    }

    fn with(n: u8, turns: Turns) -> ListedTrack {
        let hints = Hints {
            turns,
            ..Hints::default()
        };
        ListedTrack { hints, ..track(n) }
    }

    #[test]
    fn a_guest_of_a_loop_comes_next_and_once_and_holds_up_nobody() {
        let mut list = list(true, 2);
        list.close(ME);
        assert_eq!(laps(&mut list, 3), [0, 1, 0]);
        let guest = ListedTrack {
            owner: NodeId(8),
            ..with(7, Turns::Once)
        };
        assert!(list.open(NodeId(8)) && list.add(guest) && list.add(with(8, Turns::Once)));
        let waiting: Vec<u8> = list.waiting().map(|track| track.id.0[0]).collect();
        assert_eq!(waiting, [7, 8, 1]);
        // Nothing of it is there yet, and its owner may send more.
        assert_eq!(
            [next(&mut list, &[0, 1]), next(&mut list, &[0, 1])],
            [Some(id(1)), Some(id(0))]
        );
        assert!(!list.is_exhausted());
        assert_eq!(laps(&mut list, 6), [7, 8, 1, 0, 1, 0]);
        assert!(list.to_come().all(|track| track.id != id(7)));
        // The last one stays as a mark.
        assert!(!list.prune(|track| track == id(7)) && list.prune(|_| false));
        assert_eq!(list.tracks().len(), 3);
        assert_eq!(laps(&mut list, 3), [1, 0, 1]);
    }

    #[test]
    fn a_guest_that_nobody_has_is_passed_over_for_good() {
        let mut list = list(true, 1);
        list.add(with(7, Turns::Once));
        assert!(list.pass_over());
        assert_eq!(laps(&mut list, 1), [0]);
        list.close(ME);
        assert_eq!(laps(&mut list, 2), [0, 0]);
    }

    #[test]
    fn a_list_becomes_a_loop_with_the_first_track_that_is_to_be_repeated() {
        let mut list = list(false, 0);
        (0..3).for_each(|n| assert!(list.add(with(n, Turns::Once))));
        assert_eq!(laps(&mut list, 1), [0]);
        list.add(with(3, Turns::Always));
        list.close(ME);
        assert!(list.is_looped());
        assert_eq!(laps(&mut list, 5), [1, 2, 3, 3, 3]);
    }

    #[test]
    fn a_loop_that_ends_plays_what_is_left_of_its_lap_and_its_guests() {
        let mut list = list(true, 3);
        assert_eq!(laps(&mut list, 1), [0]);
        list.add(with(7, Turns::Once));
        list.set_looped(false);
        assert_eq!(laps(&mut list, 9), [7, 1, 2]);
        list.close(ME);
        assert!(list.is_exhausted());
    }

    #[test]
    fn the_list_and_its_owners_are_bounded() {
        let mut list = PlayList::default();
        let with = |n: u32| ListedTrack {
            id: TrackId(
                [n.to_be_bytes(), [0; 4], [0; 4], [0; 4]]
                    .concat()
                    .try_into()
                    .unwrap(),
            ),
            ..track(0)
        };
        let added = (0..MAX_TRACKS as u32 + 5).filter(|n| list.add(with(*n)));
        assert_eq!(added.count(), MAX_TRACKS);
        let opened = (0..100).filter(|n| list.open(NodeId(*n)));
        assert_eq!(opened.count(), MAX_OWNERS);
        assert!(list.is_sound(128));
    }
}
