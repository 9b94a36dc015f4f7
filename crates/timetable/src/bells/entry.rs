//! A bell, and its outcome in one room.

use std::fmt;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;
use serde::{Deserialize, Serialize};

use crate::occurrences::Occurrence;
use crate::rule::{Action, RuleId};
use crate::table::Timetable;
use lanradio_wire::directory::is_same_name;

/// One occurrence of an announce rule. It outlives the rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bell {
    /// When it is due.
    pub at: Timestamp,
    /// The due time in the site's local time, as the rule states it.
    pub local: DateTime,
    /// Its rule.
    pub rule: RuleId,
    /// The name of its sound.
    pub sound: String,
    /// Its rule's label.
    pub label: String,
}

/// A line of a room's record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The bell.
    pub bell: Bell,
    /// The bell's outcome in this room.
    pub outcome: Outcome,
}

/// The outcome of a bell in one room. The file stores a variant's position, so new ones go last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The room was about to ring it. This stays in the record if the process dies before it has noted the result.
    Claimed,
    /// The room played it.
    Rang,
    /// The room was muted, or its volume was 0.
    Muted,
    /// The alarm silenced it.
    Alarm,
    /// The room did not play it.
    Missed(Reason),
    /// At the bell's time, this room's timetable still marked the day as silent or gave it another day type.
    NotDue,
}

/// Why a room missed a bell. New variants go last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    /// The process stalled or the clock jumped, until it was too late.
    Late,
    /// The site's time was not trusted.
    NoTime,
    /// The room had no copy of the sound.
    NoSound,
    /// The room was down.
    NotRunning,
    /// The sound device was missing.
    NoDevice,
    /// The rule reached the room too late.
    NoRule,
    /// It was due just before the room started, and the disk cannot rule out that it has rung.
    NoRecord,
    /// The process stalled after it had passed the sound to the output.
    Stalled,
    /// Too many other bells were due.
    Busy,
}

impl Bell {
    /// The bell of an occurrence, if its rule announces.
    pub(super) fn of(occurrence: &Occurrence<'_>) -> Option<Bell> {
        let Action::Announce(sound) = &occurrence.rule.action else {
            return None;
        };
        Some(Bell {
            at: occurrence.at,
            local: occurrence.local,
            rule: occurrence.rule.id,
            sound: sound.clone(),
            label: occurrence.rule.label.clone(),
        })
    }

    /// True if listeners would take the two for one bell. This keeps overlapping rules, edits, imports and changes of the time zone from
    /// ringing a bell twice.
    pub fn is_same(&self, other: &Bell) -> bool {
        let has_same_time = self.local == other.local;
        has_same_time && self.rule == other.rule
            || (has_same_time || self.at == other.at) && self.has_sound_of(other)
    }

    /// When it is due, in RFC 3339 with the site's offset.
    pub fn due_text(&self, table: &Timetable) -> String {
        let offset = table
            .zone
            .as_ref()
            .map_or(Offset::UTC, |zone| zone.to_offset(self.at));
        self.at.display_with_offset(offset).to_string()
    }

    pub(super) fn has_sound_of(&self, other: &Bell) -> bool {
        self.sound == other.sound || is_same_name(&self.sound, &other.sound)
    }
}

impl Outcome {
    /// Whether anybody may have heard the bell. Any other bell can still ring, if the clock turns out to have been ahead.
    pub fn may_have_rung(self) -> bool {
        match self {
            Outcome::Missed(reason) => matches!(reason, Reason::NoRecord | Reason::Stalled),
            Outcome::NotDue => false,
            _ => true,
        }
    }

    /// Its name in the log and in events.
    pub fn as_str(self) -> &'static str {
        match self {
            Outcome::Claimed => "unknown",
            Outcome::Rang => "rang",
            Outcome::Muted | Outcome::Alarm | Outcome::NotDue => "muted",
            Outcome::Missed(_) => "missed",
        }
    }

    /// Why the bell was not heard, in words.
    pub fn reason(self) -> Option<String> {
        Some(match self {
            Outcome::Rang => return None,
            Outcome::Claimed => "the room stopped before it had recorded the result".into(),
            Outcome::Muted => "the room was muted".into(),
            Outcome::Alarm => "the alarm was on".into(),
            Outcome::NotDue => {
                "the day's bells were changed, and the room learnt of that too late".into()
            }
            Outcome::Missed(reason) => reason.to_string(),
        })
    }
}

impl Reason {
    /// All reasons, in their order.
    pub const ALL: [Reason; 9] = [
        Reason::Late,
        Reason::NoTime,
        Reason::NoSound,
        Reason::NotRunning,
        Reason::NoDevice,
        Reason::NoRule,
        Reason::NoRecord,
        Reason::Stalled,
        Reason::Busy,
    ];

    /// Its name in the metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            Reason::Late => "late",
            Reason::NoTime => "no_time",
            Reason::NoSound => "no_sound",
            Reason::NotRunning => "not_running",
            Reason::NoDevice => "no_device",
            Reason::NoRule => "no_rule",
            Reason::NoRecord => "no_record",
            Reason::Stalled => "stalled",
            Reason::Busy => "busy",
        }
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Reason::Late => "it would have been more than 30 s late",
            Reason::NoTime => "the room had no trusted time",
            Reason::NoSound => "the room did not have the sound",
            Reason::NotRunning => "the room was not running",
            Reason::NoDevice => "the room had no sound device",
            Reason::NoRule => "the rule reached the room too late",
            Reason::NoRecord => {
                "the room started just after it, and its disk could not tell whether it had rung"
            }
            Reason::Stalled => "the computer stalled as it began to ring",
            Reason::Busy => "too many other bells were due",
        })
    }
}
