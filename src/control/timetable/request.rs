//! What a client can ask of the timetable.

use jiff::Timestamp;
use jiff::civil::Date;

use crate::sources::upload::spool::Spool;
use lanradio_timetable::{Edit, RuleId, SoundId};

/// What a client wants of the timetable.
#[derive(Debug)]
pub enum TimetableRequest {
    /// The rules, the special days, the clock, and the events of some days.
    Show {
        /// The first of those days; `None` for today.
        from: Option<Date>,
        /// How many.
        days: u8,
    },
    /// The timetable itself. The answer is `Answer::Timetable`.
    Table,
    /// A change.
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
