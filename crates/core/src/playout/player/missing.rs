//! Missing frames, and frames that arrive as repairs or from the local copy.
//!
//! A frame is missing if it was sent, has not arrived, and can still be played. Later frames and the leader's heartbeats show that it was
//! sent. So does the station clock: a frame that is long overdue is missing even if nothing else arrives. A new listener misses all frames
//! that were sent before it joined and are still to be played, plus their pre-roll. By fetching those, it can start without waiting for its
//! buffer to fill.
//!
//! A repair only supplies the sound of a missing frame. It is neither evidence of a leader nor a clock sample.

use super::*;
use crate::playout::probation::Head;
use crate::playout::runs::Fit;
use crate::playout::store::{CAPACITY, Missing, Via};
use lanradio_wire::media::MediaPacket;
use lanradio_wire::{FRAME_MICROS, Slot};

/// A frame that has not arrived this long after its due time is no longer in flight, even if another node had to cover it.
const OVERDUE_AFTER: Duration = Duration::from_millis(100);
/// The time allowed for a new listener's repair requests. Frames that play sooner are not requested.
const JOIN_REPAIR_TIME: Duration = Duration::from_millis(15);
/// Reports of frames that are due further ahead than this are ignored.
const MAX_AHEAD: Duration = Duration::from_millis(40);
/// A new listener starts at a frame from which at most one in this many fetched frames is missing.
const MISSING_ONE_IN: u64 = 8;
/// The number of consecutive frames that must be present at the start, because their repairs would arrive too late.
const FIRST_FRAMES: u64 = 4;

impl Player {
    /// The frames that are missing, in order.
    pub fn missing(&self, now: Instant) -> Vec<Missing> {
        let now = self.now.max(now);
        match self.phase {
            Phase::Playing { next } if !self.is_over(next) => {
                let in_time = self.first_in_time(now - self.cuts.slack());
                let from = next.max(in_time.unwrap_or(next));
                self.holes(from, from, now)
            }
            Phase::Joining { .. } if self.state.is_none_or(|state| state == State::Playing) => {
                let Some(first) = self.first_in_time(now + JOIN_REPAIR_TIME) else {
                    return Vec::new();
                };
                let first = first.max(self.floor);
                let begin = self.runs.first_of(first).unwrap_or_default();
                let from = first.minus(PREROLL).max(begin).max(self.floor);
                self.holes(from, first, now)
            }
            _ => Vec::new(),
        }
    }

    /// Whether this packet carries a frame that has not arrived and can still be played.
    pub fn awaits(&self, packet: &MediaPacket<'_>) -> bool {
        let index = self.numbering.index(packet.element.index_high, packet.seq);
        let is_undecided = self.next().is_none_or(|next| index >= next);
        packet.station == self.station() && is_undecided && !self.frames.contains(index)
    }

    /// Handles a packet that did not arrive in the stream: a repair, or a frame from the local copy.
    ///
    /// # Errors
    /// Returns why the packet was rejected, which has already been counted.
    pub fn handle_repair(
        &mut self,
        packet: &MediaPacket<'_>,
        via: Via,
        arrived: Instant,
        now: Instant,
    ) -> Result<(), Rejection> {
        self.tick(now);
        let head = self
            .place(packet, arrived.min(self.now))
            .map(|head| Head { via, ..head });
        let result = head.and_then(|head| self.take_repair(head, packet.payload));
        self.reject(result)
    }

    /// The frames from `from` onwards that were sent and are missing. Those before `first` are only needed as pre-roll.
    fn holes(&self, from: FrameIndex, first: FrameIndex, now: Instant) -> Vec<Missing> {
        let tunes_in = matches!(self.phase, Phase::Joining { .. }) && self.awaited.is_none();
        let overdue_after = OVERDUE_AFTER.min(self.wait() / 2);
        // While the stream arrives, later frames are in a queue behind it. Their repairs would wait in the same queue, and lengthen it.
        let is_silent = now.since(self.streamed_at) >= overdue_after;
        let overdue = self.index_at(now - overdue_after);
        let latest = self.last_sent().max(overdue.filter(|_| is_silent));
        let (Some(latest), Some(due)) = (latest, self.index_at(now + MAX_AHEAD)) else {
            return Vec::new();
        };
        let usual = self.usual_delay();
        let is_missing = |index: FrameIndex| index >= from && !self.frames.contains(index);
        (from.0..=latest.min(due).0.min(from.0 + CAPACITY as u64))
            .map(FrameIndex)
            .filter(|index| is_missing(*index))
            .filter_map(|index| {
                let play_at = self.play_time(index.max(first))?;
                let due = play_at - self.wait();
                let play_at = play_at + self.cuts.grace(index);
                let late_at = due + usual;
                // Reordering affects single packets, so a gap of several frames is a loss.
                let with_others = is_missing(index.plus(1)) || is_missing(index.minus(1));
                let is_lost = with_others && self.high > Some(index) && late_at <= now;
                let is_overdue = overdue.is_some_and(|overdue| index <= overdue);
                let is_backlog = tunes_in || self.cuts.is_backlog(index);
                let at_once = is_backlog || is_lost || is_overdue;
                let missing = Missing {
                    index,
                    late_at,
                    play_at,
                    at_once,
                    is_backlog,
                };
                (play_at > now).then_some(missing)
            })
            .collect()
    }

    /// The newest frame that is known to have been on air.
    fn last_sent(&self) -> Option<FrameIndex> {
        let named = self.leader_next.and_then(|next| next.0.checked_sub(1));
        self.high.max(named.map(FrameIndex))
    }

    /// The usual spread of arrival times above the minimum delay, capped to leave time for a repair request.
    fn usual_delay(&self) -> Duration {
        // If delays are uniform up to some limit, their mean difference (the jitter) is a third of that limit.
        let jitter = Duration::from_micros(self.jitter_us());
        (jitter * 3).min(self.wait() / 2)
    }

    /// Whether the last run has been played to its end.
    fn is_over(&self, next: FrameIndex) -> bool {
        self.runs.slot_past_end(next).is_some()
    }

    /// The frame that is due at `at`, or was the last one due before.
    fn index_at(&self, at: Instant) -> Option<FrameIndex> {
        let station_us = self.clock.station_us(at)?;
        self.runs.index_at(Slot(station_us / FRAME_MICROS))
    }

    /// The first frame whose play time has not come at `at`.
    fn first_in_time(&self, at: Instant) -> Option<FrameIndex> {
        self.clock.offset_us()?;
        let played = self.index_at(at - self.wait());
        // Before the first frame is played, that one is still in time.
        played.map_or_else(|| self.runs.begin(), |played| Some(played.plus(1)))
    }

    /// Where to start if earlier frames were fetched: the earliest frame from which only a few, which may still arrive, are missing.
    pub(super) fn fetched_start(&self, low: FrameIndex) -> Option<FrameIndex> {
        let is_fetched = self
            .frames
            .info(low)
            .is_some_and(|info| info.via != Via::Stream);
        let high = self.last_sent().filter(|_| is_fetched)?;
        let first = self.first_in_time(self.now - FRAME)?.max(low);
        let mut missing = 0;
        let mut in_a_row = 0;
        let mut start = first.max(high.plus(1));
        for index in (first.0..=high.0).rev().map(FrameIndex) {
            if self.frames.contains(index) {
                in_a_row += 1;
            } else {
                missing += 1;
                in_a_row = 0;
            }
            if missing * MISSING_ONE_IN > high.plus(1).since(index) {
                break;
            }
            if in_a_row >= FIRST_FRAMES {
                start = index;
            }
        }
        Some(start)
    }

    fn take_repair(&mut self, head: Head, payload: &[u8]) -> Result<(), Rejection> {
        let index = head.index;
        match self.phase {
            Phase::Joining { .. } | Phase::Playing { .. } => {}
            // The repair was requested before the player went off air, or belongs to a station that was never heard.
            Phase::Searching | Phase::OffAir { .. } | Phase::Finished => return Ok(()),
        }
        if index < self.floor {
            return Err(Rejection::TooOld(index));
        }
        let fit = self.runs.fit(index, head.idle, head.marker);
        if fit == Fit::Unknown || self.is_early(head.slot(), head.arrived) {
            return Err(Rejection::Timestamp(index));
        }
        if !self.in_window(index) {
            return Err(Rejection::TooFar(index));
        }
        self.keep(head, payload)
    }
}
