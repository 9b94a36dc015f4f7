//! Warnings about what keeps the timetable or the alarm from working, each with a remedy.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};

use super::situation::Situation;
use lanradio_core::site::{Member, View};
use lanradio_timetable::{
    Action, Alarm, DayType, Edge, Rule, RuleId, SpecialDay, Times, Timetable,
};

/// The warning that nothing rings because no clock is trusted.
pub(crate) const NO_CLOCK: &str = "no clock can be trusted, so nothing rings; set the time with lanradio schedule time now, or give one computer NTP or a battery clock";
/// The most names in one sentence.
const MAX_LISTED: usize = 12;

type Predicate<'a> = &'a dyn Fn(&Member) -> bool;

/// All warnings about the timetable.
pub(crate) fn of_timetable(situation: &Situation) -> Vec<String> {
    let rules = situation.table.rules.iter().filter(|rule| rule.is_enabled);
    let mut warnings = of_rules(situation, &rules.collect::<Vec<_>>());
    if situation.trusted_time().is_some() {
        warnings.extend_from_slice(&situation.clock_warnings);
    }
    warnings.extend_from_slice(&situation.warnings);
    warnings.extend(situation.table.held_alarm.iter().map(of_held_alarm));
    warnings
}

/// Warnings about what keeps these rules from working.
pub(crate) fn of_rules(situation: &Situation, rules: &[&Rule]) -> Vec<String> {
    if rules.is_empty() {
        return Vec::new();
    }
    let table = &situation.table;
    let view = &situation.view;
    let unknown_zone = table.zone_name.as_ref().filter(|_| table.zone.is_none());
    let rooms = distinct(
        rules
            .iter()
            .flat_map(|rule| &rule.rooms)
            .map(String::as_str),
    );
    let stations = distinct(rules.iter().filter_map(|rule| rule.station.as_deref()));
    let sounds = distinct(rules.iter().filter_map(|rule| rule.sound()));
    let exists = |room: &str| members(view).any(|one| Rule::names(room, &one.name, one.speaker.id));
    let is_tuned = |station: &str| members(view).any(|member| member.is_on(station));
    let is_addressed = |member: &&Member| {
        let id = member.speaker.id;
        let station = member.station.as_deref();
        rules
            .iter()
            .any(|rule| rule.addresses(&member.name, id, station))
    };
    let outdated = members(view).filter(|member| member.is_released());
    let warnings = [
        situation.trusted_time().is_none().then(|| NO_CLOCK.into()),
        unknown_zone.map(|zone| {
            format!("this computer does not know the time zone {zone}, so nothing rings here; update lanradio, or choose another with lanradio schedule zone")
        }),
        list(rooms.filter(|room| !exists(room))).map(|unknown| {
            let known = list(view.rooms.iter().map(|room| room.name()));
            let known = known.map(|names| format!(" (the rooms are: {names})"));
            format!("there is no room named {unknown} yet{}; check the spelling, or give a room that name", known.unwrap_or_default())
        }),
        list(stations.filter(|station| !station.is_empty() && !is_tuned(station))).map(|names| {
            format!("no room is tuned to the station {names} yet; see lanradio tune")
        }),
        list(sounds.filter(|sound| !table.has_sound(sound))).map(|names| {
            format!("the site has no sound named {names}; add it with lanradio schedule sound add FILE")
        }),
        list(outdated.filter(is_addressed).map(|member| &*member.name)).map(|names| {
            format!("an older lanradio, which rings no bells, runs in {names}; update it")
        }),
    ];
    warnings.into_iter().flatten().collect()
}

/// Warnings about the rooms in which the alarm cannot sound.
pub(crate) fn of_alarm(view: &View) -> Vec<String> {
    // The site's limit for the volume does not apply to the alarm.
    let is_limited = |member: &Member| member.speaker.max_volume == 0 && view.max_volume != Some(0);
    let reasons: [(Predicate<'_>, &str); 3] = [
        (&|member| !member.is_online(), "offline"),
        (&Member::is_released, "older lanradio"),
        (
            &|member| member.is_online() && is_limited(member),
            "--max-volume 0",
        ),
    ];
    let silent = reasons.into_iter().filter_map(|(applies, reason)| {
        let rooms = view
            .rooms
            .iter()
            .filter(|room| room.members.iter().all(applies));
        let names = list(rooms.map(|room| room.name()))?;
        Some(format!(
            "the alarm cannot sound in {names} ({reason}); warn the people there by other means"
        ))
    });
    let nowhere = view.rooms.is_empty().then(|| {
        "the alarm cannot sound, because there are no rooms; run lanradio listen in a room".into()
    });
    silent.chain(nowhere).collect()
}

/// The warning about an old alarm that is held back instead of sounded.
pub(crate) fn of_held_alarm(alarm: &Alarm) -> String {
    format!(
        "a computer has come back with an old alarm ({}), which the other rooms do not sound; end it with lanradio alarm --clear, or start the alarm again if it is real",
        alarm.sound
    )
}

/// A warning about a new rule whose effect may surprise its author.
pub(crate) fn of_new_rule(situation: &Situation, rule: &Rule) -> Option<String> {
    let hours = match rule.when.times() {
        Times::At(at) => [at.hour(); 2],
        Times::Span(start, end) | Times::Every(start, end, _) => [start.hour(), end.hour()],
    };
    // Matches `1:15` and `9:00-5:00`, but not `22:00-02:00`.
    if hours[0] <= 12 && (1..=5).contains(&hours[1]) {
        return Some(format!(
            "'{}' is at night; for the afternoon, add 12 hours or write PM",
            rule.when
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

/// Explains why none of these rules is due within a year.
pub(crate) fn of_idle_rules(rules: &[&Rule]) -> String {
    let remedy = match rules.first().map(|rule| &rule.when) {
        Some(when)
            if when.day_type().is_some_and(DayType::is_normal) && when.days().last().is_none() =>
        {
            format!(
                "it runs on normal days only, and lanradio schedule day gives its days another type; name that type, or write 'any {} {}'",
                when.days(),
                when.times()
            )
        }
        _ => "check its dates, or assign its day type with lanradio schedule day".into(),
    };
    format!("this is not due within a year; {remedy}")
}

/// Warns if one of these rules is playing music, because nothing will stop it once the rule is gone.
pub(crate) fn of_ended_rules(table: &Timetable, now: Timestamp, ids: &[RuleId]) -> Option<String> {
    let plays = |rule: &Rule| ids.contains(&rule.id) && matches!(rule.action, Action::Play { .. });
    let until = now.checked_add(SignedDuration::from_hours(24)).ok()?;
    let mut seen = BTreeSet::new();
    let mut next_events = table
        .between(now, until, plays)
        .filter(|one| seen.insert(one.rule.id));
    next_events.any(|one| one.edge == Edge::End).then(|| {
        "the rule's music continues, and no longer ends by itself; stop it with lanradio pause"
            .into()
    })
}

/// Names the disabled rules that were enabled by adding them again.
pub(crate) fn of_enabled(ids: &[RuleId]) -> Option<String> {
    let ids = Vec::from_iter(ids.iter().map(ToString::to_string));
    list(ids.iter().map(String::as_str)).map(|ids| {
        format!("these rules were disabled, and are enabled again: {ids}; lanradio schedule disable ID suspends one")
    })
}

/// Names the days of a calendar file that keep their existing type.
pub(crate) fn of_kept_days(kept: &[SpecialDay]) -> Option<String> {
    let days = Vec::from_iter(kept.iter().map(|day| day.days.to_string()));
    list(days.iter().map(String::as_str)).map(|days| {
        format!("these days already have another type, and keep it: {days}; lanradio schedule day changes that")
    })
}

/// Warns if days of this type have no rules of their own, unless they are holidays.
pub(crate) fn of_day_type(table: &Timetable, day_type: &DayType) -> Option<String> {
    let has_this_type = |rule: &Rule| rule.is_enabled && rule.when.day_type() == Some(day_type);
    let is_intended = day_type.is_normal()
        || *day_type == DayType::holiday()
        || table.rules.iter().any(has_this_type);
    (!is_intended).then(|| {
        format!("nothing rings on {day_type} days, except rules with a date or the type any; a rule for such days looks like '{day_type} 08:00'")
    })
}

fn members(view: &View) -> impl Iterator<Item = &Member> {
    view.rooms.iter().flat_map(|room| &room.members)
}

fn distinct<'a>(names: impl Iterator<Item = &'a str>) -> impl Iterator<Item = &'a str> {
    BTreeSet::from_iter(names).into_iter()
}

/// Joins up to `MAX_LISTED` names, and counts the rest. `None` if there are no names.
fn list<'a>(mut names: impl Iterator<Item = &'a str>) -> Option<String> {
    let listed: Vec<_> = names.by_ref().take(MAX_LISTED).collect();
    let more = match names.count() {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    (!listed.is_empty()).then(|| listed.join(", ") + &more)
}
