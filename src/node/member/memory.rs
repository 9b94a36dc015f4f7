//! Cache eviction policy for encoded music.
//!
//! A node keeps all upcoming music that fits. Of the music that has played, which a long loop repeats only much later, it
//! keeps the last few songs so that people can go back to them.

use std::collections::BTreeSet;

use super::Member;
use lanradio_core::station::Frames;
use lanradio_core::station::programme;
use lanradio_wire::{FrameIndex, TrackId};

/// So much is held before anything is dropped that might be asked for again: some 50 minutes at 128 kbit/s.
const KEPT_BYTES: u64 = 48 << 20;
/// What was played of the current song is kept at least so far back: ten minutes.
const KEPT_FRAMES: u64 = 10 * 60 * 50;

impl Member {
    /// Whether another frame fits.
    pub(crate) fn has_room(&mut self) -> bool {
        if self.library.is_full() {
            self.tidy();
        }
        !self.library.is_full()
    }

    /// Drops the frames and file names that are no longer needed.
    pub(super) fn free_memory(&mut self) {
        self.tidy();
        self.forget_played();
        let programme = self.engine.node.programme();
        let listed = programme.list().tracks();
        let own = self.engine.node.own_tracks();
        let own: BTreeSet<TrackId> = own.chain(listed.iter().map(|track| track.id)).collect();
        self.files.retain(|track, _| own.contains(track));
        let held = listed.iter().filter(|track| !track.hints.is_unencoded);
        let mut needed: BTreeSet<TrackId> = held.map(|track| track.id).collect();
        needed.extend(
            programme
                .tracks_from(FrameIndex(0))
                .map(|entry| entry.track),
        );
        needed.extend(programme.overlay().voices.iter().map(|voice| voice.id));
        self.library.retain(|track| needed.contains(&track));
    }

    /// A node that is not a standby copies only while multicast fails, and keeps only what may still be requested.
    fn forget_played(&mut self) {
        let node = &self.engine.node;
        if node.config().standby {
            return;
        }
        let from = node.play_position().minus(programme::KEPT_FRAMES);
        self.library.retain(|track| {
            node.programme()
                .tracks_from(from)
                .any(|entry| entry.track == track)
        });
        if let Some((track, frame)) = node.first_needed() {
            self.library.forget_before(track, frame);
        }
    }

    /// Drops what is needed least.
    fn tidy(&mut self) {
        let kept = KEPT_BYTES.min(self.library.budget_bytes() / 10 * 9);
        if self.library.bytes_held() <= kept {
            return;
        }
        let node = &self.engine.node;
        let mut gone = node.dispensable(&self.library, |track| self.files.contains_key(&track));
        // Nobody can begin with a song of which the beginning is gone.
        gone.sort_by_key(|track| self.library.held_from(*track, 0) > 0);
        let dropped = self.library.drop_tracks(gone, kept);
        if self.library.bytes_held() > kept {
            self.forget_played_part();
        }
        if self.library.is_full() {
            let early = self.engine.node.copied_too_early(&self.library);
            self.library.drop_tracks(early, kept);
        }
        for track in dropped
            .into_iter()
            .filter(|track| self.files.contains_key(track))
        {
            self.engine.node.track_dropped(track);
        }
    }

    /// The current song may be a pipe that never ends.
    fn forget_played_part(&mut self) {
        let node = &self.engine.node;
        let position = node.play_position();
        let is_repeated = node.programme().list().is_looped();
        let is_half_full = self.library.bytes_held() > self.library.budget_bytes() / 2;
        let first = position.minus(KEPT_FRAMES);
        let entry = node.programme().tracks_from(position).next();
        if let Some(entry) =
            entry.filter(|entry| !is_repeated || entry.frames.is_none() && is_half_full)
        {
            let played = entry.from + first.since(entry.first);
            self.library.forget_before(entry.track, played);
        }
    }
}
