//! The reasons why a node refuses a request.
//!
//! HTTP derives its status from the [`ErrorCode`], and MPD its ACK code from the [`ErrorClass`].

use super::code::ErrorCode;
use lanradio_core::site;
use lanradio_core::station::queue::ProposalError;
use lanradio_core::wording::Wording;
use lanradio_sys::system::console::quoted;
use lanradio_sys::terminal::sanitize;
use lanradio_timetable as timetable;
use lanradio_wire::command::Refusal;
use lanradio_wire::{PlanDigest, TrackId};

/// Why a request was refused. Its [`wording`](RequestError::wording) includes the remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum RequestError {
    #[error("{0}")]
    Forbidden(&'static str),
    #[error(
        "this device is not on the music's network; join that network, use the password if the site has one, or ask the staff to admit your network"
    )]
    NotLocal,
    #[error("this computer is not receiving a station")]
    NoStation,
    #[error("nothing is on air; start some music")]
    NothingOnAir,
    #[error("this computer is not the leader; send the request to the leader")]
    NotLeader,
    #[error("this computer has no whole copy of the queue; ask another one (see GET /status)")]
    NoQueueCopy,
    #[error("the queue is full ({0} songs); remove some songs first")]
    QueueFull(usize),
    #[error("no room with that name is missing")]
    NotMissing,
    #[error("this node does not have plan {:06x}", .0.0)]
    NoSuchPlan(PlanDigest),
    #[error("track {0} is not in the queue")]
    NoSuchTrack(TrackId),
    #[error("this node has only the first {held} frames of track {track}; try again later")]
    Incomplete { track: TrackId, held: u64 },
    #[error("this computer has no artwork for song {0}")]
    NoArtwork(TrackId),
    #[error("that computer plays no sound; choose a room")]
    NotARoom,
    #[error("no room is listening")]
    NoRooms,
    #[error("no announcement is playing or waiting")]
    NoAnnouncement,
    #[error("this announcement is not playing or waiting")]
    NoSuchAnnouncement,
    #[error(transparent)]
    Proposal(#[from] ProposalError),
    #[error(transparent)]
    Command(#[from] Refusal),
    #[error(transparent)]
    Site(#[from] site::Refusal),
    #[error(transparent)]
    Timetable(#[from] timetable::Refusal),
    #[error("this computer only carries a station; ask another one")]
    NoTimetable,
    #[error("this room is off; tune it to a station first, or use another computer")]
    RoomIsOff,
    #[error("this computer holds no library; ask another one")]
    NoLibrary,
    #[error("{0} is not in the library")]
    NotInLibrary(String),
    #[error("there is no playlist named {0:?}")]
    NoSuchPlaylist(String),
    #[error("there is no radio named {0:?}")]
    NoSuchRadio(String),
    #[error(
        "this music is unavailable, because its computer or disk is away; switch that on, or choose something else"
    )]
    Unavailable,
    #[error("this computer already carries {0} stations; use another computer, or stop one")]
    TooManyStations(usize),
    #[error("there is nothing to undo")]
    NothingToUndo,
    #[error("you already have the most wishes that can wait ({0}); try again after one has played")]
    TooManyWishes(u16),
    #[error(
        "the staff have stopped the music or cleared the queue; try again once they play something new"
    )]
    MusicStopped,
    #[error(
        "a radio is playing or comes first, so your song would never play; try again when the staff play other music"
    )]
    BehindRadio,
    #[error("live sound is on air, so your song cannot play; try again when it is over")]
    BehindLive,
    #[error(
        "one song is on repeat, so your song would never play; try again when the staff turn that off"
    )]
    BehindRepeat,
    #[error("somebody has already wished for this song; choose another one")]
    AlreadyWished,
    #[error("this wish is not waiting in the queue; it may have played already")]
    WishNotWaiting,
    #[error(
        "the song to start at is not part of this music; list its songs again, or leave out start_at"
    )]
    NotInChoice,
    #[error(
        "the change is in force but not stored, because every disk has failed, and a power cut would undo it; see the list of problems"
    )]
    NotStored,
    /// The request can never succeed.
    #[error("{0}")]
    Invalid(String),
    /// An error that is worded where it arises: in one route, or on another node.
    #[error("{why}")]
    Other { code: ErrorCode, why: Wording },
    #[error("too many pending requests; try again")]
    TooManyRequests,
    #[error("too many commands at once; try again")]
    TooManyCommands,
    #[error("the computer did not respond in time; try again")]
    Timeout,
    /// The operating system refused a resource.
    #[error("{0}")]
    System(String),
    #[error("internal error: {0}")]
    Internal(&'static str),
}

/// The error of a request that can never succeed.
pub(crate) fn invalid(why: impl Into<String>) -> RequestError {
    RequestError::Invalid(why.into())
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
    /// An error with this code and sentence.
    pub fn new(code: ErrorCode, why: impl Into<Wording>) -> RequestError {
        let why = why.into();
        RequestError::Other { code, why }
    }

    /// The refusal of a request for a station that is not on air. The main station has no name, or an empty one.
    pub(crate) fn nothing_on_air(station: Option<&str>) -> RequestError {
        let Some(name) = station.filter(|name| !name.is_empty()) else {
            return RequestError::NothingOnAir;
        };
        let why = Wording::with_command(
            format!("nothing is on air on {name}; start some music"),
            format!(" with lanradio send --station {}", quoted(name)),
        );
        RequestError::new(ErrorCode::NothingOnAir, why.map(sanitize))
    }

    /// The refusal of a request that this node has passed on. A refusal that is not JSON has no `code`.
    pub fn forwarded(status: u16, code: Option<ErrorCode>, why: Wording) -> RequestError {
        // The client has not sent the request that the other node saw, so statuses about its form or its password would mislead.
        let general = match status {
            400 | 404 | 429 => ErrorCode::of_status(status),
            401 | 403 => ErrorCode::Forbidden,
            500.. => ErrorCode::Unavailable,
            _ => ErrorCode::Conflict,
        };
        let specific = code.filter(|code| code.http_status() == general.http_status());
        RequestError::new(specific.unwrap_or(general), why)
    }

    /// The reason and the remedy, in both wordings.
    pub fn wording(&self) -> Wording {
        let command = match self {
            Self::Other { why, .. }
            | Self::Timetable(
                timetable::Refusal::Invalid(why)
                | timetable::Refusal::NotFound(why)
                | timetable::Refusal::Full(why),
            ) => return why.clone(),
            // The web page names a playlist by its id, which would mean nothing to its user.
            Self::NoSuchPlaylist(name) | Self::Site(site::Refusal::NoSuchPlaylist(name))
                if site::is_playlist_id(name) =>
            {
                return "that playlist has been deleted".into();
            }
            Self::Site(refusal) => return refusal.wording(),
            Self::NotLocal => {
                " with lanradio site networks (or with --page 0.0.0.0:7777, if this computer has an adapter on it)"
            }
            Self::NothingOnAir => " with lanradio send",
            Self::NotLeader => " (see lanradio status -v)",
            Self::NotMissing => "; see lanradio status",
            Self::NoRooms => return site::Refusal::NoRooms.wording(),
            Self::NoTimetable | Self::NoLibrary => " that runs lanradio listen or send",
            Self::NotInLibrary(_) => "; try lanradio search",
            Self::NoSuchPlaylist(_) => "; lanradio playlist lists them",
            Self::NoSuchRadio(_) => "; lanradio radio lists them",
            Self::TooManyStations(_) => " with lanradio stop --station NAME",
            Self::Command(Refusal::NotReady) => ", or give it a larger --cache",
            Self::Command(Refusal::Live) => " (lanradio next)",
            _ => "",
        };
        Wording::with_command(self.to_string(), command)
    }

    /// The error's stable code.
    pub fn code(&self) -> ErrorCode {
        match self {
            Self::Forbidden(_) | Self::NotLocal => ErrorCode::Forbidden,
            Self::NoStation => ErrorCode::NoStation,
            Self::NothingOnAir => ErrorCode::NothingOnAir,
            Self::NotLeader => ErrorCode::NotLeader,
            Self::NoQueueCopy => ErrorCode::NoQueueCopy,
            Self::QueueFull(_) => ErrorCode::QueueFull,
            Self::NotMissing => ErrorCode::NotMissing,
            Self::NoSuchPlan(_) => ErrorCode::NoSuchPlan,
            Self::NoSuchTrack(_) => ErrorCode::NoSuchTrack,
            Self::Incomplete { .. } => ErrorCode::IncompleteTrack,
            Self::NoArtwork(_) => ErrorCode::NoArtwork,
            Self::NotARoom => ErrorCode::NotARoom,
            Self::NoRooms => ErrorCode::NoRooms,
            Self::NoAnnouncement | Self::NoSuchAnnouncement => ErrorCode::NoAnnouncement,
            Self::Proposal(error) => code_of_proposal(*error),
            Self::Command(refusal) => code_of_command(*refusal),
            Self::Site(refusal) => code_of_site_edit(refusal),
            Self::Timetable(timetable::Refusal::Invalid(_)) => ErrorCode::InvalidRequest,
            Self::Timetable(timetable::Refusal::NotFound(_)) => ErrorCode::NotFound,
            Self::Timetable(timetable::Refusal::Full(_)) => ErrorCode::LimitReached,
            Self::NoTimetable => ErrorCode::NoTimetable,
            Self::RoomIsOff => ErrorCode::RoomIsOff,
            Self::NoLibrary => ErrorCode::NoLibrary,
            Self::NotInLibrary(_) => ErrorCode::NotInLibrary,
            Self::NoSuchPlaylist(_) => ErrorCode::NoSuchPlaylist,
            Self::NoSuchRadio(_) => ErrorCode::NoSuchRadio,
            Self::Unavailable => ErrorCode::MusicUnavailable,
            Self::TooManyStations(_) => ErrorCode::LimitReached,
            Self::NothingToUndo => ErrorCode::NothingToUndo,
            Self::TooManyWishes(_) => ErrorCode::TooManyWishes,
            Self::MusicStopped => ErrorCode::MusicStopped,
            Self::BehindRadio => ErrorCode::RadioOnAir,
            Self::BehindLive => ErrorCode::LiveOnAir,
            Self::BehindRepeat => ErrorCode::SongRepeats,
            Self::AlreadyWished => ErrorCode::AlreadyWished,
            Self::WishNotWaiting => ErrorCode::SongNotQueued,
            Self::NotInChoice => ErrorCode::NotFound,
            Self::NotStored => ErrorCode::NotStored,
            Self::Invalid(_) => ErrorCode::InvalidRequest,
            Self::Other { code, .. } => *code,
            Self::TooManyRequests | Self::TooManyCommands => ErrorCode::Busy,
            Self::Timeout => ErrorCode::Timeout,
            Self::System(_) => ErrorCode::Unavailable,
            Self::Internal(_) => ErrorCode::Internal,
        }
    }

    /// The kind of error.
    pub fn class(&self) -> ErrorClass {
        match self.code().http_status() {
            401 | 403 => ErrorClass::Forbidden,
            404 => ErrorClass::NotFound,
            409 | 429 => ErrorClass::Conflict,
            500 => ErrorClass::Internal,
            501.. => ErrorClass::Unavailable,
            _ => ErrorClass::Invalid,
        }
    }
}

fn code_of_proposal(error: ProposalError) -> ErrorCode {
    match error {
        ProposalError::Malformed(_) => ErrorCode::InvalidRequest,
        ProposalError::NotLeading => ErrorCode::NotLeader,
        ProposalError::Stranger | ProposalError::Busy => ErrorCode::Conflict,
        ProposalError::Full => ErrorCode::QueueFull,
    }
}

fn code_of_command(refusal: Refusal) -> ErrorCode {
    match refusal {
        Refusal::NothingPlays => ErrorCode::NothingPlaying,
        Refusal::NoSuchSong => ErrorCode::SongNotQueued,
        Refusal::NotHeld => ErrorCode::MusicUnavailable,
        Refusal::NoAnswer => ErrorCode::Timeout,
        Refusal::NotReady => ErrorCode::NotEncodedYet,
        Refusal::Live => ErrorCode::LiveOnAir,
        Refusal::TooManyVoices => ErrorCode::LimitReached,
        Refusal::NothingToUndo => ErrorCode::NothingToUndo,
        Refusal::ChangedSince | Refusal::Rearranged => ErrorCode::Conflict,
    }
}

fn code_of_site_edit(refusal: &site::Refusal) -> ErrorCode {
    use site::Refusal;
    match refusal {
        Refusal::NoSuchRoom { .. } => ErrorCode::NoSuchRoom,
        Refusal::Ambiguous { .. } => ErrorCode::AmbiguousRoom,
        Refusal::NoRooms => ErrorCode::NoRooms,
        Refusal::Fixed { .. } | Refusal::Tied(_) => ErrorCode::FixedSetting,
        Refusal::Outdated(_) => ErrorCode::OutdatedNode,
        Refusal::Online(_) => ErrorCode::RoomIsOnline,
        Refusal::NoSuchStation(_) => ErrorCode::NoSuchStation,
        Refusal::StationInUse(_) => ErrorCode::StationInUse,
        Refusal::NoSuchPlaylist(_) => ErrorCode::NoSuchPlaylist,
        Refusal::NoSuchRadio(_) => ErrorCode::NoSuchRadio,
        Refusal::NoSuchPosition { .. } | Refusal::NoSuchEntry(_) => ErrorCode::NoSuchPosition,
        Refusal::PlaylistExists(_) => ErrorCode::PlaylistExists,
        Refusal::PlaylistTooLong(_)
        | Refusal::TooManyPlaylists { .. }
        | Refusal::TooManyRadios(_)
        | Refusal::Full => ErrorCode::LimitReached,
        Refusal::NothingToUndo => ErrorCode::NothingToUndo,
        Refusal::NoSuchChange => ErrorCode::NotFound,
        Refusal::Stale(_) => ErrorCode::StaleRevision,
        Refusal::SideEffects(_) => ErrorCode::NeedsConfirmation,
        Refusal::ChangedSince(_)
        | Refusal::RadioExists(_)
        | Refusal::NoOtherSite
        | Refusal::LoginWithoutPassphrase => ErrorCode::Conflict,
        Refusal::Invalid(_) => ErrorCode::InvalidRequest,
        Refusal::DiskFull(_) => ErrorCode::DiskFull,
        Refusal::DiskBroken(_) | Refusal::NoDisk => ErrorCode::Unavailable,
        Refusal::Busy => ErrorCode::Busy,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn forwarded_error_keeps_its_code_unless_that_would_mislead() {
        for (status, code, expected) in [
            (409, Some(ErrorCode::LiveOnAir), ErrorCode::LiveOnAir),
            (409, None, ErrorCode::Conflict),
            (400, None, ErrorCode::InvalidRequest),
            (429, None, ErrorCode::TooManyWishes),
            (401, Some(ErrorCode::PasswordRequired), ErrorCode::Forbidden),
            (500, Some(ErrorCode::Internal), ErrorCode::Unavailable),
        ] {
            let error = RequestError::forwarded(status, code, Wording::default());
            assert_eq!(error.code(), expected);
        }
    }
}
