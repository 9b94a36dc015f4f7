//! Choice of the next track to encode, and of tracks that can be dropped.
//!
//! A list may last for weeks. So its sender encodes its tracks one by one, shortly before they play, in the order that they have then:
//! the leader's, which people may have changed. What was played goes when memory is short, and is encoded anew if it comes again.
//!
//! The fallback is counted apart from the queue: it is needed when that fails.

use std::collections::BTreeSet;

use super::{Frames, Node};
use crate::station::playlist::ListedTrack;
use crate::station::programme::KEPT_FRAMES;
use lanradio_wire::TrackId;
use lanradio_wire::apart::pieces_of;

/// In a loop, what comes after so much music is late: 40 minutes.
const LATE: u64 = 40 * 60 * 50;

impl Node {
    /// The next track of the queue, or of the `fallback`, that this node has to encode, and how many frames of its own are ready before it. None if one before it still
    /// grows: what follows that is encoded as one sound with it. Of what `is_read`, the file has come to its end.
    pub fn next_to_encode(
        &self,
        frames: &dyn Frames,
        fallback: bool,
        is_read: impl Fn(TrackId) -> bool,
    ) -> Option<(TrackId, u64)> {
        for (track, ahead) in self.own_to_come(frames) {
            if track.frames.is_some() || track.is_fallback() != fallback {
                continue;
            }
            // A leader's list is a moment behind.
            let own = self.own.tracks.iter().find(|own| own.track.id == track.id);
            let track = own.map_or(track, |own| &own.track);
            if track.hints.is_unencoded {
                return Some((track.id, ahead));
            }
            if track.frames.is_none() && !is_read(track.id) {
                return None;
            }
        }
        None
    }

    /// How many frames of this node's own are ready up to the end of what is held of this one of its tracks, from what goes on air next.
    /// None if it does not come.
    pub fn ready_to(&self, track: TrackId, frames: &dyn Frames) -> Option<u64> {
        let mut coming = self.own_to_come(frames);
        let (_, ahead) = coming.find(|(coming, _)| coming.id == track)?;
        let current = self.current_song().filter(|(song, _)| *song == track);
        let played = current.map_or(0, |(_, played)| played);
        Some(ahead + frames.end(track).saturating_sub(played))
    }

    /// How many frames of this node's own are ready without a gap, from what goes on air next.
    pub fn ready_ahead(&self, frames: &dyn Frames) -> u64 {
        let mut ready = 0;
        for (track, ahead) in self.own_to_come(frames) {
            let Some(length) = track.frames else {
                return self.ready_to(track.id, frames).unwrap_or(ahead);
            };
            ready = ready.max(ahead + length);
        }
        ready
    }

    /// Whether at least so many frames of this node's own are listed and not begun. A track of unknown length counts as enough.
    pub fn has_listed(&self, enough: u64, frames: &dyn Frames) -> bool {
        let mut listed = 0;
        let mut waiting = self
            .own_to_come(frames)
            .filter(|(track, _)| track.hints.is_unencoded);
        let is_enough = waiting.any(|(track, _)| {
            listed += track.expected_frames().unwrap_or(enough);
            listed >= enough
        });
        is_enough || self.own.tracks.iter().any(|own| own.is_open())
    }

    /// Whether the list begins again, after this last track of it, with one of this node's own that is held: which?
    pub fn begins_again(&self, last: TrackId, frames: &dyn Frames) -> Option<TrackId> {
        let list = self.session.programme.list();
        let lap = list.tracks().iter();
        let mut lap = lap.filter(|track| track.is_shown() && track.hints.turns.is_repeated());
        let first = lap.next()?;
        let last_of_all = lap.next_back().unwrap_or(first);
        let goes_on = list.is_looped() && last_of_all.id == last;
        let is_here = first.owner == self.config.node && frames.held_from(first.id, 0) > 0;
        (goes_on && is_here).then_some(first.id)
    }

    /// Whether something of this node's own is still to be encoded.
    pub fn has_to_encode(&self) -> bool {
        self.own
            .tracks
            .iter()
            .any(|own| own.is_open() || own.is_sent() && own.track.frames.is_none())
    }

    /// What this node has not encoded by now does not come: there is no room for it.
    pub fn drop_unencoded(&mut self) {
        let own = self.own.tracks.iter().map(|own| &own.track);
        let gone = own.filter(|track| track.hints.is_unencoded);
        for track in gone.map(|track| track.id).collect::<Vec<_>>() {
            self.track_begun(track);
            self.track_finished(track, 0, None);
        }
    }

    /// Tracks that this node can do without, the first one first: what was played and does not come again; then what comes late, if it
    /// `is_file` and can be encoded anew.
    pub fn dispensable(
        &self,
        frames: &dyn Frames,
        is_file: impl Fn(TrackId) -> bool,
    ) -> Vec<TrackId> {
        let lately = self.play_position().minus(KEPT_FRAMES);
        let planned = self.session.programme.tracks_from(lately);
        let planned = planned.flat_map(|entry| [entry.track, pieces_of(entry.track)]);
        let planned: BTreeSet<TrackId> = planned.collect();
        let list = self.session.programme.list();
        let comes: BTreeSet<TrackId> = list.to_come().map(|track| track.id).collect();
        let is_whole =
            |track: &&ListedTrack| track.frames.is_some() && !planned.contains(&track.id);
        let over = list
            .tracks()
            .iter()
            .filter(|track| !comes.contains(&track.id));
        // What a loop has just played comes last, behind what is not even encoded yet.
        let mut is_late = [false; 2];
        let late = self.own_to_come(frames).filter(|(track, ahead)| {
            let is_late = &mut is_late[usize::from(track.is_fallback())];
            *is_late |= track.hints.is_unencoded || *ahead >= LATE;
            *is_late && is_file(track.id)
        });
        let all = over.chain(late.map(|(track, _)| track)).filter(is_whole);
        let mut known = BTreeSet::new();
        let all = all
            .map(|track| track.id)
            .filter(|track| known.insert(*track));
        all.collect()
    }

    /// Copies of tracks that come later than one that is missing here, the last one first.
    pub fn copied_too_early(&self, frames: &dyn Frames) -> Vec<TrackId> {
        let Some((missing, ..)) = self.first_missing(frames) else {
            return Vec::new();
        };
        let to_come = self
            .session
            .programme
            .list()
            .to_come()
            .map(|track| track.id);
        let later = to_come.skip_while(|track| *track != missing).skip(1);
        let mut later: Vec<TrackId> = later.filter(|track| *track != missing).collect();
        later.reverse();
        later
    }

    /// This node's own tracks, from the one that plays on, each with the number of their frames that are ready before it.
    fn own_to_come<'a>(
        &'a self,
        frames: &'a dyn Frames,
    ) -> impl Iterator<Item = (&'a ListedTrack, u64)> + 'a {
        let (next, me) = (self.play_position(), self.config.node);
        let planned = self
            .session
            .programme
            .tracks_from(next)
            .filter_map(move |entry| {
                let track = self.session.programme.listed_entry(entry.track)?;
                let held = || frames.end(entry.track).saturating_sub(entry.from);
                let played = next.since(entry.first);
                Some((
                    track,
                    entry.frames.unwrap_or_else(held).saturating_sub(played),
                ))
            });
        let ready = |track: &ListedTrack| track.frames.unwrap_or(frames.end(track.id));
        let waiting = self.session.programme.list().to_come();
        let waiting = waiting.map(move |track| (track, ready(track)));
        // A leader has not heard of these yet.
        let unheard = self
            .own
            .tracks
            .iter()
            .filter(|own| own.is_sent() && own.planned.is_none());
        let unheard = unheard.map(|own| &own.track);
        let unheard = unheard.filter(|track| self.session.programme.listed(track.id).is_none());
        let unheard = unheard.map(move |track| (track, ready(track)));
        let own = planned
            .chain(waiting)
            .filter(move |(track, _)| track.owner == me);
        let mut ahead = [0; 2];
        own.chain(unheard).map(move |(track, ready)| {
            let ahead = &mut ahead[usize::from(track.is_fallback())];
            let before = *ahead;
            *ahead += ready;
            (track, before)
        })
    }
}
