//! This node's own tracks, as they are opened, grow and end.

use std::num::NonZeroU16;

use super::*;
use crate::station::hints::{Hints, Origin, Turns};
use lanradio_wire::cover::Cover;

impl Node {
    /// A track is being encoded: it plays after those before it.
    pub fn add_track(&mut self, track: TrackId, title: &str, artist: &str) {
        self.list_track(None, track, title, artist);
        self.track_begun(track);
    }

    /// A track is to play after those before it, and is encoded when its turn comes. It is known again by its `origin`, if it is in the
    /// programme already.
    pub fn list_track(
        &mut self,
        origin: Option<Origin>,
        track: TrackId,
        title: &str,
        artist: &str,
    ) {
        let turns = match self.config.looped {
            true => Turns::Always,
            false => Turns::Once,
        };
        self.list_as(turns, origin, track, title, artist);
    }

    /// The same for a track that plays whenever there is nothing else.
    pub fn list_fallback(
        &mut self,
        origin: Option<Origin>,
        track: TrackId,
        title: &str,
        artist: &str,
    ) {
        self.list_as(Turns::Fallback, origin, track, title, artist);
    }

    fn list_as(
        &mut self,
        turns: Turns,
        origin: Option<Origin>,
        track: TrackId,
        title: &str,
        artist: &str,
    ) {
        let track = ListedTrack {
            id: track,
            owner: self.config.node,
            title: clip(title, MAX_TEXT_BYTES).to_owned(),
            artist: clip(artist, MAX_TEXT_BYTES).to_owned(),
            frames: None,
            digest: None,
            hints: Hints {
                turns,
                origin,
                is_unencoded: true,
                ..Hints::default()
            },
        };
        self.own
            .tracks
            .push(own_track::OwnTrack::new(track.clone()));
        if self.plans() {
            self.find_own();
            if self.own.tracks.last().is_some_and(|own| own.is_sent()) {
                self.session.programme.change_list(|list| list.add(track));
            }
        }
        self.timers.is_due = true;
    }

    /// What else people see of a track, as far as it is `said`.
    pub fn label_track(&mut self, track: TrackId, said: &Hints) {
        if let Some(own) = self
            .own
            .tracks
            .iter_mut()
            .rfind(|own| own.track.id == track)
        {
            own.track.hints.label(said);
        }
        if self.plans() {
            self.session
                .programme
                .change_list(|list| list.label(track, said));
        }
    }

    /// A track has another title from now on.
    pub fn retitle(&mut self, track: TrackId, title: &str, artist: &str) {
        let (title, artist) = (clip(title, MAX_TEXT_BYTES), clip(artist, MAX_TEXT_BYTES));
        if let Some(own) = self
            .own
            .tracks
            .iter_mut()
            .rfind(|own| own.track.id == track)
        {
            (own.track.title, own.track.artist) = (title.to_owned(), artist.to_owned());
        }
        if self.plans()
            && self.session.programme.retitle(track, title, artist)
            && self.current_song().is_some_and(|(song, _)| song == track)
        {
            self.session.reported_track = None;
        }
    }

    /// Songs that have a cover: those of the list, and those that this node is to add to it.
    pub fn covers(&self) -> impl Iterator<Item = (TrackId, Cover)> {
        let own = self.own.tracks.iter().map(|own| &own.track);
        let all = self.session.programme.list().tracks().iter().chain(own);
        all.filter_map(|track| Some((track.id, track.hints.cover?)))
    }

    /// Whether the plan is this node's own to change.
    fn plans(&self) -> bool {
        self.follows_itself() || matches!(self.role, Role::Founding { .. } | Role::Leading(_))
    }

    /// The first frame of a track was encoded.
    pub fn track_begun(&mut self, track: TrackId) {
        let own = self
            .own
            .tracks
            .iter_mut()
            .rfind(|own| own.track.id == track);
        match (own, self.session.programme.listed(track)) {
            (Some(own), _) => own.track.hints.is_unencoded = false,
            // It was over, and somebody wants to hear it again.
            (None, Some(listed)) => {
                let mut again = own_track::OwnTrack::new(listed.clone());
                (again.track.hints.is_unencoded, again.fate) = (false, own_track::Fate::Sent);
                self.own.tracks.push(again);
            }
            (None, None) => {}
        }
        if self.plans()
            && self
                .session
                .programme
                .change_list(|list| list.begin_track(track))
        {
            self.notice_begun(&[track]);
        }
        self.timers.is_due = true;
    }

    /// Of these tracks nothing was encoded before. If one that was skipped is now, all tell anew how far they have copied the list.
    pub(super) fn notice_begun(&mut self, unencoded: &[TrackId]) {
        let list = self.session.programme.list();
        if unencoded.iter().any(|track| list.was_skipped(*track)) {
            self.forget_copies();
        }
    }

    /// What was encoded of a track is not held here any more. It is encoded anew when its turn comes again.
    pub fn track_dropped(&mut self, track: TrackId) {
        if let Some(at) = self
            .own
            .tracks
            .iter()
            .rposition(|own| own.track.id == track)
        {
            // Its next turn comes after those of all others.
            let mut own = self.own.tracks.remove(at);
            own.track.unencode();
            (own.planned, own.safety) = (None, own_track::Safety::default());
            self.own.tracks.push(own);
        }
        if self.plans() {
            self.session
                .programme
                .change_list(|list| list.drop_track(track));
        }
    }

    /// A track has more frames than before.
    pub fn track_grew(&mut self) {
        self.timers.is_due = true;
    }

    /// A track has `frames` frames, and no more will come; `digest` is BLAKE3 over all of it.
    pub fn track_finished(&mut self, track: TrackId, frames: u64, digest: Option<[u8; 32]>) {
        if let Some(own) = self
            .own
            .tracks
            .iter_mut()
            .rfind(|own| own.track.id == track)
        {
            (own.track.frames, own.track.digest) = (Some(frames), digest);
        }
        if self.plans() {
            self.session
                .programme
                .change_list(|list| list.finish_track(track, frames, digest));
        }
        self.timers.is_due = true;
    }

    /// Two tracks were encoded as one sound, and there are frames for each of them alone, too (see `apart`).
    pub fn tracks_parted(&mut self, first: TrackId, second: TrackId) {
        if let Some(own) = self
            .own
            .tracks
            .iter_mut()
            .rfind(|own| own.track.id == second)
        {
            own.track.hints.after = Some(first);
        }
        if self.plans() {
            self.session
                .programme
                .change_list(|list| list.part(first, second));
        }
    }

    /// The last track of a loop runs on into the first one, with so many frames (see `apart`); with none, it only ends elsewhere.
    pub fn laps_joined(&mut self, last: TrackId, first: TrackId, frames: u16) {
        if let Some(own) = self.own.tracks.iter_mut().rfind(|own| own.track.id == last) {
            own.track.hints.ends_elsewhere = true;
            own.track.hints.lap = NonZeroU16::new(frames).map(|frames| (first, frames));
        }
        if self.plans() {
            (self.session.programme).change_list(|list| list.join_laps(last, first, frames));
        }
    }

    /// No more tracks will come.
    pub fn source_finished(&mut self) {
        let owner = self.config.node;
        self.own.is_open = false;
        if self.plans() && !self.will_add() {
            self.session.programme.change_list(|list| list.close(owner));
        }
        self.timers.is_due = true;
    }

    /// The list is not played again after all: its frames do not fit into memory.
    pub fn play_once(&mut self) {
        self.config.looped = false;
        for own in self
            .own
            .tracks
            .iter_mut()
            .filter(|own| !own.track.is_fallback())
        {
            own.track.hints.turns = Turns::Once;
        }
        if self.plans() {
            self.session.programme.change_list(|list| {
                let was = list.is_looped();
                list.set_looped(false);
                was
            });
        }
    }
}
