//! What a client can ask of the timetable.

use jiff::Timestamp;

use crate::sources::upload::spool::Spool;
use lanradio_timetable::{Edit, RuleId, SoundId};

/// The largest sound file that the command line sends: a minute of uncompressed sound at a high resolution.
pub(crate) const MAX_SOUND_FILE_BYTES: usize = 64 << 20;

/// What a client wants of the timetable.
#[derive(Debug)]
pub enum TimetableRequest {
    /// The timetable, with all that decides whether it works. The answer is `Answer::Situation`.
    Show,
    /// The timetable itself. The answer is `Answer::Timetable`.
    Table,
    /// A change. The answer is `Answer::Confirmed`.
    Edit {
        /// Identifies the command across retries.
        number: u64,
        /// What is to be done.
        edit: Box<Edit>,
    },
    /// Carries out a rule now.
    Try {
        /// As above.
        number: u64,
        /// The rule.
        rule: RuleId,
    },
    /// Sets the site's time.
    SetTime(Timestamp),
    /// The latest bells of all rooms.
    Log {
        /// The most to list.
        limit: usize,
    },
    /// Those of this node alone, for another node.
    OwnLog {
        /// As above.
        limit: usize,
    },
    /// Whether a sound will be taken, before all of it has come.
    MayAddSound,
    /// Stores a sound.
    AddSound {
        /// The uploaded file.
        file: Box<Spool>,
        /// Its name.
        name: String,
        /// It takes the place of a sound with that name.
        replaces: bool,
    },
    /// The file of a sound, for another node.
    Sound(SoundId),
}

impl TimetableRequest {
    /// Whether only staff may ask this.
    pub(crate) fn is_for_staff(&self) -> bool {
        use TimetableRequest::{AddSound, Edit, MayAddSound, SetTime, Try};
        matches!(
            self,
            Edit { .. } | Try { .. } | SetTime(_) | MayAddSound | AddSound { .. }
        )
    }
}
