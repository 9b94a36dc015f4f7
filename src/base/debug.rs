//! Test hooks, available in debug builds only.
//!
//! They let a test reach states that take hours, need other hardware, or follow an internal fault: a station founded
//! shortly before both wrap-arounds, WAV files that are full after a few seconds, a sound device at a rate other than 48
//! kHz, an encoder that fails, and a group membership that is renewed often.

use std::time::Duration;

use lanradio_sys::random::RandomError;
use lanradio_wire::{FrameIndex, StationId};

/// A rule of the site that the simulation breaks on purpose, to show that an invariant notices.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flaw {
    /// An alarm that was only read from the disk counts as one that the node has witnessed.
    RestoredAlarmIsLive,
    /// Edits carry no time, so the busier side wins.
    EditsHaveNoTime,
    /// Two leaders do not compare their sides, and so ignore the number of rooms.
    #[cfg(debug_assertions)]
    SidesAreIgnored,
    /// After a power cut, a resident does not read its stored queue.
    QueueIsForgotten,
    /// Hardware clocks do not vote.
    HardwareClockIsUntrusted,
    /// Any node that founds a station yields to a neighbour with a passphrase.
    RoomYieldsToNeighbour,
    /// A node keeps its faults to itself.
    FaultsStayUnreported,
}

#[cfg(test)]
thread_local! {
    /// The flaw of all nodes that this thread simulates.
    pub(crate) static FLAW: std::cell::Cell<Option<Flaw>> = std::cell::Cell::default();
    /// See [`recording_frames`].
    pub(crate) static RECORDING_FRAMES: std::cell::Cell<Option<u64>> = std::cell::Cell::default();
}

/// Always false outside the unit tests.
#[cfg(not(test))]
pub(crate) const fn has_flaw(_: Flaw) -> bool {
    false
}

/// Whether the simulation on this thread has this flaw.
#[cfg(test)]
pub(crate) fn has_flaw(flaw: Flaw) -> bool {
    FLAW.get() == Some(flaw)
}

/// Always `None` outside the unit tests.
#[cfg(not(test))]
pub(crate) const fn recording_frames() -> Option<u64> {
    None
}

/// The length at which a radio's encoding is renewed, if the test on this thread has shortened it.
#[cfg(test)]
pub(crate) fn recording_frames() -> Option<u64> {
    RECORDING_FRAMES.get()
}

/// Returns a random id for a new station, and its first frame index.
///
/// # Errors
/// If the system has no random numbers.
#[cfg(not(debug_assertions))]
pub(crate) fn new_station(
    mut random: impl FnMut() -> Result<u64, RandomError>,
) -> Result<(StationId, FrameIndex), RandomError> {
    Ok((StationId(random()? as u32), FrameIndex(0)))
}

/// Returns a random id for a new station, and its first frame index.
///
/// The index is 0, unless `LANRADIO_DEBUG_WRAP_IN=K` is set. The sequence number then wraps after exactly K frames, and the timestamp wraps
/// in the second half of them.
///
/// # Errors
/// If the system has no random numbers.
#[cfg(debug_assertions)]
pub(crate) fn new_station(
    mut random: impl FnMut() -> Result<u64, RandomError>,
) -> Result<(StationId, FrameIndex), RandomError> {
    let asked = std::env::var("LANRADIO_DEBUG_WRAP_IN")
        .ok()
        .and_then(|text| text.parse::<u16>().ok());
    loop {
        let station = StationId(random()? as u32);
        let Some(frames) = asked.filter(|&frames| frames > 1) else {
            return Ok((station, FrameIndex(0)));
        };
        // 65,536 frames advance the timestamp by 15·2²² ticks, so each station id has 1,024 candidate indices. At K = 100, about one id in
        // sixty has one that fits.
        if let Some(first) = before_both_wraps(station, frames) {
            return Ok((station, first));
        }
    }
}

/// Always `None` in a release build.
#[cfg(not(debug_assertions))]
pub(crate) fn wav_limit() -> Option<u64> {
    None
}

/// The size in bytes at which a WAV file is full, if `LANRADIO_DEBUG_WAV_BYTES` overrides the format's limit.
#[cfg(debug_assertions)]
pub(crate) fn wav_limit() -> Option<u64> {
    std::env::var("LANRADIO_DEBUG_WAV_BYTES")
        .ok()
        .and_then(|text| text.parse().ok())
}

/// Does nothing in a release build.
#[cfg(not(debug_assertions))]
pub(crate) fn encoded(_frames: u64) {}

/// Panics in the encoder's thread after `LANRADIO_DEBUG_PANIC_AFTER` frames of a file, if that is set.
#[cfg(debug_assertions)]
pub(crate) fn encoded(frames: u64) {
    let asked = std::env::var("LANRADIO_DEBUG_PANIC_AFTER").ok();
    assert!(
        asked.is_none_or(|text| text != frames.to_string()),
        "asked for by a test"
    );
}

/// The rate in Hz at which to open a sound device. `None` selects the device's own rate.
#[cfg(not(debug_assertions))]
pub(crate) fn device_hz() -> Option<u32> {
    None
}

/// The rate in Hz at which to open a sound device, from `LANRADIO_DEBUG_DEVICE_HZ`. `None` selects the device's own rate.
#[cfg(debug_assertions)]
pub(crate) fn device_hz() -> Option<u32> {
    let asked = std::env::var("LANRADIO_DEBUG_DEVICE_HZ").ok()?;
    asked.parse().ok()
}

/// The interval for renewing multicast memberships. `None` selects the default.
#[cfg(not(debug_assertions))]
pub(crate) fn renewal() -> Option<Duration> {
    None
}

/// The interval for renewing multicast memberships, from `LANRADIO_DEBUG_RENEW_MS`. `None` selects the default.
#[cfg(debug_assertions)]
pub(crate) fn renewal() -> Option<Duration> {
    let asked = std::env::var("LANRADIO_DEBUG_RENEW_MS").ok()?;
    asked.parse().ok().map(Duration::from_millis)
}

#[cfg(debug_assertions)]
fn before_both_wraps(station: StationId, frames: u16) -> Option<FrameIndex> {
    use lanradio_wire::Slot;
    use lanradio_wire::ids::{FRAME_TICKS, Numbering};
    let numbering = Numbering::of(station);
    let to_seq_wrap = u64::from(station.first_seq().0.wrapping_neg().wrapping_sub(frames));
    let ticks = u64::from(frames) * FRAME_TICKS;
    let wraps_soon = |n: &u64| {
        let left = u64::from(numbering.timestamp(Slot(*n)).0.wrapping_neg());
        (ticks / 2..ticks).contains(&left)
    };
    (0..1024u64)
        .map(|step| to_seq_wrap + (step << 16))
        .find(wraps_soon)
        .map(FrameIndex)
}

#[cfg(test)]
#[cfg(debug_assertions)]
mod tests {
    use super::*;
    use lanradio_wire::Slot;
    use lanradio_wire::ids::Numbering;

    #[test]
    fn both_wraps_come_within_the_frames_asked_for() {
        let found: Vec<_> = (0..300)
            .filter_map(|ssrc| Some((ssrc, before_both_wraps(StationId(ssrc), 100)?)))
            .collect();
        assert!(!found.is_empty());
        for (ssrc, first) in found {
            let numbering = Numbering::of(StationId(ssrc));
            assert_eq!(numbering.seq(first.plus(100)).0, 0);
            assert!(
                numbering.timestamp(Slot(first.0 + 100)).0 < numbering.timestamp(Slot(first.0)).0
            );
        }
    }
}
