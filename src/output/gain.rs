//! A speaker's channel and volume. The gain is ramped over 50 ms so that a change does not click.

use lanradio_wire::room::Volume;
use lanradio_wire::site::Channel;

/// The length of a gain ramp in samples per channel: 50 ms at 48 kHz.
const RAMP: f32 = 2_400.0;

/// The channel selection and gain that are applied to samples.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Gain {
    current: f32,
    target: f32,
    step: f32,
    pub(crate) channel: Channel,
}

impl Gain {
    /// Starts at a volume in per cent, without a ramp. At 100, samples are unchanged bit for bit.
    pub(crate) fn new(percent: u16) -> Gain {
        let gain = f32::from(percent) / 100.0;
        Gain {
            current: gain,
            target: gain,
            step: 0.0,
            channel: Channel::Stereo,
        }
    }

    /// Starts a ramp to a new volume.
    pub(crate) fn set(&mut self, volume: Volume) {
        self.set_factor(factor(volume));
    }

    /// Starts a ramp to a new gain.
    pub(crate) fn set_factor(&mut self, target: f32) {
        self.target = target;
        // A smaller step could be lost in rounding, so that the ramp would never end.
        self.step = ((target - self.current).abs() / RAMP).max(2.0 * f32::EPSILON);
    }

    /// Ends the ramp at once, which is inaudible while nothing plays.
    pub(crate) fn settle(&mut self) {
        self.current = self.target;
    }

    /// The gain after the last sample.
    pub(crate) fn current(&self) -> f32 {
        self.current
    }

    /// Applies the channel selection and the gain to interleaved stereo samples.
    pub(crate) fn apply(&mut self, samples: &mut [f32]) {
        let (pairs, _) = samples.as_chunks_mut::<2>();
        match self.channel {
            Channel::Stereo => {}
            Channel::Mono => {
                for pair in pairs {
                    *pair = [(pair[0] + pair[1]) / 2.0; 2];
                }
            }
            Channel::Left => {
                for pair in pairs {
                    pair[1] = pair[0];
                }
            }
            Channel::Right => {
                for pair in pairs {
                    pair[0] = pair[1];
                }
            }
        }
        if self.current == self.target {
            // The usual case, in which no sample depends on the previous one.
            for sample in samples {
                *sample *= self.target;
            }
            return;
        }
        for pair in samples.chunks_mut(2) {
            let remaining = self.target - self.current;
            self.current = if remaining.abs() <= self.step {
                self.target
            } else {
                self.current + self.step.copysign(remaining)
            };
            for sample in pair {
                *sample *= self.current;
            }
        }
    }
}

/// The gain of a volume.
pub(crate) fn factor(volume: Volume) -> f32 {
    if volume.is_muted {
        0.0
    } else {
        f32::from(volume.percent) / 100.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_channel_or_their_mean_plays_on_both_sides() {
        for (channel, expected) in [
            (Channel::Stereo, [0.5, -0.25]),
            (Channel::Mono, [0.125; 2]),
            (Channel::Left, [0.5; 2]),
            (Channel::Right, [-0.25; 2]),
        ] {
            let mut samples = [0.5, -0.25];
            Gain {
                channel,
                ..Gain::new(100)
            }
            .apply(&mut samples);
            assert_eq!(samples, expected);
        }
    }

    #[test]
    fn a_change_takes_50_ms_and_has_no_step() {
        let mut gain = Gain::new(100);
        let mut before = [0.3, -0.7];
        gain.apply(&mut before);
        assert_eq!(before, [0.3, -0.7]);
        let volume = |percent, is_muted| Volume { percent, is_muted };
        for (volume, end) in [
            (volume(50, false), 0.5),
            (volume(50, true), 0.0),
            (volume(200, false), 2.0),
        ] {
            gain.set(volume);
            let mut block = vec![1.0; 2 * 2_500];
            gain.apply(&mut block);
            let left: Vec<f32> = block.iter().step_by(2).copied().collect();
            let steepest = left.windows(2).map(|two| (two[1] - two[0]).abs());
            assert!(steepest.fold(0.0, f32::max) < 0.001, "{volume:?}");
            assert!((left[2_300] - end).abs() > 1e-6, "{volume:?}: too soon");
            assert_eq!(left[2_450], end, "{volume:?}");
        }
    }
}
