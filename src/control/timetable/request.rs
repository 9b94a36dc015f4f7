//! Requests about the timetable, from the HTTP server to the node.

use jiff::Timestamp;

use crate::sources::upload::spool::Spool;
use lanradio_timetable::{Edit, RuleId, SoundId};

/// The largest sound file that the command line sends: a minute of uncompressed sound at a high resolution.
pub(crate) const MAX_SOUND_FILE_BYTES: usize = 64 << 20;

/// A request about the timetable.
#[derive(Debug)]
pub enum TimetableRequest {
    /// The timetable, with the state that determines whether it works. The answer is `Answer::Situation`.
    Show,
    /// The timetable itself. The answer is `Answer::Timetable`.
    Table,
    /// A change. The answer is `Answer::Confirmed`.
    Edit {
        /// Identifies the command across retries.
        number: u64,
        /// The edit to make.
        edit: Box<Edit>,
    },
    /// Carries out a rule now.
    Try {
        /// Identifies the command across retries.
        number: u64,
        /// The rule.
        rule: RuleId,
    },
    /// Sets the site's time.
    SetTime(Timestamp),
    /// The latest bells of all rooms.
    Log {
        /// The most bells to list.
        limit: usize,
    },
    /// The latest bells of this node alone, for another node that is collecting the log.
    OwnLog {
        /// The most bells to list.
        limit: usize,
    },
    /// Checks whether a sound would be accepted, before its file is read.
    MayAddSound,
    /// Stores a sound.
    AddSound {
        /// The uploaded file.
        file: Box<Spool>,
        /// The sound's name.
        name: String,
        /// Whether it replaces an existing sound with that name.
        replaces: bool,
    },
    /// The file of a sound, for another node.
    Sound(SoundId),
}

impl TimetableRequest {
    /// Whether only staff may make this request.
    pub(crate) fn is_for_staff(&self) -> bool {
        use TimetableRequest::{AddSound, Edit, MayAddSound, SetTime, Try};
        matches!(
            self,
            Edit { .. } | Try { .. } | SetTime(_) | MayAddSound | AddSound { .. }
        )
    }
}
