//! Detection of *dead air*: a radio whose studio has failed, and whose server keeps sending silence or faint noise.
//!
//! The sound is measured before its gain, which would lift the noise.

use crate::sources::live::silence::Silence;
use lanradio_media::SAMPLE_RATE;

/// The quietest passages of music are some 10 dB louder.
const NO_SOUND: Silence = Silence::Below { dbfs: -60.0 };
/// The interleaved samples that are measured together: half a second, over which noise evens out.
const BLOCK_VALUES: usize = SAMPLE_RATE as usize;
/// A radio has failed after this many seconds without sound. A pause between two movements is shorter.
pub(super) const DEAD_AFTER_S: u32 = 30;

/// The time for which a radio has had no sound, across its connections.
#[derive(Default)]
pub(super) struct DeadAir {
    block: Vec<f32>,
    silent_blocks: u32,
}

impl DeadAir {
    /// Measures the next interleaved stereo samples.
    pub(super) fn handle_samples(&mut self, samples: &[f32]) {
        self.block.extend_from_slice(samples);
        while let Some(block) = self.block.get(..BLOCK_VALUES) {
            self.silent_blocks = if NO_SOUND.covers(block) {
                self.silent_blocks.saturating_add(1)
            } else {
                0
            };
            self.block.drain(..BLOCK_VALUES);
        }
    }

    /// True from [`DEAD_AFTER_S`] without sound until the sound returns.
    pub(super) fn is_dead(&self) -> bool {
        self.silent_blocks >= 2 * DEAD_AFTER_S
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_dead_after(radio: &mut DeadAir, seconds: u32, dbfs: f32) -> bool {
        let peak = 10_f32.powf(dbfs / 20.0);
        let tenth = [peak, peak, -peak, -peak].repeat(SAMPLE_RATE as usize / 20);
        for _ in 0..10 * seconds {
            radio.handle_samples(&tenth);
        }
        radio.is_dead()
    }

    #[test]
    fn silence_and_faint_noise_are_dead_air_until_the_sound_returns() {
        for dbfs in [f32::NEG_INFINITY, -62.0] {
            let radio = &mut DeadAir::default();
            assert!(!is_dead_after(radio, DEAD_AFTER_S - 1, dbfs));
            assert!(is_dead_after(radio, 1, dbfs));
            assert!(!is_dead_after(radio, 1, -20.0));
            assert!(!is_dead_after(radio, 2, dbfs));
        }
    }

    #[test]
    fn quiet_passage_is_sound() {
        let radio = &mut DeadAir::default();
        assert!(!is_dead_after(radio, DEAD_AFTER_S + 1, -57.0));
    }
}
