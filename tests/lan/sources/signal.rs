//! Test signals, and a listener whose output a test can follow.
//!
//! The music is a steadily rising tone, so its pitch gives its position.

use std::f64::consts::TAU;
use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use testkit::measure::percentile;
use testkit::sound::{raw_samples, strength, wav};
use testkit::{Process, Studio, run};

/// The number of interleaved samples in a second, and in a frame.
pub(crate) const SECOND: usize = 96_000;
pub(crate) const FRAME: usize = 1_920;
/// A room is checked after every 100 ms of sound, for at most 30 s.
const MAX_CHECKS: usize = 300;
const LOWEST_HZ: f64 = 1_000.0;
const HZ_A_SECOND: f64 = 100.0;

/// Writes `seconds` of the rising tone to `path`.
pub(crate) fn rising(path: &Path, seconds: usize) {
    let value = |n| {
        let t = (n / 2) as f64 / 48_000.0;
        (8_000.0 * (TAU * t * (LOWEST_HZ + HZ_A_SECOND * t / 2.0)).sin()) as i16
    };
    std::fs::write(
        path,
        wav(
            48_000,
            &(0..seconds * SECOND).map(value).collect::<Vec<_>>(),
            &[],
        ),
    )
    .unwrap();
}

/// The position in the music, in seconds, at the middle of each tenth of a second. Lower tones and silence give negative values.
pub(crate) fn positions(sound: &[i16]) -> Vec<f64> {
    let position = |tenth: &[i16]| {
        let left: Vec<f64> = tenth
            .iter()
            .step_by(2)
            .map(|value| f64::from(*value))
            .collect();
        let rises = left
            .windows(2)
            .enumerate()
            .filter(|(_, two)| two[0] < 0.0 && two[1] >= 0.0);
        let times: Vec<f64> = rises
            .map(|(n, two)| (n as f64 + two[0] / (two[0] - two[1])) / 48_000.0)
            .collect();
        match times[..] {
            [first, .., last] if !tenth.chunks(FRAME / 4).any(is_silent) => {
                ((times.len() - 1) as f64 / (last - first) - LOWEST_HZ) / HZ_A_SECOND
            }
            _ => -1.0,
        }
    };
    sound
        .as_chunks::<{ SECOND / 10 }>()
        .0
        .iter()
        .map(|chunk| position(chunk))
        .collect()
}

/// The start and end positions of each stretch in which the music plays without a gap or a jump.
pub(crate) fn stretches(sound: &[i16]) -> Vec<(f64, f64)> {
    let positions = positions(sound);
    let runs = positions
        .chunk_by(|one, next| (next - one - 0.1).abs() < 0.01)
        .filter(|run| run.len() > 2);
    runs.map(|run| (run[0] - 0.05, run[run.len() - 1] + 0.05))
        .collect()
}

/// Asserts that `sound` is a single stretch of at least `seconds`.
#[track_caller]
pub(crate) fn assert_unbroken(sound: &[i16], seconds: f64) {
    let stretches = stretches(sound);
    assert!(
        matches!(stretches[..], [(from, to)] if to - from >= seconds),
        "{stretches:.2?}"
    );
}

pub(crate) fn is_silent(sound: &[i16]) -> bool {
    sound.iter().all(|value| value.unsigned_abs() < 100)
}

/// The level of the tone at `hz` in each frame.
pub(crate) fn levels(sound: &[i16], hz: f64) -> Vec<f64> {
    sound
        .as_chunks::<FRAME>()
        .0
        .iter()
        .map(|frame| strength(frame, hz))
        .collect()
}

/// A standby whose sound the test follows.
pub(crate) struct Room(pub(crate) Process);

impl Room {
    pub(crate) fn new(studio: &Studio) -> Room {
        Room(studio.listener("listen --output -"))
    }

    /// A room that never takes over, so that a stall of the sender only delays frames.
    pub(crate) fn without_standby(studio: &Studio) -> Room {
        Room(studio.listener("listen --output - --no-standby"))
    }

    pub(crate) fn heard(&self) -> Vec<i16> {
        raw_samples(&self.0.stdout())
    }

    /// Waits until the room has played another `seconds`.
    pub(crate) fn hear(&self, seconds: f64) {
        self.0
            .wait_stdout_bytes(self.0.stdout().len() + (seconds * 2.0 * SECOND as f64) as usize);
    }

    /// Waits until, from now on, this tone is present (or absent) for 100 ms.
    #[track_caller]
    pub(crate) fn await_tone(&self, hz: f64, sounds: bool) {
        let mut from = self.0.stdout().len() / 4 * 4;
        let mut in_a_row = 0;
        let comes = (0..MAX_CHECKS).any(|_| {
            self.hear(0.1);
            let levels = levels(&raw_samples(&self.0.stdout()[from..]), hz);
            from += levels.len() * 2 * FRAME;
            levels.iter().any(|level| {
                in_a_row = if (*level > 2_000.0) == sounds {
                    in_a_row + 1
                } else {
                    0
                };
                in_a_row == 5
            })
        });
        assert!(comes, "{hz} Hz, {sounds}: {}", self.0.stderr());
    }

    /// The median level of a tone over the last second, which a short gap does not change.
    pub(crate) fn level(&self, hz: f64) -> f64 {
        let bytes = self.0.stdout();
        let from = (bytes.len() / 4 * 4).saturating_sub(2 * SECOND);
        percentile(&levels(&raw_samples(&bytes[from..]), hz), 50.0)
    }

    /// Waits until `are_right` accepts the [levels](Room::level) of the tones that it asks for.
    #[track_caller]
    pub(crate) fn await_levels(&self, what: &str, are_right: impl Fn(&dyn Fn(f64) -> f64) -> bool) {
        let comes = (0..MAX_CHECKS).any(|_| {
            self.hear(0.1);
            are_right(&|hz| self.level(hz))
        });
        assert!(comes, "never heard that {what}: {}", self.0.stderr());
    }
}

/// Writes `sound` in a loop at the pace of a sound card that is fast by `ppm`, until the pipe is closed. A piece of 10 ms is left out
/// whenever `stalls` returns true.
pub(crate) fn card(
    mut pipe: impl Write + Send + 'static,
    sound: &[i16],
    ppm: f64,
    stalls: impl Fn() -> bool + Send + 'static,
) {
    let bytes: Vec<u8> = sound.iter().flat_map(|value| value.to_le_bytes()).collect();
    std::thread::spawn(move || {
        let began = Instant::now();
        for (piece, n) in bytes.chunks(FRAME).cycle().zip(1..) {
            std::thread::sleep(
                Duration::from_secs_f64(f64::from(n) * 0.01 / (1.0 + ppm / 1e6))
                    .saturating_sub(began.elapsed()),
            );
            if !stalls() && pipe.write_all(piece).is_err() {
                return;
            }
        }
    });
}

/// Runs ffmpeg in the studio's folder, and returns its standard output.
pub(crate) fn ffmpeg(studio: &Studio, line: &str) -> Vec<u8> {
    run(Command::new("ffmpeg")
        .args(["-v", "error"])
        .args(line.split(' '))
        .current_dir(&studio.dir)
        .stdin(Stdio::null())
        .env_remove("http_proxy"))
    .stdout
}

/// An HTTP client that uses no proxy and accepts any status.
pub(crate) fn client() -> ureq::Agent {
    ureq::Agent::config_builder()
        .proxy(None)
        .http_status_as_error(false)
        .build()
        .into()
}
