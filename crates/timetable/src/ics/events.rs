//! The events of an iCalendar file, and the days that they cover (RFC 5545, section 3.6.1).

use std::collections::BTreeSet;

use jiff::civil::{Date, DateTime, Time, time};
use jiff::{SignedDuration, Span};

use super::lines::Line;
use crate::refusal::{Refusal, quoted};

/// The maximum length of an event. No holiday lasts longer.
const MAX_DAYS: i64 = 366;
/// Some programs end a whole day at this time.
const LAST_MINUTE: Time = time(23, 59, 0, 0);

/// A `VEVENT`.
#[derive(Debug)]
pub(super) struct Event {
    /// The line on which it begins.
    pub(super) line: usize,
    pub(super) uid: String,
    pub(super) summary: String,
    /// Its first day, and the number of days after that one. `None` unless it lasts all day.
    pub(super) days: Option<(Date, i32)>,
    pub(super) is_cancelled: bool,
    /// Its `RRULE`.
    pub(super) rule: Option<String>,
    /// Additional start dates, from `RDATE`.
    pub(super) added: Vec<Date>,
    /// Start dates that are skipped, from `EXDATE`.
    pub(super) excluded: BTreeSet<Date>,
    /// The date of the repetition that this event replaces, in the event with the same `uid`.
    pub(super) replaces: Option<Date>,
}

/// Reads the events of all calendars in a file.
pub(super) fn read(lines: &[Line]) -> Result<Vec<Event>, Refusal> {
    let line_is = |line: &Line, name: &str, value: &str| {
        line.name == name && line.value.eq_ignore_ascii_case(value)
    };
    if !lines.iter().any(|line| line_is(line, "BEGIN", "VCALENDAR")) {
        return Err(Refusal::Invalid(
            "this is not an iCalendar file; export or download the calendar as an .ics file".into(),
        ));
    }
    let mut events = Vec::new();
    let mut is_cancellation = false;
    // The components that have begun, each with its own properties. An alarm within an event has a summary and a duration too.
    let mut open: Vec<(&Line, Vec<&Line>)> = Vec::new();
    for line in lines {
        match &*line.name {
            "BEGIN" => open.push((line, Vec::new())),
            "END" => match open.pop() {
                Some((begin, _)) if !line_is(begin, "BEGIN", &line.value) => {
                    return Err(unfinished(begin));
                }
                Some((begin, properties)) if line_is(begin, "BEGIN", "VEVENT") => {
                    events.push(Event::new(begin, &properties, is_cancellation)?);
                }
                Some(_) => is_cancellation &= !open.is_empty(),
                None => return Err(refuse(line, "has no beginning; download the file again")),
            },
            "METHOD" => is_cancellation = line_is(line, "METHOD", "CANCEL"),
            _ => {
                if let Some((_, properties)) = open.last_mut() {
                    properties.push(line);
                }
            }
        }
    }
    open.last()
        .map_or(Ok(events), |(begin, _)| Err(unfinished(begin)))
}

/// Reads `20270301`, `20270301T080000` or `20270301T080000Z`, also with the dashes and colons of ISO 8601. A date is its midnight.
pub(super) fn date_time(value: &str) -> Option<DateTime> {
    let value = value.trim().trim_end_matches(['Z', 'z']);
    let digits = value.split(['T', 't']).next()?.replace('-', "");
    (digits.len() == 8 && !value.starts_with('-')).then(|| value.parse().ok())?
}

impl Event {
    fn new(begin: &Line, properties: &[&Line], is_cancellation: bool) -> Result<Event, Refusal> {
        let all = |name: &'static str| {
            properties
                .iter()
                .copied()
                .filter(move |line| line.name == name)
        };
        let first = |name| all(name).next();
        let has_value = |name, value: &str| {
            first(name).is_some_and(|line| line.value.eq_ignore_ascii_case(value))
        };
        // Outlook may write the midnights of an all-day event in UTC.
        let is_flagged = has_value("X-MICROSOFT-CDO-ALLDAYEVENT", "TRUE");
        let moment = |line: &Line, value: &str| {
            let moment = date_time(value)
                .ok_or_else(|| refuse(line, "is not a date; write it like 20270301"))?;
            let nearest = moment.saturating_add(SignedDuration::from_hours(13));
            Ok(if is_flagged && value.ends_with('Z') {
                nearest.start_of_day()
            } else {
                moment
            })
        };
        let dates = |name| -> Result<Vec<Date>, Refusal> {
            let values =
                all(name).flat_map(|line| line.value.split(',').map(move |value| (line, value)));
            // A period is `start/end`.
            let starts =
                values.map(|(line, value)| moment(line, value.split('/').next().unwrap_or(value)));
            starts.map(|start| Ok(start?.date())).collect()
        };
        let is_cancelled = is_cancellation || has_value("STATUS", "CANCELLED");
        let days = match first("DTSTART") {
            Some(line) => {
                let start = moment(line, &line.value)?;
                let end = match (first("DTEND"), first("DURATION")) {
                    (Some(end), _) => Some((end, moment(end, &end.value)?)),
                    (None, Some(duration)) => Some((duration, after(start, duration)?)),
                    (None, None) => None,
                };
                whole_days(start, is_flagged || !line.value.contains(['T', 't']), end)?
            }
            None if is_cancelled => None,
            None => {
                return Err(refuse(
                    begin,
                    "has no DTSTART; give the event a date, or delete it",
                ));
            }
        };
        Ok(Event {
            line: begin.number,
            uid: first("UID").map(Line::text).unwrap_or_default(),
            summary: first("SUMMARY").map(Line::text).unwrap_or_default(),
            days,
            is_cancelled,
            rule: first("RRULE").map(|line| line.value.to_ascii_uppercase()),
            added: dates("RDATE")?,
            excluded: dates("EXDATE")?.into_iter().collect(),
            replaces: dates("RECURRENCE-ID")?.pop(),
        })
    }
}

/// The first day of an all-day event, and the number of days after it. The end is exclusive.
fn whole_days(
    start: DateTime,
    is_date: bool,
    end: Option<(&Line, DateTime)>,
) -> Result<Option<(Date, i32)>, Refusal> {
    let Some((line, end)) = end else {
        return Ok(is_date.then_some((start.date(), 0)));
    };
    let is_whole = end > start && (end.time() == Time::MIN || end.time() >= LAST_MINUTE);
    if !is_date && (start.time() != Time::MIN || !is_whole) {
        return Ok(None);
    }
    if end < start {
        return Err(refuse(
            line,
            "ends the event before its start; correct the date",
        ));
    }
    // Many programs give a single day the same start and end.
    let further_days = (end.duration_since(start).as_secs() - 1).max(0) / (24 * 60 * 60);
    if further_days < MAX_DAYS {
        Ok(Some((start.date(), further_days as i32)))
    } else {
        Err(refuse(
            line,
            "makes the event last more than a year; correct the date, or delete the event",
        ))
    }
}

fn after(start: DateTime, duration: &Line) -> Result<DateTime, Refusal> {
    let end = duration
        .value
        .parse()
        .and_then(|span: Span| start.checked_add(span));
    end.map_err(|_| refuse(duration, "is not a duration; write it like P5D"))
}

fn unfinished(begin: &Line) -> Refusal {
    refuse(
        begin,
        "has no end, so the file is incomplete; download it again",
    )
}

fn refuse(line: &Line, reason: &str) -> Refusal {
    let text = quoted(&format!("{}:{}", line.name, line.value));
    Refusal::Invalid(format!("line {}: {text} {reason}", line.number))
}
