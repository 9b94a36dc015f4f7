//! Formatting of the timetable and its log as text.

use std::collections::BTreeMap;

use jiff::civil::{Date, DateTime};

use super::silence;
use crate::features::timetable::clock_words::origin;
use crate::features::timetable::report::Log;
use crate::features::timetable::report::{Alarm, Day, Edge, Event, Report, Rule, Summary};
use crate::reporting::monitor::table::columns;
use lanradio_sys::terminal::sanitize;

/// The most events of today that are listed.
const MAX_EVENTS: usize = 60;

/// The line about the alarm in the output of `status`; empty while it is off.
pub(crate) fn status(summary: &Summary) -> String {
    let line = summary.alarm.as_ref().map(|on| alarm(Some(on)) + "\n");
    line.unwrap_or_default()
}

/// The time, the rules, today's events and the next one.
pub(super) fn timetable(report: &Report) -> String {
    let alarm = report.alarm.as_ref().map(|on| alarm(Some(on)));
    let mut text = alarm.unwrap_or_default() + &time(report) + "\n";
    if report.rules.is_empty() {
        return text
            + "no rules; add one with lanradio schedule add \"mon-fri 08:00\" --announce bell\n";
    }
    text += &rules(&report.rules);
    if let Some(day) = report.days.first() {
        text += &format!("\n{}", agenda("today", day, report, MAX_EVENTS));
    }
    if let Some(next) = &report.next
        && let Some(rule) = rule_of(next, report)
    {
        text += &format!("\n{}", event_line("next", next, rule));
    }
    text
}

/// A paragraph with the next event. If that is not a bell, the next bell within the report's days follows.
pub(super) fn upcoming(report: &Report) -> Option<String> {
    let next = report.next.as_ref()?;
    let bell_line = |event: &Event| {
        let rule = rule_of(event, report).filter(|rule| rule.announce.is_some())?;
        Some(event_line("next bell", event, rule))
    };
    if let Some(bell) = bell_line(next) {
        return Some(format!("\n{bell}"));
    }
    let days = report.days.iter().filter(|day| !day.silent);
    let events = days.flat_map(|day| &day.events);
    let bell = events
        .filter(|event| local(&event.at) >= local(&next.at))
        .find_map(bell_line);
    let first = event_line("next", next, rule_of(next, report)?);
    Some(format!("\n{first}{}", bell.unwrap_or_default()))
}

fn rule_of<'a>(event: &Event, report: &'a Report) -> Option<&'a Rule> {
    report.rules.iter().find(|rule| rule.id == event.rule)
}

fn event_line(heading: &str, event: &Event, rule: &Rule) -> String {
    let at = moment(&event.at);
    let what = action(rule, event.edge);
    line(&format!("{heading}: {at}, {what} in {}", place(rule)))
}

/// The events of the report's first day.
pub(super) fn day(report: &Report) -> String {
    let first = report.days.first();
    let text = first.map(|day| agenda(&date(day.date), day, report, usize::MAX));
    text.unwrap_or_default()
}

pub(super) fn rules(rules: &[Rule]) -> String {
    let rows = rules.iter().map(|rule| {
        let state = if rule.enabled { "" } else { " (disabled)" };
        let what = action(rule, Edge::Start) + state;
        [
            rule.id.clone(),
            rule.when.clone(),
            what,
            place(rule),
            rule.label.clone(),
        ]
    });
    table(["id", "when", "what", "where", "label"], rows)
}

pub(super) fn time(report: &Report) -> String {
    let source = origin(report.clock.trust.source);
    let now = local(&report.clock.now).map(|now| now.strftime("%a %F %T").to_string());
    let zone = report.zone.as_ref().map(|zone| format!(" in {zone}"));
    let now = now.unwrap_or_default();
    let zone = zone.unwrap_or_default();
    line(&format!("{now}{zone}, from {source}"))
}

pub(super) fn zone(report: &Report) -> String {
    let none = "no time zone yet; the first rule sets it, or lanradio schedule zone Europe/Berlin";
    line(report.zone.as_deref().unwrap_or(none))
}

pub(super) fn special_days(report: &Report) -> String {
    let special = report
        .special_days
        .iter()
        .map(|day| [day.days.clone(), day.r#type.clone(), day.label.clone()]);
    let silent = report
        .silent_days
        .iter()
        .map(|date| [date.to_string(), "no bells".into(), String::new()]);
    let mut text = if report.special_days.is_empty() && report.silent_days.is_empty() {
        line("no special days; add one with lanradio schedule day holiday 2027-05-06")
    } else {
        table(["days", "type", "label"], special.chain(silent))
    };
    if let choices @ [_, ..] = report.title_choices.as_slice() {
        let rows = choices
            .iter()
            .map(|one| [one.title.clone(), one.r#type.clone()]);
        text += &format!("\n{}", table(["title in calendars", "type"], rows));
    }
    text
}

pub(super) fn sounds(report: &Report) -> String {
    let rows = report.sounds.iter().map(|sound| {
        let length = sound
            .duration_ms
            .map(|ms| format!("{:.1} s", ms as f64 / 1e3));
        [
            sound.name.clone(),
            length.unwrap_or_else(|| "built in".into()),
        ]
    });
    table(["sound", "length"], rows)
}

pub(super) fn alarm(alarm: Option<&Alarm>) -> String {
    line(&match alarm {
        Some(Alarm { sound, volume }) => {
            format!("THE ALARM IS ON: {sound} at {volume} %; end it with lanradio alarm --clear")
        }
        None => "the alarm is off; start it with lanradio alarm siren".into(),
    })
}

/// One line for each bell, the newest last, and one more for each reason why rooms did not ring it.
pub(super) fn log(log: &Log) -> String {
    if log.bells.is_empty() {
        return line("no bell has been due yet");
    }
    let rows = log.bells.iter().rev().flat_map(|bell| {
        let mut groups: BTreeMap<_, Vec<&str>> = BTreeMap::new();
        for room in &bell.rooms {
            let group = (room.outcome != "rang", &room.outcome, &room.reason);
            groups.entry(group).or_default().push(&room.name);
        }
        let label = bell.label.clone();
        let mut head = [moment(&bell.at), bell.sound.clone(), label];
        groups
            .into_iter()
            .map(move |((_, outcome, reason), rooms)| {
                let [due, sound, label] = std::mem::take(&mut head);
                let reason = reason.as_ref().map(|reason| format!(" ({reason})"));
                let rooms = rooms.join(", ") + &reason.unwrap_or_default();
                [due, sound, label, outcome.clone(), rooms]
            })
    });
    table(["due", "sound", "label", "outcome", "rooms"], rows)
}

/// The end of the message about added rules, which says when they are next due.
pub(super) fn due(next: &Event) -> String {
    match next.edge {
        Edge::Start => format!("; next due on {}", moment(&next.at)),
        Edge::End => format!("; it holds now, until {}", moment(&next.at)),
    }
}

pub(super) fn date(date: Date) -> String {
    date.strftime("%a %F").to_string()
}

pub(super) fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// Up to `limit` events of a day, under the heading `name`, and the reason if no bell rings.
fn agenda(name: &str, day: &Day, report: &Report, limit: usize) -> String {
    let rules: BTreeMap<_, _> = report.rules.iter().map(|rule| (&*rule.id, rule)).collect();
    let silence = silence::reason(day, report).map(|why| line(&format!("  no bell rings: {why}")));
    let silence = silence.unwrap_or_default();
    let remarks = [
        match day.r#type.as_str() {
            "normal" => None,
            "holiday" => Some("holiday".into()),
            name => Some(format!("{name} day")),
        },
        (!day.label.is_empty()).then(|| day.label.clone()),
        day.silent.then(|| "no bells".into()),
    ];
    let heading = match Vec::from_iter(remarks.into_iter().flatten()).join(", ") {
        remarks if remarks.is_empty() => name.into(),
        remarks => format!("{name} ({remarks})"),
    };
    if day.events.is_empty() {
        return line(&format!("{heading}: nothing is due")) + &silence;
    }
    let rows = day.events.iter().take(limit).filter_map(|event| {
        let rule = rules.get(&*event.rule)?;
        let at = local(&event.at)?;
        let next_day = if at.date() == day.date {
            ""
        } else {
            " next day"
        };
        let at = format!("  {}{next_day}", time_of_day(at));
        let cells = [action(rule, event.edge), place(rule), rule.label.clone()];
        let [what, place, label] = cells.map(|cell| sanitize(&cell));
        Some([at, what, place, label])
    });
    let more = match day.more + day.events.len().saturating_sub(limit) {
        0 => String::new(),
        more => format!("  and {more} more\n"),
    };
    line(&format!("{heading}:")) + &columns(&Vec::from_iter(rows)) + &more + &silence
}

fn action(rule: &Rule, edge: Edge) -> String {
    let kind = rule.play_kind.as_ref().map(|kind| format!(" ({kind})"));
    let kind = kind.unwrap_or_default();
    let ramp = rule.ramp.as_ref().map(|ramp| format!(", ramp {ramp}"));
    let ramp = ramp.unwrap_or_default();
    let volume = rule.volume.map(|percent| format!(" at {percent} %"));
    let volume = volume.unwrap_or_default();
    match (&rule.announce, &rule.play, edge) {
        (Some(sound), ..) => format!("announce {sound}"),
        (_, Some(music), Edge::Start) if rule.shuffle => {
            format!("shuffle {music}{kind}{volume}{ramp}")
        }
        (_, Some(music), Edge::Start) => format!("play {music}{kind}{volume}{ramp}"),
        (_, Some(music), Edge::End) => format!("end of {music}"),
        (.., Edge::Start) => format!("volume {} %{ramp}", rule.volume.unwrap_or_default()),
        (.., Edge::End) => format!("end of volume {} %", rule.volume.unwrap_or_default()),
    }
}

fn place(rule: &Rule) -> String {
    match rule.station.as_deref() {
        _ if !rule.rooms.is_empty() => rule.rooms.join(", "),
        None if rule.play.is_none() => "all rooms".into(),
        None | Some("") => "the main station".into(),
        Some(station) => format!("station {station}"),
    }
}

/// Parses a timestamp of the API into the site's local time.
fn local(time: &str) -> Option<DateTime> {
    time.trim_end_matches('Z').parse().ok()
}

fn moment(time: &str) -> String {
    local(time).map_or_else(
        || time.into(),
        |at| format!("{} {}", date(at.date()), time_of_day(at)),
    )
}

fn time_of_day(at: DateTime) -> String {
    let format = if at.second() == 0 { "%R" } else { "%T" };
    at.strftime(format).to_string()
}

/// Formats a table. A column that has no text gets no heading.
pub(super) fn table<const N: usize>(
    heading: [&str; N],
    rows: impl Iterator<Item = [String; N]>,
) -> String {
    let mut rows = Vec::from_iter(rows.map(|row| row.map(|cell| sanitize(&cell))));
    let heading = std::array::from_fn(|at| {
        if rows.iter().all(|row| row[at].is_empty()) {
            String::new()
        } else {
            heading[at].into()
        }
    });
    rows.insert(0, heading);
    columns(&rows)
}

pub(super) fn line(text: &str) -> String {
    sanitize(text) + "\n"
}
