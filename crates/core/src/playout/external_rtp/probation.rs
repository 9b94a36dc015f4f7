//! Probation of a foreign RTP source, which is accepted after three consecutive packets.
//!
//! Packets are consecutive if the sequence number rises by one and the timestamp by the previous packet's duration. No session description
//! confirms that the payload is Opus, and data that merely looks like Opus fails this test. The packets are kept during probation, so that
//! the start of the stream is not lost. More than three are kept, because a source continues to send while it waits for another to fall
//! silent.

use std::collections::VecDeque;
use std::net::IpAddr;

use lanradio_wire::StationId;
use lanradio_wire::foreign::ForeignPacket;
use lanradio_wire::ids::{RtpTimestamp, Seq};
use lanradio_wire::time::Instant;

/// The number of consecutive packets that ends probation.
const NEEDED: usize = 3;
/// The most sources on probation at once. A flood of forged sources can neither exhaust memory nor keep a real one out.
const MAX_SOURCES: usize = 4;
/// A timestamp discontinuity below this (10 ms) restarts the count, but keeps the earlier packets, which belong to the same sound.
/// GStreamer's first packet is 312 samples early.
const SMALL_STEP: u32 = 480;
/// The most packets kept per source: 300 ms of the shortest ones.
const MAX_KEPT: usize = 128;
/// The most payload bytes kept per source.
const MAX_KEPT_BYTES: usize = 64 << 10;

/// A packet that owns its payload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Kept {
    seq: Seq,
    timestamp: RtpTimestamp,
    samples: u32,
    payload: Vec<u8>,
    pub(super) arrived: Instant,
}

impl Kept {
    /// The packet as it was received.
    pub(super) fn packet(&self, source: StationId) -> ForeignPacket<'_> {
        ForeignPacket {
            source,
            seq: self.seq,
            timestamp: self.timestamp,
            samples: self.samples,
            payload: &self.payload,
        }
    }

    /// The distance in samples from this packet's end to the timestamp of `next`; `None` if `next` does not follow it in sequence.
    fn step_to(&self, next: &ForeignPacket<'_>) -> Option<u32> {
        let end = self.timestamp.0.wrapping_add(self.samples);
        let off = next.timestamp.0.wrapping_sub(end) as i32;
        (next.seq.0 == self.seq.0.wrapping_add(1)).then_some(off.unsigned_abs())
    }
}

/// A source on probation, and its latest consecutive packets.
#[derive(Debug)]
pub(super) struct Candidate {
    pub(super) source: StationId,
    pub(super) from: IpAddr,
    pub(super) kept: VecDeque<Kept>,
    bytes: usize,
    /// How many of the latest packets have exactly contiguous timestamps.
    run: usize,
}

impl Candidate {
    fn keep(&mut self, packet: &ForeignPacket<'_>, arrived: Instant) {
        self.bytes += packet.payload.len();
        self.kept.push_back(Kept {
            seq: packet.seq,
            timestamp: packet.timestamp,
            samples: packet.samples,
            payload: packet.payload.to_vec(),
            arrived,
        });
        while self.kept.len() > MAX_KEPT || self.bytes > MAX_KEPT_BYTES {
            let dropped = self.kept.pop_front();
            self.bytes -= dropped.map_or(self.bytes, |dropped| dropped.payload.len());
        }
    }
}

/// The sources on probation.
#[derive(Debug, Default)]
pub(super) struct Probation(Vec<Candidate>);

impl Probation {
    /// Adds a packet that does not belong to the playing stream. Returns the number of packets dropped as a result.
    pub(super) fn add(
        &mut self,
        packet: &ForeignPacket<'_>,
        from: IpAddr,
        arrived: Instant,
    ) -> usize {
        let known = self.0.iter().position(|one| one.source == packet.source);
        let mut dropped = 0;
        let at = known.unwrap_or_else(|| {
            if self.0.len() == MAX_SOURCES {
                dropped += self.evict();
            }
            self.0.push(Candidate {
                source: packet.source,
                from,
                kept: VecDeque::new(),
                bytes: 0,
                run: 0,
            });
            self.0.len() - 1
        });
        let candidate = &mut self.0[at];
        let last = candidate.kept.back();
        if last.is_some_and(|last| (last.seq, last.timestamp) == (packet.seq, packet.timestamp)) {
            return dropped + 1; // a duplicate neither extends nor breaks the run
        }
        match last.map(|last| last.step_to(packet)) {
            Some(Some(0)) => candidate.run += 1,
            Some(Some(1..SMALL_STEP)) => candidate.run = 1,
            _ => {
                dropped += candidate.kept.len();
                candidate.kept.clear();
                candidate.bytes = 0;
                candidate.run = 1;
                candidate.from = from;
            }
        }
        candidate.keep(packet, arrived);
        dropped
    }

    /// Removes and returns `source` if it has passed probation.
    pub(super) fn take(&mut self, source: StationId) -> Option<Candidate> {
        let proved = |one: &Candidate| one.source == source && one.run >= NEEDED;
        let at = self.0.iter().position(proved)?;
        Some(self.0.swap_remove(at))
    }

    /// Forgets `source`, and returns the number of its packets that were dropped.
    pub(super) fn forget(&mut self, source: StationId) -> usize {
        let kept = self.0.extract_if(.., |one| one.source == source);
        kept.map(|one| one.kept.len()).sum()
    }

    /// Drops the candidate with the fewest packets, and returns their number.
    fn evict(&mut self) -> usize {
        let least = (0..self.0.len()).min_by_key(|at| self.0[*at].kept.len());
        least.map_or(0, |at| self.0.remove(at).kept.len())
    }
}
