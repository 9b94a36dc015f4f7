//! The ring of stereo frames from the listener's thread to a device's thread. The writer can change or take back what is still queued.
//!
//! Frames are numbered from the first one ever written. The two ends share only the count of queued frames, and each claims frames by
//! lowering it: the reader from the front, the writer from the back. No frame is therefore both played and taken back, and neither end
//! waits for the other. Samples are atomics, so that the writer may scale them in place.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering};

/// The most frames that one read claims. The ring has this many spare slots, which protect them until they are copied.
pub const MAX_READ_FRAMES: usize = 256;

/// The bits of a frame's two samples.
type Slot = [AtomicU32; 2];

/// Creates both ends of a ring that queues up to `frames`.
pub fn ring(frames: usize) -> (RingWriter, RingReader) {
    let slots = std::iter::repeat_with(Slot::default).take(frames + MAX_READ_FRAMES);
    let shared = Arc::new(Shared {
        slots: slots.collect(),
        queued: AtomicUsize::new(0),
    });
    let reader = RingReader {
        shared: shared.clone(),
        read: 0,
    };
    (RingWriter { shared, written: 0 }, reader)
}

/// The end that belongs to the listener's thread.
pub struct RingWriter {
    shared: Arc<Shared>,
    written: u64,
}

impl RingWriter {
    /// Appends as many whole stereo pairs of `samples` as fit, and returns their number.
    pub fn push_slice(&mut self, samples: &[f32]) -> usize {
        let queued = self.shared.queued.load(Ordering::Acquire);
        let vacant = self.shared.slots.len() - MAX_READ_FRAMES - queued;
        let count = vacant.min(samples.len() / 2);
        let mut pairs = samples.as_chunks::<2>().0;
        for part in self.shared.parts(self.written, count) {
            for ([left, right], pair) in part.iter().zip(pairs) {
                left.store(pair[0].to_bits(), Ordering::Relaxed);
                right.store(pair[1].to_bits(), Ordering::Relaxed);
            }
            pairs = &pairs[part.len()..];
        }
        self.written += count as u64;
        self.shared.queued.fetch_add(count, Ordering::Release);
        count
    }

    /// The number of the next frame to be written.
    pub(super) fn written(&self) -> u64 {
        self.written
    }

    /// The frames that the device has not taken yet.
    pub(super) fn queued(&self) -> Range<u64> {
        self.written - self.shared.queued.load(Ordering::Acquire) as u64..self.written
    }

    /// Takes back the frames from `end` on, as far as they are still queued.
    pub(super) fn truncate(&mut self, end: u64) {
        let excess = usize::try_from(self.written.saturating_sub(end)).unwrap_or(usize::MAX);
        self.written -= self.shared.claim(excess) as u64;
    }

    /// Scales the queued frames from `from` on, by a gain that moves evenly from 1 to `last_gain`. A frame that the device takes during
    /// this call may be heard unchanged.
    pub(super) fn ramp(&mut self, from: u64, last_gain: f32) {
        let from = from.clamp(self.queued().start, self.written);
        let count = (self.written - from) as usize;
        let slots = self.shared.parts(from, count).into_iter().flatten();
        for (k, slot) in slots.enumerate() {
            let gain = 1.0 + (last_gain - 1.0) * (k + 1) as f32 / count as f32;
            for sample in slot {
                let scaled = gain * f32::from_bits(sample.load(Ordering::Relaxed));
                sample.store(scaled.to_bits(), Ordering::Relaxed);
            }
        }
    }
}

/// The end that belongs to the device's thread.
pub struct RingReader {
    shared: Arc<Shared>,
    read: u64,
}

impl RingReader {
    /// Moves up to [`MAX_READ_FRAMES`] stereo pairs into `samples`, and returns their number.
    pub(super) fn pop_slice(&mut self, samples: &mut [f32]) -> usize {
        let mut pairs = samples.as_chunks_mut::<2>().0;
        let count = self.shared.claim(pairs.len().min(MAX_READ_FRAMES));
        for part in self.shared.parts(self.read, count) {
            for (pair, [left, right]) in pairs.iter_mut().zip(part) {
                pair[0] = f32::from_bits(left.load(Ordering::Relaxed));
                pair[1] = f32::from_bits(right.load(Ordering::Relaxed));
            }
            pairs = &mut pairs[part.len()..];
        }
        self.read += count as u64;
        count
    }
}

struct Shared {
    slots: Box<[Slot]>,
    /// How many frames have been written, and neither read nor taken back.
    queued: AtomicUsize,
}

impl Shared {
    /// Removes up to `wanted` frames from the queue, and returns their number.
    fn claim(&self, wanted: usize) -> usize {
        let lower = |queued: usize| Some(queued.saturating_sub(wanted));
        let (Ok(before) | Err(before)) =
            self.queued
                .try_update(Ordering::AcqRel, Ordering::Acquire, lower);
        before.min(wanted)
    }

    /// The slots of `count` frames from number `first` on: those before the ring wraps around, and those after.
    fn parts(&self, first: u64, count: usize) -> [&[Slot]; 2] {
        let (head, tail) = self
            .slots
            .split_at((first % self.slots.len() as u64) as usize);
        let before_wrap = count.min(tail.len());
        [&tail[..before_wrap], &head[..count - before_wrap]]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Frames that hold their own numbers.
    fn numbered(frames: Range<u64>) -> Vec<f32> {
        frames.flat_map(|n| [n as f32, -(n as f32)]).collect()
    }

    fn pop(reader: &mut RingReader, frames: usize) -> Vec<f32> {
        let mut samples = vec![0.0; 2 * frames];
        let count = reader.pop_slice(&mut samples);
        samples[..2 * count].to_vec()
    }

    #[test]
    fn frames_keep_their_order_around_the_ring_and_the_excess_is_refused() {
        let (mut writer, mut reader) = ring(100);
        for first in (0..1_000).step_by(100) {
            assert_eq!(writer.push_slice(&numbered(first..first + 150)), 100);
            assert_eq!(pop(&mut reader, 150), numbered(first..first + 100));
        }
    }

    #[test]
    fn only_queued_frames_are_taken_back_or_scaled() {
        let (mut writer, mut reader) = ring(100);
        writer.push_slice(&[1.0; 40]);
        pop(&mut reader, 6);
        writer.truncate(10);
        writer.ramp(0, 0.0);
        assert_eq!(pop(&mut reader, 3), [0.75, 0.75, 0.5, 0.5, 0.25, 0.25]);
        writer.truncate(0);
        assert_eq!(writer.queued(), 9..9);
    }

    #[test]
    #[expect(clippy::disallowed_methods, reason = "the test is about two threads")]
    fn reader_gets_each_number_once_while_another_thread_rewinds() {
        const FRAMES: u64 = 50_000;
        let (mut writer, mut reader) = ring(10_000);
        let writing = std::thread::spawn(move || {
            while writer.written() < FRAMES {
                writer.truncate(writer.written().saturating_sub(70));
                writer.push_slice(&numbered(writer.written()..writer.written() + 100));
            }
        });
        let mut played = Vec::new();
        while played.len() < 2 * FRAMES as usize {
            played.extend(pop(&mut reader, 64));
        }
        writing.join().unwrap();
        assert!(played == numbered(0..played.len() as u64 / 2));
    }
}
