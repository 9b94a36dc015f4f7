//! Jitter buffer for one station.
//!
//! Packets and heartbeats go in. Each frame index comes out exactly once and in order, played or concealed, unless
//! [`Decision::TakeBack`] withdraws some that have not been heard yet, or [`Decision::Rewound`] starts the order afresh.
//!
//! The player takes no part in the election. It receives the packets of the leader that the node follows, and [`Player::handle_leader`]
//! notifies it of a change.
//!
//! A frame is late once its index has been *decided* (played or concealed), regardless of the clock. Callers read all sockets before they
//! call [`Player::handle_timeout`]. So a frame that arrives exactly at its deadline plays, and a frame that this process was slow to read
//! is not blamed on the network.
//!
//! Use: `handle_*`, then [`Player::poll_output`] until `None`, then sleep until [`Player::poll_timeout`]. Payloads are read with
//! [`Player::payload`] before the next `handle_*`. Time that goes back is ignored; late and repeated timeouts are no-ops.

mod buffering;
mod cuts;
mod decide;
mod heartbeat;
mod leader_change;
mod missing;
mod queue;
mod receive;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use thiserror::Error;

use super::adaptive::AdaptiveBuffer;
pub use super::adaptive::BufferChoice;
use super::clock::PlayoutClock;
use super::probation::Probation;
use super::runs::Runs;
use super::statistics::Statistics;
use super::store::ReceivedFrames;
use super::tracks::Tracks;
use buffering::Buffering;
pub use buffering::Lag;
use cuts::Cuts;
use lanradio_wire::control::{EndReason, State, TrackInfo};
use lanradio_wire::fade::Concealment;
use lanradio_wire::ids::{Numbering, ShortTerm};
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, FrameIndex, Slot, StationId, Term};
pub use leader_change::LeaderChange;
use queue::Queue;

/// The minimum time from a frame's due time to its playout. A buffer that is too short for this and [`LEAST_LATENCY`] has less of both.
pub const LEAST_WAIT: Duration = Duration::from_millis(40);
/// The least latency that a sound device is asked for, unless the buffer is shorter. Not every device can do with less.
pub const LEAST_LATENCY: Duration = Duration::from_millis(40);
/// The number of frames decoded and discarded before the first played one, to prime the decoder.
pub const PREROLL: u64 = 8;
/// The longest gap that is concealed: 1 h. After a longer one the player tunes in anew.
pub const MAX_GAP: u64 = 180_000;
/// The source counts as lost after this long without packets or heartbeats.
pub const SOURCE_LOST_AFTER: Duration = Duration::from_secs(5);
/// A frame that arrives more than this long after its play time counts as lost instead of late.
pub const LOST_AFTER: Duration = Duration::from_secs(1);
/// After this long without packets or heartbeats, no more silent frames are emitted. It exceeds the heartbeat interval of 100 ms.
const STILL_AFTER: Duration = Duration::from_millis(200);
/// How long to wait for news of another run after the announced end of the last one, before the programme counts as over.
const END_GRACE: Duration = Duration::from_secs(1);
/// The most concealed frames that are tracked for late arrival. Beyond that, the oldest count as lost early.
const MISSING_LIMIT: usize = 4096;

/// The listener's playout settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Config {
    /// How the buffer length is chosen.
    pub buffer: BufferChoice,
    /// The buffer length to assume until a heartbeat gives the station's.
    pub default_buffer: Duration,
    /// How much later than the others this listener plays, in µs, to compensate for its room or amplifier. May be negative.
    pub delay_us: i64,
    /// The sound device's latency: a frame is decided this long before it is heard. If that would leave less than [`LEAST_WAIT`] of the
    /// buffer, the listener plays late instead.
    pub output_latency: Duration,
    /// The output accepts sound early, so several frames are decided at a time.
    pub batches: bool,
}

impl Default for Config {
    fn default() -> Config {
        Config {
            buffer: BufferChoice::Station,
            default_buffer: Duration::from_millis(500),
            delay_us: 0,
            output_latency: Duration::ZERO,
            batches: false,
        }
    }
}

/// Why a packet or heartbeat was not used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum Rejection {
    /// It belongs to another station.
    #[error("of station {0}, which is not tuned in")]
    OtherStation(StationId),
    /// Its timestamp is not where the frame's run puts it.
    #[error("timestamp of frame {0} does not fit its run")]
    Timestamp(FrameIndex),
    /// A cut has replaced it.
    #[error("frame {0} has been replaced")]
    Replaced(FrameIndex),
    /// It lies beyond the window, and no other packets confirm it.
    #[error("frame {0} is beyond the window")]
    TooFar(FrameIndex),
    /// Its frame is not, or no longer, expected.
    #[error("frame {0} is no longer waited for")]
    TooOld(FrameIndex),
    /// The output queue is full, because the caller does not poll it.
    #[error("no room for frame {0}: outputs are not polled")]
    Full(FrameIndex),
}

impl Rejection {
    /// The name of the counter for this rejection.
    pub const fn reason(&self) -> &'static str {
        match self {
            Rejection::OtherStation(_) => "other_station",
            Rejection::Timestamp(_) => "timestamp",
            Rejection::Replaced(_) => "replaced",
            Rejection::TooFar(_) => "too_far",
            Rejection::TooOld(_) => "too_old",
            Rejection::Full(_) => "full",
        }
    }
}

/// An action or event for the caller.
#[derive(Clone, Debug, PartialEq)]
pub enum Decision {
    /// Playout begins, for the first time or after [`Decision::OffAir`] or [`Decision::Rewound`].
    TunedIn {
        /// The first frame played.
        first: FrameIndex,
    },
    /// Reset the decoder.
    Reset,
    /// Decode a frame and discard the sound. If the payload is missing, run the decoder's concealment instead.
    Preroll {
        /// The frame's index.
        index: FrameIndex,
    },
    /// Decode and play one block.
    Play {
        /// The frame's index.
        index: FrameIndex,
    },
    /// Play one concealed block.
    Conceal {
        /// The frame's index.
        index: FrameIndex,
        /// How to conceal it.
        concealment: Concealment,
    },
    /// Frames that were decided but have not been heard are hushed or replaced. The sound fades out before them, and they are decided again.
    TakeBack {
        /// The first of them.
        first: FrameIndex,
    },
    /// The track of the next block, when it begins, is joined midway, or first becomes known.
    Track(TrackInfo),
    /// The first leader is known, or the leader has changed.
    Leader {
        /// Its term.
        term: Term,
        /// Why the player follows it.
        reason: LeaderChange,
    },
    /// Two heartbeats have shown that the leader is behind this player. From the next [`Decision::TunedIn`] on, indices may come again.
    Rewound,
    /// Nothing is played any more, until a [`Decision::TunedIn`].
    OffAir {
        /// Why playout ended.
        reason: EndReason,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// Nothing is known of the station.
    Searching,
    /// Frames are being collected. `low` is the lowest index received. Until there is one, the window is centred on `near`, the leader's
    /// position.
    Joining {
        low: Option<FrameIndex>,
        near: FrameIndex,
    },
    /// Every index before `next` is decided; `next` is decided at its play time.
    Playing { next: FrameIndex },
    /// Every index before `next` is decided; nothing is played until a frame is heard.
    OffAir { next: FrameIndex },
    /// The listener has left.
    Finished,
}

/// The jitter buffer of one station.
#[derive(Debug)]
pub struct Player {
    config: Config,
    numbering: Numbering,
    now: Instant,
    phase: Phase,
    frames: ReceivedFrames,
    clock: PlayoutClock,
    runs: Runs,
    tracks: Tracks,
    /// The term of the leader that the node follows.
    leader: Option<ShortTerm>,
    /// Why that leader replaced the previous one.
    reason: LeaderChange,
    /// The term of the last heartbeat.
    heartbeat_term: Option<Term>,
    /// The term and number of the last heartbeat, if it was rejected because it would rewind the player. The next one must confirm it.
    heartbeat_behind: Option<(Term, u64)>,
    probation: Probation,
    queue: Queue,
    statistics: Statistics,
    /// The highest index that was accepted.
    high: Option<FrameIndex>,
    /// The next frame to be sent, according to the last heartbeat.
    leader_next: Option<FrameIndex>,
    /// The frames below this index were decided before the player last tuned in, and are never decided again.
    floor: FrameIndex,
    /// The first frame of a run that was announced before it began. The player can play such a run from its start.
    awaited: Option<FrameIndex>,
    /// The concealed frames that have not arrived yet, each with the time at which it counts as lost.
    missing: VecDeque<(FrameIndex, Instant)>,
    /// Consecutive frames concealed up to now.
    hole: u64,
    /// The last frame that failed to decode, and the number of consecutive failures.
    undecodable: Option<(FrameIndex, u64)>,
    /// The next frame with data is preceded by a [`Decision::TunedIn`].
    announce: bool,
    announced_track: Option<TrackInfo>,
    heard_at: Instant,
    /// When the last frame arrived in the stream.
    streamed_at: Instant,
    /// When the computer woke from sleep, until the stream reaches it again.
    woke_at: Option<Instant>,
    /// After sleep, the frames that play before this time are muted.
    held_until: Option<Instant>,
    station_buffer: Option<Duration>,
    buffering: Buffering,
    state: Option<State>,
    leader_name: String,
    /// The frames that are muted.
    hushed: Range<FrameIndex>,
    cuts: Cuts,
}

impl Player {
    /// A player for `station`. Another station needs another player.
    pub fn new(station: StationId, config: Config) -> Player {
        Player {
            buffering: Buffering::new(&config),
            config,
            numbering: Numbering::of(station),
            now: Instant::default(),
            phase: Phase::Searching,
            frames: ReceivedFrames::new(),
            clock: PlayoutClock::new(),
            runs: Runs::default(),
            tracks: Tracks::default(),
            leader: None,
            reason: LeaderChange::First,
            heartbeat_term: None,
            heartbeat_behind: None,
            probation: Probation::default(),
            queue: Queue::default(),
            statistics: Statistics::default(),
            high: None,
            leader_next: None,
            floor: FrameIndex::default(),
            awaited: None,
            missing: VecDeque::new(),
            hole: 0,
            undecodable: None,
            announce: false,
            announced_track: None,
            heard_at: Instant::default(),
            streamed_at: Instant::default(),
            woke_at: None,
            held_until: None,
            station_buffer: None,
            state: None,
            leader_name: String::new(),
            hushed: FrameIndex(0)..FrameIndex(0),
            cuts: Cuts::default(),
        }
    }

    /// Which station it plays.
    pub fn station(&self) -> StationId {
        self.numbering.station()
    }

    /// Whether a heartbeat, or packets that agree with each other, have confirmed that the station exists.
    pub fn is_accepted(&self) -> bool {
        !matches!(self.phase, Phase::Searching)
    }

    /// Whether the station is not known to be sending frames: it is idle, has not been heard yet, or is gone.
    pub fn is_waiting(&self) -> bool {
        matches!(self.phase, Phase::Joining { low: None, .. }) || self.is_off_air()
    }

    /// Whether the leader says that it has no frames to send.
    pub fn is_station_idle(&self) -> bool {
        self.state == Some(State::Idle) && !self.is_off_air()
    }

    /// Whether the player must not be replaced yet, because the station is sending frames or decided frames have not been polled.
    pub fn is_busy(&self) -> bool {
        !self.is_waiting() || self.queue.has_frames()
    }

    /// The number of packets on probation.
    pub fn probation(&self) -> usize {
        self.probation.count()
    }

    /// Whether nothing is played any more, until the station is heard again.
    pub fn is_off_air(&self) -> bool {
        matches!(self.phase, Phase::Searching | Phase::OffAir { .. })
    }

    /// The next action or event. On `None`, wait for a packet or until [`Player::poll_timeout`].
    pub fn poll_output(&mut self) -> Option<Decision> {
        self.queue.pop()
    }

    /// The Opus packet of a frame that is held (of a [`Decision::Play`] or [`Decision::Preroll`]); valid until the next `handle_*`.
    pub fn payload(&self, index: FrameIndex) -> Option<&[u8]> {
        self.frames.get(index).or_else(|| self.queue.saved(index))
    }

    /// Whether a frame is muted.
    pub fn is_hushed(&self, index: FrameIndex) -> bool {
        let is_held = |until| self.play_time(index) < Some(until);
        self.hushed.contains(&index) || self.held_until.is_some_and(is_held)
    }

    /// Mutes the frames that play before `until`. `None` ends that.
    pub fn hold_until(&mut self, until: Option<Instant>) {
        self.held_until = until;
    }

    /// The frames that the last Hush has muted.
    pub fn hushed(&self) -> Range<FrameIndex> {
        self.hushed.clone()
    }

    /// The received frames, including those already played.
    pub fn frames(&self) -> &ReceivedFrames {
        &self.frames
    }

    /// Reports that the payload of a [`Decision::Play`] failed to decode, and returns how to conceal it. The frame counts as concealed and
    /// lost, because no usable copy arrived.
    pub fn undecodable(&mut self, index: FrameIndex) -> Concealment {
        let before = match self.undecodable {
            Some((last, count)) if last.plus(1) == index => count,
            _ => 0,
        };
        self.undecodable = Some((index, before + 1));
        self.statistics.reject("opus");
        let info = self.frames.info(index);
        let via = info.map(|info| info.via).unwrap_or_default();
        self.statistics.recount_as_lost(via);
        Concealment::after(before)
    }

    /// The totals so far.
    pub fn statistics(&self) -> &Statistics {
        &self.statistics
    }

    /// The totals, for counters that only the caller knows (underruns, packets that did not parse).
    pub fn statistics_mut(&mut self) -> &mut Statistics {
        &mut self.statistics
    }

    /// Frames that wait to be played.
    pub fn buffered_frames(&self) -> usize {
        match self.phase {
            Phase::Joining {
                low: Some(from), ..
            }
            | Phase::Playing { next: from } => self.frames.count_from(from),
            _ => 0,
        }
    }

    /// Interarrival jitter in microseconds (RFC 3550 section 6.4.1).
    pub fn jitter_us(&self) -> u64 {
        self.clock.jitter_us()
    }

    /// The mapping from the station clock to local time.
    pub fn clock(&self) -> &PlayoutClock {
        &self.clock
    }

    /// The leader's full term, once a heartbeat has carried it.
    pub fn term(&self) -> Option<Term> {
        self.heartbeat_term
    }

    /// The term whose frames are played; `None` until a leader is known.
    pub fn leader(&self) -> Option<ShortTerm> {
        self.leader
    }

    /// The leader's name; empty before the first heartbeat.
    pub fn leader_name(&self) -> &str {
        &self.leader_name
    }

    /// The station's state in the last heartbeat.
    pub fn state(&self) -> Option<State> {
        self.state
    }

    /// The track that plays.
    pub fn track(&self) -> Option<&TrackInfo> {
        self.position().and_then(|index| self.tracks.at(index))
    }

    /// The frame that is due in `slot`; none while the station is idle.
    pub fn index_in(&self, slot: Slot) -> Option<FrameIndex> {
        self.runs
            .index_at(slot)
            .filter(|index| self.runs.slot(*index) == Some(slot))
    }

    /// The track of frame `index`.
    pub fn track_at(&self, index: FrameIndex) -> Option<&TrackInfo> {
        self.tracks.at(index)
    }

    /// The position of the playing frame in its track.
    pub fn track_position(&self) -> Option<Duration> {
        let index = self.position()?;
        let frames = index.since(self.tracks.at(index)?.first);
        Some(Duration::from_micros(
            frames.saturating_mul(FRAME.as_micros() as u64),
        ))
    }

    /// The last frame that was decided, while something is played.
    pub fn position(&self) -> Option<FrameIndex> {
        match self.phase {
            Phase::Playing { next } => next.0.checked_sub(1).map(FrameIndex),
            _ => None,
        }
    }

    fn reject(&mut self, result: Result<(), Rejection>) -> Result<(), Rejection> {
        if let Err(rejection) = &result {
            self.statistics.reject(rejection.reason());
        }
        result
    }
}
