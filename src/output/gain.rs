//! A speaker's channel and volume. The gain is ramped over 50 ms so that a change does not click.

use lanradio_wire::room::Volume;
use lanradio_wire::site::Channel;

/// Samples of one channel, at 48 kHz, from silence to full volume.
const RAMP: f32 = 2_400.0;

/// What samples are multiplied by.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Gain {
    now: f32,
    to: f32,
    step: f32,
    pub(crate) channel: Channel,
}

impl Gain {
    /// A volume in per cent from the first sample on; 100 leaves samples as they are, bit for bit.
    pub(crate) fn new(percent: u16) -> Gain {
        let gain = f32::from(percent) / 100.0;
        Gain {
            now: gain,
            to: gain,
            step: 0.0,
            channel: Channel::Stereo,
        }
    }

    /// Another volume from now on.
    pub(crate) fn set(&mut self, volume: Volume) {
        self.to = match volume.is_muted {
            true => 0.0,
            false => f32::from(volume.percent) / 100.0,
        };
        self.step = (self.to - self.now).abs() / RAMP;
    }

    /// Brings interleaved stereo samples to their channel and volume.
    pub(crate) fn apply(&mut self, samples: &mut [f32]) {
        let pairs = samples.as_chunks_mut().0.iter_mut();
        match self.channel {
            Channel::Stereo => {}
            Channel::Mono => {
                pairs.for_each(|pair: &mut [f32; 2]| *pair = [(pair[0] + pair[1]) / 2.0; 2])
            }
            Channel::Left => pairs.for_each(|pair| pair[1] = pair[0]),
            Channel::Right => pairs.for_each(|pair| pair[0] = pair[1]),
        }
        if self.now == self.to {
            // Nearly always; here no sample waits for the one before it.
            return samples.iter_mut().for_each(|sample| *sample *= self.to);
        }
        for pair in samples.chunks_mut(2) {
            let left = self.to - self.now;
            self.now = match left.abs() <= self.step {
                true => self.to,
                false => self.now + self.step.copysign(left),
            };
            pair.iter_mut().for_each(|sample| *sample *= self.now);
        }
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
