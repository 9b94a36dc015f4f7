//! Cache eviction policy for encoded music.
//!
//! A node keeps all upcoming music that fits. Of the music that has played, which a long loop repeats only much later, it
//! keeps the last few songs so that people can go back to them.

use super::Member;
use lanradio_core::station::Frames;

/// So much is held before anything is dropped that might be asked for again: some 50 minutes at 128 kbit/s.
const KEPT_BYTES: u64 = 48 << 20;
/// What was played of the current song is kept at least so far back: ten minutes.
const KEPT_FRAMES: u64 = 10 * 60 * 50;

impl Member {
    /// Whether another frame fits.
    pub fn has_room(&mut self) -> bool {
        if self.library.is_full() {
            self.tidy();
        }
        !self.library.is_full()
    }

    /// Drops what is needed least.
    pub(super) fn tidy(&mut self) {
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
