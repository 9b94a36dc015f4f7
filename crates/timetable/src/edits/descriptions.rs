//! The words by which an undo names an edit of the timetable.

use super::Edit;
use crate::rule::{Rule, RuleId};
use crate::table::Timetable;

impl Edit {
    /// What the edit does to `table`, in the past tense; `None` for the alarm.
    pub(super) fn describe(&self, table: &Timetable) -> Option<String> {
        let by_id = |ids: &[RuleId]| of_rules(ids.iter().filter_map(|id| table.rule(*id)));
        let days_of = |which| table.days_of(which).ok();
        Some(match self {
            Edit::AddRules {
                rules,
                replaces: false,
                ..
            } => format!("added {}", of_rules(rules)),
            Edit::AddRules { .. } | Edit::ReplaceTypes { .. } => {
                "replaced rules with imported ones".into()
            }
            Edit::ChangeRule(rule) => format!("changed {}", by_id(&[rule.id])),
            Edit::RemoveRules(ids) => format!("removed {}", by_id(ids)),
            Edit::EnableRules(ids, true) => format!("enabled {}", by_id(ids)),
            Edit::EnableRules(ids, false) => format!("disabled {}", by_id(ids)),
            Edit::Zone(zone) => format!("set the time zone to {}", zone.iana_name()?),
            Edit::AssignDays(days) => {
                let (first, more) = days.split_first()?;
                let more = if more.is_empty() {
                    ""
                } else {
                    " and other days"
                };
                format!(
                    "assigned the day type {} to {}{more}",
                    first.day_type, first.days
                )
            }
            Edit::ChangeDay(old, _) => format!("changed the special day {}", days_of(*old)?),
            Edit::ChangeDays(_) => "imported a calendar".into(),
            Edit::UnassignDays(old) => format!("removed the special day {}", days_of(*old)?),
            Edit::Silence(date, true) => format!("silenced the bells on {date}"),
            Edit::Silence(date, false) => format!("restored the bells on {date}"),
            Edit::PutSound(sound) => format!("stored the sound {}", sound.name),
            Edit::RemoveSound(name) => format!("removed the sound {name}"),
            Edit::Alarm(_) => return None,
        })
    }
}

fn of_rules<'a>(rules: impl IntoIterator<Item = &'a Rule>) -> String {
    match Vec::from_iter(rules)[..] {
        [rule] if !rule.label.is_empty() => format!("the rule {} for {}", rule.label, rule.when),
        [rule] => format!("the rule for {}", rule.when),
        ref several => format!("{} rules", several.len()),
    }
}
