//! The search for the first and the last audible frame of an encoding.
//!
//! It decodes packets, so it is spread over the leader's steps and does not delay a frame.

use std::ops::Range;

use lanradio_wire::TrackId;
use lanradio_wire::frames::Frames;

/// The frames that are decoded in one step.
const STEP_FRAMES: u64 = 25;

/// The searches at the two ends of one joint.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Edges {
    end: Option<Search>,
    start: Option<Search>,
}

#[derive(Clone, Copy, Debug)]
struct Search {
    encoding: TrackId,
    /// All frames between here and the end at which the search began are inaudible.
    edge: u64,
    is_found: bool,
}

impl Edges {
    /// Takes a step, and returns one past the last audible frame once that is known. A file that is all silence has none.
    pub(super) fn poll_end(
        &mut self,
        encoding: TrackId,
        length: u64,
        frames: &dyn Frames,
    ) -> Option<u64> {
        let search = Search::continued(&mut self.end, encoding, length);
        let step = search.edge.saturating_sub(STEP_FRAMES)..search.edge;
        if search.can_take(&step, frames) {
            let audible = frames.audible(encoding, step.clone());
            search.is_found = audible.is_some();
            search.edge = audible.map_or(step.start, |audible| audible.end);
        }
        search.is_found.then_some(search.edge)
    }

    /// Takes a step, and returns the first audible frame once that is known.
    pub(super) fn poll_start(&mut self, encoding: TrackId, frames: &dyn Frames) -> Option<u64> {
        let search = Search::continued(&mut self.start, encoding, 0);
        let step = search.edge..search.edge + STEP_FRAMES;
        if search.can_take(&step, frames) {
            let audible = frames.audible(encoding, step.clone());
            search.is_found = audible.is_some();
            search.edge = audible.map_or(step.end, |audible| audible.start);
        }
        search.is_found.then_some(search.edge)
    }
}

impl Search {
    /// The search in this encoding. If that is not under way, it begins at `edge`.
    fn continued(search: &mut Option<Search>, encoding: TrackId, edge: u64) -> &mut Search {
        search.take_if(|search| search.encoding != encoding);
        search.get_or_insert(Search {
            encoding,
            edge,
            is_found: false,
        })
    }

    fn can_take(&self, step: &Range<u64>, frames: &dyn Frames) -> bool {
        !self.is_found
            && !step.is_empty()
            && step.start + frames.held_from(self.encoding, step.start) >= step.end
    }
}
