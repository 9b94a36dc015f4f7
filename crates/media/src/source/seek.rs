//! Seeking in a file: to an exact sample for playing, and roughly but cheaply for a survey.
//!
//! Containers disagree on whether timestamps count the encoder's delay. An exact seek therefore compares two timestamps: that of the second
//! packet, whose position is known, and that of the second packet after the seek.

use symphonia::core::formats::well_known::{FORMAT_ID_MKV, FORMAT_ID_OGG};
use symphonia::core::formats::{SeekMode, SeekTo};
use symphonia::core::units::Timestamp;

use super::{Source, State, Step};
use crate::guard::guarded;

/// A start within this many seconds is reached by decoding.
const NEAR_S: u64 = 5;
/// Seconds that a lossy decoder needs to reach the state that it would have had without a seek.
const RUN_UP_S: u64 = 1;
/// symphonia's seek in Matroska miscounts the time within the cluster that it finds, and so passes on to the next one. A cluster lasts
/// less than this many seconds.
const CLUSTER_S: u64 = 34;
/// The error of the difference between two rounded timestamps, in ticks.
const ROUNDING_TICKS: i64 = 2;
/// After a jump in an Ogg file, this much may still come from the old position or from a page with wrong timestamps, in bytes.
const MAX_STALE_BYTES: usize = 192 << 10;

impl Source {
    /// Seeks to shortly before the window, if that is far ahead and the file allows it. The first packet there is then in `planes`.
    pub(super) fn seek_to_window(&mut self) {
        let rate = u64::from(self.playing.rate());
        let (near_s, run_up_s) = match self.format.format_info().format {
            FORMAT_ID_MKV => (2 * CLUSTER_S, CLUSTER_S),
            _ => (NEAR_S, RUN_UP_S),
        };
        if !matches!(self.state, State::Primed)
            || self.window.skip <= near_s * rate
            || !self.can_seek()
        {
            return;
        }
        let first = self.planes.first().map_or(0, Vec::len) as i64;
        let Some(second) = self.next_timestamp() else {
            return;
        };
        let wanted = i64::try_from(self.window.skip - run_up_s * rate).unwrap_or(i64::MAX);
        let target = second.saturating_add(self.ticks_of(wanted - first));
        let Some(reached) = self.seek(SeekMode::Accurate, target) else {
            return;
        };
        self.state = match guarded(|| self.step()) {
            Ok(Ok(Step::Decoded)) if self.spec == self.playing => State::Primed,
            Ok(Ok(Step::Decoded)) => self
                .adapt(&mut Vec::new())
                .map_or_else(State::Failed, |()| State::Primed),
            Ok(Ok(Step::End)) => self.truncation().map_or(State::Ended, State::Failed),
            Ok(Err(error)) => State::Failed(error),
            Err(cause) => State::Failed(self.broken(cause)),
        };
        let length = self.planes.first().map_or(0, Vec::len) as i64;
        let distance = |ticks: i64, source: &Source| source.samples_between(second, ticks, length);
        let passed = match self.next_timestamp() {
            Some(next) => distance(next, self).saturating_sub(length),
            None => distance(reached, self),
        };
        let position = u64::try_from(passed.saturating_add(first)).unwrap_or(0);
        self.window.skip = self.window.skip.saturating_sub(position);
        self.skipped_seconds = 0.0;
    }

    /// Moves to about this `share` of the file, which lasts `seconds`. Returns false if that has failed.
    pub(super) fn seek_roughly(&mut self, share: f64, seconds: f64) -> bool {
        if self.is_ogg() {
            return self.jump_in_ogg(share);
        }
        let samples = share * seconds * f64::from(self.playing.rate());
        self.seek(SeekMode::Coarse, self.ticks_of(samples as i64))
            .is_some()
    }

    /// Whether the input is a file, and its reader can seek. symphonia's seek may never return if an Ogg file has several tracks.
    pub(super) fn can_seek(&self) -> bool {
        self.gauge.is_some() && !(self.is_ogg() && self.format.tracks().len() > 1)
    }

    pub(super) fn is_ogg(&self) -> bool {
        self.format.format_info().format == FORMAT_ID_OGG
    }

    /// Seeks to a timestamp, and returns the one that was reached.
    fn seek(&mut self, mode: SeekMode, ticks: i64) -> Option<i64> {
        let to = SeekTo::Timestamp {
            ts: Timestamp::new(ticks),
            track_id: self.chosen.track_id,
        };
        let reached = guarded(|| self.format.seek(mode, to)).ok()?.ok()?;
        self.ahead.clear();
        self.chosen.decoder.reset();
        Some(reached.actual_ts.get())
    }

    /// Ogg has no index, and a bisection reads ten times as much as an excerpt. Its reader finds the next page by itself after a jump.
    fn jump_in_ogg(&mut self, share: f64) -> bool {
        let Some(gauge) = &self.gauge else {
            return false;
        };
        gauge.jump_to((gauge.file_bytes() as f64 * share) as u64);
        self.ahead.clear();
        self.chosen.decoder.reset();
        let gap = self
            .ticks_of(i64::from(self.playing.rate() / 2))
            .unsigned_abs();
        let mut last = None;
        let mut bytes = 0;
        while let Ok(Ok(Some(packet))) = self.next_packet() {
            let ticks = packet.pts.get();
            bytes += packet.data.len();
            if bytes > MAX_STALE_BYTES
                || last
                    .replace(ticks)
                    .is_some_and(|last| ticks.abs_diff(last) > gap)
            {
                return true;
            }
        }
        false
    }

    /// The timestamp of the next packet, which stays unread.
    fn next_timestamp(&mut self) -> Option<i64> {
        let next = self.next_packet();
        let ticks = match &next {
            Ok(Ok(Some(packet))) => Some(packet.pts.get()),
            _ => None,
        };
        self.ahead.push_front(next);
        ticks
    }

    /// The samples between two timestamps. If those are rounded, the result is a whole number of packets of `length` where possible.
    fn samples_between(&self, from: i64, to: i64, length: i64) -> i64 {
        let samples = self.samples_of(to.saturating_sub(from));
        if self.samples_in(0).is_some() || length == 0 {
            return samples;
        }
        let whole = samples.saturating_add(length / 2) / length * length;
        if whole.abs_diff(samples) <= self.samples_of(ROUNDING_TICKS).unsigned_abs() {
            whole
        } else {
            samples
        }
    }

    fn samples_of(&self, ticks: i64) -> i64 {
        (ticks as f64 * self.samples_per_tick()).round() as i64
    }

    fn ticks_of(&self, samples: i64) -> i64 {
        (samples as f64 / self.samples_per_tick()) as i64
    }

    fn samples_per_tick(&self) -> f64 {
        self.chosen.time_base.map_or(1.0, |base| {
            f64::from(self.playing.rate()) * f64::from(base.numer.get())
                / f64::from(base.denom.get())
        })
    }
}
