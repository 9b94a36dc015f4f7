//! Decoder for raw PCM that mutes input which is clearly not in the stated format.
//!
//! Samples read in the wrong format are usually full-scale noise. The guard passes the stream to `detect` in short windows, and replaces
//! wrong input with silence until the input is right again. It does no I/O and reads no clock.
//!
//! Good input is passed on as it arrives, without waiting for its window to fill, so the guard adds no delay. The exception is a step
//! between two samples that is far larger than any recent one, which is how noise begins. Such a step starts a new window, and that
//! window is held back until it has been judged.
//!
//! If a writer ends in the middle of a sample and the next one follows unnoticed, all later samples are shifted. So when good input turns
//! wrong, the guard first tries to realign it.

mod detect;
#[cfg(test)]
mod tests;

use super::sample_format::SampleFormat;
pub use detect::Guess;
use detect::Verdict;

/// A whole number of pairs in every format: 8.7 ms of CD audio, and enough samples for stable statistics.
const WINDOW_BYTES: usize = 1_536;
/// A window that needs more evidence grows to this size, which holds half a period of 30 Hz in `f32le`.
const MAX_WINDOW_BYTES: usize = 4 * WINDOW_BYTES;
/// A step is sudden if it exceeds this fraction of full scale, and the largest recent step by [`SUDDEN_FACTOR`].
const SUDDEN_STEP: f32 = 0.05;
const SUDDEN_FACTOR: f32 = 4.0;
/// Decay of the largest recent step per window: it halves in about a second.
const STEP_DECAY: f32 = 0.994;
/// The number of wrong windows that must agree on a guess before it is reported.
const VOTES: u32 = 8;
/// The number of votes for `s24-32le` (about a second). It is higher because that format looks like the quiet start of a song in `s32le`.
const VOTES_FOR_S24_IN_32: u32 = 256;
/// The number of consecutive right windows that end the muting. Each relapse doubles it, so that borderline input does not flap.
const RECOVERY_WINDOWS: u32 = 16;
const MAX_RECOVERY_WINDOWS: u32 = 512;
/// After this many windows without muting, earlier relapses are forgotten.
const FORGET_WINDOWS: u32 = 2 * MAX_RECOVERY_WINDOWS;

/// A change that the user should be told about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notice {
    /// The input is muted. Sent again if the best guess changes.
    Muted(Guess),
    /// The input is in the stated format again.
    Unmuted,
}

/// Decodes the stream of one writer.
pub struct FormatGuard {
    format: SampleFormat,
    /// The start of a pair whose remaining bytes have not arrived.
    partial: Vec<u8>,
    /// Whole pairs that have not been judged. The first `passed_bytes` have already been output.
    window: Vec<u8>,
    passed_bytes: usize,
    steps: Steps,
    state: State,
    recovery_windows: u32,
    /// Windows since the input was last muted.
    passed_windows: u32,
    /// True once any window has been in the stated format.
    was_right: bool,
    /// Two likely offsets of a true pair in misaligned input: the alignment before the last pause, and the start of the last piece.
    /// Statistics find the start of a sample, but cannot tell left from right.
    likely_shifts: [usize; 2],
    notice: Option<Notice>,
}

enum State {
    Passing,
    /// The window began with a sudden step.
    Holding,
    Muted(Muted),
}

#[derive(Default)]
struct Muted {
    /// Wrong windows per guess.
    votes: Vec<(Guess, u32)>,
    reported: Option<Guess>,
    right_windows: u32,
}

/// Sizes of the steps between consecutive samples of a channel.
#[derive(Default)]
struct Steps {
    last_pair: [f32; 2],
    largest_in_window: f32,
    largest_recent: f32,
}

impl FormatGuard {
    /// A guard for input that is stated to be in `format`.
    pub fn new(format: SampleFormat) -> FormatGuard {
        FormatGuard {
            format,
            partial: Vec::new(),
            window: Vec::new(),
            passed_bytes: 0,
            steps: Steps::default(),
            state: State::Passing,
            recovery_windows: RECOVERY_WINDOWS,
            passed_windows: 0,
            was_right: false,
            likely_shifts: [0; 2],
            notice: None,
        }
    }

    /// Takes the next bytes, in pieces of any size, and returns the stereo pairs to play.
    pub fn handle_bytes(&mut self, bytes: &[u8]) -> Vec<f32> {
        self.likely_shifts[1] = self.partial.len();
        let bytes = [&self.partial, bytes].concat();
        let pair_bytes = self.format.pair_bytes();
        let mut at = 0;
        let mut out = Vec::new();
        while let Some(pair) = bytes.get(at..at + pair_bytes) {
            at += pair_bytes;
            let is_sudden = self.steps.is_sudden(self.format.decode(pair));
            if is_sudden && matches!(self.state, State::Passing) {
                self.pass(&mut out);
                self.window.clear();
                self.passed_bytes = 0;
                self.state = State::Holding;
            }
            self.window.extend_from_slice(pair);
            if self.window.len().is_multiple_of(WINDOW_BYTES) {
                at -= self.judge_window(&mut out);
            }
        }
        self.partial = bytes[at..].to_vec();
        if matches!(self.state, State::Passing) {
            self.pass(&mut out);
        }
        out
    }

    /// Handles a pause in the input. The next bytes may come from another writer, so an incomplete pair is dropped.
    pub fn handle_pause(&mut self) {
        let pair_bytes = self.format.pair_bytes();
        self.likely_shifts[0] = (pair_bytes - self.partial.len()) % pair_bytes;
        self.partial.clear();
    }

    /// Handles the end of the input, and returns the pairs that were held back.
    pub fn handle_end(&mut self) -> Vec<f32> {
        let mut out = Vec::new();
        if let State::Muted(muted) = &mut self.state {
            self.notice = muted.report(true).or(self.notice);
        }
        self.close_window(&mut out);
        out
    }

    /// Takes the latest change, if it has not been polled yet.
    pub fn poll_notice(&mut self) -> Option<Notice> {
        self.notice.take()
    }

    /// Judges the window and updates the state. Returns how many bytes at its end must be read again, because the input was realigned.
    fn judge_window(&mut self, out: &mut Vec<f32>) -> usize {
        let may_grow = self.window.len() < MAX_WINDOW_BYTES;
        let verdict = detect::judge(&self.window, self.format, may_grow);
        if let Verdict::Wrong(_) = verdict
            && let Some(shift) = self.find_shift()
        {
            let unread = self.format.pair_bytes() - shift;
            self.window.truncate(self.window.len() - unread);
            self.window.drain(..shift);
            self.passed_bytes = self.passed_bytes.min(self.window.len());
            self.state = State::Passing;
            self.likely_shifts = [0; 2];
            self.close_window(out);
            // The steps of the misaligned samples would hide the start of real noise.
            self.steps.largest_recent = 0.0;
            return unread;
        }
        self.was_right |= verdict == Verdict::Right;
        match (verdict, &mut self.state) {
            (Verdict::NeedsMore, _) => return 0,
            (Verdict::Wrong(guess), State::Muted(muted)) => {
                muted.vote(guess);
                self.notice = muted.report(false).or(self.notice);
            }
            (Verdict::Wrong(guess), _) => {
                let mut muted = Muted::default();
                muted.vote(guess);
                self.state = State::Muted(muted);
                if std::mem::take(&mut self.passed_windows) >= FORGET_WINDOWS {
                    self.recovery_windows = RECOVERY_WINDOWS;
                }
            }
            (Verdict::Right, State::Muted(muted)) => {
                muted.right_windows += 1;
                if muted.right_windows >= self.recovery_windows {
                    self.notice = muted.reported.map(|_| Notice::Unmuted);
                    self.recovery_windows = MAX_RECOVERY_WINDOWS.min(2 * self.recovery_windows);
                    self.steps.largest_recent = 0.0;
                    self.state = State::Passing;
                }
            }
            (Verdict::Unclear, State::Muted(muted)) => muted.right_windows = 0,
            (Verdict::Silent, State::Muted(_)) => {}
            (Verdict::Right | Verdict::Unclear | Verdict::Silent, _) => {
                self.passed_windows = self.passed_windows.saturating_add(1);
                self.state = State::Passing;
            }
        }
        self.close_window(out);
        0
    }

    /// The number of bytes to drop that makes a wrong window right, if the input was right before and has not been reported as wrong.
    fn find_shift(&self) -> Option<usize> {
        let is_reported = matches!(&self.state, State::Muted(muted) if muted.reported.is_some());
        if !self.was_right || is_reported {
            return None;
        }
        let format = self.format;
        let size = self.format.sample_bytes();
        let shifted = |shift| &self.window[shift..][..self.window.len() - format.pair_bytes()];
        let peak = |shift| {
            format
                .decode(shifted(shift))
                .fold(0.0, |peak, x| x.abs().max(peak))
        };
        // A shift that moves padding into the top byte also looks right, but is far quieter.
        let offset = (1..size)
            .filter(|shift| detect::judge(shifted(*shift), format, false) == Verdict::Right)
            .max_by(|a, b| f32::total_cmp(&peak(*a), &peak(*b)))?;
        let mut likely = self.likely_shifts.into_iter();
        Some(
            likely
                .find(|shift| shift % size == offset)
                .unwrap_or(offset),
        )
    }

    /// Outputs the rest of the window, as sound or as silence, and starts the next window.
    fn close_window(&mut self, out: &mut Vec<f32>) {
        if let State::Muted(muted) = &self.state {
            // The silence matches the true duration of the input, so that the writer keeps its own pace.
            let format = match muted.leader() {
                Some((Guess::Format(format), _)) => format,
                _ => self.format,
            };
            let pairs = (self.window.len() - self.passed_bytes) / format.pair_bytes();
            out.resize(out.len() + 2 * pairs, 0.0);
        } else {
            self.pass(out);
        }
        self.window.clear();
        self.passed_bytes = 0;
        self.steps.close_window();
    }

    fn pass(&mut self, out: &mut Vec<f32>) {
        let samples = self.format.decode(&self.window[self.passed_bytes..]);
        out.extend(samples.map(|sample| {
            if sample.is_nan() {
                0.0
            } else {
                sample.clamp(-1.0, 1.0)
            }
        }));
        self.passed_bytes = self.window.len();
    }
}

impl Muted {
    fn vote(&mut self, mut guess: Guess) {
        self.right_windows = 0;
        let [narrow, wide] = [SampleFormat::S24In32, SampleFormat::S32].map(Guess::Format);
        // Once the top byte is known to be in use, windows that leave it unused are just quiet.
        if self
            .votes
            .iter()
            .any(|(known, votes)| *known == wide && *votes >= VOTES)
        {
            self.votes.retain(|(known, _)| *known != narrow);
            guess = if guess == narrow { wide } else { guess };
        }
        match self.votes.iter_mut().find(|(known, _)| *known == guess) {
            Some((_, votes)) => *votes = votes.saturating_add(1),
            None => self.votes.push((guess, 1)),
        }
    }

    fn leader(&self) -> Option<(Guess, u32)> {
        self.votes.iter().copied().max_by_key(|(_, votes)| *votes)
    }

    /// Reports the leading guess once it has enough votes, and twice as many as the guess that was reported before.
    fn report(&mut self, has_ended: bool) -> Option<Notice> {
        let (guess, votes) = self.leader()?;
        let min_votes = match guess {
            _ if has_ended => 1,
            Guess::Format(SampleFormat::S24In32) => VOTES_FOR_S24_IN_32,
            _ => VOTES,
        };
        let reported = self
            .votes
            .iter()
            .find(|(known, _)| Some(*known) == self.reported);
        if votes < min_votes || reported.is_some_and(|(_, reported)| votes / 2 < *reported) {
            return None;
        }
        self.reported = Some(guess);
        Some(Notice::Muted(guess))
    }
}

impl Steps {
    /// Takes the next pair. An invalid sample counts as a sudden step.
    fn is_sudden(&mut self, pair: impl Iterator<Item = f32>) -> bool {
        let limit = SUDDEN_STEP.max(SUDDEN_FACTOR * self.largest_recent);
        let mut is_sudden = false;
        for (last, sample) in self.last_pair.iter_mut().zip(pair) {
            let step = (sample - std::mem::replace(last, sample)).abs();
            is_sudden |= step.is_nan() || step > limit;
            self.largest_in_window = self.largest_in_window.max(step);
        }
        is_sudden
    }

    fn close_window(&mut self) {
        self.largest_recent =
            std::mem::take(&mut self.largest_in_window).max(STEP_DECAY * self.largest_recent);
    }
}
