//! The wait for other nodes to copy this node's songs: its progress, and the detection of a stall.
//!
//! Copying may be a hundred times as fast as playing, or only twice, so the estimate comes from the speed that was observed.

use std::time::Duration;

use crate::features::station::member::Member;
use crate::reporting::monitor::health_details::clock;
use lanradio_core::station::node::CopyProgress;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex};

/// Progress is judged over periods of this length. That outlasts a roam, and several responses on a slow link.
const STALLED_AFTER: Duration = Duration::from_secs(60);
/// Copying that is no faster than playback is still awaited if it will end within this many periods.
const MAX_SLOW_PERIODS: u64 = 15;
/// The speed is unknown before this time.
const ESTIMATE_AFTER: Duration = Duration::from_secs(3);
/// It is unknown again once nothing new has been served for this long.
const ESTIMATE_LASTS: Duration = Duration::from_secs(20);

/// A wait that is under way.
#[derive(Debug)]
pub(super) struct CopyWait {
    start: Mark,
    /// The start of the current period of [`STALLED_AFTER`].
    period: Mark,
    /// When new frames were last served.
    latest: Mark,
    /// The progress in words.
    line: String,
}

/// Why a wait is not worth continuing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stall {
    /// Nothing has been copied for a whole period.
    Stopped,
    /// Copying is no faster than playback, and far from its end.
    TooSlow,
}

/// The state of copying and of playback at one moment.
#[derive(Clone, Copy, Debug)]
struct Mark {
    at: Instant,
    served_frames: u64,
    position: FrameIndex,
}

impl CopyWait {
    pub(super) fn start(member: &Member, now: Instant) -> CopyWait {
        let start = Mark::of(member, member.engine.node().copy_progress(), now);
        CopyWait {
            start,
            period: start,
            latest: start,
            line: String::new(),
        }
    }

    /// Renews the line, and returns whether copying has stalled. Call it once a second.
    ///
    /// A room whose cache is full copies as much as it plays, so waiting for it would last as long as the music.
    pub(super) fn handle_tick(
        &mut self,
        member: &Member,
        bitrate_kbps: u32,
        now: Instant,
    ) -> Option<Stall> {
        let progress = member.engine.node().copy_progress();
        let mark = Mark::of(member, progress, now);
        if mark.served_frames > self.latest.served_frames {
            self.latest = mark;
        }
        let frame_bytes = u64::from(bitrate_kbps) * FRAME.as_millis() as u64 / 8;
        let cache_frames = member.frames.budget_bytes() / frame_bytes.max(1);
        let to_copy = progress
            .missing_frames
            .min(cache_frames.saturating_sub(progress.kept_frames));
        self.line = in_words(progress, self.time_for(to_copy, mark));
        if now.since(self.period.at) < STALLED_AFTER {
            return None;
        }
        let before = std::mem::replace(&mut self.period, mark);
        let served = mark.served_frames - before.served_frames;
        let is_slow = served <= mark.position.since(before.position);
        match served {
            0 => Some(Stall::Stopped),
            _ if is_slow && progress.missing_frames > served * MAX_SLOW_PERIODS => {
                Some(Stall::TooSlow)
            }
            _ => None,
        }
    }

    /// The progress in words, which fit into 79 columns.
    pub(super) fn line(&self) -> &str {
        &self.line
    }

    /// How long it takes to copy `frames` at the speed so far, if that is known.
    fn time_for(&self, frames: u64, now: Mark) -> Option<Duration> {
        let waited = now.at.since(self.start.at);
        let served = now.served_frames - self.start.served_frames;
        let seconds = frames
            .saturating_mul(waited.as_secs())
            .checked_div(served)?;
        let is_known = waited >= ESTIMATE_AFTER && now.at.since(self.latest.at) < ESTIMATE_LASTS;
        (is_known && frames > 0).then(|| Duration::from_secs(seconds))
    }
}

impl Mark {
    fn of(member: &Member, progress: CopyProgress, at: Instant) -> Mark {
        Mark {
            at,
            served_frames: progress.served_frames,
            position: member.engine.node().play_position(),
        }
    }
}

fn in_words(progress: CopyProgress, time_left: Option<Duration>) -> String {
    let CopyProgress { songs, copied, .. } = progress;
    if copied == songs {
        return "waiting for the other computers to copy the music".into();
    }
    let noun = if songs == 1 { "song" } else { "songs" };
    let time_left = match time_left.map(|time| time.as_secs()) {
        None => String::new(),
        Some(seconds @ ..90) => format!(", about {} s left", seconds.max(1).next_multiple_of(5)),
        Some(seconds) => format!(", about {} min left", (seconds + 30) / 60),
    };
    let kept = clock(FRAME.saturating_mul(progress.kept_frames as u32));
    format!("copied {copied} of {songs} {noun}{time_left}; rooms would keep {kept} of music")
}
