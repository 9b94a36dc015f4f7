//! What a running node reports about the timetable.

use serde_json::{Value, json};

use lanradio_timetable::bells::Outcome;
use lanradio_timetable::{Alarm, RuleId};
use lanradio_wire::site::time::Source;

/// One report about the timetable. Whatever deserves a line on the console is reported as a note or a warning as well.
#[derive(Clone, Debug)]
pub(crate) enum TimetableNotice {
    /// This room has rung, muted or missed a bell.
    Bell {
        rule: RuleId,
        sound: String,
        /// When it was due, in RFC 3339.
        due: String,
        outcome: Outcome,
    },
    /// This node has applied or ended a rule's music or volume.
    Applied { rule: RuleId, is_end: bool },
    /// The site's time comes from another kind of clock now.
    Clock(Source),
    /// The alarm has begun or ended.
    Alarm(Option<Alarm>),
    /// An alarm that was restored from some computer's disk is on hold, and does not sound.
    HeldAlarm(Alarm),
}

impl TimetableNotice {
    /// The name and the fields of its event.
    pub(super) fn event(&self) -> (&'static str, Value) {
        match self {
            TimetableNotice::Bell {
                rule,
                sound,
                due,
                outcome,
            } => (
                "bell",
                json!({ "rule": rule.to_string(), "sound": sound, "due": due, "outcome": outcome.as_str(), "reason": outcome.reason() }),
            ),
            TimetableNotice::Applied { rule, is_end } => (
                "scheduled",
                json!({ "rule": rule.to_string(), "edge": if *is_end { "end" } else { "start" } }),
            ),
            TimetableNotice::Clock(source) => (
                "site_clock",
                json!({ "source": source, "trusted": *source != Source::Untrusted }),
            ),
            TimetableNotice::Alarm(alarm) => (
                "alarm",
                json!({ "on": alarm.is_some(), "sound": alarm.as_ref().map(|alarm| &alarm.sound) }),
            ),
            TimetableNotice::HeldAlarm(alarm) => ("alarm_held", json!({ "sound": alarm.sound })),
        }
    }
}
