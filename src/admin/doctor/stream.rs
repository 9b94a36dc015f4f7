//! Loss and burstiness of the music that reaches `doctor` by multicast.

use std::collections::BTreeMap;
use std::time::Duration;

use lanradio_wire::control::Heartbeat;
use lanradio_wire::ids::Numbering;
use lanradio_wire::media::MediaPacket;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, StationId};

/// The most frames that are recorded, which is enough for a ten-minute test.
const MAX_FRAMES: usize = 1 << 17;
/// A frame that arrives this long after the one before it was held back. An access point's shortest hold is one beacon, 102 ms.
const HELD_AFTER: Duration = Duration::from_millis(80);
/// Fewer holds than this may be pauses of the music, or stalls of the sender.
const MIN_HOLDS: usize = 3;

/// The frames of one station.
#[derive(Debug)]
pub(super) struct Stream {
    station: StationId,
    pub(super) buffer: Duration,
    /// The range of frames that were sent during the test, according to the heartbeats.
    sent: (FrameIndex, FrameIndex),
    arrived: BTreeMap<FrameIndex, Instant>,
}

impl Stream {
    /// Starts to record the stream of this heartbeat's station.
    pub(super) fn new(beat: &Heartbeat) -> Stream {
        Stream {
            station: beat.station,
            buffer: Duration::from_millis(beat.buffer_ms.into()),
            // Leave a margin of two frames: the sockets are read in turn, so later frames may have been read before this heartbeat.
            sent: (beat.next.plus(2), beat.next),
            arrived: BTreeMap::new(),
        }
    }

    pub(super) fn handle_heartbeat(&mut self, beat: &Heartbeat) {
        if beat.station == self.station {
            self.sent.1 = beat.next.minus(2);
        }
    }

    pub(super) fn handle_media(&mut self, packet: &MediaPacket<'_>, arrived: Instant) {
        if packet.station == self.station && self.arrived.len() < MAX_FRAMES {
            let index = Numbering::of(self.station).index(packet.element.index_high, packet.seq);
            self.arrived.entry(index).or_insert(arrived);
        }
    }

    /// The number of frames that were sent, and the number of those that arrived.
    pub(super) fn frames(&self) -> (usize, usize) {
        let (first, end) = self.sent;
        (
            end.since(first) as usize,
            self.arrived.range(first..end.max(first)).count(),
        )
    }

    /// The usual time between bursts, if most of the music arrives in bursts.
    pub(super) fn burst_interval(&self) -> Option<Duration> {
        let pairs = self.arrived.iter().zip(self.arrived.iter().skip(1));
        let mut holds: Vec<Duration> = pairs
            .filter(|((index, _), (next, _))| index.plus(1) == **next)
            .map(|((_, at), (_, next_at))| next_at.since(*at))
            .filter(|wait| *wait >= HELD_AFTER)
            .collect();
        holds.sort_unstable();
        let median = *holds.get(holds.len() / 2)?;
        let music = FRAME * self.arrived.len() as u32;
        (holds.len() >= MIN_HOLDS && median * holds.len() as u32 > music / 2).then_some(median)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The burst interval in milliseconds of 10 s of music, given when each frame arrives.
    fn interval_ms(arrival_ms: fn(u64) -> Option<u64>) -> Option<u128> {
        let frame = |n| Some((FrameIndex(n), Instant::from_micros(arrival_ms(n)? * 1_000)));
        let stream = Stream {
            station: StationId(1),
            buffer: Duration::ZERO,
            sent: (FrameIndex(0), FrameIndex(500)),
            arrived: (0..500).filter_map(frame).collect(),
        };
        stream.burst_interval().map(|interval| interval.as_millis())
    }

    #[test]
    fn bursts_are_told_apart_from_loss_stalls_and_pauses() {
        assert_eq!(
            interval_ms(|n| Some((n * 20).next_multiple_of(300))),
            Some(300)
        );
        assert_eq!(interval_ms(|n| Some(n * 20)), None);
        assert_eq!(interval_ms(|n| (n % 15 < 5).then_some(n * 20)), None);
        assert_eq!(interval_ms(|n| Some(n * 20 + n / 50 * 150)), None);
        assert_eq!(interval_ms(|n| Some(n * 20 + n / 250 * 60_000)), None);
    }
}
