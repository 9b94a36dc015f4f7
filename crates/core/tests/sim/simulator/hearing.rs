//! The record of what each listener played and when each frame was on air, checked after a run.

use std::collections::BTreeMap;

use lanradio_wire::FrameIndex;

use crate::simulator::excuses;
use crate::simulator::host::Heard;
use crate::simulator::world::World;

impl World {
    /// How many frames a host concealed. S7: each index is played or concealed exactly once, in order; and what follows a frame
    /// is the next one, unless the player changed to another leader or somebody wanted to hear something else.
    pub(crate) fn concealed(&mut self, number: usize) -> usize {
        let mut last: Option<FrameIndex> = None;
        let mut before: Option<(FrameIndex, (u32, u64))> = None;
        let (mut concealed, mut jumps) = (0, 0);
        let heard = self.hosts[number].heard.clone();
        for heard in heard {
            let index = match heard {
                // Only a partition can leave a listener ahead of its leader.
                Heard::Rewound if self.counts.get("heals") <= Some(&0) => continue,
                Heard::OffAir | Heard::Rewound => {
                    self.count(excuses::REWIND.name, matches!(heard, Heard::Rewound).into());
                    (last, before) = (None, None);
                    continue;
                }
                Heard::Played(index, sound) => {
                    if let Some((at, old)) = before
                        && !self.follows(old, sound, index.since(at))
                    {
                        jumps += 1;
                        self.say(&format!(
                            "{number} hears {sound:?} in frame {index}, {old:?} in {at}"
                        ));
                    }
                    before = Some((index, sound));
                    index
                }
                Heard::Concealed(index) => {
                    concealed += 1;
                    index
                }
                Heard::Hushed(index) => {
                    before = None;
                    index
                }
            };
            if last.is_some_and(|last| index != last.plus(1)) {
                self.violate(
                    "S7",
                    format!("{number} decides frame {index} after {last:?}"),
                );
            }
            last = Some(index);
        }
        let allowed = self.hosts[number].leaders_heard.saturating_sub(1) + self.commands;
        self.count(excuses::JUMP.name, jumps as u64);
        if jumps > allowed {
            self.violate(
                "S7",
                format!("{number} heard {jumps} jumps, and {allowed} are allowed"),
            );
        }
        concealed
    }

    /// Whether one sound is what comes `frames` after the other.
    fn follows(
        &self,
        (track, k): (u32, u64),
        (next_track, next_k): (u32, u64),
        frames: u64,
    ) -> bool {
        let length = self.tracks.get(&track).copied().expect("a known track");
        // The plan was changed: of the old track nothing more was to be had, and the new one began since.
        if next_k < frames {
            return true;
        }
        let rest = length.saturating_sub(k + 1); // of the old track
        track == next_track && k + frames == next_k || frames > rest && frames - rest - 1 == next_k
    }

    /// The longest time from one frame's first packet to the next one's, in microseconds, from frame `from` to `to`.
    pub(crate) fn longest_hole(&self, from: u64, to: u64) -> u64 {
        let mut times: BTreeMap<FrameIndex, u64> = BTreeMap::new();
        for ((_, index), first) in &self.checks.first {
            times.insert(*index, *first);
        }
        let mut longest = 0;
        for index in from..to {
            let (Some(a), Some(b)) = (
                times.get(&FrameIndex(index)),
                times.get(&FrameIndex(index + 1)),
            ) else {
                return u64::MAX;
            };
            longest = longest.max(b.saturating_sub(*a));
        }
        longest
    }
}
