//! The reason why no bell rings on a day.

use crate::features::timetable::report::{Day, Report, Rule};
use lanradio_timetable::{DayType, When};

/// Explains a day without bells. `None` if a bell is due, or if the site has other events on that day and no bells at all.
pub(super) fn reason(day: &Day, report: &Report) -> Option<String> {
    let bells = Vec::from_iter(report.rules.iter().filter(|rule| rule.announce.is_some()));
    let is_due = |rule: &&Rule| day.events.iter().any(|event| event.rule == rule.id);
    if bells.is_empty() {
        let why = "the timetable has no rule with --announce";
        return day.events.is_empty().then(|| why.into());
    } else if bells.iter().any(is_due) || day.more > 0 {
        return None;
    }
    let date = day.date;
    let day_type: DayType = day.r#type.parse().ok()?;
    let running_as = |day_type: &DayType| {
        let runs = |when: When| when.runs_on(date, day_type);
        let running = bells
            .iter()
            .filter(|rule| rule.when.parse().is_ok_and(runs));
        Vec::from_iter(running)
    };
    let running = running_as(&day_type);
    Some(if day.silent {
        format!("the day was silenced; lanradio schedule no-bells {date} --undo ends that")
    } else if running.iter().any(|rule| rule.enabled) {
        "the computer that answered does not know the site's time zone".into()
    } else if !running.is_empty() {
        "the rules for this day are disabled; lanradio schedule enable ID resumes one".into()
    } else if !running_as(&DayType::normal()).is_empty() {
        format!(
            "the day has the type {day_type}, and no bell is set for such a {}; lanradio schedule day normal {date} changes that",
            date.strftime("%A")
        )
    } else {
        format!("no bell is set for this {}", date.strftime("%A"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn why(change: impl FnOnce(&mut Day, &mut Rule)) -> String {
        let mut day = Day {
            date: jiff::civil::date(2027, 3, 1),
            r#type: "normal".into(),
            ..Day::default()
        };
        let mut rule = Rule {
            when: "mon-fri 08:00".into(),
            announce: Some("bell".into()),
            enabled: true,
            ..Rule::default()
        };
        change(&mut day, &mut rule);
        let report = Report {
            rules: vec![rule],
            ..Report::default()
        };
        reason(&day, &report).unwrap()
    }

    #[test]
    fn each_cause_of_a_day_without_bells_is_named() {
        assert!(why(|day, _| day.silent = true).contains("no-bells 2027-03-01 --undo"));
        assert!(why(|day, _| day.r#type = "holiday".into()).contains("the type holiday"));
        assert!(why(|_, rule| rule.enabled = false).contains("disabled"));
        assert!(why(|_, rule| rule.when = "tue 08:00".into()).ends_with("this Monday"));
        assert!(why(|_, rule| rule.announce = None).contains("--announce"));
    }
}
