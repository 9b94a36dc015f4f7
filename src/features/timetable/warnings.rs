//! Warnings about an edit of the timetable whose effect may surprise its author.

use super::situation::Situation;
use crate::reporting::monitor::problem::list;
use lanradio_core::wording::Wording;
use lanradio_sys::terminal::sanitize;
use lanradio_timetable::{DayType, Days, Rule, RuleId, Times, Timetable};

/// A warning about a new rule whose effect may surprise its author.
pub(crate) fn of_new_rule(situation: &Situation, rule: &Rule) -> Option<Wording> {
    let mut tied = situation
        .view
        .speakers()
        .filter(|one| one.info.fixed.station);
    if rule.music().is_some()
        && let Some(speaker) = tied.find(|one| rule.addresses(&one.name, one.info.id, None))
    {
        return Some(Wording::with_command(
            format!(
                "{} will not play this, because its own computer decides its station",
                sanitize(&speaker.name)
            ),
            "; run it with listen, and without --station",
        ));
    }
    let hours = match rule.when.times() {
        Times::At(at) => [at.hour(); 2],
        Times::Span(start, end) | Times::Every(start, end, _) => [start.hour(), end.hour()],
    };
    // Matches `1:15` and `9:00-5:00`, but not `22:00-02:00`.
    if hours[0] <= 12 && (1..=5).contains(&hours[1]) {
        return Some(Wording::with_command(
            format!(
                "'{}' is at night; for the afternoon, add 12 hours",
                rule.when
            ),
            " or write PM",
        ));
    }
    let (now, zone) = situation
        .trusted_time()
        .zip(situation.table.zone.as_ref())?;
    let today = situation.table.day(zone.to_datetime(now).date());
    let has_passed = today
        .iter()
        .any(|one| one.rule.id == rule.id && one.at <= now);
    let is_state = rule.sound().is_none() && matches!(rule.when.times(), Times::At(_));
    (is_state && has_passed).then(|| {
        "its time has passed today, so it applies at once unless a later rule holds".into()
    })
}

/// Warns of music for a range of dates that has special days, because it plays on those too.
pub(crate) fn of_special_days(table: &Timetable, rule: &Rule) -> Option<Wording> {
    let days = rule.when.days();
    let is_range = matches!(days, Days::Dates(first, last) if first < last);
    if !is_range || rule.music().is_none() || rule.when.day_type().is_some() {
        return None;
    }
    let special = table.calendar.special_dates(days);
    let (date, day_type) = special.first()?;
    let which = match special.len() {
        1 => "the special day".into(),
        count => format!("{count} special days, of which the first is"),
    };
    Some(format!(
        "this also plays on {which} {date} ({day_type}); to play on normal days only, replace it with a rule for \"normal {}\"",
        rule.when
    ).into())
}

/// Explains why none of these rules is due within a year.
pub(crate) fn of_idle_rules(rules: &[&Rule]) -> Wording {
    let remedy = match rules.first().map(|rule| &rule.when) {
        Some(when)
            if when.day_type().is_some_and(DayType::is_normal) && when.days().last().is_none() =>
        {
            format!(
                "it runs on normal days only, and its days have another type; name that type, or write \"any {} {}\"",
                when.days(),
                when.times()
            ).into()
        }
        _ => Wording::with_command("check its dates, or assign its day type", " with lanradio schedule day"),
    };
    Wording::join(&["this is not due within a year".into(), remedy], "; ")
}

/// Names the disabled rules that were enabled by adding them again.
pub(crate) fn of_enabled(ids: &[RuleId]) -> Option<Wording> {
    let ids = Vec::from_iter(ids.iter().map(ToString::to_string));
    list(ids.iter().map(String::as_str)).map(|ids| {
        Wording::with_command(
            "some rules were disabled, and are enabled again",
            format!("; to suspend them, run lanradio schedule disable with their ids: {ids}"),
        )
    })
}

/// Warns if days of this type have no rules of their own, unless they are holidays.
pub(crate) fn of_day_type(table: &Timetable, day_type: &DayType) -> Option<Wording> {
    let has_this_type = |rule: &Rule| rule.is_enabled && rule.when.day_type() == Some(day_type);
    let is_intended =
        day_type.is_normal() || day_type.is_holiday() || table.rules.iter().any(has_this_type);
    (!is_intended).then(|| {
        format!("nothing rings on {day_type} days, except rules with a date or the type any; a rule for such days looks like \"{day_type} 08:00\"").into()
    })
}
