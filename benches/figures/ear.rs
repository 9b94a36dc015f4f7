//! Detection of a low or a high tone in a program's output, with the time at which it arrives.

use std::io::Read;
use std::process::Command;
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

use testkit::sound::raw_samples;
use testkit::{Process, TIMEOUT};

const BLOCK_MS: usize = 5;
/// One block of s16le stereo.
const BLOCK_BYTES: usize = 192 * BLOCK_MS;
const BLOCKS_PER_FRAME: usize = 20 / BLOCK_MS;
/// The sound has ended after this many silent blocks. A device's underrun is shorter.
const BLOCKS_OF_SILENCE: usize = 200 / BLOCK_MS;
const LOUD: u16 = 300;

/// One of the two test tones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pitch {
    Low,
    High,
}

/// A program that writes 48 kHz s16le stereo to its standard output, and the thread that reads it.
pub(crate) struct Ear {
    blocks: Receiver<Block>,
    _process: Process,
}

/// How a new tone began.
#[derive(Clone, Copy)]
pub(crate) struct Onset {
    /// The time from the command to the tone.
    pub(crate) delay_ms: f64,
    /// How much of that time was silent.
    pub(crate) silence_ms: f64,
}

struct Block {
    arrived: Instant,
    is_silent: bool,
    pitch: Option<Pitch>,
}

impl Pitch {
    /// The pitch of song number `number`, in a list whose songs alternate and begin high.
    pub(crate) fn alternating(number: usize) -> Pitch {
        [Pitch::High, Pitch::Low][number % 2]
    }

    pub(crate) fn hz(self) -> f64 {
        match self {
            Pitch::Low => 440.0,
            Pitch::High => 1_760.0,
        }
    }
}

impl Ear {
    pub(crate) fn start(command: Command) -> Ear {
        let (process, mut sound) = Process::spawn_unread(command);
        let (sender, blocks) = channel();
        std::thread::spawn(move || {
            let mut bytes = [0; BLOCK_BYTES];
            while sound.read_exact(&mut bytes).is_ok() {
                _ = sender.send(Block::of(&bytes));
            }
        });
        Ear {
            blocks,
            _process: process,
        }
    }

    /// The first block of `pitch` after `since`; `None` if there is none within `limit`.
    pub(crate) fn onset(&self, pitch: Pitch, since: Instant, limit: Duration) -> Option<Onset> {
        let mut silent_blocks = 0;
        for block in self.blocks(since, limit) {
            if block.pitch == Some(pitch) {
                return Some(Onset {
                    delay_ms: millis(block.arrived - since),
                    silence_ms: (silent_blocks * BLOCK_MS) as f64,
                });
            }
            silent_blocks += usize::from(block.is_silent);
        }
        None
    }

    /// The delay of the [onset](Ear::onset).
    pub(crate) fn delay_ms(&self, pitch: Pitch, since: Instant, limit: Duration) -> Option<f64> {
        Some(self.onset(pitch, since, limit)?.delay_ms)
    }

    /// The time in ms from `since` to the end of the sound.
    pub(crate) fn delay_of_silence_ms(&self, since: Instant) -> f64 {
        let mut silent = Vec::new();
        for block in self.blocks(since, TIMEOUT) {
            if block.is_silent {
                silent.push(block.arrived);
            } else {
                silent.clear();
            }
            if silent.len() == BLOCKS_OF_SILENCE {
                return millis(silent[0] - since);
            }
        }
        panic!("the sound does not end");
    }

    /// Waits until `pitch` has sounded for a further `frames` of 20 ms.
    #[track_caller]
    pub(crate) fn hear(&self, pitch: Pitch, frames: usize) {
        let blocks = self.blocks(Instant::now(), TIMEOUT);
        let mut matching = blocks.filter(|block| block.pitch == Some(pitch));
        let last = matching.nth(frames * BLOCKS_PER_FRAME - 1);
        assert!(last.is_some(), "the tone {pitch:?} was not heard");
    }

    /// The blocks that arrive within `limit` after `since`.
    fn blocks(&self, since: Instant, limit: Duration) -> impl Iterator<Item = Block> {
        let next = move || {
            let left = limit.checked_sub(since.elapsed())?;
            self.blocks.recv_timeout(left).ok()
        };
        std::iter::from_fn(next).filter(move |block| block.arrived >= since)
    }
}

impl Block {
    fn of(bytes: &[u8]) -> Block {
        let left: Vec<i16> = raw_samples(bytes).into_iter().step_by(2).collect();
        let is_loud = |sample: &i16| sample.unsigned_abs() > LOUD;
        let loud: Vec<i16> = left.iter().copied().filter(is_loud).collect();
        let crossings = loud.windows(2).filter(|two| (two[0] < 0) != (two[1] < 0));
        // A block that is partly silent has few crossings, and would pass for the low tone.
        let is_full = left
            .chunks(left.len() / 4)
            .all(|part| part.iter().any(is_loud));
        // In one block, the low tone crosses zero 4.4 times, and the high one 17.6 times.
        let pitch = match crossings.count() {
            3..=5 if is_full => Some(Pitch::Low),
            15..=19 if is_full => Some(Pitch::High),
            _ => None,
        };
        Block {
            arrived: Instant::now(),
            is_silent: loud.is_empty(),
            pitch,
        }
    }
}

pub(crate) fn millis(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1_000.0
}
