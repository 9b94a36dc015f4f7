//! Commands that change a station's queue, and their outcomes.
//!
//! A command is sent to the leader by unicast, and repeated until the leader answers. Its number identifies it, so it is executed once even
//! if the leader changes. It refers to songs by track id rather than by position, so concurrent edits do not hit the wrong song.

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::cut::Cut;
use super::ids::{FrameIndex, NodeId, StationId, Term, TrackId};

/// A request to change the queue.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Command {
    /// The station whose queue is to change.
    #[n(0)]
    pub station: StationId,
    /// The requesting node.
    #[n(1)]
    pub node: NodeId,
    /// A random number that identifies this command.
    #[n(2)]
    pub number: u64,
    /// The requested change.
    #[n(3)]
    pub change: Change,
}

/// The answer to a command. It is sent once another node could take over with the changed queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Done {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The number of the command that this answers.
    #[n(1)]
    pub number: u64,
    /// The command's result.
    #[n(2)]
    pub outcome: Outcome,
}

/// Tells all listeners to mute a range of frames, because something else is to play. A skip is thus audible at once, although the frames of
/// the new plan have not reached the loudspeakers yet. The leader sends it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Hush {
    /// The station.
    #[n(0)]
    pub station: StationId,
    /// The term of the leader that sends it.
    #[n(1)]
    pub term: Term,
    /// The first frame to mute.
    #[n(2)]
    pub from: FrameIndex,
    /// One past the last frame to mute.
    #[n(3)]
    pub until: FrameIndex,
    /// The latest cut.
    #[n(4)]
    pub cut: Cut,
}

/// The result of a command.
pub type Outcome = Result<(), Refusal>;

/// A change to the queue or its playback. Frames last 20 ms.
///
/// Only the changes that a user can ask for have a form in JSON, in which nodes pass requests on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[cbor(flat)]
pub enum Change {
    /// Skip to the next song. If a track is given, skip only while that track is playing.
    #[n(0)]
    Next(#[n(0)] Option<TrackId>),
    /// Go back to the song before the current one.
    #[n(1)]
    Previous,
    /// Play this song now.
    #[n(2)]
    Play(#[n(0)] TrackId),
    /// Seek to this frame of the current song.
    #[n(3)]
    Seek(#[n(0)] u64),
    /// Seek by this many frames from the current position; backwards if negative.
    #[n(4)]
    SeekBy(#[n(0)] i64),
    /// Pause until somebody resumes.
    #[n(5)]
    Pause,
    /// Resume after a pause.
    #[n(6)]
    Resume,
    /// Pause if playing, and resume if paused.
    #[n(7)]
    Toggle,
    /// Remove this song.
    #[n(8)]
    Remove(#[n(0)] TrackId),
    /// Move a song before another one, or to the end.
    #[n(9)]
    Move {
        /// The song to move.
        #[n(0)]
        song: TrackId,
        /// The song that is to follow it; `None` moves it to the end.
        #[n(1)]
        before: Option<TrackId>,
    },
    /// Remove all upcoming songs.
    #[n(10)]
    Clear,
    /// Shuffle the upcoming songs.
    #[n(11)]
    Shuffle,
    /// Set the repeat mode.
    #[n(12)]
    Repeat(#[n(0)] Repeat),
    /// Play an announcement over the music. The command is sent again to supply a length that was unknown at first.
    #[n(13)]
    #[serde(skip)]
    Announce {
        /// The announcement's track.
        #[n(0)]
        voice: TrackId,
        /// The node that holds the track.
        #[n(1)]
        owner: NodeId,
        /// Its length; `None` while it is still growing.
        #[n(2)]
        frames: Option<u64>,
    },
    /// Pause for want of listeners if this is true, and otherwise end such a pause. A user's pause is not affected.
    #[n(14)]
    #[serde(skip)]
    Idle(#[n(0)] bool),
    /// Take back an edit.
    #[n(15)]
    #[serde(skip)]
    Undo {
        /// Which one.
        #[n(0)]
        target: UndoTarget,
        /// The library has songs of that edit, which can therefore return even if their sender has left.
        #[n(1)]
        in_library: bool,
    },
    /// Change nothing. The answer comes once an heir holds the queue. It is a refusal unless the replacement with this number, if one is
    /// given, has been carried out.
    #[n(16)]
    #[serde(skip)]
    Confirm(#[n(0)] Option<u64>),
    /// Set the station's buffer, in milliseconds.
    #[n(17)]
    #[serde(skip)]
    Buffer(#[n(0)] u32),
    /// Keep the station's media off multicast from now on.
    #[n(18)]
    #[serde(skip)]
    Unicast,
    /// Seek to this frame, but only while this song is playing.
    #[n(19)]
    SeekIn(#[n(0)] TrackId, #[n(1)] u64),
    /// Pause after fading the music out.
    #[n(20)]
    FadeOut,
}

/// The edit that an undo takes back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub enum UndoTarget {
    /// That of the command with this number.
    #[n(0)]
    Named(#[n(0)] u64),
    /// The latest one. The number is that of the latest edit that the user's node knows: if somebody has just undone it, nothing more happens.
    #[n(1)]
    Latest(#[n(0)] Option<u64>),
}

/// The repeat mode.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[cbor(index_only)]
pub enum Repeat {
    /// Repeat nothing.
    #[default]
    #[n(0)]
    Off,
    /// Repeat the queue from its beginning.
    #[n(1)]
    All,
    /// Repeat the current song.
    #[n(2)]
    One,
}

/// The reason why a command was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error, Deserialize, Encode, Decode)]
#[cbor(index_only)]
pub enum Refusal {
    /// The command needs a current song, and there is none.
    #[error("nothing is playing")]
    #[n(0)]
    NothingPlays,
    /// The song has been played, or somebody else has removed it.
    #[error("this song is not in the queue any more")]
    #[n(1)]
    NoSuchSong,
    /// The song is still listed, but no node holds its frames.
    #[error(
        "no computer has a copy of this song; restart its sender if that is gone, or else add the song again"
    )]
    #[n(2)]
    NotHeld,
    /// There is no leader, or the leader does not answer.
    #[error("the station did not respond; try again")]
    #[n(4)]
    NoAnswer,
    /// The cache cannot hold the song up to that position.
    #[error("the sender cannot encode that far ahead; seek in smaller steps")]
    #[n(5)]
    NotReady,
    /// Live sound is on air, and takes precedence over the queue.
    #[error("live sound is on air; skip it first")]
    #[n(6)]
    Live,
    /// The queue of announcements is full.
    #[error("too many announcements are waiting; try again after one has played")]
    #[n(7)]
    TooManyVoices,
    /// The history has no such edit.
    #[error("there is nothing to undo")]
    #[n(8)]
    NothingToUndo,
    /// A later edit has made this one obsolete.
    #[error("the queue has been cleared or replaced since; undo that first")]
    #[n(9)]
    ChangedSince,
    /// A bare undo would pass over a shuffle or a move, and take back the music itself.
    #[error("a shuffle or a move cannot be undone; to restore the order, choose the music again")]
    #[n(10)]
    Rearranged,
}
