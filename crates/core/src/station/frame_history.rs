//! History of the frames that were recently on air, from any sender.
//!
//! A ring buffer remembers the most recent frames, which are all that a covering standby or a resumed leader needs. The history also counts
//! all packets and bytes since the station was founded. These totals carry over from leader to leader, as the SSRC does (RFC 3550 section
//! 6.4.1).

use lanradio_wire::FrameIndex;

/// The number of frames that are remembered: 20 s, four times the longest buffer.
const CAPACITY: usize = 1_024;

/// The frames that were seen.
#[derive(Clone, Debug)]
pub struct FrameHistory {
    /// Element `index % CAPACITY` holds `index + 1` if that frame was seen, so that 0 can mean none.
    ring: Vec<u64>,
    top: Option<FrameIndex>,
    /// The last frame that is included in the totals.
    counted: Option<FrameIndex>,
    /// The bytes sent up to and including that frame, modulo 2³².
    octets: u32,
}

impl Default for FrameHistory {
    fn default() -> FrameHistory {
        FrameHistory {
            ring: vec![0; CAPACITY],
            top: None,
            counted: None,
            octets: 0,
        }
    }
}

impl FrameHistory {
    /// Records that frame `index` was on air.
    pub fn insert(&mut self, index: FrameIndex) {
        let place = &mut self.ring[(index.0 % CAPACITY as u64) as usize];
        *place = (*place).max(index.0 + 1);
        self.top = self.top.max(Some(index));
    }

    /// Records that frame `index` was on air, and adds its `octets` to the total. Missed frames before it are assumed to have the same
    /// size.
    pub fn count(&mut self, index: FrameIndex, octets: usize) {
        self.insert(index);
        let next = self.counted.map_or(0, |counted| counted.0 + 1);
        let frames = (index.0 + 1).saturating_sub(next);
        let more = (frames as u32).wrapping_mul(octets as u32);
        self.octets = self.octets.wrapping_add(more);
        self.counted = self.counted.max(Some(index));
    }

    /// Adopts the totals that a leader reports, unless they are behind this node's. That happens if the leader restarted its count when it
    /// took over.
    pub fn learn(&mut self, packets: u32, octets: u32) {
        let counted = self.counted.map_or(0, |counted| counted.0 + 1);
        let ahead = packets.wrapping_sub(counted as u32);
        if packets > 0 && ahead < 1 << 31 {
            self.counted = Some(FrameIndex(counted + u64::from(ahead) - 1));
            self.octets = octets;
        }
    }

    /// The packets and bytes sent since the station was founded, modulo 2³².
    pub fn sent(&self) -> (u32, u32) {
        let packets = self.counted.map_or(0, |counted| counted.0 + 1);
        (packets as u32, self.octets)
    }

    /// Forgets the frames after `last`, which were on air only in another part of the network.
    pub fn forget_after(&mut self, last: FrameIndex) {
        if self.top > Some(last) {
            let later = self.ring.iter_mut().filter(|place| **place > last.0 + 1);
            for place in later {
                *place = 0;
            }
            self.top = Some(last);
        }
    }

    /// Whether frame `index` was on air, as far as that is remembered.
    pub fn contains(&self, index: FrameIndex) -> bool {
        self.ring[(index.0 % CAPACITY as u64) as usize] == index.0 + 1
    }

    /// The highest index that was on air.
    pub fn top(&self) -> Option<FrameIndex> {
        self.top
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_sent_frame_is_counted_once_across_leaders() {
        let mut seen = FrameHistory::default();
        assert_eq!(seen.sent(), (0, 0));
        for (index, octets) in [(0, 10), (1, 20), (1, 20), (3, 30), (2, 5)] {
            seen.count(FrameIndex(index), octets);
        }
        assert_eq!(
            seen.sent(),
            (4, 90),
            "the third frame was not heard in time"
        );
        seen.learn(4, 80);
        assert_eq!(seen.sent(), (4, 80));
        // An older leader reports only its own packets, so its totals are ignored.
        seen.learn(3, 7);
        seen.learn(0, 0);
        assert_eq!(seen.sent(), (4, 80));
        seen.learn(6, 200);
        seen.count(FrameIndex(6), 10);
        assert_eq!(seen.sent(), (7, 210));
        // A node that has just tuned in estimates the totals until a report corrects them.
        let mut seen = FrameHistory::default();
        seen.count(FrameIndex(999), 300);
        assert_eq!(seen.sent(), (1_000, 300_000));
        let mut seen = FrameHistory::default();
        seen.count(FrameIndex((1 << 32) - 1), 1);
        seen.learn(5, 9);
        assert_eq!(
            (seen.sent(), seen.counted),
            ((5, 9), Some(FrameIndex((1 << 32) + 4)))
        );
    }

    #[test]
    fn the_last_frames_are_remembered_and_older_ones_displaced() {
        let mut seen = FrameHistory::default();
        assert_eq!((seen.top(), seen.contains(FrameIndex(0))), (None, false));
        for index in [0, 5, 3] {
            seen.insert(FrameIndex(index));
        }
        let held = |seen: &FrameHistory| [0, 3, 4, 5, 1_024].map(|n| seen.contains(FrameIndex(n)));
        assert_eq!(held(&seen), [true, true, false, true, false]);
        assert_eq!(seen.top(), Some(FrameIndex(5)));
        seen.insert(FrameIndex(1_024));
        seen.insert(FrameIndex(0));
        assert_eq!(held(&seen), [false, true, false, true, true]);
        assert_eq!(seen.top(), Some(FrameIndex(1_024)));
    }
}
