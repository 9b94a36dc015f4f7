//! The record of what each listener played and when each frame was on air, checked after a run.

use std::collections::BTreeMap;

use lanradio_wire::FrameIndex;

use crate::simulator::counters::Counter;
use crate::simulator::excuses;
use crate::simulator::host::Heard;
use crate::simulator::world::World;

impl World {
    /// Returns the number of frames that a host concealed, and checks S7.
    ///
    /// S7: each index is played or concealed exactly once, in order. The music is continuous too, except after a change of leader or a
    /// user's command.
    pub(crate) fn concealed(&mut self, number: usize) -> usize {
        let mut last: Option<FrameIndex> = None;
        let mut before: Option<(FrameIndex, (u32, u64))> = None;
        let (mut concealed, mut jumps) = (0, 0);
        let heard = self.hosts[number].heard.clone();
        for heard in heard {
            let index = match heard {
                // Only a partition can leave a listener ahead of its leader.
                Heard::Rewound if self.counts.get(&Counter::Heals) <= Some(&0) => continue,
                Heard::OffAir | Heard::Rewound => {
                    self.count(
                        Counter::Excused(excuses::REWIND),
                        matches!(heard, Heard::Rewound).into(),
                    );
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
        self.count(Counter::Excused(excuses::JUMP), jumps as u64);
        if jumps > allowed {
            self.violate(
                "S7",
                format!("{number} heard {jumps} jumps, and {allowed} are allowed"),
            );
        }
        concealed
    }

    /// Whether the second sound is the one that should play `frames` frames after the first.
    fn follows(
        &self,
        (track, k): (u32, u64),
        (next_track, next_k): (u32, u64),
        frames: u64,
    ) -> bool {
        // The tests of crossfades check the outgoing song's frame, which is in the high half.
        let [k, next_k] = [k, next_k].map(|k| k & u64::from(u32::MAX));
        let length = self.tracks.get(&track).copied().expect("a known track");
        // The plan changed: no more of the old track was available, and the new one has begun since.
        if next_k < frames {
            return true;
        }
        let rest = length.saturating_sub(k + 1); // of the old track
        track == next_track && k + frames == next_k || frames > rest && frames - rest - 1 == next_k
    }

    /// The longest time in microseconds between the first packets of consecutive frames, from frame `from` to frame `to`.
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
