//! The search for the first and the last audible frame of an encoding.
//!
//! It decodes packets, so it is spread over the leader's steps and does not delay a frame.

use std::ops::Range;

use lanradio_wire::TrackId;
use lanradio_wire::apart::BEGINNING_FRAMES;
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

    /// Takes a step, and returns the first audible frame once that is known. The frames that a joint replaces are left out, because they
    /// may hold the end of the song that was encoded before.
    pub(super) fn poll_start(&mut self, encoding: TrackId, frames: &dyn Frames) -> Option<u64> {
        let search = Search::continued(&mut self.start, encoding, BEGINNING_FRAMES);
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

#[cfg(test)]
mod tests {
    use super::*;

    /// A song that is silent until frame 300, except that its first frame has the end of its neighbour.
    struct AfterAbruptEnd;

    impl Frames for AfterAbruptEnd {
        fn packet(&self, _: TrackId, _: u64) -> Option<&[u8]> {
            None
        }

        fn held_from(&self, track: TrackId, k: u64) -> u64 {
            self.end(track) - k
        }

        fn end(&self, _: TrackId) -> u64 {
            500
        }

        fn audible(&self, _: TrackId, mut frames: Range<u64>) -> Option<Range<u64>> {
            let first = frames.find(|k| !(1..300).contains(k))?;
            Some(first..frames.end)
        }
    }

    #[test]
    fn sound_of_the_song_before_does_not_hide_a_silent_beginning() {
        let mut edges = Edges::default();
        let start = (0..20).find_map(|_| edges.poll_start(TrackId([1; 16]), &AfterAbruptEnd));
        assert_eq!(start, Some(300));
    }
}
