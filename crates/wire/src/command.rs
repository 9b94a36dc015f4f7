//! Commands that change a station's queue, and their outcomes.
//!
//! A command goes by unicast to the leader, again and again until that has answered. It is known by its number, so that it is done once,
//! whoever leads by then. It names songs by their tracks: two people who change the queue at the same time do not meet at positions.

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::ids::{FrameIndex, NodeId, StationId, Term, TrackId};

/// "Change the queue".
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Command {
    /// Of which station.
    pub station: StationId,
    /// Who asks.
    pub node: NodeId,
    /// Names this command; drawn at random.
    pub number: u64,
    /// What is to be done.
    pub change: Change,
}

/// "This came of it": the answer, once another node could go on with the changed queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Done {
    /// Of which station.
    pub station: StationId,
    /// The command's.
    pub number: u64,
    /// What came of it.
    pub outcome: Outcome,
}

/// "These frames are not to be heard": from the leader to all, when something else is to play. So everybody hears at once that somebody has
/// skipped a song, though the change of the plan is still on its way to the loudspeakers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hush {
    /// Of which station.
    pub station: StationId,
    /// Who says so.
    pub term: Term,
    /// The first of them.
    pub from: FrameIndex,
    /// One past the last.
    pub until: FrameIndex,
}

/// What came of a command.
pub type Outcome = Result<(), Refusal>;

/// What is to be done with the queue. Frames last 20 ms.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// Go on with the next song, if this one is heard; with none, whichever is.
    Next(Option<TrackId>),
    /// Go back to the song before the one that is heard.
    Previous,
    /// Play this song now.
    Play(TrackId),
    /// Play the song that is heard from this frame on.
    Seek(u64),
    /// The same, so many frames later (or earlier) than what is heard.
    SeekBy(i64),
    /// Nothing plays until somebody resumes.
    Pause,
    /// Go on after a pause.
    Resume,
    /// Pause, or resume.
    Toggle,
    /// Take this song out.
    Remove(TrackId),
    /// Put a song before another one, or at the end.
    Move {
        /// Which.
        song: TrackId,
        /// Before which one; none: at the end.
        before: Option<TrackId>,
    },
    /// Take out all that is not heard yet.
    Clear,
    /// Put what comes into a random order.
    Shuffle,
    /// Play again what was played, or not.
    Repeat(Repeat),
    /// Speak over the music. Said again, it tells the length that was not known.
    Announce {
        /// The track.
        voice: TrackId,
        /// Who has it.
        owner: NodeId,
        /// Its length; none while it grows.
        frames: Option<u64>,
    },
}

/// What is played again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Repeat {
    /// Nothing.
    #[default]
    Off,
    /// The queue, from its beginning.
    All,
    /// The song that plays.
    One,
}

/// Why a command was not done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error, Serialize, Deserialize)]
pub enum Refusal {
    /// There is nothing that it could be about.
    #[error("nothing is playing")]
    NothingPlays,
    /// It may have been played, or taken out by somebody else.
    #[error("this song is not in the queue any more")]
    NoSuchSong,
    /// Only its title is left.
    #[error(
        "no computer has a copy of this song; restart its sender if that is gone, or else add the song again"
    )]
    NotHeld,
    /// The computer that is meant has no loudspeaker that plays.
    #[error("that computer is not a listening room; `lanradio volume` lists the rooms")]
    NoRoom,
    /// Nobody leads, or the leader does not answer.
    #[error("the station did not respond; try again")]
    NoAnswer,
    /// That place is far beyond what is encoded of the song.
    #[error(
        "that part of the song has not been encoded yet; seek in steps of 15 minutes, or try again later"
    )]
    NotReady,
    /// Live sound comes before the queue.
    #[error("live sound is on air; skip it first (lanradio next)")]
    Live,
    /// No more can wait.
    #[error("too many announcements are waiting; try again after one has played")]
    TooManyVoices,
}
