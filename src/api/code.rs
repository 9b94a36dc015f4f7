//! The stable codes by which programs tell errors apart.
//!
//! An error's sentence is for people, and may be reworded. Its code and its HTTP status never change.

use serde::{Deserialize, Serialize};

/// Defines [`ErrorCode`] from a table of HTTP statuses and their codes.
macro_rules! codes {
    ($($status:literal => [$($code:ident),+ $(,)?],)+) => {
        /// The kind of an error, as the field `code` names it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[cfg_attr(test, derive(schemars::JsonSchema))]
        #[serde(rename_all = "snake_case")]
        #[allow(missing_docs, reason = "docs/reference/api.md describes the codes")]
        pub enum ErrorCode {
            $($($code,)+)+
        }

        impl ErrorCode {
            const ALL: &[ErrorCode] = &[$($(ErrorCode::$code,)+)+];

            /// The status of the HTTP response.
            pub fn http_status(self) -> u16 {
                match self {
                    $($(ErrorCode::$code)|+ => $status,)+
                }
            }
        }
    };
}

// The first code of each status is its general one.
codes! {
    400 => [InvalidRequest],
    401 => [PasswordRequired],
    403 => [Forbidden],
    404 => [
        NotFound, NoSuchPath, NoStation, NothingOnAir, NoSuchRoom, NoSuchStation, NoSuchPlaylist, NoSuchRadio,
        NoSuchTrack, NoSuchPlan, NoArtwork, NotInLibrary, NotMissing,
    ],
    405 => [MethodNotAllowed],
    408 => [RequestTimeout],
    409 => [
        Conflict, NotLeader, NoQueueCopy, QueueFull, IncompleteTrack, NothingPlaying, SongNotQueued, MusicUnavailable,
        NotEncodedYet, LiveOnAir, NothingToUndo, NoAnnouncement, NoRooms, NotARoom, AmbiguousRoom, RoomIsOff,
        RoomIsOnline, FixedSetting, StationInUse, NoSuchPosition, PlaylistExists, LimitReached, OutdatedNode,
        MusicStopped, RadioOnAir, SongRepeats, AlreadyWished, StaleRevision, NeedsConfirmation,
    ],
    413 => [TooLarge],
    415 => [UnsupportedMediaType],
    421 => [UnknownHost],
    422 => [UploadRefused],
    429 => [TooManyWishes],
    431 => [HeadersTooLarge],
    500 => [Internal],
    503 => [Unavailable, Busy, Timeout, NoLibrary, NoTimetable],
    507 => [DiskFull, NotStored],
}

impl ErrorCode {
    /// The general code for an error of which only the HTTP status is known.
    pub fn of_status(status: u16) -> ErrorCode {
        let fallback = if status < 500 {
            ErrorCode::InvalidRequest
        } else {
            ErrorCode::Internal
        };
        let mut codes = ErrorCode::ALL.iter().copied();
        codes
            .find(|code| code.http_status() == status)
            .unwrap_or(fallback)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn manual_lists_every_code_with_its_status() {
        let manual = include_str!("../../docs/reference/api.md");
        for code in ErrorCode::ALL {
            let name = serde_json::to_string(code).unwrap().replace('"', "`");
            let row = format!("| {} | {name} |", code.http_status());
            assert!(manual.contains(&row), "{row}");
        }
    }

    #[test]
    fn status_alone_gives_a_general_code() {
        let codes = [404, 409, 414, 503, 505].map(ErrorCode::of_status);
        let expected = [
            ErrorCode::NotFound,
            ErrorCode::Conflict,
            ErrorCode::InvalidRequest,
            ErrorCode::Unavailable,
            ErrorCode::Internal,
        ];
        assert_eq!(codes, expected);
    }
}
