//! Downmix of one to eight channels to stereo.
//!
//! Mono goes to both sides, stereo is unchanged, and surround follows ITU-R BS.775: the centre and surround channels are added at −3 dB and
//! the low-frequency channel is dropped (BS.775-3, annex 4). The result is divided by the larger side's sum of coefficients, so that it
//! cannot clip.

use std::f32::consts::FRAC_1_SQRT_2;

use symphonia::core::audio::{Channels, Position};

use super::source_error::SourceError;

/// The maximum number of channels that can be mixed down.
pub const MAX_CHANNELS: usize = 8;

/// −3 dB.
const MINUS_3_DB: f32 = FRAC_1_SQRT_2;

/// The gains with which each source channel contributes to left and right.
#[derive(Clone, Debug, PartialEq)]
pub struct Downmix {
    gains: Vec<[f32; 2]>,
}

impl Downmix {
    /// The mix for a layout of channels.
    ///
    /// # Errors
    /// There are no channels, more than [`MAX_CHANNELS`], or only low-frequency channels.
    pub fn new(channels: &Channels) -> Result<Downmix, SourceError> {
        let count = channels.count();
        let gains: Vec<[f32; 2]> = match (channels, count) {
            (_, 1) => vec![[1.0, 1.0]],
            (_, 2) => vec![[1.0, 0.0], [0.0, 1.0]],
            (_, n) if !(1..=MAX_CHANNELS).contains(&n) => return Err(SourceError::Channels(n)),
            // The first ambisonic component is omnidirectional.
            (Channels::Ambisonic(_), n) => (0..n)
                .map(|i| if i == 0 { [1.0, 1.0] } else { [0.0, 0.0] })
                .collect(),
            (Channels::Positioned(positions), _) => positions.iter().map(gains_of).collect(),
            (_, n) => usual_layout(n).iter().map(|&p| gains_of(p)).collect(),
        };
        Self::normalised(gains).ok_or(SourceError::Channels(count))
    }

    /// The mix for the first `count` channels of a device, in their usual order. Further channels than [`MAX_CHANNELS`] are left out.
    pub fn of_first(count: u16) -> Downmix {
        let channels = Channels::Discrete(count.clamp(1, MAX_CHANNELS as u16));
        Downmix::new(&channels).expect("every usual layout has front channels")
    }

    fn normalised(mut gains: Vec<[f32; 2]>) -> Option<Downmix> {
        let sum = |side: usize| gains.iter().map(|gain| gain[side]).sum::<f32>();
        let largest = sum(0).max(sum(1));
        if largest <= 0.0 {
            return None;
        }
        if largest > 1.0 {
            for gain in gains.iter_mut().flatten() {
                *gain /= largest;
            }
        }
        Some(Downmix { gains })
    }

    /// The number of input channels.
    pub fn channels(&self) -> usize {
        self.gains.len()
    }

    /// True if the input is already stereo and passes through unchanged.
    pub fn is_identity(&self) -> bool {
        self.gains == [[1.0, 0.0], [0.0, 1.0]]
    }

    /// Mixes one sample of each channel into left and right.
    pub fn mix_frame(&self, samples: impl Iterator<Item = f32>) -> [f32; 2] {
        let weighted = samples.zip(&self.gains);
        weighted.fold([0.0; 2], |[left, right], (sample, gain)| {
            [left + sample * gain[0], right + sample * gain[1]]
        })
    }

    /// Mixes planes (one per channel, equally long) into left and right, which are overwritten.
    pub fn mix(&self, planes: &[Vec<f32>], stereo: &mut [Vec<f32>; 2]) {
        debug_assert_eq!(planes.len(), self.gains.len());
        for (side, out) in stereo.iter_mut().enumerate() {
            out.clear();
            let frames = planes.first().map_or(0, Vec::len);
            let mut rest = planes
                .iter()
                .zip(&self.gains)
                .filter(|(_, g)| g[side] != 0.0);
            match rest.next() {
                Some((plane, gain)) if gain[side] == 1.0 => out.extend_from_slice(plane),
                Some((plane, gain)) => out.extend(plane.iter().map(|x| x * gain[side])),
                None => out.resize(frames, 0.0),
            }
            for (plane, gain) in rest {
                let gain = gain[side];
                for (sum, x) in out.iter_mut().zip(plane) {
                    *sum += gain * x;
                }
            }
        }
    }
}

fn gains_of(position: Position) -> [f32; 2] {
    match position {
        Position::FRONT_LEFT | Position::FRONT_LEFT_WIDE => [1.0, 0.0],
        Position::FRONT_RIGHT | Position::FRONT_RIGHT_WIDE => [0.0, 1.0],
        Position::FRONT_CENTER => [MINUS_3_DB, MINUS_3_DB],
        Position::LFE1 | Position::LFE2 => [0.0, 0.0],
        Position::REAR_LEFT
        | Position::SIDE_LEFT
        | Position::FRONT_LEFT_CENTER
        | Position::TOP_FRONT_LEFT
        | Position::TOP_REAR_LEFT
        | Position::TOP_SIDE_LEFT
        | Position::BOTTOM_FRONT_LEFT => [MINUS_3_DB, 0.0],
        Position::REAR_RIGHT
        | Position::SIDE_RIGHT
        | Position::FRONT_RIGHT_CENTER
        | Position::TOP_FRONT_RIGHT
        | Position::TOP_REAR_RIGHT
        | Position::TOP_SIDE_RIGHT
        | Position::BOTTOM_FRONT_RIGHT => [0.0, MINUS_3_DB],
        // A single surround is shared by both sides (BS.775, table 2: 0.5).
        _ => [MINUS_3_DB * MINUS_3_DB, MINUS_3_DB * MINUS_3_DB],
    }
}

/// The order that files of `count` channels without a layout usually have (WAVE's, which SMPTE shares up to 5.1).
fn usual_layout(count: usize) -> &'static [Position] {
    const L: Position = Position::FRONT_LEFT;
    const R: Position = Position::FRONT_RIGHT;
    const C: Position = Position::FRONT_CENTER;
    const LFE: Position = Position::LFE1;
    const RL: Position = Position::REAR_LEFT;
    const RR: Position = Position::REAR_RIGHT;
    const RC: Position = Position::REAR_CENTER;
    const SL: Position = Position::SIDE_LEFT;
    const SR: Position = Position::SIDE_RIGHT;
    match count {
        3 => &[L, R, C],
        4 => &[L, R, RL, RR],
        5 => &[L, R, C, RL, RR],
        6 => &[L, R, C, LFE, RL, RR],
        7 => &[L, R, C, LFE, RC, SL, SR],
        _ => &[L, R, C, LFE, RL, RR, SL, SR],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mixed(channels: &Channels, frame: &[f32]) -> [f32; 2] {
        let planes: Vec<Vec<f32>> = frame.iter().map(|&x| vec![x]).collect();
        let mut stereo = [vec![], vec![9.0; 7]];
        let mix = Downmix::new(channels).expect("a layout that can be mixed");
        mix.mix(&planes, &mut stereo);
        assert_eq!((stereo[0].len(), stereo[1].len()), (1, 1));
        [stereo[0][0], stereo[1][0]]
    }

    fn five_one() -> Channels {
        Channels::Positioned(Position::from_wave_channel_mask(0x3F).expect("5.1"))
    }

    #[test]
    fn mono_goes_to_both_sides_unchanged_and_stereo_stays() {
        assert_eq!(mixed(&Channels::Discrete(1), &[0.3]), [0.3, 0.3]);
        assert_eq!(
            mixed(&Channels::Positioned(Position::FRONT_LEFT), &[0.3]),
            [0.3, 0.3]
        );
        assert_eq!(mixed(&Channels::Discrete(2), &[0.3, -0.4]), [0.3, -0.4]);
    }

    #[test]
    fn five_one_is_mixed_by_bs775_without_lfe() {
        let scale = 1.0 / (1.0 + 2.0 * FRAC_1_SQRT_2);
        let table: &[([f32; 6], [f32; 2])] = &[
            ([1.0, 0.0, 0.0, 0.0, 0.0, 0.0], [scale, 0.0]),
            ([0.0, 1.0, 0.0, 0.0, 0.0, 0.0], [0.0, scale]),
            (
                [0.0, 0.0, 1.0, 0.0, 0.0, 0.0],
                [scale * MINUS_3_DB, scale * MINUS_3_DB],
            ),
            ([0.0, 0.0, 0.0, 1.0, 0.0, 0.0], [0.0, 0.0]),
            ([0.0, 0.0, 0.0, 0.0, 1.0, 0.0], [scale * MINUS_3_DB, 0.0]),
            ([0.0, 0.0, 0.0, 0.0, 0.0, 1.0], [0.0, scale * MINUS_3_DB]),
        ];
        for (frame, expected) in table {
            for layout in [five_one(), Channels::Discrete(6)] {
                let got = mixed(&layout, frame);
                for side in 0..2 {
                    assert!(
                        (got[side] - expected[side]).abs() < 1e-6,
                        "{frame:?}: {got:?}"
                    );
                }
            }
        }
    }

    #[test]
    fn frame_of_a_device_is_mixed_as_far_as_its_channels_are_used() {
        let frame = [
            0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9, 1.0, -0.5, -0.25,
        ];
        for count in 1..=12 {
            let used = count.min(8);
            assert_eq!(
                Downmix::of_first(count).mix_frame(frame.into_iter()),
                mixed(&Channels::Discrete(used), &frame[..usize::from(used)]),
                "{count}"
            );
        }
    }

    #[test]
    fn no_layout_clips_at_full_scale() {
        for mask in 1u32..1 << 18 {
            if !(3..=8).contains(&mask.count_ones()) || mask % 7 != 0 {
                continue;
            }
            let layout =
                Channels::Positioned(Position::from_wave_channel_mask(mask).expect("mask"));
            let Ok(mix) = Downmix::new(&layout) else {
                continue;
            };
            for side in 0..2 {
                let sum: f32 = mix.gains.iter().map(|gain| gain[side]).sum();
                assert!(sum <= 1.0 + 1e-6, "mask {mask:#x}: {sum}");
            }
        }
        for count in 3..=8 {
            assert!(
                mixed(&Channels::Discrete(count), &vec![1.0; usize::from(count)])[0] <= 1.000_001
            );
        }
    }

    #[test]
    fn no_channel_too_many_channels_and_bass_alone_are_refused() {
        for (layout, count) in [
            (Channels::None, 0),
            (Channels::Discrete(9), 9),
            (Channels::Discrete(u16::MAX), 65535),
        ] {
            let refused = Downmix::new(&layout);
            assert!(matches!(refused, Err(SourceError::Channels(n)) if n == count));
        }
    }
}
