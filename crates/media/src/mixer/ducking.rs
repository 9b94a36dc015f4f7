//! Deeper ducking for music that would drown the voice.
//!
//! The timeline ducks by a fixed amount, which suits normalised music. Live sound and music that is sent with `--no-loudness` can be far
//! louder. The mixer then raises the timeline's gain to a power above one. That stretches its ramps in dB, so the music still returns to
//! its full level exactly where the mixing ends.

/// The music stays this far below the voice: 12 dB, as a ratio of powers.
const MARGIN: f32 = 16.0;
/// The mean square of normalised speech: −23 dB. A quieter voice does not push the music down any further.
const NORMAL_POWER: f32 = 0.005;
/// Quieter frames of the voice are pauses: −45 dB.
const PAUSE_POWER: f32 = 3e-5;
/// The time constant of both averages, in frames: 1 s.
const AVERAGE_FRAMES: f32 = 50.0;
/// How much the exponent may grow in one frame: 6 dB, so that the first word is clear.
const DEEPEN: f32 = 0.4;
/// How much it may shrink in one frame: 0.3 dB.
const RELAX: f32 = 0.02;

/// Compares the music with the voice, for as long as the music is ducked.
#[derive(Default)]
pub struct Ducking {
    music: Average,
    voice: Average,
    /// What is added to the exponent at the beginning of the current frame, and at its end.
    extra: [f32; 2],
}

impl Ducking {
    /// Measures a frame of the music, before any gain.
    pub fn add_music(&mut self, frame: &[f32]) {
        self.music.add(mean_square(frame));
    }

    /// Moves on to a frame with the timeline's `gain`, and with this frame of a `voice` if one is speaking.
    pub fn advance(&mut self, gain: [f32; 2], voice: Option<&[f32]>) {
        if gain == [1.0; 2] {
            *self = Ducking::default();
        }
        let before = self.extra[1];
        self.extra = [before; 2];
        let Some(power) = voice.map(mean_square) else {
            return;
        };
        if power > PAUSE_POWER {
            self.voice.add(power);
        }
        let allowed = self.voice.power.max(NORMAL_POWER) / MARGIN;
        let needed_gain = (allowed / self.music.power).sqrt();
        let wanted = if needed_gain < gain[1] && gain[1] < 1.0 {
            needed_gain.ln() / gain[1].ln() - 1.0
        } else {
            0.0
        };
        self.extra[1] = wanted.clamp(before - RELAX, before + DEEPEN);
    }

    /// The gain to apply to the current frame, in place of the timeline's.
    pub fn deepen(&self, gain: [f32; 2]) -> [f32; 2] {
        [0, 1].map(|end| gain[end].powf(1.0 + self.extra[end]))
    }
}

/// A moving average that is exact from its first value on.
#[derive(Default)]
struct Average {
    power: f32,
    frames: f32,
}

impl Average {
    fn add(&mut self, power: f32) {
        self.frames = AVERAGE_FRAMES.min(self.frames + 1.0);
        self.power += (power - self.power) / self.frames;
    }
}

fn mean_square(frame: &[f32]) -> f32 {
    frame.iter().map(|value| value * value).sum::<f32>() / frame.len() as f32
}
