//! Checks on the media packets captured from one station.
//!
//! The checks hold however the machine schedules the nodes. They return complaints instead of panicking, so that `wire_tests` can test
//! them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::ops::Range;

use testkit::capture::Frame;
use testkit::reference;
use testkit::wav::Block;

const FRAME_NS: i64 = 20_000_000;
/// A station has settled when one node alone sends this many frames in a row: half a second, several times the period of heartbeats.
const SETTLED_FRAMES: usize = 25;

/// Header flag of a frame that a standby sends for a silent leader.
pub(crate) const COVER: u8 = 1;
/// Header flag of a frame from a standby that hears no other node.
const SOLO: u8 = 2;

/// What should have been captured.
pub(crate) struct Expected<'a> {
    /// The payloads of all songs, in order.
    pub(crate) payloads: Vec<&'a [u8]>,
    /// Whether the end of the last song may be missing.
    pub(crate) may_end_early: bool,
    /// At some time after this, one node alone must be sending.
    pub(crate) settled_after_ns: i64,
}

/// The media packets of a station, from its first frame on.
pub(crate) struct Wire {
    /// In order of arrival.
    pub(crate) frames: Vec<Frame>,
    /// The frame index of each packet.
    pub(crate) indexes: Vec<i64>,
    /// For each index, the position of its first packet in `frames`.
    first: BTreeMap<i64, usize>,
}

impl Wire {
    pub(crate) fn of(frames: Vec<Frame>) -> Wire {
        let indexes = reference::offsets(&frames);
        let mut first = BTreeMap::new();
        for (at, index) in indexes.iter().enumerate() {
            first.entry(*index).or_insert(at);
        }
        Wire {
            frames,
            indexes,
            first,
        }
    }

    pub(crate) fn is_cover(frame: &Frame) -> bool {
        frame.flags & COVER != 0
    }

    /// Panics with everything that is not as expected.
    pub(crate) fn assert(&self, expected: &Expected) {
        let complaints = self.complaints(expected);
        assert!(complaints.is_empty(), "on the wire: {complaints:#?}");
    }

    /// Everything that is not as expected.
    pub(crate) fn complaints(&self, expected: &Expected) -> Vec<String> {
        if self.frames.is_empty() {
            return vec!["no frames".into()];
        }
        let mut complaints = self.wrong_headers();
        complaints.extend(self.wrong_payloads(expected));
        complaints.extend(self.missing_frames(expected));
        complaints.extend(self.unmarked_repeats());
        let sole_senders = self.sole_senders(expected.settled_after_ns..i64::MAX);
        if sole_senders.is_empty() {
            complaints.push("the station never settled on one sender".into());
        }
        complaints
    }

    /// The hosts that, during this time, sent [`SETTLED_FRAMES`] in a row while no other node sent anything.
    pub(crate) fn sole_senders(&self, time_ns: Range<i64>) -> BTreeSet<IpAddr> {
        let during = |frame: &&Frame| time_ns.contains(&frame.at_ns);
        let frames: Vec<_> = self.frames.iter().filter(during).collect();
        let is_settled = |run: &&[&Frame]| {
            run.iter().filter(|frame| !Wire::is_cover(frame)).count() >= SETTLED_FRAMES
        };
        let runs = frames.chunk_by(|a, b| a.from == b.from);
        runs.filter(is_settled)
            .map(|run| run[0].from.ip())
            .collect()
    }

    /// The hosts that sent frames other than covers during this time.
    pub(crate) fn leaders(&self, time_ns: Range<i64>) -> BTreeSet<IpAddr> {
        let leads = |frame: &&Frame| time_ns.contains(&frame.at_ns) && !Wire::is_cover(frame);
        let frames = self.frames.iter().filter(leads);
        frames.map(|frame| frame.from.ip()).collect()
    }

    /// The indexes that were sent more than once.
    pub(crate) fn repeated(&self) -> BTreeSet<usize> {
        let all = self.indexes.iter().enumerate();
        let repeats = all.filter(|(at, index)| self.first[index] != *at);
        repeats.map(|(_, index)| *index as usize).collect()
    }

    /// The first packet after `after_ns` from a host other than `old`.
    pub(crate) fn replacement(&self, after_ns: i64, old: IpAddr) -> Option<&Frame> {
        let mut frames = self.frames.iter();
        frames.find(|frame| frame.at_ns >= after_ns && frame.from.ip() != old)
    }

    /// When frame `index` was due, on the grid of the fastest packet.
    pub(crate) fn due_ns(&self, index: usize) -> i64 {
        let origin_ns = |(index, at): (&i64, &usize)| self.frames[*at].at_ns - index * FRAME_NS;
        self.first.iter().map(origin_ns).min().expect("frames") + index as i64 * FRAME_NS
    }

    /// The first packet of frame `index`.
    pub(crate) fn frame(&self, index: usize) -> &Frame {
        &self.frames[self.first[&(index as i64)]]
    }

    /// How many different frames were sent.
    pub(crate) fn len(&self) -> usize {
        self.first.len()
    }

    /// What a listener must have played: each frame once, in order.
    pub(crate) fn blocks(&self) -> Vec<Block> {
        reference::decode_payloads(self.first.values().map(|at| &self.frames[*at].opus))
    }

    /// Checks for one source and one timeline: the timestamp follows the index, and only the first frame has the marker.
    fn wrong_headers(&self) -> Vec<String> {
        let head = &self.frames[0];
        let wrong = |(frame, index): (&Frame, &i64)| {
            let Frame {
                ssrc, ts, marker, ..
            } = *frame;
            let right = ssrc == head.ssrc
                && ts == head.ts.wrapping_add((*index as u32).wrapping_mul(960))
                && marker == (*index == 0);
            (!right)
                .then(|| format!("frame {index}: source {ssrc:x}, timestamp {ts}, marker {marker}"))
        };
        let all = self.frames.iter().zip(&self.indexes);
        all.filter_map(wrong).collect()
    }

    fn wrong_payloads(&self, expected: &Expected) -> Vec<String> {
        let mut complaints = Vec::new();
        for (frame, index) in self.frames.iter().zip(&self.indexes) {
            let right = usize::try_from(*index)
                .ok()
                .and_then(|index| expected.payloads.get(index));
            if right.is_none_or(|right| *right != frame.opus) {
                complaints.push(format!("frame {index} from {}: wrong payload", frame.from));
            }
        }
        complaints
    }

    fn missing_frames(&self, expected: &Expected) -> Vec<String> {
        let mut complaints = Vec::new();
        let end = self.first.last_key_value().map_or(0, |(last, _)| last + 1);
        let holes = (0..end).filter(|index| !self.first.contains_key(index));
        let holes: Vec<_> = holes.collect();
        if !holes.is_empty() {
            complaints.push(format!("never sent: {holes:?}"));
        }
        let total = expected.payloads.len();
        if end as usize != total && !expected.may_end_early {
            complaints.push(format!("{end} frames of {total}"));
        }
        complaints
    }

    /// A leader sends each frame of its term once, and all other nodes mark what they send (invariant R2 in `docs/spec/protocol.md`).
    fn unmarked_repeats(&self) -> Vec<String> {
        let mut complaints = Vec::new();
        let mut sent = BTreeSet::new();
        let mut leaders = BTreeMap::new();
        let all = self.frames.iter().zip(&self.indexes);
        for (frame, index) in all.filter(|(frame, _)| frame.flags & (COVER | SOLO) == 0) {
            let (term, from) = ((frame.term_counter, frame.leader), frame.from);
            if *leaders.entry(term).or_insert(from) != from {
                complaints.push(format!(
                    "frame {index} from {from}: a second sender in one term"
                ));
            } else if !sent.insert((term, index)) {
                complaints.push(format!("frame {index} from {from}: twice in one term"));
            }
        }
        complaints
    }
}
