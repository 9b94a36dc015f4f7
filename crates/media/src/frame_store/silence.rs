//! Detection of encoded frames that are too faint to be heard in a room.
//!
//! The packets are examined rather than the file, so any node can do it, for a song from any release or from a resident's disk.

use std::ops::Range;

use crate::opus::{Decoder, FRAME_VALUES};

/// The mean square of the loudest frame that counts as inaudible: −48 dBFS, which is about 30 dB below levelled music.
const INAUDIBLE_POWER: f32 = 1.6e-5;
/// A new decoder needs this many frames before its level is right, because Opus predicts each frame's energy from the last.
const RUN_UP_FRAMES: u64 = 8;

/// These `frames` without the inaudible ones at either end. One that is missing or damaged counts as audible.
pub(super) fn audible<'a>(
    packet: impl Fn(u64) -> Option<&'a [u8]>,
    frames: Range<u64>,
) -> Option<Range<u64>> {
    let Ok(mut decoder) = Decoder::new() else {
        return Some(frames);
    };
    let mut samples = [0.0; FRAME_VALUES];
    let mut audible: Option<Range<u64>> = None;
    for k in frames.start.saturating_sub(RUN_UP_FRAMES)..frames.end {
        let is_decoded =
            packet(k).is_some_and(|packet| decoder.decode(packet, &mut samples).is_ok());
        let power = samples.iter().map(|sample| sample * sample).sum::<f32>() / FRAME_VALUES as f32;
        if k >= frames.start && (!is_decoded || power > INAUDIBLE_POWER) {
            audible.get_or_insert(k..k).end = k + 1;
        }
    }
    audible
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::opus::{Encoder, EncoderConfig, MAX_PACKET_BYTES};

    /// A tone of 20 frames, followed by 40 frames of the same tone with the amplitude `tail`.
    fn song(tail: f32) -> Vec<Vec<u8>> {
        let mut encoder = Encoder::new(EncoderConfig::default()).unwrap();
        let mut packet = [0; MAX_PACKET_BYTES];
        let encode = |k| {
            let amplitude = if k < 20 { 0.2 } else { tail };
            let tone = |n: usize| amplitude * (std::f32::consts::TAU * (n / 2) as f32 / 48.0).sin();
            let frame = Vec::from_iter((0..FRAME_VALUES).map(tone));
            let length = encoder.encode(&frame, &mut packet).unwrap();
            packet[..length].to_vec()
        };
        (0..60).map(encode).collect()
    }

    #[test]
    fn ending_is_inaudible_from_30_db_below_levelled_music() {
        for (tail, expected) in [
            (0.0, 20..=22),
            (0.000_3, 20..=22),
            (0.004, 20..=22),
            (0.008, 59..=59),
        ] {
            let song = song(tail);
            let packet = |k: u64| song.get(k as usize).map(Vec::as_slice);
            let last = audible(packet, 10..60).unwrap().end - 1;
            assert!(expected.contains(&last), "{tail}: {last}");
            assert_eq!(audible(packet, 35..60).is_some(), last == 59, "{tail}");
        }
    }

    #[test]
    fn missing_frame_is_not_taken_for_silence() {
        let song = song(0.0);
        let packet = |k: u64| song.get(k as usize).filter(|_| k != 45).map(Vec::as_slice);
        assert_eq!(audible(packet, 40..60), Some(45..46));
    }
}
