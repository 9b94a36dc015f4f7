//! History of the frames that were recently on air, from any sender.
//!
//! A ring by index: it answers for the last frames only, which is all that a cover or a resumed leader asks about. And it counts them
//! all: what the station has sent since its founding goes on with each leader, as its SSRC does (RFC 3550 section 6.4.1).

use lanradio_wire::FrameIndex;

/// Frames remembered: 20 s, four times the longest buffer.
const CAPACITY: usize = 1_024;

/// The frames that were seen.
#[derive(Clone, Debug)]
pub struct FrameHistory {
    /// By index modulo [`CAPACITY`], one more than the index that was seen there.
    ring: Vec<u64>,
    top: Option<FrameIndex>,
    /// The last frame that is counted, and the bytes up to it, modulo 2³².
    counted: Option<FrameIndex>,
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
    /// Frame `index` was on air.
    pub fn insert(&mut self, index: FrameIndex) {
        let place = &mut self.ring[(index.0 % CAPACITY as u64) as usize];
        *place = (*place).max(index.0 + 1);
        self.top = self.top.max(Some(index));
    }

    /// The same, and it had so many bytes. Frames before it that were not heard count as much.
    pub fn count(&mut self, index: FrameIndex, octets: usize) {
        self.insert(index);
        let next = self.counted.map_or(0, |counted| counted.0 + 1);
        let frames = (index.0 + 1).saturating_sub(next);
        let more = (frames as u32).wrapping_mul(octets as u32);
        self.octets = self.octets.wrapping_add(more);
        self.counted = self.counted.max(Some(index));
    }

    /// A leader says how much has been sent, which is as good as having heard all of it. One that counts anew since it leads is behind,
    /// and not believed.
    pub fn learn(&mut self, packets: u32, octets: u32) {
        let counted = self.counted.map_or(0, |counted| counted.0 + 1);
        let ahead = packets.wrapping_sub(counted as u32);
        if packets > 0 && ahead < 1 << 31 {
            self.counted = Some(FrameIndex(counted + u64::from(ahead) - 1));
            self.octets = octets;
        }
    }

    /// Packets and bytes since the founding, modulo 2³².
    pub fn sent(&self) -> (u32, u32) {
        let packets = self.counted.map_or(0, |counted| counted.0 + 1);
        (packets as u32, self.octets)
    }

    /// Forgets the frames after `last`, which were on air only in another part of the network.
    pub fn forget_after(&mut self, last: FrameIndex) {
        if self.top > Some(last) {
            let later = self.ring.iter_mut().filter(|place| **place > last.0 + 1);
            later.for_each(|place| *place = 0);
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
    fn all_that_was_sent_is_counted_once_whoever_sent_it() {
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
        // Of an older leader: its own packets only.
        seen.learn(3, 7);
        seen.learn(0, 0);
        assert_eq!(seen.sent(), (4, 80));
        seen.learn(6, 200);
        seen.count(FrameIndex(6), 10);
        assert_eq!(seen.sent(), (7, 210));
        // Who has just tuned in guesses, and is told soon.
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
