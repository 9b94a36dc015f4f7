//! What was on the cable, and was it right? The judge of a captured programme.
//!
//! It finds what is wrong and says it, so that it can be tested itself (`wire_tests`): frames that are missing, sent twice
//! for no reason, with other sound or at another place than they should have, and senders that are too many.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::ops::Range;

use crate::lan::capture::Frame;
use crate::lan::wav::Block;
use crate::lan::{measure, reference};
use crate::takeover::stalls::{self, Stall};

const MS: i64 = 1_000_000;
const FRAME_NS: i64 = 20 * MS;

/// Bits of the header's flags.
pub(crate) const COVER: u8 = 1;

/// A time in which frames may be sent twice, and how many.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Trouble {
    pub(crate) from_ns: i64,
    pub(crate) to_ns: i64,
    pub(crate) repeats: usize,
}

impl Trouble {
    /// Around the loss of a leader, three frames.
    pub(crate) fn loss(at_ns: i64) -> Trouble {
        Trouble {
            from_ns: at_ns - 100 * MS,
            to_ns: at_ns + 1_000 * MS,
            repeats: 3,
        }
    }

    /// Two parts of a network play the same, until a second after they are one again.
    pub(crate) fn parted(from_ns: i64, healed_ns: i64) -> Trouble {
        Trouble {
            from_ns: from_ns - 100 * MS,
            to_ns: healed_ns + 1_000 * MS,
            repeats: usize::MAX,
        }
    }
}

/// What should have been on the cable.
#[derive(Default)]
pub(crate) struct Expected<'a> {
    /// All payloads of the programme.
    pub(crate) payloads: Vec<&'a [u8]>,
    /// The programme may break off early.
    pub(crate) may_end_early: bool,
    pub(crate) troubles: Vec<Trouble>,
    /// From here on, one address sends, and others only cover for it.
    pub(crate) one_sender_from_ns: Option<i64>,
}

/// A complaint, unless the machine is to blame: then that is said.
fn unless(stood_still: bool, complaint: String) -> Option<String> {
    if stood_still {
        println!("{complaint}: the machine stood still");
        return None;
    }
    Some(complaint)
}

/// A captured programme of one run, from its first frame on.
pub(crate) struct Wire {
    /// All media packets in order of arrival.
    pub(crate) frames: Vec<Frame>,
    /// The index of each.
    pub(crate) indexes: Vec<i64>,
    /// Where in `frames` each index came first.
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

    /// Panics with everything that is not as expected.
    pub(crate) fn assert(&self, expected: &Expected) {
        let complaints = self.complaints(expected, &stalls::log());
        assert!(complaints.is_empty(), "on the wire: {complaints:#?}");
    }

    /// Everything that is not as expected; what the machine's stalls explain is said and forgiven.
    pub(crate) fn complaints(&self, expected: &Expected, stalls: &[Stall]) -> Vec<String> {
        if self.frames.is_empty() {
            return vec!["no frames".into()];
        }
        let mut complaints = self.wrong_frames();
        complaints.extend(self.wrong_sound(expected));
        complaints.extend(self.wrong_length(expected, stalls));
        complaints.extend(self.wrong_repeats(&expected.troubles, stalls));
        if let Some(from_ns) = expected.one_sender_from_ns {
            let leaders = self.leaders(from_ns..i64::MAX);
            let last_ns = self.frames.iter().map(|frame| frame.at_ns).max();
            if leaders.len() != 1 {
                let (from_ns, to_ns) = (from_ns - 1_000 * MS, last_ns.unwrap_or(0));
                let kept = stalls::kept_all_from_it(stalls, from_ns, to_ns);
                let said = format!("one sender at last, not {leaders:?}");
                complaints.extend(unless(kept, said));
            }
        }
        complaints
    }

    /// One source on one timeline: the timestamp follows the index, the marker is on the first frame and no other.
    fn wrong_frames(&self) -> Vec<String> {
        let head = &self.frames[0];
        let wrong = |(frame, index): (&Frame, &i64)| {
            let right = frame.ssrc == head.ssrc
                && frame.ts == head.ts.wrapping_add((*index as u32).wrapping_mul(960))
                && frame.marker == (*index == 0);
            (!right).then(|| {
                let Frame {
                    ssrc, ts, marker, ..
                } = frame;
                format!("frame {index}: source {ssrc:x}, timestamp {ts}, marker {marker}")
            })
        };
        self.frames
            .iter()
            .zip(&self.indexes)
            .filter_map(wrong)
            .collect()
    }

    /// Each index has the payload of its place.
    fn wrong_sound(&self, expected: &Expected) -> Vec<String> {
        let mut complaints = Vec::new();
        for (frame, index) in self.frames.iter().zip(&self.indexes) {
            let right = usize::try_from(*index)
                .ok()
                .and_then(|index| expected.payloads.get(index));
            if right.is_none_or(|right| *right != frame.opus) {
                complaints.push(format!("frame {index} from {}: other sound", frame.from));
            }
        }
        complaints
    }

    /// The frames that nobody has sent.
    fn holes(&self) -> Vec<i64> {
        let end = self.first.last_key_value().map_or(0, |(last, _)| last + 1);
        let holes = (0..end).filter(|index| !self.first.contains_key(index));
        holes.collect()
    }

    /// Whether each frame was sent. (If not, the machine is to blame, see [`Wire::assert`].)
    pub(crate) fn is_whole(&self) -> bool {
        self.holes().is_empty()
    }

    /// Each place is there, to the end. What is later than a buffer is not sent: that is nobody's fault where nobody was run.
    fn wrong_length(&self, expected: &Expected, stalls: &[Stall]) -> Vec<String> {
        const BUFFER_NS: i64 = 500 * MS;
        let mut complaints = Vec::new();
        let (excused, holes): (Vec<_>, Vec<_>) = self.holes().into_iter().partition(|index| {
            let due_ns = self.due_ns(*index, i64::MAX);
            stalls::kept_all_from_it(stalls, due_ns, due_ns + BUFFER_NS)
        });
        if !excused.is_empty() {
            println!("never sent, as the machine stood still: {excused:?}");
        }
        if !holes.is_empty() {
            complaints.push(format!("never sent: {holes:?}"));
        }
        let end = self.first.last_key_value().map_or(0, |(last, _)| last + 1);
        let whole = end as usize == expected.payloads.len();
        if !whole && !expected.may_end_early {
            let total = expected.payloads.len();
            complaints.push(format!("{end} frames of {total}"));
        }
        complaints
    }

    fn wrong_repeats(&self, troubles: &[Trouble], stalls: &[Stall]) -> Vec<String> {
        let mut complaints = Vec::new();
        let mut counts = vec![0; troubles.len()];
        for (at, index) in self.repeats() {
            let at_ns = self.frames[at].at_ns;
            let trouble = troubles
                .iter()
                .rposition(|trouble| (trouble.from_ns..=trouble.to_ns).contains(&at_ns));
            if let Some(trouble) = trouble {
                counts[trouble] += 1;
            } else if let Some(reason) = self.reason_of_repeat((at, index), stalls) {
                println!("frame {index} twice: {reason}");
            } else {
                let from = self.frames[at].from;
                let after_ms = (at_ns - self.frames[self.first[&index]].at_ns) as f64 / 1e6;
                complaints.push(format!(
                    "frame {index} again from {from}, for no reason: {after_ms:.1} ms after the first, which was {:.1} ms late",
                    self.late_ns(index) as f64 / 1e6
                ));
            }
        }
        for (trouble, count) in troubles.iter().zip(counts) {
            if count > trouble.repeats {
                let stall = stalls::touching(stalls, trouble.from_ns, trouble.to_ns, 0);
                let said = format!("{count} repeats in {trouble:?}");
                complaints.extend(unless(stall.is_some(), said));
            }
        }
        complaints
    }

    /// Who is missed for a frame is rightly covered for, in that frame and those that fall due meanwhile: the one that was overdue.
    fn overdue_before(&self, index: i64) -> Option<i64> {
        const MEANWHILE: i64 = 5;
        let mut all = (index - MEANWHILE..=index).filter(|index| self.first.contains_key(index));
        all.find(|index| self.late_ns(*index) >= FRAME_NS)
    }

    /// How late frame `index` was first there.
    fn late_ns(&self, index: i64) -> i64 {
        self.frames[self.first[&index]].at_ns - self.due_ns(index, i64::MAX)
    }

    /// Why the packet at this place repeats this frame, if there is a reason.
    pub(crate) fn reason_of_repeat(
        &self,
        (at, index): (usize, i64),
        stalls: &[Stall],
    ) -> Option<String> {
        let at_ns = self.frames[at].at_ns;
        if let Some(late) = self.overdue_before(index) {
            return Some(format!("frame {late} was overdue"));
        }
        let stall = stalls::touching(stalls, at_ns - FRAME_NS, at_ns, 100)?;
        Some(format!("a stall of {:.0} ms", stall.ms()))
    }

    /// Those of [`Wire::repeats`] that came before a newer frame. A player that is not ours may take such a copy for the next one.
    pub(crate) fn repeats_of_the_newest(&self) -> Vec<(usize, i64)> {
        let newest = |at: usize| self.indexes[..at].iter().max();
        let mut repeats = self.repeats();
        repeats.retain(|(at, index)| newest(*at) == Some(index));
        repeats
    }

    /// Whether a frame that was sent in this time was later than `by_ns`.
    pub(crate) fn was_late(&self, time_ns: Range<i64>, by_ns: i64) -> bool {
        let mut within = self
            .first
            .iter()
            .filter(|(_, at)| time_ns.contains(&self.frames[**at].at_ns));
        within.any(|(index, _)| self.late_ns(*index) > by_ns)
    }

    /// The packets that were there before: place in `frames`, and index.
    pub(crate) fn repeats(&self) -> Vec<(usize, i64)> {
        let all = self.indexes.iter().copied().enumerate();
        all.filter(|(at, index)| self.first[index] != *at).collect()
    }

    /// Who sent in this time.
    pub(crate) fn senders(&self, time_ns: Range<i64>) -> BTreeSet<SocketAddr> {
        let within = |frame: &&Frame| time_ns.contains(&frame.at_ns);
        let senders = self.frames.iter().filter(within);
        senders.map(|frame| frame.from).collect()
    }

    /// The same without those who only covered for another one.
    pub(crate) fn leaders(&self, time_ns: Range<i64>) -> BTreeSet<SocketAddr> {
        let leads = |frame: &&Frame| time_ns.contains(&frame.at_ns) && frame.flags & COVER == 0;
        let frames = self.frames.iter().filter(leads);
        frames.map(|frame| frame.from).collect()
    }

    /// The first packet after `after_ns` that another host than `old` sent: when, and which index.
    pub(crate) fn replaced(&self, after_ns: i64, old: IpAddr) -> Option<(i64, i64)> {
        let mut all = self.frames.iter().zip(&self.indexes);
        let found = all.find(|(frame, _)| frame.at_ns >= after_ns && frame.from.ip() != old);
        found.map(|(frame, index)| (frame.at_ns, *index))
    }

    /// When anybody but `last` sent for the last time.
    pub(crate) fn last_of_others(&self, last: IpAddr) -> Option<i64> {
        let mut others = self.frames.iter().rev();
        let found = others.find(|frame| frame.from.ip() != last);
        found.map(|frame| frame.at_ns)
    }

    /// When frame `index` should arrive: the grid is that of the fastest packets up to `until_ns`.
    pub(crate) fn due_ns(&self, index: i64, until_ns: i64) -> i64 {
        let undisturbed = self
            .first
            .iter()
            .filter(|(_, at)| self.frames[**at].at_ns < until_ns);
        let phase = undisturbed
            .map(|(index, at)| self.frames[*at].at_ns - index * FRAME_NS)
            .min();
        phase.expect("frames before the trouble") + index * FRAME_NS
    }

    /// The sound of frame `index`, as it was first sent.
    pub(crate) fn payload(&self, index: usize) -> &[u8] {
        &self.frames[self.first[&(index as i64)]].opus
    }

    /// When frame `index` was first sent.
    pub(crate) fn sent_ns(&self, index: usize) -> i64 {
        self.frames[self.first[&(index as i64)]].at_ns
    }

    /// How late the frames came that were due in the second after `at_ns`, on the grid of those before, in ms.
    pub(crate) fn lateness_ms(&self, at_ns: i64) -> Vec<f64> {
        let base_ns = self.due_ns(0, at_ns);
        let window = at_ns - FRAME_NS..at_ns + 1_000 * MS;
        let late = |(index, at): (&i64, &usize)| {
            let due_ns = base_ns + index * FRAME_NS;
            let late_ms = (self.frames[*at].at_ns - due_ns) as f64 / 1e6;
            window.contains(&due_ns).then_some(late_ms)
        };
        self.first.iter().filter_map(late).collect()
    }

    /// The worst of them.
    pub(crate) fn worst_lateness_ms(&self, at_ns: i64) -> f64 {
        measure::percentile(&self.lateness_ms(at_ns), 100.0)
    }

    /// How many indexes were sent.
    pub(crate) fn len(&self) -> usize {
        self.first.len()
    }

    /// What a listener must have heard: each frame once, in order. (Nothing is missing, see [`Wire::assert`].)
    pub(crate) fn blocks(&self) -> Vec<Block> {
        let once: Vec<_> = self
            .first
            .values()
            .map(|at| self.frames[*at].clone())
            .collect();
        reference::decode(&once)
    }
}
