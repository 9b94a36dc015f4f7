//! Choice among the two channels of an input device.
//!
//! An audio interface with two microphone sockets appears as one stereo device, so a single microphone is on one side only.

/// What is sent of an input's two channels.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum InputChannel {
    /// Both, each on its own side.
    #[default]
    Stereo,
    /// The first, on both sides.
    Left,
    /// The second, on both sides.
    Right,
    /// The mean of both, on both sides.
    Mono,
}

impl InputChannel {
    /// Applies the choice to interleaved stereo samples.
    pub(crate) fn apply(self, samples: &mut [f32]) {
        for pair in samples.as_chunks_mut::<2>().0 {
            let sample = match self {
                InputChannel::Stereo => return,
                InputChannel::Left => pair[0],
                InputChannel::Right => pair[1],
                InputChannel::Mono => (pair[0] + pair[1]) / 2.0,
            };
            pair.fill(sample);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chosen_channel_is_on_both_sides() {
        for (channel, expected) in [
            (InputChannel::Stereo, [0.5, 0.0, 1.0, -0.5]),
            (InputChannel::Left, [0.5, 0.5, 1.0, 1.0]),
            (InputChannel::Right, [0.0, 0.0, -0.5, -0.5]),
            (InputChannel::Mono, [0.25; 4]),
        ] {
            let mut samples = [0.5, 0.0, 1.0, -0.5];
            channel.apply(&mut samples);
            assert_eq!(samples, expected, "{channel:?}");
        }
    }
}
