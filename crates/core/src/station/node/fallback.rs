//! Switching to and from the fallback playlist.
//!
//! The fallback plays when the queue has ended or stalled, and only until the queue can continue.

use super::{Frames, Node};
use lanradio_wire::Slot;

/// A queue that has kept the station silent for so many slots has stalled: 2 s.
const STALLED: u64 = 100;

impl Node {
    /// Lets the fallback give way, or step in.
    pub(super) fn plan_fallback(&mut self, frames: &dyn Frames) {
        let Some((song, frame)) = self
            .session
            .programme
            .list()
            .next_fallback()
            .map(|(song, frame)| (song.id, frame))
        else {
            return;
        };
        let (from, is_there) = (self.changes_from(), frames.end(song) > frame);
        if self.session.programme.ends_in_fallback()
            && self.session.programme.can_queue_play(frames)
        {
            let first = self
                .session
                .programme
                .tracks_from(from)
                .find(|entry| self.session.programme.is_fallback(entry));
            if let Some(from) = first.map(|entry| entry.first.max(from)) {
                self.session.programme.interrupt(from, self.fade_from(from));
                self.mend_run(from);
            }
        } else if !is_there && !self.may_grow(song) {
            self.session
                .programme
                .change_list(|list| list.retire_fallback(|track| track == song));
        } else if is_there && self.has_stalled(frames) {
            self.session.programme.interrupt(from, 0);
            self.session.programme.append_fallback(frames);
        }
    }

    fn has_stalled(&self, frames: &dyn Frames) -> bool {
        let (Some(leader), next) = (self.role.leader(), self.next()) else {
            return false;
        };
        let silent_since = self
            .session
            .programme
            .slot(next.minus(1))
            .unwrap_or(Slot(next.0));
        let can_play = match self.session.programme.track_at(next) {
            Some(entry) => {
                self.session.programme.is_fallback(entry)
                    || self.ready_end(next, super::PLANNED_FRAMES, frames)
                        >= next.plus(super::PLANNED_FRAMES)
            }
            None => self.session.programme.can_queue_play(frames),
        };
        leader.is_idle()
            && !can_play
            && leader.clock.slot(self.latest).0 >= silent_since.0 + STALLED
    }
}
