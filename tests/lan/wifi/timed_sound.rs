//! The sound that a player writes to its standard output, and when it does so. lanradio and Snapcast both write in real time.

use std::io::Read;
use std::ops::Range;
use std::process::Command;
use std::sync::{Arc, Mutex};

use testkit::{Process, now_ns, wait_until};

/// One sample of s16le stereo.
const SAMPLE_BYTES: usize = 4;
/// 20 ms at 48 kHz.
const FRAME_BYTES: usize = 960 * SAMPLE_BYTES;
const FRAME_NS: i64 = 20_000_000;
/// Snapcast writes 50 ms at a time, so the sound of an interval can be this many frames short although none is missing.
const BATCH_FRAMES: usize = 3;
/// A passage of this length occurs only once in the test music.
const PASSAGE_BYTES: usize = 32 * SAMPLE_BYTES;
const SECOND_NS: i64 = 1_000_000_000;

/// A running player, and its output so far.
pub(super) struct TimedSound {
    log: Arc<Mutex<Log>>,
    _player: Process,
}

#[derive(Default)]
struct Log {
    bytes: Vec<u8>,
    /// The time of each read, and the length of `bytes` after it.
    reads: Vec<(i64, usize)>,
}

impl TimedSound {
    /// Starts the player, which must write s16le stereo at 48 kHz.
    pub(super) fn record(player: Command) -> TimedSound {
        let (player, mut output) = Process::spawn_unread(player);
        let log = Arc::<Mutex<Log>>::default();
        let written = Arc::clone(&log);
        std::thread::spawn(move || {
            let mut buffer = vec![0; 1 << 16];
            while let Ok(length @ 1..) = output.read(&mut buffer) {
                let at_ns = now_ns();
                written.lock().unwrap().push(at_ns, &buffer[..length]);
            }
        });
        TimedSound {
            log,
            _player: player,
        }
    }

    /// Waits until the player has written something other than silence.
    pub(super) fn wait_for_sound(&self) {
        wait_until("a player's sound", || {
            let log = self.log.lock().unwrap();
            !is_silent(&log.bytes[log.bytes.len().saturating_sub(FRAME_BYTES)..])
        });
    }

    /// The frames between two times that were silent, or were not written at all.
    pub(super) fn silent_frames(&self, span_ns: Range<i64>) -> usize {
        self.log.lock().unwrap().silent_frames(span_ns)
    }

    /// How many ms later than this player `other` played the passage at `at_ns`. `None` if it did not play exactly that passage.
    pub(super) fn lead_ms(&self, other: &TimedSound, at_ns: i64) -> Option<f64> {
        let other = other.log.lock().unwrap();
        self.log.lock().unwrap().lead_ms(&other, at_ns)
    }
}

impl Log {
    fn push(&mut self, at_ns: i64, bytes: &[u8]) {
        self.bytes.extend(bytes);
        self.reads.push((at_ns, self.bytes.len()));
    }

    fn silent_frames(&self, span_ns: Range<i64>) -> usize {
        let written = &self.bytes[self.position(span_ns.start)..self.position(span_ns.end)];
        let frames = written.as_chunks::<FRAME_BYTES>().0.iter();
        let expected = ((span_ns.end - span_ns.start) / FRAME_NS) as usize;
        let unwritten = expected.saturating_sub(frames.len() + BATCH_FRAMES);
        unwritten + frames.filter(|frame| is_silent(*frame)).count()
    }

    fn lead_ms(&self, other: &Log, at_ns: i64) -> Option<f64> {
        let ours = self.position(at_ns);
        let passage = self.bytes.get(ours..ours + PASSAGE_BYTES);
        let passage = passage.filter(|passage| !is_silent(passage))?;
        let nearby = other.position(at_ns - SECOND_NS)..other.position(at_ns + SECOND_NS);
        let mut starts = nearby.step_by(SAMPLE_BYTES);
        let theirs = starts.find(|start| other.bytes[*start..].starts_with(passage))?;
        Some((other.played_ns(theirs)? - self.played_ns(ours)?) as f64 / 1e6)
    }

    /// The bytes that had been written by `at_ns`.
    fn position(&self, at_ns: i64) -> usize {
        let count = self.reads.partition_point(|(read_ns, _)| *read_ns <= at_ns);
        self.reads[..count].last().map_or(0, |(_, length)| *length)
    }

    /// When the byte at `position` was due, apart from a constant that depends on the size of the player's writes. A busy machine can
    /// only delay a write, so the most punctual one in the next half second decides.
    fn played_ns(&self, position: usize) -> Option<i64> {
        let due_ns = |(read_ns, length): &(i64, usize)| {
            let ahead = length.checked_sub(position)?;
            let ahead_ns = ahead as i64 * FRAME_NS / FRAME_BYTES as i64;
            (ahead_ns <= SECOND_NS / 2).then_some(read_ns - ahead_ns)
        };
        self.reads.iter().filter_map(due_ns).min()
    }
}

fn is_silent(bytes: &[u8]) -> bool {
    bytes.iter().all(|byte| *byte == 0)
}

#[cfg(test)]
mod tests {
    use testkit::seed::Rng;

    use super::*;

    /// 200 frames of noise from `first_ns` on. Every third one is read 7 ms late.
    fn noise(first_ns: i64) -> Log {
        let (mut log, mut rng) = (Log::default(), Rng::from_seed(1));
        for frame in 0..200 {
            let bytes: Vec<u8> = (0..FRAME_BYTES).map(|_| rng.next_u64() as u8).collect();
            let late_ns = if frame % 3 == 0 { 7_000_000 } else { 0 };
            log.push(first_ns + frame * FRAME_NS + late_ns, &bytes);
        }
        log
    }

    #[test]
    fn offset_is_exact_although_some_reads_are_late() {
        let (early, late) = (noise(0), noise(133_500_000));
        assert_eq!(early.lead_ms(&late, 2 * SECOND_NS), Some(133.5));
        assert_eq!(late.lead_ms(&early, 2 * SECOND_NS), Some(-133.5));
        assert_eq!(early.lead_ms(&Log::default(), 2 * SECOND_NS), None);
    }

    #[test]
    fn silent_and_unwritten_frames_are_counted() {
        let mut log = noise(0);
        assert_eq!(log.silent_frames(SECOND_NS..3 * SECOND_NS), 0);
        log.bytes[70 * FRAME_BYTES..80 * FRAME_BYTES].fill(0);
        assert_eq!(log.silent_frames(SECOND_NS..3 * SECOND_NS), 10);
        let after_the_end = log.silent_frames(5 * SECOND_NS..6 * SECOND_NS);
        assert_eq!(after_the_end, 50 - BATCH_FRAMES);
    }
}
