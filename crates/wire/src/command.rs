//! Commands that change a station's queue, and their outcomes.
//!
//! A command is sent to the leader by unicast, and repeated until the leader answers. Its number identifies it, so it is executed once even
//! if the leader changes. It refers to songs by track id rather than by position, so concurrent edits do not hit the wrong song.

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::ids::{FrameIndex, NodeId, StationId, Term, TrackId};

/// A request to change the queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Command {
    /// The station whose queue is to change.
    pub station: StationId,
    /// The requesting node.
    pub node: NodeId,
    /// A random number that identifies this command.
    pub number: u64,
    /// The requested change.
    pub change: Change,
}

/// The answer to a command. It is sent once another node could take over with the changed queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Done {
    /// The station.
    pub station: StationId,
    /// The number of the command that this answers.
    pub number: u64,
    /// The command's result.
    pub outcome: Outcome,
}

/// Tells all listeners to mute a range of frames, because something else is to play. A skip is thus audible at once, although the frames of
/// the new plan have not reached the loudspeakers yet. The leader sends it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hush {
    /// The station.
    pub station: StationId,
    /// The term of the leader that sends it.
    pub term: Term,
    /// The first frame to mute.
    pub from: FrameIndex,
    /// One past the last frame to mute.
    pub until: FrameIndex,
}

/// The result of a command.
pub type Outcome = Result<(), Refusal>;

/// A change to the queue or its playback. Frames last 20 ms.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// Skip to the next song. If a track is given, skip only while that track is playing.
    Next(Option<TrackId>),
    /// Go back to the song before the current one.
    Previous,
    /// Play this song now.
    Play(TrackId),
    /// Seek to this frame of the current song.
    Seek(u64),
    /// Seek by this many frames from the current position; backwards if negative.
    SeekBy(i64),
    /// Pause until somebody resumes.
    Pause,
    /// Resume after a pause.
    Resume,
    /// Pause if playing, and resume if paused.
    Toggle,
    /// Remove this song.
    Remove(TrackId),
    /// Move a song before another one, or to the end.
    Move {
        /// The song to move.
        song: TrackId,
        /// The song that is to follow it; `None` moves it to the end.
        before: Option<TrackId>,
    },
    /// Remove all upcoming songs.
    Clear,
    /// Shuffle the upcoming songs.
    Shuffle,
    /// Set the repeat mode.
    Repeat(Repeat),
    /// Play an announcement over the music. The command is sent again to supply a length that was unknown at first.
    Announce {
        /// The announcement's track.
        voice: TrackId,
        /// The node that holds the track.
        owner: NodeId,
        /// Its length; `None` while it is still growing.
        frames: Option<u64>,
    },
}

/// The repeat mode.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Repeat {
    /// Repeat nothing.
    #[default]
    Off,
    /// Repeat the queue from its beginning.
    All,
    /// Repeat the current song.
    One,
}

/// The reason why a command was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error, Serialize, Deserialize)]
pub enum Refusal {
    /// The command needs a current song, and there is none.
    #[error("nothing is playing")]
    NothingPlays,
    /// The song has been played, or somebody else has removed it.
    #[error("this song is not in the queue any more")]
    NoSuchSong,
    /// The song is still listed, but no node holds its frames.
    #[error(
        "no computer has a copy of this song; restart its sender if that is gone, or else add the song again"
    )]
    NotHeld,
    /// The addressed computer is not playing through a loudspeaker.
    #[error("that computer is not a listening room; `lanradio volume` lists the rooms")]
    NoRoom,
    /// There is no leader, or the leader does not answer.
    #[error("the station did not respond; try again")]
    NoAnswer,
    /// The cache cannot hold the song up to that position. Releases up to 0.1.3 refuse anything 15 minutes beyond what is encoded.
    #[error(
        "the sender cannot encode that far ahead; seek in smaller steps, or update it and give it a larger --cache"
    )]
    NotReady,
    /// Live sound is on air, and takes precedence over the queue.
    #[error("live sound is on air; skip it first (lanradio next)")]
    Live,
    /// The queue of announcements is full.
    #[error("too many announcements are waiting; try again after one has played")]
    TooManyVoices,
}
