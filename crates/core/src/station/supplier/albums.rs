//! The joints between the tracks of an album.
//!
//! A track begins at the gain at which the preceding one ends. If an edit brings together two tracks that are encoded already, the second
//! is encoded again.

use super::Supplier;
use crate::station::plan::Plan;
use crate::station::queue::{Entry, EntryId, Place, SharedEntry};
use lanradio_wire::{FrameIndex, TrackId};

/// A song that begins within this many frames keeps its encoding, because a new one might be late: 2 s.
const KEPT_WITHIN: u64 = 100;

impl Supplier {
    /// The songs before and after this one, in the queue or among those that wait to be added. The first has its latest encoding.
    pub fn neighbours<'a>(&'a self, plan: &'a Plan, song: &Entry) -> [Option<&'a SharedEntry>; 2] {
        let queue = plan.queue();
        let mut before = queue.before_in_lap(song);
        let mut after = queue.after(song.id);
        let mut pending = self.station.additions.iter().chain(&self.undecided);
        let mut previous = None;
        while let Some((entry, place)) = pending.next() {
            if entry.id == song.id {
                let last = queue.entries().next_back();
                before = before
                    .or(previous)
                    .or(last.filter(|_| *place == Place::End));
                after = after.or(pending.next().map(|(entry, _)| entry));
                break;
            }
            previous = Some(entry);
        }
        let latest = |entry: &'a SharedEntry| self.encodings.get(entry.id).unwrap_or(entry);
        [before.map(latest), after]
    }

    /// This node's upcoming songs whose encodings [begin with a step](crate::station::queue::Queue::begins_with_step).
    pub fn stepped(&self, plan: &Plan, position: FrameIndex) -> Vec<(EntryId, TrackId)> {
        let queue = plan.queue();
        let soon = position.plus(KEPT_WITHIN);
        let has_begun = |song: EntryId| {
            let mut spans = plan.timeline.spans_from(position);
            spans.any(|span| span.first <= soon && span.entry() == Some(song))
                || plan.awaited_songs().any(|awaited| awaited == song)
                || queue.cued().is_some_and(|(cued, _)| cued == song)
        };
        let songs = plan.scheduled(soon).chain(queue.encoded_ahead());
        songs
            .filter(|song| self.encoded(song.encoding).is_some() && queue.begins_with_step(song))
            .filter(|song| !has_begun(song.id) && !self.encodings.has_stopped())
            .map(|song| (song.id, song.encoding))
            .collect()
    }
}
