//! The size of the pieces in which a node copies packets.
//!
//! TCP sends a response as fast as it can, so a piece waits in the queue of the slowest link, and the music waits behind it. A node
//! therefore has one request in flight, and asks for as much as that link has just carried in [`BURST`]. As with LEDBAT (RFC 6817), the
//! link stays busy but its queue stays short. The size starts small, and at most doubles with each response.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use lanradio_wire::time::Instant;

/// The smallest piece. With its last packet and the HTTP head it fills two TCP segments, which take 50 ms at 0.5 Mbit/s.
pub const MIN_PIECE_BYTES: usize = 2_300;
/// The largest piece: 16 s at 128 kbit/s.
pub const MAX_PIECE_BYTES: usize = 256 << 10;
/// How long one piece should occupy the slowest link. The pieces of several rooms add up in the sender's queue.
const BURST: Duration = Duration::from_millis(10);
/// A piece is large enough to keep up this rate, 1.7 times the default bitrate. Otherwise a long round trip, or a queue that somebody else
/// fills, would leave the copy behind the music.
const MIN_BYTES_PER_SECOND: u128 = 28_000;
/// Even for that rate, a piece may occupy the link for only this long. A longer gap in the music looks like a fault.
const MAX_BURST: Duration = Duration::from_millis(50);
/// The largest piece that is requested in order to reach that rate. Otherwise rooms that wait for each other's pieces would ask for ever more.
const MAX_BYTES_FOR_RATE: u128 = 32_000;
/// The part of a body that arrives in the first TCP segment, and so takes none of a transfer's duration.
const FIRST_SEGMENT_BYTES: usize = 1_200;
/// TCP sends this much at once, and then waits for a round trip (RFC 6928).
const INITIAL_WINDOW_BYTES: usize = 14_000;
/// A measurement is used for this long. After a pause the link may have changed, so the size starts small again (RFC 5681 section 4.1).
const MEASUREMENT_LASTS: Duration = Duration::from_secs(1);

/// The measurement of a response that has arrived whole.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Transfer {
    /// The size of its body.
    pub bytes: usize,
    /// The time from the start of the request to the first byte of the response.
    pub wait: Duration,
    /// The time from the first byte to the last.
    pub duration: Duration,
}

impl Transfer {
    /// The size of the piece to request after this one.
    fn next_bytes(self) -> usize {
        // The wait is two round trips: one for the connection, and one for the request.
        let mut busy = self.duration;
        if self.bytes > INITIAL_WINDOW_BYTES {
            busy = busy.saturating_sub(self.wait / 2);
        }
        let timed_bytes = self.bytes.saturating_sub(FIRST_SEGMENT_BYTES) as u128;
        let carried_in = |time: Duration, took: Duration| {
            timed_bytes * time.as_micros() / took.as_micros().max(1)
        };
        let for_link = carried_in(BURST, self.duration);
        let for_rate = MIN_BYTES_PER_SECOND * (self.wait + self.duration).as_micros() / 1_000_000;
        let for_rate = for_rate
            .min(carried_in(MAX_BURST, busy))
            .min(MAX_BYTES_FOR_RATE);
        let next = for_link.max(for_rate).min(2 * self.bytes as u128);
        (next as usize).clamp(MIN_PIECE_BYTES, MAX_PIECE_BYTES)
    }
}

/// The latest response of each holder that has answered recently.
#[derive(Debug, Default)]
pub(super) struct Pieces {
    latest: BTreeMap<SocketAddr, (Transfer, Instant)>,
    /// The latest response for a finished asset. One that is still growing often has little to send, which says nothing about the link,
    /// and must not shrink the pieces of the assets that take turns with it.
    finished: Option<(SocketAddr, Transfer, Instant)>,
    /// The size that the response before that one allowed, up to TCP's initial window. A single slow response may only have lost a
    /// segment in a queue that somebody else fills, so it takes two to shrink the pieces below this.
    earlier_bytes: usize,
}

impl Pieces {
    /// Records a holder's response; `None` if the request has failed.
    pub(super) fn handle_response(
        &mut self,
        holder: SocketAddr,
        is_growing: bool,
        transfer: Option<Transfer>,
        now: Instant,
    ) {
        if !is_growing || transfer.is_none() {
            let earlier = self.latest_finished(holder, now);
            self.earlier_bytes =
                earlier.map_or(0, |one| one.next_bytes().min(INITIAL_WINDOW_BYTES));
            self.finished = transfer.map(|transfer| (holder, transfer, now));
        }
        self.latest
            .retain(|other, (_, at)| *other != holder && now.since(*at) < MEASUREMENT_LASTS);
        self.latest
            .extend(transfer.map(|transfer| (holder, (transfer, now))));
    }

    /// The holder's latest response, unless that is too old or a request has failed since.
    pub(super) fn latest(&self, holder: SocketAddr, now: Instant) -> Option<Transfer> {
        let (transfer, at) = self.latest.get(&holder)?;
        (now.since(*at) < MEASUREMENT_LASTS).then_some(*transfer)
    }

    /// The size of the next piece to request from a holder.
    pub(super) fn next_bytes(&self, holder: SocketAddr, is_growing: bool, now: Instant) -> usize {
        match self.latest_finished(holder, now).filter(|_| !is_growing) {
            Some(transfer) => transfer.next_bytes().max(self.earlier_bytes),
            None => self.latest(holder, now).unwrap_or_default().next_bytes(),
        }
    }

    /// The time that the slowest of the recent responses took.
    pub(super) fn slowest(&self, now: Instant) -> Duration {
        let recent = self
            .latest
            .keys()
            .filter_map(|holder| self.latest(*holder, now));
        let times = recent.map(|transfer| transfer.wait + transfer.duration);
        times.max().unwrap_or_default()
    }

    fn latest_finished(&self, holder: SocketAddr, now: Instant) -> Option<Transfer> {
        let (from, transfer, at) = self.finished?;
        (from == holder && now.since(at) < MEASUREMENT_LASTS).then_some(transfer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOLDER: SocketAddr =
        SocketAddr::new(std::net::IpAddr::V4(std::net::Ipv4Addr::LOCALHOST), 1);

    fn at(ms: u64) -> Instant {
        Instant::from_micros(ms * 1_000)
    }

    fn after(bytes: usize, wait_ms: u64, duration_ms: u64) -> Pieces {
        let transfer = Transfer {
            bytes,
            wait: Duration::from_millis(wait_ms),
            duration: Duration::from_millis(duration_ms),
        };
        let mut pieces = Pieces::default();
        pieces.handle_response(HOLDER, false, Some(transfer), at(0));
        pieces
    }

    #[test]
    fn piece_fits_the_link_and_the_round_trip() {
        for (what, bytes, wait_ms, duration_ms, next) in [
            ("a fast link doubles it", 10_000, 1, 0, 20_000),
            ("up to the limit", 200_000, 1, 2, MAX_PIECE_BYTES),
            ("8 Mbit/s", 41_200, 5, 40, 10_000),
            (
                "a slow link shrinks it at once",
                201_200,
                5,
                5_000,
                MIN_PIECE_BYTES,
            ),
            ("a full queue at 2 Mbit/s", 11_200, 340, 40, 10_640),
            ("a full queue at 0.5 Mbit/s", 4_200, 340, 50, 3_000),
            ("a long round trip", 20_000, 640, 330, 27_160),
            ("a very long one", 30_000, 1_000, 510, 32_000),
            ("an empty response", 0, 1, 0, MIN_PIECE_BYTES),
        ] {
            let pieces = after(bytes, wait_ms, duration_ms);
            assert_eq!(pieces.next_bytes(HOLDER, false, at(1)), next, "{what}");
        }
    }

    #[test]
    fn one_lost_segment_keeps_the_size_but_a_second_slow_response_shrinks_it() {
        let mut pieces = after(11_200, 340, 40);
        let slow = Transfer {
            bytes: 10_640,
            wait: Duration::from_millis(340),
            duration: Duration::from_millis(240),
        };
        pieces.handle_response(HOLDER, false, Some(slow), at(600));
        assert_eq!(pieces.next_bytes(HOLDER, false, at(600)), 10_640);
        pieces.handle_response(HOLDER, false, Some(slow), at(1_200));
        assert_eq!(pieces.next_bytes(HOLDER, false, at(1_200)), MIN_PIECE_BYTES);
    }

    #[test]
    fn growing_asset_does_not_shrink_the_pieces_of_a_finished_one() {
        let mut pieces = after(50_000, 1, 1);
        pieces.handle_response(HOLDER, true, Some(Transfer::default()), at(100));
        assert_eq!(pieces.next_bytes(HOLDER, false, at(200)), 100_000);
        assert_eq!(pieces.next_bytes(HOLDER, true, at(200)), MIN_PIECE_BYTES);
    }

    #[test]
    fn size_starts_small_after_a_pause_or_a_failure_and_with_another_holder() {
        let mut pieces = after(50_000, 1, 1);
        let other = SocketAddr::new(HOLDER.ip(), 2);
        assert_eq!(pieces.next_bytes(other, false, at(1)), MIN_PIECE_BYTES);
        pieces.handle_response(other, false, None, at(1));
        assert_eq!(pieces.next_bytes(HOLDER, false, at(999)), 100_000);
        assert_eq!(pieces.next_bytes(HOLDER, false, at(1_000)), MIN_PIECE_BYTES);
        pieces.handle_response(HOLDER, false, None, at(2));
        assert_eq!(pieces.next_bytes(HOLDER, false, at(3)), MIN_PIECE_BYTES);
    }
}
