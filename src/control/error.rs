//! The reasons why a node refuses a request.
//!
//! HTTP derives its status and MPD its ACK code from the [`ErrorClass`].

use lanradio_core::site;
use lanradio_core::station::queue::ProposalError;
use lanradio_timetable as timetable;
use lanradio_wire::command::Refusal;
use lanradio_wire::{PlanDigest, TrackId};

/// Why a request was refused. The message includes the remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum RequestError {
    #[error("{0}")]
    Forbidden(&'static str),
    #[error("this node is not receiving a station")]
    NoStation,
    #[error("nothing is on air; start some music with lanradio send")]
    NothingOnAir,
    #[error("this node is not the leader; send the request to the leader (see lanradio status)")]
    NotLeader,
    #[error("this node keeps no copy of the queue; ask another node (see GET /status)")]
    NoQueueCopy,
    #[error("the queue is full ({0} songs); remove some songs first")]
    QueueFull(usize),
    #[error("no listener with that name is missing; see lanradio status")]
    NotMissing,
    #[error("this node does not have plan {:06x}", .0.0)]
    NoSuchPlan(PlanDigest),
    #[error("track {0} is not in the queue")]
    NoSuchTrack(TrackId),
    #[error("this node has only the first {held} frames of track {track}; try again later")]
    Incomplete { track: TrackId, held: u64 },
    #[error("this node has no artwork for song {0}")]
    NoArtwork(TrackId),
    #[error("the station has no computer with that name; GET /status lists the names")]
    NoSuchRoom,
    #[error("no room is listening; run lanradio listen in a room first")]
    NoRooms,
    #[error("no announcement is playing or waiting")]
    NoAnnouncement,
    #[error("this announcement is not playing or waiting")]
    NoSuchAnnouncement,
    #[error(
        "the leader runs an older lanradio that cannot cancel announcements; update that computer"
    )]
    CannotCancel,
    #[error(transparent)]
    Proposal(#[from] ProposalError),
    #[error(transparent)]
    Command(#[from] Refusal),
    #[error(transparent)]
    Site(#[from] site::Refusal),
    #[error(transparent)]
    Timetable(#[from] timetable::Refusal),
    #[error("this node only carries a station; ask a computer that runs lanradio listen or send")]
    NoTimetable,
    #[error("this room is off; tune it to a station first, or use another computer")]
    RoomIsOff,
    #[error("this computer holds no library; ask one that runs lanradio listen or send")]
    NoLibrary,
    #[error("{0} is not in the library; try lanradio search")]
    NotInLibrary(String),
    #[error("there is no playlist named {0:?}; lanradio playlist lists them")]
    NoSuchPlaylist(String),
    #[error("there is no radio named {0:?}; lanradio radio lists them")]
    NoSuchRadio(String),
    #[error(
        "this music is unavailable, because its computer or disk is away; switch that on, or choose something else"
    )]
    Unavailable,
    #[error(
        "this computer already carries {0} stations; stop one with lanradio stop --station NAME, or use another computer"
    )]
    TooManyStations(usize),
    #[error("there is nothing to undo")]
    NothingToUndo,
    #[error("you already have the most wishes that can wait ({0}); try again after one has played")]
    TooManyWishes(u16),
    /// The request can never succeed.
    #[error("{0}")]
    Invalid(String),
    /// A node of another station has refused the request.
    #[error("{why}")]
    Forwarded { status: u16, why: String },
    #[error("too many pending requests; try again")]
    TooManyRequests,
    #[error("too many commands at once; try again")]
    TooManyCommands,
    #[error("the node did not respond in time; try again")]
    Timeout,
    /// The operating system refused a resource.
    #[error("{0}")]
    System(String),
    #[error("internal error: {0}")]
    Internal(&'static str),
}

/// The kinds of error that clients tell apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorClass {
    /// The request can never succeed.
    Invalid,
    /// This client lacks permission.
    Forbidden,
    /// The request names something that does not exist.
    NotFound,
    /// The station's current state does not allow it.
    Conflict,
    /// A retry may succeed.
    Unavailable,
    /// A bug.
    Internal,
}

impl RequestError {
    /// The kind of error.
    pub fn class(&self) -> ErrorClass {
        match self {
            Self::Proposal(ProposalError::Malformed(_))
            | Self::Site(site::Refusal::Invalid(_))
            | Self::Timetable(timetable::Refusal::Invalid(_))
            | Self::Invalid(_)
            | Self::Forwarded { status: 400, .. } => ErrorClass::Invalid,
            Self::Forbidden(_)
            | Self::Forwarded {
                status: 401 | 403, ..
            } => ErrorClass::Forbidden,
            Self::NoStation
            | Self::Site(
                site::Refusal::NoSuchRoom { .. }
                | site::Refusal::NoSuchStation(_)
                | site::Refusal::NoSuchPlaylist(_)
                | site::Refusal::NoSuchRadio(_),
            )
            | Self::Forwarded { status: 404, .. }
            | Self::Timetable(timetable::Refusal::NotFound(_))
            | Self::NothingOnAir
            | Self::NotMissing
            | Self::NotInLibrary(_)
            | Self::NoSuchPlaylist(_)
            | Self::NoSuchRadio(_)
            | Self::NoSuchPlan(_)
            | Self::NoSuchTrack(_)
            | Self::NoArtwork(_)
            | Self::NoSuchRoom => ErrorClass::NotFound,
            Self::Command(Refusal::NoAnswer)
            | Self::TooManyRequests
            | Self::TooManyCommands
            | Self::Timeout
            | Self::NoLibrary
            | Self::NoTimetable
            | Self::Site(site::Refusal::Busy)
            | Self::Forwarded { status: 500.., .. }
            | Self::System(_) => ErrorClass::Unavailable,
            Self::NotLeader
            | Self::NoQueueCopy
            | Self::QueueFull(_)
            | Self::Incomplete { .. }
            | Self::NoRooms
            | Self::Unavailable
            | Self::NothingToUndo
            | Self::TooManyStations(_)
            | Self::TooManyWishes(_)
            | Self::NoAnnouncement
            | Self::NoSuchAnnouncement
            | Self::CannotCancel
            | Self::Proposal(_)
            | Self::Site(_)
            | Self::Timetable(_)
            | Self::RoomIsOff
            | Self::Forwarded { .. }
            | Self::Command(_) => ErrorClass::Conflict,
            Self::Internal(_) => ErrorClass::Internal,
        }
    }

    /// The status of the HTTP response.
    pub fn http_status(&self) -> u16 {
        match self.class() {
            _ if matches!(
                self,
                Self::TooManyWishes(_) | Self::Forwarded { status: 429, .. }
            ) =>
            {
                429
            }
            ErrorClass::Invalid => 400,
            ErrorClass::Forbidden => 403,
            ErrorClass::NotFound => 404,
            ErrorClass::Conflict => 409,
            ErrorClass::Internal => 500,
            ErrorClass::Unavailable => 503,
        }
    }
}
