//! Joints between two tracks of a plan, and the position shown to users during one.
//!
//! Tracks that were encoded as one sound follow each other as they are. Between others lie the pieces that let each of them sound right
//! alone (see `apart`), as entries of their own. People see songs: each track with its pieces.

use super::{Entry, Programme};
use crate::station::mix::{FADE, LIVE, SILENCE};
use crate::station::playlist::ListedTrack;
use lanradio_wire::apart::{BEGINNING, BEGINNING_FRAMES, ENDING, LAP, LAP_FRAMES, pieces_of};
use lanradio_wire::frames::Frames;
use lanradio_wire::{FrameIndex, TrackId};

impl Programme {
    /// Takes the next track of the list, of which something has to be there, and appends it. `false` if there is none.
    pub fn append_next(&mut self, frames: &dyn Frames) -> bool {
        if self.is_live() {
            return false;
        }
        if self.ends_in_fallback() && !self.can_queue_play(frames) {
            return self.append_fallback(frames);
        }
        if let (None, Some(again)) = (self.list.wishes.next, self.list.wishes.repeated) {
            self.change_list(|list| list.want(again, 0));
        }
        let is_over = |(id, from): &(TrackId, u64)| {
            let length = self.listed(*id).and_then(|track| track.frames);
            length.is_some_and(|length| *from >= length)
        };
        if self.list.wishes.next.as_ref().is_some_and(is_over) {
            self.list.edit().wishes.next = None; // it has turned out to be shorter
            self.changed();
        }
        if let Some((id, from)) = self.list.wishes.next {
            return frames.end(id) > from && self.append_wanted(frames);
        }
        let Some(track) = self.take_next(frames) else {
            return self.list.waiting().next().is_none() && self.append_fallback(frames)
                || self.list.is_exhausted() && self.end_alone(frames);
        };
        self.append_from(&track, 0, frames);
        true
    }

    /// Takes the next track of the list, if a frame of it is there.
    fn take_next(&mut self, frames: &dyn Frames) -> Option<ListedTrack> {
        let is_there = |track| frames.end(track) > 0;
        if self.list.has_next(is_there) {
            return self.list.edit().take_next(is_there);
        }
        // Nodes of the first release know no hints: only the cursor keeps them from playing a removed track.
        if !self.list.is_settled() {
            self.list.edit().settle();
            self.changed();
        }
        None
    }

    /// Appends what somebody wants to hear next, from one of its frames on.
    fn append_wanted(&mut self, frames: &dyn Frames) -> bool {
        let wanted = self.list.edit().wishes.next.take();
        let Some((track, from)) =
            wanted.and_then(|(id, from)| Some((self.listed(id)?.clone(), from)))
        else {
            return false;
        };
        self.append_from(&track, from, frames);
        true
    }

    /// Appends a song from one of its frames on. What goes on after an interruption fades in.
    pub(super) fn append_from(&mut self, track: &ListedTrack, from: u64, frames: &dyn Frames) {
        let last = self.entries.back().map(|entry| entry.track);
        let was_interrupted =
            from > 0 && (track.is_fallback() || self.ends_in_fallback() || last == Some(SILENCE));
        if was_interrupted || last == Some(LIVE) {
            self.list
                .edit_overlay()
                .fade(self.end..self.end.plus(FADE), true);
        }
        match from {
            0 => self.append_song(track, frames),
            _ => {
                let rest = track
                    .frames
                    .map(|frames| frames.saturating_sub(from).max(1));
                self.append(track.id, from, rest, &track.title, &track.artist);
            }
        }
    }

    fn append_song(&mut self, track: &ListedTrack, frames: &dyn Frames) {
        let before = self.entries.back().map(|entry| entry.track);
        let follows = track.hints.after.is_some() && track.hints.after == before;
        let from = if let Some(from) = self.join_laps(track, frames) {
            from
        } else if follows
            && self
                .entries
                .back()
                .is_some_and(|last| self.is_to_its_end(last))
        {
            0
        } else {
            self.end_alone(frames);
            self.begin_alone(track, frames)
        };
        let frames = track.frames.map(|frames| frames - from);
        self.append(track.id, from, frames, &track.title, &track.artist);
    }

    /// Whether an entry plays its track to its end: nobody wanted to hear something else before.
    fn is_to_its_end(&self, entry: &Entry) -> bool {
        let length = self.listed(entry.track).and_then(|track| track.frames);
        let end = entry.frames.map(|frames| entry.from + frames);
        length.is_none() || end >= length
    }

    /// If a loop begins again with `track`, appends what leads there, and says how many of its frames that replaces.
    fn join_laps(&mut self, track: &ListedTrack, frames: &dyn Frames) -> Option<u64> {
        let last = self.entries.back()?.track;
        let (first, lap) = self.list.track(last)?.hints.lap?;
        let lap = u64::from(lap.get());
        let last = pieces_of(last);
        let is_there = frames.held_from(last, LAP) >= lap;
        let is_whole = self
            .entries
            .back()
            .is_some_and(|last| self.is_to_its_end(last));
        if first != track.id || !is_there || !is_whole || track.frames? <= LAP_FRAMES {
            return None;
        }
        self.append(last, LAP, Some(lap), &track.title, &track.artist);
        Some(LAP_FRAMES)
    }

    /// The last track is followed by another one than it was encoded with, or by none: appends its end, unless it is over by then.
    /// `false` if there is nothing to append.
    fn end_alone(&mut self, frames: &dyn Frames) -> bool {
        let Some(last) = self.entries.back().cloned() else {
            return false;
        };
        let run_end = self.last_run().and_then(|run| run.end);
        // One that was cut off has no end any more.
        let is_whole =
            (self.list.track(last.track)).is_some_and(|track| track.hints.ends_elsewhere);
        let pieces = pieces_of(last.track);
        let held = frames.held_from(pieces, ENDING);
        let is_ahead = run_end.is_none_or(|end| Some(end) < last.end());
        let is_needed = is_whole && self.is_to_its_end(&last) && held > 0 && is_ahead;
        if is_needed {
            self.append(pieces, ENDING, Some(held), &last.title, &last.artist);
        }
        is_needed
    }

    /// The next track follows another one than it was encoded with: appends its beginning, and says how many of its frames that
    /// replaces.
    fn begin_alone(&mut self, track: &ListedTrack, frames: &dyn Frames) -> u64 {
        let length = track.frames.unwrap_or(frames.end(track.id));
        let pieces = pieces_of(track.id);
        let is_there = frames.held_from(pieces, BEGINNING) >= BEGINNING_FRAMES;
        if !is_there || length <= BEGINNING_FRAMES {
            return 0;
        }
        let part = Some(BEGINNING_FRAMES);
        self.append(pieces, BEGINNING, part, &track.title, &track.artist);
        BEGINNING_FRAMES
    }

    /// Whether a sound ends with frame `index`, as a decoder knows it: what follows was not encoded as one with it. False as long as the
    /// length of its track is unknown.
    pub fn is_last_of_sound(&self, index: FrameIndex) -> bool {
        let ends = |entry: &Entry| entry.end() == Some(index.plus(1));
        let Some(entry) = self.track_at(index).filter(|entry| ends(entry)) else {
            return false;
        };
        let next = self.track_after(index);
        next.is_none_or(|next| !self.goes_on(entry, next))
    }

    fn goes_on(&self, entry: &Entry, next: &Entry) -> bool {
        match (entry.from, next.from) {
            (LAP.., _) => true,
            (_, BEGINNING) => false,
            (_, 0) => {
                let after = (self.listed(next.track)).and_then(|next| next.hints.after);
                after == Some(entry.track) && self.is_to_its_end(entry)
            }
            // Another place of the same song is another sound.
            (from, to) if entry.track == next.track => {
                Some(to) == entry.frames.map(|frames| from + frames)
            }
            _ => pieces_of(entry.track) == next.track,
        }
    }

    /// The same for people: when somebody has asked for something else, that is what they see, though it is still on its way.
    pub fn shown_at(&self, index: FrameIndex) -> Option<(TrackId, u64)> {
        self.track_at(index)?;
        let (mut shown, mut entries) = (index, self.tracks_from(index).peekable());
        // Who is in a hurry has asked again by then, and again.
        while let (Some(entry), Some(next)) = (entries.next(), entries.peek()) {
            match entry.from {
                LAP.. => continue,
                BEGINNING.. if next.track == pieces_of(entry.track) => continue,
                0..BEGINNING if self.is_to_its_end(entry) => break,
                _ => shown = next.first,
            }
        }
        self.song_at(shown)
    }

    /// The song that plays at `index`, and how many of its frames are over then.
    pub fn song_at(&self, index: FrameIndex) -> Option<(TrackId, u64)> {
        let entry = self.track_at(index)?;
        let played = index.since(entry.first);
        Some(match entry.from {
            LAP.. => (self.track_after(index)?.track, played),
            BEGINNING.. => (pieces_of(entry.track), played),
            ENDING.. => {
                let song = self.listed(pieces_of(entry.track))?;
                (song.id, song.frames.unwrap_or_default() + played)
            }
            from => (entry.track, from + played),
        })
    }

    /// The list's word on what an entry names: a track, or its pieces.
    pub fn listed_entry(&self, id: TrackId) -> Option<&ListedTrack> {
        self.listed(id).or_else(|| self.listed(pieces_of(id)))
    }

    /// What people see of the entries that are not over before `index`: each track with its beginning and its end, however many
    /// entries that are.
    pub fn songs_from(&self, index: FrameIndex) -> impl Iterator<Item = Entry> {
        let over = |entry: &&Entry| entry.end().is_some_and(|end| end <= index);
        let first = self.entries.iter().take_while(over).count();
        let begins = move |at: &usize| *at == first || self.entries[*at].is_beginning();
        (first..self.entries.len())
            .filter(begins)
            .map(|at| self.song(at))
    }

    fn song(&self, at: usize) -> Entry {
        let entry = &self.entries[at];
        let other = match entry.from {
            BEGINNING.. => self.entries.get(at + 1),
            ENDING.. => at.checked_sub(1).and_then(|at| self.entries.get(at)),
            _ => None,
        };
        let song = other.unwrap_or(entry);
        let before = if song.from < ENDING { song.from } else { 0 };
        Entry {
            first: song.first.minus(before),
            frames: song
                .frames
                .filter(|_| song.track != LIVE)
                .map(|frames| frames + before),
            from: 0,
            ..song.clone()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::station::hints::Hints;
    use lanradio_wire::NodeId;

    fn id(n: u8) -> TrackId {
        TrackId([n; 16])
    }

    /// How many frames the tracks of a list have.
    const LENGTH: u64 = 300;

    /// Their frames, and the pieces for when 1 and 2 are parted, and for when 3 is followed by 1.
    struct Held {
        pieces: bool,
    }

    impl Frames for Held {
        fn packet(&self, _: TrackId, _: u64) -> Option<&[u8]> {
            None
        }

        fn held_from(&self, track: TrackId, k: u64) -> u64 {
            match (pieces_of(track).0[0], k) {
                (_, 0..ENDING) => LENGTH - k,
                (1 | 3, ENDING) if self.pieces => 2,
                (2, BEGINNING) if self.pieces => BEGINNING_FRAMES,
                (3, LAP) if self.pieces => LAP_FRAMES + 1,
                _ => 0,
            }
        }

        fn end(&self, _: TrackId) -> u64 {
            LENGTH
        }
    }

    /// The plan of the first tracks of a list in which 2 was encoded as one sound with 1, and 3 runs on into 1.
    fn planned(list: &[u8], looped: bool, pieces: bool, count: usize) -> Programme {
        let mut programme = Programme::new(FrameIndex(0));
        programme.change_list(|list| {
            list.set_looped(looped);
            true
        });
        for n in list {
            let track = ListedTrack {
                id: id(*n),
                owner: NodeId(1),
                title: n.to_string(),
                artist: String::new(),
                frames: Some(LENGTH),
                digest: None,
                hints: Hints::default(),
            };
            programme.change_list(|list| list.add(track));
        }
        programme.change_list(|list| list.part(id(1), id(2)));
        programme.change_list(|list| list.join_laps(id(3), id(1), LAP_FRAMES as u16 + 1));
        for _ in 0..count {
            programme.append_next(&Held { pieces });
        }
        programme
    }

    /// Tracks, from which frame, how many.
    fn entries(programme: &Programme) -> Vec<(u8, u64, u64)> {
        let entry = |entry: &Entry| {
            let track = programme.listed_entry(entry.track).unwrap();
            assert_eq!(entry.from < ENDING, entry.track == track.id);
            (track.id.0[0], entry.from, entry.frames.unwrap())
        };
        programme.entries.iter().map(entry).collect()
    }

    #[test]
    fn tracks_that_were_encoded_as_one_sound_sound_right_without_each_other() {
        let whole = |n| (n, 0, LENGTH);
        let together = entries(&planned(&[1, 2, 4], false, true, 9));
        assert_eq!(together, [1, 2, 4].map(whole));
        let apart = planned(&[1, 4, 2], false, true, 9);
        let beginning = [(2, BEGINNING, 8), (2, 8, LENGTH - 8)];
        let expected = [vec![whole(1), (1, ENDING, 2), whole(4)], beginning.to_vec()].concat();
        assert_eq!(entries(&apart), expected);
        // People see three tracks.
        let songs = |from| {
            let songs = apart.songs_from(FrameIndex(from));
            let songs = songs.map(|song| (song.title, song.first.0, song.frames));
            songs.collect::<Vec<_>>()
        };
        let song = |n: u8, first| (n.to_string(), first, Some(LENGTH));
        assert_eq!(songs(0), [song(1, 0), song(4, 302), song(2, 602)]);
        assert_eq!(songs(301), songs(0));
        assert_eq!(songs(602), [song(2, 602)]);
        assert_eq!(songs(650), songs(602));
        assert!(songs(902).is_empty());
        let read = Programme::from_bytes(&apart.to_bytes(), apart.digest());
        assert!(read.is_ok());
        // Who has not got the pieces does without.
        let without = entries(&planned(&[1, 4, 2], false, false, 9));
        assert_eq!(without, [1, 4, 2].map(whole));
        // The first one was not played before, and nothing comes after it.
        let alone = [beginning.to_vec(), vec![whole(1), (1, ENDING, 2)]].concat();
        assert_eq!(entries(&planned(&[2, 1], false, true, 9)), alone);
    }

    #[test]
    fn a_sound_ends_where_the_next_one_was_encoded_without_it() {
        let ends = |programme: &Programme| {
            let last = (0..1_600).filter(|n| programme.is_last_of_sound(FrameIndex(*n)));
            last.collect::<Vec<_>>()
        };
        assert_eq!(ends(&planned(&[1, 2, 4], false, true, 9)), [599, 899]);
        assert_eq!(ends(&planned(&[1, 4, 2], false, true, 9)), [301, 601, 901]);
        // Song 3 runs on into the next lap.
        assert_eq!(ends(&planned(&[1, 3], true, true, 4))[..1], [301]);
        assert!(!ends(&planned(&[1, 3], true, true, 4)).contains(&601));
    }

    #[test]
    fn a_track_that_was_cut_off_does_not_jump_to_its_end() {
        let mut programme = planned(&[1, 4], false, true, 1);
        programme.shorten(FrameIndex(100));
        programme.append_next(&Held { pieces: true });
        assert_eq!(entries(&programme), [(1, 0, 100), (4, 0, LENGTH)]);
    }

    #[test]
    fn people_see_the_song_that_was_asked_for_last() {
        // Of song 2, only a part of its beginning is left, or some more.
        for cut in [110, 120] {
            let mut programme = planned(&[1, 4, 2, 5], false, true, 1);
            for (cut, next) in [(100, 4), (105, 2), (cut, 5)] {
                programme.cut(FrameIndex(cut));
                programme.append_next(&Held { pieces: true });
                assert_eq!(programme.shown_at(FrameIndex(90)), Some((id(next), 0)));
            }
            assert_eq!(programme.song_at(FrameIndex(107)), Some((id(2), 2)));
        }
    }

    #[test]
    fn a_loop_goes_from_its_last_track_into_its_first_one() {
        let whole = |n| (n, 0, LENGTH);
        let lap = [
            (3, LAP, LAP_FRAMES + 1),
            (1, LAP_FRAMES, LENGTH - LAP_FRAMES),
        ];
        let round = planned(&[1, 3], true, true, 5);
        let expected = [vec![whole(1), (1, ENDING, 2), whole(3)], lap.to_vec()].concat();
        assert_eq!(entries(&round)[..5], expected);
        let songs: Vec<String> = (round.songs_from(FrameIndex(0)).map(|song| song.title)).collect();
        assert_eq!(songs, ["1", "3", "1", "3", "1"]);
        let once = entries(&planned(&[1, 3], false, true, 9));
        assert_eq!(once, [whole(1), (1, ENDING, 2), whole(3), (3, ENDING, 2)]);
    }
}
